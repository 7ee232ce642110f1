"""Generation of bodies as lists of lines: first the guards, then the effects, as the language requires."""

from dataclasses import replace

from tests.support.generators.protocols.context import BOOL, INT, Definition, indented, optional, require, set_of
from tests.support.generators.protocols.expressions import Expressions


class Statements:
    """Generates statements in one scope, with at most `depth` levels of nested blocks."""

    def __init__(self, context, scope, depth=2):
        self.context = context
        self.scope = scope
        self.depth = depth
        self.expressions = Expressions(context, scope)
        self.pick = context.pick
        self.any_of = context.any_of

    def nested(self, scope=None):
        require(self.depth > 0)
        return Statements(self.context, scope or self.scope, self.depth - 1)

    def condition(self):
        return self.expressions.of(BOOL)

    # --- guards ----------------------------------------------------------------------------------

    def guarded_body(self, *, may_defer=False):
        """The body of an action, handler or timeout."""
        if not self.context.one_in(3):
            return self.effects()
        if may_defer and self.context.one_in(2):
            return [f"if {self.condition()}:", "    defer", *self.effects()]
        return self.guards_then_effects()

    def guards_then_effects(self):
        return self.any_of(
            lambda: self.guards() + self.effects(),
            lambda: self.guards() + self.effects(),
            lambda: self.choice(lambda inner: inner.guards() + inner.effects()),
            lambda: self.helper_call(lambda inner: inner.guards() + inner.effects()),
        )

    def guards(self):
        """Statements without effects that may disable the step."""
        if self.context.features.conveniences and self.depth > 0 and self.context.one_in(3):
            return self.local_value(Statements.guards)
        return self.any_of(
            *[lambda: [f"require {self.condition()}"]] * 3,
            lambda: [*self.assertion(), f"require {self.condition()}"],
            lambda: self.branch(Statements.guards),
            lambda: self.loop(self.expressions.domain(), Statements.guards),
            lambda: self.choice(Statements.guards),
            lambda: self.helper_call(Statements.guards),
        )

    def assertion(self):
        require(self.context.features.failing)
        message = self.pick(["", ', "generated"'])
        return [f"assert {self.condition()} or {self.condition()}{message}"]

    # --- effects ---------------------------------------------------------------------------------

    def effects(self):
        return [line for lines in self.context.repeat(1, self.depth + 1, self.effect) for line in lines]

    def effect(self):
        if self.context.features.conveniences and self.depth > 0 and self.context.one_in(3):
            return self.any_of(*[lambda: self.local_value(Statements.effects_then_return)] * 2, self.ghost_branch)
        return self.any_of(
            *[lambda: [", ".join(self.context.repeat(1, 2, self.assignment))]] * 6,
            *[self.send] * 5,
            *[lambda: [f"{self.pick(['start', 'start', 'stop'])} {self.pick(self.scope.process.timers)}"]] * 3,
            *[self.event] * 2,
            *[lambda: self.branch(Statements.effects_then_return)] * 2,
            lambda: self.choice(Statements.effects_then_return),
            lambda: self.helper_call(Statements.effects),
            lambda: self.any_of(self.assertion, lambda: ["pass"]),
            self.loop_with_effects,
            self.update_then_test,
            self.draw,
        )

    def effects_then_return(self):
        return self.effects() + (["return"] if self.scope.may_return and self.context.one_in(4) else [])

    def writable(self):
        return self.pick(variable for variable in self.scope.variables if variable.modifier != "one")

    def assignment(self):
        variable = self.writable()
        return self.update(variable.name, variable.type)

    def update(self, target, of_type):
        """An assignment to `target` or to a part of it."""
        values = self.expressions
        productions = [lambda: f"{target} = {values.storable(of_type)}"]
        sign = self.pick("+-")
        may_fail = self.context.risks_failure()
        match of_type.kind, of_type.parts:
            case ("int", ()) | ("optional", [("int", _, _)]) if may_fail:
                productions.append(lambda: f"{target} {sign}= {values.of(INT)}")
            case "int", ():
                productions.append(lambda: f"{target} = ({target} + 1) % 3")
            case "bool", ():
                productions.append(lambda: f"{target} = not {target}")
            case "set", _:
                productions += [lambda: f"{target} {sign}= {values.storable(of_type)}"] * 2
            case "record", _:
                productions.append(lambda: self.update(f"{target}.num", INT))
                productions.append(lambda: self.update(f"{target}.flag", BOOL))
            case "list", [element] if may_fail:
                productions.append(lambda: f"{target} += [{values.storable(element)}]")
                productions.append(lambda: self.update(f"{target}[{values.leaves.of(INT)}]", element))
            case "list", [element]:
                productions.append(lambda: f"{target} = tail({values.storable(of_type)})")
                productions.append(lambda: f"{target} = tail({target}) + [{values.storable(element)}]")
            case "map", [key, value] if may_fail:
                productions = [lambda: self.update(f"{target}[{values.leaves.storable(key)}]", value)]
            case "map", [key, value]:
                productions += [lambda: f"{target}[{values.storable(key)}] = {values.storable(value)}"] * 2
                productions.append(lambda: f"{target} -= {values.of(set_of(key))}")
        return self.any_of(*productions)

    def update_then_test(self):
        """A send that depends on a value written just before. With blocking channels, so does the derived guard."""
        lists = [variable for variable in self.scope.variables if variable.type.kind == "list"]
        name, of_type, _ = self.pick([self.writable(), *lists])  # the lowering represents channels as lists too
        if of_type.kind in {"set", "list", "map"}:
            test = self.expressions.comparison(f"len({name})", self.expressions.literal(INT))
        else:
            test = f"{name} == {self.expressions.leaves.storable(of_type)}"
        return [self.update(name, of_type), f"if {test}:", *indented(self.send())]

    def send(self):
        message = self.pick(self.scope.sendable)
        receiver = message.receiver.id
        targets = [lambda: self.expressions.of(receiver), lambda: self.expressions.of(set_of(receiver))]
        if self.context.risks_failure():
            targets.append(lambda: self.expressions.variable(optional(receiver)))
        return self.send_to(message, self.any_of(*targets))

    def send_to(self, message, target):
        return [f"send {message.name}{self.expressions.arguments(message.fields)} to {target}"]

    def event(self):
        require(self.scope.may_tick)
        return [f"event {self.pick(self.scope.process.events)}"]

    # --- compound statements; `block` generates the nested lines ---------------------------------

    def branch(self, block):
        heads = [f"if {self.condition()}:"]
        if self.context.one_in(4):
            heads.append(f"elif {self.condition()}:")
        if self.context.one_in(2):
            heads.append("else:")
        return [line for head in heads for line in (head, *indented(block(self.nested())))]

    def local_value(self, block):
        """A `let` in a block of its own, so that later statements may reuse its name."""
        values = self.expressions
        value, of_type = self.any_of(
            lambda: (values.of(wanted := values.value_type()), wanted), lambda: (values.of(INT), INT)
        )
        name, scope = self.scope.bind(of_type)
        lines = [f"let {name} = {value}", *block(self.nested(scope))]
        return [f"if {self.any_of(lambda: 'true', self.condition)}:", *indented(lines)]

    def ghost_branch(self):
        test = self.expressions.comparison("history", self.expressions.of(INT))
        return [f"if {test}:", f"    history = {self.expressions.storable(INT)}"]

    def choice(self, block):
        collection, element = self.expressions.domain()
        name, scope = self.scope.bind(element)
        lines = [f"choose {name} in {collection}:", *indented(block(self.nested(scope)))]
        return lines if self.context.risks_failure() else [f"if len({collection}) > 0:", *indented(lines)]

    def draw(self):
        require(self.scope.may_draw)
        name, scope = self.scope.bind(INT)
        outcomes = self.any_of(lambda: "0..1", self._weights)
        return [f"choose {name} in {outcomes} by chance:", *indented(self.nested(scope).effects())]

    def _weights(self):
        """A literal, or a comprehension whose keys may be equal if failures are allowed."""
        number = self.expressions.storable(INT)
        if len(number) % 3:
            return f"{{0: {number}, 1: 2}}"
        key = f"min(side, {number})" if self.context.features.failing else "side"
        return f"{{{key}: 1 + side * ({number}) for side in 0..1}}"

    def loop(self, domain, block):
        collection, element = domain
        name, scope = replace(self.scope, may_return=False).bind(element)
        if self.context.features.conveniences and element == INT and self.context.one_in(3):
            further, scope = scope.bind(INT)
            collection += f", {further} in {name}..1"
        return [f"for {name} in {collection}:", *indented(block(self.nested(scope)))]

    def loop_with_effects(self):
        process = self.context.any_process()
        element = self.pick([INT, process.id])
        collection = self.expressions.leaves.of(self.expressions.collection_type(element))
        has_order = element == INT or process.ordered
        return self.loop((collection, element), Statements.effects if has_order else Statements.commuting_effect)

    def commuting_effect(self):
        """The body of a loop over unordered process IDs. It touches only what belongs to the current ID."""
        name, id_type, _ = self.scope.locals[-1]
        messages = [message for message in self.scope.sendable if message.receiver.id == id_type]
        sets = [variable.name for variable in self.scope.variables if variable.type == set_of(id_type)]
        return self.any_of(
            lambda: self.send_to(self.pick(messages), name),
            lambda: [f"{self.pick(sets)} {self.pick('+-')}= {{{name}}}"],
        )

    def helper_call(self, block):
        signature = (block, replace(self.scope, locals=()))
        helper = self.any_of(
            lambda: self.pick(known for known in self.context.definitions if known.signature == signature),
            lambda: self.define_helper(block, signature),
        )
        return [f"{helper.name}({', '.join(map(self.expressions.of, helper.parameters))})"]

    def define_helper(self, block, signature):
        types, declaration, scope = self.expressions.parameters(replace(self.scope, may_return=True))
        body = block(self.nested(scope))
        name = f"h{len(self.context.definitions)}"
        lines = [f"def {name}({declaration}):", *indented(body)]
        helper = Definition(name, self.scope.process.name, signature, types, lines)
        self.context.definitions.append(helper)
        return helper
