"""The modules that extend an export for the cross-check.

TLC stops at the first violated invariant, and starting it costs more than most searches. The safety harness therefore
evaluates all safety properties in one breadth-first search, and prints the depth at which each is first violated.
"""

import re
from collections.abc import Collection, Sequence
from pathlib import Path

from dscheck.base.record import record
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.export import Export, section
from dscheck.model_checking.tla.tlc import Output

_LEVEL = 'TLCGet("level")'  # 1 while TLC expands an initial state


@record
class Findings:
    """What the safety harness reported.

    Attributes:
        depths: the length of the shortest counterexample, by operator name or by `failure_key`.
        messages: all messages that occurred, as TLA+ values, if fairness ranges over messages.
    """

    depths: dict[str, int]
    messages: tuple[str, ...]


def failure_key(kind: str) -> str:
    """Return the key under which a kind of run-time failure is reported."""
    return f"failure {kind}"


def findings_in(output: Output) -> Findings:
    """Parse the lines that the safety harness printed."""
    depths: dict[str, int] = {}
    for name, depth in re.findall(r'^"violated (.+) at (\d+)"$', output.text, re.MULTILINE):
        depths[name] = min(int(depth), depths.get(name, int(depth)))
    messages = re.findall(r'^"message (.+)"$', output.text, re.MULTILINE)
    return Findings(depths, tuple(sorted(message.replace('\\"', '"') for message in messages)))


def _write(directory: Path, name: str, export: Export, definitions: Sequence[str], configuration: str) -> Path:
    path = directory / f"{name}.tla"
    paragraphs = [f"---- MODULE {name} ----\nEXTENDS {export.name}", *definitions, "====\n"]
    path.write_text("\n\n".join(paragraphs), encoding="ascii")
    path.with_suffix(".cfg").write_text(export.constants + configuration, encoding="ascii")
    return path


def _definition(head: str, conjuncts: Sequence[str]) -> str:
    return f"{head} ==\n{tla.indented(tla.bullets(tla.AND, conjuncts))}"


def write_safety(directory: Path, export: Export, max_depth: int | None, awaited: Collection[str] | None) -> Path:
    """Write the harness for all safety properties.

    Args:
        directory: contains the exported module.
        export: the module to extend.
        max_depth: explore only behaviours of at most this many steps.
        awaited: stop expanding states once all these have been reported; None for a complete search.
    """

    def violations(kinds: tuple[str, ...], failures: str, depth: str) -> list[str]:
        operators = [exported.operator for exported in export.properties if exported.kind in kinds]
        reports = [rf'{operator} \/ MCReport("{operator}", {depth})' for operator in operators]
        if failures in export.defined:
            reports.append(rf'\A finding \in {failures} : MCReport("failure " \o finding, {depth})')
        return reports

    def unless_failed(failure: str, depth: str) -> list[str]:
        report = rf'IF {failure} = None THEN TRUE ELSE ~MCReport("failure " \o {failure}, {depth})'
        return [report] if "failure" in export.defined else []

    in_state = violations(("invariant", "reachable"), "PropertyFailures", f"{_LEVEL} - 1")
    for goal in export.properties:
        if goal.failures:  # dscheck stops evaluating a goal once it has been reached
            reached = rf'"{goal.operator}" \in DOMAIN TLCGet(1) /\ TLCGet(1)["{goal.operator}"] < {_LEVEL} - 1'
            fails = rf'\A finding \in {goal.failures} : MCReport("failure " \o finding, {_LEVEL} - 1)'
            in_state.append(tla.disjunction(reached, fails))
    if "Present" in export.defined:
        announce = r'PrintT("message " \o ToString(msg)) /\ TLCSet(2, TLCGet(2) \cup {msg})'
        in_state.append(rf"\A msg \in Present \ TLCGet(2) : {announce}")
    limits = [] if max_depth is None else [f"{_LEVEL} <= {max_depth}"]
    if "StateConstraint" in export.defined:
        limits.append("StateConstraint = TRUE")
    if awaited is not None:
        names = tla.set_of(f'"{name}"' for name in sorted(awaited))
        limits.append(rf"~({names} \subseteq DOMAIN TLCGet(1))")
    has_repeats = "repeats" in export.defined
    step = [
        *limits,
        "Step",
        *["UNCHANGED repeats"] * has_repeats,
        *unless_failed("failure'", _LEVEL),
        "MCObserveStep = TRUE",
    ]
    stutter = ["MCObserve = TRUE", "UNCHANGED vars", *["UNCHANGED repeats"] * has_repeats]
    report = [
        r"finding \in DOMAIN TLCGet(1) /\ TLCGet(1)[finding] <= idx",
        r'PrintT("violated " \o finding \o " at " \o ToString(idx)) /\ TLCSet(1, (finding :> idx) @@ TLCGet(1))',
    ]
    initial = [
        rf'({exported.initially} \/ MCReport("{exported.operator}", 0)) = TRUE'
        for exported in export.properties
        if exported.initially
    ]
    definitions = [
        r"ASSUME TLCSet(1, <<>>) /\ TLCSet(2, {})",
        _definition("MCReport(finding, idx)", [tla.bullets(tla.OR, report)]),
        _definition("MCObserve", ["vars = vars", *in_state]),
        _definition("MCObserveStep", ["vars' = vars'", *violations(("step",), "StepPropertyFailures", _LEVEL)]),
        _definition("MCInit", ["Init", *["repeats = None"] * has_repeats, *unless_failed("failure", "0"), *initial]),
        _definition("MCNext", [tla.bullets(tla.OR, [tla.bullets(tla.AND, stutter), tla.bullets(tla.AND, step)])]),
    ]
    configuration = "INIT MCInit\nNEXT MCNext\nINVARIANT TypeOK\n" + "VIEW View\n" * ("View" in export.defined)
    return _write(directory, "Safety", export, definitions, configuration)


def write_liveness(
    directory: Path, name: str, export: Export, operators: Sequence[str], messages: Sequence[str], max_depth: int | None
) -> Path:
    """Write the harness `name` for some liveness properties.

    Fairness ranges only over the `messages` that occur within `max_depth`. It holds trivially for all others.
    """
    definitions = []
    configuration = ""
    if "Messages" in export.defined:
        definitions.append(tla.hanging("MCMessages == {", ",\n".join(messages)) + "}")
        configuration += "    Messages <- MCMessages\n"
    configuration += "SPECIFICATION Spec\n" + section("PROPERTIES", operators)
    configuration += "CONSTRAINT Running\n" * ("Running" in export.defined)
    configuration += "CONSTRAINT StateConstraint\n" * ("StateConstraint" in export.defined)
    configuration += "VIEW LivenessView\n" * ("LivenessView" in export.defined)
    if max_depth is not None:
        definitions.append(rf"MCBound == vars' = vars \/ {_LEVEL} <= {max_depth}")
        configuration += "ACTION_CONSTRAINT MCBound\n"
    return _write(directory, name, export, definitions, configuration)
