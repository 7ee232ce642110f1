"""Rewrites the forms of the spec language that only abbreviate others, before type checking.

The type checker and all later stages thus never see them, and need no code for them:

    written                     rewritten
    if SYNC: in a process       see `variants`
    match e:                    see `matching`
    a = b = e                   see `chained_assignments`
    on Vote(true), and so on    see `declarations`
    first, *rest = l            see `starred_targets`
    map(f, l), pow(a, b)        see `library`
    f(*pair), [*l, x], {**m}    see `stars`
    x = e, l.append(x), break   see `python_forms`
    expect violates assert      expect violates assertion
    expect violates final       expect deadlock

The last two rows are the expected results of a check. They are rewritten only if the spec declares no property of that
name. New nodes have the span of the text that they stand for, and new names occur nowhere in the spec.
"""

from collections.abc import Mapping
from dataclasses import replace

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile, Span
from dscheck.language import syntax
from dscheck.language.assumptions import assumption_name
from dscheck.language.findings import Findings
from dscheck.language.keywords import FIELD_VALUES, PYTHON_VALUES
from dscheck.language.shorthands.library import expand_library
from dscheck.language.syntax.traversal import walk

_BUILT_IN_CHECKS = {"assert": "assertion", "final": "deadlock", "deadlock": "deadlock"}
_COMPOUND_FORMS = frozenset({syntax.Variants, syntax.Match, syntax.ChainedAssignment})
_CORE_SIGNS = ("=", "+=", "-=")
_MAY_BE_REWRITTEN = syntax.Shorthand | syntax.MemberCall | syntax.FunctionBody | syntax.Unpacking | syntax.LocalVariable


def without_library_forms(spec: syntax.Spec, source: SourceFile, findings: Findings) -> syntax.Spec:
    """Return `spec` without starred targets and the functions of Python's library.

    Raises:
        SpecError: Such a function is used in a way that has no rewrite.
    """
    if syntax.StarredAssignment in map(type, walk(spec)):
        from dscheck.language.shorthands.starred_targets import without_starred_targets

        spec = without_starred_targets(spec, source)
    return expand_library(spec, source, findings)


def without_compound_forms(spec: syntax.Spec, source: SourceFile, findings: Findings) -> syntax.Spec:
    """Return `spec` without the forms that no other pass knows. The module of each is loaded only if it occurs.

    Raises:
        SpecError: A pattern is invalid. Each use of a name that it would bind would be a further error.
    """

    def rewritten(node: syntax.Declaration) -> syntax.Declaration:
        kinds = set(map(type, walk(node)))
        if syntax.Match in kinds:
            from dscheck.language.shorthands.matching import without_matches

            node = without_matches(node, spec, source, findings)
        if syntax.ChainedAssignment in kinds:
            from dscheck.language.shorthands.chained_assignments import without_chained_assignments

            node = without_chained_assignments(node, source)
        if syntax.Variants in kinds and isinstance(node, syntax.Process):
            from dscheck.language.shorthands.variants import without_variants

            node = without_variants(node, spec, source, findings)
        return node

    if _COMPOUND_FORMS.isdisjoint(map(type, walk(spec))):
        return spec
    declarations = tuple(map(rewritten, spec.declarations))
    if any(error.code == "DS0447" for error in findings.errors()):
        raise SpecError(source, findings.errors())
    return replace(spec, declarations=declarations)


def without_stars(spec: syntax.Spec, source: SourceFile, receivers: Mapping[Span, str]) -> syntax.Spec:
    """Return `spec` with the rewrites that `stars` lists. That module is loaded only if there is a star."""
    if "**" not in source.text and syntax.Starred not in map(type, walk(spec)):
        return spec
    from dscheck.language.shorthands.stars import expand_stars

    return expand_stars(spec, source, receivers)


def without_declaration_shorthands(spec: syntax.Spec, source: SourceFile, findings: Findings) -> syntax.Spec:
    """Return `spec` without the forms that `declarations` lists. That module is loaded only if there is one."""
    values = set(FIELD_VALUES)
    bound: set[str] = set()
    processes = {node.name.name for node in spec.declarations if isinstance(node, syntax.Process)}
    is_needed = False
    for node in walk(spec):
        match node:
            case syntax.Name() | syntax.Identifier():
                pass  # These are most of the nodes.
            case syntax.Constant(name):
                values.add(name.name)
            case syntax.EnumType(literals=literals) | syntax.InlineEnum(literals):
                values.update(literal.name for literal in literals)
            case syntax.Handler(parameters=parameters, sender=sender, alternatives=()):
                bound.update(parameter.name for parameter in parameters)
                is_needed |= sender is not None and sender.name in processes
            case syntax.Process(members=members):
                is_needed |= any(isinstance(member, syntax.Property) for member in members)
            case syntax.Parameter(default=default):
                is_needed |= default is not None
            case syntax.Handler() | syntax.ConditionalSend() | syntax.Choose(by_chance=True):
                is_needed = True
    if bound & PYTHON_VALUES.keys() or is_needed:
        values |= _python_values_in_patterns(spec)
    if not (is_needed or bound & values or not all(map(str.isidentifier, bound))):
        return spec
    from dscheck.language.shorthands.declarations import expand_declarations

    return expand_declarations(spec, values, source, findings)


def _python_values_in_patterns(spec: syntax.Spec) -> set[str]:
    """Return those of `True`, `False` and `None` that are values in a pattern.

    A handler may bind them as names, unless the spec uses one of them as a value anywhere. Saved specs rely on that.
    """
    words = PYTHON_VALUES.keys() - _declared_outside_patterns(spec)
    fields: set[str] = set()
    reads_of_fields: set[int] = set()
    for handler in (node for node in walk(spec) if isinstance(node, syntax.Handler)):
        if own := words & {name.name for name in handler.parameters}:
            fields |= own
            reads_of_fields |= {
                id(node) for node in walk(handler) if isinstance(node, syntax.Name) and node.name in own
            }
    reads = {id(node) for node in walk(spec) if isinstance(node, syntax.Name) and node.name in words}
    return words if reads - reads_of_fields else words - fields


def _declared_outside_patterns(spec: syntax.Spec) -> set[str]:
    patterns = (node for node in walk(spec) if isinstance(node, syntax.Handler | syntax.MessagePattern))
    fields = {id(name) for pattern in patterns for name in pattern.parameters}
    return {node.name for node in walk(spec) if isinstance(node, syntax.Identifier) and id(node) not in fields}


def without_shorthands(
    spec: syntax.Spec, source: SourceFile, findings: Findings, receivers: Mapping[Span, str]
) -> syntax.Spec:
    """Return the rewritten spec, which shares most of its expressions with `spec`. For `receivers`, see `methods`.

    Raises:
        SpecError: The body of a handler, action or function is too large.
    """
    declared = {node.name.name for node in spec.declarations if isinstance(node, syntax.Property)}
    declared |= {assumption_name(node) for node in spec.declarations if isinstance(node, syntax.Assume)}
    finals = {node.name.name: "deadlock" for node in spec.declarations if isinstance(node, syntax.Final) and node.name}
    checks = {word: name for word, name in (_BUILT_IN_CHECKS | finals).items() if word not in declared}
    shared = {node.variable.name.name for node in spec.declarations if isinstance(node, syntax.SharedVariable)}

    def rewritten(node: syntax.Declaration) -> syntax.Declaration:
        match node:
            case syntax.Check(expectation=syntax.ExpectViolates(item, False) as expected) if item.name in checks:
                if checks[item.name] == "deadlock":
                    return replace(node, expectation=syntax.ExpectDeadlock(expected.steps, span=expected.span))
                return replace(node, expectation=replace(expected, property=replace(item, name=checks[item.name])))
            case syntax.Scenario(lines=lines):
                return replace(node, lines=tuple(map(in_scenario, lines)))
            case syntax.Process() | syntax.Function() if _has_shorthand(node, shared):
                from dscheck.language.shorthands.python_forms import rewritten_declaration

                return rewritten_declaration(node, spec, source, findings, receivers)
        return node

    def in_scenario(line: syntax.ScenarioLine) -> syntax.ScenarioLine:
        if isinstance(line, syntax.ScenarioViolates) and line.property.name in checks:
            return replace(line, property=replace(line.property, name=checks[line.property.name]))
        return line

    return replace(spec, declarations=tuple(map(rewritten, spec.declarations)))


def _has_shorthand(node: syntax.Process | syntax.Function, shared: set[str]) -> bool:
    """Return whether `python_forms` may find something to rewrite. Most specs never load it."""
    members = node.members if isinstance(node, syntax.Process) else ()
    variables = shared | {member.name.name for member in members if isinstance(member, syntax.Variable)}
    for part in walk(node):
        if isinstance(part, _MAY_BE_REWRITTEN):
            return True
        if isinstance(part, syntax.Assign) and (part.root.name not in variables or part.operator not in _CORE_SIGNS):
            return True
        if isinstance(part, syntax.Attribute) and part.base == syntax.Name("self"):
            return True
        if isinstance(part, syntax.For) and isinstance(part.binder.over, syntax.Call | syntax.IfElse | syntax.LazyList):
            return True
        if isinstance(part, syntax.Assign) and isinstance(part.target, syntax.ClampedSlice):
            return True
        if isinstance(part, syntax.For) and (part.otherwise or syntax.Return() in walk(part)):
            return True
    return False
