"""Restricts the parameters of a rule to recorded values, without recompiling for each value.

An engine enumerates all values of a parameter. Each recorded parameter therefore gets an extra state variable
that holds its candidate values, and ranges over that variable. One compiled rule then serves every state and
value.
"""

from collections.abc import Iterable
from dataclasses import replace

from dscheck.model_checking.model.domains import Bool, Set
from dscheck.model_checking.model.expressions import Apply, Bound, Connective, Read
from dscheck.model_checking.model.system import Rule, System, Variable


def with_known(system: System, rule: Rule, known: Iterable[int]) -> System:
    """Return a system with a single rule, whose known parameters range over variables appended to the state.

    Args:
        system: the original system.
        rule: the rule to keep.
        known: the positions of the known parameters. Each gets one set-valued variable, in this order.
    """
    variables: list[Variable] = []
    parameters = list(rule.parameters)
    guard = rule.guard
    for at in known:
        parameter = parameters[at]
        variable = Variable(f"known parameter {at}", (), Set(parameter.domain))
        variables.append(variable)
        parameters[at] = replace(parameter, over=Read(variable.name, (), variable.domain))
        # Implicit parameters need no range test: process ids are always valid, and messages come from the channel.
        if parameter.shown:
            meant = Bound(parameter.name, parameter.domain)
            guard = Connective("and", Apply("in", (meant, parameter.over), Bool()), guard, Bool())
    return replace(
        system,
        variables=(*system.variables, *variables),
        rules=(replace(rule, parameters=tuple(parameters), guard=guard),),
        properties=(),
        counters=(),
    )
