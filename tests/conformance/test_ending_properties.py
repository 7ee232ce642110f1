"""Seeded properties of `--finished`: it agrees with the deadlock check, with an oracle, and with the plain search."""

from collections import deque
from dataclasses import replace
from functools import cache
from itertools import islice
from random import Random

import pytest

import dscheck
from dscheck.conformance.checker import conforms
from dscheck.conformance.endings import check
from dscheck.conformance.endings.ending import Ending, final_of
from dscheck.conformance.endings.local_runs import LocalRuns
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.conformance.simulation.run_events import recorded
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.conformance_inputs import SPECS, system_of, systems_of
from tests.support.fixtures.conformance_specs import BALLOT, STREAM
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import slow_except
from tests.support.generators.altered_traces import shuffled, with_events, with_less
from tests.support.generators.course_programs import PROGRAMS
from tests.support.generators.protocols.specs import EVERYTHING, SpecBuilder
from tests.support.generators.racing_protocols import racing_protocol
from tests.support.oracles.conformance import is_behaviour, is_final
from tests.support.oracles.properties_of_steps import keeps_all

pytestmark = pytest.mark.second_tier

FINISHED = Ending(is_finished=True)
STOPPED = Ending(is_finished=False)
COURSE = [
    "bully:synchronous[N=3]", "ring_election:three", "ring_election:ends_not_crash", "ring_election:ends_not_lost",
    "chang_roberts:ends_not_lost", "chang_roberts:ends_not_crash", "primary_backup:crashes", "lamport_mutex:lossy",
    "ricart_agrawala:lossy", "centralized_lock:two", "maekawa:", "two_phase_commit:torn_recovery", "lost_update:",
    "causal_broadcast:", "election_with_lock:", "chubby:", "chubby_lease:", "ewd998:three",
]  # fmt: skip
QUICK = ("ring_election:ends_not_crash", "primary_backup:crashes", "lamport_mutex:lossy")


def complete_runs(system, max_states):
    """Yield a run without a violation to each state in which only faults are enabled, and whether `final` holds."""
    keeps = keeps_all(system)
    runs = {state: (state, ()) for state in initial_states(system)[0] if keeps(None, state)}
    waiting = deque(runs)
    for _ in range(max_states):
        if not waiting:
            return
        state = waiting.pop()
        initial, path = runs[state]
        enabled = list(transitions(system, state))
        if path and all(system.rules[step.rule].is_fault for step in enabled):
            yield initial, path, is_final(system, state)
        for step in enabled:
            if step.successor and step.successor not in runs and keeps(state, step.successor):
                process = system.rules[step.rule].process
                runs[step.successor] = (initial, (*path, (process and (process, step.bindings[0].value), step)))
                waiting.append(step.successor)


def check_complete_runs(system, max_states, max_runs):
    """Check some deadlocks and some valid ends, and return how many there were."""
    steps = Steps(system)
    runs = list(complete_runs(system, max_states))
    for is_valid, outcome in ((True, "accepted"), (False, "rejected")):
        for initial, path, _ in islice((run for run in runs if run[2] == is_valid), max_runs):
            found = conforms(recorded(system, "run", initial, path), system, steps=steps, ending=FINISHED)
            assert (found.outcome, found.kind) == (outcome, "" if is_valid else "stuck"), found.reason
            for length in sorted({*Random(len(path)).choices(range(1, len(path) + 1), k=3), len(path)}):
                found = conforms(recorded(system, "run", initial, path[:length]), system, steps=steps, ending=STOPPED)
                assert found.outcome == "accepted", found.reason
            assert ("--finished" in found.reason) != is_valid
    return len(runs)


@pytest.mark.sampled(1)
@pytest.mark.parametrize("name", slow_except(QUICK, {name: (name,) for name in COURSE}))
def test_only_deadlocks_of_the_course_are_rejected(name):
    assert check_complete_runs(system_of(*name.split(":")), 150, 3)


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 10)])
def test_only_deadlocks_of_generated_protocols_are_rejected(seeds):
    runs = 0
    for seed in seeds:
        builder = SpecBuilder(seed, EVERYTHING)
        for text in (builder.text([*builder.system(), f"final: {builder.formula()}"]), racing_protocol(seed)):
            system = systems_of(text)[0]
            if final_of(system):
                runs += check_complete_runs(system, 25, 2)
    assert runs


def stream(network):
    final = "final: Reader.last == Sink.got and Writer.sent != 3"
    return STREAM.replace("KEPT", "").replace("NETWORK", network).replace("final: true", final)


OWN = {
    "fifo": stream("order fifo"),
    "unordered": stream("order unordered\n    duplicate up to 1"),
    "ballot": BALLOT.replace("final: true", "final: Chair.won == Caller.round"),
}
SMALL = [*OWN, "ricart_agrawala:lossy", "centralized_lock:two", "lost_update:", "ring_election:three"]


@cache
def steps_of(name):
    return Steps(systems_of(OWN[name])[0] if name in OWN else system_of(*name.split(":")))


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
@pytest.mark.parametrize("name", SMALL)
def test_end_with_hidden_steps_agrees_with_oracle(name, seeds):
    steps = steps_of(name)
    system = steps.system
    names = sorted({rule.name for rule in system.rules if rule.process})
    for seed in seeds:
        random = Random(f"{name} {seed}")
        trace = next(simulate(system, 1, random.randint(2, 9), seed, of=steps))
        hidden = {one for one in names if random.random() < 0.4} - {trace.events[0].action}
        trace = with_events(trace, [replace(one, vector=None) for one in trace.events if one.action not in hidden])
        trace = with_less(trace, random, ids=random.choice([1, 0]))
        if random.random() < 0.6:
            trace = shuffled(trace, random, None)
        found = conforms(trace, system, steps=steps, hidden=hidden, ending=FINISHED)
        is_valid = is_behaviour(trace, system, hidden, keeps_all(system), finished=True)
        assert found.outcome == ("accepted" if is_valid else "rejected"), (seed, found.reason)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 10)])
@pytest.mark.parametrize("program", PROGRAMS[1:])
def test_single_processes_refute_no_end_that_the_search_accepts(program, seeds, tmp_path, monkeypatch):
    proofs = []
    refutes = LocalRuns.all_end_badly
    reviewed = check.EndCheck.reviewed

    def with_proof(self, accepted, end, repeat):
        dated = self._are_crashes_dated
        local = LocalRuns(self._search, self._grouped.steps, self._settling, end, 30_000, are_crashes_dated=dated)
        proofs.append(refutes(local, self._initial))
        return reviewed(self, accepted, end, repeat)

    monkeypatch.setattr(LocalRuns, "all_end_badly", lambda *_: False)
    monkeypatch.setattr(check.EndCheck, "reviewed", with_proof)
    for seed in seeds:
        log, rules = program(seed, size=3, logs_kills=True).write(tmp_path)
        declared = rules.read_text("utf-8").splitlines(keepends=True)
        if seed % 3 == 2:  # The deliveries become hidden steps.
            rules.write_text("".join(line for line in declared if "kind=recv" not in line), "utf-8")
        lines = log.read_text("utf-8").splitlines(keepends=True)
        for length in (len(lines), len(lines) - Random(seed).randint(1, 12)):
            log.write_text("".join(lines[:length]), "utf-8")
            report = dscheck.verify(log, SPECS / f"{program.spec}.dsc", rules=rules, constants={"N": 3}, finished=True)
            assert report.ok or length < len(lines), str(report)
    assert proofs
    assert not any(proofs)
