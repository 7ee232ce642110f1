"""Initial states and transitions: actions, deliveries, timeouts, hooks and faults."""

import operator
from dataclasses import replace
from functools import partial
from itertools import product
from typing import NamedTuple

from dscheck.language import syntax
from tests.support.oracles.interpreter import network, tallies
from tests.support.oracles.interpreter.statements import FORGED, Executor, Path, assigned_variable, extend
from tests.support.oracles.interpreter.values import (
    Failure,
    Message,
    Timestamp,
    Undecided,
    clock_key,
    distinct,
    elements,
    map_timestamps,
    sort_key,
    subsets,
)

_TIMERS = ("timer", "countdown")  # A timeout that waits has only a countdown, and counts as a running timer.


class Step(NamedTuple):
    """A step whose `when` is true or has failed. `start` includes the implicit effects that precede the body."""

    executor: Executor
    body: syntax.Block
    start: Path

    def run(self, *, torn=False):
        return replace(self.executor, torn=torn).body(self.body, self.start.chose(object()))


class System:
    """The transition system of a `Program`."""

    def __init__(self, program):
        self.program = program

    def canonical(self, state):
        """Return the state with bags sorted and with timestamps shifted so that the smallest is zero."""
        if self.program.initial_clocks:
            state = _shifted(state)
        if self.program.word("order") != "fifo":
            bags = {key: value for key, value in state.items() if key[0] == "channel" and len(value) > 1}
            state = {**state, **{key: tuple(sorted(bag, key=sort_key)) for key, bag in bags.items()}}
        return state

    # --- initial states --------------------------------------------------------------------------

    def initial_paths(self):
        return [path for byzantine in self._byzantine_sets() for path in self._initial_paths(byzantine)]

    def _byzantine_sets(self):
        program = self.program
        candidates = [pid for pid in program.all_ids if program.budget("byzantine", pid.process)]
        return [
            chosen
            for chosen in subsets(candidates)
            if len(chosen) <= program.budget("total")
            and all(len(chosen & set(ids)) <= program.budget("byzantine", name) for name, ids in program.ids.items())
        ]

    def _initial_paths(self, byzantine):
        program = self.program
        honest = [pid for pid in program.all_ids if pid not in byzantine]
        paths = [Path(self._blank_state(byzantine))]
        for variable in sorted(program.shared.values(), key=lambda shared: shared.kind != "one"):
            paths = extend(paths, partial(Executor(program, None).initialise, variable))
        for pid in honest:
            for variable in program.members(pid.process, syntax.Variable):
                paths = extend(paths, partial(Executor(program, pid).initialise, variable))
        for pid in honest:
            paths = extend(paths, partial(self._hook, "start", pid))
        return paths

    def _blank_state(self, byzantine):
        program = self.program
        state = {"byzantine": byzantine, "down": frozenset(), "cut": frozenset(), "said": frozenset()}
        state["used", "total", None] = len(byzantine)
        state.update({("channel", *ends): () for ends in program.channels})
        for pid in program.all_ids:
            state["knows", pid] = frozenset()
            state.update(self._stopped_timers(pid) | tallies.erased(program, pid))
            for name, clock in program.kept_clocks[pid.process].items():
                state[clock_key(pid, name)] = clock
        return state

    def _stopped_timers(self, pid):
        timers = self.program.members(pid.process, syntax.Timer)
        countdowns = {
            ("countdown", pid, name): None for owner, name in self.program.timed_timers if owner == pid.process
        }
        return {("timer", pid, timer.name.name): False for timer in timers} | countdowns

    # --- steps of a process ----------------------------------------------------------------------

    def _running(self, state):
        return [pid for pid in self.program.all_ids if pid not in state["down"] and pid not in state["byzantine"]]

    def _ticked(self, path, pid, body, received=None):
        for timestamp in received.timestamps if received else ():
            key = clock_key(pid, timestamp.process)
            path = path.updated({key: path.state[key].combine(max, timestamp)})
        clock = path.state.get(("clock", pid))
        if clock is None or not (received or self.program.ticks(pid.process, body)):
            return path
        components = list(clock.components)
        components[pid if clock.process else 0] += 1
        return path.updated({("clock", pid): Timestamp(clock.process, tuple(components))})

    def _hook(self, event, pid, path):
        body = self.program.hook(pid.process, event)
        step = Step(Executor(self.program, pid, may_block=event != "start"), body, self._ticked(path, pid, body))
        sends = any(isinstance(node, syntax.Send) for node in self.program.expansion(pid.process, body))
        return step.run() + (self._torn(step) if sends or self._writes_durable(step) else [])

    def _guarded(self, executor, member, state, start, parameters=()):
        """Yield a step for each binding of the parameters whose `when` holds in `state`."""
        evaluator = executor.evaluator(Path(state))
        try:
            if parameters:
                for value in distinct(elements(evaluator.value(parameters[0].over))):
                    bound = executor.bind(parameters[0].name.name, value)
                    yield from self._guarded(bound, member, state, start, parameters[1:])
            else:
                for passed in executor.require(member.when, Path(state)):
                    signed = start.updated({"said": start.state["said"] | passed.state["said"]}).noting(*passed.facts)
                    yield Step(executor, member.body, signed.noting(*_own_fairness(executor, member, state)))
        except Failure as failure:
            yield Step(executor, (), Path(state, failure=str(failure)))

    def _actions(self, state, pid, *, fair_only=False):
        for action in self.program.members(pid.process, syntax.Action):
            if action.fairness or not fair_only:
                counted = (("fired", action.name.name), ("fired", f"{pid.process}.{action.name.name}"))
                start = self._ticked(Path(state, counted), pid, action.body)
                yield from self._guarded(Executor(self.program, pid), action, state, start, action.parameters)

    def _deliverable(self, state, pid):
        return network.deliverable(self.program, state, pid)

    def _deliveries(self, state, pid):
        for sender, message, remainder in self._deliverable(state, pid):
            takes = ("takes", network.delivery_obligation(self.program, sender, pid, message))
            yield from self._handlers(state, pid, sender, message, remainder, takes)
        yield from self._waiting_quorums(state, pid)

    def _fault_steps(self, state, pid):
        """The handlers that run with the help of a fault: here, on a message from a Byzantine process."""
        program = self.program
        for sender, kind in product(state["byzantine"], program.messages):
            if not network.is_cut(state, sender, pid):
                for fields in network.every_payload(program, kind):
                    message = Message(kind, fields)
                    believed = network.signed(program, state, sender, message)
                    yield from self._handlers(state, pid, sender, message, believed)

    def _handlers(self, state, pid, sender, message, remainder, *facts):
        start = Path(remainder, (("delivered", message.kind),)).noting(*facts)
        start = self._ticked(start, pid, (), message)
        start = start.updated({("knows", pid): state["knows", pid] | message.known_events})
        for handler in network.handlers_for(self.program, sender, pid, message.kind, quorum=False):
            names = {name.name: value for name, value in zip(handler.parameters, message.fields, strict=True)}
            if handler.sender:
                names[handler.sender.name] = sender
            yield from self._guarded(Executor(self.program, pid, names), handler, state, start)
        counting = [one for one in tallies.handlers_of(self.program, pid) if tallies.counts(one, sender, message.kind)]
        if counting:
            yield from self._counting(tallies.with_vote(start, pid, counting, sender, message), pid, counting, message)

    def _counting(self, start, pid, handlers, vote):
        """Complete the delivery of an ordinary vote: it runs any enabled handler, or else ends."""
        steps = []
        for handler in handlers:
            has_arrived = not vote.countdown or vote.countdown.waits
            fact = "takes" if has_arrived and handler.fairness == "strong fair" else "discharges"
            steps += self._tallied(start, pid, handler, tallies.common_fields(handler, vote.fields), fact)
        yield from steps
        if not any(step.run() for step in steps):
            yield Step(Executor(self.program, pid), (), start)

    def _waiting_quorums(self, state, pid, *facts):
        for handler in tallies.handlers_of(self.program, pid):
            for owner, common in state["new fields", pid]:
                if owner == id(handler):
                    yield from self._tallied(Path(state).noting(*facts), pid, handler, common, "takes")

    def _tallied(self, start, pid, handler, common, fact):
        """The steps of a quorum handler for these common fields, which are then no longer new for it."""
        state = start.state
        start = start.updated({("new fields", pid): state["new fields", pid] - {(id(handler), common)}})
        start = start.noting((fact, (handler.fairness or "fair", pid, id(handler), common)))
        for names in tallies.quorums(self.program, state, pid, handler, common):
            yield from self._guarded(Executor(self.program, pid, names), handler, state, start)

    def _timeouts(self, state, pid):
        for timeout in self.program.members(pid.process, syntax.Timeout):
            yield from self._timeout(state, pid, timeout)

    def _timeout(self, state, pid, timeout):
        timer = ("timer", pid, timeout.timer.name)
        if state[timer] and self._is_due(state, pid, timeout.timer.name):
            start = self._ticked(Path({**state, timer: False}), pid, timeout.body)
            yield from self._guarded(Executor(self.program, pid), timeout, state, start)

    def _is_due(self, state, pid, timer):
        after = self.program.member(pid.process, syntax.Timer, timer).after
        if after is None:
            return True
        peers = self.program.ids[pid.process]
        return self.is_silent(state) and not any(
            state.get((kind, peer, after.name)) for kind, peer in product(_TIMERS, peers)
        )

    def _discards(self, state):
        return [
            Path(rest).noting(("takes", network.delivery_obligation(self.program, sender, pid, message)))
            for pid in state["down"]
            for sender, message, rest in self._deliverable(state, pid)
        ]

    # --- global predicates -----------------------------------------------------------------------

    def _any_enabled(self, steps):
        """Whether one of the steps is enabled, for `silence` and `quiet`. A step whose body fails is enabled."""
        steps = list(steps)
        if any(step.start.failure for step in steps):
            raise Undecided("it is unspecified whether a failing `when` makes `silence` or `quiet` fail")
        return any(FORGED not in path.facts for step in steps for path in step.run())

    def is_silent(self, state):
        deliveries = (step for pid in self._running(state) for step in self._deliveries(state, pid))
        return not self._any_enabled(deliveries) and not self._discards(state)

    def is_quiet(self, state):
        actions = (step for pid in self._running(state) for step in self._actions(state, pid, fair_only=True))
        return self.is_silent(state) and not _has_running_timer(state) and not self._any_enabled(actions)

    def is_enabled(self, state, pid, name, *arguments):
        """Whether a process can take an action, with these arguments if there are any."""
        action = self.program.member(pid.process, syntax.Action, name)
        start = self._ticked(Path(state), pid, action.body)
        steps = self._guarded(Executor(self.program, pid), action, state, start, action.parameters)
        matching = (step for step in steps if not arguments or tuple(step.executor.names.values()) == arguments)
        return pid in self._running(state) and self._any_enabled(matching)

    def is_finished(self, state):
        """The default `final` condition."""
        in_flight = any(state["channel", *ends] for ends in self.program.channels if ends[1] not in state["down"])
        return not in_flight and not _has_running_timer(state)

    # --- transitions -----------------------------------------------------------------------------

    def transitions(self, state):
        """Return the protocol steps and the fault steps of a state, as two lists with one path per transition."""
        protocol = self._discards(state)
        faults = [*self._message_faults(state), *self._link_faults(state)]
        for pid in self._running(state):
            steps = [*self._actions(state, pid), *self._deliveries(state, pid), *self._timeouts(state, pid)]
            helped = list(self._fault_steps(state, pid))
            paths = [path for step in steps for path in step.run()]
            protocol += [path for path in paths if FORGED not in path.facts]
            faults += [path for path in paths if FORGED in path.facts]
            faults += [path for step in helped for path in step.run()]
            faults += [path for step in steps + helped for path in self._torn(step)]
            if self._may_crash(state, pid):
                faults += self._crash(pid, Path(state).chose(("crash", pid)))
        for pid in state["down"]:
            if network.is_allowed(self.program, state, "recover", pid.process):
                faults += self._recover(state, pid)
        return protocol, faults

    def _may_crash(self, state, pid):
        down = sum(peer.process == pid.process for peer in state["down"])
        is_below_limit = down < self.program.budget("down", pid.process)
        return is_below_limit and network.is_allowed(self.program, state, "crash", pid.process)

    def _after_fault(self, state, changes, fault, process=None):
        return network.purged(self.program, network.charged(self.program, {**state, **changes}, fault, process))

    def _crash(self, pid, path):
        changes = {"down": path.state["down"] | {pid}, **self._stopped_timers(pid), **tallies.erased(self.program, pid)}
        crashed = path._replace(state=self._after_fault(path.state, changes, "crash", pid.process))
        return Executor(self.program, pid).body(self.program.hook(pid.process, "crash"), crashed)

    def _torn(self, step):
        """The variants of a step during which its process crashes."""
        program = self.program
        pid = step.executor.pid
        if not program.option("torn") or not self._may_crash(step.start.state, pid):
            return []
        paths = step.run(torn=True)
        if self._writes_durable(step):
            variables = program.members(pid.process, syntax.Variable)
            keys = [("var", pid, variable.name.name) for variable in variables if variable.kind != "ghost"]
            paths = extend(paths, lambda path: [path, path.updated({key: step.start.state[key] for key in keys})])
        return extend(paths, partial(self._crash, pid))

    def _writes_durable(self, step):
        process = step.executor.pid.process
        nodes = self.program.expansion(process, step.body)
        written = {assigned_variable(node.target) for node in nodes if isinstance(node, syntax.Assign)}
        variables = self.program.members(process, syntax.Variable)
        return any(variable.kind == "durable" and variable.name.name in written for variable in variables)

    def _recover(self, state, pid):
        paths = [Path(self._after_fault(state, {"down": state["down"] - {pid}}, "recover", pid.process))]
        paths = [path.chose(("recover", pid)) for path in paths]
        for variable in self.program.members(pid.process, syntax.Variable):
            if not variable.kind:
                paths = extend(paths, partial(Executor(self.program, pid).initialise, variable))
        return extend(paths, partial(self._hook, "recover", pid))

    def _message_faults(self, state):
        program = self.program
        for fault, copies in (("loss", 0), ("duplicate", 2)):
            for ends in program.channels if network.is_allowed(program, state, fault) else ():
                messages = state["channel", *ends]
                for index in network.distinct_positions(program, messages):
                    if messages[index].kind.removeprefix(network.VOTE) in program.persistent:
                        continue
                    changed = messages[:index] + messages[index : index + 1] * copies + messages[index + 1 :]
                    if len(changed) <= program.budget("capacity"):
                        path = Path(self._after_fault(state, {("channel", *ends): changed}, fault))
                        is_next = index == 0 or program.word("order") != "fifo"
                        obligation = network.delivery_obligation(program, *ends, messages[index])
                        yield path.noting(("discharges", obligation)) if fault == "loss" and is_next else path
                    elif program.word("capacity") is None:
                        yield Path(state, failure="capacity")

    def _link_faults(self, state):
        for link in self.program.links:
            fault = "heal" if link in state["cut"] else "cut"
            if network.is_allowed(self.program, state, fault):
                yield Path(self._after_fault(state, {"cut": state["cut"] ^ {link}}, fault))


def _own_fairness(executor, member, state):
    if isinstance(member, syntax.Action) and member.fairness:
        yield "takes", (member.fairness, executor.pid, member.name.name, tuple(executor.names.values()))
    elif isinstance(member, syntax.Timeout):
        yield "takes", ("timer", executor.pid, member.timer.name)
        if member.fairness == "strong fair":
            countdown = state.get(("countdown", executor.pid, member.timer.name))
            has_expired = not countdown or countdown.waits
            yield "takes" if has_expired else "discharges", (member.fairness, executor.pid, id(member))


def _has_running_timer(state):
    return any(is_running for key, is_running in state.items() if key[0] in _TIMERS)


def _shifted(state):
    minima = {}

    def record(timestamp):
        minima[timestamp.process] = timestamp.combine(min, minima.get(timestamp.process, timestamp))

    def shift(timestamp):
        return timestamp.combine(operator.sub, minima[timestamp.process])

    map_timestamps(tuple(state.values()), record)
    return {key: map_timestamps(value, shift) for key, value in state.items()}
