"""The texts in which the user has stated something about a log: specs, rule files, mappings and options."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from dscheck.base.source import SourceFile
from dscheck.traces.options import VerifyOptions


def text_of_file(path: str | None) -> str:
    """Return the text of a spec or a rule file, with the files that it names. The report says if it cannot be read."""
    with suppress(OSError):
        if path is not None and Path(path).is_file():
            source = SourceFile.read(Path(path))
            return "\n".join(file.text for file in (source, *source.referenced))
    return ""


def texts_of_options(options: VerifyOptions) -> Iterator[str]:
    """Yield the text of the rule file and of the mapping, and each option that mentions what is logged."""
    yield text_of_file(options.rules)
    for setting in (options.words, options.fields, options.constants, options.processes):
        yield from (f"{name}={value}" for name, value in setting.items())
    reading = options.reading
    yield from filter(None, (reading.mapping, reading.pattern, reading.delimiter))
