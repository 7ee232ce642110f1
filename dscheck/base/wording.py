"""Counts, lists and spelling suggestions in messages."""

from collections.abc import Iterable
from pathlib import Path


def counted(number: int, noun: str, plural: str = "") -> str:
    """Format a count with its noun: `1 state`, `2,345 states`. `plural` replaces the noun with an `s`."""
    return f"{number:,} {noun if number == 1 else plural or noun + 's'}"


def listed(items: Iterable[object], limit: int) -> str:
    """Join the first `limit` items with commas, and count the rest: `a, b and 3 more`."""
    every = list(items)
    more = f" and {len(every) - limit:,} more" if len(every) > limit else ""
    return ", ".join(map(str, every[:limit])) + more


def closest(word: str, known: Iterable[str], cutoff: float = 0.6) -> str:
    """Return the entry of `known` most similar to `word`, or an empty string if none reaches `cutoff` (0 to 1)."""
    from difflib import get_close_matches

    return next(iter(get_close_matches(word, known, 1, cutoff)), "")


def similar_path(path: Path) -> str:
    """Return the path in the same folder whose name is most similar, or an empty string."""
    try:
        names = [other.name for other in path.parent.iterdir() if other.name != path.name]
    except OSError, ValueError:
        return ""
    suggestion = closest(path.name, names, 0.5)
    return str(path.with_name(suggestion)) if suggestion else ""


def hint(word: str, known: Iterable[str], otherwise: str = "") -> str:
    """Return a "did you mean" hint for `word`, or `otherwise` if nothing is similar."""
    suggestion = closest(word, known)
    return f"did you mean `{suggestion}`?" if suggestion else otherwise
