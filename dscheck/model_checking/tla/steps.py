"""The definition of a step from its guard and body, and the catalogue of steps from which `Next` is assembled."""

from collections.abc import Callable, Sequence
from dataclasses import field, replace
from functools import partial

from dscheck.base.record import mutable, record
from dscheck.language import syntax
from dscheck.language.checked import makes_choice, walk_with_callees
from dscheck.model_checking.tla import effects
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context
from dscheck.model_checking.tla.features import signed_kinds
from dscheck.model_checking.tla.flow import Flow
from dscheck.model_checking.tla.scope import ExportScope
from dscheck.model_checking.tla.statements import Body

Binders = Sequence[tuple[str, str]]


@record
class ExportedStep:
    """The actions that were defined for one action, handler or timeout of the spec.

    Attributes:
        torn: the name of the variant that crashes in mid-step; empty if there is none.
        is_deterministic: whether it has at most one successor for given arguments.
        sends_kept: whether it may send a persistent message.
        forging: the variant of a handler whose guards may use new Byzantine signatures. It is a fault.
    """

    name: str
    torn: str
    is_deterministic: bool
    sends_kept: bool
    forging: ExportedStep | None = None

    def either(self, *arguments: str) -> str:
        """Return the disjunction of the action and its torn variant."""
        return tla.disjunction(*(tla.call(name, *arguments) for name in (self.name, self.torn) if name))

    def forged(self, *arguments: str) -> str:
        """Return the forging variant, torn or not."""
        return self.forging.either(*arguments) if self.forging else tla.FALSE

    def any_variant(self, *arguments: str) -> str:
        """Return the disjunction of all variants."""
        return tla.disjunction(self.either(*arguments), self.forged(*arguments))


@record
class Repetition:
    """A repeated delivery of persistent messages, and the same action when it records them with `Repeated`."""

    action: str
    tracked: str


@mutable
class Catalogue:
    """The disjuncts of `Next`, and the formulas that depend on them.

    Attributes:
        protocol: actions, deliveries and timeouts.
        faults: steps that are never subject to fairness and do not prevent a deadlock.
        repeats: repeated deliveries of persistent messages.
        reactions: the steps that receiving the persistent message `again` once more would allow.
        refills: the conditions that receiving `again` would add it to a tally from which it is missing.
        progress: for each protocol step, the condition that it prevents a deadlock.
        fair_actions: the same for the fair actions only.
        deliveries: the protocol steps that prevent silence.
        fairness: temporal formulas.
        delayed: for each assumption, the condition that it blocks a timeout.
        accepted_timeouts: for each timer with a duration, the condition that a handler of `self` accepts it now.
    """

    protocol: list[str] = field(default_factory=list)
    faults: list[str] = field(default_factory=list)
    repeats: list[Repetition] = field(default_factory=list)
    reactions: list[str] = field(default_factory=list)
    refills: list[str] = field(default_factory=list)
    progress: list[str] = field(default_factory=list)
    fair_actions: list[str] = field(default_factory=list)
    deliveries: list[str] = field(default_factory=list)
    fairness: list[str] = field(default_factory=list)
    delayed: dict[str, str] = field(default_factory=dict)
    accepted_timeouts: dict[tuple[str, str], str] = field(default_factory=dict)

    def add_delivery(self, action: str, at_any_time: str = "") -> None:
        """Add a protocol step that receives messages. Silence depends on its variant without delays and pauses."""
        self.protocol.append(action)
        self.deliveries.append(at_any_time or action)
        self.progress.append(enabled(action))

    def add_fairness(
        self, binders: Binders, action: str, *, strong: bool, is_deterministic: bool, fault: str = tla.FALSE
    ) -> None:
        """Add a fairness condition for each binding."""
        condition = fair(action, strong=strong, may_stutter=not is_deterministic, fault=fault)
        self.fairness.append(effects.for_all(binders, condition))


def fair(action: str, *, strong: bool, may_stutter: bool, fault: str = tla.FALSE) -> str:
    """Return the fairness condition of an action, which `fault` satisfies too, but never enables.

    In dscheck a step that changes nothing counts as taken. `WF` and `SF` ignore such steps, which makes a difference
    only if the action `may_stutter` in a state in which it could also change something.
    """
    if fault != tla.FALSE:
        if strong:  # The fault may occur while the action is disabled.
            return rf"{fair(action, strong=True, may_stutter=may_stutter)} \/ {recurs(fault)}"
        action, may_stutter = or_discharged(action, fault), True
    if not may_stutter:
        return f"{'SF' if strong else 'WF'}_vars({action})"
    stutters = enabled(tla.conjunction(action, "vars' = vars"))
    if strong:
        return rf"SF_vars({action}) \/ []<>({stutters})"
    # This is the same disjunction as one condition. Each temporal disjunction would double TLC's work.
    return f"WF_vars({tla.conjunction(action, tla.negation(stutters))})"


def recurs(action: str) -> str:
    """Return the formula that an action is taken infinitely often, if a step that changes nothing counts."""
    stutters = enabled(tla.conjunction(action, "vars' = vars"))
    return rf"[]<><<{action}>>_vars \/ []<>({stutters})"


def enabled(action: str) -> str:
    """Return `ENABLED action`."""
    return tla.FALSE if action == tla.FALSE else f"ENABLED {tla.group(action)}"


def or_discharged(action: str, fault: str) -> str:
    """Return the action of a fairness condition that `fault` satisfies too, but never enables."""
    return action if fault == tla.FALSE else tla.disjunction(action, tla.conjunction(f"({enabled(action)})", fault))


def define_handler_step(
    scope: ExportScope, stem: str, parameters: Sequence[str], entry: Callable[[ExportScope], Flow], node: syntax.Handler
) -> ExportedStep:
    """Define the step of a handler, with a forging variant if it tests signatures and processes may be Byzantine."""
    context = scope.context
    step = define_step(context, scope.role, stem, parameters, entry(scope.assuming()), node)
    if not context.has("byzantine") or not signed_kinds(node, scope.tables) & context.features.verified:
        return step
    forging = entry(replace(scope.assuming(), is_forging=True))
    return replace(step, forging=define_step(context, scope.role, f"{stem}_forging", parameters, forging, node))


def define_step(
    context: Context,
    role: str,
    stem: str,
    parameters: Sequence[str],
    entry: Flow,
    node: syntax.Action | syntax.Handler | syntax.Timeout | syntax.Hook,
) -> ExportedStep:
    """Define the action that runs the body of `node` after `entry`, and its torn variant if the check has one."""
    kinds = effects.kinds_sent(context, node.body)

    def define(stem: str, entry: Flow, run: Callable[..., Flow], remark: str) -> str:
        body = Body(context)
        flow = entry.then(partial(run, body, block=node.body)).then(partial(effects.release, body, kinds=kinds))
        name = context.document.derive(stem)
        effects.define_action(context, tla.call(name, *parameters), flow, remark)
        return name

    name = define(f"{role}_{stem}", entry, Body.run, context.remarks(node))
    if isinstance(node, syntax.Hook):
        may_tear = effects.hook_may_tear(context, role, node.body)
    else:
        may_tear = context.settings.torn and role in context.features.crashing
    torn = define(f"{name}_torn", entry, effects.run_torn, "The same step, interrupted by a crash.") if may_tear else ""
    chooses = any(makes_choice(*part) for part in walk_with_callees(node.body, context.spec.tables))
    sends_kept = bool(kinds.intersection(context.features.kept))
    return ExportedStep(name, torn, not (chooses or torn or (sends_kept and context.has("losses"))), sends_kept)
