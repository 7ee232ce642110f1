"""Defines a kind of fault (`Kind`), and one fault of that kind (`Hit`). The table of all kinds is in `faults.kinds`.

The functions of a kind act on the `Cluster`, which holds the processes of the run. They also report the fault in the
run's log, where the user's rules can match it:

    pause of 2 begins
    pause of 2 ends
"""

from collections.abc import Callable
from enum import Flag, auto
from random import Random
from typing import TYPE_CHECKING

from dscheck.base.record import mutable, record
from dscheck.fault_injection.output.run_log import Line
from dscheck.fault_injection.processes.resource import Resource
from dscheck.run_results.runs import ALL_NODES

if TYPE_CHECKING:  # It needs Linux.
    from dscheck.fault_injection.processes.cluster import Cluster

Wait = Callable[[Callable[[], object], float], bool]  # like `Cluster.wait`; other faults end on time meanwhile


class Need(Flag):
    """What a kind demands of the run file and of the system."""

    NOTHING = 0
    DOWN_LINE = auto()  # The user's rules must recognize the line that reports a kill, such as `killed node 2`.
    PEERS = auto()  # There must be a second node.
    PRIVATE_NETWORK = auto()  # The run must have a network namespace of its own.
    FILES = auto()  # A sweep tries it only on nodes that keep files in their folders.


@mutable
class Hit:
    """One fault. The functions `begin` and `end` of its kind receive it, and fill in its last fields.

    Attributes:
        victims: the nodes that it hits. There is one, unless its kind `hits_all`.
        seconds: how long it is to last; None if it is permanent.
        random: the source of its further choices, such as the links to cut. The seed of the run determines it.
        detail: `begin` may describe these choices here, and `end` what the fault has left behind.
        effect: `end` counts here what the fault has affected, if its kind has a `unit`.
        onset: set by `begin` if the fault may act before its line is logged: that time, in microseconds of the run.
    """

    kind: Kind
    victims: tuple[str, ...]
    seconds: float | None
    random: Random
    detail: str = ""
    effect: int | None = None
    onset: int | None = None

    @property
    def victim(self) -> str:
        """The node that it hits, or the words `all nodes`."""
        return ALL_NODES if self.kind.hits_all else self.victims[0]

    def line(self, verb: str) -> str:
        """Return the text which says that the fault `begins` or `ends`."""
        detail = f" ({self.detail})" if self.detail and verb == "begins" else ""
        return f"{self.kind.name} of {self.victim} {verb}{detail}"

    def announce(self, cluster: Cluster, verb: str) -> Line:
        """Add that text to the log, and return the new line."""
        return cluster.say(self.line(verb))


def up_to_length(length: float, random: Random) -> float:
    """Draw the usual duration of a fault."""
    return random.uniform(length / 2, length)


@record
class Kind:
    """A kind of fault.

    Attributes:
        begin: begins the fault, and returns the line of the log that reports it.
        end: ends the fault; None if it is permanent.
        duration: draws the seconds of a temporary fault, given the run file's `length`, which is the maximum.
        lead_in: precedes `begin`, and may wait for the best moment to hit the victims.
        resource: what must be set up before the nodes start, if anything.
        unit: what its effect is counted in, such as `packet`. It is empty if the fault always has an effect.
        without_effect: tells the user why that count may have stayed 0, as the end of a sentence.
        is_idle_safe: the runs pass even if no fault has had an effect. A wrong clock cannot harm a program that never
            reads it, whereas a partition that meets no packet has tested nothing.
        is_reserved: a run file may not define a kind of its own under this name.
        restarts: it kills its victims, and ends by starting them again.
        hits_all: it hits all of the run file's `victims` at the same moment, whatever `max_down` says.
        is_outage: it can keep the others from hearing its victim, so that one of them takes over.
    """

    name: str
    begin: Callable[[Cluster, Hit], Line]
    end: Callable[[Cluster, Hit], None] | None
    duration: Callable[[float, Random], float] = up_to_length
    needs: Need = Need.NOTHING
    resource: type[Resource] | None = None
    unit: str = ""
    without_effect: str = ""
    is_idle_safe: bool = False
    is_reserved: bool = False
    restarts: bool = False
    hits_all: bool = False
    is_outage: bool = True
    lead_in: Callable[[Cluster, Hit, Wait], None] | None = None
