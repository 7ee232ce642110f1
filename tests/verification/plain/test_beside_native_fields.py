"""A plain trace keeps its verdict where the ordinary readers understand a part of it."""

from dataclasses import replace

import pytest

import dscheck
from dscheck.traces.options import VerifyOptions
from dscheck.traces.verdict import Unreadable
from dscheck.verification.binding.plain.binding import Binding
from dscheck.verification.settling.mixed_logs import combined

HEALTHY = [("a", "lock_acquired"), ("a", "lock_released"), ("b", "lock_acquired"), ("b", "lock_released")]
FAULTY = [("a", "lock_acquired"), ("b", "lock_acquired"), ("a", "lock_released"), ("b", "lock_released")]
TWINS = pytest.mark.parametrize(
    ("steps", "outcome"), [(HEALTHY, "accepted"), (FAULTY, "rejected")], ids=["healthy", "faulty"]
)


@TWINS
def test_a_column_operation_may_name_events(steps, outcome, tmp_path):
    rows = "".join(f"{at}.5,{node},{event}\n" for at, (node, event) in enumerate(steps))
    (tmp_path / "run.csv").write_text(f"time,process,operation\n{rows}", "utf-8")
    assert dscheck.verify(tmp_path / "run.csv").outcome == outcome


@pytest.mark.parametrize(("clock", "outcome"), [(6, "unknown"), (2, "rejected")])
def test_messages_that_begin_late_keep_a_line_without_a_tick_from_being_rejected(clock, outcome, tmp_path):
    lines = [f"node=c lc={tick} event=work" for tick in range(1, 300)]
    lines += ["node=a lc=5 event=work", "node=a lc=5 event=send to=b", f"node=b lc={clock} event=recv from=a"]
    (tmp_path / "run.log").write_text("\n".join(lines) + "\n", "utf-8")
    (finding,) = dscheck.verify(tmp_path / "run.log").traces[0].answered
    assert finding.outcome == outcome
    assert {witness.node for witness in finding.core} == (set() if outcome == "unknown" else {"a", "b"})


@TWINS
def test_recognition_decides_files_that_the_ordinary_readers_read_only_in_part(steps, outcome, tmp_path):
    assert combined_with_a_partial_report(steps, 2, tmp_path).outcome == outcome


def test_a_violation_in_the_part_that_was_read_stays(tmp_path):
    (result,) = combined_with_a_partial_report(HEALTHY, 1, tmp_path).traces
    assert result.outcome == "rejected"


def combined_with_a_partial_report(steps, second_term, folder):
    """Combine the report on some locks with one on two leaders, in which another file was refused."""
    roles, locks = folder / "roles.log", folder / "locks.log"
    roles.write_text(f"node=c role=leader term=1\nnode=d role=leader term={second_term}\n", "utf-8")
    locks.write_text(
        "".join(f"time={at}.5 who={node} event={event}\n" for at, (node, event) in enumerate(steps)), "utf-8"
    )
    partial = replace(dscheck.verify(roles), errors=(Unreadable(str(locks), 1, "the event has no `node`", ""),))
    recognition = Binding({str(locks): "log"}, VerifyOptions()).recognition
    return combined(partial, dscheck.verify(locks), recognition)
