"""`dscheck schedule`: evaluate and draw schedules and timing blocks."""

from collections.abc import Mapping
from typing import Any

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.progress import Observer
from dscheck.cli.check_runner import (
    FORMAT_OPTIONS,
    QUIET_OPTION,
    SET_OPTION,
    TIMEOUT_OPTION,
    require_names,
    run_and_report,
    with_options,
)
from dscheck.cli.completion import block_names
from dscheck.language.inputs import split_check_names
from dscheck.model_checking import pipeline
from dscheck.results.verdict import Report

_EXAMPLE = """\
write one, such as
           schedule sheet:
               P1: a, b sends m
               P2: receives m as c
               clock lamport as L
               expect L(c) == ?"""


@click.command()
@click.argument("files", nargs=-1, metavar="FILE[::BLOCK]...", type=click.Path())
@click.option(
    "--check",
    "blocks",
    multiple=True,
    metavar="NAME",
    shell_complete=block_names,
    help="Evaluate only this block. May be repeated.",
)
@SET_OPTION
@click.option(
    "--max-schedules",
    type=click.IntRange(min=1),
    metavar="N",
    help="Stop a `schedules` block after N schedules and report it as unknown.",
)
@with_options(TIMEOUT_OPTION, *FORMAT_OPTIONS, QUIET_OPTION)
def schedule(files: tuple[str, ...], blocks: tuple[str, ...], constants: Mapping[str, str], **flags: Any) -> int:
    """Evaluate the schedules and timing blocks of specs, and draw their space-time diagrams.

    \b
    Examples:
      dscheck new sheet --schedule
      dscheck schedule specs/sheet.dsc
      dscheck schedule specs/sheet.dsc::sheet -o sheet.svg

    FILE is a spec, a directory to search for *.dsc files, or - for standard input. The exit codes are those of
    `dscheck check`.
    """
    if not files:
        raise click.UsageError("no spec was given; name a file, a directory, or - for standard input")
    files, file_blocks = split_check_names(files)
    limits = Limits(timeout=flags["timeout"], max_states=flags["max_schedules"])
    options = CheckOptions(checks=blocks, file_checks=file_blocks, constants=constants, limits=limits)

    def evaluate_blocks(observer: Observer) -> Report:
        report = pipeline.evaluate_blocks_in(files, options, observer=observer)
        require_names(report, blocks, pipeline.block_names, "block")
        if not report.blocks and report.ok:
            raise UserError(
                f"{', '.join(file.path for file in report.files)} has no schedule and no timing block", _EXAMPLE
            )
        return report

    return run_and_report(evaluate_blocks, {"verbose": True, **flags}, inputs=files)
