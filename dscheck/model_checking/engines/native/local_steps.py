"""Local steps in the C interpreter: the binding of `runtime/c/program/local_steps.c`."""

import ctypes
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import islice

from dscheck.base.limits import memory_limit
from dscheck.base.threads import start_thread
from dscheck.model_checking.engines.effort import report_effort
from dscheck.model_checking.engines.errors import InterpreterLimit
from dscheck.model_checking.engines.local_steps import Batch, Input, Local, LocalStep, LocalStepper, Outcome
from dscheck.model_checking.engines.native.bytecode.compiler import compile_system
from dscheck.model_checking.engines.native.bytecode.pool import Pool
from dscheck.model_checking.engines.native.library import Program, runtime_library
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.system import System
from dscheck.model_checking.search.queries import queries_of

_SLICE = 0.2  # The seconds for which a call may keep Python from noticing Ctrl-C or a limit.


class _Interruptible:
    """Runs calls of the runtime, which take a flag that halts them and return whether they succeeded.

    Nearly all take microseconds, too little to pay for a thread. So only a call that is running at the end of a time
    slice is halted, and repeated in a thread.
    """

    def __init__(self) -> None:
        self._is_slice_over = ctypes.c_int(True)

    def run(self, call: Callable[[ctypes.c_int], bool]) -> bool:
        if self._is_slice_over:
            self._is_slice_over.value = False
            start_thread(self._end_slice)
        return call(self._is_slice_over) or (bool(self._is_slice_over) and self._in_thread(call))

    def _end_slice(self) -> None:
        time.sleep(_SLICE)
        self._is_slice_over.value = True

    @staticmethod
    def _in_thread(call: Callable[[ctypes.c_int], bool]) -> bool:
        halt, done = ctypes.c_int(False), threading.Event()
        results: list[bool] = []

        def work() -> None:
            try:
                results.append(call(halt))
            finally:
                done.set()

        try:
            start_thread(work)
            while not done.wait(_SLICE):
                report_effort()
        finally:
            halt.value = True
        return results[0]


class NativeLocalStepper(LocalStepper):
    """A `LocalStepper` that uses Python only where a step exceeds a limit of the interpreter."""

    def __init__(self, system: System, blank: State) -> None:
        """See `LocalStepper`.

        Raises:
            Refused: the runtime is not available, or the system exceeds one of its limits.
            MemoryError: the bytecode does not fit into the memory.
        """
        super().__init__(system, blank)
        runtime = runtime_library()
        compiled = compile_system(self._system, queries_of(self._system), [blank], splits=False)
        self._c = runtime.functions
        self._program = Program(runtime, compiled.image, 1, memory_limit(None))
        self._pool = Pool(self._program, compiled.literals)
        self._domains = [variable.domain for variable, _ in layout_of(system).slots]
        self._blank_row = list(map(self._pool.number, self._domains, blank))
        self._decoded = cache(self._decode)
        self._calls = _Interruptible()

    def batch(self, process: int, slots: Sequence[int], inputs: Sequence[Input]) -> Batch:
        """See `LocalStepper`."""
        in_python = super().batch(process, slots, inputs)
        try:
            encoded = _array([number for one in inputs for number in self._encode(one)])
        except InterpreterLimit:
            return in_python
        number_of, domains = self._pool.number, [self._domains[slot] for slot in slots]
        row, results = _array(self._blank_row), _array([0] * len(inputs))
        arguments = row, self._pool.integer(process), encoded, len(inputs), results

        def call(halt: ctypes.c_int) -> bool:  # It keeps the program alive until an abandoned thread has halted.
            return bool(self._c.program_local_steps(self._program.handle, *arguments, halt))

        def outcomes(local: Local) -> Sequence[Outcome]:
            with suppress(InterpreterLimit):
                for slot, number in zip(slots, map(number_of, domains, local), strict=True):
                    row[slot] = number
                if self._calls.run(call):
                    return list(map(self._decoded, results[:]))
            return in_python(local)

        return outcomes

    def _encode(self, one: Input) -> list[int]:
        patch = (part for slot, value in one.patch for part in (slot, self._pool.number(self._domains[slot], value)))
        return [len(one.patch), *patch, len(one.rules), *one.rules]

    def _decode(self, outcome: int) -> Outcome:
        """Read the output of `interpret_instance` for each enabled rule."""
        steps = []
        branches: set[int] = set()
        enabled = self._program.items(outcome)
        for rule, labels in zip(enabled[::2], enabled[1::2], strict=True):
            numbers = iter(self._program.items(labels))
            for _ in range(next(numbers)):
                branches.update(islice(numbers, next(numbers)))
                _obligations, failure = islice(numbers, 2)  # Without fairness, the list of obligations is empty.
                steps.append(LocalStep(rule, None, ()) if failure else self._decode_step(rule, numbers))
        return self._outcome(tuple(steps), tuple(sorted(branches)))

    def _decode_step(self, rule: int, numbers: Iterator[int]) -> LocalStep:
        counts = tuple(ctypes.c_int32(next(numbers)).value for _ in self._system.counters)
        pairs = sorted((next(numbers), next(numbers)) for _ in range(next(numbers)))
        changes = tuple((slot, self._pool.value(self._domains[slot], number)) for slot, number in pairs)
        return LocalStep(rule, changes, counts if any(counts) else ())


def _array(numbers: Sequence[int]) -> ctypes.Array[ctypes.c_uint32]:
    array = (ctypes.c_uint32 * len(numbers))()
    array[:] = list(numbers)  # much faster than passing them to the constructor
    return array
