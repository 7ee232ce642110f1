"""Runs the same bodies in CPython and in dscheck. Each must be refused, or have the same result for every input.

One spec holds many bodies. It loads an input, runs a body, and asserts what CPython has computed. A second variant runs
only the inputs for which CPython raises an exception, and asserts that no body reaches its end.
"""

import ast
import copy
import itertools
import operator
import warnings
from copy import deepcopy
from functools import lru_cache, partial
from textwrap import dedent, indent

from dscheck.base.diagnostics import SpecError
from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.generators.python_bodies import VARIABLES, in_every_insertion_order
from tests.support.oracles.agreement import system_of

FAILS = "fails"
TOO_LARGE = "too large"
LIBRARY = {
    **{name: value for module in (itertools, copy) for name, value in vars(module).items() if name[0] != "_"},
    "itertools": itertools,
    "copy": copy,
    "itemgetter": operator.itemgetter,
    "attrgetter": operator.attrgetter,
}
_EMPTY = {"n": 0, "r": 0, "b": False, "o": None, "l": [], "k": [], "s": set(), "m": {}, "t": (0, 0), "ts": [], "w": {}}
_HEAD = "protocol Bodies\nprocess Node[2]:\n    var idle = True\nprocess Host:\n" + "".join(
    f"    var {name}: {declared} = {_EMPTY[name]}\n" for name, declared in VARIABLES.items()
)


def is_accepted(body):
    try:
        read_spec(SourceFile("body.dsc", f"{_HEAD}    action run:\n{indent(body, ' ' * 8)}\n"))
    except SpecError:
        return False
    return True


def fixed_bodies(body):
    """Return a body after each fix that is offered for it."""
    text = f"{_HEAD}    action run:\n{indent(body, ' ' * 8)}\n"
    return [dedent(fixed.partition("action run:\n")[2]) for fixed in fixed_specs(text)]


def fixed_specs(text):
    """Return a spec after each fix of its errors or warnings."""
    try:
        diagnostics = read_spec(SourceFile("body.dsc", text)).warnings
    except SpecError as error:
        diagnostics = error.diagnostics
    fixes = (diagnostic.fix for diagnostic in diagnostics if diagnostic.fix)
    return [text[: fix.span.start] + fix.replacement + text[fix.span.end :] for fix in fixes]


def effect_in_cpython(body, values):
    """Return the variables after a body, or None if it is not Python or raises an exception."""
    names = LIBRARY | deepcopy(values)
    try:
        with warnings.catch_warnings(action="ignore"):
            exec(body, names)
    except (
        ArithmeticError,
        AttributeError,
        LookupError,
        NameError,
        RuntimeError,
        StopIteration,
        SyntaxError,
        TypeError,
        ValueError,
    ):
        return None
    return {name: names.get(name) for name in VARIABLES}


def result_in_cpython(body, values):
    """Return the variables after a body, `FAILS` if some order of insertion raises an exception, or `TOO_LARGE`."""
    results = []
    for ordered in in_every_insertion_order(values):
        names = LIBRARY | {name: deepcopy(value) for name, value in ordered.items()}
        names["check_ranges"] = partial(_check_ranges, names)
        try:
            exec(_compiled(body), names)
        except OverflowError:
            return TOO_LARGE
        except LookupError, StopIteration, TypeError, ValueError, ZeroDivisionError:
            return FAILS
        results.append({name: names[name] for name in VARIABLES})
    assert all(result == results[0] for result in results), f"accepted, but depends on the order:\n{body}\n{values}"
    return results[0]


@lru_cache(maxsize=1)
def _compiled(body):
    """Compile a body with a call of `check_ranges` after each statement."""
    tree = ast.parse(body)
    [call] = ast.parse("check_ranges()").body
    for node in list(ast.walk(tree)):
        if isinstance(node, ast.Module | ast.If | ast.For):
            for block in (node.body, getattr(node, "orelse", [])):
                block[:] = [part for statement in block for part in (statement, call)]
    return compile(tree, "body", "exec")


def _check_ranges(names):
    if not all(_fits(name, names[name]) for name in VARIABLES):
        raise OverflowError


def _fits(name, value):
    if isinstance(value, dict) and name != "w":
        return _fits(name, [*value]) and _fits(name, [*value.values()])
    if isinstance(value, list | set | tuple):
        return (len(value) <= 8 or not isinstance(value, list)) and all(_fits(name, part) for part in value)
    limits = {"r": range(-500, 501), "o": range(3), "n": range(-3, 4)}
    return not isinstance(value, int) or value in limits.get(name, range(-20, 21))


def _table(values):
    """Write a list whose entry at `case` is the value for that input."""
    return str(list(values)).replace("'", "") + "[case]"


def _action(number, body, inputs, *, failing):
    results = [result_in_cpython(body, values) for values in inputs]
    cases = [at for at, result in enumerate(results) if result != TOO_LARGE and (result == FAILS) == failing]
    if not cases:
        return ""
    lines = [body, "assert False"]
    if not failing:
        after = [results[at] if at in cases else values for at, values in enumerate(inputs)]
        changed = [
            name for name in VARIABLES if any(new[name] != old[name] for new, old in zip(after, inputs, strict=True))
        ]
        lines[1:] = (f"assert {name} == {_table(values[name] for values in after)}" for name in changed)
        lines += (
            f"assert {name} == given_{name}()" for name in VARIABLES if name not in (*changed, "w") and name in body
        )
    lines.append(", ".join(f"{name} = {_EMPTY[name]}" for name in VARIABLES) + ", case = -1")
    return f"    action body{number} when case in {set(cases)}:\n" + indent("\n".join(lines), " " * 8) + "\n"


def spec_of(bodies, inputs, *, failing):
    """Return the spec that runs the bodies on the inputs for which CPython fails, or on the others."""
    plain = [name for name in VARIABLES if name != "w"]
    return "".join(
        [
            _HEAD,
            f"    var case: -1..{len(inputs)} = -1\n",
            *(f"    def given_{name}() = {_table(values[name] for values in inputs)}\n" for name in plain),
            f"    action load(chosen in 0..{len(inputs) - 1}, p in Node, q in Node) when case == -1 and p != q:\n",
            "        case = chosen\n",
            *(f"        {name} = given_{name}()\n" for name in plain),
            f"        w = {_table(values['w'] for values in inputs)}\n",
            *(_action(number, body, inputs, failing=failing) for number, body in enumerate(bodies)),
            "check all: deadlock = false expect holds\n",
        ]
    )


def disagreements(bodies, inputs, searches):
    """Return the bodies on which some (engine, reductions) pair differs from CPython, each with what was violated."""
    for failing in (False, True):
        system = system_of(spec_of(bodies, inputs, failing=failing))
        for engine, reductions in searches:
            result = explore_system(system, engine, Limits(max_states=10_000), reduce=reductions)
            assert result.end is SearchEnd.EXHAUSTED
            wrong = result.violations.keys() & {"assertion"} if failing else result.violations.keys()
            if wrong and len(bodies) == 1:
                return [(bodies[0], engine, reductions, "should fail" if failing else sorted(wrong))]
            if wrong:
                halves = bodies[: len(bodies) // 2], bodies[len(bodies) // 2 :]
                found = [one for half in halves for one in disagreements(half, inputs, searches)]
                return found or [("only together", bodies, engine, reductions)]
    return []
