"""What the report of a failed run says about its cause. The logs are written by hand."""

from dataclasses import replace
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from dscheck.fault_injection.fault import Hit
from dscheck.fault_injection.faults.kinds import RESTART
from dscheck.fault_injection.judging.advice import may_be_settled, notes_on_restarts, suspected_restarts
from dscheck.fault_injection.judging.signs import Signs
from dscheck.fault_injection.judging.timing import Sign
from dscheck.fault_injection.messages import VerifyRequest, Violation
from dscheck.fault_injection.output.excerpts import first_exception, last_lines, last_lines_of_all, lines_up_to
from dscheck.fault_injection.processes.exits import remedy_for_early_exit
from dscheck.fault_injection.worker.failures import with_timing
from dscheck.run_results.runs import InjectedFault, Position, ProblemKind, RunOutcome, RunVerdict
from tests.support.fixtures.run_files import RULES
from tests.support.fixtures.scripted_runs import ScriptedRun
from tests.support.fixtures.workloads import SET

pytestmark = pytest.mark.second_tier  # An explanation guards no pass.

BEFORE, AT_FIRST, DURING, AFTER = Position
STALL = RunVerdict(RunOutcome.FAILED, "stalled", ProblemKind.STALLED, notes=("Raise `patience`.",))

# The lines that start with `!` are the gist, and `!!` marks the message.
STACK_TRACES = {
    "python thread": """\
!Exception in thread Thread-1 (ship):
Traceback (most recent call last):
  File "/usr/lib/python3.11/threading.py", line 982, in run
    self._target(*self._args, **self._kwargs)
!  File "/app/node.py", line 27, in ship
!    return json.loads(text)
           ^^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/decoder.py", line 353, in raw_decode
    obj, end = self.scan_once(s, idx)
!!json.decoder.JSONDecodeError: Expecting value""",
    "python chain": """\
Traceback (most recent call last):
!  File "<string>", line 2, in <module>
!KeyError: 7

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
!  File "<string>", line 4, in <module>
!!boom: no leader""",
    "python group": """\
  + Exception Group Traceback (most recent call last):
  |   File "/usr/lib/python3.11/asyncio/taskgroups.py", line 145, in __aexit__
  |     raise me from None
!  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
!    |   File "/app/node.py", line 3, in vote
!    |     raise KeyError(7)
!!    | KeyError: 7
    +------------------------------------""",
    "jvm": """\
!!Exception in thread "applier" java.lang.IllegalStateException: cannot apply 40
!\tat App.apply(App.java:3)
\tat java.base/java.lang.Thread.run(Thread.java:840)
!Caused by: java.lang.IndexOutOfBoundsException: Index 3 out of bounds for length 0
\tat java.base/java.util.ArrayList.get(ArrayList.java:427)
!\tat Log.entry(Log.java:9)
\t... 2 more""",
    "node.js": """\
!!Error: ENOENT: no such file or directory, open 'snapshot.bin'
    at Object.openSync (node:fs:596:3)
!    at load (/app/node.js:2:29)
    at listOnTimeout (node:internal/timers:569:17)""",
    "go": """\
!!panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x47]

goroutine 6 [running]:
sync.(*Mutex).Lock(...)
\t/usr/local/go/src/sync/mutex.go:83
!main.(*Node).vote(0x0)
!\t/app/main.go:3 +0x1d

goroutine 1 [select]:
main.main()
\t/app/main.go:7 +0x65""",
}


def printed(second, name, trace):
    return [f"{second} {name} {line.lstrip('!')}" for line in STACK_TRACES[trace].split("\n")]


@pytest.fixture
def run(tmp_path):
    return ScriptedRun(tmp_path, clients={"c": "c"}, progress="works", rest="2s")


@pytest.mark.parametrize("name", STACK_TRACES)
def test_stack_trace_is_cut_to_its_message_and_own_frames(run, name):
    run.add("0 1 starts", *printed(1, "1", name), "2 1 goes on", *printed(3, "1", name))
    lines = STACK_TRACES[name].split("\n")
    trace = first_exception(run.log, ["1"], run.log.end_time())
    assert [line.text for line in trace.gist] == [line.lstrip("!") for line in lines if line.startswith("!")]
    assert f"!!{trace.message.text}" in lines
    assert trace.message.time < run.log.end_time()
    assert trace.is_uncaught == (name in ("python thread", "jvm", "go"))


def test_uncaught_exception_is_preferred_unless_it_came_too_late(run):
    run.add(*printed(1, "1", "python chain"), *printed(3, "c", "jvm"))
    end = run.log.end_time()
    assert [first_exception(run.log, ["1", "c"], latest).message.name for latest in (end, end - 1)] == ["c", "1"]
    assert first_exception(run.log, ["1", "c"], 0) is None


def test_stall_quotes_what_changed_among_the_faults(run):
    run.add(*(f"{at / 100} 1 beat {at}" for at in range(900)))
    run.add("1 c works", "1.1 dscheck pause of 1 begins", "1.5 1 lease lost", "2 c gives up")
    quotes = last_lines_of_all(run.config, run.log, since=run.seen.progress[-1])
    assert [(line.text, line.similar, line.is_last) for line in quotes if line.line > 102] == [
        ("works", 0, False),
        ("beat 101", 798, False),
        ("pause of 1 begins", 0, False),
        ("lease lost", 0, False),
        ("gives up", 0, True),
    ]
    assert all(run.log.lines()[line.line - 1].name == line.process for line in quotes)


def test_message_of_an_exit_is_not_buried_by_its_stack_trace(run):
    run.add(*printed(1, "1", "go"), *["1 1 main.main()", "1 1 \t/app/main.go:7 +0x65"] * 50)
    assert last_lines(run.log, "1")[0].text.startswith("panic: ")


def test_panic_that_quotes_a_traceback_keeps_its_message(run):
    run.add("1 1 panic: the hook failed: Traceback (most recent call last):", "1 1 goroutine 1 [running]:")
    trace = first_exception(run.log, ["1"], run.log.end_time())
    assert trace.gist == (trace.message,)


def test_forbidden_line_is_not_buried_by_later_ones(run):
    run.add("0 1 FATAL", *(f"1 1 beat {at}" for at in range(50)))
    assert [line.text for line in lines_up_to(run.log, run.log.lines()[1])] == ["FATAL"]


def signs_of(run, second=5):
    """Pause node 1 for a second."""
    run.add(f"{second} dscheck pause of 1 begins")
    number = next(number for number, line in enumerate(run.log.lines(), 1) if line.text.startswith("pause"))
    pause = InjectedFault("pause", "1", 1, None, number, start=1 + second, end=2 + second)
    return Signs(run.config, run.log, [pause], [number - 1])


@pytest.mark.parametrize(("second", "position"), [(4.99, BEFORE), (5.5, DURING), (6.5, AFTER)])
def test_violation_is_placed_among_the_faults(run, second, position):
    run.add(f"{second} 1 goes wrong")
    signs = signs_of(run)
    violation = Violation("sound", moment=run.log.number_of(run.seen.last_work))
    verdict = with_timing(STALL, [signs.of_violation(violation)], signs, run.config, run.log)
    assert verdict.timing.position is position
    assert (bool(verdict.timing.active_faults), verdict.faults_before == 0) == (position is DURING, position is BEFORE)


@pytest.mark.parametrize(
    ("second", "trace", "is_irreparable", "is_quoted"),
    [(2, "jvm", False, True), (2, "jvm", True, False), (2, "python chain", False, False), (8, "jvm", False, False)],
)
def test_thread_that_dies_after_a_violation_may_have_been_about_to_repair_it(
    run, second, trace, is_irreparable, is_quoted
):
    run.add("1 1 goes wrong", *printed(second, "1", trace))
    signs = signs_of(run)
    violation = Violation("sound", moment=run.log.number_of(run.seen.last_work), is_irreparable=is_irreparable)
    assert bool(with_timing(STALL, [signs.of_violation(violation)], signs, run.config, run.log).exception) is is_quoted


@pytest.mark.parametrize(
    ("seconds", "trace", "position"),
    [
        ([4, 4.1, 4.2, 4.3], None, BEFORE),
        ([4.6, 4.7, 4.8, 4.9], None, AT_FIRST),
        ([4.6, 4.7, 4.8, 4.9], "jvm", BEFORE),
        ([4.6, 4.7, 4.8, 4.9], "python chain", AT_FIRST),
        ([4.2, 4.3], None, AT_FIRST),
        ([1], None, BEFORE),
        ([4, 7], "jvm", AFTER),
    ],
)
def test_stall_precedes_the_faults_only_if_progress_was_overdue(run, seconds, trace, position):
    run.add(*(f"{second} c works" for second in seconds), *(printed(4.95, "1", trace) if trace else ()))
    signs = signs_of(run)
    verdict = with_timing(STALL, [signs.of_stall(run.seen.progress)], signs, run.config, run.log)
    assert verdict.timing.position is position
    assert bool(verdict.notes) == (trace != "jvm")


@pytest.mark.parametrize(
    ("latency", "blamed", "onset", "position"),
    [(0.1, 4, 8, BEFORE), (0.1, 4.9, 8, AT_FIRST), (-0.1, 4.99, 8, BEFORE), (0.1, 4, 10, AFTER)],
)
def test_request_precedes_the_faults_only_if_its_answer_was_overdue(run, latency, blamed, onset, position):
    for at in (1, 2, 3):
        run.add(f"{at} c asks for {at}", f"{at + latency} 1 gets {at}")
    run.add(f"{blamed} c asks for 4", "9 c works")
    signs = signs_of(run)
    violation = Violation("served", 8, (8,), awaited=("gets",), lacks_line=True)
    sign = signs.of_lasting(violation, onset)
    assert with_timing(STALL, [sign], signs, run.config, run.log).timing.position is position


@pytest.mark.parametrize(
    ("rule", "position"),
    [
        ("forall a in asks: len({g.node for g in gets if g.id == a.id}) >= 2", AT_FIRST),
        ("forall a in asks: 2 * count(g in gets if g.id == a.id) - 1 == 3", AT_FIRST),
        ("len(gets) >= 2", AFTER),
        ("max(g.id for g in gets) >= 2", AFTER),
        ("forall a in asks: count(g in gets if g.id == a.id) < 1", BEFORE),
        ("forall g in gets: count(a in asks if a -> g) >= 2", BEFORE),
    ],
)
def test_fault_may_have_kept_a_count_too_low(tmp_path, rule, position):
    run = ScriptedRun(tmp_path, f"{RULES}rule counted: {rule}\n")
    run.add("4.98 1 asks for 1", "4.99 1 gets 1")
    signs = signs_of(run)
    (violation,) = run.verify(VerifyRequest(is_at_rest=True)).violations
    verdict = with_timing(STALL, [signs.of_violation(violation)], signs, run.config, run.log)
    assert verdict.timing.position is position


@pytest.mark.parametrize(("seconds", "is_settled"), [([1, 6], True), ([1, 2], False)])
def test_progress_that_a_node_repeats_without_a_fault_is_no_election(tmp_path, seconds, is_settled):
    run = ScriptedRun(tmp_path, progress="works")
    run.add(*(f"{second} 1 works" for second in seconds))
    assert may_be_settled(run.config, run.seen.progress, signs_of(run).faults) is is_settled


@pytest.mark.parametrize(("files", "is_listed"), [(["stdin"], False), (["stdin", "state"], True), ("abcd", False)])
def test_restart_lists_the_few_files_that_its_node_finds(tmp_path, files, is_listed):
    for name in files:
        (tmp_path / name).touch()
    hit = Hit(RESTART, ("1",), 0, Random(1))
    RESTART.end(SimpleNamespace(folder_of=lambda _: tmp_path, start=lambda _: None), hit)
    assert hit.detail == "finds `state` with 0 bytes" * is_listed


@pytest.mark.parametrize(
    ("code", "output", "blames_the_path"),
    [
        (2, ["python3: can't open file 'node.py': [Errno 2] No such file or directory"], True),
        (127, ["sh: 1: ./node: not found"], True),
        (1, ["  code: 'MODULE_NOT_FOUND',"], True),
        (1, ["Error: Unable to access jarfile node.jar"], True),
        (1, [], True),
        (1, ["ConnectionRefusedError: [Errno 111] Connection refused"], False),
        (0, [], False),
        (0, ["cannot read the peers: [Errno 2] No such file or directory: 'peers.txt'"], True),
    ],
)
def test_path_is_blamed_for_an_early_exit_only_if_a_file_may_be_missing(code, output, blames_the_path):
    assert ("$HERE" in remedy_for_early_exit(Path("/project"), code, output)) is blames_the_path


@pytest.mark.parametrize(("second", "position"), [(4, BEFORE), (5.5, DURING)])
def test_buffered_line_of_a_trace_is_placed_by_its_time(tmp_path, second, position):
    run = ScriptedRun(tmp_path, trace="history.jsonl", verify="--checks linearizability")
    (pause,) = signs_of(run).faults
    signs = Signs(run.config, run.log, [replace(pause, trace_line=90)], [1])
    violation = Violation("linearizability", moment=40, time=run.log.unix_time(round((1 + second) * 10**6)))
    verdict = with_timing(replace(STALL, faults_before=0), [signs.of_violation(violation)], signs, run.config, run.log)
    assert (verdict.timing.position, verdict.faults_before) == (position, int(position is DURING))


def test_wrong_read_of_a_store_gets_only_the_output_since_the_last_fault(tmp_path):
    run = ScriptedRun(tmp_path, trace="history.jsonl", verify="--checks linearizability")
    run.add(
        "1 1 starts", "1.1 1 Traceback (most recent call last):", '1.2 1   File "a.py", line 2', "1.3 1 KeyError: 7"
    )
    run.add("5.2 1 loses its lease")
    signs = signs_of(run)
    sign = Sign("the violation", line=0, seconds=6.5, begun=1)
    verdict = with_timing(RunVerdict(RunOutcome.FAILED), [sign], signs, replace(run.config, workload=SET), run.log)
    assert ([line.text for line in verdict.output], verdict.exception) == (["loses its lease"], ())


@pytest.mark.parametrize(("active", "suspected"), [((), {"1"}), ((3,), {"1"}), ((7,), set())])
def test_restart_is_not_suspected_of_a_failure_during_another_fault(active, suspected):
    faults = [InjectedFault("restart", "1", 1, None, 3, is_restart=True), InjectedFault("pause", "2", 1, None, 7)]
    assert suspected_restarts(faults, SimpleNamespace(active_faults=active, latest_fault=3)) == suspected


@pytest.mark.parametrize(("latest", "verified", "suspected"), [(3, None, {"1"}), (7, None, set()), (3, True, set())])
def test_restart_that_was_survived_is_not_suspected(latest, verified, suspected):
    restart = InjectedFault("restart", "1", 1, None, 3, is_restart=True)
    partition = InjectedFault("partition", "2", 1, None, 7, verified_before=verified)
    assert suspected_restarts([restart, partition], SimpleNamespace(active_faults=(), latest_fault=latest)) == suspected


def test_advice_on_restarts_keeps_the_other_kinds(tmp_path):
    faults = replace(ScriptedRun(tmp_path).config.faults, kinds=("restart", "partition"))
    (note,) = notes_on_restarts(faults, [tmp_path / "empty"])
    assert 'kinds = ["partition"]' in note
