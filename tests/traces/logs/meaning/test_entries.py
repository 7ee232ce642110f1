"""The time, node, level and message of a line, which rules and built-in checks must read alike."""

import bz2
import gzip
import json
import lzma
import random
import struct
from compression import zstd
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.errors import TraceError
from dscheck.traces.events.packed_events import packed
from dscheck.traces.logs.meaning.entries import entry_of_text
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, NEVER, fast_path
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.key_values import pairs_in, plain_pairs
from dscheck.traces.logs.syntax.service_logs.log_lines import leading_time
from dscheck.traces.logs.syntax.times.time_layouts import LAYOUTS as TIME_LAYOUTS
from dscheck.traces.logs.syntax.times.timestamps import DAY, SECOND, required_date
from dscheck.traces.logs.templates.reader import RuleReader
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import one_healthy

START = datetime(2025, 3, 14, 10, 0, 1, 204000, tzinfo=UTC)
ISO = "%Y-%m-%dT%H:%M:%S.%fZ"
NANO = "%Y-%m-%dT%H:%M:%S.%f000Z"
PAIRS = "elected role=leader term=2"
MEMBERS = {"message": "elected", "role": "leader", "term": 2}
ATTRIBUTES = [{"key": "role", "value": {"stringValue": "leader"}}, {"key": "term", "value": {"intValue": "2"}}]
FORWARDED = {"time": NANO, "stream": "stdout", "_p": "F", "log": PAIRS, "kubernetes": {"pod_name": "NODE"}}
FILEBEAT = {"@timestamp": ISO, "host": {"name": "h"}, "log": {"file": {"path": "/run/NODE/app.log"}}, "message": PAIRS}


def loki(line: str, **labels: str) -> dict:
    return {"labels": labels, "line": line, "timestamp": NANO}


def otlp(record: dict) -> dict:
    resource = {"attributes": [{"key": "service.instance.id", "value": {"stringValue": "NODE"}}]}
    records = [{"timeUnixNano": "UNIX%f000", **record}]
    return {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": records}]}]}


LAYOUTS = {
    "JSON": {"ts": ISO, "node": "NODE", **MEMBERS},
    "node id": {"time": ISO, "level": "info", "local-member-id": "NODE", **MEMBERS},
    "logfmt": f"time={ISO} msg=elected node=NODE role=leader term=2",
    "logger": f"%Y-%m-%d %H:%M:%S,%f INFO NODE: {PAIRS}",
    "pairs in a nested message": {"timestamp": ISO, "level": "INFO", "fields": {"message": f"{PAIRS} node=NODE"}},
    "logger of JSON": {"asctime": ISO, "name": "NODE", "level": "info", **MEMBERS},
    "klog": f"I%m%d %H:%M:%S.%f 7 main.go:12] {PAIRS} pod=NODE",
    "dict": f"{ISO} INFO:root:{MEMBERS | {'node': 'NODE'}}",
    "late date": f"[I %y%m%d %H:%M:%S jobs:88] {PAIRS} node=NODE",
    "loguru": {
        "text": "elected",
        "record": {"extra": {"node": "NODE", **MEMBERS}, "message": "elected", "level": {}, "time": {"repr": ISO}},
    },
    "syslog": f"%b %d %H:%M:%S NODE raft[7]: {PAIRS}",
    "syslog with a time of day": f"%b %d %H:%M:%S NODE raft[7]: %H:%M:%S.%f {PAIRS}",
    "syslog with a record": f"%b %d %H:%M:%S NODE raft[7]: {json.dumps({'time': ISO, **MEMBERS})}",
    "RFC 5424": f"<14>1 {ISO} NODE raft 7 - - {PAIRS}",
    "compose": f"NODE  | {ISO} {PAIRS}",
    "compose from a web page": f"NODE\xa0 |\xa0{ISO}\xa0{PAIRS}",
    "kubectl": f"[pod/NODE/raft] {NANO} {PAIRS}",
    "aws logs tail": f"%Y-%m-%dT%H:%M:%S+00:00 ecs/raft/NODE {PAIRS}",
    "CRI in parts": f"{NANO} stdout P node=NODE ele\n{NANO} stderr F idle\n{NANO} stdout F cted role=leader term=2",
    "Docker": {"log": f"{PAIRS} node=NODE\n", "stream": "stdout", "time": NANO},
    "nested host": {"@timestamp": ISO, "host": {"name": "NODE"}, "level": "info", **MEMBERS},
    "line in a message": {"time": ISO, "level": "info", "message": f"{PAIRS} node=NODE"},
    "JSON in a message": {"time": ISO, "message": json.dumps({"node": "NODE", **MEMBERS})},
    "object with a node": {"@timestamp": ISO, "json": {"node": "NODE", **MEMBERS}},
    "number of a source line": {"timestamp": ISO, "line": "12", "host": "NODE", "level": "info", **MEMBERS},
    "day in a field": f"date=%Y-%m-%d time=%H:%M:%S node=NODE {PAIRS}",
    "journald": {"__CURSOR": "UNIX", "__REALTIME_TIMESTAMP": "UNIX%f", "_HOSTNAME": "NODE", "MESSAGE": PAIRS},
    "CloudWatch": {"events": [{"logStreamName": "NODE", "timestamp": "UNIX000", "ingestionTime": 1, "message": PAIRS}]},
    "syslog that names a peer": f"%b %d %H:%M:%S NODE raft[7]: {PAIRS} host=db%d",
    "syslog with a version": f"%b %d %H:%M:%S xNODE%a raft 1.4[7]: {PAIRS}",
    "supercomputer": f"- UNIX %Y.%m.%d R%a:NODE RAS KERNEL INFO {PAIRS}",
    "Swarm": f"raft.1.k3x9@NODE    | {ISO} {PAIRS}",
    "Spark": f"%y/%m/%d %H:%M:%S INFO Master: {PAIRS} node=NODE",
    "late date and a duration": f"[I %y%m%d %H:%M:%S jobs:88] {PAIRS} node=NODE time=3ms",
    "logcli": loki(PAIRS, pod="NODE"),
    "Grafana": [{"line": PAIRS, "timestamp": "UNIX%f000", "date": ISO, "fields": {"pod": "NODE"}}],
    "containers of an instance": loki(PAIRS, instance="h", container="NODE"),
    "files of a service": loki(PAIRS, service_name="raft", filename="/run/NODE.log"),
    "hosts of a job": loki(f"{PAIRS} hostname=NODE", job="raft"),
    "files of a host": {"_id": "UNIX", "_source": FILEBEAT},
    "Fluent Bit in Loki": loki(json.dumps(FORWARDED), job="fluent-bit"),
    "Fluent Bit in parts": [FORWARDED | {"_p": "P", "log": PAIRS[:4]}, FORWARDED | {"log": PAIRS[4:]}],
    "Fluent Bit in seconds": {"date": "UNIX", "container_name": "/NODE", **MEMBERS},
    "Fluent Bit for SQL": {"date": "%Y-%m-%d %H:%M:%S.%f", "container_name": "/NODE", **MEMBERS},
    "Loki": {
        "data": {"resultType": "streams", "result": [{"stream": {"pod": "NODE"}, "values": [["UNIX%f000", PAIRS]]}]}
    },
    "Cloud Logging": {"jsonPayload": MEMBERS, "resource": {"labels": {"pod_name": "NODE"}}, "timestamp": NANO},
    "Cloud Logging text": {"entries": [{"textPayload": PAIRS, "labels": {"instanceId": "NODE"}, "timestamp": NANO}]},
    "Elasticsearch": {"hits": {"hits": [{"_source": {"@timestamp": ISO, "host": {"name": "NODE"}, "message": PAIRS}}]}},
    "elasticdump": {"_id": "UNIX", "_source": {"@timestamp": ISO, "node": "NODE", **MEMBERS}},
    "Fluent Bit": {"date": "UNIX.%f", "log": PAIRS, "kubernetes": {"pod_name": "NODE"}},
    "Fluent Bit merged": {"date": ISO, "log_processed": MEMBERS, "kubernetes": {"pod_name": "NODE"}},
    "Fluent Bit file": f'app.log: [UNIX.%f, {{"log": "{PAIRS} node=NODE"}}]',
    "OTLP": otlp({"body": {"stringValue": "elected"}, "attributes": ATTRIBUTES}),
    "OTLP line": otlp({"body": {"stringValue": PAIRS}}),
    "stern": {"message": f"{ISO} {PAIRS}", "nodeName": "h", "namespace": "a", "podName": "NODE", "containerName": "c"},
    "table": f"time,host,role,term,note\n{ISO},NODE,leader,2,elected",
}


def line_in(layout: str | dict, time: datetime, node: str) -> str:
    text = layout if isinstance(layout, str) else json.dumps(layout)
    return time.strftime(text).replace("NODE", node).replace("UNIX", str(int(time.timestamp()))) + "\n"


def reader_of(rules: str) -> RuleReader:
    return RuleReader(read_rules(SourceFile("rules.dsc", rules + "\n")))


@pytest.mark.parametrize("layout", LAYOUTS.values(), ids=LAYOUTS)
def test_rules_and_checks_get_the_same_node_and_time(layout: str | dict, tmp_path: Path) -> None:
    log = tmp_path / "app.log"
    log.write_text(line_in(layout, START, "n1") + line_in(layout, START + timedelta(days=2), "n2"), "utf-8")
    (of_checks,) = read_traces([str(log)])
    (of_rules,) = reader_of('event won = "elected"').read([str(log)], None, ReadOptions())
    assert [(one.node, one.time) for one in of_rules.events] == [(one.node, one.time) for one in of_checks.events]
    first, second = of_checks.events
    assert ("n1" in first.node, "n2" in second.node, second.time - first.time) == (True, True, 2 * DAY)
    assert (first.role, first.term, of_checks.unparsed) == ("leader", 2, ())


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "name",
    [
        "line in a message",
        "JSON in a message",
        "object with a node",
        "nested host",
        "syslog",
        "late date",
        "supercomputer",
        "Swarm",
        "CRI in parts",
    ],
)
def test_fast_path_keeps_wrapped_events(name: str, tmp_path: Path) -> None:
    lines = (line_in(LAYOUTS[name], START + timedelta(hours=9 * at), f"n{at + 7}") for at in range(6))
    (tmp_path / "app.log").write_text("".join(lines).replace("leader", "follower"), "utf-8")
    (general,) = read_traces([str(tmp_path / "app.log")])
    with fast_path(AT_ONCE):
        (fast,) = read_traces([str(tmp_path / "app.log")])
    assert (len(fast.events), fast.events) == (6, general.events)


@pytest.mark.second_tier
@pytest.mark.parametrize("example", TIME_LAYOUTS.values())
def test_every_layout_of_time_is_found_and_read(example: str) -> None:
    assert leading_time(f"{example} INFO up") == example
    found = required_date(example, year=2025)
    error = int(START.timestamp()) * SECOND - found.time
    assert 0 <= (error % DAY if found.period == DAY else error) < found.resolution


# The preambles of some systems, with their levels.
PREAMBLES = {
    "%y%m%d %H%M%S 148 INFO dfs.DataNode$Responder: ": "INFO",
    "%Y-%m-%d %H:%M:%S,978 WARN [RMCommunicator Allocator] org.apache.hadoop.ipc.Client: ": "WARN",
    "%Y-%m-%d %H:%M:%S,747 - INFO  [QuorumPeer[myid=1]/0:0:2181:Election@774] - ": "INFO",
    "- UNIX %Y.%m.%d R02-M1-N0-C:J12-U11 %Y-%m-%d-%H.%M.%S.%f R02-M1-N0-C:J12-U11 RAS KERNEL FATAL ": "FATAL",
    "- UNIX %Y.%m.%d NODE %b %d %H:%M:%S NODE/NODE crond(pam_unix)[2915]: ": None,
    "%Y-%m-%d %H:%M:%S, Info                  CBS    ": "Info",
    "%b %d %H:%M:%S NODE sshd(pam_unix)[19939]: ": None,
    "%b %d %H:%M:%S NODE kernel: ": None,
    "%b %d %H:%M:%S NODE Google Chrome[36]: ": None,
    "%m-%d %H:%M:%S.811  1702  2395 D WindowManager: ": "DEBUG",
    "%Y%m%d-%H:%M:%S:6|Step_LSC|30002312|": None,
    "[%a %b %d %H:%M:%S %Y] [error] ": "error",
    "[%m.%d %H:%M:%S] chrome.exe - ": None,
    "api.log.1.2017-05-16_13:53:08 %Y-%m-%d %H:%M:%S.008 25746 INFO nova.wsgi.server [req-38 113d - - -] ": "INFO",
    "[%Y-%m-%d %H:%M:%S,204: WARNING/ForkPoolWorker-2] ": "WARNING",
    "NODE  | %Y-%m-%d %H:%M:%S,204 - shop - ERROR - ": "ERROR",
    "%Y-%m-%d %H:%M:%S.%f | ERROR    | shop.api:pay:12 - ": "ERROR",
    f"{ISO}  INFO 71 --- [  main] o.s.b.Server   : ": "INFO",
    "%Y-%m-%d %H:%M:%S.204 UTC [71] LOG:  ": "LOG",
    "E%m%d %H:%M:%S.%f       7 main.go:12] ": "ERROR",
    "[W %y%m%d %H:%M:%S jobs:88] ": "WARNING",
    "%Y/%m/%d %H:%M:%S ": None,
    "%y/%m/%d %H:%M:%S INFO rdd.Job: ": "INFO",
    "%Y-%m-%d %H:%M:%S,204 - shop - worker - ERROR - ": "ERROR",
    "%Y-%m-%d %H:%M:%S,204 shop MainThread ERROR ": "ERROR",
    f"{ISO} [shop] error: ": "error",
    "%Y-%m-%d %H:%M:%S INFO raft.NODE: ": "INFO",
    "%Y-%m-%d %H:%M:%S laptop shop[71] ERROR ": "ERROR",
    "%Y-%m-%dT%H:%M:%S.%f+00:00 app[worker.1]: ERROR ": "ERROR",
    f"{ISO} pid=7 tid=2ab class=Mail ERROR: ": "ERROR",
}
MESSAGES = [
    *["job {} done", "job {} taken", "polled the queue {} times"] * 8,
    "job {} done size=3",
    "shop - worker - job {} done",
    "shop - worker - WARN - job {} done",
    "[pool of many threads] job {} done",
    "[pool of many threads] WARN job {} done",
    "job {} done node=x",
    "job '{}' done {{'ok': 1}}",
    "job {0} taken, job {0} done",
    "job é{} done",
    "job no {} done",
    "batch of jobs:\n  job {} done",
    "it failed\nTraceback (most recent call last):\n  log('job {} done')\nOSError: full",
]
JOBS = 'event done = "job {id} done"\nevent taken = "job {id} taken"\n'


@pytest.mark.parametrize(("preamble", "level"), PREAMBLES.items())
def test_parts_of_a_line(preamble: str, level: str | None, tmp_path: Path) -> None:
    times = (START, START + timedelta(days=2, seconds=5))
    lines = [line_in(f"{preamble}job 7 done without ERROR", time, "n1") for time in times]
    entry = entry_of_text(lines[0].strip().removeprefix("n1  | "))
    assert (entry.level(), entry.message(keeps_label=False)) == (level, "job 7 done without ERROR")
    (tmp_path / "app.log").write_text("".join(lines), "utf-8")
    (trace,) = reader_of(JOBS).read([str(tmp_path / "app.log")], None, ReadOptions())
    assert trace.events[1].time - trace.events[0].time == 2 * DAY + 5 * SECOND


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(6), range(6, 24), *further_seeds(24, 180)], ids=len)
def test_blocks_are_read_like_single_lines(seeds: range, tmp_path: Path) -> None:
    log = tmp_path / "app.log"
    names = ("id", "size", "level", "message")
    for seed in seeds:
        chance = random.Random(seed)
        preambles = chance.sample(list(PREAMBLES), chance.randint(1, 2))
        lines = []
        for at in range(80):
            time = START + timedelta(seconds=7 * at + chance.randrange(30), microseconds=chance.randrange(10**6))
            message = chance.choice(MESSAGES).format(chance.randrange(200))
            record = {"ts": ISO, "host": "NODE", "level": "info", "msg": message, **chance.choice([{}, {"size": at}])}
            layout = record if seed % 3 == 2 else chance.choice(preambles) + message
            lines.append(line_in(layout, time, f"n{chance.randint(8, 11)}"))
        log.write_text("".join(lines), "utf-8")
        fields = " and ".join(f"e.{name} != none" for name in names)
        rules = f"{JOBS}rule r: forall e in {'lines' if seed % 2 else 'done'}: remaining(e) > 1s implies {fields}"
        readings = []
        for thresholds in (NEVER, AT_ONCE):
            reader = reader_of(rules)
            with fast_path(thresholds):
                (trace,) = reader.read([str(log)], None, ReadOptions())
            ends = sorted(reader.ends(trace, str(log)))
            events = [(one.place.line, one.node, one.seq, one.action, one.time) for one in trace.events]
            values = [list(packed(trace.events).field_values(name)) for name in names]
            readings.append((events, values, ends[:1], ends[-1:], reader.doubts, trace.time_bases, trace.edges.lines))
        for general, fast in zip(*readings, strict=True):
            assert general == fast, (seed, preambles)


def as_zstd_does(data):
    return zstd.compress(data, options={zstd.CompressionParameter.checksum_flag: 1})


def test_zstandard_may_begin_with_a_skippable_frame():
    frame = as_zstd_does(b"text")
    assert source_of(struct.pack("<III", 0x184D2A50, 4, len(frame)) + frame).content() == b"text"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("compress", "suffix"), [(gzip.compress, "gz"), (bz2.compress, "bz2"), (lzma.compress, "xz"), (as_zstd_does, "zst")]
)
def test_compressed_files(compress, suffix: str, tmp_path: Path) -> None:
    text = b"x" * (1 << 20) + b"\n"
    assert source_of(compress(text) + compress(b"end")).content() == text + b"end"
    whole = compress(b"node=a role=leader term=1\n")
    for damaged in (whole[:-5], whole[:14] + bytes(10) + whole[24:]):
        with pytest.raises(TraceError, match="compressed data"):
            source_of(damaged).content()
    (tmp_path / f"app.log.1.{suffix}").write_bytes(whole)
    (tmp_path / "app.log").write_text("node=a role=follower term=1\nnode=b role=leader term=1\n", "utf-8")
    assert dscheck.verify(tmp_path).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("seconds", "total", "outcome"),
    [((1, 2, 3, 4), 4, "accepted"), ((1, 3, 2, 4), 4, "rejected"), ((1, 2, 3, 4), 9, "unknown")],
)
def test_hits_of_a_search_are_sorted_and_counted(seconds, total: int, outcome: str, tmp_path: Path) -> None:
    hits = [
        {"_id": str(second), "_source": {"@timestamp": f"2025-03-14T10:00:0{second}Z", "message": f"lock=L {step}"}}
        for second, step in zip(
            seconds, (f"node={node} hold={hold}" for node in "ab" for hold in (True, False)), strict=True
        )
    ]
    response = {"hits": {"total": {"value": total}, "hits": [hits[at] for at in (1, 2, 0, 3, 2)]}}
    (tmp_path / "hits.json").write_text(json.dumps(response, indent=2), "utf-8")
    assert dscheck.verify(tmp_path / "hits.json").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("steps", "outcome"), [("a+ a- b+ b-", "accepted"), ("a+ b+ a- b-", "rejected"), ("a+ b- a- b+ b-", "accepted")]
)
def test_false_hold_of_the_holder_releases_in_spans(steps: str, outcome: str, tmp_path: Path) -> None:
    resources = []
    for time, (node, sign) in enumerate(steps.split(), 1):
        attributes = [
            {"key": "lock", "value": {"stringValue": "L"}},
            {"key": "hold", "value": {"boolValue": sign == "+"}},
        ]
        event = {"name": "job lock", "timeUnixNano": 10 * time + 1, "attributes": attributes}
        span = {"name": "job", "startTimeUnixNano": 10 * time, "endTimeUnixNano": 10 * time + 2, "events": [event]}
        service = {"attributes": [{"key": "service.name", "value": {"stringValue": node}}]}
        resources.append({"resource": service, "scopeSpans": [{"spans": [span]}]})
    (tmp_path / "spans.json").write_text(json.dumps({"resourceSpans": resources}), "utf-8")
    assert dscheck.verify(tmp_path / "spans.json").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("role", "outcome"), [("leader", "rejected"), ("follower", "accepted")])
def test_containers_of_one_syslog_host_keep_their_hostnames(role: str, outcome: str, tmp_path: Path) -> None:
    steps = [("east", "a", "leader"), ("east", "b", role), ("west", "c", "follower")]
    lines = ("Apr  7 08:00:01 {} app: hostname={} role={} term=1\n".format(*step) for step in steps)
    (tmp_path / "app.log").write_text("".join(lines), "utf-8")
    assert dscheck.verify(tmp_path / "app.log").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "outcome"),
    [
        (["role=leader term=2"], "accepted"),
        (["role=leader term=1"], "rejected"),
        (["role=leader term=2", "node=c role=follower term=2"], "unknown"),
        (["role=leader term=2", *["node=b term=2"] * 1000, "node=c role=follower term=2"], "unknown"),
    ],
)
def test_file_with_one_node_is_that_node_throughout(lines, outcome, tmp_path):
    sources = {"db-1": ["node=a role=leader term=1"], "db-2": ["node=b role=follower term=1", *lines]}
    for name, own in sources.items():
        (tmp_path / f"{name}.log").write_text("\n".join(own), "utf-8")
    assert dscheck.verify(tmp_path).outcome == outcome


@pytest.mark.second_tier
def test_plain_pairs_agree_with_the_tokenizer():
    chance = random.Random(1)
    keys = ["a", "value", "node", "vars.x", "b-c", "é", "1"]
    values = ["x", "7", "1.0", "a.", "a:b", "/p", "True", "nil", "", '"a b"', '"7"', '"null"', '"a b=c"', "(x)", "a,b"]
    separators = [" ", " ", ", ", "  ", " x ", " GET /a,  50% ", " x,", " (x) ", " term = "]
    plain = 0
    for _ in range(5000):
        pairs = [f"{chance.choice(keys)}={chance.choice(values)}" for _ in range(chance.randint(1, 3))]
        text = chance.choice(["", "took it: ", "(", "a{"]) + chance.choice(separators).join(pairs)
        text += chance.choice(["", *separators]).rstrip()
        if found := plain_pairs(text):
            plain += 1
            written = {}
            expected = [(key, value, False, found[1][key]) for key, value in found[0].items()]
            assert (list(pairs_in(text, written)), written) == (expected, {})
    assert plain > 200


LEADERS = 'event won = "won term {term}" as "role=leader term={term}"\n'


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize(("second", "outcome"), [("n1", "accepted"), ("n2", "rejected")])
@pytest.mark.parametrize(
    "header",
    [
        "@timestamp,host.name,kubernetes.pod.name,message",
        "@timestamp,host.name,kubernetes.pod_name.keyword,message",
        "@timestamp,host.name,container.name,message",
        "timestamp,resource.labels.zone,resource.labels.pod_name,textPayload",
        "timestamp,resource.labels.zone,resource.labels.instance_id,textPayload",
        "@timestamp,host.name,k8s.pod.name,message",
        "Time,node_name,pod,Line,namespace,container",
    ],
)
@pytest.mark.parametrize("pages", [1, 2])
def test_downloaded_table_names_the_pod_and_not_its_machine(header, pages, second, outcome, tmp_path):
    steps = [("h", "n3", 1), ("g", "n1", 2), ("g", second, 2)]
    rows = [f"2025-03-14T10:00:0{at}Z,{host},{pod},won term {term}" for at, (host, pod, term) in enumerate(steps)]
    files = [tmp_path / name for name in ("first.csv", "later.csv")[:pages]]
    for file, own in zip(files, [rows] if pages == 1 else [rows[:2], rows[2:]], strict=True):
        file.write_text("".join([f"{header}\n", *(row + ",shop,db" * ("namespace" in header) + "\n" for row in own)]))
    rule = 'rule r: forall e in won: e.message != "" and e.term > 0\n'
    (tmp_path / "rules.dsc").write_text(LEADERS + rule, "utf-8")
    assert dscheck.verify(files, rules=tmp_path / "rules.dsc").outcome == outcome


def stern(*steps: tuple[str, str, str, str]) -> str:
    keys = ("nodeName", "namespace", "podName", "message")
    return "".join(json.dumps(dict(zip(keys, step, strict=True), containerName="db")) + "\n" for step in steps)


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", ["", 'event won = "term={term}" as "role=leader term={term}"\n'])
@pytest.mark.parametrize(
    ("first", "second", "outcome"),
    [
        (("h", "shop", "db-0", ""), ("h", "shop", "db-1", ""), "rejected"),
        (("h", "shop", "db-0", ""), ("g", "shop", "db-0", ""), "accepted"),
        (("h", "east", "db-0", ""), ("g", "west", "db-0", ""), "rejected"),
        (("h", "shop", "db-0", " replica_id=1"), ("h", "shop", "db-0", " replica_id=2"), "rejected"),
    ],
)
def test_pod_replaces_the_machine_of_kubernetes(first, second, outcome, rules, tmp_path):
    steps = [(("f", "shop", "db-2", first[3].replace("1", "3")), 1), (first, 2), (second, 2)]
    (tmp_path / "all.json").write_text(stern(*((*one[:3], f"role=leader term={term}{one[3]}") for one, term in steps)))
    (tmp_path / "rules.dsc").write_text(rules, "utf-8")
    options = {"rules": tmp_path / "rules.dsc"} if rules else {}
    assert dscheck.verify(tmp_path / "all.json", **options).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("formula", "outcome"),
    [
        ('forall a in taken: a.node == "db-0"', "accepted"),
        ("forall a in taken, b in done: a -> b and b.ts - a.ts < 5s", "accepted"),
        ("forall a in taken, b in done: b.ts - a.ts < 3s", "rejected"),
        ('forall e in lines: e.level != "ERROR"', "rejected"),
        ('forall e in taken: e.level != "ERROR"', "accepted"),
    ],
)
def test_record_without_a_time_has_that_of_its_message(formula, outcome, tmp_path):
    messages = {
        "db-0": "2025-03-14T10:00:01.000Z INFO job 7 taken",
        "db-1": "2025-03-14T10:00:05.000Z ERROR job 7 done",
    }
    (tmp_path / "all.json").write_text(stern(*(("h", "shop", *item) for item in messages.items())))
    (tmp_path / "rules.dsc").write_text(f"{JOBS}rule r: {formula}\n", "utf-8")
    assert dscheck.verify(tmp_path / "all.json", rules=tmp_path / "rules.dsc").outcome == outcome


TAKEN_FIRST = "forall b in done: exists a in taken: a.id == b.id and a -> b"
ONE_WRITER = "forall a, b in taken: a.node == b.node"
MIXED = "2025-03-14T10:00:01Z job 7 {}\nI0314 10:00:02.204000       1 main.go:12] job 7 {}\n"
ROWS = "2025-03-14T10:00:01Z,{},vm1,job 7 taken\n2025-03-14T10:00:02Z,{},vm2,job 7 taken\n"


@pytest.mark.parametrize(
    ("name", "text", "formula", "outcome"),
    one_healthy(
        [
            ("app.log", MIXED.format("taken node=a", "done node=a"), TAKEN_FIRST, "accepted"),
            ("app.log", MIXED.format("done node=a", "taken node=a"), TAKEN_FIRST, "rejected"),
            ("app.log", stern(("h", "a", "p", "job 7 taken"), ("h", "a", "q", "job 7 done")), TAKEN_FIRST, "accepted"),
            ("app.log", stern(("h", "a", "p", "job 7 done"), ("h", "a", "q", "job 7 taken")), TAKEN_FIRST, "rejected"),
            *(
                ("app.log", text, "forall a in taken, b in done: b.ts - a.ts < 9s", "unknown")
                for messages in [("job 1741946401000 taken", "job 1741946401000 done")]
                for text in (
                    "".join(json.dumps({"level": "info", "message": one}) + "\n" for one in messages),
                    stern(*(("h", "a", "p", one) for one in messages)),
                )
            ),
            (
                "app.log",
                "".join(f"job 7 taken nodeName={at} namespace=a pod=p\n" for at in "gh"),
                ONE_WRITER,
                "rejected",
            ),
            (
                "a.csv",
                "@timestamp,kubernetes.pod.name,host.name,message\n" + ROWS.format("-", "-"),
                ONE_WRITER,
                "rejected",
            ),
            ("a.csv", "@timestamp,container.name,host,message\n" + ROWS.format("db", "db"), ONE_WRITER, "rejected"),
        ]
    ),
    ids=[
        *(f"{case} {order}" for case in ("klog after a date", "pods without times") for order in ("in order", "late")),
        *("id like a time", "id like a time in a pod", "pod as a subject", "empty pod", "container on two hosts"),
    ],
)
def test_node_time_and_direction_are_not_guessed_from_data(name, text, formula, outcome, tmp_path):
    (tmp_path / name).write_text(text, "utf-8")
    (tmp_path / "rules.dsc").write_text(f"{JOBS}rule r: {formula}\n", "utf-8")
    report = dscheck.verify(tmp_path / name, rules=tmp_path / "rules.dsc")
    assert report.outcome == outcome, str(report)


def test_klog_beside_dates_takes_their_year(tmp_path):
    (log := tmp_path / "app.log").write_text(MIXED.format("taken", "done"), "utf-8")
    (rules := tmp_path / "rules.dsc").write_text(f"{JOBS}rule r: {TAKEN_FIRST}\n", "utf-8")
    assert dscheck.verify(log, rules=rules).outcome == "accepted"
    assert dscheck.verify(log, rules=rules, year=2025).outcome == "accepted"
    log.write_text(MIXED.format("done", "taken"), "utf-8")
    assert dscheck.verify(log, rules=rules).outcome != "accepted"
