"""Restricts `signed` to what a real process can do: verify a certificate attached to a message.

The claim must come from the handled message, and the guard must be monotone: an additional signature may enable
the handler but never disable it. A process that sees no certificate cannot conclude that none exists. Assertions
and ghost assignments are exempt, since they do not affect the protocol.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from enum import IntEnum

from dscheck.base.diagnostics import Label
from dscheck.base.record import record
from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS
from dscheck.language.checked import (
    BuiltinMeaning,
    CheckedSpec,
    Expansion,
    OwnVariableMeaning,
    RemoteVariableMeaning,
    SharedVariableMeaning,
    Tables,
    walk_with_callees,
)
from dscheck.language.scopes import Context
from dscheck.language.syntax.traversal import children, walk

# The polarity of each operand: 1 if the result increases with it, -1 if it decreases, 0 if neither.
_POLARITIES = {"and": (1, 1), "or": (1, 1), "implies": (-1, 1), "+": (1, 1), "-": (1, -1), "&": (1, 1)}
_POLARITIES |= {">": (1, -1), ">=": (1, -1), "<": (-1, 1), "<=": (-1, 1), "in": (0, 1), "not in": (0, -1)}


class _Origin(IntEnum):
    """Where a value comes from. A compound value has the maximum origin of its parts.

    `QUALIFIED` is a variable of the receiver that is written as `self.x`, or `Store.x` in a singleton. Released
    versions accepted such a claim, so it is only a warning.
    """

    CONSTANT = 0
    MESSAGE = 1
    QUALIFIED = 2
    RECEIVER = 3


def builtins_called(node: object, tables: Tables) -> Iterator[BuiltinMeaning]:
    """Yield the built-in calls under `node`, including those in the functions and helpers that it calls."""
    for part, part_tables in walk_with_callees(node, tables):
        meaning = part_tables.call.get(id(part))
        if isinstance(meaning, BuiltinMeaning):
            yield meaning


def verified_kinds(spec: CheckedSpec) -> frozenset[str]:
    """Return the kinds of message whose signatures are tested by the `when` or a `require` of a handler."""
    handlers = tuple(handler for info in spec.processes.values() for handler in info.handlers)
    kinds = set[str]()
    for node, tables in walk_with_callees(handlers if spec.signed else (), spec.tables):
        if isinstance(node, syntax.Handler | syntax.Require):
            guard = node.when if isinstance(node, syntax.Handler) else node.condition
            kinds |= {builtin.message for builtin in builtins_called(guard, tables) if builtin.name == "signed"}
    return frozenset(kinds)


def check_certificates(ctx: Context) -> None:
    """Report each use of `signed` that gives a handler more knowledge than its message could carry."""
    if not ctx.usage.signed or ctx.findings.errors():
        return
    for process in ctx.declarations.processes.values():
        for handler in process.handlers:
            given = {
                identifier.name: _Origin.MESSAGE for identifier in (*handler.parameters, handler.sender) if identifier
            }
            checker = _CertificateChecker(ctx, given)
            checker.read(handler.when, 1)
            checker.read((handler.threshold, handler.body), 0)


@record
class _CertificateChecker:
    """Walks a handler and its callees, tracking the origin of each local name."""

    ctx: Context
    origins: Mapping[str, _Origin]

    def read(self, node: object, sign: int) -> None:
        """Check `node`. `sign` is 1 if a greater value can only enable a guard, -1 if only disable it, else 0."""
        if all(builtin.name != "signed" for builtin in builtins_called(node, self.ctx.tables)):
            return
        inner = self._within(node)
        match node, self.ctx.tables.call.get(id(node)):
            case syntax.Assert() | syntax.InvokeOperation() | syntax.Respond(), _:
                return
            case syntax.Assign() as assignment, _ if id(assignment) in self.ctx.tables.ghost_updates:
                return
            case syntax.Call() as call, BuiltinMeaning("signed"):
                self._check_call(call, sign)
            case syntax.Call(_, (collection,)), BuiltinMeaning("len"):
                self.read(collection, sign)
                return
            case (syntax.Call() | syntax.CallHelper()) as call, Expansion(declared, tables):
                given = zip(declared.parameters, call.arguments, strict=True)
                origins = {definition.name.name: self._origin(value) for definition, value in given}
                ctx = replace(self.ctx, tables=tables, call=self.ctx.call or call.span)
                _CertificateChecker(ctx, origins).read(declared.body, sign)
        signs = {id(part): polarity for part, polarity in _monotone_parts(node, sign)}
        for part in children(node):
            inner.read(part, signs.get(id(part), 0))
            if isinstance(part, syntax.LocalValue):
                inner = replace(inner, origins={**inner.origins, part.name.name: inner._origin(part.value)})
            elif isinstance(part, syntax.LocalVariable):  # Any later statement may assign it.
                inner = replace(inner, origins={**inner.origins, part.name.name: _Origin.RECEIVER})

    def _within(self, node: object) -> _CertificateChecker:
        """Add the names that `node` binds. Iterating over constants is a search, so it counts as the receiver's."""
        inner = self
        for part in children(node):
            binder = part.binder if isinstance(part, syntax.Generator) else part
            if isinstance(binder, syntax.Binder):
                origin = inner._origin(binder.over) or _Origin.RECEIVER
                inner = replace(inner, origins={**inner.origins, binder.name.name: origin})
        return inner

    def _origin(self, value: syntax.Expression) -> _Origin:
        tables = self.ctx.tables
        names = [node for node in walk(value) if isinstance(node, syntax.Name)]
        reads = any(isinstance(tables.name.get(id(name)), OwnVariableMeaning | SharedVariableMeaning) for name in names)
        if reads or any(BUILTINS[builtin.name].where == "state" for builtin in builtins_called(value, tables)):
            return _Origin.RECEIVER
        of_names = (self.origins.get(name.name, _Origin.CONSTANT) for name in names)
        of_reads = (_origin_of_read(part, part_tables) for part, part_tables in walk_with_callees(value, tables))
        return max((*of_names, *of_reads))

    def _check_call(self, call: syntax.Call, sign: int) -> None:
        ctx = self.ctx
        claim = call.arguments[0]
        fields = claim.arguments if isinstance(claim, syntax.Call) else ()
        own = max(fields, key=self._origin, default=claim)
        origin = self._origin(own) if fields else _Origin.CONSTANT
        report = ctx.findings.error
        if origin is _Origin.RECEIVER or (origin is _Origin.QUALIFIED and sign == 1):
            report = ctx.findings.warning if origin is _Origin.QUALIFIED else report
            text = "`signed` can verify only claims carried by the handled message"
            span = own.span
            label = "not from the message"
            advice = "add a field for this value to the message, and pass that field to `signed`"
        elif sign != 1:
            text = "no process can know that something was not signed"
            span = call.span
            label = "this also detects a missing signature"
            advice = "require signatures in `when` or `require`: `signed(…)`, or `count(q in … if signed(…)) >= …`"
        else:
            return
        related = () if ctx.call is None else (Label(ctx.call, "called from here"),)
        report("DS0423", text, span, label, related=related, advice=advice)


def _origin_of_read(node: object, tables: Tables) -> _Origin:
    """Return the origin of `node` if it is a process variable, and otherwise `CONSTANT`."""
    match node, tables.name.get(id(node)) or tables.attribute.get(id(node)):
        case syntax.Attribute(syntax.Name(base)), RemoteVariableMeaning(process) if base in {"self", process}:
            return _Origin.QUALIFIED
        case _, OwnVariableMeaning() | RemoteVariableMeaning():
            return _Origin.RECEIVER
    return _Origin.CONSTANT


def _monotone_parts(node: object, sign: int) -> list[tuple[object, int]]:
    """Return the children in which `node` is monotone, each with its polarity."""
    match node:
        case syntax.Require(condition):
            return [(condition, 1)]
        case syntax.Unary(_, operand):
            return [(operand, -sign)]
        case syntax.Binary("*", syntax.Number(), factor) | syntax.Binary("*" | "/", factor, syntax.Number()):
            return [(factor, sign)]
        case syntax.Binary(operator, left, right) | syntax.Comparison((left, right), (operator,)) if (
            operator in _POLARITIES
        ):
            return [(left, sign * _POLARITIES[operator][0]), (right, sign * _POLARITIES[operator][1])]
        case syntax.IfElse(then, _, otherwise):
            return [(then, sign), (otherwise, sign)]
        case syntax.Quantifier(_, _, body) | syntax.LetBlock(_, body):
            return [(body, sign)]
        case syntax.Count(_, test) | syntax.Generator(_, test):
            return [(test, sign)]
        case syntax.Comprehension("set", _, _, test, further):
            return [(part, sign) for part in (test, *further)]
        case syntax.Aggregate(kind, element, generators, None):
            subtracts = any(getattr(node, "operator", "") == "-" for node in walk(element))
            # summands are taken to be non-negative weights
            more = {"all": -1, "min": -1, "sum": 0 if subtracts else 1}.get(kind, 1)
            return [(element, sign), *((generator, sign * more) for generator in generators)]
    return []
