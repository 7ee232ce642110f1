"""Which files the plugin collects, and the notices about those that it does not."""

from __future__ import annotations

import os
import re
from fnmatch import fnmatch
from pathlib import Path

import pytest

SPEC_SUFFIX = ".dsc"
SUFFIXES = (SPEC_SUFFIX, ".trace.jsonl", ".trace.jsonl.gz", ".trace.toml")
SELECTION = pytest.StashKey["Selection"]()
_MAX_NAMED_FILES = 5


class Selection:
    """The entries of `dscheck_paths`, and what collection has found for them.

    Attributes:
        skipped: the files that have one of our extensions but belong to other tools.
    """

    def __init__(self, root: Path, entries: list[str]) -> None:
        """Interpret the entries relative to pytest's root directory. Without any, all files are included."""
        self._root = root
        self._patterns = {entry: self._relative(root / entry) for entry in entries}
        self._unvisited = set(entries)
        self.skipped: list[str] = []

    def _relative(self, path: Path) -> str:
        try:
            return Path(os.path.relpath(path, self._root)).as_posix()
        except ValueError:  # The paths are on different Windows drives.
            return path.as_posix()

    def _matches(self, path: Path, pattern: str) -> bool:
        name = self._relative(path)
        if name.startswith("../") and not pattern.startswith(".."):
            return False
        # The pattern is also tried literally, because a name may contain brackets.
        is_below = pattern == "." or f"{name}/".startswith(f"{pattern}/")
        return is_below or fnmatch(name, pattern) or fnmatch(name, f"{pattern}/*")

    def require_matches(self) -> None:
        """Make sure that every entry matches a spec or trace.

        Raises:
            pytest.UsageError: one of them does not.
        """
        for entry, pattern in self._patterns.items():
            if not any(file.name.endswith(SUFFIXES) and self._matches(file, pattern) for file in self._near(pattern)):
                raise pytest.UsageError(
                    f"dscheck_paths: `{entry}` matches no spec or trace; correct or remove it. "
                    f"Entries are relative to {self._root}"
                )

    def _near(self, pattern: str) -> list[Path]:
        """List the files below the part of the pattern that has no wildcard."""
        from dscheck.host.files import files_below

        path = self._root / pattern
        if not os.path.lexists(path):
            wildcard = re.search(r"[^/]*[*?[]", pattern)
            if wildcard is None:
                return []
            path = self._root / pattern[: wildcard.start()]
        return files_below(path)[0] if path.is_dir() else [path]

    def includes(self, path: Path) -> bool:
        """Return whether a file that pytest has come across is to be checked."""
        entries = {entry for entry, pattern in self._patterns.items() if self._matches(path, pattern)}
        self._unvisited -= entries
        return bool(entries) or not self._patterns

    def skip(self, path: Path) -> None:
        """Record that a file belongs to another tool."""
        self.skipped.append(self._relative(path))

    def notices(self, *, is_whole_project: bool) -> list[str]:
        """Describe what was not collected. Entries that pytest never reached matter only if no path was given."""
        notices = []
        if names := sorted(set(self.skipped)):
            files = "1 file of another tool was" if len(names) == 1 else f"{len(names):,} files of other tools were"
            more = ", ..." if len(names) > _MAX_NAMED_FILES else ""
            notices.append(f"{files} skipped: {', '.join(names[:_MAX_NAMED_FILES])}{more}")
        if is_whole_project:
            notices += [
                f"`{entry}` of dscheck_paths was not checked: pytest did not search it; see testpaths and norecursedirs"
                for entry in sorted(self._unvisited)
            ]
        return notices
