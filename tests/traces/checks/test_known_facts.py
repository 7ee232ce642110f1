"""Event order is assumed only with justification, and options and header fields have the same effect."""

import json
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.finding import TraceOutcome
from tests.support.fixtures.tiered_cases import one_healthy

ACCEPTED, REJECTED, UNKNOWN, NOT_ASKED = TraceOutcome
MAPPING = "node = node\nts = ts\nlock = lock\nhold = hold\nmsg = msg\nkind = kind\nrole = role\n"
HANDED_OVER = [("a", 1000, True), ("a", 2000, False), ("b", 2100, True), ("b", 3000, False)]
CRASHED = [("a", 1000, True), ("b", 5000, True), ("b", 6000, False)]
RENEWED = [("a", 1000, True), ("a", 3000, True), ("b", 7000, True)]


def lock_events(rows):
    return [{"node": node, "ts": ts, "lock": "L", "hold": hold} for node, ts, hold in rows]


def outcomes(report):
    (trace,) = report.traces
    return {finding.check: finding.outcome for finding in trace.findings if finding.outcome is not NOT_ASKED}


def outcomes_by_source(tmp_path, events, facts):
    """Return the outcomes with the facts given by the header, the options, a mapping file and a sorting one."""
    lines = "".join(json.dumps(event) + "\n" for event in events)
    clock = {name: facts[name] for name in ("skew", "drift_ppm") if name in facts}
    delay = {name[6:]: facts[name] for name in facts if name.startswith("delay_")}
    header = {name: facts[name] for name in ("lease", "delivery", "order") if name in facts}
    header_line = json.dumps({"format": "dscheck-trace/1", "clock": clock, "delay": delay, **header})
    plain, headed = tmp_path / "plain.jsonl", tmp_path / "headed.jsonl"
    plain.write_text(lines)
    headed.write_text(f"{header_line}\n{lines}")
    mapped = MAPPING + "".join(
        f"header.{name} = {','.join(value) if isinstance(value, list) else value}\n" for name, value in facts.items()
    )
    return {
        "header": outcomes(dscheck.verify(headed)),
        "options": outcomes(dscheck.verify(plain, **facts)),
        "mapping": outcomes(dscheck.verify(plain, format="ndjson", mapping=mapped)),
        "both": outcomes(dscheck.verify(plain, format="ndjson", mapping=MAPPING, **facts)),
    }


MESSAGE = [{"node": "a", "kind": "send", "msg": 1, "ts": 100}, {"node": "b", "kind": "recv", "msg": 1, "ts": 90}]
OVERTAKING = [{"node": "a", "kind": "send", "msg": m} for m in (1, 2)]
OVERTAKING += [{"node": "b", "kind": "recv", "msg": m} for m in (2, 1)]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("events", "facts", "check", "outcome"),
    [
        (lock_events(HANDED_OVER), {"skew": 500}, "mutual-exclusion", UNKNOWN),
        (lock_events(HANDED_OVER), {"skew": 10}, "mutual-exclusion", ACCEPTED),
        (lock_events(HANDED_OVER), {"skew": 500, "lease": 5000}, "mutual-exclusion", REJECTED),
        (lock_events(HANDED_OVER), {"skew": 500, "lease": 5000}, "clock-bounds", REJECTED),
        (lock_events(CRASHED), {"skew": 10}, "mutual-exclusion", REJECTED),
        (lock_events(CRASHED), {"skew": 10, "lease": 3000}, "mutual-exclusion", ACCEPTED),
        (lock_events(CRASHED), {"skew": 10, "lease": 3000}, "clock-bounds", ACCEPTED),
        (lock_events(CRASHED), {"lease": 3000}, "mutual-exclusion", ACCEPTED),
        (lock_events(CRASHED), {"drift_ppm": 100, "lease": 3000}, "mutual-exclusion", REJECTED),
        (lock_events(RENEWED), {"skew": 10, "lease": 3000}, "mutual-exclusion", ACCEPTED),
        (lock_events(RENEWED), {"skew": 10, "lease": 4500}, "mutual-exclusion", REJECTED),
        (MESSAGE, {"skew": 4}, "clock-bounds", REJECTED),
        (MESSAGE, {"skew": 5}, "clock-bounds", ACCEPTED),
        (MESSAGE, {"skew": 5, "delay_min": 1}, "clock-bounds", REJECTED),
        ([MESSAGE[0], {**MESSAGE[1], "ts": 900}], {"skew": 5, "delay_max": 700}, "clock-bounds", REJECTED),
        (OVERTAKING, {}, "delivery", ACCEPTED),
        (OVERTAKING, {"delivery": ["fifo"]}, "delivery", REJECTED),
        (OVERTAKING[::-1], {}, "causality", ACCEPTED),
        (OVERTAKING[::-1], {"order": "causal"}, "causality", REJECTED),
    ],
)
def test_option_and_header_field_have_the_same_effect(events, facts, check, outcome, tmp_path):
    found = outcomes_by_source(tmp_path, events, facts)
    assert {way: outcomes.get(check) for way, outcomes in found.items()} == dict.fromkeys(found, outcome)


@pytest.mark.second_tier
@pytest.mark.parametrize(("skew", "outcome"), [(None, ACCEPTED), (40, ACCEPTED), (51, UNKNOWN), (500, UNKNOWN)])
@pytest.mark.parametrize("sorts", ["sort = time\n", "header.sort = time\n", ""])
def test_log_sorted_by_time_is_totally_ordered_only_if_its_clocks_allow(skew, outcome, sorts, tmp_path):
    path = tmp_path / "x.jsonl"
    path.write_text("".join(json.dumps(event) + "\n" for event in lock_events(HANDED_OVER)))
    report = dscheck.verify(path, format="ndjson", mapping=MAPPING + sorts, skew=skew)
    assert outcomes(report)["mutual-exclusion"] is outcome


# --- the newest line first -------------------------------------------------------------------------

LOCK = "node,lock,hold,ts\na,L,true,1\na,L,false,2\nb,L,true,3\nb,L,false,4\n"
HISTORY = "node,kind,f,value,ts\na,invoke,write,1,1\na,ok,write,1,2\nb,invoke,read,,3\nb,ok,read,{},4\n"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "check", "outcome"),
    [
        (LOCK, "mutual-exclusion", ACCEPTED),
        (LOCK.replace("b,L,true,3", "b,L,true,1"), "mutual-exclusion", REJECTED),
        (HISTORY.format(1), "linearizability", ACCEPTED),
        (HISTORY.format(7), "linearizability", REJECTED),
    ],
)
def test_newest_first_log_equals_its_reversal(text, check, outcome, tmp_path):
    first, *rows = text.splitlines()
    if outcome is REJECTED and check == "mutual-exclusion":
        rows = sorted(rows, key=lambda row: int(row.rsplit(",", 1)[1]))
    (tmp_path / "oldest.csv").write_text("\n".join([first, *rows]))
    (tmp_path / "newest.csv").write_text("\n".join([first, *rows[::-1]]))
    oldest, newest = (dscheck.verify(tmp_path / f"{name}.csv") for name in ("oldest", "newest"))
    assert outcomes(oldest)[check] is outcomes(newest)[check] is outcome
    assert "newest line is first" in " ".join(newest.traces[0].notes)
    records = [dict(zip(first.split(","), row.split(","), strict=True)) for row in rows]
    for record in records:
        for name in {"ts", "hold", "value"} & record.keys():
            record[name] = json.loads(record[name] or "null")
    native = tmp_path / "newest.jsonl"
    native.write_text("".join(json.dumps(entry) + "\n" for entry in records[::-1]))
    assert outcomes(dscheck.verify(native))[check] is outcome


@pytest.mark.second_tier
def test_concatenated_logs_may_each_be_newest_first(tmp_path):
    (tmp_path / "t.csv").write_text("node,lock,hold,ts\na,L,false,2\na,L,true,1\nb,L,false,4\nb,L,true,3\n")
    assert dscheck.verify(tmp_path / "t.csv").ok


def test_clock_that_runs_backwards_is_reported(tmp_path):
    (tmp_path / "t.csv").write_text("node,lock,hold,ts\na,L,true,1\na,L,false,2\nb,L,true,9\nb,L,false,4\n")
    (note,) = dscheck.verify(tmp_path / "t.csv").traces[0].notes
    assert note.startswith("The times of b run backwards: 4 (")


def test_numbered_or_partly_ascending_log_is_not_reversed(tmp_path):
    path = Path(tmp_path / "t.jsonl")
    for lines in (['{"node":"a","seq":1,"ts":9}', '{"node":"a","seq":2,"ts":3}'],
                  ['{"node":"a","ts":9}', '{"node":"a","ts":3}', '{"node":"a","ts":4}'],
                  ['{"node":"a","ts":9}', '{"node":"b","ts":3}']):  # fmt: skip
        path.write_text("\n".join(lines))
        assert [event.place.line for event in dscheck.read_trace(path).events] == list(range(1, len(lines) + 1))


# --- histories ---------------------------------------------------------------------------------------


def history(*rows):
    """Lines of `(process, begins, ends, function, argument, result)`, those of each process together."""
    lines = []
    for node, begins, ends, function, argument, result in rows:
        lines.append({"node": node, "kind": "invoke", "f": function, "value": argument, "ts": begins})
        lines.append({"node": node, "kind": "ok", "f": function, "value": result, "ts": ends})
    return [json.dumps(line) for line in lines]


WRITE, TWICE = ("w", 100, 110, "write", 1, None), ("w", 300, 310, "write", 2, None)


@pytest.mark.parametrize(
    ("rows", "facts", "outcome"),
    one_healthy(
        [
            ([WRITE, TWICE, ("r", 200, 210, "read", None, 1)], {}, ACCEPTED),
            ([("r", 200, 210, "read", None, 1), WRITE, TWICE], {}, ACCEPTED),
            ([("r", 200, 210, "read", None, 2), WRITE, TWICE], {}, REJECTED),
            ([("r", 200, 210, "read", None, 2), WRITE, TWICE], {"skew": 10}, REJECTED),
            ([("r", 200, 210, "read", None, 2), WRITE, TWICE], {"skew": 80}, UNKNOWN),
            ([("r", 200, 210, "read", None, 7), WRITE, TWICE], {"skew": 80, "initial": None}, REJECTED),
            (
                [("r", 110, 120, "read", None, None), WRITE],
                {"assume": "only-null-reads"},
                ACCEPTED,
            ),  # at the same time: nothing says which came first
            (
                [WRITE, ("r", 110, 120, "read", None, None), ("w", 90, 95, "read", None, None)],
                {},
                REJECTED,
            ),  # times of one process run backwards
        ]
    ),
)
def test_client_logs_are_merged_by_timestamp(rows, facts, outcome, tmp_path):
    path = tmp_path / "h.jsonl"
    path.write_text("\n".join(history(*rows)))
    assert outcomes(dscheck.verify(path, **facts))["linearizability"] is outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "times", "expected"),
    [({}, {}, True), ({"order": "total"}, {}, False), ({}, {"ts": 1}, False), ({"order": "per-node"}, {}, True)],
)
def test_reliance_on_line_order_is_noted(header, times, expected, tmp_path):
    lines = [{"format": "dscheck-trace/1", **header}]
    lines += [{"node": node, "kind": kind, "f": "read", **times} for node in "ab" for kind in ("invoke", "ok")]
    (tmp_path / "history.jsonl").write_text("\n".join(map(json.dumps, lines)))
    (trace,) = dscheck.verify(tmp_path / "history.jsonl").traces
    assert any(note.startswith("The operations lack timestamps") for note in trace.notes) == expected


@pytest.mark.parametrize(("lease", "outcome"), [(None, REJECTED), (1000, UNKNOWN)])
def test_lock_in_a_history_is_free_after_its_lease_expires(lease, outcome, tmp_path):
    rows = [("a", "invoke", 0), ("a", "ok", 1), ("b", "invoke", 1500), ("b", "ok", 1501)]
    lines = [json.dumps({"node": node, "kind": kind, "f": "acquire", "ts": ts}) for node, kind, ts in rows]
    (tmp_path / "history.jsonl").write_text("\n".join(lines))
    assert outcomes(dscheck.verify(tmp_path / "history.jsonl", lease=lease))["linearizability"] is outcome
