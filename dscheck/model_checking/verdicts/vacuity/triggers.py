"""Which steps can cause which, read from the rules alone.

A *trigger* is the send or the timer start that must precede a handler. Below, `beat` triggers `Ping`, and `Pong`
triggers `beat`. If the receiver answers, the timer restarts itself, although its own handler has no `start`.

    on timeout beat:                on Pong:
        send Ping to Replica            start beat
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from functools import partial

from dscheck.base.property_kinds import Claim
from dscheck.model_checking.model.analysis.folding import constant_truth, is_empty
from dscheck.model_checking.model.domains import Id
from dscheck.model_checking.model.effects import Choose, Effects, ForEach, If, LetIn, Note, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Literal
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.model.timer_entries import is_start

Trigger = tuple[str, str]  # The channel, mailbox or timer, and the kind of message or `timer`.
Side = tuple[int, bool]  # The number of a branch, and whether its `else` is meant.


def elif_after(system: System, branch: int) -> int | None:
    """Return the number of the `elif` that is tested if a numbered test is false, or None."""
    places = system.branches[branch]
    following = places and places[1]
    return next((number for number, other in enumerate(system.branches) if other and other[0] == following), None)


def never_runs(system: System, side: Side) -> str:
    """Return the warning about a side that is never taken."""
    number, is_else = side
    is_written_else = is_else and elif_after(system, number) is None
    return "this else branch never runs" if is_written_else else "this branch never runs"


def unchecked_endless_timers(system: System) -> list[str]:
    """Return the timers that may restart themselves, such as `Primary.beat`, unless a property checks endless runs."""
    if any(prop.claim in {Claim.LIVENESS, Claim.QUANTITY} or prop.kind == "within" for prop in system.properties):
        return []
    if not any(rule.kind == "timeout" for rule in system.rules):
        return []
    caused: dict[Trigger, set[Trigger]] = defaultdict(set)
    for rule in switched_on(system):
        if not rule.is_fault:
            caused[trigger_of(rule)].update(triggers_in(rule.body))
    return [name for name, kind in caused if kind == "timer" and _is_on_cycle((name, kind), caused)]


def _is_on_cycle(start: Trigger, caused: dict[Trigger, set[Trigger]]) -> bool:
    reached: set[Trigger] = set()
    waiting = [start]
    while waiting:
        new = caused.get(waiting.pop(), set()) - reached
        reached |= new
        waiting += new
    return start in reached


def switched_on(system: System, forbidden: Collection[Side] = (), among: Iterable[Rule] | None = None) -> list[Rule]:
    """Return the rules that the constants do not disable, of all or of those `among` them.

    A rule also counts as disabled if only disabled rules and `forbidden` branches send its message or start its timer.
    """
    rules = system.rules if among is None else among
    enabled = [rule for rule in rules if constant_truth(rule.guard) is not False and not _has_no_binding(system, rule)]
    every = {cause for rule in system.rules for cause in triggers_in(rule.body, written=True)}
    while True:
        bodies = (system.initial, *(rule.body for rule in enabled))
        caused = {cause for body in bodies for cause in triggers_in(body, without=forbidden)}
        left = [rule for rule in enabled if trigger_of(rule) not in every - caused]
        if len(left) == len(enabled):
            return enabled
        enabled = left


def _has_no_binding(system: System, rule: Rule) -> bool:
    """Return whether the constants leave a parameter without values. A quorum larger than its set is still a bug."""
    is_excused = rule.kind != "quorum" or 0 in system.processes.values()
    return is_excused and any(is_empty(parameter.over) for parameter in rule.parameters)


def is_nobody(collection: Expression) -> bool:
    """Return whether the constants make a collection empty, as `N = 1` does with `others`."""
    match collection:
        case Apply("difference", (Literal(everyone), Apply("set", (Bound(domain=Id(size=1)),)))):
            return len(everyone) <= 1
        case _:
            return is_empty(collection)


def trigger_of(rule: Rule) -> Trigger:
    """Return the send or timer start that must precede a rule."""
    # Byzantine senders are ignored, because they may be too few for a quorum.
    if rule.handles_persistent or rule.tally:
        return f"kept for {rule.process}", rule.subject
    if rule.kind == "arrival":
        sender = rule.parameters[1].domain
        assert isinstance(sender, Id)
        return f"network {sender.process}->{rule.process}", rule.subject
    return f"{rule.process}.{rule.subject}", "timer" if rule.kind == "timeout" else ""


def triggers_in(
    effects: Effects, message: str = "timer", *, written: bool = False, without: Collection[Side] = ()
) -> Iterator[Trigger]:
    """Yield the sends and timer starts in `effects`, outside the branches `without`.

    With `written`, include those that the constants disable.
    """
    inside = partial(triggers_in, written=written, without=without)
    for effect in effects:
        match effect:
            case Write(variable) if message != "timer" or is_start(effect, variable):
                yield variable, message
            case Note("sent", _, _, receiver) if isinstance(receiver.domain, Id):
                yield f"kept for {receiver.domain.process}", message
            case If(test, then, otherwise, branch):
                truth = None if written else constant_truth(test)
                if truth is not False and (branch, False) not in without:
                    yield from inside(then, message)
                if truth is not True and (branch, True) not in without:
                    yield from inside(otherwise, message)
            case LetIn(_, Apply("message", (Literal(kind), *_)), body):
                yield from inside(body, kind)
            case ForEach(_, over, _) if not written and is_nobody(over):
                pass
            case LetIn(_, _, body) | ForEach(_, _, body) | Choose(_, _, body):
                yield from inside(body, message)
            case _:
                pass
