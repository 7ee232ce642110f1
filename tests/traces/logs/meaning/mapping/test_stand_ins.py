"""A result says when a path has read another key than the one that it names."""

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.mapped_rows import notes


def test_a_key_that_was_read_in_another_case_is_not_listed_as_unread():
    assert "not read" not in notes("n=a r=leader T=1\n", "node = n\nrole = r\nterm = t")


@pytest.mark.second_tier
def test_zeros_do_not_change_an_index(tmp_path):
    log = as_log({"n": "a", "c": clocks} for clocks in ([1, 5], [2, 3]))
    assert verify({"a.log": log}, tmp_path, mapping="node = n\nlc = c.0000000001").outcome == "rejected"


@pytest.mark.second_tier
def test_a_number_that_python_cannot_print_does_not_stop_the_check(tmp_path):
    log = "".join(f"{{'node': '{node}', 'role': 'leader', 'term': 1, 'x': 0x{'f' * 5000}}}\n" for node in "ab")
    assert verify({"a.log": log}, tmp_path).outcome == "unknown"
