"""Applies an `EventPlan` to the lines of a shape: says which bytes they must share, and cuts out the other values.

A word that was cut out, as from `lock=orders`, is pinned unless it is only stored as a name, or not read at all.
"""

from typing import Any

from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Event
from dscheck.traces.events.packed_events import CodedColumn
from dscheck.traces.events.tagged_values import may_have_tags
from dscheck.traces.logs.meaning.detection.log_fields import Entry
from dscheck.traces.logs.meaning.entry_parts import corrected_times
from dscheck.traces.logs.meaning.mapping.field_mapping import FieldMapping
from dscheck.traces.logs.meaning.shape_plans import FIELD, RECORD, ShapePlan
from dscheck.traces.logs.meaning.slot_trials import SLOT, position_of
from dscheck.traces.logs.readers.mapped.event_plans import FIELDS_OF_GROUPS, EventPlan, Transfer, event_plan
from dscheck.traces.logs.readers.mapped.plain_names import are_plain, has_keyword
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, FILE, TEXT, TIME, LogRecord
from dscheck.traces.logs.syntax.shapes import Shape

_FIELDS_OF_NAMES = frozenset({"lock", "msg", "peer", "op", "key", *FIELDS_OF_GROUPS})
_DECIDING_KEYS = ("format", "observes")  # Their values say whether a record is a header, or an event.


class ShapeCopies:
    """The plan for the copies of one line.

    Args:
        line: a shape with only that line.

    Attributes:
        container: the container of that line, or an empty string.
        pinned: the offsets in a line at which a copy must equal the example.
        pinned_slots: likewise, the positions of some names that were cut out.
    """

    def __init__(
        self, plan: EventPlan, of_shape: ShapePlan, line: Shape, logged: LogRecord, mapping: FieldMapping
    ) -> None:
        self.plan = plan
        self.container = logged.get(CONTAINER, "")
        self.has_role = "role" in plan.native
        self.pinned = sorted({column for key in plan.pinned for column in of_shape.columns_of(_part(of_shape, key))})
        names = _keys_of_names(of_shape, logged, plan.transfers, mapping) - plan.pinned
        free = _free_slots(of_shape, logged, names, plan.pinned)
        self.pinned_slots = [position_of(slot) for slot in SLOT.findall(line.masked) if slot not in free]
        self._of_shape = of_shape
        self._with_names = [key for key in logged if key != TEXT and of_shape.slots_of(_part(of_shape, key))]
        self._parts = {key: _part(of_shape, key) for key in (*plan.transferred, *self._with_names)}

    def copies(self, shape: Shape) -> tuple[Shape, dict[str, CodedColumn]] | None:
        """Return the lines of a shape whose names are plain, with their attributes; None if one of them is invalid."""
        logged = {key: _logged_values(self._of_shape, key, part, shape) for key, part in self._parts.items()}
        is_plain = np.ones(len(shape.indices), bool)
        for key in self._with_names:
            is_plain &= are_plain(logged[key])
        if not is_plain.all():
            return self.copies(shape.only(is_plain)) if is_plain.any() else None
        attributes = self.plan.attributes({key: CodedColumn.of(logged[key]) for key in self.plan.transferred})
        return None if attributes is None else (shape, attributes)


def shape_copies(
    of_shape: ShapePlan, line: Shape, entry: Entry, event: Event, mapping: FieldMapping, node_key: str
) -> ShapeCopies | None:
    """Return the plan for the lines like that of an event, or None if each needs the general reader."""
    logged = entry.logged
    assert isinstance(logged, LogRecord)  # as is every record of a service log
    varying = _varying_keys(of_shape, line, logged)
    needs_decoding = may_have_tags(of_shape.entry.text) or "{'" in of_shape.entry.text
    plan = None if varying is None or needs_decoding else event_plan(entry, event, mapping, node_key, varying)
    return None if plan is None else ShapeCopies(plan, of_shape, line, logged, mapping)


def _keys_of_names(plan: ShapePlan, logged: LogRecord, transfers: list[Transfer], mapping: FieldMapping) -> set[str]:
    """Return the keys whose words mean nothing to the reader, unless they are pinned."""
    names = {key for one in transfers if one.field in _FIELDS_OF_NAMES for key in one.keys} - {TEXT}
    if mapping.is_partial:  # The defaults look at the values of many keys.
        return names
    if any(key != FILE and _part(plan, key) not in plan.parts for key in logged):  # Any value may have supplied it.
        return names
    names.update(key for key in logged if not key.startswith("@") and key not in _DECIDING_KEYS)
    for field, keys, _ in transfers:
        is_only_stored = field.startswith("other.") and field.removeprefix("other.") not in _DECIDING_KEYS
        if not (is_only_stored or field in _FIELDS_OF_NAMES):
            names.difference_update(keys)
    return names


def _free_slots(plan: ShapePlan, logged: LogRecord, names: set[str], pinned: set[str]) -> set[bytes]:
    """Return the slots in which a copy may have any plain name. `names` and `pinned` are keys."""
    free: set[bytes] = set()
    needed: set[bytes] = set()
    for key in logged:
        slots = plan.slots_of(_part(plan, key))
        # A name may complete a signal whose keyword is beside it, as in `lock=became leader`.
        may_complete_signal = has_keyword(key) or logged.following.get(key)
        if key in names and isinstance(logged[key], str) and not may_complete_signal:
            free.update(slots)
        elif key != TEXT or key in pinned:  # The message of a line of text includes all its pairs.
            needed.update(slots)
    return free - needed


def _part(plan: ShapePlan, key: str) -> tuple[str, str]:
    """Return the part of an entry that has a key, which may be another spelling, as `lock` is of `Lock`."""
    parts = [(group, own) for group in (RECORD, FIELD) for own in plan.keys(group) if own.lower() == key.lower()]
    return parts[0] if parts else (RECORD, key)


def _logged_values(plan: ShapePlan, key: str, part: tuple[str, str], shape: Shape) -> list[Any]:
    return corrected_times(plan, part, shape) if key == TIME else plan.copied(part, shape)


def _varying_keys(plan: ShapePlan, line: Shape, logged: LogRecord) -> set[str] | None:
    """Return the keys whose values differ between the lines, or None if the plan cannot account for the record."""
    own = {*plan.keys(RECORD), *plan.keys(FIELD)}
    if logged.conflicts or len(set(map(str.lower, own))) < len(own):  # `lock` and `Lock` may contradict each other.
        return None
    keys = set()
    for key, value in logged.items():
        part = _part(plan, key)
        if part not in plan.parts:
            if key != FILE and any(map(str.isdigit, str(value))):
                return None
        elif plan.columns_of(part) or plan.slots_of(part):
            if repr(_logged_values(plan, key, part, line)) != repr([value]):
                return None
            keys.add(key)
    return keys
