"""Rewrites `match` as `if`. A pattern becomes a test, and each name that it captures a local of its branch.

    match log[-1]:                      subject = log[-1]
        case Entry(0 | 1, v) if v > n:  if subject != none and (subject.term == 0 or subject.term == 1)
            A                                   and subject.value > n:
        case _:                             v = subject.value
            B                               A
                                        else:
                                            B

A bare name is a value if it is an enum value, since no local can have such a name. Any other name captures, as in
Python. Where that would surprise, as for a constant or a misspelt enum value, the pattern is refused.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import reduce
from typing import NamedTuple

from dscheck.base.source import SourceFile, Span
from dscheck.base.wording import counted
from dscheck.language import syntax
from dscheck.language.findings import Findings, did_you_mean, quoted_names
from dscheck.language.keywords import PYTHON_VALUES, VALUES
from dscheck.language.syntax.traversal import children, copied, operands_of, substituted, walk

_WILDCARD = syntax.Name("_")
_LITERALS = frozenset({*PYTHON_VALUES, *PYTHON_VALUES.values()})
_Declared = syntax.Constant | syntax.Process | syntax.RecordType | syntax.Message | syntax.EnumType | syntax.TypeAlias
_DESCRIPTIONS: dict[type, str] = {
    syntax.Constant: "a constant",
    syntax.Process: "a process",
    syntax.RecordType: "a record",
    syntax.Message: "a message",
    syntax.EnumType: "an enum",
    syntax.TypeAlias: "a type",
}


class _Capture(NamedTuple):
    name: syntax.Name
    value: syntax.Expression


class _Matched(NamedTuple):
    """What a pattern demands of a subject, in the order of evaluation, and what it then captures."""

    tests: list[syntax.Expression]
    captures: list[_Capture]


def without_matches[Owner: syntax.Node](
    declaration: Owner, spec: syntax.Spec, source: SourceFile, findings: Findings
) -> Owner:
    """Return a declaration of `spec` in which each `match` is rewritten."""
    patterns = _Patterns(declaration, spec, findings)

    def convert(node: object) -> object | None:
        if not isinstance(node, syntax.Member):
            return None
        return substituted(node, _Body(node, patterns, source).convert)

    return substituted(declaration, convert)


class _Patterns:
    """Translates the patterns in one process or top-level function."""

    def __init__(self, declaration: syntax.Node, spec: syntax.Spec, findings: Findings) -> None:
        self._findings = findings
        self._records: dict[str, list[str]] = {}
        self._taken = dict.fromkeys(VALUES - _LITERALS, "a built-in value")
        self.enum_values: set[str] = set()
        self._spec = spec
        self._declaration = declaration
        for node in walk(spec):
            match node:
                case syntax.EnumType(literals=literals) | syntax.InlineEnum(literals):
                    self.enum_values.update(literal.name for literal in literals)
                case syntax.RecordType(name, fields):
                    self._records[name.name] = [field.name.name for field in fields]
                case syntax.SharedVariable(variable):
                    self._taken[variable.name.name] = "a variable"
            if isinstance(node, _Declared):
                self._taken[node.name.name] = _DESCRIPTIONS[type(node)]
        self._taken.update(
            (node.name.name, "a variable") for node in walk(declaration) if isinstance(node, syntax.Variable)
        )

    def is_capture(self, pattern: object) -> bool:
        """Return whether a pattern is a name that it binds."""
        if not isinstance(pattern, syntax.Name) or pattern == _WILDCARD:
            return False
        return not any(pattern.name in names for names in (self._taken, self.enum_values, _LITERALS))

    def captured_by(self, pattern: object) -> set[str]:
        """Return the names that a pattern binds."""
        if isinstance(pattern, syntax.Name) and self.is_capture(pattern):
            return {pattern.name}
        parts = () if isinstance(pattern, syntax.Attribute) else children(pattern)
        return {name for part in parts for name in self.captured_by(part)}

    def matches_everything(self, pattern: syntax.Expression) -> bool:
        """Return whether a pattern is irrefutable in Python's sense."""
        return any(one == _WILDCARD or self.is_capture(one) for one in operands_of("|", pattern))

    def enum_value(self, pattern: syntax.Expression) -> str:
        """Return the value of a pattern such as `idle` or `Mode.idle`, and "" for any other."""
        match pattern:
            case syntax.Name(name) if name in self.enum_values:
                return name
            case syntax.Attribute(syntax.Name(enum), value):
                enums = (node for node in self._spec.declarations if isinstance(node, syntax.EnumType))
                return value.name if any(node.name.name == enum and value in node.literals for node in enums) else ""
        return ""

    def values_of(self, subject: syntax.Expression, member: syntax.Node) -> set[str] | None:
        """Return the values of a variable, parameter or field that is declared as an enum, or else None."""
        if not isinstance(subject, syntax.Name):
            return None
        variables = [node.variable for node in self._spec.declarations if isinstance(node, syntax.SharedVariable)]
        variables += (node for node in walk(self._declaration) if isinstance(node, syntax.Variable))
        types: dict[str, syntax.Type | None] = {variable.name.name: variable.type for variable in variables}
        if isinstance(member, syntax.Function | syntax.Helper):
            types |= {parameter.name.name: parameter.type for parameter in member.parameters}
        elif isinstance(member, syntax.Handler) and not member.alternatives:
            messages = (node for node in walk(self._spec) if isinstance(node, syntax.Message))
            fields = next((message.fields for message in messages if message.name == member.message), ())
            types |= {name.name: field.type for name, field in zip(member.parameters, fields, strict=False)}
        declared: object = types.get(subject.name)
        for node in self._spec.declarations:
            if isinstance(node, syntax.EnumType) and declared == syntax.NamedType(node.name.name):
                declared = node
        return (
            {one.name for one in declared.literals}
            if isinstance(declared, syntax.EnumType | syntax.InlineEnum)
            else None
        )

    def is_field(self, name: str) -> bool:
        """Return whether some record has a field of this name."""
        return any(name in fields for fields in self._records.values())

    def matched(self, pattern: syntax.Expression, subject: syntax.Expression) -> _Matched:
        """Translate a pattern for a subject that can be evaluated repeatedly."""
        match pattern:
            case syntax.Name("_"):
                return _Matched([], [])
            case syntax.Name() if self.is_capture(pattern):
                return _Matched([], [_Capture(pattern, subject)])
            case syntax.Name(name) if name in self._taken:
                self._refuse_taken(pattern)
            case syntax.Name() | syntax.Attribute() | syntax.Number() | syntax.Unary("-", syntax.Number()):
                return _Matched([syntax.PatternTest((copied(subject), pattern), ("==",), span=pattern.span)], [])
            case syntax.Binary("|"):
                return self._alternatives(pattern, subject)
            case syntax.TupleOf():
                return self._tuple(pattern, subject)
            case syntax.Call(function) if function.name in self._records:
                return self._record(pattern, subject)
            case _:
                advice = (
                    "a pattern is an enum value, a number, `true`, `false`, `none`, a tuple, a record, `a | b`, a new "
                    "name or `_`; test anything else in a guard, as in `case x if x > 0:`"
                )
                self.refuse("this is not a pattern", pattern.span, advice)
        return _Matched([], [])

    def refuse(self, message: str, span: Span, advice: str, label: str = "") -> None:
        """Report an invalid pattern."""
        self._findings.error("DS0447", message, span, label, advice=advice)

    def _refuse_taken(self, pattern: syntax.Name) -> None:
        name, what = pattern.name, self._taken[pattern.name]
        advice = f"to compare, write a guard, as in `case x if x == {name}:`; to capture, choose another name"
        if name in self._records:
            advice = f"write `{name}()` for any such record"
        self.refuse(
            f"in Python, this pattern would match everything, and bind `{name}`",
            pattern.span,
            advice,
            f"this is {what}",
        )

    def _alternatives(self, pattern: syntax.Expression, subject: syntax.Expression) -> _Matched:
        *earlier, last = operands_of("|", pattern)
        span = pattern.span
        tests, captures = self.matched(last, subject)
        for alternative in reversed(earlier):
            own = self.matched(alternative, subject)
            values = {name.name: value for name, value in own.captures}
            if self.matches_everything(alternative):
                self.refuse(
                    "this matches everything, so no alternative can follow", alternative.span, "remove the others"
                )
            elif values.keys() != {name.name for name, _ in captures}:
                self.refuse("these alternatives bind different names", span, "write a `case` for each")
            else:
                test = _conjunction(own.tests, alternative.span)
                captures = [
                    _Capture(name, syntax.IfElse(values[name.name], test, value, span=span)) for name, value in captures
                ]
                tests = [syntax.Binary("or", test, _conjunction(tests, span), span=span)]
        return _Matched(tests, captures)

    def _tuple(self, pattern: syntax.TupleOf, subject: syntax.Expression) -> _Matched:
        items = pattern.items
        if isinstance(subject, syntax.TupleOf) and len(subject.items) == len(items):
            return self._joined([], list(zip(items, subject.items, strict=True)))
        parts = [
            (item, syntax.Index(subject, syntax.Number(at, span=item.span), span=item.span))
            for at, item in enumerate(items)
        ]
        return self._joined([_shape_test(subject, len(items), pattern.span)], parts)

    def _record(self, pattern: syntax.Call, subject: syntax.Expression) -> _Matched:
        record = pattern.function.name
        fields = self._records[record]
        parts: dict[str, tuple[syntax.Expression, syntax.Expression]] = {}
        has_named = False
        for position, argument in enumerate(pattern.arguments):
            part = argument
            if isinstance(argument, syntax.NamedArgument):
                field, part, has_named = argument.name, argument.value, True
            elif has_named:
                self.refuse("a positional pattern follows a named one", argument.span, "name its field too")
                continue
            elif position < len(fields):
                field = syntax.Identifier(fields[position], span=Span(argument.span.start, argument.span.start))
            else:
                message = f"`{record}` has only {counted(len(fields), 'field')}"
                self.refuse(message, argument.span, f"its fields are {quoted_names(fields)}")
                continue
            if field.name in parts:
                self.refuse(f"the field `{field.name}` has two patterns", argument.span, "remove one of them")
            parts[field.name] = part, syntax.Attribute(subject, field, span=argument.span)
            if field.name not in fields:
                self.refuse(
                    f"`{record}` has no field `{field.name}`", field.span, f"its fields are {quoted_names(fields)}"
                )
        return self._joined([_shape_test(subject, record, pattern.span)], list(parts.values()))

    def _joined(
        self, tests: list[syntax.Expression], parts: Sequence[tuple[syntax.Expression, syntax.Expression]]
    ) -> _Matched:
        """Return what `tests` and all the pairs of a pattern and its subject demand together."""
        captures: dict[str, _Capture] = {}
        for pattern, subject in parts:
            own = self.matched(pattern, subject)
            tests = [*tests, *own.tests]
            for capture in own.captures:
                if captures.setdefault(capture.name.name, capture) is not capture:
                    advice = "use two names, and compare them in a guard, as in `case (a, b) if a == b:`"
                    self.refuse(f"this pattern binds `{capture.name.name}` twice", capture.name.span, advice)
        return _Matched(tests, list(captures.values()))


class _Body:
    """Rewrites the `match` statements of one action, handler, hook, helper or function."""

    def __init__(self, member: syntax.Node, patterns: _Patterns, source: SourceFile) -> None:
        self._member = member
        self._patterns = patterns
        self._source = source

    def convert(self, node: object) -> object | None:
        """Return the replacement of a block, for `substituted`."""
        if not isinstance(node, tuple) or syntax.Match not in map(type, node):
            return None
        statements: list[syntax.Statement] = []
        for statement in node:
            if isinstance(statement, syntax.Match):
                subject = self._saved_subject(statement, statements)
                statements.append(self._branching(statement, subject))
            else:
                statements.append(substituted(statement, self.convert))
        return tuple(statements)

    def _saved_subject(self, node: syntax.Match, into: list[syntax.Statement]) -> syntax.Expression:
        """Evaluate the subject once. Names stay, so that a check sees which cases its constants allow."""
        items = node.subject.items if isinstance(node.subject, syntax.TupleOf) else (node.subject,)
        rebound = {name for case in node.cases for name in self._patterns.captured_by(case.pattern)}
        rebound |= {name.name for case in node.cases for part in walk(case.guard) for name in _bound_by(part)}
        if all(isinstance(item, syntax.Name) and item.name not in rebound for item in items):
            return node.subject
        names = []
        for position, item in enumerate(items):
            name = self._source.unused_name(f"subject_{position}_in_line_{self._source.line_of(node.span)}")
            start = Span(item.span.start, item.span.start)  # No word of the subject stands for this name.
            into.append(syntax.PlainValue(syntax.Identifier(name, span=start), item, span=item.span))
            names.append(syntax.Name(name, span=item.span))
        return replace(node.subject, items=tuple(names)) if isinstance(node.subject, syntax.TupleOf) else names[0]

    def _branching(self, node: syntax.Match, subject: syntax.Expression) -> syntax.If:
        branches: list[tuple[syntax.Expression, syntax.Block]] = []
        for case in node.cases:
            tests, captures = self._patterns.matched(case.pattern, subject)
            body = (*(self._binding(case, *capture) for capture in captures), *substituted(case.body, self.convert))
            is_last = case is node.cases[-1]
            if case.guard is None and not is_last and self._patterns.matches_everything(case.pattern):
                self._refuse_early_default(case.pattern)
            if case.guard is None and is_last and branches and (not tests or self._is_exhaustive(node)):
                return syntax.If(tuple(branches), body, span=node.span)
            test = copied(_conjunction(tests, case.pattern.span))
            if case.guard is not None:  # It follows `and` even if there is no test, where an effect is refused.
                guard = self._guard(case.guard, captures)
                test = syntax.Binary("and", test, guard, span=test.span.to(case.guard.span))
            branches.append((replace(test, span=self._worded(node, case)), body))
        return syntax.If(tuple(branches), None, span=node.span)

    def _worded(self, node: syntax.Match, case: syntax.Case) -> Span:
        """Return the location of the test of a case, which explanations quote together with the subject."""
        words = self._source.words
        span = case.pattern.span
        wording = f"{words(node.subject.span)} matches {words(span)}"
        if case.guard is not None:
            span, wording = span.to(case.guard.span), f"{wording} if {words(case.guard.span)}"
        return replace(span, wording=wording)

    def _is_exhaustive(self, node: syntax.Match) -> bool:
        """Return whether the last case has the enum values that the others leave, so that no path skips all cases."""
        values = self._patterns.values_of(node.subject, self._member)
        *earlier, last = (self._values_in(case) for case in node.cases)
        return values is not None and bool(last) and last <= values <= last.union(*earlier)

    def _values_in(self, case: syntax.Case) -> set[str]:
        """Return the enum values that a case accepts whatever the state, or nothing if it has other patterns."""
        alternatives = (self._patterns.enum_value(one) for one in operands_of("|", case.pattern))
        values = set(alternatives)
        return values if case.guard is None and "" not in values else set()

    def _refuse_early_default(self, pattern: syntax.Expression) -> None:
        label = ""
        if isinstance(pattern, syntax.Name):
            label, _ = did_you_mean(pattern.name, pattern.span, self._patterns.enum_values)
        advice = "move this `case` to the end, or give it a guard; a name that is no enum value captures the subject"
        self._patterns.refuse("this matches everything, so no `case` can follow", pattern.span, advice, label)

    def _guard(self, guard: syntax.Expression, captures: list[_Capture]) -> syntax.Expression:
        """Return a guard with the value of each capture in place of its name."""
        values = {name.name: value for name, value in captures}
        # The value of a capture in `a | b` repeats the test of `a`, which may read a name, as in `e.term`.
        used = {part.name for part in walk(tuple(values.values())) if isinstance(part, syntax.Name)}

        def convert(node: object) -> object | None:
            if isinstance(node, syntax.Name) and node.name in values:
                return replace(copied(values[node.name]), span=node.span)
            for name in _bound_by(node):
                if name.name in values or name.name in used:
                    self._patterns.refuse(f"the pattern already uses `{name.name}`", name.span, "choose another name")
            return None

        return substituted(guard, convert)

    def _binding(self, case: syntax.Case, name: syntax.Name, value: syntax.Expression) -> syntax.Statement:
        """Return the statement that binds a capture. It is a local of its case, unless the body has other uses."""
        span = case.pattern.span
        if not self._is_used_elsewhere(name.name, self._member):
            if syntax.Name(name.name) not in walk((case.guard, case.body)):
                self._check_unread(case, name)
            return syntax.Captured(syntax.Identifier(name.name, span=name.span), copied(value), span=span)
        if case.guard is not None:
            message = f"in Python, `{name.name}` would keep this value even if the guard is false"
            self._patterns.refuse(
                message, name.span, "choose a name that only this `case` uses", "also used outside it"
            )
        return syntax.Assignments((syntax.Assign(name, "=", copied(value), span=span),), span=span)

    def _is_used_elsewhere(self, name: str, code: object, *, is_captured: bool = False) -> bool:
        """Return whether a name occurs outside the cases that capture it, or two of these are nested."""
        if isinstance(code, syntax.Case) and name in self._patterns.captured_by(code.pattern):
            return is_captured or any(self._is_used_elsewhere(name, part, is_captured=True) for part in code.body)
        if isinstance(code, syntax.LocalValue | syntax.LocalVariable) and code.name.name == name:
            return True
        if code == syntax.Name(name):
            return not is_captured
        is_own_scope = not isinstance(code, syntax.Member) and syntax.Identifier(name) in _bound_by(code)
        parts = () if is_own_scope else children(code)
        return any(self._is_used_elsewhere(name, part, is_captured=is_captured) for part in parts)

    def _check_unread(self, case: syntax.Case, name: syntax.Name) -> None:
        """Refuse a capture that nothing reads if it may be a misspelt enum value, since it would match everything."""
        label, _ = did_you_mean(name.name, name.span, self._patterns.enum_values)
        is_whole = any(name is one for one in operands_of("|", case.pattern))
        if not name.name.startswith("_") and (is_whole or (label and not self._patterns.is_field(name.name))):
            message = f"`{name.name}` is no enum value, and as a new name it is never read"
            self._patterns.refuse(message, name.span, "to match everything, write `_`", label)


def _bound_by(node: object) -> Iterator[syntax.Identifier]:
    """Yield the names that a loop, `choose`, comprehension, quantifier or lambda binds."""
    if isinstance(node, syntax.Lambda):
        yield node.name
    for child in children(node):
        binder = child.binder if isinstance(child, syntax.Generator) else child
        if isinstance(binder, syntax.Binder):
            yield from (name for name in children(binder) if isinstance(name, syntax.Identifier))


def _shape_test(subject: syntax.Expression, shape: str | int, span: Span) -> syntax.PatternTest:
    return syntax.PatternTest((subject, syntax.Name("none", span=span)), ("!=",), shape, span=span)


def _conjunction(tests: list[syntax.Expression], span: Span) -> syntax.Expression:
    if not tests:
        return syntax.Name("true", span=span)
    return reduce(lambda left, right: syntax.Binary("and", left, right, span=span), tests)
