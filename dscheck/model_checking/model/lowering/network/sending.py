"""Lowers channels and `send` statements.

Each ordered pair of communicating processes has a channel: a list in a FIFO network, or a bag in an unordered
one. A message that can never be delivered is dropped immediately. Storing it would distinguish equivalent states
and make some state spaces infinite.
"""

from dataclasses import replace

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import Domain, Int
from dscheck.model_checking.model.effects import (
    Assert,
    Choose,
    Count,
    Effect,
    Effects,
    ForEach,
    If,
    LetIn,
    Note,
    Require,
    Write,
)
from dscheck.model_checking.model.expressions import Apply, Bound, Conditional, Expression, Failure, Literal, Read
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    Lowering,
    budget_is_positive,
    conjunction,
    disjunction,
    negation,
)
from dscheck.model_checking.model.lowering.encodings.byzantine import bare, sign
from dscheck.model_checking.model.lowering.encodings.happens_before import knowledge_fields, sent_knowledge
from dscheck.model_checking.model.lowering.network.budgets import faults_left, is_left, spending
from dscheck.model_checking.model.lowering.network.persistent_messages import keep, mailbox_of
from dscheck.model_checking.model.lowering.scope import LoweringScope
from dscheck.model_checking.model.lowering.values.calls import is_linked
from dscheck.model_checking.model.lowering.values.expressions import lower_expression
from dscheck.model_checking.model.range_checks import fit

BOTH = Literal(frozenset((False, True)), domains.Set(BOOL))
ONE = Literal(1, Int(1, 1))
LOSS_CHOICE = "lost!"  # Starts the name of the choice to lose a persistent message.


def channels(lowering: Lowering) -> tuple[tuple[str, str], ...]:
    """Return the (sender, receiver) process sets that need channels, in declaration order."""
    order = list(lowering.checked.processes)
    pairs = {
        pair for kind, sent in lowering.checked.senders.items() if not lowering.is_stored_in_set(kind) for pair in sent
    }
    return tuple(sorted(pairs, key=lambda pair: (order.index(pair[0]), order.index(pair[1]))))


def channel_name(sender: str, receiver: str) -> str:
    """Return the name of the channel variable between two process sets."""
    return f"network {sender}->{receiver}"


def message_domain(lowering: Lowering, sender: str, receiver: str) -> domains.Message:
    """Return the domain of the messages in the channels between two process sets.

    The declared fields are followed by the timestamps that both sets keep, and then by happens-before
    information.
    """
    if (sender, receiver) in lowering.message_domains:
        return lowering.message_domains[sender, receiver]
    stamps = [(field, clock) for clock, field in lowering.carried_clocks(sender, receiver).items()]
    kinds = []
    for name, declaration in lowering.checked.messages.items():
        if (sender, receiver) in lowering.checked.senders[name] and not lowering.is_stored_in_set(name):
            knowledge = knowledge_fields(lowering, sender, receiver)
            fields = (*lowering.field_domains(declaration.fields), *stamps, *knowledge)
            kinds.append(domains.Record(name, fields))
    result = lowering.message_domains[sender, receiver] = domains.Message(tuple(kinds))
    return result


def channel_domain(lowering: Lowering, sender: str, receiver: str) -> Domain:
    """Return the domain of one channel."""
    message = message_domain(lowering, sender, receiver)
    return domains.List(message, None) if lowering.configuration.order == "fifo" else domains.Bag(message)


def channel(lowering: Lowering, pair: tuple[str, str], sender: Expression, receiver: Expression) -> Read:
    """Read the channel from one process to another."""
    return Read(channel_name(*pair), (sender, receiver), channel_domain(lowering, *pair))


def room_in(lowering: Lowering, where: Read) -> Expression:
    """Return the formula that a channel has room for another message."""
    capacity = lowering.configuration.capacity
    if capacity is None:
        return TRUE
    limit = Literal(capacity, Int(capacity, capacity))
    return Apply("<", (Apply("length", (where,), Int(0, capacity)), limit), BOOL)


def room_needed(lowering: Lowering, where: Read, span: Span | None, *, may_wait: bool = True) -> Effects:
    """Return the check that precedes a send: a full channel blocks the step or is a `capacity` failure.

    A step that cannot wait fails even under `capacity k block`.
    """
    room = room_in(lowering, where)
    if room == TRUE:
        return ()
    if lowering.configuration.full == "block" and may_wait:
        return (Require(replace(room, span=span)),)
    text = f"a channel would hold more than its capacity of {lowering.configuration.capacity}"
    return (Assert(room, Failure("capacity", text, span, "a channel")),)


def put_in_channel(where: Read, message: Expression) -> Effects:
    """Append `message` to a channel."""
    if isinstance(where.domain, domains.List):
        grown = Apply("concatenate", (where, Apply("list", (message,), domains.List(message.domain, 1))), where.domain)
    else:
        grown = Apply("add", (where, message), where.domain)
    return (Write(where.variable, where.indices, grown),)


def _put_unless_last(queue: Read, message: Expression) -> Effects:
    """Append a persistent message unless it is already last, so that retransmission does not fill the queue."""
    length = Apply("length", (queue,), Int(0, 10**9))
    outside = Failure("absent", "the queue has no position {value}")
    last = Apply("item", (queue, Apply("-", (length, ONE), Int(-1, 10**9))), message.domain, outside)
    is_new = disjunction(Apply("<", (length, ONE), BOOL), Apply("!=", (last, message), BOOL))
    return (If(is_new, put_in_channel(queue, message), ()),)


def queued_by(write: Write) -> tuple[str, Bound] | None:
    """Return the kind and the message if this write appends to a FIFO channel."""
    match write.value:
        case Apply("concatenate", (_, Apply("list", (Bound(name, domains.Message()) as message,)))):
            return name.partition("!")[0], message
    return None


def unreachable_for_ever(lowering: Lowering, sender: Expression, receiver: Expression) -> Expression:
    """Return the formula that a message from `sender` that is sent now can never reach `receiver`."""
    assert isinstance(receiver.domain, domains.Id)
    role = receiver.domain.process
    may_receive_later = FALSE if lowering.configuration.reset else lowering.can_recover(role)
    gone = conjunction(negation(lowering.is_up(role, receiver)), negation(may_receive_later))
    severed = conjunction(negation(is_linked(lowering, sender, receiver)), cut_discards(lowering))
    return disjunction(gone, severed, negation(lowering.is_honest(receiver)))


def cut_discards(lowering: Lowering) -> Expression:
    """Return the formula that the messages on a failed link are discarded, instead of waiting for a repair."""
    return TRUE if lowering.configuration.on_cut == "drop" else negation(can_heal(lowering))


def can_heal(lowering: Lowering) -> Expression:
    """Return the formula that link repairs are left."""
    heal = lowering.configuration.heal
    if heal is None:
        return TRUE
    return budget_is_positive("heals left", heal) if heal else FALSE


def lower_send(lowering: Lowering, statement: syntax.Send, scope: LoweringScope, *, torn: bool) -> Effects:
    """Lower a `send` statement."""
    assert scope.process is not None
    receiver_role, many = scope.tables.send_to[id(statement)]
    scope.notes.sends += 2 if many == "many" else 1
    message = _message(lowering, statement, (scope.process, receiver_role), scope)
    target = lower_expression(lowering, statement.target, scope)
    inner, name = scope.bind_statement(f"{statement.message.name}!", message.domain)
    bound = Bound(name, message.domain)
    if many == "one":
        role = lowering.id_domain(receiver_role)
        receiver = fit(target, role, "the addressee", statement.target.span)
        if receiver.domain != role or not isinstance(receiver, (Bound, Literal)):
            inner, to = inner.bind_statement("to!", role)  # An ordered process can be addressed by an integer.
            body = _send_one(lowering, statement, scope, bound, Bound(to, role), torn=torn)
            return (LetIn(name, message, (LetIn(to, receiver, body),)),)
        return (LetIn(name, message, _send_one(lowering, statement, scope, bound, receiver, torn=torn)),)
    everyone = domains.Set(lowering.id_domain(receiver_role))
    target = fit(target, everyone, "the set of addressees", statement.target.span)
    inner, to = inner.bind_statement("to!", lowering.id_domain(receiver_role))
    body = _send_one(lowering, statement, scope, bound, Bound(to, lowering.id_domain(receiver_role)), torn=torn)
    return (LetIn(name, message, (ForEach(to, target, body),)),)


def _message(lowering: Lowering, statement: syntax.Send, pair: tuple[str, str], scope: LoweringScope) -> Expression:
    name = statement.message.name
    domain = lowering.kind_domain(name) if lowering.is_stored_in_set(name) else message_domain(lowering, *pair)
    fields = domain.kind(name).fields
    parts: list[Expression] = [Literal(name, domains.Enum((name,)))]
    for argument, (field, of) in zip(statement.arguments, fields, strict=False):
        value = lower_expression(lowering, argument, scope)
        parts.append(fit(value, of, f"field `{field}` of {name}", argument.span))
    held = lowering.held_clocks(pair[0])
    parts.extend(Read(held[clock], (scope.local["self"],), clock) for clock in lowering.carried_clocks(*pair))
    parts.extend(sent_knowledge(lowering, *pair, scope.local["self"]))
    return Apply("message", tuple(parts), domain, span=statement.span)


def _send_one(
    lowering: Lowering,
    statement: syntax.Send,
    scope: LoweringScope,
    message: Bound,
    receiver: Expression,
    *,
    torn: bool,
) -> Effects:
    assert scope.process is not None
    assert isinstance(receiver.domain, domains.Id)
    sender = scope.local["self"]
    kind = statement.message.name
    pair = (scope.process, receiver.domain.process)
    arrives: Effects = (Note("sent", message, sender, receiver),)
    dropped: Effects = (Note("dropped", message, sender, receiver),)
    lost = FALSE if lowering.is_monotone else unreachable_for_ever(lowering, sender, receiver)
    if lowering.is_persistent(kind):
        arrives += keep(lowering, mailbox_of(lowering, kind, pair), (sender, receiver), bare(lowering, kind, message))
    if not lowering.is_stored_in_set(kind):
        where = channel(lowering, pair, sender, receiver)
        arrives = (*(_put_unless_last if lowering.is_persistent(kind) else put_in_channel)(where, message), *arrives)
        if lowering.configuration.full == "drop":
            lost = disjunction(lost, negation(room_in(lowering, where)))
        else:
            arrives = (*room_needed(lowering, where, statement.span, may_wait=scope.notes.may_wait), *arrives)
    if lowering.is_persistent(kind) and lowering.configuration.loss:
        arrives = _perhaps_lost(lowering, scope, arrives, dropped, torn=torn)
    effects = sign(lowering, kind, message, sender) + (arrives if lost == FALSE else (If(lost, dropped, arrives),))
    counter = f"sent {statement.message.name}"
    if counter in lowering.counters:
        effects = (Count(counter, ONE), *effects)
    if torn:
        # The message may or may not be sent before the crash.
        inner, name = scope.bind_statement(f"{statement.message.name} leaves", BOOL)
        empty = Failure("choice", "nothing to choose from", statement.span)
        effects = (Choose(name, BOTH, (If(inner.local[f"{statement.message.name} leaves"], effects, ()),), empty),)
    return effects


def _perhaps_lost(
    lowering: Lowering, scope: LoweringScope, arrives: Effects, dropped: Effects, *, torn: bool
) -> Effects:
    """Add the choice of losing a persistent message, which can happen only when it is sent."""
    _, name = scope.bind_statement(LOSS_CHOICE, BOOL)
    possible = conjunction(is_left(lowering, "losses left"), faults_left(lowering))
    if torn and (total := lowering.configuration.total) and not lowering.link_format_1:
        # The crash that ends the step needs a unit of the total budget too.
        possible = conjunction(possible, Apply(">", (Read("faults in total", (), Int(0, total)), ONE), BOOL))
    over = Conditional(possible, BOTH, Literal(frozenset({False}), BOTH.domain), BOTH.domain)
    body = If(Bound(name, BOOL), (*dropped, *spending(lowering, "losses left", "faults in total")), arrives)
    return (Choose(name, over, (body,), Failure("choice", "nothing to choose from")),)


def without_losses(effects: Effects) -> Effects:
    """Restrict a body to the paths that lose no persistent message."""

    def arriving(effect: Effect) -> Effects | None:
        match effect:
            case Choose(name, _, (If(_, _, arrives),)) if name.startswith(LOSS_CHOICE):
                return arrives
        return None

    return map_effects(effects, arriving)
