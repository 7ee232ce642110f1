"""The sequential-consistency check: some legal order of all operations respects each process's program order.

Unlike linearizability, this allows stale reads and is not compositional. A violation on one object refutes the
history, but a history can be invalid although each object's is valid.

An indeterminate operation may take effect after later operations of its process.
"""

import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.base.limits import LimitReached
from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.traces.account import Cause, Doubt
from dscheck.traces.causality.history_order import in_program_order
from dscheck.traces.checks.definition import TraceCheck
from dscheck.traces.checks.histories import (
    bounds_exceeded,
    conventions_of,
    finish_by_program_order,
    model_of,
    prepare,
    search_seconds,
    with_initial_values,
    with_result_classes,
)
from dscheck.traces.events.event import Trace
from dscheck.traces.events.history import Operation
from dscheck.traces.finding import TraceFinding, TraceOutcome, accepted, unknown
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.formatting import describe_with_location, format_order, witness
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.program_order import ProgramSearch, ProgramStep, programs_of
from dscheck.traces.histories.linearizability.result import PartitionResult
from dscheck.traces.histories.models.object_type import Call
from dscheck.traces.options import VerifyOptions

CHECK = "sequential-consistency"
NODES = 200_000
NODES_PER_TRIAL = 2_000
NODES_TO_SHRINK = 40_000
MAX_SHOWN = 8


@record
class _Programs:
    """The operations of each process in program order, across all objects."""

    parts: tuple[Partition, ...]
    operations: tuple[Operation, ...]
    programs: tuple[tuple[ProgramStep, ...], ...]

    def search(self) -> ProgramSearch:
        return ProgramSearch(self.parts[0].object, [part.initial for part in self.parts], self.programs)


@record
class _Outcome:
    """The linearizations of all objects, or else the search of the programs that decided or ran out of budget."""

    linearized: Sequence[PartitionResult] = ()
    searched: tuple[_Programs, ProgramSearch] | None = None

    @property
    def verdict(self) -> bool | None:
        return True if self.searched is None else self.searched[1].verdict


def run(trace: Trace, options: VerifyOptions) -> TraceFinding:
    """Check the operations of a trace in program order, whatever the order of its lines."""
    trace = in_program_order(trace)
    model, conventions = model_of(trace, options), conventions_of(trace, options)
    prepared = prepare(CHECK, trace, model, options.initial, conventions, in_real_time=False)
    if isinstance(prepared, TraceFinding):
        return prepared
    deadline = time.monotonic() + search_seconds(options)
    outcome = _search(prepared.parts, deadline)
    if prepared.any_initial and outcome.verdict is False:
        prepared = with_initial_values(CHECK, prepared, lambda parts: _search(parts, deadline).verdict, is_local=False)
        if isinstance(prepared, TraceFinding):
            return prepared
        outcome = _search(prepared.parts, deadline)
    finding = finish_by_program_order(_finding(outcome, prepared.tested, dict(prepared.counts)), prepared)
    return with_result_classes(finding, trace, prepared.model)


def _search(parts: Sequence[Partition], deadline: float) -> _Outcome:
    results = decide(parts, nodes=NODES, seconds=deadline - time.monotonic())
    if all(result.linearizable for result in results):
        return _Outcome(results)
    for part in parts if len(parts) > 1 else ():
        alone = _programs([part])
        search = alone.search()
        if search.run(NODES // len(parts) + 1) is False:
            return _Outcome(searched=(alone, search))
    together = _programs(parts)
    search = together.search()
    while search.verdict is None and search.nodes < NODES and time.monotonic() < deadline:
        search.run(min(5_000, NODES - search.nodes))
    return _Outcome(searched=(together, search))


def _finding(outcome: _Outcome, tested: str, counts: dict[str, int]) -> TraceFinding:
    if outcome.searched is None:
        for result in outcome.linearized:
            result.part.object.confirm(result.part.assumed, result.part.calls_at(result.order))
        return accepted(CHECK, tested, counts=counts, order=_merged(outcome.linearized))
    together, search = outcome.searched
    parts = together.parts
    counts["nodes"] = search.nodes
    if search.verdict is False:
        return _rejected(together, counts)
    if search.verdict is None:
        total = sum(len(program) for program in together.programs)
        done = f"{sum(search.furthest[0]):,} of {counted(total, 'operation')}"
        doubt = Doubt(Cause.UNFINISHED, f"The search budget ran out after ordering {done}.", "Try a shorter history.")
        return unknown(CHECK, "budget", doubt, counts=counts)
    steps = {step.index: step for program in together.programs for step in program}
    calls: list[list[Call]] = [[] for _ in parts]
    for index in search.witness():
        calls[steps[index].object].append(steps[index].call)
    for part, own in zip(parts, calls, strict=True):
        part.object.confirm(part.assumed, own)
    order = tuple(describe_with_location(together.operations[index]) for index in search.witness())
    return accepted(CHECK, tested, counts=counts, order=order)


def _merged(results: Sequence[PartitionResult]) -> tuple[str, ...]:
    """Merge the linearizations of all objects, placing each operation at the latest invocation up to it."""
    placed: list[tuple[int, int, int, str]] = []
    for number, result in enumerate(results):
        latest = -1
        for position, (index, text) in enumerate(
            zip(result.order, format_order(result.part, result.order), strict=True)
        ):
            latest = max(latest, result.part.items[index].called)
            placed.append((latest, number, position, text))
    return tuple(text for *_, text in sorted(placed))


def _programs(parts: Sequence[Partition]) -> _Programs:
    steps = [
        (operation, number, item)
        for number, part in enumerate(parts)
        for operation, item in zip(part.operations, part.items, strict=True)
    ]
    steps.sort(key=lambda step: step[0].call)
    kept = (
        ProgramStep(position, number, item.call, item.returned is None, operation.process)
        for position, (operation, number, item) in enumerate(steps)
        if item.returned is not None or not parts[number].object.keeps_state(item.call)
    )
    return _Programs(tuple(parts), tuple(step[0] for step in steps), programs_of(kept))


def _relaxed(whole: _Programs, required: set[int]) -> _Programs:
    """Make all but the required operations optional, and drop the optional ones that are read-only."""
    kind = whole.parts[0].object
    programs = [
        tuple(
            step if step.index in required else replace(step, optional=True)
            for step in program
            if step.index in required or not kind.keeps_state(step.call)
        )
        for program in whole.programs
    ]
    return _Programs(whole.parts, whole.operations, tuple(program for program in programs if program))


def _shrink(whole: _Programs) -> list[int]:
    """Shrink the set of required operations greedily, preferring to keep later ones."""
    from dscheck.traces.histories.linearizability.shrinking import minimize

    left = NODES_TO_SHRINK

    def suffice(fewer: list[int]) -> bool:
        nonlocal left
        if left <= 0:
            return False
        search = _relaxed(whole, set(fewer)).search()
        search.run(NODES_PER_TRIAL)
        left -= search.nodes + 20 + len(whole.operations) // 10
        return search.verdict is False

    return minimize(sorted(step.index for program in whole.programs for step in program if not step.optional), suffice)


def _rejected(whole: _Programs, counts: dict[str, int]) -> TraceFinding:
    if whole.parts[0].object.exceeded_bounds():
        return bounds_exceeded(CHECK, whole.parts[0].object, counts)
    with suppress(LimitReached, MemoryError):
        return _explained_rejection(whole, counts)
    reason = "No order of the operations respects program order. A limit was reached while explaining why."
    return TraceFinding(CHECK, TraceOutcome.REJECTED, reason, kind="no order", counts=counts)


def _explained_rejection(whole: _Programs, counts: dict[str, int]) -> TraceFinding:
    kept = _shrink(whole)
    few = _relaxed(whole, set(kept))
    search = few.search()
    search.run(NODES_PER_TRIAL)
    order = search.order_to(search.furthest)
    before = ", ".join(describe_with_location(whole.operations[index]) for index in order[-MAX_SHOWN:]) or "nothing"
    refused = [
        f"{whole.operations[step.index].process}'s {describe_with_location(whole.operations[step.index])} is illegal: "
        f"{whole.parts[0].object.describe(state, step.call)}"
        for step, state in search.refused()[:4]
    ]
    subject = "this operation" if len(kept) == 1 else f"these {len(kept)} operations"
    opening = f"No order that respects program order explains {subject}, whatever the others did."
    reason = "\n".join([opening, f"after {before}:", *refused])
    core = tuple(
        witness(whole.operations[index], f"of {whole.operations[index].process}") for index in kept[-MAX_SHOWN:]
    )
    data = {"object": whole.parts[0].object.name}
    stuck = [witness(whole.operations[step.index]).place for step, _ in search.refused()]
    events = tuple(sorted(core, key=lambda member: member.place not in stuck))
    return TraceFinding(CHECK, TraceOutcome.REJECTED, reason, events, core, "no order", counts, data=data)


DEFINITION = TraceCheck(
    CHECK,
    run,
    options=("model", "object", "initial", "timeout"),
    header_fields=("model", "words"),
    by_name=True,
    of_history=True,
)
