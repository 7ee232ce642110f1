"""Keeps symmetry reduction sound for a function's loop over process IDs whose body can fail.

The type checker ensures that the value of such a loop is the same in any order. Whether it fails need not be:

    for p in Node:
        if 1 / load[p] > 0: return true

With the loads 1 and 0 this returns, and with 0 and 1 it divides by zero. Symmetry reduction keeps only one of these two
states, and may miss the failure. `engines.reductions.symmetry` allows for that in two steps, but recognises only
quantifiers and comprehensions in them, and no unrolled loop:

1. It makes each quantifier over IDs evaluate all elements, so that the search fails if some order does.
2. If the search has failed, and a quantifier or comprehension over IDs has a `Failure`, it rejects that result, since
   the real order may fail differently or not at all. The search is then repeated without symmetry.

So a loop is marked for these steps. The first case that applies decides how:

    body                                its failure                             what is done
    `n += 1`, always in range           There is none.                          Nothing.
    `n += change[p]`, of either sign    Depends on the sum of the earlier ones. The IDs are excluded from symmetry.
    a `return`, or `ok = ok and e`      An earlier iteration may prevent it.    An `exists` is added, for both steps.
    `seen += {1 / load[p]}`             Occurs in all orders or in none.        Its list gets a `Failure`, for step 2.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.language.typechecking.accumulations import accumulation_of
from dscheck.model_checking.model.analysis.failures import can_fail
from dscheck.model_checking.model.analysis.intervals import as_interval
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import element_of, iteration_order_depends_on
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Narrow,
    Quantified,
)
from dscheck.model_checking.model.lowering.bodies.function_frames import Frame, FrameFields, let
from dscheck.model_checking.model.lowering.bodies.function_loops import Loop
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, Lowering, disjunction


def with_failures_of_any_order(lowering: Lowering, loop: Loop, unrolled: Let) -> Expression:
    """Return an expression with the value of an unrolled loop, in which symmetry reduction finds every failure."""
    process_sets = [name for name in lowering.unordered if iteration_order_depends_on(loop.over.domain, {name})]
    if not process_sets:
        return unrolled
    # The type of the last frame covers all others, so this iteration has every range check that any iteration has.
    before = loop.frame.new_name("any frame", unrolled.domain)
    member = loop.frame.new_name("member", element_of(loop.over.domain))
    iteration = loop.iteration(before, member)
    if not can_fail(iteration):
        return unrolled
    if _may_overflow_in_some_orders(loop.frame, iteration):
        for name in process_sets:
            lowering.asymmetric.setdefault(name, loop.node.binder.span)
        return unrolled
    if loop.frame.may_return or _short_circuiting_locals(loop):
        search = _search_for_short_circuit(loop, before, member, iteration)
        return let(loop.frame.new_name("stops", BOOL).name, search, unrolled)  # Only its failures matter.
    return _with_failure_label(loop, unrolled)


def _with_failure_label(loop: Loop, unrolled: Let) -> Let:
    """Give a `Failure` to the comprehension that lists the elements. A list never raises it, so it is only a mark.

    All iterations run, so the order decides only which of several failures comes first.
    """
    elements = unrolled.value
    assert isinstance(elements, Collected)
    label = Failure("absent", "the order of this loop decides which failure comes first", loop.node.binder.span)
    return replace(unrolled, value=replace(elements, failure=label))


def _may_overflow_in_some_orders(frame: Frame, iteration: Expression) -> bool:
    """Return whether a running total has a range check, and can fall or be cut short by a `return`.

    Otherwise it moves in one direction until the loop ends, so it leaves its range in all orders or in none.
    """
    if not frame.local_names:
        return False
    range_checks = (part for part in parts_of(iteration) if isinstance(part, Narrow))
    amounts = [as_interval(term.domain) for check in range_checks for term in _terms(check.value)]
    if not amounts:
        return False
    has_negative_term = any(amount.low < 0 for amount in amounts)
    return frame.may_return or has_negative_term


def _terms(total: Expression) -> Iterator[Expression]:
    """Yield the operands of a sum or difference, and those of the sums among them or in either branch."""
    if isinstance(total, Apply) and total.operator in {"+", "-"}:
        for operand in total.arguments:
            yield operand
            yield from _terms(operand)
    elif isinstance(total, Conditional):
        yield from _terms(total.then)
        yield from _terms(total.otherwise)


def _short_circuiting_locals(loop: Loop) -> set[str]:
    """Return the locals whose value decides what an iteration evaluates, as `ok` does in `ok = ok and e`."""
    tables = loop.frame.scope.tables
    statements = (node for node in walk(loop.node) if isinstance(node, syntax.If | syntax.Assign))
    updates = (accumulation_of(statement, tables) for statement in statements)
    names = {update.assignment.root.name for update in updates if update and update.is_conditional}
    return names & tables.accumulators.get(id(loop.node), frozenset())


def _search_for_short_circuit(loop: Loop, before: Bound, member: Bound, iteration: Expression) -> Expression:
    """Return `exists member in over: its iteration, run first, returns or changes a short-circuiting local`.

    Until that happens, each iteration of the loop evaluates what it would evaluate if it came first. The quantifier
    stops at the same element, and symmetry reduction makes it fail if it fails in some order.
    """
    frame = loop.frame
    after = frame.new_name("frame after", iteration.domain)
    old, new = FrameFields.of(before), FrameFields.of(after)
    short_circuiting = _short_circuiting_locals(loop)
    stops = new.has_returned if frame.may_return else FALSE
    for name, old_value, new_value in zip(frame.local_names, old.locals, new.locals, strict=True):
        if name in short_circuiting:
            stops = disjunction(stops, Apply("!=", (old_value, new_value), BOOL))
    exists = Quantified("exists", member.name, loop.over, let(after.name, iteration, stops), BOOL)
    return let(before.name, loop.first_frame(), exists)
