"""Questions about a compiled function, whose source may not exist, as under `python -c`.

Each version of Python has its own instruction set, so no instruction is named here. Instead, the running interpreter
compiles a sample of each construct, and a function is compared with the samples.
"""

import dis
from collections.abc import Collection, Iterator
from functools import cache
from types import CodeType

_Operation = tuple[int, str]  # an opcode and the text of its argument


def has_assert_statement(code: CodeType) -> bool:
    """Whether a function has an `assert` that neither `-O` has removed nor pytest has rewritten."""
    marks = _operations_only_in("assert x", other="if not x: raise x")
    return any(_operation(instruction) in marks for instruction in dis.get_instructions(code))


def returns_only_none(code: CodeType) -> bool:
    """Whether no `return` of a function has a value other than the literal None."""
    sample = _sample("return None")
    start = next(at for at, instruction in enumerate(sample) if instruction.argrepr == "None")
    expected = [_operation(instruction) for instruction in sample[start:]]
    returns = {_sample(body)[-1].opcode for body in ("return None", "return True", "return x")}
    instructions = list(dis.get_instructions(code))
    for end, instruction in enumerate(instructions, 1):
        if instruction.opcode in returns:
            last = instructions[end - len(expected) : end]
            has_other_value = any(one.is_jump_target for one in last[1:])  # `return x or None`
            if has_other_value or list(map(_operation, last)) != expected:
                return False
    return True


def globals_read(code: CodeType) -> Iterator[str]:
    """Yield the global variables that a function and those nested in it read."""
    return _names_used_by(code, _opcodes_with_name("name"))


def attributes_read(code: CodeType) -> Iterator[str]:
    """Yield the attributes that a function and those nested in it read or call."""
    return _names_used_by(code, _opcodes_with_name("x.name, x.name()"))


def _names_used_by(code: CodeType, opcodes: Collection[int]) -> Iterator[str]:
    yield from (instruction.argval for instruction in dis.get_instructions(code) if instruction.opcode in opcodes)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_used_by(constant, opcodes)


def _opcodes_with_name(body: str) -> set[int]:
    return {instruction.opcode for instruction in _sample(body) if instruction.argval == "name"}


def _operations_only_in(body: str, *, other: str) -> set[_Operation]:
    own = {_operation(instruction) for instruction in _sample(body) if instruction.opcode not in dis.hasjrel}
    return own.difference(map(_operation, _sample(other)))


def _operation(instruction: dis.Instruction) -> _Operation:
    return instruction.opcode, instruction.argrepr


@cache
def _sample(body: str) -> tuple[dis.Instruction, ...]:
    """Return the instructions of a function of `x` whose body is one line."""
    module = compile(f"def sample(x):\n    {body}", "<sample>", "exec", optimize=0)
    (function,) = (constant for constant in module.co_consts if isinstance(constant, CodeType))
    return tuple(dis.get_instructions(function))
