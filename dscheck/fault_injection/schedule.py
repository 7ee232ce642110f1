"""Draws the faults of a run from its seed.

Everything is drawn in advance, so a choice that depends on the program, such as who prints a trigger, does not shift
the later ones.
"""

from random import Random

from dscheck.base.record import record
from dscheck.fault_injection.config import KILL, RESTART, FaultSettings

_TRIGGERED_SHARE = 0.75
_IMMEDIATE_RESTART_SHARE = 0.5


@record
class PlannedFault:
    """A fault before its victim is known.

    Attributes:
        delay: the seconds to wait once another node may go down.
        trigger: from 0 to below 1, it selects the line to await after that; None to await none.
        seconds: how long it lasts; None if it is permanent.
        victims: in order of preference, unless the trigger selects one.
    """

    kind: str
    delay: float
    trigger: float | None
    seconds: float | None
    victims: tuple[str, ...]


def plan_faults(settings: FaultSettings, seed: int) -> list[PlannedFault]:
    """Return the faults of a run. A permanent one comes last, unless there is no other kind."""
    random = Random(seed)  # noqa: S311 - it must be repeatable
    temporary_kinds = tuple(kind for kind in settings.kinds if kind != KILL) or settings.kinds
    plan = []
    for number in range(1, settings.count + 1):
        kind = random.choice(settings.kinds if number == settings.count else temporary_kinds)
        delay = random.uniform(0, settings.gap)
        trigger = None
        if settings.after and random.random() < _TRIGGERED_SHARE:
            trigger = random.random()
            # A third of these do not wait, so that they can hit the recovery from the previous fault.
            delay = max(0, random.uniform(-settings.gap / 2, settings.gap))
        victims = tuple(random.sample(settings.victims, len(settings.victims)))
        plan.append(PlannedFault(kind, delay, trigger, _duration(kind, settings.length, random), victims))
    return plan


def _duration(kind: str, length: float, random: Random) -> float | None:
    if kind == KILL:
        return None
    if kind == RESTART and random.random() < _IMMEDIATE_RESTART_SHARE:
        return 0
    return random.uniform(length / 2, length)
