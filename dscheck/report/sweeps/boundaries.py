"""Words what `--bisect` has found. Each sentence is about two rows of the table, and about no other value."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from dscheck.report.sweeps.grids import Column
from dscheck.results.sweep import SweepBoundary, SweepRow, SweepTable, result_word


def boundary_sentences(table: SweepTable, columns: Sequence[Column]) -> Iterator[str]:
    """Yield the boundaries, and then for each combination of the other values the columns that have none."""
    if not table.bisected:
        return
    yield from (f"{one.property}{_where(one.settings)}: {_change(one)}" for one in table.boundaries)
    if not table.boundaries and (numeric := [column.name for column in columns if column.has_values]):
        yield f"{', '.join(numeric)}: a value is not bisected; --vary shows how it changes"
    for settings, group in groupby(table.rows, lambda row: _other_settings(table, row)):
        rows = list(group)
        changed = {boundary.property for boundary in table.boundaries if boundary.settings == settings}
        names_by_text: dict[str, list[str]] = {}
        for column in columns:
            if column.name not in changed and not column.has_values:
                names_by_text.setdefault(_ends(table, column.name, rows[0], rows[-1]), []).append(column.name)
        yield from (f"{', '.join(names)}{_where(settings)}: {text}" for text, names in names_by_text.items())


def _other_settings(table: SweepTable, row: SweepRow) -> dict[str, str]:
    return {key: value for key, value in row.settings.items() if key != table.bisected}


def _where(settings: Mapping[str, str]) -> str:
    return " with " + " ".join(f"{key}={value}" for key, value in settings.items()) if settings else ""


def _change(boundary: SweepBoundary) -> str:
    text = f"{boundary.result_below} at {boundary.below}, {boundary.result_above} at {boundary.above}"
    return f"{text}; stopped, since {boundary.stopped}" if boundary.stopped else text


def _ends(table: SweepTable, name: str, low: SweepRow, high: SweepRow) -> str:
    undecided = [row.settings[table.bisected] for row in (low, high) if not result_word(row, name)]
    if undecided:
        return f"not bisected, since there is no result at {' and '.join(undecided)}"
    return f"{result_word(low, name)} at both {low.settings[table.bisected]} and {high.settings[table.bisected]}"
