"""The text of exported modules. These tests do not need TLC."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.model_checking.tla import formulas
from dscheck.model_checking.tla.export import export_check
from tests.support.fixtures.manual import ROOT
from tests.support.oracles.tlc import plan_of


def shipped(spec, check=None):
    return export_check(*plan_of((ROOT / f"specs/{spec}.dsc").read_text("utf-8"), check))


def test_module_and_configuration(golden):
    exported = shipped("paxos", "forgets_its_promise")
    golden("paxos.tla", exported.module)
    golden("paxos.cfg", exported.configuration)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "check", "expected"),
    [
        ("peterson", "two", set()),
        ("lamport_mutex", "two", {"network"}),
        ("lamport_mutex", "lossy", {"network", "Lose"}),
        ("lamport_mutex", "crash", {"network", "downSet", "Purge"}),
    ],
)
def test_only_the_needed_operators_are_defined(spec, check, expected):
    names = set(formulas.names_in(shipped(spec, check).module))
    assert names & {"network", "Lose", "downSet", "Purge", "Cut", "keptMsgs"} == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "check", "keyword"),
    [
        ("lamport_mutex", "two", "bound cost"),
        ("lamport_mutex", "two", "tight cost"),
        ("lamport_mutex", "all", "N = every"),
        ("selfish_mining", None, "chance "),
        ("chubby_lease", None, "timing lease_math"),
    ],
)
def test_omissions_are_named_with_their_lines(spec, check, keyword):
    exported = shipped(spec, check)
    omission = next(omission for omission in exported.omissions if keyword in omission.text)
    assert keyword in (ROOT / f"specs/{spec}.dsc").read_text("utf-8").splitlines()[omission.line - 1]
    assert f"Not exported (line {omission.line})" in exported.module


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "statement",
    ["if x > 1:\n            x = (x + x) % 3", "if x > 1:\n            choose y in 0..x:\n                x = y"],
)
def test_consecutive_branches_do_not_multiply(statement):
    def size(repetitions):
        body = f"        {statement}\n" * repetitions
        module = export_check(*plan_of(f"protocol P\nprocess A:\n    var x: 0..2 = 2\n    action a:\n{body}")).module
        return len(module.split())

    assert size(40) < 2.2 * size(20)


@pytest.mark.parametrize(("sign", "expected"), [("+", "{1}"), ("-", "{}"), ("&", "{}")])
def test_an_untyped_empty_left_operand_is_neutral_only_in_a_union(sign, expected):
    body = f"    action a:\n        let nothing = {{}}\n        x = nothing {sign} {{1}}\n"
    module = export_check(*plan_of(f"protocol P\nprocess A:\n    var x: set[0..1] = {{0}}\n{body}")).module
    assert f"x' = {expected}" in module


@pytest.mark.parametrize(("weights", "is_checked"), [("w", True), ("same(w)", True), ("[w][0]", True), ("m", False)])
def test_equal_keys_among_weights_are_checked_where_the_map_is_built(weights, is_checked):
    body = f"let w = {{0: 1, 0: 2}}\n        m = w\n        choose x in {weights} by chance:\n            pass"
    text = (
        f"protocol P\ndef same(v) = v\nprocess A:\n    var m: map[0..1, 0..2] = {{}}\n    action a:\n        {body}\n"
    )
    assert ("Cardinality(DOMAIN (0 :> 2 @@ 0 :> 1)) # 2" in export_check(*plan_of(text)).module) == is_checked


@pytest.mark.parametrize(
    ("formula", "negated"),
    [
        (r"a = 1 /\ (b \/ ~c)", r"a # 1 \/ (~b /\ c)"),
        ("<<a < b>> = t", "<<a < b>> # t"),
        (r"\A p \in S : p > 0", r"~(\A p \in S : p > 0)"),
        (r"~(a)[1]", "(a)[1]"),
        (r"S \subseteq T", r"~(S \subseteq T)"),
    ],
)
def test_negation(formula, negated):
    assert formulas.negation(formula) == negated


def test_the_symbols_of_an_instantiated_module_are_not_dependencies():
    names = formulas.names_in("INSTANCE Abstract WITH\n    failure <- None,\n    v <- mapped")
    assert names == ("INSTANCE", "Abstract", "WITH", "None", "mapped")


TIMED = """protocol Timed
message M
process Node:
    var done: bool = false
    timer t = 2
    on start:
        start t
    on timeout t:
        send M to self
    on M:
        done = true
eventually ends: Node.done
progress soon: true ~> Node.done within 3
"""


def test_timed_export_has_deadlines_and_names_its_liveness_properties_as_omitted():
    exported = export_check(*plan_of(TIMED))
    assert [(item.name, item.kind) for item in exported.properties] == [
        ("soon", "invariant"),
        ("deadlock", "invariant"),
    ]
    assert [omission.text for omission in exported.omissions] == [
        "`eventually ends`, a liveness property of a timed check"
    ]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (TIMED.replace("message M", "message M kept"), "the persistent message `M`"),
        (TIMED + "check c: expect holds within 3 steps", "TLC would count ticks as steps"),
        (TIMED + "check c: constraint not Node.done expect holds", "its constraint would stop time"),
        (TIMED + "check c: timers.t = 20, clock.drift = 0.01 expect holds", "takes 202,000 ticks"),
    ],
)
def test_timed_check_that_ticks_cannot_express_is_refused(text, reason):
    with pytest.raises(SpecError) as raised:
        export_check(*plan_of(text))
    (problem,) = raised.value.diagnostics
    assert reason in problem.message
    assert problem.help


@pytest.mark.parametrize("name", ["freshMsgs", "keptMsgs", "pendingVotes"])
def test_a_variable_named_like_one_of_the_network_is_renamed(name):
    text = f"protocol P\nprocess A:\n    var {name}: bool = false\n    action a:\n        {name} = true\n"
    assert f"A_{name}' = TRUE" in export_check(*plan_of(text)).module
