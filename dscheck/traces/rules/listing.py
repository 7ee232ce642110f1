"""Lists the templates of a log, by masking the words of its messages that contain a digit or a slash."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress

from dscheck.base.record import record
from dscheck.base.wording import closest
from dscheck.language.rules.templates import HOLE, problem_of
from dscheck.traces.formats.readers import choose, read_source
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.service_logs.key_values import DamagedLine
from dscheck.traces.formats.service_logs.log_lines import TEXT, LogRecord
from dscheck.traces.formats.sources import open_source
from dscheck.traces.reading.detection.log_fields import LEVEL_KEYS, TEXT_KEYS, is_time_key
from dscheck.traces.reading.skipped_lines import SkippedLines
from dscheck.traces.rules.reading import LOG_FORMATS, log_lines, messages_of, record_of

_WORD = re.compile(r"(?:(?<![\w}])-)?[\w/@](?:[\w./:@%?&+-]*[\w/])?")
_VALUE = re.compile(r"[\d/]|^[a-f]{8,}$")
_PAIR = re.compile(r"""(?<!\S)[A-Za-z_][\w.-]*+=(?:"(?:[^"\\]|\\.)*+"|'[^']*+'|[^\s,]*+)(?:\s++|\Z)""")
# What the parser of lines leaves of a preamble: a late level, thread names in brackets, and dotted logger names.
_PREAMBLE = re.compile(
    r"(?:.{0,80}?\b(?:TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|FATAL|CRITICAL)\b\S*+\s++)?"
    r"(?:(?:[-|:]++|\[[^]]*+\]:?|[A-Za-z_][\w$]*+(?:[.:][\w$]++)++:?)\s++)*"
)
_MAX_LENGTH = 300  # characters of a message
_MAX_NAME_WORDS = 3
_MIN_SIMILARITY = 0.4


@record
class Listed:
    """A kind of line.

    Attributes:
        template: matches these lines. It is empty if they have no message, and `name` is their action.
        fields: the keys of their records.
    """

    name: str
    template: str
    count: int
    fields: tuple[str, ...]


def template_of_line(text: str, parsed: LogRecord) -> str:
    """Return a template that matches a line, or an empty string if it has no words outside its fields."""
    message = messages_of(text, parsed)[0]
    if message is text:
        if TEXT not in parsed:
            return ""
        message = _PREAMBLE.sub("", str(parsed[TEXT])[:_MAX_LENGTH], count=1) or str(parsed[TEXT])
        end = len(message)
        for pair in reversed(list(_PAIR.finditer(message))):
            end = pair.start() if pair.end() == end else end
        message = message[:end]
    message = message.strip().partition("\n")[0]
    message = message.rpartition(" ")[0] if len(message := message[:_MAX_LENGTH]) == _MAX_LENGTH else message
    message = re.sub(r"\{[^{}]*\}", "...", message).replace('"', "'")
    masked = _WORD.sub(lambda word: "{_}" if _VALUE.search(word[0]) else word[0], message)
    template = " ".join(re.sub(r"(?:\{_\}){2,}", "{_}", masked).split())
    return "" if problem_of(template) else template


def nearest_template(text: str, lines: Iterable[str]) -> str:
    """Return the template of the line that is most similar to a template, or an empty string if none is similar."""
    templates = {}
    for line in lines:
        with suppress(DamagedLine):
            template = template_of_line(line, record_of(line))
            templates[template.lower()] = template
    return templates.get(closest(HOLE.sub("{_}", text).lower(), templates, _MIN_SIMILARITY), "")


def listing(paths: Iterable[str], form: str | None, options: ReadOptions) -> list[Listed]:
    """Return the kinds of lines in some files, the most frequent first.

    Raises:
        TraceError: a file cannot be read.
    """
    counts: Counter[tuple[str, str]] = Counter()
    fields: dict[tuple[str, str], dict[str, None]] = {}
    for path in paths:
        for action, template, keys in _kinds(path, form, options):
            counts[action, template] += 1
            fields.setdefault((action, template), {}).update(dict.fromkeys(keys))
    names: Counter[str] = Counter()
    found = []
    for (action, template), count in counts.most_common():
        words = re.findall(r"[a-z]+", HOLE.sub(" ", template).lower())
        name = "_".join(words[: _MAX_NAME_WORDS - 1] + words[_MAX_NAME_WORDS - 1 :][-1:]) if template else action
        name = f"{name}_line".lstrip("_") if template and len(words) < 2 else name  # One word may be reserved.
        names[name] += bool(template)
        name += f"_{names[name]}" * bool(template and names[name] > 1)
        keys = [key for key in fields[action, template] if not (key.startswith("@") or is_time_key(key))]
        found.append(Listed(name, template, count, tuple(key for key in keys if key not in (*TEXT_KEYS, *LEVEL_KEYS))))
    return found


def _kinds(path: str, form: str | None, options: ReadOptions) -> Iterator[tuple[str, str, Iterable[str]]]:
    """Yield the action or the template of each line, and its keys."""
    source = open_source(path)
    if not source.head.strip():
        return
    name = choose(source, form, options)[0].name
    if name not in LOG_FORMATS:
        for trace in read_source(source, form, options):
            for event in trace.events:
                action = event.action or event.other.get("event") or f"({event.function or event.kind})"
                yield str(action), "", (*event.other, *event.arguments, *event.variables)
        return
    for (_, envelope, text), _ in log_lines(source, name, options, SkippedLines(path, permitted=True), lambda: None):
        try:
            parsed = record_of(text)
        except DamagedLine:
            yield "(damaged)", "", ()
            continue
        template = template_of_line(text, parsed)
        action = "" if template else str(parsed.get("action") or "(no message)")
        yield action, template, (key for key in (*parsed, *envelope) if template or key != "action")
