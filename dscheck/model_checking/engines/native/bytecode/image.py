"""The output of the bytecode compiler: plain numbers, which can be sent to another process or printed as C."""

from array import array
from typing import NamedTuple

CACHE_SHIFT = 8  # as in runtime/c/program/bytecode.h
_NUMBERS_PER_LINE = 10


class Parts(NamedTuple):
    """`struct program_parts` of `runtime/c/program/bytecode.h`, which documents the fields."""

    slots: int
    counters: int
    branches: int
    fair: int
    every: int
    always: int
    queried: int
    steps: int
    rules: int
    instances: int
    state_formulas: int
    step_formulas: int
    initial: int
    max_lengths: int
    groups: int
    shapes: int
    clocks: int
    renamings: int
    exchanges: int
    precedences: int


class Image(NamedTuple):
    """`struct image` of `runtime/c/program/program.h`. The same system always gives the same image."""

    parts: Parts
    code: array[int]
    constants: array[int]
    zone_slot: int = 0
    ranks: int = 0
    times: int = 0
    timed_steps: int = 0
    vote_inboxes: int = 0
    cache_places: tuple[int, ...] = ()  # of the words of `code` that have the number of a cached value

    def code_without_caches(self) -> array[int]:
        """Return the code without the numbers of cached values. They affect no state, and so no checkpoint."""
        code = self.code[:]
        for place in self.cache_places:
            code[place] &= (1 << CACHE_SHIFT) - 1
        return code

    def as_c(self) -> str:
        """Return a C file that defines the image as `dscheck_image`."""
        lines = [
            "/* The bytecode of one check. The runtime's program/bytecode.h describes the format. */",
            '#include "program/program.h"',
            "",
            *_c_array("code", self.code),
            *_c_array("constants", self.constants),
            "const struct image dscheck_image = {",
            *(f"    .parts.{name} = {number:d}," for name, number in self.parts._asdict().items()),
            f"    .code_length = {len(self.code)},",
            f"    .constants_length = {len(self.constants)},",
            "    .code = code,",
            "    .constants = constants,",
            f"    .zone_slot = {self.zone_slot},",
            f"    .ranks = {self.ranks},",
            f"    .times = {self.times},",
            f"    .timed_steps = {self.timed_steps},",
            f"    .vote_inboxes = {self.vote_inboxes},",
            "};",
        ]
        return "\n".join(lines) + "\n"


def _c_array(name: str, numbers: array[int]) -> list[str]:
    texts = [f"{number:#x}," if number >> 24 else f"{number}," for number in numbers or [0]]
    starts = range(0, len(texts), _NUMBERS_PER_LINE)
    rows = [f"    /* {start:5} */ {' '.join(texts[start : start + _NUMBERS_PER_LINE])}" for start in starts]
    return [f"static const uint32_t {name}[] = {{", *rows, "};", ""]
