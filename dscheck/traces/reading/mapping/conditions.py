"""Evaluates the rules that translate a concatenation, which is how a mapping file states a condition on several values.

Such rules tend to share their paths, and to meet the same few combinations of values again and again. Each path is
therefore followed once per record, and each rule is evaluated once per combination.
"""

from collections.abc import Callable, Hashable, Mapping, Sequence
from operator import itemgetter
from typing import Any, NamedTuple

from dscheck.traces.reading.mapping.expressions import ABSENT, MAX_VALUES, NULL, MappingLine, as_text, path_term
from dscheck.traces.reading.mapping.rules import Rule


class _Condition(NamedTuple):
    """A rule and its outcomes so far.

    Attributes:
        position: its index among all rules.
        select: takes the values at its own paths from those at all paths.
    """

    position: int
    rule: Rule
    select: Callable[[Sequence[Hashable]], Hashable]
    outcomes: dict[Hashable, Any]


class Conditions:
    """Those rules of a mapping that apply to every record and translate a concatenation of paths and constants.

    A rule only notes in its lines that it has met a value, not how often, so a repeated evaluation would add nothing.
    """

    def __init__(self, rules: Sequence[Rule]) -> None:
        numbers: dict[tuple[str, ...], int] = {}
        self._conditions: list[_Condition] = []
        for position, rule in enumerate(rules):
            if rule.kind is None and rule.table and rule.concatenates_paths:
                own = [numbers.setdefault(names, len(numbers)) for names, _ in rule.lines[0].paths]
                self._conditions.append(_Condition(position, rule, itemgetter(*own), {}))
        self._line = MappingLine(0, "")  # stands for the lines of all rules
        self._paths = [path_term(names, self._line) for names in numbers]

    def outcomes(self, of: Mapping[str, Any]) -> dict[int, Any]:
        """Return the `Rule.outcome` of each by its position, or nothing if the rules have a problem to report."""
        if not self._conditions:
            return {}
        found = {}
        try:
            values = [_comparable(look_up(of, "")) for look_up in self._paths]
            if self._line.invalid_json:  # Each rule must find this itself, to note it in its own line.
                return {}
            for position, rule, select, outcomes in self._conditions:
                if (key := select(values)) in outcomes:
                    found[position] = outcomes[key]
                    continue
                found[position] = rule.outcome(of, "")
                if len(outcomes) < MAX_VALUES:
                    outcomes[key] = found[position]
        except (ValueError, RecursionError):  # The caller meets it again, and knows the place.
            return {}
        return found


def _comparable(value: Any) -> Hashable:
    """Return all that a concatenation uses of a value: its type and its text. Python equates `1`, `1.0` and `True`."""
    if value.__class__ is str or value.__class__ is int or value is ABSENT or value is NULL:
        return value
    return value.__class__, as_text(value)
