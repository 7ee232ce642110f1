"""Guided search: novelty-based best-first search for deep counterexamples."""
