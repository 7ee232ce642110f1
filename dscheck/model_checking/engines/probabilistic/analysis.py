"""Computes the minimum and maximum of a `chance` or `mean` property, in the native runtime where that is possible."""

from contextlib import closing, suppress
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.base.interruption import stop_if_interrupted
from dscheck.base.limits import LimitReached, OutOfMemory, SearchEnd
from dscheck.base.options import NativeOptions
from dscheck.base.progress import Progress
from dscheck.host.memory import resident_bytes
from dscheck.model_checking.engines.native.explore import explore_natively
from dscheck.model_checking.engines.native.library import runtime_library
from dscheck.model_checking.engines.probabilistic.construction import markov_model
from dscheck.model_checking.engines.probabilistic.kernels import Kernels, NativeKernels
from dscheck.model_checking.engines.probabilistic.native_recording import ChoiceRecorder, NativeRecording
from dscheck.model_checking.engines.probabilistic.reachability import Extreme, ReachabilitySolver
from dscheck.model_checking.engines.probabilistic.recording import RecordedGraph, record_in_python
from dscheck.model_checking.engines.registry import engine_named, stepper_of
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.model.constraints import restricted_rules
from dscheck.model_checking.model.lowering.context import negation
from dscheck.model_checking.model.system import Property


def extremes_of(request: Request, prop: Property, recorder: ChoiceRecorder) -> tuple[Extreme, Extreme]:
    """Return the minimum and the maximum of a property over the fair schedulers.

    Args:
        request: The engine and limits, and a system with finitely many states in which no reachable step fails.
        prop: A `chance` or `mean` property of that system.
        recorder: If it has no graph yet, the system is explored again, as far as the goal.

    Raises:
        StepFailed: The goal cannot be evaluated in some state.
        KeyboardInterrupt: The user or a limit stopped the computation.
    """
    try:
        with closing(ChoiceRecorder()) as own_recorder:
            kernels = Kernels()
            graph = None
            if request.engine == "native":
                with suppress(Refused):  # The goal may exceed a limit of the interpreter.
                    kernels = NativeKernels(runtime_library(request.remaining_limits().timeout))
                    graph = (recorder.recording or _record_natively(request, prop, own_recorder)).graph(prop)
            model = markov_model(request.system, prop, graph or _record_in_python(request, prop), kernels)
            solver = ReachabilitySolver(model, kernels)
            extreme = solver.expected_cost if prop.kind == "mean" else solver.probability
            greatest = extreme(maximize=True)
            return extreme(maximize=False) if solver.has_scheduler else greatest, greatest
    except MemoryError:
        raise OutOfMemory from None


def _record_natively(request: Request, prop: Property, recorder: ChoiceRecorder) -> NativeRecording:
    rules = restricted_rules(replace(request.system, constraint=negation(prop.condition)))
    result = explore_natively(
        replace(
            request,
            system=replace(request.system, rules=rules, properties=(prop,)),
            stop_at=lambda _: False,  # A step fails where the goal has no value, which the graph shows.
            options=NativeOptions(workers=1, store="plain"),
            recorder=recorder,
        )
    )
    if recorder.recording is None:
        raise LimitReached(result.end)
    return recorder.recording


def _record_in_python(request: Request, prop: Property) -> RecordedGraph:
    def report_progress(states: int, queue: int) -> None:
        stop_if_interrupted()
        if request.limits.max_states is not None and states > request.limits.max_states:
            raise LimitReached(SearchEnd.MAX_STATES)
        if request.observer is not None:
            seconds = request.elapsed()
            request.observer(
                Progress(
                    states=states, transitions=0, queue=queue, depth=0, seconds=seconds, memory_bytes=resident_bytes()
                )
            )

    engine = engine_named("definition" if request.engine == "definition" else "reference")
    return record_in_python(request.system, prop.condition, lambda *given: stepper_of(engine, *given), report_progress)
