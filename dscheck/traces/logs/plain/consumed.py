"""Reports the fields that recognition uses up, so that no event shows them.

A record with `success=false` is dropped, and `enter` and `exit` become the times of two events.
"""

from collections.abc import Iterator

from dscheck.traces.logs.plain.recognition import Recognition
from dscheck.traces.logs.plain.topic import LEADERS, LOCKS
from dscheck.traces.statements import Use

_SOURCES = ("leader", "is_leader", "enter", "exit", "start", "end", "clock", "stamp")
# These are read although they give no rule, if every attempt succeeds or no hold is shared.
_FILTERS = {LOCKS: ("success", "mode"), LEADERS: ("success",)}


def consumed_fields(recognition: Recognition, check: str) -> Iterator[Use]:
    """Yield the uses of the recognized events of a check, beyond the fields that those events have."""
    topic = recognition.topic(check)
    if topic is None or topic.is_native:
        return
    survey = recognition.survey
    read = {column.source for columns in topic.sources.values() for column in columns}
    for field in _SOURCES:
        if any(column.source in read for column in survey.candidates(field)):
            yield Use(field)
    rows = topic.events.rows() if topic.events else []
    for field in _FILTERS.get(check, ()):
        if any(column.names_at(rows) for column in survey.candidates(field)):
            yield Use(field)
    terms = topic.sources.get("term")
    if terms and not all(any(row in column.values for column in terms) for row in topic.rows):
        yield Use("term")  # A role without a term gets the last one that its node has logged on any line.
