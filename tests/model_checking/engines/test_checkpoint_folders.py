"""A checkpoint folder resumes the whole command that it has saved, or is refused."""

import json

import pytest

from dscheck.base.diagnostics import Diagnostic
from dscheck.base.options import CheckOptions, NativeOptions, SearchMode
from dscheck.model_checking.engines import checkpoints
from dscheck.model_checking.engines.checkpoints import COMMAND, FORMAT, PLAN, STATE
from dscheck.model_checking.engines.errors import CheckpointError, PlaceError, usable_disk


def save(path, name, **document):
    (path / name).write_text(json.dumps({"dscheck": "0.1", "format": FORMAT, **document}), "utf-8")


def test_folder_of_another_command_is_not_reused(tmp_path):
    save(tmp_path, COMMAND)
    with pytest.raises(CheckpointError, match="resume"), checkpoints.new_folder(tmp_path, {}):
        pass


def test_folder_of_another_format_is_refused(tmp_path):
    save(tmp_path, COMMAND, format=FORMAT + 1)
    with pytest.raises(CheckpointError, match="written by"), checkpoints.known_folder(tmp_path):
        pass


@pytest.mark.parametrize("has_progress", [False, True])
def test_refused_command_is_kept_only_with_progress(has_progress, tmp_path):
    def refused_command():
        with checkpoints.new_folder(tmp_path, {}) as folder:
            save(folder.of_check(1, 1, "all"), STATE if has_progress else PLAN)
            raise CheckpointError("refused")

    with pytest.raises(CheckpointError):
        refused_command()
    assert (tmp_path / COMMAND).exists() == any(tmp_path.glob("*-all")) == has_progress


@pytest.mark.parametrize("reductions", [None, ["order", "magic"]])
def test_damaged_plan_is_refused(reductions, tmp_path):
    save(tmp_path, PLAN, reductions=reductions)
    with pytest.raises(CheckpointError, match="damaged"):
        checkpoints.read_plan(tmp_path)


def test_new_plan_discards_the_searches_of_the_old_one(tmp_path):
    (tmp_path / "search-2").mkdir()
    for folder in (tmp_path, tmp_path / "search-2"):
        save(folder, STATE)
    checkpoints.write_plan(tmp_path, ["order"])
    assert [path.name for path in tmp_path.iterdir()] == [PLAN]
    assert checkpoints.read_plan(tmp_path) == ["order"]


def test_resumed_command_has_its_unreadable_files_and_its_options(tmp_path):
    options = CheckOptions(
        file_checks={"a.dsc": ("safe",)},
        search=SearchMode("bfs"),
        strict=True,
        native=NativeOptions(disk=tmp_path),
    )
    unreadable = ("b.dsc", Diagnostic("", "it cannot be read"))
    folder = checkpoints.CheckpointFolder(tmp_path, checkpoints.command_of([unreadable], options, []))
    resumed = checkpoints.options_of(folder, CheckOptions())
    assert checkpoints.sources_of(folder) == [unreadable]
    assert (resumed.file_checks, resumed.search, resumed.strict) == (options.file_checks, options.search, True)
    assert resumed.native.disk == tmp_path


def test_file_is_refused_as_the_folder_for_states(tmp_path):
    (tmp_path / "file").touch()
    with pytest.raises(PlaceError, match="not a folder"):
        usable_disk(tmp_path / "file")
