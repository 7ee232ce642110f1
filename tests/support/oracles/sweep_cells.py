"""Compares the cells of a sweep with ordinary checks, which share neither its narrowing nor its repeated searches."""

import io
import re
from collections import Counter
from contextlib import redirect_stdout
from pathlib import Path

import dscheck
from dscheck.cli.commands import run
from dscheck.host.terminal import split_command
from dscheck.model_checking.verdicts.hidden_runs import NEVER_DELAYED
from tests.support.fixtures.doubted import is_unviolated

PASSES = {"holds", "holds_within"}


def compare_cells(path: Path, check, *, max_states, timeout=None, vary=None) -> Counter:
    """Assert that each violated cell replays, and that each cell that holds is met as a check of its own.

    Returns how many cells of each kind were confirmed. `unreduced` counts the passes that needed no reduction.
    """
    limits = {"max_states": max_states, "timeout": timeout, "workers": 1}
    report = dscheck.sweep(path, check=check, vary=vary, **limits)
    assert report.exit_code() in {0, 3}, str(report)
    (table,) = report.tables
    counts = Counter()
    for row in table.rows:
        for cell in row.properties:
            if cell.outcome == "violated":
                counts[_replayed(cell, max_states)] += 1
        held = [cell for cell in row.properties if is_unviolated(cell) and not cell.is_goal]
        for cell in held:
            if cell.kind not in {"failure", "assumption"}:
                counts[_checked_alone(path, check, row, cell, limits)] += 1
    if table.regression_check:
        text = f"{path.read_text('utf-8')}\n{table.regression_check}\n"
        kept = _check_beside(path, text, checks=re.match(r"check (\w+)", table.regression_check)[1], **limits)
        assert kept.exit_code() in {0, 3}, f"{table.regression_check}\n{kept}"
        counts["kept"] += kept.ok
    return counts


def _replayed(cell, max_states):
    with redirect_stdout(io.StringIO()) as output:
        code = run([*split_command(cell.replay)[1:], "--workers", "1", "--max-states", str(100 * max_states), "-q"])
    assert code == 1, f"{cell.replay}\n{output.getvalue()}"
    assert cell.name in output.getvalue(), cell.replay
    if cell.length is not None and cell.lower_bound is None:
        assert re.search(rf"\bin {cell.length} steps?\b|at the start", " ".join(output.getvalue().split())), cell.replay
    return "violated"


def _checked_alone(path, check, row, cell, limits):
    text = path.read_text("utf-8")
    if check is None:
        check = "of_its_own"
        text += f"\ncheck {check}: expect holds\n"
    else:
        text = re.sub(rf"(?ms)^(check {check}\b.*?\bexpect )(?!holds within)[^\n]*", r"\1holds", text, count=1)
    is_deadlock = cell.kind == "deadlock"
    settings = {**row.settings, "only": "{}" if is_deadlock else cell.name, "deadlock": is_deadlock}
    constants = {f"{check}.{key}": value for key, value in settings.items()}
    for reduce, label in (("none", "unreduced"), ("auto", "reduced")):
        report = _check_beside(path, text, checks=check, constants=constants, reduce=reduce, **limits)
        assert report.checks, str(report)
        outcomes = {prop.name: prop for prop in report.checks[0].properties}
        violated = {name for name, prop in outcomes.items() if prop.outcome == "violated"} - {f"tight {cell.name}"}
        # A check rejects an assumption that has no effect, and a sweep only warns.
        violated = {name for name in violated if outcomes[name].note != NEVER_DELAYED}
        assert not violated, f"{cell.replay}\n{report}"
        if cell.name in outcomes and is_unviolated(outcomes[cell.name]):
            assert (outcomes[cell.name].greatest is None) == (cell.greatest is None)
            if cell.greatest is not None:
                assert float(outcomes[cell.name].greatest.low) <= float(cell.greatest.high), cell.replay
                assert float(cell.greatest.low) <= float(outcomes[cell.name].greatest.high), cell.replay
            return label
    return "unfinished"


def _check_beside(path, text, **options):
    """Check another text in the folder of `path`, where the specs that it refers to are."""
    other = path.with_name(f"{path.stem}_edited.dsc")
    other.write_text(text, "utf-8")
    return dscheck.check(other, **options)


def compare_boundaries(path: Path, **limits) -> Counter:
    """Bisect each integer constant of a spec around its value, and compare with a row for every value.

    The sweep starts from the first check. Returns the number of ranges and of boundaries.
    """
    text = path.read_text("utf-8")
    check = re.search(r"(?m)^check (\w+)", text)
    counts = Counter()
    constants = re.findall(r"(?m)^const (\w+) = (\d+)(?: in (\d+)\.\.(\d+))?(?= |$)", text)
    for key, value, least, greatest in constants if check else ():
        values = range(max(int(least or 1), int(value) - 2), min(int(value) + 2, int(greatest or 10**9)) + 1)
        options = {"check": check[1], "workers": 1, **limits}
        try:
            (table,) = dscheck.sweep(path, bisect={key: values}, **options).tables
        except dscheck.SpecError:  # A declared range that depends on another constant excludes an end.
            counts["invalid"] += 1
            continue
        counts["ranges"] += 1
        rows = dscheck.sweep(path, vary={key: values}, **options).rows if table.boundaries else ()
        for boundary in table.boundaries:
            assert boundary.stopped or int(boundary.above) == int(boundary.below) + 1
            assert boundary.result_below != boundary.result_above
            for end, result in ((boundary.below, boundary.result_below), (boundary.above, boundary.result_above)):
                (row,) = (row for row in rows if row.settings == {**boundary.settings, key: end})
                outcome = row.cell(boundary.property).outcome
                is_violated = result in {"violated", "never reached"}
                assert outcome == "unknown" or (outcome == "violated") == is_violated, (path, boundary)
                counts["unknown" if outcome == "unknown" else "ends"] += 1
            counts["boundaries"] += 1
    return counts
