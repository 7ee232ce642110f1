"""The binding of `runtime/c/histories/scanner.h`, which splits the lines of a trace file into columns."""

import ctypes
from collections.abc import Mapping, Sequence
from enum import IntEnum

from dscheck.base.record import record
from dscheck.traces.events.arrays import Numbers, np


class Dialect(IntEnum):
    """The syntax of a line."""

    JSON = 0
    EDN = 1
    JEPSEN_LOG = 2


class Column(IntEnum):
    """The columns of a scan. Those up to `CLOCK` hold indices of texts, or -1. A field in `NONE` is dropped."""

    TEMPLATE = 0
    KEY = 1
    VALUE = 2
    OPERATION = 3
    MESSAGE = 4
    LOCK = 5
    CLOCK = 6
    SEQUENCE = 7
    TIME = 8
    LAMPORT = 9
    STEP = 10
    TERM = 11
    LINE_START = 12
    FIRST_COUNT = 13
    NONE = 14


class _Field(ctypes.Structure):
    _fields_ = (("name", ctypes.c_char_p), ("length", ctypes.c_uint32), ("column", ctypes.c_uint32))


class _Request(ctypes.Structure):
    _fields_ = (
        ("text", ctypes.c_char_p),
        ("length", ctypes.c_uint64),
        ("lines", ctypes.c_uint64),
        ("fields", ctypes.POINTER(_Field)),
        ("field_count", ctypes.c_uint32),
        ("dialect", ctypes.c_uint32),
        ("cells", ctypes.c_void_p),
        ("counts", ctypes.c_void_p),
    )


@record
class Scan:
    """The columns of some lines.

    Attributes:
        cells: a row per `Column`, with a cell per line and a final one for the two offsets.
        texts: the distinct texts of each column that has them.
        counts: the entries of all vector clocks.
    """

    cells: Numbers
    texts: Sequence[Sequence[bytes]]
    counts: Numbers


def scan_lines(library: ctypes.CDLL, text: bytes, lines: int, dialect: Dialect, fields: Mapping[str, Column]) -> Scan:
    """Scan lines.

    Args:
        library: the runtime.
        text: valid UTF-8 that ends with a newline.
        lines: the number of newlines in it.
        dialect: the syntax of the lines.
        fields: the columns of the fields that do not belong to the template.

    Raises:
        MemoryError: the system refused memory.
    """
    library.scan_lines.restype = library.scan_texts.restype = ctypes.c_void_p
    library.scan_free.restype = None
    names = [name.encode("utf-8", "surrogatepass") for name in fields]
    table = (_Field * len(names))(*map(_Field, names, map(len, names), fields.values()))
    cells = np.empty((Column.NONE, lines + 1), np.int64)
    counts = np.empty(len(text) // 4 if Column.CLOCK in fields.values() else 0, np.int64)
    request = _Request(text, len(text), lines, table, len(names), dialect, cells.ctypes.data, counts.ctypes.data)
    handle = ctypes.c_void_p(library.scan_lines(ctypes.byref(request)))
    if not handle:
        raise MemoryError("no memory is left for reading the trace")
    try:
        texts = [_texts(library, handle, column) for column in range(Column.CLOCK + 1)]
    finally:
        library.scan_free(handle)
    return Scan(cells, texts, counts)


def _texts(library: ctypes.CDLL, handle: ctypes.c_void_p, column: int) -> list[bytes]:
    length = ctypes.c_uint64()
    address = library.scan_texts(handle, column, ctypes.byref(length))
    return ctypes.string_at(address, length.value - 1).split(b"\n") if length.value else []
