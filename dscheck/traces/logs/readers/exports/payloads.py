"""Separates what a service wrote from the labels added by a shipper, such as Fluent Bit or Filebeat."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.meaning.custom_fields import field_of_key
from dscheck.traces.logs.meaning.detection.log_fields import (
    LEVEL_KEYS,
    has_nested_fields,
    is_role,
    lift_nested_fields,
    native_record,
    uninterpreted_text,
)
from dscheck.traces.logs.meaning.detection.node_keys import IDENTIFYING_KEYS, LOGGER_KEYS, MACHINE
from dscheck.traces.logs.syntax.origins import AROUND_WRITER
from dscheck.traces.logs.syntax.service_logs.log_lines import LEVEL, LogRecord, leading_time
from dscheck.traces.logs.syntax.signals import SIGNALS, may_hold_event
from dscheck.traces.logs.syntax.writer_labels import Label, flattened, label_of, labels_in, normalized

# The keys that Fluent Bit and Filebeat add: `_OF_SOURCE` describe the writer, and `_OF_LINE` a single line.
_OF_SOURCE = frozenset({
    "source", "tag", "kubernetes", "docker", "container", "container_id", "container_name", "host", "hostname", "agent",
    "cloud",
})  # fmt: skip
_OF_LINE = frozenset(
    {"date", "time", "@timestamp", "@version", "stream", "logtag", "_p", "tags", "ecs", "input", "log"}
)
_METADATA = _OF_SOURCE | _OF_LINE
_LABEL_OBJECTS = ("service", "resource", "orchestrator", "systemd", "k8s", "labels")
_WITHOUT_EVENT = frozenset({"other", "node", "group", "timestamp", "src", "role"})
# These two erase most of the variation in numbers and hexadecimal ids, so that `_has_signal` hits its cache.
_DIGITS_AS_ONES = str.maketrans("23456789", "1" * 8)
_REST_OF_ID = lazy_pattern(r"(?<=[\da-f])[\da-f-]{15,}+\b")
_RECORD_START = lazy_pattern(r'\{\s*"|(?:time|ts|level)=')
_WORD = lazy_pattern(r"[A-Z]?[a-z\d]++|[A-Z]+(?![a-z])")  # splits `traceID` into `trace` and `ID`
# The labels that vary among the lines of one writer. A key is matched as lower-case words, each followed by a space, so
# that `log_time` matches but `runtime` does not.
_WITHIN_WRITER = lazy_pattern(
    r"(?:\w++ )*(?:(?:log)?(?:level|lvl)(?: ?name)?|severity(?: ?text| ?number)?|logger(?: ?name)?) "  # detected_level
    r"|(?:\w++ )*(?:\w*timestamp|time stamp|(?:asc|date|log|event|local)?time) "  # observed_timestamp
    r"|(?:\w++ )*(?:trace|span|request|ephemeral) ?id "  # agent.ephemeral_id
    # `syslog_facility`, unlike `port_offset` or `queue_priority`
    r"|(?:(?:log|syslog|journald?|systemd|message|trace|file|kafka) ?)*(?:priority|facility|transport|offset|flags) "
    r"|(?:(?:log ?io ?)?stream|ts|ts ?ns|log ?tag) "
    # `code_lineno`, unlike `event_processor`
    r"|(?:event|code|scope) (?:(?:name|version|id|type|kind|category|action|outcome|domain|duration|sequence|original"
    r"|created|ingested|file|path|function|namespace|line|column|no|number|stacktrace) ?)*"
)
_OBJECTS_OF_LINE = ("event.", "code.", "scope.")  # in the Elastic Common Schema and in OpenTelemetry


@lru_cache(maxsize=4096)
def may_name_writer(key: str) -> bool:
    """Return whether streams that differ in a label may have different writers."""
    words = "".join(f"{word.lower()} " for word in _WORD.findall(key))
    return not key.startswith(_OBJECTS_OF_LINE) and _WITHIN_WRITER.fullmatch(words) is None


def is_whole_line(text: str) -> bool:
    """Return whether a text begins like the output of a logger, as opposed to a mere message."""
    level = LEVEL.match(text)
    has_level = level is not None and level[0].isupper()  # `ERROR disk full`, unlike `error in the config`
    if has_level or _RECORD_START.match(text):
        return True
    return ":" in (leading_time(text) or "")  # A bare number may be an id.


def holds_event(members: Mapping[str, Any], text: str) -> bool:
    """Return whether the members beside a text may be fields of an event. `role: web` and `kind: Job` are labels."""
    if isinstance(members.get("event"), str):  # structlog's message. In the Elastic Common Schema, it is an object.
        return True
    if any(map(field_of_key, members)):
        record = LogRecord(members)
        lift_nested_fields(record)
        native = native_record(record)
        has_event_field = native.keys() - _WITHOUT_EVENT or is_role(native.get("role"))
        if has_event_field:
            return True
    # Logstash repeats the line as `event.original`.
    copies = [key for key, value in members.items() if isinstance(value, dict) and text in value.values()]
    unread = uninterpreted_text(members, (*copies, "role", "kind"))
    return _has_signal(_REST_OF_ID.sub("", unread).translate(_DIGITS_AS_ONES))


@lru_cache(maxsize=1024)
def _has_signal(text: str) -> bool:
    return may_hold_event(text) or any(signal.search(text) or signal.search(text.lower()) for signal in SIGNALS)


def writer_fields(members: Mapping[str, Any]) -> dict[str, Any]:
    """Return the members beside a line that name its writer or its election, such as `node`, `pid` and `group`."""
    if has_nested_fields(members):  # Filebeat's `fields`
        members = LogRecord(members)
        lift_nested_fields(members)
    return {key: members[key] for key in _writer_keys(tuple(members)) if isinstance(members[key], str | int)}


@lru_cache(maxsize=1024)
def _writer_keys(keys: tuple[str, ...]) -> list[str]:
    has_pod = "kubernetes" in keys or Label.POD in map(label_of, keys)
    names = IDENTIFYING_KEYS - {MACHINE} if has_pod else IDENTIFYING_KEYS
    return [key for key in keys if normalized(key) in names or key in ("group", "pid", *LOGGER_KEYS)]


def shipped_payload(document: Mapping[str, Any]) -> Any:
    """Return the line or the object that a record of Fluent Bit or Filebeat wraps, or else that record.

    `{"log": "ready", "stream": "stdout"}` gives `ready`. A record with `"role": "leader"` beside its text stays whole.
    """
    others = {key: document[key] for key in _further_keys(tuple(document))}
    is_merged = isinstance(others.get("log_processed"), dict)  # by the `Merge_Log_Key` of Fluent Bit
    if is_merged and not any(map(field_of_key, others)):
        return others["log_processed"]
    is_from_file = "message" not in others or "agent" in document or "input" in document
    text = others.pop("message", document.get("log", document))
    if not others:
        return text
    if not isinstance(text, str) or holds_event(others, text):
        return document
    is_unparsed = is_from_file and document.keys().isdisjoint((*LEVEL_KEYS, "msg"))
    return text if is_unparsed or is_whole_line(text) else document


@lru_cache(maxsize=1024)
def _further_keys(keys: tuple[str, ...]) -> list[str]:
    """Return the keys that are not the shipper's metadata, and may thus come from the service."""
    return [key for key in keys if key.partition(".")[0] not in _METADATA or key in LEVEL_KEYS]


def added_scope(document: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `cluster` or `namespace` that a shipper has added to a line of JSON, rather than parsed from it."""
    if not _scope_keys(tuple(document)):
        return {}
    line = str(document.get("log", "")) if "kubernetes" in document else ""
    wraps_json = line.startswith('{"') or "log_processed" in document
    if not wraps_json:
        return {}
    return {key: document[key] for key in _scope_keys(tuple(document)) if f'"{key}"' not in line}


@lru_cache(maxsize=1024)
def _scope_keys(keys: tuple[str, ...]) -> list[str]:
    return [key for key in keys if label_of(key) in AROUND_WRITER]


def without_pairs_of_line(labels: dict[str, Any], line: str) -> dict[str, Any]:
    """Omit a `unit` or `cluster` beside a host if Logstash's `kv` has parsed it from `took=3 unit=ms`."""
    parsed = [key for key in ("unit", "cluster") if key in labels and f"{key}=" in line]
    if not parsed or Label.POD in labels_in(dict(flattened(labels))):
        return labels
    return {key: value for key, value in labels.items() if key not in parsed}


def may_be_parsed(key: str, labels: Mapping[str, str]) -> bool:
    """Return whether a label of a shipper's record may be data from the line, like the `filename` of Python's logs."""
    if key == "filename":
        return "/" not in labels[key] and "\\" not in labels[key]
    if key in ("namespace", "instance_id"):  # Temporal and OpenStack log these for each request.
        present = set(map(label_of, labels))
        return Label.MACHINE in present and Label.POD not in present
    return label_of(key) in (Label.NODE, Label.SERVICE, Label.PROCESS)


@lru_cache(maxsize=1024)
def source_keys(keys: tuple[str, ...], *, wraps_text: bool) -> list[str]:
    """Return the keys of a shipper's record that describe its source.

    Around plain text, any added key may do so. If the shipper has parsed the line, its fields are mixed with the
    labels, and only well-known label keys count.
    """
    if wraps_text:
        return [key for key in keys if key not in (*_OF_LINE, "message") and may_name_writer(key)]
    labels = {Label.REPLICA, Label.POD}
    if Label.POD in map(label_of, keys):
        labels |= {Label.NAMESPACE, Label.CLUSTER}
    objects = (*_OF_SOURCE, *_LABEL_OBJECTS)
    known = (key for key in keys if key.partition(".")[0] in objects or key.startswith("log.file."))
    return [*known, *(key for key in keys if label_of(key) in labels)]
