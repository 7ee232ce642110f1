"""The times at which Go replays a cached test show only the order within its package."""

import json
import re
from dataclasses import replace

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.traces.checks.evidence import INPUT
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.go_tests.replays import find_replays
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.verification.runner.cached_tests import _completed
from tests.support.fixtures.tiered_cases import default, tiered

EVENTS = 'event begun = "ordered {n}"\nevent ended = "shipped {n}"\n'
PAIRS = f"{EVENTS}rule r: forall a in begun, b in ended: a.n == b.n implies "
DEADLINE = PAIRS + "b.ts - a.ts <= 1s"
ORDER = PAIRS + "a -> b"
LOCK = (
    'event begun = "ordered {n}" as "node=w{n} lock=L hold=true"\n'
    'event ended = "shipped {n}" as "node=w{n} lock=L hold=false"\n'
)
OVEN = """protocol Kitchen
process Oven:
    timer done = 2s
    action bake:
        start done
    on timeout done:
        pass
"""
TIMELY = "0.1 ordered 1, 0.4 shipped 1, 0.5 ordered 2, 0.8 shipped 2"
LATE = "0.1 ordered 1, 0.4 shipped 1, 0.5 ordered 2, 3.5 shipped 2"
OTHER = "1.1 ordered 3, 1.4 shipped 3"
FIELDS = ", ".join(
    f"{second} node={node} lock=L hold={holds}"
    for second, node, holds in [(0.1, "a", "true"), (0.2, "a", "false"), (0.3, "b", "true"), (3.5, "b", "false")]
)


def package(prints: str, name: str = "depot", *, cached: bool = True, dated: bool = True) -> list[dict]:
    """Return the records of a package. Each print begins with its true second. A replay has no `Time` yet."""
    lines = [("0.0", "=== RUN   TestA")]
    for second, text in (one.split(" ", 1) for one in prints.split(", ")):
        lines.append((second, f"2026/03/04 10:00:0{second}00001 {text}" if dated else f"    a_test.go:9: {text}"))
    lines.append(("9.0", f"ok  \t{name}\t{'(cached)' if cached else '9.0s'}\tcoverage: 80.0% of statements"))
    return [
        {
            "Time": not cached and f"2026-03-04T10:00:0{second}00001001Z",
            "Action": "output",
            "Package": name,
            **({} if text.startswith("ok  ") else {"Test": "TestA"}),
            "Output": f"{text}\n",
        }
        for second, text in lines
    ]


def undated(prints: str, name: str = "depot") -> list[dict]:
    return package(prints, name, dated=False)


def in_seconds(prints: str) -> list[dict]:
    return [one | {"Output": re.sub(r"\.\d{6}", "", one["Output"])} for one in package(prints)]


def mixed(fine: str, coarse: str) -> list[dict]:
    """Return one package with two loggers."""
    return package(fine)[:-1] + in_seconds(coarse)[1:]


def in_milliseconds(prints: str) -> list[dict]:
    return [one | {"Output": one["Output"].replace("001 ", " ")} for one in package(prints)]


def compact(record: dict) -> str:
    return json.dumps(record, separators=(",", ":"))


def written(folder, records: list[dict], wrap=compact):
    replayed = (one | {"Time": one["Time"] or f"2026-03-04T10:45:00.000{at:03}001Z"} for at, one in enumerate(records))
    (folder / "test.log").write_text("".join(f"{wrap(one)}\n" for one in replayed), "utf-8")
    return folder / "test.log"


def outcome_of(log, rules: str, **options) -> str:
    """Verify a log. No report may show the time of a replay, and each unknown one must have the remedy."""
    if rules:
        options["rules"] = log.with_name("rules.dsc")
        options["rules"].write_text(rules, "utf-8")
    report = dscheck.verify(log, strict=True, **options)
    assert not report.errors, str(report)
    assert "10:45" not in str(report)
    assert "= 0.000001s" not in str(report)
    assert report.outcome != "unknown" or "-count=1" in str(report), str(report)
    return report.outcome


SPLIT = undated("2.1 ordered 1") + undated("1.1 shipped 1", "b")
DATED_SPLIT = package("2.1 ordered 1") + package("1.1 shipped 1", "b")
CASES = {
    "no own times": (undated(LATE), DEADLINE, "unknown"),
    "t.Log after a dated line": (package("0.1 up")[:-1] + undated(LATE)[1:], DEADLINE, "unknown"),
    "whole seconds": (in_seconds(LATE), DEADLINE, "rejected"),
    "whole seconds hide a delay beside finer times": (
        package(OTHER, "b") + in_seconds("2.1 ordered 1, 2.9 shipped 1"),
        PAIRS + "b.ts - a.ts <= 500ms",
        "unknown",
    ),
    "whole seconds feign a delay beside finer times": (
        package(OTHER, "b") + in_seconds("2.9 ordered 1, 3.0 shipped 1"),
        PAIRS + "b.ts - a.ts <= 500ms",
        "unknown",
    ),
    "violation beside whole seconds": (package(LATE, "b") + in_seconds("4.1 ordered 3"), DEADLINE, "rejected"),
    "a second logger hides a delay": (mixed("1.5 ordered 1", "2.9 shipped 1"), DEADLINE, "unknown"),
    "a second logger feigns a delay": (
        mixed(OTHER, "2.9 ordered 1, 3.0 shipped 1"),
        PAIRS + "b.ts - a.ts <= 500ms",
        "unknown",
    ),
    "a fraction in the message": default(mixed("1.5 ordered 1", "2.9 shipped 1 due 11:00:00.000"), DEADLINE, "unknown"),
    "violation beside a second logger": (mixed(LATE, "4.1 ordered 3"), DEADLINE, "rejected"),
    "a second logger without events": (mixed(TIMELY, "4.1 done"), DEADLINE, "accepted"),
    "milliseconds on a whole second": (in_milliseconds("1.5 ordered 1, 2.0 shipped 1"), DEADLINE, "accepted"),
    "wait": (package(TIMELY), PAIRS + "b.ts - a.ts >= 200ms", "accepted"),
    "date": (package(TIMELY), PAIRS + 'a.ts >= "2026-03-04 10:30"', "rejected"),
    "elapsed": (package(LATE), PAIRS + "elapsed(b) < 1s", "rejected"),
    "durations without a number": (undated(LATE), PAIRS + "b.ts - a.ts > a.ts - b.ts", "unknown"),
    "order": (undated(LATE), PAIRS + "a -> b and a.ts < b.ts", "accepted"),
    "reversed order": (undated(LATE), PAIRS + "b.ts < a.ts", "rejected"),
    "order within each package": (undated(LATE) + undated(OTHER, "b"), ORDER, "accepted"),
    "order between packages": (SPLIT, ORDER, "unknown"),
    "times between packages": (DATED_SPLIT, PAIRS + "a.ts < b.ts", "rejected"),
    "one node in two packages": default(
        package("0.1 ordered 1, 2.1 ordered 1") + package("1.1 shipped 1, 3.1 shipped 1", "b"),
        ORDER.replace("{n}", "{node}").replace(".n", ".node"),
        "unknown",
    ),
    "tie between packages": (package("1.1 ordered 1") + package("1.1 shipped 1", "b"), ORDER, "unknown"),
    "fresh violation beside a replay": (package(LATE, cached=False) + undated(OTHER, "b"), DEADLINE, "rejected"),
    "earlier fresh call": (package(TIMELY, cached=False, dated=False) + undated("0.1 idle"), DEADLINE, "accepted"),
    "later fresh call": (undated(LATE) + package(OTHER, cached=False), DEADLINE, "unknown"),
    "summary of a child": (
        [*package(LATE)[:-1], package(OTHER, "child", cached=False)[-1] | {"Package": "depot"}, package(LATE)[-1]],
        DEADLINE,
        "rejected",
    ),
    "a condition selects one package": (
        undated(LATE) + undated(OTHER, "b"),
        ORDER.replace("a.n == b.n", "a.n == 1 and b.n == 2"),
        "accepted",
    ),
    "a condition exempts undated events": (
        package(OTHER) + undated(LATE, "b"),
        DEADLINE.replace("implies", "and a.ts != none and b.ts != none implies"),
        "unknown",
    ),
    "the cause is in a later package": (
        undated("2.1 shipped 1") + undated("1.1 ordered 1", "b"),
        f"{EVENTS}rule r: forall b in ended: exists a in begun: a -> b",
        "unknown",
    ),
    "lock": (undated(LATE), LOCK, "accepted"),
    "overlap": (undated("0.1 ordered 1, 0.2 ordered 2, 0.3 shipped 1, 0.4 shipped 2"), LOCK, "rejected"),
    "packages overlap": (package(LATE) + package(OTHER, "b"), LOCK, "rejected"),
    "packages take turns": (package(OTHER, "b") + package(TIMELY), LOCK, "accepted"),
    "undated packages share a lock": (undated(LATE) + undated(OTHER, "b"), LOCK, "unknown"),
    "a lock for each package": (undated(LATE) + undated(TIMELY, "b"), LOCK.replace("=L", "={Package}"), "accepted"),
}


@pytest.mark.parametrize(("records", "rules", "outcome"), tiered(CASES.values()), ids=CASES)
def test_only_the_order_within_a_package_is_trusted(tmp_path, records, rules, outcome):
    assert outcome_of(written(tmp_path, records), rules) == outcome


CACHED = "ok  \tdepot\t(cached)\n"


@pytest.mark.parametrize(
    ("steps", "replays"),
    [
        (["start", "run", CACHED, "pass", "start"], [1, 1, 1, 1, 0]),
        (["start", "run", "start", "run", CACHED], [0, 0, 1, 1, 1]),
        (["start", "ok  \tchild\t0.1s\n", "run", CACHED], [1, 1, 1, 1]),
        (["run", "ok  \tdepot\t0.1s\n", "run", CACHED], [0, 0, 1, 1]),
        (["run", "FAIL\tdepot\t0.1s\n", "run", CACHED], [0, 0, 1, 1]),
    ],
    ids=["last record", "interrupted call", "summary of a child", "fresh call", "failed call"],
)
def test_a_replay_has_all_records_of_its_call_and_no_others(steps, replays):
    """A step is an action, or else the text of an output."""
    fields = ({"Action": "output", "Output": step} if "\n" in step else {"Action": step} for step in steps)
    text = "".join(compact({"Time": "", "Action": "", "Package": "depot"} | one) + "\n" for one in fields)
    found = find_replays([LineBlock(text.encode(), 1, len(steps))])
    assert [found.at(line) for line in range(1, len(steps) + 1)] == replays


WRAPPERS = {
    "records": compact,
    "docker": lambda one: compact({"log": compact(one) + "\n", "stream": "stdout", "time": one["Time"]}),
    "compose": lambda one: f"tests-1  | {one['Time']} {compact(one)}",
    "github": lambda one: f"test\tRun go test\t{one['Time']} {compact(one)}",
    "jenkins": lambda one: f"[{one['Time']}] {compact(one)}",
    "text in a CI": lambda one: f"{one['Time']} {one['Output'][:-1]}",
    "text in docker": lambda one: compact({"log": one["Output"], "stream": "stdout", "time": one["Time"]}),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("wrap", WRAPPERS.values(), ids=WRAPPERS)
def test_deadline_is_decided_by_the_logger(tmp_path, wrap):
    assert outcome_of(written(tmp_path, package(TIMELY), wrap), DEADLINE) == "accepted"
    assert outcome_of(written(tmp_path, package(LATE), wrap), DEADLINE, delimiter="^=== RUN") == "rejected"
    assert outcome_of(written(tmp_path, undated(LATE), wrap), DEADLINE) == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("indent", [None, 2])
def test_array_of_records_keeps_only_its_order(tmp_path, indent):
    log = written(tmp_path, package(LATE))
    log.write_text(json.dumps(list(map(json.loads, log.read_text("utf-8").splitlines())), indent=indent), "utf-8")
    assert outcome_of(log, DEADLINE) == "unknown"
    assert outcome_of(log, ORDER) == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("records", "outcome"), [(package(TIMELY), "accepted"), (package(LATE), "rejected"), (undated(LATE), "unknown")]
)
@pytest.mark.parametrize("options", [{"lease": "1s"}, {"mapping": "header.lease = 1s\nheader.order = total\n"}])
def test_lease_is_decided_by_the_logger(tmp_path, records, outcome, options):
    assert outcome_of(written(tmp_path, records), LOCK, **options) == outcome


def test_delay_is_decided_by_the_logger(tmp_path):
    log = written(tmp_path, package("0.1 node=a kind=send msg=m1, 3.1 node=b kind=recv msg=m1"))
    assert outcome_of(log, "", skew=0, delay_max="1s") == "rejected"


@pytest.mark.parametrize(("second", "outcome"), [(2.1, "accepted"), (5.1, "rejected")])
def test_durations_of_a_spec_are_decided_by_the_logger(tmp_path, second, outcome):
    spec = tmp_path / "oven.dsc"
    spec.write_text(OVEN, "utf-8")
    log = written(tmp_path, package(f"0.1 node=Oven action=bake, {second} node=Oven action=done"))
    assert outcome_of(log, "", spec=spec, durations=True) == outcome


@pytest.mark.second_tier
def test_trace_in_memory_keeps_only_its_order(tmp_path):
    trace = dscheck.read_trace(written(tmp_path, package(FIELDS)))
    assert dscheck.verify(trace).outcome == "accepted"
    assert dscheck.verify(trace, lease="1s").outcome == "unknown"


@pytest.mark.second_tier
def test_converted_trace_has_the_times_of_the_logger(tmp_path):
    converted = tmp_path / "trace.jsonl"
    assert run(["convert", str(written(tmp_path, package(FIELDS))), "-o", str(converted)]) == 0
    assert dscheck.verify(converted, lease="1s").outcome == "rejected"


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["native", "itf"])
@pytest.mark.parametrize(
    ("records", "is_array"), [(undated(FIELDS), False), (in_seconds(FIELDS), False), (package(FIELDS), True)]
)
def test_converted_trace_without_true_times_keeps_only_its_order(tmp_path, records, is_array, form):
    log = written(tmp_path, records)
    if is_array:
        log.write_text(f"[{','.join(log.read_text('utf-8').splitlines())}]", "utf-8")
    for converted in (tmp_path / "once.txt", tmp_path / "twice.txt"):
        assert run(["convert", str(log), "--to", form, "-o", str(converted)]) == 0
        log.unlink()
        log = converted
        assert outcome_of(log, "") == "accepted"
        assert outcome_of(log, "", lease="1s") == "unknown"
    assert outcome_of(log, "rule r: forall a in events, b in events: b.ts - a.ts < 1s") == "unknown"
    assert dscheck.verify(dscheck.read_trace(log), lease="1s").outcome == "unknown"


def journal_entry(record: dict) -> str:
    time = f"1772621100{record['Time'][20:26]}"
    return compact({"__CURSOR": "s", "__REALTIME_TIMESTAMP": time, "_HOSTNAME": "ci", "MESSAGE": compact(record)})


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("records", "wrap"), [(package(FIELDS), journal_entry), (mixed(*FIELDS.rsplit(", ", 1)), compact)]
)
def test_converted_export_or_mixture_of_loggers_keeps_only_its_order(tmp_path, records, wrap):
    converted = tmp_path / "trace.jsonl"
    assert run(["convert", str(written(tmp_path, records, wrap)), "-o", str(converted)]) == 0
    assert outcome_of(converted, "") == "accepted"
    assert outcome_of(converted, "", lease="3s") == "unknown"


@pytest.mark.second_tier
def test_converted_logs_of_one_name_keep_their_own_replays(tmp_path):
    first, second, both = (str(tmp_path / f"{name}.jsonl") for name in ("first", "second", "both"))
    for converted, before in (first, []), (second, package(TIMELY, "b", cached=False)):
        assert run(["convert", str(written(tmp_path, before + undated(FIELDS))), "-o", converted]) == 0
    assert run(["convert", first, second, "-o", both]) == 0
    assert [one.outcome for one in dscheck.verify(both, lease="1s").traces] == ["unknown", "unknown"]
    beside_newer_log = dscheck.verify([first, tmp_path / "test.log"], lease="1s", merge=False)
    assert [one.outcome for one in beside_newer_log.traces] == ["unknown", "unknown"]


@pytest.mark.second_tier
@pytest.mark.parametrize("is_converted", [True, False])
@pytest.mark.parametrize(("name", "codes"), [("test.log", [2, 2]), ("other.log", [0, 3])])
def test_merged_logs_with_replays_need_different_names(tmp_path, is_converted, name, codes):
    first = str(tmp_path / "first.jsonl")
    assert run(["convert", str(written(tmp_path, undated(FIELDS))), "-o", first]) == 0
    later_replay = package(TIMELY, "b", cached=False) + undated("1.0 node=z action=tick, 2.0 node=z action=tick")
    second = str(written(tmp_path, later_replay).rename(tmp_path / name))
    if is_converted:
        assert run(["convert", second, "-o", f"{second}.jsonl"]) == 0
        second += ".jsonl"
    for files in (first, second), (second, first):
        assert [run(["verify", *files, "--merge", *lease]) for lease in ([], ["--lease", "1s"])] == codes


@pytest.mark.second_tier
def test_diagram_has_no_times_of_a_replay(tmp_path, capsys):
    assert run(["verify", str(written(tmp_path, undated(FIELDS))), "--format", "diagram"]) == 0
    diagram = capsys.readouterr().out
    assert "acquires" in diagram
    assert "10:45" not in diagram


@pytest.mark.second_tier
def test_interrupted_second_reading_is_unknown(tmp_path, monkeypatch, capsys):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr("dscheck.traces.logs.go_tests.replays.without_replay_times", interrupt)
    assert run(["verify", str(written(tmp_path, package(FIELDS))), "--lease", "1s"]) == 130
    assert "1 unknown" in capsys.readouterr().out


def test_pattern_that_needs_the_time_of_a_ci_loses_no_events(tmp_path):
    fresh = package(FIELDS.replace("3.5", "0.4"), "b", cached=False, dated=False)
    log = written(tmp_path, fresh + undated(FIELDS), WRAPPERS["text in a CI"])
    pattern = r"(?P<ts>\S+Z) .* node=(?P<node>\w+) lock=(?P<lock>\w+) hold=(?P<hold>\w+)"
    assert dscheck.verify(log, lease="1s", pattern=pattern, skip_unmatched=True).outcome == "unknown"


@pytest.mark.parametrize(
    "change", [{"check": INPUT, "outcome": TraceOutcome.UNKNOWN}, {"outcome": TraceOutcome.NOT_ASKED}]
)
def test_doubtful_or_inapplicable_second_reading_decides_nothing(tmp_path, change):
    log = written(tmp_path, undated(FIELDS))
    (first,) = dscheck.verify(log, lease="1s").traces
    (second,) = dscheck.verify(log).traces
    changed = [replace(finding, **change) for finding in second.answered]
    assert _completed(first, second) != first
    assert _completed(first, replace(second, findings=(*changed, *second.findings))) == first
