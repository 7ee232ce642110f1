"""An option of `verify` is used or refused, by every way in.

Each option is classified here. One that asks for a check or states a meaning has a log whose only violation needs that
option. No route may pass that log: it is rejected or unknown, or the call is refused.
"""

import json
import shlex
from itertools import product
from pathlib import Path
from typing import NamedTuple

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from dscheck.cli.commands import run
from dscheck.cli.run import parse_verify_options
from dscheck.cli.verify import check_options
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.messages import LOG_NAME, VerifyRequest
from dscheck.fault_injection.run_file.reading import read_config
from dscheck.run_results.runs import RunOutcome
from dscheck.testing.pytest_support.expected_trace import WrongSidecar, expected_of
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.run_files import write_run_file

# These may stay unused with a note. They state a fact, choose how to read, adjust another option, or set a limit.
FACTS = {"--skew", "--drift-ppm", "--delay-min", "--delay-max", "--initial", "--strict-null", "--gaps", "--complete"}
FACTS |= {"--assume", "--exact"}
OF_READING = {"--from", "--skip-unmatched", "--order", "--time-zone", "--year", "--time-unit", "--merge", "--delimiter"}
OF_READING |= {"--mapping", "--pattern", "--syslog-escapes"}
ADJUSTMENTS = {"--check", "--set", "--hidden", "--sends-only", "--ignore", "--node", "--ignore-result", "--slack"}
LIMITS = {"--timeout", "--max-memory", "--context"}


class Case(NamedTuple):
    """A log, and the option that it violates, as words of the command and as keywords."""

    lines: list[str]
    arguments: str
    keywords: dict


def records(*rows, keys):
    return [json.dumps(dict(zip(keys.split(), row, strict=False))) for row in rows]


def calls(*operations):
    """Return a sequential history of triples: the client, the operation, and its argument or result."""
    rows = (
        (node, kind, name, None if (kind, name) == ("invoke", "read") else value)
        for node, name, value in operations
        for kind in ("invoke", "ok")
    )
    return records(*rows, keys="node kind f value")


def transactions(*operations):
    return calls(*((node, "txn", steps) for node, steps in operations))


def with_final_read(lines):
    return [*lines[:-2], *(json.dumps(json.loads(line) | {"final?": True}) for line in lines[-2:])]


# Each log also has these lines, so that it has something to pass if its option is dropped.
HEALTHY = records(("x", "send", "m0", "y", 1), ("y", "recv", "m0", "x", 2), keys="node kind msg_id peer lc")
OVERTAKING = records(
    *(("a", "send", name, "b", clock) for name, clock in (("m1", 1), ("m2", 2))),
    *(("b", "recv", name, "a", clock) for name, clock in (("m2", 3), ("m1", 4))),
    keys="node kind msg_id peer lc",
)
LONG_HOLD = records(
    *((node, "L", hold, f"2026-01-05T10:00:{second}.000Z") for node, hold, second in [
        ("a", True, 10), ("a", False, 20), ("b", True, 30), ("b", False, 31)
    ]),
    keys="node lock hold ts",
)  # fmt: skip
STALE_READ = calls(("a", "write", 1), ("a", "write", 2), ("b", "read", 1))
LOST_APPEND = [("a", [["append", "k", 1]]), ("a", [["r", "k", []]])]
OVERLAP = [(1, "grabs"), (2, "grabs"), (1, "frees"), (2, "frees")]
SENTENCES = [f"worker {node} {verb} the printer" for node, verb in OVERLAP]
NAMES = records(*((str(node), verb) for node, verb in OVERLAP), keys="node action")
TEMPLATES = {"worker {node} grabs": "acquire", "worker {node} frees": "release"}
ONE_LEADER = {"worker {node} leads term {term}": "leader", "worker {node} follows term {term}": "follower"}
FILES = {
    "lines.dsc": "rule some: count(e in lines) > 0\n",
    "events.dsc": 'event line = "m0"\nrule some: count(e in line) > 0\n',
    "declared.dsc": 'event wins = "{node} wins term {t}" as "role=leader term={t}"\n',
    "header.map": "header.order = total\n",
    "lamp.dsc": "protocol Lamp\nprocess x:\n    var lit: bool = false\n    action toggle:\n        lit = not lit\n",
    "never.dsc": 'event grabs = "grabs"\nrule never: count(e in grabs) == 0\n',
}


def words(stated):
    return shlex.join(part for pair in stated.items() for part in ("--word", "=".join(pair))), {"words": stated}


CASES = {
    "--delivery": Case(OVERTAKING, "--delivery fifo", {"delivery": ["fifo"]}),
    "--ticks": Case(
        records(
            ("a", "send", "m1", "b", 1),
            ("a", "send", "m2", "b", 2),
            ("b", "recv", "m1", "a", 3),
            ("b", "recv", "m2", "a", 3),
            keys="node kind msg_id peer lc",
        ),
        "--ticks every",
        {"ticks": "every"},
    ),
    "--lease": Case(LONG_HOLD, "--lease 2s", {"lease": "2s"}),
    "--model": Case(STALE_READ, "--model register", {"model": "register"}),
    "--word": Case(SENTENCES, *words(TEMPLATES)),
    "--word without captures": Case(
        [f"node={node} {verb} the printer" for node, verb in OVERLAP], *words({"grabs": "acquire", "frees": "release"})
    ),
    "--word with names": Case(NAMES, *words({"grabs": "acquire", "frees": "release"})),
    "--field": Case(
        records(*((str(node), "L", verb == "grabs") for node, verb in OVERLAP), keys="node lock mine"),
        "--field hold=mine",
        {"fields": {"hold": "mine"}},
    ),
    "--rules": Case(SENTENCES, "--rules never.dsc", {"rules": "never.dsc"}),
    "--spec": Case(
        records(("x", "toggle", {"lit": True}), ("x", "toggle", {"lit": True}), keys="node action vars"),
        "--spec lamp.dsc",
        {"spec": "lamp.dsc"},
    ),
    "--checks": Case(
        calls(("a", "write", 1), ("a", "write", 2), ("a", "read", 1)),
        "--checks session-guarantees",
        {"checks": ["session-guarantees"]},
    ),
    "--isolation": Case(
        transactions(*LOST_APPEND), "--isolation strict-serializable", {"isolation": "strict-serializable"}
    ),
    "--session-order": Case(
        transactions(*LOST_APPEND, ("b", [["r", "k", [1]]])),
        "--isolation serializable --session-order",
        {"isolation": "serializable", "session_order": True},
    ),
    "--durable": Case(with_final_read(transactions(*LOST_APPEND)), "--durable", {"durable": True}),
    "--workload": Case(calls(("a", "add", 1), ("b", "read", [])), "--workload set", {"workload": "set"}),
    "--could-precede": Case([], "--could-precede y#1 x#1", {"could_precede": ("y#1", "x#1")}),
    "--finished": Case([], "--finished", {"finished": True}),
    "--durations": Case([], "--durations", {"durations": True}),
    "--strict": Case(  # A single leader is a warning.
        ["worker 1 leads term 1", "worker 2 follows term 1"],
        f"{words(ONE_LEADER)[0]} --strict",
        {"words": ONE_LEADER, "strict": True},
    ),
}
QUICK = ("--delivery", "--ticks", "--lease", "--model", "--word", "--word with names", "--field")


def write_log(lines, name="app.log"):
    Path(name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return name


def command_passes(*arguments):
    return run(["verify", "--order", "total", *arguments]) == 0


def beside(other, more_lines=()):
    """Return the route of a command with another option. A case that is about that very option keeps its own."""

    def passes(case):
        given = shlex.split(case.arguments)
        added = [] if other.split()[0] in given else other.split()
        return command_passes(write_log([*HEALTHY, *case.lines, *more_lines]), *given, *added)

    return passes


def alone(case):
    return command_passes(write_log([*HEALTHY, *case.lines]), *shlex.split(case.arguments))


def beside_spec(case):
    given = shlex.split(case.arguments)
    lines = [*records(("x", "toggle"), keys="node action"), *case.lines]
    return command_passes(write_log(lines), *given, *([] if "--spec" in given else ["--spec", "lamp.dsc"]))


def with_header(case):
    lines = ['{"format": "dscheck-trace/1"}', *HEALTHY, *case.lines]
    return command_passes(write_log(lines, "app.jsonl"), *shlex.split(case.arguments))


def in_run_file(case):
    """Read a run file, and verify a log as its run would."""
    printed = ["[dscheck] the order of these lines is exact"]
    for line in (*HEALTHY, *case.lines):
        logged = json.loads(line) if line.startswith("{") else {"node": next(filter(str.isdigit, line))}
        printed.append(f"[{logged['node']}] {line}")
    write_log((f"2026-01-05T10:{at:02}:00.000000Z {line}" for at, line in enumerate(printed)), LOG_NAME)
    verifier = Verifier(parse_verify_options)
    try:
        config = read_config(write_run_file(Path(), verify=case.arguments or "--context 1"), (), verifier)
    except UserError:
        return False
    verdict = verifier.answer(config, Path(), VerifyRequest(), None).verdict
    return verdict.outcome is RunOutcome.ACCEPTED and not verdict.doubts


def after_convert(case):
    """Give `convert` the options that it has, and `verify` the others."""
    given = shlex.split(case.arguments)
    is_of_convert = not {"--word", "--field"}.isdisjoint(given)
    log = write_log([*HEALTHY, *case.lines])
    if run(["convert", log, "--order", "total", "-o", "out.jsonl", *(given if is_of_convert else ())]) != 0:
        return False
    return command_passes("out.jsonl", *(() if is_of_convert else given))


def in_sidecar(case):
    def toml(value):
        if isinstance(value, dict):
            return "{" + ", ".join(f"{json.dumps(key)} = {toml(item)}" for key, item in value.items()) + "}"
        return json.dumps(value, default=str)

    table = {"trace": write_log([*HEALTHY, *case.lines]), "order": "total"} | case.keywords
    if "constants" in table:
        table["set"] = table.pop("constants")
    if not states_meaning(case):
        table.setdefault("checks", [other_check(case)])
    sidecar = Path(write_log((f"{key} = {toml(value)}" for key, value in table.items()), "app.trace.toml"))
    try:
        expected = expected_of(sidecar, sidecar)
        return verify(map(str, expected.traces), expected.question).ok
    except WrongSidecar, UserError:
        return False


def states_meaning(case):
    """Whether a case asks for no check, so that `--checks` may rightly select another than the violated one."""
    return not case.keywords.keys().isdisjoint({"words", "fields"})


def in_assertion(case):
    is_general = states_meaning(case) or "checks" in case.keywords
    assertion = dscheck.assert_accepted if is_general else dscheck.assert_causal
    try:
        assertion(write_log([*HEALTHY, *case.lines]), order="total", **case.keywords)
    except AssertionError, UserError:
        return False
    return True


def beside_checks(case):
    return beside(f"--checks {other_check(case)}{',mutual-exclusion' * states_meaning(case)}")(case)


def other_check(case):
    return "delivery" if "ticks" in case.keywords else "causality"


ROUTES = {
    "alone": alone,
    "rules without templates": beside("--rules lines.dsc"),
    "rules": beside("--rules events.dsc"),
    "declared events": beside("--rules declared.dsc", ["x wins term 1", "y wins term 2"]),
    "spec": beside_spec,
    "mapping": beside("--mapping header.map"),
    "checks": beside_checks,
    "header": with_header,
    "run file": in_run_file,
    "convert": after_convert,
    "sidecar": in_sidecar,
    "assertion": in_assertion,
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        Path(name).write_text(text, "utf-8")


def test_every_option_is_classified():
    """A new option that asks for a check or states a meaning needs a row in `CASES`."""
    classified = [*FACTS, *OF_READING, *ADJUSTMENTS, *LIMITS, *(name for name in CASES if " " not in name)]
    assert sorted(classified) == sorted(check_options())


@pytest.mark.parametrize(
    ("option", "route"),
    [
        pytest.param(option, route, marks=() if option in QUICK else pytest.mark.second_tier)
        for option, route in product(CASES, ROUTES)
    ],
)
def test_no_route_passes_the_violation_of_an_option(option, route):
    assert not ROUTES[route](CASES[option])


@pytest.mark.second_tier
@pytest.mark.parametrize("route", ROUTES)
def test_a_route_passes_without_the_option(route):
    assert ROUTES[route](Case([], "", {}))


@pytest.mark.second_tier
@pytest.mark.parametrize("option", CASES)
def test_the_option_finds_its_violation(option):
    case = CASES[option]
    code = run(["verify", "--order", "total", write_log(case.lines or HEALTHY), *shlex.split(case.arguments)])
    only_doubts = option in ("--finished", "--durations", "--strict")
    assert code == (3 if only_doubts else 1)
