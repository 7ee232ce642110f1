"""Transitions labelled with their parameters, choices and messages.

An engine's edge only has a rule and a successor state. The rest is decoded from a log (`model.analysis.step_log`).
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cache, cached_property

from dscheck.base.record import record
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.engines.multicast_log import Multicast, with_multicast_log
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.analysis.step_log import LOG, Logged, append_to_log, with_logging
from dscheck.model_checking.model.domains import Bag, Domain, Id, Int, List, Message, Set, Value, element_of
from dscheck.model_checking.model.effects import Choose, Effect, Effects, LetIn, Note, Write
from dscheck.model_checking.model.expressions import Expression, Literal, tuple_of
from dscheck.model_checking.model.known_parameters import with_known
from dscheck.model_checking.model.layout import State, layout_of
from dscheck.model_checking.model.lowering.bodies.starts import noted_start
from dscheck.model_checking.model.system import Rule, System, Variable
from dscheck.model_checking.search.stepper import Edge, Formulas
from dscheck.model_checking.semantics.step import Binding, EvaluatedNote, Transition

Process = tuple[str, int]  # process set and index
Actor = Process | None  # None for the network


def messages_of(channel: Variable) -> Message:
    """Return the domain of the messages in a channel."""
    assert isinstance(channel.domain, Bag | List | Set)
    assert isinstance(channel.domain.element, Message)
    return channel.domain.element


@record
class Channel:
    """A channel.

    Attributes:
        widths: for each message kind that it carries, the length of a message without its ghost fields, which change
            in flight.
        has_ghosts: its messages have such fields, which hold their causal past.
    """

    slot: int
    is_fifo: bool
    widths: dict[str, int]
    has_ghosts: bool

    def content(self, message: Value) -> Value:
        """Return a message without its ghost fields."""
        return message[: self.widths.get(message[0])]


def channels_of(system: System) -> dict[tuple[Process, Process], Channel]:
    """Return the channel of each sender and receiver that have one."""
    channels = {}
    for slot, (variable, indices) in enumerate(layout_of(system).slots):
        if variable.role == "channel":
            sender, receiver = ((of.process, index) for of, index in zip(variable.indices, indices, strict=True))
            kinds = messages_of(variable).kinds
            widths = {kind.name: 1 + sum(not name.startswith("·") for name, _ in kind.fields) for kind in kinds}
            has_ghosts = any(widths[kind.name] <= len(kind.fields) for kind in kinds)
            channels[sender, receiver] = Channel(slot, isinstance(variable.domain, List), widths, has_ghosts)
    return channels


def messages_between(system: System) -> dict[tuple[str, str], Message]:
    """Return the message domain for each pair of sending and receiving process sets, with Byzantine messages."""
    known = [
        (variable.indices, messages_of(variable))
        for variable in system.variables
        if variable.role in {"channel", "kept"}
    ]
    byzantine = (rule.parameters for rule in system.rules if rule.kind == "arrival" and rule.fault_variant)
    domains: dict[tuple[str, str], Message] = {}
    for (sender, receiver), messages in (
        *known,
        *(((by.domain, to.domain), what.domain) for to, by, what in byzantine),
    ):
        assert isinstance(messages, Message)
        pair = process_set(sender), process_set(receiver)
        domains[pair] = Message(tuple(dict.fromkeys((*domains.get(pair, messages).kinds, *messages.kinds))))
    return domains


def persistent_kinds(system: System) -> frozenset[str]:
    """Return the message kinds that can be delivered again. In a FIFO network, these are the persistent ones."""
    return frozenset(rule.about for rule in (*system.rules, *system.receipts) if rule.fault_variant == "repeat")


def process_set(domain: Domain) -> str:
    """Return the process set of an id domain."""
    assert isinstance(domain, Id)
    return domain.process


class Steps:
    """Computes the labelled transitions of a system."""

    def __init__(self, system: System) -> None:
        self.system = system
        self._tags: list[Logged | Effect | Multicast] = []
        self._width = len(layout_of(system).slots)
        self._stepper = cache(self._compiled)
        self._steppers = cache(self._steppers_of)

    def of(self, actor: Actor, state: State, rules: frozenset[int] | None = None) -> list[Transition]:
        """Return the enabled transitions of an actor in a deterministic order, optionally only for some rules."""
        return [self.decoded(rule, edge) for rule, edge in self.edges(actor, state, rules)]

    def edges(self, actor: Actor, state: State, rules: frozenset[int] | None = None) -> Iterator[tuple[int, Edge]]:
        """Yield the rule index and the undecoded edge of each transition that `of` would return."""
        process, known = (None, ()) if actor is None else (actor[0], (frozenset((actor[1],)),))
        extended = (*state, (), *known)
        for index, stepper in self._steppers(process, rules):
            for edge in stepper.edges(extended):
                yield index, edge

    def _steppers_of(self, process: str | None, rules: frozenset[int] | None) -> list[tuple[int, GeneratedStepper]]:
        """Return the compiled rules of a process set, in which `self` is known, or those of the network."""
        return [
            (index, self._stepper(index, () if process is None else (0,)))
            for index, rule in enumerate(self.system.rules)
            if rule.process == process and (rules is None or index in rules)
        ]

    def of_rule(self, rule: int, state: State, known: Mapping[int, frozenset[Value]]) -> Iterator[Transition]:
        """Yield the transitions of one rule, with some parameters restricted to given values.

        Args:
            rule: an index into `System.rules`.
            known: candidate values by parameter position. Candidate messages must be in their channel; other
                values are skipped if they are out of range.
        """
        if all(known.values()):
            for edge in self._edges(rule, state, known):
                yield self.decoded(rule, edge)

    def origin(self, state: State, step: Transition) -> State:  # noqa: ARG002  (see `FreeClockSteps`)
        """Return the state in which the body of a transition ran."""
        return state

    def _edges(self, rule: int, state: State, known: Mapping[int, frozenset[Value]]) -> Iterable[Edge]:
        positions = tuple(sorted(known))
        return self._stepper(rule, positions).edges((*state, (), *map(known.__getitem__, positions)))

    def _compiled(self, rule: int, known: tuple[int, ...]) -> GeneratedStepper:
        """Compile one rule that logs its label, and whose `known` parameters range over values in the state."""
        with_log = replace(self.system, variables=(*self.system.variables, LOG))
        plain = self.system.rules[rule]
        logging = replace(plain, body=with_multicast_log(self.system, plain.body, self._log_entry))
        logging = with_logging(logging, self._log_entry, notes=True)
        logging = replace(logging, body=map_effects(logging.body, self._log_start))
        return GeneratedStepper(with_known(with_log, logging, known), Formulas())

    def _log_start(self, effect: Effect) -> Effects | None:
        values = noted_start(effect)
        return None if values is None else (self._log_entry(effect, values),)

    def _log_entry(self, what: Logged | Effect | Multicast, values: tuple[Expression, ...]) -> Write:
        """Return the effect that logs an index into `_tags`, followed by some values."""
        number = len(self._tags)
        self._tags.append(what)
        return append_to_log(tuple_of((Literal(number, Int(number, number)), *values)))

    def decoded(self, rule: int, edge: Edge) -> Transition:
        """Decode an edge to a labelled transition. Its `timing` has the values of each `noted_start`."""
        _, successor, _, failed = edge
        if successor is None:
            return Transition(rule, (), None, failed)
        bindings: list[Binding] = []
        notes: list[EvaluatedNote] = []
        choices: list[Binding] = []
        starts: list[Value] = []
        multicasts: list[tuple[Value, str]] = []
        for number, *values in successor[self._width]:
            match self._tags[number]:
                case Rule(parameters=parameters):
                    bindings = [
                        Binding(parameter.name, value, parameter.domain, parameter.shown)
                        for parameter, value in zip(parameters, values, strict=True)
                    ]
                case Choose(name, over, shown=shown):
                    choices.append(Binding(name, values[0], element_of(over.domain), shown))
                case Note() as note:
                    notes.append(EvaluatedNote(note, *values))
                case LetIn():
                    starts.append(tuple(values))
                case Multicast(kind, receivers):
                    multicasts.append((values[0] if values else (kind,), receivers))
        state = successor[: self._width]
        return Transition(
            rule, (*bindings, *choices), state, notes=tuple(notes), timing=tuple(starts), multicasts=tuple(multicasts)
        )

    @cached_property
    def with_receipts(self) -> Steps:
        """These transitions, plus the deliveries that the model abstracts away but a log may record."""
        system = self.system
        if not system.receipts:
            return self
        return Steps(replace(system, rules=(*system.rules, *system.receipts), receipts=()))

    @cached_property
    def quorums(self) -> frozenset[int]:
        """The rules of quorum handlers."""
        return frozenset(at for at, rule in enumerate(self.system.rules) if rule.kind == "quorum")

    @cached_property
    def queued_quorums(self) -> frozenset[int]:
        """The quorum rules whose messages are delivered from channels in separate steps."""
        if any(variable.role == "kept" for variable in self.system.variables):
            return frozenset()
        return self.quorums

    @cached_property
    def contested_votes(self) -> frozenset[str]:
        """The message kinds that quorums count, and that also have an ordinary handler or a link that may fail."""
        return frozenset(rule.about for rule in self.system.rules if rule.bypasses_handlers)

    @cached_property
    def actors(self) -> tuple[Actor, ...]:
        """All processes, and the network if it has faults."""
        found: list[Actor] = [
            (process, index) for process, size in self.system.processes.items() for index in range(size)
        ]
        if any(rule.process is None for rule in self.system.rules):
            found.append(None)
        return tuple(found)
