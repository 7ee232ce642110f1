"""A mapping reads the whole date of a line, and accounts for the lines that are no events."""

import pytest

from tests.support.fixtures.log_files import as_files, verify
from tests.support.fixtures.log_reading import one, refused
from tests.support.fixtures.system_logs import renewals

LEADS = {
    "patroni": " INFO: no action. I am ({}), the leader with the lock",
    "k8s": "\tINFO\tsuccessfully renewed lease n/x",
}


def dated(system, **dates):
    return as_files({node: [date + LEADS[system].format(node) for date in own] for node, own in dates.items()})


@pytest.mark.second_tier
@pytest.mark.parametrize("system", LEADS)
@pytest.mark.parametrize(
    ("a", "b"),
    [
        (("11:00:00 AM", "11:30:00 PM"), ("11:35:00 AM", "11:50:00 AM")),
        (("11:00:00+00", "11:30:00+00"), ("12:10:00+01", "12:20:00+01")),
        (("11:00:00 UTC", "11:30:00 UTC"), ("12:10:00 GMT+1", "12:20:00 GMT+1")),
        (("11:00:00 UTC", "11:30:00 UTC"), ("12:10:00 Europe/Berlin", "12:20:00 Europe/Berlin")),
    ],
)
def test_the_end_of_a_date_is_read(system, a, b, tmp_path):
    files = dated(system, a=[f"2025-03-14 {time}" for time in a], b=[f"2025-03-14 {time}" for time in b])
    assert verify(files, tmp_path, time_zone="UTC", year=2025).outcome == "rejected"


@pytest.mark.second_tier
def test_the_year_of_a_kubernetes_date_is_read_if_a_year_is_given(tmp_path):
    a, b = ["2024-03-14T10:00:00Z", "2025-03-14T10:05:00Z"], ["2024-03-14T10:06:00Z", "2024-03-14T10:07:00Z"]
    assert verify(dated("k8s", a=a, b=b), tmp_path, year=2025).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "line",
    [
        "INFO[2025-03-14T10:05:00Z] Working",
        "[WARN] 2025-03-14T10:05:00Z Working",
        '{"L":"INFO","T":"2025-03-14T10:05:00Z","M":"Working"}',
        "t=2025-03-14T10:05:00+0000 lvl=info msg=Working",
        '{"ts":1741946700000000000,"msg":"Working"}',
        "2025-03-14T10:05:00.000000000Z a_1 became leader",
    ],
)
def test_a_kubernetes_leader_is_alive_in_further_layouts(line, tmp_path):
    files = as_files({"a": [*renewals(0, 1), line], "b": renewals(3, 6)})
    assert verify(files, tmp_path, year=2025, time_zone="UTC").outcome == "rejected"


@pytest.mark.second_tier
def test_an_acceptance_says_that_no_term_was_found(tmp_path):
    line = "2025-03-14 10:00:0{0},000 - INFO [QuorumPeer[myid={0}]] - {1}".format
    texts = ("Have quorum of supporters; setting last processed zxid: 4294967296", "LOOKING")
    report = verify(as_files({node: [line(node, text) for text in texts] for node in "12"}), tmp_path)
    assert "finds no term" in " ".join(report.traces[0].assumptions)


def test_a_host_called_master_is_no_group_of_sentinel():
    line = "ns master sentinel 1:X 25 Dec 2026 22:41:53.795 # +elected-leader master main 1.1.1.1 1\n"
    assert one(line, mapping="redis-sentinel").events[0].other["group"] == "main"


def test_a_line_that_only_names_a_node_is_carried():
    mapping = "carry = node\nnode = @text\n  /node (\\w+)/ -> \\1\nrole = @text\n  /became (\\w+)/ -> \\1\n"
    trace = one("INFO node a became leader\nINFO starting node b\nINFO became leader\n", mapping=mapping)
    assert [event.node for event in trace.events] == ["a", "b"]


@pytest.mark.parametrize("rule", ["keep = date(d)", "keep = k\nheader.set.N = date(d)"])
def test_an_invalid_date_is_an_error_in_every_rule(rule):
    log = '{"n": "a", "d": "x"}\n{"n": "a", "d": "x", "k": 1}\n'
    assert "cannot be computed" in refused(log, mapping=f"node = n\nrole = d\n{rule}\n").message


@pytest.mark.parametrize("prefix", ["2025-03-14T11:00:{}+01:00 {} patroni: ", "Fri 2025-03-14 11:00:{} CET {} sh[7]: "])
def test_the_time_at_which_syslog_received_a_line_is_not_its_own(prefix, tmp_path):
    def log(node, delay, *seconds):
        return [
            f"{prefix.format(at + delay, node)}2025-03-14 11:00:{at}{LEADS['patroni'].format(node)}" for at in seconds
        ]

    assert verify(as_files({"a": log("a", 0, 10, 19), "b": log("b", 20, 13, 15)}), tmp_path).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("method", ["GET", "PUT", "POST"])
def test_the_method_of_a_request_is_no_zone(method):
    acquired = "I0314 10:00:02.500000       1 leaderelection.go:250] successfully acquired lease ns/x"
    first, second = one(f"{acquired}\n2025/03/14 10:00:03 {method} /healthz 200\n", mapping="kubernetes").events
    assert 0 < second.time - first.time <= 10**9
