"""`dscheck check --watch` rechecks a spec whenever it changes."""

from types import SimpleNamespace

import pytest

from dscheck.cli.commands import run
from tests.support.fixtures.lock_spec import repair


@pytest.mark.second_tier
def test_a_spec_is_rechecked_when_it_changes(lock_spec, monkeypatch, capsys):
    edits = [lambda: None, lambda: repair(lock_spec), lock_spec.unlink]

    def meanwhile(_seconds):
        if not edits:
            raise KeyboardInterrupt
        edits.pop(0)()

    monkeypatch.setattr("dscheck.cli.check.time", SimpleNamespace(sleep=meanwhile))
    assert run(["check", str(lock_spec), "--watch"]) == 130
    sums = [line for line in capsys.readouterr().out.splitlines() if line.startswith("1 ")]
    assert sums == ["1 check: 1 not met", "1 check: 1 met", "1 file could not be checked"]
