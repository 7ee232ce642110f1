"""Imitations of clocks, signals, descriptors and threads, and their installation in the standard library.

Extend them only for a real library that needs it.
"""
