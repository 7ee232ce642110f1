"""The command's finder gives the same modules as Python's."""

import os
import py_compile
from importlib.machinery import PathFinder, SourceFileLoader
from importlib.util import module_from_spec

import pytest

import dscheck
from dscheck.cli.source_finder import SourceFinder


@pytest.fixture
def source(tmp_path):
    """A module with cached bytecode."""
    file = tmp_path / "installed" / "sample.py"
    file.parent.mkdir()
    file.write_text("VALUE = 1\ndef function(): pass\n")
    os.utime(file, (1000, 1000))
    py_compile.compile(str(file), invalidation_mode=py_compile.PycInvalidationMode.TIMESTAMP)
    return file


def imported(folder):
    spec = SourceFinder().find_spec("dscheck.sample", [str(folder)])
    module = module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.mark.parametrize("name", ["dscheck.version", "dscheck.cli"])
def test_spec_equals_that_of_python(name):
    own, standard = (finder.find_spec(name, dscheck.__path__) for finder in (SourceFinder(), PathFinder))
    for attribute in ("name", "origin", "cached", "parent", "has_location", "submodule_search_locations"):
        assert getattr(own, attribute) == getattr(standard, attribute)


@pytest.mark.parametrize("name", ["dscheck.missing", "other.version"])
def test_other_names_are_left_to_python(name):
    assert SourceFinder().find_spec(name, dscheck.__path__) is None


def test_current_bytecode_needs_no_other_loader(source, monkeypatch):
    monkeypatch.setattr(SourceFileLoader, "get_code", None)
    assert imported(source.parent).VALUE == 1


@pytest.mark.parametrize(("value", "time"), [(2, 2000), (22, 1000)], ids=["time", "size"])
def test_edited_source_is_compiled_again(source, value, time):
    source.write_text(source.read_text().replace("1", str(value)))
    os.utime(source, (time, time))
    assert value == imported(source.parent).VALUE


def test_source_without_bytecode_is_compiled(tmp_path):
    (tmp_path / "sample.py").write_text("VALUE = 3\n")
    assert imported(tmp_path).VALUE == 3


def test_moved_code_names_its_new_file(source, tmp_path):
    moved = source.parent.rename(tmp_path / "moved")
    assert imported(moved).function.__code__.co_filename == str(moved / source.name)
