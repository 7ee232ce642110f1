"""Terms, groups and crashes in the single-leader check."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

import dscheck
from dscheck.traces.checks import single_leader
from dscheck.traces.logs.readers.writers.json_lines import event_record
from dscheck.traces.logs.syntax import bulk_reading
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.tiered_cases import default, one_healthy


def trace_text(lines, **header):
    """Each line of the form `NODE ROLE key=value…` is an event. The role `-` is absent."""
    records = [{"format": "dscheck-trace/1", **header}]
    for line in lines.split(";"):
        node, role, *pairs = line.split()
        fields = {key: int(value) if value.isdecimal() else value for key, value in (pair.split("=") for pair in pairs)}
        records.append({"node": node, "role": None if role == "-" else role, **fields})
    return "".join(f"{json.dumps(record)}\n" for record in records)


@pytest.fixture
def finding(tmp_path):
    def verify(lines, **header):
        path = tmp_path / "run.jsonl"
        path.write_text(trace_text(lines, **header))
        return dscheck.verify(path, checks="single-leader").traces[0].findings[0]

    return verify


TWO_SHARDS = "a leader term=2 {0}=1; b follower term=2 {0}=1; b leader term=2 {0}=2; a follower term=1 {0}=2"
CASES = [
    ("a leader term=5; b follower term=5; a - term=3; a leader", "rejected", "in term 3"),
    ("a - term=5; b - term=5; a - term=3", "rejected", "in term 5 before"),
    ("a - term=1; a leader; b - term=1; b leader", "rejected", "term 1 has two leaders"),
    (
        "a - term=1; a leader; b - term=1; b - term=2; b leader",
        "accepted",
        "last term",
    ),
    ("a - term=1; b - term=2", "unknown", "no `role`"),
    ("a leader term=1; a - term=2; b leader term=2", "unknown", "a is a leader when it enters term 2"),
    ("a - term=1; a leader; a - term=3; b - term=2; b leader; b - term=3", "unknown", "which a also enters"),
    ("a leader term=2 group=; b leader term=2 group=x; c follower group=x", "rejected", "two leaders"),
    ("a leader term=1; a - term=2; a follower; b leader term=2", "accepted", "2 terms"),
    ("a leader term=1; a leader term=2; b leader term=3; a leader term=4", "accepted", "4 terms"),
    ("a leader term=1; b follower term=1", "accepted", "1 term"),
    ("a leader ts=1; a follower ts=2; b leader ts=9", "accepted", "2 leaderships"),
    (TWO_SHARDS.format("group"), "accepted", "in 2 groups"),
    default(TWO_SHARDS.format("shard"), "accepted", "`shard`"),
    *((TWO_SHARDS.format(name), "accepted", f"`{name}`") for name in ("partition", "range", "range_id")),
    (TWO_SHARDS.format("zone"), "rejected", "term"),
    (TWO_SHARDS.format("shard") + "; c leader term=2 shard=2", "rejected", "shard 2: term 2 has two leaders"),
    (TWO_SHARDS.format("group") + "; b - term=1 group=2", "rejected", "group 2: b is in term 1"),
    (TWO_SHARDS.format("group") + "; c leader term=2", "unknown", "without a group"),
    (TWO_SHARDS.format("group") + "; c - term=2; c - term=1", "unknown", "without a group"),
    ("a leader term=2 group=1; b leader term=2", "rejected", "two leaders"),
    ("a leader term=2 group=1; b leader term=2 group=2", "unknown", "cannot show a conflict"),
    ("a leader term=2 range=1-5; b leader term=2 range=6-9; a follower range=6-9", "unknown", "`group = range`"),
    ("a leader term=2 shard=1; b follower shard=1; c leader term=2 shard=2; d follower shard=2", "unknown", "`shard`"),
    ("a leader term=2 group=1; b follower group=1; c leader term=2 group=2; d follower group=2", "accepted", "groups"),
    ("a leader term=2 partition=minority; b leader term=2 partition=majority", "rejected", "two leaders"),
    ("a - term=1; a leader group=x; b - term=1; b leader group=y; b leader group=x", "rejected", "group x: term 1"),
    ("a leader ts=1 group=x; b leader ts=2 group=y; b leader ts=3 group=x", "rejected", "group x"),
    ("a leader ts=1 group=x; a follower ts=2; b leader ts=5 group=x; b leader ts=5 group=y", "rejected", "group x"),
    ("a leader ts=1 group=x; a resigned ts=2; b leader ts=5 group=x; b leader ts=5 group=y", "accepted", "2 groups"),
]


@pytest.mark.parametrize(("lines", "outcome", "words"), one_healthy(CASES, column=1))
def test_terms_and_groups_give_the_expected_result(finding, lines, outcome, words):
    result = finding(lines)
    assert (result.outcome, words in result.reason) == (outcome, True), result.reason


@pytest.mark.parametrize(
    ("lines", "outcome"),
    [
        ("a leader ts=1; a leader ts=2; b leader ts=5; b leader ts=6", "accepted"),
        ("a leader ts=1; a leader ts=2; b leader ts=5", "unknown"),
        ("a leader ts=1; a leader ts=2; b leader ts=5; b leader ts=6; a follower ts=9", "accepted"),
        ("a leader ts=1; a resigned ts=2; b leader ts=5; a - ts=9", "accepted"),
        ("a leader ts=1; b leader ts=5; b leader ts=6; a leader ts=9", "rejected"),
        ("a leader ts=1; b leader ts=5; a leader ts=9", "rejected"),
        ("a leader ts=1; b leader ts=5; a resigned ts=9", "rejected"),
        ("a leader ts=1; b leader ts=5; a - ts=9", "rejected"),
        ("a leader ts=1; b leader ts=5", "unknown"),
        ("a leader ts=1; b leader ts=5; a follower ts=9", "unknown"),
        ("a leader ts=1; b - ts=5", "unknown"),
        ("a - ts=1; b leader ts=5; b leader ts=6; a resigned ts=9", "unknown"),
    ],
)
def test_a_crash_is_assumed_only_when_a_repeated_role_stops(finding, lines, outcome):
    result = finding(lines, crashes=True)
    assert result.outcome == outcome, result.reason
    assert ("by_crashes" in result.data) == (outcome == "accepted")


def test_a_silent_leader_keeps_its_role_unless_crashes_are_declared(finding):
    assert finding("a leader ts=1; a leader ts=2; b leader ts=5").outcome == "rejected"


def test_alias_may_denote_a_resignation(finding):
    lines = "a leader ts=1; b leader ts=5; a demoted ts=9"
    assert finding(lines, crashes=True, words={"demoted": "resigned"}).outcome == "rejected"


@pytest.mark.parametrize(("more", "outcome"), [("", "unknown"), ("; c leader term=1", "rejected")])
def test_with_gaps_only_a_recorded_term_proves_two_leaders(finding, more, outcome):
    assert finding(f"a follower term=1; a leader; b leader term=1{more}", gaps=True).outcome == outcome


def test_groups_are_equal_whether_or_not_they_are_quoted():
    text = '{"node":"a","role":"leader","term":1,"group":7}\n{"node":"b","role":"leader","term":1,"group":"7"}\n'
    assert single_leader.check(one(text)).outcome == "rejected"


@pytest.mark.parametrize(("term", "is_assumed"), [(2, True), (3, False)])
def test_an_acceptance_that_needs_the_groups_is_listed_as_an_assumption(tmp_path, term, is_assumed):
    path = tmp_path / "run.jsonl"
    path.write_text(trace_text(f"a leader term=2 group=east; b leader term={term} group=west; c follower group=west"))
    (trace,) = dscheck.verify(path).traces
    assert trace.outcome == "accepted"
    assert bool(trace.assumptions) == is_assumed


@pytest.mark.parametrize("groups", [(["a"], ["b", "c"], ["b", "c"]), (False, True, True)])
def test_a_list_of_members_or_a_flag_does_not_identify_an_election(groups):
    rows = zip("abc", ("leader", "leader", "follower"), groups, strict=True)
    text = "".join(json.dumps({"node": n, "role": role, "term": 1, "group": group}) + "\n" for n, role, group in rows)
    assert single_leader.check(one(text)).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("group", ["x", 7, 1.5, True, None, ["a"], {"id": 1}])
def test_a_group_is_also_among_the_other_fields_and_is_written_once(group):
    (event,) = one(json.dumps({"node": "a", "group": group}) + "\n").events
    assert event.other == {"group": group}
    record = event_record(event)
    assert group is None or "other" not in record
    assert one(json.dumps(record) + "\n").events[0].other == event.other


@pytest.mark.parametrize(
    ("text", "name", "group"),
    [("node,role,group\na,leader,7\n", "t.csv", "7"), ("node=a role=leader group=7\n", "t.log", 7)],
)
def test_a_group_in_text_has_the_type_of_any_other_field(tmp_path, text, name, group):
    (tmp_path / name).write_text(text)
    assert dscheck.read_trace(tmp_path / name).events[0].other == {"group": group}


@pytest.mark.second_tier
def test_group_is_not_an_unread_field_when_a_trace_is_read_in_bulk(tmp_path, monkeypatch):
    monkeypatch.setattr(bulk_reading, "BULK_FROM", 300)
    (tmp_path / "run.jsonl").write_text(trace_text("c follower term=1 group=1;" * 900 + TWO_SHARDS.format("group")))
    report = dscheck.verify(tmp_path / "run.jsonl")
    assert (report.outcome, report.traces[0].notes) == ("accepted", ())


@pytest.mark.second_tier
def test_another_spelling_of_group_does_not_prevent_acceptance(tmp_path):
    (tmp_path / "run.jsonl").write_text(trace_text("a leader term=1 Group=x; b leader term=2 Group=y"))
    assert dscheck.verify(tmp_path / "run.jsonl").ok


@given(
    st.lists(
        st.tuples(
            st.sampled_from("abc"),
            st.sampled_from(["leader", "follower", "-"]),
            st.integers(1, 3),
            st.sampled_from("xy"),
        ),
        min_size=1,
        max_size=6,
    )
)
def test_rejections_agree_with_a_comparison_of_all_pairs(events):
    def conflict(first, second):
        (node, role, term, group), (other_node, other_role, other_term, other_group) = first, second
        two_leaders = role == other_role == "leader" and term == other_term
        return group == other_group and (other_term < term if node == other_node else two_leaders)

    expected = any(conflict(event, later) for at, event in enumerate(events) for later in events[at + 1 :])
    lines = ";".join(f"{node} {role} term={term} group={group}" for node, role, term, group in events)
    assert (single_leader.check(one(trace_text(lines))).outcome == "rejected") == expected


@pytest.mark.parametrize(
    ("role", "second_term", "words", "expected"),
    [
        ("boss", "2:a", {"boss": "leader"}, "two leaders of a term"),
        ("boss", "3:b", {"boss": "leader"}, ""),
        ("boss", "2:a", {}, "no leader"),
        ("LEADER_ELECTION", "2:a", {}, "unclear role"),
    ],
)
def test_roles_beside_compound_terms_are_recognised_like_any_others(tmp_path, role, second_term, words, expected):
    log, rules = tmp_path / "run.log", tmp_path / "roles.dsr"
    log.write_text(f"a is {role} in 2:a\nb is {role} in {second_term}\nc is follower in 2:a\n", "utf-8")
    rules.write_text('event role = "{node} is {r} in {t}" as "role={r} term={t}"\n', "utf-8")
    (result,) = dscheck.verify(log, rules=rules, words=words).traces
    (finding,) = result.answered
    assert (finding.check, finding.kind) == ("single-leader", expected)
