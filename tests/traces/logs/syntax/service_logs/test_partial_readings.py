"""Names, zones, observations and encodings are read whole, or the result says how they were read."""

import json
import sys

import pytest

import dscheck

SPEC = """protocol Counter
process Node[2]:
    var count: 0..5 = 0
    action inc when count < 5:
        count += 1
"""


@pytest.fixture
def verified(tmp_path):
    def verify(content, **options):
        path = tmp_path / "app.log"
        path.write_bytes(content if isinstance(content, bytes) else "".join(f"{line}\n" for line in content).encode())
        return dscheck.verify(path, **options)

    return verify


def sections(form, *times):
    steps = (("a", "true"), ("a", "false"), ("b", "true"), ("b", "false"))
    return [f"{form.format(*time)} node={n} lock=j hold={hold}" for time, (n, hold) in zip(times, steps, strict=True)]


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["03/14/2025 {} tz={}", "03/04/2025 {} tz={}", "Fri Mar 14 {} 2025 tz={}"])
def test_a_field_gives_the_zone_of_any_date(verified, form):
    times = (("10:00:01", "UTC"), ("10:00:05", "UTC"), ("12:00:02", "EET"), ("12:00:03", "EET"))
    assert verified(sections(form, *times)).outcome == "rejected"


@pytest.mark.second_tier
def test_moscow_had_another_offset_in_2013(verified):
    times = (("10:00:01", "UTC"), ("10:00:05", "UTC"), ("14:00:02", "MSK"), ("14:00:03", "MSK"))
    assert verified(sections("2013-03-14 {} {}", *times)).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "line",
    [
        "node=network observes=true vars.Node[0].count={}",
        "node=a observes=true count={}",
        '{{"msg": "a b", "node": "a", "observes": true, "count": {}}}',
    ],
)
@pytest.mark.parametrize("count", [1, 4])
def test_an_observation_is_compared(verified, tmp_path, line, count):
    (spec := tmp_path / "counter.dsc").write_text(SPEC)
    result = verified(["node=a action=inc", line.format(count)], spec=spec).traces[0]
    assert (result.outcome == "accepted") == (count == 1)
    assert not result.skipped


def test_an_object_called_other_replaces_no_field(verified, tmp_path):
    (spec := tmp_path / "counter.dsc").write_text(SPEC)
    record = {"msg": "a b", "node": "a", "action": "inc", "count": 2, "other": {"count": 1}}
    assert verified([json.dumps(record)], spec=spec).outcome != "accepted"


@pytest.mark.parametrize(
    "rest",
    [b"n2 | state=leader term=1 \n", b"n1 | lc=1\n", "\ufeffn2 | state=leader term=1\n".encode("utf-16-be")],
)
def test_a_second_encoding_is_a_damaged_line(verified, rest):
    start = "\ufeffn1 | state=leader term=1 lc=2\nn2 | state=follower term=1 lc=1\n".encode("utf-16-le")
    assert verified(start + rest).outcome == "unknown"


def test_closed_standard_input_is_an_error_of_the_input(monkeypatch):
    monkeypatch.setattr(sys, "stdin", None)
    assert dscheck.verify("-").errors[0].message == "cannot be read: standard input is closed"
