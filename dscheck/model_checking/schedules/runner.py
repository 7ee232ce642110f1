"""The entry point for a single `schedule` block."""

from dscheck.base.limits import Deadline
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.model_checking.schedules.claims import ClaimContext, block_result, claims_of, evaluate_claim
from dscheck.model_checking.schedules.drawing import diagram_of, shown_clocks
from dscheck.model_checking.schedules.execution import clocks_of, execution_of
from dscheck.model_checking.schedules.formulas import interpret, vocabulary_of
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
    context = ClaimContext(
        source, vocabulary_of(execution, clocks), interpret(execution, clocks, Deadline(limits.timeout))
    )
    claims = [evaluate_claim(context, line) for line in claims_of(block)]
    diagram = diagram_of(execution, block.name.name, shown_clocks(block))
    counted = {"events": len(execution.events), "messages": len(execution.messages)}
    return block_result(block, context, claims, diagram, counted)
