"""Sets the fields that rules can read from translated events.

If names collide, a capture takes precedence, then a field after `as`, and last a field of the logged record.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from dscheck.language.rules.event_fields import REST
from dscheck.language.rules.matches import MATCH
from dscheck.traces.events.arrays import np
from dscheck.traces.events.packed_events import PackedEvents
from dscheck.traces.lifetimes.origins import Origin
from dscheck.verification.binding.declared.filled_fields import as_records


def set_rule_fields(events: PackedEvents, origins: Sequence[Origin]) -> None:
    """Fill `Event.other`, which must be empty.

    Events that were read line by line get a dictionary each. Among events from blocks with the same template and keys,
    only the first does, and the rest are stored in columns.
    """
    alike = defaultdict(list)
    for at, (match, declared, logged, _) in enumerate(origins):
        lacking = tuple(text is None for text in declared) if match.template.optional_holes else ()
        alike[id(match.template), bool(declared), lacking, *logged].append(at)
    for positions in alike.values():
        columns = _columns([origins[at] for at in positions])
        if not columns:
            continue
        has_whole_records = MATCH in origins[positions[0]].logged
        whole = len(positions) if has_whole_records else 1
        records = as_records({name: values[:whole] for name, values in columns.items()})
        events.set_sparse("other", dict(zip(positions, records, strict=False)))
        if rest := positions[whole:]:
            for name, values in columns.items():
                events.set_field(name, np.array(rest), values[whole:])


def _columns(origins: Sequence[Origin]) -> dict[str, list[Any]]:
    """Return the fields of some events that have one template and the same keys."""
    first = origins[0]
    columns = {name: [origin.logged[name] for origin in origins] for name in first.logged}
    for at, text in enumerate(first.declared):
        if text is not None:
            columns[first.match.template.fields[at].key] = [origin.declared[at] for origin in origins]
    for at, name in enumerate(first.match.template.exact.groupindex):
        columns[name] = [origin.match.texts[at] for origin in origins]
    return {name: values for name, values in columns.items() if name not in (MATCH, REST, "node", "ts")}
