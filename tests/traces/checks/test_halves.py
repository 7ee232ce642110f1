"""An event counts as half of an operation only if a gap or the start of its log explains the other half."""

import json

import pytest

from dscheck.traces.checks.windows.histories import _halves_in
from dscheck.traces.logs.readers import read_traces
from dscheck.traces.options import VerifyOptions

KINDS = {"i": "invoke", "o": "ok"}


def halves(folder, words, *, has_gaps, node="c", is_service_log=False, **invoked):
    """Each word is `i` or `o`, followed by the id of the operation if it has one. Return the positions of halves."""
    records = [
        {"node": node, "kind": KINDS[word[0]], "f": "write", "value": 1} | ({"op": word[1:]} if word[1:] else {})
        for word in words.split()
    ]
    records[0] |= invoked
    if is_service_log:
        lines = [f"{one.pop('node')}-1  | {json.dumps({'level': 'info', 'msg': 'request'} | one)}" for one in records]
    else:
        lines = map(json.dumps, [{"format": "dscheck-trace/1", "order": "total", "gaps": has_gaps}, *records])
    path = folder / ("all.log" if is_service_log else "history.jsonl")
    path.write_text("".join(f"{line}\n" for line in lines), "utf-8")
    (trace,) = read_traces([str(path)], None, VerifyOptions().reading)
    found = _halves_in(trace, {})
    return sorted([*found.unanswered, *found.begun])


@pytest.mark.parametrize(
    ("words", "positions"),
    [("i i", [1]), ("i o o", [2]), ("ia ob", [1]), ("ia o", []), ("i ob", []), ("o o", [])],
)
def test_gap_explains_a_half_that_completes_no_open_operation(tmp_path, words, positions):
    assert halves(tmp_path, words, has_gaps=True) == positions


def test_completion_need_not_repeat_its_key(tmp_path):
    assert not halves(tmp_path, "i o", has_gaps=True, key="x")


@pytest.mark.parametrize("keys", [{"has_gaps": False}, {"has_gaps": True, "node": "nemesis"}], ids=["whole", "faults"])
def test_other_traces_have_no_halves(tmp_path, keys):
    assert not halves(tmp_path, "o i i", **keys)


@pytest.mark.parametrize(
    ("words", "positions"),
    [("o i o", [0]), ("ia oa ob", [2]), ("i i", []), ("i o o", []), ("ia oa o", []), ("i o ob", [])],
)
def test_start_of_a_log_explains_only_a_first_completion(tmp_path, words, positions):
    assert halves(tmp_path, words, has_gaps=False, is_service_log=True) == positions
