"""The kinds of fault that `dscheck run` can inject into a real program, such as `pause`, `restart` and `partition`.

Each kind is one `Kind` in the table `BUILT_IN`, which says how it begins and ends, and what it needs. Other modules
work from that table, so a new kind needs no change to them. `injector` decides when to begin a fault, and on which
node, its *victim*. The functions here then act on the `Cluster`, which holds the processes of the run.

A fault is also reported in the run's log, where the user's rules can match it:

    pause of 2 begins
    pause of 2 ends
"""

from collections.abc import Callable
from enum import Flag, auto
from functools import partial
from itertools import islice
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING

from dscheck.base.record import mutable, record
from dscheck.base.wording import counted
from dscheck.fault_injection.config import STDIN_NAME, FaultSettings
from dscheck.fault_injection.network import links
from dscheck.fault_injection.run_log import Line

if TYPE_CHECKING:  # It needs Linux.
    from dscheck.fault_injection.processes.cluster import Cluster

_IMMEDIATE_RESTART_SHARE = 0.5
_MAX_LISTED_PATHS = 3


class Need(Flag):
    """What a kind demands of the run file and of the system."""

    NOTHING = 0
    DOWN_LINE = auto()  # The user's rules must recognize the line that reports a kill, such as `killed node 2`.
    PEERS = auto()  # There must be a second node.
    NETWORK = auto()  # Each node must have a network of its own.
    CLOCK = auto()  # Each node must preload the library that shifts its wall clock.


@mutable
class Hit:
    """One fault on one node. The functions `begin` and `end` of its kind receive it, and fill in its last fields.

    Attributes:
        seconds: how long it is to last; None if it is permanent.
        random: the source of its further choices, such as the links to cut. The seed of the run determines it.
        detail: `begin` may describe these choices here, and `end` what the fault has left behind.
        effect: `end` counts here what the fault has affected, if its kind has a `unit`.
        onset: set by `begin` if the fault may act before its line is logged: that time, in microseconds of the run.
    """

    kind: "Kind"
    victim: str
    seconds: float | None
    random: Random
    detail: str = ""
    effect: int | None = None
    onset: int | None = None

    def line(self, verb: str) -> str:
        """Return the text which says that the fault `begins` or `ends`."""
        detail = f" ({self.detail})" if self.detail and verb == "begins" else ""
        return f"{self.kind.name} of {self.victim} {verb}{detail}"

    def announce(self, cluster: "Cluster", verb: str) -> Line:
        """Add that text to the log, and return the new line."""
        return cluster.say(self.line(verb))


def _up_to_length(length: float, random: Random) -> float:
    return random.uniform(length / 2, length)


def _often_none(length: float, random: Random) -> float:
    """Draw the duration of a restart, which is often 0 so that the node comes back immediately."""
    return 0 if random.random() < _IMMEDIATE_RESTART_SHARE else _up_to_length(length, random)


@record
class Kind:
    """A kind of fault.

    Attributes:
        begin: begins the fault, and returns the line of the log that reports it.
        end: ends the fault; None if it is permanent.
        duration: draws the seconds of a temporary fault, given the run file's `length`, which is the maximum.
        unit: what its effect is counted in, such as `packet`. It is empty if the fault always has an effect.
        without_effect: tells the user why that count may have stayed 0, as the end of a sentence.
        is_idle_safe: the runs pass even if no fault has had an effect. A wrong clock cannot harm a program that never
            reads it, whereas a partition that meets no packet has tested nothing.
        is_reserved: a run file may not define a kind of its own under this name.
    """

    name: str
    begin: Callable[["Cluster", Hit], Line]
    end: Callable[["Cluster", Hit], None] | None
    duration: Callable[[float, Random], float] = _up_to_length
    needs: Need = Need.NOTHING
    unit: str = ""
    without_effect: str = ""
    is_idle_safe: bool = False
    is_reserved: bool = False


# --- Processes ---


def _crash(cluster: "Cluster", hit: Hit) -> Line:
    return cluster.crash(hit.victim)


def _start_again(cluster: "Cluster", hit: Hit) -> None:
    hit.detail = _files_in(cluster.folder_of(hit.victim))
    cluster.start(hit.victim)


def _files_in(folder: Path) -> str:
    """Describe what a restarted node finds, if that is little. A kill within a rewrite leaves an empty file."""
    try:
        paths = list(islice((path for path in folder.rglob("*") if path.name != STDIN_NAME), _MAX_LISTED_PATHS + 1))
        sizes = {str(path.relative_to(folder)): path.stat().st_size for path in paths if path.is_file()}
    except OSError:  # The node runs as another user, say.
        return ""
    if len(paths) > _MAX_LISTED_PATHS or not sizes:
        return ""
    return "finds " + ", ".join(f"`{name}` with {counted(size, 'byte')}" for name, size in sorted(sizes.items()))


def _pause(cluster: "Cluster", hit: Hit) -> Line:
    return cluster.pause(hit.victim, hit.line("begins"))


def _resume(cluster: "Cluster", hit: Hit) -> None:
    hit.announce(cluster, "ends")  # It precedes whatever the victim does next.
    if hit.victim in cluster.running:
        cluster.running[hit.victim].resume()


# --- The network ---


def _disturb(draw: links.Drawing, cluster: "Cluster", hit: Hit) -> Line:
    assert cluster.networks is not None
    assert hit.seconds is not None
    disturbance = draw(hit.victim, cluster.networks.nodes, hit.seconds, hit.random)
    hit.detail = disturbance.description
    cluster.networks.begin(hit.victim, disturbance)
    return hit.announce(cluster, "begins")


def _end_disturbance(cluster: "Cluster", hit: Hit) -> None:
    assert cluster.networks is not None
    hit.announce(cluster, "ends")
    hit.effect = cluster.networks.end(hit.victim)


def _network_kind(
    name: str, draw: links.Drawing, without_effect: str, needs: Need = Need.NOTHING, *, is_reserved: bool = False
) -> Kind:
    return Kind(
        name,
        partial(_disturb, draw),
        _end_disturbance,
        needs=Need.NETWORK | needs,
        unit="packet",
        without_effect=without_effect,
        is_reserved=is_reserved,
    )


_NO_PEER_TRAFFIC = "it met no packet between two nodes; `isolate` also cuts a node off from services and clients"
_NO_TRAFFIC = "it met no packet, and it does not affect files or Unix sockets"
_NO_DATAGRAM = "it met no UDP packet; for TCP, use `reset` or `delay`"
_NO_STREAM = "it met no TCP packet with data; for UDP, use `loss` or `duplicate`"


# --- Clocks ---


def _shift_clock(cluster: "Cluster", hit: Hit) -> Line:
    offset = hit.random.choice((-1, 1)) * hit.random.uniform(0.5, 1) * cluster.clocks.skew
    hit.detail = f"{offset:+.3f} s" if abs(offset) >= 1 else f"{offset * 1000:+.4g} ms"
    line = hit.announce(cluster, "begins")  # It precedes whatever the victim prints with the wrong time.
    cluster.clocks.shift(hit.victim, offset, cluster.process_ids(hit.victim))
    return line


def _restore_clock(cluster: "Cluster", hit: Hit) -> None:
    hit.announce(cluster, "ends")  # The jump back may be what the victim stumbles over.
    hit.effect = cluster.clocks.restore(hit.victim, cluster.process_ids(hit.victim))


# --- Kinds that the run file defines by two shell commands ---


def _begin_own(cluster: "Cluster", hit: Hit) -> Line:
    hit.onset = cluster.log.now()  # The program may react while the command still runs.
    cluster.own_faults.begin(hit.kind.name, hit.victim)
    return hit.announce(cluster, "begins")


def _end_own(cluster: "Cluster", hit: Hit) -> None:
    hit.announce(cluster, "ends")
    cluster.own_faults.end(hit.victim)


# --- The table ---

PAUSE = Kind("pause", _pause, _resume, is_reserved=True)
RESTART = Kind("restart", _crash, _start_again, _often_none, Need.DOWN_LINE, is_reserved=True)
KILL = Kind("kill", _crash, None, needs=Need.DOWN_LINE, is_reserved=True)
CLOCK = Kind(
    "clock",
    _shift_clock,
    _restore_clock,
    needs=Need.CLOCK,
    unit="reading",
    without_effect="no node read its wall clock while it was shifted",
    is_idle_safe=True,
)
_ROWS = (
    PAUSE,
    RESTART,
    KILL,
    CLOCK,
    _network_kind("partition", links.partition, _NO_PEER_TRAFFIC, Need.PEERS, is_reserved=True),
    _network_kind("isolate", links.isolate, _NO_TRAFFIC),
    _network_kind("split", links.split, _NO_PEER_TRAFFIC, Need.PEERS),
    _network_kind("delay", links.delay, _NO_TRAFFIC),
    _network_kind("loss", links.loss, _NO_DATAGRAM),
    _network_kind("duplicate", links.duplicate, _NO_DATAGRAM),
    _network_kind("reset", links.reset, _NO_STREAM),
)
BUILT_IN = {kind.name: kind for kind in _ROWS}
DEFAULT_KINDS = (RESTART.name, PAUSE.name)


def known_kinds(settings: FaultSettings) -> dict[str, Kind]:
    """Return the built-in kinds and those of the run file, which replace any of the same name."""
    return BUILT_IN | {name: Kind(name, _begin_own, _end_own) for name in settings.commands}


def listed_kinds(settings: FaultSettings) -> tuple[Kind, ...]:
    """Return the kinds that the run file lists in `kinds`. One that is listed twice is drawn twice as often."""
    known = known_kinds(settings)
    return tuple(known[name] for name in settings.kinds)


def kind_that_needs(settings: FaultSettings, need: Need) -> Kind | None:
    """Return the first listed kind that has a need, or None."""
    return next((kind for kind in listed_kinds(settings) if need in kind.needs), None)
