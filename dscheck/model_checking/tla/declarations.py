"""The constants, types and variables of the exported module, and `TypeOK`."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from dscheck.language import syntax
from dscheck.model_checking.tla import countdowns, domains, network
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Variable
from dscheck.model_checking.tla.document import comment, identifier
from dscheck.model_checking.tla.expressions import domain_of, record_domain, text_of
from dscheck.model_checking.tla.features import contents
from dscheck.model_checking.tla.iteration import static_type
from dscheck.model_checking.tla.scope import ExportScope


def declare(context: Context, *, may_fail: bool) -> None:
    """Declare the spec's types and all variables, including `failure` if a step `may_fail`."""
    _declare_types(context)
    _declare_messages(context)
    variables = [*network.fault_variables(context), *_spec_variables(context), *network.variables(context)]
    variables += countdowns.variables(context)
    if not variables:
        variables.append(Variable(context.document.derive("unused"), "", "TLC needs at least one variable", "0"))
    if may_fail:
        variables.append(Variable("failure", "", "the run-time failure that ended the behaviour", tla.NONE))
    context.variables.update((variable.name, variable) for variable in variables)

    document = context.document
    remarks = {variable.name: variable.remark for variable in (*variables, *context.observers)}
    document.declare("VARIABLES", listing("VARIABLES", remarks))
    groups = defaultdict(list)
    for variable in variables:
        if variable.group:
            groups[variable.group].append(variable.name)
    for group, names in groups.items():
        document.define(group, tla.tuple_of(names))
        if len(names) == 1:
            context.variables[names[0]] = replace(context.variables[names[0]], group="")
    document.define("vars", context.tuple_without((), *(observer.name for observer in context.observers)))
    document.define(
        "Fail(kinds)",
        rf"failure' \in kinds /\ UNCHANGED {context.tuple_without({'failure'})}",
        "A step that fails at run time is enabled, violates NoFailure, and has no other effect.",
    )


def listing(keyword: str, remarks: dict[str, str]) -> str:
    """Format a declaration of constants or variables, with a comment for each."""
    width = max(map(len, remarks)) + 3
    lines = [keyword]
    for position, (name, remark) in enumerate(remarks.items(), start=1):
        entry = name if position == len(remarks) else f"{name},"
        lines.append(tla.hanging(f"    {entry:<{width}}", comment(remark).rstrip()).rstrip())
    return "\n".join(lines)


def _declare_types(context: Context) -> None:
    document = context.document
    for role, process in context.spec.processes.items():
        name = context.names[role]
        remark = context.remarks(process.declaration, inside=False)
        if process.declaration.size is None:
            context.ids[role] = domains.Range("0", "0", f"{{{name}}}")
            document.define(name, "0", remark)
        else:
            size = text_of(ExportScope.top(context), process.declaration.size)
            last = str(int(size) - 1) if size.isdecimal() else tla.infix(size, "-", "1")
            context.ids[role] = domains.Range("0", last, name)
            document.define(name, tla.interval("0", last), remark)
    for node in context.spec.spec.declarations:
        if isinstance(node, syntax.EnumType):
            literals = tla.set_of(tla.string(literal.name) for literal in node.literals)
            document.define(context.names[node.name.name], literals, context.remarks(node))
        elif isinstance(node, syntax.RecordType):
            name = node.name.name
            _define_constructor(context, context.names[name], record_domain(context, name), [], context.remarks(node))


def _declare_messages(context: Context) -> None:
    # TLC cannot compare two records whose fields have the same name but different types, so those are renamed.
    field_types = defaultdict(set)
    for message in context.spec.messages.values():
        for field in message.fields:
            field_types[field.name.name].add(static_type(context.spec, field.type))
    previous_remark = ""
    for kind, message in context.spec.messages.items():
        fields = []
        for field in message.fields:
            name = field.name.name
            if name == "type" or len(field_types[name]) > 1:
                name = context.document.derive(f"{kind}_{name}")
            fields.append((identifier(name), domain_of(context, field.type)))
        context.payloads[kind] = domains.Record(tuple(fields))
        remark = context.remarks(message)
        shown = "" if remark == previous_remark else remark
        previous_remark = remark
        _define_constructor(
            context, context.message_names[kind], context.payloads[kind], [("type", tla.string(kind))], shown
        )


def _define_constructor(
    context: Context, name: str, domain: domains.Record, tag: list[tuple[str, str]], remark: str
) -> None:
    parameters: dict[str, str] = {}
    for field, _ in domain.fields:
        parameters[field] = context.document.local(field, parameters.values())
    fields = [*tag, *parameters.items()]
    context.document.define(
        tla.call(name, *parameters.values()), tla.record_of(fields) if fields else tla.EMPTY, remark
    )


def _spec_variables(context: Context) -> Iterator[Variable]:
    document = context.document

    def declared(role: str, node: syntax.Variable, group: str, ids: str) -> Variable:
        key = (role, node.name.name)
        domain = domain_of(context, node.type)
        context.slots[key] = Variable(context.variable_names[key], group, context.remarks(node), "", domain, ids)
        return context.slots[key]

    for node in context.spec.shared.values():
        yield declared("", node, "", "")
    for role, process in context.spec.processes.items():
        group = document.derive(f"{role}Vars")
        ids = "" if process.singleton else context.members(role)
        for node in process.variables.values():
            yield declared(role, node, group, ids)
        for timer, declaration in process.timers.items():
            name = document.derive(f"{timer}Running")
            is_indexed = declaration.index is not None
            stopped = "{}" if is_indexed else tla.FALSE
            flags = domains.Set(domain_of(context, declaration.index)) if is_indexed else domains.BOOLEAN
            context.timers[role, timer] = Variable(name, group, context.remarks(declaration), stopped, flags, ids)
            yield context.timers[role, timer]
            if context.features.has_liveness and _may_restart(context, role, timer):
                remark = "flips when the timer is stopped, which interrupts the fairness of its timeout"
                name = document.derive(f"{timer}Epoch")
                context.epochs[role, timer] = Variable(name, group, remark, stopped, flags, ids)
                yield context.epochs[role, timer]
        if role in context.features.clocks:
            stamp = domains.Timestamp(context.members(role) if process.clock == "vector" else "")
            zero = context.table("idx", stamp.ids, "0") if stamp.ids else "0"
            context.clocks[role] = Variable(
                document.derive(f"{role}Clock"), group, f"{process.clock} clock", zero, stamp, ids
            )
            yield context.clocks[role]
        for owner in context.features.relayed_clocks(role):
            stamp = domains.Timestamp(context.members(owner))
            zero = context.table("idx", stamp.ids, "0")
            context.relays[role, owner] = Variable(
                document.derive(f"{role}ClockOf{owner}"), group, f"the latest vector of {owner}", zero, stamp, ids
            )
            yield context.relays[role, owner]


def _may_restart(context: Context, role: str, timer: str) -> bool:
    """Return whether one step of a process contains both a `stop` and a `start` of the timer."""
    process = context.spec.processes[role]
    statements = {syntax.StopTimer, syntax.StartTimer}
    for step in (*process.actions.values(), *process.handlers, *process.timeouts):
        parts = contents(step, context.spec.tables)
        found = (part for part in parts if isinstance(part, syntax.StopTimer | syntax.StartTimer))
        if {type(part) for part in found if part.timer.name == timer} == statements:
            return True
    return False


def define_type_invariant(context: Context) -> None:
    """Define `TypeOK`."""
    fresh = context.document.fresh
    conjuncts = []
    for variable in context.variables.values():
        if variable.domain == domains.UNKNOWN:
            continue
        if domains.is_flat(variable.domain):
            values = domains.members(variable.domain)
            conjuncts.append(tla.member(variable.name, f"[{variable.ids} -> {values}]" if variable.ids else values))
        else:
            valid = domains.contains(fresh, variable.domain, variable.own)
            conjuncts.append(tla.forall("self", variable.ids, valid) if variable.ids else valid)
    payloads = [
        tla.implication(network.has_kind("msg", kind), domains.contains(fresh, payload, "msg.body"))
        for kind, payload in context.payloads.items()
        if payload.fields
    ]
    if payloads and context.features.routes:
        conjuncts.append(f"\\A msg \\in InFlight :\n{tla.indented(tla.bullets(tla.AND, payloads))}")
    context.document.define("TypeOK", context.state_level(tla.bullets(tla.AND, conjuncts)))
