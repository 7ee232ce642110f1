"""Derives the precondition of a body by running it forwards, where `preconditions` would give up.

Substituting backwards copies the postcondition into every path, so a loop that feeds on its own assignments soon
exceeds any limit. Here each statement maps one *frame* to the next, as in `bodies.functions`. A frame is a tuple of the
path's status and the variables written so far:

    total = 0                frame = (running, 0)
    for entry in log:        frame = (running, frame.total + log[0])     if the log has that entry
        total += entry       frame = (running, frame.total + log[1])     …

The formula grows with the number of statements that can run, and is nested only logarithmically. After a choice, the
statements map a set of frames instead.
"""

from collections.abc import Sequence
from dataclasses import replace

from dscheck.model_checking.model.analysis.failures import FailureAnalysis
from dscheck.model_checking.model.analysis.intervals import cardinality, max_elements
from dscheck.model_checking.model.analysis.read_sets import reads_in, writes_in, written_by
from dscheck.model_checking.model.analysis.rewriting import rewritten
from dscheck.model_checking.model.analysis.traversal import children_of, effects_in, parts_of
from dscheck.model_checking.model.domains import Domain, Int, List, Map, Set, Tuple
from dscheck.model_checking.model.effects import Assert, Choose, Effect, Effects, ForEach, If, LetIn, Require, Write
from dscheck.model_checking.model.expressions import (
    Apply,
    Bound,
    Collected,
    Conditional,
    Expression,
    Failure,
    Let,
    Literal,
    Read,
    empty_collection,
    fields_of,
    tuple_of,
)
from dscheck.model_checking.model.lowering.context import (
    BOOL,
    FALSE,
    TRUE,
    Lowering,
    conjunction,
    disjunction,
    negation,
)
from dscheck.model_checking.model.lowering.formulas.failure_conditions import (
    as_list,
    compare,
    exists,
    failure_condition,
    item_at,
    length,
    never_failing,
)
from dscheck.model_checking.model.lowering.formulas.flattening import entry_at, flat_map
from dscheck.model_checking.model.lowering.formulas.preconditions import (
    MAX_GUARD_NODES,
    GuardTooLarge,
    same_entry,
    within_limit,
)
from dscheck.model_checking.model.lowering.scope import internal
from dscheck.model_checking.model.physical_time import holds_times

_RUNNING, _BLOCKED, _FAILED = range(3)
_STATUS = Int(_RUNNING, _FAILED)
_FAILURE = Failure("assertion", "the step fails")  # It is never raised.


def forward_precondition(lowering: Lowering, effects: Effects, after: Expression = TRUE) -> Expression:
    """Return the condition that some path through `effects` fails, or completes in a state that satisfies `after`.

    `after` must not fail, and then the result never does.

    Raises:
        GuardTooLarge: A loop can run too often, or the result depends on a time that the body stores.
    """
    body, domains = _relevant_part(lowering, effects, after)
    for name, domain in domains.items():
        is_timing = name in lowering.variables and lowering.variables[name].role in {"time", "reading"}
        if is_timing or holds_times(domain):  # Later passes find times by the variables that hold them.
            raise GuardTooLarge
    return never_failing(within_limit(_Frames(body, domains).some_path(after)))


def _relevant_part(lowering: Lowering, effects: Effects, after: Expression) -> tuple[Effects, dict[str, Domain]]:
    """Return the effects that decide the precondition, and the domains of the variables that they write."""
    written = {write.variable for write in writes_in(effects)}
    domains: dict[str, Domain] = {}
    while True:
        body = _sliced(lowering, effects, set(domains))
        needed = {read.variable: read.domain for read in reads_in(body, after) if read.variable in written}
        if needed.keys() <= domains.keys():
            return body, domains
        domains |= needed


def _sliced(lowering: Lowering, effects: Effects, variables: set[str]) -> Effects:
    """Keep the requirements and the writes to `variables`. Every other way to fail becomes an assertion."""
    result: list[Effect] = []
    for effect in effects:
        operands = (effect.over,) if isinstance(effect, Choose) else children_of(effect)
        failures = [failure_condition(operand, lowering.unordered) for operand in operands]
        if isinstance(effect, Choose) and FailureAnalysis(None).effects_can_fail((replace(effect, body=()),)):
            failures.append(compare("==", length(effect.over), 0))
        if (fails := disjunction(*failures)) != FALSE:
            result.append(Assert(negation(fails), _FAILURE))
        match effect:
            case Require() | Assert():
                result.append(effect)
            case Write(variable) if variable in variables:
                result.append(effect)
            case If(test, then, otherwise):
                blocks = _sliced(lowering, then, variables), _sliced(lowering, otherwise, variables)
                if any(blocks):
                    result.append(If(test, *blocks))
            case ForEach() | Choose() | LetIn():
                if body := _sliced(lowering, effect.body, variables):
                    result.append(replace(effect, body=body))
    return tuple(result)


class _Frames:
    """Translates a sliced body. Each translation reads `_frame`, and is the next frame or a set of such frames.

    A field holds the value of the one entry of a variable that the body writes. If it may write several, as a broadcast
    does, the field maps the indices that it has written to their values.
    """

    def __init__(self, body: Effects, domains: dict[str, Domain]) -> None:
        self._body = body
        self._positions = {name: position for position, name in enumerate(domains, start=1)}
        self._only_entries: dict[str, Read] = {}
        inner_names = {effect.name for effect in effects_in(body) if isinstance(effect, ForEach | Choose | LetIn)}

        def is_fixed(index: Expression) -> bool:
            return isinstance(index, Literal) or (isinstance(index, Bound) and index.name not in inner_names)

        fields: list[Expression] = [Literal(_RUNNING, _STATUS)]
        for name, domain in domains.items():
            indices, *others = (write.indices for write in writes_in(body) if write.variable == name)
            if all(map(is_fixed, indices)) and all(other == indices for other in others):
                self._only_entries[name] = Read(name, indices, domain)
                fields.append(self._only_entries[name])
            else:
                fields.append(empty_collection(Map(Tuple(tuple(index.domain for index in indices)), domain)))
        self._first = tuple_of(fields)
        self._frame = internal("frame", self._first.domain)
        self._fields = fields_of(self._frame)

    def some_path(self, after: Expression) -> Expression:
        """Return the formula that a last frame has failed, or is running and satisfies `after`."""
        frame = self._frame
        accepted = disjunction(
            self._has_status(_FAILED), conjunction(self._has_status(_RUNNING), self._in_frame(after))
        )
        last = _let(frame.name, self._first, self._block(self._body))
        return exists(frame.name, last, accepted) if _is_set(last) else _let(frame.name, last, accepted)

    def _block(self, effects: Effects) -> Expression:
        if len(effects) <= 1:
            return self._effect(effects[0]) if effects else self._frame
        half = len(effects) // 2
        return self._followed_by(self._block(effects[:half]), self._block(effects[half:]), TRUE, effects[:half])

    def _followed_by(self, first: Expression, second: Expression, condition: Expression, done: Effects) -> Expression:
        """Run `second` on the running frames of `first`, which has run `done`, if `condition` is true."""
        name = self._frame.name
        rest = _either(conjunction(condition, self._has_status(_RUNNING)), second, self._frame)
        if not _is_set(first):
            return _let(name, first, rest)
        if _is_set(rest):
            # The size of a union's formula depends on the number of its parts.
            changed = (self._fields[self._positions[variable]].domain for variable in written_by(done))
            frames = List(self._frame.domain, cardinality(Tuple((_STATUS, *changed))))
            return flat_map(name, Collected("list", name, first, None, self._frame, frames), None, rest)
        return Collected("set", name, first, None, rest, first.domain)

    def _effect(self, effect: Effect) -> Expression:
        match effect:
            case Require(test) | Assert(test):
                status = _BLOCKED if isinstance(effect, Require) else _FAILED
                return _either(self._in_frame(test), self._frame, self._with_field(0, Literal(status, _STATUS)))
            case Write():
                return self._write(effect)
            case If(test, then, otherwise):
                return _either(self._in_frame(test), self._block(then), self._block(otherwise))
            case LetIn(name, value, body):
                return _let(name, self._in_frame(value), self._block(body))
            case Choose(name, over, body):
                outcome = self._block(body)
                if _is_set(outcome):
                    return flat_map(name, self._in_frame(over), None, outcome)
                return Collected("set", name, self._in_frame(over), None, outcome, Set(outcome.domain))
            case _:
                assert isinstance(effect, ForEach)
                return self._loop(effect)

    def _loop(self, loop: ForEach) -> Expression:
        elements = as_list(self._in_frame(loop.over))
        iterations = max_elements(elements.domain)
        iteration = self._block(loop.body)
        if iterations * len(parts_of(iteration)) > MAX_GUARD_NODES:
            raise GuardTooLarge
        items = internal(f"items of {loop.name}", elements.domain)

        def running(positions: Sequence[int]) -> Expression:
            """Run these iterations, of which the first is known to exist."""
            if len(positions) == 1:
                return _let(loop.name, item_at(items, Literal(positions[0], Int(0, iterations))), iteration)
            half = len(positions) // 2
            has_more = compare(">", length(items), positions[half])
            return self._followed_by(running(positions[:half]), running(positions[half:]), has_more, loop.body)

        if not iterations:
            return self._frame
        return _let(
            items.name, elements, _either(compare(">", length(items), 0), running(range(iterations)), self._frame)
        )

    def _write(self, write: Write) -> Expression:
        position = self._positions[write.variable]
        value = self._in_frame(write.value)
        if write.variable not in self._only_entries:
            written = self._fields[position]
            value = Apply("put", (written, tuple_of(map(self._in_frame, write.indices)), value), written.domain)
        return self._with_field(position, value)

    def _in_frame(self, expression: Expression) -> Expression:
        """Make an expression read the written variables from the frame."""

        def current(part: Expression) -> Expression | None:
            if not isinstance(part, Read) or part.old or part.variable not in self._positions:
                return None
            read = replace(part, indices=tuple(map(self._in_frame, part.indices)))
            field = self._fields[self._positions[read.variable]]
            if entry := self._only_entries.get(read.variable):
                is_written = same_entry(read, entry)
                return field if is_written == TRUE else Conditional(is_written, field, read, read.domain)
            key = tuple_of(read.indices)
            return Conditional(Apply("in", (key, field), BOOL), entry_at(field, key), read, read.domain)

        return rewritten(expression, current)

    def _with_field(self, position: int, value: Expression) -> Expression:
        fields = (*self._fields[:position], value, *self._fields[position + 1 :])
        return Apply("tuple", fields, self._frame.domain)

    def _has_status(self, status: int) -> Expression:
        return compare("==", self._fields[0], status)


def _is_set(frames: Expression) -> bool:
    return isinstance(frames.domain, Set)


def _as_set(frames: Expression) -> Expression:
    return frames if _is_set(frames) else Apply("set", (frames,), Set(frames.domain))


def _either(test: Expression, then: Expression, otherwise: Expression) -> Expression:
    if _is_set(then) or _is_set(otherwise):
        then, otherwise = _as_set(then), _as_set(otherwise)
    return Conditional(test, then, otherwise, then.domain)


def _let(name: str, value: Expression, body: Expression) -> Let:
    return Let(name, value, body, body.domain)
