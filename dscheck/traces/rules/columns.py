"""A trace as columns for rules, and trees that summarise those columns over blocks of events.

Events are identified by their position in a linear extension of the known order.
"""

import json
import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from decimal import Decimal
from functools import cache, cached_property
from typing import Any, NamedTuple

from dscheck.language.rules.lowering import UNITS
from dscheck.language.rules.terms import ALL_EVENTS, TIMESTAMP, Field, Term, Value
from dscheck.traces.causality.columns import columns_of
from dscheck.traces.causality.happens_before import HappensBefore, NoOrder
from dscheck.traces.causality.known_order import KnownOrder, known_order
from dscheck.traces.causality.time_intervals import recorded_intervals, truncations
from dscheck.traces.durations import NANOSECONDS
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import packed
from dscheck.traces.events.recorded_values import plain
from dscheck.traces.formats.fields import FIELDS

Column = Any  # a numpy array of integers, floats or Booleans
FANOUT = 4
MISSING = 0  # the code of `none`, and of a field that an event lacks

_NUMBER = re.compile(r"[-+]?\d{1,400}(?:\.(\d{1,400}))?(?:[eE]([-+]\d{1,2}))?", re.ASCII)
_RESPELLED = re.compile(r"(-?(?:0|[1-9]\d*)\.\d*0)|(0x[\da-fA-F]{1,400})|True|False", re.ASCII)
_DOTTED_ID = re.compile(r"\d+\.[1-9]\d*", re.ASCII)
_DURATION = re.compile(r"(\d+(?:\.\d+)?) ?(ns|[uµμ]s|ms|s|min|m|h|d)")
_UNITS = UNITS | {"µs": UNITS["us"], "μs": UNITS["us"], "m": UNITS["min"]}
_MAX_DECIMALS = 30


def as_text(value: Any) -> str | None:
    """Return a value as a log would spell it."""
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, float | Decimal):
        return f"{Decimal(str(value)):f}"
    return json.dumps(plain(value), default=str, ensure_ascii=False, sort_keys=isinstance(value, dict))


class Values(dict[str | None, int]):
    """Numbers the values of fields. `17`, `"17"`, `17.0` and `0x11` are one value, but `"017"` is another.

    Args:
        ids: texts such as the version `1.10`, which keep their trailing zeros.
    """

    def __init__(self, ids: Collection[str] = ()) -> None:
        super().__init__({None: MISSING})
        self._ids = ids
        self.texts: list[str] = ["none"]

    def __missing__(self, text: str) -> int:
        if (other := _RESPELLED.fullmatch(text)) and text not in self._ids:
            usual = text.rstrip("0").removesuffix(".") if other[1] else str(int(text, 16)) if other[2] else text.lower()
            code = self[usual]
        else:
            code = len(self.texts)
            self.texts.append(text)
        self[text] = code
        return code


def _dotted_ids(texts: Collection[str]) -> set[str]:
    """Return the texts of a field that differ only in trailing zeros. One format never prints a number both ways."""
    spellings = Counter(text.rstrip("0") for text in texts)
    return {text for text in texts if spellings[text.rstrip("0")] > 1}


def misordered_versions(texts: Collection[str]) -> tuple[str, str] | None:
    """Return two texts such as `1.9` and `1.10`, which no one format of numbers prints and whose order is in doubt."""
    greatest = {(text.partition(".")[0], len(text)): text for text in sorted(texts)}
    for padded in sorted(text for text in texts if text.endswith("0")):
        for length in range(len(padded)):
            if (shorter := greatest.get((padded.partition(".")[0], length), "")) > padded:
                return shorter, padded
    return None


def _number(text: str) -> tuple[float, int]:
    """Return the number that a text spells, or NaN, and its decimal places."""
    if (number := _NUMBER.fullmatch(text)) is None:
        return np.nan, 0
    return float(text), min(len(number[1] or "") - min(int(number[2] or 0), 0), _MAX_DECIMALS)


def _duration(text: str) -> tuple[float, int]:
    """Return the nanoseconds in a text such as `120ms` or `1m30s`, or NaN."""
    if text != "0" and (not text or _DURATION.sub("", text)):
        return np.nan, 0
    return float(round(sum(Decimal(number) * _UNITS[unit] for number, unit in _DURATION.findall(text)))), 0


class Log:
    """The columns of a trace, each computed on first use.

    Args:
        has_templates: events are the lines that match a template. Others are in the trace only to order them.
        ends: the timestamps, in nanoseconds, of lines that are not in the trace.
        terms: those of the rules. Their strings and fields show which dotted values are ids.

    Attributes:
        no_order: why only the events of each node are ordered, or an empty string.
        dotted: for each event and field, the texts that may be decimals or versions.
        dotted_ids: the values that one field spells with and without trailing zeros.
    """

    def __init__(self, trace: Trace, *, has_templates: bool, ends: Sequence[int], terms: Sequence[Term]) -> None:
        self.trace = trace
        self.size = len(trace.events)
        self.values = Values()
        self._events = packed(trace.events)
        self._has_templates = has_templates
        self._ends = ends
        order = known_order(trace) if self.size else NoOrder("")
        self.no_order = order.reason if isinstance(order, NoOrder) else ""
        if isinstance(order, NoOrder):
            order = KnownOrder(HappensBefore(columns_of(trace), None, "program order"))
        self.order = order
        self.index = order.linear_extension if self.size else np.zeros(0, np.int64)
        self._rows = order.columns.row[self.index]
        self._attribute = cache(self._events.column)
        self.members, self.codes, self.numbers = cache(self._members), cache(self._codes), cache(self._numbers)
        self._order_column = cache(self._compute_order_column)
        self.dotted: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
        self.dotted_ids: set[str] = set()
        for field in (term for term in terms if isinstance(term, Field)):
            self.field_codes(field)
        strings = (term.text or "" for term in terms if isinstance(term, Value) and not term.is_number)
        if ids := self.dotted_ids.union(filter(_DOTTED_ID.fullmatch, strings)):  # They are ids in every field.
            self.values = Values(ids)
            self.codes.cache_clear()

    def event(self, position: int) -> Event:
        """Return the event at a position."""
        return self._events[int(self.index[position])]

    def _members(self, name: str) -> Numbers:
        """Return the positions of the events with a name."""
        if name == ALL_EVENTS:
            chosen = self._events.marks("action") | (not self._has_templates)
        else:
            chosen = self._events.map_rows(lambda row: row.action == name, bool)
            if not self._has_templates and self._events.with_other_fields(["event"]).any():
                chosen |= np.array([other.get("event") == name for other in self._attribute("other")])
        return np.flatnonzero(chosen[self.index])

    def names(self) -> set[str]:
        """Return the actions of the trace, and the values of its `event` fields."""
        names = (*self._attribute("action"), *(other.get("event") for other in self._attribute("other")))
        return {name for name in names if isinstance(name, str)}

    def field_names(self, over: str) -> set[str]:
        """Return the fields that some event with a name has."""
        indices = self.index[self.members(over)].tolist()
        names = {name for name, (attribute, _) in FIELDS.items() if name == "node" or self._has(attribute, indices)}
        for attribute in ("other", "arguments", "variables"):
            for fields in map(self._attribute(attribute).__getitem__, indices):
                names.update(_paths(fields))
        return names - {"args", "vars"}

    def _has(self, attribute: str, indices: list[int]) -> bool:
        return attribute not in ("seq", "kind", "place") and bool(self._events.marks(attribute)[indices].any())

    def _codes(self, over: str, name: str) -> Numbers:
        """Return the code of a field for the events with a name: an own field, an argument, a variable or a native."""
        members = self.members(over)
        codes = np.zeros(self.size, np.int32)
        if name == TIMESTAMP:
            codes[members] = self._events.marks("time")[self.index[members]] * self.values["a timestamp"]
            return codes
        head, _, rest = name.partition(".")
        attributes = ["other", "arguments", "variables", *FIELDS.get(head, ())[:1]]
        for step, attribute in enumerate(attributes):
            if not len(members) or (step < 3 and not self._events.marks(attribute).any()):
                continue
            values = list(map(self._attribute(attribute).__getitem__, self.index[members].tolist()))
            if step == 3:
                values = [_at_path(value, rest) for value in values] if rest else values
            else:
                values = [_at_path(fields, name) for fields in values] if rest else [one.get(name) for one in values]
            dotted = set(filter(_DOTTED_ID.fullmatch, (one for one in values if one.__class__ is str and "." in one)))
            self.dotted[over, name] |= dotted
            self.dotted_ids |= _dotted_ids(dotted)
            codes[members] = [self.values[value if value.__class__ is str else as_text(value)] for value in values]
            members = members[codes[members] == MISSING]
        return codes

    def field_codes(self, field: Field) -> Numbers:
        """Return the codes of a field, by position."""
        return self.codes(field.variable.over, field.name)

    def _numbers(self, over: str, name: str, is_duration: bool) -> tuple[Column, int]:
        """Return a field as floats, NaN where it is no number, and its greatest number of decimal places."""
        codes, texts = self.codes(over, name), self.values.texts
        used = np.flatnonzero(np.bincount(codes))
        table, decimals = np.full(len(texts), np.nan), 0
        chosen = list(map(texts.__getitem__, used[used != MISSING].tolist()))
        if not is_duration and (joined := "".join(chosen)).isascii() and joined.isdecimal() and all(chosen):
            table[used[used != MISSING]] = list(map(float, chosen))
        elif chosen:
            table[used[used != MISSING]], places = zip(*map(_duration if is_duration else _number, chosen), strict=True)
            decimals = max(places)
        table[np.isinf(table)] = np.nan
        return table[codes], decimals

    def column(self, key: tuple[Any, ...]) -> Column:
        """Return a column by position: `("code", field)`, `("number", field)`, or one about order and time."""
        match key:
            case "code", field:
                return self.field_codes(field)
            case "number", field:
                return self.numbers(field.variable.over, field.name, field.is_duration)[0]
            case "gain" | "loss" as sign, field:
                return (np.maximum if sign == "gain" else np.minimum)(self.column(("number", field)), 0)
            case "rank", field, ranks:
                return ranks.by_code[self.field_codes(field)]
        return self._order_column(key[0])

    def _compute_order_column(self, kind: str) -> Column:
        columns, size = self.order.columns, self.size
        match kind:
            case "one":
                return np.ones(size)
            case "position":
                return np.arange(size, dtype=np.int32)
            case "node":
                return columns.node[self._rows].astype(np.int32)
            case "identity":  # A line that matches the templates of several events is one event under each name.
                first = np.arange(size)
                for at in self.twins.tolist():
                    first[at] = first[at - 1]
                return self._positions[first][self.index]
            case "floor":
                return self._floor()
            case "begins" | "ends":  # The interval by which the known order compares events.
                assert self.order.times is not None
                return (self.order.times.earliest if kind == "begins" else self.order.times.latest)[self._rows]
        timed = self._events.marks("time")
        times = self._events.numbers("time")[self.index]
        origin = int(times[timed[self.index]].min()) if timed.any() else 0
        own = np.where(timed[self.index], times - origin, 0).astype(float)
        if kind == "resolution":
            own = np.maximum(truncations(self.trace)[self._rows] - 1, 0).astype(float)
        elif kind in ("earliest", "latest"):
            bound = getattr(recorded_intervals(self.trace, timed), kind)
            bound = bound[self._rows]
            own = np.where(abs(bound) == np.iinfo(np.int64).max, bound.astype(float), (bound - origin).astype(float))
        unit = NANOSECONDS[self.trace.header.unit]
        ends = [float(end - origin * unit) for end in self._ends]
        if kind == "elapsed":
            return own * unit - min([0.0, *ends])
        return max([own.max(initial=0) * unit, *ends]) - own * unit if kind == "remaining" else own * unit

    @cached_property
    def _positions(self) -> Numbers:
        positions = np.empty(self.size, np.int32)
        positions[self.index] = np.arange(self.size)
        return positions

    @cached_property
    def twins(self) -> Numbers:
        """The indices of the events that come from the same line as the event before them."""
        events = self._events
        found = (np.flatnonzero(np.diff(events.lines()) == 0) + 1).tolist() if self._has_templates else []
        return np.array([at for at in found if events[at].place == events[at - 1].place], np.int64)

    @cached_property
    def is_total(self) -> bool:
        """Whether all events are ordered."""
        return bool((self.column(("floor",)) == self.column(("position",))).all())

    def _floor(self) -> Column:
        """Return for each event a position below which all events are known to precede it."""
        order = self.order
        floor: Column = np.arange(self.size)
        spans = order.columns.spans()
        if order.causal.matrix is None and order.times is not None and len(spans) > 1:
            floor = np.searchsorted(np.maximum.accumulate(self.column(("ends",))), self.column(("begins",)))
        else:
            by_row = self._positions[order.columns.index]
            for node, start, end in spans:
                floor = np.minimum(floor, np.append(by_row[start:end], self.size)[order.known_of(node, self._rows)])
        return floor.astype(np.int32)


class Ranks:
    """Numbers some values in their exact numeric order, which floats would blur beyond 15 digits."""

    def __init__(self, log: Log, codes: Numbers) -> None:
        numbers = {code: Decimal(text) for code in codes.tolist() if _NUMBER.fullmatch(text := log.values.texts[code])}
        rank = {number: at for at, number in enumerate(sorted(set(numbers.values())))}
        self.by_code = np.full(len(log.values.texts), np.nan)
        self.by_code[list(numbers)] = list(map(rank.__getitem__, numbers.values()))


def _at_path(value: Any, path: str) -> Any:
    """Return the member `a.b` of an object, which may be nested or have that very key."""
    if not isinstance(value, Mapping):
        return None
    head, dot, rest = path.partition(".")
    return _at_path(value.get(head), rest) if dot and path not in value else value.get(path)


def _paths(fields: Mapping[str, Any]) -> Iterator[str]:
    for key, value in fields.items():
        if value is not None:
            yield str(key)
        if isinstance(value, Mapping):
            yield from (f"{key}.{path}" for path in _paths(value))


class Tree:
    """Events, grouped by the codes of some fields. A block of level k + 1 has up to `FANOUT` blocks of level k.

    The blocks of level 0 are the events, and those of the top level are the groups.

    Attributes:
        keys: for each field, the sorted combinations of a group of the earlier fields with a code.
        children: for each level above 0, where the children of each block begin, and where those of the last end.
    """

    def __init__(self, log: Log, members: Numbers, fields: Sequence[Field] | None = None) -> None:
        """Build the tree. Without `fields`, it has only level 0."""
        self.members = members
        self.keys: list[Numbers] = []
        self.children: list[Numbers] = [members[:0]]
        self._log = log
        self.summary = cache(self._summary)
        if fields is None:
            return
        group = np.zeros(len(members), np.int64)
        for field in fields:
            keys, group = np.unique((group << 32) + log.field_codes(field)[members], return_inverse=True)
            self.keys.append(keys)
        order = np.argsort(group, kind="stable")
        self.members, sizes = members[order], np.bincount(group)
        while sizes.max(initial=0) > 1:
            total, firsts, sizes = sizes.sum(), sizes.cumsum() - sizes, -(-sizes // FANOUT)
            self.children.append(np.append(ranges(firsts, sizes, FANOUT), total))

    def _summary(self, operation: Any, level: int, key: tuple[Any, ...]) -> Column:
        """Reduce a column over each block of a level with a numpy operation."""
        if not level:
            return self._log.column(key)[self.members]
        below = self.summary(operation if level > 1 else None, level - 1, key)
        return operation.reduceat(below, self.children[level][:-1])


def ranges(firsts: Numbers, sizes: Numbers, step: int = 1) -> Numbers:
    """Concatenate arithmetic sequences, given by their first elements and their lengths."""
    joined: Numbers = np.repeat(firsts - step * (sizes.cumsum() - sizes), sizes) + step * np.arange(sizes.sum())
    return joined


class Blocks(NamedTuple):
    """What a variable is bound to in each row of an evaluation: a block of a tree. All are of one level."""

    tree: Tree
    level: int
    blocks: Numbers

    def least(self, *key: Any) -> Column:
        """Return the least value of a column in each block."""
        return self.tree.summary(np.minimum if self.level else None, self.level, key).take(self.blocks)

    def greatest(self, *key: Any) -> Column:
        """Return the greatest value of a column in each block."""
        return self.tree.summary(np.maximum if self.level else None, self.level, key).take(self.blocks)

    def total(self, *key: Any) -> Column:
        """Return the sum of a column over each block."""
        return self.tree.summary(np.add if self.level else None, self.level, key).take(self.blocks)

    def span(self, *key: Any) -> tuple[Column, Column]:
        """Return `least` and `greatest`."""
        least = self.least(*key)
        return least, self.greatest(*key) if self.level else least

    def at(self, rows: Numbers) -> "Blocks":
        """Return the blocks of some rows."""
        return Blocks(self.tree, self.level, self.blocks.take(rows))
