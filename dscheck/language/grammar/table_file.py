"""Saves and loads the parse tables, which take about a second to generate.

Wheels include the file. It records the sources it was generated from; if they change, it is regenerated in the
user's cache folder.
"""

import marshal
import os
from contextlib import suppress
from dataclasses import astuple
from functools import cache
from pathlib import Path

from dscheck.host.cache_folder import made_cache_folder
from dscheck.language.grammar.tables import GRAMMAR, Rule, Tables

_SOURCES = (GRAMMAR, GRAMMAR.with_name("tables.py"), GRAMMAR.with_name("lark_grammar.py"))
_IN_PACKAGE = GRAMMAR.with_suffix(".tables")
_MARSHAL_VERSION = 4  # Every supported Python reads it, and three times as fast as JSON.


@cache
def tables() -> Tables:
    """The tables of `grammar.lark`."""
    folder = made_cache_folder()
    cached = folder / _IN_PACKAGE.name if folder is not None else None
    for file in filter(None, (_IN_PACKAGE, cached)):
        with suppress(OSError, EOFError, ValueError, TypeError):  # missing or corrupt
            sources, start, end, actions, rules, terminals = marshal.loads(file.read_bytes())  # noqa: S302  (our own)
            if sources == _sources():
                return Tables(start, end, actions, [Rule(*rule) for rule in rules], terminals)
    return _generate(cached)


def put_tables_into_package() -> Path:
    """Generate the table file that is shipped in wheels, and return its path."""
    _generate(_IN_PACKAGE)
    return _IN_PACKAGE


def _generate(file: Path | None) -> Tables:
    from dscheck.language.grammar.lark_grammar import generate_tables

    sources = _sources()
    made = generate_tables()
    if file is not None:
        content = sources, made.start, made.end, made.actions, list(map(astuple, made.rules)), made.terminals
        draft = file.with_name(f"{file.name}.{os.getpid()}")  # Several processes may write concurrently.
        with suppress(OSError):
            draft.write_bytes(marshal.dumps(content, _MARSHAL_VERSION))
            draft.replace(file)
    return made


def _sources() -> list[str]:
    return [path.read_text(encoding="utf-8") for path in _SOURCES]
