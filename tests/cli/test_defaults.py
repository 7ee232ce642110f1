"""Project defaults from `[tool.dscheck]`."""

from pathlib import Path

import pytest

from dscheck.cli.commands import run


@pytest.mark.parametrize(
    ("table", "words", "code", "message"),
    [
        ("max-states = 3\nstrict = true\nmax-memory = '20GB'", [], 3, "the limit of 3 states"),
        ("max-states = 3", ["--max-states", "99"], 1, "violated"),
        ("max_states = 3", [], 2, "did you mean `max-states`"),
        ("timeout = -1", [], 2, "pyproject.toml: `timeout` in [tool.dscheck]"),
        ("timeout = ", [], 2, "line 2"),
    ],
)
def test_pyproject_defaults_apply(lock_spec, table, words, code, message, monkeypatch, capsys):
    Path("pyproject.toml").write_text(f"[tool.dscheck]\n{table}\n")
    monkeypatch.chdir(lock_spec.parent)
    assert run(["check", lock_spec.name, *words]) == code
    assert message in "".join(capsys.readouterr())
