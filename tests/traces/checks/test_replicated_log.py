"""The replicated-log check, against its definition and from every kind of input."""

import json
import random
from collections import Counter
from itertools import combinations, product

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.traces.checks import replicated_log
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.readers.json_lines import read_records
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.tiered_cases import one_healthy

CHECK = replicated_log.CHECK


def records_of(text: str) -> list[dict]:
    """Parse replicas such as `1a 2b | 1a ! 3c`, where `!` is a recovery and `2b` the entry `b` at index 2."""
    records: list[dict] = []
    for node, replica in enumerate(text.split("|")):
        for word in replica.split():
            fields = {"action": "recover"} if word == "!" else {"entry": word[-1], "index": word[:-1] or None}
            records.append({"node": f"n{node}", **fields})
    return records


def finding_of(records: list[dict], **header):
    header = {"format": "dscheck-trace/1", "replicated_log": True, **header}
    (trace,) = read_records([header, *records], "run", ReadOptions())
    return replicated_log.check(trace, VerifyOptions())


@pytest.mark.parametrize(
    ("replicas", "outcome", "index"),
    [
        ("a b c | a b | a", "accepted", None),
        ("a b c | a c", "rejected", 2),
        ("a b | a ! a b", "accepted", None),
        ("a b | a ! b", "rejected", 1),
        ("1a 2b 3c | 2b 3c | 1a", "accepted", None),
        ("1a 5b | 1a 5b", "accepted", None),
        ("1a 2b 3c | 1a 3c", "rejected", 2),
        ("1a 2b 3c | 1a ! 3c ! 1a", "accepted", None),
        ("1a 2b | 2b 1a", "rejected", 1),
        ("1a 2b | 1a 2b 2b", "rejected", 2),
        ("1a 2b 3c | 1a 2b 3x | 1a 2y", "rejected", 2),
        ("1a 2b ! 2x | 1a", "rejected", 2),
        ("1a 2b | 3c", "unknown", None),
        ("a b ! a b", "unknown", None),
        ("1a | a", "unknown", None),
        ("1a | xa", "unknown", None),
    ],
)
def test_verdict_and_first_wrong_index(replicas: str, outcome: str, index: int | None) -> None:
    finding = finding_of(records_of(replicas))
    assert (finding.outcome, finding.data.get("index")) == (outcome, index)


@pytest.mark.parametrize("option", ["finished", "complete", None])
@pytest.mark.parametrize(
    ("replicas", "missed"),
    one_healthy(
        [
            ("1a 2b 3c | 3c", "indices 1, 2,"),
            ("1a 2b 3c 5d 6e | 6e", "indices 1 to 3, 5,"),
            ("1a 2b 3c | 2b ! 3c", "index 1,"),
            ("1a 2b 3c | ! 3c", None),
            ("1a 2b 3c | 3c ! 1a 2b 3c", None),
            ("2b 3c | 2b 3c", None),
        ],
        None,
    ),
)
def test_late_start_in_a_whole_log_is_unknown(tmp_path, replicas, missed, option) -> None:
    records = [{"format": "dscheck-trace/1", "replicated_log": True}, *records_of(replicas)]
    (tmp_path / "run.jsonl").write_text("".join(f"{json.dumps(one)}\n" for one in records), "utf-8")
    report = dscheck.verify(tmp_path / "run.jsonl", **({option: True} if option else {}))
    (finding,) = (one for one in report.traces[0].findings if one.check == CHECK)
    assert finding.outcome == ("unknown" if missed and option else "accepted")
    named = [one.reason.startswith("n1 ") and missed in one.reason for one in finding.doubts]
    assert named == ([True] if missed and option else [])


def test_late_start_is_no_doubt_if_events_may_be_missing() -> None:
    header = {"format": "dscheck-trace/1", "replicated_log": True, "gaps": True}
    (trace,) = read_records([header, *records_of("1a 2b | 2b")], "run", ReadOptions())
    finding = replicated_log.check(trace, VerifyOptions(finished=True))
    assert (finding.outcome, finding.doubts) == ("accepted", ())


@pytest.mark.parametrize(
    ("replicas", "outcome"), [("1a 2b 3c | 1a 3c", "accepted"), ("1a 3c | 1a 3x", "rejected"), ("a b | b", "unknown")]
)
def test_gaps_excuse_only_missing_indices(replicas: str, outcome: str) -> None:
    assert finding_of(records_of(replicas), gaps=True).outcome == outcome


def brute_force(records: list[dict]) -> str:
    """Search each group for one log of which every node applies a contiguous part between its recoveries."""
    is_compared = False
    for group in "gh":
        stretches: list[tuple[str, list]] = []
        for node in "pqr":
            stretches.append((node, []))
            for record in records:
                if record["node"] != node or record["group"] not in (group, None):
                    continue
                applied = stretches[-1][1]
                if "entry" in record:
                    applied.append((record["index"] or len(applied) + 1, record["entry"]))
                else:
                    stretches.append((node, []))
        used = sorted({index for _, applied in stretches for index, _ in applied})
        logs = (list(zip(used, entries, strict=True)) for entries in product("ab", repeat=len(used)))
        if not any(all(is_part(applied, log) for _, applied in stretches) for log in logs):
            return "rejected"
        is_compared |= any(p != q and {*one} & {*other} for (p, one), (q, other) in combinations(stretches, 2))
    return "accepted" if is_compared else "unknown"


def is_part(part: list, whole: list) -> bool:
    return any(whole[start : start + len(part)] == part for start in range(len(whole) + 1))


def random_run(rng: random.Random) -> list[dict]:
    has_indices = rng.random() < 0.7
    entries = rng.choices("ab", k=5)
    indices = sorted(rng.sample(range(1, 9), 5))
    done: Counter = Counter()
    records: list[dict] = []
    for _ in range(rng.randrange(2, 16)):
        node = rng.choice("pqr")
        group = rng.choice("gggh")
        if rng.random() < 0.1:
            records.append({"node": node, "action": "recover", "group": rng.choice((group, None))})
            done[node, group] = rng.randrange(3)
            continue
        at = (done[node, group] + rng.choices((0, 1, -1), (20, 2, 1))[0]) % 5
        done[node, group] = at + 1
        entry = rng.choice("ab") if rng.random() < 0.05 else entries[at]
        records.append({"node": node, "group": group, "entry": entry, "index": indices[at] if has_indices else None})
    return records


@pytest.mark.second_tier
@pytest.mark.parametrize("runs", [300, pytest.param(10_000, marks=pytest.mark.slow)])
def test_agrees_with_brute_force(runs: int) -> None:
    outcomes: Counter = Counter()
    for seed in range(runs):
        records = random_run(random.Random(seed))
        expected = brute_force(records)
        assert finding_of(records).outcome == expected, seed
        outcomes[expected] += 1
    assert min(outcomes[name] for name in ("accepted", "rejected", "unknown")) > runs // 20


def outcome_in(report) -> str | None:
    assert not report.errors, str(report)
    return next((one.outcome for one in report.traces[0].answered if one.check == CHECK), None)


@pytest.mark.second_tier
@pytest.mark.parametrize(("last", "outcome"), [("x", "accepted"), ("y", "rejected")])
@pytest.mark.parametrize(
    ("name", "heading", "line", "mapping"),
    [
        ("a.log", "started\n", "INFO applied node=%s index=%s entry=%s", None),
        ("a.log", "", '{"level":"info","msg":"applied","node":"%s","index":%s,"entry":"%s"}', None),
        ("a.jsonl", "", '{"node":"%s","index":%s,"entry":"%s"}', None),
        ("a.csv", "node,index,entry\n", "%s,%s,%s", None),
        ("a.log", "INFO node=a action=x entry=z\n", "INFO done node=%s slot=%s cmd=%s", "entry = cmd\nindex = slot"),
        ("a.jsonl", "", '{"id":"%s","e":{"i":%s,"c":"%s"}}', "node = id\nentry = e.c\nindex = e.i"),
        ("a.csv", "node,slot,cmd\n", "%s,%s,%s", "entry = cmd\nindex = slot"),
        ("a.txt", "", "%s runs %s:%s", "pattern = (?P<n>.) runs (?P<i>.):(?P<c>.)\nnode = n\nentry = c\nindex = i"),
    ],
)
def test_starts_from_a_mapping_or_by_name(tmp_path, name, heading, line, mapping, last, outcome) -> None:
    rows = [("a", 1, "w"), ("a", 2, "x"), ("b", 2, last)]
    log = tmp_path / name
    log.write_text(heading + "".join(line % row + "\n" for row in rows), "utf-8")
    if mapping is None:
        assert outcome_in(dscheck.verify(log, checks=[CHECK])) == outcome
        return
    (tmp_path / "m.map").write_text(mapping, "utf-8")
    assert outcome_in(dscheck.verify(log, mapping=tmp_path / "m.map")) == outcome
    converted = tmp_path / "converted.jsonl"
    run(["convert", str(log), "--mapping", str(tmp_path / "m.map"), "--to", "native", "-o", str(converted)])
    assert outcome_in(dscheck.verify(converted)) == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("logged", [{}, {"level": "info", "message": "role changed"}])
def test_a_key_named_entry_does_not_start_it(tmp_path, logged: dict) -> None:
    lines = [{"node": role, "role": role, "term": 1, "entry": role, **logged} for role in ("leader", "follower")]
    (tmp_path / "a.log").write_text("\n".join(map(json.dumps, lines)), "utf-8")
    report = dscheck.verify(tmp_path / "a.log")
    assert report.ok
    assert outcome_in(report) is None


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize(
    ("last", "outcome"), [(("set", 1), "accepted"), (("set", "1"), "rejected"), (None, "rejected")]
)
def test_recorder_starts_it(tmp_path, is_streamed: bool, last, outcome: str) -> None:
    with dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl" if is_streamed else None) as recorder:
        recorder.apply("a", ("set", 1), 7, group=1)
        recorder.event("a", "recover")
        recorder.apply("a", ("set", 1), 7, group=1)
        recorder.apply("a", ("set", 2), 7, group=2)
        recorder.apply("b", last, 7, group=1)
        recorder.save(tmp_path / "run.jsonl")
    assert outcome_in(dscheck.verify(recorder)) == outcome_in(dscheck.verify(tmp_path / "run.jsonl")) == outcome


def test_check_does_not_apply_to_a_trace_without_entries(tmp_path):
    path = tmp_path / "run.jsonl"
    path.write_text('{"node": "n1", "action": "tick"}\n', encoding="utf-8")
    finding = replicated_log.check(dscheck.read_trace(path), VerifyOptions())
    assert finding.outcome is TraceOutcome.NOT_ASKED


def test_log_without_entries_is_unknown() -> None:
    finding = finding_of([{"node": "n0", "action": "recover"}])
    assert (finding.outcome, finding.kind) == ("unknown", "nothing checked")


def test_null_is_no_entry() -> None:
    assert finding_of([{"node": node, "entry": None, "index": 1} for node in "ab"]).outcome == "unknown"


def test_acceptance_says_that_equal_entries_hide_their_order() -> None:
    assert any("are equal" in one for one in finding_of(records_of("a a | a a")).assumptions)
