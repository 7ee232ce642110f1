"""Recovers the history of invocations and responses from a run of a model, and explains why it is not linearizable."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, NamedTuple

from dscheck.base.explanation_errors import explanatory
from dscheck.language.typechecking.sequential_objects import CALLER, RESULT
from dscheck.model_checking.model import domains
from dscheck.model_checking.model.analysis.rewriting import map_effects
from dscheck.model_checking.model.domains import Value
from dscheck.model_checking.model.effects import Choose, Effect, Effects, LetIn
from dscheck.model_checking.model.expressions import Failure, tuple_of
from dscheck.model_checking.model.lowering.bodies.linearizability import HISTORY_EVENT
from dscheck.model_checking.model.lowering.formulas.embedding import list_of
from dscheck.model_checking.model.system import Monitor, System
from dscheck.model_checking.model.values import show
from dscheck.model_checking.semantics.evaluate import evaluate, scope_of
from dscheck.model_checking.semantics.replay import Run
from dscheck.model_checking.semantics.step import rule_transitions
from dscheck.results.counterexample import Reason
from dscheck.results.timeline import OperationEnd, Timeline, TimelineOperation

_PROBE = "probe "


class _Event(NamedTuple):
    """An invocation or response, with the monitor's candidates just before it."""

    step: int
    client: str
    kind: str
    operation: Value
    candidates: Any


@explanatory
def explain_history(system: System, monitor: Monitor, run: Run) -> tuple[Reason, ...]:
    """List the history of a run up to the response that no linearization explains."""
    texts = _Texts(system, monitor)
    events = _history(system, monitor, run, texts)
    if not events:
        return (Reason("the sequential object has no initial state", ""),)
    lines = []
    calls: dict[str, str] = {}
    for event in events:
        if event.kind == "invoke":
            note = f"; its {calls[event.client]} stays pending" if event.client in calls else ""
            calls[event.client] = texts.call(event.operation)
            what = f"invokes {calls[event.client]}{note}"
        else:
            outcome = {"ok": "returns", "failed": "fails"}.get(event.kind) or f"returns {texts.result(event.operation)}"
            what = f"{calls.pop(event.client)} {outcome}"
        lines.append(Reason(f"{f'step {event.step}' if event.step else 'start'}: {event.client} {what}", ""))
    return Reason("history", "not linearizable", tuple(lines)), Reason(_conclusion(events[-1], texts), "")


def timeline_of(system: System, monitor: Monitor, run: Run) -> Timeline | None:
    """Return the same history for drawing, with step numbers as lines. Returns None if it has no response."""
    texts = _Texts(system, monitor)
    events = _history(system, monitor, run, texts)
    if not events or events[-1].kind == "invoke":
        return None
    operations: list[TimelineOperation] = []
    latest: dict[str, int] = {}
    for position, event in enumerate(events):
        end = OperationEnd(position, event.step)
        if event.kind == "invoke":
            latest[event.client] = len(operations)
            operations.append(TimelineOperation(event.client, texts.call(event.operation), "info", end))
            continue
        call = operations[latest[event.client]]
        text = f"{call.text} → {texts.result(event.operation)}" if event.kind == "result" else call.text
        operations[latest[event.client]] = replace(
            call, text=text, outcome="fail" if event.kind == "failed" else "ok", completion=end
        )
    last = latest[events[-1].client]
    results = _possible_results(events[-1], texts)
    return Timeline("", "", "", tuple(operations), last, None, "", impossible=last, alternatives=results)


def _history(system: System, monitor: Monitor, run: Run, texts: _Texts) -> list[_Event]:
    """Return the events up to the response that leaves no linearization."""
    return [event for event in _events(system, monitor, run, texts) if event.candidates]


def _conclusion(last: _Event, texts: _Texts) -> str:
    name = last.operation[0]
    if last.kind == "failed":
        return f"the earlier results show that this {name} did take effect"
    results = _possible_results(last, texts)
    if not results:
        return f"the sequential object does not allow this {name} in any valid order"
    return f"in every valid order, the last {name} returns {' or '.join(results)}"


def _possible_results(last: _Event, texts: _Texts) -> tuple[str, ...]:
    """Return what the last operation returns in the valid orders."""
    if last.kind != "result":
        return ()
    responses = (
        response
        for _, linearized, _ in last.candidates
        for key, response in linearized
        if texts.client(key) == last.client
    )
    return tuple(sorted(set(map(texts.result, responses))))


def _events(system: System, monitor: Monitor, run: Run, texts: _Texts) -> Iterator[_Event]:
    """Run each step again with a one-way choice before each event, so that its values appear among the bindings."""

    def probed(effect: Effect) -> Effects | None:
        if isinstance(effect, LetIn) and effect.name.startswith(HISTORY_EVENT):
            values = list_of(tuple_of((effect.value, monitor.candidates)))
            return (Choose(_PROBE + effect.name.removeprefix(HISTORY_EVENT), values, (effect,), Failure("choice", "")),)
        return None

    start = scope_of(system, run.states[0])
    for client, operation in evaluate(monitor.pending, start):
        yield _Event(0, texts.client(client), "invoke", operation, evaluate(monitor.candidates, start))
    probing = replace(system, rules=tuple(replace(rule, body=map_effects(rule.body, probed)) for rule in system.rules))
    for number, (state, step) in enumerate(zip(run.states, run.steps, strict=False), start=1):
        bindings = next(
            again.bindings
            for again in rule_transitions(probing, step.rule, state)
            if tuple(binding for binding in again.bindings if not binding.name.startswith(_PROBE)) == step.bindings
        )
        for binding in bindings:
            if binding.name.startswith(_PROBE):
                client = show(bindings[0].value, bindings[0].domain, system.singletons)
                yield _Event(number, client, binding.name.removeprefix(_PROBE).partition("_")[0], *binding.value)


class _Texts:
    """Formats the clients and operations of a monitor."""

    def __init__(self, system: System, monitor: Monitor) -> None:
        clients, operations = domains.inner_domains(monitor.pending.domain)
        assert isinstance(clients, domains.Record)
        assert isinstance(operations, domains.Record)
        self._system = system
        self._roles = list(dict(clients.fields))
        self._fields = operations.fields

    def client(self, key: Value) -> str:
        pairs = zip(self._roles, key, strict=True)
        return next(self._system.process_name(role, index) for role, index in pairs if index is not None)

    def call(self, operation: Value) -> str:
        arguments = (text for slot, text in self._slots(operation).items() if slot not in {RESULT, CALLER})
        return f"{operation[0]}({', '.join(arguments)})"

    def result(self, operation: Value) -> str:
        return self._slots(operation)[RESULT]

    def _slots(self, operation: Value) -> dict[str, str]:
        return {
            field.partition(".")[2]: show(value, domain, self._system.singletons)
            for (field, domain), value in zip(self._fields, operation, strict=True)
            if field.startswith(f"{operation[0]}.")
        }
