"""Counts and lists in messages."""

from collections.abc import Iterable


def counted(number: int, noun: str, plural: str = "") -> str:
    """Format a count with its noun: `1 state`, `2,345 states`. `plural` replaces the noun with an `s`."""
    return f"{number:,} {noun if number == 1 else plural or noun + 's'}"


def listed(items: Iterable[object], limit: int) -> str:
    """Join the first `limit` items with commas, and count the rest: `a, b and 3 more`."""
    every = list(items)
    more = f" and {len(every) - limit:,} more" if len(every) > limit else ""
    return ", ".join(map(str, every[:limit])) + more
