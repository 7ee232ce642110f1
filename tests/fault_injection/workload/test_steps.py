"""The steps of the clients: their keys and values, and the reads that follow an acknowledgement."""

from contextlib import contextmanager
from dataclasses import replace
from itertools import count
from random import Random

import pytest

import dscheck
from dscheck.fault_injection.workload.classes import ClassConnection
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.fault_injection.workload.messages import DriverJob
from dscheck.fault_injection.workload.replies import FIRST_VALUE, MISSING, Indeterminate, LearnedReplies, Reply, Request
from dscheck.fault_injection.workload.tally import Tally
from dscheck.fault_injection.workload.work import Work
from tests.support.fixtures.workloads import QUEUE, REGISTERS, SET, MemoryStore, clients_of, learned


def work_on(stores, settings=REGISTERS, **keys):
    recorder = dscheck.TraceRecorder()
    workload = WORKLOADS[settings.kind](settings, count(FIRST_VALUE))
    shared = {"replies": learned(settings, **keys), "recorder": recorder, "tally": Tally(stores)}
    return Work(DriverJob(settings, None, 1, 0, 10), workload, stores.get, announce=len, **shared), recorder


def test_neither_a_read_nor_a_cas_that_does_not_match_is_an_update():
    store = MemoryStore()
    (client,), _, _ = clients_of([store], REGISTERS)
    workload, random = WORKLOADS["registers"](REGISTERS, count(FIRST_VALUE)), Random(1)
    assert not any(workload.step(client, random, is_reader=True) for _ in range(5))
    for _ in range(20):
        store.data.clear()
        assert bool(workload.step(client, random, is_reader=False)) == (store.requests[-1].operation == "write")
    assert "cas" in {request.operation for request in store.requests}


def test_keys_retire_and_values_are_unique():
    store = MemoryStore()
    work, _ = work_on({"1": store, "2": store})
    for _ in range(100):
        work.step(0)
    updates = [request for request in store.requests if request.value]
    assert len({request.value for request in updates}) == len(updates)
    assert max(sum(request.key == key for request in updates) for key in store.data) <= 8


def test_replica_that_lags_for_less_than_a_step_is_found_by_a_client_of_its_own():
    primary, replica = MemoryStore(), MemoryStore()
    work, recorder = work_on({"1": primary, "2": replica})
    for _ in range(20):
        work.step(0)
        replica.data = dict(primary.data)
    assert {event.node for event in recorder.trace.events} == {"c1@1", "c6@2"}
    assert dscheck.verify(recorder, model="cas-register").outcome == "rejected"


@pytest.mark.parametrize(("is_replicated", "outcome"), [(False, "rejected"), (True, "accepted")])
def test_update_after_a_lull_is_read_at_every_other_node(monkeypatch, is_replicated, outcome):
    monkeypatch.setattr("dscheck.fault_injection.workload.follow_ups._LULL_SECONDS", -1)
    monkeypatch.setattr("dscheck.fault_injection.workload.follow_ups._SHARE", 0)
    leader, down, former_leader = MemoryStore(), MemoryStore(), MemoryStore()
    down.is_down = True
    if is_replicated:
        former_leader.data = leader.data
    settings = replace(REGISTERS, ports={"1": 1, "2": 2, "3": 3})
    work, recorder = work_on({"1": leader, "2": down, "3": former_leader}, settings)
    while not leader.data:
        work.step(0)
    assert len(former_leader.requests) == 1
    assert dscheck.verify(recorder, model="cas-register").outcome == outcome


def test_single_node_gets_follow_ups_after_a_lull(monkeypatch):
    monkeypatch.setattr("dscheck.fault_injection.workload.follow_ups._LULL_SECONDS", -1)
    monkeypatch.setattr("dscheck.fault_injection.workload.follow_ups._SHARE", 1)
    store = MemoryStore()
    work, _ = work_on({"1": store}, replace(REGISTERS, ports={"1": 1}))
    while not store.data:
        store.requests.clear()
        work.step(0)
    assert len(store.requests) == 2


def test_node_that_has_failed_a_follow_up_gets_no_other_until_it_answers():
    primary, replica = MemoryStore(), MemoryStore()
    replica.is_down = True
    work, _ = work_on({"1": primary, "2": replica})
    for _ in range(30):
        work.step(0)
    assert len(replica.requests) == 1
    replica.is_down = False
    for index in [3, *[0] * 30]:
        work.step(index)
    assert len(replica.requests) > 2


@pytest.mark.parametrize("settings", [SET, QUEUE], ids=["set", "queue"])
def test_set_and_queue_are_not_read_during_the_faults(settings):
    store = MemoryStore()
    work, _ = work_on({"1": store, "2": store}, settings)
    for step in range(12):
        work.step(step % settings.clients)
    assert all(request.value for request in store.requests)


def test_killed_node_is_not_asked():
    alive, killed = MemoryStore(), MemoryStore()
    work, _ = work_on({"1": alive, "2": killed}, SET, refusals={"2": "follows"})
    work.step(0)
    summary = work.read_finally(killed={"2"})
    assert (killed.requests, summary.silent_nodes, summary.followers) == ([], set(), {"2"})


@pytest.mark.parametrize(("value", "is_rejected"), [(b"70\0", True), (1234567, False)])
def test_malformed_value_counts_even_in_a_transaction_that_fails(value, is_rejected):
    class Store:
        def __init__(self, _port):
            pass

        def read(self, _key):
            return value

        @contextmanager
        def transaction(self):
            yield
            raise ValueError

    connection = ClassConnection(Store, 1, ("read", "transaction"), reads_collections=False)
    replies = LearnedReplies({MISSING: Reply(None, "returns None"), "read": Reply(None, "returns $VALUE")}, False)
    (client,), recorder, _ = clients_of([connection], REGISTERS, replies)
    with pytest.raises(Indeterminate):
        client.transact([Request("read", "key")])
    assert (dscheck.verify(recorder, isolation="read-committed").outcome == "rejected") == is_rejected


@pytest.mark.parametrize(("reply", "outcome"), [(7000001, "accepted"), (7000009, "rejected")])
def test_history_is_decided_while_a_commit_awaits_its_reply(reply, outcome):
    outcomes = []

    def read_meanwhile(_requests, _timeout):
        with recorder.transaction("c9@1") as other:
            other.read("key", reply)
        outcomes.append(dscheck.verify(recorder, isolation="serializable").outcome)
        raise Indeterminate("no reply")

    connection = ClassConnection(object, 1, (), reads_collections=False)
    connection.transact = read_meanwhile
    (client,), recorder, _ = clients_of([connection], REGISTERS)
    with pytest.raises(Indeterminate):
        client.transact([Request("read", "key"), Request("write", "key", 7000001)])
    assert outcomes == [outcome]


def test_tally_masks_a_port_but_not_an_address_or_a_status():
    tally = Tally("1")
    tally.add_error("1", "read", "key", Indeterminate("503 from 127.0.0.1:5001 after 12 ms at 12:00:01.5"))
    assert list(tally.counts()[2]) == ["read: 503 from 127.0.0.1:N after N ms at N"]
