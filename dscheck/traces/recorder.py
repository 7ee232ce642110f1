"""Thread-safe recording of events, messages, operations, locks and roles from a running Python program.

A recorder that keeps its events in memory also maintains vector clocks. If each process has its own recorder, the clock
of a message from another process is not known. From such a delivery on, the node's events have no vector clock, and the
checks derive happens-before from the message ids. The same holds for all events of a recorder that streams to a file,
which therefore needs no state per node or per message.
"""

import mmap
import os
import re
import time
import warnings
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from dataclasses import replace
from enum import Enum
from functools import partial
from os import PathLike
from pathlib import Path
from secrets import token_hex
from threading import RLock
from typing import Any, NamedTuple, NoReturn, Self
from weakref import WeakKeyDictionary, finalize, ref

from dscheck.clocks.vector import VectorClock
from dscheck.traces.errors import TraceError
from dscheck.traces.events.confused_values import ConfusedValues
from dscheck.traces.events.event import (
    ENTRY,
    INDEX,
    ORDERS,
    Event,
    EventKind,
    OrderKind,
    Place,
    Trace,
    TraceHeader,
    draft,
    finished,
)
from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.events.packed_events import FINAL, nodes_in
from dscheck.traces.events.recorded_values import SCALAR_TYPES
from dscheck.traces.events.snapshots import Snapshots
from dscheck.traces.events.tagged_values import encode
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.logs.readers.json_lines import FORMAT, header_in, with_unread_zeros
from dscheck.traces.logs.readers.writers import json_lines
from dscheck.traces.logs.syntax.fields import FIELDS, KINDS
from dscheck.traces.logs.syntax.signals import mentions_leader

NodeId = str | int
ExceptionTypes = type[BaseException] | tuple[type[BaseException], ...]

_FIRST_LINE = 2  # line 1 of a file is the header
_FIELD_OF_ATTRIBUTE = {attribute: name for name, (attribute, _) in FIELDS.items()}
_JSON_SCALARS = SCALAR_TYPES | {bool, float}
_NO_CLOCK: VectorClock[str] = VectorClock()
_MESSAGE_ID = re.compile(r"m(\d+)-([0-9a-f]{8})")
_PARSED_FIELDS = ("init", "clock", "delay", "gaps", "nodes")  # No check would read them from `TraceHeader.other`.
_FORKED = (
    "a forked process recorded in its copy of an in-memory TraceRecorder, so the event is missing from the trace; "
    "pass stream_to=FILE, or create a recorder in each process"
)
_spare_flags: dict[int, Iterator[memoryview]] = {}  # by process id


class _SentMessage(NamedTuple):
    clock: VectorClock[str] | None
    sender: str
    name: str


class TraceRecorder:
    """Records a trace for `dscheck.verify`. Its methods may be called from any thread or task.

    Forked processes can share a recorder only if it has `stream_to`. Otherwise recording in the child raises
    `RuntimeError`, and so does reading the incomplete trace afterwards.

    >>> recorder = TraceRecorder()
    >>> with recorder.call("client", "read", key="x") as read:
    ...     read.ok(7)
    >>> [(event.kind, event.value) for event in recorder.trace.events]
    [('invoke', None), ('ok', 7)]
    """

    def __init__(
        self,
        name: str = "recorded",
        *,
        order: OrderKind = "causal",
        spec: str | None = None,
        initial: Mapping[str, Any] | None = None,
        stream_to: str | PathLike[str] | None = None,
        **header: Any,
    ) -> None:
        """Start a trace.

        Args:
            name: the name of the trace in reports.
            order: `causal` if causes are recorded before their effects; `total` if nothing else can happen between an
                event and the call that records it.
            spec: the specification to validate the trace against.
            initial: initial values of variables, such as `{"Client[0].mode": "idle"}`; `{"value": 0}` for the objects
                of a history.
            stream_to: a file to write each event to immediately, instead of keeping it in memory. The file is replaced
                if it exists, and stays readable if the process is killed.
            header: other header fields, such as `model`, `check`, `set` and `delay`. Times are in nanoseconds.

        Raises:
            OSError: the file cannot be created.
            ValueError: `order` is not a known order, or `init`, `clock`, `delay`, `gaps` or `nodes` is invalid.
        """
        if order not in ORDERS:
            raise ValueError(f"order must be one of {', '.join(ORDERS)}, not {order!r}")
        self._name = name
        self._snapshots = Snapshots()
        if isinstance(nodes := header.pop("nodes", None), Iterable) and not isinstance(nodes, str):
            header["nodes"] = list(map(text_of_name, nodes))
        elif nodes is not None:
            warnings.warn(f"nodes={nodes!r} is ignored; pass a list of names", stacklevel=2)
        for field in ("words", "processes"):
            if isinstance(header.get(field), Mapping):
                header[field] = {text_of_name(key): value for key, value in header[field].items()}
        fields = (*_PARSED_FIELDS, "lease") if isinstance(header.get("lease"), str) else _PARSED_FIELDS
        parsed = _parsed_header({field: header.pop(field) for field in fields if field in header})
        if initial and parsed.initial:
            raise ValueError("`init` and `initial` are the same header field; pass only one of the two")
        initial = self._snapshots.of(dict(initial or parsed.initial))
        other = {"recorder": True, **parsed.other, **header}
        self._header = replace(parsed, order=order, spec=spec, initial=initial, other=other)
        self._confused = ConfusedValues(initial.get("value"), is_streamed=stream_to is not None)
        self._lock_names: WeakKeyDictionary[object, str] = WeakKeyDictionary()
        self._locks_by_id: dict[int, tuple[str, Callable[[], object]]] = {}
        self._kept_locks: dict[object, object] = {}
        self._lock = RLock()
        self._events: list[Event] = []
        self._unexamined: list[int] = []  # the indices of the events whose values `_confused` has yet to see
        self._clocks: dict[str, VectorClock[str]] = {}
        self._incomplete_clocks: set[str] = set()
        self._sent: dict[str, _SentMessage] = {}
        self._open_operations: dict[str, str] = {}
        self._id_counts = {"m": 0, "o": 0}
        self._last_time = 0
        self._pid = 0
        self._process_token = ""
        self._owner_pid = os.getpid()
        self._lost_events = _shared_flag()  # A forked child's error may go unseen.
        self._stream = None if stream_to is None else _Stream(Path(stream_to), self._header)

    def call(
        self,
        node: NodeId,
        function: str,
        value: Any = None,
        *,
        key: Any = None,
        fail_on: ExceptionTypes = (),
        final: bool = False,
    ) -> RecordedCall:
        """Record the invocation of an operation. Use the result in `with` or `async with` around the request.

        A client may have any number of operations open.

        Args:
            node: the client.
            function: the operation, such as `read`, `write` or `cas`.
            value: its argument.
            key: the object, if there are several.
            fail_on: exceptions which prove that the operation had no effect. After any other exception its outcome is
                indeterminate.
            final: it is a read after the store has had time to settle, which Jepsen marks with `final?`.
        """
        with self._lock:
            fields = {"op": self._new_id("o"), "function": function, "key": self._snapshots.of(key)}
            self._record(node, "invoke", **fields, value=value, **_final_mark(final))
        return RecordedCall(lambda kind, result: self._record(node, kind, **fields, value=result), fail_on)

    def transaction(self, node: NodeId, *, fail_on: ExceptionTypes = (), final: bool = False) -> RecordedTransaction:
        """Record the start of a transaction. Put BEGIN and COMMIT inside `with` or `async with` on the result.

        Args:
            node: the client.
            fail_on: exceptions which prove that the transaction aborted, such as a serialization failure. After any
                other exception its outcome is indeterminate.
            final: it reads after the store has had time to settle; see `durable` of `dscheck.verify`.
        """
        with self._lock:
            fields: dict[str, Any] = {"op": self._new_id("o"), "function": "txn", "key": None}
            self._record(node, "invoke", **fields, **_final_mark(final))
        return RecordedTransaction(
            lambda kind, steps: self._record(node, kind, **fields, value=steps), fail_on, self._snapshot
        )

    def operation(self, node: NodeId, kind: EventKind, function: str, value: Any = None, key: Any = None) -> None:
        """Record one end of an operation, for a client that has one operation open at a time. See also `call`.

        Args:
            node: the client.
            kind: `invoke`, or one of the completions `ok`, `fail` (no effect) and `info` (indeterminate).
            function: the operation, such as `read`, `write` or `cas`.
            value: the argument of an invocation, or the result of a completion.
            key: the object, if there are several.

        Raises:
            ValueError: `kind` is not a kind of event.
        """
        if kind not in KINDS:
            raise ValueError(f"kind must be one of {', '.join(OPERATION_KINDS)}, not {kind!r}; `with` needs call()")
        node = _node_name(node)
        with self._lock:
            if kind == "invoke" or node not in self._open_operations:
                self._open_operations[node] = self._new_id("o")
            operation_id = self._open_operations[node] if kind == "invoke" else self._open_operations.pop(node)
            self._record(node, kind, op=operation_id, function=function, key=key, value=value)

    def acquire(self, node: NodeId, lock: str | int) -> None:
        """Record that a node holds a lock from now on. Call this after the lock has been granted."""
        self._record(node, "internal", lock=self._lock_name(lock), holds=True)

    def release(self, node: NodeId, lock: str | int) -> None:
        """Record that a node stops relying on a lock. Call this before the lock is given back."""
        self._record(node, "internal", lock=self._lock_name(lock), holds=False)

    def holding(self, node: NodeId, lock: str | int) -> CriticalSection:
        """Return a context manager, for `with` or `async with`, that calls `acquire` on entry and `release` on exit."""
        return CriticalSection(self, node, lock)

    def role(self, node: NodeId, role: str | Enum, term: int | None = None) -> None:
        """Record that a node takes a role, such as `leader` or `follower`.

        Args:
            node: the node whose role changes.
            role: its role from now on. An enum member is recorded by name, unless only its value denotes a leader.
            term: its term or epoch, if the protocol has them.
        """
        if isinstance(term, float) and not term.is_integer():
            warnings.warn("a term is recorded without its fraction, which can hide a decrease", stacklevel=2)
        self._record(node, "internal", role=text_of_role(role), term=None if term is None else int(term))

    def leader(self, node: NodeId, term: int | None = None) -> None:
        """Record that a node becomes the leader. This is short for `role(node, "leader", term)`."""
        self.role(node, "leader", term)

    def apply(self, node: NodeId, entry: Any, index: int | None = None, *, group: str | int | None = None) -> None:
        """Record that a replica applies an entry of a replicated log. Record a restart with `event(node, "recover")`.

        Args:
            node: the replica.
            entry: the command, as a plain value.
            index: its position in the log; None to count the node's entries.
            group: the log, if there are several.
        """
        other = {ENTRY: entry} if index is None else {ENTRY: entry, INDEX: int(index)}
        self._record(node, "internal", group=group, other=other)

    def event(
        self, node: NodeId, action: str | None = None, *, args: Mapping[str, Any] | None = None, **variables: Any
    ) -> None:
        """Record a local step.

        Args:
            node: the node that takes the step.
            action: the name of the action in the specification.
            args: the arguments of the action.
            variables: values of the node's variables after the step.
        """
        self._record(node, "internal", action=action, arguments=args or {}, variables=variables)

    def send(
        self, node: NodeId, peer: NodeId, message: str, *, args: Mapping[str, Any] | None = None, **variables: Any
    ) -> str:
        """Record that a message is sent.

        Args:
            node: the sender.
            peer: the receiver.
            message: the name of the message in the specification.
            args: the fields of the message.
            variables: values of the sender's variables afterwards.

        Returns:
            The id to pass to `receive`, on this recorder or on that of another process.
        """
        return self._send(node, peer, message, args, variables, {})

    def reply(self, node: NodeId, peer: NodeId, message: str, *, to: str, args: Mapping[str, Any] | None = None) -> str:
        """Record a send that belongs to the handler of an earlier delivery, whatever the node has done since.

        `to` is the id that was passed to `receive`. The other arguments and the result are as for `send`.

        Raises:
            KeyError: `to` is not a message id.
        """
        if not _MESSAGE_ID.fullmatch(str(to)):
            raise KeyError(f"{to!r} is not a message id: `to` needs the id that was passed to `receive`")
        return self._send(node, peer, message, args, {}, {"step_of": to})

    def _send(
        self,
        node: NodeId,
        peer: NodeId,
        message: str,
        args: Mapping[str, Any] | None,
        variables: Mapping[str, Any],
        other: Mapping[str, str],
    ) -> str:
        node = _node_name(node)
        with self._lock:
            message_id = self._new_id("m")
            self._record(
                node,
                "send",
                msg=message_id,
                peer=_node_name(peer),
                arguments=args or {},
                variables=variables,
                other={"message": message, **other},
            )
            if self._stream is None:
                clock = None if node in self._incomplete_clocks else self._clocks[node]
                self._sent[message_id] = _SentMessage(clock, node, message)
        return message_id

    def receive(self, node: NodeId, message: str, **variables: Any) -> None:
        """Record that a message is delivered.

        Args:
            node: the receiver.
            message: the id that `send` returned.
            variables: values of the receiver's variables afterwards.

        Raises:
            KeyError: `send` cannot have returned this id.
        """
        with self._lock:
            if (sent := self._sent.get(message)) is not None:
                details: dict[str, Any] = {"peer": sent.sender, "other": {"message": sent.name}}
                self._record(node, "recv", sent.clock, msg=message, variables=variables, **details)
                return
            match = _MESSAGE_ID.fullmatch(str(message))
            if match is None or (match[2] == self._token() and int(match[1]) > self._id_counts["m"]):
                raise KeyError(f"{message!r} is not a message id: `receive` needs the id that `send` returned")
            self._record(node, "recv", msg=message, variables=variables)

    @property
    def under_way(self) -> tuple[str, ...]:
        """The ids of the messages in flight, in the order in which they were sent."""
        events = self.trace.events
        delivered = {event.msg for event in events if event.kind == "recv"}
        return tuple(str(event.msg) for event in events if event.kind == "send" and event.msg not in delivered)

    @property
    def trace(self) -> Trace:
        """A snapshot of the events so far. A streaming recorder reads its file back."""
        with self._lock:
            if self._stream is not None:
                return self._stream.read()
            if self._lost_events[0]:
                raise RuntimeError(_FORKED)
            self._mark_confusions()
            events = tuple(self._events)
            notes = tuple(
                f"`{name}` has no `__eq__`, so a recorded object differs from itself once it has changed, "
                "or a model has copied it. Record an id instead."
                for name in sorted(self._snapshots.classes)
            )
        header = replace(self._header, nodes=tuple(dict.fromkeys((*self._header.nodes, *nodes_in(events)))))
        trace = Trace(self._name, "recorded", "it comes from a TraceRecorder", header, events, notes)
        return with_unread_zeros(trace, self._name)

    def save(self, path: str | PathLike[str]) -> None:
        """Write the events so far to a file in the native format."""
        if self._stream is None or Path(path).resolve() != self._stream.path:
            save_trace(self.trace, path)

    def close(self) -> None:
        """Close the file of a streaming recorder. The trace can still be read, but no longer extended."""
        with self._lock:
            if self._stream is not None:
                self._stream.close()

    def __reduce__(self) -> NoReturn:
        raise TypeError(
            "a TraceRecorder cannot be sent to another process. Give each process its own recorder with "
            "stream_to=FILE, and pass the list of files to the assertion"
        )

    def __copy__(self) -> Self:
        return self  # `copy` would otherwise call `__reduce__`.

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _token(self) -> str:
        """Return a random suffix that makes ids unique across recorders, restarts and forks."""
        if self._pid != os.getpid():
            self._pid = os.getpid()
            self._process_token = token_hex(4)
        return self._process_token

    def _snapshot(self, value: Any) -> Any:
        with self._lock:
            return self._snapshots.of(value)

    def _lock_name(self, lock: object) -> str:
        """Return the first text of a lock or of an equal one. The text and the hash of an object can show its state."""
        if isinstance(lock, str | int) or type(lock) in (bytes, float, tuple, list, dict, set):
            return text_of_name(lock)
        with self._lock:
            if (known := self._locks_by_id.get(id(lock))) is not None and known[1]() is lock:
                return known[0]
            name = str(lock)
            try:
                reference: Callable[[], object] = ref(lock, partial(self._locks_by_id.pop, id(lock)))
                with suppress(TypeError):  # It has no hash.
                    name = self._lock_names.setdefault(lock, name)
            except TypeError:  # Without weak references, one object is kept for each value.
                with suppress(TypeError):
                    if (first := self._kept_locks.setdefault(lock, lock)) is not lock:
                        return self._lock_name(first)
                reference = lambda: lock  # noqa: E731
            self._locks_by_id[id(lock)] = name, reference
            return name

    def _new_id(self, prefix: str) -> str:
        self._id_counts[prefix] += 1
        return f"{prefix}{self._id_counts[prefix]}-{self._token()}"

    def _mark_confusions(self) -> None:
        """Mark the events whose key or value is confused with another. The recorded program need not wait for this."""
        for index in self._unexamined:
            event = self._events[index]
            if marks := self._confused.examine(event.function, event.key, event.value):
                self._events[index] = replace(event, other={**event.other, **marks})
        self._unexamined.clear()

    def _write(self, stream: _Stream, node: str, kind: EventKind, fields: dict[str, Any]) -> None:
        if "value" in fields:
            try:
                key, value = self._snapshots.of(fields["key"]), self._snapshots.of(fields["value"])
            except Exception:  # noqa: BLE001 - a stream can record what cannot be copied
                key, value = fields["key"], fields["value"]
            fields["other"] = fields.get("other", {}) | self._confused.examine(fields["function"], key, value)
        stream.write(node, kind, self._last_time, fields)

    def _record(
        self, node: NodeId, kind: EventKind, sender_clock: VectorClock[str] | None = None, **fields: Any
    ) -> None:
        node = _node_name(node)
        with self._lock:
            # Timestamps must keep the order of the calls, even if the system clock is coarse or is set back.
            self._last_time = max(self._last_time + 1, time.time_ns())
            if self._stream is not None:
                self._write(self._stream, node, kind, fields)
                return
            if os.getpid() != self._owner_pid:
                self._lost_events[0] = 1
                raise RuntimeError(_FORKED)
            fields = {name: self._snapshots.of(value) for name, value in fields.items()}
            if "value" in fields:
                self._unexamined.append(len(self._events))
            clock = self._clocks.get(node, _NO_CLOCK)
            clock = clock.tick(node) if sender_clock is None else clock.receive(sender_clock, node)
            self._clocks[node] = clock
            if kind == "recv" and sender_clock is None:
                self._incomplete_clocks.add(node)
            fields["vector"] = None if node in self._incomplete_clocks else dict(clock.counts)
            event = draft(Place(self._name, len(self._events) + _FIRST_LINE))
            event.node, event.seq, event.kind, event.time = node, clock[node], kind, self._last_time
            for name, value in fields.items():
                setattr(event, name, value)
            self._events.append(finished(event))


class RecordedCall:
    """An open operation, returned by `TraceRecorder.call`.

    Complete it with `ok`, `fail` or `info`. If a `with` block ends first, the operation completes as `ok` without a
    result, or as `info` if the block raised an exception or was cancelled. The exception propagates.
    """

    __slots__ = ("_fail_on", "_is_open", "_record")  # so that `call.result = 1` is an error and not a lost result

    def __init__(self, record: Callable[[EventKind, Any], None], fail_on: ExceptionTypes) -> None:
        self._record = record
        self._fail_on = fail_on
        self._is_open = True

    def ok(self, result: Any = None) -> None:
        """Record that the operation took effect and returned `result`."""
        if isinstance(result, Awaitable):
            raise TypeError("the result is an awaitable: write `call.ok(await ...)`")
        self._complete("ok", result)

    def fail(self) -> None:
        """Record that the operation certainly had no effect."""
        self._complete("fail")

    def info(self) -> None:
        """Record an indeterminate outcome: the operation may take effect at any later time, or never."""
        self._complete("info")

    def _complete(self, kind: EventKind, result: Any = None) -> None:
        if not self._is_open:
            raise RuntimeError("the operation has already been completed")
        self._record(kind, result)
        self._is_open = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        if not self._is_open:
            return
        if error is None:
            self.ok()
        elif isinstance(error, self._fail_on):
            self.fail()
        else:
            self.info()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, error_type: object, error: BaseException | None, traceback: object) -> None:
        self.__exit__(error_type, error, traceback)


class RecordedTransaction(RecordedCall):
    """An open transaction, returned by `TraceRecorder.transaction`.

    Record its reads and writes in the order in which they happen, before the commit. It ends like a `RecordedCall`:
    `ok` means committed, and `fail` rolled back.
    """

    __slots__ = ("_copy", "_steps")

    def __init__(
        self, record: Callable[[EventKind, Any], None], fail_on: ExceptionTypes, copy: Callable[[Any], Any] = deepcopy
    ) -> None:
        super().__init__(record, fail_on)
        self._copy = copy
        self._steps: list[list[Any]] = []

    def read(self, key: Any, value: Any) -> None:
        """Record that a read returned the value of a register, or all elements of a list."""
        self._add("r", key, value)

    def write(self, key: Any, value: Any) -> None:
        """Record a write to a register. No other write to this key should have the same value."""
        self._add("w", key, value)

    def append(self, key: Any, element: Any) -> None:
        """Record an append to a list. No other append to this key should have the same element."""
        self._add("append", key, element)

    def _add(self, function: str, key: Any, value: Any) -> None:
        if not self._is_open:
            raise RuntimeError("the transaction has already ended")
        if isinstance(value, Awaitable):
            raise TypeError("the value is an awaitable: await it first")
        self._steps.append(self._copy([function, key, value]))

    def _complete(self, kind: EventKind, result: Any = None) -> None:
        if result is not None:
            raise TypeError("a transaction has no result: record what it read with `read`")
        super()._complete(kind, self._steps)


class CriticalSection:
    """The context manager that `TraceRecorder.holding` returns."""

    def __init__(self, recorder: TraceRecorder, node: NodeId, lock: str | int) -> None:
        self._recorder = recorder
        self._node = node
        self._lock = lock

    def __enter__(self) -> None:
        self._recorder.acquire(self._node, self._lock)

    def __exit__(self, *_: object) -> None:
        self._recorder.release(self._node, self._lock)

    async def __aenter__(self) -> None:
        self.__enter__()

    async def __aexit__(self, *_: object) -> None:
        self.__exit__()


class _Stream:
    """A native trace file that receives every line before the recording call returns."""

    def __init__(self, path: Path, header: TraceHeader) -> None:
        self.path = path.resolve()
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text(json_lines.json_line(json_lines.header_record(header)), "utf-8")
        self._file = self.path.open("ab")
        self.close = finalize(self, self._file.close)

    def write(self, node: str, kind: EventKind, timestamp: int, fields: Mapping[str, Any]) -> None:
        """Write an event from its attributes. Its `seq` and `src` follow from its position in the file."""
        record: dict[str, Any] = {"node": node} if kind == "internal" else {"node": node, "kind": kind}
        for attribute, value in fields.items():
            if attribute == "other":
                record.update(value)
            elif value is not None and (attribute not in ("arguments", "variables") or value):
                record[_FIELD_OF_ATTRIBUTE[attribute]] = value if _is_json(value) else encode(value)
        record["ts"] = timestamp
        self._file.write(json_lines.json_line(record).encode())
        self._file.flush()

    def read(self) -> Trace:
        (trace,) = read_traces([str(self.path)], json_lines.NAME)
        return trace


def _final_mark(final: bool) -> dict[str, Any]:
    """Return the attributes that mark the invocation of a final read."""
    return {"other": {FINAL: True}} if final else {}


def _is_json(value: Any) -> bool:
    """Return whether a value has only lists, records and scalars, which need no encoding."""
    kind = type(value)
    if kind is dict:
        for name, part in value.items():
            if type(name) is not str or name[:1] == "#" or not (type(part) in _JSON_SCALARS or _is_json(part)):
                return False
        return True
    return all(map(_is_json, value)) if kind is list else kind in _JSON_SCALARS


def _shared_flag() -> memoryview:
    """Return a zero byte that forked copies share. Flags share pages, because a process can have only so many."""
    pid = os.getpid()  # A child must not hand out the bytes that its parent will.
    if (flag := next(_spare_flags.get(pid, iter(())), None)) is None:
        page = memoryview(mmap.mmap(-1, mmap.PAGESIZE))
        # Unlike a generator, `map` may be advanced by several threads.
        _spare_flags[pid] = map(page.__getitem__, map(slice, range(1, len(page)), range(2, len(page) + 1)))
        flag = page[:1]
    return flag


def _node_name(node: object) -> str:
    if type(node) is str:
        return node
    if not isinstance(node, str | int):
        raise TypeError(f"a node must be a string or an integer, not {node!r}")
    return text_of_name(node)


def text_of_name(name: object) -> str:
    """Return the text of a node or lock. A member of an enum of strings or integers equals its value."""
    return str(name.value if isinstance(name, Enum) and isinstance(name, str | int) else name)


def text_of_role(role: object) -> str:
    """Return the text of a role. That of an enum member is its name, unless only its value denotes a leader."""
    if not isinstance(role, Enum):
        return str(role)
    return next(filter(mentions_leader, map(str, (role.name, role.value))), role.name)


def _parsed_header(fields: Mapping[str, Any]) -> TraceHeader:
    """Read header fields as in a file. Raise `ValueError` if one is invalid."""
    try:
        header = header_in({"format": FORMAT, **fields}, Place("TraceRecorder", 0))
    except TraceError as error:
        raise ValueError(error.message) from None
    assert header is not None
    if header.unit != "ns":
        raise ValueError("a recorder's times are in nanoseconds, so `clock` cannot have another unit")
    return header


def save_trace(trace: Trace, path: str | PathLike[str]) -> None:
    """Write a trace in the native format, creating missing directories."""
    target = Path(path)
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text("".join(json_lines.write((trace,), here=trace.name)), "utf-8")
