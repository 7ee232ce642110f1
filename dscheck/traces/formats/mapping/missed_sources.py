"""Finds the records in which a path or a group has no value although its source appears to be there.

The search does not decode anything, so it also finds what is logged in a form that no reader knows.
"""

import re
from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.mapping.expressions import ABSENT, NULL, MappingLine, as_text, entered, index_of
from dscheck.traces.formats.service_logs.log_fields import Mapped
from dscheck.wording import counted

_SEPARATORS = re.compile(r"[\W_]+")
_NOT_IN_KEYS = bytes(code for code in range(128) if not chr(code).isalnum() and chr(code) not in ":=")
_ESCAPE = re.compile(r"\\[A-Za-z]|\[(?:\\.|[^\]\\])*\]|\{[\d,]*\}")  # also classes and counts, which spell no word
_ANY_TEXT = re.compile(r"(?<!\\)\.[*+]|\[\^")
_LABELLED_GROUP = re.compile(r"(?:((?<![?\w<])[A-Za-z][\w-]*)[^\w()|]*+)?\(\?P<(\w+)>")


def missed_note(subject: str, count: int, first: str) -> str:
    """Return the note on a rule or a group, given the number of such records and a description of the first."""
    return f"{subject} is assumed to have no value in {counted(count, 'record')} with text such as {first}."


class MissedPaths:
    """Examines the paths that have no value in one record.

    Args:
        read: the paths of all rules. What they read is not missed.
    """

    def __init__(self, logged: Mapping[str, Any], read: Container[str]) -> None:
        self._logged = logged
        self._read = read
        self._texts: dict[str, str] = {}  # of the objects at which paths end, without separators
        self._sources: dict[tuple[str, ...], str] = {}  # by path, since many rules may share one

    def account(self, line: MappingLine, place: Place, source: str = "") -> None:
        """Count the record in the line of a rule if it has an unread source, which the caller may know."""
        for names, look_up in () if source else line.paths:
            # The search comes first, since it rarely finds anything and then spares the slower look-up.
            if names not in self._sources:
                self._sources[names] = self._source(names)
            if (source := self._sources[names]) and look_up(self._logged, "") in (ABSENT, NULL):
                break
            source = ""
        if source:
            line.miss_count += 1
            line.first_miss = line.first_miss or f"{shortened(source)} ({place})"

    def _source(self, names: tuple[str, ...]) -> str:
        """Return the value that a path cannot enter, or the text that names the key at which it ends, if any."""
        found: Any = self._logged
        for at, name in enumerate(names):
            if isinstance(found, dict) and name in found:
                found = entered(found[name]) if at + 1 < len(names) else found[name]
            elif isinstance(found, list) and name.isdecimal():
                found = next(iter(found[index_of(name) :]), None)
            elif isinstance(found, dict) and "#set" not in found:
                path, ends, key, pair = _spellings_of(names, at)
                if path not in self._texts:
                    self._texts[path] = _without_separators(repr(found).lower())
                is_candidate = any(map(self._texts[path].__contains__, ends))
                return next(self._mentions(found, path, key, pair), "") if is_candidate else ""
            else:
                return "" if _is_empty(found) else f"{'.'.join(names[:at])}={as_text(found)}"
        flat = self._logged.get(".".join(names)) if found is None else None  # A nested null hides a dotted key.
        return "" if _is_empty(flat) else f"{'.'.join(names)}={as_text(flat)}"

    def _mentions(self, of: dict[str, Any], path: str, key: re.Pattern[str], pair: re.Pattern[str]) -> Iterator[str]:
        """Yield the members at any depth that have this key, and the strings from such a pair onwards."""
        pending: list[tuple[str, Any]] = [(path, of)]
        while pending:
            path, outer = pending.pop()
            for name, value in outer.items() if isinstance(outer, dict) else enumerate(outer):
                if key.fullmatch(str(name)) and f"{path}{name}" not in self._read and not _is_empty(value):
                    yield f"{path}{name}={as_text(value)}"
                elif isinstance(value, dict | list):
                    pending.append((f"{path}{name}.", value))
                elif isinstance(value, str):
                    unread = (one for one in pair.finditer(value) if f"{path}{name}.{one[1]}" not in self._read)
                    yield from (value[one.start() :] for one in unread)


def _without_separators(text: str) -> str:
    """Delete the ASCII characters other than letters, digits, `:` and `=`. This is much faster in bytes."""
    return text.encode(errors="replace").translate(None, _NOT_IN_KEYS).decode()


def _is_empty(value: Any) -> bool:
    if isinstance(value, str):
        return value.__class__ is Mapped or value.strip().lower() in ("", "-", "null", "none", "nil")
    return value is None or value == []


@lru_cache(maxsize=1024)
def _spellings_of(names: tuple[str, ...], at: int) -> tuple[str, list[str], re.Pattern[str], re.Pattern[str]]:
    """Describe the key at position `at` of a path, in any case and with any separators.

    Returns:
        The path that leads to it, the texts for a quick test, and expressions for a key and for a pair.
    """
    bare = [_SEPARATORS.sub("", one).lower() or one for one in dict.fromkeys((names[at], "".join(names[at:])))]
    word = "|".join("[-_. ]?".join(map(re.escape, one)) for one in bare)
    return (
        "".join(f"{outer}." for outer in names[:at]),
        [_without_separators(f"{one}{sign}") for one in bare for sign in ":="],
        re.compile(rf"(?:.*\.)?[\W_]*(?:{word})[\W_]*", re.IGNORECASE),
        re.compile(rf"""(?<![^\W_])({word})[\\"'\s]{{0,9}}[:=]""", re.IGNORECASE),
    )


class MissedGroups:
    """Counts the lines in which a group takes no part, although another part of the pattern may have taken its text.

    If a word precedes the group in the pattern, a line counts only if it has that word and then a value.

    Args:
        sources: pairs of a group and a field that it gives. Groups with the same field or word are alternatives.
    """

    def __init__(self, expression: re.Pattern[str], sources: Iterable[tuple[str, str]]) -> None:
        groups = _LABELLED_GROUP.findall(_ESCAPE.sub(" ", expression.pattern))
        labels = {name: label for label, name in groups if name in expression.groupindex}
        uses = {*sources, *((name, f"{label}=") for name, label in labels.items() if label)}
        self._alternatives = {name: {one for one, use in uses if (name, use) in uses} for name in labels}
        value = r"""(?:[\\"'\s]{0,9}[:=]|\s+[^\s\d]{0,9}\d)"""
        self._signs = {
            name: re.compile(rf"(?<![^\W_]){label}{value}", re.IGNORECASE) if label else None
            for name, label in labels.items()
            if label or _ANY_TEXT.search(expression.pattern)
        }
        self._counts: Counter[str] = Counter()
        self._first: dict[str, str] = {}

    def add(self, line: str, groups: Mapping[str, str | None], file: str, number: int) -> None:
        """Account for a line, given the groups of its match."""
        for name, sign in self._signs.items():
            if (text := groups.get(name)) or any(map(groups.get, self._alternatives[name])):
                continue
            if (found := sign.search(line) if sign else None) or (sign is None and text is None):
                self._counts[name] += 1
                if name not in self._first:
                    self._first[name] = f"{shortened(line[found.start() if found else 0 :])} ({Place(file, number)})"

    def notes(self) -> list[str]:
        """Return a note for each such group."""
        return [missed_note(f"The group `{name}`", count, self._first[name]) for name, count in self._counts.items()]
