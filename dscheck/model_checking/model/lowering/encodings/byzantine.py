"""Lowers Byzantine faults and signatures.

The Byzantine processes are chosen in the initial state and take no protocol steps. Their messages are not stored:
a handler can run at any time as if one of them had sent any message. They cannot impersonate an honest process.
For `signed` and `said`, honest messages are recorded when they are sent, and Byzantine ones when they are
accepted. Guards that use `signed` are split in `steps.signatures`.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from itertools import combinations, product
from math import comb, prod

from dscheck.base.record import record
from dscheck.base.source import Span
from dscheck.language.checked import BuiltinMeaning
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.intervals import cardinality
from dscheck.model_checking.model.domains import Id, Int, Optional, Set, Tuple, element_of, holds_stamps, members
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, Require, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Connective,
    Expression,
    Failure,
    Literal,
    Narrow,
    Read,
)
from dscheck.model_checking.model.lowering.context import BOOL, TRUE, Lowering, disjunction, negation
from dscheck.model_checking.model.range_checks import fit
from dscheck.model_checking.model.system import BYZANTINE_CHOICE, System, Variable

MAX_BYZANTINE_CHOICES = 20_000
"""The limit on the values of one kind of message, and on the sets of Byzantine processes. All are enumerated."""


def validate_byzantine_faults(lowering: Lowering) -> None:
    """Raise a `SpecError` if a Byzantine process could influence others by anything but message fields."""
    if not lowering.configuration.byzantine:
        return
    for variable in lowering.checked.shared.values():
        if variable.kind not in {"ghost", "one"}:
            text = f"a Byzantine process could write anything to the shared variable `{variable.name.name}`"
            advice = "send a `kept` message instead; unlike a read, it may deliver an old value"
            raise lowering.refuse("DS0508", text, variable.name.span, advice)
    if lowering.messages_carry_time:
        faults = lowering.checked.faults
        advice = "count rounds in a bounded variable, and compare events in a check without Byzantine faults"
        text = "a Byzantine process could send any of infinitely many timestamps"
        raise lowering.refuse("DS0508", text, None if faults is None else faults.span, advice)


def honesty_variables(lowering: Lowering) -> Iterator[Variable]:
    """Yield the variables that record which processes are honest."""
    for process in lowering.configuration.byzantine:
        yield Variable(f"honest {process}", (lowering.id_domain(process),), BOOL, "honest")


def choose_byzantine(lowering: Lowering) -> Iterator[Effect]:
    """Yield the initial effects that choose any set of Byzantine processes within the budgets.

    Raises:
        SpecError: There are too many such sets.
    """
    for process, maximum in lowering.configuration.byzantine.items():
        ids = lowering.id_domain(process)
        sizes = range(min(maximum, ids.size) + 1)
        if sum(comb(ids.size, size) for size in sizes) > MAX_BYZANTINE_CHOICES:
            text = (
                f"there are more than {MAX_BYZANTINE_CHOICES:,} ways to choose the Byzantine processes of `{process}`"
            )
            where = lowering.checked.processes[process].declaration.name.span
            raise lowering.refuse("DS0508", text, where, "use fewer processes or a smaller `byzantine` budget")
        every = frozenset(frozenset(subset) for size in sizes for subset in combinations(range(ids.size), size))
        who = Bound("who", ids)
        chosen = Bound(BYZANTINE_CHOICE + process, Set(ids))
        write = Write(f"honest {process}", (who,), negation(Apply("in", (who, chosen), BOOL)))
        body = (ForEach(who.name, lowering.all_ids(process), (write,)),)
        yield Choose(chosen.name, Literal(every, Set(Set(ids))), body, Failure("choice", "nothing to choose from"))
    total = lowering.configuration.total
    if total is not None and lowering.configuration.byzantine:
        yield Require(Apply(">=", (remaining_total_budget(lowering, total), Literal(0, Int(0, 0))), BOOL))


def with_byzantine_choice(system: System, members_of: Callable[[str], Iterable[int]]) -> System:
    """Omit the initial states with other Byzantine processes than the given members of each set.

    Listing all initial states may take seconds: up to five of sixteen processes are 6,885 choices.
    """

    def narrowed(effect: Effect) -> Effect:
        match effect:
            case Choose(name, Literal(sets) as over) if name.startswith(BYZANTINE_CHOICE):
                chosen = frozenset(members_of(name.removeprefix(BYZANTINE_CHOICE)))
                return replace(effect, over=replace(over, value=sets & {chosen}))
        return effect

    initial = tuple(map(narrowed, system.initial))
    return system if initial == system.initial else replace(system, initial=initial)


def remaining_total_budget(lowering: Lowering, total: int) -> Expression:
    """Return the total fault budget minus the number of Byzantine processes."""
    left: Expression = Literal(total, Int(0, total))
    for process in lowering.configuration.byzantine:
        who = Bound("who", lowering.id_domain(process))
        is_byzantine = negation(lowering.is_honest(who))
        size = lowering.sizes[process]
        count = Collected("count", who.name, lowering.all_ids(process), is_byzantine, None, Int(0, size))
        left = Apply("-", (left, count), Int(total - sum(lowering.sizes.values()), total))
    return left


def every_message(lowering: Lowering, kind: str) -> Literal:
    """Return the set of all messages of one kind, or raise a `SpecError` if it is too large."""
    of = lowering.kind_domain(kind)
    fields = of.kind(kind).items
    if holds_stamps(of) or prod(map(cardinality, fields)) > MAX_BYZANTINE_CHOICES:
        text = f"a Byzantine process could send more than {MAX_BYZANTINE_CHOICES:,} different `{kind}` messages"
        advice = "give its fields small ranges, and test `signed(…)` instead of sending a certificate"
        raise lowering.refuse("DS0508", text, lowering.checked.messages[kind].span, advice)
    return Literal(frozenset(product((kind,), *map(members, fields))), Set(of))


def honest(lowering: Lowering, process_id: Expression, span: Span) -> Expression:
    """Lower `honest(p)`, or `honest(S)`, which selects the honest members of a set."""
    if isinstance(process_id.domain, Id):
        return Apply("iff", (lowering.is_honest(process_id), TRUE), BOOL, span=span)
    who = Bound("honest·", element_of(process_id.domain))
    test = lowering.is_honest(who)
    return (
        process_id if test == TRUE else Collected("set", who.name, process_id, test, who, process_id.domain, span=span)
    )


def if_honest(lowering: Lowering, who: Expression, text: str, span: Span) -> Expression:
    """Wrap the owner of a variable in a check that fails if it is Byzantine. `text` is its source text."""
    test = lowering.is_honest(who)
    if test == TRUE:
        return who
    maybe = Optional(who.domain)
    failure = Failure(
        "absent", f"`{text}` is Byzantine, so its variables are undefined: test `honest({text})` first", span, text
    )
    return Narrow(Conditional(test, who, Literal(None, maybe), maybe), who.domain, failure)


def signature_variables(lowering: Lowering) -> Iterator[Variable]:
    """Yield the variables that record sent messages, for the kinds that `signed` or `said` refers to."""
    for kind in sorted(lowering.checked.signed | lowering.accountable):
        byzantine_sets = lowering.configuration.byzantine if kind in lowering.accountable else ()
        for process in sorted({sender for sender, _ in lowering.checked.senders[kind]}.union(byzantine_sets)):
            ids = (lowering.id_domain(process),)
            of = Set(lowering.kind_domain(kind))
            yield Variable(f"signed {kind} {process}", ids, of, "receipts")


def ghost_signatures(lowering: Lowering) -> set[str]:
    """Return the variables of `signature_variables` that no guard reads."""
    names = (variable.name for variable in signature_variables(lowering))
    return {name for name in names if name.split()[1] not in lowering.verified}


def _signatures(lowering: Lowering, kind: str, who: Expression, *, old: bool = False) -> Read | None:
    assert isinstance(who.domain, Id)
    name = f"signed {kind} {who.domain.process}"
    matches = (variable for variable in signature_variables(lowering) if variable.name == name)
    return next((Read(name, (who,), item.domain, old) for item in matches), None)


def sign(lowering: Lowering, kind: str, message: Expression, sender: Expression) -> Effects:
    """Record that a message was sent, if `signed` or `said` needs it."""
    known = _signatures(lowering, kind, sender)
    if known is None:
        return ()
    more = Apply("union", (known, Apply("set", (bare(lowering, kind, message),), known.domain)), known.domain)
    return (Write(known.variable, known.indices, more),)


def record_byzantine_message(lowering: Lowering, kind: str, message: Expression, sender: Expression) -> Effects:
    """Record that a Byzantine message was accepted, if the check needs that. No step sends it, so none counts it."""
    if f"sent {kind}" in lowering.counters:
        lowering.approximate(f"`sent({kind})` does not count the messages of Byzantine processes")
    return sign(lowering, kind, message, sender) if kind in lowering.accountable else ()


def signed(
    lowering: Lowering, meaning: BuiltinMeaning, arguments: tuple[Expression, ...], span: Span, *, old: bool
) -> Expression:
    """Lower `signed(M(…), p)` or `said(M(…), p)`. The arguments are the fields followed by the signer.

    `signed` is always true for a Byzantine signer.
    """
    kind = meaning.message
    who = arguments[-1]
    is_willing = (negation(lowering.is_honest(who)),) if meaning.name == "signed" else ()
    known = _signatures(lowering, kind, who, old=old)
    message = message_of(lowering, kind, arguments[:-1], span)
    has_sent = Apply("in", (message, known or Literal(frozenset(), Set(message.domain))), BOOL)
    return Apply("iff", (disjunction(*is_willing, has_sent), TRUE), BOOL, span=span)


@record
class Signature:
    """The parts of a lowered `signed(message, signer)` whose signer may be Byzantine."""

    kind: str
    signer: Expression
    message: Expression
    is_honest: Expression
    was_sent: Expression

    @property
    def domain(self) -> Tuple:
        """The domain of the pair of signer and message."""
        return Tuple((self.signer.domain, self.message.domain))


def signature_tested_by(formula: Expression) -> Signature | None:
    """Recognise the disjunction that `signed` builds. Nothing else in a guard reads whether a process is honest."""
    match formula:
        case Connective(
            "or",
            Apply("not", (Read(variable, (signer,)) as is_honest,)),
            Apply("in", (Apply("message", (Literal(str(kind)), *_)) as message, _)) as was_sent,
        ) if variable.startswith("honest "):
            return Signature(kind, signer, message, is_honest, was_sent)
    return None


def message_of(lowering: Lowering, kind: str, values: tuple[Expression, ...], span: Span | None) -> Expression:
    """Build a message from its declared fields."""
    of = lowering.kind_domain(kind)
    fields = zip(values, of.kind(kind).fields, strict=True)
    fitted = (fit(value, domain, f"field `{name}` of {kind}", span) for value, (name, domain) in fields)
    return Apply("message", (Literal(kind, domains.Enum((kind,))), *fitted), of)


def bare(lowering: Lowering, kind: str, message: Expression) -> Expression:
    """Strip the generated fields from a message of a known kind."""
    of = lowering.kind_domain(kind)
    fields = tuple(payload(message, at, field_domain) for at, field_domain in enumerate(of.kind(kind).items))
    return message if message.domain == of else message_of(lowering, kind, fields, None)


def payload(message: Expression, position: int, of: domains.Domain, span: Span | None = None) -> Expression:
    """Return a field of a message."""
    return Apply("payload", (message, Literal(position, Int(position, position))), of, span=span)
