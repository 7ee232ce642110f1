"""How a timer is held in a state: as a Boolean, or if it is indexed, as the set of the entries that run.

An *entry* is a tuple of expressions: the owner, followed by the index if the timer has one.
"""

from dscheck.model_checking.model.domains import Bool, Set
from dscheck.model_checking.model.effects import Effect, Write
from dscheck.model_checking.model.expressions import Apply, Bound, Expression, Literal, Read, empty_collection
from dscheck.model_checking.model.system import Rule, Variable

Entry = tuple[Expression, ...]
_BOOL = Bool()


def is_running(timer: Variable, entry: Entry) -> Expression:
    """Return the formula that an entry runs."""
    held = Read(timer.name, entry[:1], timer.domain)
    return Apply("in", (entry[1], held), _BOOL) if entry[1:] else held


def setting(timer: Variable, entry: Entry, *, running: bool) -> Write:
    """Return the effect that starts or stops an entry."""
    if not entry[1:]:
        return Write(timer.name, entry, Literal(running, _BOOL))
    operands = Read(timer.name, entry[:1], timer.domain), Apply("set", entry[1:], timer.domain)
    return Write(timer.name, entry[:1], Apply("union" if running else "difference", operands, timer.domain))


def stopping_all(timer: Variable, owner: Expression) -> Write:
    """Return the effect that stops every entry of one process."""
    stopped = empty_collection(timer.domain) if isinstance(timer.domain, Set) else Literal(False, _BOOL)
    return Write(timer.name, (owner,), stopped)


def entry_set_by(write: Write) -> Entry | None:
    """Return the entry of a write to a timer, or None if it stops all entries of an indexed one."""
    match write.value:
        case Apply(_, (_, Apply("set", (index,)))):
            return (*write.indices, index)
    return None if isinstance(write.value.domain, Set) else write.indices


def is_start(effect: Effect, timer: str) -> bool:
    """Return whether an effect starts an entry of the named timer."""
    match effect:
        case Write(variable, _, Literal(True) | Apply("union")):
            return variable == timer
    return False


def entry_of(rule: Rule) -> Entry:
    """Return the entry that a timeout or an expiry concerns."""
    return tuple(Bound(parameter.name, parameter.domain) for parameter in rule.parameters)
