"""A result says when a path has read another key than the one that it names."""

import pytest

from tests.traces.formats.mapping.test_accounting import as_log
from tests.traces.formats.mapping.test_named_mappings import verify
from tests.traces.formats.mapping.test_one_meaning import notes


@pytest.mark.parametrize(
    ("members", "rules", "read"),
    [
        ({"D": 2}, "node = node\nlc = d", "D"),
        ({"D": 2, "d": None}, "lc = d", "D"),
        ({"D": False}, "node = node\nkeep = node\nkeep = d", "D"),
        ({"extra": {"d": 2}}, "lc = d", "extra.d"),
    ],
)
def test_an_acceptance_names_the_key_that_replaced_another(members, rules, read, tmp_path):
    log = as_log({"node": "a", **record} for record in ({"c": 1}, {"c": 5, **members}, {"c": 3}))
    report = verify({"a.log": log}, tmp_path, mapping=f"lc = c\n{rules}")
    assert f"a.log:2: '{read}' is assumed to be the `d`" in " ".join(report.traces[0].assumptions)


def test_a_key_that_was_read_in_another_case_is_not_listed_as_unread():
    assert "not read" not in notes("n=a r=leader T=1\n", "node = n\nrole = r\nterm = t")


def test_a_null_from_a_group_gets_a_note():
    found = notes(as_log([{"n": "a", "m": "x=null"}]), "node = n\nvars.x = m\n  /x=(.*)/ -> \\1\n  * -> null")
    assert "null is assumed to mean no value" in found


@pytest.mark.second_tier
def test_zeros_do_not_change_an_index(tmp_path):
    log = as_log({"n": "a", "c": clocks} for clocks in ([1, 5], [2, 3]))
    assert verify({"a.log": log}, tmp_path, mapping="node = n\nlc = c.0000000001").outcome == "rejected"


@pytest.mark.second_tier
def test_a_number_that_python_cannot_print_does_not_stop_the_check(tmp_path):
    log = "".join(f"{{'node': '{node}', 'role': 'leader', 'term': 1, 'x': 0x{'f' * 5000}}}\n" for node in "ab")
    assert verify({"a.log": log}, tmp_path).outcome == "rejected"
