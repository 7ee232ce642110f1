"""A command that exhausts the memory has not finished, which is no internal error."""

from dscheck.cli.commands import run
from dscheck.results.verdict import EXIT_UNKNOWN


def test_events_without_memory_is_unknown(tmp_path, monkeypatch):
    (tmp_path / "run.log").write_text("Task 17 succeeded\n")
    monkeypatch.setattr("dscheck.cli.events.listing", lambda *_: bytearray(2**62))
    assert run(["events", str(tmp_path / "run.log")]) == EXIT_UNKNOWN
