"""The doubts that can make an accepted log unknown, and the statements that settle them.

Users write these names after `--assume`, so they must not change. The manual lists them from this table.
"""

from enum import Enum


class DoubtName(Enum):
    """A reason to distrust an acceptance.

    Attributes:
        text: the name that reports print.
        fact: what must be true for the acceptance to stand. It continues "If ...", and "It is assumed that ...".
        option: the option that states the fact, if there is one. `--assume` is the statement of all others.
    """

    def __init__(self, text: str, fact: str, option: str = "") -> None:
        self.text, self.fact, self.option = text, fact, option

    @property
    def statement(self) -> str:
        """The option that settles this doubt in favour of the acceptance."""
        return self.option or f"--assume {self.text}"

    # Clocks and messages

    # Locks and leaders

    # Replicas, fencing and histories

    # Rules
    UNCAUGHT_EXCEPTION = "uncaught-exception", "the rules on levels need not see a traceback", "--skip-unmatched"

    # Conformance with a spec


DOUBT_NAMES = {name.text: name for name in DoubtName}
