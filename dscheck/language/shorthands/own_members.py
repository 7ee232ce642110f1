"""Rewrites `self.x` and `self.f()` in the members of a process to `x` and `f()`.

A field or parameter may hide a variable in a member that names the variable with `self`. It gets a new name:

    on View(epoch):                     on View(epoch_):
        self.epoch = epoch                  epoch = epoch_
"""

from dataclasses import replace

from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.findings import Findings
from dscheck.language.shorthands.changes import place_of
from dscheck.language.syntax.traversal import substituted, walk

_SELF = syntax.Name("self")


def without_self(
    member: syntax.Member, process: syntax.Process, source: SourceFile, findings: Findings
) -> syntax.Member:
    """Return the rewritten member. One that only reads `self.x`, which the type checker understands, is unchanged."""
    variables = {node.name.name for node in process.members if isinstance(node, syntax.Variable)}
    definitions = {node.name.name for node in process.members if isinstance(node, syntax.Helper | syntax.Function)}
    uses = [node for node in walk(member) if isinstance(node, syntax.Attribute) and node.base == _SELF]
    named = {use.name.name for use in uses}
    hiding = [name for name in parameters_of(member) if name.name in named & variables]
    targets = _targets_in(member)
    is_changed = any(place.root == "self" for place in map(place_of, targets) if place)
    if not (hiding or is_changed or named & definitions):
        _warn_about_bare_targets(targets, named & variables, findings)
        return member
    renamed = {name.name: source.unused_name(name.name) for name in hiding}
    for target in targets:
        if isinstance(target, syntax.Name) and target.name in (named & variables) - renamed.keys():
            _report_bare_target(target, findings)

    def convert(node: object) -> object | None:
        match node:
            case syntax.CallMethod(syntax.MemberCall(syntax.Attribute(syntax.Name("self"), name), arguments)):
                return syntax.CallHelper(name, substituted(arguments, convert), span=node.span)
            case syntax.MemberCall(syntax.Attribute(syntax.Name("self"), name), arguments) if name.name in definitions:
                return syntax.Call(name, substituted(arguments, convert), span=node.span)
            case syntax.Attribute(syntax.Name("self"), name) if name.name in variables:
                return syntax.Name(name.name, span=node.span)
            case syntax.Name(word) if word in renamed:
                return replace(node, name=renamed[word])
            case syntax.Identifier(word) if any(node is parameter for parameter in hiding):
                return replace(node, name=renamed[word])
        return None

    return substituted(member, convert)


def parameters_of(member: syntax.Member) -> list[syntax.Identifier]:
    """Return the names that a member binds for its body."""
    match member:
        case syntax.Handler():
            return [*member.parameters, *member.varying, *filter(None, [member.sender])]
        case syntax.Timeout(index=syntax.Identifier() as index):
            return [index]
        case syntax.Action() | syntax.Helper() | syntax.Function():
            return [parameter.name for parameter in member.parameters]
    return []


def _targets_in(member: syntax.Member) -> list[syntax.Expression]:
    """Return the targets of assignments and of `del`, and the receivers of methods."""
    targets: list[syntax.Expression] = []
    for node in walk(member):
        match node:
            case syntax.Assign(target):
                targets.append(target)
            case syntax.ParallelAssignment(several) | syntax.Delete(several):
                targets += syntax.single_targets(several)
            case syntax.MemberCall(method):
                targets.append(method)
    return [target.base if isinstance(target, syntax.ClampedSlice) else target for target in targets]


def _warn_about_bare_targets(targets: list[syntax.Expression], read: set[str], findings: Findings) -> None:
    """Warn about `x = e` in a member that only reads `self.x`, where it assigns the variable."""
    for target in targets:
        if isinstance(target, syntax.Name) and target.name in read:
            name = target.name
            message = f"this assigns the variable `self.{name}`, but in Python `{name}` would be a new local"
            advice = f"write `self.{name}` for the variable, or choose another name for a local"
            findings.warning("DS0432", message, target.span, f"this body also reads `self.{name}`", advice=advice)


def _report_bare_target(target: syntax.Name, findings: Findings) -> None:
    """Report `x = e` beside `self.x`. Python would make it a local, and the rest of the language the variable."""
    name = target.name
    findings.error(
        "DS0203",
        f"this body has both `self.{name}` and an assignment to `{name}`",
        target.span,
        "the variable, or a new local?",
        advice=f"write `self.{name}` for the variable, or choose another name for a local",
    )
