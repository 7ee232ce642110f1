"""Sorting keeps the direction of a log, and rules read the spellings of a value as fields do."""

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import notes

GROUPS = "pattern = (?<n>[^,]*),(?<r>[^,]*),(?<t>.*)\nnode = n\n"
OPERATIONS = "node = n\nf = f\nvalue = v\nresult = r\ncall = t\n"


@pytest.mark.second_tier
@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize("setting", ["sort = time", "header.sort = time"])
def test_sorting_keeps_the_order_of_simultaneous_events(setting, direction):
    lines = ["a,1,1\n", "a,5,2\n", "a,3,2\n", "a,6,3\n"][::direction]
    trace = one("".join(lines), mapping=f"{GROUPS}term = r\nts = t\n{setting}")
    assert [event.term for event in trace.events] == [1, 5, 3, 6]
    assert any("newest line" in note for note in trace.notes) == (direction < 0)


@pytest.mark.second_tier
@pytest.mark.parametrize("direction", [1, -1])
def test_simultaneous_operations_of_a_client_keep_their_order(direction, tmp_path):
    steps = [("write", 1, None, 1), ("write", 2, None, 2), ("read", None, 1, 2)]
    log = as_log([{"n": "a", "f": f, "v": v, "r": r, "t": t} for f, v, r, t in steps][::direction])
    assert verify({"x.log": log}, tmp_path, mapping=OPERATIONS + "return = t").outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("cell", "line", "role"),
    [
        ("2.0", "2 -> leader", "leader"),
        ("2.0", "2 -> leader\n  2.0 -> learner", "learner"),
        ("2.00", "2 -> leader", "follower"),
        ("True", "true -> leader", "leader"),
        ("True", "/^T/ -> learner\n  true -> leader", "learner"),
        ("TRUE", "true -> leader", "leader"),
        ("2.0", "/^[23]$/ -> leader", "leader"),
        ("L ", "L -> leader", "leader"),
        ('"L"', "L -> leader", "leader"),
        (' "Lead"', "L* -> leader", "leader"),
        ('"L"', 'L -> leader\n  "L" -> learner', "learner"),
        (" L", "/^L/ -> leader", "follower"),
    ],
)
def test_a_translation_matches_other_spellings_of_an_untyped_value(cell, line, role):
    assert one(f"a,{cell},1\n", mapping=f"{GROUPS}role = r\n  {line}\n  * -> follower").events[0].role == role


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "read"), [("lock", "s1"), ("group", "s1"), ("key", "s1"), ("value", "s1.0")])
def test_a_concatenated_name_reads_a_number_as_pandas_writes_it(name, read):
    assert getattr(one("a,1.0,1\n", mapping=f'{GROUPS}{name} = "s" + r').events[0], name) == read


@pytest.mark.parametrize(("source", "is_noted"), [("t + d", True), ('t + "0"', False)])
def test_a_time_that_looks_like_a_sum_gets_a_note(source, is_noted):
    log = as_log([{"n": "a", "f": "write", "v": 1, "t": 10, "d": 5}])
    assert ("does not add" in notes(log, f"{OPERATIONS}return = {source}")) == is_noted


@pytest.mark.parametrize(("older", "outcome"), [("a,x,1\na,x,2\n", "accepted"), ("a,x,2\na,x,1\n", "unknown")])
def test_a_sorted_rotation_of_one_instant_may_be_reversed_like_the_other(older, outcome, tmp_path):
    files = {"a.log.1": older, "a.log": "a,x,3\na,x,3\n", "b.log": "b,leader,4\n"}
    assert verify(files, tmp_path, mapping=f"{GROUPS}role = r\nterm = 1\nts = t\nsort = time").outcome == outcome
