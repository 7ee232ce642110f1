"""The texts in which the user has stated something about a log: specs, rule files, mappings and options."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, suppress
from contextvars import ContextVar
from pathlib import Path

from dscheck.base.context_variables import assigned
from dscheck.base.source import SourceFile
from dscheck.traces.options import VerifyOptions

_used_specs: ContextVar[set[str] | None] = ContextVar("used specs", default=None)


def noting_specs() -> AbstractContextManager[set[str]]:
    """Yield a set that receives the path of each spec that is read within the block. A header may name one."""
    return assigned(_used_specs, set())


def note_spec(path: str) -> None:
    """Record that a spec is read."""
    if (paths := _used_specs.get()) is not None:
        paths.add(path)


def text_of_file(path: str | None) -> str:
    """Return the text of a spec or a rule file, with the files that it names. The report says if it cannot be read."""
    with suppress(OSError):
        if path is not None and Path(path).is_file():
            source = SourceFile.read(Path(path))
            return "\n".join(file.text for file in (source, *source.referenced))
    return ""


def texts_of_rules_and_mapping(options: VerifyOptions) -> tuple[str, str]:
    """Return the text of the rule file and of the mapping."""
    return text_of_file(options.rules), options.reading.mapping or ""


def texts_of_settings(options: VerifyOptions) -> Iterator[str]:
    """Yield each option that mentions what is logged."""
    for setting in (options.words, options.fields, options.constants, options.processes):
        yield from (f"{name}={value}" for name, value in setting.items())
    yield from filter(None, (options.reading.pattern, options.reading.delimiter))
