"""Seeded functions over lists of integers, each written in the spec language and in Python."""

from random import Random

INPUTS = ([], [0], [2, 1], [1, 1, 0], [3, 0, 2, 2])


def random_function(seed):
    """Return the lines of `def f(l):` for a spec, and the source of the same function in Python.

    Python's version calls `item`, since a negative index must fail, and copies a list before it changes it.
    """
    lines = ["def f(l):", *_indented(_Writer(seed).block(_Scope(), 2, returns=True))]
    spec = [line.replace("//", "/").replace("True", "true").replace("False", "false") for line in lines]
    spec = [line.replace("«", "").replace("@", "[").replace("»", "]").replace("UPTO(", "0..(-1 + ") for line in spec]
    python = "\n".join(lines).replace("var ", "").replace("let ", "").replace("UPTO", "range")
    return spec, python.replace("«", "item(").replace("@", ", ").replace("»", ")")


def _indented(lines):
    return [f"    {line}" for line in lines]


class _Scope:
    def __init__(self, numbers=(), lists=("l",), assignable=()):
        self.numbers, self.lists, self.assignable = list(numbers), list(lists), list(assignable)

    def inner(self, *numbers):
        return _Scope([*self.numbers, *numbers], self.lists, self.assignable)


class _Writer:
    def __init__(self, seed):
        self.random = Random(seed)
        self.serial = 0

    def name(self):
        self.serial += 1
        return f"v{self.serial}"

    def any_of(self, *productions):
        return self.random.choice(productions)()

    def number(self, scope, depth=2):
        if depth == 0 or self.random.random() < 0.25:
            return self.random.choice([*scope.numbers, *scope.numbers, "0", "1", "2"])

        def part():
            return self.number(scope, depth - 1)

        def items():
            return self.list(scope, depth - 1)

        extreme = self.random.choice(["min", "max"])
        return self.any_of(
            lambda: f"({part()} {self.random.choice('+-')} {part()})",
            lambda: f"({part()} * 2 % 5)",
            lambda: f"({part()} // {part()})",
            lambda: f"({part()} if {self.condition(scope, depth - 1)} else {part()})",
            lambda: f"{self.random.choice(['len', 'sum'])}({items()})",
            lambda: f"«{items()}@{self.random.choice(['0', '1', f'({part()} + 0)'])}»",
            lambda: f"{extreme}({part()}, {part()})",
            lambda: f"{extreme}({items()}, key={self.key(scope)}, default={self.number(scope, 0)})",
            lambda: f"{extreme}({items()}, key={self.key(scope)})",
            lambda: f"{extreme}({part()}, {part()}, key={self.key(scope)})",
        )

    def key(self, scope):
        x = self.name()
        bodies = [
            f"{x} % 2",
            f"-{x}",
            f"{x} // 2",
            f"({x} % 2, -{x})",
            f"({x} // 2, 0)",
            self.number(scope.inner(x), 1),
        ]
        return self.random.choice(["abs", *(f"lambda {x}: {body}" for body in bodies)])

    def list(self, scope, depth=2):
        if depth == 0 or self.random.random() < 0.4:
            return self.random.choice(scope.lists)
        inner = self.list(scope, depth - 1)
        x = self.name()
        reverse = self.random.choice(["", ", reverse=True", f", reverse={self.condition(scope, 0)}"])
        return self.any_of(
            lambda: f"sorted({inner}{reverse})",
            lambda: f"sorted({inner}, key={self.key(scope)}{reverse})",
            lambda: f"sorted({x} % 3 for {x} in {inner})",
            lambda: f"sorted({{{x} for {x} in {inner}}}{reverse})",
            lambda: f"[{self.number(scope.inner(x), 1)} for {x} in {inner} if {self.condition(scope.inner(x), 0)}]",
        )

    def condition(self, scope, depth=1):
        return f"{self.number(scope, depth)} {self.random.choice(['<', '<=', '==', '!='])} {self.number(scope, depth)}"

    def block(self, scope, depth, *, returns=False):
        scope = scope.inner()
        lines = [line for _ in range(self.random.randint(1, 3)) for line in self.statement(scope, depth)]
        if returns or self.random.random() < 0.25:
            total = " + ".join([self.number(scope), *(name for name in scope.assignable if name in scope.numbers)])
            digest = f"sum(i * «{scope.lists[-1]}@i» for i in UPTO(len({scope.lists[-1]})))"
            lines.append(f"return {total} + {digest}")
        return lines

    def statement(self, scope, depth):
        kind = self.random.choice(["declare", "assign", "assign", *["if", "for"] * (depth > 0)])
        if kind == "declare" or not scope.assignable:
            word = self.random.choice(["var", "var", "let"])
            is_list = self.random.random() < 0.25
            line = f"{word} {(name := self.name())} = {self.list(scope) if is_list else self.number(scope, 1)}"
            (scope.lists if is_list else scope.numbers).append(name)
            scope.assignable += [name] * (word == "var")
            return [line]
        if kind == "assign":
            target = self.random.choice(scope.assignable)
            if target in scope.lists:
                return [f"{target} = {self.random.choice([f'l + [{self.number(scope, 0)} % 3]', f'sorted({target})'])}"]
            return [
                self.random.choice([f"{target} += 1", f"{target} = {self.number(scope)} % 7", f"{target} -= len(l)"])
            ]
        if kind == "for":
            x = self.name()
            over = self.random.choice(["l", "UPTO(len(l))", "sorted(l)", scope.lists[-1]])
            return [f"for {x} in {over}:", *_indented(self.block(scope.inner(x), depth - 1))]
        lines = [f"if {self.condition(scope)}:", *_indented(self.block(scope, depth - 1))]
        for head in (f"elif {self.condition(scope)}:", "else:"):
            if self.random.random() < 0.35:
                lines += [head, *_indented(self.block(scope, depth - 1))]
        return lines
