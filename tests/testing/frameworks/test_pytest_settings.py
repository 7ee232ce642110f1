"""The pytest plugin's settings and result cache."""

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.generate import generate
from dscheck.version import program

pytestmark = pytest.mark.second_tier

PLUGIN = "dscheck.integrations.pytest_plugin"

SPEC = """protocol Steps

shared var x: 0..3 = 0

process P:
    action rise when x < 3:
        x += 1

invariant small: x < {bound}
reachable top: x == 3
final: x == 3

check all: expect holds
check more: only = {{small}} expect holds
"""
# The action never runs, so this passes with a warning.
DEAD_STEP = SPEC.format(bound=4).replace(
    "process P:\n", "process P:\n    action empty when x == 3 and x == 2:\n        x = 0\n"
)


@pytest.fixture
def run(pytester):
    def call(*arguments, process=False):
        runner = pytester.runpytest_subprocess if process else pytester.runpytest_inprocess
        return runner("-p", PLUGIN, *arguments)

    return call


@pytest.fixture
def spec(pytester):
    path = pytester.path / "steps.dsc"
    path.write_text(SPEC.format(bound=4))
    return path


def test_items_are_marked(spec, run, pytester):
    run("-m", "dscheck").assert_outcomes(passed=2)
    run("-m", "not dscheck").assert_outcomes(deselected=2)
    pytester.makeini(
        "[pytest]\naddopts = --strict-markers\ndscheck_marks =\n    slow: *.dsc::more\n    big: other.dsc::*"
    )
    run("-m", "not slow").assert_outcomes(passed=1, deselected=1)
    run("-m", "big").assert_outcomes(deselected=2)
    run("--markers").stdout.fnmatch_lines(["*pytest.mark.dscheck:*", "*pytest.mark.slow: given by*"])


def test_paths_setting_restricts_collection(spec, run, pytester):
    (pytester.path / "models").mkdir()
    (pytester.path / "models" / "other.dsc").write_text(spec.read_text())
    run().assert_outcomes(passed=4)
    pytester.makeini("[pytest]\ndscheck_paths = models")
    run("--collect-only", "-q").stdout.no_fnmatch_line("steps.dsc*")
    run().assert_outcomes(passed=2)
    pytester.makeini("[pytest]\ndscheck_paths = *s.dsc")
    run("--collect-only", "-q").stdout.no_fnmatch_line("models*")


@pytest.mark.parametrize("entry", ["./models", "models/", "models/../models", "mod*", "ROOT/models", "."])
def test_equivalent_forms_of_a_path_select_the_same_files(pytester, run, entry):
    (pytester.mkdir("models") / "steps.dsc").write_text(DEAD_STEP)
    pytester.makeini(f"[pytest]\ndscheck_paths = {entry.replace('ROOT', pytester.path.as_posix())}")
    run("--collect-only", "-q").stdout.fnmatch_lines(["models/steps.dsc::all"])


@pytest.mark.parametrize("entry", ["modles", "models/*.dcs", "empty", "models/steps"])
def test_a_path_that_matches_nothing_is_a_usage_error(pytester, run, entry):
    (pytester.mkdir("models") / "steps.dsc").write_text(DEAD_STEP)
    pytester.mkdir("empty")
    pytester.makeini(f"[pytest]\ndscheck_paths = models {entry}")
    result = run()
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    assert f"`{entry}` matches no spec or trace" in result.stderr.str()


@pytest.mark.parametrize(("folder", "setting"), [("build", ""), ("models", "testpaths = tests")])
def test_a_path_that_pytest_does_not_search_is_an_error(pytester, run, folder, setting):
    (pytester.mkdir(folder) / "steps.dsc").write_text(DEAD_STEP)
    (pytester.mkdir("tests") / "test_other.py").write_text("def test_other(): pass")
    pytester.makeini(f"[pytest]\ndscheck_paths = {folder}\n{setting}")
    result = run()
    assert result.ret == pytest.ExitCode.INTERRUPTED
    result.stdout.fnmatch_lines([f"*pytest does not search `{folder}`*"])
    assert run("tests").ret == pytest.ExitCode.OK
    result = run("--ignore", folder)
    assert result.ret == pytest.ExitCode.OK
    result.stdout.fnmatch_lines([f"dscheck: 1 file of dscheck_paths was not searched by pytest: {folder}/steps.dsc"])


@pytest.mark.parametrize("arguments", [(), (".",)])
def test_uncollected_files_of_a_path_are_named(pytester, run, arguments):
    (pytester.mkdir("models") / "steps.dsc").write_text(DEAD_STEP)
    (pytester.mkdir("models/build") / "steps.dsc").write_text(DEAD_STEP)
    pytester.makeini("[pytest]\ndscheck_paths = models")
    result = run("--collect-only", *arguments)
    assert result.ret == pytest.ExitCode.OK
    result.stdout.fnmatch_lines(["dscheck: 1 file of dscheck_paths was not searched by pytest: models/build/steps.dsc"])


def test_strict(pytester, run):
    (pytester.path / "steps.dsc").write_text(DEAD_STEP)
    run("-p", "no:cacheprovider").assert_outcomes(passed=2)
    result = run("-p", "no:cacheprovider", "--dscheck-strict", "-k", "all")
    result.assert_outcomes(failed=1, deselected=1)
    result.stdout.fnmatch_lines(["*empty*", "  next  dscheck check steps.dsc --check all --strict"])
    pytester.makeini("[pytest]\ndscheck_strict = true")
    run("-k", "all").assert_outcomes(failed=1, deselected=1)


def test_limits(spec, run, pytester):
    run("-k", "all", "--dscheck-max-states", "2").stdout.fnmatch_lines(["*stopped at * 2 states*"])
    pytester.makeini("[pytest]\ndscheck_timeout = 0.0000001")
    run("-k", "all", "--dscheck-fresh").stdout.fnmatch_lines(["*unknown: stopped after*"])
    assert run("--dscheck-timeout", "-1").ret == pytest.ExitCode.USAGE_ERROR
    assert run("--dscheck-max-states", "0").ret == pytest.ExitCode.USAGE_ERROR


@pytest.mark.parametrize(
    ("setting", "phrase"),
    [
        ("dscheck_timeout = 60\ndscheck_workers = 1\ndscheck_seed = 7", "1 passed"),
        ("dscheck_timeout = 1e-7", "unknown: stopped after"),
        ("dscheck_max_states = 2", "2 states"),
        ("dscheck_max_states = '2'", "2 states"),
        ("dscheck_max_states = 2.5", "not a number of states"),
        ("dscheck_timeout = true", "not a number of seconds"),
    ],
)
def test_numeric_settings_in_the_native_toml_table(spec, run, pytester, setting, phrase):
    pytester.makepyprojecttoml(f"[tool.pytest]\n{setting}")
    result = run("-k", "all")
    assert phrase in result.stdout.str() + result.stderr.str()


# --- Result cache ---


def test_passing_result_is_cached_and_marked(spec, run):
    run("-v").stdout.no_fnmatch_line("*read from the cache*")
    again = run("-v")
    again.assert_outcomes(passed=2)
    again.stdout.fnmatch_lines(
        [
            "steps.dsc::all PASSED (known since 20*)*",
            "*dscheck: 2 passing results were read from the cache*--dscheck-fresh*",
        ]
    )
    run("-v", "--dscheck-fresh").stdout.no_fnmatch_line("*read from the cache*")
    run("-v", "--cache-clear").stdout.no_fnmatch_line("*read from the cache*")


def test_a_cached_result_keeps_its_numbers(spec, pytester):
    for _ in range(2):
        items, _ = pytester.inline_genitems("-p", PLUGIN, "steps.dsc")
        items[0].runtest()
        assert dict(items[0].user_properties)["states"] == 4
    assert "dscheck_known_since" in dict(items[0].user_properties)


def test_failure_is_not_cached(spec, run):
    spec.write_text(SPEC.format(bound=3))
    for _ in range(2):
        result = run()
        result.assert_outcomes(failed=2)
        result.stdout.fnmatch_lines(["NOT MET*small is violated*"])


@pytest.mark.parametrize("change", ["text", "engine", "strict", "states", "program"])
def test_a_change_invalidates_the_cached_verdict(spec, run, monkeypatch, change):
    run("-k", "all").assert_outcomes(passed=1, deselected=1)
    options = {
        "engine": ["--dscheck-engine", "reference"],
        "strict": ["--dscheck-strict"],
        "states": ["--dscheck-max-states", "100"],
    }
    if change == "text":
        spec.write_text(spec.read_text() + "# another comment\n")
    if change == "program":
        monkeypatch.setattr("dscheck.testing.pytest_support.result_cache.program", lambda: "another")
    run("-k", "all", *options.get(change, [])).stdout.no_fnmatch_line("*read from the cache*")
    run("-k", "all", *options.get(change, [])).stdout.fnmatch_lines(["*read from the cache*"])


def test_cache_can_be_disabled(spec, run, pytester):
    for _ in range(2):
        run("-p", "no:cacheprovider").stdout.no_fnmatch_line("*read from the cache*")
    pytester.makeini("[pytest]\ndscheck_cache = false")
    for _ in range(2):
        run().stdout.no_fnmatch_line("*read from the cache*")


def test_a_truncated_cache_entry_is_ignored(spec, run, pytester):
    run()
    for path in pytester.path.glob(".pytest_cache/d/dscheck/*.json"):
        path.write_text("{")
    run().stdout.no_fnmatch_line("*read from the cache*")


@pytest.mark.slow
def test_workers_share_one_search_of_the_same_check(spec, pytester):
    """With `--dist each`, both workers run every item, and the slower one uses the cached result."""
    result = pytester.runpytest_subprocess("-p", PLUGIN, "-p", "xdist", "-n", "2", "--dist", "each", "-v")
    result.assert_outcomes(passed=4)
    result.stdout.fnmatch_lines(["*dscheck: 2 passing results were read from the cache*"])


def test_old_cache_entries_are_evicted(tmp_path):
    from dscheck.testing.pytest_support import result_cache

    verdicts = result_cache.ResultCache(lambda: tmp_path)
    for number in range(5):
        with verdicts.locked_entry(f"key{number}") as known:
            assert known is None
            verdicts.store(f"key{number}", {"states": number})
    green_verdicts_most, result_cache.MAX_ENTRIES = result_cache.MAX_ENTRIES, 2
    try:
        verdicts.trim()
    finally:
        result_cache.MAX_ENTRIES = green_verdicts_most
    assert len(list(tmp_path.glob("*.json"))) == 2


@pytest.mark.parametrize("taken", [".pytest_cache", ".pytest_cache/d/dscheck"])
def test_a_cache_that_cannot_be_written_is_a_warning(spec, run, pytester, taken):
    """A file blocks the directory's path, because permissions would not stop root."""
    (pytester.path / taken).parent.mkdir(parents=True, exist_ok=True)
    (pytester.path / taken).write_text("")
    result = run("-k", "all")
    result.assert_outcomes(passed=1, deselected=1)
    result.stdout.fnmatch_lines(["*PytestCacheWarning: dscheck could not write its result cache: *"])


def test_the_cache_works_without_locks(spec, run, pytester):
    run("-k", "all")
    (lock,) = pytester.path.glob(".pytest_cache/d/dscheck/*.lock")
    lock.unlink()
    lock.mkdir()
    result = run("-k", "all")
    result.assert_outcomes(passed=1, deselected=1)
    result.stdout.fnmatch_lines(["*dscheck could not write*", "*1 passing result was read from the cache*"])


def test_a_test_that_skips_a_run_which_the_spec_does_not_have_fails(spec, run, pytester):
    test = pytester.makepyfile("""
        import pytest
        from dscheck import AnotherWay, drive

        class Adapter:
            def rise(self, process): pass
            def observe(self): return {"x": 0}

        def test_stale():
            try:
                drive(Adapter(), "steps.dsc", ["P climb"])
            except AnotherWay as other:
                pytest.skip(str(other))

        def test_another_way():
            try:
                raise AnotherWay("a legal path")
            except AnotherWay as other:
                pytest.skip(str(other))
    """)
    result = run(test)
    result.assert_outcomes(failed=1, skipped=1)
    result.stdout.fnmatch_lines(["*no run of Steps takes `P climb`*"])


@pytest.mark.parametrize("arguments", [(), ("models",)])
def test_summary_counts_uncollected_specs(run, pytester, arguments):
    for folder in ("models", "models/build", "models/.old", "models/environment"):
        (pytester.mkdir(folder) / "steps.dsc").write_text(SPEC.format(bound=4))
    (pytester.path / "models/environment/pyvenv.cfg").touch()
    (pytester.path / "models/build/LOUD.DSC").write_text(SPEC.format(bound=4))
    result = run("--collect-only", *arguments)
    result.stdout.fnmatch_lines(["dscheck: 3 files were not searched by pytest: models/.old/*, *LOUD.DSC, *steps.dsc"])


@pytest.mark.parametrize("setting", ["collect_ignore = ['inputs']", "collect_ignore_glob = ['*.dsc']"])
def test_specs_that_are_ignored_on_purpose_are_not_counted(run, pytester, setting):
    (pytester.mkdir("inputs") / "steps.dsc").write_text(SPEC.format(bound=4))
    pytester.makeconftest(setting)
    result = run("--collect-only")
    assert result.ret == pytest.ExitCode.NO_TESTS_COLLECTED
    result.stdout.no_fnmatch_line("*not searched*")


@pytest.mark.parametrize("name", ["gone.dsc", "gone.trace.jsonl"])
def test_a_broken_link_is_an_error_unless_it_is_ignored(spec, run, pytester, name):
    (pytester.mkdir("models") / name).symlink_to("nowhere")
    result = run("--collect-only")
    assert result.ret == pytest.ExitCode.INTERRUPTED
    result.stdout.fnmatch_lines([f"*models?{name} is a broken link*"])
    assert run("--collect-only", "--ignore", "models").ret == pytest.ExitCode.OK


RACE = """protocol Race
message Ping
shared var sent: bool = false
process A:
    action ping when not sent:
        sent = true
        send Ping to B
process B:
    var got: bool = false
    var early: bool = false
    action hurry when sent and not got:
        early = true
    on Ping:
        got = true
"""


def test_a_generated_case_that_no_quiescent_implementation_can_take_fails(run, pytester):
    (pytester.path / "race.dsc").write_text(RACE)
    arguments = ["race.dsc", "--max-states", "77", "--walks", "0", "-o", "test_race.py"]
    CliRunner().invoke(generate, arguments, catch_exceptions=False)
    assert "--max-states 77" in (pytester.path / "test_race.py").read_text()
    pytester.makeconftest("""
        import pytest

        class Adapter:
            sent = False
            def ping(self, process): self.sent = True
            def hurry(self, process): raise RuntimeError("this step is never driven")
            def observe(self): return {"B.got": self.sent}

        @pytest.fixture
        def dscheck_adapter(): return Adapter()
    """)
    result = run("test_race.py")
    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(["*`B hurry` (step 2) is possible only while a spontaneous step is pending*"])


def test_the_cache_key_covers_the_shipped_mappings():
    assert "etcd.map" in program()


@pytest.mark.parametrize(("entry", "count"), [("models/**/*.dsc", 2), ("**/models/**/steps.dsc", 2), ("*/old/**/*", 1)])
def test_two_stars_match_any_number_of_folders(pytester, run, entry, count):
    (pytester.mkdir("models") / "steps.dsc").write_text(DEAD_STEP)
    (pytester.mkdir("models/old") / "steps.dsc").write_text(DEAD_STEP)
    pytester.makeini(f"[pytest]\ndscheck_paths = {entry}")
    assert run("--collect-only", "-q").stdout.str().count("steps.dsc::all") == count


@pytest.mark.parametrize(
    ("trace", "sidecar"),
    [("x.trace.jsonl", "x.trace.TOML"), ("x.TRACE.JSONL", "x.trace.toml"), ("run.jsonl", "x.Trace.Toml")],
)
def test_trace_or_sidecar_with_a_capital_extension_is_checked_once(pytester, run, trace, sidecar):
    folder = pytester.mkdir("logs")
    (folder / trace).write_text("".join(f'{{"node": "{node}", "role": "leader", "term": 1}}\n' for node in "ab"))
    (folder / sidecar).write_text('expect = "rejected"\n' + ('trace = "run.jsonl"' if trace == "run.jsonl" else ""))
    run().assert_outcomes(passed=1)


def test_spec_with_a_capital_extension_is_found(pytester, run):
    (folder := pytester.mkdir("models")).joinpath("STEPS.DSC").write_text(DEAD_STEP)
    (folder / "steps2.dsc").write_text(DEAD_STEP)
    run("--collect-only", "-q").stdout.fnmatch_lines(["models/STEPS.DSC::all"])
    assert len(dscheck.check(folder).files) == 2
