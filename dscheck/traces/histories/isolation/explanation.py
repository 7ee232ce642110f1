"""Presents an isolation anomaly as text, as data and as a diagram."""

from collections.abc import Hashable

from dscheck.results.spacetime import Arrow, Diagram, DiagramEvent
from dscheck.traces.events.history import Operation, OperationTable
from dscheck.traces.finding import TraceFinding, TraceOutcome, Witness
from dscheck.traces.histories.isolation.anomalies import (
    Anomaly,
    Cycle,
    Dependency,
    InvalidRead,
    Relation,
    common_name,
    cycle_name,
)
from dscheck.traces.histories.linearizability.formatting import describe_operation, location
from dscheck.traces.histories.models.object_type import format_value
from dscheck.traces.histories.models.transactions import micro_operations

_ASSUMED = "* No read shows the order of these writes, but every other version order has a cycle too."


def anomaly_name(anomaly: Anomaly) -> str:
    """Return a name such as `G-single (lost update)`. As in Elle, a cycle that needs real time ends in `-realtime`."""
    if isinstance(anomaly, InvalidRead):
        return anomaly.name
    if any(edge.relation is Relation.REALTIME for edge in anomaly):
        return f"{cycle_name(anomaly)}-realtime"
    common = common_name(anomaly)
    return f"{cycle_name(anomaly)} ({common})" if common else cycle_name(anomaly)


def explain(check: str, anomaly: Anomaly, table: OperationTable) -> TraceFinding:
    """Build the rejection for an anomaly."""
    if isinstance(anomaly, InvalidRead):
        return _explain_read(check, anomaly, table)
    first = min(range(len(anomaly)), key=lambda index: anomaly[index].source)
    return _explain_cycle(check, anomaly[first:] + anomaly[:first], table)


def _explain_read(check: str, read: InvalidRead, table: OperationTable) -> TraceFinding:
    core = [_witness(table[read.reader], "T1")]
    problem = read.problem
    if read.other == read.reader:
        problem = problem.replace(" T2", " T1")
    elif read.other is not None:
        core.append(_witness(table[read.other], "T2"))
    reason = f"T1 {_describe_read(table[read.reader], read.step)}, {problem}."
    return TraceFinding(check, TraceOutcome.REJECTED, reason, tuple(core), tuple(core), read.name)


def _explain_cycle(check: str, cycle: Cycle, table: OperationTable) -> TraceFinding:
    operations = [table[edge.source] for edge in cycle]
    core = tuple(_witness(operation, f"T{number}") for number, operation in enumerate(operations, 1))
    lines = ["Each transaction must precede the next, which is impossible:"]
    edges = []
    events: list[DiagramEvent] = []
    arrows = []
    for source, edge in enumerate(cycle):
        target = (source + 1) % len(cycle)
        cause, connective, effect = _describe_edge(edge, operations[source], operations[target])
        relation = edge.relation.name.lower()
        reason = f"{core[source].role} {cause}{connective} {core[target].role} {effect}"
        lines.append(f"  {core[source].role} -{relation}-> {core[target].role}: {reason}{' *' if edge.assumed else ''}")
        ends = {"from": str(core[source].place), "to": str(core[target].place)}
        edges.append({**ends, "type": relation, "reason": reason, "assumed": edge.assumed})
        arrows.append(Arrow(relation, len(events), len(events) + 1))
        events.append(DiagramEvent(cause, source, "send"))
        note = "" if target else "closes the cycle"
        events.append(DiagramEvent(effect, target, "receive", guilty=bool(note), note=note))
    if any(edge.assumed for edge in cycle):
        lines.append(_ASSUMED)
    name = anomaly_name(cycle)
    lanes = tuple(f"{witness.role} (line {witness.place.line})" for witness in core)
    diagram = Diagram(f"dependency cycle: {name}", lanes, tuple(events), tuple(arrows))
    latest_first = tuple(sorted(core, key=lambda witness: -witness.place.line))
    return TraceFinding(
        check, TraceOutcome.REJECTED, "\n".join(lines), latest_first, core, name, data={"cycle": edges}, diagram=diagram
    )


def _describe_edge(edge: Dependency, source: Operation, target: Operation) -> tuple[str, str, str]:
    """Return what the source did, a connective, and what the target did."""
    if edge.relation is Relation.WW:
        return _describe_write(source, edge.key), ", and then", _describe_write(target, edge.key)
    if edge.relation is Relation.WR:
        return _describe_write(source, edge.key), ", and", _describe_read(target, edge.step)
    if edge.relation is Relation.RW:
        return _describe_read(source, edge.step), ", and missed that", _describe_write(target, edge.key)
    return f"committed at line {location(source).line}", ", before", f"began at line {target.invoked.line}"


def _describe_read(operation: Operation, step: int) -> str:
    _, key, value = micro_operations(operation)[step]
    return f"read {_key_name(key)} = {format_value(value)}"


def _describe_write(operation: Operation, key: Hashable) -> str:
    writes = [(name, value) for name, target, value in micro_operations(operation) if name != "read" and target == key]
    function, last = writes[-1]
    if function == "write":
        return f"wrote {_key_name(key)} = {format_value(last)}"
    return f"appended {format_value(tuple(value for _, value in writes))[1:-1]} to {_key_name(key)}"


def _key_name(key: Hashable) -> str:
    return key if isinstance(key, str) and key.isidentifier() else f"key {format_value(key)}"


def _witness(operation: Operation, name: str) -> Witness:
    outcome = {"ok": "", "fail": " (aborted)", "info": " (indeterminate)"}[operation.outcome]
    return Witness(location(operation), f"{operation.process} {describe_operation(operation)}{outcome}", name)
