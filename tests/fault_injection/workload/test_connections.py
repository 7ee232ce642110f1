"""Commands and methods get their arguments, and are given up after a timeout."""

import asyncio
import gc
import sys
import weakref
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path
from threading import Event, get_ident
from unittest.mock import Mock

import pytest

from dscheck.fault_injection.workload.classes import MAX_ABANDONED_CALLS, ClassConnection
from dscheck.fault_injection.workload.commands import CommandConnection
from dscheck.fault_injection.workload.replies import Aborted, Indeterminate, Reply, Request
from tests.support.fixtures.run_files import eventually, needs_linux

LONG = 60  # seconds
READ = Request("read", "key1")


def command(text, request=READ, seconds=LONG):
    return CommandConnection({request.operation: text}, "n1", 5001, reads_collections=False).send(request, seconds)


@needs_linux
def test_command_gets_its_variables_and_replies_with_both_streams():
    reply = command("echo $NAME $PORT $KEY; echo $OLD $VALUE >&2; exit 3", Request("cas", "key1", 7000002, 7000001))
    assert reply == Reply(3, "n1 5001 $KEY\n$VALUE $VALUE")
    assert reply.values == (7000001, 7000002)


@needs_linux
@pytest.mark.parametrize(
    ("text", "seconds", "problem"),
    [("yes", LONG, "bytes of output"), ("sleep 600", 0.02, "no reply"), ("exec sleep 600 >&- 2>&-", 0.02, "no reply")],
)
def test_endless_command_is_indeterminate(text, seconds, problem):
    with pytest.raises(Indeterminate, match=problem):
        command(text, seconds=seconds)


@needs_linux
def test_abandoned_command_is_killed_with_its_children(tmp_path):
    file = tmp_path / "pid"
    # `timeout` leaves the process group.
    script = f"timeout 600 sh -c 'echo $$ > {file}; exec sleep 600' & until [ -s {file} ]; do sleep 0.01; done; yes"
    with pytest.raises(Indeterminate):
        command(script)

    def is_dead():
        with suppress(OSError):
            return Path(f"/proc/{file.read_text('ascii').strip()}/stat").read_text("ascii").split()[2] == "Z"
        return True

    assert eventually(is_dead)


def connection_to(reads_collections=False, **methods):
    instances = []

    def construct(self, _port):
        instances.append(get_ident())

    store = type("Store", (), {"__init__": construct, **methods})
    operations = [name for name in methods if name not in ("__init__", "close", "aborts")]
    return ClassConnection(store, 5001, operations, reads_collections=reads_collections), instances


@pytest.mark.parametrize(
    ("is_set", "result", "values"),
    [
        (False, b"7000001", (7000001,)),
        (False, 0, (0,)),
        (False, None, ()),
        (False, {"value": 7}, ("{'value': 7}",)),
        (True, [9, "x", 7], (9, "'x'", 7)),
        (True, ["7000001", b"42"], (7000001, 42)),
        (True, set(), ()),
    ],
)
def test_read_passes_through_int(is_set, result, values):
    reply = connection_to(is_set, read=lambda *_: result)[0].send(READ, LONG)
    assert (reply.text, reply.values) == ("returns $VALUE" if values else "returns None", values)


@pytest.mark.parametrize("empty", ["", b""])
def test_empty_value_of_one_key_is_a_value(empty):
    connection, _ = connection_to(read=lambda _, key: empty if key == READ.key else None)
    assert connection.send(READ, LONG).values == (repr(empty),)


@pytest.mark.parametrize("is_set", [False, True])
@pytest.mark.parametrize("next_read", [b"", ConnectionRefusedError()])
def test_empty_result_of_a_lost_connection_is_indeterminate(is_set, next_read):
    connection, _ = connection_to(is_set, read=Mock(side_effect=[b"", next_read]))
    with pytest.raises(Indeterminate):
        connection.send(READ, LONG)


def test_update_that_returns_false_has_another_reply():
    results = iter([True, False])
    connection, _ = connection_to(write=lambda *_: next(results))
    request = Request("write", "key1", 7000001)
    assert connection.send(request, LONG) != connection.send(request, LONG)


def test_cas_gets_the_old_value_first():
    connection, _ = connection_to(cas=lambda _, *arguments: arguments == ("key1", 7000001, 7000002))
    assert connection.send(Request("cas", "key1", 7000002, 7000001), LONG).text == "returns True"


def test_instance_stays_in_its_thread_until_an_exception():
    steps = iter([get_ident, get_ident, sys.exit, get_ident])
    connection, instances = connection_to(read=lambda *_: next(steps)())
    assert [connection.send(READ, LONG).values for _ in range(2)] == [tuple(instances)] * 2
    with pytest.raises(Indeterminate, match="SystemExit"):
        connection.send(READ, LONG)
    connection.send(READ, LONG)
    assert len(instances) == 2


def test_late_result_is_not_taken_for_the_next_one():
    release = Event()
    connection, _ = connection_to(read=lambda _, key: release.wait() and key[3:])
    with pytest.raises(Indeterminate, match="no reply"):
        connection.send(READ, 0.001)
    release.set()
    assert connection.send(Request("read", "key2"), LONG).values == (2,)


def test_hanging_calls_are_limited():
    release = Event()
    connection, _ = connection_to(read=lambda *_: release.wait())
    for problem in [*["no reply"] * MAX_ABANDONED_CALLS, "still hang"]:
        with pytest.raises(Indeterminate, match=problem):
            connection.send(READ, 0.0001)
    release.set()


def test_transaction_that_suppresses_an_exception_is_indeterminate():
    connection, _ = connection_to(transaction=lambda _: suppress(KeyError), read=lambda _, key: {}[key])
    with pytest.raises(Indeterminate, match="suppressed"):
        connection.send(READ, LONG)


@pytest.mark.parametrize(("error", "outcome"), [(KeyError, Aborted), (ValueError, Indeterminate)])
def test_instance_is_closed_before_it_is_replaced(error, outcome):
    events = []

    def read(*_):
        raise error

    methods = {"__init__": lambda *_: events.append("open"), "close": lambda _: events.append("close")}
    connection, _ = connection_to(read=read, aborts=(LookupError,), **methods)
    for _ in range(2):
        with pytest.raises(outcome):
            connection.send(READ, LONG)
    connection.close(LONG)
    assert events == ["open", "close"] * 2


@pytest.mark.parametrize("divisor", [0, 1], ids=["step", "commit"])
def test_instance_without_close_is_freed_after_an_exception(divisor):
    is_freed = Event()

    def construct(self, _port):
        weakref.finalize(self, is_freed.set)

    @contextmanager
    def transaction(_):
        yield
        raise ConnectionResetError

    connection, _ = connection_to(__init__=construct, transaction=transaction, read=lambda *_: 1 // divisor)
    gc.disable()
    try:
        with pytest.raises(Indeterminate):
            connection.send(READ, LONG)
        assert is_freed.wait(10)
    finally:
        gc.enable()


def test_operation_that_could_not_connect_is_aborted():
    with pytest.raises(Aborted):
        connection_to(read=len, __init__=lambda *_: 1 / 0)[0].send(READ, LONG)


def test_instance_that_hangs_is_closed_and_does_not_go_on_with_its_transaction():
    closed, ended = Event(), Event()
    writes = []

    @contextmanager
    def transaction(_):
        try:
            yield
        finally:
            ended.set()

    methods = {"read": lambda *_: closed.wait(), "write": lambda *step: writes.append(step)}
    connection, _ = connection_to(transaction=transaction, close=lambda _: closed.set(), **methods)
    with pytest.raises(Indeterminate, match="no reply"):
        connection.transact([READ, Request("write", "key1", 7000001)], 0.01)
    assert ended.wait(LONG)
    assert not writes


def test_close_that_hangs_does_not_stop_the_client():
    release = Event()
    connection, _ = connection_to(read=lambda *_: 1 / 0, close=lambda _: release.wait())
    for _ in range(3):
        with pytest.raises(Indeterminate):
            connection.send(READ, 0.001)
    release.set()


def test_async_instance_has_its_own_loop_and_is_cancelled_and_closed_after_a_timeout():
    loops, events = [], []

    @asynccontextmanager
    async def transaction(_):
        yield
        events.append("commit")

    async def read(_, key):
        assert asyncio.get_running_loop() is loops[-1]
        await asyncio.sleep(600 if key == "slow" else 0)
        return b"7000001"

    async def close(_):
        await asyncio.sleep(0)
        events.append("close")

    methods = {"__init__": lambda *_: loops.append(asyncio.get_running_loop()), "close": close}
    connection, _ = connection_to(read=read, transaction=transaction, **methods)
    assert connection.send(READ, LONG).values == (7000001,)
    with pytest.raises(Indeterminate, match="no reply"):
        connection.send(Request("read", "slow"), 0.001)
    assert connection.send(READ, LONG).values == (7000001,)
    connection.close(LONG)
    assert (events, len(set(loops))) == (["commit", "close"] * 2, 2)


@needs_linux
def test_timeout_may_be_longer_than_one_poll_can_wait():
    assert command("echo OK", seconds=10_000_000).text == "OK"
