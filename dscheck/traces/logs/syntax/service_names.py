"""Tells from their names which containers are replicas of one service."""

from dscheck.base.lazy_pattern import lazy_pattern

# Kubernetes generates the hash of a ReplicaSet and the suffix of a pod from these characters.
_GENERATED = "[bcdfghjklmnpqrstvwxz2456789]"
_POD_SUFFIX = lazy_pattern(rf"(?:-[a-z\d]{{8,10}}(?=-[a-z\d]{{5}}\Z)(?<![a-z]{{8}})-.*|-{_GENERATED}{{5}})\Z")
_SWARM_SUFFIX = lazy_pattern(r"\.\w++\.\w++@.*")  # the slot, the task and the host
_SERIAL = lazy_pattern(r"\b[\da-f]{8,}\b|\d+|(?<![A-Za-z])[A-Za-z](?![A-Za-z])|(?<=[a-z])[A-Z](?![A-Za-z])")


def service_of(name: str) -> str:
    """Return the name of a container or pod without what tells its replicas apart.

    >>> [service_of(name) for name in ("db-1", "db2-1", "db.1.k3x9@east", "db-a", "db-7d9f8c6b5-x2k4q")]
    ['db', 'db', 'db', 'db', 'db']
    """
    name = _SWARM_SUFFIX.sub("", name)
    return _SERIAL.sub("", _POD_SUFFIX.sub("", name)).strip("-_./")
