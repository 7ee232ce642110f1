"""The assertions on specs, traces, histories and clocks, and their failure messages."""

from pathlib import Path

import pytest

import dscheck
from dscheck.clocks import (
    Dot,
    DottedVersionVector,
    HybridClock,
    LamportClock,
    MatrixClock,
    VectorClock,
    VersionVector,
)
from dscheck.testing.assertions import MemoizedCheck
from dscheck.testing.pytest_support.clock_differences import differences
from tests.support.fixtures.run_files import needs_linux, write_run_file

ROOT = Path(__file__).resolve().parents[3]
LOCK = ROOT / "specs" / "centralized_lock.dsc"
UPDATE = ROOT / "specs" / "lost_update.dsc"
TRACES = ROOT / "traces"
PLUGIN = "dscheck.integrations.pytest_plugin"


def text_of(call, *arguments, **named):
    with pytest.raises(AssertionError) as caught:
        call(*arguments, **named)
    return str(caught.value)


# --- specs --------------------------------------------------------------------------------------


@pytest.mark.second_tier
def test_holds():
    result = dscheck.assert_holds(LOCK, "mutex", N=3)
    assert (result.settings["N"], result.met) == ("3", True)
    assert [prop.name for prop in result.properties if prop.kind == "invariant"] == ["mutex"]
    dscheck.assert_holds(LOCK, "mutex", "cost", settings={"network.order": "unordered"})


@pytest.mark.second_tier
def test_holds_of_all_properties_when_none_is_named():
    text = text_of(dscheck.assert_holds, LOCK)
    assert text.startswith(f"{LOCK} does not hold: in_order is violated")
    assert "●" in text, "the run is drawn"
    assert "next" not in text, "no command knows this check"


@pytest.mark.second_tier
def test_assert_holds_accepts_a_depth_bound():
    assert dscheck.assert_holds(LOCK, max_steps=5).outcome == "holds_within"
    assert "in_order" in text_of(dscheck.assert_holds, LOCK, max_steps=6)


@pytest.mark.second_tier
def test_unknown_is_a_failure():
    assert "limit of 3 states" in text_of(dscheck.assert_holds, LOCK, "mutex", max_states=3)
    assert "does not violate mutex" in text_of(dscheck.assert_violates, LOCK, "mutex", REMEMBERS=False, max_states=3)


@pytest.mark.second_tier
def test_violates():
    run = dscheck.assert_violates(LOCK, "mutex", REMEMBERS=False)
    assert (run.property, run.length) == ("mutex", 6)
    assert dscheck.assert_violates(LOCK, "mutex", max_steps=6, REMEMBERS=False) == run
    assert "does not violate mutex" in text_of(dscheck.assert_violates, LOCK, "mutex", max_steps=5, REMEMBERS=False)
    assert "does not violate mutex" in text_of(dscheck.assert_violates, LOCK, "mutex")


@pytest.mark.second_tier
def test_a_deadlock_is_a_violation():
    assert dscheck.assert_violates(LOCK, "deadlock", settings={"network.loss": 1}).property == "deadlock"
    assert "does not violate deadlock" in text_of(dscheck.assert_violates, UPDATE, "deadlock", LOCK=True)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("arguments", "named", "expected"),
    [
        (("mutexx",), {}, "mutexx"),
        ((), {"M": 3}, "M"),
        ((), {"N": 99}, "99"),
    ],
)
def test_an_uncheckable_spec_fails_with_the_reason(arguments, named, expected):
    text = text_of(dscheck.assert_holds, LOCK, *arguments, **named)
    assert text.startswith(f"{LOCK} cannot be checked")
    assert expected in text
    assert "error" in text


def test_missing_file_fails_the_assertion():
    with pytest.raises(FileNotFoundError):
        dscheck.assert_holds("nowhere.dsc")


# --- traces and histories -----------------------------------------------------------------------


@pytest.mark.second_tier
def test_conforms():
    report = dscheck.assert_conforms(TRACES / "lock_run.jsonl", LOCK, N=2)
    assert report.ok
    assert "accepted  conformance" in str(report)
    dscheck.assert_conforms(dscheck.read_trace(TRACES / "lock_run.jsonl"), LOCK)
    text = text_of(
        dscheck.assert_conforms, TRACES / "reordered_run.jsonl", ROOT / "specs" / "lamport_mutex.dsc", check="two"
    )
    assert text.startswith("the trace is rejected")
    assert "Request(ts: 3)" in text


def test_an_empty_trace_does_not_show_conformance():
    text = text_of(dscheck.assert_conforms, [{"node": "a", "kind": "invoke", "f": "read"}], LOCK)
    assert text.startswith("the trace is not accepted")


def test_causal():
    dscheck.assert_causal(TRACES / "clocks.jsonl")
    assert "rejected" in text_of(dscheck.assert_causal, TRACES / "clocks_forgetful.jsonl")
    assert "not accepted" in text_of(dscheck.assert_causal, [{"node": "a"}])


def test_causal_names_a_delivery_without_a_send():
    events = [("a", "send", "m"), ("b", "recv", "m"), ("b", "recv", "other")]
    report = dscheck.assert_causal([{"node": node, "kind": kind, "msg": name} for node, kind, name in events])
    assert "1 receive had no known send" in " ".join(report.traces[0].assumptions)


def history(*results):
    """One process writes 1 while another one reads, twice."""
    records = [{"node": "w", "kind": "invoke", "f": "write", "value": 1}]
    for result in results:
        records += [
            {"node": "r", "kind": "invoke", "f": "read"},
            {"node": "r", "kind": "ok", "f": "read", "value": result},
        ]
    return [*records, {"node": "w", "kind": "ok", "f": "write", "value": 1}]


def test_linearizable():
    dscheck.assert_linearizable(history(0, 1), "register", initial=0)
    text = text_of(dscheck.assert_linearizable, history(1, 0), "register", initial=0)
    assert text.startswith("the trace is rejected")
    assert "linearizability" in text


# --- recorders ----------------------------------------------------------------------------------


@pytest.mark.second_tier
def test_a_recorder_makes_a_causal_trace(tmp_path):
    recorder = dscheck.TraceRecorder()
    recorder.event("Client[0]", "request", mode="waiting")
    first = recorder.send("Client[0]", "Server", "Request")
    assert recorder.under_way == (first,)
    recorder.receive("Server", first, holder="Client[0]")
    second = recorder.send("Server", "Client[0]", "Grant")
    assert recorder.under_way == (second,)
    dscheck.assert_causal(recorder)
    dscheck.assert_conforms(recorder, LOCK)
    recorder.save(tmp_path / "new" / "run.jsonl")
    dscheck.assert_conforms(tmp_path / "new" / "run.jsonl", LOCK)
    recorder.receive("Client[0]", second, mode="waiting")
    assert "mode" in text_of(dscheck.assert_conforms, recorder, LOCK)
    with pytest.raises(KeyError):
        recorder.receive("Server", "m9")


@pytest.mark.second_tier
def test_each_process_has_its_own_recorder(tmp_path):
    client, server = dscheck.TraceRecorder(), dscheck.TraceRecorder()
    first = client.send("Client[0]", "Server", "Request")
    server.receive("Server", first, holder="Client[0]")
    client.receive("Client[0]", server.send("Server", "Client[0]", "Grant"), mode="inside")
    client.event("Client[0]", "leave", mode="idle")
    assert [event.vector for event in client.trace.events] == [{"Client[0]": 1}, None, None]
    with pytest.raises(KeyError, match="the id that `send` returned"):
        server.receive("Server", "Request")
    files = [tmp_path / "client.jsonl", tmp_path / "server.jsonl"]
    client.save(files[0])
    server.save(files[1])
    dscheck.assert_causal([client, server])
    dscheck.assert_conforms(files, LOCK, hidden="request")
    run = dscheck.read_trace(files)
    assert [event.place.file for event in run.events] == [str(files[at]) for at in (0, 1, 1, 0, 0)]
    dscheck.assert_causal(run)
    dscheck.assert_conforms(run, LOCK, hidden="request")
    assert "in flight" in text_of(dscheck.assert_conforms, files[1], LOCK)  # alone
    assert len(dscheck.verify([client.trace, server.trace]).traces) == 1


def test_message_ids_are_local_to_a_process(monkeypatch, tmp_path):
    recorder = dscheck.TraceRecorder(stream_to=tmp_path / "run.jsonl")
    before = recorder.send("a", "b", "x")
    monkeypatch.setattr("os.getpid", lambda: -1)  # as after a fork
    after = recorder.send("a", "b", "x")
    assert before.partition("-")[2] != after.partition("-")[2]


def test_a_recorder_records_histories():
    recorder = dscheck.TraceRecorder()
    recorder.operation("a", "invoke", "write", 1)
    recorder.operation("a", "ok", "write", 1)
    recorder.operation("b", "invoke", "read")
    recorder.operation("b", "ok", "read", 0)
    assert "linearizability" in text_of(dscheck.assert_linearizable, recorder, "register", initial=0)


# --- fixtures, tracebacks, clocks ---------------------------------------------------------------


@pytest.mark.second_tier
def test_fixtures(pytester):
    pytester.makepyfile(
        f"""
        import dscheck, pytest

        SPEC = {str(UPDATE)!r}

        def test_once(dscheck_report):
            assert dscheck_report(SPEC, checks="unprotected") is dscheck_report(SPEC, checks="unprotected")
            assert dscheck_report(SPEC, checks="unprotected") is not dscheck_report(SPEC, checks="locked")

        def test_recorded(trace_recorder):
            trace_recorder.event("a", "step")
            assert False, "of the test"

        def test_holds():
            dscheck.assert_holds(SPEC, "nothing_lost")

        def test_clocks():
            p = dscheck.clocks.VectorClock().tick("p")
            q = dscheck.clocks.VectorClock().tick("q")
            assert p < q

        def test_driven(dscheck_adapter):
            pass
        """.replace("import dscheck, pytest", "import dscheck, dscheck.clocks, pytest")
    )
    result = pytester.runpytest_inprocess("-p", PLUGIN)
    result.assert_outcomes(passed=1, failed=3, errors=1)
    result.stdout.fnmatch_lines(
        [
            "*recorded by dscheck*",
            "dscheck verify *recorded0/recorded.jsonl",
            "*does not hold: nothing_lost is violated*",
            "*{p: 1} < {q: 1}*",
            "*they are concurrent: neither is before the other*",
            "*p  1 > 0*",
            "*q  0 < 1*",
        ]
    )
    result.stdout.fnmatch_lines(["*define a fixture `dscheck_adapter`*"])
    result.stdout.no_fnmatch_line("*assertions.py*")


def test_reports_once(tmp_path):
    calls = []
    reports = MemoizedCheck(lambda path, **named: calls.append(named) or len(calls))
    path = tmp_path / "x.dsc"
    path.write_text("protocol X")
    assert (reports(path), reports(str(path)), reports(path, engine="native")) == (1, 1, 2)
    path.write_text("protocol Y")
    assert reports(path) == 3


P, Q = VectorClock().tick("p"), VectorClock().tick("q")


@pytest.mark.parametrize(
    ("left", "right", "expected"),
    [
        (P, Q, ["they are concurrent: neither is before the other", "  p  1 > 0", "  q  0 < 1"]),
        (P, P.tick("p"), ["the left one is before the right one", "  p  1 < 2"]),
        (P.tick("p"), P, ["the left one is after the right one", "  p  2 > 1"]),
        (P, P, ["they are equal"]),
        (
            VersionVector.of({"a": 1}),
            VersionVector.of({"a": 3}),
            ["the left one is before the right one", "  a  1 < 3"],
        ),
        (LamportClock(3), LamportClock(5), ["the left one is smaller", "  time  3 < 5"]),
        (HybridClock(7, 1), HybridClock(7, 0), ["the left one is greater", "  counter  1 > 0"]),
        (
            MatrixClock.of("p", {"p": {"p": 1}}),
            MatrixClock.of("p", {"p": {"p": 2}}),
            ["the left one is before the right one", "  what p knows of p  1 < 2"],
        ),
        (
            DottedVersionVector(Dot("a", 1), VersionVector()),
            DottedVersionVector(Dot("b", 1), VersionVector()),
            ["they are concurrent: neither is before the other", "  dot of a  1 > 0", "  dot of b  0 < 1"],
        ),
    ],
    ids=lambda value: type(value).__name__,
)
def test_clock_comparison_failure_explains_the_difference(left, right, expected):
    assert differences("==", left, right) == [f"{left} == {right}", *expected]


def test_other_values_are_left_to_pytest():
    assert differences("==", P, 3) is None


def test_the_memoized_check_takes_directories_and_lists(tmp_path):
    text = "protocol Lamp\nprocess P:\n    var n: 0..3 = 0\n    action flip: n = 1 - n\n"
    text += "invariant low: P.n <= 1\n"
    (tmp_path / "lamp.dsc").write_text(text)
    check = MemoizedCheck(dscheck.check)
    assert check(tmp_path, engine="reference") is check(tmp_path, engine="reference")
    assert check(iter([tmp_path / "lamp.dsc"]), engine="reference")
    assert not check(tmp_path / "missing.dsc")
    (tmp_path / "lit.dsc").write_text(text.replace("<= 1", "<= 0"))
    assert not check(tmp_path, engine="reference")


def test_memoized_check_distinguishes_iterators_of_names():
    check = MemoizedCheck(lambda _, checks: list(checks))
    assert [check(LOCK, checks=iter([name])) for name in "aaabbb"] == [[name] for name in "aaabbb"]


def test_assert_violates_explains_that_an_unreached_goal_has_no_counterexample(tmp_path):
    spec = tmp_path / "a.dsc"
    spec.write_text("protocol P\nprocess A:\n    var x: bool = false\nreachable never: A.x\n")
    with pytest.raises(AssertionError, match=r"no single run is a counterexample; .*`expect violates never`"):
        dscheck.assert_violates(spec, "never")


@pytest.mark.second_tier
def test_a_timing_parameter_is_overridden_as_with_set(tmp_path):
    spec = tmp_path / "trip.dsc"
    process = "process A:\n    var done: bool = false\n    action go when not done: done = true\n"
    spec.write_text(f"protocol Trip\n{process}timing trip:\n    param rtt = 50\n    expect rtt < 40\n")
    assert dscheck.assert_holds(spec, rtt=30).met
    assert dscheck.assert_holds(spec, settings={"trip.rtt": 30}).met
    assert "is not met" in text_of(dscheck.assert_holds, spec, rtt=45)


def test_assert_violates_refuses_a_cycle_that_is_longer_than_max_steps(tmp_path):
    spec = tmp_path / "a.dsc"
    spec.write_text(
        "protocol Turns\nprocess P[2]:\n    var x: 0..2 = 0\n    fair action turn:\n        x = (x + 1) % 3\n"
        "progress rests: eventually always (forall p in P: p.x == 0)\n"
    )
    assert dscheck.assert_violates(spec, "rests", max_steps=6, engine="reference").length == 6
    assert "has 6 steps" in text_of(dscheck.assert_violates, spec, "rests", max_steps=5, engine="reference")
    assert "rests" in text_of(dscheck.assert_holds, spec, "rests", max_steps=5, engine="reference")


def test_a_setting_that_contains_a_sweep_is_refused(tmp_path):
    spec = tmp_path / "a.dsc"
    spec.write_text(
        "protocol Small\nconst N = 1\nconst K = 1\nprocess P[N]:\n    var x: bool = false\ninvariant low: K < 7\n"
    )
    assert "cannot be checked" in text_of(dscheck.assert_holds, spec, "low", N="2, K in 6..7", engine="reference")


def test_a_model_of_the_wrong_type_is_refused_with_a_remedy():
    with pytest.raises(TypeError, match="pass its class"):
        dscheck.assert_linearizable([{"node": "a", "kind": "invoke", "f": "read"}], model=object())


@pytest.mark.second_tier
@pytest.mark.parametrize("keyword", ["complete", "finished", "durations", "slack", "skew"])
@pytest.mark.parametrize("spec", ["gate.dsc", None])
def test_keyword_that_names_a_constant_sets_the_constant(tmp_path, monkeypatch, keyword, spec):
    monkeypatch.chdir(tmp_path)
    Path("gate.dsc").write_text(
        f"protocol Gate\nconst {keyword} = 1\nprocess Door:\n    action open when {keyword} == 0:\n        pass\n"
    )
    Path("run.jsonl").write_text(
        '{"format": "dscheck-trace/1", "spec": "gate.dsc"}\n{"node": "Door", "action": "open"}\n'
    )
    assert dscheck.assert_conforms("run.jsonl", spec, **{keyword: 0}).ok
    assert "rejected" in text_of(dscheck.assert_conforms, "run.jsonl", spec, **{keyword: 2})


LAMP = "protocol Lamp\nprocess A:\n    var lit: bool = false\n    action flip: lit = not lit\n"
UNMET = {
    "deadlock": (dscheck.assert_violates, "", ["deadlock"], "does not violate"),
    "invalid spec": (dscheck.assert_holds, "invariant dark: B.lit\n", [], "cannot be checked"),
    "unmet block": (dscheck.assert_holds, "timing trip:\n    param rtt = 50\n    expect rtt < 40\n", [], "is not met"),
}


@pytest.mark.parametrize(("assertion", "text", "properties", "phrase"), UNMET.values(), ids=list(UNMET))
def test_an_unmet_assertion_on_a_spec_fails(tmp_path, assertion, text, properties, phrase):
    spec = tmp_path / "lamp.dsc"
    spec.write_text(LAMP + text)
    assert phrase in text_of(assertion, spec, *properties, engine="reference")


@needs_linux
def test_runs_that_the_timeout_prevents_fail_the_assertion(tmp_path):
    assert "timeout expired" in text_of(dscheck.assert_runs, write_run_file(tmp_path), timeout=1e-9)
