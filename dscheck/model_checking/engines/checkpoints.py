"""The checkpoint folder, which holds a saved command and the progress of each of its checks.

    DIR/lock           locked by the process that uses DIR
    DIR/command.json   the specs and options
    DIR/01-02-NAME/    the engine's data for check 2 of spec 1

Files are replaced by atomic renames, so a crash never leaves a partial one.
"""

import json
import re
import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from dscheck.base.diagnostics import Diagnostic, UserError
from dscheck.base.options import REDUCTIONS, CheckOptions, NativeOptions, SearchMode
from dscheck.base.record import mutable
from dscheck.base.source import SourceFile
from dscheck.host.files import file_lock, sync_file, sync_folder
from dscheck.host.terminal import dscheck_command
from dscheck.model_checking.engines.errors import CheckpointError
from dscheck.version import version

# A spec, or the name of an unreadable file with its diagnostic.
SpecOrError = SourceFile | tuple[str, Diagnostic]

FORMAT = 1
COMMAND = "command.json"
LOCK = "lock"
PLAN = "plan.json"
STATE = "state.json"


@mutable
class CheckpointFolder:
    """A checkpoint folder that this process has locked.

    Attributes:
        command: The specs and options, as JSON data.
        written: Whether the command is saved. The first check saves it, so an invalid command leaves nothing to
            resume.
    """

    path: Path
    command: Mapping[str, Any]
    written: bool = False

    @property
    def has_implicit_premises(self) -> bool:
        """Whether its searches track the implicit premises. Adding them to an older one would restart it."""
        return bool(self.command.get("implicit_premises"))

    def of_check(self, spec: int, check: int, name: str) -> Path:
        """Create and return the subfolder of one check.

        Raises:
            CheckpointError: It cannot be created.
        """
        folder = self.path / f"{spec:02}-{check:02}-{re.sub(r'[^A-Za-z0-9_.=-]+', '_', name)[:60]}"
        with checkpoint_errors(self.path):
            if not self.written:
                write_document(self.path / COMMAND, {"dscheck": version(), "format": FORMAT, **self.command})
                self.written = True
            folder.mkdir(exist_ok=True)
        return folder


@contextmanager
def new_folder(path: Path, command: Mapping[str, Any]) -> Iterator[CheckpointFolder]:
    """Create and lock a checkpoint folder for a command.

    Raises:
        CheckpointError: The folder is not writable, not empty or in use.
    """
    if path.exists() and not path.is_dir():
        raise CheckpointError(f"{path} is not a folder")
    with checkpoint_errors(path):
        path.mkdir(parents=True, exist_ok=True)
    with _locked(path):
        if (path / COMMAND).exists():
            resume = dscheck_command("resume", [path])
            raise CheckpointError(
                f"{path} already holds checkpoints; continue with `{resume}`", "or choose a new folder"
            )
        if any(entry.name != LOCK for entry in path.iterdir()):
            raise CheckpointError(f"{path} is not empty; choose an empty or new folder")
        try:
            yield CheckpointFolder(path, command)
        except UserError:
            if not any(path.rglob(STATE)):  # Resuming would only repeat the refusal, and would save no work.
                _clear(path)
            raise


def _clear(path: Path) -> None:
    with suppress(OSError):
        (path / COMMAND).unlink(missing_ok=True)
        for entry in list(path.iterdir()):
            if entry.is_dir():
                shutil.rmtree(entry)


@contextmanager
def known_folder(path: Path) -> Iterator[CheckpointFolder]:
    """Lock and open an existing checkpoint folder.

    Raises:
        CheckpointError: It has no checkpoint, is in use or has an unknown format.
    """
    if not (path / COMMAND).is_file():
        raise CheckpointError(f"{path} holds no checkpoints: there is no {COMMAND} in it")
    with _locked(path):
        command = read_document(path / COMMAND)
        if command["format"] != FORMAT:
            made_by = command["dscheck"]
            raise CheckpointError(f"{path} was written by dscheck {made_by}, and this is dscheck {version()}")
        yield CheckpointFolder(path, command, written=True)


@contextmanager
def checkpoint_errors(path: Path) -> Iterator[None]:
    """Convert an `OSError` into a `CheckpointError` that names the folder."""
    try:
        yield
    except OSError as problem:
        why = (problem.strerror or str(problem)).lower()
        raise CheckpointError(f"the checkpoint in {path} cannot be used: {why}") from problem


def write_document(path: Path, document: Mapping[str, Any]) -> None:
    """Write a JSON document atomically and durably."""
    draft = path.with_name(f"{path.name}.part")
    with draft.open("w", encoding="utf-8") as file:
        json.dump(document, file, indent=1)
        file.flush()
        sync_file(file.fileno())
    draft.replace(path)
    sync_folder(path.parent)


def read_document(path: Path) -> dict[str, Any]:
    """Read a JSON document that has the version keys `dscheck` and `format`.

    Raises:
        CheckpointError: It is unreadable or damaged.
    """
    with checkpoint_errors(path.parent):
        text = path.read_bytes()
    try:
        document = json.loads(text)
        _ = document["dscheck"], document["format"]
    except (ValueError, KeyError, TypeError) as problem:
        raise CheckpointError(f"{path} is damaged: it is not a dscheck checkpoint file") from problem
    assert isinstance(document, dict)
    return document


@contextmanager
def _locked(path: Path) -> Iterator[None]:
    """Lock the folder against other processes."""
    with ExitStack() as held:
        try:
            held.enter_context(file_lock(path / LOCK, wait=False))
        except BlockingIOError:
            raise CheckpointError(f"{path} is in use by another process") from None
        except OSError as problem:
            raise CheckpointError(f"{path} cannot be locked: {(problem.strerror or '').lower()}") from problem
        yield


def read_plan(folder: Path) -> list[str]:
    """Return the reductions that `write_plan` recorded in the folder of a check; none if it was not called.

    Raises:
        CheckpointError: the record is damaged.
    """
    if not (folder / PLAN).exists():
        return []
    reductions = read_document(folder / PLAN).get("reductions")
    if not isinstance(reductions, list) or not all(name in REDUCTIONS for name in reductions):
        raise CheckpointError(f"{folder / PLAN} is damaged")
    return reductions


def saved_states(folder: Path) -> int:
    """Return about how many states of the plain store the first search of a check has saved in its folder."""
    try:
        return int(read_document(folder / STATE)["parts"]["parents"]["items"])
    except CheckpointError, KeyError, TypeError, ValueError:  # The search reports a damaged index itself.
        return 0


def write_plan(folder: Path, reductions: Sequence[str]) -> None:
    """Record that a check restarts with these reductions, and delete its earlier searches.

    Raises:
        CheckpointError: the folder cannot be written.
    """
    with checkpoint_errors(folder):
        for index in list(folder.rglob(STATE)):  # first, so that a crash leaves no index without its data
            index.unlink()
        for path in list(folder.iterdir()):
            if path.is_dir():
                shutil.rmtree(path)
        write_document(folder / PLAN, {"dscheck": version(), "format": FORMAT, "reductions": list(reductions)})


# --- the command ---------------------------------------------------------------------------------------------


def command_of(specs: Sequence[SpecOrError], options: CheckOptions, skipped: Sequence[str]) -> dict[str, Any]:
    """Serialize the text of the specs, the names of the skipped files and the options, except for limits."""
    return {
        "specs": [_spec(entry) for entry in specs],
        "skipped": list(skipped),
        "implicit_premises": True,
        "checks": list(options.checks),
        **({"file_checks": dict(options.file_checks)} if options.file_checks else {}),
        "constants": dict(options.constants),
        "reduce": options.reduce,
        **({} if options.search == SearchMode() else {"search": [options.search.kind, options.search.seed]}),
        "strict": options.strict,
        "cross_check": options.cross_check,
        "workers": options.native.workers,
        "store": options.native.store,
        "disk": options.native.disk and str(options.native.disk.absolute()),
    }


def _spec(spec: SpecOrError) -> dict[str, Any]:
    if isinstance(spec, SourceFile):
        referenced = [{"path": file.path, "text": file.text, "is_example": file.is_example} for file in spec.referenced]
        return {"path": spec.path, "text": spec.text, "referenced": referenced}
    path, diagnostic = spec
    return {"path": path, "problem": diagnostic.message, "help": diagnostic.help}


def _source_file(saved: Mapping[str, Any]) -> SourceFile:
    source = SourceFile(saved["path"], saved["text"])
    now = source.with_references().referenced
    referenced = []
    for file in saved.get("referenced", ()):
        example = SourceFile(file["path"], file["text"], is_example=True)
        # A checkpoint that does not say where a file came from holds an example if that one would be used now.
        referenced.append(replace(example, is_example=bool(file.get("is_example", example in now))))
    return replace(source, referenced=tuple(referenced))


def sources_of(folder: CheckpointFolder) -> list[SpecOrError]:
    """Return the saved specs.

    Raises:
        CheckpointError: The saved command is damaged.
    """
    with _damage_reported(folder):
        return [
            _source_file(entry)
            if "text" in entry
            else (entry["path"], Diagnostic("", entry["problem"], help=entry["help"]))
            for entry in folder.command["specs"]
        ]


def skipped_files_of(folder: CheckpointFolder) -> tuple[str, ...]:
    """Return the files of other tools that the saved command skipped. Errors are as for `sources_of`."""
    with _damage_reported(folder):
        return tuple(map(str, folder.command.get("skipped", ())))


def options_of(folder: CheckpointFolder, now: CheckOptions) -> CheckOptions:
    """Return the saved options with the limits, cluster and output of `now`, whose workers and disk take precedence.

    The original limits are not restored, because they would stop the search again immediately.

    Raises:
        CheckpointError: The saved command is damaged, or conflicts with `now`.
    """
    with _damage_reported(folder):
        command = folder.command
        then = CheckOptions(
            checks=tuple(command["checks"]),
            file_checks={path: tuple(names) for path, names in dict(command.get("file_checks", {})).items()},
            constants=dict(command["constants"]),
            engine="native",
            reduce=command.get("reduce", "none"),  # earlier versions saved only unreduced searches
            search=SearchMode(*command.get("search", ())),
            strict=bool(command.get("strict")),
            cross_check=command.get("cross_check"),
            limits=now.limits,
            graph=now.graph,
            witnesses=now.witnesses,
            native=NativeOptions(
                workers=now.native.workers or command["workers"],
                store=command["store"],
                checkpoint=folder.path,
                disk=command.get("disk") and Path(command["disk"]),
            ),
        )
    try:
        native = replace(then.native, disk=now.native.disk or then.native.disk, cluster=now.native.cluster)
    except ValueError as problem:
        raise CheckpointError(f"{folder.path} cannot be resumed with these options: {problem}") from problem
    return replace(then, native=native)


@contextmanager
def _damage_reported(folder: CheckpointFolder) -> Iterator[None]:
    try:
        yield
    except (KeyError, TypeError, ValueError, AttributeError) as problem:
        raise CheckpointError(f"{folder.path / COMMAND} is damaged") from problem
