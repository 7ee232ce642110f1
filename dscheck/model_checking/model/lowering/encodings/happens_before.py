"""Encodes the happens-before relation (Lamport 1978) between the latest events in finitely many state variables.

For each compared label, a process stores its *knowledge*: the set of processes whose latest event with that label
happened before its own next step. Messages carry the sender's knowledge, and the receiver merges it. An event
stores its process's knowledge as its *past*, so a comparison is a membership test. `lower_event` removes an event
everywhere once it is no longer the latest.
"""

from dataclasses import replace
from typing import Literal as OneOf

from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.language.checked import EventMeaning
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Domain
from dscheck.model_checking.model.effects import Effects, ForEach, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Invoke, Let, Literal, Read
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, Lowering, conjunction, negation
from dscheck.model_checking.model.lowering.event_tracking import Comparison
from dscheck.model_checking.model.system import Definition, Variable

FIELD = "·knows "
"""The name prefix of the hidden message fields that carry knowledge."""


@record
class Event:
    """The latest event with some label at the process `who`."""

    meaning: EventMeaning
    who: Expression


def _text(event: EventMeaning) -> str:
    return f"{event.process}.{event.label}"


def processes_of(lowering: Lowering, event: EventMeaning) -> domains.Set:
    """Return the domain of a set of latest events with one label, each represented by its process."""
    return domains.Set(lowering.id_domain(event.process))


def _knows_name(event: EventMeaning, knower: str) -> str:
    return f"knows {_text(event)} {knower}"


def _past_name(earlier: EventMeaning, later: EventMeaning) -> str:
    return f"past {_text(earlier)} {_text(later)}"


def knows(lowering: Lowering, event: EventMeaning, knower: str, who: Expression) -> Read:
    """Read the set of processes whose latest `event` is known to `who`, a member of the process set `knower`."""
    return Read(_knows_name(event, knower), (who,), processes_of(lowering, event))


def past(lowering: Lowering, earlier: EventMeaning, later: EventMeaning, who: Expression) -> Read:
    """Read the set of processes whose latest `earlier` happened before the latest `later` of `who`."""
    return Read(_past_name(earlier, later), (who,), processes_of(lowering, earlier))


def knowledge_variables(lowering: Lowering) -> list[Variable]:
    """Return the variables for the knowledge of processes and the pasts of events."""
    tracking = lowering.tracking
    variables = []
    for event, carriers in tracking.carriers.items():
        for knower in carriers:
            of = processes_of(lowering, event)
            variables.append(Variable(_knows_name(event, knower), (lowering.id_domain(knower),), of, "knowledge"))
    for earlier, later in tracking.orders:
        of = processes_of(lowering, earlier)
        variables.append(Variable(_past_name(earlier, later), (lowering.id_domain(later.process),), of, "knowledge"))
    return variables


def initial_knowledge(lowering: Lowering) -> Effects:
    """Initialise all knowledge to the empty set."""
    effects = []
    for variable in knowledge_variables(lowering):
        (index,) = variable.indices
        who = Bound("who!", index)
        write = Write(variable.name, (who,), Literal(frozenset(), variable.domain))
        effects.append(ForEach("who!", lowering.all_ids(index.process), (write,)))
    return tuple(effects)


# Messages


def knowledge_fields(lowering: Lowering, sender: str, receiver: str) -> tuple[tuple[str, Domain], ...]:
    """Return the fields that carry knowledge. They are the last fields of a message."""
    travelling = lowering.tracking.travelling(sender, receiver)
    return tuple((f"{FIELD}{_text(event)}", processes_of(lowering, event)) for event in travelling)


def sent_knowledge(lowering: Lowering, sender: str, receiver: str, own: Expression) -> list[Expression]:
    """Return the sender's current knowledge, as values for those fields."""
    return [knows(lowering, event, sender, own) for event in lowering.tracking.travelling(sender, receiver)]


def receive_knowledge(
    lowering: Lowering, sender: str, receiver: str, own: Expression, message: Expression, fields: int
) -> Effects:
    """Merge a message's knowledge into the receiver's. `fields` is the message's total number of fields."""
    travelling = lowering.tracking.travelling(sender, receiver)
    effects = []
    for place, event in enumerate(travelling, start=fields - len(travelling)):
        known = knows(lowering, event, receiver, own)
        brought = Apply("payload", (message, Literal(place, domains.Int(place, place))), known.domain)
        effects.append(Write(known.variable, (own,), Apply("union", (known, brought), known.domain)))
    return tuple(effects)


# Comparisons


def compare(
    lowering: Lowering, operator: OneOf["->", "||"], left: Event, right: Event, *, old: bool, span: Span
) -> Expression:
    """Lower `left -> right` or `left || right`, with `old` in the state before the step."""
    comparison = Comparison(operator, left.meaning, right.meaning)
    if not old:
        return Invoke(_definition_name(comparison), (left.who, right.who), BOOL, span)
    body = _comparison(lowering, comparison, old=True)
    return Let("left!", left.who, Let("right!", right.who, body, BOOL), BOOL, span)


def comparisons(lowering: Lowering) -> list[Definition]:
    """Create a definition for each comparison, so that explanations show it as a unit."""
    definitions = []
    for comparison in lowering.tracking.comparisons:
        ends = (("left!", comparison.left), ("right!", comparison.right))
        parameters = tuple((name, lowering.id_domain(event.process)) for name, event in ends)
        definitions.append(
            Definition(_definition_name(comparison), parameters, _comparison(lowering, comparison, old=False))
        )
    return definitions


def _definition_name(comparison: Comparison) -> str:
    return f"{_text(comparison.left)} {comparison.operator} {_text(comparison.right)}"


def _comparison(lowering: Lowering, comparison: Comparison, *, old: bool) -> Expression:
    left = comparison.left
    right = comparison.right
    p = Bound("left!", lowering.id_domain(left.process))
    q = Bound("right!", lowering.id_domain(right.process))

    def is_in(who: Bound, read: Read) -> Expression:
        return Apply("in", (who, replace(read, old=old)), BOOL)

    def before(earlier: EventMeaning, one: Bound, later: EventMeaning, other: Bound) -> Expression:
        # An event that has not occurred is in no past, and its own past is empty.
        known = (earlier, later) in lowering.tracking.orders
        return is_in(one, past(lowering, earlier, later, other)) if known else FALSE

    if comparison.operator == "->":
        return before(left, p, right, q)
    happened = (is_in(p, knows(lowering, left, left.process, p)), is_in(q, knows(lowering, right, right.process, q)))
    same = Apply("==", (p, q), BOOL) if left == right else FALSE
    ordered = (before(left, p, right, q), before(right, q, left, p))
    return conjunction(*happened, negation(same), *map(negation, ordered))
