"""Faults are placed among the operations of a `trace`, and a read must follow the last one."""

import json

import pytest

from dscheck.cli.run import parse_verify_options
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.messages import VerifyRequest
from dscheck.run_results.runs import RunOutcome
from tests.support.fixtures.run_files import config_of
from tests.support.fixtures.scripted_runs import ScriptedRun
from tests.support.fixtures.tiered_cases import default, tiered

START = 1_800_000_000 * 10**9
WRITE = [("invoke", "write", 1), ("ok", "write", 1)]
READ = [("invoke", "read", None), ("ok", "read", 1)]
LOST_READ = [("invoke", "read", None), ("info", "read", None)]


def verify(folder, before, after, *, is_dated, origin=START):
    """Verify a history with one fault. A dated one is written only at the end, as by a client that buffers."""
    rows = [{"format": "dscheck-trace/1", "order": "total"}]
    for position, (kind, function, value) in enumerate([*before, *after]):
        time = {"ts": origin + position} if is_dated else {}
        rows.append({"node": "c", "kind": kind, "f": function, "value": value, **time})
    lines = [json.dumps(row) + "\n" for row in rows]
    (folder / "history.jsonl").write_text("".join(lines), "utf-8", newline="\n")
    size = 0 if is_dated and origin == START else len("".join(lines[: 1 + len(before)]))
    config = config_of(folder, verify="--model register", trace="history.jsonl")
    request = VerifyRequest("history.jsonl", fault_times=((START + len(before), size),) * 2)
    return Verifier(parse_verify_options).answer(config, folder, request, None)


@pytest.mark.parametrize("is_dated", [True, False])
@pytest.mark.parametrize(
    ("before", "after", "is_unread"),
    tiered(
        [
            (WRITE + READ, READ, False),
            default(WRITE + READ, WRITE, True),
            default(WRITE + READ[:1], READ[1:], True),
            default(WRITE + READ, LOST_READ, True),
            (WRITE, WRITE, False),
        ]
    ),
    ids=["read", "only written", "invoked before", "no reply", "has no reads"],
)
def test_a_successful_read_must_be_invoked_after_the_last_fault(tmp_path, before, after, is_unread, is_dated):
    verification = verify(tmp_path, before, after, is_dated=is_dated)
    assert (verification.is_unread, verification.fault_lines) == (is_unread, (1 + len(before),))


@pytest.mark.parametrize("origin", [0, 2 * START], ids=["behind", "ahead"])
def test_times_of_another_clock_do_not_place_a_fault(tmp_path, origin):
    verification = verify(tmp_path, WRITE + READ, WRITE, is_dated=True, origin=origin)
    assert (verification.is_unread, verification.fault_lines) == (True, (5,))


TEMPLATES = """
event calls = "calls {f} with {value}" as "kind=invoke f={f} value={value}"
event returns = "{f} returns {value}" as "kind=ok f={f} value={value}"
"""
WORDINGS = {
    "--model register": {"invoke": "kind=invoke f={} value={}", "ok": "kind=ok f={} value={}"},
    "--model register --rules rules.dsc": {"invoke": "calls {} with {}", "ok": "{} returns {}"},
}


@pytest.mark.parametrize("options", WORDINGS, ids=["fields", "templates"])
@pytest.mark.parametrize(("after", "is_unread"), tiered([default(WRITE, True), (READ, False)]))
def test_a_printed_history_needs_a_read_after_the_last_fault_too(tmp_path, options, after, is_unread):
    run = ScriptedRun(tmp_path, TEMPLATES, verify=options, faults={"kinds": ["pause"]})
    for second, (kind, *fields) in enumerate(WRITE + READ + after):
        run.add(f"{second} 1 {WORDINGS[options][kind].format(*fields)}")
    fault_time = run.log.unix_time(run.log.lines()[4].time + 1000)
    verification = run.verify(VerifyRequest(fault_times=((fault_time, 0),) * 2))
    assert (verification.verdict.outcome, verification.is_unread) == (RunOutcome.ACCEPTED, is_unread)


def test_the_order_of_a_trace_is_not_that_of_the_log(tmp_path):
    assert verify(tmp_path, WRITE, READ, is_dated=True).verdict.verify[1:] == ("--model", "register")


def test_the_trace_is_verified_instead_of_the_log(tmp_path):
    stale = [("invoke", "read", None), ("ok", "read", 7)]
    assert verify(tmp_path, WRITE, stale, is_dated=True).verdict.outcome is RunOutcome.FAILED
