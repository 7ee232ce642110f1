"""The limits of the doubts about clocks: what is rejected instead, and what is accepted without one."""

import pytest

from tests.support.fixtures.clock_logs import ACCEPTED, DOUBTED, REJECTED, log, verdict


@pytest.mark.parametrize(("second", "expected"), [("01.010", DOUBTED), ("05.000", REJECTED)])
def test_line_cannot_be_printed_seconds_late(second, expected):
    lines = log("a send 3 msg_id=m; b recv 4 msg_id=m thread=listener; b local 2 thread=main")
    for line, time in zip(lines, ("00.900", "01.001", second), strict=True):
        line["time"] = f"2025-03-14T10:00:{time}Z"
    assert verdict(lines) == expected


@pytest.mark.parametrize("gaps", [False, True])
@pytest.mark.parametrize(("of_c", "expected"), [(0, REJECTED), (1, ACCEPTED)])
def test_vectors_that_no_execution_has_are_rejected(gaps, of_c, expected):
    lines = log(f"c send 0,0,1 msg_id=m; a recv 1,0,1 msg_id=m; a local 2,0,1; b local 2,1,{of_c}")
    assert verdict(lines, gaps=gaps) == expected


@pytest.mark.parametrize(
    ("afterwards", "expected"),
    [("b local 7", DOUBTED), ("b local 8", ACCEPTED), ("c local 1", ACCEPTED)],
)
def test_receive_without_a_clock_is_doubted_only_if_its_node_stays_behind(afterwards, expected):
    lines = log(f"b send 1 msg_id=k; a recv 2 msg_id=k; a send 7 msg_id=m; b recv - msg_id=m; {afterwards}")
    assert verdict(lines) == expected
