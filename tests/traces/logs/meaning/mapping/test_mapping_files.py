"""The `header.` rules of mapping files, and the files in `traces/mappings`."""

import json
import os
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from dscheck.traces.events.event import TraceHeader
from dscheck.traces.finding import TraceFinding
from dscheck.traces.logs.meaning.mapping.mapping_parser import parse_mapping
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import TraceReport
from dscheck.verification.runner.verification import verify

ROOT = Path(__file__).parents[5]
MAPPINGS = ROOT / "traces" / "mappings"
CORPUS = Path(os.environ.get("DSCHECK_TRACE_CORPUS", ""))
needs_corpus = pytest.mark.skipif(
    "DSCHECK_TRACE_CORPUS" not in os.environ, reason="DSCHECK_TRACE_CORPUS names no folder with logs of other projects"
)


def options_for(name: str, text: str | None = None, **more: Any) -> VerifyOptions:
    file = MAPPINGS / f"{name}.map"
    return VerifyOptions(reading=ReadOptions(mapping=text or file.read_text("utf-8"), mapping_file=str(file)), **more)


def conformance(report: TraceReport) -> TraceFinding:
    (found,) = (finding for finding in report.traces[0].findings if finding.check == "conformance")
    return found


def verdict(report: TraceReport) -> str:
    assert not report.errors, report.errors
    return str(report.outcome)


# --- what the lines say ----------------------------------------------------------------------------


def header(*lines: str, of: dict[str, Any] | None = None, file: str = "maps/own.map") -> TraceHeader:
    return parse_mapping("\n".join(["node = n", *lines]), file).header(TraceHeader(), of)


def test_every_setting() -> None:
    found = header(
        "header.order = causal",
        "header.unit = us",
        "header.gaps = true",
        "header.skew = 500",
        "header.drift_ppm = 100",
        "header.delay_min = 1",
        "header.delay_max = 20",
        "header.spec = ../specs/own.dsc",
        "header.check = two",
        "header.set.N = nodes",
        "header.set.WORK = 200",
        'header.set.mode = "fast"',
        "header.set.absent = nowhere",
        "header.init.x = [1]",
        "header.hidden = elect, on Token",
        'header.ignore = ["a, b"]',
        "header.words.tok = Token",
        "header.processes.n1 = Node[0]",
        "header.model = owned-lock",
        "header.delivery = fifo, duplicates",
        of={"nodes": 5},
    )
    assert found == TraceHeader(
        order="causal",
        unit="us",
        gaps=True,
        skew=500,
        drift_ppm=100,
        delay_min=1,
        delay_max=20,
        spec="specs/own.dsc",
        initial={"x": [1]},
        other={
            "check": "two",
            "set": {"N": 5, "WORK": 200, "mode": "fast"},
            "hidden": ["elect", "on Token"],
            "ignore": ["a, b"],
            "words": {"tok": "Token"},
            "processes": {"n1": "Node[0]"},
            "model": "owned-lock",
            "delivery": ["fifo", "duplicates"],
        },
    )


def test_paths_begin_in_the_folder_of_the_mapping_file() -> None:
    assert header("header.spec = /a/b.dsc").spec == "/a/b.dsc"
    assert header("header.spec = b.dsc", file="mapping").spec == "b.dsc"
    assert header("header.spec = b.dsc", file="/x/y.map").spec == "/x/b.dsc"
    assert header("header.model = b.dsc").other["model"] == "maps/b.dsc"
    assert header("header.model = lock").other["model"] == "lock"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("header.skew = far", "`header.skew` is"),
        ("header.delay_max = -1", "not a non-negative integer"),
        ("header.hidden = a,,b", "not names separated by commas"),
        ("header.gaps = maybe", "not one of true, false"),
        ("header.hiden = a", "did you mean `header.hidden`?"),
        ("header.set = 5", "there is no field `header.set`"),
        ("header.words. = 5", "there is no field `header.words.`"),
    ],
)
def test_invalid_header_rule_is_reported_with_its_line(tmp_path: Path, line: str, expected: str) -> None:
    log = tmp_path / "log"
    log.write_text('{"n": "a"}\n', "utf-8")
    report = verify([str(log)], VerifyOptions(reading=ReadOptions(mapping=f"node = n\n{line}", mapping_file="own.map")))
    (error,) = report.errors
    assert (error.file, error.line) == ("own.map", 2)
    assert expected in f"{error.message} {error.help}"


def test_header_value_taken_from_the_log_must_be_constant(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text('{"nodes": [1, 2]}\n{"n": "a"}\n', "utf-8")
    mapping = "node = n\nkeep = n\n  * -> true\nheader.set.N = nodes"
    (error,) = verify([str(log)], VerifyOptions(reading=ReadOptions(mapping=mapping, mapping_file="own.map"))).errors
    assert (error.file, error.line) == ("own.map", 4)


LOCK = """
protocol Lock "one lock"

const SEATS = 1 in 1..3

process Client[2]:
    var mine: bool = false

    action get when not mine and SEATS > 1:
        mine = true

    action lose when mine:
        mine = false

invariant few: count(c in Client if c.mine) <= SEATS

check two: SEATS = 2 expect holds
"""


@pytest.mark.second_tier
def test_mapping_header_settings_apply_to_the_check(tmp_path: Path) -> None:
    (tmp_path / "specs").mkdir()
    (tmp_path / "specs" / "lock.dsc").write_text(LOCK, "utf-8")
    log = tmp_path / "log"
    lines = [("x", "takes"), ("y", "takes"), ("x", "look"), ("y", "takes")]
    log.write_text("".join(json.dumps({"n": node, "a": action}) + "\n" for node, action in lines), "utf-8")
    base = ["node = n", "action = a", "header.order = total", "header.spec = specs/lock.dsc"]
    more = ["header.words.takes = get", "header.ignore = look", "header.hidden = lose", "header.check = two"]

    def outcome(*left_out: str, **question: Any) -> str:
        text = "\n".join([*base, *(line for line in more if line not in left_out)])
        reading = ReadOptions(mapping=text, mapping_file=str(tmp_path / "own.map"))
        return str(verify([str(log)], VerifyOptions(reading=reading, **question)).outcome)

    assert outcome() == "accepted"
    assert [outcome(line) for line in more] == ["unknown", "rejected", "rejected", "rejected"]
    assert outcome(more[0], words={"takes": "get"}) == "accepted"
    assert outcome(more[1], ignored=("look",)) == "accepted"
    assert outcome(more[2], hidden=("lose",)) == "accepted"
    other = tmp_path / "other.dsc"
    other.write_text(LOCK.replace("lose", "drop"), "utf-8")
    assert outcome(spec=str(other)) != "accepted", "neither hidden steps nor words are those of another spec"
    same = {"words": {"takes": "get"}, "hidden": ("drop",)}
    assert outcome(spec=str(other), spec_check="two", **same) == "accepted"


def test_unknown_model_in_a_mapping_is_an_error(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text('{"n": "a", "k": "invoke", "f": "read"}\n{"n": "a", "k": "ok", "f": "read", "v": 0}\n', "utf-8")
    mapping = "node = n\nkind = k\nf = f\nvalue = v\nheader.init.value = 0\nheader.model = owned-lok"

    options = VerifyOptions(reading=ReadOptions(mapping=mapping), checks=("linearizability",))
    [error] = verify([str(log)], options).errors
    assert error.help == "did you mean `owned-lock`?"
    assert verify([str(log)], replace(options, model="register")).ok, "the option replaces the header's model"


# --- the files -------------------------------------------------------------------------------------


def test_shipped_mappings_parse_and_are_documented() -> None:
    page = (MAPPINGS / "README.md").read_text("utf-8")
    for path in MAPPINGS.glob("*.map"):
        assert f"| `{path.name}` |" in page
        spec = parse_mapping(path.read_text("utf-8"), str(path)).header(TraceHeader()).spec
        assert spec is None or Path(spec).is_file()


@pytest.mark.second_tier
@needs_corpus
@pytest.mark.parametrize("name", ["election_no_rollback", "rollback_same_seqno"])
def test_logs_of_a_ledger_are_behaviours(name: str) -> None:
    report = verify([str(CORPUS / "ccf" / f"{name}.ndjson")], options_for("ccf_consistency"))
    assert verdict(report) == "accepted", conformance(report).reason


def _records(name: str) -> list[dict[str, Any]]:
    lines = (CORPUS / "ccf" / f"{name}.ndjson").read_text("utf-8").splitlines()
    return [json.loads(line) for line in lines]


def _reused(records: list[dict[str, Any]]) -> None:
    for record in records:
        if record.get("tx_id") == [3, 11]:
            record["tx_id"] = [2, 10]


def _committed_though_rolled_back(records: list[dict[str, Any]]) -> None:
    records.append({**records[3], "tx_id": [2, 11]})


def _answered_before_it_is_executed(records: list[dict[str, Any]]) -> None:
    records[1], records[2] = records[2], records[1]


def _committed_and_invalid(records: list[dict[str, Any]]) -> None:
    records.insert(4, {**records[7], "tx_id": [2, 10]})


def _committed_and_then_replaced(records: list[dict[str, Any]]) -> None:
    records[7] |= {"action": "StatusCommittedResponseAction", "status": "CommittedStatus"}


def _committed_without_an_answer(records: list[dict[str, Any]]) -> None:
    records[2], records[3] = records[3], records[2]


@pytest.mark.slow
@needs_corpus
@pytest.mark.parametrize(
    ("name", "spoil", "line", "expected"),
    [
        ("rollback_same_seqno", _answered_before_it_is_executed, 2, "respond"),
        ("election_no_rollback", _reused, 6, "execute"),
        ("rollback_same_seqno", _committed_though_rolled_back, 12, "say_committed"),
        ("rollback_same_seqno", _committed_and_invalid, 5, "say_invalid"),
        ("rollback_same_seqno", _committed_and_then_replaced, 10, "execute"),
        ("election_no_rollback", _committed_without_an_answer, 3, "say_committed"),
    ],
    ids=lambda value: getattr(value, "__name__", None),
)
def test_corrupted_ledger_log_is_rejected(
    tmp_path: Path, name: str, spoil: Callable[[list[dict[str, Any]]], None], line: int, expected: str
) -> None:
    records = _records(name)
    spoil(records)
    log = tmp_path / "log.ndjson"
    log.write_text("".join(json.dumps(record) + "\n" for record in records), "utf-8")
    found = conformance(verify([str(log)], options_for("ccf_consistency")))
    assert str(found.outcome) == "rejected"
    assert found.events[0].place.line == line
    assert f"`{expected}`" in found.reason
    assert len(found.reason.splitlines()) + len(found.core) <= 20


@pytest.mark.second_tier
@needs_corpus
def test_the_log_of_termination_detection() -> None:
    report = verify([str(CORPUS / "ewd998" / "EWD998ChanTrace.ndjson")], options_for("ewd998"))
    assert verdict(report) == "accepted"
    decided = {finding.check for finding in report.traces[0].findings if str(finding.outcome) == "accepted"}
    assert decided == {"causality", "conformance"}
    assert "not compared" not in conformance(report).reason


@pytest.mark.second_tier
@needs_corpus
def test_unlogged_deactivations_must_be_hidden(tmp_path: Path) -> None:
    lines = (CORPUS / "ewd998" / "EWD998ChanTrace.ndjson").read_text("utf-8").splitlines(keepends=True)
    left = [line for line in lines if '"event":"d"' not in line]
    assert len(lines) - len(left) == 70
    log = tmp_path / "log.ndjson"
    log.write_text("".join(left), "utf-8")
    text = (MAPPINGS / "ewd998.map").read_text("utf-8")
    plain = verify([str(log)], options_for("ewd998", checks=("conformance",)))
    assert verdict(plain) == "rejected"
    assert "Node[4]" in conformance(plain).reason
    assert (
        verdict(verify([str(log)], options_for("ewd998", checks=("conformance",), hidden=("deactivate",))))
        == "accepted"
    )
    extended = f"{text}\nheader.gaps = true\nheader.hidden = deactivate\n"
    assert verdict(verify([str(log)], options_for("ewd998", extended, checks=("conformance",)))) == "accepted"


@pytest.mark.slow
@needs_corpus
@pytest.mark.parametrize("number", range(12))
def test_the_logs_of_a_lock_server(number: int) -> None:
    paths = sorted((CORPUS / "pobserve").rglob("*_log_*.txt"))
    assert len(paths) == 12
    path = paths[number]
    report = verify([str(path)], options_for("pobserve_lock_server"))
    assert verdict(report) == ("accepted" if "happy" in path.name else "rejected"), path.name
    objects = [
        finding.data.get("object") for finding in report.traces[0].findings if finding.check == "linearizability"
    ]
    assert "error.txt" in path.name or objects == ["owned-lock"]


CALLS_OF_LOCK = """format = text
header.model = owned-lock
pattern = (?<node>\\w+) (?<kind>invoke|ok) (?<f>\\w+) (?<key>\\w+)
lock = kind + " " + key
  /ok (\\w+)/ -> \\1
  invoke * -> null
hold = kind + " " + f
  ok acquire -> true
  ok release -> false
  invoke * -> null
"""


@pytest.mark.parametrize(
    ("calls", "more", "outcome"),
    [
        ("acquire release acquire", "", "accepted"),
        ("acquire acquire release", "", "rejected"),
        ("acquire release acquire", "other.mode = key\n", "unknown"),
    ],
)
def test_the_model_of_a_lock_stands_for_the_holds_of_a_single_client(tmp_path, calls, more, outcome):
    log = tmp_path / "client.log"
    log.write_text("".join(f"a {kind} {call} jobs\n" for call in calls.split() for kind in ("invoke", "ok")), "utf-8")
    assert verdict(verify([str(log)], options_for("calls", CALLS_OF_LOCK + more))) == outcome
