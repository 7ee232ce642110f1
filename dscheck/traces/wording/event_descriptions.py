"""Short descriptions of events and counts, for the messages of trace checks."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from dscheck.base.wording import counted, listed
from dscheck.traces.errors import truncated
from dscheck.traces.events.event import ENTRY, INDEX, Event, is_observation
from dscheck.traces.events.stated_meanings import BY_ACTION, stated_key
from dscheck.traces.finding import Witness

_MAX_LENGTH = 60  # Two values of this length fit on one line of an explanation.
_MAX_ENTRIES = 8


def described(event: Event) -> str:
    """Describe an event, as in `n1 sends m3 to n2` or `n2 acquires L`."""
    if is_observation(event):
        return "an observation of the variables"
    return f"{event.node} {_verb_phrase(event)}"


def placed(event: Event) -> str:
    """Describe an event, followed by its file and line."""
    return f"{described(event)} ({event.place})"


def witness(event: Event, role: str = "") -> Witness:
    """Present an event as part of an explanation."""
    return Witness(event.place, described(event), role, event.node)


def entries(clock: Mapping[str, int]) -> str:
    """Format the first entries of a clock, as in `{a: 3, b: 1}`."""
    shown = [f"{node}: {count}" for node, count in list(clock.items())[:_MAX_ENTRIES]]
    return "{" + ", ".join(shown) + (", …" if len(clock) > _MAX_ENTRIES else "") + "}"


def listed_values(values: Sequence[str], limit: int = 12) -> str:
    """List recorded values, each shortened, and only count those beyond the limit."""
    return listed(map(shortened, values), limit)


def counted_with(number: int, noun: str, one: str, several: str) -> str:
    """Format a count with its noun and verb: `1 message forms`, `2 messages form`."""
    return f"{counted(number, noun)} {one if number == 1 else several}"


def _verb_phrase(event: Event) -> str:
    if event.kind == "send" and event.msg is not None:
        return f"sends {shortened(event.msg)}" + (f" to {event.peer}" if event.peer is not None else "")
    if event.kind == "recv" and event.msg is not None:
        return f"receives {shortened(event.msg)}" + (f" from {event.peer}" if event.peer is not None else "")
    if event.lock is not None and event.holds is not None:
        return f"{'acquires' if event.holds else 'releases'} {shortened(event.lock)}"
    if event.action in BY_ACTION:
        return stated_phrase(event)
    if event.action is not None:
        return f"({shortened(event.action)}), its event {event.seq}"
    if event.kind == "send" and event.other.get("message"):
        return f"sends {shortened(event.other['message'])}" + (f" to {event.peer}" if event.peer else "")
    if event.kind == "recv" and event.other.get("message"):
        return f"receives {shortened(event.other['message'])}" + (f" from {event.peer}" if event.peer else "")
    if event.role is not None:
        return f"is {shortened(event.role)}" + (f" of term {event.term}" if event.term is not None else "")
    if event.function is not None:
        of = f" {shortened(event.key)}" if event.key is not None else ""
        kind = f"{event.kind} " if event.kind != "internal" else ""
        return f"{kind}{event.function}{of}" + (f" {shortened(event.value)}" if event.value is not None else "")
    if event.term is not None:
        return f"is in term {event.term}"
    if ENTRY in event.other:
        return applying(event)
    return f"event {event.seq}" + (f" ({event.kind})" if event.kind != "internal" else "")


def applying(event: Event) -> str:
    """Describe the entry of an event, as in `applies x=1 at index 3`."""
    if event.action in BY_ACTION:
        return stated_phrase(event)
    phrase = f"applies {visible(event.other[ENTRY])}"
    return phrase if event.other.get(INDEX) is None else f"{phrase} at index {shortened(event.other[INDEX])}"


def stated_phrase(event: Event) -> str:
    """Describe an event of a stated meaning, as in `decides ab12 at index 3` or `accepts the token 7`."""
    meaning = BY_ACTION[event.action or ""]
    value, index = (event.other.get(stated_key(name)) for name in (meaning.values[0], "index"))
    if value is None:
        return meaning.verb if index is None else f"{meaning.verb} index {shortened(index)}"
    phrase = f"{meaning.verb} {visible(value)}"
    if (holder := event.other.get(stated_key("holder"))) is not None:
        phrase += f" from {visible(holder)}"
    return phrase if index is None or "index" not in meaning.values else f"{phrase} at index {shortened(index)}"


def natural_order(names: Iterable[str]) -> list[str]:
    """Sort names so that `n2` precedes `n10`."""

    def key(name: str) -> list[Any]:
        parts: list[Any] = re.split(r"([0-9]{1,20})", name)
        parts[1::2] = map(int, parts[1::2])
        return parts

    return sorted(sorted(names), key=key)


def shortened(value: Any) -> str:
    """Format a value on one line, truncated if it is long."""
    return truncated(" ".join(str(value).split()), _MAX_LENGTH)


def visible(value: Any) -> str:
    """Format a value like `shortened`, but an empty one as a pair of quotes."""
    return shortened(value) or '""'
