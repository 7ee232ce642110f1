"""The recorder, in memory and streaming, and `dscheck.verify` on recorders and records."""

import asyncio
import multiprocessing
import os
import subprocess
import sys
import threading
import tracemalloc
from collections import OrderedDict
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from dataclasses import dataclass, field, make_dataclass
from enum import Enum, Flag
from types import SimpleNamespace

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy, only_first


@pytest.fixture(params=["memory", "stream"])
def recorder(request, tmp_path):
    with dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl" if request.param == "stream" else None) as recorder:
        yield recorder


@pytest.mark.second_tier
@pytest.mark.parametrize(("error", "verdict"), [(TimeoutError, "accepted"), (ConnectionRefusedError, "rejected")])
def test_an_exception_is_indeterminate_unless_it_proves_failure(recorder, error, verdict):
    with recorder.call(0, "write", 1):
        pass
    with pytest.raises(error), recorder.call(0, "write", 2, fail_on=ConnectionRefusedError):
        raise error
    recorder.call(0, "read").ok(1)
    recorder.call(1, "read").ok(2)
    assert dscheck.verify(recorder).outcome == verdict


@pytest.mark.second_tier
def test_concurrent_and_cancelled_operations_of_one_client(recorder):
    async def write():
        async with recorder.call(0, "write", 1):
            await asyncio.Event().wait()

    async def main():
        async with recorder.call(0, "read") as read:
            writer = asyncio.create_task(write())
            await asyncio.sleep(0)
            read.ok(1)
        writer.cancel()

    asyncio.run(main())
    assert [event.kind for event in recorder.trace.events] == ["invoke", "invoke", "ok", "info"]
    dscheck.assert_linearizable(recorder)


def test_a_real_lock_is_accepted_and_an_overlap_is_rejected(recorder):
    lock = threading.Lock()

    def work(node):
        for _ in range(20):
            with lock, recorder.holding(node, "L"):
                pass

    with ThreadPoolExecutor() as pool:
        list(pool.map(work, range(3)))
    assert dscheck.verify(recorder).ok
    recorder.acquire(0, "L")
    recorder.acquire(1, "L")
    assert dscheck.verify(recorder).outcome == "rejected"


def test_exclusion_without_causal_order_is_rejected(recorder):
    token = recorder.send(1, 2, "Token")
    assert recorder.under_way == (token,)
    with recorder.holding(1, "L"):
        pass
    recorder.receive(2, token)
    recorder.acquire(2, "L")
    assert "overlap possible" in str(dscheck.verify(recorder))


@pytest.mark.second_tier
def test_leaders(recorder):
    recorder.leader(1, term=1)
    recorder.role(2, "follower", term=1)
    assert dscheck.verify(recorder).ok
    recorder.leader(2, term=1)
    assert dscheck.verify(recorder).outcome == "rejected"


@pytest.mark.second_tier
def test_several_recorders_are_one_run(recorder):
    other = dscheck.TraceRecorder()
    for source, leader, follower in ((recorder, 1, 2), (other, 3, 4)):
        source.leader(leader, term=1)
        source.role(follower, "follower", term=1)
    assert dscheck.verify([recorder, other]).outcome == "rejected"


def test_misuse_is_reported(recorder):
    call = recorder.call(0, "read")
    with pytest.raises(AttributeError):
        call.result = 1
    call.fail()
    with pytest.raises(RuntimeError, match="already"):
        call.ok()
    with pytest.raises(TypeError, match="string or an integer"):
        recorder.leader(None)
    with pytest.raises(ValueError, match="call"):
        recorder.operation(0, "write", 1)


@pytest.mark.second_tier
def test_a_stream_survives_a_kill(tmp_path):
    program = (
        "import dscheck, sys\n"
        "recorder = dscheck.TraceRecorder(stream_to=sys.argv[1])\n"
        "with recorder.call(0, 'write', 1):\n"
        "    recorder.call(1, 'read').ok(1)\n"
        "    input('ready\\n')\n"
    )
    path = tmp_path / "run.jsonl"
    with subprocess.Popen(
        [sys.executable, "-c", program, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as child:
        child.stdout.readline()
        child.kill()
    assert dscheck.assert_linearizable(path).traces[0].events == 3


@pytest.mark.second_tier
def test_streaming_needs_constant_memory(tmp_path):
    with dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl") as recorder:
        tracemalloc.start()
        for client in range(1500):
            recorder.call(client, "write", client).ok()
            recorder.send(client, 0, "Lost")
        retained, _ = tracemalloc.get_traced_memory()
        tracemalloc.stop()
    assert retained < 50_000


def test_verify_takes_records():
    records = [{"node": node, "lock": "L", "hold": hold} for node in "ab" for hold in (True, False)]
    assert dscheck.verify(iter(records), order="total").ok
    assert dscheck.verify([{"format": "dscheck-trace/1", "order": "total"}, *records[::2]]).outcome == "rejected"
    assert not dscheck.verify([]).ok
    with pytest.raises(TypeError, match="only records"):
        dscheck.verify([*records, "run.jsonl"])
    with pytest.raises(dscheck.TraceError, match="records:5"):
        dscheck.verify([*records, {"role": "leader"}])


@pytest.mark.slow
def test_more_recorders_than_memory_mappings_can_be_alive():
    recorders = [dscheck.TraceRecorder() for _ in range(70_000)]
    recorders[-1].event("a")
    assert [len(recorder.trace.events) for recorder in recorders[-2:]] == [0, 1]


@pytest.mark.second_tier
@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.parametrize("streams", [False, True])
def test_a_forked_process_can_record_only_to_a_file(tmp_path, streams):
    recorder = dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl" if streams else None)
    other = dscheck.TraceRecorder()
    worker = multiprocessing.get_context("fork").Process(target=recorder.event, args=("worker", "start"))
    worker.start()
    worker.join()
    assert not other.trace.events
    assert worker.exitcode == (0 if streams else 1)
    if streams:
        assert [event.node for event in recorder.trace.events] == ["worker"]
    else:
        with pytest.raises(RuntimeError, match="stream_to"):
            recorder.save(tmp_path / "run.jsonl")


def test_a_trace_is_refused_if_another_process_has_recorded_to_memory(monkeypatch):
    recorder = dscheck.TraceRecorder()
    child = os.getpid() + 1
    with monkeypatch.context() as forked:
        forked.setattr(os, "getpid", lambda: child)
        with pytest.raises(RuntimeError, match="stream_to"):
            recorder.event("worker", "start")
    with pytest.raises(RuntimeError, match="stream_to"):
        _ = recorder.trace


class Pending:
    def __await__(self):
        yield


def ended(transaction):
    transaction.ok()
    return transaction


REFUSED = {
    "unknown order": (lambda _: dscheck.TraceRecorder(order="sorted"), ValueError),
    "result that was not awaited": (lambda recorder: recorder.call("a", "read").ok(Pending()), TypeError),
    "read that was not awaited": (lambda recorder: recorder.transaction("a").read("x", Pending()), TypeError),
    "result of a transaction": (lambda recorder: recorder.transaction("a").ok(1), TypeError),
    "write after the commit": (lambda recorder: ended(recorder.transaction("a")).write("x", 1), RuntimeError),
    "delivery of a name": (lambda recorder: recorder.receive("a", "Ping"), KeyError),
    "delivery of a future id": (
        lambda recorder: recorder.receive("b", "m9" + recorder.send("a", "b", "Ping")[2:]),
        KeyError,
    ),
    "reply to a name": (lambda recorder: recorder.reply("a", "b", "Pong", to="Ping"), KeyError),
}


@pytest.mark.parametrize("name", REFUSED)
def test_a_call_that_would_record_something_else_is_refused(name):
    misuse, error = REFUSED[name]
    with pytest.raises(error):
        misuse(dscheck.TraceRecorder())


def test_a_completion_without_an_invocation_does_not_pass():
    recorder = dscheck.TraceRecorder()
    recorder.operation("a", "ok", "read", 1)
    assert not dscheck.verify(recorder).ok


def test_only_undelivered_messages_are_under_way():
    recorder = dscheck.TraceRecorder()
    first, second = (recorder.send("a", "b", "Ping") for _ in range(2))
    recorder.receive("b", first)
    recorder.event("b", "rest")
    assert recorder.under_way == (second,)


def test_a_send_passes_on_no_clock_that_lacks_a_foreign_message():
    recorder = dscheck.TraceRecorder()
    recorder.receive("a", dscheck.TraceRecorder().send("c", "a", "Ping"))
    recorder.receive("b", recorder.send("a", "b", "Ping"))
    assert recorder.trace.events[-1].vector is None


def test_a_stream_is_saved_to_another_file(tmp_path):
    with dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl") as recorder:
        recorder.leader("a", 1)
        recorder.leader("b", 1)
        recorder.save(tmp_path / "copy.jsonl")
    assert dscheck.verify(tmp_path / "copy.jsonl").outcome == "rejected"


def test_entries_without_indices_are_counted():
    recorder = dscheck.TraceRecorder()
    recorder.apply("a", "x")
    recorder.apply("b", "y")
    assert dscheck.verify(recorder).outcome == "rejected"


class OneLock:
    """Equal to every other instance, but with a text of its own and without weak references."""

    __slots__ = ()

    def __eq__(self, other):
        return isinstance(other, OneLock)

    def __hash__(self):
        return 0


def test_equal_locks_without_weak_references_have_one_name():
    recorder = dscheck.TraceRecorder()
    for node, lock in {"a": OneLock(), "b": OneLock()}.items():
        recorder.acquire(node, lock)
    assert len({event.lock for event in recorder.trace.events}) == 1


def test_initial_values_are_copied():
    store = [1]
    recorder = dscheck.TraceRecorder(initial={"value": store})
    store.append(2)
    recorder.call(0, "read").ok(store)
    assert dscheck.verify(recorder, model="register").outcome == "rejected"


@pytest.mark.parametrize("inner", [[1], {"#set": [1]}, {1: 2}, {1, 2}, [(1, 2)], [[[[[[[[[[1]]]]]]]]]]])
def test_a_nested_value_is_recorded_as_it_was(recorder, inner):
    value = {"id": 1.5, "inner": deepcopy(inner)}
    recorder.call(0, "write", value).ok()
    value["inner"].clear()
    assert recorder.trace.events[0].value == {"id": 1.5, "inner": inner}


class Secret:
    def __init__(self, text):
        self.text = text

    def __repr__(self):
        return "Secret(***)"


@pytest.mark.second_tier
@pytest.mark.parametrize("is_found", [False, True])
@pytest.mark.parametrize("element", [object(), Secret("a"), [{"job": Secret(lambda: 1)}]])
def test_an_object_without_equality_equals_itself(element, is_found):
    recorder = dscheck.TraceRecorder(model="set")
    recorder.call(0, "add", element, key=element).ok()
    recorder.call(1, "contains", element, key=element).ok(is_found)
    assert dscheck.verify(recorder).outcome == ("accepted" if is_found else "rejected")


@pytest.mark.parametrize("streams", [False, True])
def test_a_lost_update_is_found_if_its_key_is_an_object(tmp_path, streams):
    row = object()
    with dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl" if streams else None) as recorder:
        for client in "ab":
            with recorder.transaction(client) as transaction:
                transaction.read(row, None)
                transaction.write(row, client)
    assert dscheck.verify(recorder).outcome == "rejected"


def test_an_object_without_equality_is_copied_again_after_a_change():
    secret = Secret("old")
    recorder = dscheck.TraceRecorder()
    recorder.call(0, "write", secret).ok()
    secret.text = "new"
    recorder.call(0, "write", secret).ok()
    recorder.call(0, "read").ok(secret)
    assert [event.value.text for event in recorder.trace.events if event.value] == ["old", "new", "new"]
    note, *_ = dscheck.verify(recorder).traces[0].assumptions
    assert "`Secret` has no `__eq__`" in note


def test_a_fractional_term_causes_a_warning():
    with pytest.warns(UserWarning, match="without its fraction"):
        dscheck.TraceRecorder().leader("a", 1.5)


class Wrapper:
    def __init__(self, inner):
        self.inner = inner

    def __eq__(self, other):
        return isinstance(other, Wrapper) and self.inner == other.inner

    def __hash__(self):
        return 0


class Slotted:
    __slots__ = ("inner",)
    __init__ = Wrapper.__init__
    __hash__ = Wrapper.__hash__

    def __eq__(self, other):
        return isinstance(other, Slotted) and self.inner == other.inner


@dataclass(eq=False)
class Entity:
    name: str


@pytest.mark.second_tier
@pytest.mark.parametrize("is_found", [False, True])
@pytest.mark.parametrize("wrap", [Wrapper, Slotted, lambda inner: Wrapper([{"job": Slotted(inner)}])])
@pytest.mark.parametrize("inner", [Secret("a"), Entity("a")])
def test_an_object_without_equality_equals_itself_inside_another_object(wrap, inner, is_found):
    recorder = dscheck.TraceRecorder(model="set")
    recorder.call(0, "add", wrap(inner)).ok()
    recorder.call(1, "contains", wrap(inner)).ok(is_found)
    assert dscheck.verify(recorder).outcome == ("accepted" if is_found else "rejected")
    (note,) = recorder.trace.notes
    assert f"`{type(inner).__name__}` has no `__eq__`" in note


def test_an_object_whose_equality_tests_identity_equals_itself():
    class Unique(Wrapper):
        __hash__ = Wrapper.__hash__

        def __eq__(self, other):
            return self is other

    element = Unique(1)
    recorder = dscheck.TraceRecorder(model="set")
    recorder.call(0, "add", element).ok()
    recorder.call(1, "contains", element).ok(False)
    assert dscheck.verify(recorder).outcome == "rejected"


def test_an_attribute_that_a_copy_omits_is_not_copied():
    class Handle(Wrapper):
        def __deepcopy__(self, memo):
            return Handle(None)

    recorder = dscheck.TraceRecorder()
    recorder.call(0, "write", Handle(threading.Lock())).ok()
    assert recorder.trace.events[0].value == Handle(None)


Ok, Err = make_dataclass("Ok", ["n"]), make_dataclass("Err", ["n"])
Job, Door = Enum("Job", "OPEN SHUT"), Enum("Door", "OPEN AJAR")
Row = make_dataclass("Row", ["id", ("seen", int, field(compare=False))], frozen=True)
Name = make_dataclass("Name", ["text"], namespace={"__eq__": lambda a, b: a.text.lower() == b.text.lower()})
Noted = make_dataclass("Noted", ["note"], bases=(Ok,), eq=False)
Ticket = make_dataclass("Ticket", [], eq=False)
Sealed = make_dataclass("Sealed", ["n"], namespace={"__eq__": lambda a, b: a.missing == b.missing})
Rights = Flag("Rights", "READ")


def versioned(base):
    """Return a constructor of collections whose equality includes a version, which is not among their elements."""
    methods = {"__eq__": lambda a, b: base.__eq__(a, b) and a.version == getattr(b, "version", None)}
    kind = type("Versioned", (base,), methods)

    def create(version):
        value = kind({"a": 1})
        value.version = version
        return value

    return create


Page, Document = versioned(list), versioned(dict)


def outcomes_of(record, folder, **options):
    """Return the outcomes of a history in memory, in a saved file and in a streamed one."""
    with dscheck.TraceRecorder(**options) as kept, dscheck.TraceRecorder(stream_to=folder / "a", **options) as streamed:
        record(kept)
        record(streamed)
    kept.save(folder / "b")
    return {dscheck.verify(source).outcome.value for source in (kept, folder / "a", folder / "b")}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("old", "new", "read", "outcome"),
    [
        (pending := make_dataclass("Pending", [])(), make_dataclass("Done", [])(), pending, "unknown"),
        ([Ok(1)], [Err(1)], [Ok(1)], "unknown"),
        (Ok(1), make_dataclass("Ok", ["n"])(1), Ok(1), "unknown"),
        (Ok(1), {"n": 1}, Ok(1), "unknown"),
        (Job.OPEN, Door.OPEN, Job.OPEN, "unknown"),
        ("OPEN", Door.OPEN, "OPEN", "unknown"),
        (ticket := Ticket(), Ticket(), ticket, "unknown"),
        (0, Row(1, 1), Row(1, 2), "unknown"),
        (0, Name("a"), Name("A"), "unknown"),
        (Ok(1), Err(2), Err(2), "accepted"),
        (Ok(1), Err(2), Ok(1), "rejected"),
        (Job.SHUT, Door.OPEN, Door.OPEN, "accepted"),
        (Row(1, 1), Row(2, 2), Row(2, 2), "accepted"),
        (Name("a"), Name("b"), Name("a"), "rejected"),
        (0, {"a": (1,)}, {"a": [1]}, "accepted"),
        (0, Ok((1,)), Ok([1]), "accepted"),
        (0, both := {"job": Job.OPEN, "door": Door.OPEN}, both, "accepted"),
        (Ok(Job.OPEN), Ok(Door.OPEN), Ok(Job.OPEN), "unknown"),
        (both, {"job": Door.OPEN, "door": Job.OPEN}, both, "unknown"),
        ({Job.OPEN: 1}, {Door.OPEN: 1}, {Job.OPEN: 1}, "unknown"),
        (OrderedDict(a=1, b=2), OrderedDict(b=2, a=1), OrderedDict(a=1, b=2), "unknown"),
        (0, Noted(1, "a"), Noted(1, "b"), "unknown"),
        (0, ticket, ticket, "accepted"),
        (Enum("Field", "n").n, Ok(1), Ok(1), "accepted"),
        (Sealed(1), Sealed(2), Sealed(2), "unknown"),
        (None, Rights(0), None, "rejected"),
        (None, Rights(0), Rights(0), "accepted"),
        (Page(1), Page(2), Page(1), "unknown"),
        (0, Page(2), Page(2), "accepted"),
        (Document(1), Document(2), Document(1), "unknown"),
        ({"a": 1}, Document(2), {"a": 1}, "unknown"),
        (0, Document(2), Document(2), "accepted"),
    ],
)
def test_a_history_is_unknown_only_if_two_of_its_values_are_confused(tmp_path, old, new, read, outcome):
    def record(recorder):
        recorder.call(0, "write", old).ok()
        recorder.call(0, "write", new).ok()
        recorder.call(1, "read").ok(read)

    assert outcomes_of(record, tmp_path) == {outcome}


def test_values_of_two_classes_that_refuse_comparison_are_confused(tmp_path):
    def equals(one, other):
        if type(one) is not type(other):
            raise TypeError("not comparable")
        return one.n == other.n

    old, new = (make_dataclass(name, ["n"], eq=False, namespace={"__eq__": equals})(1) for name in ("Old", "New"))

    def record(recorder):
        recorder.call(0, "write", old).ok()
        recorder.call(0, "write", new).ok()
        recorder.call(1, "read").ok(old)

    assert outcomes_of(record, tmp_path) == {"unknown"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("read", "outcome"), [(Door.OPEN, "accepted"), (Job.OPEN, "unknown")])
def test_values_are_confused_only_under_one_key(tmp_path, read, outcome):
    def record(recorder):
        recorder.call(0, "write", Job.OPEN, key="job").ok()
        recorder.call(0, "write", Door.OPEN, key="door").ok()
        recorder.call(1, "read", key="door").ok(read)

    assert outcomes_of(record, tmp_path) == {outcome}


@pytest.mark.second_tier
@pytest.mark.parametrize(("read", "outcome"), [(Ok(1), "accepted"), (Err(1), "unknown")])
def test_records_and_the_initial_option_are_examined_for_confused_values(read, outcome):
    steps = [("a", "write", Ok(1)), ("b", "read", read)]
    records = [{"node": n, "kind": kind, "f": f, "value": value} for n, f, value in steps for kind in ("invoke", "ok")]
    assert dscheck.verify(records).outcome == outcome
    recorder = dscheck.TraceRecorder()
    recorder.call(1, "read").ok(read)
    recorder.call(0, "write", 2).ok()
    recorder.call(1, "read").ok(2)
    assert dscheck.verify(recorder, initial=Ok(1)).outcome == outcome


class Slot:
    def put(self, value) -> None:
        self.value = value

    def holds(self, expected, label):
        return self.value == expected

    def take(self):
        return Ok(1)


def test_values_in_different_fields_are_confused_by_a_model_class(tmp_path):
    recorder = dscheck.TraceRecorder()
    recorder.call(0, "put", {"a": Job.OPEN, "b": Door.OPEN}).ok()
    recorder.call(1, "holds", {"expected": {"a": Job.OPEN, "b": Door.OPEN}, "label": 0}).ok(True)
    recorder.save(tmp_path / "a")
    for source in (recorder, tmp_path / "a"):
        assert "recorded alike" in str(dscheck.verify(source, model=Slot))


@pytest.mark.parametrize("check", ["linearizability", "sequential-consistency"])
@pytest.mark.parametrize(
    ("result", "outcome"), one_healthy([(Ok(1), "accepted"), ({"n": 1}, "accepted"), (Err(1), "unknown")])
)
def test_a_result_is_not_confused_with_that_of_a_model_class(check, result, outcome):
    recorder = dscheck.TraceRecorder()
    recorder.call(0, "take").ok(result)
    recorder.call(1, "take").ok(result)
    report = dscheck.verify(recorder, model=Slot, checks=[check])
    assert report.outcome == outcome


@pytest.mark.second_tier
def test_the_memory_of_a_stream_of_plain_values_is_constant(tmp_path, monkeypatch):
    monkeypatch.setattr("dscheck.traces.events.confused_values._MAX_STREAMED", 5, raising=False)
    with dscheck.TraceRecorder(stream_to=tmp_path / "a") as recorder:
        tracemalloc.start()
        try:
            for number in range(100):
                recorder.call(0, "write", {"text": str(number) * 20_000}, key=f"k{number}").ok()
            assert tracemalloc.get_traced_memory()[0] < 2_000_000
        finally:
            tracemalloc.stop()


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("old", "new", "outcome"), [("OPEN", Door.OPEN, "unknown"), ({"n": 1}, Ok(1), "unknown"), ("a", Ok(1), "rejected")]
)
def test_a_value_is_not_confused_with_one_that_a_stream_has_forgotten(tmp_path, monkeypatch, old, new, outcome):
    monkeypatch.setattr("dscheck.traces.events.confused_values._MAX_STREAMED", 1)

    def record(recorder):
        for key, value in enumerate([old, "x", "y"]):
            recorder.call(0, "write", value, key=key).ok()
        recorder.call(1, "read", key=0).ok(new)

    assert outcomes_of(record, tmp_path) == {outcome}


@pytest.mark.second_tier
def test_a_stream_accepts_many_maps_whose_entries_have_no_hash(tmp_path, monkeypatch):
    monkeypatch.setattr("dscheck.traces.events.confused_values._MAX_SAME_HASH", 2)
    with dscheck.TraceRecorder(stream_to=tmp_path / "a") as recorder:
        for number in range(3):
            recorder.call(0, "write", {"user": SimpleNamespace(id=number)}).ok()
            recorder.call(1, "read").ok({"user": SimpleNamespace(id=number)})
    assert dscheck.verify(recorder).ok


def test_a_history_is_unknown_if_too_many_values_have_no_hash(monkeypatch):
    monkeypatch.setattr("dscheck.traces.events.confused_values._MAX_SAME_HASH", 2)
    recorder = dscheck.TraceRecorder()
    for text in "abc":
        recorder.call(0, "write", Name(text)).ok()
        recorder.call(1, "read").ok(Name(text))
    assert "have no hash" in str(dscheck.verify(recorder))


def test_a_history_is_unknown_if_equal_keys_are_recorded_differently(tmp_path):
    def record(recorder):
        recorder.call(0, "write", 1, key=Row(1, 1)).ok()
        recorder.call(1, "read", key=Row(1, 1)).ok(1)
        recorder.call(1, "read", key=Row(1, 2)).ok(0)

    assert outcomes_of(record, tmp_path, initial={"value": 0}) == {"unknown"}


def test_a_history_is_unknown_if_a_value_is_confused_with_the_initial_one(tmp_path):
    def record(recorder):
        recorder.call(0, "write", Err(1)).ok()
        recorder.call(1, "read").ok(Err(1))

    assert outcomes_of(record, tmp_path, initial={"value": Ok(1)}) == {"unknown"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("read", "outcome"), [(Ok(1), "accepted"), (Err(1), "unknown")])
def test_transactions_are_unknown_if_their_values_are_confused(tmp_path, read, outcome):
    def record(recorder):
        with recorder.transaction(0) as transaction:
            transaction.write("x", Ok(1))
        with recorder.transaction(1) as transaction:
            transaction.read("x", read)

    assert outcomes_of(record, tmp_path) == {outcome}


def test_a_lock_object_keeps_its_name_when_its_text_changes():
    lock = asyncio.Lock()
    recorder = dscheck.TraceRecorder()
    with recorder.holding("a", lock):
        asyncio.run(lock.acquire())
        with recorder.holding("b", lock):
            pass
    assert len({event.lock for event in recorder.trace.events}) == 1


def test_records_may_hold_values_that_refuse_comparison():
    steps = [("a", "write", Sealed(1)), ("b", "read", Sealed(1))]
    records = [{"node": n, "kind": kind, "f": f, "value": value} for n, f, value in steps for kind in ("invoke", "ok")]
    assert dscheck.verify(records).outcome == "unknown"


@pytest.mark.parametrize("name", ["jobs", 1])
def test_an_enum_member_names_the_lock_or_node_that_it_equals(recorder, name):
    member = Enum("Name", {"FIRST": name}, type=type(name)).FIRST
    recorder.acquire(member, member)
    recorder.release(name, name)
    assert {(event.node, event.lock) for event in recorder.trace.events} == {(str(name), str(name))}


@pytest.mark.second_tier
def test_a_recorder_applies_the_header_field_init(tmp_path):
    def record(recorder):
        recorder.call(1, "read").ok(None)
        recorder.call(0, "write", 7).ok()
        recorder.call(1, "read").ok(7)

    assert outcomes_of(record, tmp_path, init={"value": 0}) == {"rejected"}


@pytest.mark.parametrize(("longest", "outcome"), [("1ms", "rejected"), ("2s", "accepted")])
def test_a_recorder_applies_the_bounds_on_clocks_and_delays(tmp_path, monkeypatch, longest, outcome):
    seconds = iter(range(1, 100))
    monkeypatch.setattr("dscheck.traces.recorder.time", SimpleNamespace(time_ns=lambda: next(seconds) * 10**9))

    def record(recorder):
        recorder.receive("b", recorder.send("a", "b", "Ping"))

    assert outcomes_of(record, tmp_path, clock={"skew": 0}, delay={"max": longest}) == {outcome}


@pytest.mark.parametrize(
    "header", [{"clock": {"unit": "ms"}}, {"delay": 5}, {"init": {"value": 0}, "initial": {"value": 1}}]
)
def test_a_recorder_refuses_a_header_field_that_it_cannot_apply(header):
    with pytest.raises(ValueError, match=next(iter(header))):
        dscheck.TraceRecorder(**header)


@pytest.mark.parametrize("member", only_first([{"BOSS": "leader"}, {"LEADER": "L"}, {"PRIMARY": 1}]))
def test_a_leader_is_recognised_by_the_name_or_the_value_of_an_enum_member(recorder, member):
    recorder.leader(1, term=1)
    recorder.role(2, *Enum("Role", member), term=1)
    assert dscheck.verify(recorder).outcome == "rejected"


def test_an_equality_that_raises_is_not_an_internal_error():
    class Hasty(Wrapper):
        __hash__ = Wrapper.__hash__

        def __eq__(self, other):
            return self.inner == other.inner

    recorder = dscheck.TraceRecorder()
    recorder.call(0, "write", Hasty(1)).ok()
    recorder.call(1, "read").ok(Hasty(1))
    report = dscheck.verify(recorder)
    assert not report.ok
    assert "Hasty.__eq__` raised AttributeError" in str(report)
    assert "internal error" not in str(report)


def test_a_value_without_a_hash_is_not_an_internal_error():
    recorder = dscheck.TraceRecorder()
    recorder.call(0, "write", SimpleNamespace(id=1)).ok()
    recorder.call(1, "read").ok(SimpleNamespace(id=1))
    report = dscheck.verify(recorder)
    assert not report.ok
    assert "`types.SimpleNamespace` has no hash" in str(report)
