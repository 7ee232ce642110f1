"""Evaluates a shipped rule file on a generated log by nested loops, about a hundred times faster than `dscheck verify`.

dscheck's evaluator pays for arrays and explanations that a log of thirty totally ordered lines does not need. Here
each lowered rule becomes a Python expression, so that `exists a in asks: a.node == 1` is
`any(e0.get('node') == 1 for e0 in events['asks'])`. It omits the built-in checks, and never gives an unknown result.
"""

from collections import defaultdict
from functools import cache
from pathlib import Path
from types import CodeType

from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.language.rules.terms import FALSE, TRUE, Adjacent, Field, Operation, Quantified, Term, Value, Variable
from tests.support.fixtures.manual import ROOT
from tests.support.generators.damaged_logs import Log

OPERATORS = {
    "not": "(not {})",
    "==": "({} == {})",
    "<": "({} < {})",
    "+": "({} + {})",
    "-": "({} - {})",
    "*": "({} * {})",
    "since": "({} - {})",
    "signed": "({} if {} > 0 else None)",
    "->": "({}['line'] < {}['line'])",
    "||": "False",
    "finished": "is_finished",
    "cut_short": "(not is_finished and end - {}['ts'] < {})",
}
AGGREGATES = {
    "exists": "any({condition} {loop})",
    "count": "sum({condition} {loop})",
    "sum": "sum({element} {loop} if {condition})",
    "distinct": "len({{{element} {loop} if {condition}}})",
    "max": "max(({element} {loop} if {condition}), default={default})",
    "min": "min(({element} {loop} if {condition}), default={default})",
}
LOCK_FIELDS = {"enters": {"lock": "L"}}


def rules_of(protocol: str) -> Path:
    return ROOT / "specs" / "rules" / f"{protocol}_rules.dsc"


def _python(term: Term | None) -> str:
    match term:
        case None:
            return "None"
        case Value() if term in (TRUE, FALSE):
            return str(term == TRUE)
        case Value(text, is_number):
            return text if is_number else repr(text)
        case Variable(number=number):
            return f"e{number}"
        case Field(variable, name):
            return f"{_python(variable)}.get({name!r})"
        case Adjacent(between=between):
            return f"(not {_python(between)})"
        case Operation("and", operands):
            return f"({' and '.join(map(_python, operands))})"
        case Operation(operator, operands):
            return OPERATORS[operator].format(*map(_python, operands))
    loop = f"for {_python(term.variable)} in events[{term.variable.over!r}]"
    parts = {name: _python(getattr(term, name)) for name in ("condition", "element", "default")}
    return AGGREGATES[term.kind].format(loop=loop, **parts)


@cache
def violations_of(protocol: str, **settings) -> dict[str, CodeType]:
    """Return an expression for each rule, which is true if the rule is violated."""
    order = settings.pop("delivery", None)
    settings |= {"DELIVERY_FIFO": order is not None, "DELIVERY_CAUSAL": order == "causal"}
    overrides = {name: str(value).lower() for name, value in settings.items()}
    violations = {}
    for name, claims in read_rules(SourceFile.read(rules_of(protocol)), overrides).rules.items():
        terms = [Quantified("exists", one.variable, one.violation) if one.variable else one.violation for one in claims]
        violations[name] = compile(" or ".join(map(_python, terms)), name, "eval")
    return violations


def rejecting_rules(log: Log) -> set[str]:
    events = defaultdict(list)
    for line in log.lines:
        fields = {**line.values, "node": line.node, "line": line.number, "ts": line.seconds * 1e9}
        fields |= LOCK_FIELDS.get(line.kind, {})
        if line.kind == "down":  # Only `lock_rules` declares that the victim is the node of the line.
            fields |= {"victim": line.node, "node": line.node if log.protocol == "lock" else None}
        elif line.kind in ("paused", "resumed"):
            fields |= {"victim": line.node, "node": None}
        for action in ("wins", "view") if line.kind == "wins" else (line.kind,):
            event = fields | {"action": action}
            events[action].append(event)
            events["events"].append(event)
    names = {"events": events, "is_finished": log.is_finished, "end": log.lines[-1].seconds * 1e9}
    return {name for name, code in violations_of(log.protocol, **log.settings).items() if eval(code, names)}
