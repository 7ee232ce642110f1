"""Traces that `read_traces` returns are grouped and joined like the files that they were read from."""

import gzip
import json
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

import dscheck
from dscheck.traces.events.event import OrderKind

HEADER = {"format": "dscheck-trace/1"}


def follower(term: int) -> dict[str, object]:
    return {"node": "a", "role": "follower", "term": term}


def leader(term: int, node: str = "b") -> dict[str, object]:
    return {"node": node, "role": "leader", "term": term}


def written(path: Path, *records: object) -> Path:
    path.write_text("".join(json.dumps(record) + "\n" for record in records))
    return path


@pytest.mark.parametrize("chosen", [[0, 1], [1, 0], [1]])
@pytest.mark.parametrize(("first", "last", "exit_code"), [(1, 7, 1), (7, 1, 0)])
def test_a_rotation_continues_the_last_execution(
    tmp_path: Path, chosen: Sequence[int], first: int, last: int, exit_code: int
) -> None:
    older = written(tmp_path / "x.jsonl.1", HEADER, follower(first), leader(1), HEADER, follower(last), leader(1))
    newer = written(tmp_path / "x.jsonl", follower(6), leader(2))
    executions = dscheck.read_traces(older)
    assert dscheck.verify([newer, *(executions[at] for at in chosen)]).exit_code() == exit_code


@pytest.mark.parametrize(("read", "other", "ending"), [((0, 1), 2, (0, 1)), ((1, 2), 0, (0, 1)), ((0, 2), 1, (3, 2))])
def test_joined_rotations_continue_unless_another_lies_between_them(
    tmp_path: Path, read: Sequence[int], other: int, ending: tuple[int, int]
) -> None:
    names = ("x.jsonl.2", "x.jsonl.1", "x.jsonl")
    files = [written(tmp_path / name, follower(term), leader(term)) for term, name in enumerate(names, 1)]
    trace = dscheck.read_trace([files[at] for at in read])
    assert dscheck.verify([trace, files[other]]).exit_code() == 0
    result = dscheck.verify([replace(trace), files[other]])  # A copy does not remember its parts.
    assert (result.exit_code(), len(result.traces)) == ending


def test_joined_rotations_may_be_one_run_with_another_log(tmp_path: Path) -> None:
    log = [written(tmp_path / "x.jsonl.1", follower(1)), written(tmp_path / "x.jsonl", leader(1))]
    other = written(tmp_path / "y.jsonl", follower(1), leader(1, "c"))
    assert dscheck.verify([*dscheck.read_traces(log), other]).exit_code() == 3


def test_a_second_merge_does_not_order_untimed_histories(tmp_path: Path) -> None:
    def history(node: str, function: str, value: int | None, line: int) -> Path:
        shared = {"node": node, "f": function, "value": value}
        ends = ({**shared, "kind": kind, "src": ["f", at]} for at, kind in enumerate(("invoke", "ok"), line))
        return written(tmp_path / f"{node}.jsonl", *ends)

    merged = dscheck.read_traces([history("a", "read", None, 3), history("b", "write", 1, 1)], merge=True)
    other = written(tmp_path / "c.jsonl", {"node": "c", "lc": 1})
    assert dscheck.verify([*merged, other], merge=True).exit_code() == 3


def test_joined_rotations_stay_in_a_run_that_is_read_again_for_their_spec(tmp_path: Path) -> None:
    (tmp_path / "s.dsc").write_text((Path(__file__).parents[2] / "specs" / "lamport_mutex.dsc").read_text())
    log = [written(tmp_path / "x.jsonl.1", {**HEADER, "spec": "s.dsc"}, follower(2))]
    log.append(written(tmp_path / "x.jsonl", follower(1)))
    (other := tmp_path / "y.log").write_text("node=b role=leader term=1\nnode=c role=follower term=1\n")
    assert dscheck.verify([*dscheck.read_traces(log), other], merge=True, checks="single-leader").exit_code() == 1


TOTAL = {**HEADER, "order": "total"}
RECEIVE, SEND = {"node": "b", "kind": "recv", "msg": "m"}, {"node": "a", "kind": "send", "msg": "m"}
ROTATIONS = {  # the exit code, the first of the two rotations that are read together, and all three
    "last execution": (
        1,
        1,
        [[HEADER, follower(1), leader(1), HEADER, follower(7), leader(1)], [follower(6)], [HEADER, leader(3)]],
    ),
    "order": (1, 1, [[TOTAL, RECEIVE], [SEND], [TOTAL, {"node": "a", "lc": 1}]]),
    "nodes": (
        1,
        0,
        [
            [{**HEADER, "nodes": ["a", "b"]}, {"node": "a", "vc": [1, 0]}],
            [{**HEADER, "nodes": ["b", "a"]}, {"node": "a", "vc": [0, 2]}],
            [{"node": "a", "vc": [3, 0]}],
        ],
    ),
    "sort": (
        3,
        0,
        [
            [{**HEADER, "sort": "time"}, {**leader(1), "ts": 1}],
            [{**follower(2), "ts": 3}],
            [{**follower(3), "ts": 8}, {**follower(4), "ts": 7}, {**follower(5), "ts": 9}],
        ],
    ),
}


@pytest.mark.parametrize("case", ROTATIONS)
def test_joined_rotations_keep_what_the_header_of_each_means_for_its_neighbours(tmp_path: Path, case: str) -> None:
    exit_code, start, contents = ROTATIONS[case]
    names = ("x.jsonl.2", "x.jsonl.1", "x.jsonl")
    files = [written(tmp_path / name, *records) for name, records in zip(names, contents, strict=True)]
    sources = [*files[:start], *dscheck.read_traces(files[start : start + 2]), *files[start + 2 :]]
    assert (dscheck.verify(files).exit_code(), dscheck.verify(sources).exit_code()) == (exit_code, exit_code)


def test_a_line_may_repeat_the_end_of_joined_rotations(tmp_path: Path) -> None:
    texts = {"t.log.2": "node=a kind=send msg=m\n", "t.log.1": "node=b kind=recv msg=m\n"}
    for name, text in {**texts, "t.log": "last message repeated 2 times\nnode=a lc=1\n"}.items():
        (tmp_path / name).write_text(text)
    older = dscheck.read_trace([tmp_path / name for name in texts])
    assert dscheck.verify([older, tmp_path / "t.log"]).exit_code() == 3


@pytest.mark.parametrize(("mapping", "order"), [('header.order = "total"\n', None), ("header.gaps = false\n", "total")])
def test_a_mapping_does_not_order_a_merged_run(tmp_path: Path, mapping: str, order: OrderKind | None) -> None:
    def history(node: str, function: str) -> Path:
        ends = ({"node": node, "kind": kind, "f": function, "value": 1} for kind in ("invoke", "ok"))
        return written(tmp_path / f"{node}.jsonl", *ends)

    run = dscheck.read_trace([history("a", "write"), history("b", "read")])
    assert dscheck.verify(run, mapping=mapping, order=order).exit_code() == 3


def test_joined_rotations_do_not_extend_an_execution_past_the_next_header(tmp_path: Path) -> None:
    oldest = written(tmp_path / "x.jsonl.2", HEADER, follower(1), leader(1), HEADER, SEND)
    later = dscheck.read_trace(
        [written(tmp_path / "x.jsonl.1", follower(1)), written(tmp_path / "x.jsonl", HEADER, RECEIVE)]
    )
    assert dscheck.verify([oldest, later], checks="delivery").traces[-1].outcome == "rejected"
    assert dscheck.verify([oldest, replace(later)], checks="delivery").traces[-1].outcome == "unknown"


@pytest.mark.parametrize("names", [("x.jsonl.2", "x.jsonl.1", "x.jsonl"), ("p.jsonl", "q.jsonl", "r.jsonl")])
def test_the_numbers_of_a_restart_are_kept_for_any_later_join(tmp_path: Path, names: Sequence[str]) -> None:
    def log(name: str, node: str, *events: tuple[int, int]) -> Path:
        return written(tmp_path / name, *({"node": node, "seq": seq, "lc": time, "ts": time} for seq, time in events))

    restarted = dscheck.read_trace([log(names[0], "b", (1, 1), (2, 2)), log(names[1], "b", (1, 3), (2, 4))], merge=True)
    others = [log(names[2], "a", (1, 1)), log("y.jsonl", "b", (5, 5))]
    assert dscheck.verify([restarted, *others], merge=True).exit_code() == 1


def clock(time: int, node: str = "a", **fields: int) -> dict[str, object]:
    return {"node": node, "lc": time, **fields}


def section(node: str) -> list[dict[str, object]]:
    return [{"node": node, "lock": "L", "hold": holds} for holds in (True, False)]


MERGED = {  # `merge`, the files that are read first, and those that are passed with them
    "two logs": (
        None,
        {"x.log.1": [clock(6), clock(7)], "y.log.1": [clock(1, "b")]},
        {"x.log": [clock(4), clock(5)]},
    ),
    "clock set back": (
        True,
        {"x.log.1": [clock(7, ts=9)], "y.log": [clock(1, "b", ts=1)]},
        {"x.log": [clock(6, ts=5)]},
    ),
    "executions": (
        True,
        {"x.log.1": [HEADER, clock(6, ts=10), HEADER, clock(5, ts=5)]},
        {"x.log": [clock(8, ts=6)]},
    ),
    "order": (True, {"x.log": [*section("a"), HEADER, *section("b")]}, {"x.log.1": [TOTAL, *section("a")]}),
}


@pytest.mark.parametrize("case", MERGED)
def test_a_trace_that_can_no_longer_be_joined_like_its_files_is_not_accepted(tmp_path: Path, case: str) -> None:
    merge, *groups = MERGED[case]
    first, others = ([written(tmp_path / name, *records) for name, records in group.items()] for group in groups)
    by_name = dscheck.verify([*first, *others], merge=merge).exit_code()
    trace = dscheck.read_trace(first, merge=merge)
    assert by_name != 0
    assert dscheck.verify([trace, *others], merge=merge).exit_code() == by_name
    assert dscheck.verify([replace(trace), *others], merge=merge).exit_code() == 3


def test_no_rotation_is_called_missing_because_it_is_in_memory(tmp_path: Path) -> None:
    names = ("x.log.3", "x.log.2", "x.log.1")
    oldest, middle, newest = (written(tmp_path / name, clock(time)) for time, name in enumerate(names, 1))
    assert "missing" not in str(dscheck.verify([oldest, dscheck.read_trace(middle), newest]).traces[0].notes)
    assert "missing" in str(dscheck.verify([dscheck.read_trace(oldest), newest]).traces[0].notes)


def random_log(random: Random, nodes: str) -> list[object]:
    records: list[object] = []
    for execution in range(random.choice((1, 1, 1, 2))):
        if execution or random.random() < 0.4:
            records.append(random.choice((HEADER, TOTAL)))
        node, start = random.choice(nodes), random.randint(1, 6)
        numbers = {"seq": random.randint(1, 2)} if random.random() < 0.2 else {}
        records.append(clock(start, node, ts=random.randint(1, 9), **numbers))
        records += random.choice(([], [], [], [leader(1, node)], [{**SEND, "node": node}], [{**RECEIVE, "node": node}]))
    return records


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(12))
def test_joining_some_files_first_changes_no_verdict(tmp_path: Path, seed: int) -> None:
    random = Random(seed)
    for _ in range(12):
        names = random.sample(("x.log.2", "x.log.1", "x.log", "y.log.1", "y.log", "z.log"), random.randint(3, 4))
        logs = {name: random_log(random, name[0] * 5 + "x") for name in names}
        files = [written(tmp_path / name, *records) for name, records in logs.items()]
        merge, count = random.choice((None, True)), random.randint(2, len(files) - 1)
        traces = dscheck.read_traces(files[:count], merge=merge)
        by_name, in_memory = (
            dscheck.verify([*first, *files[count:]], merge=merge).exit_code() for first in (files[:count], traces)
        )
        stays_whole = merge is None and any(trace.edges.is_merged for trace in traces)
        assert in_memory == by_name or (stays_whole and in_memory != 0), (logs, merge, count)


def test_a_changed_copy_does_not_stand_for_its_files(tmp_path: Path) -> None:
    names = ("x.log.2", "x.log.1", "x.log")
    *older, newest = (written(tmp_path / name, clock(time)) for time, name in enumerate(names, 1))
    trace = dscheck.read_trace(older)
    changed = replace(trace, events=(trace.events[0], replace(trace.events[1], lamport=9)))
    assert [dscheck.verify([one, newest]).exit_code() for one in (trace, changed, trace)] == [0, 1, 0]


def test_a_header_begins_a_run_after_one_chosen_execution(tmp_path: Path) -> None:
    older = written(tmp_path / "x.log.1", HEADER, clock(1), HEADER, SEND)
    newer = written(tmp_path / "x.log", HEADER, RECEIVE)
    assert dscheck.verify([dscheck.read_traces(older)[1], newer]).exit_code() == 1


@pytest.mark.parametrize("merge", [None, True])
def test_only_a_detected_run_is_regrouped_for_another_rotation(tmp_path: Path, merge: bool | None) -> None:
    logs = [written(tmp_path / "x.log", clock(2, seq=2)), written(tmp_path / "y.log", clock(1, "b"), clock(2, "b"))]
    result = dscheck.verify([*dscheck.read_traces(logs, merge=merge), written(tmp_path / "x.log.1", clock(1, seq=1))])
    assert (result.exit_code() == 0, len(result.traces)) == ((False, 2) if merge else (True, 1))


@pytest.mark.parametrize("earlier", [[], [HEADER, clock(1), HEADER]])
def test_traces_that_were_read_from_the_same_names_keep_their_own_rotations(
    tmp_path: Path, earlier: list[object]
) -> None:
    def read(older: int, newer: int) -> Sequence[dscheck.Trace]:
        files = [written(tmp_path / "x.log.1", *earlier, clock(older)), written(tmp_path / "x.log", clock(newer))]
        return dscheck.read_traces(files)

    falling, rising = read(6, 5), read(1, 9)
    copies = [replace(trace) for trace in rising]
    for others in (
        rising,
        copies,
        [tmp_path / "x.log"],
        [tmp_path / "x.log.1"],
        dscheck.read_traces(tmp_path / "x.log"),
    ):
        assert [dscheck.verify(one).exit_code() for one in ([*others, *falling], [*falling, *others])] == [1, 1]


@pytest.mark.parametrize("earlier", [[], [HEADER, clock(1), HEADER]])
@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["x.log.1", "./x.log.1", "x.log.1.gz", "x.1.log", "x.log"])
def test_an_execution_from_another_reading_does_not_split_joined_rotations(
    tmp_path: Path, earlier: list[object], name: str
) -> None:
    files = [written(tmp_path / "x.log.1", *earlier, clock(6)), written(tmp_path / "x.log", clock(5))]
    falling = dscheck.read_traces(files)[-1]
    other = written(tmp_path / name, *[HEADER, clock(1), clock(2)] * 3)
    if name.endswith(".gz"):
        other.write_bytes(gzip.compress(other.read_bytes()))
    for execution in dscheck.read_traces(f"{tmp_path}/{name}"):
        assert [dscheck.verify(one).exit_code() for one in ([execution, falling], [falling, execution])] == [1, 1]


@pytest.mark.second_tier
@pytest.mark.parametrize("merge", [None, True])
@pytest.mark.parametrize("newest", [[], [HEADER, clock(1), clock(2)]])
def test_rotations_stay_joined_without_the_file_that_showed_them_to_be_one_log(
    tmp_path: Path, newest: list[object], merge: bool | None
) -> None:
    files = [
        written(tmp_path / "x.2.log", *(HEADER, clock(1), HEADER) * bool(newest), {**clock(6), "ts": 9}),
        written(tmp_path / "x.1.log", {**clock(5), "ts": 1}),
        written(tmp_path / "x.log", *newest),
    ]
    (falling,) = (trace for trace in dscheck.read_traces(files) if len(trace.files) == 2)
    other = written(tmp_path / "y.log", *({"node": "b", "lc": at, "ts": at} for at in (1, 2)))
    assert [dscheck.verify(one, merge=merge).exit_code() for one in ([falling], [other, falling])] == [1, 1]


@pytest.mark.second_tier
@pytest.mark.parametrize("merge", [None, True])
def test_rotations_stay_joined_without_the_execution_that_has_the_only_header(
    tmp_path: Path, merge: bool | None
) -> None:
    older = written(tmp_path / "x.log.1", {**clock(6), "ts": 9})
    newer = written(tmp_path / "x.log", {**clock(5), "ts": 1}, HEADER, clock(1))
    other = written(tmp_path / "y.log", *({"node": "b", "lc": at, "ts": at} for at in (1, 2)))
    for sources in ([other, dscheck.read_traces([older, newer])[0]], [older, dscheck.read_traces(newer)[0]]):
        assert dscheck.verify(sources, merge=merge).exit_code() == 1
