"""The initial predicate: the choice of Byzantine processes, the initial values, and the `on start` hooks."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from dscheck.base.record import record
from dscheck.language import syntax, types
from dscheck.model_checking.tla import domains, effects, network
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Hazard
from dscheck.model_checking.tla.expressions import stored
from dscheck.model_checking.tla.flow import Choice, Flow, Fork, Instruction, Leaf, as_action
from dscheck.model_checking.tla.iteration import Iteration
from dscheck.model_checking.tla.scope import ExportScope
from dscheck.model_checking.tla.statements import Body, demand_alternatives


def initial_value(scope: ExportScope, node: syntax.Variable) -> str:
    """Return the initial value of a variable, or the set of them if there are several."""
    domain = scope.context.slots[scope.role, node.name.name].domain
    if not node.several:
        return stored(scope, node.initial, domain).text
    values = stored(scope, node.initial, domains.Set(domain)).text
    demand_alternatives(scope, node.initial, values)
    return values


@record
class _Initial:
    """The initial value of a whole variable, or the set of them if it `is_choice`."""

    name: str
    value: str
    is_choice: bool = False
    hazards: tuple[Hazard, ...] = ()

    @property
    def formula(self) -> str:
        return tla.compare(self.name, r"\in" if self.is_choice else "=", self.value)


def define_init(context: Context) -> None:
    """Define `Init`. Variables that no hook writes are assigned first, so that the hooks can read them."""
    written = {key for leaf in _hooks(Body(context), ExportScope.top(context)).leaves() for key in leaf.scope.store}
    body = Body(context)
    scope = ExportScope.top(context)
    conjuncts = _byzantine_choice(context)
    conjuncts += [f"{observer.name} = {observer.initial}" for observer in context.observers]
    instructions: list[Instruction] = []
    values = {}
    for initial in _initial_values(context):
        instructions += initial.hazards
        if not (initial.name in written or initial.name == "failure" or initial.hazards):
            conjuncts.append(initial.formula)
        elif initial.is_choice:
            values[initial.name] = body.name(scope, initial.name)
            instructions.append(Choice(values[initial.name], initial.value))
        else:
            values[initial.name] = initial.value
    names = [name for name in context.variables if name in values]

    def assignments(end: ExportScope) -> list[str]:
        return [tla.compare(name, "=", end.read(name)) for name in names]

    flow = Flow.of(scope, *instructions).then(partial(body.assign, values=values)).then(partial(_hooks, body))
    if not flow.instructions and isinstance(flow.end, Leaf):
        conjuncts += assignments(flow.end.scope)
    else:
        conjuncts.append(as_action(flow, assignments, fail="FailInit"))
    define = context.document.define
    undefined = [f"{name} = None" for name in names if name != "failure"]
    define("FailInit(kinds)", tla.conjunction(r"failure \in kinds", *undefined), "The initialisation fails.")
    hooks = [process.hooks["start"] for process in context.spec.processes.values() if "start" in process.hooks]
    define("Init", tla.bullets(tla.AND, conjuncts), "\n".join(map(context.remarks, hooks)))


def _byzantine_choice(context: Context) -> list[str]:
    settings = context.settings
    if not settings.byzantine:
        return []
    conjuncts = [rf"byzantine \in SUBSET {tla.group(tla.union(map(context.addresses, settings.byzantine)))}"]
    for role, limit in settings.byzantine.items():
        chosen = tla.subset("addr", "byzantine", context.has_role("addr", role))
        conjuncts.append(f"Cardinality({chosen}) <= {network.budget(context, f'Max{role}Byzantine', limit)}")
    if settings.total is not None:
        conjuncts.append(f"Cardinality(byzantine) <= {network.budget(context, 'MaxFaults', settings.total)}")
    return conjuncts


def _initial_values(context: Context) -> Iterator[_Initial]:
    """Yield the processes named by `one`, which the other initial values may read, and then all other variables."""
    for node in sorted(context.spec.shared.values(), key=lambda node: node.kind != "one"):
        yield _declared(context, "", node)
    for role, process in context.spec.processes.items():
        for node in process.variables.values():
            yield _declared(context, role, node)
    for variable in context.variables.values():
        if variable.initial:
            value = context.table("proc", variable.ids, variable.initial) if variable.ids else variable.initial
            yield _Initial(variable.name, value)


def _declared(context: Context, role: str, node: syntax.Variable) -> _Initial:
    variable = context.slots[role, node.name.name]
    scope = ExportScope.top(context, role)
    value = initial_value(scope, node)
    holds_ids = any(part in context.ids.values() for part in domains.parts(variable.domain))
    if node.several and role in context.settings.byzantine and not holds_ids:
        # Nothing reads the variables of a Byzantine process, so one value is enough. IDs stay symmetric.
        value = tla.conditional(tla.member(context.address(role), "byzantine"), f"AnyOne({value})", value)
    if not variable.ids:
        return _Initial(variable.name, value, node.several, tuple(scope.hazards))
    everywhere = ExportScope.top(context)
    Iteration(everywhere, scope, "self", variable.ids, types.Int(), "fixed").close()
    value = tla.renamed(value, "self", "proc")  # the hooks bind `self`, and they may contain this text
    if not node.several:
        value = context.table("proc", variable.ids, value)
    elif "proc" in tla.names_in(value):
        value = f"Selections({variable.ids}, LAMBDA proc : {value})"
    else:
        value = f"[{variable.ids} -> {value}]"
    return _Initial(variable.name, value, node.several, tuple(everywhere.hazards))


def _hooks(body: Body, scope: ExportScope) -> Flow:
    """Run the hooks in the order of the declarations and IDs."""
    context = scope.context
    blocks = {
        role: process.hooks["start"].body
        for role, process in context.spec.processes.items()
        if "start" in process.hooks
    }
    kinds = {kind for block in blocks.values() for kind in effects.kinds_sent(context, block)}
    parts: list[Callable[[ExportScope], Flow]] = [
        partial(_start_all, body, role, block) for role, block in blocks.items()
    ]
    flow = body.sequence(replace(scope, is_initial=True), [*parts, partial(effects.release, body, kinds=kinds)])
    return flow.then(lambda end: Flow.of(effects.purge(end, prime="")))


def _start_all(body: Body, role: str, block: syntax.Block, scope: ExportScope) -> Flow:
    scope = replace(scope, role=role)
    if scope.context.is_singleton(role):
        return _start(body, block, scope)
    order = f"Ascending({scope.context.members(role)})"
    return body.loop(scope, scope.assuming(), "self", order, partial(_start, body, block))


def _start(body: Body, block: syntax.Block, scope: ExportScope) -> Flow:
    context = scope.context
    ticked = effects.tick(scope, block)
    flow = body.run(ticked, block)
    if effects.hook_may_tear(context, scope.role, block):
        torn = body.name(scope, "torn")
        flow = Flow((Choice(torn, "BOOLEAN"),), Fork(torn, effects.run_torn(body, ticked, block), flow))
    if scope.role in context.settings.byzantine:
        flow = Flow((), Fork(rf"{context.address(scope.role)} \in byzantine", Flow.of(scope), flow))
    return flow.then(lambda end: Flow.of(effects.commit(end)))
