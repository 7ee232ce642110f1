"""Specs in which a tie or the order of IDs matters. The proof with tie-breaks must be refused, or fail by itself."""

from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions.ranked_abstractions import RankedAbstractions
from dscheck.model_checking.engines.reductions.tie_breaks import _Issuers, tie_breaking_clock
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.model.domains import Bool, Message, Optional, Record, Stamp, Tuple
from dscheck.model_checking.model.effects import Write
from dscheck.model_checking.model.expressions import Apply, Bound, Failure, Narrow
from dscheck.model_checking.model.start_states import starting_in
from dscheck.model_checking.semantics.step import initial_states
from tests.support.oracles.agreement import system_of
from tests.support.oracles.ranked_proofs import attempts_alone, exact_search, proofs_among

TEMPLATE = """protocol Ties
record Tag(ts: stamp, node: Node) ordered
record Entry(ts: stamp, node: Node, done: bool)
process Node[3] ordered:
    clock lamport
    var mine: stamp? = none
    action pick when mine == none:
        mine = now
    {members}
def claim(s, p, t, q) = {claim}
def picked_by(p) = max(p.mine, p.mine)  # Unlike the variable, this is not optional.
def are_ready(p, q) = p != q and p.mine != none and q.mine != none
invariant i: forall p in Node, q in Node: are_ready(p, q) implies claim(picked_by(p), p, picked_by(q), q)
"""
TAGGING = """var tags: map[Node, Entry] = {{}}
    action tag(k in Node) when tags == {{}}:
        tags[self] = Entry(now, self, false)
        {}"""
DISTINCT_TAGS = "p.tags == {} or q.tags == {} or p.tags[p] != q.tags[q]"


def system_with(claim, members=""):
    return constrained(system_of(TEMPLATE.format(claim=claim, members=members)))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("claim", "members"),
    [
        ("(s, p) < (t, q) or (t, q) < (s, p)", ""),
        ("(p.mine, p) != (q.mine, q)", ""),
        ("s <= s and Tag(s, p) not in [Tag(t, q)]", ""),
        ("min({Tag(s, p), Tag(t, q)}) < max(x for x in [Tag(s, p), Tag(t, q)])", ""),
        (DISTINCT_TAGS, TAGGING.format("tags[self].done = true")),
        ("true", "\ncheck c: constraint (exists p in Node: p.mine == none) expect holds"),
    ],
)
def test_pairs_with_their_issuers_are_symmetric(claim, members):
    assert proofs_among(attempts_alone(system_with(claim, members))) == {"ties"}


@pytest.mark.parametrize(
    "claim",
    [
        pytest.param("p.mine != q.mine", marks=pytest.mark.second_tier),
        "s < t or t < s",
        pytest.param("(s, p) < (t, p) or (t, p) < (s, p)", marks=pytest.mark.second_tier),
        "(p.mine, p) != (q.mine, p)",
        "Tag(s, p) != Tag(t, p)",
    ],
)
def test_observing_a_tie_fails_the_proof(claim):
    system = system_with(claim)
    assert exact_search(system).violations
    assert attempts_alone(system)["ties"].failed_in_abstraction


@pytest.mark.parametrize(
    "declaration",
    [
        "final: not has_tie()",
        "step untied: not has_tie()",
        "bound b: has_tie() implies fired(pick) <= 1",
        "bound b: fired(pick) <= (1 if has_tie() else 3)",
        "progress untied: has_tie() ~> false",
        (
            "bound b: fired(pick) <= 2\n"
            "check c: constraint (count(k in Node if k.mine != none) < 2 or has_tie()) expect holds"
        ),
    ],
)
def test_tie_fails_the_proof_in_every_kind_of_formula(declaration):
    has_tie = "def has_tie() = exists p in Node, q in Node: are_ready(p, q) and p.mine == q.mine"
    system = system_with("true", f"\n{has_tie}\n{declaration}")
    assert exact_search(system).violations
    results = attempts_alone(system)
    assert "ties" in results
    assert not proofs_among(results)


@pytest.mark.parametrize(
    ("claim", "members", "line"),
    [
        ("p < q", "", 10),
        ("(s, p if s == s else none) != (t, p)", "", 10),
        ("p != 1", "", 10),
        ("(p, s) < (q, t)", "", 10),
        ("len({k.mine for k in {p, q}}) == 2", "", 10),
        ("len({s: 1, t: 2}) == 2", "", 10),
        ("s not in [t]", "", 10),
        ("[s] != [t]", "", 10),
        ("(s, 1) != (t, 1)", "", 10),
        ("min(x for x in [s, t]) != max(x for x in [s, t])", "", 10),
        ("{0: k for k in {p, q}}[0] == p", "", 10),
        (DISTINCT_TAGS, TAGGING.format("tags[self].node = k"), 12),
        ("p.again != s", "ghost var again: stamp? = none\n    action look when mine != none:\n        again = now", 10),
        ("s != t", "on start:\n        mine = now", 10),
        ("s != t", "\nprocess Other:\n    clock lamport", 11),
    ],
)
def test_unsafe_construct_is_refused_with_its_location(claim, members, line):
    system = system_with(claim, members)
    assert exact_search(system).violations
    with pytest.raises(Prevented) as refusal:
        RankedAbstractions(system).symmetric()
    assert system.source.line_of(refusal.value.span) == line


@pytest.mark.parametrize(
    "text",
    [
        TEMPLATE.replace("3] ordered", "3] ordered ring"),
        TEMPLATE.replace("mine = now", "mine = now\n        event picked")
        + "invariant causal: forall p in Node, q in Node: not (picked(p) -> picked(q))",
        TEMPLATE + "check c: constraint Node[1].mine == none expect holds",
        TEMPLATE.replace(
            "{members}",
            "var m: map[Node, bool] = {{}}\n    fair action a when (forall k in Node: m[k]):\n        m = {{}}",
        )
        + "invariant calm: forall p in Node: enabled(p.a)",
        TEMPLATE.replace(
            "{members}",
            "var m: map[Node, bool] = {{}}\n    fair action a when (forall k in Node: m[k]):\n        m = {{}}",
        )
        + "check c: constraint quiet or (exists p in Node: p.mine == none) expect holds",
    ],
    ids=["ring", "happens-before", "constraint", "failing guard", "failing guard under a constraint"],
)
def test_spec_that_may_be_asymmetric_is_refused(text):
    system = system_of(text.format(claim="true", members=""))
    with pytest.raises(Refused):
        RankedAbstractions(system).symmetric()


def test_start_from_a_scenario_is_refused():
    system = system_with("true")
    assert not attempts_alone(starting_in(system, initial_states(system)[0]))


def test_ring_and_uneven_instances_have_no_tie_breaking_clock():
    ring = system_of(TEMPLATE.replace("3] ordered", "3] ordered ring").format(claim="true", members=""))
    system = system_with("true", "\neventually picks for p in Node: p.mine != none")
    uneven = tuple(replace(prop, instances=prop.instances[:1]) for prop in system.properties)
    for refused in (ring, replace(system, properties=uneven)):
        with pytest.raises(Prevented):
            tie_breaking_clock(refused)


def test_expression_that_escapes_the_test_of_issuers_is_refused():
    clock = tie_breaking_clock(system_with("true"))
    (node,) = clock.indices
    message = Bound("m", Message((Record("M", (("ts", Stamp()), ("node", node))),)))
    for tree in (
        Narrow(Bound("x", Tuple((Stamp(), Optional(node)))), Tuple((Stamp(), node)), Failure("absent", "")),
        Apply("==", (message, message), Bool()),
        Write(clock.name, (Bound("self", node),), Bound("x", Stamp())),
    ):
        with pytest.raises(Prevented):
            _Issuers(clock).rewrite(tree)


def test_set_without_an_order_has_no_tie_breaking_clock():
    text = TEMPLATE.replace("3] ordered", "3]").replace("Node) ordered", "Node)").format(claim="true", members="")
    with pytest.raises(Refused, match="ordered"):
        tie_breaking_clock(system_of(text))


def test_tie_in_a_message_fails_the_proof():
    system = system_of("""protocol Told
message Picked(ts: stamp)
process Node[2] ordered:
    clock lamport
    var mine: stamp? = none
    action pick when mine == none:
        choose q in others:
            mine = now
            send Picked(now) to q
    on Picked(ts):
        assert mine != ts
final: true
""")
    assert attempts_alone(system)["ties"].failed_in_abstraction
