"""The persistent messages whose redelivery has an effect, as a least fixed point.

A handler may only send another old message again, so the effect of a retry can lie any number of deliveries away.
Inlining the handlers to that depth gives an infinite formula for a cycle, and an exponential one for a broadcast. But
the state is fixed during the test, so the *deliveries*, which are triples of sender, receiver and message, form a
finite graph:

    Write to Replica[0]  ->  Write to Replica[1]  ->  Ack to Client  ->  the effect

The formula builds that graph as a value, with one copy of each handler. The IR has no loop, so it then finds the
transitive closure by repeated squaring, in a logarithmic number of rounds.
"""

from collections.abc import Callable, Mapping
from functools import reduce

from dscheck.model_checking.model.analysis.intervals import MANY, cardinality
from dscheck.model_checking.model.domains import Domain, Enum, Map, Message, Record, Set, members
from dscheck.model_checking.model.expressions import Apply, Collected, Conditional, Expression, Let, Literal, tuple_of
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, Lowering, conjunction, disjunction
from dscheck.model_checking.model.lowering.encodings.byzantine import payload
from dscheck.model_checking.model.lowering.formulas.failure_conditions import exists, never_failing, true_or_failing
from dscheck.model_checking.model.lowering.formulas.flattening import entry_at, flat_map
from dscheck.model_checking.model.lowering.network.persistent_messages import Mailbox
from dscheck.model_checking.model.lowering.scope import internal

MAX_QUEUED_DELIVERIES = 400  # A FIFO network remembers no sends, so every pair of possible deliveries is tried.
_EFFECT = "effect"  # The kind of the node that stands for any effect.

Delivery = Mapping[str, Expression]  # The values of a handler's `sender`, `self` and `message`.


class RelayGraph:
    """The graph of the deliveries from some mailboxes, each of which is named by its key in `Lowering.listeners`."""

    def __init__(self, lowering: Lowering, mailboxes: Mapping[str, Mailbox]) -> None:
        self._lowering = lowering
        self._mailboxes = mailboxes
        kinds = [Record(key, self._fields(mail)) for key, mail in mailboxes.items()]
        self._domain = Message(tuple(sorted((*kinds, Record(_EFFECT, ())), key=lambda kind: kind.name)))
        self._kinds = Enum(tuple(kind.name for kind in self._domain.kinds))
        self._effect = Apply("message", (Literal(_EFFECT, self._kinds),), self._domain)
        self._nodes = internal("deliveries", Set(self._domain))
        self._source = internal("delivery", self._domain)
        self._target = internal("next delivery", self._domain)
        self._edges = internal("relays", Map(self._domain, self._nodes.domain))

    def _fields(self, mail: Mailbox) -> tuple[tuple[str, Domain], ...]:
        sender, receiver = map(self._lowering.id_domain, mail.pair)
        return ("sender", sender), ("self", receiver), ("message", self._lowering.kind_domain(mail.kind))

    @property
    def is_too_large(self) -> bool:
        """Whether evaluating the formula would take too long."""
        queued = (key for key, mail in self._mailboxes.items() if not mail.kept.stored)
        return sum(map(self._max_deliveries, queued)) > MAX_QUEUED_DELIVERIES

    def is_next(self, key: str, delivery: Delivery) -> Expression:
        """Return the formula that an edge leads to this delivery. It is for use in `reacts`."""
        return Apply("==", (self._node(key, delivery), self._target), BOOL)

    def leads_to_effect(self, key: str, delivery: Delivery) -> Expression:
        """Return the formula that a delivery has an effect, at once or by relays. It is for use in `formula`."""
        node = self._node(key, delivery)
        reaches = Apply("in", (self._effect, entry_at(self._edges, node)), BOOL)
        return never_failing(Conditional(Apply("in", (node, self._edges), BOOL), reaches, FALSE, BOOL))

    def solved(self, reacts: Callable[[str, Delivery], Expression], formula: Expression) -> Expression:
        """Return `formula`, evaluated with the closure of the graph. A failure counts as an effect.

        Args:
            reacts: Returns the formula that a delivery has an effect of its own, or sends the one that `is_next`.
            formula: A formula that may ask which deliveries lead to an effect.
        """
        source, unordered = self._source, self._lowering.unordered
        has_edge: Expression = FALSE
        for key in self._mailboxes:
            fields = enumerate(self._domain.kind(key).fields)
            delivery = {name: payload(source, position, domain) for position, (name, domain) in fields}
            sends = conjunction(self._may_follow(key, delivery), true_or_failing(reacts(key, delivery), unordered))
            has_edge = Conditional(self._has_kind(source, key), sends, has_edge, BOOL)
        only_effect: Expression = Apply("set", (self._effect,), self._nodes.domain)
        nodes = reduce(_union, map(self._deliveries, self._mailboxes), only_effect)
        closed = Let(self._edges.name, self._relation(has_edge), self._closure(), self._edges.domain)
        result = Let(self._edges.name, closed, true_or_failing(formula, unordered), BOOL)
        return never_failing(Let(self._nodes.name, nodes, result, BOOL))

    def _may_follow(self, key: str, delivery: Delivery) -> Expression:
        """Return a cheap condition for an edge from a delivery to `_target`: a handler sends only its own messages."""
        mail, target, receiver = self._mailboxes[key], self._target, delivery["self"]
        cases = [self._has_kind(target, _EFFECT)]
        for other_key, other in self._mailboxes.items():
            if other == mail and other_key != key:  # A queued vote moves on to the tally of the same receiver.
                cases.append(self._has_kind(target, other_key))
            elif other.pair[0] == mail.pair[1]:
                is_own = Apply("==", (payload(target, 0, receiver.domain), receiver), BOOL)
                cases.append(conjunction(self._has_kind(target, other_key), is_own))
        return disjunction(*cases)

    def _has_kind(self, node: Expression, kind: str) -> Expression:
        return Apply("==", (Apply("kind", (node,), self._kinds), Literal(kind, self._kinds)), BOOL)

    def _closure(self) -> Expression:
        """Return the transitive closure of `_edges`. Each round doubles the length of the paths that it knows."""
        edges, target = self._edges, self._target
        middle = internal("relay", self._domain)
        successors = entry_at(edges, self._source)
        in_two_steps = exists(middle.name, successors, Apply("in", (target, entry_at(edges, middle)), BOOL))
        squared = self._relation(disjunction(Apply("in", (target, successors), BOOL), in_two_steps))
        grown = internal("longer relays", edges.domain)
        longest_path = min(sum(map(self._max_deliveries, self._mailboxes)), MANY)
        result: Expression = edges
        for _ in range(longest_path.bit_length()):
            further = Let(edges.name, grown, result, edges.domain)
            unless_closed = Conditional(Apply("==", (grown, edges), BOOL), edges, further, edges.domain)
            result = Let(grown.name, squared, unless_closed, edges.domain)
        return result

    def _relation(self, has_edge: Expression) -> Expression:
        """Return the map from each `_source` to the set of each `_target` that satisfies a formula."""
        nodes = self._nodes
        targets = Collected("set", self._target.name, nodes, has_edge, self._target, nodes.domain)
        return Collected("map", self._source.name, nodes, None, tuple_of((self._source, targets)), self._edges.domain)

    def _deliveries(self, key: str) -> Expression:
        """Return the nodes of a mailbox. A set gives those that it holds, since a first send is an effect itself."""
        mail = self._mailboxes[key]
        delivery = {name: internal(f"relayed {name}", domain) for name, domain in self._domain.kind(key).fields}
        sender, receiver, message = delivery.values()
        messages = mail.kept.at((sender, receiver))
        if not mail.kept.stored:
            (kind,) = self._lowering.kind_domain(mail.kind).kinds
            messages = Literal(frozenset((mail.kind, *fields) for fields in members(kind)), messages.domain)
        nodes: Expression = Collected(
            "set", message.name, messages, None, self._node(key, delivery), self._nodes.domain
        )
        for end, process in zip((sender, receiver), mail.pair, strict=True):
            nodes = flat_map(end.name, self._lowering.all_ids(process), None, nodes)
        return nodes

    def _max_deliveries(self, key: str) -> int:
        mail = self._mailboxes[key]
        (kind,) = self._lowering.kind_domain(mail.kind).kinds
        return self._lowering.sizes[mail.pair[0]] * self._lowering.sizes[mail.pair[1]] * cardinality(kind)

    def _node(self, key: str, delivery: Delivery) -> Expression:
        fields = (delivery[name] for name, _ in self._domain.kind(key).fields)
        return Apply("message", (Literal(key, self._kinds), *fields), self._domain)


def _union(left: Expression, right: Expression) -> Expression:
    return Apply("union", (left, right), left.domain)
