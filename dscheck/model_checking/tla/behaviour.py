"""The next-state relation, fairness and `Spec`."""

from dscheck.language import syntax
from dscheck.model_checking.tla import actions, clocks, document, domains, faults, handlers, network, ticks
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Variable
from dscheck.model_checking.tla.initial import define_init
from dscheck.model_checking.tla.quorums import QuorumHandler
from dscheck.model_checking.tla.steps import Catalogue, enabled

# The default ranges of timestamps in fairness conditions. The number of vectors is exponential in their length.
MAX_LAMPORT_STAMP = 10
MAX_VECTOR_STAMP = 2


def define_behaviour(context: Context, max_steps: int | None) -> Catalogue:
    """Define all actions and `Spec`. With `max_steps`, TLC explores only behaviours of at most that length."""
    context.document.section = document.NETWORK
    network.define_operators(context)
    context.document.section = document.PROTOCOL
    define_init(context)
    catalogue = _define_steps(context)
    _define_quiescence(context, catalogue)
    context.document.section = document.BEHAVIOUR
    if context.clocks:
        clocks.define_view(context)
    _define_spec(context, catalogue, max_steps)
    return catalogue


def _define_steps(context: Context) -> Catalogue:
    catalogue = Catalogue()
    plain = []
    quorums = []
    for role, process in context.spec.processes.items():
        for member in process.declaration.members:
            match member:
                case syntax.Action():
                    actions.add_action(context, catalogue, role, member)
                case syntax.Handler(threshold=None):
                    plain.append(handlers.define_handler(context, role, member))
                case syntax.Handler():
                    quorums.append(QuorumHandler(context, role, member))
                    quorums[-1].add_to(catalogue)
        for timer in process.timers:
            actions.add_timer(context, catalogue, role, timer)
    votes = tla.union(quorum.votes_in("msgs") for quorum in quorums)
    context.document.define(
        "PerHandler(msgs)", votes, "Each message, paired with the line of each quorum handler that counts it."
    )
    handlers.add_delivery(context, catalogue, plain)
    faults.add_faults(context, catalogue)
    if context.features.is_timed:
        ticks.add_timed_steps(context, catalogue)
    return catalogue


def timers_stopped(context: Context) -> list[str]:
    """Return the conditions that no timer runs."""
    return [actions.is_stopped_everywhere(context, role, timer) for role, timer in context.timers]


def _define_quiescence(context: Context, catalogue: Catalogue) -> None:
    define = context.document.define
    silence = [tla.negation(enabled(delivery)) for delivery in catalogue.deliveries]
    define("Silence", tla.bullets(tla.AND, silence), "No message can be delivered.")
    idle = map(tla.negation, catalogue.fair_actions)
    define("Quiet", tla.bullets(tla.AND, [*timers_stopped(context), "Silence", *idle]))
    _define_progress(context, catalogue)


def _ghosts(context: Context) -> list[Variable]:
    declared = {"": context.spec.shared} | {role: info.variables for role, info in context.spec.processes.items()}
    return [variable for (role, name), variable in context.slots.items() if declared[role][name].kind == "ghost"]


def _define_progress(context: Context, catalogue: Catalogue) -> None:
    """Define `Progresses`: the step does more than send persistent messages again whose delivery changes nothing."""
    define = context.document.define
    features = context.features
    ignored = {"pendingMsgs", "pendingVotes", "countedMsgs", "waitingMsgs", "losses", "signatures"}
    ignored |= {"network", "freshMsgs"} if features.is_fifo else set()
    ignored |= {variable.name for variable in (*_ghosts(context), *context.epochs.values())}
    lasting = context.tuple_without(ignored)
    changes = [f"{lasting}' # {lasting}"]
    if features.verified:
        kinds = tla.set_of(map(tla.string, sorted(features.verified)))
        changes.append(tla.exists("evt", r"signatures' \ signatures", tla.member("evt[2].type", kinds)))
    resent = [r"pendingMsgs' \ pendingMsgs"] if context.has("pendingMsgs") else []
    if features.is_fifo:
        resent.append(
            r"UNION {Range(SubSeq(network'[chan], Len(network[chan]) + 1, Len(network'[chan]))) : chan \in Channels}"
        )
        only_counted = network.on_routes(context, (route for route in features.votes if route not in features.handled))
        is_new = tla.disjunction("~IsKept(msg)", tla.conjunction(only_counted, r"msg \notin heardMsgs"))
        changes.append(tla.exists("msg", "Resent", is_new))
    elif context.has("pendingVotes"):
        resent.append(r"{evt.vote : evt \in pendingVotes' \ pendingVotes}")
    define("Resent", tla.union(resent))
    define("Changes", tla.disjunction(*changes))
    define("Reaction(again)", tla.bullets(tla.OR, catalogue.reactions))
    reacts = r"ENABLED (Reaction(again) /\ When(Changes \/ \E msg \in Resent \ pool : Effective(msg, pool \cup {msg})))"
    if catalogue.refills:
        define("Refills(again)", tla.bullets(tla.OR, catalogue.refills))
        reacts = rf"Refills(again) \/ {reacts}"
    define(
        "Effective(again, pool)",
        rf"Linked(again) /\ ({reacts})" if context.has("cutLinks") else reacts,
        "Receiving a message again changes something, directly or through a message outside `pool` that is sent again.",
        recursive=True,
    )
    remark = "A step that only retransmits in vain does not prevent a deadlock."
    define("Progresses", r"When(Changes \/ \E msg \in Resent : Effective(msg, {msg}))", remark)


def _define_spec(context: Context, catalogue: Catalogue, max_steps: int | None) -> None:
    define = context.document.define
    define("ProtocolStep", tla.bullets(tla.OR, catalogue.protocol))
    define("FaultStep", tla.bullets(tla.OR, catalogue.faults))
    first_time = tla.disjunction("ProtocolStep", "FaultStep" if catalogue.faults else tla.FALSE)
    repeated = [repetition.action for repetition in catalogue.repeats]
    any_step = tla.bullets(tla.OR, [first_time, *repeated])
    define("Step", ticks.with_ticks(context, any_step) if context.features.is_timed else any_step)

    initial = "Init"
    step = "Step"
    variables = "vars"
    fairness = list(catalogue.fairness) if context.features.has_liveness else []
    if fairness and catalogue.repeats:
        initial = r"Init /\ repeats = None"
        step = "TrackedStep"
        variables = "<<vars, repeats>>"
        fairness += _define_repeat_limit(context, catalogue, first_time)
    if max_steps is not None:
        step = rf'(TLCGet("level") <= {network.budget(context, "MaxSteps", max_steps)} /\ {step})'
    remark = "A behaviour may stop anywhere, subject to fairness. NoDeadlock replaces the deadlock check of TLC."
    define("Next", rf"{step} \/ UNCHANGED {variables}", remark)

    largest = MAX_VECTOR_STAMP if "vector" in context.features.clocks.values() else MAX_LAMPORT_STAMP
    stamps = tla.interval("0", network.budget(context, "MaxStamp", largest))
    messages = [domains.members(clocks.message_domain(context, route), stamps) for route in context.features.routes]
    define("Messages", tla.union(messages), "The messages over which fairness ranges.")
    present = tla.image("msg", "InFlight", "Relative(msg, Origin)") if context.clocks else "InFlight"
    define("Present", tla.union([present, "heardMsgs" if context.has("heardMsgs") else "{}"]))
    define("StampsBounded", r"Present \subseteq Messages", "If this fails, fairness misses a message: raise MaxStamp.")
    define("Fairness", tla.bullets(tla.AND, fairness))
    define("Spec", rf"{initial} /\ [][Next]_{variables}" + (r" /\ Fairness" if fairness else ""))


def _define_repeat_limit(context: Context, catalogue: Catalogue, first_time: str) -> list[str]:
    """Allow infinitely many deliveries of a persistent message only if it is sent infinitely often.

    Stated directly, this is one Streett condition per message, and TLC takes time exponential in their number. An
    auxiliary variable turns them into Büchi conditions, which are returned.
    """
    define = context.document.define
    remark = (
        "A persistent message is delivered infinitely often only if it is sent infinitely often. From some point on "
        "(Settle), `repeats` holds the messages that were delivered again and must therefore be sent again."
    )
    context.document.declare("repeats", document.comment(remark) + "VARIABLE repeats")
    define("Settle", r"repeats = None /\ repeats' = {} /\ UNCHANGED vars")
    define("Track(pool)", r"repeats' = IF repeats = None THEN None ELSE (repeats \cup pool) \ Obligations'")
    define("Repeated(pool)", r"vars' # vars /\ Track(pool)")
    messages = [name for name in ("pendingMsgs", "freshMsgs") if context.has(name)]
    define("Obligations", tla.union([*messages, *["pendingVotes"] * context.has("pendingVotes")]))
    repeated = [repetition.tracked for repetition in catalogue.repeats]
    define("TrackedStep", tla.bullets(tla.OR, [tla.conjunction(first_time, "Track({})"), *repeated, "Settle"]))
    items = tla.union(["Messages"] * bool(messages) + ["PerHandler(Messages)"] * context.has("pendingVotes"))
    return [tla.forall("again", items, r"[]<>(repeats # None /\ again \notin repeats)")]
