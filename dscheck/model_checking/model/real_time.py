"""How a transition system represents real time: the vocabulary that the lowering, the engines and reports share.

A *deadline* is the instant at which a running timer expires, a message arrives or a pause ends. A state has a *zone*,
the set of possible times that remain until its deadlines, so one state stands for a state class (B. Berthomieu and
M. Diaz, IEEE TSE 17(3), 1991). `semantics/zones.py` defines the operations on zones.

Zones are ordinary values of ordinary variables, so stores, threads, checkpoints and all kinds of search work unchanged:

    ZONE        the pending deadlines and the bounds on their differences
    CHANGES     what the current step does to the zone; it is empty between steps
    WAITING     the deadlines that have passed although their timeout or message could not be handled yet
    OVERDUE     the instances of `within` properties whose deadline can be missed

A deadline is named by a *key*, which is a tagged value like a message:

    ("timer Node.lease", owner)
    ("timer Node.retry", owner, index)              for an entry of an indexed timer
    ("channel A->B", sender, receiver)              in a FIFO network
    ("channel A->B", sender, receiver, message)     in an unordered one
    ("pause Node", owner)
    ("within NAME", value of a parameter, …)
    ("now",)                                        it is due immediately, so no time can pass

Messages with equal keys form a queue, oldest first, in which the waiting ones precede the pending ones.
"""

from collections.abc import Mapping
from dataclasses import field
from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple

from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.model_checking.model.domains import Domain, Int, List, Message, Optional, Record, Tuple, Value
from dscheck.model_checking.model.durations import Durations
from dscheck.model_checking.model.effects import Effects

if TYPE_CHECKING:
    from fractions import Fraction

ZONE = "zone·"
CHANGES = "zone changes·"
WAITING = "waiting·"
OVERDUE = "overdue·"
NOW = ("now",)
EPILOGUE = "epilogue·"  # Names an empty block. What follows it in a step concerns only time and properties.

# The bounds are nominal. No range check uses them, and only the native engine limits the size of a number.
NATURAL = Int(0, 2**62)
BOUND = Optional(Int(-NATURAL.high, NATURAL.high))  # None is infinity.
EMPTY_ZONE: Value = ((), (0,))


class Operation(IntEnum):
    """The kinds of `ZoneChange`, numbered as in `zones.h`. Every step begins with `WAIT` or `REACH`."""

    WAIT = 0  # Any time passes, up to the earliest deadline.
    REACH = 1  # Time passes until the first deadline with this key, which must be the earliest of all.
    START = 2  # A deadline is added, `low` to `high` from now, and not before those with the same key or in `after`.
    STOP = 3  # The deadline with this key and `number` is removed, if there is one.
    COPY = 4  # That deadline gets a twin with the same bounds, which follows it by at most `high`.
    # The others occur only with physical clocks; see `physical_time.py`. The *other* key is the one in `after`.
    READ = 5  # This clock moves forward by any amount, to within `low` of the present.
    LIMIT = 6  # This variable minus the other is within the strict or weak bound `high`, if both exist.
    ASSIGN = 7  # A variable with this key is added. It is the other plus `high`, less up to `low`.
    RENAME = 8  # At `SETTLE`, these deadlines get the other key. For a time, a new variable that is `high` later does.
    SETTLE = 9  # The other stored times are removed, and bounds beyond `high` are widened.


class ZoneChange(NamedTuple):
    """One item of `CHANGES`. States hold it as a plain tuple.

    Attributes:
        number: The position among the deadlines with this key. For `START`, an index into `Timing.sources`.
        low: In ticks, and widened by the drift.
        high: Likewise, or None for no limit.
        after: The other timers of the same clock that are known to expire no later.
    """

    operation: int
    key: Value
    number: int
    low: int
    high: int | None
    after: tuple[Value, ...]


def zone_domain(keys: Message) -> Record:
    """Return the domain of zones: the keys, and a matrix by rows whose first variable is the present."""
    return Record(ZONE, (("keys", List(keys, None)), ("bounds", List(BOUND, None))))


def is_zone(domain: Domain) -> bool:
    """Return whether this is a `zone_domain`. Whoever reorders its keys must reorder the matrix too."""
    return isinstance(domain, Record) and domain.name == ZONE


def change_domain(keys: Message) -> Tuple:
    """Return the domain of a `ZoneChange`."""
    return Tuple((Int(0, len(Operation) - 1), keys, NATURAL, NATURAL, BOUND, List(keys, None)))


@record
class History:
    """A run from an initial state of the spec.

    Attributes:
        states: The visited states.
        changes: The `ZoneChange`s of the `on start` handlers, and then those of each step.
    """

    states: tuple[tuple[Value, ...], ...]
    changes: tuple[tuple[Value, ...], ...]


@record
class Timing:
    """What the zones of a system mean.

    Attributes:
        durations: The settings of the check.
        ticks: The number of ticks in one unit of the spec. Zones count ticks, so that all bounds are integers.
        keys: The domain of the keys.
        sources: The duration of each `START` as it is written, or None if it has none.
        monitors: The kind of the keys of each `within` property. Such a deadline never holds time back.
        longest: The greatest finite duration or amount that is added to a time, in real time and the unit of the spec.
        clocks: The variable of the zone that holds the reading of each physical clock, by process set and ID.
        ignored_drift: The process sets whose physical clock is read, and has a drift but no declared offset.
        targets: The variable that holds the time for which a timer of `start … until` waits, by the timer's key.
        pulse: With clocks and liveness, the body of the step that restarts the hidden timer of `clock_variants.py`.
        temporaries: The variables that hold what depends on a comparison of times, within one step.
        flags: The variables in which each step records whether its times violate a `step` property or `final`.
        lead_ins: If the system starts midway, the run that leads to each of its initial states.
    """

    durations: Durations
    ticks: Fraction
    keys: Message
    sources: tuple[syntax.Expression | None, ...]
    monitors: Mapping[str, str]
    longest: Fraction = field(repr=False)
    clocks: Mapping[tuple[str, int], int] = field(default_factory=dict)
    ignored_drift: tuple[str, ...] = ()
    targets: Mapping[Value, int] = field(default_factory=dict, repr=False)
    pulse: Effects = field(default=(), compare=False, repr=False)
    temporaries: frozenset[str] = field(default=frozenset(), compare=False, repr=False)
    flags: frozenset[str] = field(default=frozenset(), compare=False, repr=False)
    lead_ins: Mapping[tuple[Value, ...], History] = field(default_factory=dict, compare=False, repr=False)

    @property
    def is_exact(self) -> bool:
        """Whether every run of the system is possible in real time.

        The timers of a drifting clock are bounded one by one, as if each had a clock of its own. That allows more
        runs, so a property that holds does hold, but a counterexample or witness needs confirmation. So does the
        widening of zones with physical clocks.
        """
        return not self.durations.offsets and not any(
            process in self.durations.drift for process, _ in self.durations.timers
        )
