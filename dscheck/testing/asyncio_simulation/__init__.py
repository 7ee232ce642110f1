"""Deterministic simulation testing of asyncio programs.

Each node runs CPython's own selector event loop and transports. Only sockets, the selector, clocks, randomness and the
executor are replaced. A step is one whole iteration of one loop, so callbacks are never reordered.
"""
