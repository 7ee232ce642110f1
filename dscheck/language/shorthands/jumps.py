"""Rewrites a spec's loop with `break` or `continue` into one without, so that no later stage has to handle jumps.

In general, a jump sets a *flag*, a new local that guards the statements after it, as on the left. A flag that outlives
an iteration makes the loop depend on its order. That is an error in a loop over process IDs, which symmetry reduction
treats as unordered. But a loop that only *searches* does the same whichever element it finds, and becomes a quantifier,
as on the right:

    for x in xs:            var stopped = false         for q in Node:          if exists q in Node: c(q):
        if c(x):            for x in xs:                    if c(q):                found = true
            break               if stopped: pass                found = true
        n += x                  elif c(x):                      break
                                    stopped = true
                                else:
                                    n += x

The user is warned of a branch that never runs, but a quantifier has no branches. So each branch of a search gets a
*probe*, an `if` without effect that stands for it: `if exists q in Node: ENTERS or BREAKS: pass`. ENTERS says that the
iteration takes the branch, and BREAKS that it reaches `break`, so the probe evaluates nothing that the search does not.
`model.lowering.bodies.search_coverage` later makes its condition true only if the branch runs.

Only the probes copy nodes of the spec. Each new node has the span of the text that it stands for.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

from dscheck.base.source import Span
from dscheck.language import syntax
from dscheck.language.shorthands.environment import Environment
from dscheck.language.syntax.traversal import copied, has_key, walk

_Written = Sequence[syntax.Statement | syntax.Jump]
_TRUE, _FALSE = syntax.Name("true"), syntax.Name("false")


def without_jumps(loop: syntax.For, environment: Environment, *, has_coverage: bool) -> syntax.Block:
    """Return statements that do what a loop does. The loops nested in it must have no jumps left.

    `break` leaves the whole of `for a in S, b in T:`. `has_coverage` is false in a function, whose branches are
    never reported.
    """
    levels = syntax.joined_loops(loop)
    body = levels[-1].body
    if not any(_jumps_in(body)):
        return (loop,)
    if search := _as_search(loop, tuple(level.binder for level in levels), body, has_coverage=has_coverage):
        return search
    flags = _Flags(loop, environment)
    rewritten = flags.iteration(body)
    for level in reversed(levels):  # After `break`, not even the range of an inner level is evaluated.
        rewritten = (replace(level, body=flags.until_break(body, rewritten), flags=tuple(flags.used)),)
    return (*flags.declared(flags.stopped), *rewritten)


def _jumps_in(node: object) -> Iterator[syntax.Jump]:
    return (part for part in walk(node) if isinstance(part, syntax.Jump))


def _first_break(block: _Written) -> syntax.Break:
    return next(jump for jump in _jumps_in(block) if isinstance(jump, syntax.Break))


def _span_of(block: _Written) -> Span:
    return block[0].span.to(block[-1].span)


def _with_rest_as_else(block: _Written) -> _Written:
    """If a block begins with an `if` of which every branch ends in a jump, make the other statements its `else`."""
    match block:
        case (syntax.If(branches, None) as first, _, *_) if all(
            isinstance(body[-1], syntax.Jump) for _, body in branches
        ):
            return (replace(first, otherwise=tuple(block[1:]), span=_span_of(block)),)  # type: ignore[arg-type]  # as written
    return block


# --- Flags ---


class _Flags:
    """Replaces the jumps of one loop by assignments to its flags.

    Attributes:
        stopped: The name of the flag that `break` sets.
        skipped: That of `continue`, which lasts for one iteration.
        used: The flags that some jump sets.
    """

    def __init__(self, loop: syntax.For, environment: Environment) -> None:
        line = environment.source.line_of(loop.span)
        self.stopped = environment.fresh_name(f"left_loop_in_line_{line}")
        self.skipped = environment.fresh_name(f"continued_loop_in_line_{line}")
        self.used: dict[str, None] = {}
        self._span = loop.binder.span

    def declared(self, flag: str) -> syntax.Block:
        """Return the declaration of a flag, if it is used."""
        if flag not in self.used:
            return ()
        name = syntax.Identifier(flag, span=self._span)
        return (syntax.LocalVariable(name, None, replace(_FALSE, span=self._span), span=self._span),)

    def iteration(self, body: _Written) -> syntax.Block:
        """Return the statements of one iteration."""
        statements = self._block(body, is_last=True)
        return (*self.declared(self.skipped), *statements)

    def until_break(self, body: _Written, statements: syntax.Block) -> syntax.Block:
        """Guard statements, so that they no longer run once `body` has reached a `break`."""
        if self.stopped not in self.used:
            return statements
        return (self._unless([_first_break(body)], statements),)

    def _block(self, block: _Written, *, is_last: bool) -> syntax.Block:
        """Rewrite a block. `is_last` says that the iteration ends with it."""
        position = next((at for at, statement in enumerate(block) if any(_jumps_in(statement))), len(block))
        before = tuple(statement for statement in block[:position] if not isinstance(statement, syntax.Jump))
        if position == len(block):
            return before
        jumping, *rest = _with_rest_as_else(block[position:])
        rewritten = self._statement(jumping, is_last=is_last and not rest)
        if not rest:
            return (*before, rewritten)
        return (*before, rewritten, self._unless(list(_jumps_in(jumping)), self._block(rest, is_last=is_last)))

    def _statement(self, node: syntax.Statement | syntax.Jump, *, is_last: bool) -> syntax.Statement:
        match node:
            case syntax.Continue() if is_last:
                return syntax.Pass(span=node.span)
            case syntax.Break() | syntax.Continue():
                flag = self._flag_of(node)
                self.used[flag.name] = None
                assignment = syntax.Assign(flag, "=", replace(_TRUE, span=node.span), span=node.span)
                return syntax.Assignments((assignment,), span=node.span)
            case syntax.If(branches, otherwise):
                tested = tuple((condition, self._block(body, is_last=is_last)) for condition, body in branches)
                return replace(node, branches=tested, otherwise=otherwise and self._block(otherwise, is_last=is_last))
        assert isinstance(node, syntax.Choose), "no other statement can hold a jump"
        return replace(node, body=self._block(node.body, is_last=is_last))

    def _flag_of(self, jump: syntax.Jump) -> syntax.Name:
        return syntax.Name(self.stopped if isinstance(jump, syntax.Break) else self.skipped, span=jump.span)

    def _unless(self, jumps: list[syntax.Jump], block: syntax.Block) -> syntax.Statement:
        """Guard a block, so that it runs only if none of these jumps was taken.

        An explanation quotes the span of the test, as in `break is false`, so the test is not negated.
        """
        for flag in dict.fromkeys(map(self._flag_of, jumps)):
            branches = ((flag, (syntax.Pass(span=flag.span),)),)
            block = (syntax.If(branches, block, tests_flag=True, span=_span_of(block)),)
        return block[0]


# --- Searches ---


class _NoSearch(Exception):
    """An iteration that does not reach `break` may have an effect, or the effect depends on the element."""


def _as_search(
    loop: syntax.For, binders: tuple[syntax.Binder, ...], body: _Written, *, has_coverage: bool
) -> syntax.Block:
    """Return `if exists …:` for a loop whose only effects come just before `break`, and are always the same.

    Return nothing for any other loop.
    """
    outcomes: list[syntax.Block] = []
    try:
        condition = _reaches_break(body, frozenset(binder.name.name for binder in binders), outcomes)
    except _NoSearch:
        return ()
    if len(set(outcomes)) != 1:
        return ()
    found = syntax.Quantifier("exists", binders, condition, span=_first_break(body).span)
    before: list[syntax.If] = []
    within: list[syntax.If] = []  # If the search never succeeds, one warning about its effects is enough.
    branches = _branches_in(body) if has_coverage else ()
    for branch, enters in branches:
        either = syntax.Binary("or", enters, condition, span=enters.span)
        test = copied(syntax.Quantifier("exists", binders, either, span=enters.span))
        probe = syntax.If(((test, (syntax.Pass(span=branch[0].span),)),), None, covers_search=True, span=loop.span)
        if not _is_outcome(branch):
            before.append(probe)
        elif len(outcomes) > 1:
            within.append(replace(probe, span=outcomes[0][0].span))
    return (*before, syntax.If(((found, (*within, *outcomes[0])),), None, span=loop.span))


def _is_outcome(block: _Written) -> bool:
    """Return whether a block has no jump but the `break` at its end."""
    return isinstance(block[-1], syntax.Break) and not any(_jumps_in(tuple(block[:-1])))


def _branches_in(block: _Written) -> Iterator[tuple[_Written, syntax.Expression]]:
    """Yield the branches in a block of a search, each with the condition under which the block enters it."""
    if not block or _is_outcome(block):
        return
    match _with_rest_as_else(block):
        case (syntax.LocalValue() as local, *rest):
            for branch, enters in _branches_in(rest):
                yield branch, syntax.LetBlock((local,), enters, span=enters.span)
        case (syntax.If(branches, otherwise) as first, *rest):
            skipped: list[syntax.Expression] = []
            for condition, body in branches:
                yield from _branches_under([*skipped, condition], body)
                skipped.append(_negated(condition))
            if otherwise:
                is_only_more_tests = first is not block[0] and not _is_outcome(otherwise)  # They get their own probes.
                yield from islice(_branches_under(skipped, otherwise), is_only_more_tests, None)
            for branch, enters in _branches_in(rest):
                yield branch, _all_of([_negated(_reaches_break((first,), frozenset(), [])), enters])


def _branches_under(
    conditions: list[syntax.Expression], body: _Written
) -> Iterator[tuple[_Written, syntax.Expression]]:
    yield body, _all_of(conditions)
    for branch, enters in _branches_in(body):
        yield branch, _all_of([*conditions, enters])


def _negated(condition: syntax.Expression) -> syntax.Expression:
    return syntax.Unary("not", condition, span=condition.span)


def _all_of(conditions: list[syntax.Expression]) -> syntax.Expression:
    """Join conditions with `and`. An explanation quotes the last."""
    result = conditions[-1]
    for condition in reversed(conditions[:-1]):
        result = syntax.Binary("and", condition, result, span=result.span)
    return result


def _reaches_break(block: _Written, varying: frozenset[str], outcomes: list[syntax.Block]) -> syntax.Expression:
    """Return the condition under which a block reaches `break`. It evaluates what the block does, in the same order.

    Args:
        block: Statements of the loop.
        varying: The names whose values may differ between iterations.
        outcomes: Receives the statements before each `break`.

    Raises:
        _NoSearch: There is no such condition.
    """
    block = _with_rest_as_else(block)
    match block:
        case ():
            return replace(_FALSE)
        case (syntax.Continue() | syntax.Pass() as only,):
            return replace(_FALSE, span=only.span)
        case (*effects, syntax.Break() as last) if not any(_jumps_in(tuple(effects))) and not _mentions(
            effects, varying
        ):
            outcomes.append(tuple(effects) or (syntax.Pass(span=last.span),))  # type: ignore[arg-type]  # without jumps
            return replace(_TRUE, span=last.span)
        case (syntax.LocalValue(name, value) as local, *rest) if not _may_choose(value):
            return syntax.LetBlock((local,), _reaches_break(rest, varying | {name.name}, outcomes), span=local.span)
        case (syntax.If(branches, otherwise),):
            thens = [_reaches_break(body, varying, outcomes) for _, body in branches]
            result = _reaches_break(otherwise or (), varying, outcomes)
            for (condition, _), then in reversed(list(zip(branches, thens, strict=True))):
                result = _conditional(condition, then, result)
            return result
        case (syntax.If() as first, *rest) if syntax.Continue() not in _jumps_in(first):
            found = _reaches_break((first,), varying, outcomes)
            return syntax.Binary("or", found, _reaches_break(rest, varying, outcomes), span=first.span)
    raise _NoSearch


def _mentions(block: _Written, names: frozenset[str]) -> bool:
    return any(isinstance(node, syntax.Name) and node.name in names for node in walk(tuple(block)))


def _may_choose(value: syntax.Expression) -> bool:
    """Return whether this may be a `min` or `max` with open ties, which only a statement can explore."""
    return isinstance(value, syntax.Call) and value.function.name in {"min", "max"} and has_key(value)


def _conditional(
    condition: syntax.Expression, then: syntax.Expression, otherwise: syntax.Expression
) -> syntax.Expression:
    if then == _TRUE and otherwise == _FALSE:
        return condition
    return syntax.IfElse(then, condition, otherwise, span=condition.span)
