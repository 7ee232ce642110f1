"""The outcomes of numbered branches, each encoded as 2 × number, plus one for `otherwise`."""

from collections.abc import Iterator

from dscheck.model_checking.model.analysis.traversal import effects_in
from dscheck.model_checking.model.domains import Bool
from dscheck.model_checking.model.effects import Effects, If, Require
from dscheck.model_checking.model.expressions import Literal
from dscheck.model_checking.model.system import System

_DEFER = Require(Literal(False, Bool()))


def hidden_outcomes(system: System) -> set[int]:
    """Return the outcomes that may be taken without a transition: in `on start`, or on the way to a `defer`."""
    hidden = {outcome for outcome, _ in _outcomes(system.initial)}
    for rule in system.rules:
        hidden.update(outcome for outcome, block in _outcomes(rule.body) if _DEFER in effects_in(block))
    return hidden


def _outcomes(effects: Effects) -> Iterator[tuple[int, Effects]]:
    for effect in effects_in(effects):
        if isinstance(effect, If) and effect.branch is not None:
            yield 2 * effect.branch, effect.then
            yield 2 * effect.branch + 1, effect.otherwise
