"""An `if` around members selects them by constants. Checks continue on indented lines, and name sets of properties."""

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.editors.lsp.document import analyse_document
from dscheck.editors.lsp.names import name_at
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_spec
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.semantics.explaining.explain import source_of
from tests.support.fixtures.parsing import parse_text
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.protocols.variants import MODES, random_variants
from tests.support.oracles import interpreter
from tests.support.oracles.agreement import assert_same_observations, observations, oracle_observations, system_of
from tests.support.oracles.tlc import assert_confirmed, cross_checked, needs_tlc

SPEC = """protocol Modes

enum Mode = quick | slow | timed

const MODE = quick
const PARTS = 0

message Done

process Worker:
    var n: 0..3 = 0
    timer alarm

    if MODE == quick:  # the default
        action jump when n == 0:
            n = 3
    # The next two are safe.
    elif MODE == slow:
        action walk when n == 0:
            n = 1
            send Done to self

        on Done:
            n = 2

        if PARTS > 0:
            action split(i in 0..2 / PARTS) when n == 0:
                n = i
    else:
        on start:
            start alarm

        on timeout alarm:
            n = 2

invariant low: Worker.n < 3
invariant typed: Worker.n >= 0
reachable two: Worker.n == 2
final: Worker.n > 0

properties SAFETY = {low, typed}
properties ALL = {SAFETY, two}

check jumps: only = SAFETY expect violates low
check others:
    MODE in {slow, timed},  # each in turn
    only = ALL
    expect holds
check plain: expect violates low
"""


def formatted(text):
    return format_spec(SourceFile("spec.dsc", text))


def codes(text):
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", text))
    return [diagnostic.code for diagnostic in error.value.diagnostics]


def test_each_variant_is_met_without_a_warning():
    checks = check_text(SPEC, CheckOptions()).checks
    assert [(check.met, check.warnings) for check in checks] == [(True, ())] * 4
    assert read_spec(SourceFile("spec.dsc", SPEC)).warnings == ()


@pytest.mark.parametrize(("only", "selected"), [("SAFETY", "{low, typed}"), ("{low, ALL}", "{low, two, typed}")])
def test_an_option_selects_every_property_of_a_set(only, selected):
    [check] = check_text(SPEC, CheckOptions(checks=("plain",), constants={"only": only})).checks
    assert check.settings["only"] == selected


@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        ("if MODE == quick:", "if n == 0:", "DS0446"),
        ("elif MODE == slow:", "elif running(alarm):", "DS0446"),
        ("if PARTS > 0:", "if crashed(self):", "DS0446"),
        ("if PARTS > 0:", "if i > 0:", "DS0201"),
        ("if MODE == quick:", "if MODE == 1:", "DS0303"),
        ("on Done:", "var other = false\n        on Done:", "DS0446"),
        ("on Done:", "timer other\n        on timeout other: pass\n        on Done:", "DS0446"),
        ("on Done:", "clock lamport\n        on Done:", "DS0446"),
        ("on Done:", "invariant other: n < 3\n        on Done:", "DS0446"),
        ("on Done:", "def other(): pass\n        on Done:", "DS0446"),
        ("action walk", "action jump", "DS0202"),
        ("on start:", "on start: pass\n        on start:", "DS0202"),
        ("timer alarm\n", "timer alarm\n    on start: pass\n", "DS0202"),
        ("n = i", "n = true", "DS0301"),
        ("{low, typed}", "{low, tpyed}", "DS0208"),
        ("{low, typed}", "{low, ALL}", "DS0208"),
        ("properties ALL = {SAFETY, two}", "properties ALL = {two}\nproperties two = {low}", "DS0202"),
        ("{low, typed}", "{typed}", "DS0422"),
        ("violates low", "violates SAFETY", "DS0208"),
        ("timed},", "timed}", "DS0101"),
    ],
)
def test_a_mistake_is_refused(old, new, code):
    assert codes(SPEC.replace(old, new)) == [code]


SWITCHED = """protocol Switched
const ON = false
const SIZES = {{1, 2}}
message Ping
process Node[2]:
    clock lamport
    durable var n: 0..2 = 0
    var group: set[0..1]? = none
    var queue: list[0..1, 2]? = none
    var limit: 0..1? = none
    var log: list[set[0..1]?, 1] = [none]
    var table: map[0..1, 0..1]? = none
    action ping when n == 0:
        n = 1
        send Ping to others
    on Ping:
        n = 2
{}
faults:
    crash up to 1 of Node
    recover up to 1 of Node
final: true
"""
STEPS = {
    "optional set": "action a(x in group): n = x",
    "optional list": "action a(x in queue): n = x",
    "optional map": "action a(x in table): n = x",
    "optional bound": "action a(x in 0..limit): n = x",
    "optional parameter": "action a(s in log, x in s): n = x",
    "method": "action a(x in 0..log.index({0})): n = x",
    "slice": "action a(x in queue[1:]): n = x",
    "start that sends": "on start:\n            send Ping to others",
    "start that returns": "on start:\n            x = n\n            if x: return\n            send Ping to others",
    "recovery that sends": "on recover:\n            n = 0\n            send Ping to others",
}


@pytest.mark.parametrize(
    ("head", "step"),
    [
        *(pytest.param("if ON:", step, id=name) for name, step in STEPS.items()),
        pytest.param("if not ON: pass\n    else:", STEPS["start that sends"], id="else"),
        pytest.param("if 0 in SIZES:", STEPS["start that sends"], id="compound constant"),
    ],
)
def test_a_switched_off_step_has_no_effect(head, step):
    written = SWITCHED.format(f"    {head}\n        {step}")
    assert observations(system_of(written), 2) == observations(system_of(SWITCHED.format("")), 2)


def test_no_crash_interrupts_a_switched_off_hook():
    text = SWITCHED.replace("faults:", "faults:\n    torn")
    written = text.format("    if ON:\n        on start: send Ping to others")
    assert observations(system_of(written), 1) == observations(system_of(text.format("")), 1)


def test_a_hook_that_is_switched_on_ticks():
    written = SWITCHED.format("    if not ON:\n        on start: send Ping to others")
    plain = SWITCHED.format("    on start: send Ping to others")
    assert observations(system_of(written), 2) == observations(system_of(plain), 2)


def test_a_switched_off_quorum_has_no_threshold():
    text = """protocol Votes
const K = 0
message Vote
process Node[2]:
    var done = false
    on start:
        send Vote to Node
    if K > 0:
        on (2 / K) Vote: done = true
    else:
        on 1 Vote: done = true
final: all(p.done for p in Node)
check both: K in {0, 1} expect holds
"""
    assert [check.met for check in check_text(text, CheckOptions()).checks] == [True, True]


@needs_tlc
@pytest.mark.slow
@pytest.mark.parametrize("name", ["optional set", "optional list", "start that sends"])
def test_tlc_agrees_on_a_switched_off_step(name, tmp_path):
    text = SWITCHED.format(f"    if ON:\n        {STEPS[name]}")
    assert_confirmed(cross_checked(text, None, tmp_path))


@pytest.mark.parametrize(
    ("head", "when", "quoted"),
    [
        ("if ON:", "", "ON"),
        ("if ON:", " when n == 0 or n == 1", "ON and (n == 0 or n == 1)"),
        ("if not ON: pass\n    else:", "", "ON"),
        ("if 1 in SIZES: pass\n    else:", " when n == 0", "not (1 in SIZES) and n == 0"),
    ],
)
def test_a_forbidden_call_quotes_the_condition_of_its_variant(head, when, quoted):
    system = system_of(SWITCHED.format(f"    {head}\n        action off{when}: n = 2"))
    [rule] = (rule for rule in system.rules if rule.name == "off")
    assert system.source.words(rule.when.span) == quoted


def test_an_explanation_negates_the_condition_of_an_else():
    system = system_of(SWITCHED.replace("false", "true").format("    if ON: pass\n    else:\n        action a: n = 2"))
    [rule] = (rule for rule in system.rules if rule.name == "a")
    assert system.source.words(source_of(rule.when.condition)) == "not ON"


def test_formatting_keeps_the_layout():
    assert formatted(SPEC) == SPEC
    assert formatted(SPEC.replace("only = ALL", "only=ALL,")) == SPEC


def test_properties_is_still_a_name():
    text = "protocol P\nconst SIZES = {\nproperties}\nconst properties = 1\ncheck c: properties = 2 expect holds"
    assert read_spec(SourceFile("spec.dsc", text)).constants.keys() == {"properties"}


@pytest.mark.parametrize("suffix", ["", "invariant broken: missing\n"], ids=["checked", "parsed"])
@pytest.mark.parametrize(
    ("use", "declaration"),
    [
        ("MODE == slow", "MODE = quick"),
        ("PARTS > 0", "PARTS = 0"),
        ("i\n    else", "i in"),
        ("alarm\n\n        on timeout", "alarm\n\n    if"),
        ("typed}\nproperties", "typed: Worker"),
        ("ALL\n    expect", "ALL = {"),
    ],
)
def test_the_language_server_finds_the_declaration(use, declaration, suffix):
    parsed = analyse_document(SourceFile("spec.dsc", SPEC + suffix)).parsed
    assert name_at(parsed, SPEC.index(use)).declared.start == SPEC.index(declaration)
    assert {"jump", "split"} <= {member.name for symbol in parsed.outline for member in symbol.inner}


@pytest.mark.parametrize(
    "seeds", [range(1), pytest.param(range(1, 6), marks=pytest.mark.second_tier), *further_seeds(6, 30)]
)
def test_a_variant_has_the_transitions_of_its_steps_alone(seeds):
    for seed in seeds:
        for mode in MODES:
            written, selected = random_variants(seed, mode)
            assert observations(system_of(written), 3) == observations(system_of(selected), 3), written
        assert parse_text(formatted(written)) == parse_text(written)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 20)])
def test_the_interpreter_agrees(seeds):
    for seed in seeds:
        written, selected = random_variants(seed, MODES[seed % 3])
        graph = interpreter.explore(selected, 200)
        assert graph.levels > 1
        assert_same_observations(observations(system_of(written), graph.levels), oracle_observations(graph), written)


@needs_tlc
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_tlc_agrees(seed, tmp_path):
    text = random_variants(seed, MODES[seed % 3])[0].replace("expect holds", "expect violates unbreakable")
    text = text.replace("{low,", "{unbreakable, low,") + "invariant unbreakable: true\n"
    assert_confirmed(cross_checked(text, None, tmp_path))


@pytest.mark.parametrize(
    ("old", "new", "advised", "repaired"),
    [
        ("action walk", "action jump", "rename it", "action stroll"),
        (
            "    timer alarm\n",
            "    timer alarm\n    if PARTS > 0:\n        on start: n = 1\n",
            "in its body",
            "    timer alarm\n",
        ),
        ("invariant low:", "if PARTS == 0:\n    invariant low:", "implies", "invariant low: PARTS == 0 implies"),
        (
            "    timer",
            "    var kind: (quick | slow)? = none\n    timer",
            "enum",
            "    var kind: Mode? = none\n    timer",
        ),
        ("    timer", "    var kind: quick | slow? = none\n    timer", "enum", "    var kind: Mode? = none\n    timer"),
    ],
    ids=["action twice", "hook twice", "property", "optional enum", "optional enum without brackets"],
)
def test_a_first_draft_gets_advice_that_works(old, new, advised, repaired):
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", SPEC.replace(old, new)))
    assert advised in error.value.diagnostics[0].help
    assert read_spec(SourceFile("spec.dsc", SPEC.replace(old, repaired)))


def test_a_comma_is_offered_between_the_lines_of_a_check():
    text = SPEC.replace("timed},", "timed}")
    with pytest.raises(SpecError) as error:
        read_spec(SourceFile("spec.dsc", text))
    [problem] = error.value.diagnostics
    assert "comma" in problem.help
    assert f"{text[: problem.span.start]},{text[problem.span.end :]}" == SPEC


@pytest.mark.parametrize(("other", "exit_code"), [("on Vote(v)", 2), ("on 1 Vote(v)", 1)])
def test_ordinary_handler_of_another_variant_cannot_hide_the_bug_of_a_quorum(other, exit_code):
    text = f"""protocol Split
const QUORUM = true
message Vote(v: 0..1) kept
process Voter[2]:
    var voted = false
    action vote(v in 0..1) when not voted:
        voted = true
        send Vote(v) to Learner
process Learner:
    var decided: 0..1? = none
    if QUORUM:
        on 1 Vote(v):
            assert decided == none or decided == v
            decided = v
    else:
        {other} when decided == none:
            decided = v
network:
    order fifo
final: true
"""
    assert dscheck.check_text(text).exit_code() == exit_code
