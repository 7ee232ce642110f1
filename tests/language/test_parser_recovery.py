"""Tests that one run reports every independent syntax error, even several in one process."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.language.parser import MAX_DIAGNOSTICS, MAX_REPARSE_LENGTH
from tests.support.fixtures.parsing import parse_text

HEAD = "protocol P\n\nmessage M\n\nprocess A[2]:\n"


def diagnostic_lines(text: str) -> list[int]:
    """Return the line numbers of a spec's diagnostics."""
    with pytest.raises(SpecError) as caught:
        parse_text(text)
    error = caught.value
    return [
        error.source.position(diagnostic.span.start)[0]
        for diagnostic in error.diagnostics
        if diagnostic.span is not None
    ]


def test_each_member_reports_its_error() -> None:
    text = HEAD + (
        "    var x: 0..1 = = 0\n"  # 6
        "\n"
        "    action a when x = 0:\n"  # 8
        "        x = 1\n"
        "\n"
        "    # a comment\n"
        "    on M\n"  # 12
        "        pass\n"
        "\n"
        "    action fine:\n"
        "        x = 0\n"
        "\n"
        "    action b:\n"
        "        if x == 0\n"  # 19
        "            x = 1\n"
        "invariant i: x = 0\n"  # 21
    )
    assert diagnostic_lines(text) == [6, 8, 12, 19, 21]


def test_a_bracket_left_open_is_reported_once() -> None:
    text = HEAD + "    var x: 0..1 = (0\n    action a when x = 0:\n        x = 1\n"
    assert diagnostic_lines(text)[0] == 6


def test_errors_in_all_members_are_reported() -> None:
    assert diagnostic_lines(HEAD + "    var x = = 0\n    var y = = 0\n") == [6, 7]


def test_recovery_limits_diagnostics_and_input_length() -> None:
    member = "    var x: 0..1 = = 0\n"
    assert len(diagnostic_lines(HEAD + member * 100)) == MAX_DIAGNOSTICS
    # A long process would take minutes to parse twenty times.
    assert diagnostic_lines(HEAD + member * (MAX_REPARSE_LENGTH // len(member) + 1)) == [6]
