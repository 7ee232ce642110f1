"""Quorum handlers.

The action of a quorum handler takes the pool of messages that it may count, and the votes of which it must use one.
It is a protocol step if the whole pool is certain to arrive and one vote is new. It is a fault if it needs a message
to come again, or a Byzantine one.
"""

from dataclasses import replace
from functools import partial
from itertools import takewhile

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.constants import NotConstantError, evaluate_constant
from dscheck.model_checking.tla import domains, effects, network
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Hazard
from dscheck.model_checking.tla.expressions import text_of
from dscheck.model_checking.tla.features import signed_kinds
from dscheck.model_checking.tla.flow import Choice, Flow, Fork, Guard, Instruction, Let
from dscheck.model_checking.tla.scope import ExportScope, Value, fails, failure_kinds
from dscheck.model_checking.tla.statements import conjuncts_of, guarded, require
from dscheck.model_checking.tla.steps import Catalogue, ExportedStep, Repetition, define_handler_step, enabled


class QuorumHandler:
    """Translates one quorum handler."""

    def __init__(self, context: Context, role: str, node: syntax.Handler) -> None:
        self._context = context
        self._role = role
        self._node = node
        self._kind = node.message.name
        self._sender = context.features.sender_of(node, role) or role
        self._fields = list(zip(node.parameters, context.payloads[self._kind].fields, strict=False))
        self._shared = [field for parameter, field in self._fields if parameter not in node.varying]
        self._binders = context.self_binders(role)
        self._own = list(dict(self._binders))
        self._heard = tla.call(context.document.derive(f"{role}_heard_{self._kind}"), *self._own)

    def _key(self, message: str) -> str:
        """Return the tuple of the fields on which the senders of a quorum must agree."""
        return tla.tuple_of(f"{message}.body.{field}" for field, _ in self._shared)

    def _tagged(self, message: str) -> str:
        """Return the member of `pendingVotes` that stands for a message at this handler."""
        return f"[line |-> {self._context.spec.source.line_of(self._node.span)}, vote |-> {message}]"

    def _counts(self, message: str) -> str:
        return tla.conjunction(
            network.has_kind(message, self._kind), self._context.has_role(f"{message}.from", self._sender)
        )

    def votes_in(self, messages: str) -> str:
        """Return the members of `pendingVotes` for those of the messages that this handler counts."""
        counted = tla.subset(
            "msg2", messages, tla.conjunction(self._counts("msg2"), self._context.has_role("msg2.to", self._role))
        )
        return tla.image("msg", counted, self._tagged("msg"))

    def add_to(self, catalogue: Catalogue) -> None:
        """Define the action, and add its uses to the catalogue."""
        context = self._context
        binders = self._binders
        own = self._own
        address = context.address(self._role)

        def entry(start: ExportScope) -> Flow:
            return guarded(start, context.is_active(self._role)).then(self._guard_threshold).then(self._accept)

        parameters = [*own, "pool", "newVotes"]
        step = define_handler_step(
            ExportScope.top(context, self._role), f"on_quorum_{self._kind}", parameters, entry, self._node
        )

        heard = self._heard
        is_mine = tla.conjunction(f"msg.to = {address}", self._counts("msg"))
        context.document.define(heard, tla.subset("msg", "heardMsgs" if context.has("heardMsgs") else "{}", is_mine))
        pools = self._add_obligations(catalogue, step) if context.has("pendingVotes") else (heard, heard)
        catalogue.add_delivery(effects.for_some(binders, tla.call(step.name, *own, *pools)))
        if step.torn:
            catalogue.faults.append(effects.for_some(binders, tla.call(step.torn, *own, *pools)))
        if step.forging:
            catalogue.faults.append(effects.for_some(binders, step.forged(*own, *pools)))
        if self._sender in context.settings.byzantine:
            senders, forged = self._byzantine_votes()
            with_forgeries = effects.for_some(binders, step.any_variant(*own, tla.union([heard, forged]), forged))
            catalogue.faults.append(tla.conjunction(f"{senders} # {{}}", with_forgeries))

    def _byzantine_votes(self) -> tuple[str, str]:
        """Return the Byzantine senders, and all the votes that they can send to this process."""
        context = self._context
        senders = tla.subset("addr", "byzantine", context.has_role("addr", self._sender))
        bodies = network.bodies(context, self._kind)
        return senders, f"[from: {senders}, to: {{{context.address(self._role)}}}, body: {bodies}]"

    def _add_obligations(self, catalogue: Catalogue, step: ExportedStep) -> tuple[str, str]:
        """Add fairness and the repeated runs of the handler. Returns the certain votes and the new ones."""
        context = self._context
        own = self._own
        heard = self._heard
        pending = tla.call(context.document.derive(f"{self._role}_pending_{self._kind}"), *own)
        is_pending = tla.member(self._tagged("msg"), "pendingVotes")
        may_arrive = tla.TRUE if context.features.is_fifo else network.linked(context)
        context.document.define(pending, tla.subset("msg", heard, tla.conjunction(is_pending, may_arrive)))
        certain = heard
        if context.has("countedMsgs"):
            certain = tla.call(context.document.derive(f"{self._role}_certain_{self._kind}"), *own)
            context.document.define(certain, rf"({heard} \cap countedMsgs) \cup {pending}")
            is_missing = tla.conjunction(context.is_active(self._role), rf"again \in {heard} \ countedMsgs")
            catalogue.refills.append(effects.for_some(self._binders, is_missing))

        def agreeing(pool: str, key: str) -> str:
            return tla.subset("msg", pool, f"{self._key('msg')} = {key}")

        keys = tla.image("msg", tla.subset("msg2", "Messages", self._counts("msg2")), self._key("msg"))
        arguments = (*own, agreeing(certain, "agreed"), pending)
        # A Byzantine vote satisfies fairness too. For weak fairness, that matters only if it can omit a new vote.
        is_strong = self._node.fairness == "strong fair"
        lie = tla.FALSE
        if self._sender in context.settings.byzantine and (is_strong or self._node.sender or self._node.varying):
            _, forged = self._byzantine_votes()
            lie = step.any_variant(*own, agreeing(tla.union([heard, forged]), "agreed"), forged)
        catalogue.add_fairness(
            [*self._binders, ("agreed", keys)],
            step.either(*arguments),
            strong=is_strong,
            is_deterministic=self._kind not in effects.kinds_sent(context, self._node.body),
            fault=tla.disjunction(step.forged(*arguments), lie),
        )
        repeated = step.any_variant(*own, heard, heard)
        pools = [
            ("agreed", tla.image("msg", heard, self._key("msg"))),
            ("pool", f"SUBSET {agreeing(heard, 'agreed')}"),
            ("again", "pool"),
        ]
        redelivered = rf"{{again}} \cup (pool \ {certain})"
        reused = rf"{tla.image('msg', redelivered, self._tagged('msg'))} \ pendingVotes"
        once_more = tla.conjunction(step.any_variant(*own, "pool", "{again}"), f"Repeated({reused})")
        tracked = tla.conjunction(f"({enabled(repeated)})", effects.for_some(pools, once_more))
        catalogue.repeats.append(
            Repetition(effects.for_some(self._binders, repeated), effects.for_some(self._binders, tracked))
        )
        reaction = tla.conjunction(tla.member("again", heard), tla.call(step.name, *own, certain, "{again}"))
        catalogue.reactions.append(effects.for_some(self._binders, reaction))
        return certain, pending

    def _guard_threshold(self, scope: ExportScope) -> Flow:
        """Test the first conjuncts of `when` that need no quorum and cannot fail, which spares TLC the quorums."""
        node = self._node
        if node.when is None or (isinstance(node.threshold, syntax.Number) and node.threshold != syntax.Number(0)):
            return Flow.of(scope)
        received = [syntax.Name(name.name) for name in (*node.parameters, node.sender) if name]
        conditions = []
        for conjunct in conjuncts_of(node.when):
            if any(part in received for part in walk(conjunct)) or signed_kinds(conjunct, scope.tables):
                break
            trial = scope.assuming()
            condition = text_of(trial, conjunct)
            if trial.hazards:
                break
            conditions.append(condition)
        return guarded(scope, tla.conjunction(*conditions))

    def _accept(self, scope: ExportScope) -> Flow:
        """Gather a quorum and test `when`. A threshold that fails takes a branch of its own."""
        trial = scope.assuming()
        threshold = text_of(trial, self._node.threshold)
        if not threshold.isdecimal() or threshold == "0":
            trial.demand(tla.compare(threshold, ">=", "1"), "range")
        usual = self._gather(scope.assuming(), threshold).then(partial(require, condition=self._node.when))
        if not trial.hazards or self._has_positive_threshold():  # The latter fails only in an edited configuration.
            return Flow.of(trial).then(lambda _: usual)
        failure = Flow((Hazard(tla.TRUE, failure_kinds(trial.hazards)),), None)
        return Flow((), Fork(fails(trial.hazards), self._without_votes(scope).then(lambda _: failure), usual))

    def _has_positive_threshold(self) -> bool:
        """Return whether the threshold is a constant, and at least 1 in this check."""
        assert self._node.threshold is not None
        try:
            return evaluate_constant(self._node.threshold, self._context.settings.constants) >= 1
        except NotConstantError:
            return False

    def _without_votes(self, scope: ExportScope) -> Flow:
        """Test `when` and the leading requirements for any fields and senders."""
        node, ids = self._node, self._context.ids[self._sender]
        leading = takewhile(lambda statement: isinstance(statement, syntax.Require), node.body)
        conditions = (node.when, *(one.condition for one in leading if isinstance(one, syntax.Require)))
        quorum = scope.fresh("voters")
        choices = [Choice(quorum, domains.members(domains.Set(ids)))]
        scope = replace(scope, bound=scope.bound | {quorum})
        if node.sender:
            scope = scope.bind(node.sender.name, Value(quorum, domains.Set(ids)))
        for parameter, (_, domain) in self._fields:
            if syntax.Name(parameter.name) in walk(conditions):
                name, values, is_map = scope.fresh(parameter.name), domains.members(domain), parameter in node.varying
                choices.append(Choice(name, f"[{quorum} -> {values}]" if is_map else values))
                scope = scope.bind(parameter.name, Value(name, domains.Map(ids, domain) if is_map else domain))
        flow = Flow.of(scope, *choices)
        for condition in conditions:
            flow = flow.then(partial(require, condition=condition))
        return flow

    def _gather(self, scope: ExportScope, threshold: str) -> Flow:
        """Choose the shared fields and, where it matters, the senders and one message of each."""
        context = self._context
        node = self._node
        sender = context.id_at("msg.from")
        instructions: list[Instruction] = [
            Choice("agreed", tla.image("msg", "pool", self._key("msg"))),
            Let("msgs", tla.subset("msg", "pool", f"{self._key('msg')} = agreed")),
        ]
        if not self._shared:
            instructions = [Let("agreed", tla.EMPTY), Let("msgs", "pool")]
        ids = context.ids[self._sender]
        senders = tla.image("msg", "msgs", sender)
        instructions.append(Guard(tla.compare(f"Cardinality({senders})", ">=", threshold)))
        records_forgeries = self._kind in context.features.said and self._sender in context.settings.byzantine
        quorum = scope.fresh(node.sender.name if node.sender else "Q", threshold)
        chooses_senders = bool(node.sender or node.varying or records_forgeries or context.has("countedMsgs"))
        if chooses_senders:
            instructions += [
                Choice(quorum, f"SUBSET {senders}"),
                Guard(tla.compare(f"Cardinality({quorum})", ">=", threshold)),
            ]
            scope = replace(scope, bound=scope.bound | {quorum})
        if node.sender:
            scope = scope.bind(node.sender.name, Value(quorum, domains.Set(ids)))
        if chooses_senders:
            options = tla.subset("msg", "msgs", f"{sender} = src")
            instructions.append(Choice("msgOf", f"Selections({quorum}, LAMBDA src : {options})"))
        votes = "Range(msgOf)" if chooses_senders else "msgs"
        instructions.append(Guard(rf"{votes} \cap newVotes # {{}}"))
        for parameter, (field, domain) in self._fields:
            name = scope.fresh(parameter.name)
            if parameter in node.varying:
                instructions.append(Let(name, tla.function("src", quorum, f"msgOf[src].body.{field}")))
                scope = scope.bind(parameter.name, Value(name, domains.Map(ids, domain)))
            else:
                instructions.append(Let(name, f"agreed[{self._shared.index((field, domain)) + 1}]"))
                scope = scope.bind(parameter.name, Value(name, domain))
        if records_forgeries:
            scope = effects.add_to(scope, "signatures", "Signatures(Range(msgOf))")
        used = tla.subset("msg2", self._heard, f"{self._key('msg2')} = agreed")
        scope = effects.remove_from(
            scope, "pendingVotes", tla.image("msg", "Range(msgOf)" if chooses_senders else used, self._tagged("msg"))
        )
        scope = effects.add_to(scope, "countedMsgs", rf"({votes} \cap heardMsgs)")
        return Flow.of(scope, *instructions)
