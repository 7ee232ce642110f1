"""Python code generation for rules. Each becomes a function that adds the rule's outgoing edges of a state.

A conjunct of the guard is tested as soon as its parameters are bound, unless that would move it before something
that can fail.
"""

from dscheck.model_checking.engines.generated.emit_effects import Body, Lines
from dscheck.model_checking.engines.generated.emit_expressions import Expressions, States
from dscheck.model_checking.engines.generated.names import Names
from dscheck.model_checking.engines.simplify import Known, Simplifier, TooLong
from dscheck.model_checking.model.analysis.traversal import conjuncts
from dscheck.model_checking.model.expressions import Bound, Expression, Literal
from dscheck.model_checking.model.system import Parameter


def emit_edges(names: Names, *, fair: bool = False) -> str:
    """Return the source of `edges(state)`, which calls one function per rule.

    A rule that is too large to compile is delegated to the reference semantics through `by_definition`. With
    `fair`, the function is named `fair_edges` and also returns the fairness obligations of each edge.
    """
    arguments = "state, add, add_obligations" if fair else "state, add"
    functions = list[str]()
    calls = list[str]()
    for number, rule in enumerate(names.system.rules):
        lines = Lines()
        try:
            with names.scope(), lines.block(f"def rule_{number}({arguments}):  # {rule.name}"):
                _RuleWriter(names, number, lines, fair=fair).write()
            functions += [*lines.lines, ""]
            calls.append(f" rule_{number}({arguments})")
        except TooLong, RecursionError:
            calls.append(f" by_definition({number}, {arguments})  # {rule.name}")
    lists = (" obligations = []", " add_obligations = obligations.append") if fair else ()
    head = (f"def {'fair_edges' if fair else 'edges'}(state):", " found = []", " add = found.append", *lists)
    return "\n".join((*functions, *head, *calls, " return found, obligations" if fair else " return found", ""))


class _RuleWriter:
    def __init__(self, names: Names, number: int, lines: Lines, *, fair: bool) -> None:
        self._names = names
        self._rule = names.system.rules[number]
        self._simplifier = Simplifier(names.system, names.fresh, unrolls=False)
        self._expressions = Expressions(names, self._simplifier)
        self._lines = lines
        self._body = Body(self._expressions, number, lines, fair=fair)

    def write(self) -> None:
        """Emit the rule."""
        self._parameters(self._rule.parameters, conjuncts(self._rule.guard), {})

    def _parameters(self, parameters: tuple[Parameter, ...], guard: list[Expression], known: Known) -> None:
        """Emit the conjuncts that can already be tested, and then the loop over the next parameter."""
        can_fail = self._simplifier.can_fail
        now = guard
        if parameters:
            over_fails = any(can_fail(parameter.over) for parameter in parameters)
            now = [] if over_fails else self._simplifier.sure(guard, known)
        simple = [self._simplifier.simplify(part, known) for part in now]
        tests = [self._expressions.text(part, States()) for part in simple if part != Literal(True, part.domain)]
        with self._body.caught(known, fails=any(map(can_fail, simple))):
            if not tests:
                self._loop(parameters, guard, known)
                return
            with self._lines.block(f"if {' and '.join(tests)}:"):
                self._loop(parameters, [part for part in guard if part not in now], known)

    def _loop(self, parameters: tuple[Parameter, ...], guard: list[Expression], known: Known) -> None:
        if not parameters:
            self._body.instance(known)
            return
        first = parameters[0]
        rest = parameters[1:]
        over = self._simplifier.simplify(first.over, known)
        name = Bound(self._names.fresh(first.name), first.domain)
        head = f"for {name.name} in {self._expressions.alternatives(over, States())}:"
        with self._body.caught(known, fails=self._simplifier.can_fail(over)), self._lines.block(head):
            self._parameters(rest, guard, {**known, first.name: name})
