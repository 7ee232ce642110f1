"""A search that is killed at any moment resumes to the same result, and an invalid checkpoint is reported."""

import fcntl
import json
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from dscheck.base.options import Limits, NativeOptions
from dscheck.cli.commands import run
from dscheck.model_checking.engines.errors import CheckpointError
from dscheck.model_checking.engines.native import checkpoint
from dscheck.model_checking.engines.strategy import explore_system
from tests.support.fixtures.native import same, system_of

ROOT = Path(__file__).resolve().parents[4]
SPEC = ROOT / "tests" / "peer_semantics" / "central.dsc"
SIZE = ["--set", "N=4"]
CHECK = ["check", SPEC, *SIZE, "--checkpoint"]
COUNTED = ("states", "transitions", "depth", "outcome", "reason", "met", "engine", "properties", "assumptions")

# Saves after every level, however short, and ends like `kill -9` at the given call that changes a file.
CHILD = """
import os, resource, signal, sys
from dscheck.cli.commands import run
from dscheck.model_checking.engines.native import checkpoint
checkpoint._LONGEST_PAUSE = 0.0
calls, last, limit = 0, int(sys.argv[1]), int(sys.argv[2])
def counted(function):
    def call(*arguments):
        global calls
        calls += 1
        if calls == last:
            if function is pwrite:
                pwrite(arguments[0], arguments[1][: len(arguments[1]) // 2], arguments[2])
            os.kill(os.getpid(), signal.SIGKILL)
        return function(*arguments)
    return call
pwrite = os.pwrite
os.pwrite, os.fsync, os.replace = counted(os.pwrite), counted(os.fsync), counted(os.replace)
if limit:
    resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit))
code = run(sys.argv[3:])
print(calls, file=sys.stderr)
sys.exit(code)
"""


def child(*arguments: object, last: int = 0, limit: int = 0) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", CHILD, str(last), str(limit), *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, cwd=ROOT, check=False)


def start(folder: Path, *more: object, size: list[str] = SIZE, **how: int) -> subprocess.CompletedProcess[str]:
    return child("check", SPEC, *size, "--checkpoint", folder, "--format", "json", *more, **how)


def resume(folder: Path, *more: object, **how: int) -> subprocess.CompletedProcess[str]:
    return child("resume", folder, "--format", "json", *more, **how)


def results_of(process: subprocess.CompletedProcess[str]) -> list[dict[str, object]]:
    assert process.returncode == 0, process.stderr
    checks = [check for file in json.loads(process.stdout)["files"] for check in file["checks"]]
    return [{key: check[key] for key in COUNTED} for check in checks]


@pytest.fixture(scope="module")
def kept(tmp_path_factory) -> Path:
    """The checkpoint folder of an uninterrupted search."""
    folder = tmp_path_factory.mktemp("kept") / "saved"
    results_of(start(folder))
    return folder


@pytest.fixture(scope="module")
def expected_results(kept: Path) -> list[dict[str, object]]:
    """Return the result of a check."""
    return results_of(resume(kept))


@pytest.fixture(scope="module", params=["plain", "compact", "fingerprint"])
def whole(request, tmp_path_factory) -> tuple[str, list[dict[str, object]], int]:
    """A store, the result of an uninterrupted search, and its number of file changes."""
    process = start(tmp_path_factory.mktemp("whole"), "--store", request.param)
    return request.param, results_of(process), int(process.stderr.split()[-1])


@pytest.mark.second_tier
def test_checkpoints_do_not_change_the_result(whole) -> None:
    code = subprocess.run(
        [sys.executable, "-m", "dscheck", "check", SPEC, *SIZE, "--engine", "native", "--format", "json"],
        capture_output=True, text=True, cwd=ROOT, check=False,
    )  # fmt: skip
    plain = results_of(code)
    assert [check | {"assumptions": []} for check in whole[1]] == plain
    assert whole[2] > 60


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "share", [pytest.param(0.1, marks=pytest.mark.slow), 0.55, pytest.param(0.97, marks=pytest.mark.slow)]
)
def test_resumes_after_a_kill_at_any_moment(whole, share: float, tmp_path: Path) -> None:
    store, expected_results, calls = whole
    folder = tmp_path / "saved"
    assert start(folder, "--store", store, last=int(share * calls)).returncode == -9
    workers = 1 + int(10 * share) % 2
    assert results_of(resume(folder, "--workers", workers)) == expected_results
    assert results_of(resume(folder)) == expected_results


@pytest.mark.slow
def test_finishes_despite_repeated_kills(expected_results, tmp_path: Path) -> None:
    folder = tmp_path / "saved"
    ended = start(folder, last=50)
    kills = 0
    while ended.returncode == -9:
        kills += 1
        ended = resume(folder, last=50)
    assert kills > 1
    assert results_of(ended) == expected_results


@pytest.mark.second_tier
@pytest.mark.parametrize("limit", [("--max-states", 500), ("--max-depth", 8)])
def test_the_original_limit_is_not_restored(limit: tuple[object, ...], expected_results, tmp_path: Path) -> None:
    folder = tmp_path / "saved"
    assert start(folder, *limit).returncode == 3
    assert results_of(resume(folder)) == expected_results


@pytest.mark.second_tier
def test_a_limit_given_to_resume_applies(expected_results, tmp_path: Path) -> None:
    folder = tmp_path / "saved"
    assert start(folder, "--max-states", 500).returncode == 3
    more = resume(folder, "--max-states", 600)
    assert more.returncode == 3
    assert "the limit of 600 states" in more.stdout
    assert results_of(resume(folder, "--max-states", 10**6)) == expected_results


@pytest.mark.second_tier
def test_an_unknown_result_suggests_resume(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    folder = tmp_path / "my folder"
    assert run(["check", str(SPEC), *SIZE, "--checkpoint", str(folder), "--max-states", "10"]) == 3
    assert f"next      dscheck resume '{folder}'" in capsys.readouterr().out


@pytest.mark.second_tier
def test_each_check_has_its_own_folder(tmp_path: Path) -> None:
    spec = tmp_path / "two.dsc"
    spec.write_text(
        "protocol P\nprocess A[3]:\n    var x: 0..9 = 0\n    action go when x < 9:\n        x += 1\n"
        "invariant low: forall p in A: p.x < 9\ncheck a: expect violates low in 9 steps\ncheck b: expect violates low\n"
    )
    folder = tmp_path / "saved"
    first = child("check", spec, "--checkpoint", folder, "--format", "json")
    assert [path.name for path in sorted(folder.iterdir())] == ["01-01-a", "01-02-b", "command.json", "lock"]
    spec.write_text("not a spec any more")
    assert results_of(resume(folder)) == results_of(first)


# --- invalid folders -------------------------------------------------------------------------------------------------


@pytest.fixture
def error_of(capsys: pytest.CaptureFixture[str]) -> Callable[..., str]:
    """`error_of("resume", folder)` returns the first line of the command's error message."""

    def refused(*arguments: object) -> str:
        assert run([*map(str, arguments), "--format", "json"]) == 2
        output = capsys.readouterr()
        assert output.out == ""
        return error_text(output.err)

    return refused


def error_text(message: str) -> str:
    assert message.startswith("error: ")
    return message.partition("\n")[0]


@pytest.fixture
def saved(kept: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(kept, tmp_path / "saved"))


@pytest.mark.second_tier
def test_a_full_disk_keeps_the_previous_checkpoint(tmp_path: Path) -> None:
    """The file-size limit fits only the first level. The runtime is already compiled."""
    folder, larger = tmp_path / "saved", ["--set", "N=6"]
    expected_results = results_of(start(tmp_path / "whole", size=larger))
    full = start(folder, size=larger, limit=200_000)
    assert (full.returncode, full.stdout) == (2, "")
    assert "cannot be used: file too large" in error_text(full.stderr)
    assert (folder / "01-01-everything" / "state.json").exists()
    assert results_of(resume(folder)) == expected_results


def test_resume_without_a_checkpoint_is_an_error(tmp_path: Path, error_of: Callable[..., str]) -> None:
    assert "holds no checkpoints" in error_of("resume", tmp_path)
    assert "holds no checkpoints" in error_of("resume", tmp_path / "nowhere")


@pytest.mark.second_tier
def test_a_folder_is_not_used_twice(saved: Path, error_of: Callable[..., str]) -> None:
    assert f"continue with `dscheck resume {saved}`" in error_of(*CHECK, saved)
    with (saved / "lock").open() as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert "is in use by another process" in error_of("resume", saved)


def test_a_folder_with_other_files_is_left_alone(tmp_path: Path, error_of: Callable[..., str]) -> None:
    (tmp_path / "thesis.tex").touch()
    assert "is not empty" in error_of(*CHECK, tmp_path)


def test_checkpoint_path_that_is_a_file_is_an_error(tmp_path: Path, error_of: Callable[..., str]) -> None:
    (tmp_path / "file").touch()
    assert "is not a folder" in error_of(*CHECK, tmp_path / "file")


def changed(path: Path, **values: object) -> None:
    path.write_text(json.dumps(json.loads(path.read_text()) | values))


def notes(process: subprocess.CompletedProcess[str]) -> list[str]:
    return json.loads(process.stdout)["files"][0]["checks"][0]["notes"]


@pytest.mark.second_tier
def test_a_checkpoint_of_another_version_restarts(saved: Path) -> None:
    went_on = resume(saved)
    assert notes(went_on) == []
    changed(saved / "command.json", dscheck="0.0.9")
    for change in ({"dscheck": "0.0.9"}, {"model": "of another text"}):
        changed(saved / "01-01-everything" / "state.json", **change)
        began_again = resume(saved)
        assert results_of(began_again) == results_of(went_on)
        (note,) = notes(began_again)
        assert note.endswith("of dscheck or with other reductions, so the search restarted")
        assert note not in json.loads(began_again.stdout)["files"][0]["checks"][0].get("routine_notes", ())


@pytest.mark.second_tier
def test_a_checkpoint_of_an_earlier_release_with_the_same_layout_continues(saved: Path) -> None:
    for index in (saved / "command.json", saved / "01-01-everything" / "state.json"):
        changed(index, dscheck="0.2.0")
    assert notes(resume(saved)) == []


@pytest.mark.second_tier
def test_an_unknown_command_format_is_reported(saved: Path, error_of: Callable[..., str]) -> None:
    changed(saved / "command.json", dscheck="9.9", format=2)
    assert "was written by dscheck 9.9" in error_of("resume", saved)


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["command.json", "01-01-everything/state.json"])
@pytest.mark.parametrize("text", ["", "{", "[]", '{"dscheck": "0"}'])
def test_a_damaged_index_is_reported(name: str, text: str, saved: Path, error_of: Callable[..., str]) -> None:
    (saved / name).write_text(text)
    assert "is damaged" in error_of("resume", saved)


@pytest.mark.second_tier
def test_missing_parts_are_reported(saved: Path, error_of: Callable[..., str]) -> None:
    for name in ("command.json", "01-01-everything/state.json"):
        text = (saved / name).read_text()
        document = json.loads(text)
        kept = {key: document[key] for key in ("dscheck", "format", "model", "store", "widths") if key in document}
        (saved / name).write_text(json.dumps(kept))
        assert "is damaged" in error_of("resume", saved)
        (saved / name).write_text(text)


@pytest.mark.second_tier
@pytest.mark.parametrize("part", ["states", "parents", "summary"])
def test_damaged_data_is_reported(part: str, saved: Path, error_of: Callable[..., str]) -> None:
    (path,) = (saved / "01-01-everything").glob(f"{part}.*")
    whole = path.read_bytes()
    path.write_bytes(whole[:-1] + bytes([whole[-1] ^ 1]))
    assert "is damaged: its checksum" in error_of("resume", saved)
    path.write_bytes(whole[:-1])
    assert "is damaged: it is too short" in error_of("resume", saved)
    path.unlink()
    assert "cannot be used: no such file" in error_of("resume", saved)


def test_the_reference_engine_writes_no_checkpoints(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["check", str(SPEC), "--engine", "reference", "--checkpoint", str(tmp_path / "saved")]) == 2
    assert "those of the native engine, not of `reference`" in capsys.readouterr().err


# --- checkpoints that do not belong to the search ---------------------------------------------------------------------

COUNTER = """protocol Counter
process A:
    var x: 0..3 = 0
    action up when x < 3:
        x += 1
invariant low: A.x < LIMIT
final: true
"""


def search_counter(folder: Path, limit: int = 4, store: str = "plain", **limits: int):
    system = system_of(COUNTER.replace("LIMIT", str(limit)))
    options = NativeOptions(workers=1, store=store, checkpoint=folder)
    return explore_system(system, "native", Limits(**limits), native=options, reduce="none")


@pytest.fixture
def every_level(monkeypatch):
    """Save after each level, without waiting for the disk."""
    monkeypatch.setattr(checkpoint, "_LONGEST_PAUSE", 0.0)
    monkeypatch.setattr("os.fsync", lambda _: None)


@pytest.mark.usefixtures("every_level")
@pytest.mark.parametrize("store", ["plain", "compact"])
def test_the_checkpoint_of_another_model_does_not_hide_a_violation(store: str, tmp_path: Path) -> None:
    assert search_counter(tmp_path, 4, store).outcomes["low"] == "holds"
    assert search_counter(tmp_path, 2, store).outcomes["low"] == "violated"


@pytest.mark.usefixtures("every_level")
def test_a_resumed_search_finds_a_later_violation(tmp_path: Path) -> None:
    assert search_counter(tmp_path, 3, max_depth=2).outcomes["low"] == "unknown"
    result = search_counter(tmp_path, 3)
    assert result.violations["low"].length == 3
    same(result, search_counter(tmp_path / "uninterrupted", 3))


@pytest.mark.usefixtures("every_level")
def test_a_checkpoint_that_cannot_be_restored_gives_no_verdict(tmp_path: Path) -> None:
    search_counter(tmp_path)
    with pytest.raises(CheckpointError, match="does not match this search"):
        search_counter(tmp_path, max_states=2)
    (path,) = tmp_path.glob("states.*")
    whole = path.read_bytes()
    for damaged in (whole[:-1] + bytes([whole[-1] ^ 1]), whole[:-1]):
        path.write_bytes(damaged)
        with pytest.raises(CheckpointError, match="is damaged"):
            search_counter(tmp_path)


@pytest.mark.usefixtures("every_level")
def test_a_search_that_cannot_be_saved_whole_is_refused(tmp_path: Path) -> None:
    system = system_of(COUNTER.replace("LIMIT", "4") + "bound few: fired(up) <= 3\n")
    with pytest.raises(CheckpointError, match="cannot be saved"):
        explore_system(system, "native", native=NativeOptions(store="fingerprint", checkpoint=tmp_path), reduce="none")
