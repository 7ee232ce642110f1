"""`dscheck doctor`: describe the installation and the machine."""

import os
import platform
import sys
import tempfile
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path

import click

import dscheck.version
from dscheck.base.limits import default_memory_limit
from dscheck.cli.console import wants_colour, write_stdout
from dscheck.host.cache_folder import made_cache_folder
from dscheck.host.cores import usable_cores
from dscheck.host.memory import physical_bytes
from dscheck.results.verdict import EXIT_MET
from dscheck.runtime import cache
from dscheck.runtime.compiler import find_compilers, version_line
from dscheck.runtime.errors import CompilerProblem
from dscheck.runtime.folder import cache_location
from dscheck.runtime.libraries import packaged
from dscheck.runtime.recipes import runtime_recipe

LIBRARIES = (
    "click",
    "filelock",
    "lark",
    "msgspec",
    "networkx",
    "numpy",
    "psutil",
    "pycryptosat",
    "python-sat",
    "rich",
    "webencodings",
    "z3-solver",
    "ziglang",
    "pytest",
    "pytest-xdist",
    "hypothesis",
)
_HUGE_PAGES = Path("/sys/kernel/mm/transparent_hugepage/enabled")


@click.command()
def doctor() -> int:
    """Print versions, paths and machine details to include in a bug report.

    \b
    Examples:
      dscheck doctor
      dscheck doctor > versions.txt
    """
    write_stdout("".join(f"{name:<14}{value}\n" for name, value in findings()))
    return EXIT_MET


def findings() -> list[tuple[str, str]]:
    """Return the details as (name, value) pairs. Versions come from metadata, so no library is imported."""
    details = [
        ("dscheck", f"{dscheck.version.version()} in {Path(__file__).parent.parent}"),
        ("python", f"{platform.python_version()} ({platform.python_implementation()}), {sys.executable}"),
        ("platform", platform.platform()),
        ("cores", f"{usable_cores()} usable of {os.cpu_count()}"),
        ("memory", f"{physical_bytes() / 2**30:.1f} GiB, a check may use {default_memory_limit() / 2**30:.1f}"),
        ("huge pages", _huge_pages()),
        ("compiler", _compiler()),
        ("cache", _cache()),
        ("native code", _native_code()),
        ("search", "in the package" if packaged(runtime_recipe()) else "compiled when it is first needed"),
        ("terminal", f"TERM={os.environ.get('TERM', '')}, colour {'on' if wants_colour(sys.stdout) else 'off'}"),
    ]
    return details + [(name, _installed(name)) for name in LIBRARIES]


def _installed(name: str) -> str:
    try:
        return version(name)
    except PackageNotFoundError:
        return "not installed"


def _huge_pages() -> str:
    """Return the transparent huge page mode. Without `madvise` or `always`, a search is about 25% slower."""
    try:
        return _HUGE_PAGES.read_text("ascii").partition("[")[2].partition("]")[0] or "unknown"
    except OSError:
        return "unknown"


def _compiler() -> str:
    """Describe the native engine's C compiler, or why none is available."""
    try:
        compiler = find_compilers()[0]
        folder = cache_location().folder
        with tempfile.TemporaryDirectory(dir=folder, prefix="work-") as work:
            environment = cache.compiler_environment(Path(work))
            return f"{compiler.name}: {version_line(compiler, Path(work), environment)}"
    except CompilerProblem as problem:
        return str(problem)


def _native_code() -> str:
    """Return the path and size of the cache of compiled runtimes."""
    try:
        location = cache_location()
    except CompilerProblem as problem:
        return str(problem)
    return f"{location.folder}, {cache.size(location.folder) / 1e6:.1f} MB" + (
        location.remark and f"; {location.remark}"
    )


def _cache() -> str:
    """Return the path and size of the cache of parser tables."""
    folder = made_cache_folder()
    if folder is None:
        return "no writable directory; each run takes about a second longer to start"
    return f"{folder}, {sum(file.stat().st_size for file in folder.iterdir()) / 1e6:.1f} MB"
