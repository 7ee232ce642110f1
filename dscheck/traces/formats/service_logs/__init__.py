"""Interpretation of service logs without a mapping file, and detection of the guesses that this involves."""
