"""Recognizes the logs of the systems that have a named mapping, and the lines that such a mapping would overlook.

A program may embed a Raft library and also log events of its own, and a new version may reword its messages. A line
that looks like an event but is unknown to the mapping therefore prevents acceptance.
"""

import re
from functools import cache, lru_cache
from itertools import islice

from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.traces.reading.mapping.expressions import ABSENT
from dscheck.traces.reading.mapping.field_mapping import FieldMapping
from dscheck.traces.reading.mapping.mapping_parser import parse_mapping
from dscheck.traces.reading.mapping.named_mappings import mapping_names, named_mapping_text
from dscheck.traces.reading.signals import ROLE_FIELD, STEP_KEY, leader_claim, resembles_event

LINE = "line"  # the group in which the pattern of a named mapping captures the whole line

_TIME_OF_DAY = lazy_pattern(r"\d\d:\d\d:\d\d")
_LINE_END = lazy_pattern(r"\\n")  # as JSON writes it
# The start of a record directly after another one. etcd writes `raft` before its dates.
_JOINED_START = lazy_pattern(
    r'\}(?:, ?)?\{"|(?<=[\w).}])(?<!\braft)(?<!\\n)'
    r"(?:\d{4}[-/]\d\d[-/]\d\d[ T]|(?P<header>[IWEF]\d{4} |:X \d\d \w{3} \d{4} ))\d\d:"
)
_LONG_ID = lazy_pattern(r"\b[0-9a-f]{40}\b")
_SHORT_ID_LENGTH = 12
_MAX_TIMES = 8  # that are examined in one line
_TO_ZEROS = bytes.maketrans(b"123456789", b"000000000")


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
    """Return whether a line has an event in a second record, as when a line end was lost.

    A mere further timestamp may follow the prefix of a collector, so it counts only between two roles.
    """
    joined, breaks = _possible_starts(line.encode(errors="surrogatepass").translate(_TO_ZEROS))
    rest = line[joined.start() :] if joined else ""
    # A date may also be part of a name, unlike the header of a line of klog or Sentinel.
    if joined and (has_role(mapping, rest) or (joined["header"] and mapping.keeps({LINE: rest}))):
        return True
    return any(has_role(mapping, line[: at.start()]) and has_role(mapping, line[at.start() :]) for at in breaks)


@lru_cache(maxsize=1024)
def _possible_starts(layout: bytes) -> tuple[re.Match[str] | None, tuple[re.Match[str], ...]]:
    """Find the start of a second record, and the further times and escaped line ends.

    Args:
        layout: a line with zeros for its digits. The expressions treat all digits alike, and a log has few layouts.
    """
    line = layout.decode(errors="surrogatepass")
    times = list(islice(_TIME_OF_DAY.finditer(line), _MAX_TIMES))
    joined = _JOINED_START.search(line, times[0].end() if times and not line.startswith(("{", "[{")) else 0)
    return joined, (*times[1:], *islice(_LINE_END.finditer(line), _MAX_TIMES))


def whole_id(node: str, line: str) -> str | None:
    """Return the id in a line that a mapping has shortened to the name of a node, as for Sentinel."""
    ids = _LONG_ID.findall(line) if len(node) == _SHORT_ID_LENGTH else ()
    return next((one for one in ids if one.startswith(node)), None)


def has_role(mapping: FieldMapping, text: str) -> bool:
    """Return whether the rules of a named mapping find a role in a text."""
    return any(rule.name == "role" and rule.value({LINE: text}, "") is not ABSENT for rule in mapping.rules)


def is_overlooked(mapping: FieldMapping, line: str, *, is_chosen: bool = False) -> bool:
    """Return whether a line looks like an event, and the mapping neither gives it a role nor skips it explicitly.

    Args:
        is_chosen: the user has named the mapping, so a `role` without a term belongs to something else, such as a pod
            that an operator manages.
    """
    text = re.sub(ROLE_FIELD.pattern, "", line) if is_chosen and "term" not in line.lower() else line
    if not (resembles_event(text) or ROLE_FIELD.search(text) or leader_claim(text, {})):
        return False
    return not mapping.knows({LINE: line})
