"""The error raised for an unreadable trace, with its location and a remedy."""

from dscheck.traces.events.event import Place

# The refusals of a log that is well-formed, but whose lines mean nothing yet. A draft of `--word` may replace them.
NO_LINE_RECOGNIZED = "no line was recognized as an event"
NO_NAME_RECOGNIZED = "no event was recognized by its name"
NO_NODE = "the event has no `node`"
NO_KEY_OF_NODE = "no key names the node of this event"
NO_LINE_OF_SYSTEM = "no line of the recognized system reports a role with its term"
NOT_UNDERSTOOD = frozenset({NO_LINE_OF_SYSTEM, NO_LINE_RECOGNIZED, NO_NAME_RECOGNIZED, NO_NODE, NO_KEY_OF_NODE})


class TraceError(Exception):
    """A trace or a mapping file cannot be read.

    Attributes:
        place: the location of the error. Line 0 refers to the whole file.
        message: what is wrong, including the offending value.
        help: a remedy, or an empty string.
        chosen: why the file was read in this format; empty if no format had been chosen.
    """

    def __init__(self, place: Place, message: str, help_text: str = "", chosen: str = "") -> None:
        super().__init__(place, message, help_text, chosen)
        self.place = place
        self.message = message
        self.help = help_text
        self.chosen = chosen

    def __str__(self) -> str:
        where = str(self.place) if self.place.line else self.place.file
        lines = [f"{where}: {self.message}"]
        if self.chosen:
            lines.append(f"  format: {self.chosen}")
        if self.help:
            lines.append(f"  help: {self.help}")
        return "\n".join(lines)


class NothingRecognized(TraceError):
    """A file has records, but none of them is an event."""


class UnreadableTime(TraceError):
    """A field that is stated to be the time holds something else."""


def truncated(text: str, width: int = 60) -> str:
    """Cut a text down to a width, and mark the cut."""
    return text if len(text) <= width else text[: width - 1] + "…"


def shortened(text: str, width: int = 60) -> str:
    """Quote text for a message, truncated to the given width."""
    return repr(truncated(text, width))


class PipeNotKept(MemoryError):
    """A pipe must be read again, but there was no space for its copy. Like any lack of memory, that gives unknown."""


def no_event(file: str, what: str) -> TraceError:
    """Return the error for a file without events, which must never be accepted."""
    return TraceError(Place(file, 0), f"the file has no events: {what}")
