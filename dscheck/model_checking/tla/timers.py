"""The entries of timers. A timer is a Boolean, or if it is indexed, the set of the indices that run."""

from dscheck.base.record import record
from dscheck.model_checking.tla import domains
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Variable


@record
class TimerEntry:
    """A timer of the process `self`. `index` is empty unless the timer is indexed."""

    name: str
    index: str = ""

    @property
    def key(self) -> str:
        """Its key among the countdowns of the process. TLC cannot compare keys of different types."""
        return f"{tla.string(f'{self.name} ')} \\o ToString({self.index})" if self.index else tla.string(self.name)

    def is_set(self, flags: str) -> str:
        """Return the condition that the entry is true in the value of a timer or of its epochs."""
        return tla.member(self.index, flags) if self.index else flags

    def updated(self, flags: str, *, value: bool) -> str:
        """Return that value after the entry is set."""
        if not self.index:
            return tla.TRUE if value else tla.FALSE
        return tla.infix(flags, "\\cup" if value else "\\", tla.set_of([self.index]))


def indices_of(timer: Variable) -> str:
    """Return the set of the indices of a timer, or an empty string if it has none."""
    return "" if timer.domain == domains.BOOLEAN else domains.members(domains.element_of(timer.domain))


def any_entry(context: Context, role: str, timer: str, stem: str = "entry") -> tuple[list[tuple[str, str]], TimerEntry]:
    """Return the binders that range over the entries of a timer at all processes, and the entry that they name."""
    binders = list(context.self_binders(role))
    indices = indices_of(context.timers[role, timer])
    if not indices:
        return binders, TimerEntry(timer)
    index = context.document.local(stem)
    return [*binders, (index, indices)], TimerEntry(timer, index)
