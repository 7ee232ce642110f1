"""Fixtures for command tests: an in-process command line and a stub pipeline."""

import dataclasses

import pytest

from dscheck.base.progress import quiet
from dscheck.cli.commands import run


@dataclasses.dataclass
class CheckStub:
    """The arguments that the command passed to the pipeline."""

    paths: list
    options: object


@pytest.fixture
def dscheck(capsys):
    """`code, out, err = dscheck("check", "x.dsc")`"""

    def call(*arguments):
        code = run([str(argument) for argument in arguments])
        captured = capsys.readouterr()
        return code, captured.out, captured.err

    return call


@pytest.fixture
def stub_check(monkeypatch):
    """Make the pipeline return a report or raise an exception, and record its arguments."""

    def install(report, progress=()):
        stub = CheckStub([], None)

        def check_paths(paths, options, *, observer=quiet, **rest):
            stub.paths, stub.options = list(paths), options
            for update in progress:
                observer(update)
            if isinstance(report, BaseException):
                raise report
            return report

        monkeypatch.setattr("dscheck.model_checking.pipeline.check_paths", check_paths)
        return stub

    return install
