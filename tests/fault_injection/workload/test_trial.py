"""The trial learns the replies of a healthy store, and refuses those that have two meanings."""

from dataclasses import replace
from itertools import count
from types import SimpleNamespace

import pytest

from dscheck.fault_injection.workload import rounds
from dscheck.fault_injection.workload import trial as trial_module
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.fault_injection.workload.replies import FIRST_VALUE, OVERWRITE, Reply, trial_key, work_key
from dscheck.fault_injection.workload.rounds import Refusal
from dscheck.fault_injection.workload.trial import Trial
from tests.support.fixtures.workloads import OUTPUTS, QUEUE, REGISTERS, SET, MemoryStore, learned


@pytest.fixture(autouse=True)
def _fake_time(monkeypatch):
    monkeypatch.setattr(trial_module, "time", SimpleNamespace(monotonic=count().__next__, sleep=lambda _: None))
    monkeypatch.setattr(rounds, "time", trial_module.time)


def learned_from(settings, first, second=None):
    stores = {"1": first, "2": second or first}
    values = count(FIRST_VALUE)
    trial = Trial(settings, WORKLOADS[settings.kind](settings, values), stores.get, values, patience=10)
    first.is_down = True
    trial.learn_errors()
    first.is_down = False
    return trial.learn_replies()


def replies_of(settings, first, second=None):
    return learned_from(settings, first, second).replies


@pytest.mark.parametrize("settings", [REGISTERS, SET, QUEUE], ids=["registers", "set", "queue"])
def test_replies_are_learned(settings):
    replies = replies_of(settings, MemoryStore())
    assert len(replies) == (5 if settings is REGISTERS else 3)
    assert replies.items() <= learned(settings).replies.items()


def test_error_of_a_replica_with_exit_code_0_is_not_learned():
    replica = MemoryStore(down=(0, "READONLY"))
    replica.is_down = True
    assert replies_of(REGISTERS, MemoryStore(), replica)["write"] == Reply(0, "OK")


@pytest.mark.parametrize(("reply", "followers"), [((22, "421"), {"2"}), (OUTPUTS["down"], set())])
def test_node_that_refuses_is_a_follower_unless_it_is_down(reply, followers):
    other = MemoryStore(down=reply)
    other.is_down = True
    assert learned_from(REGISTERS, MemoryStore(), other).refusals.keys() == followers


def test_setup_is_retried_until_it_succeeds_once():
    first, second = MemoryStore(setup=(1, "not the leader")), MemoryStore()
    replies_of(replace(SET, operations=("read", "add", "setup")), first, second)
    assert [[request.operation for request in store.requests].count("setup") for store in (first, second)] == [1, 1]


@pytest.mark.parametrize(
    ("settings", "outputs", "problem"),
    [
        (REGISTERS, {"down": (0, "OK")}, "`write` gets the same reply as while no node runs"),
        (SET, {"down": (0, "OK")}, "`add` gets the same reply"),
        (REGISTERS, {"down": (22, "404")}, "missing key gets the same reply"),
        (REGISTERS, {"down": (1, "differs")}, "does not match gets the same reply"),
        (REGISTERS, {"down": (0, "swapped")}, "`cas` gets the same reply as while"),
        (REGISTERS, {"missing": (22, "")}, "missing key fails silently"),
        (REGISTERS, {"mismatch": (1, "")}, "does not match fails silently"),
        (REGISTERS, {"mismatch": (0, "swapped")}, "whether it matches or not"),
        (REGISTERS, {"missing": (0, "7000001")}, "a value under a new key"),
        (REGISTERS, {"write": (0, "revision {revision}")}, "vary"),
        (REGISTERS, {"write": (1, "denied")}, "`write` fails"),
        (REGISTERS, {"read": (0, "found")}, "does not return"),
        (REGISTERS, {"read": (0, "{values} 1234567")}, "does not return"),
        (SET, {"read": (0, "{values} ({size} rows)")}, "vary"),
        (REGISTERS, {"overwrite": (1, "duplicate key")}, "existing key fails"),
        (REGISTERS, {"overwrite": (0, ""), "down": (0, "")}, "existing key gets the same reply"),
        (SET, {"add": (0, "{size}")}, "vary"),
        (QUEUE, {"enqueue": (0, "{size}")}, "vary"),
        (QUEUE, {"enqueue": (1, "denied")}, "`enqueue` fails"),
        (QUEUE, {"down": (0, "OK")}, "`enqueue` gets the same reply"),
        (QUEUE, {"down": (22, "404")}, "empty queue gets the same reply"),
        (QUEUE, {"missing": (0, "7000001")}, "never finds the queue empty"),
        (QUEUE, {"dequeue": (0, "found")}, "`dequeue` does not return"),
        (replace(SET, operations=("read", "add", "setup")), {"setup": (1, "denied")}, "`setup` did not succeed"),
    ],
)
def test_ambiguous_workload_is_refused_with_its_replies(settings, outputs, problem):
    with pytest.raises(Refusal, match=problem) as refusal:
        replies_of(settings, MemoryStore(**outputs))
    assert any("exit " in quote for quote in refusal.value.quotes)


def test_cas_that_ignores_the_old_value_is_refused():
    class Careless(MemoryStore):
        def apply(self, request):
            name = super().apply(request)
            if name == "mismatch":
                self.data[request.key] = [request.value]
            return name

    with pytest.raises(Refusal, match="does not return"):
        replies_of(REGISTERS, Careless())


WRITES = replace(REGISTERS, operations=("read", "write"))


class InsertOnly(MemoryStore):
    """Keeps the first value of each key."""

    def apply(self, request):
        before = dict(self.data)
        name = super().apply(request)
        self.data |= before
        return name


def test_reply_to_an_overwrite_is_learned_only_if_that_takes_effect():
    assert replies_of(WRITES, MemoryStore(overwrite=(0, "updated")))[OVERWRITE] == Reply(0, "updated")
    with pytest.raises(Refusal, match="does not return"):
        replies_of(WRITES, InsertOnly(overwrite=(0, "exists")))


def test_acknowledged_overwrite_without_effect_is_left_to_the_check():
    assert OVERWRITE not in replies_of(WRITES, InsertOnly())


def test_read_with_the_version_of_its_key_is_refused():
    class Versioned(MemoryStore):
        def send(self, request, seconds):
            version = sum(one.key == request.key and one.operation == "write" for one in self.requests)
            self.outputs["read"] = (0, f"{{values}}, version {version}")
            return super().send(request, seconds)

    with pytest.raises(Refusal, match="vary"):
        replies_of(WRITES, Versioned())


def test_reply_that_changes_while_replicas_join_is_learned_afterwards():
    class Joining(MemoryStore):
        def send(self, request, seconds):
            adds = sum(one.operation == "add" for one in self.requests if one.key != trial_key(0))
            self.outputs["add"] = (0, "2 replicas" if adds else "1 replica")
            return super().send(request, seconds)

    assert replies_of(SET, Joining())["add"] == Reply(0, "2 replicas")


@pytest.mark.parametrize("template", ["Date: 12:00:{:02}", "time: 17000000{:02}"])
def test_time_in_whole_seconds_is_refused(template):
    store = MemoryStore()
    slept = []

    def sleep(seconds):
        slept.append(seconds)
        store.outputs["write"] = (0, template.format(int(sum(slept))))

    sleep(0)
    trial_module.time.sleep = sleep
    with pytest.raises(Refusal, match="vary"):
        replies_of(WRITES, store)


def test_keys_of_the_trial_are_as_long_as_those_of_the_history():
    store = MemoryStore()
    replies_of(REGISTERS, store)
    assert {len(request.key) for request in store.requests} == {len(work_key(1))} == {len(work_key(10_000))}
