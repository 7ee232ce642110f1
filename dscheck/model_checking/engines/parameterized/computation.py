"""Refuses the forms of computation that proofs for every size do not translate."""

from collections.abc import Collection

from dscheck.language import syntax
from dscheck.language.checked import BuiltinMeaning, CheckedSpec, Expansion, walk_with_callees
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.engines.parameterized.logic import Untranslatable


def refuse_computation(spec: CheckedSpec, declared: Collection[str], open_constants: Collection[str]) -> None:
    """Raise `Untranslatable` at the first such form. `declared` are the constants that no setting replaces."""
    for node, tables in walk_with_callees(spec.spec, spec.tables):
        meaning = tables.call.get(id(node))
        match node:
            case syntax.LocalVariable():
                raise Untranslatable(node.span, "name the value with `let`, as in `let x = a if c else b`")
            case syntax.Function(body=syntax.FunctionBody()):
                raise Untranslatable(node.name.span, "write the function as one expression: `def f(x) = …`")
            case syntax.MemberCall() if isinstance(meaning, Expansion):
                raise Untranslatable(node.span, "call a top-level function that takes the process: `f(p)`")
            case syntax.EnumType(ordered=True):
                raise Untranslatable(node.span, "remove `ordered`, and compare with `==`, or use a range of integers")
            case syntax.Lambda() | syntax.Call() if isinstance(node, syntax.Lambda) or meaning == BuiltinMeaning(
                "sorted"
            ):
                raise Untranslatable(node.span, "state the condition with quantifiers, and pick a value with `choose`")
    for name in declared:
        value = spec.constants[name].value
        written = {node.name for node in walk(value) if isinstance(node, syntax.Name)}
        if any(used in open_constants and used not in written for used in spec.constant_uses[name]):
            raise Untranslatable(value.span, "compute this constant from the size itself, not from a collection")
