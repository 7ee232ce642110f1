"""A tie between the keys of a map goes as in Python if their order is known, and is explored or reported otherwise."""

from textwrap import indent

import pytest

from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.tallies import random_tally
from tests.support.oracles.agreement import agrees_with_oracle, system_of


def spec(initial, body, members=""):
    return f"""protocol P
const N = 3
const ZEROS = {{2: 0, 1: 0}}
const KEYS = [k for k in ZEROS]
const MERGED = {{2: 0}} | {{1: 0}}
type Key = 0..N - 1
process P:
    var m: map[Key, 0..3] = {initial}
    var n: 0..9 = 9
{indent(members, " " * 4)}
    action run when n == 9:
{indent(body.replace("; ", chr(10)), " " * 8)}
final: true
"""


def steps(text):
    system = system_of(text)
    [start], _ = initial_states(system)
    return system, list(transitions(system, start))


def winners(text):
    system, taken = steps(text)
    position = [variable.name for variable in system.variables].index("P.n")
    return {step.successor[position] for step in taken}


def advice(text):
    return [warning.help for warning in read_spec(SourceFile("p.dsc", text)).warnings if warning.code == "DS0499"]


BEST = "n = max(m, key = m.get)"
FILL = "m[1] = 0; m[0] = 0; "


@pytest.mark.parametrize(
    ("initial", "body", "expected"),
    [
        ("{1: 0, 0: 0}", BEST, {1}),
        ("{1: 0, 0: 0}", "n = 0 + min(m, key = lambda k: m[k])", {1}),
        ("{1: 0, 2: 0, 0: 0}", FILL + "n = sorted(m, key = m.get)[1]", {2}),
        ("{1: 0, 2: 0, 0: 0}", "n, _ = max(m.items(), key = lambda item: item[1])", {1}),
        ("{k: 0 for k in range(N)}", FILL + "k = 0; n = k + max(m, key = m.get)", {0}),
        ("ZEROS", BEST, {2}),
        ("{k: 0 for k in ZEROS}", BEST, {2}),
        ("{k: 0 for k in KEYS}", BEST, {2}),
        ("{k: 0 for k in MERGED}", BEST, {1, 2}),
        ("{1: 0, 0: 0}", "ks = list(m); n = max(ks, key = m.get)", {1}),
        ("{2: 0, 1: 0, 0: 0}", "ks = [k for k in m if k < 2]; n = max(ks, key = m.get)", {1}),
        ("{}", FILL + "ks = [k for k in m if k < 2]; n = max(ks, key = m.get)", {0, 1}),
        ("{1: 0, 0: 0}", "ks = [k for k in m]; ks.sort(); n = max(ks, key = m.get)", {0}),
        ("{1: 0, 0: 0}", "ks = [k for k in m]; n = max([k for k in ks if k < 2], key = m.get)", {1}),
        ("{1: 0, 0: 0}", "ks = [k + 1 for k in m if k == 0]; n = max(ks, key = m.get)", {1}),
        ("{}", "n = 0 + max(ZEROS, key = ZEROS.get)", {2}),
        ("{}", "t = {1: 0, 0: 1}; t[1] += 1; n = max(t, key = t.get)", {1}),
        ("{1: 0, 0: 0}", "t = m.copy(); n = max(t, key = t.get)", {1}),
        ("{1: 0, 0: 0}", "t = m.copy(); del t[1]; t[1] = 0; n = max(t, key = t.get)", {0, 1}),
        ("{1: 0, 0: 0}", "del m[1]; m[1] = 0; t = m.copy(); n = max(t, key = t.get)", {0, 1}),
        ("{0: 0, 1: 0}", "ps = [(k, m[k]) for k in m]; n = max(ps, key = lambda p: p[1])[0]", {0}),
        ("{2: 0}", FILL + BEST, {2}),
        ("{2: 0}", "m[1] = 1; m[0] = 1; " + BEST, {0, 1}),
        ("{}", FILL + BEST, {0, 1}),
        ("{0: 0, 1: 0}", "del m[0]; m[0] = 0; " + BEST, {0, 1}),
        ("{0: 0, 1: 0}", "m = {1: 0, 0: 0}; " + BEST, {0, 1}),
        ("{}", "t = {0: 0, 1: 0}; t.pop(0); t[0] = 0; n = max(t, key = t.get)", {0, 1}),
        ("{}", "n = 0; t = {n: 0, 1 - n: 0}; n = 1; n = max(t, key = t.get)", {0, 1}),
        ("{}", FILL + "n = max(m.keys(), key = lambda k: m[k])", {0, 1}),
        ("{}", FILL + "n = max(sorted(m), key = m.get)", {0}),
        ("{}", FILL + "n = 0 + max(m, key = lambda k: (m[k], k))", {1}),
    ],
)
def test_a_tie_has_the_winners_that_python_may_have(initial, body, expected):
    assert winners(spec(initial, body)) == expected
    assert not advice(spec(initial, body))


@pytest.mark.parametrize(
    ("initial", "body", "members", "remedy"),
    [
        ("{}", "n = max(m, key = lambda k: m[k])", "", "a statement of its own"),
        ("{}", "ks = [k for k in m]; n = max(ks, key = lambda k: m[k])", "", "a statement of its own"),
        ("{}", "ps = [(k, m[k]) for k in m]; n = max(ps, key = lambda p: p[1])[0]", "", "a statement of its own"),
        ("{2: 0}", "n = 0 + max(m, key = m.get)", "", "a statement of its own"),
        ("{k: 0 for k in range(N - 1)}", "n = 0 + max(m, key = m.get)", "", "a statement of its own"),
        ("{}", "n = sorted(m, key = lambda k: m[k])[0]", "", "sorted(sorted(m)"),
        ("{}", "n = f()", "def f():\n    best = max(m, key = m.get)\n    return best", "a function with a result"),
        ("{}", "pass", "invariant i: not m or max(m, key = m.get) == 0", "all best keys"),
    ],
)
def test_a_tie_that_is_not_explored_gets_advice_for_its_place(initial, body, members, remedy):
    [text] = advice(spec(initial, FILL + body, members))
    assert remedy in text


def test_a_map_of_unordered_ids_has_no_first_key():
    text = (
        spec("{}", "t = {p: 0 for p in Node}; p = max(t, key = t.get); n = t[p]") + "process Node[2]:\n    var x = true"
    )
    assert len(steps(text)[1]) == 2


@pytest.mark.parametrize(
    ("body", "members", "name"),
    [
        ("n, _ = max(m.items(), key = lambda item: item[1])", "", "max"),
        ("n = f()", "def f():\n    m[0] = 0\n    best = min(m, key = m.get)\n    return best", "best"),
        ("n = f()", "def f():\n    m[0] = 0\n    return min(m, key = m.get)", "min"),
    ],
)
def test_a_choice_is_shown_under_a_name_from_the_spec(body, members, name):
    _, taken = steps(spec("{}", FILL + body, members))
    assert {binding.name for step in taken for binding in step.bindings} - {"self"} == {name}


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(10), *further_seeds(10, 200)])
def test_generated_ties_agree_with_cpython_and_the_interpreter(seeds):
    tallies = list(map(random_tally, seeds))
    for tally in tallies:
        assert agrees_with_oracle(tally.spec, 100)
        result = explore_system(system_of(tally.spec), "reference", Limits(max_states=100), reduce="none")
        if tally.is_decided:
            assert not result.violations, tally.spec
        denied = tally.spec.replace("None or P.winner ==", "None or P.winner !=")
        assert "as_in_python" in explore_system(system_of(denied), "reference", Limits(), reduce="none").violations
    assert {tally.is_decided for tally in tallies} == {False, True}
