"""Finds the primary of a store under a `[workload]`, by which node acknowledges the updates.

    3 3 3 3  fault  3 1 1 1 1     node 3 has led, and node 1 has taken over
    1 3 2 1 2 3 1                 every node takes updates, so there is no primary

Like any other guess about leaders, this only chooses victims and counts takeovers.
"""

# After a failover, late replies of the old primary may alternate with those of the new one.
_MAX_CHANGES_AFTER_FAULT = 4


class Acknowledgers:
    """The nodes that have acknowledged updates in one run.

    Attributes:
        primary: the node that alone acknowledges updates, or has last done so; None if there is no such node.
        is_shared: several nodes acknowledge updates side by side.
    """

    def __init__(self) -> None:
        self.primary: str | None = None
        self.is_shared = False
        self._changes_left = 0

    def note_fault(self) -> None:
        """Note that a fault begins, after which another node may take over."""
        self._changes_left = _MAX_CHANGES_AFTER_FAULT

    def add(self, node: str) -> None:
        """Note an acknowledgement."""
        if self.primary not in (None, node):
            self._changes_left -= 1
            self.is_shared = self._changes_left < 0
        self.primary = None if self.is_shared else node
