"""A timing block gives the same answers however its numbers are written, and the values in them can be tried."""

import random
import re
from fractions import Fraction

import pytest

import dscheck
from dscheck.base.time_units import UNITS
from dscheck.cli.commands import run
from dscheck.report.text.decimal_times import beside_fractions
from tests.support.fixtures.sweeps import further_seeds

LEASE = """
timing lease:
    clock C drift RHO
    clock S drift RHO
    at asked on client
    at granted on server after asked
    at dropped on client after asked
    at expired on server after granted
    given C(dropped) - C(asked) == 10s
    given S(expired) - S(granted) == 10s
    query safe = always T(dropped) <= T(expired)
    expect safe
"""
VALUE = "\ntiming value:\n    query x = max X\n"
READER = "protocol P\nprocess Node:\n    var n: bool = false\ninvariant used: Node.n or X >= 0\nfinal: true\n"
PROVED = """\
protocol P
const DRIFT = 0.01
process Node:
    var ready = false
    var done = false
    timer lease
    on start:
        start lease
    action prepare when not ready:
        ready = true
    on timeout lease:
        done = true
assume lease waits until ready because span
invariant in_order: Node.done implies Node.ready
final: true
timing span:
    clock C drift DRIFT
    at a
    at b after a by [1, 5]
    expect C(b) - C(a) <= 20
check as_written: expect holds
check backwards: DRIFT = 2 expect holds
"""


def errors_of(report):
    return [error.code for error in report.files[0].diagnostics if error.severity == "error"]


def only_block(text, **constants):
    report = dscheck.check_text(text, constants=constants)
    assert not errors_of(report), str(report)
    return report.blocks[0]


@pytest.mark.parametrize(
    "definition",
    [
        "200us / 1s",
        "200us / 1000000us",
        "2 / 10000",
        "1 - 9998 / 10000",
        "PPM / 1000000\nconst PPM = 200",
        "max(0, SKEW / 1s)\nconst SKEW = 1ms / 5",
        "0.2 * 1ms / 1s",
        "0.0002 if 1ms / 1s > 0 else 0",
        "sum(skew / 1s for skew in [50us, 150us])",
    ],
)
def test_a_small_drift_is_not_rounded_to_zero(definition):
    report = dscheck.check_text(f"const RHO = {definition}\n{LEASE}")
    assert report.blocks[0].met is False
    assert not report.files[0].diagnostics


@pytest.mark.parametrize(
    ("text", "value", "warns"),
    [
        ("const X = 1s / 3", "1000/3ms", False),
        ("const X = 3s / 2s", "3/2", False),
        ("const X = 1 / 10ms * 25ms", "5/2", False),
        ("const X = 7 / 2", "3", True),
        ("const X = SECONDS / 2\nconst SECONDS = 7s / 1s", "7/2", False),
        ("const X = (7s // 1s) / 2", "3", True),
        ("const X = 7 // 2", "3", False),
        ("const X = 1 // 2", "0", False),
        ("const X = ceil(7 / 2)", "4", False),
        ("const X = 8 / 2", "4", False),
        ("const X = HALF * 1s / 9\nconst HALF = 7 / 2", "1000/3ms", True),
        ("const X = sum(i for i in 0..(5 - 1 / 2))", "15", False),
        (f"{READER}const X = 1s / 3", "333ms", True),
        (f"{READER}const X = 1s // 3", "333ms", False),
        (f"{READER}const X = 1 / 100", "0", True),
        (f"{READER}const X = 2 * Y\nconst Y = 1s / 3", "666ms", True),
        (f"{READER}const X = 0.5 * 5ms", "2ms", True),
    ],
)
def test_a_rounded_value_warns_if_the_exact_one_gives_another_answer(text, value, warns):
    block = only_block(text + VALUE)
    assert block.claims[0].value == value
    assert [warning.kind for warning in block.warnings] == ["doubt"] * warns


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "exact", "rounded"),
    [
        ("const X = 7 / 2", "7/2", "3"),
        ("const X = (A + 1) / B\nconst A = 6\nconst B = 2", "7/2", "3"),
        ("const X = HALF * 1s / 9\nconst HALF = 7 / 2", "3500/9ms", "1000/3ms"),
        ("const X = 7 / 2 * (1s / 3)", "3500/3ms", "1s"),
        (f"{READER}const X = 1s / 3 in 0..1s", "1000/3ms", "333ms"),
        (f"{READER}const X = 2 * Y\nconst Y = 1s / 3", "2000/3ms", "666ms"),
        (f"{READER}const X = 0.5 * 5ms", "2.5ms", "2ms"),
    ],
)
def test_the_lines_that_a_rounding_warning_shows_settle_it(text, exact, rounded):
    (warning,) = only_block(text + VALUE).warnings
    values = []
    for line in re.findall("`(.*)`", warning.detail):
        if line.startswith("param"):
            block = only_block(
                text + VALUE.replace("    query", f"    {line}\n    query").replace("max X", "max exact_X")
            )
        else:
            block = only_block(re.sub(f"(?m)^const {line.split()[1]} .*", line, text) + VALUE)
        assert not block.warnings
        values.append(block.claims[0].value)
    assert values == [exact, rounded]


def test_a_rounded_value_that_changes_no_answer_is_silent():
    assert not only_block("const X = 7 / 2\ntiming t:\n    expect X > 1\n").warnings


def test_a_pass_that_rests_on_a_rounded_value_is_unknown(tmp_path):
    path = tmp_path / "lease.dsc"
    path.write_text(READER.replace("X", "RHO") + "const RHO = 200us / 1s\n" + LEASE, encoding="utf-8")
    assert run(["check", str(path), "--check", "lease"]) == 3
    assert run(["check", str(path), "--check", "lease", "--strict"]) == 1


@pytest.mark.parametrize(
    ("text", "constants", "code"),
    [
        ("const RHO = 0.01" + LEASE, {"RHO": 2}, "DS0739"),
        ("const RHO = 0" + LEASE, {"RHO": -0.01}, "DS0740"),
        ("const RHO = 3s / 2s" + LEASE, {}, "DS0739"),
        ("const D = 1s\ntiming t:\n    at a\n    at b after a by [D, 5s]\n    expect true\n", {"D": "6s"}, "DS0740"),
        ("const D = 1s\ntiming t:\n    param p = D in [0, 5s]\n    expect p > 0\n", {"D": "5000.5ms"}, "DS0740"),
        ("const X = 1s in 0..2s" + VALUE, {"X": "2000.5ms"}, "DS0503"),
        ("const X = 1s" + VALUE, {"X": 0.5}, "DS0330"),
        ("const X = 1" + VALUE, {"X": "0.5ms"}, "DS0330"),
        ("const X = 1" + VALUE, {"X": True}, "DS0502"),
        (f"{READER}const X = 1s{VALUE}", {"X": "0.5ms"}, "DS0330"),
    ],
)
def test_a_block_is_validated_with_the_values_that_it_reads(text, constants, code):
    assert set(errors_of(dscheck.check_text(text, constants=constants))) == {code}


def test_a_check_whose_constants_make_its_proof_invalid_is_not_met():
    assert [check.met for check in dscheck.check_text(PROVED).checks] == [True, False]


@pytest.mark.parametrize(
    ("clock", "events", "assumes"),
    [("offset 5", "ab", True), ("", "ab", False), ("offset 5", "aa", False), ("drift 0 offset 5", "ab", False),
     ("offset 0", "ab", False), ("perfect", "ab", False)],
)  # fmt: skip
def test_a_constant_offset_is_an_assumption_if_the_clock_is_read_twice(clock, events, assumes):
    text = f"timing t:\n    clock C {clock}\n    at a\n    at b after a\n    expect C({events[1]}) >= C({events[0]})\n"
    report = dscheck.check_text(text)
    assert report.ok
    assert len(report.blocks[0].assumptions) == assumes
    assert ("drift" in str(report)) == assumes


def test_a_value_without_any_schedule_is_not_safe():
    block = only_block(
        "timing t:\n    param rtt = 20 in [0, 100]\n    at a\n    at b after a by [8, inf]\n"
        "    given T(b) - T(a) == rtt\n    query safe = always T(b) - T(a) <= 10 for rtt\n"
        "    query absurd = always T(b) < T(a) for rtt\n"
    )
    assert [claim.value for claim in block.claims] == ["8 <= rtt <= 10", "for no value"]


@pytest.mark.parametrize(
    ("delay", "values"),
    [("d", "0 <= d <= 10"), ("[0, d]", "0 <= d <= 10"), ("[d - 4, d]", "4 <= d <= 10"), ("[0, 5 - d]", "-5 <= d <= 5")],
)
def test_no_answer_makes_a_delay_negative(delay, values):
    lines = f"param d = 5\n    at a\n    at b after a by {delay}\n    query soon = always T(b) - T(a) <= 10 for d\n"
    (claim,) = only_block(f"timing t:\n    {lines}").claims
    assert (claim.value, claim.note) == (values, "")


@pytest.mark.parametrize(
    "text",
    [
        "schedule s:\n    P: a, b\n    clock lamport as L\n    expect L(b) == 2\n",
        "timing t:\n    expect 1e-6 == 1ppm and 2.5E+3 == 2500 and 1e-4% == 1ppm and 1e3ms == 1s\n",
    ],
)
def test_schedules_need_no_protocol_and_numbers_may_have_exponents(text):
    assert dscheck.check_text(text).ok


@pytest.mark.parametrize(
    ("claim", "met", "errors"),
    [("== 30%", [True], []), ("in 10%..29.9%", [False], []), ("== 130%", [], ["DS0509"]), ("== 3ms", [], ["DS0509"])],
)
def test_a_probability_may_be_a_percentage(claim, met, errors):
    report = dscheck.check_text(
        "protocol Coin\nprocess P:\n    var won: bool? = none\n    fair action toss when won == none:\n"
        "        choose heads in {true: 3, false: 7} by chance:\n            won = heads\n"
        f"chance wins: P.won == true\nfinal: true\ncheck a: expect chance wins {claim}\n"
    )
    assert ([check.met for check in report.checks], errors_of(report)) == (met, errors)


# --- Generated blocks ---

HEARTBEAT = """\
timing beat:
{params}    param limit = 0 in [0, 1h]
    clock P drift {RHO}
    clock Q drift {RHO}
    at beat
    at next_beat after beat
    at heard after beat by [0, {DELAY}]
    at next_heard after next_beat by [0, {DELAY}]
    given P(next_beat) - P(beat) == {PERIOD}
    let gap = Q(next_heard) - Q(heard)
    query longest = max gap / 1s
    query above = always gap <= limit for limit
    query below = always limit <= gap for limit
    query is_above = always gap <= limit
    query is_below = always limit <= gap
"""
ORDINARY = {"RHO": "0", "DELAY": "1s", "PERIOD": "1s"}
NUMBER = re.compile(r"(?<![\w.])(≈?)(\d[\d./]*)([mun]?s)?")


def random_numbers(seed):
    """Return three numbers, each as a function from a unit to its expression, and to its text for `--set`."""
    chance = random.Random(seed)
    parts = chance.choice([3, 7, 9])
    skew, delay, period = chance.randint(1, 900), chance.randint(1, 3), chance.randint(30, 90)

    def written(unit):
        second = UNITS["s"] // UNITS[unit]
        return {
            "RHO": f"{skew * second / 1000:f}{unit} / {100 * second}{unit}",
            "DELAY": f"{delay * second}{unit} / {parts}",
            "PERIOD": f"0.25 * {period * second}{unit} / {parts}",
        }

    settings = {"RHO": f"{skew}e-5", "DELAY": f"{delay}/{parts}s", "PERIOD": f"{period * 250}/{parts}ms"}
    return written, settings


def heartbeat(numbers, keyword=""):
    if not keyword:
        return HEARTBEAT.format(params="", **{name: f"({text})" for name, text in numbers.items()})
    lines = "".join(f"{keyword} {name} = {text}\n" for name, text in numbers.items())
    names = {name: name for name in numbers}
    if keyword == "const":
        return lines + HEARTBEAT.format(params="", **names)
    return HEARTBEAT.format(params=lines.replace("param", "    param"), **names)


def answers(block):
    """Return the answers with all durations in nanoseconds."""
    assert not block.warnings
    return [NUMBER.sub(lambda one: str(Fraction(one[2]) * UNITS.get(one[3], 1)), c.value) for c in block.claims]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds", [range(1), pytest.param(range(1, 3), marks=pytest.mark.second_tier), *further_seeds(3, 40)]
)
def test_answers_do_not_depend_on_how_a_number_is_written(seeds):
    for seed in seeds:
        written, settings = random_numbers(seed)
        expected = answers(only_block(heartbeat(written("s"))))
        for keyword in ("param", "const"):
            for unit in ("s", "us") if keyword == "const" else ("ns",):
                assert answers(only_block(heartbeat(written(unit), keyword))) == expected
        assert answers(only_block(heartbeat(ORDINARY, "const"), **settings)) == expected
        overridden = only_block(heartbeat(ORDINARY, "param"), **settings)
        assert [claim.value for claim in overridden.claims] == [
            claim.value for claim in only_block(heartbeat(ORDINARY, "const"), **settings).claims
        ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seeds", [range(1), pytest.param(range(1, 3), marks=pytest.mark.second_tier), *further_seeds(3, 40)]
)
def test_every_printed_bound_passes_when_it_is_tried(seeds):
    for seed in seeds:
        written, _ = random_numbers(seed)
        text = heartbeat(written(["s", "us", "ns"][seed % 3]), "const")
        printed = {claim.name: beside_fractions(claim.value) for claim in only_block(text).claims}
        for query in ("above", "below"):
            bounds = [found[0] for found in NUMBER.finditer(printed[query])]
            assert len(bounds) == 3
            for bound in bounds:
                tried = {claim.name: claim.value for claim in only_block(text, limit=bound).claims}
                assert tried[f"is_{query}"] == "always", (seed, bound)


@pytest.mark.parametrize(
    ("answer", "printed"),
    [
        ("x >= 1/3", "x >= 1/3 (≈0.334)"),
        ("x < 2/3", "x < 2/3 (≈0.666)"),
        ("-2/3 <= x <= -1/3", "-2/3 (≈-0.666) <= x <= -1/3 (≈-0.334)"),
        ("2999999/3000ms <= x < 1s", "2999999/3000ms (≈999.9997ms) <= x < 1s"),
        ("x == 1/3 or x > 5/2", "x == 1/3 or x > 5/2 (2.5)"),
    ],
)
def test_bounds_are_rounded_inwards(answer, printed):
    assert beside_fractions(answer) == printed
