"""One table of specs and traces, run through the command, the API, the assertions and collection by pytest.

They must all agree, except where a row names one of the differences that docs/testing/pytest.md describes.
"""

import json
import warnings
from datetime import timedelta
from pathlib import Path
from typing import NamedTuple

import pytest

import dscheck
from dscheck.base.options import setting_texts
from dscheck.cli.commands import run as run_command

OUTCOMES = {0: "pass", 1: "fail", 2: "invalid", 3: "unknown"}
MAX_STATES = 50


class Row(NamedTuple):
    """An input with its outcome by the command.

    Attributes:
        file: the name of the file, whose extension says whether it is a spec.
        name: the property or block that is selected. Collection cannot select one, nor set a constant.
        assertion: what `assert_holds` does, if the manual says that it differs from the command.
    """

    file: str
    text: str
    outcome: str
    constants: dict = {}  # noqa: RUF012
    name: str | None = None
    strict: bool = False
    assertion: str | None = None


def spec(text, outcome, **columns):
    return Row("spec.dsc", text, outcome, **columns)


def trace(records, outcome, **columns):
    return Row("run.trace.jsonl", "".join(f"{json.dumps(record)}\n" for record in records), outcome, **columns)


COUNTER = """protocol Counter
const LIMIT = 2
const HALF = 1
process P:
    var x: 0..99 = 0
    action inc when x < LIMIT:
        x += 1
invariant small: P.x <= 2 or LIMIT > 50
final: P.x > 0
"""
VACUOUS = COUNTER + "invariant late: P.x == 7 implies P.x > HALF\n"
DEAD_STEP = COUNTER.replace("invariant", "    action reset when x == 7:\n        x = 0\ninvariant")
COUNTER += "invariant large: P.x <= LIMIT * HALF\n"
TRIP = """timing trip:
    param wait = 30 in [0, 100]
    at sent
    at got after sent by [1, 20]
    query longest = max T(got) - T(sent)
    query in_time = always T(got) - T(sent) <= wait
"""
EXPECTED_TRIP = TRIP + "    expect in_time\n"
SHEET = "protocol Sheet\nschedule sheet:\n    P: a, b\n    clock lamport as L\n    expect L(b) == {}\n"


def holds(order):
    events = {"+": "lock_acquired", "-": "lock_released"}
    return [{"worker": step[0], "event": events[step[1]], "lock": "jobs"} for step in order.split()]


def terms(*numbers):
    return [{"node": node, "role": "leader", "term": term} for node, term in zip("ab", numbers, strict=True)]


def elections(*numbers):
    return [{"server": node, "event": "became_leader", "term": term} for node, term in zip("ab", numbers, strict=True)]


def stamps(received):
    sent = {"pid": 1, "event": "send", "msg_id": "m", "lamport": 5}
    return [sent, {**sent, "pid": 2, "event": "receive", "lamport": received}]


UNREAD_CLOCK = [
    {"node": "a", "kind": "send", "msg": "m", "lamport": 1},
    {"node": "b", "kind": "recv", "msg": "m", "vclock": {"a": 1}},
]
TABLE = {
    "holds": spec(COUNTER, "pass"),
    "violated": spec(COUNTER.replace("LIMIT = 2", "LIMIT = 3"), "fail"),
    "deadlock": spec(COUNTER.replace("P.x > 0", "false"), "fail"),
    "limit": spec(COUNTER.replace("LIMIT = 2", "LIMIT = 90"), "unknown"),
    "invalid spec": spec(COUNTER.replace("P.x > 0", "Q.x"), "invalid"),
    "constant": spec(COUNTER, "fail", constants={"LIMIT": 3}),
    "formula": spec(COUNTER, "pass", constants={"LIMIT": "2 * HALF"}),
    "violating formula": spec(COUNTER, "fail", constants={"LIMIT": "2 * HALF + 1"}),
    "unknown constant": spec(COUNTER, "invalid", constants={"LIMT": 3}),
    "property": spec(COUNTER, "pass", name="large", constants={"LIMIT": 3}),
    "violated property": spec(COUNTER, "fail", name="small", constants={"LIMIT": 3}),
    "unknown property": spec(COUNTER, "invalid", name="smal"),
    "no deadlock": spec(COUNTER, "pass", name="deadlock", constants={"LIMIT": 3}),
    "named deadlock": spec(COUNTER, "fail", name="deadlock", constants={"LIMIT": 0}),
    "property beside a deadlock": spec(COUNTER.replace("P.x > 0", "false"), "pass", name="small", assertion="fails"),
    "runtime error": spec(COUNTER.replace("0..99", "0..1"), "fail", name="range"),
    "expected violation": spec(
        COUNTER.replace("LIMIT = 2", "LIMIT = 3") + "check bug expect violates small\n", "pass", assertion="fails"
    ),
    "vacuous": spec(VACUOUS, "unknown"),
    "dead step": spec(DEAD_STEP, "pass"),
    "dead step and strict": spec(DEAD_STEP, "fail", strict=True),
    "vacuous and strict": spec(VACUOUS, "fail", strict=True),
    "timing file": spec(EXPECTED_TRIP, "pass"),
    "strict timing file": spec(EXPECTED_TRIP, "pass", strict=True),
    "unmet timing file": spec(EXPECTED_TRIP.replace("30", "10"), "fail"),
    "parameter": spec(EXPECTED_TRIP, "fail", constants={"wait": 19.5}),
    "unmet block beside a protocol": spec(COUNTER + EXPECTED_TRIP.replace("30", "10"), "fail"),
    "block": spec(COUNTER + EXPECTED_TRIP, "pass", name="trip", constants={"LIMIT": 3}),
    "schedule": spec(SHEET.format(2), "pass", name="sheet"),
    "unmet schedule": spec(SHEET.format(7), "fail", name="sheet"),
    "true query without expect": spec(TRIP, "pass", assertion="warns"),
    "false query without expect": spec(TRIP.replace("30", "10"), "pass", assertion="fails"),
    "plain lock": trace(holds("a+ a- b+ b- a+ a-"), "pass"),
    "plain overlap": trace(holds("a+ b+ a- b-"), "fail"),
    "plain election": trace(elections(1, 2), "pass"),
    "plain split brain": trace(elections(1, 1), "fail"),
    "plain clocks": trace(stamps(6), "pass"),
    "plain clock goes back": trace(stamps(4), "fail"),
    "unread expiry": trace([*holds("a+"), {**holds("a-")[0], "event": "lock_expired"}, *holds("b+ b- a+")], "unknown"),
    "no node": trace([{"event": "lock_acquired", "lock": "jobs"}] * 2, "invalid"),
    "native": trace(terms(1, 2), "pass"),
    "native split brain": trace(terms(1, 1), "fail"),
    "invalid term": trace(terms(1, "x"), "invalid"),
    "one holder": trace(holds("a+ a-"), "unknown"),
    "doubt": trace(UNREAD_CLOCK, "unknown"),
    "doubt and strict": trace(UNREAD_CLOCK, "unknown", strict=True),
}
IN_DEFAULT_SUITE = {
    "doubt",
    "holds",
    "limit",
    "constant",
    "named deadlock",
    "vacuous and strict",
    "unmet timing file",
    "unmet block beside a protocol",
    "false query without expect",
    "plain overlap",
    "unread expiry",
}


def is_spec(row):
    return row.file.endswith(".dsc")


def is_block(row):
    return row.name in ("trip", "sheet")


def by_command(row):
    arguments = ["check", row.file, f"--max-states={MAX_STATES}"] if is_spec(row) else ["verify", row.file]
    arguments += [f"--set={key}={value}" for key, value in setting_texts(row.constants).items()]
    if row.name:
        arguments += ["--check" if is_block(row) else "--property", row.name]
    return OUTCOMES[run_command([*arguments, *["--strict"] * row.strict])]


def by_api(row):
    if not is_spec(row):
        return OUTCOMES[dscheck.verify(row.file, strict=row.strict).exit_code()]
    options = {"checks": row.name, "constants": row.constants, "max_states": MAX_STATES, "strict": row.strict}
    return OUTCOMES[dscheck.check(row.file, **options).exit_code()]


def result_of(assertion, *arguments, **keywords):
    with warnings.catch_warnings(record=True) as issued:
        warnings.simplefilter("always")
        try:
            assertion(*arguments, **keywords)
        except AssertionError, dscheck.TraceError:
            return "fails"
    return "warns" if any(warning.category is UserWarning for warning in issued) else "passes"


def passes_if(condition):
    return "passes" if condition else "fails"


def test_the_table_has_every_outcome_for_specs_and_for_traces():
    found = {(is_spec(row), row.outcome) for row in TABLE.values()}
    assert found == {(kind, outcome) for kind in (True, False) for outcome in OUTCOMES.values()}


@pytest.mark.parametrize(
    "row",
    [
        pytest.param(row, id=name, marks=() if name in IN_DEFAULT_SUITE else pytest.mark.second_tier)
        for name, row in TABLE.items()
    ],
)
def test_the_command_the_api_and_the_assertions_agree(row, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path(row.file).write_text(row.text)
    assert by_command(row) == row.outcome
    if row.name is None or is_block(row):  # The API selects checks and blocks, but no property.
        assert by_api(row) == row.outcome
    if is_spec(row):
        keywords = {"max_states": MAX_STATES, "strict": row.strict, **row.constants}
        names = [row.name] if row.name else []
        expected = row.assertion or passes_if(row.outcome == "pass")
        assert result_of(dscheck.assert_holds, row.file, *names, **keywords) == expected
        if row.name:
            assert result_of(dscheck.assert_violates, row.file, row.name, **keywords) == passes_if(
                row.outcome == "fail"
            )
        return
    for given in (row.file, [json.loads(line) for line in row.text.splitlines()]):
        assert result_of(dscheck.assert_accepted, given, strict=row.strict) == passes_if(row.outcome == "pass")
        assert result_of(dscheck.assert_rejected, given, strict=row.strict) == passes_if(row.outcome == "fail")


@pytest.mark.parametrize(
    ("names", "strict"),
    [
        pytest.param({"holds", "limit", "plain overlap", "unread expiry", "one holder", "no node"}, False, id="some"),
        pytest.param(set(TABLE), False, id="all", marks=pytest.mark.second_tier),
        pytest.param(set(TABLE), True, id="strict", marks=pytest.mark.second_tier),
    ],
)
def test_collection_agrees_with_the_command(pytester, names, strict):
    expected = {}
    for name, row in TABLE.items():
        if name in names and row.strict == strict and not (row.name or row.constants):
            folder = pytester.mkdir(name)
            (folder / row.file).write_text(row.text)
            expected[name] = "passed" if row.outcome == "pass" else "failed"
    arguments = ["-p", "dscheck.integrations.pytest_plugin", "-p", "no:unraisableexception", "--assert=plain"]
    arguments += ["--continue-on-collection-errors", f"--dscheck-max-states={MAX_STATES}", "--tb=no"]
    recorded = pytester.inline_run(*arguments, *["--dscheck-strict"] * strict)
    found = {}
    reports = [report for report in recorded.getreports("pytest_runtest_logreport") if report.when == "call"]
    for report in (*reports, *recorded.getfailedcollections()):
        name = report.nodeid.partition("/")[0]
        found[name] = "failed" if found.get(name) == "failed" else report.outcome
    assert found == expected


# --- What only an assertion can be asked ---

COIN = """protocol Coin
process Player:
    var won: 0..1? = none
    fair action toss when won == none:
        choose heads in {true: 1, false: 1} by chance:
            won = 1 if heads else 0
chance wins: Player.won == 1
final: true
"""
RANGE = TRIP.replace("<= wait", "<= wait for wait")
CONTRADICTORY = TRIP + "    given T(got) < T(sent)\n"
LONGEST = "    query longest = max T(got) - T(sent)\n"
NUMBER = TRIP[: TRIP.index(LONGEST)] + LONGEST
TIMEOUT = EXPECTED_TRIP.replace("wait", "timeout")
TIMED = "timing t:\n    param wait = 1ms in [0, 2s]\n    query long = always wait >= 1s\n    expect long\n"
STRICT = COUNTER.replace("LIMIT", "strict")
SEARCH = COUNTER.replace("LIMIT", "search")
HOLDS, VIOLATES = dscheck.assert_holds, dscheck.assert_violates
TWINS = {"compared number", "only an always query", "keyword and settings"}
CALLS = {
    "true query": (HOLDS, TRIP, ["in_time"], {}, "passes"),
    "false query": (HOLDS, TRIP, ["in_time"], {"wait": 10}, "fails"),
    "query with its block": (HOLDS, TRIP, ["trip.in_time"], {}, "passes"),
    "true query with a range": (HOLDS, RANGE, ["in_time"], {}, "passes"),
    "false query with a range": (HOLDS, RANGE, ["in_time"], {"wait": 10}, "fails"),
    "query of a contradictory block": (HOLDS, CONTRADICTORY, ["in_time"], {}, "fails"),
    "violated query": (VIOLATES, TRIP, ["in_time"], {"wait": 10}, "passes"),
    "query that is not violated": (VIOLATES, TRIP, ["in_time"], {}, "fails"),
    "contradictory block": (VIOLATES, CONTRADICTORY + "    expect in_time\n", ["trip"], {}, "fails"),
    "violated number": (VIOLATES, TRIP, ["longest"], {}, "fails"),
    "block with a false query": (HOLDS, COUNTER + TRIP, ["trip"], {"wait": 10}, "fails"),
    "false query beside a protocol": (HOLDS, COUNTER + TRIP, [], {"wait": 10}, "passes"),
    "property and false query": (HOLDS, COUNTER + TRIP, ["small", "in_time"], {"wait": 10}, "fails"),
    "number": (HOLDS, TRIP, ["longest"], {}, "fails"),
    "compared number": (HOLDS, TRIP + "    expect longest <= wait\n", ["longest"], {}, "passes"),
    "number that is too large": (HOLDS, TRIP + "    expect longest < 20\n", ["longest"], {}, "fails"),
    "chance": (HOLDS, COIN, ["wins"], {}, "fails"),
    "only numbers": (HOLDS, NUMBER, [], {}, "fails"),
    "block of numbers": (HOLDS, COUNTER + NUMBER, ["trip"], {}, "fails"),
    "only an always query": (HOLDS, TRIP.replace(LONGEST, ""), [], {"strict": True}, "passes"),
    "number beside an always query": (HOLDS, TRIP, [], {}, "warns"),
    "strict number beside an always query": (HOLDS, TRIP, [], {"strict": True}, "fails"),
    "keyword and parameter": (HOLDS, TIMEOUT, [], {"timeout": 10}, "fails"),
    "parameter in settings": (HOLDS, TIMEOUT, [], {"settings": {"timeout": 10}}, "fails"),
    "keyword and settings": (HOLDS, TIMEOUT, [], {"timeout": 60, "settings": {"timeout": 25}}, "passes"),
    "constant called strict": (HOLDS, STRICT, [], {"strict": 1}, "fails"),
    "strict in settings": (VIOLATES, STRICT, ["small"], {"settings": {"strict": 3}}, "passes"),
    "long timedelta": (HOLDS, TIMED, [], {"wait": timedelta(seconds=1)}, "passes"),
    "short timedelta": (VIOLATES, TIMED, ["long"], {"wait": timedelta(microseconds=999_999)}, "passes"),
    "strict keyword with a constant's value": (HOLDS, SEARCH, [], {"search": 3, "strict": True}, "fails"),
    "name of a check": (HOLDS, COUNTER + "check usual expect holds\n", ["usual"], {}, "fails"),
}


@pytest.mark.parametrize(
    ("assertion", "text", "names", "keywords", "expected"),
    [
        pytest.param(*row, id=name, marks=pytest.mark.second_tier if row[-1] == "passes" and name not in TWINS else ())
        for name, row in CALLS.items()
    ],
)
def test_an_assertion_passes_warns_or_fails(tmp_path, assertion, text, names, keywords, expected):
    (tmp_path / "spec.dsc").write_text(text)
    assert result_of(assertion, tmp_path / "spec.dsc", *names, **keywords) == expected


def test_an_error_quotes_the_whole_value(tmp_path):
    (tmp_path / "spec.dsc").write_text(COUNTER)
    with pytest.raises(AssertionError, match=r"`LIMIT=\[1, 2\]`"):
        dscheck.assert_holds(tmp_path / "spec.dsc", LIMIT=[1, 2])


def test_a_warning_points_at_the_call(tmp_path):
    (tmp_path / "spec.dsc").write_text(TRIP)
    with pytest.warns(UserWarning, match="`longest`") as issued:
        dscheck.assert_holds(tmp_path / "spec.dsc")
    assert [warning.filename for warning in issued] == [__file__]


def test_a_keyword_of_conformance_that_is_also_a_constant_fails(tmp_path):
    spec = tmp_path / "spec.dsc"
    spec.write_text(COUNTER.replace("HALF", "timeout"))
    steps = [{"node": "P", "action": "inc"}]
    with pytest.raises(AssertionError, match='"timeout": 60'):
        dscheck.assert_conforms(steps, spec, timeout=60)
    dscheck.assert_conforms(steps, spec, timeout=60, settings={"timeout": 1})


@pytest.mark.second_tier
def test_a_proof_for_every_size_is_asserted_beside_a_block(tmp_path):
    switches = "protocol Switches\nconst N = 2\nprocess Switch[N]:\n    var n: 0..2 = 0\n    action flip: n = 1 - n\n"
    (tmp_path / "spec.dsc").write_text(f"{switches}invariant sane: forall s in Switch: s.n <= 1\n{EXPECTED_TRIP}")
    assert dscheck.assert_holds(tmp_path / "spec.dsc", N="every").settings["N"] == "every"
