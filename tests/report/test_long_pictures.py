"""Diagrams of accepted traces, and the size of diagrams of long runs and histories."""

import json
import sys
from itertools import count
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.report.diagrams.layout import SIZE, layout_of
from dscheck.report.diagrams.mermaid import picture_as_mermaid
from dscheck.report.diagrams.picture import Figure
from dscheck.report.exports.shiviz import vector_clocks
from dscheck.report.text.spacetime_as_text import diagram_as_text
from dscheck.results.spacetime import Arrow, Diagram, DiagramEvent
from tests.support.fixtures.seeded_logs import LOGS, VECTORS, calls

pytestmark = pytest.mark.second_tier

TRACES = Path(__file__).parents[2] / "traces"


def written(folder: Path, events) -> str:
    lines = [{"format": "dscheck-trace/1", "order": "total", "clock": {"unit": "ms"}}, *events]
    (folder / "log.jsonl").write_text("\n".join(map(json.dumps, lines)), "utf-8")
    return str(folder / "log.jsonl")


@pytest.mark.parametrize("form", ["svg", "html", "mermaid", "diagram"])
def test_accepted_trace_is_drawn_directly_or_from_a_saved_report(form, tmp_path, capsys):
    trace, saved = written(tmp_path, LOGS["log-03"].events), str(tmp_path / "saved.json")
    assert run(["verify", trace, "--format", form]) == 0
    drawn = capsys.readouterr().out
    assert "10:00:00.030" in drawn.replace("#58;", ":")
    assert run(["verify", trace, "--draw-from", "1", "--format", "json", "-o", saved]) == 0
    assert run(["report", saved, "--format", form]) == 0
    assert capsys.readouterr().out == drawn


def test_python_api_draws_an_accepted_trace():
    plain, drawn = (repr(dscheck.verify(TRACES / "clocks.jsonl", draw_from=line).traces) for line in (None, 1))
    assert ("DiagramEvent" in plain, "DiagramEvent" in drawn) == (False, True)


def test_a_simulated_step_is_one_event(golden, capsys):
    assert run(["verify", str(TRACES / "lock_run.jsonl"), "--format", "mermaid"]) == 0
    golden("picture-simulated.mmd", capsys.readouterr().out)


def test_vector_clocks_alone_give_arrows(tmp_path, capsys):
    events = [{"node": node, "vc": clock} for node, clock in zip("abbcca", VECTORS, strict=True)]
    assert run(["verify", written(tmp_path, events), "--format", "mermaid"]) == 0
    arrows = [line.split(":")[0].strip() for line in capsys.readouterr().out.splitlines() if "-)" in line]
    assert arrows == ["p0-)p1", "p1-)p2", "p2-)p0"]


@pytest.mark.parametrize(
    ("read", "message"),
    [(9998, "10,000 operations on the object"), pytest.param(5, "could have returned 9998", marks=pytest.mark.slow)],
)
def test_ten_thousand_operations_are_a_small_page(read, message, tmp_path, capsys):
    events = calls(*((f"p{number % 5}", "write", number) for number in range(9999)), ("p0", "read", read))
    run(["verify", written(tmp_path, events), "--checks", "linearizability", "--draw-from", "900", "--format", "html"])
    page = capsys.readouterr().out
    assert len(page.encode()) < 1_000_000
    assert message in page


def test_sixty_steps_fit_a_page_at_six_points():
    events = tuple(DiagramEvent("on Token", number % 4, "receive", state=number + 1) for number in range(60))
    arrows = tuple(Arrow(f"Token({number})", number, number + 1) for number in range(59))
    layout = layout_of(Diagram("ring", tuple("abcd"), events, arrows))
    wide, high = 482, 680  # 17 by 24 centimetres, in points
    assert SIZE * min(wide / layout.width, high / layout.height) >= 6


def test_starts_and_byzantine_sends_precede_their_effects_in_the_layout():
    events = (DiagramEvent("on start", 0, state=0), DiagramEvent("on start", 1, state=0))
    events += (DiagramEvent("Byzantine send", 0, state=1), DiagramEvent("on Say", 1, state=1))
    arrows = (Arrow("Wait", 0, to=1, under_way=True), Arrow("Say", 2, 3, lie=True))
    diagram = Diagram("liar", ("a", "b"), events, arrows)
    layout = layout_of(diagram)
    heights = [layout.top, *(dot.y for dot in layout.dots)]
    assert heights == sorted(set(heights))
    assert [row.y for row in layout.rows] == heights[-1:]
    text = picture_as_mermaid(Figure("", "", diagram, {}, ()))
    assert text.count("Wait") == 1
    assert text.rindex("on start") < text.index("Byzantine send") < text.index("Say (Byzantine)")


def rally(steps):
    events = tuple(DiagramEvent("on M", number % 3, "receive", state=number + 1) for number in range(steps))
    return Diagram("rally", ("P", "Q", "R"), events, tuple(Arrow("M", start, start + 1) for start in range(steps - 1)))


@pytest.mark.parametrize("draw", [layout_of, diagram_as_text, vector_clocks])
def test_the_work_of_drawing_grows_linearly(draw):
    def executed_lines(diagram):
        lines = count()

        def trace(*_):
            next(lines)
            return trace

        previous = sys.gettrace()
        sys.settrace(trace)
        try:
            draw(diagram)
        finally:
            sys.settrace(previous)
        return next(lines)

    assert executed_lines(rally(120)) < 4.4 * executed_lines(rally(30))
