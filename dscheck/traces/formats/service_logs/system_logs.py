"""Recognizes the logs of the systems that have a named mapping, and the lines that such a mapping would overlook.

A program may embed a Raft library and also log events of its own, and a new version may reword its messages. A line
that looks like an event but is unknown to the mapping therefore prevents acceptance.
"""

import re
from functools import cache
from itertools import islice

from dscheck.traces.formats.mapping.expressions import ABSENT
from dscheck.traces.formats.mapping.field_mapping import FieldMapping
from dscheck.traces.formats.mapping.mapping_parser import parse_mapping
from dscheck.traces.formats.mapping.named_mappings import mapping_names, named_mapping_text
from dscheck.traces.formats.service_logs.leader_claims import leader_claim
from dscheck.traces.formats.service_logs.log_fields import ROLE_WORDS
from dscheck.traces.formats.skipped_lines import STEP_KEY, resembles_event
from dscheck.traces.lazy_pattern import lazy_pattern

LINE = "line"  # the group in which the pattern of a named mapping captures the whole line

_ROLE_FIELD = lazy_pattern(rf"""(?<![\w.-])role\\?["']?\s?[=:]\s?\\?["']?(?i:{ROLE_WORDS})\b""")
_TIME_OF_DAY = lazy_pattern(r"\d\d:\d\d:\d\d")
_MAX_TIMES = 8  # that are examined in one line


@cache
def _named_mapping(name: str) -> FieldMapping:
    return parse_mapping(named_mapping_text(name), name)


def recognized_mappings(head: str) -> list[str]:
    """Return the names of the mappings whose `detect` expression occurs in the start of a log."""
    return [name for name in mapping_names() if re.search(_named_mapping(name).detect or "", head)]


def covers(name: str, head: str) -> bool:
    """Return whether a named mapping knows every line at the start of a log that looks like an event."""
    lines = head.split("\n")[:-1]
    return not STEP_KEY.search(head) and not any(is_overlooked(_named_mapping(name), line) for line in lines)


def joins_two_events(mapping: FieldMapping, line: str) -> bool:
    """Return whether a line has a role both before and after a further timestamp, as when a line end was lost."""
    further = [match.start() for match in islice(_TIME_OF_DAY.finditer(line), 1, _MAX_TIMES)]
    rules = [rule for rule in mapping.rules if rule.name == "role"] if further else []
    return any(
        all(rule.value({LINE: part}, "") is not ABSENT for part in (line[:at], line[at:]))
        for rule in rules
        for at in further
    )


def is_overlooked(mapping: FieldMapping, line: str) -> bool:
    """Return whether a line looks like an event, and the mapping neither gives it a role nor skips it explicitly."""
    if not (resembles_event(line) or _ROLE_FIELD.search(line) or leader_claim({LINE: line}, {})):
        return False
    return not mapping.knows({LINE: line})
