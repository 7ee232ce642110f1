"""Node names derived from the names of log files."""

import re
from collections.abc import Collection
from functools import lru_cache
from pathlib import Path

from dscheck.traces.input_files import DAY_IN_NAME, UNIX_TIME_IN_NAME, group_rotations

_EXTENSION = r"\.(?:log|jsonl?|ndjson|logfmt|txt|out|err|stdout|stderr|csv|tsv)"
_DATE = rf"[-._]{DAY_IN_NAME}(?:[-T_][\d.:-]+Z?)?"
# Before the extension, only a time or a counter may follow the day. An address, port or process id names the node.
_TIME = r"(?:[0-2]\d|\d(?=[-:.]\d\d[-:.]\d\d))(?:[-:.]?[0-5]\d){1,2}(?:[-._]\d+)?Z?|[0-2]\d(?:[0-5]\d){2}(?:\d{3})+Z?"
_COUNTER = r"(?:[0-2]\d[-._])?\d{1,3}"  # alone, or after the hour
_INNER_DATE = rf"[-._]{DAY_IN_NAME}(?:[-T_](?:{_TIME}|{UNIX_TIME_IN_NAME}|{_COUNTER}))?"
# A number after the extension is a rotation (app.log.1). A number before it belongs to the name (node.1.log).
_SUFFIX = re.compile(rf"(?<=.)(?:{_INNER_DATE})?(?:{_EXTENSION})+(?:{_DATE}|\.\d+|\.old)?\Z", re.IGNORECASE)


def node_of_file(path: str, other_paths: Collection[str] = ()) -> str:
    """Return the name of the node that wrote a log file.

    The name is that of the file without extension and rotation suffix. If another directory has a log of the same name,
    the directories that differ are used instead.

    >>> node_of_file("logs/n1.log.2.gz")
    'n1'
    >>> node_of_file("run/n1/raft.log", ["run/n2/raft.log"])
    'n1'
    """
    names = _log_names(tuple(other_paths) if path in other_paths else (*other_paths, path))
    name = names[path]
    directory = Path(path).absolute().parent.parts
    namesakes = [Path(other).absolute().parent.parts for other in names if names[other] == name]
    distinctive = [
        part for depth, part in enumerate(directory) if any(other[depth : depth + 1] != (part,) for other in namesakes)
    ]
    is_like_parent = distinctive == [name] and directory[:-1] in namesakes  # raft/raft.log next to raft.log
    if not distinctive or is_like_parent or len(namesakes) < len(names):
        distinctive.append(name)  # one directory may hold the logs of several nodes
    return "/".join(distinctive)


@lru_cache(maxsize=1)
def _log_names(paths: tuple[str, ...]) -> dict[str, str]:
    """Name each file after the newest rotation of its log."""
    return {paths[index]: _log_name(paths[group[-1]]) for group in group_rotations(paths) for index in group}


def _log_name(path: str) -> str:
    return _SUFFIX.sub("", Path(path).name.removesuffix(".gz"))
