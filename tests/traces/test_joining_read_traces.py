"""Traces that `read_traces` returns are grouped and joined like the files that they were read from."""

import json
from collections.abc import Sequence
from pathlib import Path

import pytest

import dscheck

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


@pytest.mark.parametrize(("read", "other", "runs"), [((0, 1), 2, 1), ((1, 2), 0, 1), ((0, 2), 1, 2)])
def test_joined_rotations_continue_unless_another_lies_between_them(
    tmp_path: Path, read: Sequence[int], other: int, runs: int
) -> None:
    names = ("x.jsonl.2", "x.jsonl.1", "x.jsonl")
    files = [written(tmp_path / name, follower(term), leader(term)) for term, name in enumerate(names, 1)]
    result = dscheck.verify([*dscheck.read_traces([files[at] for at in read]), files[other]])
    assert (result.exit_code(), len(result.traces)) == (0, runs)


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
