"""The fault actions: crash, recovery, loss, duplication, and cutting and healing links."""

from functools import partial

from dscheck.language import syntax
from dscheck.model_checking.tla import countdowns, effects, network
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context
from dscheck.model_checking.tla.flow import Choice, Flow, Guard
from dscheck.model_checking.tla.initial import initial_value
from dscheck.model_checking.tla.scope import ExportScope
from dscheck.model_checking.tla.statements import Body, check_capacity, guarded
from dscheck.model_checking.tla.steps import Catalogue, define_step


def add_faults(context: Context, catalogue: Catalogue) -> None:
    """Define the faults that the check allows."""
    for role in context.features.crashing:
        catalogue.faults.append(_define_crash(context, role))
        if context.settings.may_recover(role):
            catalogue.faults.append(_define_recovery(context, role))
    if context.has("losses") and context.features.has_transient:
        catalogue.faults.append(_define_loss(context))
    if context.has("duplicates"):
        catalogue.faults.append(_define_duplication(context))
    if context.has("cutLinks"):
        catalogue.faults.append(_define_cut(context))
        if context.settings.heal != 0:
            catalogue.faults.append(_define_heal(context))


def _define_crash(context: Context, role: str) -> str:
    binders = context.self_binders(role)
    flow = guarded(ExportScope.top(context, role), context.is_active(role))
    flow = flow.then(effects.spend_crash).then(partial(effects.go_down, Body(context)))
    head = tla.call(context.document.derive(f"{role}_crash"), *dict(binders))
    effects.define_action(context, head, flow)
    return effects.for_some(binders, head)


def _define_recovery(context: Context, role: str) -> str:
    process = context.spec.processes[role]
    address = context.address(role)
    scope = effects.remove_from(ExportScope.top(context, role), "downSet", f"{{{address}}}")
    scope = effects.retain(scope, "pendingVotes", f"msg2.vote.to # {address}")
    scope = effects.retain(scope, "heardMsgs" if context.features.is_fifo else "countedMsgs", f"msg2.to # {address}")
    if context.has("heardMsgs") and context.has("cutLinks") and not context.features.is_fifo:
        withheld = tla.subset("evt", "heardMsgs", rf"evt.to = {address} /\ ~Linked(evt)")
        scope = effects.remove_from(effects.add_to(scope, "heldMsgs", withheld), "heardMsgs", withheld)
    if context.settings.recover[role] is not None:
        scope = scope.write("recoveries", f"[recoveries EXCEPT ![{tla.string(role)}] = @ + 1]")
    choices = []
    for name, node in process.variables.items():
        if node.kind in ("durable", "ghost"):
            continue
        value = initial_value(scope.assuming(), node)
        if node.several:
            choices.append(Choice(scope.fresh(name, value), tla.group(value, tla.Precedence.TERM)))
            value = choices[-1].name
        scope = scope.write(context.slots[role, name].own, value).reserving(value)
    hook = process.hooks.get("recover", syntax.Hook("recover", ()))
    may_recover = Guard(tla.conjunction(rf"{address} \in downSet", network.may_recover(context, role)))
    binders = context.self_binders(role)
    entry = Flow.of(effects.tick(scope, hook.body), may_recover, *choices)
    step = define_step(context, role, "recover", list(dict(binders)), entry, hook)
    return effects.for_some(binders, step.either(*dict(binders)))


def _strike(scope: ExportScope, in_queue: str, in_bag: str) -> Flow:
    """Choose any message that is not persistent, and change the queue or bag that holds it."""
    features = scope.context.features
    if not features.is_fifo:
        return Flow.of(scope.write("network", in_bag), Choice("msg", "DOMAIN network"))
    return Flow.of(
        scope.write("network", f"[network EXCEPT ![chan] = {in_queue}]"),
        Choice("chan", "Channels"),
        Choice("idx", "DOMAIN network[chan]"),
        Guard("~IsKept(network[chan][idx])" if features.kept else tla.TRUE),
    )


def _define_loss(context: Context) -> str:
    flow = effects.spend(ExportScope.top(context), "losses", context.settings.loss)
    effects.define_action(context, "Lose", flow.then(lambda scope: _strike(scope, "Omit(@, {idx})", "Consume(msg)")))
    return "Lose"


def _define_duplication(context: Context) -> str:
    settings = context.settings
    doubled = r"SubSeq(@, 1, idx) \o SubSeq(@, idx, Len(@))"
    flow = effects.spend(ExportScope.top(context), "duplicates", settings.duplicate or 0)
    flow = flow.then(lambda scope: _strike(scope, doubled, "BagAdd(network, msg)"))
    if settings.capacity is not None and settings.full == "drop":
        flow = flow.then(lambda scope: guarded(scope, f"~Overflows({scope.read('network')})"))
    effects.define_action(context, "Duplicate", flow.then(lambda scope: check_capacity(scope, scope.read("network"))))
    return "Duplicate"


def _define_cut(context: Context) -> str:
    scope = effects.add_to(ExportScope.top(context), "cutLinks", "{lnk}")
    effects.define_action(context, "Cut(lnk)", effects.spend(scope, "cuts", context.settings.cut))
    return r"\E lnk \in Links \ cutLinks : Cut(lnk)"


def _define_heal(context: Context) -> str:
    scope = effects.remove_from(ExportScope.top(context), "cutLinks", "{lnk}")
    if context.has("heals"):
        scope = scope.write("heals", "heals + 1")
    if (delay := context.settings.durations.delay) and context.has("network"):
        delayed = f"[msg EXCEPT !.countdown = {countdowns.countdown(context, delay)}]"
        replacement = tla.conditional("{msg.from, msg.to} = lnk", delayed, "msg")
        scope = scope.write("network", network.map_messages(context, "network", replacement))
    if context.has("heldMsgs"):
        released = tla.subset("msg", "heldMsgs", "{msg.from, msg.to} = lnk")
        scope = effects.remove_from(effects.add_to(scope, "heardMsgs", released), "heldMsgs", released)
    if context.has("waitingMsgs"):
        arriving = tla.subset("evt", "waitingMsgs", "{evt.from, evt.to} = lnk")
        scope = effects.add_to(scope, "pendingVotes", f"PerHandler({arriving})")
        scope = effects.remove_from(scope, "waitingMsgs", arriving)
    effects.define_action(context, "Heal(lnk)", guarded(scope, network.may_heal(context)))
    return r"\E lnk \in cutLinks : Heal(lnk)"
