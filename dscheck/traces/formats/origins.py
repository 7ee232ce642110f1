"""Names writers after their labels, and tells apart those of one name."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

from dscheck.traces.formats.file_names import node_of_file
from dscheck.traces.formats.writer_labels import KUBERNETES_NODES, Label, labels_in, table_key

Scope = tuple[tuple[Label, str], ...]  # the labels that tell a writer from another of its name
ScopedName = tuple[str, Scope]

WRITER = "writer"  # in `Trace.spellings`: a `ScopedName` with the name that it was given
AROUND_WRITER = (Label.CLUSTER, Label.NAMESPACE)
_BEFORE_NAME = (*AROUND_WRITER, Label.MACHINE, Label.SERVICE)


class Origin(NamedTuple):
    """Where a record comes from.

    Attributes:
        file: the log file that was collected, if it may be one of several writers with that name.
        process: likewise the process id.
        is_service: the name is only that of a service, which all its replicas share.
    """

    name: str = ""
    scope: Scope = ()
    file: str = ""
    process: str = ""
    is_service: bool = False

    @property
    def scoped_name(self) -> ScopedName:
        """The name, with a scope that includes the file."""
        return self.name, (*self.scope, (Label.FILE, self.file))


def scope_of(labels: Mapping[Label, str], *wanted: Label) -> Scope:
    """Return the cluster, the namespace and some further labels, as far as they are given."""
    return tuple((label, labels[label]) for label in (*AROUND_WRITER, *wanted) if label in labels)


@lru_cache(maxsize=1024)
def origin_of(pairs: tuple[tuple[str, str], ...]) -> Origin:
    """Return the node that the labels of a collector name; or else the pod, the container, or the machine's program."""
    of_machines = {key: value for key, value in pairs if table_key(key) in KUBERNETES_NODES}
    labels = labels_in({key: value for key, value in pairs if key not in of_machines})
    if explicit := labels.get(Label.NODE) or labels.get(Label.REPLICA):
        return Origin(explicit, scope_of(labels, Label.SERVICE))
    process = labels.get(Label.PROCESS, "")
    if Label.POD in labels:
        return Origin(labels[Label.POD], scope_of(labels), process=process)
    labels |= labels_in(of_machines)
    instance = labels.get(Label.INSTANCE, "")
    machine = labels.get(Label.MACHINE) or labels.get(Label.NODE, "")
    if Label.CONTAINER in labels:
        name = joined(instance or machine, labels[Label.CONTAINER])
        return Origin(name, scope_of(labels, Label.MACHINE, Label.NODE), process=process)
    name = instance or joined(machine, labels.get(Label.SERVICE, ""))
    scope = scope_of(labels, Label.MACHINE, Label.NODE, Label.UNIT)
    return Origin(name, scope, labels.get(Label.FILE, ""), process, is_service=not (instance or machine))


class Namesakes:
    """Adds to a name the labels in which its writers differ, as in `east/db-0` and `west/db-0`.

    Args:
        first: the writers that are known in advance. A later one never changes the name of another.

    Attributes:
        given: the names so far.
    """

    def __init__(self, first: Collection[ScopedName]) -> None:
        self.given: dict[ScopedName, str] = {}
        self._log_of = _logs_of(dict(scope).get(Label.FILE, "") for _, scope in first)
        self._values: defaultdict[tuple[str, Label], set[str]] = defaultdict(set)
        for name, scope in first:
            for label, value in self._with_log(scope):
                self._values[name, label].add(value)

    def distinct(self, name: str, scope: Scope) -> str:
        """Return the name of a writer."""
        if (name, scope) not in self.given:
            own = self._with_log(scope)
            differing = {label: one for label, one in own if self._values.setdefault((name, label), {one}) != {one}}
            before = [differing.pop(label, "") for label in _BEFORE_NAME]
            self.given[name, scope] = joined(*before, name, *differing.values())
        return self.given[name, scope]

    def _with_log(self, scope: Scope) -> Scope:
        return tuple((label, self._log_of.get(one, "") if label is Label.FILE else one) for label, one in scope)


def _logs_of(files: Iterable[str]) -> dict[str, str]:
    """Return the name of each file's log. Rotations have the same name."""
    distinct = tuple(sorted(set(filter(None, files))))
    return {file: node_of_file(file, distinct) for file in distinct}


def writer_names(origins: Collection[Origin], others: Iterable[ScopedName]) -> dict[ScopedName, str]:
    """Name the writers of one export. A single service gets no name, since its lines may tell its replicas apart.

    Args:
        others: the writers in the other files of its run.
    """
    log_of = _logs_of(origin.file for origin in origins)
    programs = {(one.name, dict(one.scope).get(Label.UNIT), log_of.get(one.file)) for one in origins}
    if len(programs) == 1 and all(origin.is_service for origin in origins):
        return {}
    writers = sorted({origin.scoped_name for origin in origins})
    namesakes = Namesakes([*writers, *others])
    return {writer: name for writer in writers if (name := namesakes.distinct(*writer))}


def joined(*parts: str) -> str:
    """Return the name that consists of these parts, of which some may be empty."""
    return "/".join(filter(None, parts))
