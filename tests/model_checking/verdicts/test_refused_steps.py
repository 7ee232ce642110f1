"""`refused` fails for an enabled step, however its label is shortened or reordered, and a label must be possible."""

from dataclasses import replace
from random import Random

import pytest

import dscheck
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.explanations.descriptions import Describer
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.step import initial_states, transitions
from dscheck.model_checking.verdicts.scenarios.possible_steps import can_denote_step, is_impossible
from dscheck.model_checking.verdicts.scenarios.step_patterns import Fit, StepMatcher
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols import EVERYTHING, FEATURE_SETS, random_spec
from tests.support.generators.protocols.tallies import random_tally_spec
from tests.support.oracles.agreement import system_of

pytestmark = pytest.mark.second_tier

SPEC = """protocol Example
message M(v: 0..2, seen: set[0..2])
process P[2]:
    clock lamport
    var at: stamp? = none
    action go(k in 1..2, j in 0..1) when at == none:
        at = now
        send M(k, {0, 2}) to others
    on M(v, seen):
        at = now
scenario example: network.loss = 1, network.cut = 1
    P[0] go (k = 1, j = 0)
    refused """


@pytest.mark.parametrize(
    ("enabled", "disabled"),
    [
        ("P[1] go", "P[0] go"),
        ("P[1] go (k = 1)", "P[0] go (k = 1)"),
        ("P[1] go (j = 1, k = 2)", "P[0] go (j = 1, k = 2)"),
        ("P[1] on M from P[0]", "P[1] on M from P[1]"),
        ("P[1] on M(1)", "P[1] on M(2)"),
        ("P[1] on M(1, {2, 0})", "P[1] on M(1, {2})"),
        ("P[1] on M(v = 1)", "P[0] on M(v = 1)"),
        ("M is lost", "M is duplicated"),
        ("M to P[1] is lost", "M to P[0] is lost"),
        ("cut link P[1]-P[0]", "heal link P[1]-P[0]"),
    ],
)
def test_refused(tmp_path, enabled, disabled):
    path = tmp_path / "spec.dsc"
    for label, is_met in ((enabled, False), (disabled, True)):
        path.write_text(f"{SPEC}{label}\n")
        report = dscheck.check(path, checks=["example"])
        assert [bool(check.met or check.doubt) for check in report.checks] == [is_met], str(report)


VALUES = """protocol Values
record Entry(term: 0..2, by: P)
message M(entry: Entry, table: map[0..2, bool], last: 0..2?), N
process P[2] ordered:
    var started: bool = false
    var table: map[0..2, bool] in {{0: true, 1: false}, {0: false}}
    action go(to_ in P, k in 1..2) when not started:
        started = true
        send M(Entry(k, self), {0: true, 1: false}, none) to to_
        send N to Q
    on M(entry, table_, last):
        pass
process Q:
    on N:
        pass
process R:
    var idle: bool = true
scenario example:
    given P[0].table = {1: false, 0: true}
    P[0] go (k = 1, to_ = P[1])
    """


def scenario_with(line):
    return dscheck.check_text(f"{VALUES}{line}\n", checks="example")


@pytest.mark.parametrize(
    ("step", "is_enabled"),
    [
        ("P[1] on M(Entry(by = P[0], term = 1))", True),
        ("P[1] on M(Entry(by = P[1], term = 1))", False),
        ("P[1] on M(table = {1: false, 0: true}, last = none)", True),
        ("P[1] on M(table = {1: true, 0: false})", False),
        ("P[1] on M(last = 0)", False),
        ("P[1] go (to_ = P[1], k = 01)", True),
        ("P on M from P", True),
    ],
)
def test_values_are_compared_as_values(step, is_enabled):
    assert [check.met for check in scenario_with(step).checks] == [is_enabled]
    assert [check.met for check in scenario_with(f"refused {step}").checks] == [not is_enabled]


@pytest.mark.parametrize(
    ("step", "error"),
    [
        ("P[1] on M(entry)", "expected `(`, not `entry`"),
        ("P[1] on M(Entry(term, P[0]))", "expected a number, not `term`"),
        ("P[1] on M(Entry(1, 0))", "expected a process of P, not `0`"),
        ("P[1] on M(Entry(1))", "needs all of its 2 fields"),
        ("P[1] on M(last = 3)", "3 is outside 0..2"),
        ("P[1] on M(last = 0..2)", "expected `,` or `)`"),
        ("P[1] on M(lst = 1)", "a field of M"),
        ("P[1] on M(Entry(1, P[0]), {}, none, 1)", "has only 3 fields"),
        ("P[1] on M from Q", "no such step has a message M from Q to P"),
        ("P[1] on N", "is not a step of this spec"),
        ("P[1] go (started = true)", "has no parameter or choice `started`"),
        ("P[1] go (k = true)", "expected a number"),
        ("P[1] go (k = 1, k = 2)", "is given two values"),
        ("N from P[0] to Q", "a delivery begins with its receiver"),
        ("cut link P[0]-R", "there is no link"),
        ("Q on N from P[0], P[1]", "only a quorum handler"),
        ("N from P[0], P[1] is lost", "only a quorum handler"),
        ("P[1] on M(last = 1) and M(last = 2)", "only a quorum handler"),
        ("P[1] go, again", "only a handler"),
        ("P[1] go (k = 0)", "under any settings"),
        ("P[1] go (k = 0), crashing in mid-step", "under any settings"),
    ],
)
def test_a_step_that_cannot_exist_is_an_error(step, error):
    report = scenario_with(f"refused {step}")
    assert not report.checks
    assert error in str(report)


def judged(report):
    """Return how the only `refused` line of a scenario that is otherwise met was judged."""
    if not report.checks:
        assert "DS0520" in str(report)
        return "error"
    (result,) = report.checks
    assert result.met or result.doubt
    return "warning" if result.doubt else "possible"


@pytest.mark.parametrize("values", ["1..LAST", "1..last()", "Small", "{len(P)}"])
def test_a_parameter_outside_a_range_that_settings_can_change_is_vacuous(values):
    declarations = "const LAST = 2\ntype Small = 1..LAST\ndef last() = LAST\nrecord"
    spec = VALUES.replace("record", declarations).replace("k in 1..2", f"k in {values}").replace("k = 1", "k = 2")
    (result,) = dscheck.check_text(f"{spec}refused P[1] go (k = 0)\n", checks="example").checks
    assert [(warning.kind, warning.text) for warning in result.warnings] == [
        ("doubt", "`P[1] go (k = 0)` may be refused in every state: no such step was found under these settings")
    ]


@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_every_printed_label_denotes_its_step(seeds):
    for seed in seeds:
        features = [*FEATURE_SETS.values(), replace(EVERYTHING, quorums=True)]
        assert_labels_denote_their_steps(system_of(random_spec(seed, features[seed % len(features)])), seed)


@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 50)])
def test_every_label_of_a_quorum_of_ordinary_messages_denotes_its_step(seeds):
    for seed in seeds:
        assert_labels_denote_their_steps(system_of(random_tally_spec(seed)), seed)


@pytest.mark.slow
@pytest.mark.parametrize("path", sorted((ROOT / "specs").glob("*.dsc")), ids=lambda path: path.stem)
def test_every_label_of_a_shipped_spec_denotes_its_step(path):
    checked = read_spec(SourceFile.read(path))
    for plan in plans_of(checked, {})[:3]:
        assert_labels_denote_their_steps(lower(checked, plan.configuration), 0)


def assert_labels_denote_their_steps(system, seed):
    random = Random(seed)
    checked = read_spec(system.source)
    matcher = StepMatcher(system)
    describer = Describer(system, layout_of(system))
    states = initial_states(system)[0]
    for _ in range(20):
        if not states:
            break
        state = random.choice(states)
        enabled = list(transitions(system, state))
        for transition in random.sample(enabled, min(6, len(enabled))):
            step = describer.step(state, transition)
            rule, bindings = system.rules[transition.rule], describer.shown_bindings(transition)
            for label in (step.label, step.full_label):
                assert matcher.fit(matcher.parse(label), rule, step, bindings) is Fit.WHOLE, label
                assert can_denote_step(checked, system, matcher.parse(label)), label
                assert not is_impossible(checked, matcher, matcher.parse(label)), label
        states = [transition.successor for transition in enabled if transition.successor is not None]


def test_no_step_counts_as_refused_after_a_failure():
    spec = "protocol P\nprocess A:\n    var x: 0..1 = 1\n    action go:\n        x += 1\n"
    lines = "scenario s:\n    A go\n    expect violates range\n    refused A go\n"
    (result,) = dscheck.check_text(spec + lines, checks="s").checks
    assert result.reason.endswith("`A go` cannot be tried after a failure")


REPEATED = """protocol Repeated
process P:
    var total: 0..9 = 0
    action go when total == 0:
        for round in 1..2:
            choose x in {round, round + 1}:
                total = 2 * total + x
    action once:
        if total == 0:
            choose x in {1, 2}:
                total = x
        else:
            choose x in {1, 2}:
                total = x
scenario example:
    """


@pytest.mark.parametrize(
    ("lines", "met"),
    [
        ("refused P go (x = 1)", False),
        ("refused P go (x = 1, x = 3)", False),
        ("refused P go (x = 3, x = 1)", True),
        ("P go (x = 1, x = 3); expect P.total == 5", True),
        ("P go (x = 2, x = 2); expect P.total == 6", True),
        ("P go (x = 2); expect P.total in {4, 6}", True),
    ],
)
def test_a_pattern_sees_every_value_of_a_choice_in_a_loop(lines, met):
    (check,) = dscheck.check_text(REPEATED + lines.replace("; ", "\n    ") + "\n", checks="example").checks
    assert check.met is met, check.reason
    assert met or "`P go (x = 1, x = " in check.reason


def test_two_values_of_a_choice_that_is_made_once_are_an_error():
    assert "`x` is given two values" in str(dscheck.check_text(REPEATED + "refused P once (x = 1, x = 2)\n"))


@pytest.mark.parametrize("threshold", ["", "1"])
@pytest.mark.parametrize("guard", [" when 1 / v == 1:", ":\n        require 1 / v == 1"])
@pytest.mark.parametrize(
    ("lines", "met"),
    [
        ("refused S on M(0) from C[0]", False),
        ("refused S on M(0) from C[1]", True),
        ("refused S on M(1)", True),
        ("S on M(0) from C[0]\n    expect violates division", True),
    ],
)
def test_a_handler_whose_guard_fails_is_enabled_for_its_message(threshold, guard, lines, met):
    spec = f"""protocol Failing
message M(v: 0..1) kept
process C[2]:
    action go:
        send M(0) to S
process S:
    on {threshold} M(v){guard}
        pass
scenario example:
    C[0] go
    {lines}
"""
    assert [check.met for check in dscheck.check_text(spec, checks="example").checks] == [met]


PERSISTENT = """protocol Persistent
message M kept, Vote kept
process C[2]:
    action go:
        send M to S
        send Vote to S
process S:
    on M:
        pass
    on 1 Vote:
        pass
scenario example: faults.crash.S = 1, faults.recover.S = 1, faults.byzantine.C = 1, deadlock = """


@pytest.mark.parametrize("deadlock", ["true", "false"])
@pytest.mark.parametrize(
    ("lines", "met"),
    [
        ("refused S on M, again", True),
        ("S on M from C[0]; refused S on M, again", False),
        ("S on Vote from C[0]; refused S on Vote, again", False),
        ("S crashes; refused M finds S down", False),
        ("refused S on Vote from Byzantine C[1]", False),
    ],
)
def test_refused_sees_the_steps_that_no_property_needs_to_distinguish(deadlock, lines, met):
    steps = "".join(f"    {line}\n" for line in ("C[0] go", *lines.split("; ")))
    (result,) = dscheck.check_text(f"{PERSISTENT}{deadlock}\n{steps}", checks="example").checks
    assert result.met is met


@pytest.mark.parametrize(("lines", "met"), [("", False), ("S on Vote", True)])
def test_refused_sees_the_redelivery_of_a_queued_vote(lines, met):
    spec = f"""protocol Queued
message Vote kept
process C[2]:
    action go:
        send Vote to S
process S:
    on 2 Vote:
        pass
scenario example: network.order = fifo
    C[0] go
    {lines}
    refused S on Vote from C[0], again
"""
    assert [check.met for check in dscheck.check_text(spec, checks="example").checks] == [met]


@pytest.mark.parametrize("step", ["on M({})", "go (k = {})"])
@pytest.mark.parametrize(
    ("value", "exists"), [("[{0: 1}]", True), ("[{0: 1, 0: 1}]", True), ("[{}, {}]", False), ("[{0: 0, 0: 1}]", False)]
)
def test_a_refused_collection_that_no_step_can_have_is_reported(step, value, exists):
    spec = f"""protocol Shapes
message M(l: list[map[0..1, 0..1], 1])
process P:
    var options: set[list[map[0..1, 0..1], 1]] = {{}}
    action go(k in options):
        send M(k) to P
    on M(l):
        pass
scenario example:
    refused P {step.format(value)}
"""
    otherwise = "warning" if step.startswith("go") else "error"
    assert judged(dscheck.check_text(spec, checks="example")) == ("possible" if exists else otherwise)


@pytest.mark.parametrize(
    ("declared", "settings", "fault", "expected"),
    [
        ("M kept", "network.loss = 1", "lost", "error"),
        ("M kept", "network.loss = 1, network.order = fifo", "lost", "error"),
        ("M", "network.loss = 1, network.duplicate = unlimited", "lost", "warning"),
        ("M kept", "network.duplicate = 1", "duplicated", "warning"),
        ("M kept", "network.order = fifo, network.duplicate = 1", "duplicated", "possible"),
        ("M", "network.loss = 1", "lost", "possible"),
        ("M", "", "lost", "warning"),
    ],
)
def test_a_refused_fault_that_is_no_step_for_a_persistent_message_is_reported(declared, settings, fault, expected):
    spec = f"""protocol Persistent
message {declared}
process P:
    action go:
        send M to P
    on M:
        pass
scenario example: {settings}
    refused M is {fault}
"""
    assert judged(dscheck.check_text(spec, checks="example")) == expected


@pytest.mark.parametrize(
    ("body", "step", "met"),
    [
        ("if y == 0:; pick({1, 2})|else:; pick({0})", "go (x = 1)", False),
        ("if y == 0:; pick({1, 2})|else:; pick({0})", "go (x = 0)", True),
        ("if y == 0:; if y == 1:;  return|pick({1})", "go (x = 1)", False),
        ("pick({0})|pick({1})", "go (x = 1)", False),
        ("pick({0})|pick({1})", "go (x = 0, x = 1)", False),
        ("pick({0})|pick({1})", "go (x = 1, x = 0)", True),
        ("pick({0})|pick({1})", "go (x = 0, x_2 = 1)", False),
        ("pick({0})|pick({1})", "go (x_2 = 0)", True),
        ("pick({0})|choose x_2 in {1}:; y = x_2", "go (x = 1)", True),
        ("choose x in {0}:; y = x|send M to P|pick({0})", "go (x = 0, x = 0)", False),
        ("if y == 0:; send M to P|else:; send M to P", "go (M leaves = true)", False),
        ("pick({0})", "put (x = 1)", True),
    ],
)
def test_a_refused_line_names_a_choice_as_the_spec_does_although_its_label_is_numbered(body, step, met):
    statements = body.replace("|", "\n        ").replace(";  ", "\n" + " " * 16).replace("; ", "\n" + " " * 12)
    spec = f"""protocol Choices
message M
process P:
    var y: 0..2 = 0
    def pick(values):
        choose x in values:
            y = x
    action go:
        {statements}
    action put(x in {{y}}):
        pick({{1}})
        send M to P
    on M:
        pass
scenario example: faults.crash = 1, faults.torn = true
    refused P {step}
"""
    (result,) = dscheck.check_text(spec, checks="example").checks
    assert bool(result.met or result.doubt) is met


@pytest.mark.parametrize(
    ("action", "choices", "met"),
    [
        ("go:|assert y == 1|pick({0, 1})", "x = 1", False),
        ("go:|pick({0})|assert y == 1", "x = 1", True),
        ("go:|pick({0})|assert y == 1|pick({1})", "x = 0, x = 1", False),
        ("go:|pick({0})|assert y == 1|pick({1})", "x = 1, x = 1", True),
        ("go:|for n in 0..1:|    pick({n})|    assert y == 1", "x = 1", False),
        ("go(x in {1 / y}):|pass", "x = 1", False),
        ("go(k in {y}):|assert y == 1|pick({1})", "k = 1, x = 1", True),
    ],
)
def test_a_step_that_fails_before_a_choice_is_not_refused_for_any_of_its_values(action, choices, met):
    declaration = action.replace("|", "\n        ")
    spec = f"""protocol Failing
process P:
    var y: 0..2 = 0
    def pick(values):
        choose x in values:
            y = x
    action {declaration}
scenario example:
    refused P go ({choices})
"""
    (result,) = dscheck.check_text(spec, checks="example").checks
    assert bool(result.met or result.doubt) is met


@pytest.mark.parametrize(
    ("handler", "step", "met"),
    [
        ("size Vote(v)", "Vote(0)", False),
        ("size Vote(v)", "Vote(9)", False),
        ("size Vote(v)", "Vote(0) from P", True),
        ("1 Vote(v) when 1 / size == 1", "Vote(0)", True),
    ],
)
def test_a_quorum_whose_threshold_fails_is_not_refused_for_fields_that_nobody_sent(handler, step, met):
    spec = f"""protocol Thresholds
message Vote(v: 0..9) kept
process P:
    var size: 0..1 = 0
    on start:
        send Vote(1) to P
    on {handler}:
        size = 1
scenario example:
    refused P on {step}
"""
    (result,) = dscheck.check_text(spec, checks="example").checks
    assert result.met is met


ROUTES = """protocol Routes
message M
process P[2]:
    clock {clock}
    var at: {stamp}? = none
    action go when at == none:
        at = now
        send M to others
    on M:
        at = now
scenario example:
    P[0] go
    refused {step}
"""


@pytest.mark.parametrize(
    ("clock", "step", "expected"),
    [
        ("lamport", "P[0] on M to P[1]", "only one receiver"),
        ("lamport", "P[1] on M to P[0] to P[1]", "only one receiver"),
        ("lamport", "M to P[1] finds P[0] down", "only one receiver"),
        ("lamport", "P[1] on M to P[1]", "is enabled, not refused"),
        ("lamport", "P on M to P[1]", "is enabled, not refused"),
        ("lamport", "P[1] on M to P", "is enabled, not refused"),
        ("lamport", "P[0] crashes, crashing in mid-step", "can crash in mid-step"),
        ("lamport", "M is lost, crashing in mid-step", "can crash in mid-step"),
        ("lamport", "M from Byzantine P[0] is lost", "never in flight"),
        ("lamport", "P[1] on M from Byzantine P[0], again", "never in flight"),
        ("lamport", "P[1] on M @1", "is enabled, not refused"),
        ("lamport", "P[1] on M @[1, 0]", "with such a timestamp"),
        ("vector", "P[1] on M @[1, 0]", "is enabled, not refused"),
        ("vector", "P[1] on M @1", "with such a timestamp"),
        ("vector", "P[1] on M @[1]", "with such a timestamp"),
    ],
)
def test_a_refused_line_whose_parts_fit_no_step_is_an_error(clock, step, expected):
    spec = ROUTES.format(clock=clock, stamp="stamp" if clock == "lamport" else "vector[P]", step=step)
    report = dscheck.check_text(spec, checks="example")
    assert expected in str(report)
    assert bool(report.checks) == ("enabled" in expected)


@pytest.mark.parametrize(
    ("fields", "second", "expected"),
    [("v, w", "0, 1", "error"), ("v, each w", "1, 0", "error"), ("v, each w", "0, 1", "possible")],
)
def test_refused_votes_that_differ_in_a_common_field_are_an_error(fields, second, expected):
    spec = f"""protocol Mixed
message Vote(term: 0..1, last: 0..1) kept
process P[2]:
    action go:
        send Vote(0, 0) to P
    on 2 Vote({fields}):
        pass
scenario example:
    refused P[0] on Vote(0, 0) from P[0] and Vote({second}) from P[1]
"""
    assert judged(dscheck.check_text(spec, checks="example")) == expected


INSTANCES = """protocol Instances
message Vote(term: 0..1, last: 0..1) kept, M
process P[3]:
    var on_duty: bool = false
    action go(k in {0, 2}, peer in others) when on_duty:
        send Vote(0, 0) to P
        send M to P
        if k == 0:
            choose x in {0, 1}:
                pass
        else:
            choose y in {0, 1}:
                pass
    on 2 Vote(v, each w) when on_duty:
        pass
    on M when on_duty:
        pass
scenario example: network.cut = 1, network.heal = 1, network.loss = 1, faults.byzantine = 1
    refused """


@pytest.mark.parametrize(
    ("possible", "impossible"),
    [
        ("P[0] go (k = 2)", "P[0] go (k = 1)"),
        ("P[0] go (peer = P[2])", "P[0] go (peer = P[0])"),
        ("P[0] go (y = 1)", "P[0] go (x = 1, y = 1)"),
        ("heal link P[1]-P[0] (a = P[0])", "heal link P[0]-P[1] (a = P[1])"),
        ("M from P[1] is lost (sender = P[1])", "M from P[1] is lost (sender = P[2])"),
        ("P[0] on Vote(1) (v = 1)", "P[0] on Vote(1) (v = 0)"),
        ("P on Vote(0, 0) from P[1] and Vote(0, 1) from P[2]", "P on Vote(0, 0) from P[1] and Vote(0, 1) from P[1]"),
        ("P[0] on M from Byzantine P", "P[0] on M from Byzantine P[0]"),
        ("P[0] go", "P[0] go, crashing in mid-step"),
    ],
)
def test_a_refused_line_that_matches_no_rule_instance_is_an_error_unless_settings_exclude_it(possible, impossible):
    found = [judged(dscheck.check_text(f"{INSTANCES}{step}\n", checks="example")) for step in (possible, impossible)]
    assert found == ["possible", "warning" if "mid-step" in impossible else "error"]


@pytest.mark.parametrize(
    ("clock", "stamp", "expected"),
    [("lamport", "7", "possible"), ("lamport", "-1", "error"), ("vector", "[-1, 0]", "error")],
)
def test_a_refused_negative_timestamp_is_an_error(clock, stamp, expected):
    spec = ROUTES.format(clock=clock, stamp="stamp" if clock == "lamport" else "vector[P]", step=f"P on M @{stamp}")
    assert judged(dscheck.check_text(spec, checks="example")) == expected


def test_the_end_of_redeliveries_is_a_possible_step():
    assert_labels_denote_their_steps(system_of((ROOT / "tests/cases/consensus/quorum_owed_once.dsc").read_text()), 0)


@pytest.mark.parametrize(("line", "chosen", "is_met"), [(6, 1, True), (6, 0, False), (7, 1, False)])
def test_a_saved_scenario_may_name_a_tie_by_its_line(line, chosen, is_met):
    spec = f"""protocol Tie
process C:
    var tally: map[0..1, 0..1] = {{}}
    var won: list[0..1, 1] = []
    action decide when len(tally) == 2 and not won:
        won.append(max(tally.keys(), key = tally.get))
    action vote(v in 0..1):
        tally[v] = 1
scenario saved:
    C vote (v = 0)
    C vote (v = 1)
    C decide (value_in_line_{line} = {chosen})
    expect 1 in C.won
"""
    assert dscheck.check_text(spec, checks="saved").ok == is_met
