"""The final reads ask every node for every key, and wait only for those that may still answer."""

from itertools import count
from random import Random

import pytest

import dscheck
from dscheck.fault_injection.workload.final_reads import FinalReads, Unreadable
from dscheck.fault_injection.workload.kinds.catalogue import WORKLOADS
from dscheck.fault_injection.workload.kinds.definition import NeverEmpty
from dscheck.fault_injection.workload.replies import FIRST_VALUE, Aborted, Request, timed_out, work_key
from dscheck.fault_injection.workload.tally import Tally
from tests.support.fixtures.workloads import QUEUE, REGISTERS, SET, MemoryStore, clients_of, learned

PATIENCE = 10
TIMEOUT = 1
KEYS = [work_key(number) for number in range(1, 7)]
OUTPUTS = {"follows": (22, "421: try n2"), "loading": (22, "503"), "moved": (0, "MOVED")}


class Node(MemoryStore):
    """Replies with the output that `script` names for a key and the time, and otherwise correctly."""

    def __init__(self, clock, script=lambda key, time: None):
        super().__init__(**OUTPUTS)
        self._clock = clock
        self._script = script
        self.answered = set()

    def apply(self, request):
        name = self._script(request.key, self._clock.now)
        if name == "hangs":
            self._clock.sleep(TIMEOUT)
            raise timed_out(TIMEOUT)
        if name is None:
            self.answered.add(request.key)
        return name or super().apply(request)


def final_reads(nodes, settings=REGISTERS, *, may_have_followers=True):
    replies = learned(settings, outage="exit 7: connection refused", refusals={"9": "exit 22: 421: try N"})
    clients, recorder, _ = clients_of(nodes, settings, replies)
    by_node = {client.node: client for client in clients}
    limits = {"readers": 1, "timeout": TIMEOUT, "patience": PATIENCE, "may_have_followers": may_have_followers}
    return FinalReads(list(by_node), lambda _, node: by_node[node], replies, **limits), clients, recorder


def read(client, key):
    client.perform(Request("read", key))
    return True


SECOND_NODE = {  # its script, the keys that it answers, whether it gets a warning, and the most seconds
    "healthy": (lambda key, time: None, 6, False, 0),
    "recovers": (lambda key, time: "loading" if time < 5 else None, 6, False, 6),
    "recovers in a pass": (lambda key, time: "loading" if key < KEYS[3] and not time else None, 6, False, 1),
    "recovers twice": (
        lambda key, time: "loading" if not time or (key < KEYS[3] and time < 0.2) else None,
        6,
        False,
        1,
    ),
    "down": (lambda key, time: "down", 0, True, PATIENCE),
    "hangs": (lambda key, time: "hangs", 0, True, PATIENCE + 3 * TIMEOUT),
    "hangs at one key": (lambda key, time: "hangs" if key == KEYS[0] else None, 5, True, PATIENCE + 3 * TIMEOUT),
    "dies": (lambda key, time: None if key == KEYS[0] else "down", 1, True, PATIENCE),
    "follows": (lambda key, time: "follows", 0, False, 0),
    "starts, and follows": (lambda key, time: "follows" if time > 1 else "down", 0, False, 2),
    "shard": (lambda key, time: "moved" if key < KEYS[3] else None, 3, False, 1),
}


@pytest.mark.parametrize("name", SECOND_NODE)
def test_node_is_asked_for_as_long_as_it_may_answer(fake_time, name):
    script, answers, is_silent, max_seconds = SECOND_NODE[name]
    first, second = Node(fake_time), Node(fake_time, script)
    reads = final_reads([first, second])[0]
    reads.perform(KEYS, read)
    assert (len(first.answered), len(second.answered)) == (len(KEYS), answers)
    assert reads.silent_nodes == ({"2"} if is_silent else set())
    assert reads.followers == ({"2"} if "follows" in name else set())
    assert fake_time.now <= max_seconds + 0.01


def test_refusal_of_a_node_that_had_only_started_slowly_is_waited_out(fake_time):
    slow = Node(fake_time, lambda key, time: "follows" if time < 5 else None)
    final_reads([Node(fake_time), slow], may_have_followers=False)[0].perform(KEYS, read)
    assert slow.answered == set(KEYS)


@pytest.mark.parametrize(("order", "expected"), [("1 2 1 2", True), ("1 1 2 2", False), ("1 2 1! 1 2", False)])
def test_nodes_have_all_answered_only_if_they_did_so_simultaneously(monkeypatch, order, expected):
    clock = count()
    monkeypatch.setattr("dscheck.fault_injection.workload.tally.time", type("Time", (), {"monotonic": clock.__next__}))
    tally = Tally("12")
    for word in order.split():
        tally.add_error(word[0], "read", "", timed_out(1)) if "!" in word else tally.add_answer(word, next(clock))
    assert tally.have_all_answered == expected


def test_followers_are_asked_until_one_leads(fake_time):
    nodes = [Node(fake_time, lambda key, time: "follows" if time < 3 else None), Node(fake_time, lambda *_: "follows")]
    final_reads(nodes)[0].perform(KEYS, read)
    assert nodes[0].answered == set(KEYS)


def test_timeouts_do_not_leave_keys_untried(fake_time):
    calls = count()
    node = Node(fake_time, lambda *_: None if next(calls) % 2 == 0 else "hangs")
    final_reads([node])[0].perform([work_key(number) for number in range(30)], read)
    assert len(node.answered) >= 29


@pytest.mark.parametrize("output", ["down", "hangs", "follows", "moved"])
def test_key_that_nobody_can_read_is_an_error(fake_time, output):
    nodes = [Node(fake_time, lambda key, _: output if key == KEYS[2] else None) for _ in range(2)]
    with pytest.raises(Unreadable) as error:
        final_reads(nodes)[0].perform(KEYS, read)
    assert (error.value.key, error.value.errors.keys()) == (KEYS[2], {"1", "2"})
    assert fake_time.now >= PATIENCE


def after_updates(settings, nodes, change):
    """Update the first node five times, let `change` see its values, and return the outcome after the final reads."""
    reads, clients, recorder = final_reads(nodes, settings)
    workload = WORKLOADS[settings.kind](settings, count(FIRST_VALUE))
    for _ in range(5):
        workload.step(clients[0], Random(1), is_reader=False)
    change(nodes[0].data[KEYS[0]])
    workload.read_finally(reads, recorder)
    return dscheck.verify(recorder, workload=settings.kind).outcome


@pytest.mark.parametrize(
    ("first_read", "outcome"),
    [(lambda values: values[:-1], "accepted"), (lambda values: [*values[:-1], 1234567], "rejected")],
    ids=["lagging", "damaged"],
)
def test_replica_of_a_set_may_catch_up_but_not_take_back_a_value(fake_time, first_read, outcome):
    def script(key, time):
        replica.data[key] = primary.data[key] if time else first_read(primary.data[key])

    primary, replica = Node(fake_time), Node(fake_time, script)
    assert after_updates(SET, [primary, replica], lambda _: None) == outcome


@pytest.mark.parametrize(
    ("output", "outcome"), [("down", "rejected"), ("follows", "rejected"), ("loading", "unknown"), ("hangs", "unknown")]
)
def test_only_a_dequeue_that_may_have_taken_a_value_excuses_a_loss(fake_time, output, outcome):
    assert after_updates(QUEUE, [Node(fake_time), Node(fake_time, lambda *_: output)], list.pop) == outcome


@pytest.mark.parametrize("healthy_nodes", [0, 1])
def test_queue_that_repeats_one_value_for_ever_is_not_drained(fake_time, healthy_nodes):
    def script(key, _):
        if node.requests[-1].operation == "dequeue":
            node.data[key] = [FIRST_VALUE]

    node = Node(fake_time, script)
    with pytest.raises(NeverEmpty) as error:
        after_updates(QUEUE, [node, *(Node(fake_time) for _ in range(healthy_nodes))], lambda _: None)
    assert error.value.nodes == ["1"]


def releasing_queue(clock, seconds):
    """Return a node that makes one more value visible every so many seconds, and what hides them."""
    hidden = []

    def script(key, time):
        if hidden and time >= seconds * (6 - len(hidden)):
            node.data[key].append(hidden.pop())

    def hide(values):
        hidden.extend(values)
        values.clear()

    node = Node(clock, script)
    return node, hide


def test_each_new_value_prolongs_the_drain(fake_time):
    node, hide = releasing_queue(fake_time, 0.8 * PATIENCE)
    assert after_updates(QUEUE, [node], hide) == "accepted"


def test_queue_that_was_empty_only_before_its_last_value_is_not_drained(fake_time):
    answers = iter([[], [FIRST_VALUE]])

    def script(key, _):
        if node.requests[-1].operation != "dequeue":
            return None
        node.data[key] = next(answers, None)
        return "down" if node.data[key] is None else None

    node = Node(fake_time, script)
    with pytest.raises(NeverEmpty):
        after_updates(QUEUE, [node], lambda _: None)


def test_queue_is_drained_for_as_long_as_it_delivers(fake_time):
    calls = count()

    def script(*_):
        if node.requests[-1].operation == "dequeue":
            fake_time.sleep(PATIENCE)
            return "loading" if next(calls) % 2 else None
        return None

    node = Node(fake_time, script)
    assert after_updates(QUEUE, [node], lambda _: None) == "accepted"


def test_refused_value_is_found_in_the_set_of_any_one_node(fake_time):
    def refuse(*_):
        raise Aborted

    first, second = Node(fake_time), Node(fake_time)
    reads, clients, recorder = final_reads([first, second], SET)
    workload = WORKLOADS["set"](SET, count(FIRST_VALUE))
    workload.step(clients[0], Random(1), is_reader=False)
    first.apply = refuse
    with pytest.raises(Aborted):
        workload.step(clients[0], Random(1), is_reader=False)
    del first.apply
    second.data[KEYS[0]] = [FIRST_VALUE, FIRST_VALUE + 1]
    workload.read_finally(reads, recorder)
    assert dscheck.verify(recorder, workload="set").outcome == "rejected"
