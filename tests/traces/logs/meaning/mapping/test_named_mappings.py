"""Each named mapping accepts a failover, and rejects it with a forged second leader."""

import json
import re
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.verify import verify as verify_command
from dscheck.traces.logs.meaning.mapping.named_mappings import mapping_names
from tests.support.fixtures import real_failovers
from tests.support.fixtures.log_files import as_files, verify
from tests.support.fixtures.log_reading import one, refused
from tests.support.fixtures.system_logs import patroni_leads, patroni_log

pytestmark = pytest.mark.second_tier

FAILOVERS = Path(__file__).with_name("failovers")
# An expression for the line in which a leader announces itself, whose group increases with its term, and one for the
# identity of a node within a line.
ANNOUNCEMENTS = {
    "etcd": (r"became leader at term (\d+)", r"[0-9a-f]+(?= became \w+ at)"),
    "zookeeper": (r"Have quorum of supporters.*0x(\w+)", r"myid=\d"),
    "redis-sentinel": (r":X (.*) # \+elected-leader", r"^\d+:X"),
    "hashicorp-raft": (r"election won.*term\D+(\d+)", "raft"),
}
SERVERS = {
    "etcd": shutil.which("etcd"),
    "zookeeper": shutil.which("java") and all(jar.is_file() for jar in real_failovers.ZOOKEEPER_JARS),
    "redis-sentinel": shutil.which("redis-server"),
    "patroni": shutil.which("patroni") and shutil.which("etcd") and real_failovers.POSTGRESQL,
}


def logs_in(directory):
    return {path.stem: path.read_text("utf-8").splitlines() for path in sorted(directory.glob("*.log"))}


def with_second_leader(name, logs):
    if name == "patroni":
        return with_second_patroni_leader(logs)
    if name == "kubernetes":
        return logs | {"n3": [*logs["n3"], logs["n1"][1].replace("10:00:00", "10:03:00")]}
    announcement, identity = ANNOUNCEMENTS[name]
    matches = [(re.search(announcement, line), node) for node, lines in logs.items() for line in lines]
    _, _, line, leader = max((len(match[1]), match[1], match.string, node) for match, node in matches if match)
    other = next(node for node in logs if node != leader)
    own = next(match[0] for line in logs[other] if (match := re.search(identity, line)))
    return logs | {other: [*logs[other], re.sub(identity, own, line, count=1)]}


def with_second_patroni_leader(logs):
    """Make a replica repeat a report from the middle of a leadership, at the same time."""
    reports = sorted(
        (line, node) for node, lines in logs.items() for line in lines if "the leader with the lock" in line
    )
    # The first and last reports may tie with a change of role, which proves no overlap.
    line, leader = next(
        report
        for before, report, after in zip(reports, reports[1:], reports[2:], strict=False)
        if before[1] == report[1] == after[1]
    )
    other = next(node for node in logs if node != leader)
    forged = line.replace(f"({leader})", f"({other})")
    return logs | {other: sorted([*(line for line in logs[other] if re.match(r"\d{4}-\S+ \S+ INFO: ", line)), forged])}


def as_compose(logs):
    return {"all.log": "".join(f"{node}  | {line}\n" for node, lines in logs.items() for line in lines)}


def as_syslog(logs):
    lines = (f"Mar 14 10:00:00 {node} server[7]: {line}\n" for node, lines in logs.items() for line in lines)
    return {"syslog": "".join(lines)}


def as_journal(logs):
    entries = (
        {"__CURSOR": "s=1", "_HOSTNAME": node, "MESSAGE": line} for node, lines in logs.items() for line in lines
    )
    return {"journal.json": "".join(f"{json.dumps(entry)}\n" for entry in entries)}


def assert_only_the_forgery_is_rejected(name, logs, layout, directory, **options):
    report = verify(layout(logs), directory, **options)
    assert report.ok, str(report)
    assert re.search(r"\d leaderships of|\d terms with", " ".join(str(report).split()))
    forged = verify(layout(with_second_leader(name, logs)), directory, **options)
    (finding,) = forged.traces[0].answered
    assert (finding.outcome, finding.kind) in {("rejected", "two leaders of a term"), ("rejected", "overlap seen")}
    return report


@pytest.mark.each_row_once
@pytest.mark.parametrize("layout", [as_files, as_compose, as_syslog, as_journal])
@pytest.mark.parametrize("name", mapping_names())
def test_a_saved_failover_is_recognized_and_accepted_unless_forged(name, layout, tmp_path):
    report = assert_only_the_forgery_is_rejected(name, logs_in(FAILOVERS / name), layout, tmp_path)
    assert f"Recognized a log of {name}, and used --mapping {name}." in report.traces[0].notes


@pytest.mark.exempt(reason="needs real servers that elect a leader")
@pytest.mark.parametrize("name", SERVERS)
def test_a_real_failover_is_accepted_unless_forged(name, tmp_path):
    if not SERVERS[name]:
        pytest.skip(f"{name} is not installed; see tests/README.md")
    getattr(real_failovers, name.replace("-", "_"))(tmp_path)
    assert_only_the_forgery_is_rejected(name, logs_in(tmp_path), as_files, tmp_path / "copy", mapping=name)


@pytest.mark.parametrize("name", ["etcd", "zookeeper", "redis-sentinel", "patroni", "hashicorp-raft"])
def test_concatenated_logs_keep_their_nodes(name):
    text = "".join(as_files(logs_in(FAILOVERS / name)).values())
    assert len(one(text, mapping=name).header.nodes) == 3


def test_a_line_without_a_node_is_not_attributed_in_interleaved_logs():
    lines = [f'raft: entering candidate state: node="Node at {node}:1 [Candidate]" term=2' for node in "aba"]
    trace = one("\n".join([*lines, "raft: election won: term=2 tally=2", ""]))
    assert "is an event that names no node" in trace.unparsed[0]


def test_nodes_with_a_wildcard_address_are_named_after_their_files(tmp_path):
    lines = ["raft: election won: term=2 tally=2", 'raft: entering leader state: leader="Node at [::]:7000 [Leader]"']
    report = verify(as_files({"a": lines, "b": lines}), tmp_path)
    assert "term 2 has two leaders: a" in report.traces[0].answered[0].reason


def test_the_zookeeper_of_kafka_is_recognized(tmp_path):
    def log(*messages):
        return [
            f"[2025-03-14 10:00:00,000] INFO {text} (org.apache.zookeeper.server.quorum.Leader)" for text in messages
        ]

    leader = log("LEADING", "Have quorum of supporters, sids: [ 1,2 ]; setting last processed zxid: 0x300000000")
    report = verify(as_files({"a": leader, "b": log("FOLLOWING")}), tmp_path)
    assert report.ok
    assert verify(as_files({"a": leader, "b": leader}), tmp_path).outcome == "rejected"


def test_a_zookeeper_epoch_is_hexadecimal():
    line = (
        "[myid:1] - Have quorum of supporters, sids: [1, 2]; starting up and setting last processed zxid: 0x1a00000000"
    )
    assert one(f"{line}\n", mapping="zookeeper").events[0].term == 26


@pytest.mark.parametrize(("time", "outcome"), [("10:06:00", "rejected"), ("10:09:00", "unknown")])
def test_a_kubernetes_lease_that_is_taken_from_a_silent_holder_is_not_accepted(time, outcome, tmp_path):
    logs = logs_in(FAILOVERS / "kubernetes")
    logs["n3"].append(
        f"I0314 {time}.000000 1 leaderelection.go:260] successfully acquired lease kube-system/kube-scheduler"
    )
    assert verify(as_files(logs), tmp_path).outcome == outcome


@pytest.mark.parametrize(("time", "outcome"), [("10:03:16", "accepted"), ("10:02:16", "rejected")])
def test_an_operator_that_mixes_klog_and_zap_leads_until_it_shuts_down(time, outcome, tmp_path):
    def log(time):
        return [
            f"I0314 {time}.120000 1 leaderelection.go:260] successfully acquired lease ns/operator.example.com",
            f'2025-03-14T{time}Z\tDEBUG\tevents\tpod_1 became leader\t{{"reason": "LeaderElection"}}',
            f"2025-03-14T{time}Z\tINFO\tStarting workers",
        ]

    logs = {"a": [*log("10:00:00"), "2025-03-14T10:03:00Z\tINFO\tStopping and waiting for caches"], "b": log(time)}
    logs["b"].append("2025-03-14T10:04:00Z\tINFO\tReconciling")
    assert verify(as_files(logs), tmp_path).outcome == outcome


def test_kubernetes_leases_in_json_are_separate_elections(tmp_path):
    def line(second, message, lease):
        return json.dumps({"ts": 1741946400000.5 + 1000 * second, "msg": message, "v": 0, "lock": f"ns/{lease}"})

    logs = {
        node: [
            *(line(0, "Attempting to acquire leader lease...", name) for name in "xy"),
            line(1, "Successfully acquired lease", lease),
            line(9, "Successfully renewed lease", lease),
        ]
        for node, lease in (("a", "x"), ("b", "y"))
    }
    assert verify(as_files(logs), tmp_path).ok
    logs["b"].insert(3, line(5, "Successfully acquired lease", "x"))
    assert verify(as_files(logs), tmp_path).outcome == "rejected"


def test_a_patroni_leader_that_demotes_itself_after_the_promotion_is_rejected(tmp_path):
    logs = logs_in(FAILOVERS / "patroni")
    logs["n2"].append("2026-12-25 22:35:00,000 INFO: Demoting self (immediate-nolock)")
    assert verify(as_files(logs), tmp_path).outcome == "rejected"


@pytest.mark.parametrize(
    "message", ["ERROR: Error communicating with DCS", "WARNING: Loop time exceeded, rescheduling immediately."]
)
def test_a_patroni_leader_that_reports_errors_after_the_promotion_has_not_crashed(message, tmp_path):
    logs = logs_in(FAILOVERS / "patroni")
    logs["n2"].append(f"2026-12-25 22:35:00,000 {message}")
    assert verify(as_files(logs), tmp_path).outcome == "rejected"


@pytest.mark.parametrize("line", ["node=a lock=jobs hold=true", "5d923f548df014c6 is now elected as the leader"])
def test_an_event_that_the_named_mapping_does_not_know_prevents_acceptance(line, tmp_path):
    logs = logs_in(FAILOVERS / "etcd")
    logs["n1"].append(line)
    report = verify(as_files(logs), tmp_path, mapping="etcd")
    assert report.outcome == "unknown"
    assert "the mapping `etcd` does not know" in report.traces[0].findings[-1].reason


@pytest.mark.parametrize("fields", ["lock=jobs hold=true", "lock=jobs action=enter"])
def test_a_log_with_events_of_its_own_only_names_the_mapping(fields):
    trace = one(f'raft: entering follower state: follower="Node at a:1 [Follower]"\nINFO node=a {fields}\n')
    assert [event.lock for event in trace.events] == ["jobs"]
    assert "pass --mapping hashicorp-raft" in trace.notes[0]


def test_a_misspelled_name_gets_a_suggestion():
    assert "zookeeper" in refused("text\n", mapping="zookeper").help


@pytest.mark.parametrize(("name", "exit_code", "words"), [("etcd", 0, "accepted"), ("ectd", 2, "did you mean `etcd`")])
def test_the_command_line_takes_a_name_for_a_file(name, exit_code, words):
    result = CliRunner().invoke(verify_command, [str(FAILOVERS / "etcd"), "--mapping", name])
    assert (result.exit_code, words in result.output) == (exit_code, True), result.output


@pytest.mark.parametrize("report", ["elected leader", "changed leader from abc123 to"])
@pytest.mark.parametrize(("term", "outcome"), [(4, "rejected"), (5, "accepted")])
def test_an_etcd_leader_that_only_a_follower_reports_is_checked(report, term, outcome, tmp_path):
    logs = logs_in(FAILOVERS / "etcd")
    logs["n4"] = [
        f"raft2026/12/25 22:34:30 INFO: 1234567890abcdef became follower at term {term}",
        f"raft2026/12/25 22:34:30 INFO: raft.node: 1234567890abcdef {report} fedcba0987654321 at term {term}",
    ]
    result = verify(as_files(logs), tmp_path)
    assert result.outcome == outcome
    assert result.ok or "fedcba0987654321 (according to 1234567890abcdef" in result.traces[0].answered[0].reason


def test_a_patroni_leader_whose_log_is_missing_is_unknown(tmp_path):
    logs = logs_in(FAILOVERS / "patroni")
    del logs["n3"]
    report = verify(as_files(logs), tmp_path)
    assert report.outcome == "unknown"
    assert "Include the log of n3" in " ".join(str(report).split())


@pytest.mark.parametrize(
    ("name", "omitted", "node"),
    [("etcd", "n2", "57f9cda1e40a747e"), ("zookeeper", "n2", "server.2"), ("redis-sentinel", "n2", "67a57088dd31")],
)
def test_an_acceptance_names_the_node_whose_log_is_missing(name, omitted, node, tmp_path):
    logs = logs_in(FAILOVERS / name)
    assert "No log of" not in str(verify(as_files(logs), tmp_path))
    del logs[omitted]
    (result,) = verify(as_files(logs), tmp_path).traces
    assert result.outcome == "accepted"
    assert sum(f"No log of {node} " in text for text in result.assumptions) == 1


@pytest.mark.parametrize(
    ("name", "line", "node"),
    [
        ("hashicorp-raft", "raft: entering follower state: leader-address=10.0.0.9:8300 leader-id=x", "10.0.0.9:8300"),
        (
            "kubernetes",
            "I0314 10:00:03.000000 1 leaderelection.go:3] lock is held by n9_ab and has not yet expired",
            "n9",
        ),
    ],
)
def test_an_acceptance_names_a_reported_leader_whose_log_is_missing(name, line, node, tmp_path):
    logs = logs_in(FAILOVERS / name)
    logs["n3"].append(line)
    (result,) = verify(as_files(logs), tmp_path).traces
    assert (result.outcome, f"No log of {node} " in " ".join(result.assumptions)) == ("accepted", True)


def test_interleaved_sentinels_without_a_prefix_do_not_hide_a_second_leader(tmp_path):
    def merged(logs):
        lines = sorted((line for lines in logs.values() for line in lines), key=lambda line: line.partition(" ")[2])
        return {"all.log": "".join(f"{line}\n" for line in lines)}

    logs = logs_in(FAILOVERS / "redis-sentinel")
    assert verify(merged(with_second_leader("redis-sentinel", logs)), tmp_path).outcome == "unknown"


def test_two_kubernetes_processes_of_one_host_are_not_silently_one_node(tmp_path):
    logs = logs_in(FAILOVERS / "kubernetes")
    text = as_syslog(logs)["syslog"] + f"Mar 14 10:00:00 n2 server[8]: {logs['n2'][1].replace('10:05', '10:08')}\n"
    assert "processes 7 and 8" in " ".join(verify({"syslog": text}, tmp_path).traces[0].assumptions)


def test_a_given_zone_does_not_move_the_utc_dates_of_kubernetes(tmp_path):
    acquired, stopped = "successfully acquired lease ns/x", "Stopping and waiting for caches"
    logs = {
        "a": [f"2025-03-14T10:00:00Z INFO {acquired}", f"2025-03-14T10:05:00Z INFO {stopped}"],
        "b": [f"I0314 11:02:00.000000 1 a.go:1] {acquired}", f"I0314 11:06:00.000000 1 a.go:1] {stopped}"],
    }
    logs["a"][1:1] = ["2025-03-14T10:04:00Z INFO Reconciling"]
    assert verify(as_files(logs), tmp_path, time_zone="Asia/Tokyo", year=2025).outcome == "accepted"
    assert verify(as_files(logs), tmp_path, time_zone="Europe/Berlin", year=2025).outcome == "rejected"


def test_a_file_that_is_not_recognized_like_the_others_prevents_acceptance(tmp_path):
    logs = with_second_leader("kubernetes", logs_in(FAILOVERS / "kubernetes"))
    logs["n3"][:1] = ['I0314 10:00:01.000000 1 main.go:1] "Reconciling" action="create"'] * 1100
    report = verify(as_files(logs), tmp_path)
    assert (report.outcome, "was not read with the named mapping" in " ".join(str(report).split())) == ("unknown", True)


@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ("F0314 10:01:00.000000 1 a.go:1] leaderelection lost", "accepted"),
        ('E0314 10:01:00.000000 1 a.go:1] "Leaderelection lost"', "accepted"),
        ('2025-03-14T10:01:00Z\tERROR\tsetup\tproblem running manager\t{"error": "leader election lost"}', "accepted"),
        ('{"level":"info","ts":"2025-03-14T10:01:00Z","msg":"Stopping and waiting for caches"}', "accepted"),
        ('time="2025-03-14T10:01:00Z" level=fatal msg="leader election lost"', "accepted"),
        ('I0314 10:01:00.000000 1 a.go:1] "Pod failed" message="leader election lost"', "rejected"),
        ('E0314 10:01:00.000000 1 a.go:1] "Pod failed" pod="x" error="leader election lost"', "rejected"),
        ("I0314 10:01:00.000000 1 a.go:1] pod x exited with error: leader election lost", "rejected"),
        ('I0314 10:01:00.000000 1 a.go:1] "Pod failed" log="E0314 b.go:1] failed to renew lease ns/x"', "rejected"),
        ('I0314 10:01:00.000000 1 a.go:1] "Pod waits" log="attempting to acquire leader lease ns/x"', "rejected"),
        ('I0314 10:01:00.000000 1 a.go:1] "Failed to renew lease" lock="ns/x"', "accepted"),
        ('I0314 10:01:00.000000 1 a.go:1]  "level"=0 "msg"="Stopping and waiting for caches"', "accepted"),
        ("2025/03/14 10:01:00 [ERROR] leader election lost", "accepted"),
        ("I0314 10:01:00.000000 1 a.go:1] failed to renew lease for secret db: denied", "rejected"),
        ("I0314 10:01:00.000000 1 a.go:1] output: E0314 b.go:1] failed to renew lease ns/x", "rejected"),
        ("I0314 10:01:00.000000 1 a.go:1] pod x logged ERROR: leader election lost", "rejected"),
        ('I0314 10:01:00.000000 1 a.go:1] "Pod failed" msg="leader election lost"', "rejected"),
        ("2025-03-14T10:01:00Z\tINFO\tpod [x] leader election lost", "rejected"),
        ('{"ts":"2025-03-14T10:01:00Z","msg":"Pod failed","last":{"msg":"leader election lost"}}', "rejected"),
    ],
)
def test_a_kubernetes_leader_ends_by_its_own_message_and_not_by_a_quotation(line, outcome, tmp_path):
    acquired = "I0314 10:0{}:00.000000 1 a.go:1] successfully acquired lease ns/x"
    logs = {"a": [acquired.format(0), line, "I0314 10:03:00.000000 1 a.go:1] Working"], "b": [acquired.format(2)]}
    assert verify(as_files(logs), tmp_path, year=2025, time_zone="UTC").outcome == outcome


@pytest.mark.parametrize(
    "line",
    [
        "2025/03/14 10:0{}:30 Working",
        "2025-03-14 10:0{}:30,000 INFO Working",
        "2025-03-14 11:0{}:30 +0100 Working",
        "2025-03-14T10:0{}:30.000000000Z Working",
        "  I0314 10:0{}:30.000000 1 a.go:1] Working",
        '{{"@timestamp":"2025-03-14T10:0{}:30Z","msg":"Working"}}',
        '{{"ts":1741946{}90.5,"msg":"Working","time":"2025-03-14T10:01:20Z"}}',
        "1.741946{}905e+09\tINFO\tWorking",
        '2025-03-14T11:0{}:30+01:00\tINFO\tWorking\t{{"time": "2025-03-14T10:01:20Z"}}',
        "start-time=2025-03-14T10:01:20Z ts=2025-03-14T10:0{}:30Z msg=Working",
    ],
)
def test_a_kubernetes_leader_is_alive_at_the_time_of_each_line(line, tmp_path):
    def log(*minutes):
        return [f"I0314 10:0{minute}:00.000000 1 a.go:1] successfully renewed lease ns/x" for minute in minutes]

    for digit, outcome in ((4 if "1741946" in line.replace(".", "") else 1, "accepted"), (6, "rejected")):
        logs = {"a": [*log(0, 1), line.format(digit)], "b": log(2, 9)}
        assert verify(as_files(logs), tmp_path, year=2025, time_zone="UTC").outcome == outcome


def test_the_name_of_a_patroni_member_may_have_spaces(tmp_path):
    logs = {"a": patroni_leads("a", 1, 5), "b": patroni_log((0, "Lock owner: a; I am pg 2")) + patroni_leads("pg 2", 2)}
    report = verify(as_files(logs), tmp_path)
    assert (report.outcome, "of 2 nodes" in str(report)) == ("rejected", True)


def test_a_paused_patroni_leader_that_removes_its_lock_has_stopped(tmp_path):
    paused = (3, "PAUSE: removed leader lock because postgres is not running"), (9, "PAUSE: no action. I am (a)")
    logs = {"a": patroni_leads("a", 1, 2) + patroni_log(*paused), "b": patroni_leads("b", 5, 6)}
    assert verify(as_files(logs), tmp_path).ok


def test_the_term_of_hashicorp_raft_is_read_from_wrapped_json():
    line = json.dumps({"message": json.dumps({"@message": "election won", "term": 3})})
    assert one(f"{line}\n", mapping="hashicorp-raft").events[0].term == 3


@pytest.mark.parametrize("start", ["Member c is not reachable", "Got response from b"])
def test_a_role_that_is_joined_to_an_earlier_line_prevents_acceptance(start, tmp_path):
    joined = "".join(patroni_log((3, start)) + patroni_leads("a", 9))
    logs = {"a": [*patroni_leads("a", 1, 2), joined], "b": patroni_leads("b", 5, 6)}
    assert verify(as_files(logs), tmp_path).outcome == "unknown"


@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ('[{"msg":"bb became follower at term 1"},{"msg":"bb became leader at term 2"}]', "unknown"),
        ('{"msg":"bb lost at term 1"}{"msg":"bb became leader at term 2"}', "unknown"),
        ('{"msg":"bb became candidate at term 2\\nbb became leader at term 2"}', "unknown"),
        ("Mar 14 10:00:00 host etcd: raft2025/03/14 10:00:00 INFO: bb became leader at term 3", "accepted"),
    ],
)
def test_a_second_record_in_a_line_prevents_acceptance(line, outcome, tmp_path):
    logs = {"a": ["aa became leader at term 2"], "b": [line]}
    assert verify(as_files(logs), tmp_path, mapping="etcd").outcome == outcome


def test_a_role_within_a_stack_trace_is_quoted(tmp_path):
    trace = ["Traceback (most recent call last):", f"  {patroni_leads('b', 4)[0]}"]
    logs = {"a": patroni_leads("a", 1, 9), "b": patroni_log((1, "starting as a secondary")) + trace}
    assert "part of a stack trace" in " ".join(verify(as_files(logs), tmp_path, mapping="patroni").traces[0].notes)


@pytest.mark.parametrize(
    ("start", "message", "outcome"),
    [
        ("", "a_1 became leader", "rejected"),
        ("I0314 10:01:10.000000 1 a.go:1] Started", "Working", "unknown"),
        ('I0314 10:01:10.000000 1 a.go:1] "Pod failed" log="Started\\n', 'Working"', "accepted"),
    ],
)
def test_the_last_line_of_a_kubernetes_leader_is_not_lost(start, message, outcome, tmp_path):
    renewed = "I0314 10:0{}:00.000000 1 a.go:1] successfully renewed lease ns/x".format
    last = f"{start}I0314 10:05:00.000000 1 a.go:1] {message}"
    logs = {"a": [renewed(0), renewed(1), last], "b": [renewed(3), renewed(6)]}
    assert verify(as_files(logs), tmp_path).outcome == outcome


LAYOUTS = {
    "klog": "I0314 10:0{minute}:{second}.500000 1 a.go:1] {text}",
    "zap": "1.{digits}5e+09\tINFO\t{text}",
    "json": '{{"ts":{unix}.5,"msg":"{text}"}}',
    "iso": "2025-03-14T11:0{minute}:{second}.500+0100\tINFO\t{text}",
    "go": "2025/03/14 10:0{minute}:{second} {text}",
    "local go": "2025/03/14 11:0{minute}:{second} {text}",
    "utc": '{{"timestamp":"2025-03-14T10:0{minute}:{second}.5Z","msg":"{text}"}}',
    "offset": "2025-03-14 10:0{minute}:{second}.5 +0000 {text}",
}


def in_layout(name, minute, text, second=10):
    unix = 1741946400 + 60 * minute + second
    return LAYOUTS[name].format(minute=minute, second=second, unix=unix, digits=str(unix)[1:], text=text)


@pytest.mark.parametrize(
    ("own", "other", "options"),
    [
        ("klog", "zap", {}),
        ("klog", "zap", {"year": 2025}),
        ("klog", "offset", {}),
        ("klog", "iso", {"time_zone": "UTC"}),
        ("json", "go", {}),
        ("json", "local go", {"time_zone": "+01:00"}),
        ("iso", "local go", {}),
        ("iso", "utc", {}),
    ],
)
def test_signs_of_life_in_another_layout_need_no_year_or_zone(own, other, options, tmp_path):
    def renewals(*minutes):
        return [in_layout(own, minute, "successfully renewed lease ns/x") for minute in minutes]

    for last, outcome in ((1, "accepted"), (6, "rejected")):
        a = [in_layout(other, 0, "Starting"), *renewals(0, 1), in_layout(other, last, "Working")]
        report = verify(as_files({"a": a, "b": renewals(3, 9)}), tmp_path, **options)
        notes = " ".join(report.traces[0].notes)
        assert (report.outcome, "backwards" in notes) == (outcome, False)
        assert not re.search(r"'I\d+ [\d:.]+Z'", notes)  # The log has no such timestamp.


@pytest.mark.parametrize("line", ['  "timestamp": "2024-01-01T00:00:00Z",', "Found a job: timestamp=1700000000, done"])
def test_a_timestamp_in_data_is_no_sign_of_life(line, tmp_path):
    a, b = ([in_layout("klog", at, "successfully renewed lease ns/x") for at in (start, start + 1)] for start in (1, 3))
    assert verify(as_files({"a": [*a, line], "b": b}), tmp_path).ok


@pytest.mark.each_row_once
@pytest.mark.parametrize("message", ["Failed to renew lease", "Attempting to acquire leader lease..."])
@pytest.mark.parametrize(
    "layout", ['"msg"="{}" "lock"="ns/{}"', r'"{}" lock=\"ns/{}\"', r'{} {{"lock": "ns\/{}"}}', "{} lock: ns/{}"]
)
def test_the_end_of_another_kubernetes_lease_ends_no_leadership(layout, message, tmp_path):
    a, b = ([in_layout("klog", at, "successfully renewed lease ns/x") for at in ats] for ats in ((0, 1), (3, 7)))
    for lease, outcome in (("x", "accepted"), ("y", "rejected")):
        last = [in_layout("klog", 2, layout.format(message, lease)), in_layout("klog", 6, "Working")]
        assert verify(as_files({"a": a + last, "b": b}), tmp_path).outcome == outcome


QUIET_ETCD = "2025-03-14 10:00:01.729641 I | rafthttp: peer 464758dbf5024b7f became active"
QUIET_ZOOKEEPER = "2025-03-14 10:00:01,378 - INFO [QuorumPeer[myid=4]:Learner@551] - Getting a diff"


@pytest.mark.parametrize(
    ("name", "line", "is_named", "outcome"),
    [
        ("etcd", QUIET_ETCD, True, "accepted"),
        ("etcd", QUIET_ETCD, False, "unknown"),
        ("etcd", "2025-03-14 10:00:01.729641 I | raft: 464758dbf5024b7f became leader", True, "unknown"),
        ("zookeeper", QUIET_ZOOKEEPER, False, "accepted"),
        ("zookeeper", QUIET_ZOOKEEPER.replace("Getting a diff", "Won the election"), False, "unknown"),
    ],
)
def test_quiet_member_is_listed_if_the_named_mapping_has_read_it(name, line, is_named, outcome, tmp_path):
    logs = logs_in(FAILOVERS / name)
    options = {"mapping": name} if is_named else {}
    report = verify(as_files(logs | {"n4": [line]}), tmp_path, **options)
    assert (report.outcome, "n4.log" in str(report)) == (outcome, True), str(report)
    assert verify(as_files(with_second_leader(name, logs) | {"n4": [line]}), tmp_path, **options).outcome == "rejected"


def test_unrecognized_member_is_advised_the_mapping_of_the_others(tmp_path):
    report = verify(as_files(logs_in(FAILOVERS / "etcd") | {"n4": [QUIET_ETCD]}), tmp_path)
    assert "--mapping etcd" in " ".join(str(report).split())


def test_archive_is_no_quiet_member(tmp_path):
    verify(as_files(logs_in(FAILOVERS / "etcd")), tmp_path)
    archive = shutil.make_archive(tmp_path / "n4.log", "zip", FAILOVERS / "etcd")
    assert dscheck.verify([*tmp_path.glob("*.log"), archive], mapping="etcd").exit_code() == 2
