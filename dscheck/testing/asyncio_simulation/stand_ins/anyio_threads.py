"""`anyio.to_thread.run_sync` as an executor job. Starlette and FastAPI call plain `def` endpoints through it."""

import asyncio
import sys
from collections.abc import Callable, Iterator
from contextvars import Context, copy_context
from importlib import import_module
from typing import Any

from dscheck.testing.asyncio_simulation.isolation import active_run
from dscheck.testing.asyncio_simulation.stand_ins.jobs import ANYIO_POOL, UNLIMITED

_METHOD = "run_sync_in_worker_thread"
_NEEDED = ("AsyncIOBackend", "CancelScope", "claim_worker_thread", "threadlocals")


def anyio_replacements() -> Iterator[tuple[Any, str, Any]]:
    """Yield the replacement for anyio 4. Without one, anyio starts a thread, which makes the result unknown."""
    try:
        module = import_module("anyio._backends._asyncio")  # anyio would import it only during a run.
    except ImportError:
        return
    if not all(hasattr(module, name) for name in _NEEDED):
        return
    yield _pool_replacement(module) if hasattr(module, "WorkerThreadPool") else _backend_replacement(module)


def _pool_replacement(module: Any) -> tuple[Any, str, Any]:
    """Replace only the pool of anyio 4.17 or later, so that its own code handles cancellation and the limiter."""
    original = module.WorkerThreadPool.submit

    def submit(pool: Any, *args: Any) -> Any:
        return original(pool, *args) if active_run() is None else _submit(module, ANYIO_POOL, *args)

    return module.WorkerThreadPool, "submit", submit


def _backend_replacement(module: Any) -> tuple[Any, str, Any]:
    """Replace the whole method in which an older anyio starts its threads."""
    original = getattr(module.AsyncIOBackend, _METHOD)

    def run_sync(*args: Any, **kwargs: Any) -> Any:
        return original(*args, **kwargs) if active_run() is None else _run_as_job(module, *args, **kwargs)

    return module.AsyncIOBackend, _METHOD, staticmethod(run_sync)


async def _run_as_job(
    module: Any,
    function: Callable[..., Any],
    args: tuple[Any, ...],
    abandon_on_cancel: bool = False,
    limiter: Any = None,
) -> Any:
    """Keep what anyio promises: a checkpoint, the limiter, the caller's context, and shielding from cancellation."""
    backend = module.AsyncIOBackend
    await backend.checkpoint()
    async with limiter or backend.current_default_thread_limiter():
        with module.CancelScope(shield=not abandon_on_cancel) as scope:
            context = copy_context()
            if (sniffio := sys.modules.get("sniffio")) is not None:
                context.run(sniffio.current_async_library_cvar.set, None)
            visible_scope = scope if abandon_on_cancel else scope._parent_scope or scope
            # As in anyio, this variable forms a cycle with an exception, which keeps the variables of a failed job.
            future = _submit(module, UNLIMITED, context, function, args, visible_scope)
            return await future
    return None


def _submit(
    module: Any, executor: Any, context: Context, function: Callable[..., Any], args: tuple[Any, ...], scope: Any
) -> asyncio.Future[Any]:
    """Start a job that sees the context and the cancel scope, as on a thread of anyio."""
    loop = asyncio.get_running_loop()

    def job() -> Any:
        with module.claim_worker_thread(module.AsyncIOBackend, loop):  # for `anyio.from_thread`
            module.threadlocals.current_cancel_scope = scope
            try:
                return context.run(function, *args)
            except StopIteration as error:  # A future cannot hold it.
                raise RuntimeError("coroutine raised StopIteration") from error

    return loop.run_in_executor(executor, job)
