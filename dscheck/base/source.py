"""Source files, character spans, and conversion from offsets to lines and columns."""

import re
from bisect import bisect_right
from contextlib import suppress
from dataclasses import field, replace
from functools import lru_cache
from pathlib import Path

from dscheck.base.decoding import decoded
from dscheck.base.record import record

_COMMENT = re.compile(r'("[^"]*")|#.*')  # A string is matched first, since it may contain `#`.
_REFERENCE = re.compile(r'^(?:refines|linearizable)\b[^"#\n]*"([^"\n]*)"', re.MULTILINE)


@record
class Span:
    """Half-open range `[start, end)` of the characters of one source file.

    Attributes:
        calls: For the whole of an inlined function, the calls that it replaces, outermost first.
        wording: For generated code that the range does not spell out, the text to quote, such as `not SYNC` for the
            guard of a step in the `else` of `if SYNC:`.
    """

    start: int
    end: int
    calls: tuple[Span, ...] = field(default=(), compare=False, repr=False)
    wording: str = field(default="", compare=False, repr=False)

    def __lt__(self, other: Span) -> bool:
        return (self.start, self.end) < (other.start, other.end)

    def to(self, other: Span) -> Span:
        """The smallest span that covers this one and `other`."""
        return Span(min(self.start, other.start), max(self.end, other.end))


@record
class SourceFile:
    """The text of one spec.

    Attributes:
        path: The name shown in diagnostics: a path, or `<text>`.
        text: The contents, with line endings normalised to LF.
        referenced: A snapshot of the specs that `refines` and `linearizable` name, each with its path as written.
            It takes part in equality, so caches and `--watch` notice when one of them changes.
        is_example: Whether this is a shipped example that stands in for a missing referenced file.
    """

    path: str
    text: str = field(repr=False)
    referenced: tuple[SourceFile, ...] = field(default=(), repr=False)
    is_example: bool = field(default=False, repr=False)

    def with_references(self) -> SourceFile:
        """Return this file with a snapshot of the files that it names, unless it has one.

        Paths are relative to this file; a bare file name that does not exist there names a shipped example.
        Unreadable files are left out, and the analysis reports them.
        """
        if self.referenced:
            return self
        files = []
        for name in dict.fromkeys(_REFERENCE.findall(self.text)):
            with suppress(OSError, ValueError):
                is_local = Path(name).name != name or (self.folder / name).exists()
                path = (self.folder if is_local else examples_folder()) / name
                if path.is_file():
                    files.append(replace(SourceFile.of_bytes(name, path.read_bytes()), is_example=not is_local))
        return replace(self, referenced=tuple(files)) if files else self

    @property
    def folder(self) -> Path:
        """The directory of this file, or the working directory for a spec that was given as text."""
        if self.path.startswith("file:"):  # The language server names documents by URI.
            from urllib.parse import urlsplit
            from urllib.request import url2pathname

            return Path(url2pathname(urlsplit(self.path).path)).parent
        return Path(self.path).parent

    @staticmethod
    def read(path: Path) -> SourceFile:
        """Read a file, with the specs that it names.

        Raises:
            OSError: the file cannot be read.
        """
        return SourceFile.of_bytes(str(path), path.read_bytes()).with_references()

    @staticmethod
    def of_bytes(path: str, data: bytes) -> SourceFile:
        """Decode `data`, dropping a byte-order mark and normalising line ends."""
        return SourceFile(path, decoded(data))

    @property
    def line_starts(self) -> tuple[int, ...]:
        """Offset of the first character of each line."""
        return _line_starts(self.text)

    def position(self, offset: int) -> tuple[int, int]:
        """Line and column of `offset`, both counted from 1."""
        line = bisect_right(self.line_starts, offset)
        return line, offset - self.line_starts[line - 1] + 1

    def line_of(self, span: Span | None) -> int:
        """Return the 1-based line on which `span` starts, or 0 for None."""
        return 0 if span is None else self.position(span.start)[0]

    def span_of_line(self, number: int) -> Span:
        """Return the span of the 1-based line `number`, without its indentation and line ending."""
        text = self.line(number)
        end = self.line_starts[number - 1] + len(text)
        return Span(end - len(text.lstrip()), end)

    def line(self, number: int) -> str:
        """The text of line `number` (from 1), without its line end."""
        start = self.line_starts[number - 1]
        end = self.text.find("\n", start)
        return self.text[start:] if end < 0 else self.text[start:end]

    def slice(self, span: Span) -> str:
        """The characters of `span`."""
        return self.text[span.start : span.end]

    def balanced(self, span: Span) -> Span:
        """Widen a span from one operand to another by the parentheses around them, which their own spans omit."""
        depth = least = 0
        for character in _COMMENT.sub("", self.slice(span)):
            depth += (character == "(") - (character == ")")
            least = min(least, depth)
        start, end = span.start, span.end
        for _ in range(-least):
            start = self.text.rfind("(", 0, start)
        for _ in range(depth - least):
            end = self.text.find(")", end) + 1
        return Span(start, end) if 0 <= start < end else span

    def unused_name(self, name: str) -> str:
        """Return `name`, with as many underscores after it as it needs to occur nowhere in the text."""
        while name in self.text:
            name += "_"
        return name

    def words(self, span: Span) -> str:
        """Return the text of `span` on one line, with each run of whitespace collapsed to one space."""
        return span.wording or " ".join(on_one_line(self.slice(span)).split())


def on_one_line(text: str) -> str:
    """Join the lines of a piece of a spec with spaces, without the comments between them."""
    if "\n" not in text:
        return text
    *continued, last = text.split("\n")
    lines = (*(_COMMENT.sub(r"\1", line) for line in continued), last)
    return " ".join(filter(None, map(str.strip, lines)))


def examples_folder() -> Path:
    """Return the wheel's copy of specs/, or the original in an editable installation."""
    package = Path(__file__).parents[1]
    return package / "specs" if (package / "specs").is_dir() else package.parent / "specs"


def contents_with_references(path: Path) -> bytes:
    """Return the bytes of a file and of the specs that it names, for use in a cache key."""
    data = path.read_bytes()
    source = SourceFile.of_bytes(str(path), data).with_references()
    return b"\0".join([data, *(file.text.encode() for file in source.referenced)])


@lru_cache(maxsize=8)
def _line_starts(text: str) -> tuple[int, ...]:
    return (0, *(offset + 1 for offset, character in enumerate(text) if character == "\n"))
