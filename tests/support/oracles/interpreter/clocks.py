"""Brute force for the protocols of `generators/protocols/clocks.py` on a grid of time, without code from dscheck.

Times are whole ticks relative to the present, and every possible reading of a clock is tried. Each run on the grid is
a run in dense time. The converse needs a grid that is fine enough.

A monotonic clock counts half ticks, and its times are relative to what it shows. If it drifts, it advances by one, two
or three of them in each tick.
"""

import operator
from itertools import compress, product

_COMPARE = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "==": operator.eq,
    "!=": operator.ne,
}
WAITS = "waits"  # In place of the age of a message or of a timer whose time has come.


class TooLarge(Exception):
    pass


def reached_goals(protocol, grid, max_states):
    """Return the numbers of the goals that some run with `grid` ticks per unit reaches.

    The result also has "bad_step" and "deadlock" if a run violates the step property or `final`.
    """
    return GridSearch(protocol, grid).goals(max_states)


class GridSearch:
    """A state is a dict. Per process p it has:

    ("x", p)        the variable, and ("x", p, key) for an entry of the collection
    ("read", p)     the latest reading, unless the offset already keeps the clock from going back to it
    ("timer", p)    ("for", age, low, high), ("until", time) or (WAITS,)
    ("down", p), ("paused", p) with the age of the pause, and ("to", p, sender) with pairs of a time and an age
    """

    def __init__(self, protocol, grid):
        self.protocol, self.grid = protocol, grid
        self.processes = [(name, at) for name, role in protocol.roles.items() for at in range(role.size)]
        self.offsets = {p: protocol.roles[p[0]].offset * grid for p in self.processes}
        self.channels = [("to", p, q) for p in self.processes for q in self.processes if p[0] != q[0]]
        self.delay = protocol.delay and self.ticks(protocol.delay)

        self.unit = 2 * grid if protocol.is_monotonic else grid  # on a clock
        rates = [(1, 2, 3) if protocol.roles[p[0]].drifts else (self.unit // grid,) for p in self.processes]
        self.advances = [dict(zip(self.processes, one, strict=True)) for one in product(*rates)]
        self.violated = set()

    def ticks(self, bounds):
        return bounds[0] * self.grid, bounds[1] * self.grid

    def initial_states(self):
        first = {"fuel": self.protocol.fuel, **self.protocol.faults}
        first |= {("x", p): 0 for p in self.processes if self.protocol.roles[p[0]].starts_at_zero}
        victim = self.protocol.roles[self.protocol.victim]
        if first.get("recover") and victim.starts_at_zero and not victim.is_durable:
            first["x", "start"] = 0
        stack = [first]
        for p in self.processes:
            stack = [after for state in stack for after in self.handle(state, p, "start")]
        return stack

    def goals(self, max_states):
        stack = self.initial_states()
        for state in stack:
            state.pop("reader", None)
            self.check_end(state, self.processes)
        wanted = bool(self.protocol.bad_step) + bool(self.protocol.bad_end)
        seen, missing = {frozenset(state.items()) for state in stack}, dict(enumerate(self.protocol.goals))
        while stack and (missing or len(self.violated) < wanted):
            state = stack.pop()
            missing = {number: goal for number, goal in missing.items() if not self.can_observe(state, *goal)}
            for after in self.successors(state):
                if (key := frozenset(after.items())) not in seen:
                    seen.add(key)
                    stack.append(after)
            if len(seen) > max_states:
                raise TooLarge
        return set(range(len(self.protocol.goals))) - set(missing) | self.violated

    def check_step(self, before, after):
        names = {"x": after.get(("x", ("A", 0))), "old": before.get(("x", ("A", 0)))}
        if self.protocol.bad_step and self.test(self.protocol.bad_step, names):
            self.violated.add("bad_step")

    def check_end(self, state, readers):
        """Look for a deadlock on entering a state. The step has fixed the readings of the `readers`."""
        if not self.protocol.bad_end or not state["fuel"]:
            return
        if any(key[0] in {"timer", "paused"} or (key[0] == "to" and link_of(key) not in state) for key in state):
            return
        _, condition = self.protocol.bad_end
        for readings in product(*(self.readings(state, p)[: 1 if p in readers else None] for p in self.processes)):
            clocks = dict(zip(self.processes, readings, strict=True))
            names = {("now", *p): clocks[p] for p in clocks} | {("x", *p): state.get(("x", p)) for p in clocks}
            is_invalid = not condition or self.test(condition, names)
            if is_invalid and not any(self.is_ever_enabled(state, *clock) for clock in clocks.items()):
                self.violated.add("deadlock")

    def is_ever_enabled(self, state, p, now):
        guard = self.protocol.roles[p[0]].guard
        later = ({"now": reading, "x": state.get(("x", p))} for reading in range(now, 12 * self.unit))
        return ("down", p) not in state and any(self.test(guard, names) for names in later)

    def readings(self, state, p):
        offset, timer = self.offsets[p], state.get(("timer", p), ("",))
        return range(state.get(("read", p), -offset), min(offset, timer[1] if timer[0] == "until" else offset) + 1)

    def can_observe(self, state, marks, condition):
        if not all(("mark", one) in state for one in marks):
            return False
        bases = [base for base, _ in condition[1:]] if condition else []
        options = (self.readings(state, b[1:]) if b[0] == "now" else [state.get(("x", b[1:]))] for b in bases)
        return not condition or any(
            self.test(condition, dict(zip(bases, one, strict=True))) for one in product(*options)
        )

    def value(self, time, names):
        return None if names[time[0]] is None else names[time[0]] + time[1] * self.unit

    def test(self, condition, names):
        left, right = (self.value(time, names) for time in condition[1:])
        return left is not None and right is not None and _COMPARE[condition[0]](left, right)

    def handle(self, state, p, event, ts=None, readings=None):
        role = self.protocol.roles[p[0]]
        for now in readings or self.readings(state, p):
            after = {**state, ("read", p): now, "reader": p}
            names = {"now": now, "ts": ts, "x": state.get(("x", p)), "sent": []}
            if event != "action" or not role.guard or self.test(role.guard, names):
                self.run(role.bodies[event], after, p, names)
                _tidy(after, ("read", p), now > -self.offsets[p])
                yield self.sending(after, names["sent"])
                if self.protocol.is_torn and p[0] == self.protocol.victim and state["crash"]:
                    yield from self.torn(state, after, p, names["sent"])

    def sending(self, state, sent):
        after = dict(state)
        for channel, time in sent:
            if ("down", channel[1]) not in state or state["recover"]:
                self.put(after, channel, (*after.get(channel, ()), (time, 0)))
        return after

    def torn(self, before, after, p, sent):
        """Crash after any subset of the sends, with or without the durable writes."""
        outcomes = [after]
        if self.protocol.roles[p[0]].is_durable:
            earlier = {key: before[key] for key in _variables(p) if key in before}
            outcomes.append(_without(after, *_variables(p)) | earlier)
        for outcome, chosen in product(outcomes, product((False, True), repeat=len(sent))):
            yield self.crashed(self.sending(outcome, compress(sent, chosen)), p)

    def crashed(self, state, p):
        undeliverable = [channel for channel in self.channels if channel[1] == p and not state["recover"]]
        return _without({**state, "crash": 0, ("down", p): True}, ("timer", p), ("paused", p), *undeliverable)

    def store(self, state, p, key, time):
        if self.protocol.collection == "list":
            key = int(("x", p, 0) in state)
            if ("x", p, 1) in state:
                state["x", p, 0] = state["x", p, 1]
        state["x", p, key] = time

    def run(self, statements, state, p, names):
        for kind, *operands in statements:
            names["x"] = state.get(("x", p))
            value = self.value(operands[0], names) if kind in {"set", "raise", "send", "until", "pass", "wait"} else 0
            if value is None or (kind in {"send", "until", "start"} and not state["fuel"]):
                continue
            state["fuel"] -= kind in {"send", "until", "start"}
            match kind:
                case "if":
                    self.run(operands[1 if self.test(operands[0], names) else 2], state, p, names)
                case "set" | "raise":
                    state["x", p] = value if kind == "set" or names["x"] is None else max(value, names["x"])
                case "send" | "pass":
                    names["sent"] += [(channel, value) for channel in self.channels if channel[2] == p]
                case "put":
                    self.store(state, p, operands[1], self.value(operands[0], names))
                    entries = [state[key] for key in _variables(p)[1:] if key in state]
                    names.update(min=min(entries), max=max(entries))
                case "until" | "wait":
                    state["timer", p] = ("until", value) if value > names["now"] else ("for", 0, 0, self.unit)
                case "start" | "again":
                    state["timer", p] = ("for", 0, *(bound * self.unit for bound in self.protocol.roles[p[0]].duration))
                case "unmark":
                    state.pop(("mark", operands[0]), None)
                case "mark":
                    state["mark", operands[0]] = True
                case _:
                    state.pop(("x" if kind == "clear" else "timer", p), None)

    def put(self, state, channel, messages):
        if state.get("drop") and link_of(channel) in state:
            return state
        state[channel] = tuple(messages if self.protocol.is_fifo else sorted(messages, key=str))
        return _tidy(state, channel, messages)

    def successors(self, state):
        for advance in self.advances:
            yield from self.tick(state, advance)
        for after in self.steps(state):
            self.check_step(state, after)
            self.check_end(after, [after.pop("reader", None)])
            yield after

    def steps(self, state):
        for p in self.processes:
            yield from self.of_process(state, p)
        for channel in self.channels:
            yield from self.of_channel(state, channel)

    def of_process(self, state, p):
        is_victim = p[0] == self.protocol.victim
        if is_victim and state.get("back"):
            yield _without({**state, "back": 0}, ("read", p))
        if ("down", p) in state:
            if state["recover"]:
                after = _without({**state, "recover": 0}, ("down", p))
                if not self.protocol.roles[p[0]].is_durable:
                    after = _without(after, *_variables(p))
                    after["x", p] = state.get(("x", "start"))
                yield _tidy(after, ("x", p), after.get(("x", p)) is not None)
            return
        is_paused = ("paused", p) in state
        if is_victim and state.get("crash"):
            yield self.crashed(state, p)
        if is_victim and state.get("pause"):
            yield {**state, "pause": 0, ("paused", p): 0}
        if is_paused and state["paused", p] >= self.ticks(self.protocol.pause)[0]:
            yield _without(state, ("paused", p))
        if not is_paused and state["fuel"]:
            yield from self.handle(state, p, "action")
        readings = []
        match state.get(("timer", p)):
            case ("for", age, low, _) if age >= low:
                readings = self.readings(state, p)
            case ("until", time) if time in self.readings(state, p):
                readings = [time]
            case ("waits",) if not is_paused:
                readings = self.readings(state, p)
        if readings and is_paused:
            yield _tidy(
                {**state, ("timer", p): (WAITS,), ("read", p): readings[0]}, ("read", p), readings[0] > -self.offsets[p]
            )
        elif readings:
            yield from self.handle(_without(state, ("timer", p)), p, "timeout", readings=readings)

    def of_channel(self, state, channel):
        _, p, sender = channel
        link, messages = link_of(channel), state.get(channel, ())
        if state.get("cut"):
            after = {**state, "cut": 0, link: True}
            yield _without(after, channel, ("to", sender, p)) if state.get("drop") else after
        if link in state and state["heal"]:
            after = _without({**state, "heal": 0}, link)
            for direction in (channel, ("to", sender, p)):
                self.put(after, direction, [(ts, 0) for ts, _ in state.get(direction, ())])
            yield after
        for at, (ts, age) in enumerate(messages):
            before, behind = messages[:at], messages[at + 1 :]
            if state.get("loss"):
                yield self.put({**state, "loss": 0}, channel, (*before, *behind))
            if state.get("duplicate"):
                yield self.put({**state, "duplicate": 0}, channel, (*before, (ts, age), (ts, age), *behind))
            if link in state or (self.delay and age != WAITS and age < self.delay[0]):
                continue
            ahead = before if self.protocol.is_fifo else ()
            if ("paused", p) in state:
                if self.delay and all(other == WAITS for _, other in ahead):
                    yield self.put(dict(state), channel, (*before, (ts, WAITS), *behind))
            elif not ahead:
                after = self.put(dict(state), channel, (*before, *behind))
                yield from [after] if ("down", p) in state else self.handle(after, p, "message", ts)

    def tick(self, state, advance):
        of_messages = advance[self.processes[0]]
        after = {}
        for key, value in state.items():
            match key, value:
                case ("x", p, *_), _:
                    after[key] = value - advance.get(p, 1)
                case ("read", p), _:
                    after |= {key: value - 1} if value - 1 > -self.offsets[p] else {}
                case ("paused", _), _:
                    if value == self.ticks(self.protocol.pause)[1]:
                        return
                    after[key] = value + 1
                case ("timer", p), ("for", age, low, high):
                    if age + advance[p] > high:
                        return
                    after[key] = "for", age + advance[p], low, high
                case ("timer", p), ("until", time):
                    if time - advance[p] < -self.offsets[p]:
                        return
                    after[key] = "until", time - advance[p]
                case ("timer", p), _ if ("paused", p) not in state:
                    return
                case ("to", p, _), _:
                    moves = self.delay and link_of(key) not in state
                    blocking = {self.delay[1], *([] if ("paused", p) in state else [WAITS])} if moves else ()
                    if any(age in blocking for _, age in value):
                        return
                    after[key] = tuple(
                        (ts - of_messages, age + 1 if moves and age != WAITS else age) for ts, age in value
                    )
                case _:
                    after[key] = value
        yield self.with_short_gaps(after)

    def with_short_gaps(self, state):
        """Shorten the gaps between past times that are longer than any condition can measure."""
        times = {value for key, value in state.items() if key[0] == "x"}
        times |= {ts for channel in self.channels for ts, _ in state.get(channel, ())}
        longest = (self.protocol.greatest + self.protocol.fuel + 1) * self.unit + 1
        last = -max(self.offsets.values())
        moved = {last: last}
        for time in sorted((time for time in times if time < last), reverse=True):
            moved[time], last = moved[last] - min(last - time, longest), time
        for key, value in list(state.items()):
            if key[0] == "x":
                state[key] = moved.get(value, value)
            elif key[0] == "to":
                self.put(state, key, [(moved.get(ts, ts), age) for ts, age in value])
        return state


def _variables(p):
    return ("x", p), ("x", p, 0), ("x", p, 1)


def link_of(channel):
    return "link", *sorted(channel[1:])


def _without(state, *keys):
    return {key: value for key, value in state.items() if key not in keys}


def _tidy(state, key, is_needed):
    if not is_needed:
        state.pop(key, None)
    return state
