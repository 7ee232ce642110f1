"""Decides where a *phrase* ends: a capture of several words, such as the `{job...}` of a message template.

A template's regular expression gives a phrase the shortest text that fits, or the rest of the line if nothing follows
it. That is not always the value:

    ran {job...}                  ran send mail.                 The full stop ends the sentence, and is dropped.
    ran {job...}$                 ran DELETE\\nWHERE id < 9       The value goes on in the next line of the message.
    starts {job...} on {worker}   starts turn on lights on w1    The line can be split in two ways.
"""

import re
from collections.abc import Iterator
from itertools import count
from typing import NamedTuple

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.language.rules.template_patterns import PHRASE, Translator, name_of, without_end_mark

MARKS = ".,;:!?"
QUOTES = "\"'"
_OPENERS = {")": "(", "]": "[", "}": "{"}
_CLOSERS = {opener: closer for closer, opener in _OPENERS.items()}
# What loggers append to a message: a stack trace of Python, Java, JavaScript, .NET or Go.
_STACK_TRACE = lazy_pattern(
    r"\n(?:Traceback \(most recent|Stack \(most recent|[ \t]++at \S[^\n]*[(:]|goroutine \d++ \["
    r"|[\w.$]*(?:Exception|Error)(?::|$))",
    re.MULTILINE,
)
_START = "\0"  # anchors the search for a later end of a phrase


def without_closing_marks(phrase: str) -> str:
    """Remove the punctuation after the last word of a phrase, up to a bracket or quote that the phrase has opened."""
    end = len(phrase)
    unopened: dict[str, int] = {}
    while end:
        last = phrase[end - 1]
        if last in _OPENERS:
            unopened.setdefault(last, phrase.count(last) - phrase.count(_OPENERS[last]))
            if unopened[last] <= 0:
                break
            unopened[last] -= 1
        elif last in QUOTES:
            if phrase.count(last, 0, end) % 2 == 0:
                break
        elif last not in MARKS:
            break
        end -= 1
    is_word_of_its_own = not end or phrase[end - 1].isspace()  # `WHERE id = ?`
    return phrase if is_word_of_its_own else phrase[:end]


def further_lines(message: str, end: int) -> str:
    """Return what follows a position in a message, without a stack trace and the white space at the end."""
    trace = _STACK_TRACE.search(message, end)
    return message[end : trace.start() if trace else None].rstrip()


class Extension(NamedTuple):
    """A longer text for a phrase. `tail` is the match that has the captures after it."""

    name: str
    short: str
    long: str
    tail: re.Match[str]


Split = tuple[Extension, ...]  # in the order of the template


class Splits:
    """Finds the other ways in which a message can be split among the captures of a template.

    A phrase's *tail* is the template from that phrase on. If the tail matches again in the text after the phrase, the
    phrase could also end there. For `starts {job...} on {worker}` and `starts turn on lights on w1`:

        the match                                      job = turn, worker = lights
        `{job...} on {worker}` in `on lights on w1`    job = turn on lights, worker = w1
    """

    def __init__(self, text: str) -> None:
        # `{_...}` discards its text, so it has no group to find it by. `_named` is the template with names for those.
        numbers = count()
        named = re.sub(r"\{_\.\.\.\}", lambda _: f"{{_phrase{next(numbers)}...}}", text)
        self._named = None if named == text else re.compile(Translator().for_search(named), re.DOTALL)
        # For each phrase that text follows: the character before it, and the template from the phrase on.
        self._tails: dict[str, tuple[str, re.Pattern[str]]] = {}
        for phrase in PHRASE.finditer(named):
            if without_end_mark(named)[phrase.end() :].strip():
                tail = re.compile(Translator().for_search(_START + named[phrase.start() :]), re.DOTALL)
                self._tails[name_of(phrase[0])] = (named[phrase.start() - 1], tail)

    def __bool__(self) -> bool:
        return bool(self._tails)

    def others(self, match: re.Match[str]) -> Iterator[Split]:
        """Yield each other way to split the message of a match."""
        first = match
        if self._named:
            first = self._named.search(match.string) or match
        return self._longer(first, list(self._tails))

    def _longer(self, match: re.Match[str], names: list[str]) -> Iterator[Split]:
        """Yield the splits in which one of some phrases is longer than in a match, and those before it are not."""
        message = match.string
        for number, name in enumerate(names, 1):
            before, tail = self._tails[name]
            start, end = match.span(name)
            rest = further_lines(message, end) if "\n" in message else message[end:]
            limit = end + len(rest)
            while later := tail.match(_START + rest.lstrip()):  # Each round extends the phrase to its next end.
                if end == match.end(name) and _is_enclosed(before, match[name], rest):
                    break
                rest = later.string[later.end(name) :]
                end = limit - len(rest)
                extension = Extension(name, match[name], message[start:end], later)
                yield (extension,)
                for further in self._longer(later, names[number:]):
                    yield (extension, *further)


def _is_enclosed(before: str, value: str, after: str) -> bool:
    """Return whether quotes or brackets delimit a value, whether they are in the template or in the value."""
    if before in QUOTES:
        return after[0] in QUOTES and not after[1:2].isalnum()  # not `'it's done'`
    if before in _CLOSERS:
        return after[0] == _CLOSERS[before] and value.count(before) == value.count(after[0])
    return value[0] in QUOTES and len(value) > 1 and value[-1] == value[0]
