"""Terminal output. Results go to stdout and everything else to stderr, in colour where supported."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TextIO

import click

from dscheck.base.diagnostics import UserError
from dscheck.host.terminal import is_closed_pipe, supports_colour
from dscheck.report.text.columns import IN_ASCII, printable
from dscheck.report.text.style import Role, Style, plain

_COLOURS: dict[Role, dict[str, object]] = {
    "heading": {"bold": True},
    "good": {"fg": "green", "bold": True},
    "bad": {"fg": "red", "bold": True},
    "unsure": {"fg": "yellow", "bold": True},
    "name": {"bold": True},
    "place": {"fg": "blue"},
    "dim": {"dim": True},
    "caret": {"fg": "red"},
    "note": {"fg": "cyan"},
}


def wants_colour(stream: TextIO) -> bool:
    """Decide on colour from `NO_COLOR`, `FORCE_COLOR`, `TERM=dumb` and `isatty`, in that order."""
    if os.environ.get("NO_COLOR"):
        return False
    if os.environ.get("FORCE_COLOR"):
        return True
    return os.environ.get("TERM") != "dumb" and supports_colour(stream)


def style_for(stream: TextIO) -> Style:
    """Return the coloured or plain style, whichever suits `stream`."""
    return _coloured if wants_colour(stream) else plain


def _coloured(role: Role, text: str) -> str:
    return click.style(text, **_COLOURS[role]) if text.strip() else text  # type: ignore[arg-type]


def prepare_streams() -> None:
    """Make stdout and stderr escape characters that their encoding lacks, instead of raising an error."""
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError):  # A test or an embedding program has replaced the stream.
            stream.reconfigure(errors="backslashreplace")  # type: ignore[union-attr]


def with_ascii_fallback(text: str, stream: TextIO) -> str:
    """Replace box-drawing characters with ASCII if `stream` cannot encode the text."""
    try:
        text.encode(getattr(stream, "encoding", None) or "utf-8")
    except UnicodeEncodeError:
        return text.translate(IN_ASCII)
    return text


def write_stdout(text: str, *, document: bool = False) -> None:
    """Write to stdout, ignoring a closed pipe as in `dscheck … | head`.

    A `document` is meant for a file or another program. It is UTF-8 with LF line endings, whatever the code page.

    Raises:
        click.ClickException: the write failed for another reason, such as a full disk.
    """
    try:
        if document and hasattr(sys.stdout, "buffer"):
            sys.stdout.flush()
            unwritten = memoryview(text.encode("utf-8", "backslashreplace"))
            while unwritten:  # With PYTHONUNBUFFERED, a write may be partial.
                unwritten = unwritten[sys.stdout.buffer.write(unwritten) :]
        else:
            sys.stdout.write(with_ascii_fallback(text, sys.stdout))
        sys.stdout.flush()
    except OSError as error:
        # Python flushes stdout again at exit, which would print a second error.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        if not is_closed_pipe(error):
            raise click.ClickException(f"the output cannot be written: {(error.strerror or '').lower()}") from error


def write_stderr(text: str) -> None:
    """Write a line to stderr, ignoring I/O errors."""
    with suppress(OSError):
        sys.stderr.write(text + "\n")
        sys.stderr.flush()


def os_error_text(error: OSError) -> str:
    """Return the operating system's error message in lowercase."""
    return (error.strerror or str(error)).lower()


@contextmanager
def reading(name: str) -> Iterator[None]:
    """Turn I/O errors raised while reading the file `name` into user-facing errors."""
    try:
        yield
    except OSError as error:
        raise UserError(f"cannot read {name}: {os_error_text(error)}") from error


def print_error(message: str, *, help: str = "") -> None:  # noqa: A002
    """Print an error to stderr.

    Args:
        message: one lowercase sentence.
        help: the suggested remedy.
    """
    style = style_for(sys.stderr)
    write_stderr(style("bad", "error") + f": {_printable_lines(message)}")
    if help:
        write_stderr(f"   = {style('note', 'help')}: {_printable_lines(help)}")


def _printable_lines(text: str) -> str:
    """Show control characters as symbols, since an error may quote a file that somebody else has written."""
    return "\n".join(map(printable, text.split("\n")))


def print_internal_error(error: Exception) -> None:
    """Print an internal error to stderr, with instructions for reporting it."""
    from dscheck.base.internal_errors import describe_internal_error

    diagnostic = describe_internal_error(error)
    print_error(diagnostic.message, help=diagnostic.help)
