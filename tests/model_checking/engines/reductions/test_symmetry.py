"""Symmetry reduction preserves results and reduces the state space."""

from dataclasses import replace
from itertools import permutations, product

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions
from dscheck.model_checking.engines.precedence import Precedence
from dscheck.model_checking.engines.reductions import permutations as permutations_module
from dscheck.model_checking.engines.reductions.interface import SearchProblem
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.reductions.symmetry import (
    CanonicalByzantine,
    SymmetryReduction,
    are_instances_symmetric,
    symmetric_sets,
)
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.domains import Bag, Id, List, Map, Message, Optional, Record, Set, order_key
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.pipeline.show import show_reductions
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.native import PEERS
from tests.support.fixtures.reducible_specs import TWO_SETS
from tests.support.fixtures.sweeps import further_seeds
from tests.support.oracles.unreduced_search import agree, compared, systems


def permuted(domain, value, images):
    """Apply a permutation to a value."""

    def inside(part):
        return lambda item: permuted(part, item, images)

    match domain:
        case Optional(inner):
            return None if value is None else permuted(inner, value, images)
        case Id(process):
            return images[process][value]
        case Set(element):
            return frozenset(map(inside(element), value))
        case Bag(element):
            return tuple(sorted(map(inside(element), value), key=order_key(element)))
        case List(element):
            return tuple(map(inside(element), value))
        case Map(key, image):
            return tuple(sorted((inside(key)(entry_key), inside(image)(its)) for entry_key, its in value))
        case Record(_, fields):
            return tuple(inside(of)(part) for (_, of), part in zip(fields, value, strict=True))
        case Message():
            fields = domain.kind(value[0]).fields
            return (value[0], *(inside(of)(part) for (_, of), part in zip(fields, value[1:], strict=True)))
    return value


def orbits(system):
    """Count the equivalence classes of states by trying all permutations."""
    layout = layout_of(system)
    orders = [
        dict(zip(system.processes, choice, strict=True))
        for choice in product(*(permutations(range(size)) for size in system.processes.values()))
    ]

    def least(state):
        found = []
        for images in orders:
            other = [None] * len(state)
            for value, (variable, at) in zip(state, layout.slots, strict=True):
                place = tuple(images[of.process][index] for of, index in zip(variable.indices, at, strict=True))
                moved = permuted(variable.domain, value, images)
                other[layout.slot(variable.name, place)] = sorted(moved) if isinstance(moved, frozenset) else moved
            found.append(repr(other))
        return min(found)

    waiting = initial_states(system)[0]
    known = {least(state): None for state in waiting}
    for state in waiting:
        for step in transitions(system, state, layout):
            if step.successor is not None and (name := least(step.successor)) not in known:
                known[name] = None
                waiting.append(step.successor)
    return len(known)


@pytest.mark.second_tier
def test_one_state_remains_per_orbit():
    (system,) = systems(TWO_SETS)
    whole, less = compared(system, "symmetry")
    assert less.notes == ("symmetry reduction: one state stands for all permutations of Client and Server",)
    assert (orbits(system), less.statistics.states, whole.statistics.states) == (97, 97, 363)


@pytest.mark.parametrize(
    ("size", "necklaces"),
    [(4, 6), *(pytest.param(*row, marks=pytest.mark.second_tier) for row in [(2, 3), (6, 14), (7, 20)])],
)
def test_a_ring_is_only_rotated(size, necklaces):
    (system,) = systems(f"""protocol Beads
process Node[{size}] ring:
    var red: bool = false
    action paint when not red:
        red = true
final: true
invariant gaps: not (exists p in Node: p.red and not next(p).red and next(next(p)).red)
""")
    assert compared(system, "symmetry")[1].statistics.states == necklaces


FAILS = """
protocol Fails
process Node[2]:
    var log: list[0..1, 1] = []
    action write(v in {0, 1}) when len(log) == 0:
        log += [v]
final: true
invariant ones: forall p in Node: CLAIM
"""


@pytest.mark.parametrize(
    ("claim", "kept"), [("p.log[0] == 1", True), ("p.log == [] or p.log[0] == 1", False), ("len(p.log) < 2", False)]
)
def test_an_order_dependent_failure_disables_symmetry(claim, kept):
    """The quantifier stops at the first deciding process, and would have failed in another order."""
    (system,) = systems(FAILS.replace("CLAIM", claim))
    _, less = compared(system, "symmetry")
    assert ("may depend on the order of the processes" in less.notes[0]) == kept


UNEVEN = """
protocol Uneven
shared var x: map[Node, -1..1] = {p: 0 for p in Node}
shared var n: 0..1 = 1
process Node[2]:
    action fill(q in others):
        x[self] = 1, x[q] = -1
    action look:
        for p in Node:
            BODY
final: true
"""


@pytest.mark.parametrize("sign", ["", "-"])
@pytest.mark.parametrize(
    ("body", "violated"),
    [
        ("n += X", {"range"}),
        ("require X != -1; assert X != 1", {"assertion"}),
        ("assert X != 1; assert 2 / (X + 1) > 0", {"assertion", "division"}),
    ],
)
def test_a_loop_fails_if_it_does_in_some_order(body, violated, sign):
    (system,) = systems(UNEVEN.replace("BODY", body.replace("; ", "\n" + 12 * " ").replace("X", f"{sign}x[p]")))
    assert compared(system, "symmetry")[1].violations.keys() == violated


@pytest.mark.parametrize(
    "reduce",
    ["order,symmetry", *(pytest.param(one, marks=pytest.mark.second_tier) for one in ("values,dead,symmetry", "all"))],
)
@pytest.mark.parametrize("kind", ["", pytest.param("ring", marks=pytest.mark.second_tier)])
def test_a_postponed_failure_is_found_under_symmetry(reduce, kind):
    (system,) = systems(f"""protocol Early
message Hello
process Node[3] {kind}:
    var heard: map[Node, bool] = {{}}
    on start:
        send Hello to Node
    on Hello from q:
        heard[q] = true
    action look when exists p in Node: heard[p]:
        pass
final: true
""")
    assert compared(system, reduce)[1].violations.keys() == {"absent"}


def test_a_quantifier_fails_if_it_could_read_a_byzantine_process_first():
    (system,) = systems("""protocol L
message M(n: 0..1) kept
process Node[2]:
    on start:
        send M(1) to Boss
process Boss:
    var x: map[Node, 0..1] = {p: 1 for p in Node}
    on M(n) from p:
        x[p] = n
    action look when exists p in Node: 1 / x[p] == 1:
        pass
faults:
    byzantine up to 1 of Node
final: true
""")
    assert explore_system(system).violations.keys() == {"division"}


@pytest.mark.parametrize("keeps", ["self", "self if who == none else who"])
def test_the_order_of_start_hooks_can_break_symmetry(keeps):
    (system,) = systems(
        f"protocol P\nshared var who: Node? = none\nprocess Node[2]:\n    on start: who = {keeps}\n"
        "invariant nobody: who == none\n"
    )
    compared(system, "symmetry")


@pytest.mark.parametrize("size", [3, 5], ids=["all permutations", "sorting"])
@pytest.mark.parametrize("start", ["who = none", "who = self"])
def test_initial_states_have_the_representatives_of_any_state(size, start):
    (system,) = systems(
        f"protocol P\nshared var who: Node? = none\nprocess Node[{size}]:\n    var heard: set[Node] = {{}}\n"
        "    var coin: bool = false\n    on start:\n        choose side in {false, true}:\n            coin = side\n"
        f"        {start}\n"
    )
    if start == "who = none":
        symmetry = Symmetry(system, ["Node"])
        states = initial_states(system)[0]
        assert symmetry.initial == list(dict.fromkeys(symmetry.canonical(state)[0] for state in states))
    else:  # `who` is the last process in every initial state, and the first in their representatives.
        with pytest.raises(Refused):
            Symmetry(system, ["Node"])


@pytest.mark.parametrize(
    ("claim", "expected"),
    [("p.log == []", "nothing needs the order"), ("p == Node.first", "`Node.first` in line 8 needs")],
)
def test_order_dependent_constructs_are_shown(claim, expected, tmp_path):
    spec = tmp_path / "ordered.dsc"
    spec.write_text(FAILS.replace("[2]", "[2] ordered").replace("CLAIM", claim))
    assert expected in show_reductions(spec, CheckOptions())


# Rumur's scalarsets give the same counts for the first two. The last is too large without symmetry.
@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "size", "states"), [("twophase", 8, 1_461), ("central", 8, 153), ("central", 20, 861)]
)
def test_independent_processes_are_sorted(name, size, states):
    text = (PEERS / f"{name}.dsc").read_text("utf-8").replace("= 3 in", f"= {size} in")
    (system,) = systems(text)
    assert explore_system(system, reduce="symmetry").statistics.states == states


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"reduce": "some"}, "reduce is one of"),
    ],
)
def test_an_inapplicable_reduction_gives_its_reason(options, reason):
    with pytest.raises(ValueError, match=reason):
        CheckOptions(**options)


@pytest.mark.second_tier
def test_generated_protocols_agree():
    assert agree("symmetry", range(30)) > 14


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(1000, 1010), *further_seeds(1_000, 25)])
def test_a_thousand_protocols_agree(seeds):
    assert agree("symmetry", seeds) > 2


STAMPED = """protocol Stamped
process Node[3]{}:
    {}
    var done: bool = false
    fair action finish when not done:
        done = true{}
{}
"""
ENDS = "eventually ends for p in Node: p.done"
BYZANTINE = "faults:\n    byzantine up to 1 of Node"


def stamped(clock, rest=""):
    kind = "time" if clock == "physical" else "vector[Node]" if clock == "vector" else "stamp"
    return STAMPED.format("", f"clock {clock}\n    var at: {kind}? = none", ", at = now", rest)


@pytest.mark.parametrize(
    "text",
    [STAMPED.format(" ordered", "", "", ""), stamped("vector"), stamped("lamport", ENDS), stamped("physical", ENDS)],
    ids=["ordered", "vector clock", "liveness with timestamps", "liveness with times"],
)
def test_processes_that_cannot_be_permuted_are_refused(text):
    (system,) = systems(text)
    with pytest.raises(Refused):
        symmetric_sets(system, 2)


@pytest.mark.parametrize("pairs", [[(0, 1), (1, 0)], [(0, 1), (1, 2), (2, 0)], [(0, 0), (1, 1), (2, 2), (0, 0)]])
def test_instances_that_a_permutation_changes_are_refused(pairs):
    (system,) = systems(STAMPED.format("", "", "", "eventually ends for p in Node, q in Node: p.done or q.done"))
    (prop,) = (prop for prop in system.properties if prop.instances)
    assert are_instances_symmetric(system, prop, ["Node"])
    instances = {tuple(part.value for part in instance.arguments): instance for instance in prop.instances}
    some = replace(prop, instances=tuple(instances[pair] for pair in pairs))
    with pytest.raises(Refused):
        symmetric_sets(replace(system, properties=(some,)), 2)


@pytest.mark.parametrize(
    ("clock", "changes"),
    [
        ("clock physical", {}),
        ("", {"symmetric_sets": ["Node"]}),
        ("", {"precedences": [Precedence(0, (), {})]}),
    ],
)
def test_byzantine_processes_are_not_fixed_beside_clocks_or_another_reduction(clock, changes):
    (system,) = systems(STAMPED.format("", clock, "\n        let t = now" if clock else "", BYZANTINE))
    with pytest.raises(Refused):
        CanonicalByzantine.analyse(SearchProblem(system, bool, **changes), None)


@pytest.mark.parametrize("kept", ["violations", "unevaluated"])
@pytest.mark.parametrize("end", [SearchEnd.EXHAUSTED, SearchEnd.MAX_STATES])
def test_result_with_an_order_dependent_failure_is_discarded(kept, end):
    (system,) = systems(FAILS.replace("CLAIM", "p.log[0] == 1"))
    whole = explore_system(system, reduce="none")
    result = replace(whole, **{"end": end, "violations": {}, "unevaluated": {}, kept: getattr(whole, kept)})
    problem = SearchProblem(system, bool, symmetric_sets=["Node"])
    for reduction in (SymmetryReduction(system, problem), CanonicalByzantine(system, ["Node"], problem)):
        with pytest.raises(Refused):
            reduction.lift(result, None)


def test_failure_of_a_strict_quantifier_is_not_reported_after_prioritised_steps():
    text = UNEVEN.replace(
        "action look:\n        for p in Node:\n            BODY",
        "action look when x[self] == 1:\n        assert exists p in Node: 1 / (x[p] + 1) == 0",
    )
    compared(
        *systems(text + "process Other:\n    var y: bool = false\n    action mark when not y: y = true\n"),
        "order,symmetry",
    )


def test_representative_is_the_image_under_the_reported_permutations():
    (system,) = systems("""protocol Pointing
process Node[5]:
    var target: Node? = none
    action point(q in others) when target == none:
        target = q
""")
    symmetry = Symmetry(system, ["Node"])
    for step in transitions(system, symmetry.initial[0]):
        least, made = symmetry.canonical(state := step.successor)
        for ids in made:
            state = symmetry.renamed(state, ids)
        assert state == least


def test_initial_state_without_its_images_is_not_dropped(monkeypatch):
    monkeypatch.setattr(permutations_module, "_MANY_INITIAL_STATES", 0)
    (system,) = systems("protocol P\nshared var who: Node? = none\nprocess Node[2]:\n    on start: who = self\n")
    with pytest.raises(Refused):
        Symmetry(replace(system, symmetric=frozenset({"Node"})), ["Node"])


def test_python_engine_restores_the_step_that_counts():
    (system,) = systems("""protocol Alike
message M
process Node[2]:
    var done: bool = false
    action first(k in 0..1) when not done:
        done = true
        if k == 1:
            send M to Sink
    action second when not done: done = true
process Sink:
    on M: pass
final: true
bound it: fired(second) <= 0
""")
    assert "it" in compared(system, "symmetry", engine="reference")[1].violations
