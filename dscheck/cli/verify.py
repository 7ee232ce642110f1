"""`dscheck verify`: checks recorded traces."""

from collections.abc import Callable, Mapping, Sequence
from itertools import takewhile
from typing import Any

import click

from dscheck.base.diagnostics import UserError
from dscheck.cli.check_runner import (
    MAX_MEMORY_OPTION,
    SET_OPTION,
    run_and_report,
    single_option,
    timeout_option,
    with_options,
)
from dscheck.cli.grouped_help import GroupedCommand
from dscheck.cli.output_options import TRACE_FORMATS, format_options
from dscheck.cli.trace_options import (
    READING_OPTIONS,
    STATING_OPTIONS,
    initial_value,
    pairs_from,
    reading_from,
    reject_specs,
)
from dscheck.traces.checks import NAMES, could_precede
from dscheck.traces.events.durations import Duration, has_unit, in_unit
from dscheck.traces.histories.models.catalogue import MODELS
from dscheck.traces.options import (
    DEFAULT_CONTEXT,
    DELIVERY_WORDS,
    ISOLATION_LEVELS,
    TICKS,
    UNSET,
    WORKLOADS,
    VerifyOptions,
)
from dscheck.verification.runner.verification import verify as verify_traces


def _parse_duration(_context: click.Context, _option: click.Parameter, text: str | None) -> Duration | None:
    if text is None:
        return None
    try:
        in_unit(text, "ns")
    except ValueError as error:
        raise click.BadParameter(str(error)) from None
    return text if has_unit(text) else int(text)


class _Choices(click.Choice[str]):
    """One or more choices, separated by commas."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        convert_one = super().convert
        return tuple(convert_one(word.strip(), param, ctx) for word in value.split(","))


def _duration_option(flag: str, help_text: str) -> Callable[[Any], Any]:
    return click.option(flag, callback=_parse_duration, metavar="DURATION", help=help_text)


_SPEC_OPTIONS = (
    single_option("--spec", metavar="FILE", help="Check that each trace is a behaviour of this spec."),
    single_option(
        "--check",
        "spec_check",
        metavar="NAME",
        help="Use the settings of this `check` in the spec. To select built-in checks, use --checks.",
    ),
    SET_OPTION,
    click.option(
        "--hidden", multiple=True, metavar="ACTION", help="Allow this spec action to occur without a trace event."
    ),
    click.option("--sends-only", is_flag=True, help="Validate sends and actions alone, with message handlers hidden."),
    click.option("--ignore", "ignored", multiple=True, metavar="ACTION", help="Skip events of this action or message."),
    click.option(
        "--node",
        "processes",
        multiple=True,
        callback=pairs_from,
        metavar="NODE=PROCESS",
        help="Map a node of the trace to a process of the spec, as in n1=Node[0].",
    ),
)
_CHECK_OPTIONS = (
    single_option("--rules", metavar="FILE", help="Check the events and rules in this file, on all traces as one run."),
    single_option(
        "--checks",
        metavar="NAME,…",
        help=f"Run only these built-in checks, and those that other options ask for: {', '.join(NAMES)}.  "
        "[default: all that apply]",
    ),
    single_option(
        "--model",
        metavar="NAME",
        help=f"Sequential specification of a history: {', '.join(MODELS)}, FILE.dsc or FILE.py:CLASS.  "
        "[default: auto-detected]",
    ),
    single_option(
        "--isolation",
        type=click.Choice(ISOLATION_LEVELS),
        metavar="LEVEL",
        help=f"Check transactions against this isolation level: {', '.join(ISOLATION_LEVELS)}.",
    ),
    click.option("--session-order", is_flag=True, help="With --isolation, keep each process's transactions in order."),
    click.option("--durable", is_flag=True, help="Also check that the transactions marked `final?` miss no commit."),
    single_option(
        "--workload",
        type=click.Choice(WORKLOADS),
        metavar="NAME",
        help=f"Check the rules of this Jepsen workload instead of linearizability: {', '.join(WORKLOADS)}.",
    ),
    single_option("--initial", metavar="VALUE", help="Initial value of every object of a history, as JSON or nil."),
    click.option("--strict-null", is_flag=True, help="In Jepsen histories, never let a read of nil match any value."),
    click.option(
        "--ignore-result",
        "ignored_results",
        multiple=True,
        metavar="OPERATION",
        help="Leave the result of this update unchecked, such as a revision that put returns.",
    ),
    click.option(
        "--delivery",
        multiple=True,
        type=_Choices(DELIVERY_WORDS),
        help="Require FIFO, causal or lossless delivery or a single consumer, or allow duplicates. "
        "Separate several by commas.",
    ),
    single_option(
        "--ticks",
        type=click.Choice(TICKS),
        help="A logical clock advances at every send, receive and local event, or only at some, like a version vector.",
    ),
    _duration_option("--skew", "Maximum offset of a clock from real time."),
    click.option(
        "--drift-ppm", type=click.IntRange(0, 999_999), metavar="N", help="Maximum clock drift, in parts per million."
    ),
    _duration_option("--delay-min", "Minimum message delay."),
    _duration_option("--delay-max", "Maximum message delay."),
    _duration_option("--lease", "Time after which a lock expires."),
    single_option(
        "--could-precede",
        nargs=2,
        metavar="EVENT EVENT",
        help="Only check whether the first event can precede the second. An event is :LINE, NODE#NUMBER or its action.",
    ),
    click.option(
        "--assume",
        multiple=True,
        metavar="DOUBT",
        help="Turn the doubt with this name, which an unknown result prints, into an assumption.",
    ),
    click.option("--strict/--no-strict", help="Report an acceptance that has a warning as unknown."),
)
_RUN_OPTIONS = (
    click.option("--gaps", is_flag=True, help="Events may be missing anywhere, as in a sampled log."),
    click.option("--complete", is_flag=True, help="No log was cut at its start."),
    click.option(
        "--finished",
        is_flag=True,
        help="The run came to rest, and the logs hold all of it: check its end, by `final` or the rules.",
    ),
    click.option("--durations", is_flag=True, help="The program uses the spec's durations: check its timestamps."),
    _duration_option("--slack", "With --durations, how much an interval may differ from the spec's.  [default: 100ms]"),
)
_LIMIT_OPTIONS = (
    timeout_option("Stop after S seconds in total, including reading. Undecided checks are unknown."),
    MAX_MEMORY_OPTION,
    click.option(
        "--context",
        type=click.IntRange(min=0),
        default=DEFAULT_CONTEXT,
        metavar="N",
        help=f"Show at most N lines of the log with a rejection; 0 for none.  [default: {DEFAULT_CONTEXT}]",
    ),
)
_OUTPUT_OPTIONS = (
    *format_options(TRACE_FORMATS),
    click.option(
        "--draw-from",
        type=click.IntRange(min=1),
        metavar="LINE",
        help="First line to draw of a trace that is not rejected. Adds the diagram to JSON output.  [default: 1]",
    ),
    click.option("-v", "--verbose", is_flag=True, help="Print full explanations, and why checks were skipped."),
    click.option("-q", "--quiet", is_flag=True, help="Hide accepted results and progress."),
)
_DIAGRAM_FORMATS = ("diagram", "svg", "html", "mermaid")
_EXCERPT_FORMATS = ("text", "html", None)  # The options in a run file or a sidecar have no format, and yield text.
_BOUNDS = ("skew", "drift_ppm", "delay_min", "delay_max", "lease")


@click.command(
    cls=GroupedCommand,
    headings={
        "--spec": "Conformance to a spec",
        "--rules": "Checks",
        "--gaps": "What you know about the run",
        "--from": "Reading",
        "--timeout": "Limits",
        "--format": "Output",
    },
    common=("--checks", "--field", "--word", "--rules", "--spec", "--skew", "--assume", "--output"),
    synopsis="""
        TRACE is a file or a directory of JSON, CSV or key=value records. Events such as lock_acquired and
        became_leader, and Lamport or vector clocks, are recognized without options. The check for happens-before is
        `causality`. For a log of sentences, the report drafts the options that say what they mean:

        \b
          --word '[{node}] Acquired lock {lock}=acquire'
          --word '[{node}] Released lock {lock}=release'
    """,
)
@click.argument("traces", nargs=-1, metavar="TRACE...", type=click.Path())
@with_options(
    *_SPEC_OPTIONS,
    *_CHECK_OPTIONS,
    *_RUN_OPTIONS,
    *READING_OPTIONS,
    click.option(
        "--syslog-escapes/--no-syslog-escapes",
        default=None,
        help="Whether `#012` in a syslog's `seat#012` is a line end, or part of the name.  [default: both are checked]",
    ),
    *STATING_OPTIONS,
    *_LIMIT_OPTIONS,
    *_OUTPUT_OPTIONS,
)
def verify(traces: tuple[str, ...], **flags: Any) -> int:
    """Check the logs, histories or traces of a running system.

    \b
    Examples:
      dscheck examples --all
      dscheck verify traces/plain/lock_faulty.jsonl
      dscheck verify traces/logs/per_node/
      dscheck verify traces/rules/jobs.log --rules traces/rules/jobs.dsc
      dscheck verify traces/lock_run.jsonl --spec specs/centralized_lock.dsc

    \b
    You have                                 Use
    events such as lock_acquired or send     no option
    a question of your own                   --rules, with a `rule`
    sentences in your program's own words    --word, which the report drafts
    fields such as role=leader or hold=true  no option
    fields with other names                  --field and --word, or --mapping
    calls and their results                  no option
    In the manual, start with `dscheck docs validate-logs`.

    Every built-in check that applies is run. With --rules, they run only if an event has an `as`, or if an option asks
    for them. If --spec or the trace header names a spec, the trace must also be one of its behaviours.

    TRACE is a file (also compressed), a directory or - for standard input. DURATION is a number with a unit, such as
    50ms, or an integer in the time unit of the trace.

    \b
    Exit codes: 0 all traces accepted, 1 a trace rejected,
    2 invalid file or option, 3 unknown, 4 internal error, 130 interrupted.
    """
    if not traces:
        raise click.UsageError("no trace was given; name a file, a directory, or - for standard input")
    reject_specs(traces)
    options = _verify_options(flags)
    model = options.model or ""
    return run_and_report(
        lambda observer: verify_traces(traces, options, observer=observer),
        flags,
        inputs=(
            *traces,
            options.spec,
            options.rules,
            flags["mapping"],
            model.rpartition(":")[0],
        ),  # A model may be FILE.py:CLASS.
    )


def check_options() -> dict[str, click.Option]:
    """Return the options of `verify` that do not concern its output, by flag."""
    options = takewhile(lambda option: option.name != "form", verify.params)
    return {option.opts[0]: option for option in options if isinstance(option, click.Option)}


def parse_options(arguments: Sequence[str]) -> VerifyOptions:
    """Parse options as `verify` does.

    Raises:
        UserError: an option is invalid.
    """
    try:
        return _verify_options(verify.make_context("verify", list(arguments)).params)
    except click.UsageError as error:
        raise UserError(error.format_message()) from None


def _verify_options(flags: Mapping[str, Any]) -> VerifyOptions:
    names = (flags["checks"] or "").split(",")
    if flags["could_precede"]:
        names.append(could_precede.CHECK)
    return VerifyOptions(
        checks=tuple(name.strip() for name in names if name.strip()),
        format=flags["source_format"],
        reading=reading_from(flags),
        spec=flags["spec"],
        rules=flags["rules"],
        spec_check=flags["spec_check"],
        constants=flags["constants"],
        sends_only=flags["sends_only"],
        hidden=flags["hidden"],
        ignored=flags["ignored"],
        fields=flags["fields"],
        words=flags["words"],
        processes=flags["processes"],
        model=flags["model"],
        isolation=flags["isolation"],
        session_order=flags["session_order"],
        durable=flags["durable"],
        workload=flags["workload"],
        with_order=flags["verbose"] or flags["form"] != "text",
        initial=UNSET if flags["initial"] is None else initial_value(flags["initial"]),
        delivery=tuple(word for words in flags["delivery"] for word in words),
        gaps=flags["gaps"],
        syslog_escapes=flags["syslog_escapes"],
        exact=flags["exact"],
        complete=flags["complete"],
        finished=flags["finished"],
        check_durations=flags["durations"],
        slack=flags["slack"],
        assumed=tuple(name.strip() for names in flags["assume"] for name in names.split(",")),
        strict=flags["strict"],
        ticks=flags["ticks"],
        strict_null=flags["strict_null"],
        ignored_results=flags["ignored_results"],
        max_memory=flags["max_memory"],
        timeout=flags["timeout"],
        drawn_from=flags["draw_from"] or (1 if flags["form"] in _DIAGRAM_FORMATS else None),
        draws_rejections=flags["form"] != "text",
        context=flags["context"] if flags["form"] in _EXCERPT_FORMATS else 0,
        opens_helpers=flags["verbose"],
        could_precede=flags["could_precede"],
        **{name: flags[name] for name in _BOUNDS},
    )
