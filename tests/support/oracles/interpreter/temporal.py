"""Temporal formulas over a state graph, decided in two ways that share nothing with dscheck's automaton.

A formula is reduced to ("in", states), ("not", f), ("and", f, …) and ("until", f, g). `tableau` labels each state with
every consistent valuation of the `until` subformulas (Lichtenstein and Pnueli, POPL 1985). `is_true_on` evaluates the
definitions on one lasso, for a search by brute force.
"""

from itertools import product

from dscheck.language import syntax
from dscheck.language.syntax.traversal import is_temporal

TRUE = ("and",)


def reduced(node, evaluator, where):
    """Reduce a formula. `evaluator` gives the sets of quantifiers, and `where` the states that satisfy a predicate."""
    if not is_temporal(node):
        return "in", frozenset(where(node, evaluator.names))
    match node:
        case syntax.Quantifier(kind, binders, body):
            cases = [reduced(body, inner, where) for inner in evaluator.matches(binders)]
            return ("and", *cases) if kind == "forall" else _either(*cases)
        case syntax.Unary("not", operand):
            return "not", reduced(operand, evaluator, where)
        case syntax.Binary(operator, left, right):
            operands = left, right
        case syntax.Temporal(operator, operands):
            pass
    parts = [reduced(operand, evaluator, where) for operand in operands]
    a, b = parts[0], parts[-1]
    return {
        "and": ("and", a, b),
        "or": _either(a, b),
        "implies": _either(("not", a), b),
        "iff": _either(("and", a, b), ("not", _either(a, b))),
        "always": _never(("not", a)),
        "eventually": ("until", TRUE, a),
        "until": ("until", a, b),
        "~>": _never(("and", a, _never(b))),
    }[operator]


def _either(*formulas):
    return "not", ("and", *(("not", formula) for formula in formulas))


def _never(formula):
    return "not", ("until", TRUE, formula)


def _untils(formula):
    inner = [] if formula[0] == "in" else [until for operand in formula[1:] for until in _untils(operand)]
    return list(dict.fromkeys([*inner, formula] if formula[0] == "until" else inner))


def _is_true(formula, state, claimed):
    """Evaluate a formula in a state, given the `until` formulas that are claimed to be true there."""
    match formula:
        case "in", states:
            return state in states
        case "not", operand:
            return not _is_true(operand, state, claimed)
        case "until", _, _:
            return formula in claimed
    return all(_is_true(operand, state, claimed) for operand in formula[1:])


def tableau(formula, states):
    """Yield the consistent valuations as (state, claimed, waiting, whether the formula is true).

    `waiting` has the `until` formulas whose left side is true and whose right side is false. They must keep their
    value in the next state, and none may be claimed and waiting forever.
    """
    untils = _untils(formula)
    for state, truths in product(states, product((False, True), repeat=len(untils))):
        claimed = frozenset(until for until, truth in zip(untils, truths, strict=True) if truth)
        sides = {until: [_is_true(side, state, claimed) for side in until[1:]] for until in untils}
        waiting = frozenset(until for until, (left, right) in sides.items() if left and not right)
        if all(until in waiting or (until in claimed) == right for until, (_, right) in sides.items()):
            yield state, claimed, waiting, _is_true(formula, state, claimed)


def is_true_on(formula, states, loop, at=0):
    """Evaluate a formula on the run that visits `states`, and repeats those from the index `loop` on."""
    match formula:
        case "in", where:
            return states[at] in where
        case "not", operand:
            return not is_true_on(operand, states, loop, at)
        case "until", left, right:
            for later in (*range(at, len(states)), *range(loop, at)):
                if is_true_on(right, states, loop, later):
                    return True
                if not is_true_on(left, states, loop, later):
                    break
            return False
    return all(is_true_on(operand, states, loop, at) for operand in formula[1:])
