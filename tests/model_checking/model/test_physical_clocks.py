"""Physical clocks, compared with brute force on a grid of time and across engines."""

from itertools import islice

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.source import SourceFile
from dscheck.cli import commands
from dscheck.explorer.position import Position
from dscheck.explorer.saving import export_run
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.clock_variants import more_precise
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.semantics.moves import numbered_transitions
from dscheck.model_checking.semantics.step import initial_states
from dscheck.model_checking.verdicts.clock_searches import with_confirmed_runs
from dscheck.report.exports.scenario import report_as_scenarios
from dscheck.results.links import RunLink
from dscheck.results.run_as_diagram import diagram_of
from dscheck.results.verdict import Outcome
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.native import same
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols.clocks import faulty_protocol, random_protocol, spec_of
from tests.support.oracles.agreement import system_of
from tests.support.oracles.interpreter.clocks import TooLarge, reached_goals


def goals_named(names):
    return {int(name[1:]) if name[1:].isdigit() else name for name in names}


def reached_by_zones(system, reduce):
    """Return the goals that confirmed runs reach, and those that are unknown."""

    def search(variant):
        return explore_system(variant, limits=Limits(max_states=20_000), reduce=reduce)

    result = with_confirmed_runs(system, search(system), lambda _: False, search)
    if result.end is not SearchEnd.EXHAUSTED:
        raise TooLarge
    unknown = (name for name, outcome in result.outcomes.items() if outcome is Outcome.UNKNOWN)
    return goals_named((*result.violations, *result.witnesses)), goals_named(unknown)


def compare_with_brute_force(protocol, seed, max_states):
    """Assert that the verdicts on a protocol agree. Return "equal", "partly unknown" or "too large"."""
    reduce = ("inclusion", "inclusion", "hull,inclusion")[seed % 3]
    try:
        on_grid = reached_goals(protocol, 2, max_states)
        system = system_of(spec_of(protocol))
        if protocol.is_monotonic and seed % 8 > 3:  # Few protocols would otherwise get to the repeated search.
            system = more_precise(system)
        found, unknown = reached_by_zones(system, reduce)
        assert on_grid <= found | unknown, spec_of(protocol)
        for grid in (3, 4, 6):
            if not found <= on_grid:
                on_grid |= reached_goals(protocol, grid, 20 * max_states)
    except TooLarge:
        return "too large"
    assert found == on_grid - unknown, spec_of(protocol)
    assert protocol.is_monotonic or not unknown, spec_of(protocol)
    return "partly unknown" if unknown else "equal"


@pytest.mark.sampled(1)
@pytest.mark.second_tier
@pytest.mark.parametrize("generate", [random_protocol, faulty_protocol])
@pytest.mark.parametrize(
    ("first_seed", "max_states", "wanted"),
    [(0, 2_000, 2), *(pytest.param(seed, 15_000, 10, marks=pytest.mark.slow) for seed in further_range(0, 20)[::20])],
)
def test_verdicts_agree_with_brute_force(generate, first_seed, max_states, wanted):
    seeds = range(first_seed, first_seed + 400)
    compared = (seed for seed in seeds if compare_with_brute_force(generate(seed), seed, max_states) == "equal")
    assert len(list(islice(compared, wanted))) == wanted


@pytest.mark.slow
@pytest.mark.parametrize("number", [2, 20])
def test_cuts_that_drop_agree_with_brute_force(number):
    def agrees(seed):
        protocol = random_protocol(seed)._replace(faults={"cut": 1, "heal": 1, "drop": 1})
        return compare_with_brute_force(protocol, seed, 4_000) == "equal"

    assert len(list(islice(filter(agrees, range(200)), number))) == number


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("generate", "seeds"),
    [
        pytest.param(random_protocol, range(1), id="one"),
        pytest.param(random_protocol, range(1, 60), marks=pytest.mark.slow, id="many"),
        pytest.param(faulty_protocol, range(16), marks=pytest.mark.slow, id="faulty"),
    ],
)
def test_engines_agree_with_the_reference_semantics(generate, seeds):
    for seed in seeds:
        system = system_of(spec_of(generate(seed)))
        limits = Limits(max_depth=2 if seed == 0 else 4)
        defined = explore_system(system, "definition", limits, reduce="none")
        for engine in ("native", "reference"):
            same(explore_system(system, engine, limits, reduce="none"), defined)


SPEC = """
protocol Example
const N = 2
message Put(ts: time)
process Node[N]:
    clock physical offset 1
    timer t
    var x: time? = none
    action go when x == none:
        x = now
        send Put(now) to others
        start t until now + 2
    on timeout t:
        pass
    on Put(ts):
        pass
"""
REFUSED = {
    "handler guard": ("DS0513", "    on Put(ts) when ts > now:\n        pass"),
    "timeout guard": ("DS0513", "    on timeout t when x == now:\n        pass"),
    "require in a handler": ("DS0513", "    on Put(ts):\n        require now > ts"),
    "parameter": ("DS0513", "    action a(i in {i for i in 0..1 if now + i > x}):\n        pass"),
    "set variable": ("DS0513", "    var s: set[time] = {}"),
    "map key": ("DS0513", "    var m: map[time, bool] = {}"),
    "set expression": ("DS0513", "    action a when len({now, now + 0}) == 1:\n        pass"),
    "values": ("DS0513", "    var m: map[Node, time] = {}\n    action a when len(values(m)) == 1:\n        pass"),
    "whole maps": ("DS0513", "    var m: map[Node, time] = {}\n    action a when m == {self: now}:\n        pass"),
    "sum of times": ("DS0302", "    action a:\n        x = now + now"),
    "two differences": ("DS0322", "    action a when now - x > x - now:\n        pass"),
    "time and number": ("DS0322", "    action a when now > 5:\n        pass"),
    "number as a time": ("DS0322", "    action a:\n        x = 0"),
    "two clocks": ("DS0202", "    clock lamport"),
    "until without a clock": ("DS0322", "process Other:\n    timer u\n    on Put(ts):\n        start u until ts"),
    "clock of another process": ("DS0211", "    action a(p in others):\n        x = p.now"),
    "persistent": ("DS0513", "message Vote(ts: time) kept"),
    "byzantine": ("DS0513", "faults:\n    byzantine up to 1 of Node"),
    "liveness": ("DS0513", "eventually e: exists p in Node: p.x != none and p.now > p.x"),
    "within": ("DS0513", "progress e for p in Node: p.x != none and p.now > p.x ~> p.x == none within 5"),
    "temporal": ("DS0513", "progress e for p in Node: eventually always (p.x != none and p.now > p.x)"),
    "fair guard": ("DS0513", "    fair action a when x != none and now < x:\n        pass\neventually e: false"),
    "fair require": ("DS0513", "    fair action a when x != none:\n        require now < x\neventually e: false"),
    "fair blocking send": (
        "DS0513",
        (
            "    fair action a when x != none:\n        if now > x:\n            send Put(now) to others\n"
            "network:\n    capacity 1 block\neventually e: false"
        ),
    ),
    "enabled in liveness": (
        "DS0513",
        "    action a when x != none and now > x:\n        pass\nprogress e for p in Node: eventually enabled(p.a)",
    ),
    "always reachable": ("DS0513", "always reachable e: true"),
    "untimed property": (
        "DS0513",
        "invariant e: forall p in Node: p.x == none or p.x <= p.now\ncheck c: timed = false expect holds",
    ),
    "every size": ("DS0513", "check c: N = every expect holds"),
    "old reading": ("DS0513", "step s: forall p in Node: p.now >= old(p.now)"),
    "constraint": ("DS0513", "check c: constraint (forall p in Node: p.x == none or p.x < p.now) expect holds"),
    "enabled": (
        "DS0513",
        "    action a when x != none and now > x:\n        pass\nreachable r: exists p in Node: enabled(p.a)",
    ),
    "quiet": ("DS0513", "    fair action a when x != none and now > x:\n        pass\nreachable r: quiet"),
    "negative offset": ("DS0511", "check c: clock.offset = -1 expect holds"),
}


@pytest.mark.parametrize("case", REFUSED)
def test_unsupported_form_is_refused_with_a_location(case):
    code, addition = REFUSED[case]
    with pytest.raises(SpecError) as refused:
        system_of(f"{SPEC}{addition}\n")
    errors = [one for one in refused.value.diagnostics if one.code == code]
    assert errors, refused.value.diagnostics
    assert errors[0].span


WAITING = """
protocol Waiting
process Node:
    clock physical offset 10
    var x: time? = none
    var missing: time? = none
    var done: bool = false
    timer t = 3..8
    on start:
        start t
    on timeout t:
        x = now
    action finish when x != none and not done and ({}):
        done = true
final: Node.done
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("guard", "violated"),
    [
        ("now <= x", None),  # It is enabled on entering the state.
        ("now < x", "deadlock"),
        ("x + 5 < now < x + 6", None),
        ("x + 5 < now <= x + 5", "deadlock"),
        pytest.param("now - x == 500", None, marks=pytest.mark.second_tier),
        pytest.param("forall k in 1..40: now > x + k", None, marks=pytest.mark.second_tier),
        pytest.param("min(now, x + 3) > x + 3", "deadlock", marks=pytest.mark.second_tier),
        pytest.param("now > x + 5 and now > missing", "absent", marks=pytest.mark.second_tier),
    ],
)
def test_state_is_a_deadlock_if_no_delay_enables_a_guard(guard, violated):
    (check,) = check_text(WAITING.format(guard), CheckOptions()).checks
    assert check.met == (violated is None)
    assert {run.property for run in check.counterexamples} == {violated} - {None}


@pytest.mark.parametrize(("clock", "met"), [("drift 0.1", None), ("drift 0.1 offset 0", True)])
def test_pass_is_unknown_if_readings_ignore_a_drift(clock, met):
    text = WAITING.format("now > x").replace("offset 10", clock)
    assert check_text(text, CheckOptions()).checks[0].met is met


@pytest.mark.second_tier
def test_check_for_deadlock_keeps_the_numbers_of_steps_in_links():
    def choices(final):
        choice = "choose k in 1..2:\n            x = missing + k"
        text = (
            WAITING.format("now < x")
            .replace("x = now", choice)
            .replace("start t\n", "start t\n        missing = now\n")
        )
        system = system_of(text.replace("final: Node.done", final))
        (state,), _ = initial_states(system)
        return [step.bindings[1].value for step in numbered_transitions(system, 1, state)]

    assert choices("final: true") == [1, 2]
    assert choices("final: Node.done") == [1, 2, 1, 2]


AGEING = """
protocol Ageing
message Put(ts: time)
process Writer:
    clock physical
    var written: bool = false
    action write when not written:
        written = true
        send Put(now) to Store
process Store:
    clock physical
    var last: time? = none
    on Put(ts):
        last = ts
invariant young: Store.last == none or Store.now - Store.last < 50
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("engine", ["native", "reference"])
def test_pruned_state_is_checked_against_an_invariant_that_compares_times(engine):
    text = f"{AGEING}check c: constraint Store.last == none expect violates young\n"
    assert check_text(text, CheckOptions(engine=engine)).checks[0].met


@pytest.mark.second_tier
def test_saved_counterexample_with_an_observation_is_met():
    saved = report_as_scenarios(check_text(f"{AGEING}check c: expect holds\n", CheckOptions()))
    assert check_text(AGEING + saved, CheckOptions(checks=("c_young",))).checks[0].met


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "is_met"),
    [
        (["Writer write", "Store on Put", "given Store.last = _", "expect violates young"], True),
        (["Writer write", "Store on Put", "given Store.last = -7", "expect violates young"], False),
        (["refused Store on Put(_)"], True),
        (["refused Store on Put(7)"], False),
    ],
)
def test_condition_in_a_scenario_cannot_fix_a_time(lines, is_met):
    text = f"{AGEING}scenario s:\n" + "".join(f"    {line}\n" for line in lines)
    assert any(check.met for check in check_text(text, CheckOptions(checks=("s",))).checks) == is_met


@pytest.mark.second_tier
def test_scenario_that_the_explorer_saves_is_met():
    source = SourceFile("ageing", AGEING)
    position = Position(source, RunLink())
    saved = export_run(Position(source, position.after(position.enabled_steps[0].move)), ".scenario", ROOT)
    assert "given" not in saved
    assert check_text(AGEING + saved, CheckOptions(checks=(saved.split()[1].rstrip(":"),))).checks[0].met


@pytest.mark.second_tier
def test_observation_hides_no_deadlock():
    (check,) = check_text(
        f"{SPEC}reachable r: exists p in Node: p.now > p.now - 1\nfinal: false\n", CheckOptions()
    ).checks
    assert [run.property for run in check.counterexamples] == ["deadlock"]


@pytest.mark.second_tier
def test_timer_that_is_restarted_in_the_past_lets_time_pass():
    text = SPEC.replace("t:\n        pass", "t:\n        start t until x").replace("N = 2", "N = 1")
    text += "invariant young: forall p in Node: p.x == none or p.now - p.x < 9\n"
    assert [run.property for run in check_text(text, CheckOptions()).checks[0].counterexamples] == ["young"]


@pytest.mark.second_tier
@pytest.mark.parametrize(("rounds", "outcome"), [(3, Outcome.HOLDS), (20, Outcome.UNKNOWN)])
def test_run_that_needs_the_widening_is_never_reported(rounds, outcome):
    text = f"""
protocol ThereAndBack
process Node:
    clock physical
    var first: time = 0
    var last: time = 0
    var steps: 0..{2 * rounds} = 0
    action move when steps < {2 * rounds}:
        last = last + 10 if steps < {rounds} else last - 10
        steps += 1
invariant returns: Node.steps < {2 * rounds} or Node.last == Node.first
final: true
"""
    assert check_text(text, CheckOptions()).checks[0].outcome is outcome


@pytest.mark.second_tier
def test_counterexample_shows_readings_and_timestamps():
    text = (ROOT / "specs" / "last_writer_wins.dsc").read_text("utf-8")
    (run,) = check_text(text, CheckOptions(checks=("too_soon",))).checks[0].counterexamples
    readings, stamps = dict(run.initial), []
    for step in run.steps:
        readings |= {change.variable: change.after for change in step.changes}
        assert all(abs(float(readings[f"Writer[{at}].now"]) - float(step.time)) <= 250 for at in range(2))
        stamps += [sent.fields["ts"] for sent in step.sent if sent.fields["ts"] == readings[f"{step.process}.now"]]
    assert float(stamps[1]) < float(stamps[0])
    assert all(stamp in repr(diagram_of(run)) for stamp in stamps)
    assert any("249.5" in reason.text for reason in run.why)


@pytest.mark.second_tier
@pytest.mark.parametrize("command", ["export SPEC -o OUT", "simulate SPEC", "generate SPEC", "verify LOG --spec SPEC"])
def test_other_uses_of_a_spec_are_refused(command, tmp_path, capsys):
    (tmp_path / "run.jsonl").write_text('{"node": "Store", "event": "think"}\n', "utf-8")
    paths = {"SPEC": ROOT / "specs" / "last_writer_wins.dsc", "OUT": tmp_path, "LOG": tmp_path / "run.jsonl"}
    assert commands.run([str(paths.get(word, word)) for word in command.split()]) == 2
    assert "DS0513" in "".join(capsys.readouterr())
