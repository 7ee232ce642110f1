"""The variables that expressions, effects, rules and properties may read and write.

The sets are syntactic: they include the accesses on every branch, so they over-approximate those of any one step.
"""

from collections.abc import Collection

from dscheck.model_checking.model.analysis.traversal import Tree, effects_in, parts_of
from dscheck.model_checking.model.effects import Effects, Write
from dscheck.model_checking.model.expressions import Bound, Expression, Invoke, Read
from dscheck.model_checking.model.system import System


def reads_in(*trees: Tree) -> list[Read]:
    """Return the reads of state variables, without those in invoked definitions."""
    return [part for part in parts_of(trees) if isinstance(part, Read)]


def writes_in(effects: Effects) -> list[Write]:
    """Return all writes in the effects, including those in nested blocks."""
    return [effect for effect in effects_in(effects) if isinstance(effect, Write)]


def read_by(system: System, tree: Tree, *, skipped: Collection[str] = ()) -> frozenset[str]:
    """Return the variables that a tree reads, directly or through definitions other than the `skipped` ones."""
    return frozenset(part.variable for part in _reached_parts(system, tree, skipped) if isinstance(part, Read))


def invoked_by(system: System, tree: Tree) -> frozenset[str]:
    """Return the definitions that a tree invokes, directly or through others."""
    return frozenset(part.definition for part in _reached_parts(system, tree, ()) if isinstance(part, Invoke))


def _reached_parts(system: System, tree: Tree, skipped: Collection[str]) -> list[Expression]:
    parts = parts_of(tree)
    visited = set(skipped)
    for part in parts:  # The list grows during the loop.
        if isinstance(part, Invoke) and part.definition not in visited:
            visited.add(part.definition)
            parts += parts_of(system.definitions[part.definition].body)
    return parts


def written_by(effects: Effects) -> frozenset[str]:
    """Return the variables that the effects write."""
    return frozenset(write.variable for write in writes_in(effects))


def is_own(indices: tuple[Expression, ...]) -> bool:
    """Return whether the indices are just `self`, the process that takes the step."""
    return len(indices) == 1 and isinstance(indices[0], Bound) and indices[0].name == "self"


def foreign_reads(system: System, tree: Tree) -> frozenset[str]:
    """Return the variables that are read at an index other than `self`.

    All reads in a definition count, because `self` may denote another process there.
    """
    parts = parts_of(tree)
    direct = {part.variable for part in parts if isinstance(part, Read) and not is_own(part.indices)}
    bodies = tuple(system.definitions[part.definition].body for part in parts if isinstance(part, Invoke))
    return read_by(system, bodies) | direct
