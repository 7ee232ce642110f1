"""A verdict is withheld if it changes when streams, files, pieces or processes are the nodes."""

import json
import re

import pytest

import dscheck
from tests.support.rule_logs import verified_files

OWNER = 'event e = "serves {id}"\nrule owner: forall a, b in e: a.id == b.id implies a.node == b.node\n'
PAID = """
event o = "orders {id}"
event p = "pays {id}"
rule paid: forall x in p: exists y in o: x.id == y.id and x.node == y.node
"""
ROLES = """
optional event wins = "wins" as "role=leader"
optional event yields = "yields" as "role=follower"
optional event term = "leads {t}" as "role=leader term={t}"
optional event enters = "enters" as "lock=L hold=true"
optional event leaves = "leaves" as "lock=L hold=false"
"""
CRAWLERS = "a.log: @1 serves 5 host=x, @5 serves 1 host=y | b.log: @2 serves 6 host=x, @6 serves 1 host=y"
MIRRORS = "a.log: @1 serves 1 host=x, @5 serves 1 host=y | b.log: @3 serves 2 host=x, @4 serves 2 host=y"
CONCATENATED = "all.log: @1 serves 1, @9 serves 2, @2 serves 3, @8 serves 1"
KILLED_EARLY = "all.log: @0 serves 1, @3 serves 2, @0 serves 3, @2 serves 1, @20 serves 4"
WORKERS = "b.log: @0 yields | a.log: @1 wins pid=7, @3 wins pid=8"
STRICT = {"strict": True}

CASES = {
    "files": (OWNER, CRAWLERS, {}, "unknown"),
    "files that agree": (OWNER, CRAWLERS.replace("@6 serves 1", "@6 serves 2"), {}, "accepted"),
    "stated files": (OWNER, CRAWLERS, {"mapping": "node = @file"}, "rejected"),
    "stated field": (OWNER, CRAWLERS, {"mapping": "node = host"}, "accepted"),
    "key that states the node": (OWNER, CRAWLERS.replace("host", "node"), {}, "accepted"),
    "daily files": (OWNER, CRAWLERS.replace("@2", "@12").replace("@6", "@16"), {}, "accepted"),
    "files acquit": (OWNER, MIRRORS, {}, "unknown"),
    "files reject too": (OWNER, MIRRORS.replace("serves 2", "serves 1"), {}, "rejected"),
    "topics": (
        PAID,
        "o.log: @1 orders 1 host=x, @5 orders 2 host=y | p.log: @2 pays 1 host=x, @6 pays 2 host=y",
        {},
        "accepted",
    ),
    "leaders in files": (ROLES, CRAWLERS.replace("serves 1", "leads 1").replace("serves", "yields"), {}, "unknown"),
    "pieces": (OWNER, CONCATENATED, {}, "unknown"),
    "short first piece": (OWNER, KILLED_EARLY, {}, "unknown"),
    "short piece of a stated node": (OWNER, KILLED_EARLY, {**STRICT, "mapping": "node = @file"}, "accepted"),
    "short piece that agrees": (OWNER, KILLED_EARLY.replace("@2 serves 1", "@2 serves 5"), STRICT, "accepted"),
    "short and long pieces": (OWNER, f"{KILLED_EARLY}, @1 serves 6, @19 serves 4", {}, "unknown"),
    "slow requests": (OWNER, f"{KILLED_EARLY}, @17 serves 5", STRICT, "accepted"),
    "threads at the start": (OWNER, KILLED_EARLY.replace("@3", "@1"), STRICT, "accepted"),
    "pieces leave the rule undecided": (
        PAID,
        "all.log: @1 orders 1, @9 orders 2, @2 orders 3, @8 pays 1",
        {"gaps": True},
        "unknown",
    ),
    "pieces that agree": (OWNER, CONCATENATED.replace("@8 serves 1", "@8 serves 3"), {}, "accepted"),
    "pieces of a stated node": (OWNER, CONCATENATED, {"mapping": "node = @file"}, "accepted"),
    "pieces in a stated order": (OWNER, CONCATENATED, {"order": "total"}, "accepted"),
    "rotations": (OWNER, "all.log: @20 serves 1, @30 serves 2, @1 serves 1, @9 serves 2", {}, "accepted"),
    "threads": (OWNER, "all.log: @1 serves 1, @5 serves 2, @4 serves 1, @9 serves 2", {}, "accepted"),
    "worker pool": (OWNER, "a.log: @1 serves 1 pid=7, @2 serves 1 pid=8, @3 serves 1 pid=7", {}, "accepted"),
    "restart": (ROLES, "b.log: @0 yields | a.log: @1 wins pid=7, @2 yields pid=7, @3 wins pid=8", {}, "accepted"),
    "restart or second worker": (ROLES, WORKERS, {}, "unknown"),
    "processes": (ROLES, f"{WORKERS}, @5 ticks pid=7", {}, "unknown"),
    "processes in rotations": (
        ROLES,
        "b.log: @0 yields | a.log.1: @1 wins pid=7 | a.log: @3 wins pid=8, @5 ticks pid=7",
        {},
        "unknown",
    ),
    "processes of a stated node": (ROLES, f"{WORKERS}, @5 ticks pid=7", {"mapping": "node = @file"}, "accepted"),
    "processes of a declared node": (
        ROLES.replace('as "', 'as "node={node} '),
        f"{WORKERS}, @5 ticks pid=7",
        {},
        "accepted",
    ),
    "rolling restart": (
        ROLES,
        "b.log: @0 yields | a.log: @1 wins pid=7, @2 yields pid=8, @3 exits pid=7, @5 wins pid=8",
        {},
        "accepted",
    ),
    "standby hides a leader": (
        ROLES,
        "b.log: @4 wins | a.log: @1 wins pid=7, @2 yields pid=8, @6 ticks pid=7",
        {},
        "unknown",
    ),
    "processes in one term": (
        ROLES,
        f"{WORKERS}, @5 ticks pid=7".replace("wins", "leads 2").replace("yields", "leads 1"),
        {},
        "unknown",
    ),
    "processes share a lease": (
        ROLES,
        "b.log: @40 enters | a.log: @1 enters pid=7, @3 enters pid=8, @5 ticks pid=7, @6 leaves pid=8",
        {"lease": "10s"},
        "unknown",
    ),
    "child releases a lease": (
        ROLES,
        "b.log: @7 enters | a.log: @1 enters pid=7, @2 enters pid=7, @3 leaves pid=8, @9 ticks pid=7",
        {"lease": "10s"},
        "accepted",
    ),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("rules", "logs", "options", "outcome"), CASES.values(), ids=CASES)
def test_verdict_stands_unless_other_nodes_change_it(tmp_path, rules, logs, options, outcome):
    assert verified_files(tmp_path, logs, rules, **options).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", [ROLES, ""], ids=["declared", "fields"])
def test_proposed_mapping_separates_the_processes_of_syslog(tmp_path, rules):
    lines = [("box2", 5, "yields role=follower"), ("box1", 7, "wins role=leader"), ("box1", 8, "wins role=leader")]
    lines += [("box1", 7, "ticks"), ("box1", 8, "ticks")]
    texts = (f"Mar 14 10:00:{at}0 {host} store[{pid}]: {text}" for at, (host, pid, text) in enumerate(lines))
    log = f"all.log: {', '.join(texts)}"
    report = verified_files(tmp_path, log, rules)
    assert report.outcome == "unknown"
    together, apart = re.findall(r"node = [^`\n]+", report.traces[0].answered[0].remedy)
    assert verified_files(tmp_path, log, rules, mapping=apart).outcome == "rejected"
    assert verified_files(tmp_path, log, rules, mapping=together, assume="one-holder").outcome == "accepted"


@pytest.mark.second_tier
def test_proposed_fields_separate_captured_processes(tmp_path):
    rules = 'event e = "process {pid} leads {t}" as "role=leader term={t} %s"'
    log = "b.log: @0 process 5 leads 1 | a.log: @1 process 7 leads 2, @2 process 8 leads 2, @3 process 7 leads 3"
    apart, together = re.findall(r"node=[^`]+", verified_files(tmp_path, log, rules % "").traces[0].answered[0].remedy)
    assert verified_files(tmp_path, log, rules % apart).outcome == "rejected"
    assert verified_files(tmp_path, log, rules % together).outcome == "accepted"


def loki_export(*records: tuple[dict[str, str], str]) -> str:
    lines = ({"labels": labels, "line": text, "timestamp": f"@{at}"} for at, (labels, text) in enumerate(records))
    return "all.jsonl: " + ", ".join(json.dumps(line, separators=(",", ":")) for line in lines)


@pytest.mark.parametrize(("term", "outcome"), [(2, "unknown"), (3, "accepted")])
def test_streams_of_one_node_must_not_lead_the_same_term(tmp_path, term, outcome):
    east, west = ({"host": "db", "zone": zone} for zone in ("east", "west"))
    log = loki_export(({"host": "web"}, "leads 1 node=n9"), (east, "leads 2"), (west, f"leads {term}"))
    assert verified_files(tmp_path, log, ROLES).outcome == outcome


def test_concurrent_processes_of_a_pod_are_different_nodes(tmp_path):
    first, second = ({"pod": "db-0", "process_pid": pid} for pid in "78")
    log = loki_export((first, "leads 1"), (second, "leads 1"), (first, "ticks"), (second, "ticks"))
    assert verified_files(tmp_path, log, ROLES).outcome == "rejected"


@pytest.mark.parametrize(("last_holder", "cited"), [("w1", set()), ("w2", {5, 6, 7, 8})])
def test_rejection_cites_the_plain_reading_beside_a_pooled_connection(last_holder, cited, tmp_path):
    steps = ["w1 acquired c1", "w1 released c2", "w1 acquired c2", "w1 released c1", "w2 acquired c1"]
    steps += ["w2 released c1"] if last_holder == "w1" else ["w1 acquired c1", "w2 released c2", "w1 released c1"]
    lines = (f"10:00:0{at}.100 {step.replace(' c', ' lock jobs conn=c')}\n" for at, step in enumerate(steps))
    (log := tmp_path / "run.log").write_text("".join(lines))
    words = {"{node} acquired lock {lock}": "acquire", "{node} released lock {lock}": "release"}
    report = dscheck.verify(log, words=words)
    assert report.exit_code() == int(bool(cited))
    assert {one.place.line for finding in report.traces[0].findings for one in finding.core} == cited
