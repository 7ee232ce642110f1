"""The parts of a timed step that `values` and `dead` must tell apart; see `model/lowering/timed/real_time.py`.

A step lets time pass, has its own effects, and ends with an *epilogue* that updates the zone and the observers of
properties. An untimed step has only its own effects.
"""

from dataclasses import replace

from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.model.analysis.read_sets import read_by, written_by
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Bag
from dscheck.model_checking.model.effects import Choose, Effect, Effects, LetIn, Write
from dscheck.model_checking.model.expressions import Expression, Invoke, Read
from dscheck.model_checking.model.lowering.context import FALSE, TRUE
from dscheck.model_checking.model.physical_time import TIME
from dscheck.model_checking.model.real_time import EPILOGUE
from dscheck.model_checking.model.system import WAITING_KINDS, Rule, System, TimeLimit


def split_epilogue(system: System, body: Effects) -> tuple[Effects, Effects]:
    """Return the effects before the epilogue, and the epilogue. An observation and `clock back` have nothing else."""
    if system.timing is None:
        return body, ()
    marks = (at for at, effect in enumerate(body) if isinstance(effect, LetIn) and effect.name == EPILOGUE)
    start = next(marks, 0)
    return body[:start], body[start:]


def split_initial(system: System) -> tuple[Effects, Effects]:
    """Like `split_epilogue`, for the initial effects. After a scenario they only write finished states."""
    if system.starts_midway:
        return system.initial, ()
    return split_epilogue(system, system.initial)


def when_due(system: System, handler: Rule) -> Rule:
    """Return a handler of a message without the passage of time, the deadline of that message, and the epilogue."""
    if system.timing is None:
        return handler
    own = split_epilogue(system, handler.body)[0][1:]
    if handler.deadline_test is not None:
        assert all(system.variable(name).role == "time" for name in written_by(own[:1])), "it removes the deadline"
        own = own[1:]
    return replace(handler, guard=_guard_when_due(handler), body=own)


def _guard_when_due(rule: Rule) -> Expression:
    return rewritten(rule.guard, lambda part: TRUE if part == rule.deadline_test else None)


def reads_times(system: System, formula: Expression) -> bool:
    """Return whether a formula may depend on the numbers that stand for times, which any step can change."""
    if system.timing is None or not system.timing.clocks:
        return False
    from dscheck.model_checking.model.lowering.timed.time_comparisons import is_comparison

    return any(part.domain == TIME or is_comparison(part) for part in parts_of(formula))


def stop_deadline(system: System, where: Read, message: Expression, position: Expression) -> Effects:
    """Return the effects that remove the deadline of a message, pending or waiting, if it has one.

    Its position counts only in a FIFO channel. In any other, all equal messages must be removed in one step.
    """
    channel = system.variable(where.variable)
    if system.timing is None or system.timing.durations.delay is None or channel.role != "channel":
        return ()
    from dscheck.model_checking.model.lowering.encodings.deadlines import Deadlines
    from dscheck.model_checking.model.lowering.timed.timed_settings import channel_kind

    kind = channel_kind(*(end.process for end in channel.indices))
    deadlines = Deadlines(list(system.timing.keys.kinds[1:]))  # It adds the first kind itself.
    if any(rule.kind == "hold" for rule in system.rules):
        deadlines.may_wait.add(kind)
    if isinstance(channel.domain, Bag):
        return (deadlines.remove(deadlines.key(kind, *where.indices, message)),)
    return (deadlines.remove(deadlines.key(kind, *where.indices), position),)


def refuse_timed_observers(system: System) -> None:
    """Raise `Refused` if something can tell at which time an idle delivery happens."""
    if system.timing is None:
        return
    network = {variable.name for variable in system.variables if variable.role == "channel"}
    for rule in system.rules:
        if rule.kind in {"loss", "duplicate"}:
            own, _ = split_epilogue(system, rule.body)
            network |= {name for name in written_by(own) if system.variable(name).role != "time"}
    observed = {rule.about for rule in system.rules if rule.kind == "observation"}
    for prop in system.properties:
        if read_by(system, prop.condition) & system.timing.flags:
            what = "a deadlock" if prop.kind == "final" else f"`{prop.name}`"
            raise Prevented(f"{what} depends on the time of each step", prop.span)
        over_time: list[Expression] = []
        if isinstance(prop.origin, TimeLimit):
            over_time += (atom for instance in prop.origin.instances for atom in instance.atoms)
        if prop.name in observed and prop.declared is not None:
            over_time.append(prop.declared)
        if read_by(system, tuple(over_time)) & network:
            raise Prevented(f"`{prop.name}` depends on when messages leave the network", prop.span)
    for rule in system.rules:
        # A waiting timeout or message stops time as soon as its guard is true.
        invoked = tuple(part for part in parts_of(rule.guard) if isinstance(part, Invoke))
        if read_by(system, invoked) & network:
            raise Prevented(f"{rule.name} depends on when the network falls silent", rule.span)
    if any(reads_times(system, part) for test in system.effect_tests for part in (test.guard, test.has_effect)):
        raise Prevented("a step that repeats a persistent message also uses times")


def without_renumbering(system: System) -> System:
    """Omit the renumbering, which reads every stored time but uses none. The result is only for analyses."""
    if system.timing is None:
        return system
    rules = []
    for rule in system.rules:
        body = rule.body
        marks = [at for at, effect in enumerate(body) if isinstance(effect, Write) and effect.mark == "renumbering"]
        if marks:
            first, last = marks
            body = body[:first] + body[last + 1 :]
        rules.append(replace(rule, body=body))
    return replace(system, rules=tuple(rules))


def without_zones(system: System) -> System:
    """Return a system with the same layout, in which every deadline is due and times compare in both ways.

    Its steps are far cheaper, but its runs are only good for guesses.
    """
    if system.timing is None:
        return system
    temporaries = system.timing.temporaries
    ignored = {variable.name for variable in system.variables if variable.role == "time"} - temporaries

    def without_zone(effect: Effect) -> Effects | None:
        written = written_by((effect,))
        if written and written <= ignored:
            return ()
        if isinstance(effect, Choose) and written & temporaries and written <= ignored | temporaries:
            return (replace(effect, body=effect.body[-1:]),)  # A comparison ends by storing the chosen outcome.
        return None

    rules = []
    for rule in system.rules:
        own, _ = split_epilogue(system, rule.body)
        if own and rule.kind not in WAITING_KINDS:
            rules.append(replace(rule, guard=_guard_when_due(rule), body=map_effects(own, without_zone)))
        else:
            rules.append(replace(rule, guard=FALSE, body=()))
    return replace(system, rules=tuple(rules))
