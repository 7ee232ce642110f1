"""Finds the values that one translation took although another may have been meant for them.

No list of spellings is complete, so a fallback reports every value that it took. The other lines report the values
that resemble those of another line.
"""

import re
from collections.abc import Collection, Iterator
from functools import lru_cache
from unicodedata import normalize

from dscheck.traces.errors import shortened
from dscheck.traces.events.event import Place
from dscheck.traces.formats.mapping.expressions import ABSENT, MAX_VALUES, TIME_FIELDS, MappingLine, pattern_and_value
from dscheck.traces.formats.mapping.rules import Rule, sides_of
from dscheck.wording import listed

_MAX_EXAMPLES = 8
_EXAMPLE_LENGTH = 40
_ANY_WORD = "zqj"  # No pattern names it, so only a catch-all matches it.
_WHOLE_NUMBER = re.compile(r"(?<![\w.])\+?0*(\d{1,99}?)(?:[.,]0+)?(?:[eE]\+?0+)?(?![\w.])")
_DECORATION = re.compile(r"(?:\x1b\[[\d;]*m|[\W_])+")  # colours and punctuation


def caught_value_notes(rule: Rule, file: str) -> Iterator[str]:
    """Yield a note for each translation of a rule that may have taken the values of another."""
    for at, line in enumerate(rule.lines[1:], 1):
        if values := line.caught if line.caught and _is_fallback(rule, at) else _near_misses(rule, line.caught, line):
            reading = f"these values of `{rule.name}` match only {shortened(line.text)}"
            yield f"{file}:{line.number}: {reading}: {examples(rule, values)}."
    caught = (value for line in rule.lines[1:] if rule.name not in TIME_FIELDS for value in line.caught)
    if text := next((value for value in caught if _is_cut_number(rule, value)), None):
        yield f"{file}:{rule.line}: {shortened(text)} is translated as written, not as a whole number."


def examples(rule: Rule, values: Collection[str]) -> str:
    """List values of a rule, beginning with those that one of its lines may have been meant for."""
    ordered = dict.fromkeys((*_near_misses(rule, values), *values))
    quoted = [shortened(value, _EXAMPLE_LENGTH) if value else "an empty value" for value in ordered]
    distinct = dict.fromkeys(quoted)  # Long values may begin alike. The repetitions are only counted.
    shown = listed([*distinct, *quoted[len(distinct) :]], min(len(distinct), _MAX_EXAMPLES))
    return shown + (" at least" if len(values) >= MAX_VALUES else "")


def _is_exact(line: MappingLine) -> bool:
    pattern = sides_of(line)[0]
    return "*" not in pattern and not (len(pattern) > 1 and pattern[0] == pattern[-1] == "/")


def _is_fallback(rule: Rule, at: int) -> bool:
    """Return whether a line gives a meaning to what earlier ones leave over.

    It does if it matches any word or a value that they took, or if it has a wildcard and they name a value exactly.
    """
    line, translated = rule.lines[at], rule.table[at - 1]
    written = sides_of(line)[1]
    # A number or a time that passes through is not a spelling of a word, and `kind` and `hold` are validated.
    passes_through = (written == "=" or "\\" in written) and (rule.holds_any_value or not rule.holds_strings)
    if at == 1 or written == "null" or passes_through or _is_exact(line):
        return False
    rivals = [other for other in rule.lines[1:at] if sides_of(other)[1] != written]
    values = (_ANY_WORD, *(value for other in rivals for value in other.caught))
    return any(map(_is_exact, rivals)) or any(translated(value, "") is not ABSENT for value in values)


def _is_cut_number(rule: Rule, value: str) -> bool:
    r"""Return whether a translation takes a part of a number, as `/(\d+)$/` does of `2.00`."""
    if (plain := _WHOLE_NUMBER.sub(r"\1", value)) == value:
        return False
    result = rule.result_of(value)
    return rule.result_of(plain) not in ("", result, _WHOLE_NUMBER.sub(r"\1", result))


@lru_cache(maxsize=MAX_VALUES)  # Many rules may translate the same values.
def _loose(text: str) -> str:
    """Return the words of a text, with plain numbers and single spaces."""
    return _DECORATION.sub(" ", _WHOLE_NUMBER.sub(r"\1", normalize("NFKC", text))).strip().lower()


def _near_misses(rule: Rule, values: Collection[str], taker: MappingLine | None = None) -> list[str]:
    """Return the values that a line would match but for their case, their punctuation or the form of a number.

    Args:
        taker: the line that took them. Lines with the same result make no difference.
    """
    lines = [line for line in rule.lines[1:] if taker is None or sides_of(line)[1] != sides_of(taker)[1]]
    if not values or not lines or (taker is not None and _is_exact(taker)):
        return []
    words = {_loose(sides_of(line)[0]) for line in lines if _is_exact(line)} - {""}
    matchers = []
    for pattern, _, is_regular in (pattern_and_value(line.text, Place("", line.number)) for line in lines):
        lenient = re.compile(pattern.pattern, pattern.flags | re.IGNORECASE)
        matchers.append((pattern.search, lenient.search) if is_regular else (pattern.fullmatch, lenient.fullmatch))

    def is_near(value: str) -> bool:
        bare, loose = _WHOLE_NUMBER.sub(r"\1", value).strip().strip("\"'"), _loose(value)
        spellings = {value, bare, loose}
        return loose in words or any(not strict(value) and any(map(loosely, spellings)) for strict, loosely in matchers)

    return list(filter(is_near, values))
