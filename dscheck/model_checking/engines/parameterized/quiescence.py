"""Bounds on `silence` and `quiet`, which the abstraction of the network does not determine exactly."""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

from dscheck.language import checked, syntax
from dscheck.language.syntax.traversal import walk
from dscheck.model_checking.engines.parameterized.expressions import Environment, ExpressionTranslator
from dscheck.model_checking.engines.parameterized.logic import and_, not_, or_
from dscheck.model_checking.engines.parameterized.network import in_flight
from dscheck.model_checking.engines.parameterized.values import Value
from dscheck.model_checking.model.lowering.steps.changes import may_retransmit

Guard = Callable[[ExpressionTranslator, syntax.Action | syntax.Handler, Environment], str]


def may_be_silent(translator: ExpressionTranslator) -> str:
    """Return a consequence of `silence`: no running process certainly accepts a message that is in flight."""
    vocabulary = translator.vocabulary
    lowering = vocabulary.lowering
    settings = lowering.configuration
    has_persistent = any(map(lowering.is_persistent, lowering.checked.messages))
    if settings.cut or settings.capacity is not None or (has_persistent and settings.order == "fifo"):
        return "true"
    moving = [
        _between(translator, channel, partial(_is_moving, translator, channel)) for channel in vocabulary.channels
    ]
    return not_(or_(*moving))


def may_be_quiet(translator: ExpressionTranslator) -> str:
    """Return a consequence of `quiet`."""
    may_block = translator.vocabulary.lowering.configuration.capacity is not None
    actions = () if may_block else _fair_actions(translator, _certainly_disturbs)
    return and_(may_be_silent(translator), not_(or_(*_timers(translator), *actions)))


def must_be_quiet(translator: ExpressionTranslator) -> str:
    """Return a formula that implies `quiet`."""

    def is_sent(kind: str, channel: str, sender: Value, receiver: Value) -> str:
        return translator.some(in_flight(translator, kind, channel, sender, receiver))

    routes = translator.vocabulary.lowering.checked.senders
    channels = [(kind, "->".join(pair)) for kind, pairs in routes.items() for pair in sorted(pairs)]
    messages = [_between(translator, channel, partial(is_sent, kind, channel)) for kind, channel in channels]
    return not_(or_(*messages, *_timers(translator), *_fair_actions(translator, _possibly_enabled)))


def _between(translator: ExpressionTranslator, channel: str, test: Callable[[Value, Value], str]) -> str:
    """State that some sender and receiver of a channel satisfy the test."""
    senders, receivers = map(translator.processes, channel.split("->"))
    return translator.some(receivers, lambda receiver: translator.some(senders, lambda sender: test(sender, receiver)))


def _is_moving(translator: ExpressionTranslator, channel: str, sender: Value, receiver: Value) -> str:
    """State that a message can certainly be delivered. In a FIFO channel, any message may be the first."""
    vocabulary = translator.vocabulary
    accepted = []
    refused = []
    for kind in vocabulary.channels[channel]:
        messages = in_flight(translator, kind, channel, sender, receiver)
        accepts = partial(_accepts, translator, kind, channel, sender, receiver)
        accepted.append(translator.some(messages, accepts))
        if vocabulary.lowering.configuration.order == "fifo":
            refused.append(translator.some(messages, lambda fields, accepts=accepts: not_(accepts(fields))))  # type: ignore[misc]
    return and_(translator.is_up(channel.partition("->")[2], receiver), or_(*accepted), not_(or_(*refused)))


def _accepts(
    translator: ExpressionTranslator, kind: str, channel: str, sender: Value, receiver: Value, fields: Value
) -> str:
    spec = translator.vocabulary.lowering.checked
    role, process = channel.split("->")
    assert isinstance(fields, tuple)
    guards = []
    for handler in spec.processes[process].handlers:
        if handler.message.name == kind and spec.sender_of.get(id(handler)) in {None, role}:
            env = Environment(spec.tables, {"self": receiver}, process)
            for name, value in zip((handler.sender, *handler.parameters), (sender, *fields), strict=True):
                env = env if name is None else env.bind(name, value)
            guards.append(_certainly_enabled(translator, handler, env))
    return or_(*guards)


def _certainly_enabled(translator: ExpressionTranslator, step: syntax.Action | syntax.Handler, env: Environment) -> str:
    """State that the `when` guard and the leading `require` statements hold, and that nothing else can block."""
    guards = [step.when]
    body = list(step.body)
    while body and isinstance(first := body[0], syntax.Require):
        guards.append(first.condition)
        del body[0]
    rest = checked.walk_with_callees(tuple(body), env.tables)
    if any(isinstance(node, syntax.Require | syntax.Defer) for node, _ in rest) or _reads_clock(guards, env):
        return "false"
    holds, fails = _evaluated(translator, lambda: and_(*(translator.truth(guard, env) for guard in guards)))
    return and_(holds, not_(fails))


def _certainly_disturbs(
    translator: ExpressionTranslator, step: syntax.Action | syntax.Handler, env: Environment
) -> str:
    """State that an action is enabled and is no futile retry, as `lowering.steps.changes` defines it."""
    assert isinstance(step, syntax.Action)
    is_enabled = _certainly_enabled(translator, step, env)
    if not may_retransmit(translator.vocabulary.lowering, step):
        return is_enabled

    def some_value_changes() -> str:
        values = ((translator.value(item.target, env), translator.value(item.value, env)) for item in lasting)
        return or_(*(not_(translator.equal(before, after)) for before, after in values))

    lasting = list(_lasting_assignments(translator, step, env))
    changes, fails = _evaluated(translator, some_value_changes)
    return and_(is_enabled, changes, not_(fails))


def _lasting_assignments(
    translator: ExpressionTranslator, action: syntax.Action, env: Environment
) -> Iterator[syntax.Assign]:
    """Yield the assignments of a fixed value to a protocol variable that every path runs and none overwrites."""
    variables = translator.vocabulary.lowering.checked.processes[env.process].variables
    nodes = [node for node, _ in checked.walk_with_callees(action.body, env.tables)]
    targets = [part for node in nodes if isinstance(node, syntax.Assign) for part in walk(node.target)]
    bound = {binder.name.name for binder in action.parameters}
    for statement in action.body:
        if any(isinstance(node, syntax.Return) for node in walk(statement)):
            return
        for item in statement.items if isinstance(statement, syntax.Assignments) else ():
            match item:
                case syntax.Assign(syntax.Name(name), "=", syntax.Name() | syntax.Number() as value) if (
                    name in variables and variables[name].kind != "ghost" and targets.count(item.target) == 1
                ):
                    is_word = isinstance(env.tables.name.get(id(value)), checked.LiteralMeaning)
                    if is_word or isinstance(value, syntax.Number) or value.name in {"true", "false", *bound}:
                        yield item


def _possibly_enabled(translator: ExpressionTranslator, step: syntax.Action | syntax.Handler, env: Environment) -> str:
    if _reads_clock([step.when], env):
        return "true"
    return or_(*_evaluated(translator, lambda: translator.truth(step.when, env)))


def _reads_clock(guards: Sequence[syntax.Expression | None], env: Environment) -> bool:
    nodes = checked.walk_with_callees(tuple(guards), env.tables)
    return any(tables.name.get(id(node)) == checked.WordMeaning("now") for node, tables in nodes)


def _evaluated(translator: ExpressionTranslator, translate: Callable[[], str]) -> tuple[str, str]:
    """Return a formula and the condition under which it fails. The failure belongs to a step, so it is not recorded."""
    before = len(translator.failures)
    formula = translate()
    fails = or_(*translator.failures[before:])
    del translator.failures[before:]
    return formula, fails


def _timers(translator: ExpressionTranslator) -> Iterator[str]:
    """Yield, for each timer, the formula that it runs at a process that is up."""

    def runs(process: str, timer: str, who: Value) -> str:
        flag = translator.variable(f"{process}.{timer}", translator.scalar(who))
        return and_(translator.is_up(process, who), translator.scalar(flag).text)

    for info in translator.vocabulary.lowering.checked.processes.values():
        for timer in info.timers:
            yield translator.some(translator.processes(info.name), partial(runs, info.name, timer))


def _fair_actions(translator: ExpressionTranslator, guard: Guard) -> Iterator[str]:
    """Yield, for each fair action, the formula that `guard` holds for some running process and arguments."""
    spec = translator.vocabulary.lowering.checked

    def with_arguments(action: syntax.Action, parameters: Sequence[syntax.Binder], env: Environment) -> str:
        if not parameters:
            return guard(translator, action, env)
        over = translator.members(translator.value(parameters[0].over, env))
        return translator.some(over, lambda x: with_arguments(action, parameters[1:], env.bind(parameters[0].name, x)))

    def is_enabled(process: str, action: syntax.Action, who: Value) -> str:
        env = Environment(spec.tables, {"self": who}, process)
        holds, fails = _evaluated(translator, lambda: with_arguments(action, action.parameters, env))
        bound = or_(holds, fails) if guard is _possibly_enabled else and_(holds, not_(fails))
        return and_(translator.is_up(process, who), bound)

    for info in spec.processes.values():
        for action in info.actions.values():
            if action.fairness:
                yield translator.some(translator.processes(info.name), partial(is_enabled, info.name, action))
