"""A rule and the default reading of a record do not disturb each other."""

import pytest

from tests.support.fixtures.log_files import as_log, verify

WHOLE = "node = n\nf = f\nkey = k\nvalue = v\ncall = s\nreturn = e\n"
ONE_WAY, OTHER_WAY = {"#set": [1, 2]}, {"#set": [2, 1]}


def operations(*steps):
    return as_log(
        {"n": "a", "f": f, "k": key, "v": value, "s": 2 * at, "e": 2 * at + 1}
        for at, (f, key, value) in enumerate(steps)
    )


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "header", "pattern"),
    [
        ("a.csv", "node,role,term,reported_leader,l\n", ""),
        ("a.log", "", r"pattern = (?<node>\w),(?<role>\w+),(?<term>\d),(?<reported_leader>\w),(?<l>\w)"),
    ],
)
def test_an_entry_of_other_replaces_the_column_or_group_of_its_name(name, header, pattern, tmp_path):
    files = {name: f"{header}a,leader,1,a,a\nc,follower,1,a,b\n"}
    assert verify(files, tmp_path, mapping=f"{pattern}\nother.reported_leader = l").outcome == "rejected"


@pytest.mark.second_tier
def test_the_role_of_one_kind_gives_no_term_to_another(tmp_path):
    records = [
        {"node": "a", "k": "send", "msg_id": 1, "r": "follower", "epoch": 1},
        {"node": "a", "k": "internal", "r": "candidate", "epoch": 2},
        {"node": "a", "k": "send", "msg_id": 2, "r": "leader"},
        {"node": "b", "k": "send", "msg_id": 3, "r": "leader", "epoch": 1},
    ]
    assert verify({"a.log": as_log(records)}, tmp_path, mapping="kind = k\nsend.role = r").outcome == "rejected"


@pytest.mark.second_tier
def test_the_role_of_one_kind_has_its_epoch(tmp_path):
    log = as_log({"node": node, "r": "leader", "epoch": 1} for node in "ab")
    report = verify({"a.log": log}, tmp_path, mapping="internal.role = r")
    assert [finding.kind for finding in report.traces[0].answered] == ["two leaders of a term"]


@pytest.mark.second_tier
@pytest.mark.parametrize("value", ["{7: 5}", "(0, 0, 0, 0, 0, 0, 0, 5)"])
def test_a_path_enters_a_decoded_variable(value, tmp_path):
    log = "".join(f"{{'node': 'a', 'vars': {{'t': {one}}}}}\n" for one in ("{'7': 1}", value, "{'7': 3}"))
    assert verify({"a.log": log}, tmp_path, mapping="lc = vars.t.7").outcome == "rejected"


@pytest.mark.second_tier
def test_a_decoded_set_can_be_translated(tmp_path):
    log = as_log({"node": "a", "value": {"#set": [clock]}} for clock in (1, 5, 3))
    assert verify({"a.log": log}, tmp_path, mapping="lc = value\n  /(\\d)/ -> \\1").outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("steps", "header", "outcome"),
    [
        ([("write", ONE_WAY, 1), ("read", ONE_WAY, 1), ("read", OTHER_WAY, None)], "", "rejected"),
        ([("write", 1, 1), ("read", 1, 1), ("read", {"#bigint": "1"}, None)], "", "rejected"),
        ([("write", 1, ONE_WAY), ("read", 1, OTHER_WAY)], "", "accepted"),
        ([("read", 1, OTHER_WAY), ("write", 1, 1), ("read", 1, 1)], 'header.init.value = {"#set":[1,2]}', "accepted"),
        ([("write", 1, {"#set": 1}), ("read", 1, {"#set": 1})], "", "accepted"),
    ],
)
def test_tags_are_decoded_as_in_the_native_format(steps, header, outcome, tmp_path):
    assert verify({"a.log": operations(*steps)}, tmp_path, mapping=WHOLE + header, model="register").outcome == outcome


@pytest.mark.second_tier
def test_a_logged_result_is_decoded_like_a_mapped_argument(tmp_path):
    records = [
        {"node": "a", "f": "write", "v": ONE_WAY, "call": 1, "return": 2},
        {"node": "a", "f": "read", "result": OTHER_WAY, "call": 3, "return": 4},
    ]
    assert verify({"a.log": as_log(records)}, tmp_path, mapping="value = v", model="register").ok


@pytest.mark.second_tier
def test_a_write_keeps_its_return_beside_a_mapped_call(tmp_path):
    records = [
        {"node": "a", "name": "write", "value": 1, "start": -1, "return": 2},
        {"node": "b", "name": "read", "result": None, "start": 5, "return": 6},
    ]
    report = verify({"a.log": as_log(records)}, tmp_path, mapping="call = start\nf = name", model="register")
    assert report.outcome == "rejected"
