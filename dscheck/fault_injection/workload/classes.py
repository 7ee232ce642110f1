"""Performs the operations of a `[workload]` by calling the methods of a Python class that the user has written.

With that table in the run file, dscheck is the client of a data store. The user says how to reach the store either by
shell commands (see `commands`), or by a class that wraps its client library:

    class Store:
        def __init__(self, port): ...
        def read(self, key): ...
        def write(self, key, value): ...

Under faults, a call may hang, and Python cannot interrupt it. So each instance lives in a thread of its own, which is
abandoned after a timeout. An instance is also replaced after an exception, since its connection may still deliver the
reply to the failed request. In both cases the operation is *indeterminate*: it may or may not take effect.
"""

from collections.abc import Callable, Sequence
from functools import partial
from queue import Empty, SimpleQueue
from threading import Thread
from typing import Any, TypeVar

from dscheck.fault_injection.config.workload import CAS, READ, SETUP, TRANSACTION
from dscheck.fault_injection.workload.replies import VALUE_MASK, Indeterminate, Reply, Request, shortened, timed_out

MAX_ABANDONED_CALLS = 20  # of one client

_Result = TypeVar("_Result")


class _InstanceThread(Thread):
    """Constructs an instance, and applies the functions in `calls` to it, until one raises or None arrives."""

    def __init__(self, construct: Callable[[], Any]) -> None:
        super().__init__(daemon=True)
        self._construct = construct
        self.calls: SimpleQueue[Callable[[Any], Any] | None] = SimpleQueue()
        self.results: SimpleQueue[Any] = SimpleQueue()

    def run(self) -> None:
        try:
            instance = self._construct()
            while call := self.calls.get():
                self.results.put(call(instance))
        except BaseException as error:  # noqa: BLE001 - even `sys.exit` in a library only leaves the outcome open
            self.results.put(Indeterminate(shortened(f"{type(error).__name__}: {error}")))


class ClassConnection:
    """Calls the methods of an instance, which is constructed with the port of one node."""

    def __init__(self, client_class: type, port: int, *, reads_collections: bool) -> None:
        self._construct = partial(client_class, port)
        self._has_transactions = hasattr(client_class, TRANSACTION)
        self._reads_collections = reads_collections
        self._thread: _InstanceThread | None = None
        self._abandoned: list[_InstanceThread] = []

    def send(self, request: Request, seconds: float) -> Reply:
        """Call the method of a request, in a transaction if the class has them.

        Raises:
            Indeterminate: it has raised an exception or taken too long.
        """
        if self._has_transactions and request.operation != SETUP:
            return self.transact([request], seconds)[0]
        return self._call(lambda instance: self._reply(instance, request), seconds)

    def transact(self, requests: Sequence[Request], seconds: float) -> list[Reply]:
        """Like `send`, for the steps of one transaction."""

        def in_transaction(instance: Any) -> list[Reply]:
            replies = None
            with instance.transaction():
                replies = [self._reply(instance, request) for request in requests]
            if replies is None:
                raise RuntimeError("`transaction` has suppressed an exception")
            return replies

        return self._call(in_transaction, seconds)

    def _reply(self, instance: Any, request: Request) -> Reply:
        """Call a method, and describe its result as a `Reply`, whose text has a placeholder in place of any value."""
        arguments = [argument for argument in (request.key, request.old, request.value) if argument]
        result = getattr(instance, request.operation)(*arguments)
        if request.operation == CAS:
            return Reply(None, f"returns {bool(result)}")
        if request.operation != READ:  # Some libraries report a failure by returning False.
            return Reply(None, "returns False" if result is False else "returns")
        if result is None:
            values: tuple[int, ...] = ()
        elif self._reads_collections:
            values = tuple(map(int, result))
        else:
            values = (int(result),)
        return Reply(None, f"returns {VALUE_MASK if values else None}", values)

    def _call(self, call: Callable[[Any], _Result], seconds: float) -> _Result:
        """Apply a function to the instance in its thread. The thread is used again only if that succeeds in time."""
        thread = self._thread or self._new_thread()
        self._thread = None
        thread.calls.put(call)
        try:
            result: _Result = thread.results.get(timeout=seconds)
        except Empty:
            thread.calls.put(None)
            self._abandoned.append(thread)
            raise timed_out(seconds) from None
        if isinstance(result, Indeterminate):
            raise result
        self._thread = thread
        return result

    def _new_thread(self) -> _InstanceThread:
        self._abandoned = [thread for thread in self._abandoned if thread.is_alive()]
        if len(self._abandoned) >= MAX_ABANDONED_CALLS:
            raise Indeterminate(f"not sent, since {MAX_ABANDONED_CALLS} calls still hang; give the library a timeout")
        thread = _InstanceThread(self._construct)
        thread.start()
        return thread
