"""The interface of a *resource*: what a kind of fault must set up around the nodes before they start.

A pause needs only a signal. But a clock can be shifted only if the node was started with a library, and a link can be
cut only if the node was started in a network of its own. So a kind names a subclass of `Resource`, and the rest of
`dscheck run` calls its hooks without knowing which it is:

    main process    problem_with, prepare
    worker          __init__, launching (at each start), before_faults, is_drained, review, advice, suspicion, close
                    at any time: watch, pass_on_signals, launching_own_command, after_own_command
    main process    is_idle_safe, notes_on_coverage

A run opens each resource of its listed kinds once, even if it has no faults. A fault gets it from `Cluster.resource`.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import field
from typing import TYPE_CHECKING, NamedTuple

from dscheck.base.record import mutable
from dscheck.fault_injection.config import RunConfig
from dscheck.fault_injection.messages import Job
from dscheck.run_results.runs import InjectedFault, RunResult, RunVerdict

if TYPE_CHECKING:  # It needs Linux.
    from dscheck.fault_injection.processes.guard import Guard


class ConfigProblem(NamedTuple):
    """Why a run file is refused. `problem` completes a sentence that begins with `key`."""

    key: str
    problem: str
    remedy: str


@mutable
class Launch:
    """How a process is about to be started. A resource may change all attributes.

    Attributes:
        command: the text for `sh -c`.
        variables: these are added to the environment.
        preparations: these are called in the new process, before it becomes the shell.
    """

    command: str
    variables: dict[str, str]
    preparations: list[Callable[[], None]] = field(default_factory=list)


class Resource:
    """The constructor opens the resource for one run. It, and each method of an instance, may raise `RunEnded`.

    Args:
        guard: takes what must be cleaned up even if the worker is killed.
    """

    def __init__(self, job: Job, guard: Guard) -> None:
        self.config = job.config

    @classmethod
    def problem_with(cls, config: RunConfig) -> ConfigProblem | None:
        """Return what in a run file does not go together with this resource, or None."""
        return None

    @classmethod
    def prepare(cls) -> None:
        """Do what is needed once for all runs, such as compiling a library. Raise `UserError` if that fails."""

    @contextmanager
    def launching(self, name: str, launch: Launch) -> Iterator[None]:
        """Enclose the start of a node, client or service."""
        yield

    @contextmanager
    def launching_own_command(self, victim: str, launch: Launch) -> Iterator[None]:
        """Enclose the start of a command of one of the run file's own faults."""
        yield

    def before_faults(self) -> None:
        """Note that the processes are ready, and that the first fault is next."""

    def watch(self) -> None:
        """End the run if the resource no longer works. This is called many times a second."""

    def pass_on_signals(self, node: str) -> bool:
        """If signals reach a node only through this resource, wait until those so far have, and return True."""
        return False

    def after_own_command(self) -> None:
        """Note that a command of one of the run file's own faults has finished, which may have done anything."""

    def is_drained(self) -> bool:
        """Return whether the faults that have ended have no effect still to come, such as a delayed packet."""
        return True

    def review(self, verdict: RunVerdict, faults: Sequence[InjectedFault]) -> RunVerdict:
        """Return the verdict of the run, revised by what only the resource knows. `faults` are those that used it."""
        return verdict

    def advice(self, verdict: RunVerdict, faults: Sequence[InjectedFault]) -> list[str]:
        """Return notes for a failed run. `faults` are those that used the resource and may have caused the failure."""
        return []

    def suspicion(self) -> RunVerdict | None:
        """Say whether the resource itself may have failed a correct program, which a run without it then tests.

        Returns:
            None if it is not suspected. Otherwise the verdict that replaces the failure if that *control run* passes.
        """
        return None

    @classmethod
    def is_idle_safe(cls, runs: Sequence[RunResult]) -> bool:
        """Return whether some runs pass although none of the faults that used the resource has had an effect."""
        return False

    @classmethod
    def notes_on_coverage(cls, runs: Sequence[RunResult]) -> list[str]:
        """Return what a pass must say about what the faults of some runs have reached."""
        return []

    def close(self) -> None:
        """Release everything. The processes of the run have ended."""
