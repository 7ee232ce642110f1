"""Fault budgets. A limit such as `crash up to 1` becomes a variable that each fault decrements."""

from dscheck.model_checking.model.domains import Int
from dscheck.model_checking.model.effects import Effect, Effects, Write
from dscheck.model_checking.model.expressions import Apply, Expression, Literal, Read
from dscheck.model_checking.model.lowering.context import FALSE, TRUE, Lowering, budget_is_positive
from dscheck.model_checking.model.lowering.values.calls import links


def budget_variables(lowering: Lowering) -> dict[str, int]:
    """Return the initial value of each budget variable. An unlimited budget has no variable."""
    configuration = lowering.configuration
    initial_values: dict[str, int] = {}
    for process in lowering.checked.processes:
        if not configuration.may_crash(process):
            continue
        for kind, budgets in (("crash", configuration.crash), ("recover", configuration.recover)):
            amount = budgets.get(process, 0)
            if amount:
                initial_values[f"{kind} {process}"] = amount
    for process in filter(configuration.may_pause, lowering.checked.processes):
        initial_values[f"pause {process}"] = configuration.pause[process]
    for process in filter(configuration.may_set_back, lowering.checked.processes):
        initial_values[f"clock back {process}"] = configuration.clock_back[process]
    cuts = configuration.cut if links(lowering) else 0
    amounts = {"losses left": configuration.loss, "duplicates left": configuration.duplicate, "cuts left": cuts}
    initial_values.update({name: amount for name, amount in amounts.items() if amount})
    if configuration.heal and links(lowering):
        initial_values["heals left"] = configuration.heal
    crashes = any(map(configuration.may_crash, lowering.checked.processes))
    if configuration.total and (initial_values or crashes):
        initial_values["faults in total"] = configuration.total
    return initial_values


def is_left(lowering: Lowering, name: str) -> Expression:
    """Return the formula that a budget is not exhausted."""
    maximum = budget_variables(lowering).get(name)
    return TRUE if maximum is None else budget_is_positive(name, maximum)


def spending(lowering: Lowering, *names: str) -> Effects:
    """Return the effects that decrement these budgets."""
    effects: list[Effect] = []
    for name in names:
        maximum = budget_variables(lowering).get(name)
        if maximum is not None:
            read = Read(name, (), Int(0, maximum))
            effects.append(Write(name, (), Apply("-", (read, Literal(1, Int(1, 1))), Int(0, maximum))))
    return tuple(effects)


def faults_left(lowering: Lowering) -> Expression:
    """Return the formula that the total fault budget allows another fault."""
    return FALSE if lowering.configuration.total == 0 else is_left(lowering, "faults in total")
