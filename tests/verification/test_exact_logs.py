"""The rules for locks, leaders and replicas depend on whether a log is exact, and not on the route that reads it."""

import json

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.tiered_cases import only_first

# For each word of a story, dscheck's own fields.
FIELDS = {
    "takes": {"lock": "L", "hold": True},
    "gives": {"lock": "L", "hold": False},
    "reads": {"lock": "L", "hold": True, "mode": "read"},
    "writes": {"lock": "L", "hold": True, "mode": "write"},
    "borrows": {"lock": "L", "hold": True, "permits": 2},
    "leads": {"role": "leader"},
    "follows": {"role": "follower"},
    "wins": {"role": "leader", "compound_term": "2:a"},
    "succeeds": {"role": "leader", "compound_term": "2:b"},
    "asks": {"kind": "send", "msg": "m1"},
    "hears": {"kind": "recv", "msg": "m1"},
    "answers": {"kind": "send", "msg": "m2"},
    "learns": {"kind": "recv", "msg": "m2"},
    "dies": {"action": "crash"},
    "returns": {"action": "recover"},
    **{entry: {"entry": entry} for entry in "xyz"},
}
ROUTES = ("fields", "records", "as", "mapping", "converted")
# A story, and its verdicts by default and as an exact log. `=` repeats the time of the line before.
TIMED = [
    ("a takes, a takes, a gives, a gives, b takes", "accepted", "rejected"),
    ("a takes, a takes, a gives, b takes, b gives, a gives", "rejected", "rejected"),
    ("a takes, a takes, a gives, b takes, b gives, a takes, a gives, a gives", "rejected", "rejected"),
    ("a takes, a takes, a gives, b takes, b gives, a takes, a gives", "accepted", "rejected"),
    ("a takes, a takes, a gives, a gives, b takes, b takes, b gives, a takes", "unknown", "rejected"),
    ("a takes, a takes, a gives, a gives, b takes, b takes, b gives", "accepted", "rejected"),
    ("a takes, a takes, a gives, a gives, b takes, b takes, b gives, b dies, a takes", "accepted", "rejected"),
    ("a takes, a gives, a gives, b takes", "accepted", "rejected"),
    ("a takes, a gives, b takes, a gives, b gives", "unknown", "rejected"),
    ("a takes, a asks, b hears, a gives, b takes", "accepted", "rejected"),
    ("a takes, a asks, a learns, a gives, b takes, b hears, b answers, b gives", "rejected", "rejected"),
    ("a takes, a hears, a gives =, b takes =, b asks =, b gives", "rejected", "rejected"),
    ("a leads, a asks, a learns, a follows, b leads, b hears, b answers, b follows", "rejected", "rejected"),
    ("a reads, b reads, a gives, b gives, a writes", "accepted", "accepted"),
    ("a reads, b writes, a gives, b gives", "rejected", "rejected"),
    ("a writes, b writes, a gives, b gives", "rejected", "rejected"),
    ("a borrows, b borrows, a gives, c borrows", "accepted", "accepted"),
    ("a borrows, b borrows, c borrows, a gives", "rejected", "rejected"),
    ("a wins, b succeeds", "accepted", "accepted"),
    ("a wins, b wins, b follows", "rejected", "rejected"),
    ("a leads, a follows, b leads =", "accepted", "unknown"),
    ("a leads, b leads, a follows =", "unknown", "unknown"),
    ("a x, a y, a z, b x, b returns, b z", "accepted", "rejected"),
    ("a x, a y, a z, b x, b returns, b y, b x", "rejected", "rejected"),
]
UNTIMED = [
    ("a takes, a gives, b takes, b gives, a takes", "accepted", "unknown"),
    ("a takes, b takes, a gives, b gives", "rejected", "unknown"),
    ("a takes, a gives, a takes, a gives, b takes, b gives", "unknown", "unknown"),
    ("b hears, b takes, a takes, a gives, a asks, b gives", "accepted", "accepted"),
    ("a takes, a hears, a gives, b takes, b asks, b gives, a learns", "unknown", "rejected"),
    ("b hears, b takes, a asks, a takes, b gives, a gives", "unknown", "rejected"),
]


def text_of(value):
    return value if isinstance(value, str) else json.dumps(value)


def pairs(fields):
    return " ".join(f"{key}={text_of(value)}" for key, value in fields.items())


def outcome(folder, story, route, *, is_timed, exact):
    steps, second = [], 0
    for step in story.split(", "):
        node, word, *is_tie = step.split()
        second += not is_tie
        steps.append((node, word, {"ts": f"2025-03-14T10:00:{second:02}.125Z"} if is_timed else {}))
    used = {word: FIELDS[word] for _, word, _ in steps}
    keys = {key for fields in used.values() for key in fields}
    check = "replicated-log" if "entry" in keys else "single-leader" if "role" in keys else "mutual-exclusion"
    options = {"checks": check, "exact": exact}
    records = [time | {"node": node} | FIELDS[word] for node, word, time in steps]
    if route == "records":
        return dscheck.verify(records, **options).outcome
    log, lines = folder / "run.log", (pairs(record).replace("compound_term", "term") for record in records)
    if route == "as":
        lines = (" ".join((*time.values(), "INFO", node, word)) for node, word, time in steps)
        options["rules"] = folder / "events.dsc"
        events = (f'event on_{word} = "{{node}} {word}" as "{pairs(fields)}"\n' for word, fields in used.items())
        options["rules"].write_text("".join(events))
    elif route == "mapping":
        lines = (json.dumps(time | {"who": node, "with": FIELDS[word]}) for node, word, time in steps)
        targets = {key: f"other.{key}" if key in ("mode", "permits", "compound_term") else key for key in keys}
        rules = ["node = who", *["ts = ts"] * is_timed, *(f"{to} = with.{key}" for key, to in targets.items())]
        options["mapping"] = folder / "run.map"
        options["mapping"].write_text("\n".join([*rules, *["header.loose = false"] * options.pop("exact")]))
    log.write_text("\n".join(lines) + "\n")
    if route == "converted" and "entry" not in keys:  # Without `--checks`, a line with only `entry` is no event.
        assert run(["convert", str(log), *["--exact"] * options.pop("exact"), "-o", str(folder / "run.jsonl")]) == 0
        log = folder / "run.jsonl"
    return dscheck.verify(log, **options).outcome


@pytest.mark.parametrize("route", only_first(ROUTES))
@pytest.mark.parametrize(("story", "by_default", "if_exact"), TIMED + UNTIMED)
def test_verdict_depends_only_on_exactness(tmp_path, story, by_default, if_exact, route):
    is_timed = (story, by_default, if_exact) in TIMED
    outcomes = [outcome(tmp_path, story, route, is_timed=is_timed, exact=exact) for exact in (False, True)]
    assert outcomes == [by_default, if_exact]


def held(*steps, **fields):
    return [{"ts": at, "node": node, "lock": "L", "hold": hold} | fields for at, (node, hold) in enumerate(steps)]


def test_trace_with_a_header_keeps_its_rules():
    header = {"format": "dscheck-trace/1"}
    again = held(("a", True), ("a", True), ("a", False), ("b", True))
    assert dscheck.verify([header, *again]).outcome == "rejected"
    assert dscheck.verify([header | {"loose": True}, *again]).outcome == "accepted"


@pytest.mark.parametrize("exact", [False, True])
@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"mode": "read"}, {"mode": "read"}, "accepted"),
        ({"mode": "read"}, {"mode": "write"}, "rejected"),
        ({"permits": 2}, {"permits": 2}, "accepted"),
        ({"permits": 1}, {"permits": 1}, "rejected"),
    ],
)
def test_modes_and_permits_count_under_a_header(first, second, expected, exact):
    records = held(("a", True), ("b", True), ("a", False), ("b", False), ("a", True))
    records[0] |= first
    records[1] |= second
    assert dscheck.verify([{"format": "dscheck-trace/1"}, *records], exact=exact).outcome == expected


def test_number_of_permits_that_varies_is_no_capacity():
    records = [one | {"permits": left} for one, left in zip(held(("a", True), ("b", True)), (3, 2), strict=True)]
    assert not dscheck.verify(records).ok


@pytest.mark.parametrize("indent", [None, 1])
def test_mapped_records_without_lines_of_their_own_may_be_those_of_threads(tmp_path, indent):
    records = held(("a", True), ("a", True), ("a", False), ("a", False), ("b", True))
    (log := tmp_path / "run.json").write_text(
        json.dumps([one | {"job": one["ts"] % 2} for one in records], indent=indent)
    )
    (mapping := tmp_path / "run.map").write_text("node = node\nts = ts\nlock = lock\nhold = hold\n")
    assert dscheck.verify(log, mapping=mapping).outcome == "unknown"
    assert dscheck.verify(log, mapping=mapping, assume=["shared-node"]).outcome == "accepted"


@pytest.mark.parametrize("route", only_first(ROUTES))
@pytest.mark.parametrize(
    ("story", "expected"),
    [
        ("a takes, a dies, b takes, b gives, a returns, a takes, a gives", {"accepted"}),
        ("a leads, a dies, b leads", {"accepted"}),
        ("a takes, b takes, a dies, b gives", {"rejected"}),
        ("a takes, a dies, b takes, a gives, b gives", {"rejected", "unknown"}),
        ("a takes, a dies, b takes, a asks, b gives", {"rejected", "unknown"}),
    ],
)
def test_crash_ends_the_holds_of_a_node_that_then_stays_silent(tmp_path, story, expected, route):
    assert outcome(tmp_path, story, route, is_timed=True, exact=False) in expected


@pytest.mark.parametrize("fields", [{"shared": True}, {"mode": "read"}])
def test_readers_alone_test_nothing(fields):
    (result,) = dscheck.verify(held(("a", True), ("b", True), **fields)).traces
    assert [one.check for one in result.findings if one.outcome == "unknown"] == ["mutual-exclusion"]


def test_threads_of_records_are_not_one_holder():
    records = held(("a", True), ("a", True), ("a", False), ("a", False), ("b", True))
    assert dscheck.verify([one | {"job": at % 2} for at, one in enumerate(records)]).outcome == "unknown"
    assert dscheck.verify([one | {"job": 1} for one in records]).outcome == "accepted"


@pytest.mark.parametrize("ends", [("lock=L hold=true", "lock=L hold=false"), ("event=enter_cs", "event=exit_cs")])
def test_lines_of_compose_show_an_overlap_only_if_their_order_is_stated(tmp_path, ends):
    log = tmp_path / "compose.log"
    log.write_text("".join(f"{node}  | {end}\n" for end in ends for node in ("app-1", "app-2")))
    assert [dscheck.verify(log, order=order).outcome for order in (None, "total")] == ["unknown", "rejected"]


def test_stated_order_is_not_replaced_by_that_of_the_lines(tmp_path):
    log = tmp_path / "run.log"
    log.write_text(
        "node=a lock=L hold=true\nnode=a lock=L hold=false\nnode=b lock=L hold=true\nnode=b lock=L hold=false\n" * 2
    )
    assert [dscheck.verify(log, order=order).outcome for order in (None, "per-node")] == ["accepted", "unknown"]
