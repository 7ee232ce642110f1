"""The cache of compiled libraries: its location, reuse, repair and eviction."""

import ctypes
import multiprocessing
import os
import subprocess
import sys
import tempfile
import textwrap
import time
from pathlib import Path

import pytest

from dscheck.host.cache_folder import made_cache_folder
from dscheck.runtime import cache, libraries
from dscheck.runtime import folder as places
from dscheck.runtime.cache import load_library, trim
from dscheck.runtime.compiler import find_compilers
from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.folder import cache_location
from dscheck.runtime.recipes import Recipe

pytestmark = pytest.mark.second_tier

FLAGS = ("-O1", "-fPIC")


def recipe(value: int = 7, flags: tuple[str, ...] = FLAGS, header: str = "int part(void);\n") -> Recipe:
    """Two sources and a header that together give a function `answer`."""
    one = '#include "part.h"\nint answer(void);\nint answer(void) { return 10 * part(); }\n'
    other = f'#include "part.h"\nint part(void) {{ return {value}; }}\n'
    return Recipe("sample", (("one.c", one), ("other.c", other)), (("part.h", header),), flags)


def small(value: int) -> Recipe:
    return Recipe("small", (("small.c", f"int answer(void) {{ return {value}; }}\n"),), (), FLAGS)


@pytest.fixture
def runs(fake_compiler, tmp_path):
    """How often the compiler ran so far."""
    log = tmp_path / "log"
    log.write_text("")
    fake_compiler(f"echo run >> '{log}'; exec cc \"$@\"")
    return lambda: len(log.read_text().splitlines())


def names(folder: Path) -> list[str]:
    return sorted(path.name.partition("-")[0] + path.suffix for path in folder.iterdir())


class TestPlace:
    @pytest.mark.parametrize(
        ("system", "variables", "folder"),
        [
            ("linux", {"DSCHECK_CACHE": "own", "XDG_CACHE_HOME": "caches", "HOME": "home"}, "own"),
            ("linux", {"XDG_CACHE_HOME": "caches", "HOME": "home"}, "caches/dscheck"),
            ("linux", {"HOME": "home"}, "home/.cache/dscheck"),
            ("darwin", {"XDG_CACHE_HOME": "caches", "HOME": "home"}, "home/Library/Caches/dscheck"),
            ("darwin", {"DSCHECK_CACHE": "own", "HOME": "home"}, "own"),
        ],
    )
    def test_the_default_folder(self, system, variables, folder, tmp_path, monkeypatch):
        monkeypatch.setattr(sys, "platform", system)
        for name in ("DSCHECK_CACHE", "XDG_CACHE_HOME", "HOME"):
            monkeypatch.delenv(name, raising=False)
        for name, value in variables.items():
            monkeypatch.setenv(name, str(tmp_path / value))
        assert cache_location() == places.CacheLocation(tmp_path / folder / "native")
        assert cache_location().folder.stat().st_mode & 0o777 == 0o700

    def test_relative_paths_of_the_system_are_ignored(self, tmp_path, monkeypatch):
        """The XDG Base Directory Specification requires this. Otherwise every working directory would get a cache."""
        monkeypatch.chdir(tmp_path)
        monkeypatch.delenv("DSCHECK_CACHE", raising=False)
        monkeypatch.setenv("XDG_CACHE_HOME", "caches")
        monkeypatch.setenv("HOME", str(tmp_path / "home"))
        assert made_cache_folder() == tmp_path / "home" / ".cache" / "dscheck"
        assert cache_location().folder == tmp_path / "home" / ".cache" / "dscheck" / "native"
        monkeypatch.setenv("HOME", "home")
        assert made_cache_folder() is None
        assert cache_location().remark.startswith("there is no home folder")
        assert [path.name for path in tmp_path.iterdir()] == ["home"]

    def test_no_variable_at_all(self, monkeypatch, tmp_path):
        for name in ("DSCHECK_CACHE", "XDG_CACHE_HOME", "HOME"):
            monkeypatch.delenv(name, raising=False)

        def no_home():
            raise RuntimeError

        monkeypatch.setattr(Path, "home", no_home)
        monkeypatch.setattr(places, "_locate", places._locate.__wrapped__)
        assert cache_location().remark.startswith("there is no home folder to keep compiled code in; ")

    def test_a_folder_that_cannot_be_made(self, tmp_path, monkeypatch):
        (tmp_path / "file").write_text("")
        monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "file"))
        found = cache_location()
        assert found.remark == (
            f"the cache folder {tmp_path}/file/native cannot be used: Not a directory; "
            "the runtime is compiled again for each run"
        )
        assert found.folder.stat().st_mode & 0o777 == 0o700
        assert cache_location() is found, "one folder and one remark per process"

    @pytest.mark.skipif(not Path("/proc/self").exists(), reason="only Linux has it")
    def test_a_read_only_file_system(self, monkeypatch):
        monkeypatch.setenv("DSCHECK_CACHE", "/proc/self")
        assert cache_location().remark.startswith("the cache folder /proc/self/native cannot be used: ")

    @pytest.mark.parametrize("mode", [0o777, 0o770, 0o702], ids=oct)
    def test_a_folder_that_others_may_write(self, mode, cache_folder):
        cache_folder.mkdir(parents=True)
        cache_folder.chmod(mode)
        assert cache_location().folder != cache_folder
        assert "others may write to it and code is run from there" in cache_location().remark

    def test_a_folder_that_others_may_replace(self, cache_folder):
        cache_folder.mkdir(parents=True, mode=0o700)
        cache_folder.parent.chmod(0o777)
        assert cache_location().folder != cache_folder
        assert f"any user can replace it through {cache_folder.parent}" in cache_location().remark

    @pytest.mark.skipif(os.geteuid() != 0, reason="only root gives folders away")
    def test_a_folder_of_another_user(self, cache_folder):
        cache_folder.mkdir(parents=True, mode=0o700)
        os.chown(cache_folder, 12345, 12345)
        assert "others may write to it" in cache_location().remark

    def test_no_folder_anywhere(self, tmp_path, monkeypatch):
        (tmp_path / "file").write_text("")
        monkeypatch.setenv("DSCHECK_CACHE", str(tmp_path / "file"))
        monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "missing"))
        with pytest.raises(CompilerProblem, match=r"; a temporary folder cannot be created: No such file"):
            cache_location()

    def test_a_temporary_folder_ends_with_the_process(self, tmp_path):
        (tmp_path / "file").write_text("")
        text = (
            "from dscheck.runtime.folder import cache_location;"
            "print(cache_location().folder, cache_location().folder.is_dir())"
        )
        done = subprocess.run(
            [sys.executable, "-c", text], capture_output=True, text=True, check=True,
            env=os.environ | {"DSCHECK_CACHE": str(tmp_path / "file"), "TMPDIR": str(tmp_path)},
        )  # fmt: skip
        folder, existed = done.stdout.split()
        assert existed == "True"
        assert not Path(folder).exists()


class TestLibraries:
    def test_a_library_is_built_once_and_reused(self, cache_folder, runs):
        for _ in range(2):
            library, other = map(load_library, [recipe(), small(3)])
            assert (library.answer(), other.answer()) == (70, 3)
            assert runs() == 4, "three sources and one linking"
        assert names(cache_folder) == ["sample.so", "small.so"]
        assert all(path.stat().st_mode & 0o777 == 0o700 for path in cache_folder.iterdir())

    def test_the_key_covers_all_inputs(self, cache_folder, fake_compiler):
        fake_compiler('exec cc "$@"')
        load_library(recipe())
        load_library(recipe(value=8))
        load_library(recipe(flags=(*FLAGS, "-DX")))
        load_library(recipe(header="int part(void); /* changed */\n"))
        fake_compiler('exec cc -DY "$@"', "another cc")
        assert load_library(recipe()).answer() == 70
        assert names(cache_folder) == ["sample.so"] * 5

    @pytest.mark.parametrize("damage", ["cut", "empty", "garbage", "not ours alone"])
    def test_a_damaged_library_is_rebuilt(self, damage, cache_folder, runs):
        load_library(small(4))
        (path,) = cache_folder.iterdir()
        whole = path.read_bytes()
        path.unlink()  # the process still has the old file loaded
        match damage:
            case "cut":
                path.write_bytes(whole[: len(whole) // 2])
            case "empty":
                path.write_bytes(b"")
            case "garbage":
                path.write_bytes(b"x" * len(whole))
            case "not ours alone":
                path.write_bytes(whole)
        path.chmod(0o777 if damage == "not ours alone" else 0o700)
        assert load_library(small(4)).answer() == 4
        assert runs() == 2
        assert path.read_bytes() == whole
        assert path.stat().st_mode & 0o777 == 0o700

    def test_an_intact_library_that_cannot_be_loaded_is_rebuilt(self, cache_folder, runs, monkeypatch):
        load_library(small(5))
        load, refused = ctypes.CDLL, []

        def refuse_once(path):
            if not refused:
                refused.append(path)
                raise OSError("version `GLIBC_9' not found")
            return load(path)

        monkeypatch.setattr(ctypes, "CDLL", refuse_once)
        assert load_library(small(5)).answer() == 5
        assert runs() == 2

    @pytest.mark.parametrize(
        ("script", "message"),
        [
            ("exit 0", "reported success but produced no library"),
            ("while [ $1 != -o ]; do shift; done; echo garbage > $2", "made cannot be loaded: .*"),
            ("while [ $1 != -o ]; do shift; done; echo half > $2; exit 1", "failed with exit status 1: .*"),
        ],
        ids=["nothing", "garbage", "half"],
    )
    def test_a_compiler_without_output_leaves_no_files(self, script, message, cache_folder, fake_compiler):
        fake_compiler(script)
        with pytest.raises(CompilerProblem, match=message):
            load_library(small(6))
        assert names(cache_folder) == []

    def test_a_failed_build_is_not_repeated_unless_it_lacked_time(self, cache_folder, runs):
        invalid = Recipe("invalid", (("invalid.c", "not C"),), (), FLAGS)
        with pytest.raises(CompilerProblem, match="timed out"):
            load_library(invalid, 0)
        for _ in range(2):
            with pytest.raises(CompilerProblem, match="failed with exit status"):
                load_library(invalid)
        assert runs() == 1

    def test_a_broken_cc_is_skipped(self, cache_folder, tmp_path, monkeypatch):
        (tmp_path / "cc").write_text("#!/bin/sh\nexit 1\n")
        (tmp_path / "cc").chmod(0o755)
        monkeypatch.delenv("CC", raising=False)
        monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
        assert load_library(small(6)).answer() == 6

    def test_nothing_is_compiled_without_a_compiler(self, cache_folder, monkeypatch):
        monkeypatch.setenv("CC", "no-such-cc")
        with pytest.raises(CompilerProblem, match="no such program"):
            load_library(small(6))

    @pytest.mark.parametrize(("most", "message"), [(0, "cannot be written to: File too large"), (2000, "`cc` ")])
    def test_a_full_disk(self, most, message, cache_folder):
        # A file-size limit simulates a full disk: the same calls fail, in dscheck or in the compiler.
        text = textwrap.dedent(f"""\
            import resource
            from dscheck.runtime.cache import load_library
            from dscheck.runtime.recipes import Recipe
            from dscheck.runtime.errors import CompilerProblem
            resource.setrlimit(resource.RLIMIT_FSIZE, ({most}, {most}))
            try:
                load_library(Recipe("small", (("small.c", "int x;"),), (), {FLAGS}))
            except CompilerProblem as problem:
                print(problem)
        """)
        environment = {name: value for name, value in os.environ.items() if name != "CC"}
        done = subprocess.run(
            [sys.executable, "-c", text], capture_output=True, text=True, check=False, env=environment
        )
        assert message in done.stdout
        assert (done.returncode, done.stdout.count("\n"), done.stderr) == (0, 1, "")
        assert names(cache_folder) == []


class TestThePackage:
    """A library that was compiled when dscheck was installed."""

    @pytest.fixture
    def package(self, tmp_path, monkeypatch):
        folder = tmp_path / "package"
        folder.mkdir()
        monkeypatch.setattr(libraries, "_PACKAGED", folder)
        return folder

    def test_a_matching_packaged_library_needs_no_compiler(self, package, cache_folder, monkeypatch):
        cache.build(recipe(), find_compilers()[0], libraries.library_key(recipe()), package)
        monkeypatch.setenv("CC", "no-such-cc")
        assert load_library(recipe()).answer() == 70
        for other in (recipe(value=8), recipe(flags=(*FLAGS, "-DX")), recipe(header="int part(void); /* changed */\n")):
            with pytest.raises(CompilerProblem, match="no such program"):
                load_library(other)
        assert not cache_folder.exists()

    def test_a_truncated_library_is_not_loaded(self, package, cache_folder):
        made = cache.build(small(4), find_compilers()[0], libraries.library_key(small(4)), package)
        whole = made.read_bytes()
        made.unlink()  # the process still has the old file loaded
        made.write_bytes(whole[: len(whole) // 2])
        assert load_library(small(4)).answer() == 4
        assert names(cache_folder) == ["small.so"]


def load_after_barrier(barrier, results) -> None:
    barrier.wait()
    results.put([library.answer() for library in map(load_library, [recipe(), small(3)])])


def test_processes_share_a_cold_cache(cache_folder):
    context = multiprocessing.get_context("fork")
    barrier, results = context.Barrier(4), context.Queue()
    processes = [context.Process(target=load_after_barrier, args=(barrier, results)) for _ in range(4)]
    for process in processes:
        process.start()
    assert [results.get(timeout=60) for _ in processes] == [[70, 3]] * 4
    for process in processes:
        process.join()
    assert names(cache_folder) == ["sample.so", "small.so"]


class TestTrim:
    @pytest.fixture
    def library(self, tmp_path):
        def make(name: str, days: float, size: int = 10) -> Path:
            path = tmp_path / name
            path.write_bytes(b"x" * size)
            moment = time.time() - days * 24 * 3600
            os.utime(path, (moment, moment))
            return path

        return make

    def test_eviction_by_count(self, library, tmp_path, monkeypatch):
        monkeypatch.setattr(cache, "MAX_FILES", 2)
        for days in (0.1, 0.2, 0.3, 2, 3):
            library(f"{days}.so", days)
        trim(tmp_path)
        assert sorted(path.stem for path in tmp_path.iterdir()) == ["0.1", "0.2", "0.3"]

    def test_eviction_by_size(self, library, tmp_path, monkeypatch):
        monkeypatch.setattr(cache, "MAX_BYTES", 100)
        for days, size in ((2, 60), (3, 40), (4, 1)):
            library(f"{days}.so", days, size)
        trim(tmp_path)
        assert sorted(path.stem for path in tmp_path.iterdir()) == ["2", "3"]

    def test_leftovers_of_crashes_are_removed(self, library, tmp_path):
        for name in ("work-old", "work-new", "zig"):
            (tmp_path / name).mkdir()
            (tmp_path / name / "x").write_text("x")
        for name in ("work-old", "zig"):
            os.utime(tmp_path / name, (0, 0))
        library("foreign.txt", 100)
        trim(tmp_path)
        assert sorted(path.name for path in tmp_path.iterdir()) == ["foreign.txt", "work-new", "zig"]

    def test_use_delays_eviction(self, cache_folder, runs):
        load_library(small(1))
        (path,) = cache_folder.iterdir()
        os.utime(path, (0, 0))
        load_library(small(1))
        assert time.time() - path.stat().st_mtime < cache.MIN_AGE_SECONDS

    def test_a_deleted_folder(self, tmp_path):
        trim(tmp_path / "gone")
