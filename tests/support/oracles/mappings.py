"""A reference interpreter of docs/reference/mapping-files.md, which shares no code with dscheck.

It reads records as JSON values. All that it knows of a format is a `Writing`: how that format types its values.
"""

import json
import re
from collections import Counter
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

NAMES = ("node", "peer", "msg", "op", "lock", "f", "action", "role")
FREE = ("key", "value", "vars", "vars_before", "args", "other", "header")
KINDS = ("internal", "send", "recv")
SETTINGS = ("sort", "carry", "messages", "header.nodes")
NATIVE = ("node", "term", "action")  # the keys that have a default meaning
FILE = "log"


class Invalid(Exception):
    """The manual gives the log no meaning under this mapping."""


class Writing(NamedTuple):
    """How a format writes values.

    Attributes:
        untyped: the keys whose values are written as text.
        null_is_text: such a key cannot be null, and has the text `null` instead.
    """

    untyped: tuple[str, ...] = ()
    null_is_text: bool = False


class Value(NamedTuple):
    """A value, whether it is a text without a type, and whether it is or includes the text `null`."""

    data: Any
    is_text: bool = False
    has_null: bool = False


class Rule(NamedTuple):
    kind: str | None
    name: str
    source: str
    translations: list[tuple[str, str]]


def text_of(data: Any) -> str:
    return data if isinstance(data, str) else json.dumps(data, sort_keys=True, separators=(",", ":"))


def json_or_string(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return text


class Mapping:
    """A mapping file for one way of writing records."""

    def __init__(self, text: str, writing: Writing) -> None:
        self.writing = writing
        self.rules: list[Rule] = []
        self.settings: dict[str, str] = {}
        for line in filter(None, text.splitlines()):
            if line.startswith(" "):
                pattern, value = line.strip().split(" -> ")
                self.rules[-1].translations.append((pattern, value))
                continue
            name, source = line.split(" = ")
            kind, _, rest = name.partition(".")
            if name in SETTINGS:
                self.settings[name] = source
            else:
                self.rules.append(Rule(kind, rest, source, []) if kind in KINDS else Rule(None, name, source, []))

    def _path(self, path: str, record: dict[str, Any]) -> Value | None:
        if path == "@file":
            return Value(FILE) if record else None
        first, *rest = [key.strip('"') for key in re.findall(r'"[^"]*"|[^.]+', path)]
        if first not in record:
            return None
        data = record[first]
        if not rest and first in self.writing.untyped and (data is not None or self.writing.null_is_text):
            return Value(text_of(data), True, data is None)
        for key in rest:
            data = json_or_string(data) if isinstance(data, str) else data
            data = {str(at): part for at, part in enumerate(data)} if isinstance(data, list) else data
            if isinstance(data, dict) and key in data:
                data = data[key]
            elif data is not None:
                return None
        if data is None and record[first] is None and self.writing.null_is_text and first in self.writing.untyped:
            return None  # The text `null` has no members.
        return Value(data)

    def _term(self, term: str, record: dict[str, Any], node: str | None) -> Value | None:
        if (function := re.fullmatch(r"(\w+)\((.*)\)", term)) is None:
            return Value(json.loads(term)) if json_or_string(term) != term else self._path(term, record)
        argument = self._path(function[2], record)
        if argument is None or argument.data is None or argument.has_null:
            return argument and Value(None)
        if function[1] == "date":
            return Value(int(datetime.fromisoformat(argument.data).timestamp()) * 10**9)
        if function[1] == "seconds":
            return Value(int(Decimal(str(argument.data)) * 10**9))
        clock = json_or_string(argument.data) if isinstance(argument.data, str) else argument.data
        if isinstance(clock, list):
            clock = dict(zip(self.settings.get("header.nodes", "").split(", "), clock, strict=False))
            clock = clock if "header.nodes" in self.settings else {}
        return Value(clock[node]) if node in clock else None

    def _source(self, source: str, record: dict[str, Any], node: str | None) -> Value | None:
        parts = [self._term(term, record, node) for term in source.split(" + ")]
        if len(parts) == 1:
            return parts[0]
        if any(part is None or part.data is None for part in parts):
            logged = [part for part, term in zip(parts, source.split(" + "), strict=True) if part and term[0] != '"']
            return Value(None) if logged and all(part.data is None or part.has_null for part in logged) else None
        text = "".join(text_of(part.data) for part in parts)
        return Value(text, any(part.is_text for part in parts), any(part.has_null for part in parts))

    def _translated(self, rule: Rule, value: Value) -> Value | None:
        text = text_of(value.data)
        for pattern, written in rule.translations:
            if pattern.startswith("/"):
                match = re.search(pattern[1:-1], text)
            else:
                match = re.fullmatch(re.escape(pattern).replace(r"\*", ".*"), text)
            if match and written == "=":
                return value
            if match:
                result = match.expand(written)
                result = str(int(result[4:-1], 16)) if written.startswith("hex(") else result
                data = json_or_string(result)
                return Value(result if rule.name in NAMES and isinstance(data, int | float) else data)
        return None

    def value(self, rule: Rule, record: dict[str, Any], node: str | None, *, is_first: bool = True) -> Value | None:
        """Return what a rule gives a record, or None. `is_first` says that no earlier rule has given a value."""
        logged = self._source(rule.source, record, node)
        if logged is None:
            return None
        is_joined = " + " in rule.source
        value = self._translated(rule, logged) if rule.translations else logged
        if logged.data is None or (logged.has_null and not is_joined):
            if value is logged:  # The text `null` is a value of operations and variables, but replaces none.
                return Value(None) if logged.has_null and is_first and rule.name.split(".")[0] in FREE else None
            if all(pattern != "null" for pattern, _ in rule.translations):
                return None
        elif logged.has_null and not rule.translations and not is_first:
            return None
        return None if value is None or value.data is None else value

    def field(self, name: str, record: dict[str, Any], node: str | None, kind: str = "internal") -> Value | None:
        """Return the value of the last rule for a field that has one."""
        last = None
        for rule in self.rules:
            if rule.name == name and rule.kind in (None, kind):
                last = self.value(rule, record, node, is_first=last is None) or last
        return last

    def keeps(self, record: dict[str, Any], node: str | None) -> bool:
        decision = None
        for rule in self.rules:
            if rule.name == "keep" and (value := self.value(rule, record, node)):
                data = json_or_string(value.data) if value.is_text else value.data
                decision = text_of(data) != "false" and not (rule.translations and data == 0)
        return bool(decision) or all(rule.name != "keep" for rule in self.rules)

    def fields(self, record: dict[str, Any], node: str | None) -> dict[str, Any]:
        """Return the fields that the rules give a record, with entries under names such as `vars.x`."""
        kind = self.field("kind", record, node)
        ruled = {rule.name for rule in self.rules if rule.kind is None}
        fields = {name: record[name] for name in NATIVE if name in record and not {name, "node"} & ruled}
        for name in {rule.name for rule in self.rules} - {"keep"}:
            value = self.field(name, record, node, kind.data if kind else "internal")
            if value and name == "msg" and "messages" in self.settings and kind:
                fields[name] = text_of(value.data)  # A whole message may stand for its id.
            elif value and not name.startswith("header."):
                fields[name] = _typed(name, value)
        return fields

    def run(self, records: list[dict[str, Any]]) -> tuple[list[dict[str, Any]], Any]:
        """Return the events of a log, and the value of `header.init.x`.

        Raises:
            Invalid: reading the log must be an error.
        """
        events, skipped = [], []
        for record in records:
            node = value.data if (value := self.field("node", record, None)) else record.get("node")
            if self.keeps(record, node):
                events.append(self.fields(record, node))
            else:
                skipped.append(record)
        if "carry" in self.settings:
            last = next((event["node"] for event in events if "node" in event), FILE)
            for event in events:
                last = event.setdefault("node", last)
        if not events or ("sort" in self.settings and any("ts" not in event for event in events)):
            raise Invalid
        if "sort" in self.settings:
            events.sort(key=lambda event: event["ts"])
        counts = Counter()
        for event in events:
            if "messages" in self.settings and "msg" in event and event.get("kind") in ("send", "recv"):
                counts[event["kind"], event["msg"]] += 1
                event["msg"] += f"#{counts[event['kind'], event['msg']]}"
        initial = self.field("header.init.x", skipped[0] if skipped else {}, None)
        return events, initial and _typed("value", initial)


def _typed(name: str, value: Value) -> Any:
    """Convert a value to the type of a field. Groups and the entries of `other` are compared by their texts."""
    field, data = name.split(".")[0], value.data
    if field in ("group", "other"):
        return None if data is None else text_of(data)
    if field in FREE:
        return json_or_string(data) if value.is_text else data
    if field in NAMES:
        if isinstance(data, str) or (type(data) is int and field not in ("f", "action", "role")):
            return str(data)
        raise Invalid
    if field == "kind":
        return data
    if isinstance(data, str):
        data = int(data) if field == "term" and data.isdigit() else json_or_string(data)
    if type(data) is not (bool if field == "hold" else int) or not 0 <= data < 2**63:
        raise Invalid
    return data
