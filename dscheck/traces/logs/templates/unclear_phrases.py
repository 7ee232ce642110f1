"""Detects the lines in which it is not clear where a value of several words ends.

A user's rule file recognizes lines by *templates*. In these, `{job...}` is a *phrase*, which captures any number of
words. At the end of a template, it takes the whole rest of the line. So with `ran {job...}`, these lines seem to be
about two jobs, and a rule that no job runs twice would pass:

    ran send mail took=3ms
    ran send mail took=5ms

Cutting the fields off would be as wrong, since `applies SET x=1` and `applies SET x=2` would then agree. So the user
must say which is meant. The same goes for further columns, for further lines of the message, for a line that can be
split in two ways, and for a final full stop that may belong to the value.
"""

import re
from collections.abc import Collection
from itertools import islice
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.language.rules.phrases import MARKS, QUOTES, Splits, further_lines, without_closing_marks
from dscheck.language.rules.template_patterns import END_MARK, PHRASE, name_of
from dscheck.language.rules.templates import Template
from dscheck.language.rules.terms import RuleFile, Value
from dscheck.traces.errors import shortened

_PAIR = r"""(?<=[\s,;|(\[{&])(?P<key>[\w.@/-]++)=(?!=)"""  # `took=3ms`
_OBJECT = r"""(?<=\s)\{\s*+["']?[\w.@-]++["']?:"""  # `{"took": 3}`, as zap and winston append it
_REST_OF_RECORD = r"""\A[^{\[]*?",\s*+"[\w.@-]++":"""  # `send mail", "took": 3}`, in JSON without a message
_FIELD = lazy_pattern(f"{_PAIR}|{_OBJECT}|{_REST_OF_RECORD}")
# A tab, a bar, padding other than that of `Feb  3`, or the end of a quoted column, as in `send mail" 200`.
_COLUMN = lazy_pattern(r"""\t| \| |  (?<![A-Z][a-z]{2}  )|   |\A[^"]++(?<![\s=(\[:])"[\s,;]""")
_MAX_SPLITS = 8  # that are compared. Each costs a search of the rest of the line.


class Unclear(NamedTuple):
    """Why a line is not read. `problem` is a predicate, as for `TemplateMatcher.doubt`."""

    problem: str
    remedy: str


def read_captures(template: Template, fields: Collection[str]) -> set[str]:
    """Return the captures whose values are used.

    `fields` are the names that the rules read. The template's part after `as` may use others, and so does dscheck if
    they are named `node`, `ts` or, with `as`, `pid`.
    """
    used = {*fields, *template.holes, "node", "ts", *(("pid",) if template.fields else ())}
    return used.intersection(template.exact.groupindex)


class UnclearPhrases:
    """Examines the matches of one verification. Examining a match again gives the same answer, or finds a new problem.

    Attributes:
        templates: those that need to be examined.
    """

    def __init__(self, rules: RuleFile, fields: Collection[str]) -> None:
        self._read = {one: read_captures(one, fields) for one in rules.templates}
        # A plain hole keeps the final punctuation that a last phrase of the same name drops.
        last_phrases = {one.last_phrase for one in rules.templates}
        self._examined = {
            one: sorted(names & {*map(name_of, PHRASE.findall(one.text)), *last_phrases})
            for one, names in self._read.items()
        }
        self.templates = {
            one for one, names in self._read.items() if self._examined[one] or (names and PHRASE.search(one.text))
        }
        self._splits = {one: splits for one in self.templates if (splits := Splits(one.text))}
        self._last = {one: one.last_phrase for one in self.templates}
        texts = (term.text for term in rules.terms() if isinstance(term, Value) and term.text)
        self._literals = tuple(text for text in texts if text[-1] in MARKS)
        self._endings: dict[Template, dict[str, str]] = {one: {} for one in self.templates}  # the dropped, by value
        self._with_dropped_mark: set[str] = set()
        self._with_kept_mark: set[str] = set()

    def of(self, template: Template, match: re.Match[str]) -> Unclear | None:
        """Return why the values of a match are not certain, or None."""
        if template in self._splits and (unclear := self._other_split(template, match)):
            return unclear
        for name in self._examined[template]:
            value = match[name]
            if name == self._last[template]:
                if unclear := _unclear_rest(template, name, match) or self._unclear_mark(template, name, value):
                    return unclear
                value = without_closing_marks(value)
            value = value.strip(QUOTES)
            if value.endswith(tuple(MARKS)):
                self._with_kept_mark.add(value)
                if value in self._with_dropped_mark:
                    return _mark_problem(name, value)
        return None

    def _other_split(self, template: Template, match: re.Match[str]) -> Unclear | None:
        others = islice(self._splits[template].others(match), _MAX_SPLITS)
        for number, (short, long, changed) in enumerate(others, 1):
            if number == _MAX_SPLITS or not self._read[template].isdisjoint(changed):
                problem = f"can be split in two ways by `{template.event}`: {shortened(short)} or {shortened(long)}"
                remedy = "Write more of the text around the value, or log it in quotes."
                if not template.text.rstrip().endswith((END_MARK, "...}", "...")):
                    remedy += f' If the line ends with the template, write "{template.text.rstrip()}{END_MARK}".'
                return Unclear(problem, remedy)
        return None

    def _unclear_mark(self, template: Template, name: str, text: str) -> Unclear | None:
        """Doubt that final punctuation is the logger's if it alone tells values apart, or is known as part of one."""
        value = without_closing_marks(text).strip(QUOTES)
        text = text.strip(QUOTES)
        ending = text[len(value) :].strip(QUOTES)
        if self._endings[template].setdefault(value, ending) != ending:
            return _mark_problem(name, value + (ending or self._endings[template][value]))
        if ending:
            self._with_dropped_mark.add(text)
            if text in self._with_kept_mark or text.endswith(self._literals):
                return _mark_problem(name, text)
        return None


def _mark_problem(name: str, text: str) -> Unclear:
    phrase = f"{{{name}...}}"
    remedy = f"If it does, end the template with `{phrase}$`. If not, write it before the `$`, as in `{phrase}.$`."
    return Unclear(f"leaves open whether the final punctuation belongs to the value {shortened(text)}", remedy)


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
