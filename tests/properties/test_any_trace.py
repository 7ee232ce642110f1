"""Every readable trace gets a result for each check, which can be serialized and printed."""

import io
import json
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from dscheck.report.serialization.reports import report_as_json
from dscheck.report.text.columns import WIDTH, display_width
from dscheck.report.text.status import TextOptions
from dscheck.report.text.traces_as_text import traces_as_text
from dscheck.traces.checks import NAMES
from dscheck.traces.errors import TraceError
from dscheck.traces.histories.models.catalogue import MODELS
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.readers.writers.json_lines import write
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.options import DELIVERY_WORDS, VerifyOptions
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.schemas import validate

pytestmark = pytest.mark.second_tier

SCHEMA = json.loads((Path(__file__).parents[2] / "docs" / "verify-report.schema.json").read_text("utf-8"))
NODES = st.sampled_from(["a", "b", "Client[0]", "é\x07"])
SMALL = st.integers(0, 3)
NUMBERS = st.one_of(SMALL, st.integers(-(2**63) + 1, 2**63 - 1))
CLOCKS = st.dictionaries(NODES, st.one_of(SMALL, st.integers(0, 2**63 - 1)), max_size=3)
VALUES = st.recursive(
    st.one_of(st.none(), st.booleans(), SMALL, st.sampled_from(["x", "nil", "☃"])),
    lambda inner: st.one_of(st.lists(inner, max_size=3), st.dictionaries(st.sampled_from("xyz"), inner, max_size=2)),
    max_leaves=4,
)
FUNCTIONS = st.sampled_from(
    ["read", "write", "cas", "append", "get", "put", "acquire", "release", "enqueue", "dequeue", "add", "push", "pop",
     "txn", "inc", "contains", "remove", "swim"]
)  # fmt: skip
KINDS = st.sampled_from(["internal", "send", "recv", "invoke", "ok", "fail", "info"])
EVENTS = st.fixed_dictionaries(
    {"node": NODES},
    optional={
        "kind": KINDS,
        "seq": st.integers(1, 4),
        "msg": st.sampled_from(["m1", "m2", "m3"]),
        "peer": NODES,
        "f": FUNCTIONS,
        "key": VALUES,
        "value": VALUES,
        "action": st.sampled_from(["go", "stop\n now"]),
        "vars": st.dictionaries(st.sampled_from("xyz"), VALUES, max_size=2),
        "ts": NUMBERS,
        "ts_err": SMALL,
        "lc": SMALL,
        "vc": CLOCKS,
        "hlc": st.tuples(SMALL, SMALL).map(list),
        "vv": CLOCKS,
        "lock": st.sampled_from("LM"),
        "hold": st.booleans(),
        "term": NUMBERS,
        "role": st.sampled_from(["leader", "follower"]),
    },
)
HEADERS = st.fixed_dictionaries(
    {"format": st.just("dscheck-trace/1")},
    optional={
        "order": st.sampled_from(["total", "causal", "per-node"]),
        "gaps": st.booleans(),
        "clock": st.fixed_dictionaries(
            {}, optional={"skew": SMALL, "drift_ppm": st.sampled_from([0, 10, 10**6, 10**9])}
        ),
        "delay": st.fixed_dictionaries({}, optional={"min": SMALL, "max": SMALL}),
        "init": st.fixed_dictionaries({}, optional={"value": VALUES, "x": VALUES}),
        "delivery": st.one_of(st.lists(st.sampled_from(DELIVERY_WORDS), max_size=2), VALUES),
        "model": st.one_of(st.sampled_from(MODELS), VALUES),
        "spec": st.just("no/such.dsc"),
    },
)
QUESTIONS = st.builds(
    VerifyOptions,
    checks=st.one_of(st.just(()), st.just(tuple(name for name in NAMES if name != "conformance"))),
    model=st.one_of(st.none(), st.sampled_from(MODELS)),
    lease=st.one_of(st.none(), SMALL),
    skew=st.one_of(st.none(), SMALL),
    timeout=st.just(5.0),
)


@settings(max_examples=80, deadline=None)
@given(HEADERS, st.lists(EVENTS, max_size=14), QUESTIONS)
def test_any_trace_gets_a_verdict(header, events, options):
    text = "".join(json.dumps(record) + "\n" for record in [header, *events])
    try:
        traces = read_source(source_of(text, "run.jsonl"))
    except TraceError:
        return
    report = verify(traces, options)
    for trace in report.traces:
        named = [finding.check for finding in trace.findings]
        assert len(set(named)) == len(named)
        assert set(named) >= set(options.checks)
        for finding in trace.findings:
            assert finding.reason
            assert finding.outcome != "rejected" or finding.events or finding.core
    data = json.loads(report_as_json(report))
    validate(data, SCHEMA)
    for everything in (False, True):
        output = traces_as_text(report, TextOptions(full_runs=everything))
        for line in output.splitlines():
            assert line.isprintable()
            assert line == line.rstrip()
            assert display_width(line) <= WIDTH, line


@settings(max_examples=60, deadline=None)
@given(HEADERS, st.lists(EVENTS, max_size=10))
def test_a_written_trace_gets_the_same_verdicts(header, events):
    text = "".join(json.dumps(record) + "\n" for record in [header, *events])
    try:
        traces = read_source(source_of(text, "run.jsonl"))
    except TraceError:
        return
    again = read_source(source_of("".join(write(traces)), "run.jsonl"))

    def verdicts(report):
        return [replace(finding, seconds=0.0, data={}) for trace in report.traces for finding in trace.findings]

    with redirect_stdout(io.StringIO()) as printed:
        assert verdicts(verify(traces, VerifyOptions())) == verdicts(verify(again, VerifyOptions()))
    assert not printed.getvalue()
