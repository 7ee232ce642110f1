"""Generates functions with `match` that are also Python, in a spec that asserts Python's results."""

from dataclasses import make_dataclass
from enum import Enum
from itertools import count, product
from random import Random
from textwrap import indent

Role = Enum("Role", "follower candidate leader")
Entry = make_dataclass("Entry", ["term", "role"], frozen=True)

_HEAD = """protocol Matches
enum Role = follower | candidate | leader
record Entry(term: -1..1, role: Role)
process Host:
    var done = false
"""
_PARAMETERS = "role, entry, pair, n"
_TYPED_PARAMETERS = "role: Role, entry: Entry?, pair: (-1..1?, bool)?, n: -1..1"
_NUMBERS = (-1, 0, 1)
_INPUTS = list(
    product(
        Role,
        [None, *(Entry(*fields) for fields in product(_NUMBERS, Role))],
        [None, *product((None, *_NUMBERS), (False, True))],
        _NUMBERS,
    )
)
# A type is a name, `[type]` if it is optional, or a tuple of types.
_SUBJECTS = (
    ("role", "role"),
    ("n", "int"),
    ("-n", "int"),
    ("entry", ["entry"]),
    ("pair", [(["int"], "bool")]),
    ("role, entry", ("role", ["entry"])),
    ("(n > 0, Entry(n, role), pair)", ("bool", "entry", [(["int"], "bool")])),
    ("{0: (1, n), 1: (n, 0)}.get(n)", [("int", "int")]),
)
_LITERALS = {"int": _NUMBERS, "bool": (False, True), "role": list(map(str, Role))}


class _Generator:
    def __init__(self, seed):
        self._random = Random(seed)
        self._numbers = count(1)

    def _pattern(self, kind, captures):
        """Return a pattern for a type. It may add integers to `captures`, unless that is None."""
        random = self._random
        if random.random() < 0.2:
            return f"({self._refutable(kind, None)} | {self._refutable(kind, None)})"
        if kind == "int" and captures is not None and random.random() < 0.6:
            captures.append(f"x{len(captures)}")
            return captures[-1]
        return "_" if random.random() < 0.3 else self._refutable(kind, captures)

    def _refutable(self, kind, captures):
        random = self._random
        match kind:
            case list([inner]):
                return "None" if random.random() < 0.3 else self._refutable(inner, captures)
            case ("int", "int") if captures is not None and random.random() < 0.5:
                captures.append(f"x{len(captures)}")
                return f"(({captures[-1]}, 0) | (1, {captures[-1]}))"
            case tuple():
                return f"({', '.join(self._pattern(item, captures) for item in kind)})"
            case "entry":
                form = random.choice(
                    ["", "{term}", "{term}, {role}", "{term}, role={role}", "role={role}, term={term}"]
                )
                term = self._pattern("int", captures if "term" in form else None)
                return f"Entry({form.format(term=term, role=self._pattern('role', None))})"
        return str(random.choice(_LITERALS[kind]))

    def statement(self, depth):
        random = self._random
        subject, kind = random.choice(_SUBJECTS)
        lines = [f"match {subject}:"]
        for _ in range(random.randint(1, 4)):
            captures = []
            pattern = self._refutable(kind, captures)
            guard = f" if {random.choice([*captures, 'n'])} >= 0" if random.random() < 0.4 else ""
            body = f"r += {' + 2 * '.join([str(10 * next(self._numbers)), *captures])}"
            if depth and not captures and random.random() < 0.3:
                body += "\n" + self.statement(depth - 1)
            lines.append(indent(f"case {pattern}{guard}:\n{indent(body, '    ')}", "    "))
        if random.random() < 0.5:
            lines.append("    case _:\n        return -r")
        return "\n".join(lines)


def _written(value):
    if isinstance(value, tuple):
        return f"({', '.join(map(_written, value))})"
    return f"Entry({value.term}, {value.role})" if isinstance(value, Entry) else str(value)


def random_match_spec(seed, functions=4, inputs=12):
    """Return a spec that holds if each function gives what it gives in Python. Odd seeds omit `Role.`."""
    generator = _Generator(seed)
    random = Random(seed)
    text = _HEAD
    for number in range(functions):
        body = f"r = 1\n{generator.statement(1)}\n{generator.statement(0)}\nreturn r"
        names = {"Role": Role, "Entry": Entry}
        exec(f"def function({_PARAMETERS}):\n{indent(body, '    ')}", names)
        chosen = random.sample(_INPUTS, inputs)
        columns = (f"[{', '.join(map(_written, column))}][i]" for column in zip(*chosen, strict=True))
        results = [names["function"](*values) for values in chosen]
        text += f"    def f{number}({_TYPED_PARAMETERS}):\n{indent(body, ' ' * 8)}\n"
        text += f"    action run{number}(i in 0..{inputs - 1}) when not done:\n"
        text += f"        assert f{number}({', '.join(columns)}) == {results}[i]\n        done = true\n"
    text += "final: Host.done\ncheck all: expect holds\n"
    return text.replace("Role.", "") if seed % 2 else text
