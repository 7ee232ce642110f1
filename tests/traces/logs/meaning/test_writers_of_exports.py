"""The nodes, lines, order and locations of exports, and the same choice of the node in logs and tables."""

import csv
import io
import json
from pathlib import Path

import pytest

import dscheck
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.readers.exports import collectors
from tests.support.fixtures.spans import attributes
from tests.support.fixtures.tiered_cases import one_healthy, only_first

SECOND = 1746522000
OWNER = 'event ran = "ran job {id}"\nrule r: forall a, b in ran: a.id == b.id implies a.node == b.node\n'
NO_ERRORS = 'rule r: forall e in lines: e.level != "ERROR"\n'
ORDER = 'event paid = "paid"\nevent shipped = "shipped"\nrule r: forall s in shipped: exists p in paid: p -> s\n'
LEADS = "ran job 1 role=leader term=2"


def date(second):
    return f"2025-05-06T09:00:{second:02}.000Z"


def nested(labels):
    whole = {}
    for key, value in labels.items():
        *path, last = key.split(".")
        inner = whole
        for name in path:
            inner = inner.setdefault(name, {})
        inner[last] = value
    return whole


def loki(steps):
    streams = [{"stream": labels, "values": [[f"{SECOND + at}000000000", text]]} for at, labels, text in steps]
    return json.dumps({"data": {"resultType": "streams", "result": streams}})


def otlp(steps, own=()):
    resources = []
    for at, labels, text in steps:
        record = {"timeUnixNano": f"{SECOND + at}000000000", "body": {"stringValue": text}, "attributes": list(own)}
        resources.append({"resource": {"attributes": attributes(labels)}, "scopeLogs": [{"logRecords": [record]}]})
    return json.dumps({"resourceLogs": resources})


def elasticsearch(steps):
    hits = [{"_source": {"@timestamp": date(at), "message": text, **nested(labels)}} for at, labels, text in steps]
    return json.dumps({"hits": {"hits": hits}})


def cloud_logging(steps):
    request = {"logName": "requests", "resource": {}, "severity": "INFO", "timestamp": date(0)}
    entries = [{"textPayload": text, "resource": {"labels": own}, "timestamp": date(at)} for at, own, text in steps]
    return json.dumps([request, *entries])


def fluent_bit(steps):
    return "\n".join(json.dumps({"date": date(at), "log": text, **nested(labels)}) for at, labels, text in steps)


def dotted_log(steps):
    return "\n".join(json.dumps({"time": date(at), "level": "info", "msg": text, **own}) for at, own, text in steps)


def nested_log(steps):
    return dotted_log([(at, nested(labels), text) for at, labels, text in steps])


def table(steps):
    rows = [{"time": date(at), "message": text, **labels} for at, labels, text in steps]
    writer = csv.DictWriter(out := io.StringIO(), list(rows[0]))
    writer.writeheader()
    writer.writerows(rows)
    return out.getvalue()


EXPORTS = [loki, otlp, elasticsearch, cloud_logging, fluent_bit]


@pytest.fixture
def verify(tmp_path: Path):
    def verified(text, **files):
        log = tmp_path / ("all.csv" if text.startswith("time,") else "all.json")
        log.write_text(text + "\n", "utf-8")
        for name, content in files.items():
            (tmp_path / name).write_text(content, "utf-8")
        return dscheck.verify(log, **{name: tmp_path / name for name in files})

    return verified


# The labels that two writers share, the one in which they differ, and whether that makes two nodes.
WRITERS = [
    ({"host.name": "h"}, "service.node.name", True),
    ({"host.name": "h"}, "kubernetes.pod.name", True),
    ({"host.name": "h"}, "container.name", True),
    ({"node_name": "h"}, "pod", True),
    ({"container.name": "db"}, "host.name", True),
    ({"kubernetes.pod_name": "db"}, "kubernetes.namespace_name", True),
    ({"k8s.pod.name": "db"}, "k8s.cluster.name", True),
    ({"pod": "db"}, "namespace", True),
    ({"kubernetes.pod.name": "db"}, "host.name", False),
    ({"service.instance.id": "db"}, "k8s.pod.name", False),
]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("form", [*EXPORTS, dotted_log, nested_log, table])
@pytest.mark.parametrize(("shared", "key", "are_two"), WRITERS, ids=str)
def test_labels_rank_alike_in_every_format(form, shared, key, are_two, verify):
    other = dict.fromkeys((*shared, key), "other")
    steps = [
        (1, other, "ran job 2 role=leader term=1"),
        (2, shared | {key: "a"}, LEADS),
        (3, shared | {key: "b"}, LEADS),
    ]
    outcome = "rejected" if are_two else "accepted"
    assert verify(form(steps), rules=OWNER).outcome == outcome
    if form is not table:
        assert verify(form(steps)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [dotted_log, nested_log])
def test_object_names_the_node(form, verify):
    text = form([(1, {"node.name": "a"}, LEADS), (2, {"node.name": "b"}, LEADS)])
    assert (verify(text).outcome, verify(text, rules=OWNER).outcome) == ("rejected", "rejected")


@pytest.mark.second_tier
def test_units_of_one_host_are_nodes(verify):
    assert verify(loki([(at, {"host": "h", "unit": f"web@{at}"}, LEADS) for at in (1, 2)])).outcome == "rejected"


@pytest.mark.second_tier
def test_namesake_after_the_sample_is_another_node(verify):
    first = [(1, {"pod": f"db-{at % 2}", "namespace": "east"}, "role=follower term=1") for at in range(1001)]
    last = [(2, {"pod": "db-0", "namespace": name}, LEADS) for name in ("east", "west")]
    assert verify(dotted_log(first + last)).outcome == "rejected"


@pytest.mark.second_tier
def test_containers_of_two_files_keep_their_machines(tmp_path):
    for host in "gh":
        steps = [(1, "web", "role=follower term=2"), (2, "db", LEADS)]
        text = nested_log([(at, {"host.name": host, "container.name": name}, line) for at, name, line in steps])
        (tmp_path / f"{host}.log").write_text(text + "\n", "utf-8")
    assert dscheck.verify(tmp_path, merge=True).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("pids", "outcome"), [("7788", "accepted"), ("7878", "rejected")])
@pytest.mark.parametrize("key", ["host.name", "service.name"])
def test_successive_processes_are_restarts(key, pids, outcome, verify):
    steps = [(at, {key: "h", "process.pid": pid}, "ran job 1") for at, pid in enumerate(pids)]
    assert verify(otlp(steps), rules=OWNER).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("form", EXPORTS)
def test_streams_of_one_node_must_agree(form, verify):
    def export(job, key="slot", values="ab"):
        lines = ("INFO ran job 1", f"INFO ran job {job}")
        return form([(at, {"host": "h", key: values[at]}, lines[at]) for at in (0, 1)])

    report = verify(export(1), rules=OWNER)
    assert (report.outcome, "node = slot" in str(report)) == ("unknown", True)
    assert verify(export(2), rules=OWNER).outcome == "accepted"
    assert verify(export(1, "level", ("info", "warn")), rules=OWNER).outcome == "accepted"
    assert verify(export(1, "source", ("stdout", "stderr")), rules=OWNER).outcome == "accepted"
    for fields, outcome in (("action=run", "unknown"), ("node={slot}", "rejected"), ("node={host}", "accepted")):
        report = verify(export(1), rules=OWNER.replace("\n", f' as "{fields}"\n', 1))
        assert report.traces[0].findings[0].outcome == outcome
    assert verify(export(1), rules=OWNER, mapping="node = slot").outcome == "rejected"
    assert verify(export(1), rules=OWNER, mapping='node = "h"').outcome == "accepted"


def test_stream_without_a_label_is_another_stream(verify):
    text = loki([(1, {"host": "h"}, "ran job 1 step=run"), (2, {"host": "h", "slot": "b"}, "ran job 1 step=run")])
    assert verify(text, rules=OWNER).outcome == "unknown"
    rule = "rule r: forall a, b in run: a.node == b.node"
    assert verify(text, rules=rule, mapping="action = step").outcome == "unknown"


def test_container_that_a_service_handles_is_no_node(verify):
    text = dotted_log([(at, {"container_name": name}, "ran job 1") for at, name in enumerate(("photos", "mail"))])
    assert verify(text, rules=OWNER).outcome == "accepted"


def test_tag_of_fluent_bit_is_a_label(verify):
    text = "\n".join(f'web-{at}: [{SECOND + at}.5, {{"log":"ran job 1"}}]' for at in (1, 2))
    assert verify(text, rules=OWNER).outcome == "unknown"
    assert verify(text, rules=OWNER, mapping="node = tag").outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("form", EXPORTS)
@pytest.mark.parametrize("key", ["slot", "kubernetes.labels.slot"])
def test_mapping_gives_the_checks_a_label(form, key, verify):
    text = form([(at, {"host": "h", key: f"s{at}"}, f"INFO {LEADS}") for at in (1, 2)])
    report = verify(text)
    assert (report.outcome, f"node = {key}" in str(report)) == ("unknown", True)
    assert verify(text, mapping=f"node = {key}").outcome == "rejected"


def otlp_attributes(steps):
    return otlp([(at, {}, text) for at, _, text in steps], attributes(steps[0][1]))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("level", "outcome", "extra", "form"),
    one_healthy(
        [
            (level, outcome, extra, form)
            for level, outcome in (("INFO", "accepted"), ("ERROR", "rejected"))
            for extra in ({"env": "prod"}, {"fields.env": "prod"}, {"kind": "Job", "role": "web"}, None)
            for form in (*EXPORTS, otlp_attributes)
        ],
        column=1,
    ),
    ids=lambda value: getattr(value, "__name__", str(value)),
)
def test_further_label_leaves_the_line_as_it_is(form, extra, level, outcome, verify):
    line = f"{date(1)} {level} cache warm"
    assert verify(form([(1, extra or {"event.original": line}, line)]), rules=NO_ERRORS).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [elasticsearch, fluent_bit])
@pytest.mark.parametrize(
    ("fields", "text", "outcome"),
    [
        ({"role": "leader", "term": 2}, "won", "rejected"),
        ({}, LEADS, "rejected"),
        ({"is_leader": True}, "won", "unknown"),
    ],
)
def test_fields_beside_a_line_are_read(form, fields, text, outcome, verify):
    steps = [(1, {"node": "c"}, "role=follower term=2"), (1, {"node": "a"}, LEADS), (2, {"node": "b", **fields}, text)]
    assert verify(form([(at, own, f"INFO {line}") for at, own, line in steps])).outcome == outcome


def hits(steps, *, is_descending, has_offsets):
    """Return a response to a search. The steps are in the order of writing, and with offsets, indexed in reverse."""
    listed = [
        (second, {"host.name": host} | ({"log.offset": offset} if has_offsets else {}), f"INFO {text}")
        for offset, (second, host, text) in enumerate(steps)
    ]
    return elasticsearch(sorted(listed[:: -1 if has_offsets else 1], key=lambda hit: hit[0], reverse=is_descending))


@pytest.mark.second_tier
@pytest.mark.parametrize("is_descending", [False, True])
@pytest.mark.parametrize("has_offsets", [False, True])
@pytest.mark.parametrize("is_healthy", [False, True])
def test_ties_of_elasticsearch(is_descending, has_offsets, is_healthy, verify):
    tie = ["paid lock=L hold=true", "shipped lock=L hold=false"][:: 1 if is_healthy else -1]
    steps = [(0, "b", "up"), (1, "a", "up"), *((2, "a", text) for text in tie)]
    steps += [(3, "b", "lock=L hold=true"), (4, "b", "lock=L hold=false"), (5, "a", "idle")]
    text = hits(steps, is_descending=is_descending, has_offsets=has_offsets)
    outcome = "accepted" if is_healthy else "rejected"
    if is_descending and not has_offsets:
        outcome = "unknown"
    assert (verify(text, rules=ORDER).outcome, verify(text).outcome) == (outcome, outcome)
    assert verify(text, rules=NO_ERRORS).outcome == "accepted"


@pytest.mark.parametrize(
    ("first", "tied", "outcome"), [("paid", "shipped", "accepted"), ("shipped", "paid", "rejected")]
)
def test_tie_that_decides_nothing_keeps_the_verdict(first, tied, outcome, verify):
    steps = [(1, "a", first), (2, "a", tied), (2, "a", "paid"), (3, "a", "idle")]
    assert verify(hits(steps, is_descending=True, has_offsets=False), rules=ORDER).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [loki, otlp, elasticsearch, cloud_logging])
@pytest.mark.parametrize("indent", [None, 2])
def test_each_record_has_its_own_location(form, indent, tmp_path):
    text = json.dumps(
        json.loads(form([(at, {"pod": "a"}, f"role=leader term={at}") for at in (1, 2, 3)])), indent=indent
    )
    (tmp_path / "all.json").write_text(text, "utf-8")
    (trace,) = read_traces([str(tmp_path / "all.json")])
    assert len({event.place for event in trace.events}) == 3
    if indent:
        for event in trace.events:
            assert f"term={event.term}" in "".join(text.split("\n")[event.place.line :][:4])


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [loki, fluent_bit])
def test_export_is_parsed_once(form, verify, monkeypatch):
    readings = []
    documents = collectors.documents
    monkeypatch.setattr(collectors, "documents", lambda source: readings.append(source) or documents(source))
    steps = [(1, {"pod": "a"}, LEADS), *[(2, {"pod": "a"}, "idle")] * 1100, (3, {"pod": "b"}, LEADS)]
    monkeypatch.setattr("dscheck.verification.explaining.quotations.entries_at", lambda *_: {})  # It reads an excerpt.
    monkeypatch.setattr(
        "dscheck.verification.settling.run_guesses._may_rest_on_keys", lambda *_: False
    )  # So does a guess.
    assert (verify(form(steps)).outcome, len(readings)) == ("rejected", 1)


def pod(name, namespace="east"):
    return {"kubernetes.pod_name": name, "kubernetes.namespace_name": namespace}


def saved(folder, form, logs):
    paths = [folder / name.replace("log", "csv" if form is table else "log") for name in logs]
    for path, steps in zip(paths, logs.values(), strict=True):
        path.parent.mkdir(exist_ok=True)
        path.write_text(form(steps) + "\n", "utf-8")
    return paths


def election(second, namespace):
    return [(second, pod("db-1", namespace), "role=follower term=2"), (second + 1, pod("db-0", namespace), LEADS)]


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("form", [loki, fluent_bit, dotted_log, nested_log, table])
@pytest.mark.parametrize("names", [("a.log", "b.log"), ("a.log.1", "a.log")])
@pytest.mark.parametrize(("namespace", "outcome"), [("east", "accepted"), ("west", "rejected")])
def test_namesakes_in_two_files_are_two_nodes(form, names, namespace, outcome, tmp_path):
    first = [(0, pod("db-1", "north"), "ran job 2 role=follower term=1"), *election(1, "east")]
    second = [(3, pod("db-1", "north"), "ran job 2 role=follower term=1"), *election(4, namespace)[1:]]
    paths = saved(tmp_path, form, dict(zip(names, (first, second), strict=True)))
    (rules := tmp_path / "rules").write_text(OWNER, "utf-8")
    assert dscheck.verify(paths, rules=rules, merge=True, format="csv" if form is table else None).outcome == outcome
    if form is not table:
        assert dscheck.verify(paths, merge=True).outcome == outcome


@pytest.mark.second_tier
def test_namesakes_that_are_not_read_together_are_a_doubt(tmp_path):
    paths = saved(tmp_path, nested_log, {"a.log": election(1, "east"), "b.log": election(3, "west")})
    assert dscheck.verify(paths).outcome == "unknown"
    assert dscheck.verify(paths, merge=False).outcome == "accepted"
    assert dscheck.verify([dscheck.read_trace(path) for path in paths], merge=True).outcome == "unknown"
    assert dscheck.verify(dscheck.read_traces(paths, merge=True)).outcome == "rejected"
    report = dscheck.verify([*paths, tmp_path / "absent.log"], merge=True)
    assert (len(report.errors), report.traces[0].outcome) == (1, "rejected")


@pytest.mark.second_tier
def test_pods_of_one_machine_in_their_own_files_are_two_nodes(tmp_path):
    paths = saved(tmp_path, dotted_log, {f"{name}.log": [(1, {"pod": name, "node_name": "h"}, LEADS)] for name in "ab"})
    (rules := tmp_path / "rules").write_text(OWNER, "utf-8")
    assert dscheck.verify(paths, merge=True).outcome == "rejected"
    assert dscheck.verify(paths, rules=rules).outcome == "rejected"


@pytest.mark.second_tier
def test_containers_without_a_namesake_keep_their_names(tmp_path):
    lines = [(1, "a", "kind=send msg=m1 peer=b"), (2, "b", "kind=recv msg=m1 peer=a")]
    steps = [(at, {"container.name": name, "host.name": "h"}, text) for at, name, text in lines]
    assert dscheck.verify(saved(tmp_path, nested_log, {"one.log": steps, "two.log": steps})).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("form", "key", "label", "values", "outcome"),
    [
        (nested_log, "kubernetes.pod_name", "cluster", "xy", "accepted"),
        (dotted_log, "node_name", "pod", "xy", "accepted"),
        (elasticsearch, "host.name", "instance_id", "xy", "accepted"),
        (elasticsearch, "host.name", "namespace", "xy", "accepted"),
        (elasticsearch, "host.name", "filename", ("vote.py", "beat.py"), "accepted"),
        (fluent_bit, "host.name", "filename", ("/log/x.log", "/log/y.log"), "rejected"),
        (fluent_bit, "env", "instance_id", "xy", "rejected"),
    ],
)
def test_subject_of_a_line_is_no_writer(form, key, label, values, outcome, verify):
    steps = [(1, {key: "b"}, "INFO role=follower term=2")]
    steps += [(2, {key: "a", label: value}, f"INFO {LEADS}") for value in values]
    assert verify(form(steps)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("label", "outcome"), [("namespace", "accepted"), ("cluster", "rejected")])
def test_bare_label_counts_only_without_that_of_the_collector(label, outcome, verify):
    steps = [(at, own | {label: value}, text) for value in "xy" for at, own, text in election(1, "east")]
    assert verify(nested_log(steps)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("is_parsed", "outcome"), [(True, "accepted"), (False, "rejected")])
def test_cluster_beside_a_line_of_json(is_parsed, outcome, verify):
    steps = [
        (at, own | {"cluster": name}, json.dumps({"msg": text} | ({"cluster": name} if is_parsed else {})))
        for name in "xy"
        for at, own, text in election(1, "east")
    ]
    assert verify(fluent_bit(steps)).outcome == outcome


@pytest.mark.parametrize(
    ("tie", "last", "outcome"),
    [
        (("candidate term=2", "leader term=2"), "leader term=3", "accepted"),
        (("candidate term=2", "leader term=2"), "leader term=2", "rejected"),
        (("candidate term=1", "leader term=2"), "leader term=3", "unknown"),
        (("leader", "follower"), "leader", "unknown"),
    ],
)
def test_roles_of_one_term_need_no_order(tie, last, outcome, verify):
    steps = [(0, "b", "up"), (1, "a", "up"), *((2, "a", f"role={role}") for role in tie), (3, "b", f"role={last}")]
    assert verify(hits(steps, is_descending=True, has_offsets=False)).outcome == outcome


def test_nodes_within_one_pod_keep_their_names(verify):
    lines = [(1, "a", "kind=send msg=m1 peer=b"), (2, "b", "kind=recv msg=m1 peer=a")]
    steps = [(at, {"pod": "test", "node_name": name}, text) for at, name, text in lines]
    assert verify(dotted_log(steps)).outcome == "accepted"


@pytest.mark.parametrize(("start", "outcome"), [(6, "accepted"), (2, "rejected")])
def test_processes_in_two_files_are_nodes_if_they_overlap(start, outcome, tmp_path):
    logs = {
        f"web-{pid}.log": [(at, {"host.name": "h", "process.pid": pid}, "ran job 1") for at in times]
        for pid, times in (("7", (1, 5)), ("8", (start, 9)))
    }
    (rules := tmp_path / "rules").write_text(OWNER, "utf-8")
    assert dscheck.verify(saved(tmp_path, otlp, logs), rules=rules).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("form", "shared", "key"),
    [
        (dotted_log, {"pod": "db"}, "namespace"),
        (dotted_log, {"pod": "db"}, "node_name"),
        (fluent_bit, {"pod": "db", "host": "h"}, "namespace"),
    ],
)
def test_bare_pods_are_separated_by_a_label_that_one_line_lacks(form, shared, key, verify):
    steps = [(1, {"pod": "web"}, "role=follower term=2"), *((2, shared | {key: value}, LEADS) for value in "ab")]
    assert verify(form(steps)).outcome == "rejected"


@pytest.mark.second_tier
def test_replicas_of_one_job_are_separated_by_their_units(verify):
    assert verify(loki([(at, {"job": "journal", "unit": f"web@{at}"}, LEADS) for at in (1, 2)])).outcome == "rejected"


def test_tie_is_not_separated_by_equal_times_in_its_lines(verify):
    steps = [
        (at, {"host.name": "a"}, f"{date(at)} INFO {text}") for at, text in ((2, "paid"), (2, "shipped"), (1, "up"))
    ]
    assert [trace.outcome for trace in verify(elasticsearch(steps), rules=ORDER).traces] == ["unknown"]


@pytest.mark.parametrize(("action", "outcome"), [("", "accepted"), (" action=enter", "unknown")])
def test_tie_is_separated_by_locks_unless_it_has_actions(action, outcome, verify):
    holds = [(1, "a", "true"), (2, "a", "false"), (3, "b", "true"), (4, "b", "false")]
    steps = [(at, host, f"lock={lock} hold={hold}{action}") for at, host, hold in holds for lock in "LM"]
    assert verify(hits(steps, is_descending=True, has_offsets=False)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("printed", "outcome"), [("unit", "accepted"), ("step", "rejected")])
def test_unit_that_was_parsed_from_the_line_is_no_writer(printed, outcome, verify):
    steps = [(1, {"host.name": "b"}, "INFO role=follower term=2")]
    steps += [(2, {"host.name": "a", "unit": value}, f"INFO {LEADS} {printed}={value}") for value in "xy"]
    assert verify(elasticsearch(steps)).outcome == outcome


OF_WRITER = ["runtime", "app.runtime", "toplevel", "port_offset", "queue_priority", "codename", "event_processor"]
OF_LINE = ["asctime", "requestTime", "detected_level", "SYSLOG_FACILITY", "traceID", "event.hash", "code_lineno"]


@pytest.mark.parametrize("key", OF_WRITER + only_first(OF_LINE))
def test_label_of_a_line_is_recognized_by_whole_words(key, verify):
    text = loki([(at, {"host": "h", key: value}, "ran job 1") for at, value in enumerate("ab")])
    assert verify(text, rules=OWNER).outcome == ("accepted" if key in OF_LINE else "unknown")


SOON = 'event ran = "ran job {id}"\nrule r: forall a, b in ran: a.ts - b.ts < 5s\n'
NO_PANIC = 'rule r: forall e in lines: e.message != "panic"\n'


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [dotted_log, loki, table])
@pytest.mark.parametrize(
    ("rule", "rules"),
    [
        ("level = sev", NO_ERRORS),
        ("other.level = sev", NO_ERRORS),
        ("text = said", NO_PANIC),
        ("ts = began", SOON),
        ("node = who", OWNER),
    ],
)
def test_misspelled_key_of_a_mapping_is_no_pass(form, rule, rules, verify):
    fields = {"level": "info", "sev": "ERROR", "said": "panic"}
    text = form([(at, fields | {"began": date(9 * at), "who": f"w{at}"}, "ran job 1") for at in (1, 2)])
    assert verify(text, rules=rules, mapping=rule).outcome == "rejected"
    report = verify(text, rules=rules, mapping=f"{rule}x")
    assert [trace.outcome for trace in report.traces] == ["unknown"]


def test_rule_of_a_mapping_need_only_fit_one_file(tmp_path):
    paths = saved(tmp_path, dotted_log, {"a.log": [(1, {}, "up")], "b.log": [(2, {"sev": "INFO"}, "up")]})
    (rules := tmp_path / "rules").write_text(NO_ERRORS, "utf-8")
    (mapping := tmp_path / "mapping").write_text("level = sev\nts = unread", "utf-8")
    assert dscheck.verify(paths, rules=rules, mapping=mapping).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize("shared", [{}, {"service.name": "web"}], ids=str)
@pytest.mark.parametrize(
    ("files", "outcome"),
    [  # the second, the process and the job of each line
        ({"web-7.log": "171 571", "web-8.log": "681 981"}, "accepted"),
        ({"web-7.log": "171 571", "web-8.log": "281 981"}, "rejected"),
        ({"east-7.log": "171 571", "west-8.log": "681 981"}, "rejected"),
        ({"east/web-7.log": "171 571", "west/web-8.log": "681 981"}, "rejected"),
        ({"east/web-7.log": "171", "east/web-8.log": "681", "west/web-9.log": "992"}, "accepted"),
        ({"east.log": "111 282 311", "west.log": "411 511"}, "rejected"),
        ({"web-1.log": "111 511", "web-2.log": "621 921"}, "rejected"),
        ({"a.log": "171 282 371", "b.log": "471 571"}, "accepted"),
        ({"a.log": "171 282 371", "b.log": "472 571"}, "rejected"),
        ({"a.log": "171 282 571", "b.log": "371 471"}, "rejected"),
    ],
    ids=str,
)
def test_processes_without_a_host_in_two_files(shared, files, outcome, tmp_path):
    logs = {
        name: [(int(at), shared | {"process.pid": pid}, f"ran job {job}") for at, pid, job in lines.split()]
        for name, lines in files.items()
    }
    (rules := tmp_path / "rules").write_text(OWNER, "utf-8")
    assert dscheck.verify(saved(tmp_path, otlp, logs), rules=rules).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [loki, otlp])
@pytest.mark.parametrize("label", ["9", "spring"])
@pytest.mark.parametrize(("term", "outcome"), [(2, "accepted"), (1, "rejected")])
def test_field_of_the_lines_hides_a_label_of_its_name(form, label, term, outcome, verify):
    lines = [("a", "up"), ("a", "role=leader epoch=1"), ("b", "up"), ("b", f"role=leader epoch={term}")]
    steps = [(at, {"pod": name, "epoch": label}, f"INFO {text}") for at, (name, text) in enumerate(lines)]
    assert verify(form(steps), mapping="term = epoch").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("first", ["up", "loaded epoch=0", "role=follower epoch=0", "role=follower epoch=1"])
def test_events_without_a_key_read_the_label(first, verify):
    lines = [("c", first), ("a", "role=leader"), ("a", "role=follower"), ("b", "role=leader")]
    steps = [(at, {"pod": name, "epoch": "1"}, f"INFO {text}") for at, (name, text) in enumerate(lines)]
    assert verify(loki(steps), mapping="term = epoch").outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("label", "outcome"), [("2", "accepted"), ("1", "rejected")])
def test_rules_read_a_mapped_label_that_another_line_contradicts(label, outcome, verify):
    lines = [("a", "1", "won epoch=0"), ("a", "1", "won epoch=1"), ("b", label, "won")]
    steps = [(at, {"pod": name, "epoch": epoch}, f"INFO {text}") for at, (name, epoch, text) in enumerate(lines)]
    rules = 'event won = "won"\nrule r: forall a, b in won: a.term == b.term implies a.node == b.node'
    assert verify(loki(steps), rules=rules, mapping="term = epoch").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("fields", "outcome"), [({}, "accepted"), ({"exception": "full"}, "rejected")])
def test_second_rule_for_the_level_need_not_fit(fields, outcome, verify):
    mapping = "level = level\nlevel = exception\n  * -> ERROR"
    assert verify(dotted_log([(1, fields, "up")]), rules=NO_ERRORS, mapping=mapping).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("first", ["loaded epoch=0", "role=follower epoch=0"])
@pytest.mark.parametrize(("label", "outcome"), [("2", "accepted"), ("1", "rejected")])
def test_events_in_prose_read_the_label(first, label, outcome, verify):
    lines = [("a", "1", first), ("a", "1", "won"), ("b", label, "won")]
    steps = [(at, {"pod": name, "epoch": epoch}, f"INFO {text}") for at, (name, epoch, text) in enumerate(lines)]
    mapping = "term = epoch\nrole = role\nrole = @text\n  /won/ -> leader"
    assert verify(loki(steps), mapping=mapping).outcome == outcome


@pytest.mark.parametrize(("node", "outcome"), [("n{id}", "accepted"), ("{node}-{id}", "unknown")])
def test_declared_node_needs_no_rule_of_a_mapping(node, outcome, verify):
    text = dotted_log([(at, {"host": f"h{at}"}, f"ran job {at}") for at in (1, 2)])
    rules = f'event ran = "ran job {{id}}" as "node={node} role=leader term={{id}}"'
    assert verify(text, rules=rules, mapping="node = who").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rule", "rules"),
    [
        ("node = host", ORDER),
        ("ts = time", ORDER),
        ("ts = time", 'event paid = "paid"\nrule r: forall p in paid: remaining(p) < 9s'),
        ("ts = time", 'event won = "won {t}" as "role=leader term={t}"'),
        ("text = msg", 'optional event panic = "panic"\nrule r: forall p in panic: false'),
    ],
)
def test_misspelled_key_matters_to_rules_that_do_not_name_it(rule, rules, verify):
    lines = [("a", "paid"), ("a", "shipped"), ("a", "won 1"), ("b", "won 2")]
    text = dotted_log([(at, {"host": host}, message) for at, (host, message) in enumerate(lines)])
    assert verify(text, rules=rules, mapping=rule).outcome == "accepted"
    assert verify(text, rules=rules, mapping=f"{rule}x").outcome == "unknown"


def test_mapped_label_is_the_role_although_a_line_repeats_it(verify):
    lines = [("a", "INFO state=leader"), ("b", "INFO up")]
    steps = [(at, {"pod": name, "state": "leader", "epoch": "1"}, text) for at, (name, text) in enumerate(lines)]
    assert verify(loki(steps), mapping="role = state\nterm = epoch").outcome == "rejected"


@pytest.mark.second_tier
def test_process_with_a_host_is_not_named_after_its_file(tmp_path):
    names = {7: "first-7.log", 8: "second-8.log"}
    logs = {name: [(pid, {"host.name": "h", "process.pid": str(pid)}, "ran job 1")] for pid, name in names.items()}
    (rules := tmp_path / "rules").write_text(OWNER, "utf-8")
    assert dscheck.verify(saved(tmp_path, otlp, logs), rules=rules).outcome == "accepted"
