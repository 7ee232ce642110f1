"""`dscheck compare` lists differences and fails on regressions."""

from dscheck.cli.commands import run
from tests.support.fixtures.lock_spec import repair


def test_two_reports_are_compared(lock_spec, capsys):
    run(["check", "specs", "--format", "json", "-o", "bad.json"])
    repair(lock_spec)
    run(["check", "specs", "--format", "json", "-o", "good.json"])
    assert run(["compare", "good.json", "bad.json"]) == 1
    assert capsys.readouterr().out.splitlines()[:2] == [
        "specs/mutex.dsc safe: met → not met",
        "    property mutual_exclusion: holds → violated in 6 steps",
    ]
    assert [run(["compare", "bad.json", other]) for other in ("good.json", "bad.json", str(lock_spec))] == [0, 0, 2]
