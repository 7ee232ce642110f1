"""Evaluates one row of a sweep of a timing block. Each query and each `expect` line is a cell."""

from dataclasses import replace

from dscheck.base.options import CheckOptions
from dscheck.base.progress import Observer
from dscheck.language import syntax
from dscheck.language.checked import CheckedSpec
from dscheck.language.formatting.nodes import format_node
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.verdicts.block_results import configure_blocks, evaluate_blocks
from dscheck.results.sweep import SweepCell, SweepRow
from dscheck.results.verdict import Outcome, apply_doubts


def evaluate_row(
    checked: CheckedSpec, block: syntax.Timing, options: CheckOptions, observer: Observer, heading: SweepRow
) -> SweepRow:
    """Return the row under the settings in `options`. It is refused if they leave the block no schedule."""
    checked, constants = configure_blocks(checked, overrides_of(options.constants))
    configured = checked.blocks[block.name.name]
    (result,) = evaluate_blocks(checked, [configured], constants, options, observer, stopped=False)
    if result.interrupted:
        return replace(unevaluated_row(checked, block, options, heading, "interrupted"), interrupted=True)
    result = apply_doubts(result)
    cells = []
    for claim in result.claims:
        if claim.kind == "given" and claim.met is False:
            return replace(heading, refused="the lines of the block contradict each other, so there is no schedule")
        if claim.kind != "given":
            note = "" if claim.kind == "expect" and claim.met else claim.note
            name = claim.name or claim.text
            cells.append(SweepCell(name, claim.kind, claim.outcome, note, replay=result.replay, value=claim.value))
    # The remarks only repeat the settings of the row.
    warnings = tuple(warning for warning in result.warnings if not warning.setting)
    return replace(heading, properties=tuple(cells), assumptions=result.assumptions, warnings=warnings)


def unevaluated_row(
    checked: CheckedSpec, block: syntax.Timing, options: CheckOptions, heading: SweepRow, reason: str
) -> SweepRow:
    """Return the row with every cell unknown for this reason."""
    replay = options.command("schedule", checked.source.path, block.name.name)
    cells = []
    for line in block.lines:
        if isinstance(line, syntax.Query):
            cells.append(SweepCell(line.name.name, "query", Outcome.UNKNOWN, reason, replay=replay))
        elif isinstance(line, syntax.Expect):
            cells.append(SweepCell(format_node(line), "expect", Outcome.UNKNOWN, reason, replay=replay))
    return replace(heading, properties=tuple(cells))
