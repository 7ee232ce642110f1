"""Sweeps of timing blocks."""

from pathlib import Path

import pytest

import dscheck as package
from dscheck.host.terminal import split_command

TRIP = """protocol Trip
const SLACK = 0
const UNUSED = 0
timing trip:
    param least = 4
    param rtt = 20 in [8, 100]
    at ask on client
    at got on server after ask by [least, inf]
    at back on client after got by [least, inf]
    given T(back) - T(ask) == rtt
    query margin = min 10 - (T(got) - T(ask))
    query slow = possible T(got) - T(ask) > 12 + SLACK
    expect margin >= -5
timing other:
    param least = 4 in [4, 4]
    at only on client
    query never = possible least < 0
"""


@pytest.fixture(autouse=True)
def spec(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("trip.dsc").write_text(TRIP, "utf-8")


def test_each_query_is_a_cell_and_a_contradiction_is_no_pass():
    (table,) = package.sweep("trip.dsc::trip", vary={"least": [0, 8, 11]}, workers=1).tables
    assert table.settings == {"SLACK": "0", "rtt": "20"}
    assert [[cell.value or cell.outcome for cell in row.properties] for row in table.rows] == [
        ["-10", "possible", "violated"], ["-2", "impossible", "holds"], [],
    ]  # fmt: skip
    assert table.rows[2].refused


@pytest.mark.second_tier
def test_truth_values_and_expectations_are_bisected():
    (table,) = package.sweep("trip.dsc::trip", bisect={"trip.least": (0, 10)}, workers=1).tables
    found = [(one.property, one.below, one.result_below, one.result_above) for one in table.boundaries]
    assert found == [("slow", "7", "possible", "impossible"), ("expect margin >= -5", "4", "violated", "holds")]


@pytest.mark.second_tier
def test_formats_have_the_values_and_a_cell_replays(dscheck):
    arguments = ("sweep", "trip.dsc::trip", "--vary", "least=0,8", "--vary", "SLACK=0,9", "--workers", "1")
    assert "<polyline" in dscheck(*arguments, "--format", "html")[1]
    assert dscheck(*arguments, "--format", "csv")[1].splitlines()[1].endswith(",-10")
    (command,) = (line for line in dscheck(*arguments)[1].splitlines() if line.startswith("next"))
    assert dscheck(*split_command(command)[2:])[0] == 1


def test_an_interrupted_block_is_unknown(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr("dscheck.model_checking.verdicts.block_results._evaluate", interrupt)
    report = package.sweep("trip.dsc::trip", vary={"least": [0, 8]}, workers=1)
    assert report.exit_code() == 130
    assert [cell.outcome for row in report.rows for cell in row.properties] == ["unknown"] * 6


@pytest.mark.parametrize(
    ("arguments", "word"),
    [
        ("trip.dsc --vary least=1,2", "trip.dsc::trip"),
        ("trip.dsc::trip", "least, rtt, SLACK"),
        ("trip.dsc::trip --vary UNUSED=1,2", "does not depend"),
        ("trip.dsc::trip --vary network.loss=0,1", "does not depend"),
        ("trip.dsc::trip --vary rtt=5,20", "--vary rtt=5"),
        ("trip.dsc::trip --vary least=true", "number"),
    ],
)
def test_a_wrong_key_or_value_is_an_error(dscheck, arguments, word):
    code, out, _ = dscheck("sweep", *arguments.split())
    assert code == 2
    assert word in " ".join(out.split())
