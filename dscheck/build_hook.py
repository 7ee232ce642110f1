"""The Hatchling build hook that adds the compiled libraries, the parse tables, the examples and the manual to a wheel.

The runtime is built for this machine, with ziglang if no installed compiler works. If that fails too, the wheel is pure
Python. To cross-compile, scripts/build_wheels.py sets `DSCHECK_ZIG_TARGET` and `DSCHECK_PLATFORM_TAG`.
"""

# mypy: disable-error-code="import-not-found, misc"
# Hatchling need not be installed where dscheck is developed.

import os
import runpy
import shutil
import sys
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

sys.path.insert(0, str(Path(__file__).parents[1]))  # The build environment has only hatchling and lark.

from dscheck.language.grammar.table_file import put_tables_into_package
from dscheck.runtime.cache import build, build_and_load
from dscheck.runtime.compiler import find_compilers, zig_compiler
from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.libraries import library_key
from dscheck.runtime.recipes import RUNTIME, Recipe, runtime_recipe, texts, wall_clock_recipe

_ROOT = Path(__file__).parents[1]


class RuntimeBuildHook(BuildHookInterface[Any]):
    """Compiles the libraries and sets the wheel's platform tag."""

    def dependencies(self) -> list[str]:
        """Require ziglang unless an installed compiler can build the runtime's operating-system layer."""
        if "DSCHECK_ZIG_TARGET" not in os.environ:
            with suppress(CompilerProblem), TemporaryDirectory(ignore_cleanup_errors=True) as folder:
                _build_for_this_machine(replace(runtime_recipe(), sources=texts("os/*.c")), Path(folder))
                return []
        return list(self.metadata.core.optional_dependencies["cc"])

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Build the generated files. `version` is `standard` or `editable`."""
        build_data["artifacts"].append(f"/{put_tables_into_package().relative_to(_ROOT).as_posix()}")
        self._output = TemporaryDirectory(ignore_cleanup_errors=True)
        folder = Path(self._output.name)
        if version == "standard":
            layout = runpy.run_path(str(_ROOT / "docs" / "wheel_layout.py"))
            build_data["force_include"].update(layout["files_to_include"](folder / "pages"))
        if target := os.environ.get("DSCHECK_ZIG_TARGET"):
            libraries = [_cross_compile(runtime_recipe(), target, folder)]
            if "linux" in target:
                libraries.append(_cross_compile(wall_clock_recipe(), target, folder))
            platform = os.environ["DSCHECK_PLATFORM_TAG"]
        else:
            libraries = self._build_libraries(folder)
            if not libraries:
                return
            platform = self.build_config.builder.get_best_matching_tag().rpartition("-")[2]
        for library in libraries:
            library.chmod(0o755)
            if version == "standard":
                build_data["force_include"][str(library)] = (RUNTIME / library.name).relative_to(_ROOT).as_posix()
        if version == "editable":
            _copy_into_sources(libraries)
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{platform}"  # ctypes loads the library into any version of Python.

    def _build_libraries(self, folder: Path) -> list[Path]:
        """Build the libraries for this machine, and warn of the first that fails."""
        recipes = {"native runtime": runtime_recipe()}
        if sys.platform == "linux":
            recipes["library that shifts clocks"] = wall_clock_recipe()
        libraries = []
        for title, recipe in recipes.items():
            try:
                libraries.append(_build_for_this_machine(recipe, folder))
            except CompilerProblem as problem:
                self.app.display_warning(f"The {title} will be compiled on first use instead: {problem}.")
                break
        return libraries

    def finalize(self, *_: Any, **__: Any) -> None:
        """Delete the build folder."""
        self._output.cleanup()


def _build_for_this_machine(recipe: Recipe, folder: Path) -> Path:
    zig = zig_compiler()
    try:
        compilers = list(find_compilers())
    except CompilerProblem:
        if zig is None:
            raise
        compilers = []
    if zig is not None and zig not in compilers:  # `$CC` may name an incompatible compiler, such as Microsoft's.
        compilers.append(zig)
    return Path(build_and_load(recipe, [(compiler, library_key(recipe)) for compiler in compilers], folder)._name)


def _cross_compile(recipe: Recipe, target: str, folder: Path) -> Path:
    compiler = zig_compiler(target)
    if compiler is None:
        raise CompilerProblem("cross-compiling requires ziglang (`pip install ziglang`)")
    return build(recipe, compiler, library_key(recipe), folder)


def _copy_into_sources(libraries: list[Path]) -> None:
    for outdated in RUNTIME.glob(f"*{libraries[0].suffix}"):
        with suppress(PermissionError):  # Windows cannot delete a library that is in use.
            outdated.unlink()
    for library in libraries:
        if not (RUNTIME / library.name).exists():
            shutil.copy(library, RUNTIME)
