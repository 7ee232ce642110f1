"""The bindings of `line_shapes.h` and `free_text.h` in `runtime/c/histories`, which find what lines have in common."""

import ctypes
from enum import IntEnum
from typing import Any, NamedTuple

from dscheck.traces.events.arrays import Bytes, Numbers, first_occurrences, np

LEAST_MASK = 0xFD
MASK_OF_ID = 0xFF
MAX_SLOTS = 64
FIRST_SLOT = 0x80
KEEP_ALL = 0xFF


class SlotKind(IntEnum):
    """The first byte of a slot. The header defines each kind of free text."""

    NUMBER = 0xF5
    WORD = 0xF6
    PROSE = 0xF7
    PROSE_WITH_MARKS = 0xF8
    PROSE_WITH_PORT = 0xF9
    PROSE_WITH_TIME = 0xFA


class NumberedShapes(NamedTuple):
    """The shapes of some lines.

    Attributes:
        masked: their bytes, of which those in a value are at least `LEAST_MASK`.
        shapes: for each line, the number of its shape.
        starts: the offset of each line, and that of the end.
    """

    masked: Bytes
    shapes: Numbers
    starts: Numbers


def number_shapes(library: ctypes.CDLL, text: Bytes, lines: int) -> NumberedShapes:
    """Find the shapes of a text that has `lines` lines, each with a newline.

    Raises:
        MemoryError: the system refused memory.
    """
    masked, shapes, starts = found = NumberedShapes(
        text.copy(), np.empty(lines, np.int64), np.empty(lines + 1, np.int64)
    )
    if _call(library.number_shapes, masked, len(text), lines, shapes, starts) < 0:
        raise MemoryError("no memory is left for reading the log")
    return found


def number_spans(library: ctypes.CDLL, text: Bytes, starts: Numbers, ends: Numbers) -> tuple[Numbers, Numbers]:
    """Number the distinct texts in some spans. Return the number of each span, and the first span with each number.

    Raises:
        MemoryError: the system refused memory.
    """
    codes = np.empty(len(starts), np.int64)
    if (count := _call(library.number_spans, text, *_offsets(starts, ends), len(starts), codes)) < 0:
        raise MemoryError("no memory is left for reading the log")
    return codes, first_occurrences(codes, count)


def join_spans(library: ctypes.CDLL, text: Bytes, starts: Numbers, ends: Numbers) -> bytes:
    """Return the texts in some spans, each followed by a newline."""
    joined = np.empty(int((ends - starts).sum()) + len(starts), np.uint8)
    _call(library.join_spans, text, *_offsets(starts, ends), len(starts), joined)
    return bytes(joined.data)


def _offsets(*columns: Numbers) -> list[Numbers]:
    return [np.ascontiguousarray(column, np.int64) for column in columns]


class FreeText:
    """Cuts the free text out of some lines of a text.

    Args:
        starts: the offset of each line of the text, and that of the end.
        lines: the indices of the lines to cut.
        kept: for each of the `MAX_SLOTS` pieces of a line, how many of its first words are not cut.
        only_names: cut only the words after keys, and none that may be a number.

    Attributes:
        cut: the lines, with slots.
    """

    def __init__(
        self,
        library: ctypes.CDLL,
        text: Bytes,
        starts: Numbers,
        lines: Numbers,
        kept: bytes,
        *,
        only_names: bool = False,
    ) -> None:
        self.library = library
        self.text = text
        self.starts = starts
        self.kept = kept
        self.only_names = only_names
        capacity = 2 * int((starts[lines + 1] - starts[lines]).sum())
        out = np.empty(capacity, np.uint8)
        self._spans = np.empty(capacity, np.int64)
        self._firsts = np.empty(len(starts), np.int64)
        counts = np.frombuffer(kept, np.uint8)
        given = (text, starts, lines, len(lines), counts, only_names)
        size = _call(library.cut_free_text, *given, out, self._spans, self._firsts)
        self.cut = out[:size]

    def filled(self, rows: Bytes, slots: list[int], lines: Numbers) -> bytes:
        """Join the rows of a matrix, which has slots in some columns, with the free text of one line for each row."""
        columns = np.array(slots, np.int64)
        arguments = (rows, *rows.shape, columns, len(slots), self.text, self._spans, self._firsts[lines])
        out = np.empty(_call(self.library.fill_slots, *arguments, 0), np.uint8)
        _call(self.library.fill_slots, *arguments, out)
        return bytes(out.data)


def _call(function: Any, *arguments: int | Bytes | Numbers) -> int:
    """Call a function with integers of 64 bits and contiguous arrays."""
    function.restype = ctypes.c_int64
    values = (ctypes.c_uint64(one) if isinstance(one, int) else ctypes.c_void_p(one.ctypes.data) for one in arguments)
    return int(function(*values))
