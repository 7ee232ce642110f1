"""`dscheck simulate`: write random runs of a spec as traces, or search them for violations."""

from collections.abc import Mapping
from pathlib import Path

import click
from click.core import ParameterSource

from dscheck.base.options import CheckOptions, Limits, RandomRuns
from dscheck.base.source import SourceFile
from dscheck.base.wording import counted
from dscheck.cli.check_runner import (
    FORMAT_OPTIONS,
    SET_OPTION,
    TIMEOUT_OPTION,
    run_and_report,
    single_option,
    with_options,
)
from dscheck.cli.completion import check_names
from dscheck.cli.console import reading, write_stderr
from dscheck.cli.interrupts import interrupts
from dscheck.cli.output_file import open_output, write_output
from dscheck.conformance.simulation.random_runs import has_timestamps
from dscheck.conformance.simulation.random_runs import simulate as walks
from dscheck.conformance.simulation.saved_runs import as_json_lines
from dscheck.host.files import path_relative_to
from dscheck.language.analysis import read_spec
from dscheck.model_checking import pipeline
from dscheck.model_checking.model.durations import refuse_physical_clocks
from dscheck.model_checking.model.run_settings import run_notes, system_of
from dscheck.results.verdict import EXIT_MET

_MAX_CHECKED_STEPS = 100_000  # With --judge, all states of a run stay in memory until it ends.


@click.command()
@click.argument("file", metavar="FILE", type=click.Path())
@with_options(
    click.option(
        "--runs",
        type=click.IntRange(min=1),
        metavar="N",
        help="Simulate N random runs.  [default: 1; with --judge, 20,000]",
    ),
    click.option(
        "--seed",
        type=int,
        default=1,
        show_default=True,
        metavar="S",
        help="Set the random seed. The same seed gives the same runs.",
    ),
    click.option(
        "--steps",
        type=click.IntRange(min=1),
        default=100,
        show_default=True,
        metavar="N",
        help="Take at most N steps per run.",
    ),
    single_option(
        "--check",
        metavar="NAME",
        shell_complete=check_names,
        help="Use the settings of this check.  [default: the first]",
    ),
    SET_OPTION,
    click.option(
        "--judge", is_flag=True, help="Check the properties instead of writing traces, and shrink any counterexample."
    ),
    TIMEOUT_OPTION,
    *FORMAT_OPTIONS,
)
def simulate(
    file: str,
    runs: int | None,
    seed: int,
    steps: int,
    check: str | None,
    constants: Mapping[str, str],
    output: str | None,
    opens: bool,
    judge: bool,
    timeout: float | None,
    form: str,
) -> int:
    """Simulate random runs of a spec and write them to one file as traces with vector clocks.

    \b
    Examples:
      dscheck examples paxos
      dscheck simulate paxos.dsc --runs 3 -o runs.jsonl
      dscheck simulate paxos.dsc --judge --check small_quorum --set F=2

    Each run has a header that names the spec, so `dscheck verify runs.jsonl` can check conformance without further
    options. If the durations of the spec have units, the events have timestamps, which --durations of `verify` checks.

    Use --judge for models that are too large for exhaustive search. It takes runs × steps random steps and prints
    a report like `dscheck check`. If it finds no violation, the result is unknown (exit code 3).
    """
    with reading(file):
        checked = read_spec(SourceFile.read(Path(file)))
    name, system = system_of(checked, check, constants)
    selected = check or name.partition("[")[0]
    for note in run_notes(checked, selected, constants, is_checked=judge, has_timestamps=has_timestamps(system)):
        write_stderr(f"note: {note}")
    if judge:
        if steps > _MAX_CHECKED_STEPS:
            raise click.UsageError(f"--judge allows at most {_MAX_CHECKED_STEPS:,} steps per run; raise --runs instead")
        random_runs = RandomRuns((runs or 20_000) * steps, steps, seed)
        options = CheckOptions(
            checks=(name,), constants=constants, limits=Limits(timeout=timeout), at_random=random_runs
        )
        flags = {"form": form, "output": output, "opens": opens, "quiet": False, "verbose": False, "timeout": timeout}
        return run_and_report(lambda observer: pipeline.check_paths([file], options, observer=observer), flags)
    source_of = click.get_current_context().get_parameter_source
    is_report = form != "text" and (form != "json" or source_of("form") is ParameterSource.COMMANDLINE)
    if is_report or opens or source_of("timeout") is ParameterSource.COMMANDLINE:  # Traces may be named *.json.
        raise click.UsageError(
            "a report format, --open and --timeout require --judge; to draw a trace, use `dscheck verify --format`"
        )
    refuse_physical_clocks(checked, "without --judge, runs cannot be simulated for a spec")
    spec = file if output is None else path_relative_to(Path(output).parent, file)
    with open_output(output, [file]) as target, interrupts():
        traces = list(walks(system, runs or 1, steps, seed))
        text = "".join(as_json_lines(system, trace, spec, name, constants) for trace in traces)
        write_output(text, target)
    if target is not None:
        events = counted(sum(len(trace.events) for trace in traces), "event")
        write_stderr(f"{counted(len(traces), 'run')} with {events}; written to {output}")
    return EXIT_MET
