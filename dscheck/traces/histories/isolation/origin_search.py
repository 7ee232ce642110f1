"""Searches with z3 for origins of repeated values under which a history satisfies a level.

The formula follows Biswas & Enea (OOPSLA 2019). Transactions commit in a total order. Each read returns the state of
its key at some cut of that order before its own transaction, and the cut includes every writer that the transaction
sees. The levels differ in what a transaction sees. The formula is SMT-LIB text, which z3 reads fastest.
"""

from collections.abc import Iterable, Iterator
from itertools import combinations, islice, permutations
from math import inf

from dscheck.base import smt
from dscheck.base.limits import BudgetExhausted, Deadline, DeadlineExceeded
from dscheck.traces.events.history import FAILED, NEVER, OK
from dscheck.traces.histories.isolation.anomalies import NOBODY
from dscheck.traces.histories.isolation.origins import Attribution, Origins, Read
from dscheck.traces.histories.isolation.session_order import SessionOrder
from dscheck.traces.options import STRICT, IsolationLevel

MAX_TRANSACTIONS = 500
_MAX_STATEMENTS = 300_000
_QUICK_RESOURCES = 2_000_000  # z3's `rlimit`, which is the same on every machine


class TooLarge(Exception):
    """The history is too large for the formula."""


def find_attribution(
    origins: Origins, sessions: SessionOrder | None, level: IsolationLevel, seconds: float | None
) -> Attribution | None:
    """Return origins under which the level is satisfied, or None if there are none.

    Args:
        origins: of a history in which every read has a possible origin.
        sessions: the session order, if it is required.
        level: the level to satisfy.
        seconds: the CPU time for the search; None for a small, fixed amount of work.

    Raises:
        TooLarge: the formula would be too large.
        BudgetExhausted: the time or the work ran out.
    """
    table = origins.table
    if len(table.effective) > MAX_TRANSACTIONS:
        raise TooLarge
    statements = list(islice(_Formula(origins, sessions, level).statements(), _MAX_STATEMENTS + 1))
    if len(statements) > _MAX_STATEMENTS:
        raise TooLarge
    solver = smt.new_core_solver(smt.new_context(), rlimit=_QUICK_RESOURCES if seconds is None else 0)
    solver.from_string("\n".join(statements))
    try:
        if not smt.check(solver, Deadline(seconds, counts_cpu_time=True)):
            return None
    except smt.GaveUp, DeadlineExceeded:
        raise BudgetExhausted from None
    model = solver.model()
    values = {name.name(): model[name].sexpr() for name in model.decls() if name.name().startswith(("commit", "cut"))}
    committed = [one for one in range(len(table)) if values.get(f"committed{one}") == "true"]
    commits = [inf] * len(table)
    for transaction in committed:
        commits[transaction] = int(values[f"commit{transaction}"])
    writers = {
        read.place: next((one for one in origins.updates[read.key] if commits[one] == int(values[_cut(read)])), NOBODY)
        for read in origins.reads
        if read.place in origins.ambiguous and read.key not in origins.lists
    }
    return Attribution(commits, writers)


class _Formula:
    """The constraints of one level. Commit times are positive, so a cut at 0 gives the initial state."""

    def __init__(self, origins: Origins, sessions: SessionOrder | None, level: IsolationLevel) -> None:
        self._origins = origins
        self._table = origins.table
        self._level = level
        self._transactions: list[int] = (origins.table.outcomes != FAILED).nonzero()[0].tolist()
        self._session_pairs = [pair for pair in (sessions.pairs if sessions else ()) if pair[1] in self._transactions]
        self._writers = sorted({writer for updates in origins.updates.values() for writer in updates})
        self._list_numbers = {key: number for number, key in enumerate(origins.updates) if key in origins.lists}

    def statements(self) -> Iterator[str]:
        """Yield the declarations, and then the assertions."""
        for one in self._transactions:
            yield f"(declare-const committed{one} Bool) (declare-const commit{one} Int) (declare-const start{one} Int)"
        for read in self._origins.reads:
            yield f"(declare-const {_cut(read)} Int)"
        for key, number in self._list_numbers.items():
            yield from (f"(declare-const offset{number}_{writer} Int)" for writer in self._origins.updates[key])
        if self._level in ("read-atomic", "causal"):
            for reader in self._transactions:
                yield from (f"(declare-const {self._sees(reader, writer)} Bool)" for writer in self._writers)
        for constraints in (self._commit_order(), self._list_offsets(), self._reads(), self._visibility()):
            yield from (f"(assert {constraint})" for constraint in constraints)

    def _sees(self, reader: int, writer: int) -> str:
        if self._level in ("read-atomic", "causal"):
            return f"sees{reader}_{writer}"
        return "false" if self._level == "read-committed" else f"(< commit{writer} start{reader})"

    def _commit_order(self) -> Iterator[str]:
        scale = len(self._table) + 1  # leaves room for all commits between two events
        for one in self._transactions:
            if self._table.outcomes[one] == OK:
                yield f"committed{one}"
            yield f"(< 0 start{one})"
            yield f"({'<=' if self._level == 'snapshot-isolation' else '='} start{one} commit{one})"
            if self._level == STRICT:
                end = self._table.ends.item(one) if self._table.outcomes[one] == OK else NEVER
                yield f"(< {scale * self._table.calls.item(one)} commit{one} {scale * end})"
        yield from (f"(< commit{earlier} start{later})" for earlier, later in self._session_pairs)
        for one, other in self._conflicting_writers():
            both = f"(and committed{one} committed{other})"
            yield f"(=> {both} (or (< commit{one} start{other}) (< commit{other} start{one})))"

    def _conflicting_writers(self) -> Iterator[tuple[int, int]]:
        """Yield the pairs of transactions that write a common key. Only their commits must be at different times."""
        seen = set()
        for updates in self._origins.updates.values():
            for pair in combinations(updates, 2):
                if pair not in seen:
                    seen.add(pair)
                    yield pair

    def _list_offsets(self) -> Iterator[str]:
        """Give the appends of each transaction a range of indices in their list, in commit order."""
        for key, number in self._list_numbers.items():
            updates = self._origins.updates[key]
            for one, other in permutations(updates, 2):
                in_order = f"(and committed{one} committed{other} (< commit{one} commit{other}))"
                yield f"(=> {in_order} (<= (+ offset{number}_{one} {len(updates[one])}) offset{number}_{other}))"

    def _reads(self) -> Iterator[str]:
        for read in self._origins.reads:
            reader, _ = read.place
            yield f"(< {_cut(read)} start{reader})"
            if read.key in self._origins.lists:
                yield from self._list_contents(read)
            else:
                yield _any(_reads_version(read, writer) for writer in self._origins.writers_of(read))
            for writer in self._other_writers(read):
                must_include = self._sees(reader, writer)
                if read.follows_append:
                    must_include = f"(< commit{writer} commit{reader})"
                elif self._level in ("serializable", STRICT):
                    must_include = f"(<= commit{writer} commit{reader})"  # A tie could hide write skew.
                yield f"(=> (and committed{writer} {must_include}) (<= commit{writer} {_cut(read)}))"

    def _other_writers(self, read: Read) -> list[int]:
        return [writer for writer in self._origins.updates.get(read.key, ()) if writer != read.place[0]]

    def _list_contents(self, read: Read) -> Iterator[str]:
        """The appends up to the cut match disjoint parts of the list, and have its length in total."""
        lengths = []
        for writer in self._other_writers(read):
            block = tuple(label.value for label in self._origins.updates[read.key][writer])
            offset = f"offset{self._list_numbers[read.key]}_{writer}"
            matches = [index for index in range(len(read.value)) if read.value[index : index + len(block)] == block]
            yield f"(=> {_includes(read, writer)} {_any(f'(= {offset} {index})' for index in matches)})"
            lengths.append(f"(ite {_includes(read, writer)} {len(block)} 0)")
        yield f"(= (+ 0 0 {' '.join(lengths)}) {len(read.value)})"

    def _visibility(self) -> Iterator[str]:
        """Say what a transaction sees at the levels where that does not follow from its start."""
        if self._level not in ("read-atomic", "causal"):
            return
        writers = set(self._writers)
        parents = set(self._session_pairs)
        earlier_in_session: dict[int, set[int]] = {}
        for earlier, later in self._session_pairs:
            earlier_in_session.setdefault(later, set()).update(earlier_in_session.get(earlier, ()), (earlier,))
        for reader, predecessors in earlier_in_session.items():
            yield from (self._sees(reader, writer) for writer in sorted(predecessors & writers))
        for read in self._origins.reads:
            is_list = read.key in self._origins.lists
            for writer in self._other_writers(read) if is_list else self._origins.writers_of(read):
                if writer != NOBODY:
                    parents.add((writer, read.place[0]))
                    reads_from = _includes(read, writer) if is_list else _reads_version(read, writer)
                    yield f"(=> {reads_from} {self._sees(read.place[0], writer)})"
        for parent, reader in sorted(parents) if self._level == "causal" else ():
            sees_parent = self._sees(reader, parent) if parent in writers else "true"
            for writer in self._writers:
                yield f"(=> (and {sees_parent} {self._sees(parent, writer)}) {self._sees(reader, writer)})"


def _cut(read: Read) -> str:
    reader, step = read.place
    return f"cut{reader}_{step}"


def _includes(read: Read, writer: int) -> str:
    return f"(and committed{writer} (<= commit{writer} {_cut(read)}))"


def _reads_version(read: Read, writer: int) -> str:
    return f"(= {_cut(read)} 0)" if writer == NOBODY else f"(and committed{writer} (= {_cut(read)} commit{writer}))"


def _any(options: Iterable[str]) -> str:
    return f"(or false {' '.join(options)})"
