"""A content-addressed cache of passing results, stored in pytest's cache directory.

The key is a digest of the inputs, the settings and the dscheck program, so entries never need to be invalidated.
Failures are not cached, because their counterexamples must be shown again.
"""

import json
import os
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from hashlib import blake2b
from pathlib import Path
from typing import Any

from dscheck.host.files import file_lock
from dscheck.version import program

MAX_ENTRIES = 5_000
_DIGEST_BYTES = 20


class ResultCache:
    """A directory of passing results that several processes can share. I/O errors never affect a result.

    Attributes:
        problem: the most recent I/O error, if any.
    """

    def __init__(self, make_folder: Callable[[], Path]) -> None:
        """Use the directory that `make_folder` creates or returns."""
        self.problem: OSError | None = None
        self._folder: Path | None = None
        with self._record_errors():
            self._folder = make_folder()

    @contextmanager
    def _record_errors(self) -> Iterator[None]:
        try:
            yield
        except OSError as problem:
            self.problem = problem

    @contextmanager
    def locked_entry(self, key: str) -> Iterator[Mapping[str, Any] | None]:
        """Lock the entry for `key` and yield its result, or None on a cache miss.

        If several processes need the same result, one computes it while the others wait.
        """
        if self._folder is None:
            yield None
            return
        with ExitStack() as held:
            with self._record_errors():
                held.enter_context(file_lock(self._folder / f"{key}.lock", wait=True))
            yield _read_entry(self._folder / f"{key}.json")

    def store(self, key: str, entry: Mapping[str, Any]) -> None:
        """Store a passing result's JSON data under `key`."""
        if self._folder is None:
            return
        path = self._folder / f"{key}.json"
        being_written = path.with_suffix(f".{os.getpid()}")
        with self._record_errors():
            being_written.write_text(json.dumps({**entry, "when": time.strftime("%Y-%m-%d %H:%M")}), "utf-8")
            being_written.replace(path)  # The rename is atomic, so readers never see a partial entry.

    def trim(self) -> None:
        """Delete the oldest entries beyond `MAX_ENTRIES`."""
        if self._folder is None:
            return
        with suppress(OSError):  # Another process may be trimming too.
            entries = sorted(self._folder.glob("*.json"), key=lambda path: path.stat().st_mtime)
            for path in entries[: max(0, len(entries) - MAX_ENTRIES)]:
                path.unlink(missing_ok=True)
                path.with_suffix(".lock").unlink(missing_ok=True)


def _read_entry(path: Path) -> Mapping[str, Any] | None:
    try:
        entry = json.loads(path.read_text("utf-8"))
    except OSError, ValueError:
        return None
    return entry if isinstance(entry, dict) and "when" in entry else None


def cache_key(text: bytes, settings: Mapping[str, object]) -> str:
    """Return a digest of the dscheck program, the settings and the input text."""
    digest = blake2b(digest_size=_DIGEST_BYTES)
    for part in (program(), repr(sorted(settings.items())), text):
        data = part if isinstance(part, bytes) else part.encode()
        digest.update(len(data).to_bytes(8, "big") + data)
    return digest.hexdigest()
