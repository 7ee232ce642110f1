"""Reads the messages that an implementation has sent, through its adapter's `sent` and `describe`.

An entry `("Node[0]", "Node[1]", data)` whose `data` is described as `{"message": "Vote", "args": {"term": 1, "id": 7}}`
matches the spec's `Vote(1)` between those processes. Fields that only one side has, such as `id`, are not compared.
"""

from collections.abc import Iterator, Mapping, Sequence
from copy import deepcopy
from functools import lru_cache
from typing import Any

from dscheck.base.record import record
from dscheck.base.wording import listed
from dscheck.conformance.constraints import Ends, MessagePattern, ends_of
from dscheck.conformance.name_matching import match_nodes, messages_named, without_module
from dscheck.conformance.step_matcher import StepMatcher
from dscheck.model_checking.engines.recordable_steps import Process
from dscheck.model_checking.model import domains
from dscheck.model_checking.semantics.step import EvaluatedNote
from dscheck.test_generation.labelled import SpecRuns
from dscheck.testing.assumption_log import log_assumptions, retract_assumption
from dscheck.testing.model_based.awaiting import AdapterLoop
from dscheck.testing.model_based.int_enums import with_enum_names
from dscheck.testing.model_based.roles import WrongAdapter
from dscheck.traces.events.recorded_values import plain, text_of

_MAX_LISTED_PROCESSES = 12


@record
class DescribedMessage:
    """A message that the implementation has sent.

    Attributes:
        kind: its name in the spec, or the described name if the spec has no such message.
        fields: the described fields that the spec has.
        data: a copy of what the implementation gave to its transport.
    """

    ends: Ends
    kind: str
    fields: Mapping[str, Any]
    data: Any

    @property
    def pattern(self) -> MessagePattern:
        """The message in the form that the matcher compares."""
        return MessagePattern(frozenset({self.kind}), self.fields, None, is_send=True)


class MessageReader:
    """Takes the messages from an adapter's `sent`, and compares them with those of the spec.

    Attributes:
        matcher: compares described values with those of the spec.
        ignored: the data for which `describe` returned None in the latest call of `take`.
    """

    def __init__(self, runs: SpecRuns, loop: AdapterLoop) -> None:
        self.matcher = _matcher(runs)
        self.ignored: list[Any] = []
        self._system = runs.system
        self._loop = loop
        self._adapter_name = type(loop.adapter).__name__
        self._processes = {runs.system.process_name(*actor): actor for actor in runs.steps.actors if actor}

    def _entries(self) -> Any:
        sent = getattr(self._loop.adapter, "sent", None)
        if not (isinstance(sent, Sequence) and hasattr(sent, "clear")):
            raise WrongAdapter(
                f"{self._adapter_name} has a method `describe`, so it needs a list `sent`, to which the "
                "transport appends (sender, receiver, data). If `describe` has another purpose, rename it"
            )
        return sent

    def take(self) -> list[DescribedMessage]:
        """Empty the adapter's `sent`, and return the messages that `describe` does not ignore."""
        __tracebackhide__ = True
        messages = self.peek()
        self._entries().clear()
        return messages

    def peek(self) -> list[DescribedMessage]:
        """Return what `take` would, and leave it in `sent`."""
        __tracebackhide__ = True
        self.ignored = []
        messages = []
        for entry in list(self._entries()):
            if not isinstance(entry, tuple | list) or len(entry) != 3:
                raise WrongAdapter(f"`sent` of {self._adapter_name} has {entry!r}; append (sender, receiver, data)")
            sender, receiver, data = entry
            described = self._loop.call(self._loop.adapter.describe, copy_of(data))
            if described is None:
                self.ignored.append(data)
                continue
            kind, fields = self._contents(described)
            ends = self._process(sender), self._process(receiver)
            messages.append(DescribedMessage(ends, kind, fields, copy_of(data)))
        return messages

    def matches(self, message: DescribedMessage, note: EvaluatedNote) -> bool:
        """Return whether a message of the implementation may be one that the spec sends."""
        return message.ends == ends_of(note) and self.matcher.is_message(message.pattern, note.message, message.ends)

    def different_fields(self, message: DescribedMessage, note: EvaluatedNote) -> Iterator[str]:
        """Name the fields in which two messages of one kind differ."""
        return (mismatch.what for mismatch in self.matcher.differences(message.pattern, note.message, message.ends))

    def text(self, message: DescribedMessage) -> str:
        """Format a message of the implementation: `Vote(term = 1) from Node[0] to Node[1]`."""
        fields = {name: text_of(value) for name, value in message.fields.items()}
        return self._text(message.kind, fields, message.ends)

    def spec_text(self, note: EvaluatedNote) -> str:
        """Format a message of the spec, like `text`."""
        kind, *values = note.message
        declared = zip(self.matcher.kinds[kind].declared_fields, values, strict=False)
        fields = {name: self._system.value_text(value, domain) for (name, domain), value in declared}
        return self._text(kind, fields, ends_of(note))

    def _text(self, kind: str, fields: Mapping[str, str], ends: Ends) -> str:
        sender, receiver = (self._system.process_name(*end) for end in ends)
        values = ", ".join(f"{name} = {value}" for name, value in fields.items())
        content = f"{kind}({values})" if values else kind
        return f"{content} from {sender} to {receiver}"

    def _process(self, name: object) -> Process:
        if not isinstance(name, str) or name not in self._processes:
            raise WrongAdapter(
                f"`sent` of {self._adapter_name} has a message from or to {name!r}, which is no process of "
                f"{self._system.protocol}; use the names {listed(self._processes, _MAX_LISTED_PROCESSES)}"
            )
        return self._processes[name]

    def _contents(self, described: object) -> tuple[str, dict[str, Any]]:
        """Return the kind and the fields for a result of `describe`."""
        malformed = WrongAdapter(
            f"`describe` of {self._adapter_name} returned {described!r}; "
            'return {"message": name, "args": fields}, or None to ignore the message'
        )
        if not isinstance(described, Mapping) or described.keys() - {"message", "args"}:
            raise malformed
        name, arguments = plain(described.get("message")), plain(described.get("args"))
        if isinstance(arguments, list | tuple):
            arguments = dict(enumerate(arguments))
        if not (name and isinstance(name, str) and isinstance(arguments, Mapping | None)):
            raise malformed
        kinds = messages_named(without_module(name), self.matcher.kinds)
        if len(kinds) != 1:
            return name, {}
        (kind,) = kinds
        declared = self.matcher.kinds[kind].declared_fields
        by_position = {str(position): field for position, (field, _) in enumerate(declared)}
        named = {by_position.get(str(key), str(key)): value for key, value in (arguments or {}).items()}
        return kind, deepcopy(dict(self._declared_fields(named, dict(declared), kind)))

    def _declared_fields(
        self, given: Mapping[Any, Any], declared: Mapping[str, domains.Domain], path: str
    ) -> Iterator[tuple[str, Any]]:
        """Yield the given fields that a message or record of the spec has. Log those that are missing."""
        for field, domain in declared.items():
            note = f"`{path}.{field}` is not compared, because `describe` of {self._adapter_name} omits it."
            parts = [key for key in given if str(key).startswith(f"{field}.")]  # such as `entry.term`
            if field in given or parts:
                retract_assumption(note)
            else:
                log_assumptions([note])
            yield from ((key, given[key]) for key in parts)
            if field in given:
                yield field, with_enum_names(self._declared_part(given[field], domain, f"{path}.{field}"), domain)

    def _declared_part(self, given: Any, domain: domains.Domain, path: str) -> Any:
        """Return a value without the fields that the spec's records lack, at any depth."""
        value = plain(given)
        match domain, value:
            case domains.Optional(inner), _:
                return self._declared_part(given, inner, path)
            # An object with none of the fields is a variant or a mistake, which the matcher tells apart.
            case domains.Record(_, fields), Mapping() if not value or not value.keys().isdisjoint(dict(fields)):
                return dict(self._declared_fields(value, dict(fields), path))
            case domains.Map(_, inner), Mapping():
                return {key: self._declared_part(item, inner, path) for key, item in value.items()}
            case domains.Set(inner) | domains.Bag(inner), set() | frozenset():
                return [self._declared_part(item, inner, path) for item in value]
            case domains.Set(inner) | domains.Bag(inner) | domains.List(inner) | domains.Map(
                _, inner
            ), list() | tuple():
                return [self._declared_part(item, inner, path) for item in value]
            case domains.Record() | domains.Tuple() as whole, list() | tuple():
                parts = domains.inner_domains(whole)
                if len(parts) == len(value):
                    return [self._declared_part(item, part, path) for item, part in zip(value, parts, strict=True)]
        return given


def copy_of(data: Any) -> Any:
    """Copy a message as a network would, so that its sender and its receivers share no mutable part of it."""
    try:
        return deepcopy(data)
    except TypeError as error:
        raise WrongAdapter(f"{data!r} in `sent` cannot be copied ({error}); append the serialized message") from None


@lru_cache(maxsize=8)
def _matcher(runs: SpecRuns) -> StepMatcher:
    return StepMatcher(runs.system, match_nodes(runs.system, runs.nodes))
