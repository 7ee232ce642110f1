"""The description of the proof for `show --reductions`."""

from collections.abc import Iterator

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import for_at_most
from dscheck.model_checking.engines.circuit import Circuit
from dscheck.model_checking.engines.sat_proofs.applicability import problem_of
from dscheck.model_checking.engines.sat_proofs.outcomes import open_names
from dscheck.model_checking.engines.sat_proofs.start import Start
from dscheck.model_checking.engines.sat_proofs.steps import steps_of
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.model.system import System

_SECONDS = 10


def describe_proof(system: System) -> Iterator[str]:
    """Yield the heading, and what the proof can decide or why it is refused. The solver is not run."""
    sentence = f"its steps take over {_SECONDS} seconds to translate, so the proof is unlikely to finish"
    try:
        with for_at_most(_SECONDS):
            problem = problem_of(system)
            steps_of(problem, Start(problem, Circuit()))
            sentence = "applies to the invariants and `reachable` goals, if each process takes few steps"
    except Refused as reason:
        yield from ("proof from histories", f"  not applied: {reason}")
        return
    yield from ("proof from histories", f"  {sentence}")
    if left := sorted(open_names(system) - FAILURES.keys()):
        yield f"  only the search decides {', '.join(left)}"
