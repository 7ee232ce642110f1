"""Lists the kinds of lines in a log, with their templates, counts and fields."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.base.wording import closest
from dscheck.language.rules.templates import HOLE
from dscheck.traces.logs.meaning.detection.log_fields import LEVEL_KEYS, TEXT_KEYS, is_time_key
from dscheck.traces.logs.meaning.entries import EntryReader, LogEntry, all_lines, entry_of_text
from dscheck.traces.logs.readers import choose, read_source
from dscheck.traces.logs.readers.log_formats import entry_reader
from dscheck.traces.logs.readers.table_entries import entries_of, is_table_of_entries
from dscheck.traces.logs.syntax.files.sources import open_source
from dscheck.traces.logs.syntax.read_options import LOG_FORMATS, ReadOptions
from dscheck.traces.logs.syntax.service_logs.key_values import DamagedLine
from dscheck.traces.logs.syntax.service_logs.log_envelopes import WRAPPER
from dscheck.traces.logs.syntax.service_logs.log_lines import TEXT, TextRecord, syslog_header
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines
from dscheck.traces.logs.templates.preamble_ids import Bracket, brackets_in, with_ids
from dscheck.traces.logs.templates.template_mining import hidden_words, masked, merged

# `id=7` or `error="timed out"`, with the spaces after it
_PAIR = re.compile(r"""(?<!\S)[A-Za-z_][\w.-]*+=(?:"(?>[^"\\]|\\.)*+"|'[^']*+'|[^\s,]*+)(?:\s++|\Z)""")
_DATA = re.compile(r"\d[\da-f]*+(?>[-:.][\da-f]{2,}+(?![A-Za-z]))*+", re.ASCII)  # `42`, `3fa9-77c1`, `08:15:00`
_TWO_WORDS = re.compile(r"(?>.*?\b[^\W\d]{2,}+\b){2}")  # matches `job 7 done`, but not `job 7`
_MAX_SHAPES = 100_000
_MAX_NAME_WORDS = 3
_MIN_SIMILARITY = 0.4


@record
class Listed:
    """A kind of line.

    Attributes:
        template: matches these lines. It is empty if they have no message, and `name` is their action.
        fields: the keys of their records.
        words: the values of each hole that hides only a few words.
    """

    name: str
    template: str
    count: int
    fields: tuple[str, ...]
    words: tuple[tuple[str, ...], ...] = ()


def message_of(entry: LogEntry) -> str:
    """Return the words of an entry outside its preamble and its last fields.

    A line of text that has only fields keeps them.
    """
    message = entry.message(keeps_label=False) or ""
    if not _TWO_WORDS.match(message):  # Then a label, as in `timeout: 30`, is hardly the name of a logger.
        message = entry.message() or ""
    if entry.texts[0] is not entry.text:  # The message is a field of its own, as in `{"msg": "job done"}`.
        return message
    header = syslog_header(entry.text)
    if header and entry.level() is None:  # The tag has named the logger, so a label is part of the message.
        message = entry.text[header.end() :].strip()
    if TEXT in entry.record and not isinstance(entry.record, TextRecord):  # The line ends in an object.
        message = re.split(r"""\{\s*["']""", message, maxsplit=1)[0]
    end = len(message)
    for pair in reversed(list(_PAIR.finditer(message))):
        if pair.end() == end:
            end = pair.start()
    is_record = message == entry.text.strip() or "action" in entry.record or "event" in entry.record
    if message[:end].endswith((", ", "; ")):  # In `job done, id=7`, the pair is part of the sentence.
        return message
    return message[:end] if end or is_record else message


def nearest_template(text: str, lines: Iterable[str], min_similarity: float = _MIN_SIMILARITY) -> str:
    """Return the template of the line that is most similar to a template, or an empty string if none is similar."""
    templates = {}
    for line in lines:
        with suppress(DamagedLine):
            template = masked(message_of(entry_of_text(line)))
            templates[template.lower()] = template
    return templates.get(closest(HOLE.sub("{_}", text).lower(), templates, min_similarity), "")


def listing(paths: Iterable[str], form: str | None, options: ReadOptions) -> list[Listed]:
    """Return the kinds of lines in some files, the most frequent first.

    Raises:
        TraceError: a file cannot be read.
    """
    by_template: defaultdict[str, Counter[_Kind]] = defaultdict(Counter)
    by_action: defaultdict[str, Counter[_Kind]] = defaultdict(Counter)
    for path in paths:
        for kind, count in _kinds(path, form, options).items():
            template = masked(kind.message)
            kinds = by_template[template] if template else by_action[kind.action]
            kinds[kind] += count
    found = []
    for template, members in merged(by_template).items():
        count = sum(by_template[member].total() for member in members)
        own = [kind for member in members for kind in by_template[member]]
        text = with_ids(template, {kind.brackets for kind in own})
        words = hidden_words(template, (kind.message for kind in own))
        found.append(Listed(_name(template), text, count, _fields(own), tuple(words)))
    for action, kinds in by_action.items():
        found.append(Listed(action, "", kinds.total(), tuple(key for key in _fields(kinds) if key != "action")))
    return list(_with_distinct_names(sorted(found, key=lambda listed: -listed.count)))


def _name(template: str) -> str:
    """Name an event after the first words and the last word of its template."""
    words = re.findall(r"[a-z]+", HOLE.sub(" ", template).lower())
    if len(words) < 2:  # A single word may be a keyword of the rule language.
        words.append("line")
    del words[_MAX_NAME_WORDS - 1 : -1]
    return "_".join(words)


def _with_distinct_names(found: list[Listed]) -> Iterator[Listed]:
    uses: Counter[str] = Counter()
    for listed in found:
        uses[listed.name] += bool(listed.template)
        if listed.template and uses[listed.name] > 1:
            yield replace(listed, name=f"{listed.name}_{uses[listed.name]}")
        else:
            yield listed


def _fields(kinds: Iterable[_Kind]) -> tuple[str, ...]:
    """Return the keys of some entries, except those of the time, the level and the message."""
    keys = dict.fromkeys(key for kind in kinds for key in kind.keys)
    return tuple(
        key for key in keys if not (key.startswith("@") or is_time_key(key) or key in (*TEXT_KEYS, *LEVEL_KEYS))
    )


class _Kind(NamedTuple):
    """Entries that differ at most in their numbers and ids. The action names them if the message has no words."""

    message: str
    action: str
    keys: tuple[str, ...]
    brackets: tuple[Bracket, ...] = ()


def _kinds(path: str, form: str | None, options: ReadOptions) -> Counter[_Kind]:
    """Count the entries of a file, or the events of a format that has no messages."""
    source = open_source(path)
    if not source.head.strip():
        return Counter()
    name = choose(source, form, options)[0].name
    skipped = SkippedLines(path, permitted=True)
    reader = entry_reader(source, name, options, skipped, lambda export: export.undated_records())
    if name in LOG_FORMATS:
        return _kinds_of_lines(reader)
    if name == "csv" and is_table_of_entries(source):
        return Counter(map(_kind_of, entries_of(source, name, options, reader, skipped)))
    counts: Counter[_Kind] = Counter()
    for trace in read_source(source, form, options):
        for event in trace.events:
            action = event.action or event.other.get("event") or f"({event.function or event.kind})"
            counts[_Kind("", str(action), (*event.other, *event.arguments, *event.variables))] += 1
    return counts


def _kinds_of_lines(reader: EntryReader) -> Counter[_Kind]:
    """Count the entries of a log. Of the lines that differ only in their numbers and ids, only the first is parsed."""
    counts: Counter[_Kind] = Counter()
    known: dict[tuple[str, ...], _Kind] = {}
    for line in reader.lines(all_lines):
        _, envelope, text, _, _ = line
        labels = envelope.get(WRAPPER, ())
        shape = _DATA.sub("0", text), *labels
        if shape in known:
            counts[known[shape]] += 1
        elif (entry := reader.entry(line)) is None:
            counts[_Kind("", "(damaged)", ())] += 1
        else:
            kind = _kind_of(entry)
            counts[kind] += entry.repeats or 1
            # `disk1=ok` has the shape of `disk2=ok`, but another key. The shape keeps a label such as `k8s.pod.name`.
            names = kind.action, *(key for key in kind.keys if key not in labels)
            if len(known) < _MAX_SHAPES and not (entry.repeats or _DATA.search("".join(names))):
                known[shape] = kind
    return counts


def _kind_of(entry: LogEntry) -> _Kind:
    fields = entry.fields()
    message = message_of(entry)
    preamble = ""
    if message and entry.texts[0] is entry.text:
        preamble = entry.text.rpartition(message)[0]
    return _Kind(message, str(fields.get("action") or "(no message)"), tuple(fields), brackets_in(preamble))
