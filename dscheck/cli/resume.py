"""`dscheck resume`: continue checks from a checkpoint."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from dscheck.base.options import CheckOptions, NativeOptions
from dscheck.base.progress import Observer
from dscheck.cli.check_runner import (
    CLUSTER_OPTION,
    DISK_OPTION,
    cross_checker,
    limits_from,
    require_names,
    run_and_report,
    shared_options,
)
from dscheck.cli.grouped_help import GroupedCommand
from dscheck.model_checking import pipeline
from dscheck.results.verdict import Report


@click.command(
    cls=GroupedCommand, headings={"--disk": "Large searches", "--max-states": "Limits", "--format": "Output"}
)
@click.argument("folder", metavar="DIR", type=click.Path(path_type=Path))
@DISK_OPTION
@CLUSTER_OPTION
@shared_options
def resume(folder: Path, disk: Path | None, cluster: str | None, **flags: Any) -> int:
    """Resume the checks saved by `dscheck check --checkpoint DIR`, from the last completed breadth-first level.

    \b
    Examples:
      dscheck examples paxos
      dscheck check paxos.dsc::two --checkpoint saved --max-depth 5
      dscheck resume saved --timeout 3600

    The saved specs and settings are reused, including --strict and --cross-check. The original limits are not: only
    limits given to this command apply. Further progress is saved in DIR.
    """
    try:
        native = NativeOptions(workers=flags["workers"], disk=disk, cluster=cluster)
    except ValueError as error:
        raise click.UsageError(str(error)) from error
    now = CheckOptions(
        limits=limits_from(flags), native=native, graph=flags["form"] == "dot", witnesses=flags["verbose"]
    )
    options = pipeline.resumed_options(folder, now)
    if flags["strict"] or click.get_current_context().get_parameter_source("strict") is ParameterSource.COMMANDLINE:
        options = replace(options, strict=flags["strict"])
    confirm = cross_checker(options)

    def run_checks(observer: Observer) -> Report:
        report = pipeline.resume(folder, options, observer=observer)
        return confirm(require_names(report, options.checks, pipeline.check_names, "check"))

    return run_and_report(run_checks, flags)
