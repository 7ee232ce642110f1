"""A run verifies its history while it grows, within a share of its time, and says what is violated so far."""

import json
from dataclasses import replace
from random import Random
from unittest.mock import Mock

import pytest

from dscheck.cli.run import parse_verify_options
from dscheck.fault_injection.config.workload import ACKNOWLEDGED, DRIVER, HISTORY_NAME
from dscheck.fault_injection.judging.verifier import Verifier
from dscheck.fault_injection.messages import Status, VerifyRequest, WholeLines
from dscheck.fault_injection.worker.pacing import Pace
from dscheck.run_results.runs import Position, RunOutcome
from dscheck.traces.recorder import TraceRecorder
from tests.support.fixtures.run_files import config_of, needs_linux
from tests.support.fixtures.simulated_clusters import Simulation
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.workloads import workload_config

pytestmark = needs_linux

FAULTS = {"kinds": ["pause"], "count": 30, "gap": "500ms", "length": "500ms"}
CLASSES = {
    "registers": "read = write = cas = print",
    "transactions": "read = write = transaction = print",
    "lists": "read = append = transaction = print",
    "set": "read = add = print",
}


@pytest.mark.parametrize(
    "cost", [lambda _: 0.01, lambda _: 0.8, lambda now: now / 30], ids=["quick", "slow", "growing"]
)
def test_checks_take_at_most_a_fifth_of_the_time_and_never_cease(cost):
    pace = Pace(0)
    now = spent = 0
    starts = []
    while now < 1000:
        if pace.is_due(now):
            duration = min(cost(now), pace.time_limit(now))
            pace.add(now, duration)
            starts.append(now)
            now, spent = now + duration, spent + duration
            assert spent <= now / 5 + 1e-9 or len(starts) == 1
        now += 0.1
    assert starts[0] < 1.2
    assert starts[-1] > 500
    assert len(starts) < 30


def config_with(folder, kind, **keys):
    (folder / "client.py").write_text(f"class Store:\n    {CLASSES[kind]}", "utf-8")
    return workload_config(folder, workload={"client": "client.py:Store"}, **keys)


def early_violations(config, folder):
    request = VerifyRequest(HISTORY_NAME, is_ongoing=True, prefix=WholeLines())
    return Verifier(parse_verify_options).answer(config, folder, request, None).rules


def operation_on(store, recorder, client, kind, random):
    """Perform an operation on a correct store in three steps, between which other clients may act."""
    key, other = random.sample("xy", 2)
    value = random.randrange(10**6, 10**7)
    if kind == "registers":
        is_read = random.random() < 0.5
        call = recorder.call(client, "read" if is_read else "write", None if is_read else value, key=key)
        yield
        result = store.get(key) if is_read else store.update({key: value})
        yield
        call.ok(result)
        return
    with recorder.transaction(client) as transaction:
        yield
        transaction.read(other, store.get(other))
        if kind == "lists":
            store[key] = [*store.get(key, ()), value]
            transaction.append(key, value)
        else:
            store[key] = value
            transaction.write(key, value)
        yield


def record_history(path, kind, seed, forgets_at=None):
    """Return the text of the history of four clients, whose last operations are still open."""
    random = Random(seed)
    recorder = TraceRecorder(stream_to=path)
    store, operations = {}, {}
    for step in range(90):
        if step == forgets_at:
            store.clear()
        client = f"c{random.randrange(4)}@1"
        operation = operations.setdefault(client, operation_on(store, recorder, client, kind, random))
        if next(operation, "done") == "done":
            del operations[client]
    return path.read_text("utf-8")


CHECKS = [
    ("registers", {}),
    ("registers", {"verify": "--checks session-guarantees"}),
    ("transactions", {}),
    ("lists", {}),
    ("lists", {"verify": "--isolation strict-serializable"}),
]


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 10)])
@pytest.mark.parametrize(("kind", "keys"), CHECKS)
def test_no_start_of_a_correct_history_ends_the_run(tmp_path, kind, keys, seeds):
    config = config_with(tmp_path, kind, **keys)
    path = tmp_path / HISTORY_NAME
    for seed in seeds:
        text = record_history(path, kind, seed)
        for length in Random(seed).sample(range(len(text)), 5):  # Most of these end within a line.
            path.write_text(text[:length], "utf-8")
            assert not early_violations(config, tmp_path), (seed, length)


@pytest.mark.second_tier
@pytest.mark.parametrize(("kind", "keys"), CHECKS)
def test_loss_ends_the_run_beside_open_operations(tmp_path, kind, keys):
    config = config_with(tmp_path, kind, **keys)
    path = tmp_path / HISTORY_NAME

    def is_found(seed):
        path.write_text(record_history(path, kind, seed, forgets_at=45) + '{"node": "c', "utf-8")
        return early_violations(config, tmp_path)

    assert any(map(is_found, range(5)))


def test_set_that_is_not_read_yet_has_lost_nothing(tmp_path):
    TraceRecorder(stream_to=tmp_path / HISTORY_NAME).call("c1@1", "add", 7000001).ok()
    assert not early_violations(config_with(tmp_path, "set"), tmp_path)


@pytest.fixture
def store_run(tmp_path, monkeypatch):
    """Return a function that simulates a run whose history has a write and then a read with some result."""

    def simulation(result, timeout=600, faults=FAULTS, **changes):
        recorder = TraceRecorder(stream_to=tmp_path / HISTORY_NAME)
        recorder.call("c1@1", "write", 7000001).ok()
        recorder.call("c2@1", "read").ok(result)
        recorder.call("c1@1", "write", 7000002)
        config = workload_config(tmp_path, nodes={"1": "idle"}, ports={"1": [5001]}, faults=faults)
        config = replace(config, clients={DRIVER: f"every 0.1 {ACKNOWLEDGED} by 1"}, **changes)
        monkeypatch.setattr("dscheck.host.linux.awaiting_ports", lambda _: {5001})
        monkeypatch.setattr("dscheck.host.linux.holders_of_port", lambda *_: None)
        return Simulation(config, tmp_path, monkeypatch, timeout)

    return simulation


def control(cluster, finish=lambda *_: None):
    unchanged = dict.fromkeys(("with_remarks", "with_near_successes"), lambda verdict, _: verdict)
    return Mock(start=lambda: cluster.start(DRIVER), finish=finish, **unchanged)


@pytest.mark.parametrize(
    ("result", "timeout", "outcome", "is_early"),
    [
        (None, 600, RunOutcome.FAILED, True),
        (None, 0.5, RunOutcome.FAILED, True),
        (7000001, 0.5, RunOutcome.UNKNOWN, True),
        (7000001, 600, RunOutcome.ACCEPTED, False),
    ],
)
def test_run_ends_at_the_first_wrong_read(store_run, monkeypatch, result, timeout, outcome, is_early):
    monkeypatch.setattr("dscheck.fault_injection.judging.verifier.is_unread", lambda *_: False)
    verdict, faults = store_run(result, timeout).perform(workload=control)
    assert (verdict.outcome, len(faults) < 5) == (outcome, is_early)


@pytest.mark.parametrize(
    ("first_result", "position"), [(None, Position.BEFORE_ANY_FAULT), (7000001, Position.AFTER_A_FAULT)]
)
def test_history_is_dated_by_its_first_violation_and_not_by_the_worst(store_run, tmp_path, first_result, position):
    run = store_run(7000001, verify=("--isolation", "strict-serializable"), faults=FAULTS | {"count": 2})
    path = tmp_path / HISTORY_NAME
    path.write_text("", "utf-8")

    def finish(*_):
        end = run.log.now()
        steps = [(0, ["w", "x", 7000001]), (2, ["r", "x", first_result]), (end, ["r", "x", 7000009])]
        events = (
            {"node": "c1@1", "kind": kind, "f": "txn", "value": [step], "ts": run.log.unix_time(start + delay)}
            for start, step in steps
            for delay, kind in enumerate(("invoke", "ok"))
        )
        header = {"format": "dscheck-trace/1", "clock": {"unit": "ns"}}
        path.write_text("".join(f"{json.dumps(line)}\n" for line in (header, *events)), "utf-8")

    verdict, _ = run.perform(workload=lambda cluster: control(cluster, finish))
    assert (verdict.outcome, verdict.timing.position) == (RunOutcome.FAILED, position)


def test_run_without_its_clients_is_not_accepted(store_run, monkeypatch):
    run = store_run(None)
    monkeypatch.setattr("dscheck.fault_injection.worker.log_checks.LogChecks._verify", lambda *_: Mock(violations=()))
    assert run.perform(workload=control)[0].outcome is RunOutcome.UNKNOWN


@pytest.mark.second_tier
def test_rule_is_named_while_the_run_waits_for_late_events(tmp_path, monkeypatch):
    run = Simulation(config_of(tmp_path, nodes={"1": "asks for 1; ready"}), tmp_path, monkeypatch)
    run.send = Mock(wraps=run.send)
    run.perform()
    messages = (call.args[0] for call in run.send.call_args_list)
    assert ("served",) in [message.rejected for message in messages if isinstance(message, Status)]
