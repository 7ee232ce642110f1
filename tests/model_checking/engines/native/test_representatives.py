"""Symmetry on packed states gives exactly the representative that the reference semantics defines."""

from random import Random

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.native.bytecode.compiler import compile_system
from dscheck.model_checking.engines.native.library import runtime_library
from dscheck.model_checking.engines.native.model import NativeModel
from dscheck.model_checking.engines.reductions.permutations import Symmetry
from dscheck.model_checking.engines.reductions.symmetry import symmetric_sets
from dscheck.model_checking.model.domains import Set, members
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.semantics.step import initial_states
from tests.support.fixtures.native import checks_of_specs, lowered, system_of, without_graph
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.generators.protocols import FEATURE_SETS, random_spec
from tests.support.oracles.unreduced_search import random_protocol

MAX_BYTES = 1 << 30
# The threads share an eighth of the memory for their tables, so with this many every table has the least size.
THREADS_FOR_TINY_TABLES = 1 << 16

# Processes are often tied up to a late slot. Sets are split into cells, and the state outgrows a word.
TIES = """protocol Ties
const N = 3
process A[N]KIND:
    var on_duty: bool = false
    var wide: map[0..7, 0..3] = {k: 0 for k in 0..7}
    var marks: set[0..2] = {}
    var heard: set[A] = {}
    var last: list[A, 1] = []
    action toggle:
        on_duty = not on_duty
    action fill(v in 0..3) when on_duty or 2 in marks:
        for k in 0..7:
            wide[k] = v
    action mark(k in 0..2) when k not in marks:
        marks += {k}
    action hear(p in A) when p not in heard:
        heard += {p}
    action point(p in A):
        last = [p]
    action clear:
        marks = {}
        heard = {}
        wide = {k: 0 for k in 0..7}
"""
TWO_SETS = TIES + "process B[3]:\n    var peer: A? = none\n    action pick(p in A):\n        peer = p\n"
# Processes differ only in whom they point to, so the result of sorting depends on the order of the transpositions.
POINTERS = "protocol Pointers\nprocess A[6]:\n    var to: A? = none\n    action point(p in A):\n        to = p\n"
# Slots take their bits one after another, a comparison has several stages, and two steps have the same successor.
LATE_BITS = """protocol LateBits
process A[9]:
    var wide: map[0..3, 0..3] = {k: 0 for k in 0..3}
    var to: A? = none
    action fill(unused in 0..1) when wide[0] < 3:
        wide = {k: wide[0] + 1 for k in 0..3}
    action point(p in A) when wide[0] > 0:
        to = p
"""


def engines_for(system, threads):
    """Return the reference's symmetry and stepper, and the native model to compare with them."""
    system = without_graph(system)
    symmetry = Symmetry(system, symmetric_sets(system, 1))
    queries = queries_of(system)
    reference = InterpreterStepper(system, queries.formulas)
    compiled = compile_system(system, queries, reference.initial()[0], symmetry)
    return symmetry, reference, NativeModel(runtime_library(), compiled, threads, MAX_BYTES)


def walk(system, *, steps, threads=1):
    """Compare all successors along random runs. Returns how many were permuted, and the final width of a state."""
    symmetry, reference, model = engines_for(system, threads)
    random, permuted, state, width = Random(0), 0, None, 0
    for _ in range(steps):
        if state is None or random.random() < 0.03:
            state = random.choice(symmetry.initial)
        successors = [successor for _, successor, _, _ in reference.edges(state) if successor is not None]
        raw = list(map(reference.normalise, successors))  # Every search shifts the timestamps before it permutes.
        expected = [symmetry.canonical(successor)[0] for successor in raw]
        packed = [model.follow(model.pack(state), [number])[0] for number in range(len(raw))]
        assert list(map(model.unpack, packed)) == expected
        permuted += sum(before != after for before, after in zip(raw, expected, strict=True))
        width = max([width, *map(len, packed)])
        state = random.choice(expected) if expected else None
    return permuted, width


def can_be_permuted(system):
    try:
        return bool(Symmetry(system, symmetric_sets(system, 1)).initial)
    except Refused:
        return False


@pytest.mark.sampled(4)
@pytest.mark.parametrize("threads", [1, THREADS_FOR_TINY_TABLES], ids=["large tables", "tiny tables"])
@pytest.mark.parametrize(
    ("text", "kind", "size", "steps"),
    [
        pytest.param(TIES, "", 3, 12, id="briefly", marks=pytest.mark.second_tier),
        pytest.param(TIES, "", 4, 40, id="all permutations", marks=pytest.mark.second_tier),
        pytest.param(TIES, " ring", 5, 40, id="rotations", marks=pytest.mark.second_tier),
        pytest.param(TIES, "", 5, 40, id="all transpositions", marks=pytest.mark.second_tier),
        pytest.param(TWO_SETS, "", 4, 40, id="two sets", marks=pytest.mark.second_tier),
        pytest.param(TIES, "", 9, 8, id="neighbours", marks=pytest.mark.second_tier),
        pytest.param(TIES, "", 13, 2, id="the longest list", marks=pytest.mark.second_tier),
    ],
)
def test_successors_are_canonical_while_the_layout_grows(text, kind, size, steps, threads):
    permuted, width = walk(system_of(text.replace("KIND", kind), N=size), steps=steps, threads=threads)
    assert permuted > steps
    assert width > 1 or size < 5


@pytest.mark.second_tier
def test_transpositions_are_applied_in_the_reference_order():
    assert walk(system_of(POINTERS), steps=30)[0] > 30


@pytest.mark.parametrize("steps", [12, pytest.param(60, marks=pytest.mark.second_tier)])
def test_stages_follow_the_new_bits_of_their_slots(steps):
    assert walk(system_of(LATE_BITS), steps=steps)[0] > steps


def arbitrary_protocol(sizes):
    """Return a protocol whose only step changes no process, so that its successor is the state's representative.

    Sets of IDs come first and fill several stages, which makes the result depend on the order of the transpositions.
    """
    text = (
        "protocol Arbitrary\nshared var flag: bool = false\nprocess Clock:\n    action tick:\n        flag = not flag\n"
    )
    for number, size in enumerate(sizes):
        text += f"process A{number}[{size}]:\n    var heard: set[A0] = {{}}\n"
        text += f"    var level: 0..40 = 0\n    var to: A{number}? = none\n"
    return text


def arbitrary_state(system, random, spread):
    """Return a state in which about `spread` of the values are not the initial ones. The others leave ties."""
    state = list(initial_states(system)[0][0])
    for slot, (variable, indices) in enumerate(layout_of(system).slots):
        if indices and random.random() < spread:
            state[slot] = random_value(variable.domain, random)
    return tuple(state)


def random_value(domain, random):
    if isinstance(domain, Set):
        return frozenset(random.sample(list(members(domain.element)), 2))
    return random.choice(list(members(domain)))


@pytest.mark.parametrize(
    ("sizes", "threads"),
    tiered(
        [
            ((8,), 1),  # the most processes of which all pairs are swapped
            ((9,), THREADS_FOR_TINY_TABLES),
            default((13,), 1),  # the most that are sorted on packed states
            ((13,), THREADS_FOR_TINY_TABLES),
            ((14,), 1),
            ((8, 8, 4, 2), 1),  # With the identity, 64 permutations: the most that packed states allow.
            ((8, 8, 4, 2, 2), 1),
        ]
    ),
    ids=str,
)
def test_arbitrary_states_have_the_reference_representatives(sizes, threads):
    symmetry, reference, model = engines_for(system_of(arbitrary_protocol(sizes)), threads)
    assert sorted(symmetry.sizes.values()) == sorted(sizes)
    random = Random(0)
    for spread in [0.05, 0.2, 0.5, 1] * 3:
        state = arbitrary_state(model.system, random, spread)
        ((_, successor, _, _),) = reference.edges(state)
        expected, _ = symmetry.canonical(successor)
        for _ in range(2):  # The second time, it comes from a cache.
            assert model.unpack(model.follow(model.pack(state), [0])[0]) == expected


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, THREADS_FOR_TINY_TABLES], ids=["large tables", "tiny tables"])
@pytest.mark.parametrize(("count", "permuted"), [(1, 1), (5, 15)])
def test_generated_specs_have_the_reference_representatives(threads, count, permuted):
    texts = [random_spec(seed, features) for features in FEATURE_SETS.values() for seed in range(count)]
    systems = filter(can_be_permuted, map(system_of, (*texts, *map(random_protocol, range(4 * count)))))
    assert sum(walk(system, steps=40, threads=threads)[0] > 0 for system in systems) > permuted


@pytest.mark.slow
@pytest.mark.parametrize(("count", "permuted"), [(8, 0), (None, 10)], ids=["first", "all"])
def test_shipped_specs_have_the_reference_representatives(count, permuted):
    checks = list(dict(checks_of_specs()).items())[:count]
    systems = filter(can_be_permuted, (lowered(path, name)[1] for path, name in checks))
    assert sum(walk(system, steps=30)[0] > 0 for system in systems) > permuted
