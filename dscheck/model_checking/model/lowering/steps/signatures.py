"""Splits a handler that verifies signatures into a protocol step and a step that needs Byzantine help.

A Byzantine process may sign anything, or nothing. The protocol step therefore accepts only the signatures that exist:
those of honest senders, and Byzantine ones on which an honest process has already acted. The other step takes the
paths on which a `when` or `require` needs more. It is a fault, like a quorum that needs a Byzantine vote, and it
records a minimal set of the signatures that it needs.

That step is not fair and hides no deadlock. If a guard may need over `MAX_BYZANTINE_CHOICES` different sets, none is
recorded. That is a doubt, whose other answer records every Byzantine signature of that kind.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from itertools import combinations, product
from math import comb, prod

from dscheck.model_checking.model.analysis.intervals import max_elements
from dscheck.model_checking.model.analysis.rewriting import map_effects, rewritten
from dscheck.model_checking.model.analysis.traversal import children_of, effects_in, mentions
from dscheck.model_checking.model.domains import Id, Message, Set, Tuple
from dscheck.model_checking.model.doubts import Doubt
from dscheck.model_checking.model.effects import Choose, Effect, Effects, ForEach, If, Require
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Expression,
    Failure,
    Let,
    Literal,
    Quantified,
    fields_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, TRUE, Lowering, disjunction, negation
from dscheck.model_checking.model.lowering.encodings.byzantine import (
    MAX_BYZANTINE_CHOICES,
    Signature,
    every_message,
    record_byzantine_message,
    signature_tested_by,
)
from dscheck.model_checking.model.lowering.formulas.failure_conditions import both
from dscheck.model_checking.model.lowering.formulas.paths import reaching

_Iterations = Mapping[
    str, frozenset[tuple[str, int]]
]  # For each name, the iterations that it depends on, with their sizes.


def needs_signatures(when: Expression, body: Effects) -> bool:
    """Return whether a guard of a handler tests the signature of a process that may be Byzantine."""
    tests = (when, *(effect.test for effect in effects_in(body) if isinstance(effect, Require)))
    return any(any(_signatures(test, {})) for test in tests)


def honestly_signed(test: Expression) -> Expression:
    """Return a guard as it is without new Byzantine signatures."""
    return _with_forgeries(test, lambda _: FALSE)


def honest_paths(body: Effects) -> Effects:
    """Restrict a body to the paths that need no Byzantine signature."""
    return map_effects(body, lambda part: (Require(honestly_signed(part.test)),) if isinstance(part, Require) else None)


def forging_paths(lowering: Lowering, when: Expression, body: Effects) -> Effects:
    """Restrict a body to the paths that need a Byzantine signature, in `when` or in a requirement."""
    forgeries: list[Effect] = []

    def with_fallback(effect: Effect) -> Effects | None:
        if not isinstance(effect, Require) or not needs_signatures(effect.test, ()):
            return None
        forgery = _forgery(lowering, effect.test, len(forgeries))
        forgeries.append(forgery[0])
        return (If(honestly_signed(effect.test), (), forgery),)

    guarded = (Require(when), *body) if needs_signatures(when, ()) else body
    return reaching(map_effects(guarded, with_fallback), lambda effect: effect in forgeries)


def _with_forgeries(test: Expression, is_forged: Callable[[Signature], Expression]) -> Expression:
    def change(part: Expression) -> Expression | None:
        signature = signature_tested_by(part)
        if signature is None:
            return None
        return disjunction(signature.was_sent, both(negation(signature.is_honest), is_forged(signature)))

    return rewritten(test, change)


def _signatures(test: Expression, varying: _Iterations) -> Iterator[tuple[Signature, int]]:
    """Yield the signatures that a guard tests, each with a bound on the number of messages that it stands for."""

    def iterations_of(value: Expression) -> frozenset[tuple[str, int]]:
        return frozenset(loop for name, loops in varying.items() if mentions(value, name) for loop in loops)

    if signature := signature_tested_by(test):
        yield signature, prod(size for _, size in iterations_of(signature.message))
        return
    inner = varying
    match test:
        case Quantified(_, name, over) | Collected(_, name, over):
            inner = {**varying, name: iterations_of(over) | {(name, max_elements(over.domain))}}
        case Let(name, value):
            inner = {**varying, name: iterations_of(value) | varying.get(name, frozenset())}
    for child in children_of(test):
        yield from _signatures(child, inner)


def _forgery(lowering: Lowering, test: Expression, serial: int) -> Effects:
    """Return the effects that require `test` with Byzantine signatures, and record them if the check needs that."""
    recorded = Counter[Tuple]()
    for signature, messages in _signatures(test, {}):
        if signature.kind in lowering.accountable:
            recorded[signature.domain] += messages
    candidates = {of: sets for of, size in recorded.items() if (sets := _candidates(lowering, of, size)) is not None}
    chosen = {of: Bound(f"forged {serial} {number}!", Set(of)) for number, of in enumerate(candidates)}

    def holds(forged: dict[Tuple, Expression]) -> Expression:
        def is_forged(signature: Signature) -> Expression:
            if signature.domain not in forged:
                return TRUE
            pair = Apply("tuple", (signature.signer, signature.message), signature.domain)
            return Apply("in", (pair, forged[signature.domain]), BOOL)

        return _with_forgeries(test, is_forged)

    body: Effects = (Require(holds({**chosen})),)
    for of, forged in chosen.items():
        one = Bound(f"one of {forged.name}", of)
        others = Apply("difference", (forged, Apply("set", (one,), forged.domain)), forged.domain)
        body += (Require(Quantified("forall", one.name, forged, negation(holds({**chosen, of: others})), BOOL)),)
    for of, forged in chosen.items():
        one = Bound(f"each of {forged.name}", of)
        signer, message = fields_of(one)
        record = record_byzantine_message(lowering, _kind_of(of), message, signer)
        body += (ForEach(one.name, forged, record),)
    for of in recorded:
        if of not in candidates and _doubts_record(lowering, _kind_of(of)):
            body += (_signing_everything(lowering, of),)
    for of, forged in chosen.items():
        body = (Choose(forged.name, candidates[of], body, Failure("choice", "nothing to choose from")),)
    return body


def _kind_of(pairs: Tuple) -> str:
    """Return the kind of the messages in a domain of (signer, message) pairs."""
    _, messages = pairs.items
    assert isinstance(messages, Message)
    return messages.kinds[0].name


def _doubts_record(lowering: Lowering, kind: str) -> bool:
    """Note that a guard has too many sets of signatures to record the one it needs. Return whether to record all."""
    question = f"a Byzantine `{kind}` signature that a guard has verified is `said` and available to later steps"
    remedy = f"verify fewer signatures in one guard, or give the fields of `{kind}` smaller ranges"
    doubt = Doubt(question, remedy, "progress")
    if kind in lowering.said or lowering.uses_quiescence:  # The two extremes bound only the fair steps.
        doubt = replace(doubt, affects="all", has_other_answer=False)
    return lowering.doubt(doubt)


def _signing_everything(lowering: Lowering, of: Tuple) -> Effect:
    """Return the effect that records every (signer, message) pair of a domain whose signer is Byzantine."""
    ids, messages = of.items
    assert isinstance(ids, Id)
    signer, message = Bound("any signer!", ids), Bound("any message!", messages)
    record = record_byzantine_message(lowering, _kind_of(of), message, signer)
    signs_all = ForEach(message.name, every_message(lowering, _kind_of(of)), record)
    return ForEach(signer.name, lowering.all_ids(ids.process), (If(lowering.is_honest(signer), (), (signs_all,)),))


def _candidates(lowering: Lowering, of: Tuple, per_signer: int) -> Literal | None:
    """Return the sets of (signer, message) pairs within the Byzantine budget, with a limit on each signer's messages.

    Return None if there are too many.
    """
    ids, _ = of.items
    assert isinstance(ids, Id)
    claims = every_message(lowering, _kind_of(of)).value
    sizes = range(1, min(len(claims), per_signer) + 1)
    crowds = range(min(ids.size, lowering.configuration.byzantine[ids.process]) + 1)
    options = sum(comb(len(claims), size) for size in sizes[: MAX_BYZANTINE_CHOICES.bit_length()])
    if sum(comb(ids.size, crowd) * options**crowd for crowd in crowds) > MAX_BYZANTINE_CHOICES:
        return None
    signable = [subset for size in sizes for subset in combinations(claims, size)]
    every = (
        frozenset((signer, claim) for signer, subset in zip(signers, subsets, strict=True) for claim in subset)
        for crowd in crowds
        for signers in combinations(range(ids.size), crowd)
        for subsets in product(signable, repeat=crowd)
    )
    return Literal(frozenset(every), Set(Set(of)))
