"""Timed protocols of two processes as tables, which an oracle can read without dscheck. Times are in milliseconds.

Every start and every send costs fuel, so only actions can repeat without end.
"""

from dataclasses import dataclass
from fractions import Fraction
from random import Random

from tests.support.generators.protocols.context import indented

PEER = {"A": "B", "B": "A"}
NETWORK = "network"  # the writer of `cut` and `heal`
FUEL = 2
_DURATIONS = [(500, 500), (1000, 1000), (2000, 2000), (0, 500), (500, 1500), (1000, None)]


@dataclass(frozen=True)
class Row:
    """A step. It is disabled while `x` is `blocked_at`, adds one to `x`, and has its other effects while fuel lasts."""

    blocked_at: int | None
    starts: tuple  # pairs of an entry of the timer and a duration
    stops: tuple
    sends: bool


@dataclass(frozen=True)
class Table:
    rows: dict  # by process, and `act`, `timeout` or `receive`
    entries: dict  # the size of each process's timer
    drift: dict
    started: frozenset  # the processes whose `on start` starts entry 0
    is_fifo: bool
    delay: tuple
    fault: str  # `loss`, `duplicate`, the process that may pause, or nothing
    pause: tuple
    within: int | None  # the deadline of `A.x == 1 ~> A.x != 1`
    mortal: str  # the process that may crash and recover once, or nothing
    on_cut: str  # `wait` or `drop` if the link may fail and heal once, or nothing

    def spec(self):
        lines = ["protocol Table", "message ToA, ToB"]
        for name in PEER:
            lines += [f"process {name}:", *indented(self._members(name))]
        network = [f"order {'fifo' if self.is_fifo else 'unordered'}", f"delay {_text(self.delay)}"]
        if self.fault in ("loss", "duplicate"):
            network.append(f"{self.fault} up to 1")
        if self.on_cut:
            network += ["cut up to 1 drop" if self.on_cut == "drop" else "cut up to 1", "heal"]
        lines += ["network:", *indented(network)]
        faults = []
        if self.fault in PEER:
            faults.append(f"pause up to 1 of {self.fault} for {_text(self.pause)}")
        if self.mortal:
            faults += [f"crash up to 1 of {self.mortal}", f"recover up to 1 of {self.mortal}"]
        if faults:
            lines += ["faults:", *indented(faults)]
        if self.within:
            lines.append(f"progress moves_on: A.x == 1 ~> A.x != 1 within {self.within}ms")
        lines.append(f"final: A.fuel < {FUEL} or A.x == 0")  # It always holds, but --finished refuses `true`.
        return "\n".join([*lines, ""])

    def _members(self, name):
        def timer(index):
            return f"t{name}[{index}]" if self.entries[name] > 1 else f"t{name}"

        lines = [f"clock drift {float(self.drift[name])}"] if self.drift[name] else []
        lines += ["var x: 0..2 = 0", f"var fuel: 0..{FUEL} = {FUEL}", f"timer {timer('0..1')} = 1s"]
        if name in self.started:
            lines += ["on start:", f"    start {timer(0)}"]
        heads = {"act": "action act", "timeout": f"on timeout {timer('i')}", "receive": f"on To{name}"}
        for kind, head in heads.items():
            if (row := self.rows.get((name, kind))) is None:
                continue
            effects = ["fuel -= 1", *(f"stop {timer(index)}" for index in row.stops)]
            effects += [f"start {timer(index)} for {_text(duration)}" for index, duration in row.starts]
            if row.sends:
                effects.append(f"send To{PEER[name]} to {PEER[name]}")
            guard = "" if row.blocked_at is None else f" when x != {row.blocked_at}"
            lines += [f"{head}{guard}:", *indented(["x = (x + 1) % 3", "if fuel > 0:", *indented(effects)])]
        return lines


def _text(duration):
    low, high = duration
    return f"{low}ms..inf" if high is None else f"{low}ms..{high}ms"


def random_table(seed):
    random = Random(seed)
    entries = {name: random.choice([1, 1, 2]) for name in PEER}

    def row(name, *, sends=False, may_block=True):
        changes = {index: random.choice(["start", "start", "stop", ""]) for index in range(entries[name])}
        return Row(
            random.choice([None, None, 1, 2]) if may_block else None,
            tuple((index, random.choice(_DURATIONS)) for index, change in changes.items() if change == "start"),
            tuple(index for index, change in changes.items() if change == "stop"),
            sends or random.random() < 0.3,
        )

    rows = {(name, kind): row(name) for name in PEER for kind in ("timeout", "receive")}
    rows["A", "act"] = row("A", sends=True)
    rows["B", random.choice(["timeout", "receive", "act"])] = row("B", sends=True, may_block=False)
    return Table(
        rows,
        entries,
        drift={name: Fraction(1, 4) if entries[name] == 1 and random.random() < 0.25 else 0 for name in PEER},
        started=frozenset(name for name in PEER if random.random() < 0.3),
        is_fifo=random.random() < 0.5,
        delay=random.choice([(0, 200), (0, 500), (300, 300), (200, 1000), (500, None)]),
        fault=random.choice(["", "", "loss", "duplicate", "A", "A", "B"]),
        pause=random.choice([(0, 1000), (0, None), (1000, 2000)]),
        within=random.choice([None, None, None, 1500]),
        mortal=random.choice(["", "", "", "A", "B"]),
        on_cut=random.choice(["", "", "", "", "wait", "wait", "drop"]),
    )
