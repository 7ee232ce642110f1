"""Lowers `choose … by chance` to a weighted choice. Only `chance` and `mean` properties use the weights."""

from collections.abc import Mapping
from dataclasses import replace

from dscheck.base.source import Span
from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.intervals import as_interval, max_elements
from dscheck.model_checking.model.analysis.read_sets import reads_in
from dscheck.model_checking.model.analysis.traversal import has_probabilistic_choice
from dscheck.model_checking.model.domains import Domain, Int, Map, Set, inner_domains
from dscheck.model_checking.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Narrow,
    Quantified,
)
from dscheck.model_checking.model.lowering.context import BOOL, TRUE, Lowering, conjunction, implication
from dscheck.model_checking.model.lowering.formulas.flattening import MERGE_BASE
from dscheck.model_checking.model.range_checks import fit

_EQUAL_KEYS = "two weights have the same key; choose a distinct enum value for each case instead"

# For a bound name, the formula that no map in its value has lost an entry to an equal key.
_KeyChecks = Mapping[str, Expression]


def weighted_choice(choice: Choose) -> Effect:
    """Make a choice probabilistic: uniform over a set, or over the keys of a map weighted by their values."""
    of = choice.over.domain
    if not isinstance(of, Map):
        return replace(choice, weight=Literal(1, Int(1, 1)))
    key = Bound(choice.name, of.key)
    if outcomes := _fixed_outcomes(choice.over):
        weight = outcomes[-1][1]
        for literal, value in outcomes[:-1]:
            weight = Conditional(Apply("==", (key, literal), BOOL), value, weight, of.value)
        possible: Expression = Literal(frozenset(literal.value for literal, _ in outcomes), Set(of.key))
        return replace(choice, over=possible, weight=weight)
    weights = Bound(f"weights of {choice.name}", of)
    weight = Apply("lookup", (weights, key), of.value, choice.failure)
    checked = fit(weight, Int(0, max(0, as_interval(of.value).high)), "a weight", choice.failure.span)
    possible = Collected("set", key.name, weights, Apply(">", (checked, Literal(0, Int(0, 0))), BOOL), key, Set(of.key))
    return LetIn(weights.name, choice.over, (replace(choice, over=possible, weight=weight),))


def _fixed_outcomes(weights: Expression) -> list[tuple[Literal, Expression]]:
    """Return the entries of positive weight if their keys are the same in every state, so that no map must be built."""
    if not isinstance(weights, Apply) or weights.operator != "map" or can_fail(weights) or reads_in(weights):
        return []
    keys = [key for key in weights.arguments[::2] if isinstance(key, Literal)]
    values = weights.arguments[1::2]
    if len({key.value for key in keys}) < len(values) or not all(isinstance(value.domain, Int) for value in values):
        return []
    entries = [(key, value) for key, value in zip(keys, values, strict=True) if value.domain != Int(0, 0)]
    return entries if all(as_interval(value.domain).low > 0 for _, value in entries) else []


def with_key_checks(effects: Effects, checks: _KeyChecks | None = None) -> Effects:
    """Make a probabilistic choice fail if its weights were built with equal keys, since the map keeps only one.

    The map may come from a literal or a comprehension, by way of bound names, functions, conditionals and tables.
    """
    if not has_probabilistic_choice(effects):
        return effects
    checks = checks or {}
    result: list[Effect] = []
    for effect in effects:
        match effect:
            case Choose(weight=Apply("lookup", (Bound(name), _))) if checks.get(name, TRUE) != TRUE:
                result.append(Assert(checks[name], Failure("choice", _EQUAL_KEYS, effect.failure.span)))
                result.append(replace(effect, body=with_key_checks(effect.body, checks)))
            case LetIn(name, value, body) | Choose(name, value, body) | ForEach(name, value, body) if (
                has_probabilistic_choice(body)
            ):
                check = _has_distinct_keys(value, checks)
                # The check is bound here, because the state may change before the choice.
                flag = TRUE if check == TRUE else Bound(f"keys of {name}", BOOL)
                checked = replace(effect, body=with_key_checks(body, {**checks, name: flag}))
                result.append(LetIn(flag.name, check, (checked,)) if isinstance(flag, Bound) else checked)
            case If(_, then, otherwise):
                result.append(
                    replace(effect, then=with_key_checks(then, checks), otherwise=with_key_checks(otherwise, checks))
                )
            case _:
                result.append(effect)
    return tuple(result)


def _has_distinct_keys(value: Expression, checks: _KeyChecks) -> Expression:
    """Return a formula that is false if a map within `value` is built with equal keys."""
    if not _contains_map(value.domain):
        return TRUE
    match value:
        case Bound(name):
            return checks.get(name, TRUE)
        case Narrow(inner):
            return _has_distinct_keys(inner, checks)
        case Conditional(test, then, otherwise):
            parts = _has_distinct_keys(then, checks), _has_distinct_keys(otherwise, checks)
            return TRUE if parts == (TRUE, TRUE) else Conditional(test, *parts, BOOL)
        case Let(name, bound, body):
            check = _has_distinct_keys(bound, checks)
            flag = TRUE if check == TRUE else Bound(f"keys of {name}", BOOL)
            in_body = _has_distinct_keys(body, {**checks, name: flag})
            if name == MERGE_BASE:
                in_body = conjunction(flag, in_body)
            if in_body == TRUE:
                return TRUE
            inner = Let(name, bound, in_body, BOOL)
            return Let(flag.name, check, inner, BOOL) if isinstance(flag, Bound) else inner
        case Apply(operator, arguments):
            within = [_has_distinct_keys(argument, checks) for argument in arguments]
            keys = arguments[::2]
            if operator == "map" and len({key.value for key in keys if isinstance(key, Literal)}) < len(keys):
                within.append(_has_length(value, Literal(len(keys), Int(len(keys), len(keys)))))
            return conjunction(*within)
        case Collected(kind, name, over, condition, element) if element is not None:
            in_element = _has_distinct_keys(element, {**checks, name: TRUE})
            within = [_has_distinct_keys(over, checks)]
            if in_element != TRUE:
                within.append(Quantified("forall", name, over, implication(condition or TRUE, in_element), BOOL))
            if kind == "map":
                entries = Collected("count", name, over, condition, None, Int(0, max_elements(over.domain)))
                within.append(_has_length(value, entries))
            return conjunction(*within)
    return TRUE


def _contains_map(domain: Domain) -> bool:
    return isinstance(domain, Map) or any(map(_contains_map, inner_domains(domain)))


def _has_length(collection: Expression, length: Expression) -> Expression:
    return Apply("==", (Apply("length", (collection,), Int(0, as_interval(length.domain).high)), length), BOOL)


def validate_probabilistic_choices(lowering: Lowering, effects: Effects, draw: Span | None = None) -> Span | None:
    """Check that no requirement follows a probabilistic choice. Return the location of such a choice, if any ran.

    Raises:
        SpecError: A requirement could disable the step after the choice.
    """
    for effect in effects:
        match effect:
            case Require() if draw is not None:
                text = (
                    "the step can be disabled after this probabilistic choice, so its probabilities would not sum to 1"
                )
                advice = (
                    "move the condition to `when`, or choose among allowed values only; "
                    "instead of `block`, use `drop`, with which a full channel loses the message"
                )
                raise lowering.refuse("DS0509", text, draw, advice)
            case If(_, then, otherwise):
                ends = [validate_probabilistic_choices(lowering, block, draw) for block in (then, otherwise)]
                draw = ends[0] or ends[1]
            case Choose(_, _, body, failure, weight):
                draw = validate_probabilistic_choices(lowering, body, draw if weight is None else failure.span)
            case ForEach(_, _, body) | LetIn(_, _, body):
                before = draw
                draw = validate_probabilistic_choices(lowering, body, draw)
                # Also check the next iteration.
                if isinstance(effect, ForEach) and before is None and draw is not None:
                    validate_probabilistic_choices(lowering, body, draw)
    return draw
