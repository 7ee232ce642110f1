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

    # Any log
    UNUSED_STATEMENT = "unused-statement", "this run need not use everything that is stated"

    # Clocks and messages
    STANDING_CLOCK = "standing-clock", "the clock counts only some events, as a version vector does", "--ticks some"
    PRINTED_LATE = "printed-late", "threads print their lines some time after they tick the clock"
    UNLOGGED_MESSAGES = "unlogged-messages", "the log lacks some sends or receives", "--gaps"
    REPEATED_DELIVERY = "repeated-delivery", "a message may arrive again", "--delivery duplicates"
    EARLY_RECEIVE = "early-receive", "the clocks of a sender and its receiver differ by over 100 ms"
    LATE_SENDS = "late-sends", "a send may be logged up to 100 ms after it happens"
    CLOCK_READ_AGAIN = "clock-read-again", "a sender reads its clock again for the log"
    OWN_MESSAGES = "own-messages", "a node may receive its own messages"
    UNCOMPARED_RECEIVES = "uncompared-receives", "these receives need not be compared with their sends"
    UNREAD_CLOCK = "unread-clock", "the unread values are not the clocks of their nodes"

    # Locks and leaders
    SHARED_NODE = "shared-node", "no node stands for several threads or processes that compete", "--field node=KEY"
    UNREAD_HOLDER = "unread-holder", "every hold or leadership begins at a line that was read"
    UNRELEASED_HOLD = "unreleased-hold", "an acquire without a release of its own is a renewal"
    CONCURRENT_HOLDS = "concurrent-holds", "the vector clocks miss what orders the holders, such as a lock service"
    FALLING_TERM = "falling-term", "a node may return to an earlier term"
    ONE_HOLDER = "one-holder", "only one node holds a lock or leads in this run"
    UNNAMED_LOCK = "unnamed-lock", "an acquire without a name is of a lock of its own", "--field lock=KEY"
    ONLY_READERS = "only-readers", "every hold is shared", "--field mode=KEY"
    SKIPPED_TERM = "skipped-term", "the value that a template skips is no term", "--field term=null"
    LINE_ORDER = "line-order", "the lines are in real-time order", "--order total"
    ROW_ORDER = "row-order", "each node's lines are in order, although its times are not", "--order per-node"
    SIMULATED_TIME = "simulated-time", "the logger's timestamps order the events", "--field ts=KEY"
    TIME_UNIT = "time-unit", "the times without a unit are nanoseconds", "--time-unit ns"
    UNTIMED_LEASE = "untimed-lease", "no hold outlasts its lease"
    SEPARATE_RUNS = "separate-runs", "files that were written at the same time are separate runs", "--separate"

    # Replicas, fencing and histories
    TEXT_AFTER_ENTRY = "text-after-entry", "the text that the templates leave out is no part of an entry"
    ENTRY_TERM = "entry-term", "the term beside an entry is only the current one of its node"
    UNCOMPARED_KEY = "uncompared-key", "the keys that are not compared are no part of an entry"
    OTHER_WORDING = "other-wording", "the lines that only resemble a template report something else"
    LATE_START = "late-start", "a replica that lacks the first entries has loaded a snapshot"
    REPEATED_ENTRY = "repeated-entry", "two entries without an index may have the same text"
    SILENT_RECOVERY = "silent-recovery", "a restarted replica gets the entries that it lacks without printing a line"
    SNAPSHOT_INDEX = "snapshot-index", "the index in a line that means `recover` is not the last of a snapshot"
    WITHDRAWN_DECISION = "withdrawn-decision", "a node may replace its decisions after a snapshot or a restart"
    SEVERAL_RESOURCES = "several-resources", "each node that accepts tokens is a resource", "--field node=node"
    ONE_TOKEN = "one-token", "this run need not test a stale token"
    KILLED_PROCESS = "killed-process", "a killed process prints nothing after its crash"
    CUT_LINE = "cut-line", "a crash has cut off the last line, which has no newline"
    NIL_READS = "nil-reads", "a read of nil matches any value"
    ONLY_NULL_READS = "only-null-reads", "every read has really returned null"

    # Rules
    UNCAUGHT_EXCEPTION = "uncaught-exception", "the rules on levels need not see a traceback", "--skip-unmatched"
    MISSPELLING = "misspelling", "the rule file is spelt as intended"
    ABSENT_FIELD = "absent-field", "no event of this run needs that field"
    ID_FORMS = "id-forms", "the ids that are written differently belong to different things"
    UNTESTED_END = "untested-end", "this run need not test the rule"
    NODE_NAMES = "node-names", "the similar names belong to different nodes"
    WHOLE_SECONDS = "whole-seconds", "the times in whole seconds are exact"

    # Conformance with a spec
    NOTHING_MEASURED = "nothing-measured", "this run need not test a duration"
    SLOW_BOOT = "slow-boot", "a node may take over a minute to boot"
    LATE_CRASH_LINE = "late-crash-line", "a crash may be logged over a minute late"
    UNSEEN_WAIT = "unseen-wait", "no node is left waiting without a line that shows it"

    # Runs of `dscheck run`
    NO_TAKEOVER = "no-takeover", "no leader need be replaced in these runs"
    LATE_FAULTS = "late-faults", "the program prints only changes, and the faults should cause none"
    EARLY_FAULTS = "early-faults", "the faults need test only the start-up"
    SHORT_FAULTS = "short-faults", "the faults outlast the program's timeouts"
    NO_EFFECT = "no-effect", "a listed kind of fault need not reach the program"
    MISSED_TRIGGER = "missed-trigger", "a scripted fault may begin without its line"
    MISSING_ROLE = "missing-role", "a fault may be omitted if no node has the role that it names"
    HARMLESS_EXCEPTION = "harmless-exception", "the program does not need a thread that has died of an exception"
    SPARED_FILES = "spared-files", "the files that a power loss spares need no test"
    SILENT_NODE = "silent-node", "a node need not answer the workload"
    NEAR_SUCCESS = "near-success", "a reply whose numbers differ from those of a success acknowledges nothing"
    LONE_NODE = "lone-node", "a node need not exchange packets with the others"
    SHIFTED_TIMES = "shifted-times", "the times in the trace do not come from a shifted clock"


DOUBTS_OF_RUNS = frozenset(
    (
        DoubtName.NO_TAKEOVER,
        DoubtName.LATE_FAULTS,
        DoubtName.EARLY_FAULTS,
        DoubtName.SHORT_FAULTS,
        DoubtName.NO_EFFECT,
        DoubtName.MISSED_TRIGGER,
        DoubtName.MISSING_ROLE,
        DoubtName.HARMLESS_EXCEPTION,
        DoubtName.SPARED_FILES,
        DoubtName.SILENT_NODE,
        DoubtName.NEAR_SUCCESS,
        DoubtName.LONE_NODE,
        DoubtName.SHIFTED_TIMES,
    )
)
DOUBT_NAMES = {name.text: name for name in DoubtName}
