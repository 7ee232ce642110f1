"""Resolves the names of processes that depend on the constants, so that one scenario serves several sizes.

With `N = 4`, both `Node.last` and `Node[N - 1]` become `Node[3]`, which is how a step is printed.
"""

import re

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.parser import parse
from dscheck.model_checking.model.constants import NotConstantError, evaluate_constant
from dscheck.model_checking.model.system import System
from dscheck.model_checking.verdicts.scenarios.printed_values import Tokens, Unreadable, split

_REMEDY = "write a number, or arithmetic on integer constants such as `N - 1`"


def with_numbered_processes(system: System, tokens: Tokens) -> Tokens:
    """Replace `P.first`, `P.last` and `P[EXPRESSION]` by `P[NUMBER]`, for each process set `P`.

    Raises:
        Unreadable: An index is no constant integer.
    """
    result: list[str] = []
    rest = list(tokens)
    while rest:
        name = rest.pop(0)
        result.append(name)
        if name not in system.processes or name in system.singletons:
            continue
        match rest:
            case [".", "first" | "last" as end, *after]:
                index = 0 if end == "first" else system.processes[name] - 1
            case ["[", *inside] if "]" in inside and not _is_number(inside[: inside.index("]")]):
                closing = inside.index("]")
                index = _index(system, inside[:closing])
                after = inside[closing + 1 :]
            case _:
                continue
        result += split(f"[{index}]")
        rest = after
    return tuple(result)


def _is_number(tokens: list[str]) -> bool:
    return "".join(tokens).removeprefix("-").isdecimal()


def _index(system: System, tokens: list[str]) -> int:
    text = re.sub(r"(?<=[<>=!]) =", "=", " ".join(tokens))  # A token has only one sign.
    constants = {key: int(value) for key, value in system.settings.items() if _is_number([value])}
    try:
        match parse(SourceFile("", f"protocol Scenario\nconst INDEX = {text}\n")).declarations:
            case (_, syntax.Constant(value=expression)):
                index = evaluate_constant(expression, constants)
                if not isinstance(index, bool):
                    return index
    except SpecError, NotConstantError:
        pass
    raise Unreadable(f"`{text}` is not the number of a process", _REMEDY)
