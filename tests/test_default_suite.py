"""The default suite runs a table as one test. No row may be lost in that, or see what another has left behind."""

import re

import pytest

from tests.support.fixtures.default_suite import DEFAULT_SUITE
from tests.support.fixtures.manual import ROOT

EXAMPLE = """
import os, sys
import pytest

@pytest.mark.parametrize("size", [1, 2, pytest.param(3, marks=pytest.mark.second_tier), 4, 5, 6])
def test_table(size):
    if size == 4:
        pytest.fail("too large")
    if size == 5:
        sys.exit(0)
    assert size not in (2, 3)

@pytest.mark.parametrize("size", [1, 2])
def test_renewed(size, tmp_path, monkeypatch):
    assert not any(tmp_path.iterdir()) and "LEFT" not in os.environ
    (tmp_path / "left").touch()
    monkeypatch.setenv("LEFT", "1")

@pytest.mark.parametrize("size", [1, 2, pytest.param(3, marks=pytest.mark.xfail)])
def test_skipping(size):
    if size == 1:
        pytest.skip("too small")
    assert size != 3

@pytest.mark.parametrize("size", [1, 2])
def test_skipping_and_failing(size):
    if size == 1:
        pytest.skip("too small")
    assert size != 2

@pytest.fixture
def seen(): return []

@pytest.fixture(scope="module", params=[1, 2])
def shared(request): return request.param

@pytest.fixture(scope="module")
def doubled(request): return 2 * request.param

@pytest.mark.parametrize("size", [1, 2])
def test_own_fixture(size, seen): pass

@pytest.mark.parametrize("size", [1, 2])
def test_own_request(size, request): pass

def test_varying_fixture(shared): pass

@pytest.mark.parametrize("doubled", [1, 2], indirect=True)
def test_indirect(doubled): pass

@pytest.fixture(scope="module")
def derived(size): return size

@pytest.mark.parametrize("size", [1, 2], scope="module")
def test_derived_fixture(size, derived): assert size == derived

@pytest.mark.xfail
@pytest.mark.parametrize("size", [1, 2])
def test_expected_failure(size): pass

@pytest.mark.parametrize("size", range(20))
def test_returning(size): return False

@pytest.mark.parametrize("reason", ["DSCHECK_HISTORIES is not set", "no Java"])
def test_two_skips(reason): pytest.skip(reason)

@pytest.mark.parametrize("size", [pytest.param(1, marks=pytest.mark.slow)])
def test_only_slow(size): pass
"""
APART = ("own_fixture", "own_request", "varying_fixture", "indirect", "derived_fixture", "expected_failure")


@pytest.fixture
def run(pytester, monkeypatch):
    """Return a function that runs `EXAMPLE` as the default suite, and returns the report of each test by its name."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.syspath_prepend(ROOT)
    pytester.makepyfile(test_example=EXAMPLE)
    pytester.makeini("[pytest]\nmarkers =\n  slow\n  second_tier")

    def outcomes(*arguments):
        recorder = pytester.inline_run("-p", "tests.support.fixtures.default_suite", "-m", DEFAULT_SUITE, *arguments)
        calls = [report for report in recorder.getreports("pytest_runtest_logreport") if report.when == "call"]
        return {report.nodeid.partition("::test_")[2]: report for report in calls}

    return outcomes


def test_a_table_is_one_test_that_names_each_failing_row(run):
    reports = run()
    assert {name: report.outcome for name, report in reports.items()} == {
        "table": "failed",
        "renewed": "passed",
        "skipping": "skipped",
        "skipping[3]": "skipped",
        "skipping_and_failing": "failed",
        "returning": "failed",
        "two_skips": "skipped",
        **{f"{name}[{size}]": "passed" for name in APART for size in (1, 2)},
    }
    assert set(re.findall(r"test_example.py::test_table\[(\d)\]", reports["table"].longreprtext)) == {"2", "4", "5"}
    assert all(f"[{size}]" in reports["returning"].longreprtext for size in range(20))
    assert "no Java" in reports["two_skips"].longreprtext


@pytest.mark.second_tier
@pytest.mark.parametrize("arguments", [["-k", "table"], ["-v"], ["--deselect=other"], ["test_example.py::test_table"]])
def test_rows_stay_apart_if_the_command_may_name_them(run, arguments):
    assert {name for name in run(*arguments) if name.startswith("table")} == {
        f"table[{size}]" for size in (1, 2, 4, 5, 6)
    }
