"""The reductions in the order in which they are applied. Each is imported only if it is wanted."""

from collections.abc import Iterator

from dscheck.base.options import PRUNING_REDUCTIONS
from dscheck.model_checking.engines.reductions import symmetry
from dscheck.model_checking.engines.reductions.attempts import Prover
from dscheck.model_checking.engines.reductions.interface import Reduction, ReductionContext


def reductions_for(context: ReductionContext, *, is_timed: bool) -> Iterator[type[Reduction] | Prover]:
    """Yield the reductions to try, in order."""
    if "values" in context.wanted:  # First, because it makes more deliveries ineffective.
        from dscheck.model_checking.engines.reductions.dead_variables import DeadVariableReduction

        yield DeadVariableReduction
    if "order" in context.wanted or "dead" in context.wanted:
        from dscheck.model_checking.engines.reductions.progress_proofs import ProgressProof

        yield ProgressProof
    if "order" in context.wanted:  # Before dead messages, whose added effects read the network.
        from dscheck.model_checking.engines.reductions.partial_order_passes import PartialOrderReduction

        yield PartialOrderReduction
    if "dead" in context.wanted:
        from dscheck.model_checking.engines.reductions.dead_messages import DeadMessageElimination

        yield DeadMessageElimination
    if "ranks" in context.wanted:  # After dead variables, whose timestamps would otherwise keep their ranks.
        from dscheck.model_checking.engines.reductions.proof_order import ranked_order

        yield Prover("ranks", ranked_order)
    prunes = is_timed and not context.is_automatic and any(name in context.wanted for name in PRUNING_REDUCTIONS)
    if "hull" in context.wanted or prunes:  # Before inclusion, which its exact searches use.
        from dscheck.model_checking.engines.reductions.proof_order import timed_order

        yield Prover("hull", timed_order)
    if "inclusion" in context.wanted:
        from dscheck.model_checking.engines.reductions.merged_zones import ZoneInclusion

        yield ZoneInclusion
    if "symmetry" in context.wanted:  # Last, because the engine permutes the states of the system that it searches.
        yield symmetry.SymmetryReduction
    if context.min_permutations is not None:
        yield symmetry.CanonicalByzantine
