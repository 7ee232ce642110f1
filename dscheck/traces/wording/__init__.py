"""Puts events, times and the facts of a trace into the words of findings and notes."""
