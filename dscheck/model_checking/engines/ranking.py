"""The states of a system in which Lamport timestamps are ranks; `reductions/lamport_ranks.py` builds such a system.

The k distinct *stored* timestamps, those in variables and declared message fields, are 2, 4, …, 2k. The odd *positions*
lie between and around them. A clock, and the copy that a message carries, is a lower bound: the greatest stored
timestamp that it is known to have reached, or 0.

Lowering a bound only adds runs. It adds none if the bound cannot raise a clock that is read later, and then it is set
to 0: a carried clock that its receiver has reached, and any bound that all the processes have reached that are not
*retired*, which means that they may still read `now`.

This is the definition. The native runtime does the same in `ranks.c`.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace

from dscheck.model_checking.engines.relabelling import renamed
from dscheck.model_checking.model.domains import Domain, Id, Int, List, Record, Stamp, holds_stamps, marked
from dscheck.model_checking.model.expressions import Read
from dscheck.model_checking.model.layout import Layout, State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.semantics.normalise import normalise

MAX_STORED = 31  # as in ranks.c
POSITIONS = Read("positions·", (), List(Int(1, 2 * MAX_STORED + 1), None))  # 1 to 2k + 1
NOW = "now!"  # names the choice of a position
CARRIED_FIELD = "@clock"
STORED = Id("stored timestamp·", 0)
CARRIED = Id("carried clock·", 0)


def retired_variable(clock: str) -> str:
    """Return the name of the variable which says that a process never reads its clock again."""
    return f"{clock} is retired·"


def carries_bound(kind: Record) -> bool:
    """Return whether a kind of message keeps its carried clock when bounds are coarse; see `eager_deliveries`."""
    return any(holds_stamps(domain) for _, domain in kind.declared_fields)


def is_ranked(system: System) -> bool:
    """Return whether the timestamps of a system are ranks."""
    return any(variable.name == POSITIONS.variable for variable in system.variables)


def with_marked_timestamps(domain: Domain) -> Domain:
    """Replace each timestamp in a domain by `STORED` or `CARRIED`."""

    def mark(part: Domain) -> Domain:
        if isinstance(part, Record) and CARRIED_FIELD in dict(part.fields):
            return replace(part, fields=tuple((dict(part.fields) | {CARRIED_FIELD: CARRIED}).items()))
        return STORED if isinstance(part, Stamp) else part

    return marked(domain, mark)


class Ranking:
    """Where the timestamps of a ranked system are.

    Attributes:
        clocks: For the slot of each clock, the slot which says that it is retired.
        domains: For each other slot with timestamps, its domain `with_marked_timestamps`.
        receivers: For the slot of each channel to a process with a clock, the slot of that clock.
    """

    def __init__(self, layout: Layout) -> None:
        self.positions = layout.base[POSITIONS.variable]
        self.clocks: dict[int, int] = {}
        self.domains: dict[int, Domain] = {}
        self.receivers: dict[int, int] = {}
        for slot in layout.clocked:
            variable, indices = layout.slots[slot]
            if variable.role == "clock":
                self.clocks[slot] = layout.slot(retired_variable(variable.name), indices)
                continue
            self.domains[slot] = with_marked_timestamps(variable.domain)
            if variable.role == "channel" and (clock := f"{variable.indices[1].process}.clock") in layout.base:
                self.receivers[slot] = layout.slot(clock, indices[1:])

    def ranked(self, state: State) -> State:
        """Rank a state whose timestamps are exact, or are the positions that a step has left."""
        stored: dict[int, int] = defaultdict(int)
        carried: dict[int, int] = defaultdict(int)
        for slot, domain in self.domains.items():  # The look-ups collect the timestamps.
            renamed(domain, state[slot], {STORED.process: stored, CARRIED.process: carried})
        order = sorted(stored)

        def rank(stamp: int, redundant: int = 0) -> int:
            position = 2 * bisect_right(order, stamp)
            return position if position > redundant else 0

        row = list(state)
        row[self.positions] = tuple(range(1, 2 * len(order) + 2))
        readable = [rank(state[clock]) for clock, retired in self.clocks.items() if not state[retired]]
        least = min(readable, default=2 * len(order))
        for clock, retired in self.clocks.items():
            row[clock] = rank(state[clock], least if state[retired] else 0)
        ranks = {stamp: rank(stamp) for stamp in order}
        for slot, domain in self.domains.items():
            redundant = least
            if slot in self.receivers:
                redundant = max(least, row[self.receivers[slot]])
            bounds = {stamp: rank(stamp, redundant) for stamp in carried}
            row[slot] = renamed(domain, state[slot], {STORED.process: ranks, CARRIED.process: bounds})
        return tuple(row)


def as_stored(system: System, states: Iterable[State]) -> list[State]:
    """Return the distinct states with their timestamps as a search stores them: ranked, or shifted to start at 0."""
    layout = layout_of(system)
    if is_ranked(system):
        return list(dict.fromkeys(map(Ranking(layout).ranked, states)))
    return list(dict.fromkeys(normalise(layout, state) for state in states))
