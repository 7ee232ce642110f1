"""Which messages ask for the votes of a quorum handler, and whether its process may ask for the same votes twice.

A *request* is a message whose handler sends the vote, or enables the action or timer that does. So is a message that
another process set relays as a request. Both analyses are syntactic, and no verdict depends on them.
"""

from dscheck.model.analysis.read_sets import read_by, writes_in, written_by
from dscheck.model.analysis.traversal import conjuncts, effects_in, free_names
from dscheck.model.effects import Effect, LetIn, Write
from dscheck.model.expressions import Apply, Literal, Narrow, Read
from dscheck.model.system import QuorumGuard, Rule, System


def requests_for(system: System, quorum: QuorumGuard) -> frozenset[str]:
    """Return the kinds of message that are requests for the votes of a handler."""
    sends = [(rule, _kinds_sent(rule)) for rule in system.rules if not rule.is_fault]
    declared = {variable.name for variable in system.variables if variable.role in {"variable", "timer"}}
    enabling: set[str] = set()
    for rule, kinds in sends:
        if rule.kind in {"action", "timeout"} and quorum.vote in kinds:
            conditions = (rule.guard, *(parameter.over for parameter in rule.parameters))
            enabling |= declared & read_by(system, conditions)
    handlers = [(rule, kinds) for rule, kinds in sends if rule.kind in {"arrival", "quorum"}]
    requests = {rule.about for rule, kinds in handlers if quorum.vote in kinds or enabling & written_by(rule.body)}
    relays = [(rule.about, kinds) for rule, kinds in handlers if rule.process != quorum.receiver]
    while relayed := {handled for handled, kinds in relays if kinds & requests} - requests:
        requests |= relayed
    return frozenset(requests)


def may_ask_again(system: System, quorum: QuorumGuard) -> bool:
    """Return whether some step may ask for the votes of a handler without increasing a round number."""
    if quorum.runs_once:
        return False
    requests = requests_for(system, quorum)
    guard_variables = read_by(system, quorum.when)
    rules = [rule for rule in system.rules if rule.process == quorum.receiver and not rule.is_fault]
    round_numbers = _round_numbers(system, quorum, rules)
    for rule in rules:
        if any(incremented_by(effect) in round_numbers for effect in rule.body):
            continue
        kinds = _kinds_sent(rule)
        if kinds & requests:
            return True
        may_ask = quorum.vote in kinds or (kinds and not round_numbers)
        if may_ask and guard_variables & written_by(rule.body):
            return True
    return False


def _round_numbers(system: System, quorum: QuorumGuard, rules: list[Rule]) -> frozenset[str]:
    """Return the variables that the guard equates with a field of the votes, and that no rule resets."""
    compared: set[str] = set()
    for part in conjuncts(quorum.when):
        if isinstance(part, Apply) and part.operator == "==" and free_names(part) - {"self"}:
            compared |= read_by(system, tuple(side for side in part.arguments if isinstance(side, Read)))
    reset = {write.variable for rule in rules for write in writes_in(rule.body) if _may_reset(write)}
    return frozenset(compared - reset)


def _may_reset(write: Write) -> bool:
    """Return whether a write neither increments a round number nor adopts one, as from a message."""
    return not incremented_by(write) and free_names(write.value) <= {"self"}


def incremented_by(effect: Effect) -> str | None:
    """Return `x` if the effect is `x += 1`."""
    match effect:
        case Write(written, _, Narrow(Apply("+", (Read(read), Literal(1))))) if read == written:
            return written
    return None


def _kinds_sent(rule: Rule) -> set[str]:
    kinds = set()
    for effect in effects_in(rule.body):
        match effect:
            case LetIn(_, Apply("message", (Literal(kind), *_))):
                kinds.add(kind)
    return kinds
