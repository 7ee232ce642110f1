"""Conversion of search results into verdicts: comparison with expectations, counterexamples and explanations."""
