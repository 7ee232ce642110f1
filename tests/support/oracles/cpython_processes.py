"""Runs every sequence of up to four steps of a generated class in CPython, and of the same process in dscheck.

The spec must agree, be refused, or have a warning. For a longer run:
`python -m tests.support.oracles.cpython_processes 500`.
"""

import math
import sys
from collections import Counter
from collections.abc import KeysView
from dataclasses import dataclass

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.pitfalls import DOUBTFUL
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.generators.python_classes import VARIABLES, random_program
from tests.support.oracles.agreement import system_of, valuation

MAX_STEPS = 4
AGREES, REFUSED, WARNED, WARNED_IN_VAIN, DIFFERS = "agrees", "refused", "warned", "warned, but agrees", "differs"


@dataclass
class Job:
    tries: int
    log: list


def outcome_of(program):
    """Return one of the five outcomes above."""
    text = program.as_spec()
    try:
        warnings = read_spec(SourceFile.of_bytes("generated", text.encode())).warnings
        system = system_of(text)
    except SpecError:
        return REFUSED
    has_warning = any(one.code in DOUBTFUL for one in warnings) or any("rounded" in one for one in system.assumptions)
    if first_difference(program, system):
        return WARNED if has_warning else DIFFERS
    return WARNED_IN_VAIN if has_warning else AGREES


def first_difference(program, system):
    """Return the shortest sequence of steps after which the variables, the property or a failure differ, or `()`."""
    names = {"Job": Job, "math": math}
    exec(program.as_class(), names)
    layout = layout_of(system)
    [claim] = (one.condition for one in system.properties if one.name == "claim")
    [start], _ = initial_states(system)
    waiting = [((), start, names["Host"]())]
    for path, state, host in waiting:  # The list grows.
        expected = tuple(sorted((f"Host[0].{name}", _plain(getattr(host, name))) for name in VARIABLES))
        if (
            valuation(layout, state) != expected
            or evaluate(claim, scope_of(system, state, None, layout)) != host.holds()
        ):
            return path or ("start",)
        if len(path) == MAX_STEPS:
            continue
        for step in transitions(system, state, layout):
            name = system.rules[step.rule].name
            after = names["Host"]()
            try:
                for method in (*path, name):
                    getattr(after, method)()
                has_failed = False
            except LookupError, ValueError:
                has_failed = True
            except AttributeError:  # A stored view is no set, so the class is not valid Python.
                continue
            if step.failed and step.failed.failure.property != "absent":
                continue  # A value has left its type, which the manual lists as a difference.
            if has_failed != bool(step.failed):
                return (*path, name)
            if not has_failed:
                waiting.append(((*path, name), step.successor, after))
    return ()


def _plain(value):
    match value:
        case Job():
            return value.tries, _plain(value.log)
        case dict():
            return _plain(sorted(value.items()))
        case set() | KeysView():
            return tuple(sorted(value))
        case list() | tuple():
            return tuple(map(_plain, value))
    return value


def outcomes(seeds, *, is_plain):
    """Count the outcomes of some programs, after asserting that none differs silently."""
    programs = [random_program(seed, is_plain=is_plain) for seed in seeds]
    found = list(map(outcome_of, programs))
    silent = [program.as_spec() for program, outcome in zip(programs, found, strict=True) if outcome == DIFFERS]
    assert not silent, "\n".join(silent)
    return Counter(found)


if __name__ == "__main__":
    total = int(sys.argv[1])
    print("plain:", dict(outcomes(range(total // 5), is_plain=True)))
    print("risky:", dict(outcomes(range(total // 5, total), is_plain=False)))
