"""`--bisect`: a boundary is a statement about two rows that were checked."""

import csv
import io
import json
import random
from pathlib import Path

import pytest

import dscheck as package
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import sources
from dscheck.model_checking.pipeline.sweeps import row_tasks, running
from dscheck.model_checking.pipeline.sweeps.bisection import find_boundaries, plan_bisection
from dscheck.model_checking.pipeline.sweeps.rows import Origin
from dscheck.report.sweeps.boundaries import boundary_sentences
from dscheck.results.sweep import SweepBoundary, SweepCell, SweepRow, SweepTable
from dscheck.results.verdict import Outcome
from tests.support.fixtures.schemas import validate
from tests.support.fixtures.tiered_cases import only_first
from tests.support.oracles.sweep_cells import compare_boundaries

ROOT = Path(__file__).parents[2]
SCHEMA = json.loads((ROOT / "docs" / "sweep-report.schema.json").read_text("utf-8"))
FILL = """protocol Fill
const SIZE = 1 in -9..2000
const LEAST = 3
const CAREFUL = true
const HOLE = 1 / (SIZE - 1000)
process P:
    var n: -9..2000 = 2000
    action fill when n == 2000:
        n = SIZE
invariant enough: P.n >= LEAST
invariant not_two: P.n != 2
final: true
check c: expect holds
check each: LEAST in 2..3 expect holds
"""
ALARM = """protocol Alarm
const WAIT = 1s
process P:
    var rung: bool = false
    timer alarm = WAIT
    on start:
        start alarm
    on timeout alarm:
        rung = true
progress soon: not P.rung ~> P.rung within 2500ms
"""
COUNT = """protocol Count
const MAX = 3
const TOP = 9
process P:
    var n: 0..TOP = 0
    action add when n < MAX:
        n += 1
invariant small: P.n < 5
check short: expect holds within 3 steps
"""


@pytest.fixture(autouse=True)
def specs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("fill.dsc").write_text(FILL, "utf-8")
    Path("count.dsc").write_text(COUNT, "utf-8")
    Path("alarm.dsc").write_text(ALARM, "utf-8")


def bisected(target="fill.dsc::c", **options):
    (table,) = package.sweep(target, workers=1, **options).tables
    return table


def pairs(table):
    return [(one.property, *one.settings.values(), one.below, one.above) for one in table.boundaries]


@pytest.mark.parametrize("seed", range(5))
def test_any_results_give_neighbouring_rows_that_differ(seed):
    choices = random.Random(seed)
    results = {name: [choices.choice([Outcome.HOLDS, Outcome.VIOLATED]) for _ in range(1000)] for name in "abc"}
    results["a"][0], results["a"][-1] = Outcome.HOLDS, Outcome.VIOLATED
    bisection = plan_bisection(Origin(read_spec(next(sources(["fill.dsc"]))), None), {}, "SIZE", "0..999")
    checked = []

    def run(places):
        for _, index in places:
            checked.append(index)
            cells = (SweepCell(name, "invariant", outcomes[index]) for name, outcomes in results.items())
            yield SweepRow({"SIZE": str(index)}, properties=tuple(cells))

    boundaries = find_boundaries(bisection, run)
    assert [one.property for one in boundaries] == [name for name, row in results.items() if row[0] != row[-1]]
    assert len(checked) == len(set(checked)) <= 2 + 10 * len(boundaries)
    for one in boundaries:
        below, above = int(one.below), int(one.above)
        assert {below, above} <= set(checked)
        assert above == below + 1
        assert (results[one.property][below], results[one.property][above]) == (one.result_below, one.result_above)
        assert one.result_below != one.result_above


@pytest.mark.parametrize("ends", only_first(["-3..5", (-3, 5), range(-3, 6)]))
def test_the_rows_are_in_order_and_equal_ends_have_no_boundary(ends):
    table = bisected(bisect={"SIZE": ends})
    assert [row.settings["SIZE"] for row in table.rows] == ["-3", "1", "2", "3", "5"]
    assert pairs(table) == [("enough", "2", "3")]
    assert "SIZE = 2" in table.regression_check


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{"vary": {"LEAST": [2, 3]}}, {"target": "fill.dsc::each"}])
def test_each_combination_has_its_boundary(options):
    assert pairs(bisected(bisect={"SIZE": (1, 3)}, **options)) == [("enough", "2", "1", "2"), ("enough", "3", "2", "3")]


@pytest.mark.second_tier
@pytest.mark.parametrize(("ends", "expected"), [("1s..5s", ("2s", "3s")), ("2498ms..3s", ("2500ms", "2501ms"))])
def test_durations_are_halved_in_the_unit_of_the_range(ends, expected):
    assert pairs(bisected("alarm.dsc", bisect={"WAIT": ends})) == [("soon", *expected)]


@pytest.mark.second_tier
def test_a_refused_row_stops_the_search_with_the_interval_so_far():
    (boundary,) = bisected(bisect={"SIZE": (1, 1999)}).boundaries
    assert (boundary.below, boundary.above) == ("1", "1999")
    assert "1000" in boundary.stopped


@pytest.mark.parametrize(("size", "expected"), [("3", [("enough", "1", "5")]), ("5", [])])
def test_an_unknown_row_is_on_neither_side(monkeypatch, size, expected):
    decide = row_tasks.decide_row

    def unknown_at_one_size(check, heading):
        is_unknown = heading.settings["SIZE"] == size
        return row_tasks.unsearched_row(check, heading, "a limit") if is_unknown else decide(check, heading)

    monkeypatch.setattr(row_tasks, "decide_row", unknown_at_one_size)
    report = package.sweep("fill.dsc::c", bisect={"SIZE": (1, 5)}, workers=1)
    assert (report.exit_code(), pairs(report.tables[0])) == (3, expected)
    assert ("stopped" if expected else "no result at 5") in str(report)


def test_an_interrupt_keeps_the_interval_so_far(monkeypatch):
    decide = row_tasks.decide_row

    def interrupted_at_three(check, heading):
        if heading.settings["SIZE"] == "3":
            raise KeyboardInterrupt
        return decide(check, heading)

    monkeypatch.setattr(row_tasks, "decide_row", interrupted_at_three)
    report = package.sweep("fill.dsc::c", bisect={"SIZE": (1, 9)}, workers=1)
    assert (report.exit_code(), pairs(report.tables[0])) == (130, [("enough", "1", "5")])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("arguments", "word"),
    [
        ("fill.dsc --bisect CAREFUL=false..true", "--vary"),
        ("fill.dsc --bisect CAREFUL=0..1", "--bisect CAREFUL"),
        ("fill.dsc --bisect SIZE=1,2", "--vary"),
        ("fill.dsc --bisect SIZE=0.1..0.5", "--vary"),
        ("fill.dsc --bisect SIZE=1..inf", "--vary"),
        ("fill.dsc --bisect SIZE=1s..2s", "--bisect SIZE"),
        ("fill.dsc --bisect SIZE=5..1", "least value first"),
        ("fill.dsc --bisect SIZE=5..5", "different ends"),
        ("fill.dsc --bisect SIZE=1..2001", "2001 cannot be checked"),
        ("fill.dsc --bisect faults.crash.P=0..5", "5 cannot be checked"),
        ("fill.dsc --bisect SISE=1..5", "SIZE"),
        ("fill.dsc --bisect SIZE=1..5 --bisect LEAST=1..5", "one key"),
        ("fill.dsc --bisect SIZE=1..5 --vary SIZE=1,2", "also sets"),
        ("fill.dsc --bisect SIZE=1..5 --set SIZE=1", "also sets"),
        ("alarm.dsc --bisect WAIT=1..5", "unit"),
        ("alarm.dsc --bisect WAIT=1x..5x", "--bisect WAIT=1x..5x: in `WAIT`"),
        ("alarm.dsc --vary WAIT=1x..5x", "--vary WAIT=1x..5x: in `WAIT`"),
        ("fill.dsc --bisect SIZE=1..5 --vary LEAST=?", "--vary LEAST=?: the value"),
        ("count.dsc --bisect TOP=-1..5", "-1 cannot be checked"),
    ],
)
def test_a_bad_range_is_reported_before_any_search(dscheck, monkeypatch, arguments, word):
    monkeypatch.setattr(running, "Pool", None)
    code, out, err = dscheck("sweep", *arguments.split())
    assert code == 2
    assert word in " ".join((out + err).split())


@pytest.mark.second_tier
def test_every_format_has_the_boundary(dscheck):
    def output(form, ends="1..4"):
        return dscheck("sweep", "fill.dsc::c", "--bisect", f"SIZE={ends}", "--workers", "1", "--format", form)[1]

    for form in ("text", "html"):
        assert "enough: violated at 2, holds at 3" in output(form)
    records = csv.DictReader(io.StringIO(output("csv")))
    sides = [(one["SIZE"], one["property"], one["boundary"]) for one in records if one["boundary"]]
    assert sides == [("2", "enough", "below"), ("3", "enough", "above")]
    report = json.loads(output("json"))
    validate(report, SCHEMA)
    (boundary,) = report["tables"][0].pop("boundaries")
    assert [boundary[key] for key in ("property", "key", "settings", "below", "above")] == ["enough", "SIZE", {}, 2, 3]
    validate(report, SCHEMA)
    assert json.loads(output("json", "3..4"))["tables"][0]["boundaries"] == []


def test_equal_ends_do_not_hide_a_row_between_them():
    text = " ".join(str(package.sweep("fill.dsc::c", bisect={"SIZE": (1, 3)}, workers=1)).split())
    assert "not_two: holds at 1 and 3, but violated at 2" in text
    assert "not_two: holds at both" not in text


def test_boundary_does_not_hide_another_row():
    outcomes = [Outcome.HOLDS, Outcome.VIOLATED, Outcome.HOLDS, Outcome.VIOLATED]
    rows = [SweepRow({"N": str(at)}, properties=(SweepCell("p", "invariant", one),)) for at, one in enumerate(outcomes)]
    boundary = SweepBoundary("p", "N", {}, "0", "1", "holds", "violated")
    table = SweepTable("p.dsc", None, keys=("N",), rows=tuple(rows), bisected="N", boundaries=(boundary,))
    (sentence,) = boundary_sentences(table, [])
    assert "holds at 2" in sentence


def test_equal_ends_claim_nothing_about_the_values_between():
    text = str(package.sweep("fill.dsc::c", bisect={"SIZE": (1, 3)}, constants={"only": "not_two"}, workers=1))
    assert "not_two: holds at both 1 and 3" in text
    assert "every" not in text


@pytest.mark.parametrize(
    ("target", "constants", "ends", "line"),
    [
        ("count.dsc::short", {}, (2, 6), "small: holds at 2, holds to depth 3 at 6"),
        ("count.dsc", {}, (0, 9), "small: holds at 4, violated at 5"),  # The pass at 0 is in doubt.
        ("count.dsc", {"faults.crash": 1, "faults.recover": 1}, (4, 5), "small: holds~ at 4, violated at 5"),
    ],
)
def test_a_pass_keeps_its_depth_and_marks(target, constants, ends, line):
    assert line in str(package.sweep(target, bisect={"MAX": ends}, constants=constants, workers=1))


@pytest.mark.slow
@pytest.mark.parametrize("spec", sorted((ROOT / "specs").glob("*.dsc")), ids=lambda spec: spec.stem)
def test_boundaries_of_shipped_specs_agree_with_all_rows(spec):
    print(compare_boundaries(spec, max_states=2_000, timeout=5))
