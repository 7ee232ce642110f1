"""Splits the cases of a sweep into those that always run and those that need `-m slow`."""

from collections.abc import Iterable
from typing import Any
from zlib import crc32

import pytest


def is_sampled(name: str, many: int) -> bool:
    """Choose about one name in `many`. The choice depends only on the name, so adding a spec affects no other."""
    return crc32(name.encode()) % many == 0


def one_in(many: int, cases: Iterable[tuple[Any, ...]], ids: Iterable[str]) -> list[Any]:
    """The cases as parameters; all but about one in `many` are marked as slow."""
    return [
        pytest.param(*case, id=name, marks=() if is_sampled(name, many) else (pytest.mark.slow,))
        for case, name in zip(cases, ids, strict=True)
    ]


def seed_blocks(fast: int, slow: int, size: int = 50) -> list[Any]:
    """Ranges of seeds as parameters: the first `fast` seeds always run, and the next `slow` ones with `-m slow`."""
    blocks = [range(start, start + size) for start in range(fast, fast + slow, size)]
    marked = [pytest.param(block, id=f"from-{block.start}", marks=pytest.mark.slow) for block in blocks]
    return [pytest.param(range(fast), id="from-0"), *marked]
