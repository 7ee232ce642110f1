"""The partitioned search agrees with the plain store, with little memory, on disk and in several partitions."""

import _thread
import random
import resource
import signal
import sys
import time
from contextlib import suppress
from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

import dscheck
from dscheck.base.limits import OutOfMemory, SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.cli.commands import run
from dscheck.cli.progress import progress_line
from dscheck.model_checking.engines.errors import CheckpointError, PlaceError
from dscheck.model_checking.engines.native import supervisor
from dscheck.model_checking.engines.native.partitioned.partition import Partition
from dscheck.model_checking.engines.native.partitioned.worker_pool import LocalPool, WorkerLost
from dscheck.model_checking.engines.reductions import dead_messages, partial_order
from dscheck.model_checking.engines.strategy import explore_system, first_search
from tests.support.fixtures.native import (
    COUNTERS,
    LIMITS,
    PEERS,
    SIZES,
    SYSTEMS,
    assert_matches_plain_store,
    generated,
    machine,
    peer,
    system_of,
    without_graph,
)
from tests.support.fixtures.tiered_cases import slow_except

pytestmark = pytest.mark.second_tier

SYSTEM = system_of(COUNTERS)


def explored(system=SYSTEM, limits=None, store="compact", workers=2, **options):
    return explore_system(
        system, "native", limits, reduce="none", native=NativeOptions(store=store, workers=workers, **options)
    )


def in_every_way(system, folder, little: float, limits=None) -> None:
    for partitions, megabytes, disk in [*product([1], [1000, little], [None, folder]), (3, 1000, folder)]:
        with machine(megabytes, partitions):
            found = explored(system, limits, disk=disk)
        assert_matches_plain_store(system, found, limits=limits)


QUICK = ("choice of equals", "failing guard before one that is surely false", "failing parameter", "dynamic indices")


@pytest.mark.parametrize("name", slow_except(QUICK, {name: (name,) for name in SYSTEMS}))
def test_awkward_systems(name, tmp_path):
    in_every_way(without_graph(SYSTEMS[name]), tmp_path, 2, LIMITS.get(name))


@pytest.mark.slow
@pytest.mark.parametrize("name", SIZES)
def test_benchmark_models(name, tmp_path):
    in_every_way(peer(name), tmp_path, 8)


@pytest.mark.slow
@pytest.mark.parametrize("number", range(12))
def test_generated_protocols(number, tmp_path):
    in_every_way(generated(number), tmp_path, 2)


# --- when the memory is full -----------------------------------------------------------------------------------------


def test_only_the_auto_store_falls_back_to_the_compact_store():
    with machine(3):
        found = explored(store="auto")
        assert explored(store="plain").end is SearchEnd.MAX_MEMORY
    assert_matches_plain_store(SYSTEM, found)
    assert found.notes[0].endswith("the search restarted in the compact store")


BEATS = """
protocol Beats
message Ping
process A[3] ordered:
    var seen: bool = false
    action beat:
        send Ping to others
    on Ping:
        seen = not seen
"""
LONG = "protocol Long\nprocess A:\n    var x: 0..999999 = 0\n    action up:\n        x += 1\n"


@pytest.mark.parametrize(
    ("text", "why"), [(BEATS, "appears to be infinite"), pytest.param(LONG, "deep and narrow", marks=pytest.mark.slow)]
)
def test_a_hopeless_model_reaches_the_compact_store_only_with_a_limit(text, why):
    with machine(3):
        assert why in explored(system_of(text), store="auto").notes[0]
        assert "in the compact store" in explored(system_of(text), Limits(max_states=150_000), store="auto").notes[0]


def test_all_reductions_are_tried_before_the_compact_store(monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 100)
    with machine(3, pool=lambda *_, partitions: pytest.fail("the compact store was opened")):
        found = explore_system(system_of(BEATS), limits=Limits(max_states=10**9), native=NativeOptions(workers=2))
    assert found.end is SearchEnd.EXHAUSTED
    monkeypatch.setattr(supervisor, "_REPORT_INTERVAL", 0)
    heard = []
    with machine(3):
        found = explore_system(SYSTEM, observer=heard.append, native=NativeOptions(workers=2))
    assert_matches_plain_store(SYSTEM, found)
    assert ["compact" in progress_line(replace(heard[at], states=1)) for at in (0, -1)] == [False, True]


def test_the_compact_store_is_tried_after_reductions_fill_the_memory(monkeypatch):
    def full(*_):
        raise OutOfMemory

    monkeypatch.setattr(first_search, "SMALL", 100)
    monkeypatch.setattr(partial_order, "order_of", full)
    monkeypatch.setattr(dead_messages, "inboxes_of", lambda _: [])
    monkeypatch.setattr(dead_messages, "Guesses", full)
    with machine(3):
        found = explore_system(SYSTEM, native=NativeOptions(workers=2))
    assert_matches_plain_store(SYSTEM, found)


def test_full_dictionaries_fall_back_to_whole_states_on_disk(tmp_path):
    """With a single process there is one part, which has as many values as there are states."""
    actions = "".join(f"    var {x}: 0..79 = 0\n    action up_{x} when {x} < 79:\n        {x} += 1\n" for x in "xyz")
    system = system_of(f"protocol One\nprocess A:\n{actions}invariant low: A.x + A.y + A.z < 200\n")
    with machine(6):
        assert explored(system, store="auto").end is SearchEnd.MAX_MEMORY
        found = explored(system, store="auto", disk=tmp_path)
    assert_matches_plain_store(system, found)
    assert found.notes[0].endswith("with whole states")
    assert not list(tmp_path.iterdir())


def test_a_full_disk_is_unknown(tmp_path):
    explored(limits=Limits(max_states=1))  # compiles
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (45_000, before[1]))
    try:
        (check,) = dscheck.check_text(COUNTERS, store="compact", disk=tmp_path, workers=1).checks
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
    assert (check.outcome, check.reason) == ("unknown", "stopped because the disk is full")
    assert check.notes[0].endswith("file too large")


@pytest.mark.parametrize("depth", [None, 70])
def test_bounds_and_liveness_never_hold_without_the_state_graph(depth):
    more = "bound early: fired(up) <= 3\nbound late: fired(up) <= 69\neventually never: A[0].x > A[1].x + 19\n"
    with machine(4):
        found = explored(system_of(COUNTERS + more), Limits(max_depth=depth), store="auto")
    outcomes = [found.outcomes[name] for name in ("early", "late", "never", "apart", "copied")]
    assert outcomes == ["violated", "unknown", "unknown", "violated", "unknown" if depth else "holds"]
    assert (found.end, found.statistics.complete) == (SearchEnd.MAX_MEMORY, False)
    assert found.notes[-1].startswith("late, never could not be checked: bounds and liveness need the whole")


@pytest.mark.slow
def test_an_unevaluated_liveness_formula_leaves_failures_unknown():
    system = system_of(COUNTERS + "eventually odd: 7 % (76 - A[0].x - A[1].x - A[2].x - A[3].x) == 9\n")
    (failure,) = (name for name, violation in explored(system, store="plain").violations.items() if violation.failed)
    with machine(4):
        assert explored(system, store="auto").outcomes[failure] == "unknown"


@pytest.mark.parametrize("reduce", ["symmetry", pytest.param("all", marks=pytest.mark.slow)])
def test_reductions_work_on_disk(reduce, tmp_path):
    text = (PEERS / "central.dsc").read_text() + "invariant short: len(Coordinator.queue) < 5\n"
    system = system_of(text, N=7)
    found = explore_system(system, native=NativeOptions(store="compact", disk=tmp_path), reduce=reduce)
    assert_matches_plain_store(system, found, reduce=reduce)
    assert any("MB were kept in" in note for note in found.notes)
    assert any("symmetry reduction" in note for note in found.notes)


# --- limits ----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("partitions", [pytest.param(1, marks=pytest.mark.slow), 3])
def test_limits_are_those_of_the_plain_store(partitions):
    with machine(partitions=partitions):
        for most, end in ((1, "max states"), (7_777, "max states"), (160_000, "exhausted")):
            found = explored(limits=Limits(max_states=most))
            assert (found.statistics.states, found.end) == (most, end)
        assert explored(limits=Limits(timeout=0)).end is SearchEnd.TIMEOUT
        for more in ({"limits": Limits(max_depth=0)}, {"limits": Limits(max_depth=76)}, {"stop_at": bool}):
            assert_matches_plain_store(
                SYSTEM, explore_system(SYSTEM, native=NativeOptions(store="tree"), **more), **more
            )


def test_ctrl_c_reports_partial_results():
    def hears(progress):
        if progress.depth > 50:
            raise KeyboardInterrupt

    endless = system_of(COUNTERS.replace("0..19", "0..255").replace("x < 19", "x < 255"))
    found = explore_system(endless, observer=hears, native=NativeOptions(store="compact"))
    assert (found.end, found.violations["apart"].length, found.outcomes["copied"]) == ("interrupted", 50, "unknown")


# --- checkpoints and losses ------------------------------------------------------------------------------------------


def test_a_checkpoint_resumes_in_its_own_store(tmp_path):
    with machine(3):
        explored(limits=Limits(max_depth=55), store="auto", checkpoint=tmp_path)
    assert [path.name for path in tmp_path.iterdir()] == ["levels"]
    assert explored(limits=Limits(max_states=1), store="auto", checkpoint=tmp_path).statistics.depth == 55
    assert_matches_plain_store(SYSTEM, explored(store="auto", checkpoint=tmp_path, disk=tmp_path / "disk"))
    journal = tmp_path / "levels" / "share.0"
    journal.write_bytes(b"\xff" + journal.read_bytes()[1:])
    with pytest.raises(CheckpointError, match="is damaged"):
        explored(store="auto", checkpoint=tmp_path)


@pytest.mark.parametrize("store", ["plain", "compact"])
def test_a_checkpoint_beyond_the_depth_limit_does_not_advance(store, tmp_path):
    with machine():
        explored(limits=Limits(max_depth=6), store=store, checkpoint=tmp_path)
        found = explored(limits=Limits(max_depth=2), store=store, checkpoint=tmp_path)
    assert found.end is SearchEnd.MAX_DEPTH
    assert found.statistics.depth <= 6


def test_one_partition_is_stopped_before_it_is_restored(tmp_path, request):
    """The other partitions have findings whose runs pass through it."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # a job in the background ignores it
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, before))

    class Stopping(LocalPool):
        def one(self, number, method, *arguments):
            if (number, method) == (2, Partition.restore):
                self.stop()
                _thread.interrupt_main()
                time.sleep(0.1)
            return super().one(number, method, *arguments)

    with machine(partitions=3):
        explored(limits=Limits(max_depth=37), checkpoint=tmp_path)
    with machine(pool=Stopping):
        assert explored(checkpoint=tmp_path).end is SearchEnd.INTERRUPTED
    assert_matches_plain_store(SYSTEM, explored(checkpoint=tmp_path))


def test_too_little_memory_does_not_erase_a_checkpoint(tmp_path):
    with machine():
        explored(limits=Limits(max_depth=40), checkpoint=tmp_path)
    for megabytes in (0.1, 0.15, 0.2, 0.3, 0.5):
        with machine(megabytes), suppress(CheckpointError):
            explored(limits=Limits(max_states=1), checkpoint=tmp_path, disk=tmp_path / "disk")
    assert explored(limits=Limits(max_states=1), checkpoint=tmp_path).statistics.depth == 40


def losing(is_lost):
    class Losing(LocalPool):
        def one(self, number, method, *arguments):
            if is_lost(method):
                raise WorkerLost("it is gone")
            return super().one(number, method, *arguments)

    return Losing


def test_losing_a_worker_in_any_call_does_not_change_the_result(tmp_path):
    chance, once = random.Random(1), {Partition.seed, Partition.restore, Partition.origin, Partition.totals}

    def is_lost(method):
        return not once.remove(method) if method in once else method != Partition.origin and chance.random() < 0.01

    with machine(partitions=3, pool=losing(is_lost)):
        found = explored(checkpoint=tmp_path)
    assert_matches_plain_store(SYSTEM, found)
    assert found.notes[0].endswith("times; the search resumed from the checkpoint")


def test_workers_that_are_always_lost_are_an_error():
    with machine(pool=losing(lambda method: method == Partition.expand)), pytest.raises(PlaceError, match="it is gone"):
        explored()


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--disk", __file__], "it is not a folder"),
        (["--disk", "states", "--store", "plain"], "the store is `compact`, not `plain`"),
        (["--cluster", "local:0"], "HOST:PORT, auto, or local:N"),
        (["--cluster", "local:2", "--engine", "reference"], "of the native engine"),
        (["--cluster", "local:2"], " ray`"),
    ],
)
def test_unusable_disks_and_clusters_are_reported(words, message, capsys, monkeypatch):
    monkeypatch.setitem(sys.modules, "ray", None)
    assert run(["check", str(PEERS / "central.dsc"), "--set", "N=4", *words]) == 2
    assert message in " ".join(capsys.readouterr().err.split())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "check"),
    [
        ("raft_log", "two_entries"),
        ("raft_log", "late_append"),
        ("pbft", "four"),
        ("tendermint", "amnesia"),
        ("paxos", "adopts_the_oldest"),
        ("raft", "three"),
        ("viewstamped_replication", "forgets"),
    ],
)
def test_reductions_after_a_full_memory_preserve_verdicts(spec, check, monkeypatch):
    monkeypatch.setattr(first_search, "SMALL", 100)
    with machine(3):
        report = dscheck.check(Path(__file__).parents[5] / "specs" / f"{spec}.dsc", checks=check, workers=1)
    assert report.checks[0].met, str(report)
