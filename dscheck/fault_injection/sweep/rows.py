"""Plans the rows of the table that `dscheck sweep` prints for a real program.

A *row* is a few runs with the same settings. It is defined by overrides of the run file, so that the user can repeat it
with `dscheck run --set`. The first row has no faults. Then each kind of fault has a row, and `pause` has two:

    restart       faults.kinds=restart
    long pause    faults.kinds=pause  faults.length=5s  faults.count=4
    kill          faults.kinds=kill  faults.count=1

A `script` in the run file has a row too. With `--vary KEY=VALUES`, the rows after the first are the combinations
of those values instead.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import product
from math import ceil, prod

from dscheck.base.diagnostics import UserError
from dscheck.base.record import record
from dscheck.fault_injection.config import DEFAULT_COUNT, FaultSettings
from dscheck.fault_injection.fault import Need
from dscheck.fault_injection.faults.kinds import KILL, PAUSE, known_kinds

KINDS, COUNT = "faults.kinds", "faults.count"
_LONG_PAUSE_FACTOR = 5  # times the run file's `length` of a fault
_LONG_PAUSE_SHARE = 1 / 3  # of the run file's `count` of faults, so that these runs do not take five times as long
_MAX_ROWS = 1000
_OUTER_COMMA = re.compile(r",(?![^\[]*\])")  # a comma outside brackets
_RANGE = re.compile(r"(\d{1,9})\.\.(\d{1,9})")


@record
class PlannedRow:
    """A row before it is run. Its `settings` are added to the user's own `--set` options, and take precedence."""

    name: str
    settings: Mapping[str, str]
    needs_files: bool = False  # It is omitted unless a node has written a file in the first row.


# A run lets the program work for `gap` after its faults, so this row works for ten seconds. It lists only `pause`,
# because another kind would set up network namespaces or shifted clocks even for no faults.
NO_FAULTS = PlannedRow("no faults", {KINDS: PAUSE.name, COUNT: "0", "faults.gap": "10s"})


def plan_rows(faults: FaultSettings, given: Mapping[str, str], varied: Mapping[str, str]) -> list[PlannedRow]:
    """Return the rows after `NO_FAULTS`: one for each combination of `varied`, or else for each kind of fault.

    Args:
        faults: the table `[faults]` of the run file, after `--set`.
        given: the values of `--set`, by key. If they include `faults.kinds`, only those kinds get a row.
        varied: the values of `--vary`, by key.

    Raises:
        UserError: a value of `--vary` is missing, or there are too many.
    """
    rows = _varied_rows(varied) if varied else _rows_of_kinds(faults, is_restricted=KINDS in given)
    planned = []
    for row in rows:
        settings = dict(row.settings)
        if (settings.get(KINDS) or ",".join(faults.kinds)).strip("[]'\" ") == KILL.name:
            settings[COUNT] = "1"  # A killed node stays down.
        elif not faults.count:
            settings.setdefault(COUNT, str(DEFAULT_COUNT))
        planned.append(replace(row, settings=settings))
    return planned


def _rows_of_kinds(faults: FaultSettings, *, is_restricted: bool) -> Iterator[PlannedRow]:
    if faults.script:  # The other rows set `kinds`, which removes it.
        yield PlannedRow("script", {})
    for name, kind in known_kinds(faults).items():
        if is_restricted and name not in faults.kinds:
            continue
        yield PlannedRow(name, {KINDS: name}, needs_files=Need.FILES in kind.needs and not is_restricted)
        if name == PAUSE.name:
            length = f"{faults.length * _LONG_PAUSE_FACTOR:.9f}".rstrip("0").rstrip(".")
            drawn = DEFAULT_COUNT if faults.script or not faults.count else faults.count
            count = ceil(drawn * _LONG_PAUSE_SHARE)
            yield PlannedRow("long pause", {KINDS: name, "faults.length": f"{length}s", COUNT: str(count)})


def _varied_rows(varied: Mapping[str, str]) -> Iterator[PlannedRow]:
    values = [_values(key, text) for key, text in varied.items()]
    if prod(map(len, values)) > _MAX_ROWS:
        raise UserError(f"--vary gives over {_MAX_ROWS:,} rows", "list fewer values")
    for combination in product(*values):
        settings = dict(zip(varied, combination, strict=True))
        yield PlannedRow(" ".join(f"{key}={value}" for key, value in settings.items()), settings)


def _values(key: str, text: str) -> list[str]:
    """Split the values of one key. A range stands for its integers, and a list in brackets is one value."""
    values: list[str] = []
    for item in map(str.strip, _OUTER_COMMA.split(text)):
        bounds = _RANGE.fullmatch(item)
        members = list(map(str, range(int(bounds[1]), int(bounds[2]) + 1)[: _MAX_ROWS + 1])) if bounds else [item]
        if not item or not members:
            raise UserError(f"--vary {key}={text}: a value is missing", "write values as in 1,2,5 or 1..3")
        values += members
    return list(dict.fromkeys(values))
