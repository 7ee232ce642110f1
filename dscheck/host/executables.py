"""Tells from the file of a Linux program whether it would load a library that LD_PRELOAD names.

`dscheck run` shifts a program's clock through such a library. Some programs ignore it without any error, and would pass
the test without having seen a wrong clock. The formats and rules are those of elf(5), execve(2) and ld.so(8).
"""

import os
import stat
import struct
from pathlib import Path

_ELF_MAGIC = b"\x7fELF"
_HEAD_BYTES = 256  # The kernel reads no more of a script's first line.
_PT_INTERP = 3  # The segment that names the dynamic linker, which a static program lacks.
_MAX_NAME_BYTES = 1 << 16  # of all section names together
_MAX_INTERPRETERS = 4  # The interpreter of a script may be a script.

STATIC = "is linked statically"
OTHER_PROCESSOR = "is built for another processor"
PRIVILEGED = "is set-user-ID or set-group-ID"


def obstacle_to_preloading(program: Path, library: Path) -> str | None:
    """Return why a program would not load the library: `STATIC`, `OTHER_PROCESSOR` or `PRIVILEGED`.

    For a script, its interpreter is examined. None means that there is no obstacle, or that the file cannot be read.
    """
    try:
        for _ in range(_MAX_INTERPRETERS + 1):
            head = _head(program)
            if head.startswith(_ELF_MAGIC):
                return _obstacle_in_binary(program, head, _head(library))
            if not head.startswith(b"#!") or not (words := head[2:].partition(b"\n")[0].split()):
                break
            program = Path(os.fsdecode(words[0]))
    except OSError, ValueError, struct.error:
        pass
    return None


def is_go(program: Path) -> bool:
    """Return whether a file is a Go program of 64 bits, by the names of its sections."""
    try:
        head = _head(program)
        if not head.startswith(_ELF_MAGIC + b"\2"):
            return False
        table_start, entry_size, index = struct.unpack_from("=Q10xH2xH", head, 40)  # e_shoff, e_shentsize, e_shstrndx
        with program.open("rb") as opened:
            opened.seek(table_start + index * entry_size)
            start, size = struct.unpack_from("=24xQQ", opened.read(entry_size))  # sh_offset, sh_size
            opened.seek(start)
            return b".go.buildinfo\0" in opened.read(min(size, _MAX_NAME_BYTES))
    except OSError, ValueError, OverflowError, struct.error:
        return False


def _head(file: Path) -> bytes:
    with file.open("rb") as opened:
        return opened.read(_HEAD_BYTES)


def _processor(head: bytes) -> bytes:
    """Return the word size, the byte order and the machine."""
    return head[4:6] + head[18:20]


def _obstacle_in_binary(program: Path, head: bytes, library_head: bytes) -> str | None:
    if _processor(head) != _processor(library_head):
        return OTHER_PROCESSOR
    table_start, entry_size, entry_count = struct.unpack_from("=Q14xHH", head, 32)  # e_phoff, e_phentsize, e_phnum
    with program.open("rb") as opened:
        opened.seek(table_start)
        segment_types = [struct.unpack_from("=I", opened.read(entry_size))[0] for _ in range(entry_count)]
    if _PT_INTERP not in segment_types:
        return STATIC
    status = program.stat()
    changes_user = status.st_mode & stat.S_ISUID and status.st_uid != os.getuid()
    changes_group = status.st_mode & stat.S_ISGID and status.st_gid != os.getgid()
    return PRIVILEGED if changes_user or changes_group else None
