"""Finds the stack traces of Python, Go, Node.js and the JVM in the output of a process, and shortens them.

The report of a failed `dscheck run` quotes the exception that may have caused the failure, and has room for only a few
lines. The innermost frame is often in a library, as in `socket.py`, and a Go panic may list every goroutine. So the
*gist* of a trace is its message, the thread that it has ended, and the innermost frames of the program's own code.

The log reader has already marked the lines that look like parts of a trace, in `Line.in_stack_trace`. Below, a line is
given by its index in the output, and `floor` is the index at which the previous trace has ended.
"""

import re
from collections.abc import Iterator, Sequence

from dscheck.base.record import record
from dscheck.fault_injection.output.run_log import Line
from dscheck.traces.logs.syntax.service_logs.log_lines import TRACEBACK_START

_MAX_FRAMES = 2
_MAX_MESSAGES = 3  # of chained exceptions
_MAX_MESSAGE_LINES = 12  # between the start of a message and its first frame, as in a failed assertion of Node.js
_LIBRARY = re.compile(
    r'/lib/python\d|-packages/|"<frozen '
    r"|\bat (?:java|javax|jdk|sun|kotlin|scala)\.|\bnode:|/node_modules/"
    r"|/pkg/mod/|/go[\d.-]*/src/(?![^/]*\.)"  # The standard library has no domain name.
)
_UNCAUGHT = re.compile(r"Exception in thread |Task exception was never retrieved|\A(?:panic|fatal error): ")

_PYTHON_MARGIN = " |+>"  # of exception groups, and of loguru
_GROUP_MARGIN = re.compile(r" +(?:\||\+-)")
_PYTHON_MESSAGE = re.compile(r"[\w.]+(?:: |\Z)")
_PYTHON_LINKS = ("During handling of the above exception", "The above exception was the direct cause")
_GOROUTINE = re.compile(r"goroutine \d+ .*\]:\Z")
_GO_PLACE = re.compile(r"\t\S.*:\d+(?: |\Z)")
_GO_MESSAGE = re.compile(r"\A(?:panic|fatal error): |\bpanic serving ")
_NAMES_EXCEPTION = re.compile("Error|Exception")


@record
class StackTrace:
    """A stack trace, which has the lines with the indices from `start` to just before `end`.

    Attributes:
        gist: the lines to quote, in the order of the output. They include the `message`.
        uncaught_mark: the words by which its runtime says that it has ended a thread, a task or the process, if any.
    """

    start: int
    end: int
    message: Line
    gist: tuple[Line, ...]
    uncaught_mark: str

    @property
    def is_uncaught(self) -> bool:
        """Whether it has ended a thread, a task or the process."""
        return bool(self.uncaught_mark)


def stack_traces(lines: Sequence[Line]) -> Iterator[StackTrace]:
    """Yield the stack traces among the lines of one process, which must not be blank."""
    at = floor = 0
    while at < len(lines):
        line = lines[at]
        trace = None
        if line.in_stack_trace and _is_python_heading(line):
            trace = _of_python(lines, floor, at)
        elif line.in_stack_trace and at > floor and _is_frame(line):
            trace = _of_jvm_or_node(lines, floor, at)
        elif at > floor and _GOROUTINE.match(line.text):
            trace = _of_go(lines, floor, at)
        at += 1
        if trace:
            yield trace
            at = floor = trace.end


def _trace(lines: Sequence[Line], start: int, end: int, message: int, others: Sequence[int]) -> StackTrace:
    quoted = {message, *(at for at in (start, *others) if not _is_python_heading(lines[at]))}
    gist = tuple(lines[at] for at in sorted(quoted))
    mark = _UNCAUGHT.search(lines[start].text)
    return StackTrace(start, end, lines[message], gist, mark[0].strip() if mark else "")


def _own(lines: Sequence[Line], frames: Sequence[int]) -> list[int]:
    """Return the first few of these frames that are not in a library, or else the very first."""
    return [at for at in frames if not _LIBRARY.search(lines[at].text)][:_MAX_FRAMES] or list(frames[:1])


def _nearest(lines: Sequence[Line], pattern: re.Pattern[str], floor: int, end: int, reach: int) -> int | None:
    """Return the last of the `reach` lines before `end` that matches, but none before `floor`."""
    return next((at for at in reversed(range(max(floor, end - reach), end)) if pattern.search(lines[at].text)), None)


# --- Python, which names the exception last ---


def _is_python_heading(line: Line) -> bool:
    return TRACEBACK_START.removesuffix(":") in line.text


def _of_python(lines: Sequence[Line], floor: int, heading: int) -> StackTrace | None:
    end = heading + 1
    while end < len(lines) and (lines[end].in_stack_trace or _GROUP_MARGIN.match(lines[end].text)):
        if lines[end].text.startswith(TRACEBACK_START) and not lines[end - 1].text.startswith(_PYTHON_LINKS):
            break
        end += 1
    frames, sources, messages = [], set(), []
    for at in range(heading + 1, end):
        text = lines[at].text.lstrip(_PYTHON_MARGIN)
        if text.startswith("File "):
            frames.append(at)
        elif frames[-1:] == [at - 1] and lines[at].text.startswith(" "):
            sources.add(at)
        elif _PYTHON_MESSAGE.match(text):
            messages.append(at)
    # If the class is not named like an exception, its message was not marked. It is the line after the last frame.
    if end < len(lines) and frames and frames[-1] > max(messages, default=0):
        messages.append(end)
        end += 1
    if not frames or not messages:
        return None
    own = _own(lines, frames[::-1])
    quoted = [*own, *sources.intersection(at + 1 for at in own), *messages[-_MAX_MESSAGES:]]
    thread = _nearest(lines, _UNCAUGHT, floor, heading, 2)  # asyncio describes the task in between.
    return _trace(lines, heading if thread is None else thread, end, messages[-1], quoted)


# --- The JVM and Node.js ---


def _is_frame(line: Line) -> bool:
    return line.text.lstrip().startswith("at ")


def _of_jvm_or_node(lines: Sequence[Line], floor: int, first: int) -> StackTrace:
    end = first
    cause = None
    while end < len(lines) and lines[end].in_stack_trace and lines[end].text.startswith((" ", "\t", "Caused by: ")):
        if lines[end].text.startswith("Caused by: "):
            cause = end
        end += 1
    quoted = _own(lines, [at for at in range(first, cause or end) if _is_frame(lines[at])])
    if cause:
        quoted += [cause, *_own(lines, [at for at in range(cause, end) if _is_frame(lines[at])])]
    named = _nearest(lines, _NAMES_EXCEPTION, floor, first, _MAX_MESSAGE_LINES)
    message = first - 1 if named is None else named
    return _trace(lines, message, max(end, first + 1), message, [first - 1, *quoted])


# --- Go, where a frame has two lines: the function, and then its file and line number ---


def _of_go(lines: Sequence[Line], floor: int, heading: int) -> StackTrace:
    end = heading + 1
    places = []
    others = len(lines)  # where the next goroutine begins
    while end < len(lines):
        if end + 1 < len(lines) and _GO_PLACE.match(lines[end + 1].text):
            places.append(end + 1)
            end += 2
        elif _GOROUTINE.match(lines[end].text):
            others = min(others, end)
            end += 1
        elif lines[end].text.startswith("..."):  # `...12 frames elided...`
            end += 1
        else:
            break
    places = [at for at in places if at < others]
    in_main = [at for at in places if lines[at - 1].text.startswith("main.")]  # /go/src/app looks like a library.
    own = sorted({*in_main, *(at for at in places if not _LIBRARY.search(lines[at].text))})[:_MAX_FRAMES] or places[:1]
    named = _nearest(lines, _GO_MESSAGE, floor, heading, _MAX_MESSAGE_LINES)
    message = heading - 1 if named is None else named
    return _trace(lines, message, end, message, [*own, *(at - 1 for at in own)])
