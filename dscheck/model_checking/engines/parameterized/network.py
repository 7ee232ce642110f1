"""The abstraction of the network in parameterized proofs.

For each message value, the state records whether zero, one or several copies are in flight. For each pair of
kinds in a FIFO channel, it records which kind has its first message ahead. Messages that are persistent or may be
duplicated are never removed and have no order.
"""

from collections.abc import Iterator

from dscheck.model_checking.engines.parameterized.expressions import ExpressionTranslator
from dscheck.model_checking.engines.parameterized.logic import BOOL, Term, and_, applied, not_, or_
from dscheck.model_checking.engines.parameterized.symbols import TWICE, Key
from dscheck.model_checking.engines.parameterized.updates import StateUpdate
from dscheck.model_checking.engines.parameterized.values import SymbolicSet, Value, filtered, union
from dscheck.model_checking.engines.parameterized.vocabulary import Vocabulary


def in_flight(
    translator: ExpressionTranslator, kind: str, channel: str, sender: Value, receiver: Value, path: str = ""
) -> SymbolicSet:
    """Return the field tuples of the messages of one kind. `channel` has the form `Node->Chair`."""
    return translator.members(
        translator.variable(f"{kind} {channel}", translator.scalar(sender), translator.scalar(receiver), path=path)
    )


def _orders(vocabulary: Vocabulary, kind: str, channel: str) -> Iterator[tuple[Key, str, bool]]:
    """Yield, for each other kind, the symbol that orders the two and its value when the other kind is ahead."""
    for other in vocabulary.channels.get(channel, ()):
        for kinds, value in ((f"{other} {kind}", True), (f"{kind} {other}", False)):
            if (channel, kinds) in vocabulary.symbols:
                yield (channel, kinds), other, value


def send(
    step: StateUpdate, kind: str, channel: str, sender: Term, addressees: SymbolicSet, fields: Value, path: str
) -> None:
    """Send one message to each addressee, under the path condition."""
    vocabulary = step.vocabulary
    name = f"{kind} {channel}"
    (role, to) = channel.split("->")
    message = step.listed([fields])
    who = vocabulary.fresh(step.processes(to).sort)
    step.fitted(message, vocabulary.variables[name])
    there = in_flight(step, kind, channel, sender, who)
    goes = and_(path, addressees.has(who))
    for key, _, value in _orders(vocabulary, kind, channel):
        step.write(key, [sender], [who], and_(goes, not_(step.some(there))), str(value).lower())
    if kind in vocabulary.channels.get(channel, ()):
        _, twice = step.added(there, in_flight(step, kind, channel, sender, who, TWICE), message)
        step.store((name, TWICE), [sender], twice, goes, [who])
    step.store((name, ""), [sender], union(there, message), goes, [who])
    if (signed := f"signed {kind} {role}") in vocabulary.variables:
        more = union(step.members(step.variable(signed, sender)), message)
        step.store((signed, ""), [sender], more, and_(path, step.some(addressees)))


def take(step: StateUpdate, kind: str, channel: str, receiver: Term, *, in_order: bool) -> tuple[Term, Value]:
    """Choose a message of one kind, remove it unless it is persistent, and return its sender and fields."""
    orders = list(_orders(step.vocabulary, kind, channel))

    def may_come(who: Value) -> str:
        ends = step.scalar(who), receiver
        ahead = (
            and_(
                step.some(in_flight(step, other, channel, *ends)),
                (str if value else not_)(applied(step.now[key], ends)),
            )
            for key, other, value in orders
            if in_order
        )
        return and_(step.some(in_flight(step, kind, channel, *ends)), not_(or_(*ahead)))

    sender = step.scalar(step.any_of(filtered(step.processes(channel.partition("->")[0]), may_come)))
    there = in_flight(step, kind, channel, sender, receiver)
    fields = step.any_of(there)
    if kind in step.vocabulary.channels.get(channel, ()):
        left = step.taken(there, in_flight(step, kind, channel, sender, receiver, TWICE), fields)
        for path, members in zip(("", TWICE), left, strict=True):
            step.store((f"{kind} {channel}", path), [sender, receiver], members)
        for key, _, _ in orders:
            step.write(key, [sender, receiver], [], "true", step.unknown(BOOL, ()).text)
    return sender, fields
