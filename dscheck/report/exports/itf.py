"""Export of a run in the Informal Trace Format (ITF) of Apalache and Quint, defined in Apalache's ADR-015."""

from collections import Counter
from collections.abc import Mapping
from typing import Any

from dscheck.report.diagrams.picture import Figure, figures_of
from dscheck.report.errors import NoSuchResult
from dscheck.results.verdict import Report
from dscheck.traces.events.event import EVERYWHERE, Event
from dscheck.traces.events.recorded_values import Map
from dscheck.traces.logs.readers.writers import itf
from dscheck.traces.verdict import TraceReport


def report_as_itf(report: Report | TraceReport) -> str:
    """Export the first run of a report.

    Raises:
        NoSuchResult: the report has no run with states.
    """
    runs = [picture for picture in figures_of(report) if picture.run is not None]
    if not runs:
        raise NoSuchResult(
            "ITF holds a run of states, but this report has none", "export a check that has a counterexample"
        )
    return run_as_itf(runs[0])


def run_as_itf(picture: Figure) -> str:
    """Export a figure's run, with all variables in every state."""
    assert picture.run is not None
    run = picture.run
    state = {variable: typed(run.initial_json.get(variable), text) for variable, text in run.initial.items()}
    states = [dict(state)]
    events = []
    count: Counter[str] = Counter()
    for step in run.steps:
        node = step.process or EVERYWHERE
        count[node] += 1
        state.update({change.variable: typed(change.after_json, change.after) for change in step.changes})
        states.append(dict(state))
        arguments: Mapping[str, Any] = dict(step.bindings)
        events.append(Event(node, count[node], action=step.action, arguments=arguments, variables=states[-1]))
    maps = {name for values in states for name, value in values.items() if isinstance(value, Map)}
    for values in states:  # An empty map prints like an empty set.
        values.update({name: Map() for name in maps if values.get(name) == frozenset()})
    return "".join(itf.write_run(states[0], events, run.loop_from))


def typed(value: Any, text: str) -> Any:
    """Recover a JSON array's type from its text: `{1, 2}` is a set, `{a: 1}` a map and `[1, 2]` a list."""
    if not isinstance(value, list):
        return value
    items = [_frozen(item) for item in value]
    if not text.startswith("{"):
        return list(items)
    if value and ": " in text and all(isinstance(item, tuple) and len(item) == 2 for item in items):
        return Map(items)
    return frozenset(items)


def _frozen(value: Any) -> Any:
    return tuple(_frozen(item) for item in value) if isinstance(value, list) else value
