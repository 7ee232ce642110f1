"""State constraints as a transformation of the transition system, so that every engine supports them.

As in TLC, a state that violates the constraint is checked against the invariants but not expanded. Here its only step
is a self-loop. That keeps it from counting as a deadlock, and the number of these steps is the number of pruned states.
`quiet` and `silence` keep their definitions, which use the original guards.
"""

from dataclasses import replace

from dscheck.base.property_kinds import Method
from dscheck.model_checking.model.analysis.rewriting import before_step, rewritten
from dscheck.model_checking.model.analysis.traversal import parts_of
from dscheck.model_checking.model.domains import Set
from dscheck.model_checking.model.expressions import Apply, Conditional, Connective, Expression, Invoke, Let, Literal
from dscheck.model_checking.model.lowering.context import BOOL, negation
from dscheck.model_checking.model.system import Parameter, Property, Rule, System

CONSTRAINT = "the constraint"  # An auxiliary invariant, which fails where the constraint has no value.


def constrained(system: System) -> System:
    """Apply the constraint, if there is one. The rules keep their numbers, and the self-loop comes last."""
    constraint = system.constraint
    if constraint is None:
        return system
    held_before = before_step(_inlined(system, constraint), {})
    return replace(
        system,
        rules=(*restricted_rules(system), Rule("pruned", "action", None, (), negation(constraint), ())),
        properties=(
            *(_ignoring_self_loop(prop, constraint, held_before) for prop in system.properties),
            Property(CONSTRAINT, "invariant", Apply("==", (constraint, constraint), BOOL)),
        ),
    )


def _inlined(system: System, formula: Expression) -> Expression:
    """Replace each invocation by the body of its definition, with the parameters bound."""

    def inline(part: Expression) -> Expression | None:
        if not isinstance(part, Invoke):
            return None
        definition = system.definitions[part.definition]
        body = definition.body
        for (name, _), argument in reversed(list(zip(definition.parameters, part.arguments, strict=True))):
            body = Let(name, argument, body, body.domain)
        return rewritten(body, inline)

    return rewritten(formula, inline)


def restricted_rules(system: System) -> tuple[Rule, ...]:
    """Return the rules, disabled in pruned states. Observations remain, because they evaluate properties there."""
    constraint = system.constraint
    if constraint is None:
        return system.rules
    return tuple(
        rule
        if rule.kind == "observation"
        else replace(
            rule,
            parameters=tuple(restricted_parameter(parameter, constraint) for parameter in rule.parameters),
            guard=Connective("and", constraint, rule.guard, BOOL),
        )
        for rule in system.rules
    )


def restricted_parameter(parameter: Parameter, constraint: Expression) -> Parameter:
    """Empty a range where a new part of the guard is false, since it is evaluated first and must not fail there."""
    over = parameter.over
    if not any(getattr(part, "failure", None) for part in parts_of(over)):
        return parameter
    empty = Literal(frozenset() if isinstance(over.domain, Set) else (), over.domain)
    return replace(parameter, over=Conditional(constraint, over, empty, over.domain))


def _ignoring_self_loop(prop: Property, constraint: Expression, held_before: Expression) -> Property:
    """A pruned state meets every liveness goal, so the remaining counterexamples are those of the whole system."""
    if prop.method is Method.STEPS:
        return replace(prop, condition=Connective("implies", held_before, prop.condition, BOOL))
    instances = (replace(one, right=Connective("implies", constraint, one.right, BOOL)) for one in prop.instances)
    return replace(prop, instances=tuple(instances))
