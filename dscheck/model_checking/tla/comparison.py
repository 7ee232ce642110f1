"""The comparison of dscheck's result for one check with TLC's."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Literal

from dscheck.base.property_kinds import KINDS, Method
from dscheck.base.record import record
from dscheck.model_checking.tla import harness
from dscheck.model_checking.tla.export import Export
from dscheck.model_checking.tla.properties import Property
from dscheck.model_checking.tla.tlc import SUCCESS, TAUTOLOGY, TEMPORAL_VIOLATION, Output, Tlc
from dscheck.results.verdict import CheckResult, Outcome, PropertyResult

MAX_SMALL_TRANSITIONS = 200_000  # beyond this, the JVM's optimising compiler pays off
FAILURES = ("absent", "assertion", "capacity", "choice", "division", "range")
STATE_COUNT = "number of states"
ALL_PROPERTIES = "all properties"
_HOLDS = "holds"
_VIOLATED = "violated"

Status = Literal["agrees", "disagrees", "skipped", "unknown", "failed"]


@record
class Agreement:
    """The comparison for one property, or for the number of states.

    Attributes:
        status: `skipped` if there is nothing to compare, `unknown` if TLC reached one of its limits, and `failed` if
            it reported any other error.
        detail: the common result, both results, or the reason why there is none.
    """

    subject: str
    status: Status
    detail: str


def _compared(subject: str, ours: str, theirs: str) -> Agreement:
    if ours == theirs:
        return Agreement(subject, "agrees", ours)
    return Agreement(subject, "disagrees", f"dscheck: {ours}; TLC: {theirs}")


def _problem(subject: str, output: Output) -> Agreement | None:
    """Return why a run did not end with a complete search, if it did not."""
    if output.message(SUCCESS):
        return None
    if limit := output.exhausted_limit():
        return Agreement(subject, "unknown", limit)
    return Agreement(subject, "failed", output.error())


@record
class Comparison:
    """Runs TLC on an export and compares what it finds with a result of dscheck.

    Attributes:
        directory: receives the modules and TLC's output.
        is_unreduced: whether dscheck searched without reductions, so that depths and state counts are comparable.
        within: the bound of `expect holds within k steps`.
        timeout: seconds for each run of TLC.
    """

    tlc: Tlc
    export: Export
    result: CheckResult
    directory: Path
    is_unreduced: bool
    within: int | None = None
    timeout: float | None = None

    def run(self) -> list[Agreement]:
        """Return one entry for each property of the result, for the run-time failures and for the state count."""
        skipped = []
        safety = []
        liveness = []
        exported = {candidate.name: candidate for candidate in self.export.properties}
        for ours in self.result.properties:
            if ours.kind == "failure":
                continue
            if reason := self._reason_to_skip(ours, exported.get(ours.name)):
                skipped.append(Agreement(ours.name, "skipped", reason))
            elif exported[ours.name].kind == "liveness":
                liveness.append((ours, exported[ours.name]))
            else:
                safety.append((ours, exported[ours.name]))
        failures = [
            ours.name
            for ours in self.result.properties
            if ours.kind == "failure" and ours.outcome is Outcome.VIOLATED and not self._may_be_shorter(ours.name)
        ]
        if not (safety or liveness or failures or self._is_exhaustive):
            return skipped

        self.export.write(self.directory)
        awaited = [*(theirs.operator for _, theirs in safety), *map(harness.failure_key, failures)]
        may_stop_early = not self._is_exhaustive and not liveness
        output = self._run(
            harness.write_safety(self.directory, self.export, self._max_depth, awaited if may_stop_early else None)
        )
        if problem := _problem(ALL_PROPERTIES, output):
            return [problem, *skipped]
        findings = harness.findings_in(output)
        return [
            *(self._safety(ours, theirs, findings) for ours, theirs in safety),
            *self._failures(failures, findings),
            *self._liveness(liveness, findings),
            self._state_count(output),
            *skipped,
        ]

    def _safety_verdict(self, length: int | None) -> str:
        if length is None or self.export.is_timed:
            return _HOLDS if length is None else _VIOLATED
        return f"{_VIOLATED} in {length} step{'' if length == 1 else 's'}"

    def _length(self, name: str) -> int | None:
        return min((run.length for run in self.result.counterexamples if run.property == name), default=None)

    def _may_be_shorter(self, name: str) -> bool:
        return any(run.property == name and run.lower_bound is not None for run in self.result.counterexamples)

    def _reason_to_skip(self, ours: PropertyResult, theirs: Property | None) -> str | None:
        if self.export.is_timed and KINDS[ours.kind].method is Method.FAIR_CYCLES:
            return "liveness is not exported for a timed check"
        if theirs is None or not KINDS[ours.kind].is_exported:
            return f"`{'until' if ours.kind == 'temporal' else ours.kind}` is not exported"
        if ours.outcome is Outcome.UNKNOWN or (theirs.kind == "liveness" and ours.outcome is Outcome.HOLDS_WITHIN):
            return "dscheck did not decide it"
        if self._may_be_shorter(ours.name):
            return "its counterexample lies beyond the reach of breadth-first search"
        if theirs.kind == "invariant" and ours.outcome is Outcome.VIOLATED and self._length(ours.name) is None:
            return "the vacuity check of an assumption is not exported"
        return None

    @property
    def _is_complete(self) -> bool:
        """Whether dscheck explored all states that the constraint allows. Only then can a failure be excluded."""
        excludes_failure = any(
            ours.kind == "failure" and ours.outcome is Outcome.HOLDS for ours in self.result.properties
        )
        return self.result.statistics.complete or (bool(self.result.statistics.pruned) and excludes_failure)

    @property
    def _is_bounded(self) -> bool:
        outcomes = (self.result.outcome, *(ours.outcome for ours in self.result.properties))
        return self.within is not None and Outcome.HOLDS_WITHIN in outcomes

    @property
    def _is_exhaustive(self) -> bool:
        """Whether dscheck claims to have found every violation, up to the check's own bound."""
        return self._is_complete or self._is_bounded

    @property
    def _max_depth(self) -> int | None:
        """A depth within which TLC must find all that dscheck found. It keeps TLC from running for ever."""
        if self._is_bounded:
            return self.within
        has_liveness = any(theirs.kind == "liveness" for theirs in self.export.properties)
        if self._is_complete or self.export.is_timed or not (self.is_unreduced or has_liveness):
            return None
        lengths = [run.length + (run.loop_from is not None) for run in self.result.counterexamples]
        return max([self.result.statistics.depth + 1, *lengths])

    def _run(self, module: Path) -> Output:
        statistics = self.result.statistics
        is_small = statistics.transitions <= (
            MAX_SMALL_TRANSITIONS if self.is_unreduced else MAX_SMALL_TRANSITIONS // 10
        )
        return self.tlc.run(module, is_small=is_small, timeout=self.timeout)

    def _safety(self, ours: PropertyResult, theirs: Property, findings: harness.Findings) -> Agreement:
        depth = findings.depths.get(theirs.operator)
        if theirs.kind == "reachable":
            verdicts = {True: "reachable", False: "unreachable"}
            return _compared(ours.name, verdicts[ours.outcome is Outcome.HOLDS], verdicts[depth is not None])
        holds = ours.outcome in (Outcome.HOLDS, Outcome.HOLDS_WITHIN)
        subject = "deadlock freedom" if ours.kind == "deadlock" else ours.name
        length = None if holds else self._length(ours.name)
        return _compared(subject, self._safety_verdict(length), self._safety_verdict(depth))

    def _failures(self, violated: Sequence[str], findings: harness.Findings) -> Iterator[Agreement]:
        depths = {kind: findings.depths.get(harness.failure_key(kind)) for kind in FAILURES}
        kinds = [kind for kind in FAILURES if kind in violated or (self._is_exhaustive and depths[kind] is not None)]
        for kind in kinds:
            length = self._length(kind) if kind in violated else None
            yield _compared(kind, self._safety_verdict(length), self._safety_verdict(depths[kind]))
        if self._is_exhaustive and not kinds:
            yield Agreement("run-time failures", "agrees", "none")

    def _liveness(
        self, properties: Sequence[tuple[PropertyResult, Property]], findings: harness.Findings
    ) -> Iterator[Agreement]:
        """Check all properties that dscheck found to hold in one run, and the others one by one.

        A violation or a tautology in the joint run says nothing about the other properties: TLC stops at the first
        violation, and versions after 2.15 stop before the search if any one property ranges over an empty set.
        """

        def run(number: int, operators: Sequence[str]) -> Output:
            name = f"Liveness{number}"
            return self._run(
                harness.write_liveness(self.directory, name, self.export, operators, findings.messages, self._max_depth)
            )

        holding = [theirs.operator for ours, theirs in properties if ours.outcome is Outcome.HOLDS]
        joint = run(0, holding) if len(holding) > 1 else None
        for number, (ours, theirs) in enumerate(properties, start=1):
            verdict = _HOLDS if ours.outcome is Outcome.HOLDS else _VIOLATED
            if verdict == _HOLDS and joint and not (joint.message(TEMPORAL_VIOLATION) or joint.message(TAUTOLOGY)):
                output = joint
            else:
                output = run(number, [theirs.operator])
            if output.message(TEMPORAL_VIOLATION):
                yield _compared(ours.name, verdict, _VIOLATED)
            elif output.message(TAUTOLOGY) and verdict == _HOLDS:
                yield Agreement(ours.name, "skipped", "TLC does not search for a property over an empty set")
            elif output.message(TAUTOLOGY):
                yield _compared(ours.name, verdict, _HOLDS)
            else:
                yield _problem(ours.name, output) or _compared(ours.name, verdict, _HOLDS)

    def _state_count(self, output: Output) -> Agreement:
        statistics = self.result.statistics
        if not (self._is_complete and self.is_unreduced):
            return Agreement(STATE_COUNT, "skipped", "needs a complete search with --reduce none")
        counts = _compared(STATE_COUNT, f"{statistics.states:,}", f"{output.distinct_states():,}")
        if counts.status == "disagrees" and self.export.other_encoding:
            return Agreement(STATE_COUNT, "skipped", f"{counts.detail}; {self.export.other_encoding}")
        return counts
