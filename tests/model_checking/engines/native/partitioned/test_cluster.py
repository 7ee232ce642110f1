"""Runs the tests of `on_ray.py` in a network namespace that has only the loopback device."""

import ast
import os
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from dscheck.host.cache_folder import cache_folder
from tests.support.fixtures.network_namespaces import ISOLATED, QUIET_RAY, can_isolate

pytestmark = pytest.mark.second_tier

ON_RAY = Path(__file__).with_name("on_ray.py")


def slow_functions():
    """Return the functions with slow cases, which together would exceed the time limit of a test."""
    functions = (node for node in ast.parse(ON_RAY.read_text("utf-8")).body if isinstance(node, ast.FunctionDef))
    return [one.name for one in functions if any("mark.slow" in ast.unparse(mark) for mark in one.decorator_list)]


@pytest.mark.parametrize(
    ("marks", "tests"),
    [
        pytest.param("not slow", ON_RAY, id="not slow"),
        pytest.param("in_ci", ON_RAY, id="in_ci", marks=[pytest.mark.slow, pytest.mark.in_ci]),
        pytest.param("exempt", ON_RAY, id="exempt", marks=pytest.mark.exempt(reason="needs several real Ray nodes")),
        *(pytest.param("slow", f"{ON_RAY}::{name}", id=name, marks=pytest.mark.slow) for name in slow_functions()),
    ],
)
def test_on_ray(marks, tests, tmp_path):
    if find_spec("ray") is None:
        pytest.skip("Ray is not installed: pip install '.[ray]'")
    if not can_isolate():
        pytest.skip("no network namespace can be made here, and Ray is not started outside one")
    command = [*ISOLATED, sys.executable, "-m", "pytest", "-q", "-m", marks, tests]
    # Ray writes an authentication token to the home folder.
    environment = os.environ | QUIET_RAY | {"HOME": str(tmp_path), "DSCHECK_CACHE": str(cache_folder())}
    ran = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=1800, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
