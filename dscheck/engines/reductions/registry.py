"""The reductions in the order in which they are applied, and their description for `show --reductions`."""

from collections.abc import Callable, Iterator

from dscheck.diagnostics import Refused
from dscheck.engines.reductions import dead_messages, dead_variables, partial_order, partial_order_passes, symmetry
from dscheck.engines.reductions.interface import Reduction, ReductionContext
from dscheck.model.system import System

_IN_ORDER: tuple[type[Reduction], ...] = (
    dead_variables.DeadVariableReduction,  # First, because it makes more deliveries ineffective.
    partial_order_passes.PartialOrderReduction,  # Before dead messages, whose added effects read the network.
    dead_messages.DeadMessageElimination,
    symmetry.SymmetryReduction,  # Last, because the engine permutes the states of the system that it searches.
)


def reductions_for(context: ReductionContext) -> list[type[Reduction]]:
    """Return the reductions to try, in order."""
    reductions = [reduction for reduction in _IN_ORDER if reduction.name in context.wanted]
    return reductions if context.min_permutations is None else [*reductions, symmetry.CanonicalByzantine]


def describe_reductions(system: System, why_ordered: Callable[[str], str] = lambda _: "") -> Iterator[str]:
    """Yield the lines of `show --reductions`: what each reduction removes, or why it does not apply.

    `why_ordered` completes the sentence about a process set that is `ordered`.
    """
    try:
        smaller = dead_variables.with_resets(system, dead_variables.find_dead_variables(system))
    except Refused:
        smaller = system

    def values() -> Iterator[str]:
        return (
            outcome if isinstance(outcome, str) else outcome.text
            for outcome in dead_variables.classify_variables(system)
        )

    def messages() -> Iterator[str]:
        dead = dead_messages.dead_messages(smaller, None)
        yield from dead_messages.describe(dead)
        described = {(entry.kind, entry.channel.indices[1].process) for entry in dead}
        for kind, process in dict.fromkeys(
            (rule.about, rule.process) for rule in system.rules if rule.kind == "arrival"
        ):
            if (kind, process) not in described:
                yield f"{kind} to {process} is always delivered: it may have an effect, or wait for its `when`"

    def sets() -> Iterator[str]:
        return symmetry.describe_sets(system, why_ordered)

    def orders() -> Iterator[str]:
        yield from partial_order.order_of(smaller).sentences

    sections = {"dead variables": values, "dead messages": messages, "symmetry": sets, "partial order": orders}
    for heading, sentences in sections.items():
        yield heading
        try:
            yield from (f"  {sentence}" for sentence in sentences())
        except Refused as reason:
            yield f"  not applied: {reason}"
