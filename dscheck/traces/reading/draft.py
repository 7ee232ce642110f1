"""Proposes a mapping file from the structured fields in a sample of a log's records. It never guesses from prose.

The draft takes no part in a verdict until the user passes it back with `--mapping`.
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from dscheck.traces.errors import TraceError, shortened
from dscheck.traces.formats.fields import FIELDS, KIND_SYNONYMS
from dscheck.traces.formats.header_fields import constant
from dscheck.traces.formats.service_logs.log_lines import FILE, TEXT, TIME
from dscheck.traces.formats.timestamps import TimestampError, TimestampParser
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.traces.reading.detection.log_fields import (
    EVENT_FIELDS,
    LEVEL_KEYS,
    TEXT_KEYS,
    is_role,
    is_term,
    message_text,
    normalized,
)
from dscheck.traces.reading.detection.node_keys import LOGGER_KEYS, node_candidates, node_key
from dscheck.traces.reading.mapping.mapping_parser import UNREVIEWED, parse_mapping
from dscheck.traces.reading.signals import ROLE_WORDS

ADVICE = "review this draft mapping file, save it as log.map, and pass --mapping log.map"
NO_DRAFT = "declare events and rules of your own with --rules, or map lines to the built-in checks with --mapping"

_MAX_RECORDS = 1000
_ALWAYS_SAMPLED = 200
_MAX_PER_SHAPE = 20
_MAX_DEPTH = 4
_MAX_TEXT = 400
_MAX_LISTED = 4
RELEVANT_WORDS = lazy_pattern(rf"{ROLE_WORDS}|acquir|releas")
_PLAIN_KEY = lazy_pattern(r"[A-Za-z_@][\w@-]*")
# A path that describes an earlier state or another node.
_NOT_OWN = lazy_pattern(r"(?:(?<![A-Za-z])|(?=[A-Z]))(?i:old|prev|last|from|peer|vote)")
_KNOWN_ROLE = rf"(?i)^(?:{ROLE_WORDS})$"
_TERM_WORDS = ("term", "epoch", "view", "ballot", "generation", "gen", "round")  # the likeliest first
# The whole name of an event, such as `lock_acquired`. A longer text may negate it, or be about something else.
_LOCK_EVENT = lazy_pattern(
    r"(?i)(?:(lock|lease|mutex)[ _.-])?(?:(acquired?|granted|locked)|released?|unlocked)(?:[ _.-](lock|lease|mutex))?"
)
_LOCK_KEYS = ("lock", "lockname", "lockid", "lease", "leasename", "resource", "mutex", "key")
_NODE_KEYS = ("node", "nodeid", "client", "process", "member", "server", "replica", "who", "host")
_TIME_KEYS = ("ts", "timestamp", "time", "asctime", "@timestamp", "t", "at", "when", "$date", TIME)
_OPERATION_KEYS = {
    "f": ("f", "function", "operation", "op", "method", "cmd", "command"),
    "key": ("key", "k"),
    "value": ("value", "val", "v", "arg", "argument", "input"),
    "ok.value": ("result", "output", "ret"),
}


class RecordSample:
    """A bounded sample of the records of a log that favours unusual records over routine ones."""

    def __init__(self) -> None:
        self.records: list[Mapping[str, Any]] = []
        self._shapes: dict[tuple[str, ...], int] = {}

    def add(self, record: Mapping[str, Any]) -> None:
        """Offer a record to the sample."""
        if len(self.records) < _MAX_RECORDS:
            shape = (*record, *RELEVANT_WORDS.findall(message_text(record)[:_MAX_TEXT].lower()))
            count = self._shapes.get(shape, 0)
            if count < _MAX_PER_SHAPE or len(self.records) < _ALWAYS_SAMPLED:
                self._shapes[shape] = count + 1
                self.records.append(record)


def mapping_advice(sample: RecordSample, *, among_others: bool) -> str:
    """Return a sentence of advice, followed by the lines of a draft mapping file if any field looks like an event's."""
    lines = _Draft(sample).lines(among_others=among_others)
    mark = f"{UNREVIEWED}: delete this line after checking the rules"
    return "\n".join([ADVICE, mark, *lines]) if lines else NO_DRAFT


def with_node_from_file(advice: str) -> str:
    """Return a draft in which the node is the name of the file."""
    return re.sub(r"(?m)^node = .*", f"node = {FILE}", advice)


def rule_length(advice: str) -> int:
    """Return the size of a draft without its comments, to choose the most detailed one among several files."""
    return sum(len(line) + 1 for line in advice.split("\n") if not line.startswith("#"))


def _flattened(record: Mapping[str, Any], prefix: str = "", depth: int = 1) -> Iterator[tuple[str, Any]]:
    """Yield the values of a record with their paths in the syntax of mapping files."""
    for key, value in record.items():
        path = prefix + (key if _PLAIN_KEY.fullmatch(key) else json.dumps(key))
        if type(value) is dict and depth < _MAX_DEPTH and (key not in FIELDS or key in ("node", "msg")):
            yield from _flattened(value, f"{path}.", depth + 1)
        elif value is not None and value != "" and key != TEXT and (prefix or _is_path(key)):
            # A single key in quotes would be a constant.
            yield path if prefix else key, value[:_MAX_TEXT] if isinstance(value, str) else value


@lru_cache(maxsize=1024)
def _is_path(key: str) -> bool:
    """Return whether a key, as the source of a rule, yields the value of that key."""
    if _PLAIN_KEY.fullmatch(key):
        return constant(key) is key  # unlike `true`
    value = object()
    try:
        return parse_mapping(f"value = {key}").rules[0].value({key: value}, "") is value
    except TraceError:
        return False


def _own_first(paths: list[str]) -> list[str]:
    return sorted(paths, key=lambda path: bool(_NOT_OWN.search(path)))


def _needed(paths: list[str], records: list[dict[str, Any]]) -> list[str]:
    """Return each path that is the first one in some record. They are reversed, since the last rule wins."""
    firsts = {next((path for path in paths if path in record), None) for record in records}
    return [path for path in reversed(dict.fromkeys(paths)) if path in firsts]


def _is_time(value: Any) -> bool:
    try:
        TimestampParser(".").whole(value)
    except TimestampError:
        return False
    return True


class _Draft:
    """Proposes a rule for each field. Every rule marks the records that it applies to as events."""

    def __init__(self, sample: RecordSample) -> None:
        self._records = [dict(_flattened(record)) for record in sample.records]
        self._values: dict[str, list[Any]] = {}
        for record in self._records:
            for path, value in record.items():
                self._values.setdefault(path, []).append(value)
        self._last_keys = {path: normalized(path.rpartition(".")[2].strip('"')) for path in self._values}
        self._rules: dict[str, list[str]] = {}
        self._used: set[str] = set()
        self._events: list[dict[str, Any]] = []

    def lines(self, *, among_others: bool) -> list[str]:
        """Return the lines of the mapping file, or none if no record looks like an event."""
        self._add_roles()
        self._add_kinds()
        self._add_locks()
        # Beside other events, an `action` or a `seq` is more likely the application's than a step or its number.
        unrelated = {"action", "seq"} if self._rules else set()
        for field in sorted(EVENT_FIELDS - {"role", "term", "kind", "lock", *unrelated, *self._rules}):
            self._add(field, [path for path in self._named(normalized(field)) if path not in self._used])
        if not self._rules:
            return []
        events = list(self._events)
        self._add("node", self._node_paths(events, among_others=among_others))
        self._add("ts", [path for path in self._named(*_TIME_KEYS) if all(_is_time(one.get(path)) for one in events)])
        return [*self._rules.pop("node"), *(line for rule in self._rules.values() for line in rule)]

    def _named(self, *names: str) -> list[str]:
        """Return the paths whose last key is one of `names`, in the order of `names`."""
        return [path for name in names for path, key in self._last_keys.items() if key == name]

    def _holding(self, predicate: Callable[[Any], bool]) -> list[str]:
        return [path for path, values in self._values.items() if any(map(predicate, values))]

    def _add(self, field: str, paths: list[str], *rows: str, events: list[dict[str, Any]] | None = None) -> None:
        """Add a rule for the first of `paths`, if any. It applies to `events`, by default all that have the path."""
        if paths:
            self._rules.setdefault(field, []).extend([f"{field} = {paths[0]}", *(f"  {row}" for row in rows)])
            self._used.add(paths[0])
            self._events += [record for record in self._records if paths[0] in record] if events is None else events

    def _add_roles(self) -> None:
        numbers = self._holding(is_term)
        terms = [path for word in _TERM_WORDS for path in numbers if path.lower().endswith(word)]
        own = [path for path in self._holding(is_role) if not path.startswith("@") and not _NOT_OWN.search(path)]
        paths = sorted(own, key=lambda path: path not in self._named("newrole"))
        for path in _needed(paths, self._records):
            having = [record for record in self._records if path in record]
            roles = {str(one[path]) for one in having if is_role(one[path]) or not one.keys().isdisjoint(terms)}
            events = [record for record in having if str(record[path]) in roles]
            rows = [f"{role} -> =" for role in sorted(roles) if role.isprintable() and not re.match(_KNOWN_ROLE, role)]
            # The application may use the key too, as in `state=paid`, which must not end a leadership.
            is_shared = len(events) < len(having)
            self._add("role", [path], *([f"/{_KNOWN_ROLE}/ -> =", *rows] if is_shared else []), events=events)
        if not self._rules:
            flags = self._named("isleader", "ismaster", "isprimary", "leader")
            flags = [path for path in flags if str(self._values[path][0]).lower() in ("true", "false")]
            self._add("role", flags, "true -> leader", "false -> follower")
        if self._rules:
            # The term may be logged in lines of its own.
            for path in _needed(_own_first(terms), self._events) or _own_first(terms)[:1]:
                self._add("term", [path], events=[])

    def _add_locks(self) -> None:
        start = len(self._events)
        self._add("hold", self._named("hold", "held"))
        for path, values in () if self._rules.keys() & {"hold", "kind"} else self._values.items():
            matches = {value: match for value in set(map(str, values)) if (match := _LOCK_EVENT.fullmatch(value))}
            events = [record for record in self._records if str(record.get(path)) in matches]
            locks = self._in_all(events, self._named(*_LOCK_KEYS))
            is_about_locks = locks or all(match[1] or match[3] for match in matches.values())
            if is_about_locks and len({not match[2] for match in matches.values()}) == 2:
                rows = [f"{name} -> {json.dumps(bool(matches[name][2]))}" for name in sorted(matches)]
                others = {str(one[path]) for one in self._records if locks and {path, locks[0]} <= one.keys()}
                rows += [f"# not read: {shortened(name)}" for name in sorted(others - matches.keys())[:_MAX_LISTED]]
                self._add("hold", [path], *rows, events=events)
                break
        if "hold" in self._rules:
            self._add("lock", self._in_all(self._events[start:], self._named(*_LOCK_KEYS)), events=[])

    @staticmethod
    def _in_all(records: list[dict[str, Any]], paths: list[str]) -> list[str]:
        return [path for path in paths if all(path in record for record in records)]

    def _kind_path(self) -> str | None:
        for path, values in self._values.items():
            kinds = {KIND_SYNONYMS.get(str(value).lower()) for value in values}
            if kinds >= {"invoke", "ok"} or kinds >= {"send", "recv"}:
                return path
        return None

    def _add_kinds(self) -> None:
        path = self._kind_path()
        if path is None:
            return
        kinds = {
            word: KIND_SYNONYMS[word.lower()] for word in map(str, self._values[path]) if word.lower() in KIND_SYNONYMS
        }
        rows = [f"{word} -> {kind}" for word, kind in kinds.items() if word != kind]
        # A kind that is not in the sample must be an error, not an event that is dropped.
        self._add("kind", [path], *([*rows, "* -> ="] if rows else []))
        if "invoke" in kinds.values():
            for field, names in _OPERATION_KEYS.items():
                self._add(field, self._named(*names))
        if "send" in kinds.values():
            self._add("msg", self._named("msgid", "messageid", "mid", "id", "msg"))
            self._add("send.peer", self._named("peer", "to", "dst", "dest"))
            self._add("recv.peer", self._named("peer", "from", "src"))

    def _node_paths(self, events: list[dict[str, Any]], *, among_others: bool) -> list[str]:
        """Return the paths that may name the node, the likeliest first."""
        key = node_key(events, among_others=among_others)
        if key == FILE:
            return [FILE]
        # Among several files, a logger name that is no series of node names is a component, which every node has.
        excluded = {*TEXT_KEYS, *LEVEL_KEYS, *(LOGGER_KEYS if among_others else ())}
        varying = [
            path
            for path in self._values
            if path not in excluded
            and all(isinstance(event.get(path), str) and event[path][0].isalpha() for event in events)
            and len({event[path] for event in events}) > 1
        ]
        named = _own_first([*([key] if key else []), *self._named(*_NODE_KEYS), *node_candidates(events)])
        return [*(path for path in self._in_all(events, [*named, *varying]) if path not in self._used), FILE]
