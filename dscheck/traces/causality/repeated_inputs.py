"""Finds the inputs that repeat a file by its name, a link or a compressed copy, so that a run reads it once."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from os.path import realpath
from pathlib import Path

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.formats.header_fields import resolve_spec_path
from dscheck.traces.formats.json_text import object_or_none
from dscheck.traces.formats.sources import open_source
from dscheck.traces.input_files import absolute_name, compressed_copies, is_same_file, repeated_files


def repeated_inputs(
    sources: Sequence[str | Trace], logs: Sequence[list[int]], *, keeps_namesakes: bool
) -> tuple[set[int], dict[str, list[str]]]:
    """Return the indices of the sources that would put a file into a run twice, and the notes for the files kept.

    Args:
        logs: the indices of the sources, grouped by log.
        keeps_namesakes: a file that is listed twice by one name, or that continues two logs, is another run, because
            it has the same nodes.
    """
    files = [(at, source) for at, source in enumerate(sources) if isinstance(source, str)]
    file_at = dict(files)
    first = {file: at for at, file in reversed(files)}
    names: dict[str, list[int]] = {}
    for index, original in repeated_files([file for _, file in files]).items():
        names.setdefault(original, [first[original]]).append(files[index][0])
    kept = _preferred_names(names.values(), logs)
    kept = {at: original for at, original in kept.items() if not _has_own_spec(file_at[at], file_at[original])}
    remaining = {at: log for log in _distinct_logs(logs, kept) for at in log}
    repeats: set[int] = set()
    notes: dict[str, list[str]] = {}
    for at in sorted(kept):
        file, original = file_at[at], file_at[kept[at]]
        is_namesake = absolute_name(file) == absolute_name(original)
        continues_another = at in remaining and remaining[at] is not remaining[kept[at]]
        if keeps_namesakes and (is_namesake or continues_another):
            continue
        if not is_namesake:
            notes.setdefault(original, []).append(f"{file} is the same file as {original}, so it is not read again.")
        repeats.add(at)
    # A file that is read through a link can have a copy too.
    linked = [at for at in sorted(repeats) if absolute_name(file_at[at]) != absolute_name(file_at[kept[at]])]
    order = [*linked, *(at for at in file_at if at not in repeats)]
    read_as = {file_at[at]: kept[at] if at in repeats else at for at in reversed(order)}
    for index, original in compressed_copies([file_at[at] for at in order]).items():
        if (at := order[index]) not in repeats and read_as[original] not in repeats:
            note = f"{file_at[at]} has the same content as {original}, so it is not read again."
            notes.setdefault(file_at[read_as[original]], []).append(note)
            repeats.add(at)
    return repeats, notes


def _distinct_logs(logs: Sequence[list[int]], kept: Mapping[int, int]) -> Iterator[list[int]]:
    """Yield each log, unless it only has other names for files of one log, in the same order."""
    places = {at: (number, age) for number, log in enumerate(logs) for age, at in enumerate(log)}
    for log in logs:
        originals = list(dict.fromkeys(places[kept.get(at, at)] for at in log))
        is_part_of_one = originals == sorted(originals) and originals[0][0] == originals[-1][0]
        if not (is_part_of_one and all(at in kept for at in log)):
            yield log


def _has_own_spec(link: str, original: str) -> bool:
    """Return whether a header leads to another spec or model from a link than from the original."""
    if realpath(Path(link).parent) == realpath(Path(original).parent):
        return False
    with suppress(TraceError, OSError):  # Reading reports them.
        if "-" not in (link, original) and Path(link).is_file():  # A pipe can be read only once.
            lines = (line for _, line in open_source(link).lines("replace") if '"spec"' in line or '"model"' in line)
            headers = filter(None, map(object_or_none, lines))
            values = (header.get(field) for header in headers for field in ("spec", "model"))
            specs = {value for value in values if isinstance(value, str)}
            paths = ((resolve_spec_path(link, spec), resolve_spec_path(original, spec)) for spec in specs)
            return any(Path(own).is_file() and not is_same_file(own, other) for own, other in paths)
    return False


def _preferred_names(files: Collection[list[int]], logs: Iterable[list[int]]) -> dict[int, int]:
    """Map each other name of a file to the one with the most rotations, or else to the first. Names are indices."""
    further = {at for names in files for at in names[1:]}
    rank: dict[int, tuple[int, int, int]] = {}
    for log in logs:
        rank |= dict.fromkeys(log, (-len(log), len(further.intersection(log)), min(log)))
    ranked = (sorted(names, key=rank.__getitem__) for names in files)
    return {at: kept for kept, *others in ranked for at in others}
