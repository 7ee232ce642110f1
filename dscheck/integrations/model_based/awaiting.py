"""Calls to adapter methods, which may be coroutine functions."""

import asyncio
from collections.abc import Callable
from contextlib import ExitStack
from inspect import getattr_static, isawaitable, iscoroutine
from typing import Any

from dscheck.host.failed_assertions import AssertionWatch, assertion_hooks, module_names
from dscheck.integrations.model_based.roles import WrongAdapter


class AdapterLoop:
    """The event loop of one adapter. It is created on first use, and keeps tasks and connections between steps."""

    def __init__(self, adapter: Any = None) -> None:
        """Prepare to call the methods of an adapter. `stop` must follow."""
        self._ignored = module_names(getattr_static(adapter, "ignore_assertions_in", ()))
        self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._hooks = ExitStack()
        self._hooks.enter_context(assertion_hooks())

    def call(self, method: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Call a method and await its result if necessary. A task or future is already scheduled, and is left alone.

        Raises:
            WrongAdapter: the result must be awaited, but this thread is already running an event loop.
            AssertionError: an assertion failed meanwhile, even if a task, a callback or a handler discarded it.
        """
        __tracebackhide__ = True
        watch = AssertionWatch(self._ignored)
        with watch.active():
            result = self._await_call(method, args, kwargs)
        watch.raise_discarded()
        return result

    def _await_call(self, method: Callable[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        result = method(*args, **kwargs)
        if not isawaitable(result) or asyncio.isfuture(result):
            return result
        if asyncio._get_running_loop() is not None:
            if iscoroutine(result):
                result.close()
            raise WrongAdapter(
                "an adapter with `async def` methods needs its own event loop: "
                "use a plain `def` test, or `await asyncio.to_thread(dscheck.drive, ...)`"
            )

        async def wait() -> Any:
            return await result

        return self._runner.run(wait())

    def stop(self, adapter: Any) -> None:
        """Call the adapter's `stop` method, if it has one. Then cancel the remaining tasks and close the loop."""
        with self._hooks:
            try:
                if callable(getattr(adapter, "stop", None)):
                    self.call(adapter.stop)
            finally:
                self.call(self._runner.close)
