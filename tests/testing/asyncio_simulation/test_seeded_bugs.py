"""The search finds seeded bugs, accepts their fixes, and replays what it finds."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import textwrap
from functools import partial
from pathlib import Path

import pytest

import dscheck
from tests.support.fixtures.asyncio_systems import EXAMPLES, SYSTEMS

pytestmark = pytest.mark.second_tier
RELEASED_SCHEDULES = Path(__file__).with_name("schedules")  # saved by commit 2d2093d on Python 3.11
WITH_STREAMS = {"retry", "stream", "failover"}  # Their loops take other iterations than in that Python.


@pytest.mark.sampled(4)
@pytest.mark.parametrize("name", SYSTEMS)
def test_the_bug_is_found_and_replayed_and_the_fix_passes(name, monkeypatch):
    system, options, phrase = SYSTEMS[name]
    with pytest.raises(dscheck.SimulationFailure, match=phrase):
        dscheck.assert_explored(partial(system, True), **options)
    if "rejected" in phrase:
        assert dscheck.verify(Path().rglob("*.jsonl")).outcome == "rejected"
    monkeypatch.setenv("DSCHECK_REPLAY", str(next(Path().rglob("*.schedule"))))
    with pytest.raises(dscheck.SimulationFailure, match="replayed exactly"):
        dscheck.assert_explored(partial(system, True), **options)
    with pytest.warns(UserWarning, match="does not fail"):
        result = dscheck.assert_explored(partial(system, False), bound=0, samples=20, **options)
    assert result.runs in (21, 22)  # The default schedule is also run with one origin, if nodes read their clocks.


@pytest.mark.parametrize("name", SYSTEMS)
def test_a_released_schedule_shows_its_bug(name, monkeypatch):
    system, options, phrase = SYSTEMS[name]
    released = RELEASED_SCHEDULES / f"{name}.schedule"
    monkeypatch.setenv("DSCHECK_REPLAY", str(released))
    replay = "the replay differs" if name in WITH_STREAMS else "replayed exactly"
    with pytest.raises(dscheck.SimulationFailure, match=rf"(?s){phrase}.*{replay}"):
        dscheck.assert_explored(partial(system, True), **options)
    defaults = {"shared_origin": True, "early_timers": True, "seeded_hashes": False}
    saved_again = json.loads(next(Path().rglob("*.schedule")).read_text())
    if name in WITH_STREAMS:
        defaults["digest"] = saved_again["digest"]
    assert saved_again == json.loads(released.read_text()) | defaults


@pytest.mark.slow
@pytest.mark.parametrize("name", SYSTEMS)
def test_nine_of_ten_seeds_find_the_bug(name):
    system, options, phrase = SYSTEMS[name]
    found = 0
    for seed in range(10):
        try:
            dscheck.assert_explored(partial(system, True), seed=seed, **options)
        except dscheck.SimulationFailure as failure:
            found += phrase in str(failure)
    print(f"{name}: {found} of 10 seeds")
    assert found >= 9


@pytest.mark.slow
@pytest.mark.parametrize("name", SYSTEMS)
@pytest.mark.parametrize("runs", [200, 10_000])
def test_no_false_alarm_in_many_runs(name, runs):
    system, options, _ = SYSTEMS[name]
    assert dscheck.assert_explored(partial(system, False), samples=runs, **options).runs > runs


def test_the_manual_shows_the_example():
    page = (EXAMPLES.parent / "testing" / "asyncio.md").read_text("utf-8")
    assert (EXAMPLES / "explore_election.py").read_text("utf-8") in page
    handler = page.split("```python\n")[1].partition("```")[0]
    assert textwrap.indent(handler, "    ") in (EXAMPLES / "election.py").read_text("utf-8")


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="parses a POSIX command")
def test_the_printed_command_replays_in_a_new_process():
    def run(arguments, **variables):
        environment = {**os.environ, "PYTHONHASHSEED": "random", **variables}
        return subprocess.run(
            [sys.executable, *arguments], env=environment, capture_output=True, text=True, check=False
        ).stdout

    for name in ("explore_election.py", "election.py", "vote.dsc"):
        shutil.copy(EXAMPLES / name, name)
    output = run(["-m", "pytest", "explore_election.py"])
    print(output)
    excerpt = (EXAMPLES.parent / "testing" / "asyncio.md").read_text("utf-8").split("```text\n")[1].partition("```")[0]
    assert not [part for part in re.split("[…\n]", excerpt) if part.strip() not in output]
    assignment, _, *arguments = shlex.split(re.search(r"replay  (.*)", output)[1])
    assert "replayed exactly" in run(arguments, DSCHECK_REPLAY=assignment.removeprefix("DSCHECK_REPLAY="))
