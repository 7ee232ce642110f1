"""Detects the lines in which it is not clear where a value of several words ends.

A user's rule file recognizes lines by *templates*. In these, `{job...}` is a *phrase*, which captures any number of
words. At the end of a template, it takes the whole rest of the line. So with `ran {job...}`, these lines seem to be
about two jobs, and a rule that no job runs twice would pass:

    ran send mail took=3ms
    ran send mail took=5ms

Cutting the fields off would be as wrong, since `applies SET x=1` and `applies SET x=2` would then agree. So the user
must say which is meant, and such a line is no event. The same goes for further lines of a record's message.

Other questions have few answers, which the rest of the log may settle or make irrelevant: final punctuation, unusual
spaces, further columns, a line that can be split in two ways, and an indented next line. They take three steps:

1. The first reading of a log uses `Template.captures` as it is, and `UnclearPhrases.note` collects the `Questions`.
2. `phrase_choices` derives from these the sets of answers that could change a verdict, each a `PhraseReading`.
3. The log is read again for each, with the values of `UnclearPhrases.answered`.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import field
from itertools import islice
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.record import mutable
from dscheck.language.rules.event_fields import REST
from dscheck.language.rules.phrases import QUOTES, Split, Splits, further_lines, without_closing_marks
from dscheck.language.rules.template_patterns import END_MARK, PHRASE, name_of
from dscheck.language.rules.templates import Template
from dscheck.language.rules.terms import RuleFile
from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place
from dscheck.traces.logs.syntax.phrase_readings import PhraseReading

_PAIR = r"""(?<=[\s,;|(\[{&])(?P<key>[\w.@/-]++)=(?!=)"""  # `took=3ms`
_OBJECT = r"""(?<=\s)\{\s*+["']?[\w.@-]++["']?:"""  # `{"took": 3}`, as zap and winston append it
_REST_OF_RECORD = r"""\A[^{\[]*?",\s*+"[\w.@-]++":"""  # `send mail", "took": 3}`, in JSON without a message
_FIELD = lazy_pattern(f"{_PAIR}|{_OBJECT}|{_REST_OF_RECORD}")
# What separates two columns: a bar or a tab with the spaces around it, or padding other than that of `Feb  3`.
_COLUMN = lazy_pattern(r"(?<! ) ++\| ++|(?<! ) *+\t[ \t]*+| {3,}+|  (?<![A-Z][a-z]{2}  )")
_END_OF_QUOTED_COLUMN = lazy_pattern(r"""[^"]++(?<![\s=(\[:])"[\s,;]""")  # `send mail" 200`
_MAX_COLUMNS = 4  # of a last phrase. Each costs a reading of the log.
_MAX_SPLITS = 32  # of one line. Each costs a search of the rest of the line.


class Unclear(NamedTuple):
    """Why a line is not read. `problem` is a predicate, as for `TemplateMatcher.doubt`."""

    problem: str
    remedy: str


class OpenSplit(NamedTuple):
    """A message that can be split in several ways. `captures` has the values in each, beginning with the shortest."""

    template: Template
    captures: list[dict[str, str]]
    unclear: Unclear


class Continued(NamedTuple):
    """A last phrase that further lines of a text log may continue. `lines` begins with its own text."""

    template: Template
    value: str
    lines: list[str]


OpenPhrases = dict[tuple[Place, str], Continued]  # the last phrases of one entry, by the line and its event


def read_captures(template: Template, fields: Collection[str]) -> set[str]:
    """Return the captures whose values are used.

    `fields` are the names that the rules read. The template's part after `as` may use others, and so does dscheck if
    they are named `node`, `ts` or, with `as`, `pid`.
    """
    used = {*fields, *template.holes, "node", "ts", *(("pid",) if template.fields else ())}
    return used.intersection(template.exact.groupindex)


def with_plain_spaces(text: str) -> str:
    """Replace each run of white space, such as a tab or a no-break space, by one space."""
    return " ".join(text.split())


@mutable
class Questions:
    """What the first reading has left open about the values of phrases.

    Attributes:
        marked: for each template and value of its last phrase, the texts whose final punctuation was dropped.
        unmarked: for each template, the values of its last phrase that had no such punctuation.
        has_odd_spaces: some phrase has other white space than single spaces.
        columns: for each line whose last phrase has several columns, their number and the wording of that doubt.
        splits: by the template's text and the message from its first phrase on. Equal texts are split alike.
        split_lines: the key in `splits` for each such line and its event.
        continued: by the line and its event.
    """

    marked: defaultdict[Template, dict[str, set[str]]] = field(default_factory=lambda: defaultdict(dict))
    unmarked: defaultdict[Template, set[str]] = field(default_factory=lambda: defaultdict(set))
    has_odd_spaces: bool = False
    columns: dict[Place, tuple[int, Unclear]] = field(default_factory=dict)
    splits: dict[tuple[str, str], OpenSplit] = field(default_factory=dict)
    split_lines: dict[tuple[Place, str], tuple[str, str]] = field(default_factory=dict)
    continued: dict[tuple[Place, str], Continued] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.marked or self.has_odd_spaces or self.columns or self.splits or self.continued)


class UnclearPhrases:
    """Examines the matches of one verification. Examining a match again gives the same answer.

    Attributes:
        templates: those that need to be examined.
        read: for each template, the phrases whose values are used.
        questions: what `note`, `note_spelling` and `continue_entry` have collected.
    """

    def __init__(self, rules: RuleFile, fields: Collection[str]) -> None:
        self._captures = {one: read_captures(one, fields) for one in rules.templates}
        self.templates = {one for one, names in self._captures.items() if names and PHRASE.search(one.text)}
        self.read = {one: self._captures[one] & {*map(name_of, PHRASE.findall(one.text))} for one in self.templates}
        self.questions = Questions()
        self._splits = {one: splits for one in self.templates if (splits := Splits(one.text))}
        # For each template that ends in a used phrase without `$`, its name.
        self._last = {one: name for one in self.templates for name in self.read[one] if name == one.last_phrase}
        self._open: OpenPhrases = {}  # of the latest entry

    # --- Examining a match, in any reading ---

    def has_clear_ends(self, template: Template) -> bool:
        """Return whether no match of a template can have a problem or be open, as for `applied {entry...}$`."""
        return template not in self._splits and template not in self._last

    def problem(self, template: Template, match: re.Match[str], reading: PhraseReading | None) -> Unclear | None:
        """Return why a match cannot be an event, or None. `reading` is None for the first one."""
        if split := self.open_split(template, match):
            is_omitted = reading is not None and reading.omits_split_lines
            if is_omitted or not split.captures:
                return split.unclear
        if name := self._last.get(template):
            return _unclear_rest(template, name, match)
        return None

    def is_open(self, template: Template, match: re.Match[str]) -> bool:
        """Return whether the value of a phrase could end in several places of its line."""
        has_columns = template in self._last and _COLUMN.search(match[self._last[template]])
        return bool(has_columns or self.open_split(template, match))

    def open_split(self, template: Template, match: re.Match[str]) -> OpenSplit | None:
        """Return the splits of a match if they differ in a used value. If there are too many, none is listed."""
        if template not in self._splits:
            return None
        others = list(islice(self._splits[template].others(match), _MAX_SPLITS))
        if len(others) == _MAX_SPLITS:
            return OpenSplit(template, [], _split_problem(template, others[0]))
        if not others:
            return None
        first = template.captures(match)
        captures = [first, *(_captures_of(template, first, split) for split in others)]
        for split, values in zip(others, captures[1:], strict=True):
            if any(values[name] != first[name] for name in self._captures[template]):
                return OpenSplit(template, captures, _split_problem(template, split))
        return None

    def _split_key(self, template: Template, match: re.Match[str]) -> tuple[str, str]:
        return template.text, match.string[match.start(min(self._captures[template], key=match.start)) :]

    # --- The first reading ---

    def note(self, template: Template, match: re.Match[str], place: Place) -> None:
        """Collect the questions about a match without a problem."""
        line = (place, template.event)
        self.note_spelling(template, match)
        if split := self.open_split(template, match):
            key = self._split_key(template, match)
            self.questions.splits.setdefault(key, split)
            self.questions.split_lines[line] = key
        if (name := self._last.get(template)) and len(columns := _COLUMN.split(match[name])) > 1:
            self.questions.columns[place] = (len(columns), _takes_columns(template, name, match[name]))
        if (name := template.rest) and name in self.read[template]:
            self._open[line] = Continued(template, template.captures(match)[name], [match[name]])

    def note_spelling(self, template: Template, match: re.Match[str]) -> None:
        """Collect the questions about punctuation and spaces, which do not depend on the line of a match."""
        values = template.captures(match)
        if name := self._last.get(template):
            if without_closing_marks(match[name]) == match[name]:
                self.questions.unmarked[template].add(values[name])
            else:
                self.questions.marked[template].setdefault(values[name], set()).add(match[name])
        self.note_spaces(values[name] for name in self.read[template])

    def note_spaces(self, values: Iterable[str]) -> None:
        """Collect the question about the spaces in the values of some phrases."""
        if any(with_plain_spaces(value) != value for value in values):
            self.questions.has_odd_spaces = True

    def take_open(self) -> OpenPhrases:
        """Return the phrases of the latest entry that a further line may continue, and forget them."""
        phrases = self._open
        self._open = {}
        return phrases

    def continue_entry(self, phrases: OpenPhrases, text: str, *, is_indented: bool) -> OpenPhrases:
        """Note the next line of an entry, which has no timestamp and is no event. Return the phrases that take it.

        Without indentation, it is more likely a stray `print`, so only a phrase with `$` may take it.
        """
        taking = {line: one for line, one in phrases.items() if is_indented or not one.template.last_phrase}
        for phrase in taking.values():
            phrase.lines.append(text)
        self.questions.continued |= taking
        return taking

    # --- Further readings ---

    def answered(
        self, template: Template, match: re.Match[str], reading: PhraseReading, place: Place | None = None
    ) -> dict[str, str]:
        """Return the values of a match without a problem. Without its `place`, no further line continues it."""
        values = template.captures(match)
        split = self.open_split(template, match)
        if split and (key := self._split_key(template, match)) in reading.splits:
            values = dict(split.captures[reading.splits[key]])
        elif name := self._last.get(template):
            values[name] = reading.marks.get((template.text, match[name]), values[name])
        if reading.columns and (name := self._last.get(template)):
            values[name] = _first_columns(values[name], reading.columns)
        for name in self.read[template]:
            values[name] = reading.spaces.get((template.event, name, values[name]), values[name])
        if place and template.rest in self.read[template] and (place, template.event) in reading.continued:
            values[template.rest] = reading.continued[place, template.event]
        return values


def _first_columns(text: str, count: int) -> str:
    """Return a text up to the end of some of its columns, as a last phrase would capture that."""
    for separator in islice(_COLUMN.finditer(text), count - 1, count):
        return without_closing_marks(text[: separator.start()]).strip(QUOTES)
    return text


def _captures_of(template: Template, first: dict[str, str], split: Split) -> dict[str, str]:
    """Return the values in another split, given those in the first."""
    values = {name: value for name, value in first.items() if name != REST}
    for extension in split:
        values.pop(REST, None)
        values |= template.captures(extension.tail)
        values[extension.name] = extension.long.strip(QUOTES)
    return {name: value for name, value in values.items() if name in first or name == REST}


def _split_problem(template: Template, split: Split) -> Unclear:
    _, short, long, _ = split[0]
    problem = f"can be split in two ways by `{template.event}`: {shortened(short)} or {shortened(long)}"
    remedy = "Write more of the text around the value, or log it in quotes."
    if not template.text.rstrip().endswith((END_MARK, "...}", "...")):
        remedy += f' If the line ends with the template, write "{template.text.rstrip()}{END_MARK}".'
    return Unclear(problem, remedy)


def _unclear_rest(template: Template, name: str, match: re.Match[str]) -> Unclear | None:
    """Doubt a last phrase that has taken in a field or unusual columns, or after which the message goes on."""
    phrase = f"{{{name}...}}"
    text = match[name]
    start, end = match.span(name)
    if pair := _FIELD.search(text):
        example = f"{phrase}{text[pair.start() - 1]}{pair['key']}={{_}}" if pair["key"] else ""
        return _takes_too_much(template, name, text, "fields", example)
    is_between_bars = "|" in text and "|" in match.string[:start]
    if is_between_bars or _END_OF_QUOTED_COLUMN.match(text) or len(_COLUMN.findall(text)) >= _MAX_COLUMNS:
        return _takes_columns(template, name, text)
    if end < len(match.string) and (rest := further_lines(match.string, end)):
        problem = f"has more lines after `{phrase}` of `{template.event}`: {shortened(text + rest)}"
        remedy = f"If they are part of the value, end the template with `{phrase}$`. If not, write what follows it."
        return Unclear(problem, remedy)
    return None


def _takes_columns(template: Template, name: str, text: str) -> Unclear:
    bar = " |" if " | " in text else "|"
    return _takes_too_much(template, name, text, "columns", f"{{{name}...}}{bar}" if "|" in text else "")


def _takes_too_much(template: Template, name: str, text: str, what: str, example: str) -> Unclear:
    phrase = f"{{{name}...}}"
    problem = f"has {what} that `{phrase}` of `{template.event}` captures too: {shortened(text)}"
    remedy = f"Write what follows the value, as in `{example}`." if example else "Write what follows the value."
    return Unclear(problem, f"{remedy} If the {what} are part of it, end the template with `{phrase}$`.")
