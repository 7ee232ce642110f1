"""Collects the records of pytest's `caplog`.

Its `records` are only those of the current phase. But a fixture that starts a cluster logs the first leader during
set-up, and one that checks the log afterwards runs during teardown. So the phases are joined.
"""

from itertools import chain
from logging import LogRecord
from typing import NamedTuple, Protocol, runtime_checkable

_PHASES = ("setup", "call", "teardown")


@runtime_checkable
class CapturedLog(Protocol):
    """The part of pytest's `caplog` that is always read."""

    @property
    def records(self) -> list[LogRecord]:
        """What has been logged."""


def records_by_phase(log: CapturedLog) -> dict[str, list[LogRecord]]:
    """Return the records of each phase so far, in order, from the last call of `clear` on."""
    if not hasattr(log, "get_records"):  # such as a handler of the user's
        return {"call": log.records}
    phases: dict[str, list[LogRecord]] = {}
    for phase in _PHASES:
        records = log.get_records(phase)
        if records is getattr(log, "dscheck_cleared", None):  # dscheck's pytest plugin sets it.
            phases.clear()
        phases[phase] = records
        if records is log.records:  # After a rerun of the test, the later phases still have those of the last attempt.
            break
    return phases


class FixtureRecords(NamedTuple):
    """The records of a `caplog` that has some from the set-up of its test.

    Attributes:
        all: those of all phases, in order.
        after_set_up: those of the later phases.
        unattached: those of each module, package or session fixture that returns nothing, by its name.
    """

    all: list[LogRecord]
    after_set_up: list[LogRecord]
    unattached: dict[str, set[LogRecord]]


def fixture_records(log: CapturedLog) -> FixtureRecords | None:
    """Divide the records, or return None if none is from the set-up, or the set-up is still in progress."""
    phases = records_by_phase(log)
    set_up = phases.pop("setup", None)
    if not set_up or not phases:
        return None
    later = list(chain(*phases.values()))
    marked = getattr(log, "dscheck_unattached", {})  # dscheck's pytest plugin sets it.
    unattached = {name: records for name, records in marked.items() if not records.isdisjoint(set_up)}
    return FixtureRecords([*set_up, *later], later, unattached)
