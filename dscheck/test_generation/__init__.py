"""Runs of a spec as sequences of readable labels, and test generation from them."""
