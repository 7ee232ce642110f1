"""Sampling of reachable states by bit-parallel simulation: each of thousands of random runs is one bit of an
integer.
"""

from collections.abc import Iterable, Sequence
from random import Random

from dscheck.model_checking.engines.parameterized.inference.instance import Instance, Move, Options
from dscheck.model_checking.engines.parameterized.obligations import SAFE

# Each round tries every step once. After each leg of rounds, runs that found no new state restart elsewhere.
_RUNS = 2_048
_ROUNDS = 192
_LEG = 4
_STARTS = 128
_TOSSES = 16
_MAX_STATES = 100_000


class States(dict[int, int]):
    """A batch of states that lazily maps each wire to a bit mask of its values. Choice inputs get random values."""

    def __init__(self, instance: Instance, columns: Iterable[int], many: int, random: Random) -> None:
        super().__init__(zip(instance.state, columns, strict=True))
        self.instance = instance
        self.many = many
        self.all = (1 << many) - 1
        self._random = random

    def __missing__(self, wire: int) -> int:
        if wire < 0:
            return self.setdefault(wire, self.all ^ self[-wire])
        if self.instance.is_input(wire):
            self._choose(self.instance.options[wire])
            return self[wire]
        mask = self.all
        for operand in self.instance.gates[wire]:
            if not (mask := mask & self[operand]):
                break
        self[wire] = mask
        return mask

    def violating(self, move: Move) -> tuple[States, States] | None:
        """Return a safe state from which a random execution of the step fails or violates an invariant.

        The second result is its successor, or the same state if the step fails.
        """
        instance = self.instance
        safe = self.instance.holds(SAFE)
        now = States(instance, (self[wire] for wire in instance.state), self.many, self._random)
        after = States(instance, (now[wire] for wire in move.after), self.many, self._random)
        some = self[safe] & (now[move.fails] | now[move.possible] & after[-safe])
        if not some:
            return None
        first = some & -some
        return self.one_of(first), (self if now[move.fails] & first else after).one_of(first)

    def one_of(self, some: int) -> States:
        """Return a batch with only the first state of a mask."""
        return States(
            self.instance, (int(bool(self[wire] & some & -some)) for wire in self.instance.state), 1, self._random
        )

    def _choose(self, options: Options) -> None:
        left = self.all
        ways = list(zip(options.wires, options.hints, strict=True))
        self.update(dict.fromkeys(options.wires, 0))
        if not options.prefers_first:
            self._random.shuffle(ways)
        for is_last in (False, True):
            for wire, hints in ways:
                one, other = (self._random.getrandbits(self.many) for _ in range(2))
                taken = left & self[hints] & (-1 if is_last else one | other if options.prefers_first else one)
                self[wire] |= taken
                left ^= taken
            ways.reverse()
        self[options.wires[0]] |= left


def sample_states(instance: Instance, random: Random, start: Sequence[int] | None = None) -> States:
    """Return the distinct states visited by random runs from `start`, or from the initial states."""
    runs = _RUNS if start is None else _RUNS // 16

    def bits() -> int:
        return random.getrandbits(runs)

    if start is None:
        few = bits() & bits()
        systems = (instance.systems.get(wire, (False, False)) for wire in instance.state)
        now = States(instance, [((1 << runs) - 1 - few) * one + few * other for one, other in systems], runs, random)
        first = _rows([now[wire] for wire in instance.moves[0].after], runs)
        seen = dict.fromkeys(row for at, row in enumerate(first) if now[instance.moves[0].possible] >> at & 1)
    else:
        seen = dict.fromkeys(_rows(start, 1))
    moves = instance.moves[1:]
    going = list[bytes]()
    for _ in range(0, _ROUNDS if start is None else _ROUNDS // 8, _LEG) if seen else ():
        columns = _columns(
            going + random.choices(_diverse(list(seen), len(instance.state), random), k=runs - len(going)),
            len(instance.state),
        )
        # Each run enables its own random subset of the steps, so that some messages are delayed and others are not.
        enabled = [
            (move, bits() & bits() & bits() if move.step.is_fault else bits() | bits() & bits()) for move in moves
        ]
        productive = set[int]()
        rows = going
        for _ in range(_LEG):
            random.shuffle(enabled)
            for move, willing in enabled:
                now = States(instance, columns, runs, random)
                taken = now[move.possible] & willing & (bits() & bits() if move.step.is_fault else bits() | bits())
                columns = [
                    old if now[new] is old else old ^ (old ^ now[new]) & taken
                    for old, new in zip(columns, move.after, strict=True)
                ]
            rows = _rows(columns, runs)
            productive |= {at for at, row in enumerate(rows) if row not in seen}
            seen |= dict.fromkeys(rows)
        if not productive or len(seen) > _MAX_STATES:
            break
        going = [rows[at] for at in sorted(productive) if random.random() < 3 / 4]
    return States(instance, _columns(list(seen), len(instance.state)), len(seen), random)


def _diverse(rows: Sequence[bytes], width: int, random: Random) -> list[bytes]:
    """Select states by fixing a few random bits to random values, which makes rare values as likely as common ones."""
    columns = _columns(rows, width)
    selected = []
    for _ in range(_STARTS):
        left = (1 << len(rows)) - 1
        for column in random.choices(columns, k=_TOSSES * bool(columns)):
            true = left & column
            left = (true if random.getrandbits(1) else left ^ true) or left
        selected.append(rows[((left & (1 << random.randint(1, len(rows))) - 1) or left).bit_length() - 1])
    return selected


def _rows(columns: Sequence[int], many: int) -> list[bytes]:
    return _transposed([column.to_bytes((many + 7) // 8, "little") for column in columns], many)


def _columns(rows: Sequence[bytes], many: int) -> list[int]:
    return [int.from_bytes(row, "little") for row in _transposed(rows, many)]


def _transposed(lines: Sequence[bytes], width: int) -> list[bytes]:
    """Transpose a bit matrix in 8 × 8 blocks (H. S. Warren: Hacker's Delight, 2nd edition, 7-3)."""
    import numpy as np

    across = (width + 7) // 8
    down = (len(lines) + 7) // 8
    whole = np.frombuffer(b"".join(lines).ljust(8 * down * across, b"\0"), np.uint8).reshape(down, 8, across)
    squares = whole.transpose(2, 0, 1).copy().view("<u8")
    for shift, mask in ((7, 0x00AA00AA00AA00AA), (14, 0x0000CCCC0000CCCC), (28, 0x00000000F0F0F0F0)):
        swapped = (squares ^ squares >> shift) & mask
        squares ^= swapped ^ swapped << shift
    turned = squares.view(np.uint8).transpose(0, 2, 1).tobytes()
    return [turned[at * down : (at + 1) * down] for at in range(width)]
