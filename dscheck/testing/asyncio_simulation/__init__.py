"""Deterministic simulation testing of asyncio programs.

Each node runs CPython's own tasks and transports on a selector event loop. Only sockets, the selector, clocks,
randomness and the executor are replaced. A step is one whole iteration of one loop, so callbacks are never reordered.
"""
