"""The entry point for a single `schedule` block."""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.base.limits import Deadline
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.blocks.schedule_formulas import ORDERS
from dscheck.language.blocks.schedules import entry_names
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.schedules.claims import ClaimContext, block_result, claims_of, evaluate_claim
from dscheck.model_checking.schedules.cuts import cuts_of
from dscheck.model_checking.schedules.drawing import diagram_of, shown_clocks
from dscheck.model_checking.schedules.execution import causality, clocks_of, execution_of
from dscheck.model_checking.schedules.formulas import interpret, vocabulary_of
from dscheck.model_checking.schedules.multicast import disagreement_with_own_messages, held_messages, overtaken_losses
from dscheck.model_checking.schedules.puzzle import solve_puzzle
from dscheck.results.verdict import BlockResult


def check_schedule(source: SourceFile, block: syntax.Schedule, limits: Limits) -> BlockResult:
    """Evaluate one schedule.

    Args:
        source: The file, for the text and location of each line.
        block: A block without static errors.
        limits: Its `timeout` applies to the whole block. Undecided lines are UNKNOWN.
    """
    if any(isinstance(line, syntax.Solve) for line in block.lines):
        return solve_puzzle(source, block, limits)
    execution = execution_of(block)
    clocks = clocks_of(block.lines)
    cuts = cuts_of(block, execution)
    vocabulary = vocabulary_of(execution, clocks, cuts)
    if not execution.lanes:
        vocabulary = replace(vocabulary, lanes=tuple(entry_names(block)))
    context = ClaimContext(source, vocabulary, interpret(execution, clocks, Deadline(limits.timeout)))
    claims = [evaluate_claim(context, line) for line in claims_of(block)]
    diagram = diagram_of(execution, block.name.name, shown_clocks(block), cuts)
    counted = {"events": len(execution.events), "messages": len(execution.messages)}
    result = block_result(block, context, claims, diagram, counted)
    if not execution.lanes:  # It only compares vectors.
        return replace(result, diagram=None, counted={})
    held = held_messages(execution, causality(execution)) if "delivery" in clocks.values() else ()
    return replace(result, notes=(*held, *_order_notes(block, context)))


def _order_notes(block: syntax.Schedule, context: ClaimContext) -> Iterator[str]:
    """Yield a note for each order of a claim that holds only because some receive is not in the schedule."""
    facts = context.facts
    named = {node.name for node in walk(claims_of(block)) if isinstance(node, syntax.Name)}
    for order in ORDERS:
        if order not in named or order in context.vocabulary.events or facts.violation(order):
            continue
        if loss := next(overtaken_losses(order, facts.execution, facts.past), ""):
            yield f"{loss}; `{order}` compares only receives, and would be false if that message arrived later"
        if order == "total_order" and (disagreement := disagreement_with_own_messages(facts.execution)):
            yield (
                "`total_order` would be false if each process delivered its own messages as it sent them: "
                f"{disagreement}. To count them, let the sender receive its message too"
            )
