"""The workload of a replicated log: the driver works on replicas in memory, and its history is verified."""

import json
from dataclasses import replace
from random import Random
from threading import Lock

import pytest

import dscheck
from dscheck.fault_injection.config.workload import WorkloadSettings
from dscheck.fault_injection.workload import driver
from dscheck.fault_injection.workload.anomalies import LOST, anomaly_of
from dscheck.fault_injection.workload.classes import ClassConnection
from dscheck.fault_injection.workload.entries import LogReplies, numbers_in
from dscheck.fault_injection.workload.kinds import logs
from dscheck.fault_injection.workload.messages import (
    JOB_FILE,
    START_FILE,
    STATE_FILE,
    STOP_FILE,
    DriverJob,
    Phase,
    load,
    save,
)
from dscheck.fault_injection.workload.replies import FIRST_VALUE, reply_of_command, timed_out
from dscheck.traces.logs.readers import read_traces
from tests.support.fixtures.tiered_cases import only_first
from tests.support.fixtures.workloads import MemoryStore

NODES = ("1", "2", "3")
COMMANDS = {"read": "get $PORT", "append": "put $PORT $VALUE"}
LOG = WorkloadSettings("log", tuple(COMMANDS), COMMANDS, None, dict.fromkeys(NODES, 80), 3, 1, 10_000)
STEPS = 24
DOWN = (7, "connection refused")


class Replicas:
    """A correct log. `end` gets a node, the log and the number of that node's final reads, and returns its copy."""

    def __init__(self, *, layout=json.dumps, end=lambda _node, log, _count: log, reply=None, copies=1, log=()):
        self.layout, self.end, self.copies = layout, end, copies
        self.reply = reply or (lambda _node, log: (0, f'{{"index": {len(log)}}}'))
        self.log = list(log)
        self.is_up = self.is_over = False
        self.appended_at = set()
        self._reads = dict.fromkeys(NODES, 0)

    def answer(self, node, request):
        if not self.is_up:
            return DOWN
        if request.operation == "append":
            self.appended_at.add(node)
            self.log += [request.value] * self.copies
            return self.reply(node, self.log)
        self._reads[node] += self.is_over
        copy = self.end(node, list(self.log), self._reads[node]) if self.is_over else self.log
        return copy if isinstance(copy, tuple) else (0, self.layout(copy))


class Connection:
    def __init__(self, replicas, node, lock):
        self._replicas, self._node, self._lock = replicas, node, lock

    def send(self, request, _seconds):
        with self._lock:
            return reply_of_command(*self._replicas.answer(self._node, request), request.key)

    def close(self, _seconds):
        pass


@pytest.fixture
def outcome_of(tmp_path, monkeypatch, fake_time, capfd):
    """Return `accepted`, `unread`, the name of a phase in which the driver has given up, or the rejecting checks."""
    monkeypatch.setattr(logs, "time", fake_time)

    def outcome_of(replicas, settings=LOG, killed=(), connect=None):
        lock = Lock()
        learn_replies = driver.Trial.learn_replies

        def start_nodes(trial):
            replicas.is_up = True
            return learn_replies(trial)

        def work_in_turns(_, work, index):
            if index == 0:
                for step in range(STEPS):
                    work.step(step % settings.clients)
                replicas.is_over = True

        monkeypatch.setattr(driver.Trial, "learn_replies", start_nodes)
        monkeypatch.setattr(driver.Driver, "_work", work_in_turns)
        monkeypatch.setattr(driver.Driver, "_open", connect or (lambda _, node: Connection(replicas, node, lock)))
        save(tmp_path / JOB_FILE, DriverJob(settings, tmp_path / "history.jsonl", 1, 0, 10))
        save(tmp_path / STOP_FILE, frozenset(killed))
        (tmp_path / START_FILE).touch()
        driver.Driver(tmp_path).perform()
        state = load(tmp_path / STATE_FILE)
        if state.phase is not Phase.DONE:
            return state.phase.name
        (trace,) = dscheck.verify(tmp_path / "history.jsonl", workload="set").traces
        others = sorted(one.check for one in trace.findings if one.outcome in ("rejected", "unknown"))
        return " ".join(others) or ("unread" if state.final.unread_nodes else "accepted")

    return outcome_of


def at(node, change):
    """Return an `end` that changes the copy of one node."""
    return lambda name, log, _: change(log) if name == node else log


def everywhere(change):
    return lambda _node, log, _count: change(log)


def swapped(log):
    return [*log[:8], log[9], log[8], *log[10:]]


def times_out_from(length):
    """Return a `reply` whose appends take effect, but are no longer acknowledged once the log has some length."""

    def reply(_, log):
        if len(log) >= length:
            raise timed_out(1)
        return 0, "OK"

    return reply


LAYOUTS = {
    "JSON": json.dumps,
    "lines": lambda log: "\n".join(map(str, log)),
    "newest first": lambda log: json.dumps(log[::-1]),
    "words for an empty log": lambda log: " ".join(f"m{value}" for value in log) or "(empty array)",
    "blocks": lambda log: json.dumps(
        [{"n": 1234567, "hash": f"{'ab' * 12}{value}c", "time": f"1700000000.{value}", "data": value} for value in log]
    ),
}
ENDS = {
    "no defect": (everywhere(list), "accepted"),
    "follower that catches up": (lambda node, log, count: log[: 3 * count] if node == "3" else log, "accepted"),
    "follower that needs longer than patience, but advances": (lambda _, log, count: log[:count], "accepted"),
    "fork that heals": (lambda node, log, count: swapped(log) if node == "1" and count < 3 else log, "accepted"),
    "node that recovers": (lambda node, log, count: DOWN if node == "2" and count < 3 else log, "accepted"),
    "follower that stays behind": (at("3", lambda log: log[:-1]), "workload"),
    "empty follower": (at("3", lambda _: []), "workload"),
    "hole": (at("2", lambda log: log[:8] + log[9:]), "replicated-log workload"),
    "other order": (at("3", swapped), "replicated-log"),
    "duplicate at one node": (at("2", lambda log: [*log, log[8]]), "workload"),
    "duplicate everywhere": (everywhere(lambda log: [*log, log[8]]), "workload"),
    "first entry lost everywhere": (everywhere(lambda log: log[1:]), "workload"),
    "last entry lost everywhere": (everywhere(lambda log: log[:-1]), "workload"),
    "all lost everywhere": (everywhere(lambda _: []), "workload"),
    "value within a longer number": (at("1", lambda log: [*log[:-1], 10 * log[-1]]), "workload"),
    "node that is down": (at("2", lambda _: DOWN), "unread"),
    "error with exit code 0": (at("2", lambda _: (0, "error: not the leader")), "unread"),
    "whole log, but a failure": (at("2", lambda log: (18, str(log))), "unread"),
    "old read, and then none": (lambda node, log, n: log if node != "2" else DOWN if n > 1 else log[:5], "unread"),
    "no node answers": (everywhere(lambda _: DOWN), "UNREADABLE"),
    "only the latest entries": (everywhere(lambda log: log[-7:]), "REFUSED"),
    "compacted everywhere": (everywhere(lambda log: log[len(log) // 20 * 20 - 5 :]), "REFUSED"),
    "compacted at one node": (at("2", lambda log: log[len(log) // 20 * 20 - 5 :]), "REFUSED"),
    "just compacted entirely": (everywhere(lambda log: log[len(log) // 14 * 14 :]), "REFUSED"),
    "beginning lost at one node": (at("2", lambda log: log[15:]), "replicated-log workload"),
    "duplicate among the latest entries": (everywhere(lambda log: [*log[-7:], log[-1]]), "workload"),
    "only the first page": (everywhere(lambda log: log[:20]), "REFUSED"),
}


@pytest.mark.parametrize("name", ENDS)
def test_verdict_on_the_final_logs(outcome_of, name):
    end, expected = ENDS[name]
    assert outcome_of(Replicas(end=end)) == expected


@pytest.mark.parametrize("layout", only_first(LAYOUTS, 3))
@pytest.mark.parametrize(
    ("end", "expected"),
    [
        (at("2", lambda log: log[:-2]), "accepted"),  # These two were not acknowledged.
        (at("2", lambda log: log[:-3]), "workload"),
        (at("2", lambda _: []), "workload"),
        (at("2", lambda log: [*log[:-2], log[-1]]), "replicated-log"),
    ],
)
def test_any_layout_may_lack_only_an_unacknowledged_end(outcome_of, layout, end, expected):
    replicas = Replicas(layout=LAYOUTS[layout], end=end, reply=times_out_from(4 + STEPS - 1))
    assert outcome_of(replicas) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "expected"), [("last entry lost everywhere", LOST), ("duplicate everywhere", None)])
def test_only_a_missing_entry_is_called_a_lost_write(outcome_of, tmp_path, name, expected):
    outcome_of(Replicas(end=ENDS[name][0]))
    history = tmp_path / "history.jsonl"
    (report,) = dscheck.verify(history, workload="set").traces
    (trace,) = read_traces([str(history)])
    anomaly = anomaly_of(trace, report.findings)
    assert (anomaly and anomaly.name) == expected


def test_silence_is_no_empty_log_if_that_prints_something(outcome_of):
    assert outcome_of(Replicas(end=at("2", lambda _: (0, "")))) == "unread"


@pytest.mark.parametrize(
    ("writer", "others", "last", "expected"),
    [
        ("writable {}", "readonly {}", None, "accepted"),
        ("writable {}", "readonly {}", "readonly []", "workload"),
        ("writable {}", "readonly {}", "readonly, loading []", "unread"),
        ("leader, log {}", "leader, log {}", "Candidate, log []", "workload"),
        ("leader, log {}", "leader, log {}", "follower", "unread"),
        ("leader, log {}", "leader, log {}", "no leader, log []", "unread"),
        ("log {}", "log {}", "leader: 1, log []", "unread"),
        ("log {}", "ask the writer", "ask the writer", "unread"),
    ],
)
def test_empty_log_may_have_the_words_of_any_replica(outcome_of, writer, others, last, expected):
    class WithRoles(Replicas):
        def answer(self, node, request):
            code, text = super().answer(node, request)
            if code or request.operation == "append":
                return code, text
            if node != "1" and self.is_over and last:
                return 0, last
            return 0, (writer if node == "1" else others).format(text)

    assert outcome_of(WithRoles(), replace(LOG, writers=("1",))) == expected


def with_ids(log):
    return json.dumps([{"id": value, "text": value} for value in log])


@pytest.mark.parametrize(
    ("append", "keys", "expected"),
    [
        ("put $VALUE $VALUE", {"layout": with_ids}, "accepted"),
        ("put $VALUE $VALUE", {"layout": with_ids, "end": everywhere(lambda log: [*log, log[5]])}, "workload"),
        ("put $VALUE", {"layout": with_ids}, "REFUSED"),
        ("put $VALUE", {"layout": lambda log: f"{log}, last: {log[-1:]}"}, "REFUSED"),
        ("put $VALUE", {"layout": lambda log: str(sorted(log))}, "REFUSED"),
        ("put $VALUE", {"copies": 2}, "workload"),
        ("put $VALUE", {"layout": lambda log: str(log[-1:])}, "REFUSED"),
        ("put $VALUE", {"layout": lambda _: "[]"}, "REFUSED"),
        ("put $VALUE", {"log": range(FIRST_VALUE + 1, FIRST_VALUE + 50)}, "REFUSED"),
        ("put $VALUE", {"reply": lambda _node, log: (0, str(log))}, "accepted"),
        (
            "put $VALUE",
            {"reply": lambda _node, log: (0, str(log)), "end": everywhere(lambda log: log[:-1])},
            "workload",
        ),
        ("put $VALUE", {"reply": lambda _node, log: (0, "ok " * len(log))}, "REFUSED"),
    ],
)
def test_trial_tells_a_layout_from_a_defect(outcome_of, append, keys, expected):
    assert outcome_of(Replicas(**keys), replace(LOG, commands=COMMANDS | {"append": append})) == expected


@pytest.mark.parametrize("killed", ["3", "23"])
def test_killed_nodes_are_not_read(outcome_of, killed):
    replicas = Replicas(end=lambda node, log, _: DOWN if node in killed else log)
    assert outcome_of(replicas, killed=killed) == "accepted"


def test_only_writers_get_appends_and_only_replicas_are_read(outcome_of):
    class WithGateway(Replicas):
        def answer(self, node, request):
            return (22, "404") if (node, request.operation) == ("3", "read") else super().answer(node, request)

    replicas = WithGateway()
    settings = replace(LOG, ports={"1": 80, "3": 80, "2": 80}, writers=("3",), replicas=("1", "2"))
    assert outcome_of(replicas, settings) == "accepted"
    assert replicas.appended_at == {"3"}


@pytest.mark.second_tier
@pytest.mark.parametrize("form", [list, str, iter, lambda log: [{"command": f"set {value}"} for value in log]])
@pytest.mark.parametrize("name", ["no defect", "other order", "empty follower"])
def test_class_needs_no_key_and_may_return_any_form(outcome_of, monkeypatch, form, name):
    end, expected = ENDS[name]
    replicas = Replicas(end=end)

    class Log:
        def __init__(self, port):
            self.node = str(port)
            if not replicas.is_up:
                raise ConnectionRefusedError

        def append(self, value):
            replicas.log.append(value)

        def read(self):
            return form(end(self.node, list(replicas.log), 0) if replicas.is_over else list(replicas.log))

    def connect(_, node):
        return ClassConnection(Log, int(node), ("read", "append"), reads_collections=True)

    monkeypatch.setattr(driver, "classes_in", lambda *_: {"Log": Log})
    monkeypatch.setattr("sys.path", list(driver.sys.path))
    settings = replace(LOG, commands={}, client_class=("client.py", "Log"), timeout=60)
    assert outcome_of(replicas, settings, connect=connect) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(30))
def test_random_logs_get_the_verdict_of_the_definition(outcome_of, seed):
    random = Random(seed)
    acknowledged = 4 + STEPS - random.randrange(4)
    copies = {node: list(range(4 + STEPS - random.choice([0, 0, 0, 1, 2]))) for node in NODES}
    copy = copies[random.choice(NODES)]
    if random.random() < 0.5:
        moved = copy.pop(random.randrange(-4, 0))
        for _ in range(random.randrange(3)):
            copy.insert(random.randrange(len(copy) - 3, len(copy) + 1), moved)
    is_correct = all(
        set(one) >= set(range(acknowledged))
        and len(set(one)) == len(one)
        and all(a == b for other in copies.values() for a, b in zip(one, other, strict=False))
        for one in copies.values()
    )
    replicas = Replicas(end=lambda node, log, _: [log[i] for i in copies[node]], reply=times_out_from(acknowledged + 1))
    assert (outcome_of(replicas) == "accepted") == is_correct


@pytest.mark.parametrize(
    ("first", "second", "successes", "others"),
    [
        ("OK", "OK", ["OK"], ["", "READONLY"]),
        ("200", "200", ["200"], ["503", "000"]),
        ("(integer) 1", "(integer) 2", ["(integer) 503"], ["(integer) 0", "(integer) -1"]),
        ("index=0 term=1", "index=1 term=1", ["index=97 term=4"], ["index=-1 term=4", "no leader in term=4"]),
        ("acks: 3", "acks: 3", ["acks: 3"], ["acks: 1"]),
        ("term 0, errors 0", "term 0, errors 0", ["term 0, errors 0"], ["term 0, errors 1"]),
        ("ok by n1", "ok by n1", ["ok by n3"], ["refused by n3"]),
        ("ok, alpha leads", "ok, alpha leads", ["ok, beta leads"], ["ok, nobody leads"]),
        ("9f3a 1700000000.1234567", "ab01 1700000000.25", ["0c7e 1700000060.5"], ["null 1700000060.5"]),
        ("stored 7000001", "stored 7000002", ["stored 7000003"], ["dropped 7000003"]),
    ],
)
def test_append_may_vary_only_in_numbers_that_say_nothing_of_its_success(first, second, successes, others):
    replies = LogReplies(["alpha", "beta"])
    learned = (reply_of_command(0, text, "") for text in (first, second))
    template = replies.learn_appends(*learned, (7000001, 7000002))
    fitting = [
        text for text in successes + others if replies.of_append(reply_of_command(0, text, ""), 7000003) == template
    ]
    assert fitting == successes
    assert replies.of_append(reply_of_command(1, successes[0], ""), 7000003) != template


@pytest.mark.parametrize(
    ("first", "second", "successes", "others"),
    [
        ("[A]", "[A, B]", ["[A, B, V]", "[A, V, B]", "[A, noop, B, V]"], ["[A, B]", "[]", "[A, B], refused [V]"]),
        ("[A] ok", "[B, A] ok", ["[V, B, A] ok"], ["[V, B, A] timeout"]),
        ("1: A", "1: A\n2: B", ["1: A\n2: B\n3: V"], ["1: A\n2: B\npending: V"]),
        ("A ok [A]", "B ok [A, B]", ["V ok [A, B, V]"], ["V failed [A, B, V]", "V ok [A, B]"]),
    ],
)
def test_append_may_reply_with_the_log(first, second, successes, others):
    def reply(text):
        return reply_of_command(0, text.translate({ord("A"): "7000001", ord("B"): "7000002", ord("V"): "7000003"}), "")

    replies = LogReplies([])
    replies.sent |= {7000001, 7000002, 7000003}
    template = replies.learn_appends(reply(first), reply(second), (7000001, 7000002))
    assert [text for text in successes + others if replies.of_append(reply(text), 7000003) == template] == successes


@pytest.mark.parametrize(
    "noise", ["17000001", "70000012", "12:00:59.7000001", "a7000001-0000-4000-8000-0123456789ab", "f" * 20 + "7000001e"]
)
def test_value_within_another_field_is_no_entry(noise):
    assert numbers_in(f"[{noise}, 3.7000002, m7000003]") == [7000002, 7000003]


def test_set_without_keys_is_pointed_to_this_workload(outcome_of, tmp_path):
    class WithoutKeys(MemoryStore):
        is_up = False

        def send(self, request, seconds):
            self.is_down = not self.is_up
            return super().send(request._replace(key="all"), seconds)

    store = WithoutKeys()
    assert (
        outcome_of(store, replace(LOG, kind="set", operations=("read", "add")), connect=lambda *_: store) == "REFUSED"
    )
    assert "`append`" in load(tmp_path / STATE_FILE).problem.remedy
