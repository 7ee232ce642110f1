"""Lowers statements to effects.

Helpers are inlined, and `return` is turned into branches, so effects need no jumps.
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.base.source import Span
from dscheck.language import checked, syntax
from dscheck.model import domains
from dscheck.model.analysis.folding import constant_truth
from dscheck.model.domains import Int, element_of
from dscheck.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model.expressions import Apply, Expression, Failure, Literal, Narrow, Read
from dscheck.model.lowering.context import FALSE, Lowering
from dscheck.model.lowering.expressions import inside, lower_additive, lower_expression
from dscheck.model.lowering.probabilistic_choice import validate_probabilistic_choices, weighted_choice, with_key_checks
from dscheck.model.lowering.scope import LoweringScope
from dscheck.model.lowering.sending import lower_send
from dscheck.model.lowering.symmetry_whitelist import audit_loop
from dscheck.model.range_checks import fit, unwrap


def lower_block(lowering: Lowering, block: syntax.Block, scope: LoweringScope, *, torn: bool = False) -> Effects:
    """Lower a body. With `torn`, each message may remain unsent because the process crashes during the step."""
    effects = _Body(lowering, torn).block(tuple(block), scope)
    validate_probabilistic_choices(lowering, effects)
    return with_key_checks(effects)


MAX_STATEMENTS = 250  # Later passes recurse through the whole body.


class _Body:
    """Lowers one body."""

    def __init__(self, lowering: Lowering, torn: bool) -> None:
        self.lowering = lowering
        self.torn = torn
        self.length = 0

    def block(self, statements: Sequence[syntax.Statement], scope: LoweringScope) -> Effects:
        effects: list[Effect] = []
        for position, statement in enumerate(statements):
            if isinstance(statement, syntax.Return):
                break
            if isinstance(statement, syntax.LocalValue):
                return (*effects, self.local_value(statement, statements[position + 1 :], scope))
            if isinstance(statement, syntax.If) and _returns(statement):
                # What follows runs only in the branches that did not return.
                effects.extend(self.branch(statement, scope, tuple(statements[position + 1 :])))
                break
            if isinstance(statement, syntax.Choose) and _returns(statement):
                whole = replace(statement, body=(*statement.body, *statements[position + 1 :]))
                return (*effects, *self.statement(whole, scope))
            effects.extend(self.statement(statement, scope))
        return tuple(effects)

    def local_value(
        self, statement: syntax.LocalValue, rest: Sequence[syntax.Statement], scope: LoweringScope
    ) -> Effect:
        """Lower a `let` together with the rest of its block."""
        self.grow(statement.span)
        value = lower_expression(self.lowering, statement.value, scope)
        inner, name = scope.bind_statement(statement.name.name, value.domain)
        return LetIn(name, value, self.block(rest, inner))

    def branch(self, statement: syntax.If, scope: LoweringScope, rest: syntax.Block) -> Effects:
        """Lower an `if`, appending `rest` to every branch that does not return."""
        lowering = self.lowering
        notes = scope.notes
        self.grow(statement.span)  # Count before recursing, because the statements after a `return` are nested.
        before = max_sends = notes.sends
        otherwise = self.block((*(statement.otherwise or ()), *rest), scope)
        for position, (condition, body) in reversed(list(enumerate(statement.branches))):
            test = lower_expression(lowering, condition, scope)
            self.grow(condition.span)
            number = None
            if constant_truth(test) is not None:
                lowering.settled.add(id(condition))
            else:
                number = self.number(condition, body, statement, last=position == len(statement.branches) - 1)
            # Only one branch runs, so the number of sends is the maximum.
            max_sends = max(max_sends, notes.sends)
            notes.sends = before
            otherwise = (self.probed(If(test, self.block((*body, *rest), scope), otherwise, number)),)
        notes.sends = max(max_sends, notes.sends)
        return otherwise

    def probed(self, branch: If) -> If:
        """Replace the branch outcome whose reachability is being tested by a failing assertion."""
        probe = self.lowering.probe
        if probe is None or probe // 2 != branch.branch:
            return branch
        reached = (Assert(FALSE, Failure("assertion", "the branch is taken")),)
        return replace(branch, otherwise=reached) if probe % 2 else replace(branch, then=reached)

    def grow(self, span: Span) -> None:
        """Count a statement, and raise a `SpecError` at the limit. Inlining can grow a body exponentially."""
        self.length += 1
        if self.length > MAX_STATEMENTS:
            message = f"this body has more than {MAX_STATEMENTS} statements after its helpers are inlined"
            advice = "split it into several actions, or call a helper less often"
            raise self.lowering.refuse("DS0505", message, span, advice)

    def number(self, condition: syntax.Expression, body: syntax.Block, statement: syntax.If, *, last: bool) -> int:
        """Return the coverage number of a branch."""
        numbers = self.lowering.branch_numbers
        branches = self.lowering.branches
        if id(condition) not in numbers:
            numbers[id(condition)] = len(branches)
            written_else = statement.otherwise[0].span if last and statement.otherwise else None
            branches.append((body[0].span if body else condition.span, written_else))
        return numbers[id(condition)]

    def statement(self, statement: syntax.Statement, scope: LoweringScope) -> Effects:
        lowering = self.lowering
        self.grow(statement.span)
        match statement:
            case syntax.Assignments(items):
                return tuple(self.assign(item, scope) for item in items)
            case syntax.Send():
                return lower_send(lowering, statement, scope, torn=self.torn)
            case syntax.StartTimer() | syntax.StopTimer():
                from dscheck.model.lowering.starts import lower_timer_statement

                return lower_timer_statement(lowering, statement, scope)
            case syntax.EmitEvent(label):
                from dscheck.model.lowering.events import lower_event

                return lower_event(lowering, label.name, scope)
            case syntax.InvokeOperation() | syntax.Respond():
                from dscheck.model.lowering.linearizability import lower_operation

                return lower_operation(lowering, statement, scope)
            case syntax.Assert(condition, message):
                text = message or f"assertion failed: {lowering.checked.source.slice(condition.span)}"
                test = lower_expression(lowering, condition, scope)
                return (Assert(test, Failure("assertion", text, statement.span)),)
            case syntax.Require(condition):
                return (Require(lower_expression(lowering, condition, scope)),)
            case syntax.Defer():
                return (Require(FALSE),)
            case syntax.CallHelper():
                return self.helper(statement, scope)
            case syntax.Pass() | syntax.Return() | syntax.LocalValue():  # `block` handles the last two.
                return ()
            case syntax.If():
                return self.branch(statement, scope, ())
            case syntax.For(binder, body):
                over = lower_expression(lowering, binder.over, scope)
                inner, name = scope.bind_statement(binder.name.name, element_of(over.domain))
                before = scope.notes.sends
                effects = self.block(body, inner)
                scope.notes.sends += scope.notes.sends - before  # The loop may run more than once.
                loop = ForEach(name, over, effects)
                audit_loop(lowering, loop, binder.span)
                return (loop,)
            case syntax.Choose(binder, body):
                over = lower_expression(lowering, binder.over, scope)
                inner, name = scope.bind_statement(binder.name.name, element_of(over.domain))
                text = lowering.checked.source.slice(binder.over.span)
                failure = Failure("choice", f"there is nothing to choose from in `{text}`", binder.span)
                choice = Choose(name, over, self.block(body, inner), failure, written=binder.name.name)
                return (weighted_choice(choice) if statement.by_chance else choice,)

    def helper(self, statement: syntax.CallHelper, scope: LoweringScope) -> Effects:
        """Inline a helper call."""
        expansion = scope.tables.call[id(statement)]
        assert isinstance(expansion, checked.Expansion)
        assert isinstance(expansion.declaration, syntax.Helper)
        inner, lets = inside(self.lowering, statement, expansion, scope)
        effects = self.block(expansion.declaration.body, inner)
        for name, value in reversed(lets):
            effects = (LetIn(name, value, effects),)
        return effects

    # Assignment

    def assign(self, item: syntax.Assign, scope: LoweringScope) -> Write:
        lowering = self.lowering
        path: list[syntax.Index | syntax.Attribute] = []
        target = item.target
        while isinstance(target, syntax.Index) or (
            isinstance(target, syntax.Attribute)
            and isinstance(scope.tables.attribute[id(target)], checked.FieldMeaning)
        ):
            path.append(target)
            target = target.base
        root = lower_expression(lowering, target, replace(scope, old=False))
        if isinstance(root, Narrow):
            root = root.value  # The target is an optional variable. `updated` unwraps it where necessary.
        assert isinstance(root, Read), "the type checker lets only variables be assigned"
        text = lowering.checked.source.slice(item.target.span)
        value = lower_expression(lowering, item.value, scope)
        new = self.updated(root, list(reversed(path)), item, value, scope)
        return Write(root.variable, root.indices, fit(new, root.domain, text, item.span), item.span)

    def updated(
        self,
        container: Expression,
        path: list[syntax.Index | syntax.Attribute],
        item: syntax.Assign,
        value: Expression,
        scope: LoweringScope,
    ) -> Expression:
        """Return `container` with the assignment applied to the element at `path`."""
        if path or item.operator != "=":
            written = path[0].base if path else item.target
            container = unwrap(container, f"`{self.lowering.checked.source.slice(written.span)}`", written.span)
        if not path:
            return value if item.operator == "=" else lower_additive(item.operator[0], container, value, item.span)
        step = path[0]
        rest = path[1:]
        text = self.lowering.checked.source.slice(step.span)
        match container.domain, step:
            case domains.Map(keys, of), syntax.Index(_, index):
                at = fit(lower_expression(self.lowering, index, scope), keys, f"the key of {text}", index.span)
                read = "lookup"
                write = "put"
                lacks = "the map has no key {value}"
            case domains.List(of, _), syntax.Index(_, index):
                at = lower_expression(self.lowering, index, scope)
                read = "item"
                write = "replace"
                lacks = "the list has no element {value}"
            case domains.Record(_, fields), syntax.Attribute():
                meaning = scope.tables.attribute[id(step)]
                assert isinstance(meaning, checked.FieldMeaning)
                at = Literal(meaning.position, Int(meaning.position, meaning.position))
                of = fields[meaning.position][1]
                read = "field"
                write = "replace"
                lacks = "the record has no such field"
            case _:
                raise AssertionError("the type checker lets only maps, lists and records be assigned inside")
        missing = Failure("absent", f"`{text}`: {lacks}", step.span)
        inner = Apply(read, (container, at), of, missing, step.span)
        new = value if not rest and item.operator == "=" else self.updated(inner, rest, item, value, scope)
        return Apply(write, (container, at, fit(new, of, text, item.span)), container.domain, missing, step.span)


def _returns(statement: syntax.Statement) -> bool:
    """Return whether a statement contains a `return`. The type checker forbids it in loops."""
    match statement:
        case syntax.Return():
            return True
        case syntax.If(branches, otherwise):
            blocks = [body for _, body in branches] + [otherwise or ()]
            return any(_returns(inner) for block in blocks for inner in block)
        case syntax.Choose(_, body):
            return any(map(_returns, body))
        case _:
            return False
