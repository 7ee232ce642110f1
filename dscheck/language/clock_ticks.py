"""Decides whether a step that receives no message ticks the logical clock of its process."""

from collections.abc import Iterator

from dscheck.language import syntax
from dscheck.language.checked import Expansion, Tables, WordMeaning
from dscheck.language.syntax.traversal import walk

Variant = tuple[tuple[syntax.Expression, bool], ...]
"""Conditions on constants, each with the value that selects a variant."""


def ticks_clock(block: syntax.Block, tables: Tables) -> bool:
    """Return whether a body or its callees can send, emit an event or read `now`, once ghost updates are erased."""
    bodies: list[tuple[object, Tables]] = [(block, tables)]
    visited = set()
    for body, meanings in bodies:
        erased: set[int] = set()
        for node in walk(body):
            if id(node) in erased:
                continue
            if id(node) in meanings.ghost_updates:
                erased.update(map(id, walk(node)))
            elif isinstance(node, syntax.Send | syntax.EmitEvent) or meanings.name.get(id(node)) == WordMeaning("now"):
                return True
            elif isinstance(callee := meanings.call.get(id(node)), Expansion) and id(callee) not in visited:
                visited.add(id(callee))
                bodies.append((callee.declaration.body, callee.tables))
    return False


def ticking_variants(
    block: syntax.Block, process: syntax.Process, tables: Tables, variant: Variant = ()
) -> Iterator[Variant]:
    """Yield the variants in which a body ticks. A hook holds the bodies of all variants; see `shorthands.variants`."""
    for statement in block:
        if isinstance(statement, syntax.If) and process.is_switched_by(statement.branches[0][0]):
            skipped = variant
            for condition, body in statement.branches:
                yield from ticking_variants(body, process, tables, (*skipped, (condition, True)))
                skipped = (*skipped, (condition, False))
            yield from ticking_variants(statement.otherwise or (), process, tables, skipped)
        elif ticks_clock((statement,), tables):
            yield variant
            return
