"""States the values behind a failed comparison in a rule, since "is false" alone does not show what went wrong.

If `len(acks) >= QUORUM` fails, the explanation says `len(acks) = 1` and `QUORUM = 2`, and quotes the one line that was
counted.

- A *part* is an expression as the user wrote it, such as `len(acks)`, with one event for each variable in its scope.
- The *witnesses* are the events that the report quotes. The methods yield sentences, and add witnesses as they go.
- The *unit* says whether a value is printed as a number or as a duration. A logged field has no type, so its context
  decides: in `e.took < 3s`, `e.took` is a duration.

Where the log leaves the order of events open, an event may only *possibly* count, and a value is a range: `1 to 2`.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress

from dscheck.language import syntax
from dscheck.language.rules.operators import RuleError, common_type, converted
from dscheck.language.rules.terms import (
    ONE,
    TRUE,
    Field,
    Quantified,
    Term,
    Type,
    Typed,
    Value,
    Variable,
    free_variables,
    is_timestamp,
)
from dscheck.language.syntax.expressions import NOWHERE
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.logs.go_tests.cache import has_replay_time
from dscheck.traces.rules.evaluating.bounds import UNBOUNDED
from dscheck.traces.rules.evaluating.columns import Order
from dscheck.traces.rules.evaluating.parts import Part, extended
from dscheck.traces.rules.explaining.nearest_events import false_conjunct, uncounted_event
from dscheck.traces.rules.explaining.witnesses import Witnesses, seconds
from dscheck.traces.wording.event_descriptions import shortened

_MAX_MEMBERS = 5


class Operands:
    """Describes the values of parts, and adds the events that they count to the witnesses of one explanation."""

    def __init__(self, witnesses: Witnesses) -> None:
        self._witnesses = witnesses

    def compared(self, left: Part, right: Part) -> Iterator[str]:
        """Yield the values on both sides of a comparison. Two instants are described by their difference."""
        sides = (left.typed(), right.typed())
        if any(side.type is Type.INSTANT for side in sides):
            if not any(_is_time_of_replay(left, side.term) for side in sides):
                yield from self.values(left.at(syntax.Binary("-", left.node, right.node)), Type.DURATION)
            return
        operands = self
        if duplicate := _duplicate(left, [side.term for side in sides]):
            for variable, position in duplicate:
                self._witnesses.add(variable, position)
            operands = Operands(Witnesses(left.run))  # The other members show nothing.
        for side in (left, right):
            yield from operands.values(side, common_type(*sides))

    def values(self, part: Part, unit: Type = Type.NUMBER, *, is_outermost: bool = True) -> Iterator[str]:
        """Yield the value of an expression, and those of the fields, constants and aggregates in it.

        Args:
            unit: whether the context reads it as a number or as a duration.
            is_outermost: it is not an intermediate result of arithmetic.
        """
        try:
            typed = part.typed()
        except RuleError:
            if not isinstance(part.resolved().node, syntax.Name):  # A name may be that of a field, for `previous`.
                yield from self._set(part)
            return
        body = part.resolved()
        is_named = body.node is not part.node
        match part.node:
            case syntax.Call(syntax.Identifier("len"), (members,)) if not is_named:
                yield from self._set(part.at(members))
                return
        if typed.type is Type.FIELD and isinstance(typed.term, Field):
            position = int(part.bindings[typed.term.variable].least(Order.POSITION)[0])
            yield f"{part.text} = {_logged(part, typed.term, position)}"
            return
        operands = _operands(body.node)
        if isinstance(typed.term, Value) and not operands:
            if is_named:
                yield f"{part.text} = {body.text}"
            return
        if (is_outermost or is_named or not operands) and (number := _number(part, typed, unit)):
            yield f"{part.text} = {number}"
        is_same_for_all_events = is_named and part.bindings and not free_variables(typed.term)  # like `size()`
        if is_same_for_all_events or typed.type is Type.BOOLEAN:
            return
        # In `sum(e.took for e in done) / len(done) < 3s`, only the context makes the dividend a duration.
        is_ratio = isinstance(body.node, syntax.Binary) and body.node.operator == "/"
        for at, operand in enumerate(operands):
            own_unit = unit if is_ratio and at == 0 else Type.NUMBER
            yield from self.values(body.at(operand), own_unit, is_outermost=False)
        if not operands and isinstance(term := _in_unit(typed, unit), Quantified):
            self._show_members(part, term)

    def uncounted(self, parts: Iterable[Part]) -> Iterator[str]:
        """For numbers that are too small, show an event that each count in them nearly included, and why it did not."""
        for part in map(Part.resolved, parts):
            match part.node:
                case syntax.Call(syntax.Identifier("len"), (members,)):
                    yield from self._near_miss(part, part.at(members))
                case syntax.Count():
                    yield from self._near_miss(part, part)
                case syntax.Binary("+" | "*", left, right):
                    yield from self.uncounted((part.at(left), part.at(right)))
                case syntax.Binary("-" | "/", left):
                    yield from self.uncounted((part.at(left),))

    def _near_miss(self, count: Part, members: Part) -> Iterator[str]:
        term = count.typed().term
        if not isinstance(term, Quantified) or not self._witnesses.involved:
            return
        event = uncounted_event(count, term, self._witnesses.involved, count.members(term).sure)
        if len(event) and (conjunct := false_conjunct(members, event)):
            self._witnesses.add(term.variable, int(event[0]), "uncounted", is_count=True)
            yield f"{count.run.log.event(int(event[0])).place} would count, but {conjunct.text} is false"

    def _set(self, part: Part) -> Iterator[str]:
        """Yield the members of a set of values, or the size of a set of events."""
        if isinstance(part.node, syntax.Name):
            part = part.resolved()
        size = part.at(syntax.Call(syntax.Identifier("len"), (part.node,)))
        try:
            typed = size.typed()
        except RuleError:  # A literal set needs no explanation.
            return
        if not isinstance(typed.term, Quantified):
            return
        is_total = typed.term.kind == "count" and typed.term.condition == TRUE
        if is_total and self._witnesses.involved:  # The events of a divisor such as `len(requests)` show nothing.
            yield f"{size.text} = {_number(size, typed, Type.NUMBER)}"
            return
        sure, undecided = self._show_members(part, typed.term)
        if not isinstance(field := typed.term.element, Field):
            yield f"{size.text} = {_number(size, typed, Type.NUMBER)}"
            return
        items = [_logged(part, field, position) for position in sure[:_MAX_MEMBERS]]
        items += [f"possibly {_logged(part, field, position)}" for position in undecided[: _MAX_MEMBERS - len(items)]]
        if more := len(sure) + len(undecided) - len(items):
            items.append(f"… {'up to ' if len(undecided) else ''}{more:,} more")
        yield f"{part.text} = {{{', '.join(items)}}}"

    def _show_members(self, part: Part, term: Quantified) -> tuple[Numbers, Numbers]:
        """Show some events of an aggregate. Return all that surely count, and those that possibly do."""
        _, sure, undecided = part.members(term)
        if term.kind in ("max", "min"):
            self._show_extreme(part, term, sure if len(sure) else undecided, "" if len(sure) else "possible")
            return sure, undecided
        if term.kind == "distinct" and isinstance(term.element, Field):
            codes = part.run.log.field_codes(term.element)
            sure = _first_of_each(sure, codes)
            undecided = _first_of_each(undecided[~np.isin(codes[undecided], codes[sure])], codes)
        shown = sure[-_MAX_MEMBERS:].tolist()
        for position in shown:
            self._witnesses.add(
                term.variable, position, "counted" if part.bindings else "", is_count=bool(part.bindings)
            )
        for position in undecided[: _MAX_MEMBERS - len(shown)].tolist():
            self._witnesses.add(term.variable, position, "possible counted", is_count=True)
        return sure, undecided

    def _show_extreme(self, part: Part, term: Quantified, events: Numbers, qualifier: str) -> None:
        if term.element is None or not len(events):
            return
        values = part.run.bounds(term.element, extended(part.run, part.bindings, term.variable, events), len(events))
        extreme = np.argmax(values.low) if term.kind == "max" else np.argmin(values.high)
        self._witnesses.add(term.variable, int(events[extreme]), qualifier)


def _is_time_of_replay(part: Part, term: Term) -> bool:
    """Return whether a term is the `ts` of a cached Go test, which shows an order but no duration."""
    if not isinstance(term, Field) or not is_timestamp(term):
        return False
    position = int(part.bindings[term.variable].least(Order.POSITION)[0])
    return has_replay_time(part.run.log.event(position).place)


def _duplicate(part: Part, sides: Sequence[Term]) -> list[tuple[Variable, int]]:
    """Return two events with the same value, for a test of uniqueness: `len({e.id for e in S}) == len(S)`."""
    match {side.kind: side for side in sides if isinstance(side, Quantified)}:
        case {"distinct": Quantified(element=Field() as field) as values, "count": total}:
            events = part.members(values).sure
            codes = part.run.log.field_codes(field)
            repeated = np.setdiff1d(events, _first_of_each(events, codes))
            if len(repeated) and np.array_equal(events, part.members(total).sure):
                equal = events[codes[events] == codes[repeated[0]]]
                return [(values.variable, position) for position in equal[:2].tolist()]
    return []


def _first_of_each(events: Numbers, codes: Numbers) -> Numbers:
    _, first = np.unique(codes[events], return_index=True)
    return events[np.sort(first)]


def _logged(part: Part, field: Field, position: int) -> str:
    log = part.run.log
    return shortened(log.values.texts[log.field_codes(field)[position]]) or '""'


def _operands(node: syntax.Expression) -> Sequence[syntax.Expression]:
    """Return the operands of arithmetic, or the items of a tuple."""
    match node:
        case syntax.Binary(_, left, right):
            return left, right
        case syntax.Unary(_, operand) if not isinstance(operand, syntax.Number | syntax.Decimal):
            return (operand,)
        case syntax.TupleOf(items) | syntax.Call(syntax.Identifier("max" | "min" | "abs"), items):
            return items
    return ()


def _in_unit(typed: Typed, unit: Type) -> Term | None:
    """Return the term of a number or a duration, without any divisor; None for other values."""
    with suppress(RuleError):
        wanted = Type.DURATION if typed.type is Type.DURATION else unit
        return converted(typed._replace(divisor=ONE), wanted, NOWHERE)
    return None


def _number(part: Part, typed: Typed, unit: Type) -> str:
    """Format the bounds of a number or a duration. The text is empty if there is nothing to say."""
    term = _in_unit(typed, unit)
    if term is None:
        return ""
    low, high = _bounds(part, term)
    divisor, greatest_divisor = _bounds(part, typed.divisor)
    if not 0 < divisor == greatest_divisor:
        return ""
    is_duration = Type.DURATION in (typed.type, unit)

    def text(value: float) -> str:
        return seconds(value / divisor) if is_duration else f"{value / divisor + 0:.15g}"

    if not high < UNBOUNDED:
        return f"at least {text(low)}" if low > -UNBOUNDED else "unknown"
    if low <= -UNBOUNDED:
        return f"at most {text(high)}"
    if is_duration and low != high:
        error = float(f"{(high - low) / 2:.3g}")
        return f"{text((low + high) / 2)} ± {text(error)}"
    return " to ".join(dict.fromkeys((text(low), text(high))))


def _bounds(part: Part, term: Term) -> list[float]:
    part.require_fields(term)
    return [float(np.ravel(bound)[0]) for bound in part.run.bounds(term, part.bindings, 1)]
