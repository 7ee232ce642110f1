"""Partial-order reduction preserves results, or is not applied."""

from contextlib import suppress
from dataclasses import replace

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.options import Limits
from dscheck.model_checking.engines.errors import Prevented
from dscheck.model_checking.engines.reductions import partial_order
from dscheck.model_checking.engines.reductions.description import describe_reductions
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.domains import Id, Int, Optional, Set
from dscheck.model_checking.semantics.replay import replay
from tests.support.fixtures.native import ROOT
from tests.support.fixtures.partial_order_mutants import MISTAKES, make
from tests.support.fixtures.reducible_specs import ricart_agrawala
from tests.support.fixtures.sweeps import assert_exercised, further_seeds
from tests.support.generators import protocols as generator
from tests.support.generators.racing_protocols import racing_protocol
from tests.support.oracles import voting
from tests.support.oracles.unreduced_search import agree, compared, systems

SPECS = sorted((ROOT / "specs").glob("*.dsc"))


def two(first, second, rest="", messages="", final="true"):
    """Build a protocol of P and Q. `|` separates the lines of their steps."""

    def process(name, steps):
        lines = ["var x: 0..2 = 0", "var y: 0..2 = 0", *steps.replace(": ", ":\n        ").split(" | ")]
        return "\n    ".join([f"process {name}:", *lines])

    return f"protocol Two\n{messages}\n{process('P', first)}\n{process('Q', second)}\n{rest}\nfinal: {final}\n"


RAISE, MARK = "action lift when x == 0: x = 1", "action mark when y == 0: y = 1"
# The protocol that exposes each mutant: its text, or the seed of a racing protocol.
SHOWN_BY = {
    "a witness is not sought": two(RAISE, MARK, "reachable early: P.x < Q.y"),
    "a violation is not shortened": 5,
    "results are not compared": 14,
    "nothing overtakes in a bag": 14,
    "a cycle puts all others off": 17,
    "a branch is lost": 23,
    "what is sent does not count": 52,
    "properties see nothing": 74,
    "a negation keeps the slope": 101,
    "an action ends the silence": 104,
    "only the next move is asked": 165,
    "a failure is overtaken": two(f"{RAISE} | action insist: assert x == 1", MARK),
    "old and new are one": two(RAISE, MARK, "step early: P.x == old(P.x) or Q.y == 0"),
    "standing still is right": two(RAISE, MARK, "step last: old(Q.y) == 0"),
    "guards see nothing": two(
        f"{RAISE} | action again when x == 1: x = 2",
        f"timer alarm | {MARK} |     start alarm | on timeout alarm: x = 1 | action insist: assert x == 0",
        "assume alarm waits until P.x == 1",
    ),
    "a queue is a bag": two(
        f"{RAISE} |     send A to Q | {MARK} |     send B to Q",
        "on A: x = 1 | on B: assert x == 1",
        "network:\n    order fifo",
        "message A, B",
    ),
    "messages go round": two(f"{RAISE} |     send A to P | on A: send A to P", MARK, messages="message A"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("mistake", MISTAKES)
def test_each_mutant_is_caught(mistake, monkeypatch):
    shown = SHOWN_BY[mistake]
    (system,) = systems(shown if isinstance(shown, str) else racing_protocol(shown))
    compared(system, "order")
    make(mistake, monkeypatch)
    with pytest.raises(AssertionError):
        compared(system, "order")


@pytest.mark.second_tier
def test_prioritised_steps_are_reported():
    system = ricart_agrawala()
    whole, less = compared(system, "all")
    assert (whole.statistics.states, less.statistics.states) == (2_357, 664)
    assert list(describe_reductions(system))[-2:] == ["partial order", f"  {less.notes[0]}"]
    assert less.notes[0] == "partial-order reduction prioritises steps of Node: enter, on Request, on Ok"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("more", "options", "reason"),
    [
        ("always reachable entry: exists p in Node: p.used == 1", {}, "`entry` is a liveness property"),
        ("chance cost: exists p in Node: p.used == 1", {}, "cost is a property of whole executions"),
        ("invariant busy: silence or (exists p in Node: p.used == 1)", {}, "busy reads the network state"),
        ("", {"limits": Limits(max_depth=30)}, "beyond the depth limit"),
    ],
)
def test_an_inapplicable_reduction_gives_its_reason(more, options, reason):
    found = explore_system(ricart_agrawala(2, more), reduce="order", **options)
    assert found.statistics.complete
    assert found.notes[-1].startswith("reduction `order` was not applied")
    assert found.notes[-1].endswith(reason)


@pytest.mark.second_tier
def test_a_counterexample_is_kept_if_the_unreduced_search_is_too_large():
    system = ricart_agrawala(more="invariant late: not (forall p in Node: p.used == 1 and p.place == idle)")
    found = explore_system(system, reduce="values,order", limits=Limits(max_states=900))
    replay(system, found.violations["late"].schedule)
    assert "not all interleavings were explored, so shorter runs may exist" in found.notes


@pytest.mark.slow
def test_ricart_agrawala_with_five_nodes():
    found = explore_system(ricart_agrawala(5), reduce="all")
    assert (found.statistics.complete, found.statistics.states, found.violations) == (True, 2_119_869, {})


def smaller(candidates, reduce, most=5_000):
    """Assert that the small systems give the same results when reduced. Return how many have fewer states."""
    limits = Limits(max_states=most, max_depth=100)
    small = (
        candidate
        for candidate in candidates
        if explore_system(candidate, reduce="none", limits=limits).statistics.complete
    )
    pairs = (compared(system, reduce) for system in small)
    return sum(less.statistics.states < whole.statistics.states for whole, less in pairs)


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["order", "values,order,symmetry"])
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(5), *further_seeds(0, 50)])
def test_racing_protocols_agree(reduce, seeds):
    assert smaller((systems(racing_protocol(seed))[0] for seed in seeds), reduce) > 3


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(12), *further_seeds(0, 100)])
def test_protocols_with_dead_messages_agree(seeds):
    assert agree("order,dead", seeds) > len(seeds) // 10


@pytest.mark.slow
@pytest.mark.parametrize(("part", "parts"), [(0, 70), *((part, 10) for part in range(10))])
def test_generated_and_voting_protocols_agree(part, parts, monkeypatch):
    monkeypatch.setattr(partial_order, "MAX_LOCAL_STEPS", 60_000)
    features = generator.Features(timers=True, faults=True, failing=False)
    texts = [generator.random_spec(seed, features) for seed in range(200)]
    for network in ("order fifo", "order unordered", "duplicate"):
        handlers = (voting.handlers_of(seed, quorums=network == "duplicate") for seed in range(50))
        texts += (voting.text_of(handler, network=network) for handler in handlers)
    assert_exercised(lambda text: smaller(systems(text)[:1], "order"), texts[part::parts], witness=texts[200])


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["order", "all"])
@pytest.mark.parametrize("spec", SPECS, ids=lambda path: path.stem)
def test_shipped_specs_agree(spec, reduce, monkeypatch):
    """The properties that would prevent the reduction are removed."""
    monkeypatch.setattr(partial_order, "MAX_LOCAL_STEPS", 200_000)
    for system in systems(spec.read_text("utf-8")):
        kept = (prop for prop in system.properties if not prop.instances and prop.kind not in {"chance", "mean"})
        safety = replace(system, properties=tuple(kept))
        with suppress(Refused):
            partial_order.check_applicable(safety)
            smaller([safety], reduce, 70_000)


CRASHING = """
protocol Crashing
message Ping
process Node[3]:
    var seen: 0..2 = 0
    var sent: bool = false
    action go when not sent:
        sent = true
        send Ping to others
    on Ping:
        seen += 1
faults:
    crash up to 1 of Node
final: true
"""


def test_moves_are_prioritised_after_a_crash_has_spent_the_budget():
    whole, reduced = compared(systems(CRASHING)[0], "order")
    assert reduced.statistics.transitions < whole.statistics.transitions


POST, FIFO = "on start: send A to Q", "network:\n    order fifo"
GATE, OPEN = "shared var gate: bool = false", "action unlock when not gate: gate = true"
INSIST = "action insist: assert x == 1"
# Each has a violation, a witness or a branch that is lost if some step is wrongly prioritised.
RACES = {
    **{name: shown for name, shown in SHOWN_BY.items() if isinstance(shown, str)},
    **{
        claim: two(RAISE, MARK, f"invariant it: {claim}")
        for claim in (
            "not (P.x == 0 and Q.y == 1)",
            "P.x == 0 implies Q.y == 0",
            "P.x - Q.y >= 0",
            "Q.y <= P.x",
            "(P.x, 1) >= (Q.y, 1)",
            "(P.x == 0 and 1 / (1 - Q.y) == 1) or Q.x == 0",
            "forall k in 0..40: P.x + k >= Q.y",
        )
    },
    "a computed index": two(
        "action lift when y == 0: y = 1",
        "var peer:Peer = Peer.first",
        f"process Peer[2] ordered:\n    var x: 0..1 = 0\n    {RAISE}\n{GATE}\n"
        f"process S:\n    {OPEN}\ninvariant it: Q.peer.x == 1 or not gate",
    ),
    "an action goes round": two("action spin: x = 1 - x", INSIST),
    "a delivery goes round": two("on start: send A to P | on A: send A to P", INSIST, messages="message A"),
    "a message overtakes in a bag": two(
        f"{POST} |     send B to Q", "on A: x = 1 | on B: assert x == 1", messages="message A, B"
    ),
    "an action overtakes a queue": two(POST, f"on A: x = 1 | {INSIST}", FIFO, "message A"),
    "one step sends in two orders": two(
        f"{RAISE} | {MARK} |     if x == 0:     send B to Q |     send A to Q |     if x == 1:     send B to Q",
        "on A: x = 1 | on B: assert x == 1",
        FIFO,
        "message A, B",
    ),
    "a branch needs the other order": two(f"{RAISE} | {MARK} |     if x == 0:     pass", MARK),
    "a guard opens later": two(f"{RAISE} | action insist when gate: assert x == 1", OPEN, GATE),
    "a guard closes later": two("action lift when not gate: x = 1", OPEN, GATE, final="P.x == 1"),
    "a handler waits": two(POST + f" | {OPEN}", "on A when not gate: x = 1", GATE, "message A", "Q.x == 1"),
    "a step writes a shared variable": two(
        f"{RAISE}, gate = true", "action look: assert gate", f"{GATE}\nprocess R:\n    var y: 0..1 = 0\n    {MARK}"
    ),
    "a crash enables a step": two(
        f"{RAISE} | action insist when crashed(Q): assert x == 1", MARK, "faults:\n    crash up to 1 of Q"
    ),
    "a loss is left": two(POST, "on A: x = 1", "network:\n    loss up to 1", "message A", "Q.x == 1"),
    "copies are unlimited": two(POST, "on A: x += 1", "network:\n    duplicate", "message A"),
    "crashes are unlimited": two(
        f"{RAISE} | action insist when crashed(Q): assert x == 1", MARK, "faults:\n    down up to 1 of Q"
    ),
    "an invariant needs silence": two(
        f"{POST} | {RAISE}", "on A: pass", "invariant it: silence implies P.x == 1", "message A"
    ),
    "a timer waits for silence": two(
        f"timer t after silence | {POST} |     start t | {RAISE} | on timeout t: assert x == 1",
        "on A: pass",
        messages="message A",
    ),
    "a premise is never true": two(RAISE, MARK, "reachable first: P.x == 1\ninvariant it: P.x == 2 implies P.y == 0"),
    "a timeout is released": two(
        RAISE, f"timer t | on start: start t | on timeout t: pass | {MARK}", "assume t waits until P.x == 1"
    ),
}


@pytest.mark.parametrize("name", RACES)
def test_reduced_search_keeps_the_order_that_matters(name):
    whole, _ = compared(*systems(RACES[name]), "order")
    assert whole.statistics.complete


def test_violation_at_the_depth_limit_is_found():
    (system,) = systems(two(RAISE, INSIST))
    assert explore_system(system, reduce="order", limits=Limits(max_depth=1)).violations


COUNT = "action count_up when x < 9: x += 1"


@pytest.mark.parametrize(
    ("claim", "outcome"),
    [("reachable it: P.x == 8 and Q.x == 9", "unknown"), ("invariant it: P.x + Q.x < 18", "violated")],
)
def test_limit_in_the_unreduced_search_keeps_only_what_is_known(claim, outcome):
    (system,) = systems(two(COUNT, COUNT, claim).replace("0..2", "0..9"))
    found = explore_system(system, reduce="order", limits=Limits(max_states=30))
    assert (found.outcomes["it"], found.statistics.complete) == (outcome, False)


def test_each_goal_is_sought_in_all_interleavings():
    goals = "reachable early: P.x == 0 and Q.y == 1\nreachable late: P.x == 0 and Q.y == 9"
    _, less = compared(*systems(two(RAISE, "action mark when y < 9: y += 1", goals).replace("0..2", "0..9")), "order")
    assert less.witnesses.keys() == {"early", "late"}


@pytest.mark.parametrize(
    ("name", "changes"), [("lift", {"process": None}), ("crash", {"kind": "action"}), ("spend", {"kind": "loss"})]
)
def test_rule_that_may_affect_every_process_at_any_time_is_refused(name, changes):
    rest = "shared var n: 0..1 = 1\nfaults:\n    crash up to 1 of Q"
    (system,) = systems(two(RAISE, "action spend when n > 0: pass", rest))
    partial_order.check_applicable(system)
    rules = tuple(replace(rule, **changes) if rule.name == name else rule for rule in system.rules)
    with pytest.raises(Prevented):
        partial_order.check_applicable(replace(system, rules=rules))


@pytest.mark.parametrize("step", ["action unlock: gate = true", "action pick(v in {0, 1}) when gate: x = v"])
def test_process_whose_results_depend_on_a_shared_variable_is_not_isolated(step):
    (system,) = systems(two(step, MARK, GATE))
    assert not partial_order.is_isolated(system, "P")


def test_invariant_that_reads_the_network_is_refused():
    with pytest.raises(Refused):
        partial_order.check_applicable(*systems(two(POST, "on A: pass", "invariant it: silence", "message A")))


def prioritised(system):
    moves = (move for one in partial_order.order_of(system).precedences for own in one.moves.values() for move in own)
    return {system.rules[rule].name for move in moves for rule in move.rules}


def test_step_that_may_fail_is_not_prioritised():
    (system,) = systems(two("action pick(v in {0, 1}) when x == 0: x = 1 / v", MARK))
    assert prioritised(system) == {"mark"}


def test_step_that_may_repair_the_failure_of_a_release_is_not_prioritised():
    (system,) = systems(two(RAISE, MARK, "step it: 1 / P.x == 1"))
    releases = tuple(replace(prop, kind="release") for prop in system.properties if prop.name == "it")
    assert prioritised(replace(system, properties=releases)) == {"mark"}


def test_cycles_are_sought_without_the_ids_that_symmetry_permutes():
    (system,) = systems(CRASHING)
    node = Id("Node", 3)
    nameless = partial_order._id_abstraction(system, (Optional(node), Set(node), Int(0, 1)))
    assert nameless((0, frozenset({1}), 1)) == nameless((1, frozenset({2}), 1)) != nameless((1, frozenset({2}), 0))
