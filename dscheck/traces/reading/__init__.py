"""Decides what the records of a log mean: mappings, detection, the guards, and the fast path in front of them."""
