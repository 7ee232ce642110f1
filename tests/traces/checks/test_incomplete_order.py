"""An acceptance does not rest on an order, a clock or a copy that reading or a lack of memory has lost."""

import json

import pytest

import dscheck
from dscheck.traces.causality import columns


def event(node, kind="internal", **fields):
    return {"node": node, "kind": kind, **fields}


def write(node, start=None, *inside, end=None):
    return [event(node, "invoke", f="write", value=1, ts=start), *inside, event(node, "ok", f="write", ts=end)]


def message(sender, receiver, msg, sent=None, received=None):
    return [event(sender, "send", msg=msg, ts=sent), event(receiver, "recv", msg=msg, ts=received)]


def verify_files(folder, *files, **options):
    paths = [folder / f"{number}.log" for number in range(len(files))]
    for path, lines in zip(paths, files, strict=True):
        path.write_text("".join(f"{line if isinstance(line, str) else json.dumps(line)}\n" for line in lines))
    return dscheck.verify(paths, merge=True, **options)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "options",
    [
        {"checks": ["could-precede"], "could_precede": ("late", "early")},
        {"checks": ["could-precede"], "could_precede": ("early", "late")},
        {"checks": ["delivery"], "delivery": ["fifo"]},
        {"checks": ["single-leader"]},
    ],
)
def test_overlapping_files_of_a_node_give_no_order(tmp_path, options):
    late = event("c", "recv", msg="m", action="late", role="leader", term=1, ts=35)
    early = event("c", "recv", msg="n", action="early", role="follower", term=2, ts=25)
    sends = [event("s", "send", msg=msg, role="follower", term=1, ts=1) for msg in "mn"]
    report = verify_files(tmp_path, write("c", 10, late, end=40), write("c", 20, early, end=30), sends, **options)
    assert [(finding.outcome, finding.kind) for finding in report.traces[0].answered] == [("unknown", "order")]


def test_a_generated_operation_id_names_no_event():
    events = [*write("a"), write("b")[0]]
    assert dscheck.verify(events, could_precede=("a#1", "b#2"), checks=["could-precede"]).outcome == "unknown"


@pytest.fixture
def _no_memory(monkeypatch):
    monkeypatch.setattr(columns, "_ALWAYS_FITS", 0)
    monkeypatch.setattr(columns, "default_memory_limit", lambda: 0)


@pytest.mark.usefixtures("_no_memory")
def test_versions_need_the_order():
    version = {"key": "x", "vv": {"a": 1}}
    report = dscheck.verify([event("b", f="get", **version), *message("b", "a", "m"), event("a", f="put", **version)])
    assert (report.outcome, report.traces[0].findings[0].kind) == ("unknown", "too large")


CHAIN = [*message("a", "b", "m", sent=100), *message("b", "c", "n", received=0)]
RESENT = [event("a", "send", msg="m"), *message("a", "b", "m")]


@pytest.mark.usefixtures("_no_memory")
@pytest.mark.parametrize(
    ("events", "options", "is_noted"),
    [
        (CHAIN, {"checks": ["causality"], "skew": 0}, True),
        (CHAIN, {"checks": ["delivery"]}, True),
        (RESENT, {"checks": ["delivery"], "delivery": ["duplicates", "fifo"]}, True),
        ([*write("a"), *write("b"), *message("a", "b", "m")], {"could_precede": (":3", ":2")}, True),
        (message("a", "b", "m"), {}, False),
    ],
)
def test_an_acceptance_without_the_order_says_so(events, options, is_noted):
    (result,) = dscheck.verify(events, **options).traces
    assert any(one.kind == "order" for finding in result.findings for one in finding.assumptions) == is_noted


GOVECTOR = ['a {"a":1}', "start", 'b {"a":1, "b":1}', "start"]
ONE_LINE = "(?<host>\\S*) (?<clock>{.*}) (?<event>.*)"


@pytest.mark.parametrize(
    ("lines", "outcome"),
    [
        ([*GOVECTOR, 'c\t{"c":7}', "stop"], "unknown"),
        ([*GOVECTOR, '  c {"c":7}', "stop"], "unknown"),
        ([*GOVECTOR, 'b {"a":7,', "stop"], "unknown"),
        (["start", 'a {"a":1}', "start", 'b {"a":1, "b":1} c {"c":4'], "unknown"),
        ([ONE_LINE, 'c {"c":5}', 'a {"a":1} start'], "unknown"),
        ([*GOVECTOR, 'metrics {"count":7} sent', "b is idle"], "accepted"),
    ],
)
def test_a_skipped_clock_of_a_shiviz_log(tmp_path, lines, outcome):
    assert verify_files(tmp_path, lines).outcome == outcome


def test_an_appended_log_may_lack_any_event(tmp_path):
    report = verify_files(tmp_path, [" ", "=== Execution #1 ===", 'a {"a":2}', "start", 'a {"a":5}', "stop"])
    assert any("any other event" in text for text in report.traces[0].assumptions)


class Shared:
    def __init__(self):
        self.items = []

    def __deepcopy__(self, _):
        return self


def test_a_value_that_is_its_own_copy_is_named():
    recorder, value = dscheck.TraceRecorder(), Shared()
    recorder.call(0, "write", value).ok()
    value.items.append(1)
    recorder.call(0, "read").ok(value)
    assert any("Shared" in text for text in dscheck.verify(recorder).traces[0].assumptions)


@pytest.mark.second_tier
def test_overlapping_files_may_fit_the_clock_bounds(tmp_path):
    assert verify_files(tmp_path, write("c", 10, end=40), write("c", 20, end=30), checks=["clock-bounds"], skew=50).ok
