"""The data model of a history diagram: the operations on one object, and a linearization of as many as possible."""

from typing import Literal

from dscheck.base.record import record


@record
class OperationEnd:
    """The invocation or the completion of an operation.

    Attributes:
        position: the 0-based position of the event in the real-time order of the trace.
        line: its line number.
        file: its file; empty for the file of the timeline.
        microseconds: its timestamp, relative to the first event of the trace; None if it has none or is earlier.
        source: the text of its line, abbreviated. Only operations near the focus have it.
    """

    position: int
    line: int
    file: str = ""
    microseconds: int | None = None
    source: str = ""


@record
class TimelineOperation:
    """One call by one client.

    Attributes:
        client: the name of the calling process.
        text: the operation without its key, such as `read → 3`.
        outcome: `ok`, `fail` if it had no effect, or `info` if it may take effect at any later time or never.
        invocation: where it starts.
        completion: where it returns, fails or times out; None if it is still open at the end of the trace.
        state: the state of the object after it, if it is in the timeline's `order` and changes the state. For a
            transaction, the registers that it writes.
        role: its part in the explanation of a rejection.
        pending: whether it is an indeterminate update that the timeline's linearization leaves unused.
    """

    client: str
    text: str
    outcome: Literal["ok", "fail", "info"]
    invocation: OperationEnd
    completion: OperationEnd | None = None
    state: str = ""
    role: str = ""
    pending: bool = False


@record
class Timeline:
    """The history of one object, or a window of it. Operations are referred to by their index in `operations`.

    Attributes:
        key: names the object, such as `key 'x'`; empty if the history has no keys.
        model: the name of its sequential specification.
        file: the trace file.
        operations: the operations in invocation order.
        focus: the operation at which the diagram opens.
        order: a linearization of the history or, if it is rejected, of its longest valid prefix. None if the budget
            for finding it ran out.
        initial: the state of the object before the first operation of `order`.
        impossible: the first operation whose return no linearization explains; None if the history is accepted.
        alternatives: some results that this operation could have returned.
        earlier: the number of omitted operations on this object that are invoked before the focus.
        later: the number of omitted operations on this object that are invoked after the focus.
        other_objects: the number of objects of the history that have no timeline.
    """

    key: str
    model: str
    file: str
    operations: tuple[TimelineOperation, ...]
    focus: int
    order: tuple[int, ...] | None
    initial: str
    impossible: int | None = None
    alternatives: tuple[str, ...] = ()
    earlier: int = 0
    later: int = 0
    other_objects: int = 0
