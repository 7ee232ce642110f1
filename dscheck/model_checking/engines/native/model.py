"""A compiled system loaded into the C runtime, with conversions between its packed states and Python's."""

import ctypes
from collections.abc import Iterator, Sequence
from functools import cached_property

from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.native.bytecode.compiler import Compiled
from dscheck.model_checking.engines.native.bytecode.pool import Pool
from dscheck.model_checking.engines.native.library import Program, Runtime
from dscheck.model_checking.engines.precedence import Instance
from dscheck.model_checking.model.domains import Domain, Value
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Obligation
from dscheck.model_checking.search.stepper import FairEdge
from dscheck.model_checking.semantics.fairness import KeyedObligation

type Words = tuple[int, ...]  # a packed state
type Row = ctypes.Array[ctypes.c_uint32]  # an unpacked state: the number of a value per slot
_KEY_LENGTH_BITS = 8  # the first item of an obligation holds its number above the length of its key


class NativeModel:
    """The model of one search. Packed states mean nothing to another instance.

    Attributes:
        initial: the normalised initial states; there is at least one.
    """

    def __init__(self, runtime: Runtime, compiled: Compiled, workers: int, max_bytes: int) -> None:
        """Load the bytecode for `workers` threads.

        Raises:
            MemoryError: it does not fit into `max_bytes`.
        """
        self.system = compiled.system
        self.queries = compiled.queries
        self.initial = compiled.initial
        self.program = Program(runtime, compiled.image, workers, max_bytes)
        self._c = runtime.functions
        self._compiled = compiled
        self._pool = Pool(self.program, compiled.literals)
        self._domains = [variable.domain for variable, _ in compiled.cells.layout.slots]
        self._row_type = ctypes.c_uint32 * len(self._domains)

    def pack(self, state: State) -> Words:
        """Return the packed form of a state."""
        return self._pack_row(self._row_of(state))

    def initial_words(self) -> ctypes.Array[ctypes.c_uint64]:
        """Return the packed forms of all initial states, one after another."""
        words = (ctypes.c_uint64 * (len(self.pack(self.initial[0])) * len(self.initial)))()
        self._c.program_pack_initial(self.program.handle, words)
        return words

    def pack_initial(self) -> list[Words]:
        """Return the packed form of each initial state."""
        words = self.initial_words()
        width = len(words) // len(self.initial)
        return list(zip(*(words[column::width] for column in range(width)), strict=True))

    def unpack(self, words: Words) -> State:
        """Return the state that has this packed form."""
        return self.state_of(self._unpack_row(words)[:])

    def state_of(self, row: Sequence[int]) -> State:
        """Return the state whose slots hold these numbers."""
        return self._compiled.cells.join(map(self._pool.value, self._domains, row))

    def value_of(self, domain: Domain, number: int) -> Value:
        """Return the value of `domain` for which a number stands."""
        return self._pool.value(domain, number)

    def follow(self, start: Words, steps: Sequence[int]) -> list[Words]:
        """Return the states reached by taking the successors with these numbers, as far as they exist."""
        row = self._unpack_row(start)
        states = []
        for step in steps:
            if not self._c.program_step(self.program.handle, row, step):
                break
            states.append(self._pack_row(row))
        return states

    def rule_between(self, before: Words, after: Words) -> int | None:
        """Return the first rule that leads from one packed state to another, if any does."""
        return next((rule for rule, _ in self._instances(self._unpack_row(before), self._unpack_row(after))), None)

    def instances_between(self, before: State, after: State) -> Iterator[Instance]:
        """Yield the rule instances that lead from one state to another, which is normalised."""
        return self._instances(self._row_of(before), self._row_of(after))

    def obligations(self, items: Sequence[int]) -> Iterator[KeyedObligation]:
        """Decode a list of fairness obligations that the search recorded."""
        numbers = iter(items)
        for head in numbers:
            number, length = divmod(head, 1 << _KEY_LENGTH_BITS)
            key = self._obligations[number].key[:length]
            yield number, *[self._pool.value(part.domain, next(numbers)) for part in key]

    @cached_property
    def _obligations(self) -> Sequence[Obligation]:
        return self.system.obligations

    def _instances(self, before: Row, after: Row) -> Iterator[Instance]:
        number = -1
        while (number := self._c.program_instance(self.program.handle, before, after, number + 1)) >= 0:
            yield self._compiled.instances[number]

    def _row_of(self, state: State) -> Row:
        return self._row_type(*map(self._pool.number, self._domains, self._compiled.cells.split(state)))

    def _pack_row(self, row: Row) -> Words:
        words = (ctypes.c_uint64 * (len(row) // 2 + 1))()
        count = self._c.program_pack(self.program.handle, row, words)
        if not count:
            raise MemoryError("no memory is left for the values of a state")
        return tuple(words[:count])

    def _unpack_row(self, words: Words) -> Row:
        row = self._row_type()
        self._c.program_unpack(self.program.handle, (ctypes.c_uint64 * len(words))(*words), len(words), row)
        return row


class ModelStepper(InterpreterStepper):
    """The reference semantics, which evaluates only the rule instances that the model names for a step."""

    def __init__(self, model: NativeModel) -> None:
        super().__init__(model.system, model.queries.formulas)
        self._model = model

    def edges_to(self, state: State, successor: State) -> Iterator[FairEdge]:
        """See `Stepper`."""
        for instance in self._model.instances_between(state, successor):
            yield from self.edges_by(state, instance)
