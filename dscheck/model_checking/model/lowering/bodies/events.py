"""Lowers `event` statements.

A new event replaces the previous one with the same label and process. The previous one is removed from the
knowledge of all processes, from the causal past of all events and from all messages in flight.
"""

from dscheck.language.checked import EventMeaning
from dscheck.model_checking.model.domains import Id, Int
from dscheck.model_checking.model.effects import EVENT, Count, Effects, ForEach, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Literal, Read
from dscheck.model_checking.model.lowering.context import Lowering
from dscheck.model_checking.model.lowering.encodings.happens_before import knows, past
from dscheck.model_checking.model.lowering.network.sending import ONE, channel, channels
from dscheck.model_checking.model.lowering.scope import LoweringScope


def lower_event(lowering: Lowering, label: str, scope: LoweringScope) -> Effects:
    """Lower an `event` statement. If no checked property compares its label, it is only counted."""
    assert scope.process is not None
    event = EventMeaning(scope.process, label)
    own = scope.local["self"]
    return (Count(EVENT + label, ONE), *_keep_past(lowering, event, own), *_forget(lowering, event, own))


def _keep_past(lowering: Lowering, event: EventMeaning, own: Expression) -> Effects:
    """Store the process's current knowledge as the causal past of the new event."""
    effects = []
    for earlier in lowering.tracking.earlier_than(event):
        known = knows(lowering, earlier, event.process, own)
        effects.append(Write(past(lowering, earlier, event, own).variable, (own,), known))
    return tuple(effects)


def _forget(lowering: Lowering, event: EventMeaning, own: Expression) -> Effects:
    """Remove the previous occurrence everywhere, so that only the process itself knows the new one."""
    tracking = lowering.tracking
    if event not in tracking.carriers:
        return ()
    carriers = tracking.carriers[event]
    effects: list[Write | ForEach] = []
    for knower in carriers:
        who = Bound("knower!", lowering.id_domain(knower))
        known = knows(lowering, event, knower, who)
        effects.append(_for_all(lowering, (who,), Write(known.variable, (who,), _without(known, own))))
    for later in tracking.later_than(event):
        who = Bound("later!", lowering.id_domain(later.process))
        before = past(lowering, event, later, who)
        effects.append(_for_all(lowering, (who,), Write(before.variable, (who,), _without(before, own))))
    for pair in channels(lowering):
        travelling = tracking.travelling(*pair)
        if event in travelling:
            ends = (Bound("from!", lowering.id_domain(pair[0])), Bound("to!", lowering.id_domain(pair[1])))
            where = channel(lowering, pair, *ends)
            place = len(travelling) - travelling.index(event)
            left = Apply("forget", (where, Literal(place, Int(place, place)), own), where.domain)
            effects.append(_for_all(lowering, ends, Write(where.variable, ends, left)))
    mine = knows(lowering, event, event.process, own)
    effects.append(Write(mine.variable, (own,), Apply("union", (mine, _one(mine, own)), mine.domain)))
    return tuple(effects)


def _for_all(lowering: Lowering, names: tuple[Bound, ...], write: Write) -> ForEach:
    inner: Write | ForEach = write
    for name in reversed(names[1:]):
        inner = _for_each(lowering, name, inner)
    return _for_each(lowering, names[0], inner)


def _for_each(lowering: Lowering, name: Bound, effect: Write | ForEach) -> ForEach:
    assert isinstance(name.domain, Id)
    return ForEach(name.name, lowering.all_ids(name.domain.process), (effect,))


def _one(of: Read, own: Expression) -> Expression:
    return Apply("set", (own,), of.domain)


def _without(known: Read, own: Expression) -> Expression:
    return Apply("difference", (known, _one(known, own)), known.domain)
