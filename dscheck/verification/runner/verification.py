"""Verifies traces: reads them, groups them into runs, decides each run, and reviews the verdicts.

The terms are:

    run         The events of one execution. They may come from several files, and a file may have several runs.
    check       A built-in property, such as mutual exclusion, or conformance to a spec.
    rule        A property that the user states in a rule file, about the lines that its templates match.
    `as`        Makes such a line an event for the checks too: `event takes = "locks" as "lock=jobs hold=true"`.
    finding     The outcome of one check or rule on one run, with its reason.
    guess       A choice in reading a log that no option has stated, such as which key is the node.
    pass        Reads all sources once, and decides their runs.

A log is read, bound to events, joined into runs, checked, settled and explained. An outcome is set or changed in these
four places, and in no other. `tests/verification/test_outcome_changes.py` enforces that.

1. **The checks** take the events at their word. They include the rules, conformance with its retries, and what a check
   allows for by itself: logged crashes, gaps and unread lines. One that a limit or an error has stopped is unknown.
2. **`settle`** repeats a check on each alternative to a guess, and makes the result unknown if the outcome differs.
   `settling` gives it the guesses about a run, and the tables of `reviews` those about one check.
3. **Combining** picks each finding from the reading that could decide it, if a log had to be read in several: for
   rules and for checks, by own fields and by event names, for a known system, without the times of a cached Go test, or
   part by part. It also adds the finding `input` for a doubt that concerns a whole run.
4. **The options** `--strict`, `--finished` and `--durations` do not pass what no check has examined.

The first two act on each run while it is in memory. Diagrams are drawn then too, but get their titles last.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from time import perf_counter
from typing import TYPE_CHECKING

from dscheck.base.diagnostics import SpecError
from dscheck.base.explanation_errors import explaining, noting_explanation_errors
from dscheck.base.progress import Observer, quiet
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceOutcome, with_working_data
from dscheck.traces.logs.go_tests.cache import GoCache
from dscheck.traces.logs.syntax.files.input_files import trace_files
from dscheck.traces.logs.syntax.files.sources import keeping_pipes
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport, Unreadable
from dscheck.verification.runner import reviews
from dscheck.verification.runner.cached_tests import needs_true_times, with_true_times
from dscheck.verification.runner.explaining.diagrams import with_true_titles
from dscheck.verification.runner.one_pass import verify_in_one_pass
from dscheck.verification.runner.plain_traces import verify_with_recognition
from dscheck.verification.runner.python_models import with_python_model
from dscheck.verification.runner.sentence_logs import verify_with_sentences
from dscheck.verification.runner.trial_merge import is_accepted
from dscheck.version import version

if TYPE_CHECKING:
    from dscheck.verification.plain.binding import Binding

_NO_INPUT = Unreadable("<no input>", 0, "no trace was given", "the list of inputs is empty")
_MIN_TIMEOUT = 1e-9  # seconds; 0 would mean no limit


@keeping_pipes()
def verify(sources: Iterable[str | Trace], options: VerifyOptions, *, observer: Observer = quiet) -> TraceReport:
    """Verify recorded traces.

    Args:
        sources: plain or compressed files, directories, `-` for standard input, or traces that are already in memory.
        options: the checks to run, their limits, and what is known about the traces.
        observer: is notified when a check starts, and as a long one advances.

    Raises:
        WrongQuestion: an option is invalid.
    """
    start_time = perf_counter()
    options = with_python_model(options)
    expanded: list[str | Trace] = []
    skipped: list[str] = []
    for source in sources:
        expanded += trace_files([source], skipped) if isinstance(source, str) else [source]

    def as_given(some: Sequence[str | Trace], own: VerifyOptions, binding: "Binding | None") -> TraceReport:
        return _verify_as_given(
            some, _with_time_left(own, start_time) if own is not options else own, observer, binding
        )

    report = verify_with_sentences(expanded, options, lambda some, own: verify_with_recognition(some, own, as_given))
    report = _with_final_verdicts(report, options)
    errors = report.errors if expanded else (*report.errors, _NO_INPUT)
    return replace(report, errors=errors, seconds=perf_counter() - start_time, skipped=tuple(skipped))


def _verify_as_given(
    sources: Sequence[str | Trace], options: VerifyOptions, observer: Observer, binding: "Binding | None"
) -> TraceReport:
    """Verify some sources under one reading."""
    start_time = perf_counter()
    go_cache = GoCache(options.format, options.reading)  # It notices cached tests in every file that is read.
    with noting_explanation_errors() as explanation_errors, go_cache.watching():
        for source in sources:
            if isinstance(source, Trace):  # Its log will not be read, so the trace itself says what was cached.
                go_cache.adopt(source)
        report = _by_rules_and_checks(sources, options, observer, binding)
        go_cache.omits_times = True  # From here on, readers see only the real times. That holds for quotations too.
        if needs_true_times(report):
            again = _by_rules_and_checks(sources, _with_time_left(options, start_time), observer, binding)
            report = with_true_times(report, again)
        report = _with_final_verdicts(report, options)
        report = _without_outlines(_quoted(report, sources, options))
    return _with_notes_unless_accepted(report, explanation_errors)


def _by_rules_and_checks(
    sources: Sequence[str | Trace], options: VerifyOptions, observer: Observer, binding: "Binding | None"
) -> TraceReport:
    """Make one pass over the sources, or two if the rules and the other checks read different events from them."""
    if options.rules is None:
        return verify_in_one_pass(sources, options, observer, None, binding)
    from dscheck.verification.runner.rule_runs import (
        asks_for_other_checks,
        combined,
        only_of_rules,
        rule_run_for,
        without_rule_constants,
    )

    start_time = perf_counter()
    # A rule may relate lines of different files, so by default all files are joined into one run.
    options = replace(options, reading=options.reading.with_run(presumes_one_run=True))
    try:
        rules = rule_run_for(sources, options)
    except (OSError, SpecError) as error:
        from dscheck.verification.runner.specs import spec_errors

        return TraceReport(version(), (), tuple(spec_errors(error, str(options.rules))))
    options = without_rule_constants(options, rules.rules)
    if rules.rules.has_fields:  # Some template has an `as`, so the checks read the same events as the rules.
        return verify_in_one_pass(sources, options, observer, rules)

    by_rules = verify_in_one_pass(sources, replace(options, checks=(), spec=None, model=None), observer, rules)
    del rules  # The next pass can use the memory of its reader.
    if not asks_for_other_checks(options):
        return only_of_rules(by_rules)
    if by_rules.errors or by_rules.interrupted:
        return by_rules
    by_checks = verify_in_one_pass(sources, replace(_with_time_left(options, start_time), rules=None), observer)
    return combined(by_rules, by_checks)


def _with_final_verdicts(report: TraceReport, options: VerifyOptions) -> TraceReport:
    """Apply the last reviews, and make the title of each diagram state the outcome that they leave."""
    results = [reviews.reviewed(result, reviews.OF_A_REPORT, options) for result in report.traces]
    return replace(report, traces=tuple(map(with_true_titles, results)))


def _quoted(report: TraceReport, sources: Sequence[str | Trace], options: VerifyOptions) -> TraceReport:
    """Add the user's own lines to the explanation of a failure."""
    if report.interrupted or report.outcome is TraceOutcome.ACCEPTED:
        return report
    from dscheck.verification.runner.explaining.excerpts.rejections import with_excerpts
    from dscheck.verification.runner.explaining.quotations import with_quotations

    files = [one for one in sources if isinstance(one, str)]
    try:
        with explaining():
            report = with_quotations(report, files, options)
            report = with_excerpts(report, files, options)
    except KeyboardInterrupt:
        return replace(report, interrupted=True)
    return report


def _without_outlines(report: TraceReport) -> TraceReport:
    """Remove the outline of its run that a rejection carries only so that `_quoted` can make an excerpt."""
    traces = (
        replace(trace, findings=tuple(with_working_data(one, None) for one in trace.findings))
        for trace in report.traces
    )
    return replace(report, traces=tuple(traces))


def _with_notes_unless_accepted(report: TraceReport, notes: Sequence[str]) -> TraceReport:
    traces = tuple(one if is_accepted(one) else replace(one, notes=(*one.notes, *notes)) for one in report.traces)
    return replace(report, traces=traces)


def _with_time_left(options: VerifyOptions, start_time: float) -> VerifyOptions:
    """Return the options for a further pass, whose timeout counts from `start_time`."""
    if not options.timeout:
        return options
    return replace(options, timeout=max(options.timeout - (perf_counter() - start_time), _MIN_TIMEOUT))
