"""The type of a local variable, which is declared or follows from the values that it is assigned.

`var n = 0` has the type of its first value. That is not enough for `best = none` or `seen = {}`. So the rest of their
block is first checked on trial, without reporting anything. Each assignment widens a *guess*, until none changes.
"""

from dataclasses import replace

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.checked import Tables
from dscheck.language.findings import Findings
from dscheck.language.scopes import Context, Guesses, Usage
from dscheck.language.syntax.traversal import substituted, walk
from dscheck.language.typechecking.comparisons import whole_enum
from dscheck.language.typechecking.declared_types import static_type
from dscheck.language.typechecking.expectations import check
from dscheck.language.typechecking.literal_widening import widen
from dscheck.language.typechecking.type_rules import join, parts_of, plain
from dscheck.language.types import Difference, Empty, List, Map, Nothing, Optional, Set, Tuple, Type, Unknown

MAX_TRIALS = 8  # Each passes a type one assignment backwards, or one level into a nested collection.
_OPEN_LITERALS = (syntax.SetOf(()), syntax.ListOf(()), syntax.Name("none"))


def is_guessed(node: syntax.LocalVariable) -> bool:
    """Return whether later assignments may decide the type of a local."""
    return node.type is None and (node.is_plain or any(part in _OPEN_LITERALS for part in walk(node.value)))


def with_guesses(ctx: Context, block: syntax.Block) -> Context:
    """Return a context that has the types of the locals that `block` declares, or that is finding them."""
    if ctx.guesses is not None and ctx.guesses.active == ctx.active:
        return ctx
    guesses = Guesses(ctx.active)
    expansions = dict(ctx.expansions)
    for _ in range(MAX_TRIALS):
        before = dict(guesses.types)
        trial = replace(ctx, findings=Findings(), tables=Tables(), usage=Usage(), expansions=expansions)
        ctx.statements(replace(trial, guesses=guesses, results=None if ctx.results is None else []), block)
        if guesses.types == before:
            break
    guesses.is_final = True
    return replace(ctx, guesses=guesses)


def local_type(ctx: Context, node: syntax.LocalVariable) -> Type | None:
    """Check `var x = e` or `var x: T = e` in a body. Return the type of `x`, or None if nothing determines it."""
    name = node.name.name
    because = Label(node.name.span, f"`{name}` is declared here")
    if node.type is not None:
        declared = static_type(ctx, node.type, allow_unbounded=True)
        check(ctx, node.value, declared, because)
        return declared
    actual = ctx.infer(node.value)
    if ctx.guesses is not None and is_guessed(node) and (node.is_plain or _is_incomplete(actual)):
        if not ctx.guesses.is_final:
            ctx.guesses.open.add(id(node))
            if not node.is_deferred:
                _widen_guess(ctx, node, actual)
            return ctx.guesses.types.get(id(node), Unknown())
        guess = ctx.guesses.types.get(id(node))
        if guess is None or _is_incomplete(guess):
            return None
        if guess != Difference():
            check(ctx, node.value, stored_type(node, guess), because)
            return guess
        actual = guess
    if actual == Difference():
        advice = f"assign `{name}` only once, without `var`, or keep the times themselves"
        ctx.findings.error("DS0322", "a difference of times cannot be stored", node.value.span, advice=advice)
        return Unknown()
    if _is_incomplete(actual):
        return None
    whole = _with_whole_enums(ctx, actual)
    widen(ctx, node.value, whole)
    return whole


def stored_type(node: syntax.LocalVariable, a_type: Type) -> Type:
    """Return the type of all values of a local. A deferred one also holds `none`, which is never read."""
    return Optional(a_type) if node.is_deferred and not isinstance(a_type, Optional | Unknown) else a_type


def report_missing_type(ctx: Context, node: syntax.LocalVariable) -> None:
    """Report a local whose type nothing determines, unless an error or an unknown argument may be the reason."""
    if ctx.findings.errors() or any(local.type == Unknown() for local in ctx.locals.values()):
        return
    name = node.name.name
    examples = f"`var {name}: Node? = none`, `var {name}: set[Node] = {{}}` or `var {name}: list[0..3, 4] = []`"
    label = "no assignment shows what it holds"
    ctx.findings.error("DS0127", "this variable needs a type", node.name.span, label, advice=f"write {examples}")


def learn_from(ctx: Context, node: syntax.Assign, local: syntax.LocalVariable) -> None:
    """On trial, widen the guess for `local` so that it holds what `node` assigns."""
    guesses = ctx.guesses
    if guesses is None or guesses.is_final or id(local) not in guesses.open or node.operator == "-=":
        return
    guess = guesses.types.get(id(local))
    is_rebinding = isinstance(node.target, syntax.Name) and node.operator == "=" and not node.method
    if not is_rebinding and guess is not None and not _is_incomplete(guess):
        return
    values = [substituted(node.value, lambda part: _default_of_lookup(part, local.name.name))]
    for value in values:
        if isinstance(value, syntax.IfElse):  # One branch may need the type that the other one gives.
            values += [value.then, value.otherwise]
        actual = ctx.infer(value)
        if node.method == "update" and isinstance(actual, List):
            actual = Set(actual.element)
        whole = _containing(ctx, node.target, actual if node.operator == "=" else plain(actual), local)
        if whole is not None:
            _widen_guess(ctx, local, whole)


def _default_of_lookup(node: object, name: str) -> syntax.Expression | None:
    """For `m.get(k, d)` on the local `name`, return `d`, which has a type even while `m` has none."""
    match node:
        case syntax.MemberCall(syntax.Attribute(base, syntax.Identifier("get")), (_, default)):
            pass
        case syntax.Call(syntax.Identifier("get"), (base, _, default)):
            pass
        case _:
            return None
    return default if syntax.Name(name) in walk(base) else None


def _containing(ctx: Context, target: syntax.Expression, part: Type, local: syntax.LocalVariable) -> Type | None:
    """Return the type of a local in which `target` has the type `part`, or None if the target is in a record."""
    match target:
        case syntax.Name():
            return part
        case syntax.Index(base, index):
            is_list = isinstance(plain(ctx.infer(base)), List)
            is_list = is_list or (isinstance(base, syntax.Name) and isinstance(local.value, syntax.ListOf))
            return _containing(ctx, base, List(part) if is_list else Map(plain(ctx.infer(index)), part), local)
    return None


def _widen_guess(ctx: Context, local: syntax.LocalVariable, actual: Type) -> None:
    assert ctx.guesses is not None
    if Unknown() in parts_of(actual, {}):
        return
    actual = _with_whole_enums(ctx, actual)
    guess = ctx.guesses.types.get(id(local), actual)
    ctx.guesses.types[id(local)] = join(guess, actual, ctx.declarations.ordered) or guess


def _is_incomplete(a_type: Type) -> bool:
    return any(isinstance(part, Nothing | Empty) for part in parts_of(a_type, {}))


def _with_whole_enums(ctx: Context, a_type: Type) -> Type:
    match a_type:
        case Optional(inner) | Set(inner) | List(inner):
            return type(a_type)(_with_whole_enums(ctx, inner))
        case Map(key, value):
            return Map(_with_whole_enums(ctx, key), _with_whole_enums(ctx, value))
        case Tuple(items):
            return Tuple(tuple(_with_whole_enums(ctx, item) for item in items))
        case _:
            return whole_enum(ctx, a_type)
