"""Names writers after their labels, and tells apart those of one name."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

from dscheck.traces.formats.file_names import node_of_file
from dscheck.traces.formats.writer_labels import KUBERNETES_NODES, Label, labels_in, table_key

Scope = tuple[tuple[Label, str], ...]  # the labels that tell a writer from another of its name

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
    """

    def __init__(self, first: Iterable[tuple[str, Scope]]) -> None:
        self._values: defaultdict[tuple[str, Label], set[str]] = defaultdict(set)
        for name, scope in first:
            for label, value in scope:
                self._values[name, label].add(value)

    def distinct(self, name: str, scope: Scope) -> str:
        """Return the name of a writer."""
        differing = {label: one for label, one in scope if self._values.setdefault((name, label), {one}) != {one}}
        before = [differing.pop(label, "") for label in _BEFORE_NAME]
        return joined(*before, name, *differing.values())


def writer_names(origins: Collection[Origin]) -> dict[Origin, str]:
    """Name the writers of one export. A single service gets no name, since its lines may tell its replicas apart."""
    files = tuple(sorted({origin.file for origin in origins if origin.file}))
    log_of = {file: node_of_file(file, files) for file in files}  # Rotations have the same name.
    scopes = {origin: (*origin.scope, (Label.FILE, log_of.get(origin.file, ""))) for origin in origins}
    namesakes = Namesakes((origin.name, scope) for origin, scope in scopes.items())
    names = {origin: namesakes.distinct(origin.name, scope) for origin, scope in scopes.items()}
    programs = {(one.name, dict(one.scope).get(Label.UNIT), log_of.get(one.file)) for one in origins}
    is_one_service = len(programs) == 1 and all(origin.is_service for origin in origins)
    return dict.fromkeys(origins, "") if is_one_service else names


def joined(*parts: str) -> str:
    """Return the name that consists of these parts, of which some may be empty."""
    return "/".join(filter(None, parts))
