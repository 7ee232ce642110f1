"""Lists the declarations by which the readers apply a recognition. Printed, they are a mapping file.

One list serves a log that has both named events and dscheck's own fields. It then begins with `unmapped = detect`, and
leaves those fields, and the doubts about lines that resemble them, to the ordinary reading.
"""

from collections.abc import Iterator

from dscheck.traces.events.event import CRASH, FOLLOWED
from dscheck.traces.events.packed_events import LOGGED_KEYS
from dscheck.traces.events.stated_meanings import OTHER_CAPTURES
from dscheck.traces.logs.meaning.vocabulary import STATED_NAMES, Meaning, plain_name, rank_of_key, unit_of_key
from dscheck.traces.logs.plain.leaders import rules_of_reports
from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.stated_topics import rules_of_recoveries
from dscheck.traces.logs.plain.survey import Column, Survey
from dscheck.traces.logs.plain.topic import CLOCKS, DROP_OTHERS, LEADERS, LOCKS, Declaration, translated
from dscheck.traces.logs.syntax.fields import FIELDS, KINDS

_SUBJECTS = {LOCKS: "locks", LEADERS: "leaders", CLOCKS: "clocks"}
DETECTS = Declaration("unmapped", "detect")


def mapping_text(recognition: Recognition) -> str:
    """Return the mapping file of a recognition."""
    return "".join(f"{one}\n" for one in declarations_of(recognition))


def declarations_of(recognition: Recognition) -> list[Declaration]:
    """Return the declarations for the named events, and for the own fields that the user has stated."""
    found = [Declaration("format", recognition.container)]
    has_names = bool(recognition.new_topics)
    if recognition.own_columns or not has_names:
        found.append(DETECTS)
    own = FIELDS if has_names else (*FIELDS, *OTHER_CAPTURES)  # A topic has its own rules for a capture.
    stated = {field: source for field, source in recognition.survey.stated.fields.items() if field in own}
    if has_names:
        found += _of_records(recognition)
        found += _of_events(recognition)
    elif key := recognition.unknown_node_key:
        stated["node"] = key
    if not has_names and (leader := recognition.survey.stated.fields.get("leader")):
        stated[f"other.{FOLLOWED}"] = '""' if leader == "null" else leader  # Only a value replaces the logged one.
    if DETECTS in found:
        declared = {one.target.removeprefix("send.") for one in found}
        found += (Declaration(field, source) for field, source in stated.items() if field not in declared)
    return found


def _of_records(recognition: Recognition) -> Iterator[Declaration]:
    """Yield what holds for all records: their order, and the keys of their text, node and time."""
    yield Declaration("header.loose", "true")
    if own := _own_subjects(recognition):
        yield Declaration("header.own", ", ".join(own))
    if recognition.is_ordered_by_lines:
        yield Declaration("header.order", "total")
    of_events = (recognition.survey.records[row] for topic in recognition.new_topics for row in topic.rows)
    for key in sorted({one.message_key for one in of_events} - {""}):
        yield Declaration("text", key)
    yield from recognition.nodes.rules
    if (time := recognition.time) is not None:
        yield from (Declaration("ts", source) for source in reversed(time.sources))  # The last rule wins.
        if not time.further_sources and (unit := unit_of_key(time.key)):  # A Unix time shows its unit.
            yield Declaration("time_unit", unit)


def _own_subjects(recognition: Recognition) -> list[str]:
    """Return the subjects whose keys keep the meaning of dscheck's fields, although the log has names too."""
    if not recognition.own_columns:
        return []
    named = {topic.check for topic in recognition.new_topics}
    named -= {check for field, check in (("role", LEADERS), ("vv", CLOCKS)) if field in recognition.own_columns}
    return [subject for check, subject in _SUBJECTS.items() if check not in named]


def _of_events(recognition: Recognition) -> Iterator[Declaration]:
    """Yield which records are events, and what they mean."""
    survey = recognition.survey
    own = recognition.own_columns
    topics = recognition.new_topics if own else recognition.topics
    names = recognition.names
    if names is not None and _are_actions(names):
        yield Declaration("action", names.source, [("/^[A-Za-z].*/", "="), DROP_OTHERS])
    if own:
        yield from _beside_names(recognition)
    else:  # A record without a node is skipped, unless it is an event: the reader then reports it.
        yield from (Declaration("keep", column.source) for column in recognition.nodes.columns)
        for events in filter(None, (topic.events for topic in topics)):
            yield from translated("keep", events.column, dict.fromkeys(events.names, True))
    for topic in topics:
        yield from topic.rules
        if topic.check == LEADERS:
            yield from rules_of_reports(survey, topic, recognition.nodes.columns)
    if (locks := recognition.topic(LOCKS)) and locks.sources.get("success"):  # A failed operation is still an event.
        for field in sorted(own.keys() & {"f", "role"}):
            if own[field].values.keys().isdisjoint(locks.events.rows() if locks.events else ()):
                yield Declaration("keep", own[field].source, [("*", "true")])
    if recognition.topic(CLOCKS):
        for events in recognition.local_events:
            yield from translated("action", events.column, dict.fromkeys(events.names, Meaning.LOCAL.value))
    yield from _passed_keys(survey)
    yield from _of_crashes(recognition)
    yield from rules_of_recoveries(survey)


def _are_actions(names: Column) -> bool:
    """Return whether the names of the events are worth showing, unlike a sentence or the name of a template."""
    is_text = rank_of_key(names.key, "text") is not None or names.source.startswith("@")
    return not is_text and not names.names_at(names.values).issubset(STATED_NAMES.values())


def _beside_names(recognition: Recognition) -> Iterator[Declaration]:
    """Yield the own fields that names give too. A field with a rule is no longer detected."""
    if (locks := recognition.topic(LOCKS)) and locks.sources.get("success"):
        yield Declaration("keep", "true")
    if "action" in recognition.survey.columns:
        yield Declaration("action", "action")
    clocks = recognition.topic(CLOCKS)
    if (kinds := recognition.own_columns.get("kind")) and clocks and not clocks.is_native:
        logged = sorted(kinds.names_at(kinds.values))
        yield from translated("kind", kinds, {kind: kind.lower() for kind in logged if kind.lower() in KINDS})


def _passed_keys(survey: Survey) -> Iterator[Declaration]:
    """Yield fields such as `other.token`, for the logged keys that a check reads by their names."""
    names = {plain_name(name): name for name in LOGGED_KEYS}
    columns = [column for column in survey.logged if plain_name(column.key) in names]
    columns.sort(key=lambda column: "." not in column.source)  # The last wins, and so not a nested key.
    for column in columns:
        # A logger may add a key to its lines: one text, as `version=1.4.2`, or a second value.
        is_constant = len(column.names_at(column.values)) == 1 and isinstance(next(iter(column.values.values())), str)
        if not (is_constant or any(column.source in one.logged.conflicts for one in survey.records)):
            yield Declaration(f"other.{names[plain_name(column.key)]}", column.source)


def _of_crashes(recognition: Recognition) -> Iterator[Declaration]:
    effects: dict[str, object] = {"action": CRASH}
    checks = {topic.check for topic in recognition.new_topics}
    if LOCKS in checks:
        effects["hold"] = False
    if LEADERS in checks:
        effects["role"] = "follower"
    for crashes in recognition.survey.events_of(Meaning.CRASH):
        for field, effect in effects.items():
            yield from translated(field, crashes.column, dict.fromkeys(crashes.names, effect))
