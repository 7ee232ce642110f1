"""The sources and compiler flags of the runtime library, and of the library that shifts clocks."""

import os
from functools import cache
from pathlib import Path

from dscheck.base.record import record

RUNTIME = Path(__file__).with_name("c")
_WALL_CLOCK = Path(__file__).with_name("wall_clock")
FORMAT = "1"  # Changing this invalidates all cached libraries.
_FLAGS = ("-std=c11", "-fPIC")


@record
class Recipe:
    """The inputs of a shared library. Sources and headers are pairs of a relative path and the file's text."""

    name: str
    sources: tuple[tuple[str, str], ...]
    headers: tuple[tuple[str, str], ...]
    flags: tuple[str, ...]


def runtime_recipe() -> Recipe:
    """Return the recipe of the runtime."""
    return Recipe("runtime", texts("*/*.c"), texts("**/*.h"), ("-O2", *_FLAGS, "-fvisibility=hidden", "-pthread"))


def wall_clock_recipe() -> Recipe:
    """Return the recipe of the library that `dscheck run` preloads into processes. It builds only for Linux."""

    def files(pattern: str) -> tuple[tuple[str, str], ...]:
        return tuple((path.name, path.read_text("utf-8")) for path in sorted(_WALL_CLOCK.glob(pattern)))

    # Go calls the library from threads that lack the C library's storage, where the stack protector keeps its value.
    flags = ("-O2", *_FLAGS, "-fvisibility=hidden", "-fno-stack-protector", "-pthread")
    # Before glibc 2.34, dlsym and the timers are in libraries of their own.
    return Recipe("wall_clock", files("*.c"), files("*.h"), (*flags, "-Wl,--no-as-needed", "-ldl", "-lrt"))


# The name, inode, size, modification time and change time. Times are in nanoseconds.
type FileStatus = tuple[str, int, int, int, int]


def file_status(file: Path | os.DirEntry[str]) -> FileStatus:
    """Return metadata that reveals a change to a file without reading it."""
    status = file.stat()
    return file.name, status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


@cache
def source_files() -> tuple[FileStatus, ...]:
    """Return the status of the runtime's files from before this process read any of them."""
    folders = [RUNTIME, *(RUNTIME / entry.name for entry in os.scandir(RUNTIME) if entry.is_dir())]
    statuses = [file_status(entry) for folder in folders for entry in os.scandir(folder)]
    return tuple(sorted((*statuses, file_status(Path(__file__)))))


@cache
def texts(pattern: str) -> tuple[tuple[str, str], ...]:
    """Return the relative path and text of each runtime file that matches a glob pattern."""
    source_files()
    paths = sorted(RUNTIME.glob(pattern))
    return tuple((path.relative_to(RUNTIME).as_posix(), path.read_text("utf-8")) for path in paths)
