"""The location of a line in a log."""

from dscheck.base.record import record


@record
class Place:
    """The source location of an event.

    Attributes:
        file: the name as given on the command line; `-` for standard input.
        line: the line number, starting at 1.
    """

    file: str
    line: int

    def __str__(self) -> str:
        return f"{self.file}:{self.line}"
