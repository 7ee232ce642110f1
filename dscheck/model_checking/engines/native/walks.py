"""Random walks in the C interpreter that look for safety violations, or for steps that can happen."""

import ctypes
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.interpreter import InterpreterStepper
from dscheck.model_checking.engines.native.bytecode.compiler import compile_system
from dscheck.model_checking.engines.native.library import runtime_library
from dscheck.model_checking.engines.native.model import NativeModel
from dscheck.model_checking.engines.native.queries import separate_formulas
from dscheck.model_checking.model.expressions import FAILURES, Expression
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.lowering.context import FALSE, negation
from dscheck.model_checking.model.system import Property, System
from dscheck.model_checking.search.exploration import Coverage
from dscheck.model_checking.search.queries import queries_of
from dscheck.model_checking.search.stepper import Formulas
from dscheck.model_checking.semantics.evaluate import StepFailed, evaluate, scope_of

_BATCH_STATES = 5_000  # States visited between checks for a timeout or Ctrl-C.
_COVERAGE_BATCHES = 10


def walks(
    system: System, initial: Sequence[State], depth: int, seed: int, known: Collection[str], memory: int
) -> Iterator[tuple[int, list[State]]]:
    """Yield batches forever: the number of states visited, and the states of a violating run or an empty list.

    Args:
        system: may have only invariants, step properties and a final condition.
        initial: its normalised initial states, at least one.
        depth: the maximum number of steps in a run.
        seed: equal seeds give equal runs.
        known: the run-time failures to ignore.
        memory: the memory limit for values, in bytes.

    Raises:
        Refused: the interpreter is unavailable or reached a limit.
    """
    runtime = runtime_library(None)
    compiled = compile_system(system, separate_formulas(queries_of(system)), initial)
    model = NativeModel(runtime, compiled, 1, memory)
    slots = compiled.image.parts.slots
    path = (ctypes.c_uint32 * (slots * (depth + 1)))()
    random_state = ctypes.c_uint64(seed)
    ignored = sum(1 << bit for bit, name in enumerate(FAILURES) if name in known)
    while True:
        left = ctypes.c_int64(_BATCH_STATES)
        length = runtime.functions.program_walk(model.program.handle, path, depth, ignored, random_state, left)
        if length < 0:
            raise Refused("a value exceeded the limits of the interpreter or the memory")
        yield _BATCH_STATES - left.value, [model.state_of(path[at * slots : (at + 1) * slots]) for at in range(length)]


def coverage_of_walks(system: System, wanted: Coverage, depth: int, memory: int) -> Iterator[Coverage]:
    """Yield what a fixed number of walks exercise, until they have covered the wanted rules, branches and premises.

    No step of the system may fail. The other arguments are those of `walks`, and the seed is fixed.
    """
    if wanted.rules or wanted.branches:
        for covered in islice(_taken_steps(system, depth, memory), _COVERAGE_BATCHES):
            yield covered
            if wanted.rules <= covered.rules and wanted.branches <= covered.branches:
                break
    for prop in system.properties:
        for text, premise in prop.antecedents:
            if (prop.name, text) not in wanted.premises:
                continue
            if any(_is_reached(variant, prop, premise, depth, memory) for variant in _variants_for(system, prop)):
                yield Coverage(premises=frozenset({(prop.name, text)}))


def _variants_for(system: System, owner: Property) -> Iterator[System]:
    """Yield the systems to walk in. A long walk takes every fault that it may, so it would not end with all up."""
    if owner.kind == "final" and any(rule.is_fault for rule in system.rules):
        rules = (replace(rule, guard=FALSE) if rule.is_fault else rule for rule in system.rules)
        yield replace(system, rules=tuple(rules))
    yield system


def _is_reached(system: System, owner: Property, formula: Expression, depth: int, memory: int) -> bool:
    """Return whether a walk reaches a state in which a premise is true. That of `final` needs a final state."""
    never = Property("denial", "final" if owner.kind == "final" else "invariant", negation(formula))
    denial = replace(system, properties=(never,))
    initial, _ = InterpreterStepper(denial, Formulas()).initial()
    with suppress(Refused):
        for _, run in islice(walks(denial, initial, depth, 0, (), memory), _COVERAGE_BATCHES):
            with suppress(StepFailed):
                if run and evaluate(formula, scope_of(system, run[-1])):
                    return True
    return False


def _taken_steps(system: System, depth: int, memory: int) -> Iterator[Coverage]:
    """Yield the rules and branches that walks have taken so far, after each batch, until a limit of the interpreter."""
    runtime = runtime_library(None)
    system = replace(system, properties=())
    initial, _ = InterpreterStepper(system, Formulas()).initial()
    compiled = compile_system(system, queries_of(system), initial)
    model = NativeModel(runtime, compiled, 1, memory)
    functions, handle = runtime.functions, model.program.handle
    path = (ctypes.c_uint32 * (compiled.image.parts.slots * (depth + 1)))()
    random_state = ctypes.c_uint64(0)
    while functions.program_walk(handle, path, depth, 0, random_state, ctypes.c_int64(_BATCH_STATES)) == 0:
        fired, taken = functions.program_fired(handle), functions.program_branches(handle)
        yield Coverage(
            frozenset(rule for rule in range(len(system.rules)) if fired[rule]),
            frozenset(branch for branch in range(2 * len(system.branches)) if taken[branch]),
        )
