"""Lets a number or a folder stand for the node that has it in its name."""

import re
from collections import Counter
from collections.abc import Iterable

NUMBERED = re.compile(r"(\D*)(\d+)(\D*)")


def nodes_by_number(nodes: Iterable[str]) -> dict[str, str]:
    """Let `2` stand for `node2`, provided that the numbered nodes differ in nothing but their numbers."""
    names = list(filter(None, map(NUMBERED.fullmatch, nodes)))
    if len({(name[1], name[3]) for name in names}) > 1:
        return {}
    return {name[2]: name[0] for name in names}


def nodes_by_folder(nodes: Iterable[str]) -> dict[str, str]:
    """Let `n1` stand for `n1/election`, provided that it is no node itself, and has no other."""
    folders = {node: node.partition("/")[0] for node in nodes}
    counts = Counter(folders.values())
    return {folder: node for node, folder in folders.items() if counts[folder] == 1 and folder != node}
