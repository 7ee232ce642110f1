"""Imports source files by a short route. A small command needs hundreds, and this saves a tenth of its time.

For each module, Python asks three finders, lists a folder, tests several suffixes, and derives the path of the cached
bytecode twice. Nearly all our modules are `NAME.py` or `NAME/__init__.py` in the folder of their package, so one
`stat` can both find a module and validate its bytecode. Whatever else occurs, such as an extension, a ZIP archive or
stale bytecode, is left to Python.
"""

import _imp
import marshal
import os
from collections.abc import Sequence
from functools import cache
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import MAGIC_NUMBER, cache_from_source
from io import FileIO
from struct import pack
from types import CodeType, ModuleType

# Each module of these that has a source file is that file: none has a compiled extension of the same name.
_PACKAGES = ("dscheck.", "click.", "numpy.")
_FIELD_MASK = 0xFFFF_FFFF  # Each field of the header has 32 bits.


class SourceFinder:
    """An entry of `sys.meta_path` for the modules within `_PACKAGES`."""

    def find_spec(self, name: str, path: Sequence[str] | None, _: ModuleType | None = None, /) -> ModuleSpec | None:
        """Return the spec of a module whose package is in the folder `path[0]`."""
        if not (path and name.startswith(_PACKAGES)):
            return None
        stem = name.rpartition(".")[2]
        if spec := _spec_of_file(name, path[0], stem):
            return spec
        package = f"{path[0]}{os.sep}{stem}"
        if spec := _spec_of_file(name, package, "__init__"):
            spec.submodule_search_locations = [package]
        return spec


def _spec_of_file(name: str, folder: str, stem: str) -> ModuleSpec | None:
    source = f"{folder}{os.sep}{stem}.py"
    try:
        status = os.stat(source)  # noqa: PTH116  (a `Path` would cost more than the call)
    except OSError:
        return None
    prefix, suffix = _bytecode_affixes(folder)
    cached = f"{prefix}{stem}{suffix}"
    spec = ModuleSpec(name, _Loader(name, source, cached, status), origin=source)
    spec.has_location = True
    spec.cached = cached
    return spec


@cache
def _bytecode_affixes(folder: str) -> tuple[str, str]:
    """Return what precedes and follows the name of a module in the path of its cached bytecode."""
    prefix, _, suffix = cache_from_source(f"{folder}{os.sep}*.py").rpartition("*")
    return prefix, suffix


class _Loader(SourceFileLoader):
    """Python's loader, but it first tries bytecode whose header (PEP 552) has the time and size of the source."""

    def __init__(self, name: str, source: str, cached: str, status: os.stat_result) -> None:
        super().__init__(name, source)
        self._cached = cached
        self._header = MAGIC_NUMBER + pack("<3I", 0, int(status.st_mtime) & _FIELD_MASK, status.st_size & _FIELD_MASK)

    def get_code(self, fullname: str) -> CodeType | None:
        """Return the code of the module."""
        return self._cached_code() or super().get_code(fullname)

    def _cached_code(self) -> CodeType | None:
        try:
            with FileIO(self._cached) as file:
                content = file.readall()
        except OSError:
            return None
        if not content.startswith(self._header):
            return None
        code: CodeType = marshal.loads(content[len(self._header) :])  # noqa: S302  (as Python's loader would)
        # The installation may have been moved.
        _imp._fix_co_filename(code, self.path)  # type: ignore[attr-defined]
        return code
