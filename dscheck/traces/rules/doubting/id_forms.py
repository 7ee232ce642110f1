"""Doubts a rule that holds because it compares ids which two services write in different forms.

    Refunded order ORD-17
    Shipped order 17         `s.o == r.o` is never true, so nothing could have violated "no shipment after a refund".

That two fields share no value is usual for such a rule. So the doubt needs the forms as evidence.
"""

from collections.abc import Collection, Iterator

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.language.rules.terms import Field, Operation, Term
from dscheck.traces.account import Cause
from dscheck.traces.doubt_names import DoubtName
from dscheck.traces.doubts import named_doubt
from dscheck.traces.finding import Omission
from dscheck.traces.finding_kinds import FindingKind
from dscheck.traces.rules.doubting.absent_strings import contributing
from dscheck.traces.rules.evaluating.columns import Log
from dscheck.traces.wording.event_descriptions import shortened

_LABELLED_NUMBER = lazy_pattern(r"(?![a-fA-F]+\d|-\d)(\D+)\d+")  # `ab12` may be hexadecimal.
_REPRESENTATION = lazy_pattern(r"""(?:b["']|[A-Z]\w*\()(.+)""")  # `b'report'`, `UUID('3b7d')` or `Some(41)`
_WRAPPING = "\"'`<>[](){}#.,;:"
_REMEDY = "If they can name one thing, capture both in the same form, as `order ORD-{id}` and `order {id}` do."


def differing_id_forms(log: Log, violation: Term) -> Iterator[Omission]:
    """Yield a doubt for each equality of two fields that could give a violation, but for the forms of their values."""
    for term in contributing(violation, is_negated=False):
        match term:
            case Operation("==", (Field() as one, Field() as other)) if "node" not in (one.name, other.name):
                own, others = (log.texts(at.variable.over, at.name) - {"none"} for at in (one, other))
                if own and others and own.isdisjoint(others) and (pair := _examples(own, others)):
                    seen = (
                        f"The `{one.name}` of `{one.variable.over}` never equals the `{other.name}` of "
                        f"`{other.variable.over}`, and they differ in form: `{shortened(pair[0])}` and "
                        f"`{shortened(pair[1])}`."
                    )
                    yield named_doubt(DoubtName.ID_FORMS, FindingKind.MISSPELT_VALUE, Cause.SETUP, seen, _REMEDY)


def _examples(own: Collection[str], others: Collection[str]) -> tuple[str, str] | None:
    """Return a value of each field, if they differ in their spelling, or if only one field labels its numbers."""
    by_spelling = {_plain(value): value for value in sorted(others)}
    for value in sorted(own):
        if _plain(value) in by_spelling:
            return value, by_spelling[_plain(value)]
    for labelled, bare in ((own, others), (others, own)):
        if all(map(str.isdecimal, bare)) and all(map(_LABELLED_NUMBER.fullmatch, labelled)):
            return min(own), min(others)
    return None


def _plain(value: str) -> str:
    """Return an id without its quotes or constructor, its case, its inner dashes and its leading zeros."""
    wrapped = _REPRESENTATION.fullmatch(value)
    text = (wrapped[1] if wrapped else value).strip(_WRAPPING).casefold()
    return (text[:1] + text[1:].replace("-", "").replace("_", "")).lstrip("0")
