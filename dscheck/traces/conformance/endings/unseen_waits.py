"""Warns if `--finished` could not have seen a node that waits forever.

If only entering and leaving are declared, a node whose request is never granted looks like one that made none.
"""

from collections.abc import Collection, Iterator

from dscheck.model.layout import State
from dscheck.traces.conformance.candidates import kinds_sent
from dscheck.traces.conformance.endings.conjuncts import false_conjuncts
from dscheck.traces.conformance.endings.settling import Settling
from dscheck.traces.conformance.steps import Steps
from dscheck.traces.finding import Omission


def unseen_waits(steps: Steps, settling: Settling, end: State, waived: Collection[int]) -> Iterator[Omission]:
    """Yield a warning for each action that would make `final` false in a valid end, and leave no event.

    Args:
        waived: the rules that the user has hidden.
    """
    for at in sorted(settling.recordable.undeclared_actions().difference(waived)):
        if not _begins_wait(steps, settling, end, at):
            continue
        name = steps.system.rules[at].name
        reason = f"No declaration records `{name}`, so --finished cannot see a node that waits forever after it."
        remedy = f"Declare its line as `action={name}`"
        if messages := sorted(kinds_sent(steps.system)[at]):
            remedy += f", or the sends or deliveries of `{messages[0]}`"
        yield Omission("unseen wait", reason, f"{remedy}. To leave such waits unchecked, pass --hidden {name}.")


def _begins_wait(steps: Steps, settling: Settling, end: State, rule: int) -> bool:
    for actor in steps.actors:
        for step in steps.of(actor, end, frozenset({rule})):
            if step.successor is None or settling.recordable.shows_change(actor, end, step.successor):
                continue
            if false_conjuncts(settling.final.condition, settling.scope(step.successor)):
                return True
    return False
