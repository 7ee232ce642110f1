"""Runs the rewrites of statements on each body, in the order in which they depend on each other.

1. `own_members` removes `self.`, and `loop_else` the `else` of each loop.
2. `visited_collections` checks the loops and calls as they were written.
3. `simple_statements` leaves only plain assignments, with the help of `methods` and `inlining`.
4. `new_locals` declares the names that these assign.
5. `jumps` removes `break` and `continue`.

A function with effects is inlined after step 4. Its declaration becomes a helper, for the calls that ignore its value.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from dscheck.base.diagnostics import Label, SpecError
from dscheck.base.source import SourceFile, Span
from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.keywords import VALUES
from dscheck.language.mutating_methods import WITH_RESULT
from dscheck.language.shorthands.changes import Changes, Definition
from dscheck.language.shorthands.environment import Environment
from dscheck.language.shorthands.inlining import Inlined, inlined, without_returns_in_loops
from dscheck.language.shorthands.jumps import without_jumps
from dscheck.language.shorthands.loop_else import without_loop_else
from dscheck.language.shorthands.new_locals import with_declared_locals
from dscheck.language.shorthands.own_members import parameters_of, without_self
from dscheck.language.shorthands.simple_statements import SimpleStatements
from dscheck.language.shorthands.visited_collections import check_arguments, check_visited_collections
from dscheck.language.syntax.traversal import walk

MAX_JUMPS = 40  # in one body. Each nests the statements after it, and later passes recurse through them.
MAX_INLINED_NODES = 5_000  # in one function. Calls within calls can double its size at each level.
MAX_INLINED_DEPTH = 50


def rewritten_declaration(
    node: syntax.Process | syntax.Function,
    spec: syntax.Spec,
    source: SourceFile,
    findings: Findings,
    receivers: Mapping[Span, str],
) -> syntax.Declaration:
    """Rewrite the statements in a process or a top-level function of `spec`.

    Raises:
        SpecError: A body has more than `MAX_JUMPS` jumps, or is too large after inlining.
    """
    members: tuple[syntax.Member, ...] = ()
    if isinstance(node, syntax.Process):
        members = tuple(without_self(member, node, source, findings) for member in node.members)
    bodies = _Bodies(members, _environment(members, spec, source, findings, receivers))
    if isinstance(node, syntax.Function):
        return bodies.function(node)
    process = replace(node, members=tuple(map(bodies.member, members)))
    bodies.report_remaining_effects(process)
    return process


def _environment(
    members: tuple[syntax.Member, ...],
    spec: syntax.Spec,
    source: SourceFile,
    findings: Findings,
    receivers: Mapping[Span, str],
) -> Environment:
    state = {member.name.name for member in members if isinstance(member, syntax.Variable)}
    taken = set(VALUES)
    functions = []
    process_functions = set()
    variables = set()
    for node in walk(spec):
        match node:
            case syntax.SharedVariable(variable):
                state.add(variable.name.name)
            case syntax.Constant(name) | syntax.CompoundConstant(name):
                taken.add(name.name)
            case syntax.Process(name, _, _, own):
                taken.add(name.name)
                process_functions |= {member.name.name for member in own if isinstance(member, syntax.Function)}
                variables |= {member.name.name for member in own if isinstance(member, syntax.Variable)}
            case syntax.EnumType(literals=literals) | syntax.InlineEnum(literals):
                taken.update(literal.name for literal in literals)
            case syntax.Function():
                functions.append(node)
    definitions = {member.name.name: member for member in members if isinstance(member, Definition)}
    changes = Changes(state, definitions, process_functions)
    return Environment(source, findings, changes, taken | state, functions, receivers, variables)


class _Bodies:
    def __init__(self, members: tuple[syntax.Member, ...], environment: Environment) -> None:
        self._members = members
        self._environment = environment
        self._findings = environment.findings
        self._statements = SimpleStatements(environment, self._callee)
        self._inlined: dict[str, Inlined] = {}
        self._active: list[str] = []

    def member(self, node: syntax.Member) -> syntax.Member:
        match node:
            case syntax.Function(name, parameters) if self._environment.changes.has_effects(name.name):
                body = self._without_jumps(self._inlined_function(node).statements, has_coverage=True)
                return syntax.Helper(name, parameters, body, is_inlined=self._is_called(name.name), span=node.span)
            case syntax.Function():
                return self.function(node)
            case syntax.Action() | syntax.Handler() | syntax.Hook() | syntax.Timeout() | syntax.Helper():
                body = without_loop_else(node.body, self._environment)
                body = without_returns_in_loops(self._simplified(body, node), self._environment)
                return replace(node, body=self._without_jumps(body, has_coverage=True))
        return node

    def function(self, node: syntax.Function) -> syntax.Function:
        if not isinstance(node.body, syntax.FunctionBody):
            return node
        statements = self._without_jumps(
            self._simplified(_statements_of(node, self._environment), node), has_coverage=False
        )
        return replace(node, body=replace(node.body, statements=statements))

    def _simplified(self, body: syntax.Block, owner: syntax.Member) -> syntax.Block:
        check_visited_collections(body, self._environment)
        check_arguments(body, self._environment)
        parameters = {name.name for name in parameters_of(owner)}
        return with_declared_locals(self._statements.block(body), parameters, self._environment)

    # --- Functions with effects ---

    def _inlined_function(self, node: syntax.Function) -> Inlined:
        name = node.name.name
        if name not in self._inlined:
            self._active.append(name)
            statements = self._simplified(_statements_of(node, self._environment), node)
            self._active.pop()
            if sum(1 for _ in walk(statements)) > MAX_INLINED_NODES:
                self._give_up("this function is too large after its calls are inlined", node.name.span, "call it less")
            self._inlined[name] = inlined(node, statements, self._environment)
        return self._inlined[name]

    def _is_called(self, name: str) -> bool:
        return any(isinstance(node, syntax.Call) and node.function.name == name for node in walk(self._members))

    def _callee(self, call: syntax.Call) -> Inlined | None:
        name = call.function
        function = self._environment.changes.definitions[name.name]
        assert isinstance(function, syntax.Function)
        declared = (Label(function.name.span, "declared here"),)
        if name.name in self._active:
            advice = "iterate with `for`; every step must terminate, so recursion is not allowed"
            self._findings.error("DS0215", f"`{name.name}` calls itself", name.span, related=declared, advice=advice)
            return None
        if len(self._active) >= MAX_INLINED_DEPTH:
            self._give_up(f"more than {MAX_INLINED_DEPTH} nested calls", name.span, "inline some of the functions")
        expected = [parameter.name.name for parameter in function.parameters]
        if len(call.arguments) != len(expected):
            message = f"`{name.name}` takes {counted(len(expected), 'argument')}, but got {len(call.arguments)}"
            advice = f"write `{name.name}({', '.join(expected)})`"
            self._findings.error("DS0309", message, name.span, related=declared, advice=advice)
            return None
        return self._inlined_function(function)

    def report_remaining_effects(self, process: syntax.Process) -> None:
        """Report the calls with effects that could not be moved before their statement."""
        for node in filter(self._environment.changes.is_effect, walk(process)):
            assert isinstance(node, syntax.Call | syntax.MemberCall)
            name = node.function if isinstance(node, syntax.Call) else node.member.name
            message = f"`{name.name}` has an effect, so it cannot be called here"
            label = "in a guard, a comprehension, or an operand that is not always evaluated"
            advice = f"call it in a statement of its own, `x = …{name.name}(…)`, under an `if` or `for` if necessary"
            if isinstance(node, syntax.MemberCall) and name.name not in WITH_RESULT:
                message = f"`{name.name}` changes its collection, and has no value"
                label = "used as a value"
                advice = "call it as a statement of its own"
            self._findings.error("DS0440", message, name.span, label, advice=advice)

    # --- Jumps ---

    def _without_jumps(self, body: syntax.Block, *, has_coverage: bool) -> syntax.Block:
        jumps = [node for node in walk(body) if isinstance(node, syntax.Jump)]
        if len(jumps) > MAX_JUMPS:
            message = f"this body has more than {MAX_JUMPS} `break` and `continue` statements"
            advice = "join their conditions with `or`, or move a part into a helper or function"
            self._give_up(message, jumps[MAX_JUMPS].span, advice)
        return self._from_innermost_loop(body, in_loop=False, has_coverage=has_coverage) if jumps else body

    def _from_innermost_loop(self, block: syntax.Block, *, in_loop: bool, has_coverage: bool) -> syntax.Block:
        statements: list[syntax.Statement] = []
        for written in block:
            is_inside = in_loop or isinstance(written, syntax.For)
            rewrite = partial(self._from_innermost_loop, in_loop=is_inside, has_coverage=has_coverage)
            node: syntax.Statement | syntax.Jump = syntax.with_blocks(written, rewrite)
            if isinstance(node, syntax.Jump) and not in_loop:
                message = f"`{self._environment.source.slice(node.span)}` is outside a loop"
                advice = "write `return` to end a body or a helper"
                self._findings.error("DS0406", message, node.span, "no `for` encloses it", advice=advice)
                statements.append(syntax.Pass(span=node.span))
            elif isinstance(node, syntax.For) and not node.joined:  # Joined loops are rewritten with the outer one.
                statements += without_jumps(node, self._environment, has_coverage=has_coverage)
            else:
                statements.append(node)  # type: ignore[arg-type]  # A jump stays until its loop is rewritten.
        return tuple(statements)

    def _give_up(self, message: str, span: Span, advice: str) -> None:
        self._findings.error("DS0505", message, span, advice=advice)
        raise SpecError(self._environment.source, self._findings.errors())


def _statements_of(function: syntax.Function, environment: Environment) -> syntax.Block:
    """Return the body of a function as statements, of which every path ends in `return` with a value."""
    match function.body:
        case syntax.FunctionBody(statements):
            block = _returning_none(without_loop_else(statements, environment))
        case syntax.LetBlock(values, result):
            block = (*values, syntax.Return(result, span=result.span))
        case result:
            block = (syntax.Return(result, span=result.span),)
    if syntax.always_returns(block):
        return block
    span = function.name.span
    return (*block, syntax.Return(syntax.Name("none", span=span), is_implicit=True, span=span))


def _returning_none(block: syntax.Block) -> syntax.Block:
    """Give each bare `return` the value `none`."""
    statements: list[syntax.Statement] = []
    for node in block:
        if node == syntax.Return():
            statements.append(syntax.Return(syntax.Name("none", span=node.span), is_implicit=True, span=node.span))
        else:
            statements.append(syntax.with_blocks(node, _returning_none))
    return tuple(statements)
