"""The unique-ids workload, with the rule of `jepsen.checker/unique-ids`."""

import re
from collections.abc import Hashable, Iterator, Sequence
from math import isnan
from typing import Any

from dscheck.traces.events.history import Operation
from dscheck.traces.events.recorded_values import Map, text_of
from dscheck.traces.histories.models.object_type import invalid_result
from dscheck.traces.histories.workloads.workload import Category, Observation, Severity, Workload, exact

DUPLICATED = Category("duplicated", Severity.VIOLATION, "returned more than once")
SAME_UUID = Category(
    "same UUID", Severity.UNDECIDED, "an earlier ID has another spelling of the same UUID", "Record all UUIDs alike."
)
ONLY_ID = Category("only ID", Severity.UNDECIDED, "there is nothing to compare it with", "Generate more IDs.")

_UUID = re.compile(r"(?:urn:uuid:|\{)?([0-9a-f]{8}(?:-?[0-9a-f]{4}){3}-?[0-9a-f]{12})\}?", re.IGNORECASE)


class UniqueIds(Workload):
    """A generator of IDs."""

    name = "unique-ids"
    updates = frozenset()
    queries = frozenset({"generate"})
    tested = "no ID was returned twice"
    untested = "the order of the IDs"
    categories = (DUPLICATED, SAME_UUID, ONLY_ID)
    uses_real_time = False

    def examine(self, operations: Sequence[Operation], initial: Any) -> Iterator[Observation]:
        if initial is not None:
            raise ValueError("a generator of IDs has no initial value")
        answers = self.answers(operations)
        first_uses: dict[Hashable, Operation] = {}
        first_spellings: dict[str, Operation] = {}
        for answer in answers:
            if answer.result is None:
                raise invalid_result(answer, "it must return an ID in `value`")
            first = first_uses.setdefault(answer.result, answer)
            if first is answer and not isinstance(answer.result, int | str):
                first = first_uses.setdefault(_as_written(answer.result), answer)
            if first is not answer:
                yield Observation(DUPLICATED, answer.result, (answer, first))
            elif not isinstance(answer.result, int):
                spelling, uuids = _UUID.subn(lambda uuid: uuid[1].lower().replace("-", ""), text_of(answer.result))
                if uuids and (first := first_spellings.setdefault(spelling, answer)) is not answer:
                    yield Observation(SAME_UUID, answer.result, (answer, first))
        if len(answers) == 1:
            yield Observation(ONLY_ID, answers[0].result, (answers[0],))


def _as_written(value: Hashable) -> Hashable:
    """Return a form in which 1e23 equals 10**23."""
    if isinstance(value, float):
        return value if isnan(value) else exact(value)
    if isinstance(value, tuple):
        return tuple(map(_as_written, value))
    if isinstance(value, Map):
        return Map((_as_written(key), _as_written(entry)) for key, entry in value.items())
    return frozenset(map(_as_written, value)) if isinstance(value, frozenset) else value
