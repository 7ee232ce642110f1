"""Every test function has a case in a stage of `.ci/run`, or is exempt and runs in a job of the weekly workflow."""

import re
import shlex
from collections import defaultdict

import pytest

from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.tiers import COLLECTED

pytestmark = pytest.mark.second_tier

DEFAULT_SUITE = '-m "not slow and not second_tier"'  # `.ci/run` takes this command from the README.
EXAMPLE = """
import pytest
from tests.support.fixtures.sweeps import further_seeds

@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 10)])
def test_quick(seeds): pass

@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 2])
def test_slow(size): pass

@pytest.mark.slow
@pytest.mark.parametrize("size", [1, pytest.param(2, marks=pytest.mark.in_ci)])
def test_chosen(size): pass

@pytest.mark.sampled(2)
@pytest.mark.parametrize("size", [0, *(pytest.param(size, marks=pytest.mark.second_tier) for size in range(1, 6))])
def test_sample(size): pass

@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("layout", "ab")
@pytest.mark.parametrize(("size", "outcome"), [(1, "x"), (1, "y"), (2, "x")])
def test_product(layout, size, outcome): pass

@pytest.mark.exempt(reason="needs a server")
def test_server(): pytest.skip("no server")

def test_skips_without_data(): pytest.skip("DSCHECK_HISTORIES is not set")

@pytest.mark.may_skip
def test_skips_as_root(): pytest.skip("nothing is hidden from root")
"""


def selections(script: str) -> list[str]:
    """Return the arguments, from `-m` on, of each pytest command in a script."""
    text = (ROOT / script).read_text("utf-8").replace("\\\n", "")
    return re.findall(r"(?m)^[^#\n]*pytest.* (-m .*)", text)


def selects(arguments: str, function: str, marks: frozenset[str]) -> bool:
    """Return whether the arguments, an expression of marks with paths to run or to omit, select a case."""
    _, expression, *words = shlex.split(arguments)
    paths = tuple(word for word in words if word.startswith("tests/"))
    ignored = tuple(word.partition("=")[2] for word in words if word.startswith(("--ignore=", "--deselect=")))
    is_collected = function.startswith(paths or "tests/") and not function.startswith(ignored)
    return is_collected and eval(expression, {}, defaultdict(bool, dict.fromkeys(marks, True)))


def test_every_function_is_in_a_stage_or_a_job(pytestconfig):
    """This checks the functions that were collected with it, which in `.ci/run` are those of the whole folder."""
    stages = [DEFAULT_SUITE, *selections(".ci/run")]
    jobs = [job for job in selections(".github/workflows/slow-tests.yml") if "--fail-skipped" in job]

    def runs(function, marks):
        return any(selects(command, function, marks) for command in (jobs if "exempt" in marks else stages))

    functions = pytestconfig.stash[COLLECTED]
    assert functions
    assert not [name for name, cases in functions.items() if not any(runs(name, marks) for marks in set(cases))]


def test_the_stage_that_runs_this_file_collects_every_folder():
    stages = [
        stage for stage in selections(".ci/run") if selects(stage, "tests/test_tiers.py", frozenset({"second_tier"}))
    ]
    assert any("--ignore" not in stage and " tests/" not in stage for stage in stages)


def test_pytest_collects_every_file_with_tests():
    """The exception is run by `test_cluster.py`."""
    files = [path for path in (ROOT / "tests").rglob("*.py") if not path.match("test_*.py")]
    with_tests = [path.name for path in files if re.search(r"(?m)^def test_", path.read_text("utf-8"))]
    assert with_tests == ["on_ray.py"]


@pytest.fixture
def run(pytester, monkeypatch):
    """Return a function that runs `EXAMPLE` with the plugin, and returns the names of the cases by outcome."""
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytester.makepyfile(test_example=EXAMPLE)
    pytester.makeini("[pytest]\nmarkers =\n  slow\n  in_ci\n  exempt\n  may_skip\n  second_tier")

    def outcomes(*arguments):
        result = pytester.runpytest_subprocess("-v", "-p", "tests.support.fixtures.tiers", *arguments)
        return dict(re.findall(r"(?m)^test_example.py::test_(\S+) ([A-Z]+)", result.stdout.str()))

    return outcomes


def test_a_function_without_a_quick_case_runs_its_first_or_chosen_case(run):
    assert run("-m", "in_ci", "--further-seeds=1") == {"slow[1]": "PASSED", "chosen[2]": "PASSED"}


def test_a_sampled_function_keeps_its_default_cases_and_a_sample_of_the_second_tier(run):
    cases = run("-k", "test_sample", "-m", "not slow")
    assert len(cases) == 3
    assert "sample[0]" in cases


def test_a_reduced_product_keeps_each_row_of_each_table(run):
    cases = [name.removeprefix("product[").removesuffix("]") for name in run("-k", "test_product", "-m", "not slow")]
    assert sorted(case[:3] for case in cases) == ["1-x", "1-y", "2-x"]
    assert {case[4] for case in cases} == {"a", "b"}


def test_a_skip_fails_unless_it_is_marked_or_lacks_outside_data(run, monkeypatch):
    monkeypatch.delenv("DSCHECK_HISTORIES", raising=False)
    outcomes = run("-k", "server or skips", "--fail-skipped")
    assert outcomes == {"server": "FAILED", "skips_without_data": "SKIPPED", "skips_as_root": "SKIPPED"}


def test_a_skip_fails_if_its_outside_data_is_named(run, monkeypatch):
    monkeypatch.setenv("DSCHECK_HISTORIES", "histories")
    assert run("-k", "without_data", "--fail-skipped") == {"skips_without_data": "FAILED"}


def test_the_shards_divide_the_cases_with_their_further_seeds(run):
    first, second = (run("-k", "quick", "--further-seeds=3", f"--shard={number}/2") for number in (1, 2))
    assert sorted([*first, *second]) == ["quick[many-12]", "quick[many-22]", "quick[many-2]", "quick[seeds0]"]
