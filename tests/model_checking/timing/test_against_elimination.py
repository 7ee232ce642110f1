"""The optima of small random blocks agree with two methods that do not use z3.

Blocks without clocks are systems of differences: shortest paths (Bellman and Ford) give their extremes. Blocks with a
drifting clock are tried in every order of their events, each a system of linear inequalities that Fourier and Motzkin's
elimination solves.
"""

from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction
from itertools import pairwise, permutations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.results.verdict import BlockResult
from tests.support.fixtures.timing_blocks import claim, solve_block

pytestmark = pytest.mark.second_tier

Delay = tuple[int, int, int, int | None]
"""From an event to another, at least and at most."""


# --- differences -----------------------------------------------------------------------------------


@st.composite
def delays(draw: st.DrawFn, events: int) -> list[Delay]:
    """What some `after` lines of a block say; an event is after earlier ones only."""
    found = []
    for late in range(1, events):
        for early in draw(st.sets(st.integers(0, late - 1), max_size=2)):
            least = draw(st.integers(0, 4))
            most = draw(st.none() | st.integers(least, 6))
            found.append((early, late, least, most))
    return found


def block_with(events: int, after: Sequence[Delay]) -> str:
    """These events."""
    lines = []
    for late in range(events):
        facts = [
            f"e{early} by [{least}, {'inf' if most is None else most}]"
            for early, event, least, most in after
            if event == late
        ]
        lines.append(f"at e{late}" + (f" after {', '.join(facts)}" if facts else ""))
    return "\n".join(lines) + "\n"


def greatest_differences(
    events: int, bounds: Mapping[tuple[int, int], Fraction]
) -> dict[tuple[int, int], Fraction] | None:
    """The greatest `y - x` by `(x, y)`, where `y - x <= bounds[x, y]`; None if there is no solution."""
    best = dict(bounds)
    for event in range(events):
        best[event, event] = min(Fraction(0), best.get((event, event), Fraction(0)))
    for middle in range(events):
        for x in range(events):
            for y in range(events):
                if (x, middle) in best and (middle, y) in best:
                    way = best[x, middle] + best[middle, y]
                    best[x, y] = min(way, best.get((x, y), way))
    return None if any(best[event, event] < 0 for event in range(events)) else best


@given(st.data())
@settings(max_examples=60, deadline=None)
def test_delay_only_optima_equal_shortest_paths(data: st.DataObject) -> None:
    events = data.draw(st.integers(2, 5))
    after = data.draw(delays(events))
    pairs = st.tuples(st.integers(0, events - 1), st.integers(0, events - 1), st.integers(-3, 6))
    givens = data.draw(st.lists(pairs, max_size=3))
    x, y = data.draw(st.integers(0, events - 1)), data.draw(st.integers(0, events - 1))
    bounds: dict[tuple[int, int], Fraction] = {}
    for early, late, least, most in after:
        for pair, bound in (((late, early), -least), ((early, late), most)):
            if bound is not None:
                bounds[pair] = min(Fraction(bound), bounds.get(pair, Fraction(bound)))
    for one, other, limit in givens:
        bounds[one, other] = min(Fraction(limit), bounds.get((one, other), Fraction(limit)))
    expected = greatest_differences(events, bounds)
    text = block_with(events, after)
    text += "".join(f"given T(e{other}) - T(e{one}) <= {limit}\n" for one, other, limit in givens)
    result = solve_block(text + f"query q = max T(e{y}) - T(e{x})")
    if expected is None:
        assert result.claims[0].kind == "given"
        assert result.met is False
        check_core(text, result)
    else:
        value = claim(result, "q").value
        assert value == (str(expected[x, y]) if (x, y) in expected else "unbounded")


def check_core(text: str, result: BlockResult) -> None:
    """Assert that the core is unsatisfiable and minimal."""
    core = {reason.line for reason in result.claims[0].reasons}
    lines = text.splitlines()

    def contradict(kept: set[int]) -> bool:
        facts = [
            line if number in kept else line.partition(" after")[0] if line.startswith("at") else ""
            for number, line in enumerate(lines, start=4)
        ]
        return solve_block("\n".join(facts)).met is False

    assert contradict(core)
    assert not any(contradict(core - {line}) for line in core)


# --- clocks ----------------------------------------------------------------------------------------

Row = dict[str, Fraction]
"""A sum that is at most 0; the constant has the name ``."""


def row(constant: Fraction | int = 0, **factors: Fraction | int) -> Row:
    """A sum."""
    return {"": Fraction(constant), **{name: Fraction(factor) for name, factor in factors.items() if factor}}


def without(rows: list[Row], name: str) -> list[Row]:
    """Eliminate `name` from `rows`: each of its lower bounds is at most each of its upper bounds."""
    above = [row for row in rows if row.get(name, 0) > 0]
    below = [row for row in rows if row.get(name, 0) < 0]
    left = [row for row in rows if not row.get(name, 0)]
    for one in above:
        for other in below:
            both = {
                key: one.get(key, Fraction(0)) / one[name] - other.get(key, Fraction(0)) / other[name]
                for key in {*one, *other} - {name}
            }
            left.append({key: value for key, value in both.items() if value or not key})
    tightest: dict[tuple[tuple[str, Fraction], ...], Row] = {}
    for remaining in left:
        size = max((abs(value) for key, value in remaining.items() if key), default=Fraction(1))
        scaled = {key: value / size for key, value in remaining.items()}
        key = tuple(sorted((name, value) for name, value in scaled.items() if name))
        if key not in tightest or tightest[key][""] < scaled[""]:
            tightest[key] = scaled
    return list(tightest.values())


def greatest(rows: list[Row], goal: str) -> tuple[bool, Fraction | None]:
    """Return whether there is a solution, and the maximum of `goal` (None if it is unbounded)."""

    def products(name: str) -> int:
        signs = [row.get(name, 0) for row in rows]
        return sum(sign > 0 for sign in signs) * sum(sign < 0 for sign in signs)

    while names := {name for row in rows for name, factor in row.items() if factor} - {"", goal}:
        rows = without(rows, min(sorted(names), key=products))
    uppers = [-row[""] / row[goal] for row in rows if row.get(goal, 0) > 0]
    if any(row[""] > 0 for row in without(rows, goal)):
        return False, None
    return True, min(uppers, default=None)


def without_start(sum_of: Row, event: int) -> Row:
    """The same where time and clock are 0 at `event`."""
    return {name: factor for name, factor in sum_of.items() if name not in {f"T{event}", f"C{event}"}}


def orders(events: int, after: Sequence[Delay]) -> Iterator[tuple[int, ...]]:
    """The orders in which the events may come."""
    for order in permutations(range(events)):
        place = {event: number for number, event in enumerate(order)}
        if all(place[early] < place[late] for early, late, _, _ in after):
            yield order


@given(st.data())
@settings(max_examples=40, deadline=None)
def test_drift_optima_agree_with_enumerating_event_orders(data: st.DataObject) -> None:
    events = 3
    after = data.draw(delays(events))
    low = data.draw(st.sampled_from([Fraction(1, 2), Fraction(9, 10), Fraction(1), Fraction(11, 10)]))
    high = low + data.draw(st.sampled_from([Fraction(1, 5), Fraction(1, 10)]))
    differences = data.draw(
        st.lists(
            st.tuples(st.sampled_from("CT"), st.sampled_from([(0, 1), (0, 2), (1, 2), (2, 0)]), st.integers(-2, 5)),
            min_size=1,
            max_size=3,
        )
    )
    kind, (one, other) = data.draw(st.sampled_from("CT")), data.draw(st.sampled_from([(0, 1), (1, 2), (2, 1)]))
    constraints = []
    for early, late, least, most in after:
        constraints.append(row(least, **{f"T{early}": 1, f"T{late}": -1}))
        if most is not None:
            constraints.append(row(-most, **{f"T{late}": 1, f"T{early}": -1}))
    for clock, (x, y), limit in differences:
        constraints.append(row(-limit, **{f"{clock}{y}": 1, f"{clock}{x}": -1}))
    best: list[Fraction | None] = []
    for order in orders(events, after):
        rows = list(constraints)
        for x, y in pairwise(order):
            rows.append(row(**{f"T{x}": 1, f"T{y}": -1}))
            rows.append(row(**{f"T{y}": low, f"T{x}": -low, f"C{y}": -1, f"C{x}": 1}))
            rows.append(row(**{f"T{y}": -high, f"T{x}": high, f"C{y}": 1, f"C{x}": -1}))
        # Both count from the event `one`: where they begin says nothing here, and what is asked is an unknown then.
        possible, value = greatest([without_start(row, one) for row in rows], f"{kind}{other}")
        if possible:
            best.append(value)
    text = f"clock C drift [{low - 1}, {high - 1}]\n" + block_with(events, after)
    text += "".join(f"given {clock}(e{y}) - {clock}(e{x}) <= {limit}\n" for clock, (x, y), limit in differences)
    text += "let all = C(e0) + C(e1) + C(e2)\n"  # all of them count
    result = solve_block(text + f"query q = max {kind}(e{other}) - {kind}(e{one})")
    if not best:
        assert result.met is False
    else:
        known = [value for value in best if value is not None]
        assert claim(result, "q").value == (str(max(known)) if len(known) == len(best) else "unbounded")
