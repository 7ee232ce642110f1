"""Puts the named fields of records and messages, as in `Put(value = 1, key = 0)`, into their declared order."""

from dataclasses import replace

from dscheck.base.diagnostics import Label
from dscheck.language import syntax
from dscheck.language.findings import Findings, quoted_names
from dscheck.language.syntax.traversal import substituted, walk

_Arguments = tuple[syntax.Expression, ...]


def has_named(arguments: _Arguments) -> bool:
    """Return whether any argument is named."""
    return any(isinstance(argument, syntax.NamedArgument) for argument in arguments)


def in_field_order(
    callee: syntax.Identifier,
    arguments: _Arguments,
    declaration: syntax.RecordType | syntax.Message,
    findings: Findings,
) -> _Arguments | None:
    """Return the value of each field, given arguments of which some are named. Return None after reporting an error."""
    kind = "message" if isinstance(declaration, syntax.Message) else "record"
    fields = [field.name.name for field in declaration.fields]
    declared = (Label(declaration.name.span, "declared here"),)
    advice = f"write `{callee.name}({', '.join(f'{field} = …' for field in fields)})`"

    def report(message: str, culprit: syntax.Node) -> None:
        findings.error("DS0309", message, culprit.span, f"in this {kind}", related=declared, advice=advice)

    first_named = [isinstance(argument, syntax.NamedArgument) for argument in arguments].index(True)
    values = dict(zip(fields, arguments[:first_named], strict=False))
    for argument in arguments[first_named:]:
        if not isinstance(argument, syntax.NamedArgument):
            report("a positional argument cannot follow a named one", argument)
            return None
        name = argument.name.name
        if name not in fields:
            message = f"the {kind} `{callee.name}` has no field `{name}`"
            findings.unknown("DS0211", message, name, argument.name.span, fields, related=declared, advice=advice)
            return None
        if name in values:
            report(f"the field `{name}` is given twice", argument.name)
            return None
        values[name] = argument.value
    if missing := [field for field in fields if field not in values]:
        report(f"there is no value for {quoted_names(missing)}", callee)
        return None
    return tuple(values[field] for field in fields)


def with_positional_messages(spec: syntax.Spec, findings: Findings) -> syntax.Spec:
    """Replace the named fields in `send`, `said` and `signed`. Only those of an erroneous message remain."""
    messages = {node.name: node for node in walk(spec) if isinstance(node, syntax.Message)}

    def positional(name: syntax.Identifier, arguments: _Arguments) -> _Arguments:
        return in_field_order(name, arguments, messages[name], findings) or arguments

    def convert(node: object) -> object | None:
        match node:
            case syntax.Send(name, arguments, target) if name in messages and has_named(arguments):
                values = positional(name, substituted(arguments, convert))
                return replace(node, arguments=values, target=substituted(target, convert))
            case syntax.Call(syntax.Identifier("said" | "signed"), (syntax.Call(name, arguments) as claim, signer)):
                if name in messages and has_named(arguments):
                    values = positional(name, substituted(arguments, convert))
                    return replace(node, arguments=(replace(claim, arguments=values), substituted(signer, convert)))
        return None

    return substituted(spec, convert) if any(map(convert, walk(spec))) else spec
