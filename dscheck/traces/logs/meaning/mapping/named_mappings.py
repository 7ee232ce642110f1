"""The mapping files that ship with dscheck, one per system, in the directory `systems`."""

from functools import cache
from pathlib import Path

_DIRECTORY = Path(__file__).with_name("systems")


@cache
def mapping_names() -> tuple[str, ...]:
    """Return the names that `--mapping` accepts in place of a file."""
    return tuple(sorted(path.stem for path in _DIRECTORY.glob("*.map")))


@cache
def named_mapping_text(name: str) -> str:
    """Return the text of the mapping file with one of `mapping_names`."""
    return (_DIRECTORY / f"{name}.map").read_text("utf-8")


@cache
def shipped_lines() -> frozenset[str]:
    """Return the lines of all named mappings, without their indentation."""
    return frozenset(line.strip() for name in mapping_names() for line in named_mapping_text(name).splitlines())
