"""Node names derived from the names of log files."""

import re
from collections.abc import Collection
from functools import lru_cache
from itertools import compress, zip_longest
from os.path import normpath
from pathlib import Path

from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.traces.logs.syntax.files.input_files import (
    DAY_IN_NAME,
    UNIX_TIME_IN_NAME,
    group_rotations,
    restart_number,
    uncompressed_name,
    working_directory,
)
from dscheck.traces.logs.syntax.service_names import service_of

_EXTENSION = r"\.(?:log|jsonl?|ndjson|logfmt|txt|out|err|stdout|stderr|csv|tsv)"
_DATE = rf"[-._]{DAY_IN_NAME}(?:[-T_][\d.:-]+Z?)?"
# Before the extension, only a time or a counter may follow the day. An address, port or process id names the node.
_TIME = r"(?:[0-2]\d|\d(?=[-:.]\d\d[-:.]\d\d))(?:[-:.]?[0-5]\d){1,2}(?:[-._]\d+)?Z?|[0-2]\d(?:[0-5]\d){2}(?:\d{3})+Z?"
_COUNTER = r"(?:[0-2]\d[-._])?\d{1,3}"  # alone, or after the hour
_INNER_DATE = rf"[-._]{DAY_IN_NAME}(?:[-T_](?:{_TIME}|{UNIX_TIME_IN_NAME}|{_COUNTER}))?"
# A number after the extension is a rotation (app.log.1). A number before it belongs to the name (node.1.log).
_SUFFIX = lazy_pattern(rf"(?<=.)(?:{_INNER_DATE})?(?:{_EXTENSION})+(?:{_DATE}|\.\d+|\.old)?\Z", re.IGNORECASE)


def node_of_file(path: str, other_paths: Collection[str] = ()) -> str:
    """Return the name of the node that wrote a log file.

    The name is that of the file without extension and rotation suffix. If another directory has a log of the same name,
    the directories that differ are used instead.

    >>> node_of_file("logs/n1.log.2.gz")
    'n1'
    >>> node_of_file("run/n1/raft.log", ["run/n2/raft.log"])
    'n1'
    """
    paths = tuple(other_paths) if path in other_paths else (*other_paths, path)
    return _nodes_of_files(paths, working_directory())[path]


def service_of_file(path: str, other_paths: Collection[str]) -> str:
    """Return the name that a log file shares with those of its replicas."""
    if restart_number(path) is None:
        names = re.split("[/_]", node_of_file(path, other_paths))
    else:
        container = Path(path).absolute().parent
        names = [*container.parent.name.split("_")[:2], container.name]  # NAMESPACE_POD_UID/CONTAINER
    return "/".join(filter(None, map(service_of, names)))


@lru_cache(maxsize=1)
def _nodes_of_files(paths: tuple[str, ...], base: str) -> dict[str, str]:
    """Name the nodes of all files at once, each after the newest rotation of its log."""
    namesakes: dict[str, dict[str, tuple[str, ...]]] = {}
    paths = tuple(dict.fromkeys(paths))  # A repeated file would be a log of its own.
    for group in group_rotations(paths):
        files = namesakes.setdefault(_log_name(paths[group[-1]]), {})
        files.update((paths[index], Path(normpath(Path(base, paths[index]))).parent.parts) for index in group)
    nodes = {}
    for name, files in namesakes.items():
        directories = set(files.values())
        differs = [len(set(parts)) > 1 for parts in zip_longest(*directories)]
        for path, directory in files.items():
            distinctive = list(compress(directory, differs))
            is_like_parent = distinctive == [name] and directory[:-1] in directories  # raft/raft.log next to raft.log
            if not distinctive or is_like_parent or len(namesakes) > 1:
                distinctive.append(name)  # one directory may hold the logs of several nodes
            nodes[path] = "/".join(distinctive)
    return nodes


def _log_name(path: str) -> str:
    if restart_number(path) is not None:
        return "0"
    return _SUFFIX.sub("", uncompressed_name(Path(path).name))
