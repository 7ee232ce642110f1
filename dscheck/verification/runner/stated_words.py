"""Finds the way by which the words of `--word` reach the checks, or refuses them. None may be dropped on the way.

| Beside | The templates |
|---|---|
| No other option | Turn the log into a plain trace; see `sentences`. That includes the log of `dscheck run`. |
| A rule file with `as` | Become declarations; see `stated_events`. So do the fields of `--field`. |
| A rule file without one | Word its events, or else are read as if there were no such file. |
| A spec, or a mapping file or a pattern for the layout | Become declarations too. |
| A known system | Extend its mapping; see `stated_systems`. |
| A format or a mapping file that has events of its own | Match the text of each event; see `stated_actions`. |

Where nothing is declared and nothing recognized, each `--field` becomes a line of the mapping file.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.traces.checks import single_leader
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.events.event import Trace
from dscheck.traces.events.stated_meanings import FIELDS_OF_CAPTURES
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.meaning.detection.log_fields import EVENT_FIELDS
from dscheck.traces.logs.meaning.mapping.mapping_parser import shared_mapping_of, with_rules
from dscheck.traces.logs.meaning.vocabulary import Meaning
from dscheck.traces.logs.sentences.lines import form_of
from dscheck.traces.logs.sentences.words import meaning_named
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.run_logs import KILL, has_run_log
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.verification.binding.declared.word_declarations import OF_EVERY_EVENT, option_of
from dscheck.verification.binding.stated_systems import system_of, with_longer_mapping
from dscheck.verification.inputs.validation import allows_recognition
from dscheck.verification.runner.passes import Call, verify_as_bound
from dscheck.verification.runner.plain_traces import verify_with_recognition
from dscheck.verification.runner.sentences.stated import as_plain_traces, templates_in_prose, verify_sentences

_OF_ELECTIONS = (Meaning.LEADER, Meaning.FOLLOWER, Meaning.CRASH)
_NODE_IN_A_RUN = re.compile(r'node|@\w+|"[^"]*"')  # the present node, the process, or a fixed name


def verify_with_words(sources: Sequence[str | Trace], options: VerifyOptions, call: Call) -> TraceReport:
    """Verify the sources under options that have words or fields, or that have --ticks beside a rule file.

    Raises:
        WrongQuestion: a word or a field is invalid, or cannot be used beside another option.
        TraceError: a log cannot be read, or a captured value is invalid.
    """
    if not _NODE_IN_A_RUN.fullmatch(options.fields.get("node", "node")) and has_run_log(sources):
        problem = "in a run, --field cannot rename the nodes, since a kill would no longer end their holds"
        raise WrongQuestion(problem, "capture the name in a template, as in --word 'worker={node} takes=acquire'")
    if options.rules is None:
        return _without_rules(sources, options, call, KILL)
    from dscheck.verification.binding.declared.stated_events import kill_template
    from dscheck.verification.binding.rule_runs import has_separate_checks, rule_run_for, without_rule_constants

    rules = None
    with suppress(OSError, SpecError):  # The pass reports it.
        rules = rule_run_for((), options)
    if rules is None or rules.rules.has_fields:
        return verify_as_bound(sources, options, call)
    if not has_separate_checks(rules, options):
        return verify_as_bound(sources, _with_mapped_fields(options), call)
    reading = options.reading.with_run(presumes_one_run=True)
    of_checks = without_rule_constants(sources, options, rules.rules)
    of_checks = replace(of_checks, rules=None, words={**rules.renames, **rules.meanings}, reading=reading)
    by_checks = _without_rules(sources, of_checks, call, kill_template(rules.rules))
    if by_checks.errors or by_checks.interrupted:
        return by_checks
    # Beside words, `node` may stand for their capture, which the rules do not have.
    of_lines = {
        name: source for name, source in options.fields.items() if name in OF_EVERY_EVENT and not rules.meanings
    }
    of_rules = _with_mapped_fields(replace(options, fields=of_lines))
    by_rules = verify_as_bound(sources, replace(of_rules, fields=options.fields), call)
    if by_rules.errors or by_rules.interrupted:
        return by_rules
    return _as_one_report(by_rules, by_checks)


def _as_one_report(first: TraceReport, second: TraceReport) -> TraceReport:
    """Combine two readings. One may examine the end of the run for both, so `verify` decides that again."""
    from dscheck.verification.binding.rule_runs import combined

    report = combined(first, second)
    results = (
        replace(result, findings=tuple(one for one in result.findings if one.kind != FindingKind.END_NOT_CHECKED))
        for result in report.traces
    )
    return replace(report, traces=tuple(results))


def _without_rules(sources: Sequence[str | Trace], options: VerifyOptions, call: Call, kill: str) -> TraceReport:
    system = system_of(sources, options) if options.words else None
    if system is None:
        return _by_words(sources, options, call, kill)
    # The system may be only a library of the program, or the words may be about something else, such as a lock.
    meanings = set(map(meaning_named, options.words.values()))
    if extended := with_longer_mapping(system, options):
        report = verify_as_bound(sources, extended, call)
        is_decided = not report.errors and report.outcome is not TraceOutcome.UNKNOWN
        is_cut_short = report.interrupted or any(error.is_fault for error in report.errors)
        if is_decided or is_cut_short or options.reading.mapping or Meaning.LEADER not in meanings:
            return report
    elif options.reading.mapping:
        _refuse_templates(sources, options)
    report = _by_words(sources, options, call, kill)
    is_selected = not options.checks or single_leader.CHECK in options.checks
    if not (is_selected and meanings.isdisjoint(_OF_ELECTIONS) and any(one.templates for one in report.traces)):
        return report
    elections = verify_as_bound(sources, replace(options, words={}, checks=(single_leader.CHECK,), lease=None), call)
    return _as_one_report(elections, report) if elections.outcome is TraceOutcome.REJECTED else report


def _by_words(sources: Sequence[str | Trace], options: VerifyOptions, call: Call, kill: str) -> TraceReport:
    if allows_recognition(options):
        is_of_run = has_run_log(sources)
        report = verify_sentences(sources, options, call, kill) if options.words or is_of_run else None
        if report is not None:
            return report
        return verify_with_recognition(sources, _with_mapped_fields(options) if is_of_run else options, call)
    has_sentences = all(isinstance(one, str) and form_of(one, options.format) for one in sources)
    if has_sentences and _states_only_layout(options.reading) and any(_templates(sources, options)):
        return verify_as_bound(sources, options, call, declares_words=True)
    if options.spec is not None:  # The actions of its events are then names, and no texts.
        _refuse_templates(sources, options)
    return verify_as_bound(sources, _with_mapped_fields(options), call)


def _states_only_layout(reading: ReadOptions) -> bool:
    """Return whether the mapping file and the pattern leave open which lines are events."""
    mapping = shared_mapping_of(reading)
    groups = re.findall(r"\(\?P?<(\w+)>", reading.pattern or mapping.pattern or "")
    return mapping.is_partial and EVENT_FIELDS.isdisjoint((*mapping.fields, *groups))


def _with_mapped_fields(options: VerifyOptions) -> VerifyOptions:
    """Return the options with each `--field` as a line of the mapping file.

    Raises:
        WrongQuestion: the mapping file states one of the fields too.
    """
    if not options.fields:
        return options
    reading = options.reading
    given = shared_mapping_of(reading)
    renamed = FIELDS_OF_CAPTURES if allows_recognition(options) else {**FIELDS_OF_CAPTURES, "event": "action"}
    sources = {renamed.get(name, name): source for name, source in options.fields.items()}
    if repeated := sorted(sources.keys() & given.names):
        raise WrongQuestion(f"--field and --mapping both state `{repeated[0]}`", "keep one of them")
    mapped = with_rules(reading if reading.mapping else replace(reading, mapping_file="--field"), sources)
    return replace(options, reading=mapped, fields={})


def with_applied_words(files: Sequence[str], options: VerifyOptions, call: Call) -> tuple[list[str], VerifyOptions]:
    """Return files and options that have the same events, but need no template to be read. No rule file is allowed.

    Raises:
        WrongQuestion: a word is invalid, or cannot be used beside another option.
        TraceError: a log cannot be read, or a captured value is invalid.
    """
    system = system_of(files, options)
    if system and (extended := with_longer_mapping(system, options)):
        return list(files), extended
    if not allows_recognition(options):
        _refuse_templates(files, options)
    elif plain := as_plain_traces(files, options, call):
        return [file for file in plain[0] if isinstance(file, str)], plain[1]
    return list(files), options


def _refuse_templates(sources: Sequence[str | Trace], options: VerifyOptions) -> None:
    """Raise `WrongQuestion` for a template that would be ignored, since another option says what the events are."""
    reading = options.reading
    given = {"--spec": options.spec, "--mapping": reading.mapping, "--pattern": reading.pattern}
    flag = next(flag for flag, value in given.items() if value is not None)
    for text in _templates(sources, options):
        problem = f"the template of {option_of(text, options.words[text])} cannot be used beside {flag} here"
        remedy = f'omit {flag}, or declare the lines in a rule file, as in `event takes = "…" as "lock=L hold=true"`'
        raise WrongQuestion(problem, remedy)


def _templates(sources: Sequence[str | Trace], options: VerifyOptions) -> Iterator[str]:
    """Yield the words that have a meaning or an action of the spec, and cannot be the name of an action themselves."""
    from dscheck.verification.binding.rule_runs import actions_of_spec

    actions = actions_of_spec(options)
    words = {text: name for text, name in options.words.items() if name in actions or meaning_named(name)}
    if with_braces := [text for text in words if "{" in text]:
        heads = [open_source(source).head for source in sources if isinstance(source, str)]
        yield from (text for text in with_braces if not any(text in head for head in heads))  # as in `PUT /lock/{id}`
    if words and _states_only_layout(options.reading):
        yield from templates_in_prose(sources, replace(options, words=dict.fromkeys(words, Meaning.IGNORE.value)))
