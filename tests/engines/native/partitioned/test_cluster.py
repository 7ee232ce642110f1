"""Runs the tests of `on_ray.py` in a network namespace that has only the loopback device."""

import os
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from dscheck.host.cache_folder import cache_folder
from tests.support.fixtures.network_namespaces import ISOLATED, QUIET_RAY, can_isolate

SHARE_OF_SAMPLE = 0.1


@pytest.mark.second_tier
@pytest.mark.parametrize("chosen", ["not slow", pytest.param("slow", marks=pytest.mark.slow)])
def test_on_ray(chosen, tmp_path, pytestconfig):
    if find_spec("ray") is None:
        pytest.skip("Ray is not installed: pip install '.[ray]'")
    if not can_isolate():
        pytest.skip("no network namespace can be made here, and Ray is not started outside one")
    command = [*ISOLATED, sys.executable, "-m", "pytest", "-q", "-m", chosen, Path(__file__).with_name("on_ray.py")]
    if seconds := pytestconfig.getoption("--sample"):  # All slow cases would take many minutes.
        command += [f"--sample={seconds * SHARE_OF_SAMPLE}", f"--salt={pytestconfig.getoption('--salt')}"]
    # Ray writes an authentication token to the home folder.
    environment = os.environ | QUIET_RAY | {"HOME": str(tmp_path), "DSCHECK_CACHE": str(cache_folder())}
    ran = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=3000, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
