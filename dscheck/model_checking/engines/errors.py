"""Exceptions for models that an engine does not support, and for unusable checkpoints, disks and clusters."""

from pathlib import Path

from dscheck.base.diagnostics import Refused, UserError
from dscheck.base.source import Span
from dscheck.model_checking.search.exploration import Exploration


class Prevented(Refused):
    """A part of the spec rules out a reduction that would otherwise suit it. `span` locates that part, if known."""

    def __init__(self, reason: str, span: Span | None = None) -> None:
        super().__init__(reason)
        self.span = span


class CheckpointError(UserError):
    """A checkpoint cannot be saved or resumed. The message gives the folder and the reason."""


class PlaceError(UserError):
    """The disk folder or cluster of a search cannot be used."""


def usable_disk(folder: Path) -> Path:
    """Create the folder if necessary, check that it is writable, and return it.

    Raises:
        PlaceError: no file can be created in it.
    """
    import tempfile

    try:
        folder.mkdir(parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=folder).close()
    except OSError as problem:
        why = "it is not a folder" if isinstance(problem, FileExistsError) else str(problem.strerror).lower()
        raise PlaceError(f"states cannot be kept in {folder}: {why}", "give --disk a folder to write in") from problem
    return folder


class InterpreterLimit(Refused):
    """The system exceeds a limit of the native engine's interpreter.

    Attributes:
        partial: what the search had found by then, if it had begun.
    """

    def __init__(self, reason: str, partial: Exploration | None = None) -> None:
        super().__init__(reason)
        self.partial = partial
