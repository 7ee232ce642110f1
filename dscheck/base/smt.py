"""The use of z3: contexts, solvers, time limits and interruption. Timing blocks, schedules and proofs share it.

A z3 context must not be used by two threads at once, and the global one may belong to the application, so dscheck
never uses it. z3 also replaces the SIGINT handler while it solves, unless the solver's `ctrl_c` parameter is false.
Every solver sets that parameter, and `check` keeps long queries responsive instead.
"""

import threading
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from dscheck.base.limits import Deadline
from dscheck.base.threads import start_thread

_POLL_SECONDS = 0.02
_NO_TIMEOUT = 2**32 - 1


class GaveUp(Exception):
    """z3 could not decide a query. The message is its own reason."""


_per_thread = threading.local()


def new_context() -> Any:
    """Create a z3 context for use by one thread at a time."""
    # An interrupt would leave the import of z3 or the context half done, and none reaches the other thread.
    return _interruptible(_create_context, lambda: None, ())


def _create_context() -> Any:
    import z3

    context = z3.Context()
    z3.Z3_enable_concurrent_dec_ref(context.ref())  # The garbage collector may free its terms in any thread.
    return context


def thread_context() -> Any:
    """Return the z3 context of the calling thread."""
    if getattr(_per_thread, "context", None) is None:
        _per_thread.context = new_context()
    return _per_thread.context


def discard_thread_context() -> None:
    """Make the calling thread's next query use a fresh context.

    The models that z3 picks depend on the terms that a context has seen before, so independent jobs must not share one.
    """
    _per_thread.context = None


def new_solver(context: Any, logic: str | None = None, **parameters: object) -> Any:
    """Create a solver for a logic such as `QF_LRA`, or by default one that chooses its tactics by itself."""
    import z3

    # `z3.SolverFor` touches the global context even if it is given another.
    handle = None if logic is None else z3.Z3_mk_solver_for_logic(context.ref(), z3.to_symbol(logic, context))
    solver = z3.Solver(handle, context)
    solver.set(ctrl_c=False, **parameters)
    return solver


def new_core_solver(context: Any, **parameters: object) -> Any:
    """Create a solver without preprocessing, which is the fastest for many small queries."""
    import z3

    solver = z3.SimpleSolver(ctx=context)
    solver.set(ctrl_c=False, **parameters)
    return solver


def new_sat_solver(context: Any) -> Any:
    """Create a solver for propositional clauses, which reads the DIMACS format quickly and answers one query."""
    import z3

    solver = z3.Tactic("sat", context).solver()
    solver.set(ctrl_c=False)
    return solver


def new_optimizer(context: Any) -> Any:
    """Create a solver that also maximizes objectives."""
    import z3

    optimizer = z3.Optimize(ctx=context)
    optimizer.set(ctrl_c=False)
    return optimizer


def check(solver: Any, *deadlines: Deadline, assumptions: Sequence[Any] = ()) -> bool:
    """Return whether the assertions of a solver and the assumptions are satisfiable.

    The solver stays usable after either exception.

    Raises:
        DeadlineExceeded: One of the deadlines passed first.
        GaveUp: z3 found no result, for example within its resource limit.
    """
    import z3

    for deadline in deadlines:
        deadline.check()
    query = partial(solver.check, *assumptions)
    if isinstance(solver, z3.Optimize):
        # An optimizer can only be interrupted through its context, which may then reject later calls.
        timed = [deadline for deadline in deadlines if not deadline.counts_cpu_time]
        solver.set(timeout=int(min([_NO_TIMEOUT, *(1000 * (deadline.left + _POLL_SECONDS) for deadline in timed)])))
        result = _interruptible(query, solver.ctx.interrupt, ())
    else:
        result = _interruptible(query, solver.interrupt, deadlines)
    if result != z3.unknown:
        return bool(result == z3.sat)
    for deadline in deadlines:
        deadline.check()
    raise GaveUp(solver.reason_unknown())


def _interruptible[Result](
    query: Callable[[], Result], cancel: Callable[[], object], deadlines: Sequence[Deadline]
) -> Result:
    """Run a blocking query in another thread, so that the calling thread still handles signals and limits.

    After a deadline or an exception, `cancel` is called until the query returns, because a solver ignores an interrupt
    that arrives before it has started.
    """
    results: list[Result] = []
    errors: list[BaseException] = []
    finished = threading.Event()
    claim = threading.Lock()  # If the caller takes it first, the query never starts.

    def run() -> None:
        if not claim.acquire(blocking=False):
            return
        try:
            results.append(query())
        except BaseException as error:  # noqa: BLE001 - raised again in the calling thread
            errors.append(error)
        finally:
            finished.set()

    try:
        start_thread(run)
        while not finished.wait(_POLL_SECONDS):
            if not all(deadline.left for deadline in deadlines):
                cancel()
    except BaseException:  # Ctrl-C or a limit. The query must end before the caller frees its solver.
        discard_thread_context()  # A cancelled context may reject later calls.
        if not claim.acquire(blocking=False):
            while not finished.wait(_POLL_SECONDS):
                cancel()
        raise
    if errors:
        raise errors[0]
    return results[0]
