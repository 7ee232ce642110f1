"""Choice of the key that names the node in a log without a `node` rule.

One key is chosen for the whole file. Choosing per line could give one node two names, or two nodes the same name.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from dscheck.traces.events.history import OPERATION_KINDS
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, FILE, HOST, LOGGER
from dscheck.traces.lazy_pattern import lazy_pattern
from dscheck.traces.reading.detection.log_fields import normalized

Records = Sequence[Mapping[str, Any]]

NODE_KEYS = ("node", "nodeid", "nodename", "localmemberid", "memberid", "serverid", "replicaid", "myid")
_CLIENT_KEYS = ("client", "clientid", "process")
POD_KEYS = ("pod", "podname")
MACHINE = "nodename"  # in the labels of a pod
NAMESPACE = "namespace"
_CONTAINER_KEYS = ("container", "containername")
LABELS_OF_POD = frozenset({NAMESPACE, *_CONTAINER_KEYS})  # beside those that may name a node
# Nodes may share these, as when they run on one host.
HOST_KEYS = (*POD_KEYS, "instance", "instanceid", "hostname", HOST, "host")
IDENTIFYING_KEYS = frozenset({*NODE_KEYS, *_CLIENT_KEYS})
LOGGER_KEYS = ("logger", "name", LOGGER)
SHARED_KEYS = (CONTAINER, FILE, *HOST_KEYS, *LOGGER_KEYS)  # Several threads or processes may write under one of these.
_NEVER_THE_NODE = lazy_pattern(
    r"peer|leader|vote|remote|target|\A(?:to|from|key|value|lock|msg|op|ts|caller|@text|@file)\Z|term|time|epoch"
    r"|(?i:thread|request|req_?id|msg_?id|trace|span|duration|latency|took|elapsed|\Apid\Z|message|event)"
)
_SERIAL = lazy_pattern(r"\d+|(?<![A-Za-z\d])[A-Za-z]\Z")
_NOT_A_NAME = lazy_pattern(r" |\d:\d\d:\d\d|\A[\d.]+[nµum]?s\Z|\.(?:go|py|rs|java):\d")  # prose, times, source lines
_MAX_NAME_LENGTH = 80


def node_key(events: Records, *, among_others: bool) -> str | None:
    """Return the key that names the node, or None if the user has to choose.

    Args:
        events: the first records of the log that are events.
        among_others: the log is one of several files, each of which may belong to one node.
    """
    spelling = {normalized(key): key for record in events for key in record}
    explicit = [spelling[key] for key in (*NODE_KEYS, CONTAINER) if key in spelling]
    if pod := _pod_on_machine(events, spelling):
        explicit.remove(spelling[MACHINE])
        explicit.append(pod)
    clients = [spelling[key] for key in _CLIENT_KEYS if key in spelling and "node" not in spelling]
    if all("f" in record or "lock" in record for record in events):
        explicit = clients + explicit
    elif all(str(record.get("kind")).lower() in OPERATION_KINDS for record in events):  # A completion may omit `f`.
        explicit = [key for key in clients if len(_names(events, key)) > 1] + explicit
    for key in explicit:
        if all(record.get(key) is not None for record in events):
            return key
    if explicit:
        return explicit[0]
    for key in HOST_KEYS:
        if key == HOST and "host" in spelling and _divides_machines(events, spelling["host"]):
            continue
        if key in spelling and len(_names(events, spelling[key])) > 1:
            return spelling[key]
    candidates = node_candidates(events)
    for key in LOGGER_KEYS:
        if key in candidates:
            return key
    # A file may mix nodes and name them in an unknown way. Taking it for one node would hide conflicts among them.
    return FILE if among_others and not candidates else None


def has_pod_labels(keys: Collection[str]) -> bool:
    """Return whether some normalized keys are all the labels that stern and Promtail add to the line of a pod.

    An agent on a machine logs fewer of them about the pod that it handles.
    """
    if MACHINE not in keys or NAMESPACE not in keys:
        return False
    return any(key in keys for key in POD_KEYS) and any(key in keys for key in _CONTAINER_KEYS)


def _pod_on_machine(events: Records, spelling: Mapping[str, str]) -> str | None:
    """Return the key of the pod among such labels, unless two namespaces have a pod of one name."""
    if not has_pod_labels(spelling):
        return None
    key = next(spelling[name] for name in POD_KEYS if name in spelling)
    pods = {(str(event.get(spelling[NAMESPACE])), str(event.get(key))) for event in events}
    return key if len(pods) == len({name for _, name in pods}) else None


def node_candidates(events: Records) -> list[str]:
    """Return the keys whose values look like a series of node names: n1 and n2, or db-a and db-b."""
    candidates = []
    for key in events[0] if events else ():
        names = _names(events, key)
        stems = {_SERIAL.sub("", name) for name in names}
        is_numeric = not any(character.isalpha() for name in names for character in name)
        if len(names) < 2 or len(stems) > 1 or _NEVER_THE_NODE.search(key):
            continue
        if not is_numeric or normalized(key).endswith(("id", "port", "addr", "server", "member", "replica")):
            candidates.append(key)
    return candidates


def _names(events: Records, key: str) -> set[str]:
    """Return the values of a key, or nothing unless every event has one that can be a name."""
    values = [record.get(key) for record in events]
    if not all(isinstance(value, str | int) for value in values):
        return set()
    names = set(map(str, values))
    return set() if any(len(name) > _MAX_NAME_LENGTH or _NOT_A_NAME.search(name) for name in names) else names


def _divides_machines(events: Records, key: str) -> bool:
    """Whether a key names several processes of some syslog host. A peer's name would appear on several hosts."""
    pairs = {(event.get(HOST), str(event.get(key))) for event in events}
    return len(pairs) == len(_names(events, key)) > len({host for host, _ in pairs})
