"""Writes the times of a run with their units. A result holds them as exact numbers."""

import re
from collections.abc import Mapping
from dataclasses import replace

from dscheck.base.time_units import RESOLUTIONS, time_text
from dscheck.results.counterexample import Counterexample

_NUMBER = re.compile(r"-?\d+(\.\d+|/[1-9]\d*)?")
_PLACES = 3


def with_unit(text: str, unit: str) -> str:
    """Turn a time or a range such as `20..1500` into `20ms..1.5s`. Fractions are rounded."""
    if unit not in RESOLUTIONS:
        return text
    from fractions import Fraction

    def written(number: re.Match[str]) -> str:
        if "/" in number[0]:
            return "≈" + time_text(round(Fraction(number[0]), _PLACES), unit)
        return time_text(Fraction(number[0]), unit)

    return _NUMBER.sub(written, text)


def with_units(run: Counterexample) -> Counterexample:
    """Return a run for display, in which the times of the steps and timers have their units."""
    unit = run.time_unit
    if not unit:
        return run

    def expiries(times: Mapping[str, str]) -> dict[str, str]:
        return {timer: with_unit(time, unit) for timer, time in times.items()}

    steps = (replace(step, time=with_unit(step.time, unit), expiries=expiries(step.expiries)) for step in run.steps)
    return replace(
        run,
        steps=tuple(steps),
        start_time=with_unit(run.start_time, unit),
        end_time=with_unit(run.end_time, unit),
        expiries=expiries(run.expiries),
        time_unit="",
    )
