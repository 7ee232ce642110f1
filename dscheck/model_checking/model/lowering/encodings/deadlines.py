"""Keys of deadlines, and the formulas and effects that read and change them. See `model/real_time.py`."""

from collections.abc import Iterator, Sequence
from itertools import count

from dscheck.model_checking.model import domains
from dscheck.model_checking.model.domains import Bag, Enum, Int, List, Message, Record
from dscheck.model_checking.model.effects import Effect, Effects, If, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Expression,
    Literal,
    Read,
    empty_collection,
    fields_of,
)
from dscheck.model_checking.model.lowering.context import BOOL, FALSE, Lowering
from dscheck.model_checking.model.lowering.formulas.failure_conditions import item_at, length
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.real_time import (
    BOUND,
    CHANGES,
    EMPTY_ZONE,
    NATURAL,
    NOW,
    OVERDUE,
    WAITING,
    ZONE,
    Operation,
    change_domain,
    zone_domain,
)
from dscheck.model_checking.model.system import Variable
from dscheck.model_checking.model.timer_entries import Entry, is_running

ZERO = Literal(0, Int(0, 0))
UNLIMITED = Literal(None, BOUND)


def number(value: int | None) -> Literal:
    """Return the literal of a bound, which is None for no limit."""
    return UNLIMITED if value is None else Literal(value, Int(value, value))


def positions(items: Expression) -> Expression:
    """Return the indices of a list or bag. Iterating over a bag itself would skip equal elements."""
    return Apply("positions", (items,), List(NATURAL, None))


def timer_kind(process: str, timer: str) -> str:
    """Return the kind of the keys of a timer."""
    return f"timer {process}.{timer}"


def has_expired(lowering: Lowering, process: str, timer: str, entry: Entry) -> Expression:
    """Return the formula that a timer is no longer running, but its timeout has not been handled."""
    if flag := lowering.expired.get(f"{process}.{timer}"):
        return is_running(flag, entry)
    if (process, timer) not in lowering.configuration.durations.timers:
        return FALSE
    waiting = Read(WAITING, (), lowering.variables[WAITING].domain)
    return Apply("in", (_key(domains.element_of(waiting.domain), timer_kind(process, timer), *entry), waiting), BOOL)


def _key(keys: domains.Domain, kind: str, *fields: Expression) -> Apply:
    return Apply("message", (Literal(kind, Enum((kind,))), *fields), keys)


class Deadlines:
    """Builds the accesses to the variables that represent time.

    Attributes:
        may_wait: The kinds of key that can be in `WAITING`. For all others the tests are omitted.
    """

    def __init__(self, kinds: list[Record]) -> None:
        self.keys = Message((Record(NOW[0], ()), *kinds))
        self.may_wait: set[str] = set()
        self.now = Literal(NOW, self.keys)
        self.no_keys = empty_collection(List(self.keys, None))
        self.zone = Read(ZONE, (), zone_domain(self.keys))
        self.changes = Read(CHANGES, (), List(change_domain(self.keys), None))
        self.waiting = Read(WAITING, (), Bag(self.keys))
        self.overdue = Read(OVERDUE, (), Bag(self.keys))
        self._serial = count()

    def variables(self) -> Iterator[Variable]:
        """Yield the variables. The zone is last, since symmetry reduction permutes it only if all others are tied."""
        for read in (self.changes, self.waiting, self.overdue, self.zone):
            yield Variable(read.variable, (), read.domain, "time", hidden=True)

    def initial(self) -> Effects:
        """Return the effects that initialise the variables."""
        collections = (self.changes, self.waiting, self.overdue)
        empties = (Write(read.variable, (), empty_collection(read.domain)) for read in collections)
        return (*empties, Write(ZONE, (), Literal(EMPTY_ZONE, self.zone.domain)))

    def fresh(self, name: str, domain: domains.Domain) -> Bound:
        """Return a binder that is distinct from all others, and that labels do not show."""
        return internal(f"{name} {next(self._serial)}!", domain)

    def key(self, kind: str, *fields: Expression) -> Apply:
        """Build a key."""
        return _key(self.keys, kind, *fields)

    # The zone

    def is_pending(self, key: Expression) -> Expression:
        """Return the formula that the zone had a deadline with this key before the step."""
        return Apply("in", (key, fields_of(self.zone)[0]), BOOL)

    def is_due(self, key: Expression, ignored: Expression | None = None) -> Expression:
        """Return the formula that the first deadline with this key can be the next, apart from the `ignored` keys."""
        return Apply("is_due", (self.zone, key, ignored or self.no_keys), BOOL)

    def change(
        self,
        operation: Operation,
        key: Expression,
        position: Expression = ZERO,
        bounds: tuple[Expression, Expression] = (ZERO, ZERO),
        after: Expression | None = None,
    ) -> Write:
        """Record a `ZoneChange`, which takes effect at the end of the step."""
        item = self._listed(operation, key, position, *bounds, after or self.no_keys)
        return Write(CHANGES, (), Apply("concatenate", (self.changes, item), item.domain))

    def drop(self, key: Expression) -> Write:
        """Remove a deadline from the zone after `commit`."""
        stop = self._listed(Operation.STOP, key, ZERO, ZERO, ZERO, self.no_keys)
        return Write(ZONE, (), Apply("advance", (self.zone, stop), self.zone.domain))

    def _listed(self, operation: Operation, *fields: Expression) -> Expression:
        of = self.changes.domain
        return Apply("list", (Apply("tuple", (number(int(operation)), *fields), domains.element_of(of)),), of)

    def commit(self) -> Effects:
        """Apply the recorded changes. Doing so once per step keeps intermediate zones out of memory."""
        advance = Write(ZONE, (), Apply("advance", (self.zone, self.changes), self.zone.domain), mark="commit")
        return advance, Write(CHANGES, (), empty_collection(self.changes.domain))

    def commit_observing(self, observers: Sequence[Apply]) -> Effects:
        """Like `commit`, and move each of these deadlines to `OVERDUE` if it can be missed; see `properties.within`."""
        ignored = Literal(tuple(map(value_of_key, observers)), self.no_keys.domain)
        tests = (If(self.is_due(key, ignored), (self._note_overdue(key), self.drop(key)), ()) for key in observers)
        return (*self.commit(), *tests)

    def _note_overdue(self, key: Expression) -> Write:
        return Write(OVERDUE, (), Apply("add", (self.overdue, key), self.overdue.domain))

    # Queues, which consist of the waiting and then the pending deadlines with one key

    def is_waiting(self, key: Apply) -> Expression:
        """Return the formula that the first deadline of a queue has passed."""
        return Apply("in", (key, self.waiting), BOOL) if self._may_wait(key) else FALSE

    def count_waiting(self, key: Apply) -> Expression:
        """Return the number of deadlines of a queue that have passed."""
        return length(self.occurrences(self.waiting, key)) if self._may_wait(key) else ZERO

    def occurrences(self, bag: Expression, item: Expression) -> Expression:
        """Return a list with one element for each occurrence of an item in a bag."""
        at = self.fresh("position", NATURAL)
        is_item = Apply("==", (item_at(bag, at), item), BOOL)
        return Collected("list", at.name, positions(bag), is_item, at, List(NATURAL, None))

    def add_waiting(self, key: Apply) -> Write:
        """Add a deadline that has passed."""
        assert self._may_wait(key)
        return Write(WAITING, (), Apply("add", (self.waiting, key), self.waiting.domain))

    def remove(self, key: Apply, position: Expression = ZERO) -> Effect:
        """Remove a deadline from a queue, if it has one at this position."""
        if not self._may_wait(key):
            return self.change(Operation.STOP, key, position)
        take = Write(WAITING, (), Apply("take", (self.waiting, key), self.waiting.domain))
        if position == ZERO:
            return If(self.is_waiting(key), (take,), (self.change(Operation.STOP, key),))
        has_passed, pending = self._locate(key, position)
        return If(has_passed, (take,), (self.change(Operation.STOP, key, pending),))

    def duplicate(self, key: Apply, position: Expression, spread: Expression) -> Effect:
        """Duplicate a deadline of a queue. The twin of a pending one follows it by at most `spread` ticks."""
        if not self._may_wait(key):
            return self.change(Operation.COPY, key, position, (ZERO, spread))
        has_passed, pending = self._locate(key, position)
        return If(has_passed, (self.add_waiting(key),), (self.change(Operation.COPY, key, pending, (ZERO, spread)),))

    def _locate(self, key: Apply, position: Expression) -> tuple[Expression, Expression]:
        """Return whether the deadline at a position of a queue has passed, and else its position in the zone."""
        passed = self.count_waiting(key)
        return Apply("<", (position, passed), BOOL), Apply("-", (position, passed), NATURAL)

    def _may_wait(self, key: Apply) -> bool:
        return kind_of_key(key) in self.may_wait


def value_of_key(key: Apply) -> domains.Value:
    """Return the value of a key whose fields are literals."""
    return tuple(part.value for part in key.arguments if isinstance(part, Literal))


def kind_of_key(key: Apply) -> str:
    """Return the kind of a key that `Deadlines.key` has built."""
    kind = key.arguments[0]
    assert isinstance(kind, Literal)
    return str(kind.value)
