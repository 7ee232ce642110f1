"""The binding of `runtime/c/histories/line_shapes.h`, which groups lines that differ only in numbers and ids."""

import ctypes
from typing import NamedTuple

from dscheck.traces.events.arrays import Bytes, Numbers, np

LEAST_MASK = 0xFD
MASK_OF_ID = 0xFF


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


def number_shapes(library: ctypes.CDLL, text: bytes, lines: int) -> NumberedShapes:
    """Find the shapes of a text in UTF-8 that has `lines` lines, each with a newline.

    Raises:
        MemoryError: the system refused memory.
    """
    found = NumberedShapes(
        np.frombuffer(text, np.uint8).copy(), np.empty(lines, np.int64), np.empty(lines + 1, np.int64)
    )
    masked, shapes, starts = (ctypes.c_void_p(array.ctypes.data) for array in found)
    library.number_shapes.restype = ctypes.c_int64
    if library.number_shapes(masked, ctypes.c_uint64(len(text)), ctypes.c_uint64(lines), shapes, starts) < 0:
        raise MemoryError("no memory is left for reading the log")
    return found
