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
    SHARED_NODE = "shared-node", "no node stands for several threads or processes that compete", "--field node=KEY"
    UNREAD_HOLDER = "unread-holder", "every hold or leadership begins at a line that was read"
    ONE_HOLDER = "one-holder", "only one node holds a lock or leads in this run"
    UNNAMED_LOCK = "unnamed-lock", "an acquire without a name is of a lock of its own", "--field lock=KEY"
    ONLY_READERS = "only-readers", "every hold is shared", "--field mode=KEY"
    SKIPPED_TERM = "skipped-term", "the value that a template skips is no term", "--field term=null"
    LINE_ORDER = "line-order", "the lines are in real-time order", "--order total"
    SIMULATED_TIME = "simulated-time", "the logger's timestamps order the events", "--field ts=KEY"
    TIME_UNIT = "time-unit", "the times without a unit are nanoseconds", "--time-unit ns"
    UNTIMED_LEASE = "untimed-lease", "no hold outlasts its lease"
    SEPARATE_RUNS = "separate-runs", "files that were written at the same time are separate runs", "--separate"

    # Replicas, fencing and histories
    TEXT_AFTER_ENTRY = "text-after-entry", "the text that the templates leave out is no part of an entry"
    UNCOMPARED_KEY = "uncompared-key", "the keys that are not compared are no part of an entry"
    OTHER_WORDING = "other-wording", "the lines that only resemble a template report something else"
    LATE_START = "late-start", "a replica that lacks the first entries has loaded a snapshot"
    SEVERAL_RESOURCES = "several-resources", "each node that accepts tokens is a resource", "--field node=node"
    KILLED_PROCESS = "killed-process", "a killed process prints nothing after its crash"
    NIL_READS = "nil-reads", "a read of nil matches any value"
    ONLY_NULL_READS = "only-null-reads", "every read has really returned null"

    # Rules
    UNCAUGHT_EXCEPTION = "uncaught-exception", "the rules on levels need not see a traceback", "--skip-unmatched"

    # Conformance with a spec


DOUBT_NAMES = {name.text: name for name in DoubtName}
