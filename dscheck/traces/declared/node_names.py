"""Lets a number stand for the node that has it in its name."""

import re
from collections.abc import Iterable

NUMBERED = re.compile(r"(\D*)(\d+)(\D*)")


def nodes_by_number(nodes: Iterable[str]) -> dict[str, str]:
    """Let `2` stand for `node2`, provided that the numbered nodes differ in nothing but their numbers."""
    names = list(filter(None, map(NUMBERED.fullmatch, nodes)))
    if len({(name[1], name[3]) for name in names}) > 1:
        return {}
    return {name[2]: name[0] for name in names}
