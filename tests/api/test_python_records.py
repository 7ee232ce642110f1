"""Python objects as events: each form of a trace gets the verdict that its log would get."""

import json
import logging
from collections import namedtuple
from dataclasses import dataclass, make_dataclass
from datetime import UTC, datetime
from enum import Enum, IntEnum, StrEnum
from types import SimpleNamespace
from uuid import UUID

import pytest

import dscheck
from dscheck.clocks import LamportClock, VectorClock
from tests.support.fixtures.tiered_cases import default, tiered

HEALTHY, FAULTY = "a+ a- b+ b- a+ a-", "a+ a- b+ a+ b- a-"
STORIES = pytest.mark.parametrize(("order", "outcome"), [(HEALTHY, "accepted"), (FAULTY, "rejected")])
NAMES = ("lock_acquired", "lock_released")


def holds(order, events=NAMES, nodes="ab"):
    acquired, released = events
    return [
        {"node": nodes[step[0] == "b"], "event": acquired if step[1] == "+" else released, "lock": "L"}
        for step in order.split()
    ]


def logged(fields, second=0, thread="MainThread"):
    fields = dict(fields)
    record = logging.LogRecord("app", logging.INFO, "app.py", 1, fields.pop("message", "step"), (), None)
    vars(record).update(fields, created=1.7e9 + second, threadName=thread, thread=sum(thread.encode()))
    return record


def as_log(records):
    return [logged(fields, second) for second, fields in enumerate(records)]


def class_per_event(fields):
    name = fields["event"].title().replace("_", "")
    return make_dataclass(name, ["node", "lock"])(fields["node"], fields["lock"])


@dataclass(slots=True)
class Step:
    node: str
    event: str
    lock: str


class Plain:
    def __init__(self, node, event, lock):
        self.node, self.event, self.lock = node, event, lock


class Slotted:
    __slots__ = ("event", "lock", "node")
    __init__ = Plain.__init__


FORMS = {
    "ordinary class": lambda fields: Plain(**fields),
    "class with slots": lambda fields: Slotted(**fields),
    "dataclass": lambda fields: Step(**fields),
    "named tuple": lambda fields: namedtuple("Step", fields)(**fields),  # noqa: PYI024
    "namespace": lambda fields: SimpleNamespace(**fields),
    "class per event": class_per_event,
}
EVENTS = {
    "names": Enum("Event", "LOCK_ACQUIRED LOCK_RELEASED"),
    "names of integers": IntEnum("Event", "LOCK_ACQUIRED LOCK_RELEASED"),
    "names of strings": StrEnum("Event", {"LOCK_ACQUIRED": "la", "LOCK_RELEASED": "lr"}),
    "values": Enum("Event", dict(zip(("ACQ", "REL"), NAMES, strict=True))),
    "values of strings": StrEnum("Event", dict(zip(("ACQ", "RELEASE"), NAMES, strict=True))),
}
NODES = {"enums": tuple(Enum("Node", "A B")), "UUIDs": (UUID(int=1), UUID(int=2))}


@pytest.mark.second_tier
@STORIES
@pytest.mark.parametrize("form", FORMS.values(), ids=list(FORMS))
def test_an_object_with_named_fields_is_an_event(form, order, outcome):
    assert dscheck.verify(map(form, holds(order))).outcome == outcome


@pytest.mark.second_tier
@STORIES
@pytest.mark.parametrize("container", [list, pytest.param(as_log, marks=pytest.mark.second_tier)])
@pytest.mark.parametrize("events", EVENTS.values(), ids=list(EVENTS))
def test_an_enum_is_read_in_the_spelling_that_has_a_meaning(events, container, order, outcome):
    assert dscheck.verify(container(holds(order, events))).outcome == outcome


@pytest.mark.parametrize("words", [("GOT", "PUT"), ("g", "p")])
def test_words_name_either_spelling_of_an_enum(words):
    events = StrEnum("Event", {"GOT": "g", "PUT": "p"})
    meanings = dict(zip(words, ("acquire", "release"), strict=True))
    assert dscheck.verify(holds(FAULTY, events), words=meanings).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("terms", "outcome"), [((1, 2), "accepted"), ((1, 1), "rejected")])
@pytest.mark.parametrize("role", [Enum("Role", "LEADER").LEADER, Enum("Role", {"L": "leader"}).L])
@pytest.mark.parametrize("nodes", NODES.values(), ids=list(NODES))
def test_native_names_may_be_enums_and_uuids(nodes, role, terms, outcome):
    time = datetime(2026, 1, 1, tzinfo=UTC)
    records = [{"node": node, "role": role, "term": term, "ts": time} for node, term in zip(nodes, terms, strict=True)]
    assert dscheck.verify(records).outcome == outcome


@pytest.mark.parametrize(("merges", "outcome"), [(True, "accepted"), (False, "rejected")])
@pytest.mark.parametrize("keys", [("node", "kind", "msg", "lc", "vc"), ("pid", "event", "msg_id", "lamport", "vclock")])
def test_the_clocks_of_dscheck_are_timestamps(keys, merges, outcome):
    sent = VectorClock().tick("a")
    received = VectorClock().receive(sent, "b") if merges else VectorClock().tick("b")
    rows = [("a", "send", "m", LamportClock(1), sent), ("b", "recv", "m", LamportClock(2), received)]
    assert dscheck.verify([dict(zip(keys, row, strict=True)) for row in rows]).outcome == outcome


def test_a_model_receives_the_values_of_operations_unchanged():
    colour, kind = Enum("Colour", "RED"), Enum("Kind", "INVOKE OK")

    class Lamp:
        def read(self):
            return colour.RED

    call = {"node": UUID(int=1), "f": Enum("Operation", "READ").READ}
    history = [{**call, "kind": kind.INVOKE}, {**call, "kind": kind.OK, "value": colour.RED}]
    assert dscheck.verify(history, model=Lamp).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("key", "number"), [("time", float), ("time", int), ("sim_time", float)])
@pytest.mark.parametrize(
    ("order", "times", "outcome"),
    [
        ("a+ a- b+ b-", (1, 2, 3, 7), "accepted"),
        ("a+ a- b+ b-", (1, 5, 3, 7), "rejected"),
        ("a+ a- b+ b-", (1, 5, 5, 7), "accepted"),
        ("a+ b+ a- b-", (1, 5, 5, 7), "rejected"),
    ],
)
def test_the_time_in_extra_is_the_time_of_the_event(key, number, order, times, outcome):
    records = [{**fields, key: number(time)} for fields, time in zip(holds(order), times, strict=True)]
    assert dscheck.verify(as_log([{"message": "starting"}, *records])).outcome == outcome


@pytest.mark.parametrize("key", ["ts", "timestamp", "t"])
@pytest.mark.parametrize(
    ("ticks", "outcome", "as_times"),
    tiered(
        [
            ((1, 2, 3, 7), "accepted", "accepted"),
            ((3, 7, 1, 2), "accepted", "accepted"),
            default((1, 5, 3, 7), "unknown", "rejected"),
        ]
    ),
)
def test_an_overlap_only_in_ticks_beside_real_times_is_a_doubt(key, ticks, outcome, as_times):
    records = [{**fields, key: tick} for fields, tick in zip(holds("a+ a- b+ b-"), ticks, strict=True)]
    dated = [{**fields, "time": f"2025-03-14T10:00:0{second}Z"} for second, fields in enumerate(records)]
    for log in as_log(records), dated:
        assert dscheck.verify(log).outcome == outcome
        assert dscheck.verify(log, fields={"ts": key}).outcome == as_times
        assert dscheck.verify(log, fields={"ts": "time"}, strict=True).outcome == "accepted"


def test_a_time_on_only_some_events_is_no_clock():
    records = holds("a+ a- b+ b-")
    records[1]["time"], records[3]["time"] = 12, 3
    assert dscheck.verify(as_log(records)).outcome == "accepted"


@pytest.mark.parametrize(("second", "outcome"), [(30.0, "accepted"), (3.0, "rejected")])
def test_a_lease_is_measured_in_simulated_time(second, outcome):
    times = (0.0, second, second + 1)
    records = [{**fields, "sim_time": time} for fields, time in zip(holds("a+ b+ b-"), times, strict=True)]
    assert dscheck.verify(as_log(records), lease="10s", time_unit="s").outcome == outcome


@pytest.mark.parametrize(("order", "threads"), [(HEALTHY, "123123"), ("a+ b+ a- b- c+ c-", "111122")])
def test_the_threads_of_a_pool_are_not_nodes(order, threads):
    steps = enumerate(zip(order.split(), holds(order), threads, strict=True))
    records = [logged({"message": one["event"], "name": step[0]}, at, thread) for at, (step, one, thread) in steps]
    assert dscheck.verify(records).outcome == "unknown"


@pytest.mark.parametrize(
    ("key", "values", "is_suggested"),
    [
        ("message", ["got it", "got it", "gave it back", "gave it back"], False),
        ("message", ["step 1", "step 2", "step 1", "step 2"], False),
        ("phase", ["begin", "begin", "end", "end"], False),
        ("cook", ["a", "b", "a", "b"], True),
    ],
)
def test_a_key_that_describes_the_event_is_not_suggested_as_the_node(key, values, is_suggested):
    records = [{"event": one["event"], key: value} for one, value in zip(holds("a+ b+ a- b-"), values, strict=True)]
    report = dscheck.verify(as_log(records))
    assert report.outcome == "unknown"
    assert (f'"node": "{key}"' in str(report)) == is_suggested


def test_an_iterable_with_named_fields_is_not_an_event(tmp_path):
    log = tmp_path / "run.jsonl"
    log.write_text("".join(f"{json.dumps(fields)}\n" for fields in holds(HEALTHY)))
    assert dscheck.verify(namedtuple("Logs", "server")(log)).outcome == "accepted"  # noqa: PYI024


@STORIES
@pytest.mark.parametrize("fields", [{}, {"node": "threadName"}, {"node": "thread"}])
def test_a_thread_may_be_the_node(fields, order, outcome):
    steps = enumerate(holds(order))
    records = [logged({"message": step["event"], "lock": "L"}, at, thread=step["node"]) for at, step in steps]
    assert dscheck.verify(records, fields=fields).outcome == outcome


def test_one_thread_is_not_taken_for_the_node_of_its_tasks():
    records = [logged({"message": step["event"], "lock": "L"}, at) for at, step in enumerate(holds(FAULTY))]
    assert dscheck.verify([*records, logged({}, 9, thread="other")]).outcome == "unknown"


def test_the_thread_does_not_replace_a_logged_node():
    steps = enumerate(holds(HEALTHY))
    records = [logged({"peer": step.pop("node"), **step}, at, thread=f"pool-{at}") for at, step in steps]
    assert dscheck.verify(records).outcome == "accepted"


def test_a_value_that_json_lacks_becomes_its_text():
    cycle = []
    cycle.append(cycle)
    records = [{**fields, "seen": cycle, "load": float("nan"), "by_pair": {(1, 2): 3}} for fields in holds(FAULTY)]
    assert dscheck.verify(records).outcome == dscheck.verify(as_log(records)).outcome == "rejected"


@pytest.mark.parametrize(
    ("trace", "error"),
    [
        ([("a", "lock_acquired")], TypeError),
        ([*holds("a+"), "a.log"], TypeError),
        (None, TypeError),
        ([{"node": object(), "role": "leader"}], dscheck.TraceError),
    ],
)
def test_an_unreadable_event_is_an_error_without_frames_of_dscheck(trace, error):
    with pytest.raises(error) as caught:
        dscheck.assert_accepted(trace)
    assert [str(entry.path) for entry in caught.traceback.filter(caught)] == [__file__]


@pytest.mark.second_tier
def test_a_rejection_is_saved_as_a_diagram(tmp_path):
    dscheck.save_diagram(dscheck.verify(holds(FAULTY)), tmp_path / "new" / "run.svg")
    assert "<svg" in (tmp_path / "new" / "run.svg").read_text("utf-8")
    with pytest.raises(ValueError, match=r"use \.svg"):
        dscheck.save_diagram(dscheck.verify(holds(FAULTY)), tmp_path / "run.png")
