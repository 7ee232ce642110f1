"""pytest items for specs: one per check or block. A failure shows the counterexample and a command to reproduce it."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Any

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import contents_with_references
from dscheck.language.inputs import sources
from dscheck.model_checking import pipeline
from dscheck.model_checking.engines.registry import UnknownEngine
from dscheck.report.text.as_text import result_as_text
from dscheck.report.text.assumptions import caveats_in_file
from dscheck.report.text.diagnostics_as_text import diagnostics_as_text
from dscheck.report.text.status import TextOptions, status
from dscheck.results.verdict import FileResult
from dscheck.testing.pytest_support.options import CheckItem, NotMet, check_options, display_path, mark
from dscheck.testing.pytest_support.settings import record_assumptions

if TYPE_CHECKING:
    from collections.abc import Iterator
    from os import PathLike


class SpecFile(pytest.File):
    """A spec, whose checks, schedules and timing blocks are its tests."""

    def collect(self) -> Iterator[SpecCheck | SpecFault]:
        """Yield one item per check, sweep member and block."""
        (source,) = sources([display_path(self.path)])
        if isinstance(source, tuple):
            raise self.CollectError(diagnostics_as_text(None, source[1:], path=source[0]))
        try:
            checks = pipeline.check_names(display_path(self.path))
        except SpecError as error:
            raise self.CollectError(diagnostics_as_text(error.source, error.diagnostics)) from None
        except Exception as error:  # noqa: BLE001 - a collection error would stop pytest from running any test
            yield SpecFault.from_parent(self, name="fault", error=error)
            return
        for name, line in checks:
            # pytest 9.2 splits `[N=3]` off an ID that it reads from its cache or is given, but not off a name.
            # Without `nodeid`, `--lf` and `--sw` would not recognise a member of a sweep.
            yield SpecCheck.from_parent(self, name=name, nodeid=f"{self.nodeid}::{name}", line=line)


class SpecCheck(CheckItem):
    """One check of a spec, or one of its blocks."""

    def __init__(self, *, line: int, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.line = line

    def runtest(self) -> None:
        """Run the check unless a passing result is cached.

        Raises:
            NotMet: the expectation is not met, the result is unknown, or the spec is invalid.
            KeyboardInterrupt: the user stopped the search.
        """
        options = check_options(self.config, self.name)
        settings = {
            "check": self.name,
            "engine": options.engine,
            "search": f"{options.search.kind} {options.search.seed}",
            "max_states": options.limits.max_states,
            "store": options.native.store,
            "strict": options.strict,
        }
        self.run_cached(self.run_check, lambda: contents_with_references(self.path), settings)

    def run_check(self) -> dict[str, int]:
        """Run the check and return its statistics if it passes."""
        try:
            report = pipeline.check_paths([display_path(self.path)], check_options(self.config, self.name))
        except UnknownEngine as error:
            raise NotMet(str(error)) from None
        file = report.files[0]
        if file.interrupted or any(result.interrupted for result in file.questions):
            raise KeyboardInterrupt
        numbers = {}
        for check in file.checks:
            statistics = check.statistics
            numbers = {"states": statistics.states, "transitions": statistics.transitions, "depth": statistics.depth}
        self.user_properties += numbers.items()
        if not report.ok or not file.questions:
            raise NotMet("\n\n".join(_failure_sections(file)))
        record_assumptions(self, (text for result in file.questions for text in caveats_in_file(file, result)))
        return numbers

    def reportinfo(self) -> tuple[PathLike[str], int, str]:
        """Return the file, the 0-based line and the title."""
        return self.path, max(0, self.line - 1), f"{self.path.name}: {self.name}"


class SpecFault(pytest.Item):
    """A placeholder item for a spec that caused an internal error during collection."""

    def __init__(self, *, error: Exception, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.error = error
        mark(self)

    def runtest(self) -> None:
        """Raise the internal error, so that its traceback is reported."""
        raise self.error


def _failure_sections(file: FileResult) -> Iterator[str]:
    """Yield the sections of a failure report. The first line also appears in pytest's short summary."""
    options = TextOptions(full_runs=True)
    if file.diagnostics:
        yield diagnostics_as_text(file.source, file.diagnostics, path=file.path)
    for result in file.questions:
        yield f"{status(result)[0].lower()}: {result.reason}"
        yield result_as_text(file, replace(result, replay=""), options)
        if result.replay:
            yield f"  next  {result.replay}"
    if not file.diagnostics and not file.questions:
        yield f"{file.path} no longer has this check"
