"""Groups the lines of a block by their *shape*.

Lines have one shape if they differ only in their *values*, which are decimal numbers, hexadecimal ids and UUIDs, and
if those have equal lengths. Such lines form a matrix of bytes, in which each value has its own columns.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from dscheck.traces.events.arrays import Bytes, Numbers, grouped_order, np
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.native.library import native_library
from dscheck.traces.native.line_shapes import LEAST_MASK, MASK_OF_ID, number_shapes

_MAX_LINE = 2000  # bytes; some expressions of the tokenizer give up after that many


class Shape(NamedTuple):
    """The lines of a block that have one shape.

    Attributes:
        masked: the bytes that they share, with a mask for each of the others.
        indices: their positions in the block, in order.
        matrix: a row of bytes for each line.
    """

    masked: bytes
    indices: Numbers
    matrix: Bytes

    @property
    def has_ids(self) -> bool:
        """Whether the lines may differ in letters too."""
        return MASK_OF_ID in self.masked

    @property
    def has_codes(self) -> bool:
        r"""Whether a value may be the code of a character, as in `\u0061` and syslog's `#033`."""
        return b"\\u" in self.masked or b"#0" in self.masked

    def values(self) -> list[range]:
        """Return the columns of each value. The parts of a UUID count as several."""
        is_masked = np.frombuffer(self.masked, np.uint8) >= LEAST_MASK
        edges = np.flatnonzero(np.diff(is_masked, prepend=False, append=False)).tolist()
        return list(map(range, edges[::2], edges[1::2]))

    def varying(self, columns: Sequence[int]) -> list[int]:
        """Return those of some columns in which the lines may differ."""
        return [column for column in columns if self.masked[column] >= LEAST_MASK]

    def pinned(self, columns: Sequence[int], min_lines: int) -> Iterator["Shape"]:
        """Yield the narrower shapes whose lines also agree in some columns, if they have at least `min_lines`."""
        if not columns:
            yield self
            return
        texts = np.ascontiguousarray(self.matrix[:, columns]).view(f"S{len(columns)}").ravel()
        for rows in _groups(np.unique(texts, return_inverse=True)[1], min_lines):
            masked = np.frombuffer(self.masked, np.uint8).copy()
            masked[columns] = self.matrix[rows[0], columns]
            yield Shape(masked.tobytes(), self.indices[rows], self.matrix[rows])


def shapes_in(block: LineBlock, min_lines: int) -> Iterator[Shape]:
    """Yield the shapes that at least `min_lines` lines have. Without the C runtime, yield none."""
    library = native_library()
    if library is None or not block.line_count:
        return
    masked, shapes, starts = number_shapes(library, block.data, block.line_count)
    for indices in _groups(shapes, min_lines):
        start, end = starts[indices[0] : indices[0] + 2].tolist()
        width = end - start - 1
        if 0 < width <= _MAX_LINE:
            at_every_offset = np.ndarray((len(block.data) - width, width), np.uint8, block.data, strides=(1, 1))
            yield Shape(masked[start : end - 1].tobytes(), indices, at_every_offset[starts[indices]])


def _groups(codes: Numbers, min_size: int) -> Iterator[Numbers]:
    """Yield the positions of each code that occurs at least `min_size` times."""
    sizes = np.bincount(codes)
    order = grouped_order(codes, len(sizes))
    is_frequent = sizes >= min_size
    for end, size in zip(sizes.cumsum()[is_frequent].tolist(), sizes[is_frequent].tolist(), strict=True):
        yield order[end - size : end]
