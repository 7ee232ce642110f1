"""History diagrams: their timelines against a brute-force register, their geometry, and the SVG and HTML forms."""

import json
import re
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from random import Random
from xml.etree import ElementTree

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.report.diagrams.history.bars import bars_of
from dscheck.report.diagrams.svg import report_as_svg
from dscheck.report.diagrams.viewer.report_page import report_as_html
from dscheck.report.serialization.reports import SavedError, report_as_json, report_from_json
from dscheck.traces.histories.linearizability import timeline as timelines
from dscheck.traces.options import VerifyOptions
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.browser import in_view, resize, texts
from tests.support.fixtures.history_traces import history_trace, sequential_trace

TRACES = Path(__file__).parents[2] / "traces"
ETCD = TRACES / "logs" / "etcd_cas_register.jsonl"


def register_history(
    seed: int, count: int, clients: int = 3, wrong_from: int | None = None, timeouts: float = 1
) -> list[tuple]:
    """Simulate a register with failures and timeouts. Reads from operation `wrong_from` on return any value."""
    random = Random(seed)
    value = None
    lines = []
    open_calls = {}
    started = 0
    while started < count or open_calls:
        client = f"c{random.randrange(clients)}"
        if client in open_calls:
            lines.append((client, *open_calls.pop(client)))
        elif started < count:
            started += 1
            outcome = random.choices(("ok", "fail", "info"), (8, 1, timeouts))[0]
            if random.random() < 0.5:
                lines.append((client, "invoke", "read", None))
                is_wrong = wrong_from is not None and started >= wrong_from
                open_calls[client] = (outcome, "read", random.randrange(5) if is_wrong else value)
            else:
                written = random.randrange(4)
                lines.append((client, "invoke", "write", written))
                open_calls[client] = (outcome, "write", written)
                if outcome == "ok" or (outcome == "info" and random.random() < 0.5):
                    value = written
    return lines


def report_of(trace, drawn_from=1):
    return verify([trace], VerifyOptions(checks=("linearizability",), drawn_from=drawn_from))


def timelines_of(report):
    return [timeline for finding in report.traces[0].findings for timeline in finding.timelines]


def could_return(timeline, result: str) -> bool:
    """Search all orders of the operations invoked before the impossible return, with that result substituted."""
    culprit = timeline.operations[timeline.impossible]
    end = culprit.completion.position
    calls = [
        (replace(call, text=f"read → {result}") if call is culprit else call)
        for call in timeline.operations
        if call.outcome != "fail" and call.invocation.position < end
    ]

    def search(remaining, value):
        deadlines = [call.completion.position for call in remaining if call.outcome == "ok"]
        deadline = min((position for position in deadlines if position <= end), default=None)
        return deadline is None or any(
            search(remaining - {call}, call.text.split()[-1])
            for call in remaining
            if call.invocation.position < deadline and (call.text.startswith("write") or call.text == f"read → {value}")
        )

    return search(frozenset(calls), "nil")


def assert_consistent(timeline):
    """The order is legal for a register, and the drawing keeps real time with each point inside its bar."""
    operations = timeline.operations
    value = timeline.initial
    for index in timeline.order:
        *function, argument = operations[index].text.split()
        assert function == ["write"] or argument == value
        assert operations[index].state == ("" if argument == value else argument)
        value = argument
    bars = bars_of(timeline)
    assert all(bars.lefts[index] < bars.points[index] < bars.rights[index] for index in timeline.order)
    assert all(bars.points[first] < bars.points[second] for first, second in pairwise(timeline.order))
    for first, earlier in enumerate(operations):
        for second, later in enumerate(operations):
            if earlier.outcome != "info":
                precedes = earlier.completion.position < later.invocation.position
                assert (bars.rights[first] < bars.lefts[second]) == precedes
            if first < second and bars.rows[first] == bars.rows[second]:
                assert bars.rights[first] < bars.lefts[second]


@pytest.mark.second_tier
def test_timelines_of_random_histories_agree_with_brute_force():
    alternatives = 0
    for seed in range(60):
        lines = register_history(seed, 10, wrong_from=6 if seed % 3 else None)
        [timeline] = timelines_of(report_of(history_trace(*lines)))
        assert_consistent(timeline)
        operations = timeline.operations
        ends = sorted(end.position for call in operations for end in (call.invocation, call.completion))
        assert ends == list(range(len(lines)))
        end = len(lines) if timeline.impossible is None else operations[timeline.impossible].completion.position
        returned = {at for at, call in enumerate(operations) if call.outcome == "ok" and call.completion.position < end}
        assert returned <= set(timeline.order)
        if timeline.impossible is not None:
            assert not could_return(timeline, operations[timeline.impossible].text.split()[-1])
            assert timeline.alternatives
            assert all(could_return(timeline, result) for result in timeline.alternatives)
            alternatives += len(timeline.alternatives)
    assert alternatives > 20


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(6))
def test_a_window_counts_what_it_omits_and_starts_in_the_right_state(seed, monkeypatch):
    monkeypatch.setattr(timelines, "WINDOW", 20)
    [window] = timelines_of(report_of(history_trace(*register_history(seed, 120, wrong_from=60)), drawn_from=None))
    assert window.earlier > 0 < window.later
    assert window.earlier + len(window.operations) + window.later == 120
    assert_consistent(window)


@pytest.mark.second_tier
def test_only_the_violated_object_is_drawn_and_every_accepted_one():
    calls = [("a", "write", 1, 1, "x"), ("a", "write", 2, 2, "y"), ("b", "read", None, 1, "x")]
    accepted = report_of(sequential_trace(*calls))
    assert [timeline.key for timeline in timelines_of(accepted)] == ["key 'x'", "key 'y'"]
    assert "1 other object is independent and not drawn" in report_as_svg(accepted)
    [rejected] = timelines_of(report_of(sequential_trace(*calls, ("b", "read", None, 1, "y"))))
    assert [call.text for call in rejected.operations] == ["write 2", "read → 1"]
    assert (rejected.key, rejected.other_objects, rejected.alternatives) == ("key 'y'", 1, ("2",))


def test_an_undecided_history_is_not_drawn_as_linearizable():
    report = report_of(sequential_trace(("a", "write", 1, "stale"), ("b", "read", None, 1)))
    assert report.outcome == "unknown"
    assert "a linearizable history" not in report_as_svg(report)


@pytest.mark.second_tier
def test_a_saved_report_draws_the_same_window_and_says_what_it_omits(golden, monkeypatch):
    monkeypatch.chdir(TRACES)
    report = dscheck.verify("logs/etcd_cas_register.jsonl")
    saved = report_as_json(report)
    svg = report_as_svg(report_from_json(saved, "saved.json"))
    assert svg == report_as_svg(report)
    golden("picture-history.svg", svg)
    shown, total, earlier, later = map(
        int, re.search(r"(\d+) of (\d+) op.*omitted: (\d+) earlier and (\d+)", svg).groups()
    )
    assert shown + earlier + later == total == ETCD.read_text().count('"invoke"')

    data = json.loads(saved)
    [finding] = [check for check in data["checks"] if "timelines" in check]
    finding["timelines"][0]["order"].append(total)
    with pytest.raises(SavedError, match="refers to index"):
        report_from_json(json.dumps(data), "saved.json")
    del finding["timelines"]  # As saved by earlier versions.
    assert f"30 of {2 * total} events" in report_as_svg(report_from_json(json.dumps(data), "saved.json"))


@pytest.mark.second_tier
def test_an_isolation_anomaly_is_drawn_as_its_cycle():
    saved = report_as_json(dscheck.verify(TRACES / "write_skew.jsonl", isolation="serializable"))
    report = report_from_json(saved, "saved.json")
    root = ElementTree.fromstring(report_as_svg(report))
    labels = [element.text for element in root.iter() if element.get("class") in {"head", "note"} and element.text]
    assert labels == ["T1", "rw (anti-dependency)", "T2", "rw (anti-dependency)"]
    assert sum(element.get("class") == "dependency" for element in root.iter()) == 2
    assert report_as_html(report).count('class="dependency"') == 2


def test_the_page_opens_at_the_failure(tab, tmp_path):
    assert run(["verify", str(ETCD), "--format", "html", "-o", str(tmp_path / "page.html")]) == 1
    tab.goto((tmp_path / "page.html").as_uri())
    for width in (1440, 800):
        resize(tab, width)
        assert texts(tab, ".timeline .client") == ["state", "c0", "c1", "c2", "c3", "c4", "c5"]
        assert in_view(tab, ".timeline .client")
        assert in_view(tab, ".timeline .impossible")
    assert texts(tab, ".timeline .alternatives") == ["could have returned 3, 1, 2 or 4"]
    tab.hover(".timeline .impossible")
    line = int(re.findall(r"jsonl:(\d+)", tab.inner_text(".details"))[-1])
    assert texts(tab, ".details pre")[-1] == ETCD.read_text().splitlines()[line - 1]

    tab.keyboard.press("ArrowLeft")
    assert "3 (unchanged)" in tab.inner_text(".selected")
    tab.click(".roles button")
    assert in_view(tab, ".timeline .involved.chosen")
    assert not in_view(tab, ".timeline .impossible")
    tab.click("[data-go=focus]")
    assert in_view(tab, ".timeline .impossible")


def test_recorded_text_stays_text(tab, tmp_path):
    markup = "</script><img src=x>"
    report = report_of(sequential_trace((markup, "write", markup, markup, markup), ("b", "read", None, "&lt;", markup)))
    assert markup in "".join(ElementTree.fromstring(report_as_svg(report)).itertext())
    (tmp_path / "page.html").write_text(report_as_html(report), "utf-8")
    tab.goto((tmp_path / "page.html").as_uri())
    assert markup in texts(tab, ".timeline .client")
    assert texts(tab, ".timeline .impossible") == ["read → '&lt;'"]
    assert tab.locator("img").count() == 0


@pytest.mark.slow
@pytest.mark.parametrize("length", [20_000, 100_000])
def test_a_long_history_draws_only_what_is_in_view(tab, tmp_path, length):
    lines = register_history(1, length, clients=5, wrong_from=length * 9 // 10, timeouts=0.001)
    (tmp_path / "page.html").write_text(report_as_html(report_of(history_trace(*lines))), "utf-8")
    assert (tmp_path / "page.html").stat().st_size < 6_000_000
    tab.goto((tmp_path / "page.html").as_uri())
    assert in_view(tab, ".timeline .impossible")
    assert tab.inner_text(".notice").startswith(f"{length:,} operations")
    tab.fill(".line-number", "1000")
    tab.keyboard.press("Enter")
    assert "h.log:1000" in tab.inner_text(".selected")
    tab.click("[data-zoom=fit]")
    assert 100 < tab.locator(".timeline .operation").count() < 3_000
