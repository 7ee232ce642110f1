"""The fixtures of parameterized checks."""

import json

import pytest

from dscheck.base import smt
from dscheck.cli.commands import run


@pytest.fixture
def run_check(tmp_path, capsys):
    """Runs the check `all` of a spec, and returns its JSON result, or None if the spec is invalid."""

    def run_spec(text, *words):
        (tmp_path / "spec.dsc").write_text(text, "utf-8")
        run(["check", str(tmp_path / "spec.dsc"), "--check", "all", "--format", "json", *words])
        return next(iter(json.loads(capsys.readouterr().out)["files"][0]["checks"]), None)

    return run_spec


@pytest.fixture(scope="module")
def context():
    return smt.new_context()


@pytest.fixture
def shared_context(context, monkeypatch):
    """Use one z3 context for all queries of a module, since creating one takes longer than a small proof."""
    monkeypatch.setattr(smt, "new_context", lambda: context)
