"""Finds nodes whose roles or locks come from several processes. A node cannot conflict with itself, so that matters.

Another process is assumed to be a restart. Where the node is only the name of a host, container,
logger or file, signs that the processes run together prevent acceptance.
"""

from collections.abc import Mapping
from typing import Any

from dscheck.traces.account import Assumption, AssumptionKind, Subject
from dscheck.traces.events.event import GROUP_SYNONYMS, Place
from dscheck.traces.formats.service_logs.leader_claims import mentions_leader
from dscheck.traces.formats.service_logs.log_fields import normalized
from dscheck.traces.formats.service_logs.log_lines import CONTAINER, INVOCATION, PID, SYSLOG_TAG, TEXT
from dscheck.traces.formats.service_logs.node_detection import IDENTIFYING_KEYS
from dscheck.traces.formats.spellings import Spellings

_WRITER_KEYS = (PID, "pid")


class NodeWriters:
    """Examines the role and lock events of one log, in order.

    Attributes:
        notes: an example of a node with several processes, if there is one.
    """

    def __init__(self, spellings: Spellings) -> None:
        self._processes: dict[str, dict[tuple[Any, Any], None]] = {}  # for each node, in order of appearance
        self._spellings = spellings
        self.notes: tuple[Assumption, ...] = ()

    def problem(self, logged: Mapping[str, Any], native: Mapping[str, Any], node_key: str, place: Place) -> str:
        """Describe why the node of an event may be several, as the predicate of a sentence; empty if it is not.

        Args:
            node_key: the source of the node. One that the log names may well consist of several processes.
        """
        is_named = normalized(node_key) in IDENTIFYING_KEYS
        if is_named and PID not in logged and not self._processes:
            return ""
        node = str(native["node"])
        writer = {key: str(logged[key]) for key in _WRITER_KEYS if logged.get(key) is not None}
        if tag := SYSLOG_TAG.match(str(logged.get(TEXT, ""))):
            writer.setdefault("pid", tag[1] or tag[2])
        pid = writer.get(PID) or (None if is_named else writer.get("pid"))
        other = None if pid is None else self._concurrent_process(node, pid, logged.get(INVOCATION))
        if other is None and pid is not None and not is_named and not logged.get(INVOCATION):
            other = self._other_leader(node, pid, native, place)
        if other is None:
            if not self.notes and len(processes := self._processes.get(node, ())) > 1:
                text = f"The processes {next(iter(processes))[0]} and {pid} of {node} are assumed to be one node."
                self.notes = (Assumption(AssumptionKind.IDENTITY, text, [Subject.ROLES, Subject.LOCKS]),)
            return ""
        remedy = f'map `node = {CONTAINER} + "/" + {PID}`' if PID in writer else "log a `node` for each"
        return (
            f"is from process {pid}, but process {other} also writes as the node {node}; if they are different "
            f"nodes, {remedy}"
        )

    def _concurrent_process(self, node: str, pid: str, invocation: Any) -> str | None:
        """Return the previous process, if this one has appeared before or belongs to the same run of a systemd unit."""
        process = (pid, invocation)
        processes = self._processes.setdefault(node, {process: None})
        last_pid, last_invocation = next(reversed(processes))
        is_known = process in processes or (invocation and invocation == last_invocation)
        processes[process] = None
        return last_pid if pid != last_pid and is_known else None

    def _other_leader(self, node: str, pid: str, native: Mapping[str, Any], place: Place) -> str | None:
        """Return another process of the node that has led the same term."""
        if "term" not in native or not mentions_leader(str(native.get("role", ""))):
            return None
        other = native.get("other", {})
        election = (native["term"], native.get("group"), *map(other.get, GROUP_SYNONYMS))
        first, _ = self._spellings.first.setdefault(("leading process", (node, *map(str, election))), (pid, place))
        return None if first == pid else first
