"""Linearizability and sequential consistency: the searches, their special cases, and their explanations."""
