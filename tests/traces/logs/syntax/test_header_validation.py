"""No setting of a header or a call is ignored without notice."""

import json
from dataclasses import replace

import pytest

import dscheck
from dscheck.traces.checks.definition import WrongQuestion

EVENTS = [{"node": "a", "kind": "send", "msg": "m"}, {"node": "b", "kind": "recv", "msg": "m"}]


@pytest.fixture
def written(tmp_path):
    def write(header):
        path = tmp_path / "run.jsonl"
        path.write_text("".join(json.dumps(line) + "\n" for line in [{"format": "dscheck-trace/1", **header}, *EVENTS]))
        return path

    return write


@pytest.mark.parametrize(
    ("header", "suggestion"),
    [
        ({"delivery": ["FIFO"]}, "did you mean `fifo`?"),
        ({"delivery": ["fifo", "exactly once"]}, "choose from fifo, causal"),
        ({"model": "registr"}, "did you mean `register`?"),
        ({"expect": "reject"}, "did you mean `rejected`?"),
        ({"by": "mutual_exclusion"}, "did you mean `mutual-exclusion`?"),
    ],
)
def test_unknown_header_value_is_an_error_with_a_suggestion(header, suggestion, written):
    report = dscheck.verify(written(header))
    assert report.exit_code() == 2
    assert report.errors[0].line == 1
    assert suggestion in report.errors[0].help


def test_header_of_a_trace_in_memory_is_validated(written):
    trace = dscheck.read_trace(written({}))
    for change in ({"order": "Total"}, {"other": {"lease": "long"}}, {"other": {"delivery": "fifo"}}):
        assert dscheck.verify(replace(trace, header=replace(trace.header, **change))).exit_code() == 2


@pytest.mark.parametrize(
    ("header", "suggestion"),
    [
        ({"delivry": ["fifo"]}, "did you mean `delivery`?"),
        ({"Delivery": ["fifo"]}, "did you mean `delivery`?"),
        ({"skew": 5}, "did you mean `skew` in `clock`?"),
        ({"clock": {"skw": 5}}, "did you mean `skew` in `clock`?"),
        ({"delay": {"longest": 5}}, "`delay` has min, max."),
        ({"isolation": "serializable"}, "the option --isolation"),
    ],
)
def test_near_miss_of_a_header_key_makes_the_result_unknown(header, suggestion, written):
    report = dscheck.verify(written(header), checks="delivery")
    assert report.outcome == "unknown"
    assert suggestion in report.traces[0].findings[-1].reason


def test_unrelated_header_key_is_ignored(written):
    assert dscheck.verify(written({"host": "x", "commit": "abc", "seed": 1})).ok


def test_unknown_order_argument_is_an_error_with_a_suggestion():
    with pytest.raises(WrongQuestion, match="`totl` is not an order") as raised:
        dscheck.verify(EVENTS, order="totl")
    assert "`total`" in raised.value.help


def test_drift_argument_must_be_below_a_million():
    with pytest.raises(WrongQuestion, match="drift"):
        dscheck.verify(EVENTS, drift_ppm=-1)
