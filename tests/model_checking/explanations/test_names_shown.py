"""Values are printed under their own names, and records with the names of their fields."""

import re

import pytest

import dscheck
from dscheck.report.formats import render_report
from dscheck.report.text.as_text import report_as_text

pytestmark = pytest.mark.second_tier

STORE = """protocol Store
process Replica[2] ordered:
    var log: list[1..2, 2] = [1]
    def value_at(i) = log[i]
    def has(v) = exists i in range(len(log)): value_at(i) == v
    def is_filled() = len(log) >= len(others)
    def finds(v):
        for entry in log:
            if entry == v:
                return true
        return false
    action wipe when self == Replica[0]:
        log = []
shared var head: Replica = Replica[0]
"""
ROWS = """protocol Rows
record Row(version: 0..2, writer: Client?)
message Fill(row: Row)
process Client[2]:
    action write(row in {Row(1, self)}):
        send Fill(row) to Cache
process Cache:
    var rows: set[Row] = {Row(0, none)}
    on Fill(row):
        rows += {row}
network:
    capacity 1 drop
invariant single: len(Cache.rows) == 1
"""


@pytest.mark.parametrize("call", ["has(1)", "is_filled()", "finds(1)"])
@pytest.mark.parametrize("owner", ["forall r in Replica: r", "Replica[0]", "head"])
def test_member_of_a_process_is_not_shown_as_the_process(owner, call):
    text = report_as_text(dscheck.check_text(f"{STORE}invariant stored: {owner}.{call}", workers=1))
    why = text.partition("    why ")[2]
    assert re.search(r"Replica\[0\]\.log += \[\]", why)
    assert not re.search(r"\b(log|value_at|others|owner\d*) += Replica", why)


def test_records_have_field_names_except_in_labels_and_json():
    report = dscheck.check_text(ROWS, workers=1)
    text = report_as_text(report)
    assert "Row(version=0, writer=none)" in text.partition("    why ")[2]
    assert "sends Fill(row=Row(version=1, writer=Client[0]))" in text
    assert "rows += {Row(version=1, writer=Client[0])}" in text
    assert "Cache on Fill(row=Row(version=1, writer=Client[0]))" in text
    (run,) = report.checks[0].counterexamples
    assert run.steps[1].label == "Cache on Fill(Row(1, Client[0])) from Client[0]"
    assert run.initial_json == {"Cache.rows": ["Row(0, none)"]}
    assert dscheck.check_text(ROWS + render_report(report, "scenario"), checks="everything_single").ok


def test_routine_notes_follow_the_counterexample():
    report = dscheck.check_text(ROWS, workers=1, reduce="all")
    above, _, below = report_as_text(report).partition("    why ")
    beginnings = [note[:30] for note in report.checks[0].routine_notes]
    assert beginnings
    assert all(note in below and note not in above for note in beginnings)
