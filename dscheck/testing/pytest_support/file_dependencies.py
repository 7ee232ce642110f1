"""Records the files that a check reads, so that a cached result is reused only while they are unchanged.

Files are observed through Python's `open` audit event (PEP 578), so no reader has to declare its inputs.
"""

import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache
from hashlib import file_digest
from importlib.machinery import all_suffixes
from pathlib import Path
from typing import Any

Digests = dict[str, str | None]  # By path, as it was opened. None means that there is no readable file.

_recording: ContextVar[Digests | None] = ContextVar("recording", default=None)


@contextmanager
def record_reads(folder: Path) -> Iterator[Digests]:
    """Collect the digest of each data file that the block opens, taken just before it is read.

    A relative name is looked up beside the file that mentions it first, so a file that appears there later must
    also invalidate the result. Each name is therefore recorded for `folder`, which is the test's, and that of
    a spec also for the folders of the other files.
    """
    _install_hook()
    digests: Digests = {}
    with _recording_into(digests):
        yield digests
    candidates = {folder / name for name in digests}
    candidates |= {Path(file).parent / name for name in digests if name.endswith(".dsc") for file in digests}
    for path in set(map(str, candidates)) - digests.keys():
        digests[path] = _digest(path)


def are_unchanged(digests: Mapping[str, str | None]) -> bool:
    """Return whether every recorded path still has the same contents, or is still missing."""
    return all(_digest(path) == digest for path, digest in digests.items())


@contextmanager
def _recording_into(digests: Digests | None) -> Iterator[None]:
    token = _recording.set(digests)
    try:
        yield
    finally:
        _recording.reset(token)


@cache
def _install_hook() -> None:
    sys.addaudithook(_on_audit_event)


def _on_audit_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event != "open" or (digests := _recording.get()) is None:
        return
    file, _, flags = arguments
    if isinstance(file, int) or flags & (os.O_WRONLY | os.O_RDWR):
        return
    path = os.fsdecode(file)
    if path not in digests and _is_input(path):
        with _recording_into(None):
            digests[path] = _digest(path)


def _is_input(path: str) -> bool:
    """Exclude kernel statistics and imported modules. A check that runs the user's code is never cached."""
    return not path.startswith(("/proc/", "/sys/")) and not path.endswith(tuple(all_suffixes()))


def _digest(path: str) -> str | None:
    try:
        if not Path(path).is_file():
            return None
        with Path(path).open("rb") as file:
            return file_digest(file, "blake2b").hexdigest()
    except OSError:
        return None
