"""Durations with units work in native headers and in pytest sidecars."""

import json

import pytest

import dscheck
from dscheck.testing.pytest_support.expected_trace import WrongSidecar, expected_of
from dscheck.traces.errors import TraceError
from dscheck.traces.events.durations import in_unit


def write_trace(folder, **header):
    path = folder / "run.trace.jsonl"
    path.write_text(json.dumps({"format": "dscheck-trace/1", **header}) + '\n{"node": "a", "ts": 1}\n')
    return path


def test_header_durations_are_converted_to_the_unit_of_the_trace(tmp_path):
    path = write_trace(tmp_path, clock={"unit": "us", "skew": "50ms"}, delay={"min": 7, "max": "1.5s"}, lease="1min")
    header = dscheck.read_trace(path).header
    assert (header.skew, header.delay_min, header.delay_max) == (50_000, 7, 1_500_000)
    assert header.other["lease"] == 60_000_000


@pytest.mark.parametrize(("skew", "problem"), [("soon", "not a duration"), ("5ns", "finer than")])
def test_invalid_header_durations(tmp_path, skew, problem):
    with pytest.raises(TraceError, match=problem):
        dscheck.read_trace(write_trace(tmp_path, clock={"unit": "us", "skew": skew}))


def test_sidecar_durations(tmp_path):
    path = write_trace(tmp_path)
    sidecar = tmp_path / "run.trace.toml"
    sidecar.write_text('skew = "50ms"')
    assert expected_of(path, path).question.skew == "50ms"
    sidecar.write_text('skew = "soon"')
    with pytest.raises(WrongSidecar, match="not a duration"):
        expected_of(path, path)


@pytest.mark.parametrize("duration", [-1, 1.5, "0.5ns"])
def test_duration_is_not_rounded_or_negative(duration):
    with pytest.raises(ValueError, match=r"not a duration|whole number"):
        in_unit(duration, "ms")
