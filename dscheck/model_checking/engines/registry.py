"""The engines, and running one search on one of them. Choosing an engine imports no other."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import end_of, guarded
from dscheck.base.progress import Progress
from dscheck.model_checking.engines.errors import CheckpointError, InterpreterLimit
from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.merging import merge, with_notes
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Coverage, Exploration
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.search.stepper import Formulas, Stepper, StepperFactory

if TYPE_CHECKING:
    from dscheck.model_checking.engines.local_steps import LocalStepper


class EngineEntry(NamedTuple):
    """An engine.

    Attributes:
        stepper: creates its successor function; None if it has a search of its own.
        about: a few words for `--help`.
    """

    name: str
    stepper: StepperFactory | None
    about: str


class UnknownEngine(Exception):
    """No engine has the given name."""


def _generated_stepper(system: System, formulas: Formulas) -> Stepper:
    from dscheck.model_checking.engines.generated.stepper import GeneratedStepper

    return GeneratedStepper(system, formulas)


ENGINES: tuple[EngineEntry, ...] = (
    EngineEntry("reference", _generated_stepper, "compiled to Python"),
    EngineEntry("native", None, "the C runtime, on all cores"),
    EngineEntry("definition", InterpreterStepper, "the reference semantics, slow"),
)


def engine_named(name: str) -> EngineEntry:
    """Look up an engine. `auto` gives the one that is used where a stepper is needed.

    Raises:
        UnknownEngine: there is none; the message lists the names.
    """
    if name == "auto":
        return ENGINES[0]
    for entry in ENGINES:
        if entry.name == name:
            return entry
    raise UnknownEngine(f"no engine is called `{name}`; there are auto, {', '.join(entry.name for entry in ENGINES)}")


def stepper_of(engine: EngineEntry, system: System, formulas: Formulas) -> Stepper:
    """Create the stepper of an engine that has one."""
    assert engine.stepper is not None
    return engine.stepper(system, formulas)


def local_stepper(system: System, blank: State, engine: str = "auto") -> LocalStepper:
    """Create the stepper for the analyses of the reductions. It is native if the engine is and the runtime allows."""
    from dscheck.model_checking.engines.local_steps import LocalStepper

    if engine in {"auto", "native"}:
        from dscheck.model_checking.engines.native.local_steps import NativeLocalStepper

        with suppress(Refused, MemoryError):
            return NativeLocalStepper(system, blank)
    return LocalStepper(system, blank)


def coverage_of_walks(system: System, wanted: Coverage, depth: int, memory: int) -> Iterator[Coverage]:
    """See `native.walks`."""
    from dscheck.model_checking.engines.native import walks

    return walks.coverage_of_walks(system, wanted, depth, memory)


def generated_text(engine: EngineEntry, system: System) -> str:
    """Return the program that the native or the reference engine runs for `system`.

    Raises:
        Refused: the engine cannot explore this system.
    """
    if engine.name == "native":
        from dscheck.model_checking.engines.native.explore import bytecode_as_c

        return bytecode_as_c(system)
    from dscheck.model_checking.engines.generated.stepper import source_of

    return source_of(system, queries_of(system).formulas)


def run_search(request: Request) -> Exploration:
    """Run one search. Where the native engine cannot, the reference engine takes over and a note gives the reason.

    Raises:
        CheckpointError: the search cannot be saved or resumed.
        KeyboardInterrupt: the user or a limit ended it before it began.
        Refused: the engine cannot check the properties under the requested symmetry, or cannot attempt a proof or
            run guided search.
    """
    result = _search_on_any_engine(request)
    if request.log is not None:
        resumable = request.turn.at_level if request.turn is not None and request.is_abstract else None
        request.log.add(result, resumable)
    return result


def _search_on_any_engine(request: Request) -> Exploration:
    if request.engine not in {"auto", "native"}:
        return _search_in_python(request)
    from dscheck.model_checking.engines.native.explore import explore_natively

    try:
        return explore_natively(request)
    except Refused as refusal:
        if request.is_abstract or request.guide is not None:
            raise
        reason = str(refusal)
        partial = refusal.partial if isinstance(refusal, InterpreterLimit) else None
    if request.options.checkpoint is not None:
        raise CheckpointError(f"{reason}, and only the native engine writes checkpoints")
    try:
        result = merge(partial, _search_in_python(replace(request, engine="reference")))
    except KeyboardInterrupt as interrupt:
        if partial is None:
            raise
        return replace(partial, end=end_of(interrupt))
    replaced = "the cluster" if request.options.cluster else "the native engine"
    return with_notes(result, f"the reference engine was used instead of {replaced}: {reason}")


def _search_in_python(request: Request) -> Exploration:
    from dscheck.model_checking.engines.reduced_stepper import ReducedStepper
    from dscheck.model_checking.search.breadth_first import explore

    queries = queries_of(request.system)
    if request.symmetry is not None and queries.progress:
        raise Refused("only the native engine checks liveness under this reduction")
    with guarded(request.remaining_limits()):
        stepper = stepper_of(engine_named(request.engine), request.system, queries.formulas)
    if request.symmetry is not None:
        stepper = ReducedStepper(stepper, request.system, request.symmetry, request.precedences)

    def observe(progress: Progress) -> None:
        request.poll_watch()
        if request.observer is not None:
            request.observer(progress)

    result = explore(stepper, queries, request.remaining_limits(), request.stop_at, observe)
    if isinstance(stepper, ReducedStepper):
        result = stepper.with_real_processes(result)
    return replace(result, engine=request.engine)
