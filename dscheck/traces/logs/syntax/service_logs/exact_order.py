"""How a log says that the order of its lines is exact.

A log whose timestamps contradict the order of its lines was usually merged from several pipes, so `--order total` is
in doubt. But `dscheck run` receives all lines through one socket, and their order holds whatever the clocks say. Its
logs begin with this line:

    2025-03-14T10:00:00.000000Z [dscheck] the order of these lines is exact
"""

EXACT_ORDER = "the order of these lines is exact"


def declares_exact_order(first_line: str) -> bool:
    """Return whether the first line of a log says that the order of its lines is exact."""
    return first_line.rstrip().endswith(EXACT_ORDER)
