"""The features of the language that one check uses. They decide which variables and operators are exported."""

from collections.abc import Iterator

from dscheck.base.property_kinds import Method
from dscheck.base.record import record
from dscheck.language import checked as meanings
from dscheck.language import syntax
from dscheck.language.assumptions import assumption_name
from dscheck.language.certificates import verified_kinds
from dscheck.language.checked import CheckedSpec, Tables
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.model.settings import Configuration

NOW = meanings.WordMeaning("now")


@record
class Route:
    """A kind of message on its way from one process set to another."""

    kind: str
    sender: str
    receiver: str


def contents(root: object, tables: Tables) -> Iterator[object]:
    """Yield the nodes under `root` and their meanings, including those of the functions and helpers that it calls."""
    pending = [(root, tables)]
    expanded = set()
    while pending:
        root, tables = pending.pop()
        for node in walk(root):
            yield node
            meaning = tables.event.get(id(node)) or tables.call.get(id(node)) or tables.name.get(id(node))
            if not isinstance(meaning, meanings.Expansion):
                yield meaning
            elif id(meaning) not in expanded:
                expanded.add(id(meaning))
                pending.append((meaning.declaration.body, meaning.tables))


def reads_process(root: object, tables: Tables) -> bool:
    """Return whether `p.x` or `running(p.t)` occurs under `root`."""
    return any(
        isinstance(part_tables.attribute.get(id(part)), meanings.RemoteVariableMeaning)
        or getattr(part_tables.call.get(id(part)), "timer", None)
        for part, part_tables in meanings.walk_with_callees(root, tables)
    )


def signed_kinds(root: object, tables: Tables) -> set[str]:
    """Return the kinds of messages that `signed` refers to under `root`."""
    calls = (part for part in contents(root, tables) if isinstance(part, meanings.BuiltinMeaning))
    return {call.message for call in calls if call.name == "signed"}


def is_liveness(node: syntax.Property) -> bool:
    """Return whether a property depends on fairness."""
    return syntax.described(node).method is Method.FAIR_CYCLES


class Features:
    """What the spec uses under the settings of one check.

    Attributes:
        properties: those that the check selects.
        assumptions: those that are switched on.
        pausing: the process sets that may be paused.
        deadlines: the names of the selected `~> … within` properties.
        is_timed: whether time passes in ticks. Fairness and liveness properties are then omitted.
        crashing: the process sets that may crash.
        routes: everything that honest processes send.
        kept: the kinds of persistent messages.
        votes: the routes that a quorum handler counts.
        handled: the routes that a plain handler receives.
        signed: the kinds of messages that `signed` or `said` refers to.
        verified: the kinds of messages whose signatures a guard tests.
        said: the kinds of messages whose Byzantine instances are recorded, for `said` or for later guards.
        tested_actions: the process set and the name of each action that `enabled` refers to.
        events: the event labels that a property compares.
        clocks: the kind of clock of each process set whose clock is part of the state.
        tracks_pending: whether the first delivery of a persistent message must be distinguished from later ones.
    """

    def __init__(self, spec: CheckedSpec, settings: Configuration) -> None:
        self._spec = spec
        self.properties = [
            node for name, node in spec.properties.items() if settings.only is None or name in settings.only
        ]
        self.assumptions = [
            node
            for node in spec.assumes
            if settings.assumptions is None or assumption_name(node) in settings.assumptions
        ]
        self.pausing = [role for role in spec.processes if settings.may_pause(role)]
        self.deadlines = [node.name.name for node in self.properties if syntax.kind_of(node) == "within"]
        self.is_timed = settings.durations.restricts_runs or bool(self.pausing or self.deadlines)
        self.has_liveness = not self.is_timed and any(map(is_liveness, self.properties))
        self.may_deadlock = settings.deadlock and (spec.final is None or spec.final.condition != syntax.Name("true"))
        self.crashing = [role for role in spec.processes if settings.may_crash(role)]
        self.is_fifo = settings.order == "fifo"
        self.routes = [Route(kind, *pair) for kind in spec.messages for pair in sorted(spec.senders.get(kind, ()))]
        self.kept = [kind for kind, message in spec.messages.items() if message.kept or settings.duplicate is None]
        self.has_transient = any(route.kind not in self.kept for route in self.routes)
        self.votes = [route for route in self.routes if self.handlers(route, quorum=True)]
        self.handled = [route for route in self.routes if self.handlers(route, quorum=False)]

        declarations = tuple(process.declaration for process in spec.processes.values())
        final = spec.final if settings.deadlock else None
        used = list(
            contents((*self.properties, *self.assumptions, *settings.constraints, final, *declarations), spec.tables)
        )
        calls = [meaning for meaning in used if isinstance(meaning, meanings.BuiltinMeaning)]
        self.signed = sorted({meaning.message for meaning in calls if meaning.message})
        self.said = {meaning.message for meaning in calls if meaning.name == "said"}
        self.tested_actions = {meaning.action for meaning in calls if meaning.action}
        self.events = {meaning for meaning in used if isinstance(meaning, meanings.EventMeaning)}
        self.clocks = self._clocks()

        words = {meaning.word for meaning in used if isinstance(meaning, meanings.WordMeaning)}
        has_late_timer = not settings.early and any(isinstance(node, syntax.Timer) and node.after for node in used)
        observes_silence = has_late_timer or bool(words & {"quiet", "silence"})
        self.tracks_pending = self.has_liveness or self.may_deadlock or observes_silence or bool(self.assumptions)
        # The search needs this for `always reachable`, and the numbers of states are compared.
        self.tracks_pending |= bool(settings.cut) and any(
            isinstance(node, syntax.Eventually) for node in self.properties
        )
        self.verified = verified_kinds(spec)
        if self.tracks_pending:
            self.said |= self.verified

    def is_exported(self, node: syntax.Property) -> bool:
        """Return whether the export has a property. TLA+ has no `until`."""
        has_until = any(isinstance(part, syntax.Temporal) and part.operator == "until" for part in walk(node))
        return syntax.described(node).is_exported and not has_until and not (self.is_timed and is_liveness(node))

    def _clocks(self) -> dict[str, str]:
        processes = self._spec.processes.values()
        readers = [process for process in processes if NOW in contents(process.declaration, self._spec.tables)]
        reads_lamport = any(process.clock == "lamport" for process in readers)
        return {
            process.name: process.clock
            for process in processes
            if process in readers or (process.clock == "lamport" and reads_lamport)
        }

    def handlers(self, route: Route, *, quorum: bool) -> list[syntax.Handler]:
        """Return the quorum handlers, or the plain handlers, that receive a route."""
        return [
            handler
            for handler in self._spec.processes[route.receiver].handlers
            if handler.message.name == route.kind
            and (handler.threshold is not None) == quorum
            and self.sender_of(handler, route.receiver) in (None, route.sender)
        ]

    def sender_of(self, handler: syntax.Handler, receiver: str) -> str | None:
        """Return the process set that a handler listens to, or None if it accepts any sender."""
        if handler.sender is None and handler.sender_process is None and handler.threshold is None:
            return None
        return self._spec.sender_of.get(id(handler), receiver)

    def relayed_clocks(self, role: str) -> list[str]:
        """Return the other process sets whose vector timestamps a process set keeps and passes on."""
        return [name for name in self._spec.relayed_vectors(role) if name in self.clocks]
