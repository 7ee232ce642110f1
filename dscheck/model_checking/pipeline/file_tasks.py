"""The tasks of the pool for one file: first its outline, with the blocks, and then one for each check."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from dscheck.base.diagnostics import Diagnostic
from dscheck.model_checking.pipeline.pool.tasks import (
    Place,
    Task,
    Usage,
    has_filled_memory,
    runs_whole_tasks_on_cluster,
    task_options,
)
from dscheck.model_checking.pipeline.spec_file import Entry, FileJob, FinishedCheck, Outline, SpecFile
from dscheck.results.verdict import CheckResult, FileResult, strictly


class FileTask(Task[Outline]):
    """Outlines a file, and collects the results of its checks."""

    def __init__(self, job: FileJob) -> None:
        self.options = job.options
        self.file = SpecFile(replace(job, options=task_options(job.options)))
        super().__init__(self.file, SpecFile.outline)
        self._outline: Outline | None = None
        self._checks: list[_CheckTask] = []

    def finish(self, result: Outline, usage: Usage | None) -> Iterable[Task[Any]]:  # noqa: ARG002
        """See `Task`."""
        self._outline = result
        self._checks = [_CheckTask(self, result, entry) for entry in result.entries]
        return self._checks

    def fail(self, reason: str) -> None:
        """See `Task`."""
        source = self.file.job.source
        lost = Diagnostic("", f"this file was not checked: {reason}", help="run the command again", is_fault=True)
        self._outline = Outline(FileResult(source.path, "", source, diagnostics=(lost,)))

    def result(self) -> FileResult:
        """Return the result of the file, once the pool has run its tasks."""
        assert self._outline is not None
        file = self._outline.result
        finished = [task.result() for task in self._checks]
        checks = tuple(one.result for one in finished if one.result is not None)
        errors = tuple(error for one in finished for error in one.errors)
        blocks = file.blocks
        if self.options.strict:
            checks, blocks = tuple(map(strictly, checks)), tuple(map(strictly, blocks))
        defaults = _defaults(self._outline.entries, checks)
        return replace(file, checks=checks, blocks=blocks, diagnostics=(*errors, *file.diagnostics), defaults=defaults)


class _CheckTask(Task[FinishedCheck]):
    def __init__(self, parent: FileTask, outline: Outline, entry: Entry) -> None:
        self._file = parent.file
        self._entry = entry
        self._options = options = replace(parent.options, is_brief=outline.is_brief)
        self._check = partial(SpecFile.check, entry=entry, blocks=outline.result.blocks)
        self._finished: FinishedCheck | None = None
        super().__init__(parent.file, partial(self._check, options=task_options(options)))
        has_scout = entry.expects_violation and options.search.kind == "auto"
        self.needs_two_cores = has_scout and options.limits.timeout is not None
        if entry.is_for_every_size and (options.certify or self._has_certificate_only_here()):
            self.place = Place.PARENT  # All checks of a file share one certificate.

    def _has_certificate_only_here(self) -> bool:
        is_remote = runs_whole_tasks_on_cluster(self._options)
        return is_remote and Path(self._file.job.source.path).with_suffix(".proofs.json").exists()

    def finish(self, result: FinishedCheck, usage: Usage | None) -> Iterable[Task[Any]]:
        earlier = self._finished and self._finished.result
        if earlier is not None and result.interrupted:  # The first attempt has come further.
            self._finished = result._replace(result=replace(earlier, interrupted=True))
            return ()
        self._finished = result
        if usage is None or result.result is None or result.result.met is not None or result.interrupted:
            return ()
        if runs_whole_tasks_on_cluster(self._options) and has_filled_memory(result.result.reason):
            self.work = partial(self._check, options=self._options)
            self.place = Place.PARENT
            return (self,)
        if usage._replace(seconds=result.seconds).has_timed_out_sharing(self._options.limits.timeout):
            self.place = Place.ALONE
            return (self,)
        return ()

    def fail(self, reason: str) -> None:
        self._finished = self._finished or FinishedCheck(
            self._file.unknown(self._entry, reason, interrupted=False), (), 0.0
        )

    def result(self) -> FinishedCheck:
        assert self._finished is not None
        return self._finished


def _defaults(entries: Sequence[Entry], results: Iterable[CheckResult]) -> dict[str, str]:
    """Return the settings that some checks override, with their values in the first check that does not."""
    overridden = {entry.name: entry.overridden for entry in entries}
    varied = frozenset[str]().union(*overridden.values())
    defaults: dict[str, str] = {}
    for result in results:
        own = overridden.get(result.name, varied)
        for key, value in result.settings.items():
            if key in varied - own:
                defaults.setdefault(key, value)
    return defaults
