"""The account of what the nodes record: a field either reaches a check that reads it, or the pass names it.

The account compares each recorded event with what the checks received of it, so it does not depend on the reasons for
which events, fields or whole runs are withheld.
"""

from collections import defaultdict
from collections.abc import Mapping

from dscheck.testing.asyncio_simulation.event_log import CRASH_EFFECT, Record, Recorded
from dscheck.traces.events.event import GROUP_NAMES, REPORTED_LEADER
from dscheck.traces.events.history import OPERATION_KINDS

STATE_FIELDS = {"vars", "vars_before"}
_CLAIMS = {"role", "term", "hold", REPORTED_LEADER}  # the variables that the built-in checks read
_SUBJECTS = {"lock", *GROUP_NAMES}  # They only say what a claim is about.
_ONLY_OF_SPEC = {"action", "args", "message", "step", "step_of", "torn", *STATE_FIELDS}
# Conformance sees no delivery that `step_of` could name.
_OF_SPEC = {"kind", "peer", "observes", *_ONLY_OF_SPEC} - {"step_of"}
_OPERATIONS = {f"kind={kind}" for kind in OPERATION_KINDS}
_MESSAGES = {"kind=send", "kind=recv"}
# The checks read each of these fields only beside one of its companions.
_COMPANIONS = {
    **dict.fromkeys(("key", "value"), _OPERATIONS | {"vv", "dot", "vv_context", "siblings"}),
    "op": _OPERATIONS,
    "peer": _MESSAGES,
    "message": _MESSAGES | {"action", "args", "torn", "observes", *STATE_FIELDS},
    "ts": {"ts_err"},
}
_PLACES = {"send": "a send", "recv": "a recv"}
_MAX_EXAMPLE_LENGTH = 160


def _fields_of(event: Record) -> set[str]:
    """Return the names of the fields that have a value. A variable such as `vars.role` is a field of its own."""
    names = {name for name, value in event.items() if value is not None and name not in ("node", "src")}
    for field in names & {"args", *STATE_FIELDS}:
        if isinstance(entries := event[field], Mapping):
            claims = _CLAIMS & entries.keys() if field in STATE_FIELDS else set()
            names |= {f"{field}.{name}" for name in claims}
            if entries.keys() <= (claims and claims | _SUBJECTS):
                names.remove(field)
    return names


def _readable_fields(event: Record) -> set[str]:
    """Return the fields of an event, except those that lack a companion."""
    names = _fields_of(event)
    present = {*names, f"kind={event.get('kind')}"}
    return names - {name for name, others in _COMPANIONS.items() if others.isdisjoint(present)}


class UncheckedFields:
    """Collects the recorded fields that no check has read in some run."""

    def __init__(self) -> None:
        # One event for each place and field. The flag marks a role or a lock in `vars` that only the spec has seen.
        self._examples: dict[tuple[str, str, bool], str] = {}

    def add(
        self, records: list[Record], of_spec: list[Record], of_built_in: list[Record], flat: frozenset[str]
    ) -> None:
        """Account for a run.

        Args:
            records: its events.
            of_spec: what conformance has examined of each event; an empty list if it has examined nothing.
            of_built_in: the same for the other checks.
            flat: the fields, such as `role`, that conformance has compared as variables or arguments.
        """
        for index, event in enumerate(records):
            if not isinstance(event, Recorded):
                continue
            received = _readable_fields(of_built_in[index]) if of_built_in else set()
            compared = _readable_fields(of_spec[index]) if of_spec and event.get("action") != CRASH_EFFECT else set()
            is_step = compared and event.get("kind") not in OPERATION_KINDS
            for name in _fields_of(event) - (received - _ONLY_OF_SPEC) - (flat - _ONLY_OF_SPEC if is_step else set()):
                outer, _, inner = name.partition(".")
                is_compared = name in compared and outer in _OF_SPEC
                key = (_PLACES.get(str(event.get("kind")), "an event"), name, is_compared)
                if (not is_compared or inner in _CLAIMS) and key not in self._examples:
                    text = repr(event)
                    self._examples[key] = text[:_MAX_EXAMPLE_LENGTH] + "…" * (len(text) > _MAX_EXAMPLE_LENGTH)

    def notes(self, *, has_built_in: bool) -> list[str]:
        """Name the fields. The variables of a spec need another check only if the pass `has_built_in` ones."""
        groups: defaultdict[tuple[bool, str], dict[str, str]] = defaultdict(dict)
        for (place, name, is_compared), example in sorted(self._examples.items()):
            if has_built_in or not is_compared:
                groups[is_compared, place][name] = example
        return [_note(place, examples, is_compared=is_compared) for (is_compared, place), examples in groups.items()]


def _note(place: str, examples: dict[str, str], *, is_compared: bool) -> str:
    fate = "compared only with the spec" if is_compared else "left unchecked"
    names = ", ".join(f"`{name}`" for name in examples)
    return f"Recorded on {place}, but {fate} in some run: {names}. Example: {next(iter(examples.values()))}"
