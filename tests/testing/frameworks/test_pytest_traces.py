"""Recorded traces as pytest items, with expectations from headers and sidecars."""

import gzip
import json
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest

import dscheck
from dscheck.cli import commands
from dscheck.report.exports.junit import report_as_junit
from dscheck.testing.pytest_support.expected_trace import WrongSidecar, expected_of

pytestmark = pytest.mark.second_tier

PLUGIN = "dscheck.integrations.pytest_plugin"
ROOT = Path(__file__).resolve().parents[3]


@pytest.fixture
def run(pytester):
    return lambda *arguments: pytester.runpytest_inprocess("-p", PLUGIN, "-ra", *arguments)


@pytest.fixture
def put(pytester):
    """Copy an example trace into the directory, with extra header keys."""

    def copy(source, name, **header):
        lines = (ROOT / "traces" / source).read_text().splitlines(keepends=True)
        first = json.loads(lines[0])
        assert "format" in first
        (pytester.path / name).write_text(json.dumps({**first, **header}) + "\n" + "".join(lines[1:]))
        return pytester.path / name

    return copy


def test_a_trace_is_accepted_by_default(put, run):
    put("lock_passed_on.jsonl", "passed.trace.jsonl")
    result = run("-v")
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["passed.trace.jsonl::accepted PASSED*"])
    run("-v").stdout.fnmatch_lines(["passed.trace.jsonl::accepted PASSED (known since*"])
    run("-m", "not dscheck").assert_outcomes(deselected=1)


@pytest.mark.parametrize(
    ("sidecar", "expected"),
    [
        ('isolation = "causal"\nsession_order = true', {"isolation": "causal", "session_order": True}),
        ('strict_null = false\nignore_result = ["put"]', {"strict_null": False, "ignored_results": ("put",)}),
        ('could_precede = [":2", ":3"]\ntimeout = 2', {"could_precede": (":2", ":3"), "timeout": 2}),
        ('isolation = "strong"', None),
        ('sends_only = "no"', None),
        ('output = "report.txt"', None),
        ('[words]\nisolation = "causal"', None),
    ],
)
def test_a_sidecar_takes_the_options_of_verify(put, sidecar, expected):
    trace = put("lock_passed_on.jsonl", "a.trace.jsonl")
    trace.with_suffix(".toml").write_text(sidecar)
    if expected is None:
        with pytest.raises(WrongSidecar):
            expected_of(trace, trace)
    else:
        assert {name: getattr(expected_of(trace, trace).question, name) for name in expected} == expected


def test_pytest_does_not_rewrite_the_modules_of_dscheck(pytester):
    pytester.makeconftest("import pytest\npytest.register_assert_rewrite('dscheck.base.smt')")  # as for an entry point
    pytester.makepyfile("import dscheck.base.smt\ndef test_plain(): assert '@pytest_ar' not in vars(dscheck.base.smt)")
    pytester.runpytest_subprocess("-p", PLUGIN).assert_outcomes(passed=1)


def test_a_rejection_is_reported_as_the_command_reports_it(put, run):
    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    result = run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(
        [
            "not met: rejected, where accepted is expected",
            "REJECTED  mutual-exclusion  overlap possible*luck.trace.jsonl:6",
            "  next  dscheck verify luck.trace.jsonl",
            "FAILED luck.trace.jsonl::accepted - not met: rejected, where accepted is exp*",
        ]
    )
    result.stdout.no_fnmatch_line("*Traceback*")


def test_the_header_expects_a_rejection(put, run):
    put("lock_by_luck.jsonl", "luck.trace.jsonl", expect="rejected", by="mutual-exclusion", line=6)
    run("-v").stdout.fnmatch_lines(["luck.trace.jsonl::rejected PASSED*"])
    put("lock_passed_on.jsonl", "luck.trace.jsonl", expect="rejected")
    run().stdout.fnmatch_lines(["not met: accepted, where rejected is expected"])


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ('by = "causality"', "rejected by mutual-exclusion, but expected rejection by causality"),
        ("line = 3", "rejected for line 6, but expected line 3"),
    ],
)
def test_a_rejection_for_another_reason_is_not_the_expected_one(put, run, pytester, more, expected):
    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    (pytester.path / "luck.trace.toml").write_text(f'expect = "rejected"\n{more}\n')
    run().stdout.fnmatch_lines([f"not met: {expected}"])


def test_a_sidecar_names_the_spec_and_the_verdict_depends_on_it(put, run, pytester):
    put("lock_run.jsonl", "run.trace.jsonl", spec="nowhere.dsc")
    run().stdout.fnmatch_lines(["not met: nowhere.dsc: cannot be read: no such file or directory"])
    shutil.copy(ROOT / "specs" / "centralized_lock.dsc", pytester.path / "lock.dsc")
    (pytester.path / "run.trace.toml").write_text('spec = "lock.dsc"\ncheck = "two"\n')
    text = (pytester.path / "lock.dsc").read_text()
    checks = text.count("\ncheck ")
    run("-k", "trace").assert_outcomes(passed=1, deselected=checks)
    (pytester.path / "lock.dsc").write_text(text.replace("        mode = inside\n", "        mode = waiting\n"))
    result = run("-k", "trace")
    result.assert_outcomes(failed=1, deselected=checks)
    result.stdout.fnmatch_lines(
        ["*REJECTED  conformance*", "  next  dscheck verify run.trace.jsonl --spec lock.dsc --check two"]
    )


def test_the_replay_command_runs_the_same_checks(put, run, pytester, monkeypatch):
    from dscheck.cli.commands import run as command_line

    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    (pytester.path / "luck.trace.toml").write_text(
        'checks = ["causality", "mutual-exclusion"]\nskew = 5\ninitial = 0\n'
    )
    result = run()
    line = next(line for line in result.stdout.lines if line.startswith("  next  "))
    words = line.removeprefix("  next  dscheck ").split()
    assert words == [
        "verify",
        "luck.trace.jsonl",
        "--checks",
        "causality,mutual-exclusion",
        "--initial",
        "0",
        "--skew",
        "5",
    ]
    assert command_line(words) == 1


def test_another_format_has_a_sidecar_that_names_it(run, pytester):
    (pytester.path / "n1.log").write_text("10 a request\n20 b request\n")
    (pytester.path / "own.map").write_text("pattern = (?<ts>\\d+) (?<node>\\w+) (?<action>.*)\n")
    (pytester.path / "n1.trace.toml").write_text('trace = "n1.log"\nformat = "text"\nmapping = "own.map"\nskew = 3\n')
    run("-v").stdout.fnmatch_lines(["n1.trace.toml::accepted PASSED*"])


def test_a_sidecar_may_use_a_named_mapping(run, pytester):
    (pytester.path / "etcd.log").write_text("a1 became leader at term 2\nb2 became leader at term 2\n")
    (pytester.path / "etcd.trace.toml").write_text('trace = "etcd.log"\nmapping = "etcd"\nexpect = "rejected"\n')
    run().assert_outcomes(passed=1)


@pytest.mark.parametrize("names", ['["a.log", "b.log"]', '"*.log"'])
def test_a_sidecar_may_name_all_files_of_a_run(run, pytester, names):
    (pytester.path / "a.log").write_text('{"node": "a", "kind": "send", "msg": "m"}\n')
    (pytester.path / "b.log").write_text('{"node": "b", "kind": "recv", "msg": "m"}\n')
    (pytester.path / "run.trace.toml").write_text(f"trace = {names}\n")
    run("-v").stdout.fnmatch_lines(["run.trace.toml::accepted PASSED*"])
    (pytester.path / "b.log").write_text('{"node": "b", "kind": "recv", "msg": "n"}\n')
    run().stdout.fnmatch_lines(["  next  dscheck verify a.log b.log --merge"])


def test_a_sidecar_does_not_merge_the_executions_of_a_file(run, pytester):
    header = '{"format": "dscheck-trace/1"}\n'
    sent, received = '{"node": "a", "kind": "send", "msg": "m"}\n', '{"node": "b", "kind": "recv", "msg": "m"}\n'
    (pytester.path / "a.log").write_text(header + sent + header + received)
    (pytester.path / "b.log").write_text('{"node": "c", "lc": 1}\n')
    (pytester.path / "run.trace.toml").write_text('trace = "*.log"\n')
    run().stdout.fnmatch_lines(["  next  dscheck verify a.log b.log", "*1 failed*"])


def test_the_summary_says_if_the_files_of_a_sidecar_were_not_merged(run, pytester):
    header = '{"format": "dscheck-trace/1"}\n'
    (pytester.path / "a.log").write_text(header + '{"node": "a", "lc": 1}\n' + header + '{"node": "b", "lc": 1}\n')
    (pytester.path / "b.log").write_text('{"node": "c", "lc": 1}\n')
    (pytester.path / "run.trace.toml").write_text('trace = "*.log"\n')
    run().stdout.fnmatch_lines(["dscheck: *checked as a separate run*", "*1 passed*"])


def test_compressed(put, run, pytester):
    path = put("lock_by_luck.jsonl", "x", expect="rejected")
    (pytester.path / "luck.trace.jsonl.gz").write_bytes(gzip.compress(path.read_bytes()))
    run("-v").stdout.fnmatch_lines(["luck.trace.jsonl.gz::rejected PASSED*"])


@pytest.mark.parametrize(
    ("sidecar", "expected"),
    [
        ('expect = "maybe"', "*luck.trace.jsonl: expect is 'maybe', neither*"),
        ('expects = "rejected"', "*luck.trace.toml: there is no key `expects`*"),
        ("expect = 3", "*luck.trace.toml: `expect` is 3, which is not a string"),
        ('line = "six"', "*`line` is 'six', which is not a number"),
        ("line = 6", "*so they need `expect = *rejected*"),
        ("initial = [2020-01-01]", "*`initial` contains a date or a time; put it in quotes"),
        ("expect = ", "*luck.trace.toml is not valid TOML:*"),
        ('checks = "causality"', "*`checks` is 'causality', which is not a list of strings"),
        ('mapping = "gone.map"', "*cannot read gone.map: no such file or directory"),
    ],
)
def test_a_wrong_sidecar_is_a_collection_error(put, run, pytester, sidecar, expected):
    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    (pytester.path / "luck.trace.toml").write_text(sidecar + "\n")
    result = run()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines([expected])
    result.stdout.no_fnmatch_line("*Traceback*")


def test_a_sidecar_without_a_trace_names_the_missing_file(run, pytester):
    (pytester.path / "luck.trace.toml").write_text('expect = "rejected"\n')
    run().stdout.fnmatch_lines(["*luck.trace.toml: there is no luck.trace.jsonl, and no line `trace = *"])
    (pytester.path / "luck.trace.toml").write_text('trace = "gone.log"\n')
    run().stdout.fnmatch_lines(["*there is no file gone.log"])


def test_unreadable_trace_fails_with_a_location(run, pytester):
    (pytester.path / "bad.trace.jsonl").write_text('{"format": "dscheck-trace/1"}\n{"nod": "a"}\n')
    result = run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["not met: bad.trace.jsonl:2: *"])


def test_an_unknown_check_is_reported(put, run, pytester):
    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    (pytester.path / "luck.trace.toml").write_text('checks = ["casuality"]\n')
    result = run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*casuality*"])
    result.stdout.no_fnmatch_line("*Traceback*")


SPANS = """{"resourceSpans": [{"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "web"}}]},
"scopeSpans": [{"spans": [{"traceId": "5b8efff798038103d269b633813fc60c", "spanId": "eee19b7ec3c1b174", "name": "GET",
"kind": 2, "startTimeUnixNano": "1544712660000000000", "endTimeUnixNano": "1544712661000000000"}]}]}]}"""


def test_sidecar_with_only_an_option_of_verify_is_not_skipped(run, pytester):
    (pytester.path / "lost.trace.toml").write_text('isolation = "serializable"\n')
    assert run("--collect-only").ret == pytest.ExitCode.INTERRUPTED


def test_files_of_other_tools_are_skipped_and_counted(run, pytester):
    for name, content in {
        "http.trace.jsonl": b'{"type": "context-options", "version": 8}\n',
        "telemetry.trace.toml": b'[exporter]\nendpoint = "localhost"\n',
        "package.dsc": b"Format: 3.0 (quilt)\n",
        "talk.trace.jsonl": b'{"role": "user", "content": "hi"}\n{"role": "assistant", "content": "hello"}\n',
    }.items():
        (pytester.path / name).write_bytes(content)
    result = run("--collect-only")
    assert result.ret == pytest.ExitCode.NO_TESTS_COLLECTED
    result.stdout.fnmatch_lines(["dscheck: 4 files of other tools were skipped: http.trace.jsonl, package.dsc, *"])


HEADER = '{"format": "dscheck-trace/1", "expect": "rejected"}\n'
EXCHANGE = '{"node": "a", "kind": "send", "msg": "m"}\n{"node": "b", "kind": "recv", "msg": "m"}\n'
LEADER = '{"level": "info", "msg": "elected", "node_id": "%s", "role": "leader", "term": 1}\n'
WRITE = '{"type": "%s", "process": 0, "f": "write", "value": 1}\n'
NEVER_GREEN = {
    "half.trace.jsonl": b'{"type": "context-opti',
    "empty.trace.jsonl": b"",
    "binary.trace.jsonl": bytes(range(256)) * 10,
    "damaged.trace.jsonl.gz": b"\x1f\x8b\x08 and no more of it",
    "unreadable.trace.toml": b"\xff\xfe[",
    "misspelled_key.trace.toml": b'trase = "n1.log"\n',
    "misspelled_node.trace.jsonl": EXCHANGE.replace("node", "nod").encode(),
    "misspelled_expect.trace.jsonl": (HEADER.replace("expect", "expekt") + EXCHANGE).encode(),
    "two_leaders.trace.jsonl": (LEADER % "a" + LEADER % "b").encode(),
    "torn_history.trace.jsonl": (WRITE % "invoke" + '{"type": "o\n' + WRITE % "ok").encode(),
    "byte_order_mark.trace.jsonl": (HEADER + EXCHANGE).encode("utf-8-sig"),
    "utf_16.trace.jsonl": (HEADER + EXCHANGE).encode("utf-16"),
    "blank_line.trace.jsonl": ("\n" + HEADER + EXCHANGE).encode(),
    "gzip_without_suffix.trace.jsonl": gzip.compress((HEADER + EXCHANGE).encode()),
    "array.trace.jsonl": ("[" + ",".join((HEADER + EXCHANGE).splitlines()) + "]").encode(),
    "later_header.trace.jsonl": ('{"format": "dscheck-trace/1"}\n' + EXCHANGE + HEADER + EXCHANGE).encode(),
    "jepsen.trace.jsonl": b'{"type": "invoke", "process": 1, "f": "read"}\n{"type": "done", "process": 1, "f": "read"}',
    "misspelled.dsc": b"protocl Door\n",
}


def test_damaged_and_unusual_files_fail_instead_of_passing_or_being_skipped(run, pytester):
    for name, content in NEVER_GREEN.items():
        (pytester.path / name).write_bytes(content)
    result = run("--continue-on-collection-errors")
    failing = {line.split()[1].partition("::")[0] for line in result.outlines if line.startswith(("FAILED", "ERROR "))}
    assert failing == NEVER_GREEN.keys()
    result.stdout.no_fnmatch_line("*Traceback*")
    result.stdout.no_fnmatch_line("E  *")


def test_a_sidecar_beside_a_trace_cannot_name_other_files(run, pytester):
    (pytester.path / "run.trace.jsonl").write_text(EXCHANGE)
    (pytester.path / "run.trace.toml").write_text('trace = "other.log"\n')
    run().stdout.fnmatch_lines(["*run.trace.toml belongs to run.trace.jsonl, so `trace` cannot name other files*"])


def test_uncheckable_spans_are_skipped(run, pytester):
    (pytester.path / "web.trace.jsonl").write_text(SPANS)
    run().assert_outcomes(skipped=1)
    (pytester.path / "web.trace.toml").write_text('expect = "accepted"\n')
    run().assert_outcomes(failed=1)


@pytest.mark.parametrize("damage", [lambda text: text[:50], lambda text: text[:50].encode("utf-16")])
def test_damaged_native_traces_are_reported(run, pytester, damage):
    data = damage('{"order": "total", "format": "dscheck-trace/1", "nodes": ["a"]}\n')
    (pytester.path / "own.trace.jsonl").write_bytes(data if isinstance(data, bytes) else data.encode())
    (pytester.path / "gone.trace.toml").write_text("trace = gone.log\n")
    run("--continue-on-collection-errors").assert_outcomes(failed=1, errors=1)


def test_a_path_that_matches_a_sidecar_selects_its_trace(put, run, pytester):
    put("lock_by_luck.jsonl", "luck.trace.jsonl")
    (pytester.path / "luck.trace.toml").write_text('expect = "accepted"')
    pytester.makeini("[pytest]\ndscheck_paths = *.trace.toml")
    run().assert_outcomes(failed=1)


def test_the_header_of_a_trace_that_a_sidecar_names_sets_the_expectation(put, run, pytester):
    put("lock_passed_on.jsonl", "passed.jsonl", expect="rejected")
    (pytester.path / "passed.trace.toml").write_text('trace = "passed.jsonl"')
    run().assert_outcomes(failed=1)
    (pytester.path / "passed.trace.toml").write_text('trace = "passed.jsonl"\nexpect = "accepted"')
    run().assert_outcomes(passed=1)


DOOR = """protocol Door
process P:
    var is_open: bool = false
    action unlock:
        is_open = true
    action enter when is_open:
        is_open = false
"""


@pytest.mark.parametrize(
    ("setting", "actions"), [({"hidden": ["unlock"]}, ["enter"]), ({"ignored": ["enter"]}, ["enter", "unlock"])]
)
def test_the_header_of_one_execution_does_not_excuse_another(run, pytester, setting, actions):
    def execution(**fields):
        header = {"format": "dscheck-trace/1", "order": "total", "spec": "door.dsc", **fields}
        events = [{"node": "P", "action": action} for action in actions]
        return "".join(f"{json.dumps(record)}\n" for record in (header, *events))

    (pytester.path / "door.dsc").write_text(DOOR)
    (pytester.path / "door.trace.jsonl").write_text(execution(**setting) + execution(**setting))
    assert run("door.trace.jsonl").ret == pytest.ExitCode.OK
    (pytester.path / "door.trace.jsonl").write_text(execution(**setting) + execution())
    assert run("door.trace.jsonl").ret != pytest.ExitCode.OK


UNTIMED_HISTORY = """{"node":"a","kind":"invoke","f":"write","value":1}
{"node":"a","kind":"ok","f":"write","value":1}
{"node":"b","kind":"invoke","f":"read"}
{"node":"b","kind":"ok","f":"read","value":1}
"""


def test_a_passing_trace_shows_its_assumptions_in_the_summary_and_in_junit(pytester):
    path = pytester.path / "untimed.trace.jsonl"
    path.write_text(UNTIMED_HISTORY)
    report = dscheck.verify(path)
    assumption = report.traces[0].assumptions[0]
    assert assumption in ElementTree.fromstring(report_as_junit(report)).findtext(".//system-out", "")
    for _ in ("checked", "cached"):
        result = pytester.runpytest_inprocess("-p", "dscheck.integrations.pytest_plugin")
        result.assert_outcomes(passed=1)
        assert f"dscheck: untimed.trace.jsonl::accepted: {assumption}" in result.outlines


@pytest.mark.parametrize("misspelled", [{"By": "causality"}, {"lien": 3}, {"sepc": "lock.dsc"}])
def test_a_misspelled_header_key_fails_an_expected_rejection(put, run, misspelled):
    put("lock_by_luck.jsonl", "luck.trace.jsonl", expect="rejected", **misspelled)
    result = run()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["not met: * is not a header field: did you mean *"])


@pytest.mark.parametrize("setting", ['expect = "rejected"', 'spec = "lock.dsc"', 'model = "queue"', "initial = 3"])
def test_a_setting_below_a_table_of_the_sidecar_is_an_error(run, pytester, setting):
    (pytester.path / "a.trace.jsonl").write_text(UNTIMED_HISTORY)
    (pytester.path / "a.trace.toml").write_text('[words]\nset = "write"\n')
    run().assert_outcomes(passed=1)
    (pytester.path / "a.trace.toml").write_text(f'[words]\nset = "write"\n{setting}\n')
    run().stdout.fnmatch_lines(["error: a.trace.toml: * move it above the first table"])


@pytest.mark.parametrize(
    "below",
    ['check = "once"', 'time_unit = "ms"', 'mapping = "etcd"', '[set]\nexpect = "rejected"', '[set]\nspec = "a.dsc"'],
)
@pytest.mark.parametrize("named_by", ["sidecar", "header"])
def test_a_setting_below_a_table_is_an_error_although_its_value_is_a_name(run, pytester, below, named_by):
    spec = "protocol P\nprocess A:\n    var on_off: bool = false\n    action up:\n        on_off = true\n"
    (pytester.path / "a.dsc").write_text(spec + "check once: expect holds\n")
    header = '{"format": "dscheck-trace/1", "spec": "a.dsc"}\n' * (named_by == "header")
    (pytester.path / "a.trace.jsonl").write_text(header + '{"node": "A", "action": "inc"}\n')
    (pytester.path / "a.trace.toml").write_text(
        'spec = "a.dsc"\n' * (named_by == "sidecar") + f'[words]\ninc = "up"\n{below}\n'
    )
    run().stdout.fnmatch_lines(["error: a.trace.*: * move it above the first table"])


def test_the_summary_names_a_renaming_that_may_be_a_misplaced_setting(run, pytester):
    (pytester.path / "a.trace.jsonl").write_text(UNTIMED_HISTORY)
    (pytester.path / "a.trace.toml").write_text('[words]\nset = "write"\ninitial = "a"\n')
    result = run()
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["dscheck: *`initial` is a renaming, not a setting*"])
    result.stdout.no_fnmatch_line("*`set` is a renaming*")


def test_a_broken_link_among_the_files_of_a_run_is_an_error(run, pytester):
    (pytester.path / "n1.jsonl").write_text(UNTIMED_HISTORY)
    (pytester.path / "n2.jsonl").symlink_to("gone")
    (pytester.path / "run.trace.toml").write_text('trace = "n*.jsonl"')
    run().stdout.fnmatch_lines(["error: run.trace.toml: there is no file n2.jsonl"])


@pytest.mark.parametrize("name", ["run.trace.jsonl.toml", "run.traces.toml", "run.toml"])
def test_misnamed_sidecar_is_an_error(pytester, put, run, name):
    put("lock_passed_on.jsonl", "run.trace.jsonl")
    (pytester.path / name).write_text('expect = "rejected"\n')
    run().stdout.fnmatch_lines([f"error: {name} *rename it to run.trace.toml"])
    (pytester.path / name).write_text("nodes = 3\n" if name == "run.toml" else "[server]\n")
    run().assert_outcomes(passed=1)


def test_broken_link_as_the_sidecar_of_a_named_trace_is_an_error(pytester, put, run):
    put("lock_passed_on.jsonl", "run.trace.jsonl")
    try:
        (pytester.path / "run.trace.toml").symlink_to("moved.toml")
    except OSError:
        pytest.skip("needs symbolic links")
    run("run.trace.jsonl").assert_outcomes(errors=1)


@pytest.mark.parametrize(("name", "line"), [("run.trace.jsonl", ""), ("other.jsonl", 'trace = "other.jsonl"\n')])
def test_sidecar_overrides_only_the_header_keys_that_it_has(pytester, put, run, name, line):
    put("lock_by_luck.jsonl", name, expect="rejected", by="causality")
    (pytester.path / "run.trace.toml").write_text(f'{line}expect = "rejected"\n')
    run().stdout.fnmatch_lines(["not met: rejected by mutual-exclusion, but expected rejection by causality"])


@pytest.mark.parametrize("form", ["shiviz", "itf"])
def test_expectation_in_a_converted_trace_is_not_ignored(pytester, put, run, form):
    source = put("lock_passed_on.jsonl", "source.jsonl", expect="rejected")
    assert commands.run(["convert", str(source), "--to", form, "-o", "run.log"]) == 0
    (pytester.path / "run.trace.toml").write_text('trace = "run.log"\n')
    run().stdout.fnmatch_lines(["not met: accepted, where rejected is expected"])
    (pytester.path / "run.trace.toml").write_text('trace = "run.log"\nexpect = "accepted"\n')
    run().assert_outcomes(passed=1)


def test_expectation_in_a_mapping_file_is_not_ignored(pytester, run):
    (pytester.path / "run.log").write_text(
        '{"who": "a", "did": "send", "id": 1}\n{"who": "b", "did": "recv", "id": 1}\n'
    )
    (pytester.path / "run.map").write_text("node = who\nkind = did\nmsg = id\nheader.expect = rejected\n")
    (pytester.path / "run.trace.toml").write_text('trace = "run.log"\nmapping = "run.map"\n')
    run().stdout.fnmatch_lines(["not met: accepted, where rejected is expected"])


def test_expectation_in_a_header_without_a_format_is_an_error(put, run):
    trace = put("lock_run.jsonl", "run.trace.jsonl", expect="rejected")
    trace.write_text(trace.read_text().replace('"format"', '"fromat"', 1))
    run().stdout.fnmatch_lines(['error: run.trace.jsonl:1 *"format": "dscheck-trace/1"*'])


def test_summary_lists_remarks_and_warnings_about_the_file(pytester, run):
    spec = (
        "protocol P\nconst UNUSED = 1\nprocess A:\n    var x: 0..2 = 0\n    action up when x < 2:\n        x = x + 1\n"
    )
    pytester.makefile(".dsc", a=spec + "reachable top: A.x == 2\ncheck near: expect holds within 1 steps\n")
    run().stdout.fnmatch_lines(["dscheck: a.dsc::near: remark: top was not reached*", "dscheck: *warning: *UNUSED*"])


@pytest.mark.parametrize("before", ["\n", "starting\n"])
def test_an_expectation_without_a_format_is_an_error_on_any_line(run, pytester, before):
    events = '{"node":"a","role":"leader","term":1}\n{"node":"b","role":"follower","term":1}\n'
    (pytester.path / "a.trace.jsonl").write_text(f'{before}{{"expect":"rejected"}}\n{events}')
    run().stdout.fnmatch_lines(["*a.trace.jsonl:2 expects a rejection, but is not a header*"])


def test_a_dotted_key_of_a_sidecar_table_is_one_name(pytester, put):
    trace = put("lock_passed_on.jsonl", "a.trace.jsonl")
    tables = '[set]\nnetwork.loss = 1\n[nodes]\n10.0.0.1 = "P"\n[words]\nlock.take = "enter"\n'
    (pytester.path / "a.trace.toml").write_text(tables)
    question = expected_of(trace, trace).question
    assert question.constants == {"network.loss": "1"}
    assert question.processes == {"10.0.0.1": "P"}
    assert question.words == {"lock.take": "enter"}


@pytest.mark.parametrize(
    ("text", "phrase"), [('[set]\n"a.b" = 1\na.b = 2', "twice"), ('[nodes]\nn1 = ["P"]', "not a name")]
)
def test_an_invalid_entry_of_a_sidecar_table_is_refused(pytester, put, text, phrase):
    trace = put("lock_passed_on.jsonl", "a.trace.jsonl")
    (pytester.path / "a.trace.toml").write_text(text)
    with pytest.raises(WrongSidecar, match=phrase):
        expected_of(trace, trace)


@pytest.mark.parametrize("key", ["ignore", "ignored"])
def test_the_ignored_actions_of_a_sidecar_extend_those_of_the_header(run, pytester, key):
    header = {"format": "dscheck-trace/1", "spec": "door.dsc", key: ["knock"]}
    events = [{"node": "P", "action": action} for action in ("knock", "ring", "unlock")]
    (pytester.path / "door.dsc").write_text(DOOR)
    (pytester.path / "door.trace.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in (header, *events)))
    (pytester.path / "door.trace.toml").write_text('ignored = ["ring"]\nexpect = "rejected"\n')
    run("door.trace.jsonl").stdout.fnmatch_lines(["not met: accepted, where rejected is expected"])


def test_an_expected_rejection_names_a_setting_that_was_not_applied(run, pytester):
    spec = "protocol P\nconst MAX = 2\nprocess A:\n    var x: 0..2 = 0\n    action up when x < MAX:\n        x += 1\n"
    pytester.makefile(".dsc", a=spec + "check one: MAX = 1 expect holds\n")
    header = '{"format": "dscheck-trace/1", "spec": "a.dsc", "check": "one"}\n'
    (pytester.path / "a.trace.jsonl").write_text(header + '{"node": "A", "action": "up"}\n' * 2)
    (pytester.path / "a.trace.toml").write_text('expect = "rejected"\n[set]\nMAX = 2\n')
    result = run("a.trace.jsonl")
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["dscheck: *MAX = 2, which the check `one` overrides*"])


FOREIGN = '{"node": "planner", "output": "hi"}\n{"node": "tools", "output": 2}\n'


@pytest.mark.parametrize(
    ("text", "arguments", "outcome"),
    [
        (FOREIGN, (), "skipped"),
        ('{"node": "search", "term": "cats"}\n', (), "skipped"),
        ('{"node": "a", "role": "LEADER", "term": "cats"}\n', (), "failed"),
        ('{"node": "a", "entry": "x", "index": 1}\n{"entry": "y", "index": 1}\n', (), "failed"),
        ('{"node": {"id": 1}, "kind": "leaf"}\n{"edge": [1, 2]}\n', (), "skipped"),
        ('{"node": "agent", "role": "user", "action": "search"}\n', (), "skipped"),
        (FOREIGN, ("-o", "dscheck_paths=graph.trace.jsonl"), "failed"),
        ('{"format": "dscheck-trace/1"}\n' + FOREIGN, (), "failed"),
        (FOREIGN + '{"node": \n' + FOREIGN, (), "failed"),
        ('{"node": "a", "kind": "send", "msg": "m"}\n{"node": "b", "kind": "recieve"}\n', (), "failed"),
    ],
)
def test_fixture_of_another_project_is_skipped(pytester, run, text, arguments, outcome):
    (pytester.path / "graph.trace.jsonl").write_text(text)
    run(*arguments).assert_outcomes(**{outcome: 1})


def test_recorder_in_a_child_process_fails_only_its_own_test(pytester):
    pytester.makepyfile("""
        import multiprocessing, pytest

        @pytest.mark.parametrize("method", ["fork", "spawn"])
        def test_child(trace_recorder, method):
            child = multiprocessing.get_context(method).Process(target=trace_recorder.leader, args=("a",))
            child.start()
            child.join()
            assert trace_recorder.trace.events

        def test_unrelated():
            pass
    """)
    result = pytester.runpytest_subprocess("-p", PLUGIN)
    result.assert_outcomes(failed=2, passed=1)
    result.stdout.fnmatch_lines(["E*RuntimeError*stream_to*", "E*TypeError*stream_to*"])
