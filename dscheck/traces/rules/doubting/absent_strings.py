"""Finds the strings of a rule that their field never equals, since they may be misspelt."""

from collections import defaultdict
from collections.abc import Collection, Iterator

from dscheck.base.level_names import LEVELS
from dscheck.base.wording import listed
from dscheck.language.rules.terms import Field, Operation, Quantified, Term, Value, subterms
from dscheck.traces.account import Assumption, AssumptionKind
from dscheck.traces.rules.evaluating.columns import Log
from dscheck.traces.rules.evaluating.levels import LevelTest, level_test
from dscheck.traces.rules.evaluating.values import MISSING, used_codes
from dscheck.traces.wording.event_descriptions import shortened

_MAX_VALUES = 8


def absent_strings(log: Log, violation: Term, events: Collection[str], *, is_accepted: bool) -> Iterator[Assumption]:
    """Yield a note for each field that a rule compares with a string which never occurs.

    An acceptance gets notes only for forbidden strings. A typo in `e.state != "faild"` can hide a violation, but an
    unused alternative in `e.state == "ok" or e.state == "retry"` cannot.

    Args:
        events: the declared names, which are known to be spelt correctly as an `action`.
    """
    absent: defaultdict[Field, list[str]] = defaultdict(list)
    for term in _contributing(violation, is_negated=False) if is_accepted else subterms(violation):
        match term:
            case Operation("==") if (test := level_test(term)) and (
                log.column(test).any() or _has_levels(log, test.field)
            ):
                pass
            case Operation("==", (Field() as field, Value() as value) | (Value() as value, Field() as field)):
                codes = log.field_codes(field)
                is_string = value.text is not None and not value.is_number
                names_event = field.name == "action" and value.text in events
                if is_string and not names_event and codes.any() and log.values[value.text] not in codes:
                    absent[field].append(f'"{value.text}"')
    for field, strings in absent.items():
        texts = (log.values.texts[code] for code in used_codes(log.field_codes(field)).tolist() if code != MISSING)
        found = listed((f'"{shortened(text)}"' for text in texts), _MAX_VALUES)
        note = f"`{field.name}` is never {' or '.join(dict.fromkeys(strings))}; its values are {found}."
        yield Assumption(AssumptionKind.SCOPE, note)


def _has_levels(log: Log, field: Field) -> bool:
    """Return whether all values of a field are known levels. A log with only INFO needs no note about ERROR."""
    is_known = log.field_codes(field) == MISSING
    for level in LEVELS:
        is_known |= log.column(LevelTest(field, level)) != 0
    return bool(is_known.all())


def _contributing(term: Term, *, is_negated: bool) -> Iterator[Term]:
    """Yield the subterms of a formula, except the equalities whose truth can only make it false."""
    match term:
        case Operation("not", (operand,)):
            yield from _contributing(operand, is_negated=not is_negated)
        case Operation("and", operands):
            for operand in operands:
                yield from _contributing(operand, is_negated=is_negated)
        case Quantified("exists", _, condition):
            yield from _contributing(condition, is_negated=is_negated)
        case Operation("==", (Field() | Value(), Field() | Value())) if is_negated:
            pass
        case _:
            yield from subterms(term)
