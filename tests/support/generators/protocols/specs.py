"""Generation of whole specs: processes, messages, the fault model and properties."""

from dataclasses import replace
from functools import partial

from tests.support.generators.protocols.context import (
    BOOL,
    COLOUR,
    CONVENIENCE_PREAMBLE,
    EVERYTHING,
    INT,
    MODE,
    PAIR,
    PREAMBLE,
    STAMP,
    Context,
    Features,
    Message,
    NotApplicable,
    Process,
    Scope,
    Type,
    Variable,
    indented,
    list_of,
    map_of,
    optional,
    set_of,
)
from tests.support.generators.protocols.expressions import Expressions
from tests.support.generators.protocols.statements import Statements


def random_spec(seed, features=EVERYTHING):
    """Return the text of a spec with one check and with invariants, `step`, `reachable` and `bound` properties."""
    builder = SpecBuilder(seed, features)
    return builder.text(builder.system() + builder.safety_properties())


def random_constrained_spec(seed, features):
    """Return a `random_spec` in which the formula of one invariant has become the constraint of the check."""
    lines = random_spec(seed, features).splitlines()
    invariant = next(line for line in lines if line.startswith("invariant i1: "))
    lines.remove(invariant)
    return "\n".join([*lines[:-1], f"check generated: constraint {invariant.partition(': ')[2]} expect holds", ""])


def random_liveness_spec(seed, features=EVERYTHING):
    """Return the text of a spec with one check and with liveness properties only."""
    builder = SpecBuilder(seed, features)
    return builder.text(builder.system() + builder.liveness_properties())


def random_markov_spec(seed, features=EVERYTHING):
    """Return the text of a spec with `chance c`, `mean m` and `eventually e`, which have the same goal."""
    builder = SpecBuilder(seed, features)
    return builder.text(builder.system() + builder.markov_properties())


def random_formulas(seed, count=20, *, failing=True):
    """Return the text of a tiny system with `count` deeply nested invariants and step properties."""
    builder = SpecBuilder(seed, Features(messages=False, failing=False, depth=1))
    builder.initial_choice_odds = 1  # so that processes differ from the first state on
    first = builder.processes["A"]
    first.variables.append(Variable("peer", first.id))  # for reads through a process ID, such as `p.peer.av0`
    lines = builder.system()
    builder.features = Features(failing=failing, depth=3)
    for number in range(count):
        keyword, position = ("invariant", "property") if number % 4 else ("step", "step")
        lines.append(f"{keyword} p{number}: {builder.formula(position)}")
    return builder.text(lines)


def random_guards(seed, count=12):
    """Return the text of a spec with `count` actions whose parameters, guards and blocking sends often fail."""
    builder = GuardSpecBuilder(seed, count)
    return builder.text(builder.system())


class SpecBuilder(Context):
    """Generates one spec. The constructor decides the declarations, and the methods return lines of text."""

    def __init__(self, seed, features):
        super().__init__(seed, features)
        self.actions = []
        self.initial_choice_odds = 8
        self.persistent = features.quorums and not self.one_in(4)
        self._declare_processes()
        # Byzantine processes and persistent messages exclude clocks and events.
        tracks_time = features.stamps or features.events
        if features.byzantine and (not tracks_time or self.one_in(4)):
            self.byzantine = self.any_process()
        elif not self.persistent:
            self._declare_clocks_and_events()
        self.crashing = self.any_process() if features.faults and not self.one_in(3) else None
        self.recoveries = self.pick([0, 1, 1, 2, None])  # None: unlimited
        self.capacity = None
        if features.messages and not self.persistent and self.one_in(2):
            policy = self.pick([" drop", " block", " block", "" if features.failing else " drop"])
            self.capacity = f"capacity {self.pick([1, 1, 2])}{policy}"
            self.blocking = policy == " block"
        self._declare_variables()
        if features.messages:
            self.repeat(1, 2, self._declare_message)

    def text(self, lines):
        lines = CONVENIENCE_PREAMBLE + lines if self.features.conveniences else lines
        functions = self.definitions_of("")
        return "\n".join(["protocol Generated", *PREAMBLE, *functions, *lines, "check generated: expect holds", ""])

    # --- declarations ----------------------------------------------------------------------------

    def _declare_processes(self):
        sizes = self.pick([[None], [1], [2], [2], [2], [3], [None, None], [None, 2], [2, None], [2, 1]])
        for name, size in zip("AB", sizes, strict=False):
            modifiers = self.pick(["", "", "", " ordered", " ring", " ordered ring"]) if size else ""
            process = self.processes[name] = Process(name, size, modifiers)
            if self.features.timers:
                process.timers = [f"{name.lower()}t{number}" for number in range(self.pick([0, 1, 1, 2]))]

    def _declare_clocks_and_events(self):
        has_clocks = self.features.stamps and not self.one_in(3)
        has_events = self.features.events and self.one_in(3)
        for process in self.processes.values():
            if has_clocks:
                is_vector = process.size and self.one_in(4)
                process.clock = Type("clock", f"vector[{process.name}]") if is_vector else STAMP
            if has_events:
                process.events = [f"{process.name.lower()}e{number}" for number in range(2)]

    def _variable_type(self):
        if not self.features.collections or self.one_in(4):
            return self.pick([INT, BOOL, BOOL, COLOUR, MODE])
        process = self.any_process().id
        common = [set_of(INT), set_of(process), list_of(INT), optional(INT), optional(process), process]
        rare = [
            PAIR,
            map_of(INT, INT),
            map_of(process, INT),
            map_of(INT, list_of(INT)),
            list_of(PAIR),
            list_of(process),
        ]
        return self.pick(common * 2 + rare)

    def _declare_variables(self):
        if not self.byzantine and self.one_in(5):
            self.shared.append(Variable("common", INT, "shared"))
        if (process := self.any_process()).size and self.one_in(6):
            self.shared.append(Variable("chosen", process.id, "one"))
        for process in self.processes.values():
            types = [INT, *self.repeat(1, 2, self._variable_type)]
            if process.clock:
                types.append(optional(process.clock))
            for number, of_type in enumerate(types):
                modifier = "durable" if process is self.crashing and self.one_in(3) else ""
                process.variables.append(Variable(f"{process.name.lower()}v{number}", of_type, modifier))
            if process is self.crashing and self.one_in(3):
                process.variables.append(Variable("at_crash", INT, "ghost"))

    def _declare_message(self):
        sender = self.any_process() if self.messages else self.processes["A"]
        fields = self.repeat(0, 1, lambda: self.pick([INT, INT, BOOL, sender.id, set_of(sender.id), optional(INT)]))
        if sender.clock == STAMP and self.one_in(2):
            fields.append(STAMP)
        is_kept = self.persistent and not self.one_in(4)
        self.messages.append(Message(f"M{len(self.messages)}", tuple(fields), sender, self.any_process(), is_kept))

    # --- the system ------------------------------------------------------------------------------

    def system(self):
        lines = []
        for message in self.messages:
            fields = ", ".join(f"field{number}: {field.text}" for number, field in enumerate(message.fields))
            lines.append(f"message {message.name}{f'({fields})' if fields else ''}{' kept' if message.kept else ''}")
        for name, of_type, modifier in self.shared:
            lines.append(f"one {name} in {of_type.text}" if modifier == "one" else f"shared var {name}: 0..2 = 0")
        for process in self.processes.values():
            size = "" if process.size is None else f"[{process.size}]"
            members = self._members(process)
            lines += [f"process {process.name}{size}{process.modifiers}:", *indented(members)]
            # Properties may only mention the labels that some body emits.
            process.events = [label for label in process.events if any(f"event {label}" in line for line in members)]
        return lines + self._fault_model() + self._assumptions()

    def _members(self, process):
        lines = [f"clock {'lamport' if process.clock == STAMP else 'vector'}"] if process.clock else []
        for name, of_type, modifier in process.variables:
            lines.append(f"{modifier} var {name}: {of_type.text} {self._initial_value(process, of_type)}".lstrip())
        # Steps that can send or tick consume fuel, which keeps most state spaces finite.
        lines.append(f"durable var fuel: 0..2 = {2 if (process.size or 1) == 1 else 1}")
        for _ in range(self.random.randint(process.name == "A", 2)):
            lines += self._action(process)
        for message in self.messages:
            if message.receiver is process:
                lines += self._handler(message) + (self._handler(message) if self.one_in(4) else [])
        for number, timer in enumerate(process.timers):
            after = self.pick(["", " after silence", *(f" after {earlier}" for earlier in process.timers[:number])])
            lines.append(f"timer {timer}{after}")
            lines += self._step(f"on timeout {timer}", self._body_scope(process))
        return lines + self._hooks(process) + self.definitions_of(process.name)

    def _initial_value(self, process, of_type):
        if of_type.kind == "id" and self.processes[of_type.text].size and of_type != process.id:
            return f"in {of_type.text}"
        if of_type in (INT, optional(INT)) and self.one_in(self.initial_choice_odds if of_type == INT else 2):
            return "in {1, 2}"
        constants = tuple(variable for variable in self.shared if variable.modifier == "one")
        values = Expressions(self, Scope("initial", process, constants), depth=0)
        empty = {"set": ["{}"], "map": ["{}"], "list": ["[]"]}.get(of_type.kind, [])
        return f"= {self.any_of(lambda: values.storable(of_type), lambda: self.pick(empty))}"

    def _body_scope(self, process):
        variables = [variable for variable in process.variables if variable.modifier != "ghost"]
        return Scope(
            "body",
            process,
            (*variables, *self.shared),
            sendable=tuple(message for message in self.messages if message.sender is process),
            may_tick=True,
            may_draw=self.features.chance and not self.blocking,
        )

    def _conditions(self, scope):
        return [Expressions(self, scope).of(BOOL)] if self.one_in(3) else []

    def _step(self, head, scope):
        """An action or timeout. One that neither sends nor ticks may repeat forever."""
        if self.one_in(4):
            scope = replace(scope, sendable=(), may_tick=False)
            return _member(head, self._conditions(scope), Statements(self, scope).guarded_body())
        if self.one_in(2):
            events = [f"event {self.pick(scope.process.events)}"] if scope.process.events else []
            body = ["fuel -= 1", *events, *self._send_if_possible(scope), *Statements(self, scope).effects()]
        else:
            body = [*Statements(self, replace(scope, may_return=False)).guarded_body(), "fuel -= 1"]
        return _member(head, ["fuel > 0", *self._conditions(scope)], body)

    def _send_if_possible(self, scope):
        try:
            return self.any_of(Statements(self, scope).send)
        except NotApplicable:
            return []

    def _action(self, process):
        name = f"act{len(self.actions)}"
        self.actions.append(name)
        head = f"{self.pick(['', '', 'fair ', 'fair ', 'strong fair '])}action {name}"
        scope = self._body_scope(process)
        if self.one_in(2):
            binder, inner = Expressions(self, scope, min(1, self.features.depth)).binder()
            return self._step(f"{head}({binder})", inner.scope)
        return self._step(head, scope)

    def _handler(self, message):
        scope = self._body_scope(message.receiver)
        # A handler sends only later kinds, so chains of messages end. A message that can be repeated starts no chain.
        repeats = message.kept or (self.byzantine and not self.capacity)
        later = [other for other in scope.sendable if other.name > message.name and (other.kept or not repeats)]
        scope = replace(scope, sendable=tuple(later))
        is_quorum = message.kept and self.one_in(2)
        fields = []
        for field in message.fields:
            varies = is_quorum and self.one_in(3)
            name, scope = scope.bind(map_of(message.sender.id, field) if varies else field)
            fields.append(f"each {name}" if varies else name)
        head = self.pick(["on ", "on ", "on ", "fair on ", "strong fair on "])
        if is_quorum:
            head += self.pick(["1 ", "K ", "K - 1 "])
        head += f"{message.name}({', '.join(fields)})" if fields else message.name
        if is_quorum or self.one_in(2):
            name, scope = scope.bind(set_of(message.sender.id) if is_quorum else message.sender.id)
            head += f" from {name}" if len(self.processes) == 1 else f" from {name} in {message.sender.name}"
        if self.one_in(6):  # a candidate for dead-message elimination
            return _member(head, [], ["pass"])
        return _member(head, self._conditions(scope), Statements(self, scope).guarded_body(may_defer=True))

    def _hooks(self, process):
        scope = replace(self._body_scope(process), may_draw=False)
        lines = []
        if self.one_in(3):
            own = replace(scope, variables=tuple(item for item in scope.variables if item.modifier != "shared"))
            assignment = self.any_of(*[Statements(self, own).assignment] * 3, lambda: "pass")
            lines += _member("on start", [], [*self._send_if_possible(own), assignment])
        if process is self.crashing and self.recoveries != 0 and self.one_in(2):
            if self.recoveries is None:
                scope = replace(scope, sendable=(), may_tick=False)
            lines += _member("on recover", [], self._send_if_possible(scope) + Statements(self, scope, 1).effects())
        if process.variables[-1].modifier == "ghost":
            value = Expressions(self, replace(scope, may_tick=False)).storable(INT)
            lines += _member("on crash", [], [f"at_crash = {value}"])
        return lines

    def _fault_model(self):
        network = [self.pick(["order fifo", "order unordered"])]
        if self.capacity:
            network.append(self.capacity)
        if self.features.faults:
            network += [f"{fault} up to 1" for fault in ("loss", "duplicate") if self.one_in(5)]
        if self.features.links and self.one_in(3):
            network += [f"cut up to {self.pick([1, 2])}", *self.pick([[], ["heal"], ["heal up to 1"]])]
        faults = self._crash_options() if self.crashing else []
        if self.features.conveniences and "torn" not in faults and not self.persistent and self.one_in(2):
            network.append("reset")
        if self.byzantine:
            faults.append(f"byzantine up to 1 of {self.byzantine.name}")
        if self.features.faults and self.one_in(5):
            faults.append(f"total up to {self.pick([1, 2])}")
        return ["network:", *indented(network), *(["faults:", *indented(faults)] if faults else [])]

    def _crash_options(self):
        name = self.crashing.name
        options = ["torn"] if self.features.torn and not self.one_in(3) else []
        if self.recoveries is None:
            return [f"down up to 1 of {name}", *options]
        return [f"crash up to {self.pick([1, 2])} of {name}", f"recover up to {self.recoveries} of {name}", *options]

    def _assumptions(self):
        process = self.any_process()
        if not self.features.assumptions or not process.timers:
            return []
        scope = replace(self._body_scope(process), may_tick=False)
        return [f"assume {process.timers[0]} waits until {Expressions(self, scope).of(BOOL)}"]

    # --- properties ------------------------------------------------------------------------------

    def _property_scope(self, position):
        """A binder over a random process set, and its scope. The binder is empty for an honest singleton."""
        scope = Scope(position, variables=tuple(self.shared))
        process = self.any_process()
        if process is self.byzantine:
            members = process.name if process.size else f"{{{process.name}}}"
            return f"p in honest({members})", replace(scope, locals=(Variable("p", process.id, "honest"),))
        if process.size is None:
            return "", scope
        return f"p in {process.name}", replace(scope, locals=(Variable("p", process.id),))

    def formula(self, position="property"):
        """A closed Boolean formula over the state, or over a step."""
        binder, scope = self._property_scope(position)
        expressions = Expressions(self, scope)
        body = expressions.change() if position == "step" and self.one_in(2) else expressions.of(BOOL)
        return f"({self.pick(['forall', 'exists'])} {binder}: {body})" if binder else body

    def safety_properties(self):
        antecedent = self.any_of(lambda: "quiet", lambda: "silence", self.formula, self.formula)
        lines = [
            f"invariant i0: {self.formula()}",
            f"invariant i1: {antecedent} implies {self.formula()}",
            f"step s0: {self.formula('step')}",
            f"reachable r0: {self.formula()}",
        ]
        lines += self._predicate_invariant("i2", Expressions.event_order)
        lines += self._predicate_invariant("i3", Expressions.system_predicate)
        if self.features.conveniences:
            lines.append("invariant i4: history < 2")
        if self.one_in(2):
            lines.append(f"bound b0: {self._bound()}")
            lines += ["tight b0"] if self.one_in(3) else []
        if self.features.chance and self.one_in(4):
            goal = self.formula()
            lines += [f"chance c0: {goal}", f"mean m0: {self._cost()} until {goal}"]
        if self.one_in(3):
            lines.append(f"final: {self.formula()}")
        return lines

    def _predicate_invariant(self, name, production):
        """An invariant over two processes for a predicate that is rarely applicable in a random formula."""
        scope = Scope("property")
        quantifiers = ""
        for process in (self.any_process(), self.any_process()):
            if process.size:
                variable, scope = scope.bind(process.id)
                quantifiers += f"{self.pick(['forall', 'exists'])} {variable} in {process.name}: "
        try:
            predicate = self.any_of(*[partial(production, Expressions(self, scope, depth=0))] * 4)
        except NotApplicable:
            return []
        return [f"invariant {name}: {quantifiers}not {predicate}"]

    def _cost(self):
        counters = [f"fired({action})" for action in self.actions]
        return " + ".join(counters + [f"2 * sent({message.name})" for message in self.messages])

    def _bound(self):
        counters = [f"fired({action})" for action in self.actions]
        counters += [f"sent({message.name})" for message in self.messages] * 2
        counters += [f"delivered({message.name})" for message in self.messages if not message.kept]
        total = self.pick(counters)
        if self.one_in(2):
            total += f" {self.pick(['+', '-', '+ 2 *'])} {self.pick(counters)}"
        condition = f"{self.formula()} implies " if self.one_in(3) else ""
        return f"{condition}{total} {self.pick(['<=', '<=', '>='])} {self.random.randint(0, 3)}"

    def markov_properties(self):
        goal = self.formula()
        return [f"chance c: {goal}", f"mean m: {self._cost()} until {goal}", f"eventually e: {goal}", "final: true"]

    def liveness_properties(self):
        lines = [f"progress p0: {self.formula() if self.one_in(2) else 'true'} ~> {self.formula()}"]
        binder, scope = self._property_scope("property")
        if binder and not self.byzantine:
            instance = Expressions(self, scope)
            lines.append(f"progress p1 for {binder}: {instance.of(BOOL)} ~> {instance.of(BOOL)}")
        else:
            lines.append(f"progress p1: {self.formula()} ~> {self.formula()}")
        form = self.pick(["eventually", "always eventually", "eventually always"])
        return [*lines, f"{form} e: {self.formula()}", "final: true"]


class GuardSpecBuilder(SpecBuilder):
    """Concentrates on whether a step is enabled, disabled or failing. A full channel blocks from the start."""

    def __init__(self, seed, count):
        super().__init__(seed, Features(byzantine=seed % 2 == 0, depth=1))
        self.count = count
        self.failure_odds = 2
        self.blocking = True
        self.capacity = "capacity 1 block"
        self.crashing = self.processes["A"]
        self.recoveries = 0
        self.messages = [Message("M0", (), self.crashing, self.crashing)]

    def _declare_processes(self):
        self.processes["A"] = Process("A")

    def _declare_variables(self):
        types = [INT, optional(INT), list_of(INT), self._variable_type()]
        self.processes["A"].variables = [Variable(f"av{number}", of_type) for number, of_type in enumerate(types)]

    def _members(self, process):
        lines = [f"var {name}: {kind.text} {self._initial_value(process, kind)}" for name, kind, _ in process.variables]
        lines += [
            f"durable var turn: 0..{self.count} in 1..{self.count}",
            "on start: send M0 to self",
            "on M0: drained = true",
            "var drained: bool = false",
        ]
        for number in range(1, self.count + 1):
            head = f"action act{number}"
            scope = replace(self._body_scope(process), may_return=False)
            if number == 1:  # a failing parameter fails in every turn, so more of them would mask other failures
                values = Expressions(self, scope)
                ends = [values.optional_integer, values.division, partial(values.list_item, INT)]
                binder, inner = values.binder((f"0..({self.any_of(*ends)} % 2)", INT))
                head += f"({binder})"
                scope = inner.scope
            statements = Statements(self, scope, depth=1)
            body = self.any_of(
                statements.guards_then_effects,
                statements.update_then_test,
                partial(statements.helper_call, Statements.guards),
            )
            # Each action has initial states of its own, so no other action can mask its outcome.
            lines += _member(head, [f"turn == {number}"], [*body, "turn = 0"])
        return lines + self.definitions_of(process.name)


def _member(head, conditions, body):
    guard = f" when {' and '.join(conditions)}" if conditions else ""
    return [f"{head}{guard}:", *indented(body)]
