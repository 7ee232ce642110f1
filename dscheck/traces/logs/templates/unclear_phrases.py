"""Detects the lines in which it is not clear where a value of several words ends.

A user's rule file recognizes lines by *templates*. In these, `{job...}` is a *phrase*, which captures any number of
words. At the end of a template, it takes the whole rest of the line. So with `ran {job...}`, these lines seem to be
about two jobs, and a rule that no job runs twice would pass:

    ran send mail took=3ms
    ran send mail took=5ms

Cutting the fields off would be as wrong, since `applies SET x=1` and `applies SET x=2` would then agree. So the user
must say which is meant. The same goes for further columns, and for further lines of a record's message.

Other questions have few answers, which the rest of the log may settle or make irrelevant: final punctuation, unusual
spaces, a line that can be split in two ways, and an indented next line. The first reading takes the shortest value, and
notes the question. `phrase_choices` derives further readings from these notes.
"""

import re
from collections import defaultdict
from collections.abc import Collection
from itertools import islice
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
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
# A tab, a bar, padding other than that of `Feb  3`, or the end of a quoted column, as in `send mail" 200`.
_COLUMN = lazy_pattern(r"""\t| \| |  (?<![A-Z][a-z]{2}  )|   |\A[^"]++(?<![\s=(\[:])"[\s,;]""")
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


class UnclearPhrases:
    """Examines the matches of one verification. Examining a match again gives the same answer.

    Attributes:
        templates: those that need to be examined.
        read: for each template, the phrases whose values are used.
        reading: the answers to apply, or None in the first reading, which fills the remaining attributes.
        marked: for each template and value of its last phrase, the texts whose final punctuation was dropped.
        unmarked: for each template, the values of its last phrase that had no such punctuation.
        has_odd_spaces: some phrase has other white space than single spaces.
        splits: by the template's text and the message from its first phrase on. Equal texts are split alike.
        split_lines: the key in `splits` for each such line and its event.
        continued: by the line and its event.
    """

    def __init__(self, rules: RuleFile, fields: Collection[str]) -> None:
        self._captures = {one: read_captures(one, fields) for one in rules.templates}
        self.templates = {one for one, names in self._captures.items() if names and PHRASE.search(one.text)}
        self.read = {one: self._captures[one] & {*map(name_of, PHRASE.findall(one.text))} for one in self.templates}
        self.reading: PhraseReading | None = None
        self.marked: defaultdict[Template, dict[str, set[str]]] = defaultdict(dict)
        self.unmarked: defaultdict[Template, set[str]] = defaultdict(set)
        self.has_odd_spaces = False
        self.splits: dict[tuple[str, str], OpenSplit] = {}
        self.split_lines: dict[tuple[Place, str], tuple[str, str]] = {}
        self.continued: dict[tuple[Place, str], Continued] = {}
        self._splits = {one: splits for one in self.templates if (splits := Splits(one.text))}
        self._last = {one: name for one in self.templates for name in self.read[one] if name == one.last_phrase}
        self._open: OpenPhrases = {}  # of the latest entry

    @property
    def has_questions(self) -> bool:
        """Whether some line has left open what the value of a phrase is."""
        return bool(self.marked or self.has_odd_spaces or self.splits or self.continued)

    def needs_entry(self, template: Template, match: re.Match[str]) -> bool:
        """Return whether a match needs `problem` and `captures`. If not, `Template.captures` gives its values."""
        if self.problem(template, match) or self.open_split(template, match):
            return True
        values = template.captures(match)
        return self._respelled(template, values, self._last_text(template, match)) != values

    def problem(self, template: Template, match: re.Match[str]) -> Unclear | None:
        """Return why a match cannot be an event, or None."""
        if split := self.open_split(template, match):
            is_omitted = self.reading is not None and self.reading.omits_split_lines
            if is_omitted or not split.captures:
                return split.unclear
        if name := self._last.get(template):
            return _unclear_rest(template, name, match)
        return None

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

    def captures(self, template: Template, match: re.Match[str], place: Place) -> dict[str, str]:
        """Return the values of a match without a problem, in the current reading."""
        values = template.captures(match)
        line = (place, template.event)
        reading = self.reading
        last_text = self._last_text(template, match)
        if split := self.open_split(template, match):
            key = (template.text, match.string[match.start(min(self._captures[template], key=match.start)) :])
            if reading is None:
                self.splits.setdefault(key, split)
                self.split_lines[line] = key
            elif key in reading.splits:
                values = split.captures[reading.splits[key]]
                last_text = None
        values = self._respelled(template, values, last_text)
        if (name := template.rest) and name in self.read[template]:
            if reading is None:
                self._open[line] = Continued(template, values[name], [match[name]])
            elif line in reading.continued:
                values[name] = reading.continued[line]
        return values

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
        self.continued |= taking
        return taking

    def _last_text(self, template: Template, match: re.Match[str]) -> str | None:
        """Return a last phrase as it was logged, if it is used and its final punctuation is dropped."""
        return match[self._last[template]] if template in self._last else None

    def _respelled(self, template: Template, captures: dict[str, str], text: str | None) -> dict[str, str]:
        """Return some captures with the punctuation and the spaces of the current reading. The first one notes them."""
        values = dict(captures)
        reading = self.reading
        if text is not None:
            name = self._last[template]
            if reading is not None:
                values[name] = reading.marks.get((template.text, text), values[name])
            elif without_closing_marks(text) == text:
                self.unmarked[template].add(values[name])
            else:
                self.marked[template].setdefault(values[name], set()).add(text)
        for name in self.read[template]:
            if reading is not None:
                values[name] = reading.spaces.get((template.event, name, values[name]), values[name])
            elif with_plain_spaces(values[name]) != values[name]:
                self.has_odd_spaces = True
        return values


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
    """Doubt a last phrase that has taken in a field or a column, or after which the message goes on."""
    phrase = f"{{{name}...}}"
    text = match[name]
    start, end = match.span(name)
    example = ""
    if field := _FIELD.search(text):
        what = "fields"
        if field["key"]:
            example = f", as in `{phrase}{text[field.start() - 1]}{field['key']}={{_}}`"
    elif _COLUMN.search(text) or ("|" in text and "|" in match.string[:start]):
        what = "columns"
        if "|" in text:
            example = f", as in `{phrase}{' |' if ' | ' in text else '|'}`"
    elif end < len(match.string) and (rest := further_lines(match.string, end)):
        problem = f"has more lines after `{phrase}` of `{template.event}`: {shortened(text + rest)}"
        remedy = f"If they are part of the value, end the template with `{phrase}$`. If not, write what follows it."
        return Unclear(problem, remedy)
    else:
        return None
    problem = f"has {what} that `{phrase}` of `{template.event}` captures too: {shortened(text)}"
    remedy = f"Write what follows the value{example}. If the {what} are part of it, end the template with `{phrase}$`."
    return Unclear(problem, remedy)
