"""Countdowns in integer ticks, for timers, messages and pauses.

The countdown of a timer with a duration is under the key `("countdown", pid, name)` while it runs or waits.
"""

from fractions import Fraction
from math import inf
from typing import NamedTuple


class Countdown(NamedTuple):
    """The least and the greatest number of ticks until something happens."""

    least: int
    most: int | float
    waits: bool = False  # it has happened, and no handler has accepted it yet
    longest: int | float = inf  # of a timer: its greatest duration on its own clock
    follows: frozenset = frozenset()  # of a timer: the timers of its process that it cannot overtake

    def ticked(self):
        return self._replace(least=max(self.least - 1, 0), most=max(self.most - 1, 0))


WAITING = Countdown(0, 0, waits=True)


def of_timers(state, pid):
    """The countdowns of the timers of a process, by name."""
    return {key[2]: value for key, value in state.items() if key[0] == "countdown" and key[1] == pid and value}


def _with_timers(state, pid, countdowns):
    return {**state, **{("countdown", pid, name): value for name, value in countdowns.items()}}


def stopped(state, pid, name):
    """Return the state in which a timer with a duration neither runs nor waits."""
    rest = {other: value._replace(follows=value.follows - {name}) for other, value in of_timers(state, pid).items()}
    return _with_timers({**state, ("timer", pid, name): False}, pid, {**rest, name: None})


def started(program, state, pid, name, low, high):
    """Return the state after a timer is started for `low..high` on the clock of its process."""
    state = stopped(state, pid, name)
    drift = program.drift(pid.process)
    countdown = program.countdown(low / Fraction(1 + drift), high / Fraction(1 - drift))
    if drift:  # On a perfect clock, the countdowns themselves keep the order.
        follows = frozenset(other for other, value in of_timers(state, pid).items() if value.longest <= low)
        countdown = countdown._replace(longest=high, follows=follows)
    return _with_timers({**state, ("timer", pid, name): True}, pid, {name: countdown})


def expired(state, pid, name):
    """Return the state after a timer expires. Those that it follows must then expire at the same instant."""
    countdowns = of_timers(state, pid)
    overtaken = {other: countdowns[other]._replace(most=0) for other in countdowns[name].follows}
    return stopped(_with_timers(state, pid, overtaken), pid, name)
