"""Assertions, sidecars and `verify` take the same options and inputs."""

from pathlib import Path

import pytest

import dscheck

PLUGIN = ("-p", "dscheck.integrations.pytest_plugin")
ONCE = 'event done = "job {id} done"\nrule once: forall a, b in done: a.id == b.id implies a == b\n'
JOBS = "job 1 done\njob 2 done\n"
COUNTER = """protocol Counter
const year = 1
process Node:
    var n: 0..3 = 0
    action tick when n < year:
        n += 1
"""


@pytest.fixture(autouse=True)
def rules(pytester):
    Path("once.dsc").write_text(ONCE, "utf-8")


def test_assertion_takes_the_keywords_of_verify_except_checks():
    Path("suite.log").write_text(f"=== RUN A\n{JOBS}=== RUN B\n{JOBS}", "utf-8")
    assert len(dscheck.assert_rules("suite.log", "once.dsc", delimiter="^=== RUN", strict=True).traces) == 2
    for keyword in ("checks", "delimeter"):
        with pytest.raises(TypeError, match=keyword):
            dscheck.assert_rules("suite.log", "once.dsc", **{keyword: "causality"})


def test_keyword_that_names_a_constant_sets_it():
    Path("counter.dsc").write_text(COUNTER, "utf-8")
    Path("ticks.log").write_text("Node tick\nNode tick\n", "utf-8")
    pattern = r"(?<node>\w+) (?<action>\w+)"
    assert dscheck.assert_conforms("ticks.log", "counter.dsc", pattern=pattern, year=2)
    assert dscheck.assert_conforms(iter(["ticks.log"]), "counter.dsc", pattern=pattern, constants={"year": 2})
    with pytest.raises(AssertionError, match="rejected"):
        dscheck.assert_conforms("ticks.log", "counter.dsc", pattern=pattern)


def test_keyword_that_names_a_timing_parameter_sets_it():
    timing = "timing t:\n    param order = 1\n    at now\n    query q = possible T(now) > order\n"
    Path("counter.dsc").write_text(COUNTER + timing, "utf-8")
    assert dscheck.assert_conforms([{"node": "Node", "action": "tick"}], "counter.dsc", order=2, strict=True)


@pytest.mark.second_tier
@pytest.mark.parametrize("mapping", ["who.map", "plain", "node = who"])
def test_mapping_is_a_path_or_text(mapping):
    for name in ("who.map", "plain"):
        Path(name).write_text("node = who\n", "utf-8")
    Path("roles.log").write_text("who=a role=leader term=1\nwho=b role=leader term=1\n", "utf-8")
    assert dscheck.verify("roles.log", mapping=mapping).outcome == "rejected"
    with pytest.raises(FileNotFoundError):
        dscheck.verify("roles.log", mapping="gone.map")


@pytest.mark.second_tier
def test_sidecar_checks_its_folder_again_when_a_file_changes(pytester):
    logs = pytester.mkdir("logs")
    (logs / "a.log").write_text(JOBS, "utf-8")
    (logs / "b.log").write_text("job 3 done\n", "utf-8")
    Path("run.trace.toml").write_text('trace = "logs"\nrules = "once.dsc"\n', "utf-8")
    pytester.runpytest(*PLUGIN).assert_outcomes(passed=1)
    (logs / "b.log").write_text("job 2 done\n", "utf-8")
    pytester.runpytest(*PLUGIN).assert_outcomes(failed=1)


@pytest.mark.second_tier
def test_pytest_lists_warnings_and_fails_only_with_strict(pytester):
    Path("app.log").write_text("10:00:01 a won term 1\n10:00:02 b follows in term 1\n", "utf-8")
    words = {"{node} won term {term}": "leader", "{node} follows in term {term}": "follower"}
    sidecar = 'trace = "app.log"\n[words]\n' + "".join(f'"{word}" = "{meaning}"\n' for word, meaning in words.items())
    Path("lax.trace.toml").write_text(sidecar, "utf-8")
    Path("strict.trace.toml").write_text(f"strict = true\n{sidecar}", "utf-8")
    pytester.makepyfile(f"import dscheck\ndef test_log(): dscheck.assert_single_leader('app.log', words={words})")
    result = pytester.runpytest(*PLUGIN)
    result.assert_outcomes(passed=2, failed=1, warnings=0)
    result.stdout.fnmatch_lines(["dscheck: lax* and 1 more: warning: single-leader: *"])
