"""Rewrites the forms of the spec language that only abbreviate others, before type checking.

The type checker and all later stages thus never see them, and need no code for them:

    written                     rewritten
    break, continue             Boolean locals, or a quantifier; see `jumps`
    a, b = b, a                 let old = a
                                a = b, b = old
    expect violates assert      expect violates assertion
    expect violates final       expect deadlock

`break` and `continue` are called *jumps*. The last two rows are the expected results of a check. They are rewritten
only if the spec declares no property of that name.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.assumptions import assumption_name
from dscheck.language.findings import Findings
from dscheck.language.keywords import FIELD_VALUES
from dscheck.language.omitted_features import method_call
from dscheck.language.syntax.traversal import walk

MAX_JUMPS = 40  # in one body. Each nests the statements after it, and later passes recurse through them.
_STATELESS_FUNCTIONS = frozenset({"min", "max", "len"})  # No spec can redefine these.
_BUILT_IN_CHECKS = {"assert": "assertion", "final": "deadlock", "deadlock": "deadlock"}


def without_declaration_shorthands(spec: syntax.Spec, source: SourceFile, findings: Findings) -> syntax.Spec:
    """Return `spec` without the forms that `declarations` lists. That module is loaded only if there is one."""
    values = set(FIELD_VALUES)
    bound: set[str] = set()
    is_needed = False
    for node in walk(spec):
        match node:
            case syntax.Name() | syntax.Identifier():
                pass  # These are most of the nodes.
            case syntax.Constant(name):
                values.add(name.name)
            case syntax.EnumType(literals=literals) | syntax.InlineEnum(literals):
                values.update(literal.name for literal in literals)
            case syntax.Handler(parameters=parameters, alternatives=()):
                bound.update(parameter.name for parameter in parameters)
            case syntax.Process(members=members):
                is_needed |= any(isinstance(member, syntax.Property) for member in members)
            case syntax.Parameter(default=default):
                is_needed |= default is not None
            case syntax.Handler() | syntax.ConditionalSend() | syntax.Choose(by_chance=True):
                is_needed = True
    if not (is_needed or bound & values or any(map(str.isdigit, bound))):
        return spec
    from dscheck.language.shorthands.declarations import expand_declarations

    return expand_declarations(spec, values, source, findings)


def without_shorthands(spec: syntax.Spec, source: SourceFile, findings: Findings) -> syntax.Spec:
    """Return the rewritten spec, which shares its expressions with `spec`.

    A jump outside a loop is added to `findings` as an error.

    Raises:
        SpecError: The body of a handler, action or function has more than `MAX_JUMPS` jumps.
    """
    declared = {node.name.name for node in spec.declarations if isinstance(node, syntax.Property)}
    declared |= {assumption_name(node) for node in spec.declarations if isinstance(node, syntax.Assume)}
    finals = {node.name.name: "deadlock" for node in spec.declarations if isinstance(node, syntax.Final) and node.name}
    checks = {word: name for word, name in (_BUILT_IN_CHECKS | finals).items() if word not in declared}
    statements = _Statements(source, findings)

    def rewritten(node: syntax.Declaration) -> syntax.Declaration:
        match node:
            case syntax.Check(expectation=syntax.ExpectViolates(item, False) as expected) if item.name in checks:
                if checks[item.name] == "deadlock":
                    return replace(node, expectation=syntax.ExpectDeadlock(expected.steps, span=expected.span))
                return replace(node, expectation=replace(expected, property=replace(item, name=checks[item.name])))
            case syntax.Scenario(lines=lines):
                return replace(node, lines=tuple(map(in_scenario, lines)))
            case syntax.Process(members=members) if _has_shorthand(node):
                return replace(node, members=tuple(map(statements.member, members)))
            case syntax.Function() if _has_shorthand(node):
                return statements.function(node)
        return node

    def in_scenario(line: syntax.ScenarioLine) -> syntax.ScenarioLine:
        if isinstance(line, syntax.ScenarioViolates) and line.property.name in checks:
            return replace(line, property=replace(line.property, name=checks[line.property.name]))
        return line

    return replace(spec, declarations=tuple(map(rewritten, spec.declarations)))


def _has_shorthand(node: syntax.Node) -> bool:
    return any(
        isinstance(part, syntax.Shorthand) or (isinstance(part, syntax.Assign) and part.operator[0] in "*/%|&")
        for part in walk(node)
    )


class _Statements:
    """Rewrites the statements in the bodies of handlers, actions and functions, from the innermost loop outwards."""

    def __init__(self, source: SourceFile, findings: Findings) -> None:
        self._source = source
        self._findings = findings
        self._is_in_function = False

    def member(self, node: syntax.Member) -> syntax.Member:
        if isinstance(node, syntax.Action | syntax.Handler | syntax.Hook | syntax.Timeout | syntax.Helper):
            return replace(node, body=self._body(node.body))
        return self.function(node) if isinstance(node, syntax.Function) else node

    def function(self, node: syntax.Function) -> syntax.Function:
        if not isinstance(node.body, syntax.FunctionBody):
            return node
        self._is_in_function = True
        statements = self._body(node.body.statements)
        self._is_in_function = False
        return replace(node, body=replace(node.body, statements=statements))

    def _body(self, body: syntax.Block) -> syntax.Block:
        jumps = [node for node in walk(body) if isinstance(node, syntax.Jump)]
        if len(jumps) > MAX_JUMPS:
            message = f"this body has more than {MAX_JUMPS} `break` and `continue` statements"
            advice = "join their conditions with `or`, or move a part into a helper or function"
            self._findings.error("DS0505", message, jumps[MAX_JUMPS].span, advice=advice)
            raise SpecError(self._source, self._findings.errors())
        return self._block(body, in_loop=False)

    def _block(self, block: Sequence[syntax.Statement | syntax.Shorthand], *, in_loop: bool) -> syntax.Block:
        return tuple(new for node in block for new in self._statement(node, in_loop=in_loop))

    def _statement(self, node: syntax.Statement | syntax.Shorthand, *, in_loop: bool) -> syntax.Block:
        match node:
            case syntax.CallMethod(call):
                self._findings.add(method_call(call.member.name.name, call.member.name.span))
                return (syntax.Pass(span=node.span),)
            case syntax.Delete() | syntax.ParallelAssignment(_, (_,)):
                self._findings.error("DS0127", "this statement is not supported", node.span)
                return (syntax.Pass(span=node.span),)
            case syntax.Assignments(items) if any(item.operator not in ("=", "+=", "-=") for item in items):
                self._findings.error("DS0109", "only `+=` and `-=` exist", node.span)
                return (syntax.Pass(span=node.span),)
            case syntax.ParallelAssignment() if in_loop and _are_independent(node.items):
                # Temporaries would hide from the type checker that `n, total = n + 1, total + x[q]` only adds up,
                # and so is the same in any order of the loop.
                return (syntax.Assignments(node.items, span=node.span),)
            case syntax.ParallelAssignment():
                return tuple(self._in_sequence(node))
            case syntax.Break() | syntax.Continue() if not in_loop:
                message = f"`{self._source.slice(node.span)}` is outside a loop"
                advice = "write `return` to end a body or a helper"
                self._findings.error("DS0406", message, node.span, "no `for` encloses it", advice=advice)
                return (syntax.Pass(span=node.span),)
            case syntax.If(branches, otherwise):
                tested = tuple((condition, self._block(body, in_loop=in_loop)) for condition, body in branches)
                return (
                    replace(node, branches=tested, otherwise=otherwise and self._block(otherwise, in_loop=in_loop)),
                )
            case syntax.Choose(_, body):
                return (replace(node, body=self._block(body, in_loop=in_loop)),)
            case syntax.For(_, body, joined):
                from dscheck.language.shorthands.jumps import without_jumps

                loop = replace(node, body=self._block(body, in_loop=True))
                # The inner loop of `for a in S, b in T:` is `joined`, and is rewritten together with the outer one.
                return (loop,) if joined else without_jumps(loop, self._source, has_coverage=not self._is_in_function)
        return (node,)  # type: ignore[return-value]  # A jump stays until its loop is rewritten.

    def _in_sequence(self, node: syntax.ParallelAssignment) -> Iterator[syntax.Statement]:
        """Turn a parallel assignment into assignments from left to right.

        A value is first saved in a new local if an earlier assignment may change it, or if evaluating it may fail.
        """
        items = list(node.items)
        targets = [item.root.name for item in items]
        saved = [at for at, item in enumerate(items) if not _can_wait(item.value, targets[:at])]
        if saved == [0]:  # The first value is evaluated first anyway.
            saved = []
        for position in saved:
            value = items[position].value
            stem = f"value_{position + 1}_in_line_{self._source.line_of(node.span)}"
            name = syntax.Identifier(self._source.unused_name(stem), span=value.span)
            yield syntax.LocalValue(name, value, saved_for=targets[position], span=node.span)
            items[position] = replace(items[position], value=syntax.Name(name.name, span=value.span))
        yield syntax.Assignments(tuple(items), span=node.span)


def _are_independent(items: Sequence[syntax.Assign]) -> bool:
    """Return whether no value can read an earlier target. Assigning in turn then only reorders run-time errors."""
    assigned = {items[0].root.name}
    for item in items[1:]:
        for part in walk(item.value):
            if isinstance(part, syntax.Name | syntax.Identifier) and part.name in assigned:
                return False
            if isinstance(part, syntax.Call) and part.function.name not in _STATELESS_FUNCTIONS:
                return False
        assigned.add(item.root.name)
    return True


def _can_wait(value: syntax.Expression, assigned: list[str]) -> bool:
    """Return whether a value cannot fail, and is the same after some variables are assigned."""
    match value:
        case syntax.Name(name):
            return name not in assigned
        case syntax.Number() | syntax.Unary("-", syntax.Number()) | syntax.SetOf(()) | syntax.ListOf(()):
            return True
    return False
