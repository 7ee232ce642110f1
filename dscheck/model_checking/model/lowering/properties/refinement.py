"""Lowers `refines` to a step property and a condition on initial states.

Under the mapping, every initial state must be an abstract initial state, and every step must be an abstract step or
leave the abstract state unchanged. M. Abadi, L. Lamport: The existence of refinement mappings. TCS 82(2), 1991.
"""

from collections.abc import Iterator
from dataclasses import replace

from dscheck.language import syntax
from dscheck.language.typechecking.referenced_specs import mapped_variable
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Expression,
    Let,
    Literal,
    Read,
    fields_of,
    tuple_of,
)
from dscheck.model_checking.model.lowering.bodies.locals import blank_of
from dscheck.model_checking.model.lowering.context import BOOL, Lowering, conjunction, disjunction, negation
from dscheck.model_checking.model.lowering.formulas.failure_conditions import failure_condition
from dscheck.model_checking.model.lowering.scope import LoweringScope, internal
from dscheck.model_checking.model.lowering.values.expressions import lower_expression
from dscheck.model_checking.model.range_checks import fit, with_typed_empties
from dscheck.model_checking.model.system import Property, Refinement, System, Variable


def _refinements(lowering: Lowering) -> Iterator[syntax.Refines]:
    return (item for item in lowering.selected_properties.values() if isinstance(item, syntax.Refines))


def _flag(item: syntax.Refines) -> str:
    return f"initial state of {item.name.name}"


def initial_flags(lowering: Lowering) -> list[Variable]:
    """Return the variables that record whether a run began correctly. They never change, so they add no states."""
    return [Variable(_flag(item), (), BOOL, "shared", ghost=True, hidden=True) for item in _refinements(lowering)]


def check_initial_state(lowering: Lowering) -> Iterator[Write]:
    """Yield the last effects of the initialisation, which set the `initial_flags`."""
    for item in _refinements(lowering):
        from dscheck.model_checking.model.lowering.formulas.embedding import Embedding

        embedding = Embedding(lowering, lowering.referenced[item.name.name], item.target.span)
        state = internal("abstract state", embedding.domain)
        is_initial = Apply("in", (state, embedding.initial_states()), BOOL)
        yield Write(_flag(item), (), _with_state(state, _mapping(lowering, item), is_initial))


def refinement_properties(lowering: Lowering, item: syntax.Refines) -> tuple[Property, Property]:
    """Return the step property and the invariant that together state a refinement."""
    from dscheck.model_checking.model.lowering.formulas.embedding import Embedding

    abstract = lowering.referenced[item.name.name]
    embedding = Embedding(lowering, abstract, item.target.span)
    before = internal("before", embedding.domain)
    after = internal("after", embedding.domain)
    steps = (Apply("in", (after, embedding.outcomes(rule, before)), BOOL) for rule in abstract.rules)
    is_allowed = disjunction(Apply("==", (before, after), BOOL), *steps)
    mapping = _mapping(lowering, item)
    previous = _mapping(lowering, item, old=True)
    condition = _with_state(before, previous, _with_state(after, mapping, is_allowed))
    origin = Refinement(abstract, mapping, Apply("==", (previous, mapping), BOOL))
    text = f"refines {item.target.value}"
    step = Property(item.name.name, "step", condition, text=text, span=item.span, origin=origin)
    return step, replace(step, kind="invariant", condition=Read(_flag(item), (), BOOL))


def _mapping(lowering: Lowering, item: syntax.Refines, *, old: bool = False) -> Expression:
    """Return the tuple of the mapped values, in the order of the abstract variables."""
    lines = {".".join(filter(None, mapped_variable(line))): line for line in item.mappings}
    scope = LoweringScope(lowering.checked.tables, old=old)
    values = []
    for variable in lowering.referenced[item.name.name].variables:
        if variable.role == "local":
            values.append(_blank_cells(lowering.referenced[item.name.name], variable))
            continue
        line = lines[variable.name]
        if line.index is None:
            values.append(with_typed_empties(lower_expression(lowering, line.value, scope), variable.domain))
            continue
        (ids,) = variable.indices
        inner, name = scope.bind(line.index.name, ids)
        value = with_typed_empties(lower_expression(lowering, line.value, inner), variable.domain)
        entry = tuple_of((Bound(name, ids), value))
        everyone = lowering.all_ids(ids.process)
        values.append(Collected("map", name, everyone, None, entry, domains.Map(ids, value.domain)))
    return tuple_of(values)


def _blank_cells(abstract: System, cell: Variable) -> Expression:
    """Return the value that the cell of a local has in every abstract state."""
    blank = blank_of(cell.domain)
    (ids,) = cell.indices
    if ids.process in abstract.singletons:
        return blank
    return Literal(tuple((member, blank.value) for member in range(ids.size)), domains.Map(ids, cell.domain))


def _with_state(state: Bound, mapping: Expression, formula: Expression) -> Expression:
    """Return the formula that the mapped values are within their abstract types and, as `state`, satisfy `formula`."""
    values = internal(f"values of {state.name}", mapping.domain)
    pairs = zip(fields_of(values), domains.inner_domains(state.domain), strict=True)
    record = Apply("tuple", tuple(fit(value, domain, "a mapped value", None) for value, domain in pairs), state.domain)
    body = conjunction(negation(failure_condition(record, ())), Let(state.name, record, formula, BOOL))
    return Let(values.name, mapping, body, BOOL)
