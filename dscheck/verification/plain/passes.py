"""Decides which files are plain traces, and verifies them by their recognized mappings."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from dscheck.base.wording import hint, listed
from dscheck.traces.account import Assumption, AssumptionKind, Cause, Doubt
from dscheck.traces.checks.causality import has_unmatched_receives
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.finding import TraceFinding, TraceOutcome, assuming, unconfirmed, unknown
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.logs.meaning.mapping.mapping_notes import is_about_a_rule
from dscheck.traces.logs.meaning.vocabulary import KEYS, Meaning, plain_name, rank_of_key
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.records import container_of
from dscheck.traces.logs.plain.survey import MAX_LISTED
from dscheck.traces.logs.plain.topic import CLOCKS, LEADERS, LOCKS, Topic
from dscheck.traces.logs.syntax.fields import FIELDS
from dscheck.traces.logs.syntax.files.input_files import group_rotations
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.logs.syntax.service_logs.log_lines import LOGGER, TEXT
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport, TraceResult, Unreadable
from dscheck.verification.plain import sentences
from dscheck.verification.plain.doubts import weighed
from dscheck.verification.plain.native_fields import combined, has_native_fields
from dscheck.verification.plain.readings import Reading, Verify, stated_words
from dscheck.verification.plain.suggestions import Suggestion, with_remedy, with_suggestion
from dscheck.verification.plain.unread_ids import may_have_unread_id
from dscheck.verification.plain.unread_names import likely_meanings
from dscheck.verification.runner.supervision import unreadable
from dscheck.version import version

_FIRST_RECORDS = 200
_IN_ORDER = Suggestion("the lines are in real-time order", is_in_order=True)
_BY_LINES = Assumption(AssumptionKind.ORDER, "The lines are in real-time order.")
_VERBS = {
    Meaning.ACQUIRE: "acquires a lock that only one node may hold",
    Meaning.RELEASE: "releases it",
    Meaning.LEADER: "makes its node the leader",
    Meaning.SEND: "sends a message",
    Meaning.RECV: "receives one",
}


def containers_of(sources: Sequence[str | Trace], options: VerifyOptions) -> dict[str, str]:
    """Return the container of each source that may be a plain trace."""
    containers = {}
    for source in sources:
        try:
            if isinstance(source, str) and (container := container_of(open_source(source), options.format)):
                containers[source] = container
        except TraceError:  # The ordinary readers report it.
            continue
    return containers


def begins_as_plain_trace(sources: Sequence[str | Trace], options: VerifyOptions) -> bool:
    """Return whether the first records of some file have events or clocks that only recognition finds."""
    for file, container in containers_of(sources, options).items():
        try:
            if _new_topics(Reading({file: container}, options, first_records=_FIRST_RECORDS).recognition):
                return True
        except TraceError:
            return container == "json"
    return False


def needs_recognition(file: str, options: VerifyOptions) -> bool:
    """Return whether a file of JSON lines has events, or at least nodes, that only recognition finds."""
    try:
        recognition = Reading(containers_of([file], options) or {file: "log"}, options).recognition
    except TraceError:
        return True
    if _new_topics(recognition) or recognition.has_own_node_key or may_have_unread_id(recognition):
        return True
    return not has_native_fields(recognition) and bool(_first_step(recognition) or stated_words(options))


def recognized_mapping(files: Sequence[str], options: VerifyOptions) -> str | None:
    """Return the mapping of some files, or None if they are no plain trace.

    Raises:
        TraceError: they cannot be read, or do not fit the options.
    """
    containers = containers_of(files, options)
    if len(containers) < len(files):
        return None
    reading = Reading(containers, options)
    _require_known_words(reading)
    if not reading.recognition.topics:
        return None
    if reading.recognition.without_node:
        (error,) = _without_node(reading).errors
        raise TraceError(Place(error.file, error.line), error.message, error.help)
    return reading.recognition.mapping


def verify_plain_traces(
    sources: Sequence[str | Trace], options: VerifyOptions, verify: Verify, ordinary: TraceReport | None
) -> TraceReport:
    """Verify the plain traces among the sources by their mappings, and the other sources as they are.

    Args:
        ordinary: the report on all sources without recognition, if that is known.
    """
    containers = containers_of(sources, options)
    groups = _groups(containers, options, verify)
    empty = [source for source in sources if _is_empty(source)]
    if len(groups) == 1 and len(containers) + len(empty) == len(sources):
        if ordinary is not None or empty:
            groups[0].ordinary_report = ordinary or verify(sources, options)
        return _noting_empty_files(_report_on(groups[0]), empty)
    decided = {file for group in groups if _is_recognized(group) for file in group.files}
    rest = [source for source in sources if not (isinstance(source, str) and source in decided)]
    if rest and options.fields:
        name = rest[0] if isinstance(rest[0], str) else rest[0].name
        raise TraceError(Place(name, 0), "--field applies only to logs and tables", "verify this file without it")
    must_be_one_run = options.reading.merge or options.reading.run.presumes_one_run
    if not decided or (rest and must_be_one_run):
        return verify(sources, options) if ordinary is None else ordinary
    parts = [_report_on(group) for group in groups if group.files[0] in decided]
    parts += [verify(rest, options)] if rest else []
    if len(parts) == 1:
        return parts[0]
    return TraceReport(
        version(),
        tuple(result for part in parts for result in part.traces),
        tuple(error for part in parts for error in part.errors),
        interrupted=any(part.interrupted for part in parts),
        apart="" if options.reading.merge is False else "they have other keys, or the same nodes",
        skipped_parts=tuple(name for part in parts for name in part.skipped_parts),
    )


def _is_empty(source: str | Trace) -> bool:
    try:
        return isinstance(source, str) and not open_source(source).head.strip()
    except TraceError:
        return False


def _noting_empty_files(report: TraceReport, empty: Sequence[str | Trace]) -> TraceReport:
    """Name the files without a line, such as that of a node which has logged nothing, on each recognized run."""
    notes = tuple(f"{file} is empty." for file in empty)
    results = (replace(one, notes=(*one.notes, *notes)) if one.is_recognized else one for one in report.traces)
    return replace(report, traces=tuple(results))


def _groups(containers: Mapping[str, str], options: VerifyOptions, verify: Verify) -> list[Reading]:
    """Group the files that get one mapping. Each is alone, unless they may be the files of the nodes of one run."""
    files = list(containers)
    logs = [[files[at] for at in log] for log in group_rotations(files)]
    together = Reading(containers, options, verify)
    if len(logs) <= 1 or options.reading.merge or options.reading.run.presumes_one_run:
        return [together] if files else []
    alone = [Reading({file: containers[file] for file in log}, options, verify) for log in logs]
    if options.reading.merge is False:
        return alone
    nodes = [_nodes_of(reading) for reading in alone]
    are_disjoint = sum(map(len, nodes)) == len(set().union(*nodes))
    whole_runs = [reading for reading, own in zip(alone, nodes, strict=True) if len(own) > 1]
    if not whole_runs or (are_disjoint and len({tuple(one.recognition.nodes.rules) for one in whole_runs}) == 1):
        return [together]
    parts = {file: containers[file] for reading in alone if reading not in whole_runs for file in reading.files}
    return whole_runs + ([Reading(parts, options, verify)] if parts else [])


def _nodes_of(reading: Reading) -> set[str]:
    """Return the nodes of a file, if it has something that only recognition finds."""
    try:
        recognition = reading.recognition
    except TraceError:
        return set()
    return set(recognition.nodes.names.values()) if _new_topics(recognition) or recognition.suggested else set()


def _new_topics(recognition: Recognition) -> list[Topic]:
    return [topic for topic in recognition.topics if not topic.is_native]


def _is_recognized(reading: Reading) -> bool:
    """Return whether a group is verified apart from the other sources, with which it could otherwise form a run."""
    if reading.options.fields:
        return True
    try:
        recognition = reading.recognition
    except TraceError:
        return False
    if recognition.without_node:  # Such as the prose of a database, beside the logs of the nodes.
        return False
    return bool(_new_topics(recognition) or (recognition.suggested and not has_native_fields(recognition)))


def _report_on(reading: Reading) -> TraceReport:
    """Return the report on a group of files, which is that of the ordinary readers if recognition adds nothing."""
    try:
        recognition = reading.recognition
    except TraceError as error:
        return _unreadable_input(reading, error)
    try:
        _require_known_words(reading)
    except TraceError as error:
        return _refusal(unreadable(error))
    if not _new_topics(recognition):
        return _without_topics(reading)
    is_mixed = has_native_fields(recognition) and not reading.options.fields
    plain = _without_node(reading) if recognition.without_node else _weighed_report(reading)
    return combined(reading.ordinary_report, plain, recognition) if is_mixed else plain


def _unreadable_input(reading: Reading, error: TraceError) -> TraceReport:
    """Leave an input that cannot be surveyed to the ordinary readers, unless they know less about what is wrong."""
    if reading.options.fields:
        return _refusal(unreadable(error))
    ordinary = reading.ordinary_report
    is_unrecognized = not ordinary.traces and all(refusal.line == 0 for refusal in ordinary.errors)
    return _refusal(unreadable(error)) if is_unrecognized and error.place.line else ordinary


def _refusal(error: Unreadable) -> TraceReport:
    return TraceReport(version(), (), (error,))


def _require_known_words(reading: Reading) -> None:
    """Raise `TraceError` for a `--word` that the input lacks, or whose meaning is unknown.

    A log with dscheck's own fields is exempt, since `--word` also renames its roles and operations.
    """
    recognition = reading.recognition
    if not reading.options.words or has_native_fields(recognition):
        return
    place = Place(reading.files[0], 0)
    columns = recognition.survey.columns.values()
    values = {plain_name(value) for column in columns for value in column.values.values() if isinstance(value, str)}
    names = list(recognition.names.names_at(recognition.names.values)) if recognition.names else []
    for word, meaning in reading.options.words.items():
        if word not in stated_words(reading.options):
            problem, close = f"`--word {word}={meaning}` has an unknown meaning", hint(meaning, list(Meaning))
            raise TraceError(place, problem, "\n".join(filter(None, (close, f"the meanings are {', '.join(Meaning)}"))))
        if plain_name(word) not in values:
            known = f"the events are {listed(sorted(names), MAX_LISTED)}" if names else _without_names(recognition)
            raise TraceError(place, f"no event is called `{word}`", "\n".join(filter(None, (hint(word, names), known))))


def _without_names(recognition: Recognition) -> str:
    """Say what to do about a log in which nothing names the events."""
    if any(TEXT in one.logged for one in recognition.survey.records):
        remedy = "no line has the name of an event; declare sentences with --rules (`dscheck events` lists templates)"
    else:
        remedy = "name the key of the events with --field event=KEY"
    return f"{remedy}\n{recognition.survey.listed_keys}"


def _as_node(key: str) -> str:
    return "each node has its own logger" if key == LOGGER else f"`{key}` names the node"


def _without_node(reading: Reading) -> TraceReport:
    """Refuse an input in which an event has no node, and suggest the key that most resembles one."""
    recognition = reading.recognition
    place = recognition.survey.records[recognition.without_node[0]].place
    error = Unreadable(place.file, place.line, "no key names the node of this event", recognition.survey.listed_keys)
    if (key := recognition.likely_node_key()) is None:
        return _refusal(replace(error, help=f"log it with every event, as `node`\n{error.help}"))
    suggestion = Suggestion(_as_node(key), fields={"node": key})
    return _refusal(with_remedy(error, suggestion, reading.files, reading.options))


def _without_topics(reading: Reading) -> TraceReport:
    """Apply the stated fields to a log without recognized events, or else say how to have some recognized."""
    recognition = reading.recognition
    if reading.options.fields and (has_native_fields(recognition) or not (recognition.suggested or recognition.names)):
        return reading.report(_stated_mapping(recognition, reading.options.fields))
    ordinary = reading.ordinary_report
    if has_native_fields(recognition):
        return _with_native_fields(reading, ordinary)
    if ordinary.outcome is not TraceOutcome.UNKNOWN:
        return ordinary
    if (step := _first_step(recognition)) is None:
        return _with_words_in_errors(ordinary, recognition)
    if (suggestion := _workable(step, reading)) is None:
        return ordinary
    names = listed(map(shortened, recognition.unread_names), MAX_LISTED)
    problem = f"These events may have several meanings: {names}." if names else "No key is known to name the events."
    doubt = Doubt(Cause.AMBIGUOUS, problem, "")
    files = reading.files
    name = f"{files[0]} and {len(files) - 1} more" if len(files) > 1 else files[0]
    counts = len(recognition.survey.records), len(set(recognition.nodes.names.values()))
    result = TraceResult(
        files[0], name, recognition.container, "", *counts, (unknown(INPUT, FindingKind.UNCLEAR_READING, doubt),)
    )
    return TraceReport(version(), (with_suggestion(result, suggestion, files, reading.options),))


def _with_native_fields(reading: Reading, ordinary: TraceReport) -> TraceReport:
    """Supply the node, or the container, if that is all that the ordinary readers lack."""
    recognition = reading.recognition
    if ordinary.traces or not ordinary.errors:
        return _unless_id_is_unread(reading, ordinary)
    is_nested = recognition.container == "json" and ordinary.errors[0].line == 0 and len(recognition.nodes.columns) == 1
    if recognition.has_own_node_key or is_nested:  # `{"process": "P1", "lock": "L", "hold": true}`
        report = reading.report(_stated_mapping(recognition, {"node": recognition.nodes.columns[0].source}))
        reason = "; ".join(recognition.nodes.phrases)
        return replace(report, traces=tuple(replace(result, reading=reason) for result in report.traces))
    if recognition.nodes.columns or (key := recognition.likely_node_key()) is None:
        return ordinary
    suggestion = Suggestion(_as_node(key), fields={"node": key})
    return _refusal(with_remedy(ordinary.errors[0], suggestion, reading.files, reading.options))


def _unless_id_is_unread(reading: Reading, ordinary: TraceReport) -> TraceReport:
    """Doubt an acceptance of receives without a known send, if an unread key may identify their messages."""
    recognition = reading.recognition
    is_unmatched = any(has_unmatched_receives(finding) for result in ordinary.traces for finding in result.findings)
    if not is_unmatched or recognition.topic(CLOCKS) is None or recognition.without_node:
        return ordinary
    plain = _weighed_report(reading)
    is_doubted = any(one.kind == FindingKind.UNREAD_ID for result in plain.traces for one in result.findings)
    return combined(ordinary, plain, recognition) if is_doubted else ordinary


def _with_words_in_errors(ordinary: TraceReport, recognition: Recognition) -> TraceReport:
    """Say how to give the events a meaning, if an input has names of events and nothing else is wrong with it."""
    if ordinary.traces or any(error.line for error in ordinary.errors):
        return ordinary
    column = recognition.names
    is_text = column is None or column.source.startswith("@") or rank_of_key(column.key, "text") is not None
    if names := [name for name in recognition.unread_names if name.count(" ") < 2 and not is_text]:
        remedy = f"say what they mean with --word EVENT=MEANING, which is one of {', '.join(Meaning)}"
        remedy += f"\nthe events are {listed(names, MAX_LISTED)}"
    elif recognition.container == "json" and recognition.survey.keys:
        remedy = "name the key of the events with --field event=KEY"
    else:
        return ordinary
    problem = "no event was recognized by its name"
    return _refusal(Unreadable(ordinary.errors[0].file, 0, problem, f"{remedy}\n{recognition.survey.listed_keys}"))


def _stated_mapping(recognition: Recognition, fields: Mapping[str, str]) -> str:
    """Return a mapping that changes only some fields. One with `node` and another field must name all the others."""
    rules = dict(fields)
    if "node" in fields and not fields.keys() <= {"node", "ts"}:
        rules = {key: key for key in recognition.survey.keys if key in FIELDS} | rules
        if recognition.time is not None:
            rules.setdefault("ts", recognition.time.source)
    lines = [f"{field} = {source}" for field, source in rules.items() if field in FIELDS or field not in KEYS]
    return "\n".join([f"format = {recognition.container}", *lines])


def _first_step(recognition: Recognition) -> Suggestion | None:
    """Suggest the check for which weak names would count, or else meanings for the likeliest names."""
    for topic in recognition.suggested:
        names = {name: reading.meaning for name, reading in topic.events.names.items()} if topic.events else {}
        clauses = [f"`{name}` {_VERBS[meaning]}" for name, meaning in names.items() if meaning in _VERBS]
        clauses += [f"`{column.source}` is a Lamport clock" for column in topic.sources.get("lc", ())]
        return Suggestion(" and ".join(clauses) or "only one row at a time may hold", checks=(topic.check,))
    if (key := recognition.likely_event_key()) is not None:
        return Suggestion(f"`{key}` names the events", fields={"event": key})
    words = likely_meanings(recognition.unread_names)
    assumes = " and ".join(f"`{name}` {_VERBS[meaning]}" for name, meaning in words.items())
    return Suggestion(assumes, words=words) if words else None


def _workable(suggestion: Suggestion, reading: Reading) -> Suggestion | None:
    """Complete a suggestion that lacks a node or would miss some sentences, or return None if that is impossible."""
    following = reading.under(suggestion).recognition
    key = following.likely_node_key() if following.without_node else None
    if following.without_node and key is None:
        return None
    assumes = f"{suggestion.assumes}, and {_as_node(key)}" if key else suggestion.assumes
    if any(map(sentences.has_value, suggestion.words)):
        nodes = [key] if key else [column.source for column in following.nodes.columns]
        lines = sentences.declarations(suggestion.words, nodes)
        can_use_rules = lines and not (reading.options.fields or reading.options.words)
        return Suggestion(assumes, declarations=tuple(lines)) if can_use_rules else None
    return replace(suggestion, assumes=assumes, fields={**suggestion.fields, "node": key}) if key else suggestion


def _weighed_report(reading: Reading) -> TraceReport:
    report = reading.report()
    by_lines = None
    if reading.recognition.has_two_orders and reading.options.reading.order is None and not report.errors:
        by_lines = reading.report(reading.recognition.without_times().mapping)
    results = []
    for position, result in enumerate(report.traces):
        others = (
            by_lines.traces[position].findings
            if by_lines is not None and len(by_lines.traces) == len(report.traces)
            else ()
        )
        results.append(_weighed_result(result, reading, {finding.check: finding for finding in others}))
    return replace(report, traces=tuple(results))


def _weighed_result(result: TraceResult, reading: Reading, by_lines: Mapping[str, TraceFinding]) -> TraceResult:
    """Apply the doubts to each finding of a run, and end an unknown result with a command."""
    recognition = reading.recognition
    findings = []
    suggestions: list[Suggestion] = []
    for found in result.findings:
        finding, suggestion = _in_both_orders(found, by_lines.get(found.check), recognition)
        if suggestion is None:
            finding, suggestion = weighed(finding, reading)
        is_by_order = finding.check == LOCKS or (finding.check == LEADERS and not finding.counts.get("terms"))
        if is_by_order and recognition.is_ordered_by_lines and reading.options.reading.order is None:
            finding = _assuming_order_of_lines(finding)
        if finding.cause is Cause.ORDER and suggestion is None and len(reading.files) == 1:
            suggestion = _IN_ORDER
        findings.append(finding)
        suggestions += filter(None, [suggestion])
    result = _without_idle_clocks(_with_reading(replace(result, findings=tuple(findings)), recognition))
    if result.outcome is TraceOutcome.UNKNOWN and not suggestions and (step := _first_step(recognition)):
        suggestions += filter(None, [_workable(step, reading)])
    if result.outcome is TraceOutcome.UNKNOWN and suggestions:
        return with_suggestion(result, suggestions[0], reading.files, reading.options)
    return result


def _in_both_orders(
    by_ticks: TraceFinding, by_lines: TraceFinding | None, recognition: Recognition
) -> tuple[TraceFinding, Suggestion | None]:
    """Make a finding unknown if small integers, which may be Lamport clocks, and the lines give different verdicts."""
    if by_lines is None or recognition.time is None or by_ticks.check == CLOCKS or by_ticks.outcome is by_lines.outcome:
        return by_ticks, None
    key = recognition.time.source
    problem = f"By `{key}` the result is {by_ticks.outcome}, but by the order of the lines it is {by_lines.outcome}."
    doubt = Doubt(Cause.ORDER, problem, f"If `{key}` is a time, pass --field ts={key}.")
    rejection = next((one for one in (by_lines, by_ticks) if one.outcome is TraceOutcome.REJECTED), None)
    finding = (
        unconfirmed(rejection, FindingKind.UNCLEAR_READING, doubt)
        if rejection
        else unknown(by_ticks.check, FindingKind.UNCLEAR_READING, doubt)
    )
    by_order = Suggestion(f"`{key}` is a logical clock, and the lines are in real-time order", fields={"ts": "null"})
    return replace(finding, excerpt=()), by_order


def _assuming_order_of_lines(finding: TraceFinding) -> TraceFinding:
    return assuming(finding, _BY_LINES) if finding.outcome is TraceOutcome.ACCEPTED else finding


def _with_reading(result: TraceResult, recognition: Recognition) -> TraceResult:
    """Say what was read, in place of the notes on the rules of a mapping that the user has not written."""

    def kept(notes: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(note for note in notes if not is_about_a_rule(note))

    result = replace(result, notes=kept(result.notes), assumed=kept(result.assumed), advice="")
    return replace(result, reading=recognition.reading, is_recognized=True)


def _without_idle_clocks(result: TraceResult) -> TraceResult:
    """Skip causality with a note if nothing could be compared, unless it was asked for or is the only check."""
    idle = next((finding for finding in result.findings if finding.kind == FindingKind.NO_MESSAGE_COMPARED), None)
    if idle is None or idle.check in result.asked or len(result.answered) == 1:
        return result
    skipped = TraceFinding(idle.check, TraceOutcome.NOT_ASKED, "no receive could be compared with a send")
    findings = tuple(skipped if finding is idle else finding for finding in result.findings)
    return replace(result, findings=findings, notes=(*result.notes, f"Causality is not checked. {idle.reason}"))
