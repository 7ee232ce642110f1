"""The generated operations and the final reads give a history that passes exactly if the store is correct."""

from contextlib import contextmanager, suppress
from itertools import count
from random import Random
from types import SimpleNamespace

import pytest

import dscheck
from dscheck.fault_injection.workload import final_reads
from dscheck.fault_injection.workload.classes import ClassConnection
from dscheck.fault_injection.workload.final_reads import SET_KEY, Unreadable, read_set
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.fault_injection.workload.replies import FIRST_VALUE, MISSING, Indeterminate, LearnedReplies, Reply, Request
from tests.support.fixtures.workloads import REGISTERS, SET, TRANSACTIONS, MemoryStore, clients_of

PATIENCE = 10


@pytest.fixture(autouse=True)
def _fake_time(monkeypatch):
    monkeypatch.setattr(final_reads, "time", SimpleNamespace(monotonic=count().__next__, sleep=lambda _: None))


class Flaky(MemoryStore):
    """Loses some requests, and the replies to others."""

    def __init__(self, seed):
        super().__init__()
        self.random = Random(seed)

    def apply(self, request):
        name = "down" if self.random.random() < 0.15 else super().apply(request)
        return "down" if self.random.random() < 0.15 else name


def read_keys(clients, keys, patience):
    final_reads.read_keys(clients, keys, patience, lambda client, key: client.perform(Request("read", key)))


def work(settings, clients, seed, steps=40):
    generator = WORKLOADS[settings.kind](settings, count(FIRST_VALUE))
    random = Random(seed)
    for step in range(steps):
        with suppress(Indeterminate):
            generator.step(random.choice(clients), random, is_reader=step % 2 == 1)
    return generator


@pytest.mark.parametrize("loses", [False, True])
@pytest.mark.parametrize("seed", range(3))
def test_registers_are_rejected_only_after_a_loss(seed, loses):
    store = Flaky(seed)
    clients, recorder, _ = clients_of([store, store], REGISTERS)
    generator = work(REGISTERS, clients, seed)
    if loses:
        store.data.clear()
    read_keys(clients, generator._keys.updated, PATIENCE)
    assert dscheck.verify(recorder, model="cas-register").outcome == ("rejected" if loses else "accepted")
    assert {event.kind for event in recorder.trace.events} == {"invoke", "ok", "info"}


def test_neither_a_read_nor_a_cas_that_does_not_match_is_an_update():
    store = MemoryStore()
    (client,), _, _ = clients_of([store], REGISTERS)
    generator, random = WORKLOADS[REGISTERS.kind](REGISTERS, count(FIRST_VALUE)), Random(1)
    assert not any(generator.step(client, random, is_reader=True) for _ in range(5))
    for _ in range(20):
        store.data.clear()
        assert generator.step(client, random, is_reader=False) == (store.requests[-1].operation == "write")
    assert "cas" in {request.operation for request in store.requests}


def test_node_with_an_invented_value_is_worse_than_one_with_unacknowledged_ones():
    store, replica = MemoryStore(), MemoryStore()
    clients, recorder, _ = clients_of([store, replica], SET)
    store.is_down = True
    generator = work(SET, clients[:1], seed=1, steps=2)
    store.is_down = False
    store.data[SET_KEY], replica.data[SET_KEY] = [FIRST_VALUE, FIRST_VALUE + 1], [1234567]
    read_set(clients, generator.acknowledged, generator.attempted, PATIENCE)
    assert dscheck.verify(recorder, workload="set").outcome == "rejected"


def test_keys_retire_and_values_are_unique():
    store = MemoryStore()
    generator = work(REGISTERS, clients_of([store], REGISTERS)[0], seed=1, steps=200)
    updates = [request for request in store.requests if request.value]
    assert len({request.value for request in updates}) == len(updates)
    assert {request.operation for request in updates} == {"write", "cas"}
    assert set(generator._keys.updated) == set(store.data)
    assert max(sum(request.key == key for request in updates) for key in store.data) <= 8


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (lambda values, _: values, "accepted"),
        (lambda values, acknowledged: [value for value in values if value in acknowledged], "accepted"),
        (lambda values, acknowledged: [value for value in values if value != min(acknowledged)], "rejected"),
        (lambda values, _: [*values, 1234567], "rejected"),
    ],
    ids=["complete", "unacknowledged rolled back", "lost", "invented"],
)
def test_worst_node_decides_a_set(change, outcome):
    store, replica, dead = Flaky(1), MemoryStore(), MemoryStore()
    dead.is_down = True
    clients, recorder, _ = clients_of([store, replica, dead], SET)
    generator = work(SET, clients[:1], seed=1)
    store.random = SimpleNamespace(random=lambda: 1)
    replica.data[SET_KEY] = change(store.data[SET_KEY], generator.acknowledged)
    read_set(clients, generator.acknowledged, generator.attempted, PATIENCE)
    assert dscheck.verify(recorder, workload="set").outcome == outcome


def test_lagging_replica_gets_time_to_catch_up():
    class Lagging(MemoryStore):
        def apply(self, request):
            if len(self.requests) == 4:
                self.data = store.data
            return super().apply(request)

    store = MemoryStore()
    clients, recorder, _ = clients_of([store, Lagging()], SET)
    generator = work(SET, clients[:1], seed=1, steps=5)
    read_set(clients, generator.acknowledged, generator.attempted, PATIENCE)
    assert dscheck.verify(recorder, workload="set").outcome == "accepted"


def test_final_reads_skip_a_node_that_is_down():
    dead, store = MemoryStore(), MemoryStore()
    dead.is_down = True
    clients, _, tally = clients_of([dead, store], REGISTERS)
    read_keys(clients, ["key1", "key2", "key3"], patience=0)
    assert tally.counts() == ({"2": 3}, {"1": 1, "2": 3}, {"read: exit 7: connection refused": 1})


@pytest.mark.parametrize("settings", [REGISTERS, SET], ids=["registers", "set"])
def test_final_reads_wait_for_a_slow_node(settings):
    class Slow(MemoryStore):
        def apply(self, request):
            return "down" if len(self.requests) < 3 else super().apply(request)

    clients, _, tally = clients_of([Slow()], settings)
    arguments = (set(), set()) if settings is SET else (["key1"],)
    (read_set if settings is SET else read_keys)(clients, *arguments, PATIENCE)
    assert tally.counts()[0] == {"1": 1}


@pytest.mark.parametrize("settings", [REGISTERS, SET], ids=["registers", "set"])
def test_key_that_nobody_can_read_is_an_error(settings):
    dead = MemoryStore()
    dead.is_down = True
    clients = clients_of([dead, dead], settings)[0]
    arguments = (set(), set()) if settings is SET else (["key1"],)
    with pytest.raises(Unreadable) as error:
        (read_set if settings is SET else read_keys)(clients, *arguments, PATIENCE)
    assert error.value.errors.keys() == {"1", "2"}


def test_write_of_an_indeterminate_transaction_may_be_read():
    data = {}

    class Store:
        def __init__(self, port):
            self.loses_replies = port == 1
            self.read = data.get
            self.write = data.__setitem__

        @contextmanager
        def transaction(self):
            yield
            if self.loses_replies:
                raise ConnectionError

    texts = {MISSING: "returns None", "read": "returns $VALUE", "write": "returns"}
    replies = LearnedReplies({name: Reply(None, text) for name, text in texts.items()}, is_set=False)
    connections = [ClassConnection(Store, port, reads_collections=False) for port in (1, 2)]
    clients, recorder, _ = clients_of(connections, TRANSACTIONS, replies)
    work(TRANSACTIONS, clients, seed=1, steps=12)
    assert clients[1].transact([Request("read", min(data))]) == [data[min(data)]]
    assert {event.kind for event in recorder.trace.events} == {"invoke", "ok", "info"}
    assert dscheck.verify(recorder, isolation="serializable").outcome == "accepted"
