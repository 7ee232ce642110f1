"""Execution of bodies. A `choose` forks a path, a failed guard deletes it, and a failure ends it."""

from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, NamedTuple

from dscheck.language import syntax
from tests.support.oracles.interpreter import countdowns, network
from tests.support.oracles.interpreter.expressions import Evaluator, Local
from tests.support.oracles.interpreter.values import (
    CollidedMap,
    Entry,
    Failure,
    Message,
    ProcessId,
    Record,
    arithmetic,
    clock_key,
    distinct,
    elements,
    item,
    make_map,
    present,
    subsets,
)

FORGED = ("forged", None)
TRANSMITS = ("transmits", None)  # a `send` of a persistent message has run


class Path(NamedTuple):
    """One execution of a step, or of a prefix of it."""

    state: dict
    counted: tuple = ()  # one (counter, name) per increment
    failure: str = ""
    returned: bool = False
    choices: tuple = ()  # one (weight, value) per choice; the weight is 0 if the choice is nondeterministic
    facts: frozenset = frozenset()  # what fairness and fault status depend on; see `behaviours.py`
    result: Any = None  # what a function has returned
    jump: type | None = None  # `Break` or `Continue`, until it reaches its loop

    def noting(self, *facts):
        return self._replace(facts=self.facts.union(facts))

    def chose(self, value, weight=0):
        return self._replace(choices=(*self.choices, (weight, value)))

    def updated(self, changes):
        return self._replace(state={**self.state, **changes})


def extend(paths, operation):
    """Continue each running path with `operation`, which maps a path to a list of paths or raises `Failure`."""
    extended = []
    for path in paths:
        try:
            extended += [path] if path.failure or path.returned or path.jump else operation(path)
        except Failure as failure:
            extended.append(path._replace(failure=str(failure)))
    return extended


def assigned_variable(target):
    while not isinstance(target, syntax.Name):
        target = target.base
    return target.name


@dataclass(frozen=True)
class Executor:
    """Runs statements as one process."""

    program: Any
    pid: ProcessId | None
    names: dict = field(default_factory=dict)
    torn: bool = False  # whether each message may also fail to leave
    may_block: bool = True  # `on start` cannot wait for room in a channel
    caller: Evaluator | None = None  # in a function

    def evaluator(self, path):
        if self.caller is not None:
            return replace(self.caller, state=path.state, names=self.names)
        return Evaluator(self.program, path.state, self.pid, self.names)

    def bind(self, name, value):
        return replace(self, names={**self.names, name: value})

    def body(self, statements, path):
        """Run the body of a step or helper, which is what a `return` leaves."""
        return [result._replace(returned=False) for result in self._block(statements, path)]

    def initialise(self, variable, path):
        value = self.evaluator(path).value(variable.initial)
        options = _choices(elements(value)) if variable.several else [value]
        stores = (extend([path.chose(option)], partial(self._store, variable, option)) for option in options)
        return [result for results in stores for result in results]

    def require(self, condition, path):
        """Continue if a guard holds. If it needs new Byzantine signatures, fork for each minimal set of them."""
        evaluator = self.evaluator(path)

        def holds(forged):
            return replace(evaluator, forged=forged).holds(condition)

        if holds(frozenset()):
            return [path]
        if not path.state["byzantine"] or not self.program.reads_signatures or not holds(None):
            return []
        sufficient = filter(holds, subsets(network.forgeable(self.program, path.state)))
        minimal = (forged for forged in sufficient if not any(holds(forged - {one}) for one in forged))
        return [path.noting(FORGED).updated({"said": path.state["said"] | forged}) for forged in minimal]

    def _store(self, variable, value, path):
        return [path.updated({("var", self.pid, variable.name.name): self.program.store(value, variable.type)})]

    def _block(self, statements, path):
        paths = [path]
        for position, statement in enumerate(statements):
            if isinstance(statement, syntax.LocalVariable):
                return extend(paths, partial(self._var, statement, statements[position + 1 :]))
            if isinstance(statement, syntax.LocalValue):
                return extend(paths, partial(self._let, statement, statements[position + 1 :]))
            paths = extend(paths, partial(self._statement, statement))
        return paths

    def _let(self, node, rest, path):
        def run(value, chosen):
            return self.bind(node.name.name, value)._block(rest, chosen)

        return self._with_each_value(node.value, path, run)

    def _var(self, node, rest, path):
        def run(value, chosen):
            # Without a declared type, only an ID and the fields of a record have bounds.
            declared = node.type or (syntax.NamedType(value.process) if isinstance(value, ProcessId) else None)
            declared = node.type if node.is_plain else declared
            local = Local("local", node.span.start, node.name.name, declared)
            ends = self.bind(node.name.name, local)._block(
                rest, chosen.updated({local: self.program.store(value, declared)})
            )
            return [end._replace(state={key: held for key, held in end.state.items() if key != local}) for end in ends]

        return self._with_each_value(node.value, path, run)

    def _with_each_value(self, node, path, run):
        values = distinct(self.evaluator(path).alternatives(node))
        if len(values) == 1:
            return run(values[0], path)
        return [end for value in values for end in extend([path.chose(value)], partial(run, value))]

    def _statement(self, node, path):
        evaluator = self.evaluator(path)
        match node:
            case syntax.Assignments(items):
                return self._block(items, path)
            case syntax.ParallelAssignment(items=items):
                names = [f"value {position}" for position in range(len(items))]
                pairs = list(zip(names, items, strict=True))
                lets = [syntax.LocalValue(syntax.Identifier(name), item.value) for name, item in pairs]
                return self._block([*lets, *(replace(item, value=syntax.Name(name)) for name, item in pairs)], path)
            case syntax.Break() | syntax.Continue():
                return [path._replace(jump=type(node))]
            case syntax.Assign():
                if not isinstance(node.value, syntax.Call) or node.value.function.name not in {"min", "max"}:
                    return [self._assign(node, path)]
                chosen = replace(node, value=syntax.Name("chosen value"))
                return self._with_each_value(
                    node.value, path, lambda value, end: [self.bind("chosen value", value)._assign(chosen, end)]
                )
            case syntax.Send():
                return self._send(node, path)
            case syntax.StartTimer(timer) | syntax.StopTimer(timer) if (
                self.pid.process,
                timer.name,
            ) in self.program.timed_timers:
                return [self._set_countdown(node, path).noting(("discharges", ("timer", self.pid, timer.name)))]
            case syntax.StartTimer(timer) | syntax.StopTimer(timer):
                key = ("timer", self.pid, timer.name)
                is_start = isinstance(node, syntax.StartTimer)
                return [path.updated({key: is_start}).noting(("starts" if is_start else "discharges", key))]
            case syntax.EmitEvent(label):
                return [self._emit((label.name, self.pid), path) if self.program.compares_events else path]
            case syntax.Assert(condition):
                return [path if evaluator.holds(condition) else path._replace(failure="assertion")]
            case syntax.Require(condition):
                return self.require(condition, path)
            case syntax.Defer():
                return []
            case syntax.Pass() | syntax.InvokeOperation() | syntax.Respond():
                return [path]
            case syntax.Return(value):
                return [path._replace(returned=True, result=value and evaluator.value(value))]
            case syntax.CallHelper(name, arguments):
                helper = self.program.member(self.pid.process, syntax.Helper, name.name)
                values = evaluator.stored(arguments, helper.parameters)
                names = {parameter.name.name: value for parameter, value in zip(helper.parameters, values, strict=True)}
                return replace(self, names=names).body(helper.body, path)
            case syntax.If(branches, otherwise):
                taken = next((block for condition, block in branches if evaluator.holds(condition)), otherwise or ())
                return self._block(taken, path)
            case syntax.For(binder, body, joined):
                paths = [path]
                for element in elements(evaluator.value(binder.over)):
                    paths = extend(paths, partial(self.bind(binder.name.name, element)._block, body))
                    paths = [end._replace(jump=None) if end.jump is syntax.Continue else end for end in paths]
                if joined:
                    return paths
                completed = [end for end in paths if end.jump is None]
                left = [end._replace(jump=None) for end in paths if end.jump is not None]
                if node.otherwise is None:
                    return [end._replace(jump=None) for end in paths]
                return extend(completed, partial(self._block, node.otherwise)) + left
            case syntax.Choose(binder, body, by_chance):
                collection = evaluator.required(binder.over)
                weights = _positive_weights(collection) if by_chance else dict.fromkeys(elements(collection), 0)
                return [
                    result
                    for option in _choices(list(weights))
                    for result in self.bind(binder.name.name, option)._block(body, path.chose(option, weights[option]))
                ]
        raise AssertionError(f"the oracle cannot execute {node}")

    def _set_countdown(self, node, path):
        name = node.timer.name
        if isinstance(node, syntax.StopTimer):
            return path._replace(state=countdowns.stopped(path.state, self.pid, name))
        duration = node.duration or self.program.member(self.pid.process, syntax.Timer, name).duration
        low, high = self.evaluator(path).duration(duration)
        return path._replace(state=countdowns.started(self.program, path.state, self.pid, name, low, high))

    # --- assignment ------------------------------------------------------------------------------

    def _assign(self, node, path):
        selectors = []
        target = node.target
        while not isinstance(target, syntax.Name):
            selectors.insert(0, target)
            target = target.base
        if target.name in self.names:
            key = self.names[target.name]
            declared = key.type
        else:
            own = self.program.member(self.pid.process, syntax.Variable, target.name)
            key = ("var", self.pid if own else None, target.name)
            declared = (own or self.program.shared[target.name]).type
        return path.updated({key: self._replaced(path.state[key], declared, selectors, node, self.evaluator(path))})

    def _replaced(self, current, declared, selectors, node, evaluator):
        """Return `current` with the part that the indices and fields in `selectors` lead to assigned."""
        if not selectors:
            if node.operator == "=":
                return self.program.store(evaluator.value(node.value), declared)
            value = arithmetic(node.operator[0], present(current), evaluator.value(node.value))
            return self.program.store(value, declared)
        selector, *rest = selectors
        is_overwritten = not rest and node.operator == "="
        match declared:
            case None if not isinstance(present(current), Record):  # a local without a declared type
                of = syntax.MapType(None, None) if isinstance(current, frozenset) else syntax.ListType(None, None)
                return self._replaced(current, of, selectors, node, evaluator)
            case syntax.NamedType(name) if name in self.program.aliases:
                return self._replaced(current, self.program.aliases[name].type, selectors, node, evaluator)
            case syntax.OptionalType(inner):
                return self._replaced(present(current), inner, selectors, node, evaluator)
            case syntax.MapType(key_type, value_type):
                key = self.program.store(evaluator.value(selector.index), key_type)
                part = None if is_overwritten else item(current, key)
                return make_map([*current, (key, self._replaced(part, value_type, rest, node, evaluator))])
            case syntax.ListType(element):
                index = present(evaluator.index_into(current, selector.index))
                part = None if is_overwritten else item(current, index)
                return _with_item(current, index, self._replaced(part, element, rest, node, evaluator))
        fields = self.program.records[current.name].fields
        index = [declaration.name for declaration in fields].index(selector.name)
        part = self._replaced(current.fields[index], fields[index].type, rest, node, evaluator)
        return Record(current.name, _with_item(current.fields, index, part))

    # --- messages and events ---------------------------------------------------------------------

    def _send(self, node, path):
        evaluator = self.evaluator(path)
        kind = node.message.name
        fields = evaluator.stored(node.arguments, self.program.messages[kind].fields)
        target = evaluator.required(node.target)
        addresses = elements(target) if isinstance(target, frozenset) else [target]
        paths = [path.noting(TRANSMITS) if kind in self.program.persistent else path]
        for receiver in [self._receiver(kind, address) for address in addresses]:
            withheld = [before.chose("withheld") for before in paths if self.torn and not before.failure]
            paths = [before.chose("sent") for before in paths] if self.torn else paths
            paths = extend(paths, partial(self._transmit, Message(kind, fields), receiver)) + withheld
        return paths

    def _receiver(self, kind, address):
        """Resolve an address. A number refers to the sender's process set if that handles the message."""
        if isinstance(address, ProcessId):
            return address
        process = next(
            name
            for name in (self.pid.process, *self.program.processes)
            if any(handler.message.name == kind for handler in self.program.members(name, syntax.Handler))
        )
        return self.program.store(address, syntax.NamedType(process))

    def _transmit(self, message, receiver, path):
        program = self.program
        state = network.signed(program, path.state, self.pid, message)
        path = path._replace(state=state, counted=(*path.counted, ("sent", message.kind)))
        if network.is_unreachable(program, path.state, self.pid, receiver):
            return [path]
        if message.kind in program.persistent:
            return self._transmit_persistent(message, receiver, path)
        channel = ("channel", self.pid, receiver)
        if len(path.state[channel]) >= program.budget("capacity"):
            if program.word("capacity") == "drop":
                return [path]
            if program.word("capacity") == "block" and self.may_block:
                return []
            raise Failure("capacity")
        shared = sorted(program.kept_clocks[self.pid.process].keys() & program.kept_clocks[receiver.process].keys())
        message = message._replace(timestamps=tuple(path.state[clock_key(self.pid, name)] for name in shared))
        message = message._replace(known_events=path.state["knows", self.pid], countdown=program.delay)
        return [path.updated({channel: (*path.state[channel], message)})]

    def _transmit_persistent(self, message, receiver, path):
        """Send a persistent message, or lose it. It cannot be lost later."""
        program = self.program
        state = network.with_persistent(program, path.state, self.pid, receiver, message)
        paths = [path._replace(state=state).noting(("sends", (self.pid, receiver, message)))]
        if network.is_allowed(program, path.state, "loss"):
            paths.append(path._replace(state=network.charged(program, path.state, "loss")))
        return paths

    def _emit(self, event, path):
        """Record an event. It replaces the previous occurrence, which everybody forgets."""
        state = dict(path.state)
        for key, value in path.state.items():
            if key[0] in {"knows", "past"}:
                state[key] = value - {event}
            elif key[0] == "channel":
                state[key] = tuple(message._replace(known_events=message.known_events - {event}) for message in value)
        state["past", event] = state["knows", self.pid]
        state["knows", self.pid] |= {event}
        return path._replace(state=state)


def function_result(caller, statements):
    """Run the statements of a function, whose parameters are the names of `caller`."""
    names = {name: caller.value(syntax.Name(name)) for name in caller.names}
    [path] = Executor(caller.program, caller.pid, names, caller=caller)._block(statements, Path(caller.state))
    if path.failure:
        raise Failure(path.failure)
    return path.result


def _choices(options):
    if not options:
        raise Failure("choice")
    return distinct(options)


def _positive_weights(collection):
    """The outcomes of a probabilistic choice that have a positive weight, with that weight."""
    if isinstance(collection, CollidedMap):
        raise Failure("choice")
    weights = dict(member if isinstance(member, Entry) else (member, 1) for member in collection)
    if any(weight < 0 for weight in weights.values()):
        raise Failure("range")
    return {outcome: weight for outcome, weight in weights.items() if weight}


def _with_item(items, index, value):
    if not 0 <= index < len(items):
        raise Failure("absent")
    return (*items[:index], value, *items[index + 1 :])
