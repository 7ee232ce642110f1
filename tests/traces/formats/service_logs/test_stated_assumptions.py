"""A guess about a service log either prevents acceptance or appears among the assumptions, which `-q` prints."""

import pytest

import dscheck

SECTIONS = [(1, "a", "true"), (2, "a", "false"), (3, "b", "true"), (4, "b", "false")]
LAYOUTS = {
    "pino": '{{"level":30,"time":174194640{0}000,"pid":{2},"hostname":"{1}","role":"{3}","term":{4},"msg":"changed"}}',
    "syslog": "Mar 14 10:00:0{0} {1} app[{2}]: changed role={3} term={4}",
}


@pytest.fixture
def verified(tmp_path):
    def verify(lines):
        path = tmp_path / "service.log"
        path.write_text("\n".join(lines) + "\n")
        return dscheck.verify(str(path)).traces[0]

    return verify


def assert_assumes(result, words):
    assert result.outcome == "accepted"
    assert words in " ".join(result.assumptions)


@pytest.mark.parametrize("layout", LAYOUTS.values(), ids=LAYOUTS)
def test_processes_of_one_host_are_a_restart_unless_they_alternate_or_lead_one_term(verified, layout):
    def result(*events):
        rows = [("h2", 9, "follower", 1), *(("h1", *event) for event in events)]
        return verified(layout.format(second, *row) for second, row in enumerate(rows))

    assert result((1, "leader", 1), (2, "leader", 1)).outcome == "unknown"
    assert result((1, "leader", 1), (2, "follower", 1), (1, "follower", 1)).outcome == "unknown"
    assert_assumes(result((1, "leader", 1), (2, "leader", 2)), "differ in `pid` (1, 2)")


def test_one_name_in_two_containers_is_a_stated_assumption(verified):
    lines = ["db-1 | node=a role=leader term=1", "db-2 | node=a role=leader term=1", "db-3 | node=c role=follower"]
    assert_assumes(verified(lines), "(db-1, db-2)")


@pytest.mark.parametrize("state", ["State::Leader", "raft::State::Leader", "RAFT_STATE_LEADER", "Some(Leader)"])
def test_second_leader_printed_as_an_enumeration_is_not_accepted(verified, state):
    lines = ["node=a role=leader term=1", "node=c role=follower term=1", f"node=b state={state} term=1"]
    assert verified(f"INFO {line}" for line in lines).outcome != "accepted"


def sections(spelling):
    return [f"{spelling.format(second)} INFO node={node} lock=j hold={hold}" for second, node, hold in SECTIONS]


def test_common_zone_of_the_nodes_of_one_file_is_a_stated_assumption(verified):
    assert_assumes(verified(sections("2025-03-14 10:00:0{}")), "name no time zone")
    assert "zone" not in " ".join(verified(sections("2025-03-14 10:00:0{}Z")).assumptions)


def test_reversal_is_a_stated_assumption(verified):
    assert_assumes(verified(reversed(sections("2025-03-14 10:00:0{}Z"))), "clock was set back")


def test_dates_with_an_open_order_of_day_and_month_are_compared_only_within_a_day(verified):
    lines = sections("03/04/2025 10:00:0{} AM")
    assert verified(lines).outcome == "accepted"
    assert verified([lines[0], lines[1].replace(":02", ":09"), *lines[2:]]).outcome == "rejected"
    result = verified([lines[0], lines[1].replace("03/04", "03/05"), *lines[2:]])
    assert result.outcome == "unknown"
    assert "order of day and month" in " ".join(result.notes)


def test_untried_combinations_of_ties_are_a_stated_assumption(verified):
    events = [(1, "b", "invoke", "read", "null"), (3, "b", "ok", "read", 1), (3, "b", "invoke", "read", "null")]
    events += [(4, "b", "ok", "read", 1), (1, "a", "invoke", "write", 1), (3, "a", "ok", "write", 1)]
    layout = "2025-03-14 10:00:0{}Z INFO node={} kind={} f={} key=x value={}"
    assert_assumes(verified(layout.format(*event) for event in events), "not every combination")


def test_separation_of_files_by_a_long_pause_is_stated(tmp_path):
    for hour, nodes in ((10, "ab"), (11, "cd")):
        roles = zip(nodes, ("leader", "follower"), strict=True)
        lines = [f"2025-03-14 {hour}:00:00Z INFO node={node} role={role} term=1\n" for node, role in roles]
        (tmp_path / f"{nodes}.log").write_text("".join(lines))
    report = dscheck.verify(str(tmp_path))
    assert report.outcome == "accepted"
    assert report.apart


@pytest.mark.parametrize("value", ["cn=a,ou={}", "http://h/?x=1;y={}", '"{{"id": {}}}"', "'it''s {}'"])
def test_values_that_differ_after_a_comma_or_an_unescaped_quote_are_not_equal(verified, value):
    def outcome(read):
        events = [("a", "invoke", "write", value.format(1)), ("a", "ok", "write", value.format(1))]
        events += [("b", "invoke", "read", "null"), ("b", "ok", "read", value.format(read))]
        return verified("INFO node={} kind={} f={} value={} key=x".format(*event) for event in events).outcome

    assert (outcome(1), outcome(2)) == ("accepted", "unknown")
