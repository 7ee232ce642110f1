"""Expands directories into trace files, and recognises the rotated files of one log."""

import os
import re
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from dscheck.base.decoding import decoded
from dscheck.base.lazy_pattern import lazy_pattern
from dscheck.base.wording import counted, listed
from dscheck.host.files import files_below

# Files that are often kept beside logs. Any other file must be readable as a trace, so that none is silently missed.
_NOT_TRACES = frozenset(
    {".dsc", ".map", ".md", ".rst", ".toml", ".yaml", ".yml", ".py", ".pyc", ".sh", ".pid", ".html", ".svg", ".png"}
)
COMPRESSED_SUFFIXES = (".gz", ".bz2", ".xz", ".zst")
_MAX_NAMED_FILES = 3
DAY_IN_NAME = r"(?:19|20)\d\d-?[01]\d-?[0-3]\d"
_YEAR_LAST = r"([0-3]\d)([0-3]\d)(20\d\d)"
UNIX_TIME_IN_NAME = r"1[4-9]\d{8}(?:\d{3})*(?!\d)"
_DAILY = rf"{DAY_IN_NAME}.{{0,2}}|{_YEAR_LAST}"
_ROTATION = r"(?:\.old|\.(?P<number>\d{1,4})|[._-](?P<date>\d{4}-?\d\d-?\d\d[\dT_.:-]*))"
_SUFFIXED = lazy_pattern(rf"(?P<stem>.+\.[A-Za-z]+){_ROTATION}", re.DOTALL)  # app.log.1, app.log-20250314
_INFIXED = re.compile(rf"(?P<stem>.+?){_ROTATION}\.log", re.DOTALL)  # app.1.log, app-2025-03-14T10-00-00.000.log
_OF_KUBELET = lazy_pattern(r"(\d{1,6})\.log(?:\.\d{8}-\d{6})?(?:\.gz)?")
_OF_RUNTIME = lazy_pattern(r'\S+ std(?:out|err) [FP] |\{"log":')


def trace_files(paths: Iterable[str], skipped: list[str] | None = None) -> list[str]:
    """Replace each directory with the trace files below it, sorted by name. A directory without any is kept.

    The other files below it, and its hidden files and subdirectories, are appended to `skipped`.
    """
    files = []
    for path in paths:
        traces, others = _contents(Path(path)) if is_directory(path) else (set(), set())
        files += ["./-" if name == "-" else name for name in sorted(map(str, traces))] or [path]
        if skipped is not None:
            skipped += sorted(map(str, others))
    return files


def skipped_files_notes(skipped: Sequence[str]) -> tuple[str, ...]:
    """Return a note on the files that `trace_files` skipped, if there are any."""
    return (f"{counted(len(skipped), 'other file')} skipped: {listed(skipped, _MAX_NAMED_FILES)}",) if skipped else ()


def _contents(directory: Path) -> tuple[set[Path], set[Path]]:
    """Split what is below a directory into what must be read and what is skipped."""
    others = set()

    def skip_if_hidden(path: Path) -> bool:
        if path.name.startswith("."):
            others.add(path)
        return path in others

    files, unreadable = files_below(directory, is_excluded=skip_if_hidden)
    for file in files:
        if skip_if_hidden(file) or file.suffix.lower() in _NOT_TRACES or file.is_fifo():
            others.add(file)
    return {*files, *unreadable} - others, others


def uncompressed_name(name: str) -> str:
    """Return the name of a file without a suffix such as `.gz`."""
    return name.rpartition(".")[0] if name.endswith(COMPRESSED_SUFFIXES) else name


def is_directory(path: str) -> bool:
    """Whether an argument names a directory. `-` is always standard input."""
    return path != "-" and os.path.isdir(path)  # noqa: PTH112  (Path.is_dir raises for overlong names)


def is_same_file(one: str, other: str) -> bool:
    """Whether two paths lead to one file."""
    with suppress(OSError, ValueError):  # A header may name a missing file, or an invalid path.
        return Path(one).samefile(other)
    return Path(one) == Path(other)


def _is_daily(rotation: re.Match[str]) -> bool:
    """Whether the name has a date and no time. Loggers that start a file each day may keep no undated file."""
    date = rotation["date"] or ""
    return len(date) <= len("2025-03-14") and re.fullmatch(_DAILY, date) is not None


def _sortable(date: str) -> str:
    """Drop the dashes of a day, and pad its hour and counter, so that the tenth file follows the ninth."""
    date = re.sub(r"\A(\d{4})-?(\d\d)-?", r"\1\2", date)
    day, *fields = re.split(r"[T_.:-]", date)
    padded = 2 if fields and len(fields[0]) <= 2 else 1  # Any later field may be a fraction of a second.
    return "-".join([day, *(field.zfill(4) for field in fields[:padded]), *fields[padded:]])


def _rotations(log: Sequence[str]) -> dict[str, re.Match[str]]:
    """Match the rotated files of one log. Beside `node.2.log.1` or `node.2.1.log`, `node.2.log` is not one of them."""
    names = {file: uncompressed_name(Path(file).name) for file in log}
    matches = {file: _SUFFIXED.fullmatch(name) or _INFIXED.fullmatch(name) for file, name in names.items()}
    newest = {match["stem"] + (".log" if match.re is _INFIXED else "") for match in matches.values() if match}
    return {file: match for file, match in matches.items() if match and names[file] not in newest}


def rotation_numbers(log: Sequence[str]) -> dict[str, int]:
    """Return the number of each file of a log that has one, such as 2 for `app.log.2.gz`."""
    return {file: int(match["number"]) for file, match in _rotations(log).items() if match["number"]}


def missing_rotation(log: Sequence[str]) -> int | None:
    """Return a number that the rotations of a log skip, such as 2 for `app.log.3` and `app.log.1`."""
    numbered = rotation_numbers(log)
    numbers = {numbered.get(name, 0) for name in log}
    return next(
        (number for number in range(min(numbers, default=0), max(numbers, default=0)) if number not in numbers), None
    )


def working_directory() -> str:
    """Return the working directory, or an empty string if it was removed."""
    try:
        return os.getcwd()  # noqa: PTH109  (called for each file)
    except OSError:
        return ""


def absolute_name(file: str) -> str:
    """Return the absolute path of a file without `.gz`, so that two spellings of it are equal."""
    path = os.path.join(working_directory(), file)  # noqa: PTH118  (Path is slow, and keeps `..`)
    plain = os.path.normpath(path)
    if ".." in file and "\0" not in file:  # After a linked directory, `..` leads to the parent of its target.
        directory = os.path.realpath(Path(path).parent)
        if directory != os.path.realpath(Path(plain).parent):
            plain = str(Path(directory, Path(path).name))
    return uncompressed_name(plain)


def restart_number(file: str) -> int | None:
    """Return how often a container had restarted, if the kubelet wrote the file, such as 1 for `app/1.log`.

    Nodes and runs may be numbered too, so a file in the directory must begin like the log of a container runtime.
    """
    if match := _OF_KUBELET.fullmatch(Path(file).name):
        with suppress(OSError, ValueError):
            for sibling in filter(Path.is_file, Path(file).parent.glob("[0-9]*.log")):
                with sibling.open("rb") as stream:
                    if start := decoded(stream.read(200)):
                        return int(match[1]) if _OF_RUNTIME.match(start) else None
    return None


def group_rotations(files: Sequence[str]) -> list[list[int]]:
    """Group the files of each rotated log, oldest first, as indices into `files`. Any other file is its own group."""
    names = list(map(absolute_name, files))
    present = set(names)
    logs: dict[str | int, dict[tuple[bool, int, str], int]] = {}
    for index, name in enumerate(names):
        log = name
        match = _SUFFIXED.fullmatch(name)
        if match is not None:
            log = match["stem"]
        elif (match := _INFIXED.fullmatch(name)) and (f"{match['stem']}.log" in present or _is_daily(match)):
            log = f"{match['stem']}.log"
        else:
            match = None  # Without `node.log`, `node.2.log` is the newest file of its own log.
        age = (True, 0, "") if match is None else (False, -int(match["number"] or 0), _sortable(match["date"] or ""))
        if (restart := restart_number(name)) is not None:
            log = str(Path(name).parent)
            age = (False, restart, age[2] or "latest")  # Letters follow the digits of a date.
        is_repeated = age in logs.get(log, ())
        logs.setdefault(index if is_repeated else log, {})[age] = index
    return [[by_age[age] for age in _oldest_first(by_age)] for by_age in logs.values()]


def _oldest_first(ages: Collection[tuple[bool, int, str]]) -> list[tuple[bool, int, str]]:
    """Sort the ages of rotations. Dates that end in the year get the valid reading that spans the fewest days."""
    year_last = rf"(?!{UNIX_TIME_IN_NAME}){_YEAR_LAST}((?:\d\d){{0,3}}(?!\d).*)"
    dates = {age: match for age in ages if (match := re.match(year_last, age[2]))}
    if not dates or any(age[2] and age not in dates for age in ages):
        return sorted(ages)

    def oddness(month: int) -> tuple[bool, int]:
        days = [(int(date[3]) * 12 + int(date[month])) * 31 + int(date[3 - month]) for date in dates.values()]
        return any(int(date[month]) > 12 for date in dates.values()), max(days) - min(days)

    month = min((1, 2), key=oddness)
    year_first = {age: date[3] + date[month] + date[3 - month] + date[4] for age, date in dates.items()}
    return sorted(ages, key=lambda age: (*age[:2], year_first.get(age, age[2])))


@lru_cache(maxsize=1)
def has_several_logs(files: tuple[str, ...]) -> bool:
    """Return whether some files are more than the rotations of one log."""
    return len(group_rotations(files)) > 1
