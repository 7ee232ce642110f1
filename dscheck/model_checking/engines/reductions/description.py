"""The description of the reductions for `show --reductions`."""

from collections.abc import Callable, Iterator
from contextlib import suppress

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.local_steps import LocalStepper, LocalStepperFactory
from dscheck.model_checking.engines.reductions import (
    dead_messages,
    dead_variables,
    lamport_ranks,
    partial_order,
    symmetry,
)
from dscheck.model_checking.engines.reductions.applicability import has_lamport_clocks, require_preserved
from dscheck.model_checking.engines.reductions.dead_guesses import Guesses
from dscheck.model_checking.engines.reductions.progress_proofs import new_attempt
from dscheck.model_checking.engines.reductions.ranked_abstractions import RankedAbstractions
from dscheck.model_checking.engines.reductions.timed_pruning import Walks, timed_guesses
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.exploration import Coverage


def describe_reductions(
    system: System,
    why_ordered: Callable[[str], str] = lambda _: "",
    new_stepper: LocalStepperFactory = LocalStepper,
    walks: Walks = lambda *_: iter(()),
) -> Iterator[str]:
    """Yield the lines of `show --reductions`: what each reduction removes, or why it does not apply.

    `why_ordered` completes the sentence about a process set that is `ordered`. For the other two, see
    `ReductionContext`.
    """
    is_timed = system.timing is not None
    try:
        smaller = dead_variables.with_resets(system, dead_variables.find_dead_variables(system, only_proves=is_timed))
    except Refused:
        smaller = system
    with suppress(Refused):
        smaller = new_attempt(smaller).system

    def values() -> Iterator[str]:
        return (
            outcome if isinstance(outcome, str) else outcome.text
            for outcome in dead_variables.classify_variables(system, only_proves=is_timed)
        )

    def messages() -> Iterator[str]:
        if is_timed:
            dead = timed_guesses(smaller, walks, Coverage()).dead
        else:
            dead = Guesses(smaller, dead_messages.inboxes_of(smaller)).dead
        yield from dead_messages.describe(smaller, dead)
        if dead:
            yield "these conditions are guesses, which the search checks and may narrow"
        described = {(entry.inbox.kind, entry.inbox.channel.indices[1].process) for entry in dead}
        handlers = [rule for rule in system.rules if rule.kind in {"arrival", "quorum"} and rule.fault_variant != "lie"]
        stored = {mailbox.kind for mailbox in system.mailboxes}
        for kind, process in dict.fromkeys((rule.about, rule.process) for rule in handlers):
            if (kind, process) in described:
                continue
            if kind in stored:
                yield f"{kind} to {process} is never removed: no `when` was found to refuse it forever"
            else:
                yield f"{kind} to {process} is always delivered: it may have an effect, or wait for its `when`"

    def sets() -> Iterator[str]:
        return symmetry.describe_sets(system, why_ordered)

    def orders() -> Iterator[str]:
        yield from partial_order.order_of(smaller, 0, new_stepper).sentences

    def zones(name: str) -> Iterator[str]:
        require_preserved(system, name)
        yield "applies to all selected properties"

    def ranks() -> Iterator[str]:
        require_preserved(system, "ranks")
        lamport_ranks.ranked_system(smaller)
        yield "applies to all selected properties"
        yield from RankedAbstractions(smaller).describe()

    sections = {"dead variables": values, "dead messages": messages, "symmetry": sets, "partial order": orders}
    if has_lamport_clocks(system):
        sections["timestamp ranks"] = ranks
    if system.timing is not None:
        sections |= {"zone inclusion": lambda: zones("inclusion"), "convex hull": lambda: zones("hull")}
    for heading, sentences in sections.items():
        yield heading
        try:
            yield from (f"  {sentence}" for sentence in sentences())
            if is_timed and sentences in {values, messages}:
                yield "  only proofs use this; counterexamples and witnesses come from a search without it"
        except Refused as reason:
            yield f"  not applied: {reason}"
