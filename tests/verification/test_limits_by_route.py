"""A limit may be reached at any point of any route. It never looks like Ctrl-C, and never reverses a verdict."""

import json
from contextlib import contextmanager
from itertools import count

import pytest

import dscheck
from dscheck.base.limits import OutOfMemory, OutOfTime
from dscheck.report.formats import render_report
from dscheck.verification.inputs.limits import VerificationLimits

OVERLAP = [("a", True), ("b", True), ("a", False), ("b", False)]
WORDS = {"{node} takes the lock": "acquire", "{node} frees the lock": "release"}
DECLARED = 'event takes = "{node} takes" as "lock=L hold=true"\nevent frees = "{node} frees" as "lock=L hold=false"\n'
ONCE = 'event takes = "{node} takes"\nrule once: forall a, b in takes: a == b\n'
SOME = 'event takes = "{node} takes"\nrule named: forall a in takes: a.node != "c"\n'
SPEC = """\
protocol once
const N = 2
process Node[N]:
    var done = false
    action finish:
        require not done
        done = true
invariant any: true
"""


def lines(records):
    return "".join(json.dumps(record) + "\n" for record in records)


RECORDS = [{"node": node, "ts": at, "lock": "L", "hold": hold} for at, (node, hold) in enumerate(OVERLAP)]
NAMED = [
    {"node": node, "ts": at, "event": "lock_acquired" if hold else "lock_released"}
    for at, (node, hold) in enumerate(OVERLAP, 1000)
]
CLOCKS = [{"node": "ab"[at % 2], "ts": at, "lc": at + 1} for at in range(250)]
PROSE = "".join(
    f"2025-03-14 10:00:0{at} {node} {'takes' if hold else 'frees'} the lock\n"
    for at, (node, hold) in enumerate(OVERLAP)
)
# Each log has a violation, except where `exit_code` says otherwise.
QUICK = ("own fields", "words", "words beside rules")
ROUTES = {
    "own fields": {"log": lines(RECORDS)},
    "records in memory": {"log": RECORDS},
    "plain trace": {"log": lines(NAMED)},
    "names after the first lines": {"log": lines([*CLOCKS, *({**one, "lc": one["ts"]} for one in NAMED)])},
    "words": {"log": PROSE, "words": WORDS},
    "words with a diagram": {"log": PROSE, "words": WORDS, "draw_from": 1},
    "draft": {"log": PROSE.replace("takes", "acquired").replace("frees", "released"), "exit_code": 2},
    "rules": {"log": PROSE, "rules": ONCE},
    "declared events": {"log": PROSE, "rules": DECLARED},
    "words beside rules": {"log": PROSE, "rules": SOME, "words": WORDS},
    "mapping": {
        "log": lines(RECORDS).replace("node", "who"),
        "mapping": "node = who\nlock = lock\nhold = hold\nts = ts",
    },
    "spec": {"log": lines([{"node": "Node[0]", "action": "finish"}] * 2), "spec": SPEC},
}


def verifier(route, tmp_path):
    options = {name: value for name, value in ROUTES[route].items() if name != "exit_code"}
    for name, file in {"log": "app.log", "rules": "rules.dsc", "spec": "spec.dsc"}.items():
        if isinstance(options.get(name), str):
            (tmp_path / file).write_text(options[name], "utf-8")
            options[name] = str(tmp_path / file)
    log = options.pop("log")
    return lambda: dscheck.verify(log, timeout=600, **options)


def stopped_reports(verify, cause, monkeypatch):
    """Yield the report for each block under limits, if that block and all later ones raise `cause`."""
    for first in count():
        entered = count()

        @contextmanager
        def enforced(_limits, first=first, entered=entered):
            if next(entered) >= first:
                raise cause
            yield

        monkeypatch.setattr(VerificationLimits, "enforced", enforced)
        try:
            report = verify()
        except KeyboardInterrupt as escaped:
            pytest.fail(f"{escaped!r} has escaped from block {first}")
        if next(entered) <= first:
            return
        yield report


@pytest.mark.parametrize("cause", [OutOfTime, pytest.param(OutOfMemory, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(
    "route", [pytest.param(name, marks=() if name in QUICK else pytest.mark.second_tier) for name in ROUTES]
)
def test_limit_gives_an_unknown_result_unless_the_verdict_is_known(route, cause, tmp_path, monkeypatch):
    verify = verifier(route, tmp_path)
    complete = ROUTES[route].get("exit_code", 1)
    assert verify().exit_code() == complete
    reports = list(stopped_reports(verify, cause, monkeypatch))
    assert reports[0].exit_code() == 3
    assert "not decided" in render_report(reports[0], "html")
    for report in reports:
        assert report.exit_code() in (3, complete)
        causes = {finding.cause for result in report.traces for finding in result.findings}
        assert report.exit_code() == complete or "unfinished" in causes


@pytest.mark.second_tier
@pytest.mark.parametrize("route", ROUTES)
def test_ctrl_c_is_reported_as_an_interrupt(route, tmp_path, monkeypatch):
    reports = stopped_reports(verifier(route, tmp_path), KeyboardInterrupt, monkeypatch)
    assert {report.exit_code() for report in reports} == {130}


@pytest.mark.parametrize("limit", [{"timeout": 1e-9}, {"max_memory": 1}])
def test_limit_fails_an_assertion_without_ending_the_session(limit, tmp_path):
    log = tmp_path / "app.log"
    log.write_text("a applies 1: x\nb applies 1: x\n", "utf-8")
    with pytest.raises((AssertionError, KeyboardInterrupt)) as raised:
        dscheck.assert_replicated_log(log, words={"{node} applies {index}: {entry}": "apply"}, **limit)
    assert raised.type is AssertionError
