"""Exact analysis of `timing` blocks with z3: events with delays, and clocks with drift and offset.

A *schedule* assigns a real time to every event and a value to every clock reading, subject to the block's
constraints.
"""
