"""What a trace check declares about itself. Each check has one `DEFINITION`, which the registry lists."""

from collections.abc import Callable, Mapping
from dataclasses import field
from enum import Enum, auto

from dscheck.base.diagnostics import UserError
from dscheck.base.record import record
from dscheck.traces.account import Subject
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import HEADER_FIELDS, header_value
from dscheck.traces.finding import TraceFinding
from dscheck.traces.options import VerifyOptions

RunCheck = Callable[[Trace, VerifyOptions], TraceFinding]
EVERY_EVENT = "*"
# Parts of `TraceCheck.reads` that several checks share.
OF_MESSAGES = {"send": "msg peer", "recv": "msg peer", "vc": "vc"}
OF_OPERATIONS = {EVERY_EVENT: "f key value"}


class WrongQuestion(UserError):
    """An option of trace verification is invalid, such as an unknown check or model, or a malformed duration."""


class Joining(Enum):
    """Whether a check that nobody requested runs on a trace."""

    NO = auto()
    BESIDE = auto()  # in addition to the default checks
    INSTEAD = auto()  # in place of those that it `replaces`


class Finality(Enum):
    """Whether a violation in the first lines of a log is one in the whole log, if those lines are read alike."""

    NONE = auto()  # The check may only await a later line, such as a final read.
    FINAL = auto()
    IF_PROMPT = auto()  # It is final if no line is written late, as by a client that buffers its history.


@record
class TraceCheck:
    """A check of recorded traces.

    Attributes:
        name: the name that `--checks` accepts.
        options: the main fields of `VerifyOptions` that it reads. The header may set those that it has too.
        required_by: the options that make no sense without it. With one, a trace to which it does not apply is unknown.
        validate: raises `WrongQuestion` if one of its options is invalid. It is called even if the check does not run.
        by_name: it runs only when it is requested.
        selected_by: an option that requests it, as `--checks` does.
        replaces: the default checks that do not run if that option is set.
        joins: decides whether a trace calls for this check, although it is not requested.
        of_history: it must examine every invocation and completion before it may accept.
        in_real_time: it takes file order as real-time order, whatever the header says.
        subjects: the parts of the events that it may read. By default, these are those of a history.
        reads: the fields that it compares, by the events in which it does: those of a topic such as `send`, those
            with some field, or `EVERY_EVENT`. A stated field that no check lists here prevents an acceptance.
        finality: whether its violations stay, however the log goes on.
        repairable: the kinds of violation that a later line can repair in spite of that.
    """

    name: str
    run: RunCheck
    options: tuple[str, ...] = ()
    required_by: tuple[str, ...] = ()
    validate: Callable[[VerifyOptions], None] | None = None
    by_name: bool = False
    selected_by: str | None = None
    replaces: tuple[str, ...] = ()
    joins: Callable[[Trace, VerifyOptions], Joining] | None = None
    of_history: bool = False
    in_real_time: bool = False
    subjects: frozenset[Subject] = frozenset({Subject.OPERATIONS, Subject.TIMES})
    reads: Mapping[str, str] = field(default_factory=OF_OPERATIONS.copy, compare=False)
    finality: Finality = Finality.NONE
    repairable: tuple[str, ...] = ()

    def is_selected(self, options: VerifyOptions) -> bool:
        """Whether its own option requests the check."""
        return self.selected_by is not None and options.is_set(self.selected_by)


def is_given(name: str, trace: Trace, options: VerifyOptions) -> bool:
    """Whether an option, or the header field of the same name, is set."""
    return options.is_set(name) or (name in HEADER_FIELDS and bool(header_value(trace.header, name)))


def words_of(trace: Trace, options: VerifyOptions) -> dict[str, str]:
    """Return the renamings of the header and the options, in lower case."""
    words = (*(header_value(trace.header, "words") or {}).items(), *options.words.items())
    return {word.lstrip(":").lower(): name.lstrip(":").lower() for word, name in words}
