"""The fields of a trace header, and their validation.

One table serves the native reader, the checks, and the `header.NAME = VALUE` lines of mapping files.
docs/dscheck-trace.schema.json describes the same fields.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from math import inf
from pathlib import Path
from typing import Any

from dscheck.base.wording import listed
from dscheck.traces.events.durations import NANOSECONDS
from dscheck.traces.events.event import ORDERS, Event, Fact, OrderKind, Trace, TraceHeader
from dscheck.traces.events.packed_events import nodes_in

FORMAT_FAMILY = "dscheck-trace/"
# Without these fields of a header, a violation could be missed.
REQUIREMENTS = frozenset({"spec", "model", "order", "delivery", "ticks", "lease", "clock", "delay", "init"})


# The fields that configure the checks, and their types, which are keys of `_VALIDATORS`.
HEADER_FIELDS = {
    "check": "text",
    "set": "values by name",
    "hidden": "texts",
    "sends_only": "truth",
    "ignore": "texts",
    "words": "texts by name",
    "processes": "texts by name",
    "model": "text",
    "delivery": "texts",
    "ticks": "text",
    "lease": "count",
    "crashes": "truth",
    "loose": "truth",
    "plain": "truth",
    "own": "texts",
    "sort": "time",
    "expect": "text",
    "by": "text",
    "line": "number",
}


def header_of(events: Sequence[Event], order: OrderKind) -> TraceHeader:
    """Build the header for a format that has none."""
    return TraceHeader(order, nodes_in(events))


def _is_text(value: Any) -> bool:
    return isinstance(value, str)


# The types of the fields that are attributes of `TraceHeader`.
OF_TRACE = {
    "order": "order",
    "unit": "unit",
    "gaps": "truth",
    "skew": "count",
    "drift_ppm": "rate",
    "delay_min": "count",
    "delay_max": "count",
    "spec": "text",
    "nodes": "names",
    "init": "values",
}
GUESSED = "guessed"  # the field in which `dscheck convert` saves `Trace.is_guessed`
ANY_INITIAL = "any_initial"  # that in which it saves that the keys of a store may start with any value
GUESSED_TYPES = "guessed_types"  # that in which it saves that a history comes from a log or a table
MERGED = "merged"  # that in which it saves `FileOrigins.merges_histories`
RECORDER = "recorder"  # says that `TraceRecorder` wrote the trace, and therefore generated its vector clocks
REPLICATED_LOG = "replicated_log"  # says that the field `entry` is what a replica applies
STATED_ORDER = "is_stated"  # says that an option or a mapping file has set `order`
GUESSED_ORDER = "is_order_guessed"  # says that `order` is only what the lines suggest
KINDS = OF_TRACE | HEADER_FIELDS
_OWN_FORMATS = ("recorded", "driven", "simulation")  # of the traces whose events dscheck has collected itself


def _is_whole(value: Any, least: float = -inf, beyond: float = inf) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and least <= value < beyond


_VALIDATORS: dict[str, tuple[str, Callable[[Any], bool]]] = {
    "order": (f"one of {', '.join(ORDERS)}", lambda value: value in ORDERS),
    "unit": (f"one of {', '.join(NANOSECONDS)}", lambda value: value in tuple(NANOSECONDS)),
    "truth": ("one of true, false", lambda value: isinstance(value, bool)),
    "text": ("a string", _is_text),
    "number": ("an integer", _is_whole),
    "count": ("a non-negative integer", lambda value: _is_whole(value, 0, 1 << 63)),
    "rate": ("less than a million and non-negative", lambda value: _is_whole(value, 0, 1_000_000)),
    "time": ("`time`", lambda value: value == "time"),
    "names": (
        "an array of names",
        lambda value: isinstance(value, list) and all(isinstance(item, str | int) for item in value),
    ),
    "texts": ("an array of strings", lambda value: isinstance(value, list | tuple) and all(map(_is_text, value))),
    "values": ("an object", lambda value: isinstance(value, Mapping)),
    "texts by name": (
        "an object of strings",
        lambda value: isinstance(value, Mapping) and all(map(_is_text, value.values())),
    ),
    "values by name": (
        "an object of numbers, strings and Booleans",
        lambda value: (
            isinstance(value, Mapping) and all(isinstance(item, str | int | float) for item in value.values())
        ),
    ),
}


def header_value(header: TraceHeader, name: str) -> Any:
    """Return the value of a field in `HEADER_FIELDS`, or None if it is absent or invalid."""
    value = header.other.get(name)
    return value if value is not None and _VALIDATORS[HEADER_FIELDS[name]][1](value) else None


def is_exact(trace: Trace) -> bool:
    """Whether a trace is stated to have every acquire, release, message and tick.

    `loose` in the header says so, which a mapping file and `--exact` can set. Without that field, the exact traces are
    those with a native header and those that dscheck has recorded.
    """
    loose = header_value(trace.header, "loose")
    if loose is None:
        return trace.has_header or trace.format in _OWN_FORMATS
    return not loose


def is_plain(header: TraceHeader, subject: str = "") -> bool:
    """Whether the events are those of a recognized mapping, which says `loose`. See `binding.plain_claims`.

    Args:
        subject: `locks`, `leaders` or `clocks`. The header lists under `own` those that are dscheck's own fields.
    """
    if subject in (header_value(header, "own") or ()):
        return False
    plain = header_value(header, "plain")
    return bool(header_value(header, "loose") if plain is None else plain)


def has_other_lines(trace: Trace) -> bool:
    """Whether nobody has said which lines with a clock are events, so that some may be none, or be unread messages."""
    return is_plain(trace.header, "clocks")


def is_program_log(trace: Trace) -> bool:
    """Whether a trace was read from what a program prints, and not from a format for traces."""
    return trace.is_guessed or trace.format == "log" or Fact.DECLARED in trace.edges.facts


def with_exactness(trace: Trace, *, exact: bool) -> Trace:
    """Return a trace whose header states whether it is exact. That does not change whether it is plain."""
    header = header_with_field(trace.header, "loose", not exact)
    if is_plain(header) != is_plain(trace.header):
        header = header_with_field(header, "plain", is_plain(trace.header))
    return replace(trace, header=header)


def as_plain(trace: Trace) -> Trace:
    """Return a trace that is checked like a plain one, which is not exact."""
    return replace(trace, header=header_with_field(header_with_field(trace.header, "loose", True), "plain", True))


def stated_ticks(trace: Trace) -> str | None:
    """Return at which events the logical clocks tick, `every` or `some`, if that is stated."""
    return header_value(trace.header, "ticks") or ("every" if is_exact(trace) else None)


def is_loose(header: TraceHeader) -> bool:
    """Whether a trace need not have every tick of its clocks, nor every message."""
    return bool(header_value(header, "loose")) and is_plain(header, "clocks")


def has_durations(header: TraceHeader) -> bool:
    """Whether a skew, a delay or a lease of the header depends on its unit."""
    return any((header.skew, header.delay_min, header.delay_max, header_value(header, "lease")))


def has_mark(header: TraceHeader, mark: str) -> bool:
    """Whether the writer of a trace has set a field such as `GUESSED`."""
    return bool(header.other.get(mark))


def has_settings(header: TraceHeader) -> bool:
    """Whether the header records the settings of a spec, as that of a generated run does."""
    return "settings" in header.other


def zero_bounds(header: TraceHeader) -> list[str]:
    """Return those of `clock` and `delay` that were written as 0 instead of an object."""
    return [name for name in ("clock", "delay") if header.other.get(name) == 0]


def header_with_field(header: TraceHeader, name: str, value: Any) -> TraceHeader:
    """Return a copy of the header with a field of `HEADER_FIELDS` set."""
    return replace(header, other={**header.other, name: value})


def header_with_order(header: TraceHeader, order: OrderKind) -> TraceHeader:
    """Return a copy of the header that declares the order of its events. `sort` would take that declaration back."""
    return replace(header, order=order, other={name: value for name, value in header.other.items() if name != "sort"})


def omitted_node_notes(declared: tuple[str, ...], nodes: Iterable[str]) -> tuple[str, ...]:
    """Return a note on the nodes of a log that its header omits, if that declares any."""
    omitted = sorted(set(nodes).difference(declared)) if declared else []
    taken = "which is taken for another node" if len(omitted) == 1 else "which are taken for other nodes"
    return (f"The header does not name {listed(omitted, 8)}, {taken}.",) if omitted else ()


def expected(name: str, value: Any) -> str | None:
    """Describe the expected type of a field if `value` is invalid; return None if it is valid or null."""
    words, fits = _VALIDATORS[KINDS[name]]
    return None if value is None or fits(value) else words


def with_specs(header: TraceHeader, named: Callable[[str], str]) -> TraceHeader:
    """Apply `named` to the `spec` and `model` of a header. It must leave names that are not files unchanged."""
    spec = header.spec
    model = header_value(header, "model")
    other = header.other if model is None else {**header.other, "model": named(model)}
    return replace(header, spec=None if spec is None else named(spec), other=other)


def resolve_spec_path(file: str, spec: str) -> str:
    """Resolve the path of a spec relative to a trace file if it exists there, and otherwise leave it unchanged."""
    near = Path(file).parent / spec
    return str(near) if near.is_file() else spec
