"""What the passing runs of a simulation have covered, and the result that states it."""

import sys

from dscheck.asyncio_simulation.corners import with_one_example
from dscheck.asyncio_simulation.output import Output
from dscheck.asyncio_simulation.runner import Run, Runner
from dscheck.record import record
from dscheck.wording import counted

_FAULT_MOMENTS = "faults tried: only at steps and arrivals, not halfway through a sleep; each counts as one deviation"


@record
class SimulationResult:
    """A simulation that found no failure. `str(result)` states its bounds.

    Attributes:
        runs: the number of runs, not counting repetitions.
        checks: the trace checks that applied.
        text: the statement of the bounds.
        schedules: the number of distinct schedules among the runs. The others differ only in their random numbers.
        unfinished: the nodes whose main function returned in no run.
    """

    runs: int
    checks: tuple[str, ...]
    text: str
    schedules: int = 0
    unfinished: tuple[str, ...] = ()

    def __str__(self) -> str:
        return self.text


class Summary:
    """Accumulates passing runs.

    Attributes:
        unfinished: the nodes whose `main` has returned in no run, each with the line at which it first waited.
    """

    def __init__(self) -> None:
        self.runs = 0
        self.unfinished: dict[str, str] = {}
        self.servers: set[str] = set()
        self._finished: set[str] = set()
        self.output: Output = []
        self._truncated = 0
        self._shared_origin = False
        self._interleavings: set[int] = set()
        self._verbs: set[str] = set()
        self._traffic: set[str] = set()
        self._caveats: set[str] = set()
        self._logged: set[str] = set()

    def has_new_deviation(self, run: Run) -> bool:
        """Return whether a run has a kind of deviation that no earlier one had."""
        return not _verbs_of(run) <= self._verbs

    def add(self, run: Run) -> None:
        """Count a run."""
        self.runs += 1
        self._finished |= run.nodes - run.unfinished.keys()
        places = run.unfinished | self.unfinished
        self.unfinished = {name: place for name, place in places.items() if name not in self._finished}
        self.servers |= run.servers
        self.output += run.output
        self._truncated += not run.quiescent
        self._shared_origin |= run.schedule.shared_origin
        self._interleavings.add(run.interleaving)
        self._verbs |= _verbs_of(run)
        self._traffic |= run.traffic
        self._caveats |= run.caveats
        self._logged |= run.logged

    def missing_traffic(self) -> str | None:
        """Return a reason if the nodes tried to communicate and never did."""
        if {"listen", "connect"} <= self._traffic and "accept" not in self._traffic:
            return "no run accepted a connection; check the ports, and start servers first"
        if "send" in self._traffic and "recv" not in self._traffic:
            return "messages were sent, but no run delivered one; check the ports"
        return None

    def caveat_lines(self) -> list[str]:
        """Return what some run relied on that is not simulated."""
        return [f"not simulated: {caveat}" for caveat in with_one_example(self._caveats)]

    def result(self, runner: Runner, seed: int, bound: int, samples: int) -> SimulationResult:
        """State the bounds of the search, and what it left out."""
        checks = tuple(sorted(runner.checks.accepted))
        schedules = len(self._interleavings)
        lines = [
            (
                f"no failure in {counted(self.runs, 'run')}: all schedules with up to {counted(bound, 'deviation')}, "
                f"and {counted(samples, 'sample')} (seed {seed}); {counted(schedules, 'distinct schedule')}"
            ),
            f"faults: {runner.limits.describe_faults(self._verbs)}",
            *([_FAULT_MOMENTS] if runner.limits.has_timed_faults else []),
            f"faults off: {runner.limits.describe_missing_faults(self._traffic)}",
            f"trace checks: {', '.join(checks) or 'none'}",
            f"runs stopped at {runner.limits.until:g} s of virtual time: {self._truncated:,}",
            f"event loop: the selector loop of Python {sys.version_info.major}.{sys.version_info.minor}",
            "shared by all nodes: module globals, files, the process ID and the hash seed",
            "at the start: no context variables, and a monotonic time of 0 on at least one host",
            "not seen: clock reads and I/O inside C extensions, and times that were read before the test",
            "bypassed: mocks of the clocks, sockets, executors and other functions that the simulation replaces",
            "a pass says nothing about behaviour outside the model: see Limits in asyncio.md in the manual",
        ]
        for name, place in self.unfinished.items():
            lines.append(f"returned in no run: {name}{' (a server)' * (name in self.servers)}, which waits at {place}")
        if "connect" in self._traffic and "listen" not in self._traffic:
            lines.append("connections: all were refused, because no node ever listened")
        listeners = sorted(entry.removeprefix("listen ") for entry in self._traffic if entry.startswith("listen "))
        if unreached := [name for name in listeners if f"accept {name}" not in self._traffic]:
            lines.append(f"listened, but accepted no connection in any run: {', '.join(unreached)}")
        if self._shared_origin:
            lines.append("monotonic clocks: one origin for all hosts, because the scenario or a condition reads one")
        if runner.ignored_modules:
            lines.append(f"discarded assertions ignored in: {', '.join(runner.ignored_modules)}")
        lines += [f"note: {text}" for text in runner.checks.assumptions()]
        lines += self.caveat_lines()
        lines += [f"caught and logged: {signature}" for signature in sorted(self._logged)]
        return SimulationResult(self.runs, checks, "\n".join(lines), schedules, tuple(self.unfinished))


def _verbs_of(run: Run) -> set[str]:
    return {verb for _, (verb, _) in run.schedule.deviations}
