"""`--durations` on generated protocols: the runs of the explorer fit, and shifted ones get the verdict of an oracle."""

import re
from dataclasses import replace
from functools import partial
from random import Random
from unittest.mock import patch

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.base.time_units import UNITS
from dscheck.conformance.simulation import simulated_times
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.conformance.timed import strategy
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.run_settings import system_as_declared
from dscheck.model_checking.timing.runs.times import times_of
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.lease_logs import log_line
from tests.support.generators.protocols.timed import random_timed_spec, with_indexed_timers
from tests.support.generators.timed_tables import NETWORK, PEER, random_table
from tests.support.oracles.timed_logs import OTHER_LINE, fits

pytestmark = pytest.mark.second_tier

SEEDS = [
    *range(2),
    *(pytest.param(seed, marks=pytest.mark.second_tier) for seed in range(2, 6)),
    *(pytest.param(seed, marks=pytest.mark.slow) for seed in further_range(6, 50)),
]


def conformance(*sources, **options):
    # A short random run need not have a duration that could be exceeded.
    report = dscheck.verify(*sources, checks=["conformance"], durations=True, assume="nothing-measured", **options)
    assert not report.errors, str(report)
    return [next(one for one in trace.findings if one.check == "conformance") for trace in report.traces]


def simulated(spec, runs, steps):
    """Return random runs, without those that the explorer would discard because no drifting clock allows them."""
    system = system_as_declared(read_spec(SourceFile.read(spec)), {})
    solutions = []

    def solving(timed_runs):
        solutions.append(times_of(timed_runs))
        return solutions[-1]

    with patch.object(simulated_times, "times_of", solving):
        return [trace for trace in simulate(system, runs, steps, seed=1) if trace.events and all(solutions[-1:])]


def with_units(text, unit):
    def bound(number):
        if number == "inf":
            return number
        return f"{number}{unit}" if number.isdecimal() else f"({number}) * 1{unit}"

    def duration(found):
        return found[1] + "..".join(map(bound, found[2].split("..")))

    return re.sub(r"(?m)^( +(?:timer \S+ = |delay |(?:start|pause) .* for ))(.*)$", duration, text)


@pytest.mark.sampled(2)
@pytest.mark.may_skip
@pytest.mark.parametrize("seed", SEEDS)
def test_runs_of_the_explorer_fit_without_slack(seed, tmp_path):
    text = random_timed_spec(seed, liveness=True).partition("progress p0")[0]
    if seed % 3 == 0:
        text = with_indexed_timers(text, "0..2") or text
    spec = tmp_path / "timed.dsc"
    spec.write_text(with_units(text, Random(seed).choice(["s", "ms", "us", "ns"])))
    traces = simulated(spec, 3, 14)
    if not traces or traces[0].events[0].time is None:
        pytest.skip("the generated spec has no steps or no durations")
    for finding in conformance(traces, spec=spec, slack=0):
        assert finding.outcome == "accepted", finding.reason


def logged(trace, declared):
    steps = []
    for event in trace.events:
        if event.kind != "send" and event.action:
            time = (event.time - trace.events[0].time) * UNITS[trace.header.unit] // UNITS["ms"]
            word = event.action.split()[0]
            steps.append((time, event.node, "receive" if word == "on" else word))
    return [step for step in steps if step[1:] in declared]


def shifted(lines, random):
    """Move one line, or all from there on, without changing their order. Sometimes add signs of life."""
    at = random.randrange(len(lines))
    end = random.choice([at + 1, len(lines)])
    shift = random.choice([-1000, -300, -150, -100, 100, 200, 250, 400, 700, 1500, 3000])
    times = sorted(5_000 + time + shift * (at <= number < end) for number, (time, *_) in enumerate(lines))
    lines = [(time, *line[1:]) for time, line in zip(times, lines, strict=True)]
    last_kinds = {process: kind for _, process, kind in lines if process in PEER}
    alive = [process for process, kind in last_kinds.items() if kind != "crash"]
    for at, (time, process, kind) in enumerate(lines.copy()):
        has_room = at > 0 and times[at - 1] < time - 1
        if kind == "crash" and has_room and random.random() < 0.5:
            lines.insert(at, (random.randrange(times[at - 1] + 1, time), process, OTHER_LINE))
    if alive and random.random() < 0.3:
        lines.append((times[-1] + random.choice([200, 1000, 4000]), random.choice(alive), OTHER_LINE))
    if alive and random.random() < 0.4:
        lines.insert(0, (times[0] - random.choice([200, 1000, 3000]), random.choice(alive), OTHER_LINE))
    return lines


def declaration(process, kind):
    fields = {"timeout": f"action=t{process}", "receive": f"kind=recv message=To{process}"}
    fields.setdefault(kind, f"action={kind}")
    return f'optional event {kind}{process} = "{{node}} {kind}{process}" as "{fields[kind]}"\n'


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", SEEDS)
def test_shifted_runs_get_the_verdict_of_the_oracle(seed, tmp_path, record_property):
    random = Random(f"log {seed}")
    table = random_table(seed)
    if seed % 3 == 2:  # The excuses need crashes and timers of `on start`.
        table = replace(table, mortal=random.choice("AB"), started=frozenset(PEER))
    spec = tmp_path / "table.dsc"
    spec.write_text(table.spec())
    declared = [step for step in table.rows if step[1] == "act" or random.random() < 0.6]
    if table.mortal:
        declared += [(table.mortal, kind) for kind in random.choice([["recover"], *[["crash", "recover"]] * 2])]
    if table.on_cut:
        declared += [(NETWORK, "cut"), (NETWORK, "heal")]
    rules = tmp_path / "events.dsc"
    rules.write_text("".join(declaration(*step) for step in declared))
    log = tmp_path / "run.log"
    for run in filter(None, (logged(trace, declared) for trace in simulated(spec, 2, 8))):
        lines = shifted(run, random)
        log.write_text("".join(log_line(time, f"{process} {kind}{process}") for time, process, kind in lines))
        slack = random.choice([0, 100])
        skew = random.choice([0, 0, 150])
        finished = random.random() < 0.3
        stall = 0 if seed % 4 == 1 else 10**6  # Small protocols would never reach the search with convex hulls.
        with patch.multiple(strategy, _STALL_STATES=stall, _STALL_STATES_PER_LINE=0):
            (finding,) = conformance(
                log, rules=rules, spec=spec, slack=f"{slack}ms", skew=f"{skew}ms", finished=finished, complete=True
            )
        expected = expected_verdict(partial(fits, table, lines, declared, slack, skew, finished=finished))
        record_property("verdict", str(expected))
        record_property("has_crash", any(kind == "crash" for *_, kind in lines))
        # A log that ends while its first reply is in flight fits, but is doubted with or without time.
        if finding.kind == "no sends" and "refused" not in finding.data:
            assert expected != "rejected"
        else:
            assert verdict_of(finding) == expected, f"{slack=} {skew=} {finished=} {lines}\n{finding.reason}"


def expected_verdict(fits_with):
    if fits_with():
        return "accepted"
    return "excused" if fits_with(slow_boot=True, late_reports=True) else "rejected"


def verdict_of(finding):
    """An excuse is stated by an acceptance if the log supports it, and otherwise by an unknown result."""
    is_excused = re.search("fit only if|slow boot|reports its crash", finding.reason)
    return "excused" if is_excused else finding.outcome
