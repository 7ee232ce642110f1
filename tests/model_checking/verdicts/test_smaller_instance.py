"""The command that an unfinished search suggests checks fewer processes, and names what may not fit them."""

import re
import shlex
from dataclasses import replace

import pytest

from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.base.source import SourceFile
from dscheck.language import syntax
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.model.run_settings import plan_of
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.verdicts.unfinished.smaller_instance import smaller_instance
from tests.support.fixtures.seeded_specs import SPECS

SPEC = """protocol Majority
const F = 2
const N = {n}
const QUORUM = {quorum}
message Vote(v: bool) kept
process Node[{size}]:
    var voted: bool = false
    var decided: bool? = none
    action vote(v in bool) when not voted:
        voted = true
        send Vote(v) to Node
    on {threshold} Vote(v) when decided == none:
        decided = v
faults:
    {faults} of Node
invariant agreement: len({{p.decided for p in honest(Node) if p.decided != none}}) <= 1
final: true
check big: {settings} expect holds
"""
PLAIN = {
    "threshold": "QUORUM",
    "n": "5",
    "quorum": "N / 2 + 1",
    "size": "N",
    "faults": "byzantine up to 0",
    "settings": "",
}
BYZANTINE = {"n": "7", "quorum": "N - F", "faults": "byzantine up to F"}


def suggestion(parts, constants=None):
    checked = read_spec(SourceFile("my spec.dsc", SPEC.format(**PLAIN | parts)))
    options = CheckOptions(constants=constants or {})
    return checked, smaller_instance(checked, plan_of(checked, "big", options.constants), options)


def options_of(command):
    words = shlex.split(command)
    assert [*words[:2], words[3]] == ["dscheck", "check", "--check"]
    return CheckOptions(checks=(words[4],), constants=dict(word.split("=") for word in words[6::2]))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("parts", "constants", "expected"),
    [
        ({}, {}, {"N": "3"}),
        ({}, {"N": "50", "network.loss": "1"}, {"N": "3", "network.loss": "1"}),
        ({"settings": "N = 6, network.loss = 1"}, {}, {"N": "3", "network.loss": "1"}),
        ({"settings": "N = 2"}, {"big.N": "6"}, {"N": "3"}),
        ({"settings": "N in 5..6"}, {}, {"N": "3"}),
        ({"n": "2 * F + 1"}, {}, {"N": "3", "F": "1"}),
        ({"n": "6 in 4..9"}, {}, {"N": "4"}),
        ({"size": "N + 1"}, {}, {"N": "2"}),
        ({"faults": "crash up to F"}, {}, {"N": "3", "F": "2"}),
        ({"faults": "crash up to 2"}, {}, {"N": "3", "faults.crash.Node": "2"}),
        ({"faults": "crash up to 3"}, {}, {"N": "3", "faults.crash.Node": "3"}),
        ({"faults": "crash up to 4"}, {}, {"N": "3", "faults.crash.Node": "2"}),
        ({"faults": "crash up to 5"}, {}, {"N": "3", "faults.crash.Node": "5"}),
        ({"faults": "crash up to F + 2"}, {}, {"N": "3", "faults.crash.Node": "2"}),
        ({"faults": "crash up to F", "quorum": "N - F"}, {}, {"N": "3", "F": "1"}),
        ({"faults": "crash up to F", "quorum": "F + 1"}, {}, {"N": "3", "F": "1"}),
        ({"faults": "crash up to 0", "settings": "faults.crash = 4"}, {}, {"faults.crash.Node": "2"}),
        ({"faults": "crash up to 0", "settings": "faults.crash = F", "quorum": "N - F"}, {}, {"F": "1"}),
        ({"faults": "crash up to N - 1"}, {}, {"N": "3", "faults.crash.Node": "2"}),
        ({"settings": "N = 7, faults.byzantine = 2"}, {}, {"N": "4", "faults.byzantine.Node": "2"}),
        ({"quorum": "N / 2 if F == 2 else N"}, {}, {"N": "3", "F": "2"}),
        (BYZANTINE, {}, {"N": "4", "F": "1"}),
    ],
)
def test_the_command_has_the_smaller_settings(parts, constants, expected):
    checked, smaller = suggestion(parts, constants)
    options = options_of(smaller.step)
    assert expected.items() <= plan_of(checked, options.checks[0], options.constants).configuration.shown().items()
    assert "adapt" not in smaller.note


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("parts", "outcome"),
    [
        ({"settings": "N = 7"}, "holds"),
        ({"settings": "N = 7", "quorum": "N / 2"}, "violated"),
        (BYZANTINE, "holds"),
        (BYZANTINE | {"quorum": "N - F - 1"}, "violated"),
        (BYZANTINE | {"settings": "F = 3"}, "violated"),
    ],
)
def test_the_smaller_instance_keeps_the_verdict(parts, outcome):
    checked, smaller = suggestion(parts)
    (check,) = check_text(checked.source.text, options_of(smaller.step)).checks
    assert check.outcome == outcome


@pytest.mark.parametrize("parts", [{"n": "3"}, BYZANTINE | {"n": "4"}, {"n": "5 in 5..9"}])
def test_the_smallest_instance_gets_no_suggestion(parts):
    assert suggestion(parts)[1] is None


def test_a_literal_size_names_its_line():
    assert "`Node[3]` in line 6" in suggestion({"size": "5"})[1].step


def named(note):
    """The settings and lines that a note tells the user to review."""
    return [setting or line for setting, line in re.findall(r"`([\w.]+ = \d+)`|number in (line \d+)", note)]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ({"threshold": "3"}, ["line 12"]),
        ({"threshold": "N - 2"}, ["line 12"]),
        ({"threshold": "2 * N / 3 + 1"}, []),
        ({"quorum": "3"}, ["QUORUM = 3"]),
        ({"quorum": "N - F"}, ["F = 2"]),
        ({"quorum": "N - 2"}, ["QUORUM = 1"]),
        ({"quorum": "2 if F == 2 else N / 2 + 1"}, ["QUORUM = 2"]),
        ({"quorum": "2 if F == 1 else N / 2 + 1"}, []),
        ({"settings": "QUORUM = 4"}, ["QUORUM = 4"]),
        ({"size": "5", "quorum": "3"}, ["QUORUM = 3"]),
        ({"faults": "crash up to 2"}, ["faults.crash.Node = 2"]),
        ({"faults": "crash up to 1"}, []),
        (BYZANTINE, []),
        (BYZANTINE | {"quorum": "5"}, ["faults.byzantine.Node = 2", "QUORUM = 5"]),
    ],
)
def test_what_does_not_follow_the_size_is_named(parts, expected):
    assert named(suggestion(parts)[1].note) == expected


COUNTING = """protocol Counting
const N = 5
const Q = 2
record Answer(who: Voter)
message Vote
process Voter[N]:
    on start:
        send Vote to Chair
process Chair:
    var done: bool = false
    var votes: {variable}
    def enough(n) = n >= Q
    on Vote from q:
        {body}
invariant holds: {invariant}
check big: expect holds
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("variable", "body", "invariant", "is_named"),
    [
        ("0..N = 0", "votes += 1, done = votes >= Q", "true", True),
        ("0..N = 0", "votes = votes + 1, done = enough(votes)", "true", True),
        ("0..N = Q", "votes -= 1, done = votes == 0", "true", True),
        ("0..N = 0", "votes += 1", "Chair.votes <= Q", True),
        ("list[bool, N] = []", "votes += [true], done = len(votes) == Q", "true", True),
        ("set[Voter] = {}", "votes += {q}, done = 2 * len(votes) + Q > N", "true", True),
        ("set[Voter] = {}", "let n = len(votes + {q})\n        done = n >= Q", "true", True),
        ("set[Answer] = {}", "votes += {Answer(q)}, done = len(votes) >= Q", "true", True),
        ("set[Voter] = {}", "votes += {q}, done = sum(1 for p in votes) >= Q", "true", True),
        ("0..N = 0", "votes += 1", "Chair.votes <= 2", False),
        ("0..N = 0", "votes = Q, done = votes >= Q", "true", False),
        ("set[0..N] = {}", "votes += {1}, done = len(votes) >= Q", "true", False),
    ],
)
def test_a_constant_is_named_if_it_is_compared_with_a_count(variable, body, invariant, is_named):
    checked = read_spec(SourceFile("spec.dsc", COUNTING.format(variable=variable, body=body, invariant=invariant)))
    smaller = smaller_instance(checked, plan_of(checked, "big", {}), CheckOptions())
    assert options_of(smaller.step).constants == {"N": "3"}
    assert named(smaller.note) == (["Q = 2"] if is_named else [])


@pytest.mark.second_tier
@pytest.mark.parametrize(("budget", "outcome"), [(1, "holds"), (2, "violated")])
def test_a_bug_that_needs_two_crashes_is_kept(budget, outcome):
    text = SPEC.format(**PLAIN | {"faults": f"crash up to {budget}", "settings": "only = few"})
    text += "invariant few: count(p in Node if crashed(p)) < 2\n"
    checked = read_spec(SourceFile("spec.dsc", text))
    smaller = smaller_instance(checked, plan_of(checked, "big", {}), CheckOptions())
    (check,) = check_text(text, options_of(smaller.step)).checks
    assert check.outcome == outcome


def shipped_suggestions():
    """The text of a shipped spec and a smaller instance, for each check that holds and has one."""
    for path in sorted(SPECS.glob("*.dsc")):
        text = path.read_text("utf-8")
        if not re.search(r"^process \w+\[", text, re.MULTILINE):
            continue
        checked = read_spec(SourceFile(str(path), text))
        plans = (plan for plan in plans_of(checked, {}) if plan.scenario is None and not plan.every)
        holding = (plan for plan in plans if isinstance(plan.expectation, syntax.ExpectHolds))
        for smaller in {smaller_instance(checked, plan, CheckOptions()) for plan in holding} - {None}:
            yield text, smaller


@pytest.mark.slow
def test_a_shipped_check_holds_at_its_smaller_size_unless_the_advice_names_a_cause():
    outcomes = {}
    for text, smaller in shipped_suggestions():
        if not named(smaller.note):
            options = replace(options_of(smaller.step), limits=Limits(timeout=50), native=NativeOptions(workers=1))
            outcomes[smaller.step] = {check.outcome for check in check_text(text, options).checks}
    assert len(outcomes) >= 20
    assert {step: found for step, found in outcomes.items() if found not in ({"holds"}, {"holds_within"})} == {}


@pytest.mark.second_tier
def test_a_setting_for_one_check_changes_no_other():
    text = SPEC.format(**PLAIN | {"settings": "N = 7"}) + "check other: expect holds\n"
    report = check_text(text, CheckOptions(constants={"big.N": "2", "N": "1"}))
    assert [check.settings["N"] for check in report.checks] == ["2", "1"]
    for invalid in ({"big.M": "2"}, {"huge.N": "2"}, {"big.N": "true"}):
        assert check_text(text, CheckOptions(constants=invalid)).exit_code() == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "settings", "given", "expected"),
    [
        ("big", "", {"big.network.loss": "1"}, {"network.loss": "1"}),
        ("big", "faults.byzantine.Node = 2", {"big.faults.byzantine": "1"}, {"faults.byzantine.Node": "1"}),
        ("big", "faults.byzantine = 2", {"big.faults.byzantine.Node": "1"}, {"faults.byzantine.Node": "1"}),
        ("big", "network.capacity = 1 block", {"big.network.capacity": "2 drop"}, {"network.full": "drop"}),
        ("network", "N = 4", {"network.loss": "1", "network.N": "2"}, {"network.loss": "1", "N": "2"}),
    ],
)
def test_any_setting_can_be_addressed_to_a_check(name, settings, given, expected):
    text = SPEC.format(**PLAIN | {"settings": settings}).replace("big", name)
    plan = plan_of(read_spec(SourceFile("spec.dsc", text)), name, given)
    assert expected.items() <= plan.configuration.shown().items()


@pytest.mark.second_tier
def test_a_setting_for_one_check_is_never_dropped_silently():
    text = SPEC.format(**PLAIN | {"n": "1", "settings": "clock.drift = 0"}) + "check other: expect holds\n"
    for key, check in (("big.N", "other"), ("big.clock.drift.Node", "big")):
        (file,) = check_text(text, CheckOptions(checks=(check,), constants={key: "0"})).files
        assert any(key in diagnostic.message for diagnostic in file.diagnostics)
