"""Interprets the replies of a data store to the operations that a `[workload]` of `dscheck run` sends it.

The user gives only commands such as `redis-cli get $KEY`, and does not say what their output means. Exit codes mislead:
`redis-cli` prints READONLY and exits with 0, and `curl -f` exits with 22 for both 404 and 503. So before any fault, the
*trial* (see `trial`) performs each operation on the healthy store, and learns its reply. A later reply counts only if
it equals a learned one, once the key and the values are *masked* by placeholders:

    exit 0: {"key": "$KEY", "value": $VALUE}     a read of that value
    exit 22: curl: (22) ... error: 404           a read of a missing key
    anything else                                *indeterminate*: it may or may not have taken effect

dscheck generates all values, and gives them seven digits, so that they can be found in any format.
"""

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import field
from typing import NamedTuple, Protocol

from dscheck.base.record import record
from dscheck.fault_injection.config.workload import CAS, READ, WRITE
from dscheck.traces.runner.excerpts.masking import masked

FIRST_VALUE = 7_000_001  # Few other numbers in a reply have seven digits.
LAST_VALUE = 9_999_999
VALUE_MASK = "$VALUE"
# The meanings of replies, besides the plain success of each operation. `cas` is compare-and-set.
MISSING = "read of a missing key"
MISMATCH = "cas that does not match"
OVERWRITE = "write to an existing key"

_VALUE = re.compile(r"(?<![0-9])[1-9][0-9]{6}(?![0-9])")
_WORD = re.compile(r"\$?\w+")
_MAX_QUOTED = 200  # characters

Result = int | list[int] | bool | None


class Indeterminate(Exception):
    """An operation may take effect at any time, or never. The message quotes what came instead of a known reply."""


class Request(NamedTuple):
    """An operation with its arguments, all of which dscheck has generated."""

    operation: str
    key: str = ""
    value: int | None = None
    old: int | None = None


@record
class Reply:
    """What an operation has returned. Two replies are equal if they differ only in their keys and values.

    Attributes:
        code: the exit code of a command; None for a method.
        text: with the key and the values masked.
        values: the values that were masked, in order.
    """

    code: int | None
    text: str
    values: tuple[int, ...] = field(default=(), compare=False)

    @property
    def is_silent_failure(self) -> bool:
        """Whether it fails without saying why, so that other errors would look the same."""
        return bool(self.code) and not self.text

    def __str__(self) -> str:
        text = shortened(self.text)
        if self.code is None:
            return text
        return f"exit {self.code}: {text}" if text else f"exit {self.code}, no output"


class Connection(Protocol):
    """The connection of one client to one node. It carries one request at a time."""

    def send(self, request: Request, seconds: float) -> Reply:
        """Perform a request once, or raise `Indeterminate` after at most `seconds`."""


def trial_key(number: int) -> str:
    """Return a key for the trial. It is as long as those of `work_key`, since a table's layout may depend on that."""
    return f"try{number:05}"


def work_key(number: int) -> str:
    """Return a key for the operations that are recorded. None is a prefix of another."""
    return f"key{number:05}"


def reply_of_command(code: int, output: str, key: str) -> Reply:
    """Mask the key and the values in the output of a command."""
    text = output.replace(key, "$KEY") if key else output
    return Reply(code, _VALUE.sub(VALUE_MASK, text).strip(), tuple(map(int, _VALUE.findall(text))))


def timed_out(seconds: float) -> Indeterminate:
    """Return the error for an operation that has not ended in time."""
    return Indeterminate(f"no reply within {seconds:g} s")


def shortened(text: str) -> str:
    """Return the beginning of a text, on one line and without secrets, such as the password in a URL."""
    line = masked(" ".join(text[: 10 * _MAX_QUOTED].split()))
    return line if len(line) <= _MAX_QUOTED else f"{line[:_MAX_QUOTED]}…"


def elements_of(reply: Reply, known: Reply) -> list[int]:
    """Return the elements that a read of a set lists, or an empty list if the reply is not understood.

    `known` is the learned reply for a set of one element. A larger set has a longer reply, so the two cannot be equal.
    Instead, `reply` must have no new word, and show each element as often as `known` does: twice, say, as a row's name
    and as its value.
    """
    if reply.code != known.code or not set(_WORD.findall(reply.text)) <= set(_WORD.findall(known.text)):
        return []
    mentions = known.text.count(VALUE_MASK)
    if any(count % mentions for count in Counter(reply.values).values()):
        return []
    return sorted(reply.values)[::mentions]


@record
class LearnedReplies:
    """The replies of a healthy store.

    Attributes:
        replies: by their meaning, which is the name of an operation or `MISSING`. If the workload has `cas`, there is
            also `MISMATCH`. `OVERWRITE` is there only if its reply differs from that of the first write.
        is_set: the workload adds values to a set, and does not write registers.
    """

    replies: Mapping[str, Reply]
    is_set: bool

    def result_of(self, operation: str, reply: Reply) -> Result:
        """Return what a read has found, whether a `cas` has matched, or None for another update.

        Raises:
            Indeterminate: the reply is not known.
        """
        if operation == READ:
            return self._result_of_read(reply)
        if reply == self.replies[operation]:
            return True if operation == CAS else None
        if operation == WRITE and reply == self.replies.get(OVERWRITE):
            return None
        if operation == CAS and reply == self.replies[MISMATCH]:
            return False
        raise Indeterminate(str(reply))

    def _result_of_read(self, reply: Reply) -> Result:
        if reply == self.replies[MISSING]:
            return [] if self.is_set else None
        if self.is_set and (elements := elements_of(reply, self.replies[READ])):
            return elements
        if reply == self.replies[READ] and len(set(reply.values)) == 1:
            return reply.values[0]
        raise Indeterminate(str(reply))
