"""Symmetry reduction preserves results and reduces the state space."""

from itertools import permutations, product
from pathlib import Path

import pytest

from dscheck.base.options import CheckOptions
from dscheck.engines.strategy import explore_system
from dscheck.model.domains import Bag, Id, List, Map, Message, Optional, Record, Set, order_key
from dscheck.model.layout import layout_of
from dscheck.pipeline.show import show_reductions
from dscheck.semantics.step import initial_states, transitions
from tests.support.fixtures.sweeps import slow_blocks
from tests.support.oracles.unreduced_search import agree, compared, systems

PEERS = Path(__file__).resolve().parents[2] / "peer_semantics"

TWO_SETS = """
protocol Pairs
message Ask(n: 0..1), Yes
process Client[2]:
    var asked: set[Server] = {}
    var best: Server? = none
    action ask(s in Server) when s not in asked:
        asked += {s}
        send Ask(len(asked) - 1) to s
    on Yes from s:
        best = s
process Server[2]:
    var first: map[Client, 0..1] = {}
    on Ask(n) from c:
        first[c] = n
        if len(first) == 2:
            send Yes to c
network:
    order unordered
final: true
invariant once: forall c in Client: c.best == none or c.best in c.asked
reachable both: exists s in Server: forall c in Client: c.best == s
"""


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


@pytest.mark.second_tier
@pytest.mark.parametrize(("size", "necklaces"), [(2, 3), (4, 6), (6, 14), (7, 20)])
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


@pytest.mark.second_tier
@pytest.mark.parametrize("reduce", ["order,symmetry", "values,dead,symmetry", "all"])
@pytest.mark.parametrize("kind", ["", "ring"])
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
@pytest.mark.parametrize("seeds", slow_blocks(range(1_000, 2_000), 25))
def test_a_thousand_protocols_agree(seeds):
    assert agree("symmetry", seeds) > 2
