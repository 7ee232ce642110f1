"""Vacuity warnings for the claims of a timing block whose antecedent no schedule satisfies."""

from collections.abc import Iterator, Mapping

from dscheck.language import syntax
from dscheck.language.syntax.traversal import walk
from dscheck.results.verdict import Caution
from dscheck.timing.formulas import FALSE
from dscheck.timing.problem import Problem, find, solver_for
from dscheck.timing.quantities import Undecided, formula_of

_Antecedents = tuple[syntax.Expression, ...]


def vacuity_warnings(problem: Problem) -> Iterator[Caution]:
    """Check the implications that the `expect` lines and `always` queries of a satisfiable block assert."""
    lines = problem.block.lines
    definitions = {line.name.name: line.value for line in lines if isinstance(line, syntax.Let)}
    for line in lines:
        match line:
            case syntax.Expect(condition=claim) | syntax.Query(kind="always", subject=claim, parameter=None):
                for antecedents in _antecedents(claim, (), definitions):
                    if warning := _warning(problem, antecedents, problem.source.line_of(line.span)):
                        yield warning
                        break


def _antecedents(
    claim: syntax.Expression, outer: _Antecedents, definitions: Mapping[str, syntax.Expression]
) -> Iterator[_Antecedents]:
    """Yield the antecedent of each implication that a claim asserts, after those of the enclosing implications."""
    match claim:
        case syntax.Binary("implies", left, right):
            yield (*outer, left)
            yield from _antecedents(right, (*outer, left), definitions)
        case syntax.Binary("and", left, right):
            yield from _antecedents(left, outer, definitions)
            yield from _antecedents(right, outer, definitions)
        case syntax.Name(name) if name in definitions:
            yield from _antecedents(definitions[name], outer, definitions)


def _warning(problem: Problem, antecedents: _Antecedents, line: int) -> Caution | None:
    text = " and ".join(f"`{problem.source.words(antecedent.span)}`" for antecedent in antecedents)
    try:
        formulas = [formula_of(antecedent, problem.scope) for antecedent in antecedents]
        pairs = zip(antecedents, formulas, strict=True)
        if any(formula == FALSE and _is_switch(problem, antecedent) for antecedent, formula in pairs):
            return None
        if find(problem, solver_for(problem, formulas, f"is {text} true in some schedule?")) is not None:
            return None
    except Undecided as reason:
        return Caution("remark", f"the vacuity check of {text} is undecided: {reason}", line)
    return Caution("vacuity", f"the antecedent {text} is false in every schedule", line)


def _is_switch(problem: Problem, antecedent: syntax.Expression) -> bool:
    """Return whether an antecedent only tests constants of the spec, and so selects one of its variants."""
    names = {node.name for node in walk(antecedent) if isinstance(node, syntax.Name)}
    return bool(names) and names <= problem.scope.constants.keys()
