"""`dscheck check`: run the checks, schedules and timing blocks of specs."""

import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from dscheck.base.diagnostics import UserError
from dscheck.base.options import CheckOptions, NativeOptions, SearchMode, StoreKind
from dscheck.base.progress import Observer
from dscheck.cli import main_process
from dscheck.cli.check_runner import (
    SET_OPTION,
    cross_checker,
    limits_from,
    require_names,
    run_and_report,
    shared_options,
)
from dscheck.cli.completion import check_names
from dscheck.cli.console import print_error, write_stderr
from dscheck.cli.grouped_help import GroupedCommand
from dscheck.cli.search_options import search_options, store_options
from dscheck.language.inputs import sources, split_check_names
from dscheck.model_checking import pipeline
from dscheck.results.verdict import EXIT_INTERRUPTED, Report


@click.command(
    cls=GroupedCommand,
    headings={
        "--check": "Selection",
        "--max-states": "Limits",
        "--format": "Output",
        "--engine": "Search",
        "--store": "Large searches",
    },
    common=("--check", "--set", "--timeout", "--max-states", "--output", "--open", "--strict", "--verbose", "--watch"),
    synopsis="""
        FILE is a spec or a directory of specs, and FILE::CHECK runs one of its checks. A `timing` block is a question
        about clocks, which z3 answers.

        \b
        To write a spec:      dscheck new mutex, or dscheck docs tutorial
        To ask about clocks:  dscheck docs real-time#timing-blocks
        To check in pytest:   dscheck docs pytest
    """,
)
@click.argument("files", nargs=-1, metavar="[FILE[::CHECK]]...", type=click.Path())
@click.option(
    "--check",
    "checks",
    multiple=True,
    metavar="NAME",
    shell_complete=check_names,
    help="Run only this check or block. May be repeated.",
)
@SET_OPTION
@click.option(
    "--property",
    "only_property",
    metavar="NAME",
    help="Ignore the expectation, and decide only this property or `deadlock`. Without a named check, use the "
    "spec's own settings.",
)
@shared_options
@click.option(
    "--counterexamples",
    type=click.IntRange(1, 100),
    default=1,
    metavar="N",
    help="Find up to N counterexamples per violation that differ in the kinds of steps they take.",
)
@click.option("--graph", is_flag=True, help="Include the state graph in the report. Implied by --format dot.")
@click.option("--watch", is_flag=True, help="Check again whenever a spec changes. Press Ctrl-C to stop.")
@search_options
@click.option(
    "--certify",
    is_flag=True,
    help="Save proof certificates for `N = every` next to the spec, so that later runs skip the proof search.",
)
@click.option(
    "--cross-check",
    type=click.Choice(["tlc"]),
    help="Also run each check in TLC and compare the verdicts. Needs Java, and the path of tla2tools.jar in "
    "TLA2TOOLS_JAR.",
)
@store_options
@click.option(
    "--checkpoint",
    metavar="DIR",
    type=click.Path(path_type=Path),
    help="Save the search in DIR after each breadth-first level. Continue it with `dscheck resume DIR`.",
)
def check(
    files: tuple[str, ...],
    checks: tuple[str, ...],
    constants: Mapping[str, str],
    only_property: str | None,
    engine: str,
    store: StoreKind,
    checkpoint: Path | None,
    disk: Path | None,
    cluster: str | None,
    graph: bool,
    cross_check: str | None,
    watch: bool,
    certify: bool,
    counterexamples: int,
    reduce: str,
    search: str,
    seed: int,
    **flags: Any,
) -> int:
    """Model-check specs: explore all interleavings and compare each check's result with its expectation.

    \b
    Examples:
      dscheck examples paxos
      dscheck check paxos.dsc::two --set F=0 --timeout 60
      dscheck check paxos.dsc::small_quorum -o report.html

    Schedules and timing blocks are evaluated too.

    FILE is a spec, a directory to search for *.dsc files, or - for standard input. Without FILE, the current
    directory is searched. FILE::CHECK runs one check or block of a spec.

    \b
    Exit codes: 0 all expectations are met, 1 an expectation is not met,
    2 invalid file or option, 3 unknown (a limit was reached),
    4 internal error, 130 interrupted.
    """
    files, file_checks = split_check_names(files or (".",))
    if watch and ("-" in files or checkpoint is not None):
        raise click.UsageError("--watch cannot be combined with standard input or --checkpoint")
    is_selected_everywhere = bool(checks) or len(file_checks) == len(files)
    is_one_check = is_selected_everywhere and len({*checks}.union(*file_checks.values())) == 1
    flags["details"] = is_one_check or counterexamples > 1
    is_short_text = flags["form"] == "text" and not (flags["verbose"] or flags["details"])
    try:
        options = CheckOptions(
            checks=checks,
            file_checks=file_checks,
            constants=constants,
            engine=engine,
            limits=limits_from(flags),
            reduce=reduce,
            search=SearchMode(search, seed),
            certify=certify,
            counterexamples=counterexamples,
            witnesses=flags["verbose"],
            is_brief=is_short_text or flags["form"] in {"junit", "sarif", "github"},
            explain=flags["verbose"],
            strict=flags["strict"],
            cross_check=cross_check,
            only_property=only_property,
            graph=graph or flags["form"] == "dot",
            native=NativeOptions(
                workers=flags["workers"], store=store, checkpoint=checkpoint, disk=disk, cluster=cluster
            ),
        )
    except ValueError as error:
        raise click.UsageError(str(error)) from error
    confirm = cross_checker(options)

    def run_checks(observer: Observer) -> Report:
        # A pre-commit hook runs with --quiet, and a commit may change nothing but rule files.
        report = pipeline.check_paths(
            files, options, observer=observer, may_fork=main_process.is_own, needs_spec=not flags["quiet"]
        )
        return confirm(require_names(report, checks, pipeline.check_names, "check"))

    def run_once() -> int:
        code = run_and_report(run_checks, flags, inputs=files)
        flags["opens"] = False  # --watch would open another tab after each change.
        return code

    return _watch(files, run_once) if watch else run_once()


def _watch(files: Sequence[str], run_checks: Callable[[], int]) -> int:
    """Rerun the checks whenever a spec changes.

    Compares contents instead of modification times, because editors save in many ways and specs are small.
    """
    while True:
        seen = list(sources(files))
        try:
            if run_checks() == EXIT_INTERRUPTED:
                return EXIT_INTERRUPTED
        except UserError as error:  # For example, the user is renaming the selected check.
            print_error(str(error), help=error.help)
        write_stderr("waiting for a change; press Ctrl-C to stop")
        while list(sources(files)) == seen:
            time.sleep(0.3)
