"""Keeps an instance of the user's client class in a thread of its own, so that a call which hangs can be given up.

Python cannot interrupt a blocked thread, so the instance is abandoned after a timeout. It is also replaced after an
exception, since its connection may still deliver the reply to the failed request. Either way its `close` is called:
a library such as kazoo keeps its connection until then, and servers limit their connections.

One coroutine, `Instance._serve`, serves both kinds of class. If the methods are `async def`, an event loop runs it,
also between the calls, for the library's heartbeats. Otherwise it never suspends, and needs no loop.
"""

import asyncio
import inspect
import traceback
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, suppress
from queue import SimpleQueue
from threading import Event, Lock, Thread
from typing import Any

from dscheck.fault_injection.workload.replies import Aborted, Indeterminate, Unanswered, shortened

Call = Callable[["Instance"], Awaitable[Any]]

_CANCEL_SECONDS = 1.0  # A cancelled call may hang again, as in a rollback, so it is cancelled this often.


class Instance(ABC):
    """An instance of the user's class. The client's thread may use the methods that are not coroutines.

    Args:
        aborts: the exceptions which prove that an operation had no effect.

    Attributes:
        results: receives what each call returns, or an `Unanswered`, after which no further call is performed.
        is_calling: a call has been submitted, and has not ended.
        closed: is set once `close` has ended, or there is nothing to close.
    """

    def __init__(self, construct: Callable[[], Any], aborts: tuple[type[BaseException], ...]) -> None:
        self._construct = construct
        self._aborts = aborts
        self._target: Any = None
        self._is_retired = False
        self.results: SimpleQueue[Any] = SimpleQueue()
        self.is_calling = False
        self.closed = Event()

    def start(self) -> None:
        """Construct the instance in a new thread."""
        Thread(target=self._run, daemon=True).start()

    def submit(self, call: Call) -> None:
        """Start a call."""
        self.is_calling = True
        self._put(call)

    def retire(self) -> None:
        """Give up any call that has not ended, and start to close the instance."""
        self._is_retired = True
        self._put(None)
        if self.is_calling:
            self._interrupt()

    async def invoke(self, method: str, *arguments: object) -> Any:
        """Call a method of the user's class, and return its result."""
        if self._is_retired:  # After `close`, a library may reconnect, and send half a transaction.
            raise TimeoutError
        return await self._resolved(getattr(self._target, method)(*arguments))

    async def begin_transaction(self, stack: AsyncExitStack) -> None:
        """Enter the context manager that the method `transaction` returns."""
        await self._enter(stack, self._target.transaction())

    async def _serve(self) -> None:
        try:
            self._target = self._construct()
        except BaseException as error:  # noqa: BLE001 - as below
            self._answer(Aborted(_text_of(error)))
            self.closed.set()
            return
        try:
            while call := await self._next_call():
                self._answer(await call(self))
        except BaseException as error:  # noqa: BLE001 - even `sys.exit` in a library only leaves the outcome open
            kind: type[Unanswered] = Aborted if isinstance(error, self._aborts) else Indeterminate
            self._answer(kind(_text_of(error)))
            traceback.clear_frames(error.__traceback__)  # They may hold the instance in a reference cycle.
        with suppress(BaseException):
            await self._close()
        # Without a method `close`, an open transaction keeps its locks until the last reference to the instance goes.
        self._target = None
        self.closed.set()

    def _answer(self, result: object) -> None:
        self.is_calling = False
        self.results.put(result)

    @abstractmethod
    def _run(self) -> None:
        """Run `_serve` to its end."""

    @abstractmethod
    def _put(self, call: Call | None) -> None:
        """Hand a call to `_next_call`. None ends the service."""

    @abstractmethod
    def _interrupt(self) -> None:
        """Try to end the call in progress."""

    @abstractmethod
    async def _next_call(self) -> Call | None:
        """Wait for the argument of `_put`."""

    @abstractmethod
    async def _resolved(self, result: Any) -> Any:
        """Return the value for which a method's result stands."""

    @abstractmethod
    async def _enter(self, stack: AsyncExitStack, manager: Any) -> None:
        """Enter a context manager."""

    @abstractmethod
    async def _close(self) -> None:
        """Call the method `close`, if there is one."""


class BlockingInstance(Instance):
    """An instance with ordinary methods."""

    def __init__(self, construct: Callable[[], Any], aborts: tuple[type[BaseException], ...]) -> None:
        super().__init__(construct, aborts)
        self._calls: SimpleQueue[Call | None] = SimpleQueue()
        self._closing = Lock()
        self._is_open = True

    def _run(self) -> None:
        with suppress(StopIteration):
            self._serve().send(None)

    def _put(self, call: Call | None) -> None:
        self._calls.put(call)

    def _interrupt(self) -> None:
        def close() -> None:
            with suppress(BaseException):  # sqlite3 refuses another thread. The instance's own tries again later.
                self._close_once()
            self.closed.set()

        Thread(target=close, daemon=True).start()

    async def _next_call(self) -> Call | None:
        return self._calls.get()

    async def _resolved(self, result: Any) -> Any:
        return result

    async def _enter(self, stack: AsyncExitStack, manager: Any) -> None:
        stack.enter_context(manager)

    async def _close(self) -> None:
        self._close_once()

    def _close_once(self) -> None:
        with self._closing:
            if self._is_open and hasattr(self._target, "close"):
                if inspect.iscoroutine(result := self._target.close()):
                    asyncio.run(result)
                self._is_open = False


class AsyncInstance(Instance):
    """An instance with `async def` methods, and an event loop of its own, in which it is also constructed."""

    def __init__(self, construct: Callable[[], Any], aborts: tuple[type[BaseException], ...]) -> None:
        super().__init__(construct, aborts)
        self._calls: asyncio.Queue[Call | None] = asyncio.Queue()
        self._loop = asyncio.new_event_loop()
        self._task = self._loop.create_task(self._serve())

    def _run(self) -> None:
        async def until_served() -> None:
            await self._task

        asyncio.set_event_loop(self._loop)
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:  # It cancels the tasks that the library leaves.
            runner.run(until_served())

    def _put(self, call: Call | None) -> None:
        self._in_loop(lambda: self._calls.put_nowait(call))

    def _interrupt(self) -> None:
        def cancel() -> None:
            if self.is_calling:
                self._task.cancel()
                self._loop.call_later(_CANCEL_SECONDS, cancel)

        self._in_loop(cancel)

    def _in_loop(self, action: Callable[[], None]) -> None:
        with suppress(RuntimeError):  # The loop is closed, since the service has ended.
            self._loop.call_soon_threadsafe(action)

    async def _next_call(self) -> Call | None:
        return await self._calls.get()

    async def _resolved(self, result: Any) -> Any:
        return await result if inspect.isawaitable(result) else result

    async def _enter(self, stack: AsyncExitStack, manager: Any) -> None:
        if inspect.iscoroutine(manager):
            manager = await manager
        if hasattr(manager, "__aenter__"):
            await stack.enter_async_context(manager)
        else:
            stack.enter_context(manager)

    async def _close(self) -> None:
        if hasattr(self._target, "close"):
            await self._resolved(self._target.close())


def _text_of(error: BaseException) -> str:
    return shortened(f"{type(error).__name__}: {error}")
