"""The C interpreter agrees with the reference engine, on unusual systems, shipped specs and generated protocols."""

import threading
import time
from contextlib import suppress
from dataclasses import replace
from functools import cache

import pytest

from dscheck.base.limits import LimitReached, SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.errors import InterpreterLimit
from dscheck.model_checking.engines.native.explore import explore_natively
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.analysis.rewriting import rewritten_in
from dscheck.model_checking.model.analysis.traversal import free_names, parts_of
from dscheck.model_checking.model.expressions import Bound, Collected, Invoke, Read
from dscheck.model_checking.model.system import Definition, System
from dscheck.model_checking.search.exploration import Exploration
from dscheck.model_checking.semantics.replay import replay
from tests.support.fixtures.native import LIMITS, ROOT, SYSTEMS, same, system_of
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.systems import ricart_agrawala
from tests.support.generators.nested_specs import nested_protocol
from tests.support.generators.protocols import FEATURE_SETS, random_spec

SMALL = ROOT / "tests" / "cases" / "semantics"


def natively(system: System, limits: Limits | None = None, stop_at=lambda _: False) -> Exploration:
    result = explore_system(system, "auto", limits, stop_at, reduce="none")
    assert result.engine == "native"
    return result


def agree(system: System, limits: Limits | None = None, stop_at=lambda _: False) -> None:
    """Assert that the results equal the reference engine's, and that the reference semantics replays every run."""
    found = natively(system, limits, stop_at)
    same(found, explore_system(system, "reference", limits, stop_at, reduce="none"))
    for schedule in (*(violation.schedule for violation in found.violations.values()), *found.witnesses.values()):
        assert len(replay(system, schedule).steps) == len(schedule.steps)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", SYSTEMS)
def test_awkward_systems(name):
    agree(SYSTEMS[name], LIMITS.get(name))


LOOK_UP = """protocol LookUp
process P:
    var sets: map[0..1, set[0..1]] = {{0: {{}}, 1: {{}}}}
    var key: 0..2 = 2
    var member: 0..2 = 2
    var found: bool = false
    action look:
        found = member in sets[{}]
    action change:
        key = 2, member = 2
"""


@pytest.mark.parametrize(("key", "fails"), [("key", True), ("1", False)])
def test_a_missing_key_fails_even_if_its_set_could_not_have_the_member(key, fails):
    assert bool(natively(system_of(LOOK_UP.format(key))).violations) == fails


MANY_SUMS = " + ".join(f"sum(i * k + {number} for i in 0..1)" for number in range(18))
# Each comprehension is evaluated more than once for one binding of `k`.
COMPREHENSIONS = {
    "a parameter": "x = (sum(i * k for i in 0..2) + x) % 7, y = sum(i * k for i in 0..2) % 5",
    "a variable": "x = sum(i * k + x for i in 0..2) % 7, y = sum(i * k + x for i in 0..2) % 7",
    "a loop's name": "for j in 1..2:\n            x = (x + sum(i * k + j for i in 0..2)) % 7",
    "more than the cache holds": f"x = (x + {MANY_SUMS}) % 7",
}
COMPREHENDING = """protocol Comprehending
process P:
    var x: 0..6 = 0
    var y: 0..6 = 0
    action go(k in {{1, 2, x}}):
        {}
invariant other: P.x != 6 or P.y == 1
"""


@pytest.mark.parametrize("source", COMPREHENSIONS)
def test_a_comprehension_is_reused_only_while_its_value_is_the_same(source):
    agree(system_of(COMPREHENDING.format(COMPREHENSIONS[source])))


# A slice is a `let` of its list. Each of these is evaluated for one list with several results.
SLICES = {
    "a parameter": ("k in 0..2", "out = log[k..]"),
    "a variable": ("k in 0..2", "out = log[x..]"),
    "a variable that the step has read": ("k in 0..2", "if x < 3:\n            out = log[x..]"),
    "a slice of a slice": ("k in 0..2", "if x < 3:\n            out = log[x..][0..]"),
    "more names than the key holds": ("a in {0}, b in {0}, c in {0}, k in 0..2", "out = log[k..]"),
}
SLICING = """protocol Slicing
process P:
    var log: list[0..1, 2] = [0, 1]
    var out: list[0..1, 2] = []
    var x: 0..2 = 0
    action move when x < 2:
        x += 1
    action flip:
        log = [log[1], log[0]]
    action cut({}):
        {}
"""


@pytest.mark.parametrize("source", SLICES)
def test_a_slice_is_reused_only_while_its_value_is_the_same(source):
    agree(system_of(SLICING.format(*SLICES[source])))


@pytest.mark.parametrize(("source", "outlined"), [("a variable", Read), ("a loop's name", Collected)])
def test_a_comprehension_in_or_around_a_definition_is_not_reused(source, outlined):
    system = system_of(COMPREHENDING.format(COMPREHENSIONS[source]))
    definitions = dict(system.definitions)

    def as_call(expression):
        if not isinstance(expression, outlined):
            return None
        free = {part.name: part for part in parts_of(expression) if isinstance(part, Bound)}
        arguments = tuple(free[name] for name in sorted(free_names(expression)))
        name = f"outlined {len(definitions)}"
        definitions[name] = Definition(name, tuple((one.name, one.domain) for one in arguments), expression)
        return Invoke(name, arguments, expression.domain)

    (rule,) = system.rules
    rules = (replace(rule, body=rewritten_in(rule.body, cache(as_call))),)
    agree(replace(system, rules=rules, definitions=definitions))


def generated(texts, most: int) -> int:
    """Compare the generated protocols that are small enough, and return their number."""
    compared = 0
    for text in texts:
        system, limits = system_of(text), Limits(max_states=most)
        if natively(system, limits).end is SearchEnd.EXHAUSTED:
            try:
                agree(system)
            except AssertionError as different:
                raise AssertionError(text) from different
            compared += 1
    return compared


@pytest.mark.sampled(2)
@pytest.mark.second_tier
@pytest.mark.parametrize("name", FEATURE_SETS)
def test_generated_protocols(name):
    assert generated((random_spec(seed, FEATURE_SETS[name]) for seed in range(8)), 300) >= 2


@pytest.mark.slow
@pytest.mark.parametrize("name", FEATURE_SETS)
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(20_000, 20_004), *further_seeds(20_000, 40)])
def test_hundreds_of_generated_protocols(name, seeds):
    assert generated((random_spec(seed, FEATURE_SETS[name]) for seed in seeds), 3_000) > 0


@pytest.mark.second_tier
def test_records_with_collections_inside():
    assert generated(map(nested_protocol, range(8)), 2_000) >= 4


@pytest.mark.second_tier
def test_small_specs():
    paths = [path for path in sorted(SMALL.glob("*.dsc")) if not path.stem.startswith("error")]
    assert generated((path.read_text() for path in paths), 200) > len(paths) * 0.8


AWKWARD = {
    "more steps and formulas than the first caches hold, and a write that may change nothing": """protocol P
process A:
    var x: 0..2999 = 0
    var flag: bool = false
    action more(k in 0..6):
        x = (7 * x + k) % 3000
    action lift:
        flag = true
    action drop when x % 2 == 0:
        flag = false
invariant low: A.x < 2400 or A.flag
step even: A.x != old(A.x) + 2000
""",
    "the left side of a comparison fails first": """protocol P
process A:
    var x: 0..3 = 0
    var l: list[0..3, 3] = []
    action more when x < 3:
        x += 1
    action above when 1 / x > l[0]:
        x = 0
    action at_least when 1 / x >= l[0]:
        x = 0
""",
    "a definition fails before values are bound": """protocol P
process A:
    var x: 0..6 = 0
    var last: 0..9 = 0
    action bound(p in {1, 2, 3}, q in {0, 1, 2}) when 7 / q > p and x < 6:
        x += 1
        last = p
    fair action other when x < 6 and (x == 0 or 3 / (x - 1) > 0):
        x += 1
invariant all_quiet: forall k in {8}: quiet implies k == 8
""",
    "all that collections can do": """protocol P
record Pair(n: 0..3, s: set[0..3])
process A[2]:
    clock vector
    var seen: vector[A]? = none
    var m: map[0..3, 0..5] = {}
    var few: map[0..3, 0..2] = {}
    var l: list[0..3, 3] = []
    var r: Pair = Pair(0, {})
    var wide: 0..5? = none
    var narrow: 0..2? = none
    action put(k in 0..1) when len(m) < 2:
        m[k] = max(k, r.n)
        few = m
        l += [min(k, len(m))]
        wide = 2 * k if k in m else none
        narrow = wide
    action take(k in m):
        m -= {k}
        r.n = -(-r.n - 1) * 2 % 3
        r.s = r.s + {k} - {r.n}
    action shift when l != []:
        l = l[1..] + l[..1]
        l[0] = (l[0] + 1) % 2
        seen = now
def agree(v, w) = (v < w) == (w > v) and (v <= w) == (w >= v)
invariant orders: forall a in A, b in A: a.seen == none or b.seen == none or agree(a.seen, b.seen)
""",
    "messages and events in queues": """protocol P
message M(n: 0..1)
process A[2]:
    var left: 0..2 = 2
    action tell(n in 0..1) when left > 0:
        left -= 1
        event told
        send M(n) to others
    on M(n):
        event heard
network:
    order fifo
    loss up to 1
    duplicate up to 1
invariant apart: forall a in A, b in A: not (heard(a) -> told(b)) or a.left < 2 or b.left < 2
reachable beside: exists a in A, b in A: a != b and heard(a) || told(b)
""",
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", AWKWARD)
def test_awkward_protocols(name):
    agree(system_of(AWKWARD[name]), Limits(max_depth=4))


def test_states_are_checked_at_the_state_limit():
    system = system_of(
        "protocol P\nprocess A[2]:\n    var x: 0..1 = 0\n    action more when x == 0:\n        x = 1\n"
        "invariant none: forall a in A: a.x == 0\n"
    )
    assert natively(system, Limits(max_states=2)).violations.keys() == {"none"}


# --- limits of the interpreter ---------------------------------------------------------------------------------------

TOO_MUCH = {
    "a choice inside of thousands": """protocol P
process A:
    var x: 0..1 = 0
    action more when x == 0:
        for i in 0..20000:
            choose y in {x}:
                x = y
""",
    "as many ways as no one can wait for": """protocol P
process A:
    var x: 0..1 = 0
    action more:
        for i in 0..40:
            choose y in {0, 1}:
                x = y
""",
    "as many parameters as no one can wait for": """protocol P
process A:
    var x: 0..1 = 0
    action more(a in 0..9999, b in 0..9999, c in 0..9999) when a + b + c < x:
        x = 0
""",
}


@pytest.mark.second_tier
@pytest.mark.parametrize("name", TOO_MUCH)
def test_a_huge_step_ends_at_an_interpreter_limit_or_the_timeout(name):
    request = Request(
        system_of(TOO_MUCH[name]), "native", Limits(timeout=0.5), bool, None, NativeOptions(), time.monotonic()
    )
    with suppress(InterpreterLimit, LimitReached):
        assert explore_natively(request).end is SearchEnd.TIMEOUT


LARGE_INTEGERS = """protocol P
const STEP = 600000000
process A:
    var x: -4 * STEP..4 * STEP = 2 * STEP
    var seen: set[-4 * STEP..4 * STEP] = {}
    action move(k in {-3, -1, 2}):
        x += k * STEP
    action note when len(seen) < 2:
        seen += {x}
    action back when seen != {}:
        x = min(s for s in seen) / STEP * STEP
invariant total: sum(s for s in A.seen) > -7 * STEP
invariant square: A.x * A.x % 7 != 1 or A.x >= 0
"""


def test_integers_of_up_to_64_bits_stay_native():
    agree(system_of(LARGE_INTEGERS))


def test_larger_integers_go_to_the_reference_engine():
    system = system_of(LARGE_INTEGERS, STEP=10**9)
    result = explore_system(system)
    assert "more than 64 bits" in result.notes[0]
    same(result, explore_system(system, "reference"))


def test_long_lists_stay_native():
    agree(system_of("protocol P\nprocess A:\n    var l: list[0..1, 3000] = [0]\n    action double:\n        l += l\n"))


def test_limits_end_the_search():
    system = ricart_agrawala(3)
    for limits, end in (
        (Limits(max_states=50), SearchEnd.MAX_STATES),
        (Limits(max_depth=2), SearchEnd.MAX_DEPTH),
        (Limits(timeout=0), SearchEnd.TIMEOUT),
    ):
        found = natively(system, limits)
        assert (found.end, found.statistics.complete) == (end, False)


@pytest.mark.second_tier
def test_an_interrupt_frees_no_memory_that_is_in_use(monkeypatch):
    begin, calls = threading.Thread.start, []

    def interrupted(thread):
        begin(thread)
        if "(work)" in thread.name:
            calls.append(thread)
            time.sleep(0.1)
            raise KeyboardInterrupt

    monkeypatch.setattr(threading.Thread, "start", interrupted)
    slow = "".join(f"forall {name} in 0..9999: " for name in "abcd")
    system = system_of(f"protocol P\nshared var x: bool = true\ninvariant i: {slow}x\n")
    with pytest.raises(KeyboardInterrupt):
        natively(system)
    calls[0].join(5)
    assert not calls[0].is_alive()
