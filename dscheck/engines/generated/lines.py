"""A writer of indented Python source that enforces the nesting limits of the Python compiler."""

from collections.abc import Iterator
from contextlib import contextmanager

from dscheck.engines.simplify import TooLong

_MAX_CHARACTERS = 60_000  # per rule
_MAX_INDENTATION = 90  # Python rejects 100 levels of indentation
_MAX_BLOCKS = 18  # Python rejects more than 20 nested loops and `try` blocks


class Lines:
    """Accumulates the source of one rule in `lines`."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self._depth = self._blocks = self._characters = 0

    def put(self, text: str) -> None:
        """Append a line.

        Raises:
            TooLong: The code is nested too deeply, or is too long to be worth compiling.
        """
        self.lines.append(" " * self._depth + text)
        self._characters += self._depth + len(text) + 1
        if self._characters > _MAX_CHARACTERS or self._depth > _MAX_INDENTATION or self._blocks > _MAX_BLOCKS:
            raise TooLong

    @contextmanager
    def block(self, head: str) -> Iterator[None]:
        """Emit `head` and indent the lines emitted in the block. An empty block gets a `pass`."""
        self.put(head)
        around = self._blocks
        first = len(self.lines)
        self._depth += 1
        self._blocks = 0 if head.startswith("def ") else around + head.startswith(("for ", "try:"))
        yield
        if len(self.lines) == first:
            self.put("pass")
        self._depth -= 1
        self._blocks = around
