"""The fixture that runs parameterized checks."""

import json

import pytest

from dscheck.cli.commands import run


@pytest.fixture
def run_check(tmp_path, capsys):
    """Runs the check `all` of a spec, and returns its JSON result, or None if the spec is invalid."""

    def run_spec(text, *words):
        (tmp_path / "spec.dsc").write_text(text, "utf-8")
        run(["check", str(tmp_path / "spec.dsc"), "--check", "all", "--format", "json", *words])
        return next(iter(json.loads(capsys.readouterr().out)["files"][0]["checks"]), None)

    return run_spec
