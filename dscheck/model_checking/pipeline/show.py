"""The intermediate stages of a check, for `dscheck show`, and its state graph."""

from functools import partial
from pathlib import Path

from dscheck.base.diagnostics import Diagnostic, SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import overrides_of
from dscheck.language.order_of_ids import why_ordered
from dscheck.model_checking.engines.registry import coverage_of_walks, engine_named, generated_text, local_stepper
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.pipeline.lowering import lower_plan
from dscheck.results.graph import StateGraph


def show_syntax(path: Path) -> str:
    """Format the syntax tree of a spec."""
    from dscheck.language.syntax.as_text import syntax_as_text

    return syntax_as_text(read_spec(SourceFile.read(path)).spec)


def show_ir(path: Path, options: CheckOptions) -> str:
    """Format the transition system of the first selected check."""
    from dscheck.model_checking.model.printing import system_as_text

    return system_as_text(_first_system(path, options))


def show_generated(path: Path, options: CheckOptions, engine: str) -> str:
    """Return the code that an engine generates for the first selected check.

    Raises:
        SpecError: The spec is invalid.
        OSError: The file cannot be read.
        Refused: The engine does not support this system.
    """
    return generated_text(engine_named(engine), _first_system(path, options))


def show_reductions(path: Path, options: CheckOptions) -> str:
    """Describe which reductions apply to the first selected check, and why the others do not."""
    from dscheck.model_checking.engines.reductions.description import describe_reductions
    from dscheck.model_checking.engines.sat_proofs.description import describe_proof
    from dscheck.model_checking.model.relaxations import describe_relaxations

    system = _first_system(path, options)
    reasons = partial(why_ordered, read_spec(system.source))
    reductions = describe_reductions(constrained(system), reasons, local_stepper, coverage_of_walks)
    return "\n".join([*reductions, *describe_relaxations(system), *describe_proof(system)])


def graph_of(path: str, options: CheckOptions) -> StateGraph:
    """Return the state graph of the first selected check, or raise `GraphTooLarge`."""
    from dscheck.model_checking.verdicts.reachable_states import MAX_GRAPH_STATES, state_graph_of

    return state_graph_of(_first_system(Path(path), options), options.limits.max_states or MAX_GRAPH_STATES)


def _first_system(path: Path, options: CheckOptions) -> System:
    checked = read_spec(SourceFile.read(path))
    plans = plans_of(checked, overrides_of(options.constants), options.asks_for)
    if not plans:
        wrong = f"there is no check named {', '.join(options.checks)}" if options.checks else "the file has no checks"
        raise SpecError(checked.source, (Diagnostic("", wrong),))
    return lower_plan(checked, plans[0])
