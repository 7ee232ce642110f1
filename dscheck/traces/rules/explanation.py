"""Chooses the events that show why a claim fails, or may fail, for one binding of its variable."""

from collections.abc import Sequence
from functools import cached_property

from dscheck.language.rules.terms import (
    ALL_EVENTS,
    TIMESTAMP,
    TRUE,
    Adjacent,
    Field,
    Operation,
    Quantified,
    Term,
    Variable,
    conjuncts,
    subterms,
    uses,
)
from dscheck.traces.event_descriptions import shortened
from dscheck.traces.events.arrays import Numbers, np
from dscheck.traces.finding import Witness
from dscheck.traces.rules.bounds import UNBOUNDED, exactly
from dscheck.traces.rules.columns import Order, Time
from dscheck.traces.rules.evaluation import Evaluation
from dscheck.traces.rules.trees import Bindings, rows_of
from dscheck.traces.rules.values import MISSING

_MAX_SHOWN = 3  # of the events that a count or a sum includes


class Explanation:
    """The explanation of a violation, given bindings with one row.

    Attributes:
        remarks: the value of each aggregate, and each partner that is missing.
        is_short: an event has no partner at all.
        lacking_value: a ratio whose divisor may be 0, or an extreme of a set that may be empty.
    """

    def __init__(self, run: Evaluation, violation: Term, bindings: Bindings) -> None:
        self._run = run
        self._shown: dict[int, tuple[Variable, list[str]]] = {}
        self._involved: list[int] = []
        self.remarks: list[str] = []
        self.is_short = False
        self.lacking_value: Term | None = None
        for variable, blocks in bindings.items():
            self._show(variable, int(blocks.least(Order.POSITION)[0]), "")
        self._explain(violation, bindings, wanted=True)

    def _show(self, variable: Variable, position: int, role: str) -> None:
        _, roles = self._shown.setdefault(position, (variable, []))
        roles.append(f"{role} {variable.name}".strip())
        if not role:
            self._involved.append(position)

    def _explain(self, term: Term, bindings: Bindings, *, wanted: bool | None, is_brief: bool = False) -> None:
        """Show the events that give a formula the value `wanted`, or that make up a number if that is None.

        With `is_brief`, one true alternative explains an `or`.
        """
        match term:
            case Operation("not", (operand,)) if wanted is not None:
                self._explain(operand, bindings, wanted=not wanted, is_brief=is_brief)
            case Operation("and", operands) if wanted is not None:
                reasons = operands if wanted else self._false_operands(operands, bindings, is_brief=is_brief)
                for operand in reasons:
                    self._explain(operand, bindings, wanted=wanted, is_brief=is_brief)
            case Operation("signed", (number, divisor)):
                self._explain(number, bindings, wanted=None)
                if np.any(self._run.bounds(divisor, bindings, 1).equals(exactly(0)).possible):
                    self.lacking_value = term
            case Operation(_, operands):
                for operand in operands:
                    self._explain(operand, bindings, wanted=None)
            case Quantified():
                self._explain_quantifier(term, bindings)

    def _false_operands(self, operands: Sequence[Term], bindings: Bindings, *, is_brief: bool) -> list[Term]:
        """Return the operands that may be false, or with `is_brief` the first that surely is."""
        truths = [(operand, self._run.truth(operand, bindings, 1)) for operand in operands]
        surely_false = [operand for operand, truth in truths if not truth.possible[0]]
        if is_brief and surely_false:
            return surely_false[:1]
        return [operand for operand, truth in truths if not truth.sure[0]]

    def _explain_quantifier(self, term: Quantified, bindings: Bindings) -> None:
        run = self._run
        neighbours = run.possible_neighbours(term, bindings)
        members = np.sort(run.plan(term).tree.members) if neighbours is None else neighbours
        truth = run.truth(term.condition, self._inner(term, bindings, members), len(members))
        shown = members[truth.sure]
        role = ""
        if not len(shown):
            shown = members[truth.possible]
            role = "possible"
        if term.kind != "exists":
            self._explain_aggregate(term, bindings, shown, role)
            if len(undecided := members[truth.possible & ~truth.sure]):
                of_member = Explanation(run, term.condition, self._inner(term, bindings, undecided[:1]))
                self.lacking_value = of_member.lacking_value or self.lacking_value
            return
        if not len(shown):
            self.remarks.append(f"no `{term.variable.over}` fits")
            shown = self._near_misses(term, bindings, members)
            role = "nearest"
            self.is_short |= not len(shown)
        if len(shown):
            self._show(term.variable, int(shown[0]), role)
            fits = role != "nearest"  # For an event that does not fit, every reason matters.
            self._explain(term.condition, self._inner(term, bindings, shown[:1]), wanted=fits, is_brief=fits)

    def _inner(self, term: Quantified, bindings: Bindings, members: Numbers) -> Bindings:
        """Extend the bindings by a row for each of some members."""
        return rows_of(bindings, np.zeros(len(members), np.int64)) | self._run.each(term.variable, members)

    def _explain_aggregate(self, term: Quantified, bindings: Bindings, members: Numbers, role: str) -> None:
        what = "total count" if term.kind == "count" and term.condition == TRUE else term.kind
        if term.kind == "distinct" and isinstance(term.element, Field):
            what = f"number of distinct `{term.element.name}`"
        self.remarks.append(f"the {what} over `{term.variable.over}` is {self._value(term, bindings)}")
        if term.kind in ("max", "min") and role == "possible" and term.default is None:
            self.lacking_value = term
        if term.kind in ("max", "min") and term.element is not None and len(members):
            values = self._run.bounds(term.element, self._inner(term, bindings, members), len(members))
            extreme = np.argmax(values.low) if term.kind == "max" else np.argmin(values.high)
            self._show(term.variable, int(members[extreme]), role)
            return
        if bindings or role:
            role = f"{role} counted".strip()
        for position in members[-_MAX_SHOWN:].tolist():
            self._show(term.variable, position, role)

    def _value(self, term: Quantified, bindings: Bindings) -> str:
        low, high = (float(np.ravel(bound)[0]) for bound in self._run.bounds(term, bindings, 1))
        least, greatest = (_seconds(bound) if term.is_duration else f"{bound + 0:.15g}" for bound in (low, high))
        if high >= UNBOUNDED:
            return "unknown" if low <= -UNBOUNDED else f"at least {least}"
        if low <= -UNBOUNDED:
            return f"at most {greatest}"
        return " to ".join(dict.fromkeys((least, greatest)))

    def _near_misses(self, term: Quantified, bindings: Bindings, members: Numbers) -> Numbers:
        """Return the events with the right keys, the nearest first. If any are in the right order, only those."""
        parts = conjuncts(term.condition)
        neighbours: list[Term] = [part for part in parts if isinstance(part, Adjacent)]
        keys = neighbours or [part for part in parts if uses([part], "==")]
        if not keys:
            return members[:0]

        def satisfying(part: Term, events: Numbers) -> Numbers:
            truth = self._run.truth(part, self._inner(term, bindings, events), len(events))
            return events[np.flatnonzero(truth.possible)]

        for part in keys:
            members = satisfying(part, members)
        for part in parts:
            if uses([part], "->") and len(in_order := satisfying(part, members)):
                members = in_order
        anchor = self._involved[0] if self._involved else 0
        if uses(list(subterms(term)), "->") and (members < anchor).any():
            members = members[members < anchor]
        return members[np.argsort(abs(members - anchor))]

    def _witness(self, position: int) -> Witness:
        log = self._run.log
        variable, roles = self._shown[position]
        event = log.event(position)
        fields = {one.name: log.field_codes(one)[position] for one in self._run.fields if one.variable == variable}
        words = [event.node, variable.over if variable.over != ALL_EVENTS else event.action or event.kind]
        for name, code in fields.items():
            if name == TIMESTAMP and code != MISSING:
                words.append(f"at +{_seconds(log.column(Time.ELAPSED)[position])}")
            elif name not in ("node", "action"):
                words.append(f"{name}={shortened(log.values.texts[code])}")
        return Witness(event.place, " ".join(words), ", ".join(filter(None, dict.fromkeys(roles))))

    @cached_property
    def witnesses(self) -> tuple[Witness, ...]:
        """The events, oldest first."""
        return tuple(map(self._witness, sorted(self._shown)))

    def offending_first(self) -> tuple[Witness, ...]:
        """The events, beginning with the one that completes the violation."""
        last = max(self._involved, default=-1)
        return tuple(map(self._witness, sorted(self._shown, key=lambda position: (position != last, position))))


def _seconds(nanoseconds: float) -> str:
    return f"{nanoseconds / 1e9:.9f}".rstrip("0").rstrip(".") + "s"
