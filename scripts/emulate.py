"""Tests the Windows wheel under Wine and the arm64 Linux wheel under qemu, on x86-64 Linux.

Each wheel is built, installed into a Python for its platform and run on the example specs. All expectations must be
met, with the same counts as on this machine. Under Wine, tests/platforms runs too. See tests/README.md for the setup.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from build_wheels import ROOT, build_wheel

PYTHON_VERSION = "3.14"
QUICK_SPECS = ("peterson", "two_phase_commit", "token_ring", "version_vectors", "cristian", "slush")

Command = Sequence[str | Path]


def run(command: Command, folder: Path) -> str:
    """Return a command's output, or exit if it fails. Python under Wine needs pipes for all three streams."""
    result = subprocess.run(
        command, cwd=folder, input="", capture_output=True, encoding="utf-8", errors="replace", check=False
    )
    if result.returncode != 0:
        sys.exit(f"{result.stdout}{result.stderr}error: exit code {result.returncode} from {command[0]}")
    return result.stdout


def create_python(prefix: Path, conda_platform: str, *packages: str) -> None:
    """Install Python for another platform from conda-forge, unless an earlier run did."""
    if not prefix.exists():
        options = ["--yes", "--prefix", prefix, "--platform", conda_platform, "--channel", "conda-forge"]
        run(["micromamba", "create", *options, f"python={PYTHON_VERSION}", *packages], prefix.parent)


def install_wheel(platform: str, uv_platform: str, site_packages: Path, *packages: str) -> None:
    """Build the wheel for a platform and install it with its dependencies."""
    with TemporaryDirectory() as folder:
        build_wheel(platform, Path(folder))
        (wheel,) = Path(folder).iterdir()
        target = ["--python-platform", uv_platform, "--python-version", PYTHON_VERSION, "--target", site_packages]
        options = ["--only-binary", ":all:", "--reinstall-package", "dscheck"]
        run([sys.executable, "-m", "uv", "pip", "install", *target, *options, wheel, *packages], Path(folder))


@contextmanager
def wine(work: Path) -> Iterator[Command]:
    """Install the Windows wheel, and yield the command that starts its Python."""
    prefix = work / "windows-python"
    create_python(prefix, "win-64")
    shutil.rmtree(prefix / "lib", ignore_errors=True)  # Windows would confuse it with Lib.
    install_wheel("windows-x86_64", "x86_64-pc-windows-msvc", prefix / "Lib/site-packages", "pytest")
    os.environ.update(
        LC_ALL="C.UTF-8",
        WINEPREFIX=str(work / "wine"),
        WINEDEBUG="-all",
        WINEPATH=f"Z:{prefix};Z:{prefix}/Library/bin".replace("/", "\\"),
        # Wine's own C library lacks a function that NumPy needs. The other entries suppress dialogs.
        WINEDLLOVERRIDES="ucrtbase=n,b;mscoree,mshtml=;winemenubuilder.exe,winedbg.exe=d",
    )
    setup = [] if (work / "wine").exists() else ["wineboot -i", "wine winecfg -v win10", "wineserver -w"]
    try:
        # Wine's services start first, because they would keep the pipes of a later command open.
        for command in [*setup, "wineserver -p", "wine cmd /c exit"]:
            subprocess.run(command.split(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
        yield ["wine", prefix / "python.exe"]
    finally:
        subprocess.run(["wineserver", "-k"], check=False)  # This affects only our WINEPREFIX.


@contextmanager
def qemu(work: Path) -> Iterator[Command]:
    """Install the arm64 wheel, and yield the command that starts its Python."""
    prefix = work / "arm64-python"
    create_python(prefix, "linux-aarch64", "sysroot_linux-aarch64")
    library = prefix / f"lib/python{PYTHON_VERSION}"
    install_wheel("linux-arm64", "aarch64-manylinux_2_34", library / "site-packages")
    yield ["qemu-aarch64", "-L", prefix / "aarch64-conda-linux-gnu/sysroot", prefix / f"bin/python{PYTHON_VERSION}"]


EMULATORS = {"wine": wine, "qemu": qemu}


def check_specs(python: Command, specs: Sequence[str], report: Path) -> dict[str, object]:
    """Check specs on the native engine, and return the outcome and counts of each check."""
    options = ["--engine", "native", "--workers", "2", "--format", "json", "-o", report.name]
    run([*python, "-m", "dscheck", "check", *specs, *options], report.parent)
    results: dict[str, object] = {}
    for file in json.loads(report.read_bytes())["files"]:
        for check in file["checks"]:
            counts = [check.get(key) for key in ("engine", "states", "transitions", "depth")]
            results[f"{file['protocol']}: {check['name']}"] = (check["outcome"], *counts)
    return results


def compare(emulator: str, actual: dict[str, object], expected: dict[str, object]) -> bool:
    """Print the checks whose results differ, and return whether all are equal."""
    names = sorted(actual.keys() | expected.keys())
    different = [name for name in names if actual.get(name) != expected.get(name)]
    for name in different:
        print(f"{emulator}: {name}: {actual.get(name)}, but {expected.get(name)} on this machine")
    print(f"{emulator}: all expectations met; {len(different)} of {len(names)} checks differ in counts", flush=True)
    return not different


def main() -> None:
    """Run the selected emulators. The exit code is 1 if anything fails or differs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=EMULATORS, help="use one emulator (default: both)")
    parser.add_argument("--quick", action="store_true", help="check a few small specs instead of all")
    parser.add_argument("--work", type=Path, default=ROOT / "build/emulation", help="keep the installations here")
    arguments = parser.parse_args()
    work = arguments.work.resolve()
    shutil.rmtree(work / "example-specs", ignore_errors=True)
    shutil.copytree(ROOT / "specs", work / "example-specs")  # A check may rewrite a certificate.
    specs = [f"example-specs/{name}.dsc" for name in QUICK_SPECS] if arguments.quick else ["example-specs"]
    expected = check_specs([sys.executable], specs, work / "host.json")
    equal = True
    for emulator in [arguments.only] if arguments.only else EMULATORS:
        with EMULATORS[emulator](work) as python:
            equal &= compare(emulator, check_specs(python, specs, work / f"{emulator}.json"), expected)
            if emulator == "wine":
                print(run([*python, "-m", "pytest", "-q", "--tb=short"], ROOT / "tests/platforms"), flush=True)
    sys.exit(0 if equal else 1)


if __name__ == "__main__":
    try:
        main()
    except FileNotFoundError as error:
        sys.exit(f"error: {error.filename} was not found; tests/README.md lists what to install")
