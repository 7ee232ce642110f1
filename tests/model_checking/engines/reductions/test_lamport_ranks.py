"""Ranks of Lamport timestamps, compared with the search of exact clocks."""

from dataclasses import replace
from itertools import count, islice

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.limits import SearchEnd
from dscheck.base.options import CheckOptions, Limits, NativeOptions
from dscheck.base.property_kinds import Claim
from dscheck.model_checking.engines.ranking import as_stored
from dscheck.model_checking.engines.reductions import lamport_ranks, proof_order
from dscheck.model_checking.engines.reductions.lamport_ranks import ranked_system
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lowering.context import TRUE
from dscheck.model_checking.pipeline import check_paths, check_text, resume
from dscheck.model_checking.semantics.replay import replay
from dscheck.model_checking.semantics.step import initial_states, transitions
from tests.support.fixtures.doubted import met_by_search
from tests.support.fixtures.ranked_searches import ONE_THREAD, counts, is_proved_by_ranks, searched
from tests.support.fixtures.reducible_specs import ENDLESS_LOCK, HOARDING, LOCK
from tests.support.fixtures.sweeps import further_range
from tests.support.generators.protocols import EVERYTHING, random_liveness_spec, random_spec
from tests.support.generators.protocols.timestamps import random_timestamp_spec
from tests.support.oracles.agreement import system_of
from tests.support.oracles.unreduced_search import lengths

# Both clocks show 1, but ranks also let them differ.
TWINS = """protocol Twins
shared var first: stamp? = none
process P[2]:
    clock lamport
    var x: stamp? = none
    fair action take when x == none:
        if first != none:
            {}
        x = now
        if first == none:
            first = now
def differ() = exists p in P, q in P: p.x != none and q.x != none and p.x != q.x
{}
"""

# Every message may go to the second handler, because each has a new timestamp. All have the same rank.
RESENDING = """protocol Resending
message M(ts: stamp)
process A:
    clock lamport
    fair action again:
        send M(now) to B
process B:
    var got: bool = false
    strong fair on M(ts):
        got = true
    on M(ts):
        pass
network:
    capacity 1 block
eventually arrives: B.got
"""

# Some message is always deliverable, but neither stays so.
ALTERNATING = """protocol Alternating
message M(ts: stamp)
process A:
    clock lamport
    var sent_at: list[stamp, 2] = []
    var turn: 0..1 = 0
    var got: bool = false
    fair action post when len(sent_at) < 2:
        sent_at += [now]
        send M(now) to self
    action flip:
        turn = 1 - turn
    on M(ts) when len(sent_at) == 2 and ts == sent_at[turn]:
        got = true
eventually arrives: A.got
"""


def checked(text, reduce):
    (check,) = check_text(
        text, CheckOptions(reduce=reduce, native=ONE_THREAD, limits=Limits(max_states=200_000))
    ).checks
    return check


@pytest.fixture
def unconfirmed(monkeypatch):
    """Keep the exact search that follows a proof from deciding a small check again."""
    monkeypatch.setattr(proof_order, "RANK_BUDGETS", (1,))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("statement", "declaration", "outcome"),
    [
        ("pass", "invariant same: not differ()", "holds"),
        ("pass", "reachable apart: differ()", "violated"),
        ("pass", "eventually apart: differ()", "violated"),
        ("pass", "always reachable apart: differ() or forall p in P: p.x != none", "holds"),
        ("pass", "invariant idle: differ() implies first != none", "unknown"),  # Its left side is never true.
        ("pass", "bound b: differ() implies fired(take) <= 2\ntight b", "violated"),
        ("assert first == now", "", "holds"),
        ("require first != now", "final: forall p in P: p.x != none", "deadlock"),
    ],
)
def test_a_run_that_only_ranks_allow_decides_nothing(statement, declaration, outcome):
    ranked, exact = (checked(TWINS.format(statement, declaration), reduce) for reduce in ("ranks", "none"))
    assert ranked.outcome == exact.outcome == outcome
    assert ranked.warnings == exact.warnings


@pytest.mark.usefixtures("unconfirmed")
@pytest.mark.parametrize("text", [RESENDING, ALTERNATING], ids=["resending", "alternating"])
def test_messages_that_differ_in_a_timestamp_keep_their_own_fairness(text):
    assert checked(text, "ranks").outcome == checked(text, "none").outcome == "violated"


@pytest.mark.parametrize(
    ("statement", "is_refused"),
    [
        ("require first != now", True),
        ("let t = now\n            require first != t", True),
        ("if first == now:\n                require false", True),
        ("require first != none", False),
    ],
)
def test_a_requirement_that_depends_on_now_is_refused_without_an_exact_guard(statement, is_refused):
    system = system_of(TWINS.format(statement, ""))
    (plain,) = system_of(TWINS.format("pass", "")).rules
    system = replace(system, rules=(replace(system.rules[0], guard=plain.guard),), properties=())
    assert is_proved_by_ranks(searched(system, "ranks")) != is_refused


def test_exact_clocks_take_over_from_too_many_timestamps():
    check = checked(HOARDING, "ranks")
    assert (check.outcome, check.statistics.states) == ("holds", 41)


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "ends"), [(LOCK, True), (ENDLESS_LOCK, False)], ids=["once", "endless"])
def test_ranks_prove_all_properties_of_a_lock(text, ends):
    check = checked(text, "ranks")
    assert check.outcome == ("holds" if ends else "unknown")
    assert met_by_search(check)
    assert ["`final:`" in warning.text for warning in check.warnings] == ([] if ends else [True])
    assert check.statistics.states < 10_000


@pytest.mark.second_tier
def test_ranks_give_the_same_counts_on_any_number_of_threads():
    system = system_of(LOCK + "\ncheck c: ENTRIES = 2 expect holds")
    one, four = (searched(system, "auto", native=NativeOptions(workers=many)) for many in (1, 4))
    assert is_proved_by_ranks(one)
    assert counts(one) == counts(four)


@pytest.mark.second_tier
@pytest.mark.parametrize("reduce", ["auto", "ranks"])
def test_a_checkpoint_of_ranks_resumes_with_the_same_counts(reduce, tmp_path, monkeypatch):
    monkeypatch.setattr(proof_order, "_ranked_attempts", lambda basic, *_: iter([basic]))
    spec = tmp_path / "lock.dsc"
    spec.write_text(LOCK + "\ncheck c: ENTRIES = 3 expect holds", "utf-8")
    options = CheckOptions(reduce=reduce, native=ONE_THREAD, limits=Limits(max_states=500_000))
    saving = replace(ONE_THREAD, checkpoint=tmp_path / "saved")
    (whole,) = check_paths([spec], options).checks
    (part,) = check_paths([spec], replace(options, limits=Limits(max_states=60_000), native=saving)).checks
    (resumed,) = resume(tmp_path / "saved", CheckOptions(native=ONE_THREAD, limits=options.limits)).checks
    assert (part.met, resumed.met, counts(resumed)) == (None, True, counts(whole))


@pytest.mark.second_tier
def test_the_runtime_ranks_like_the_definition():
    compared = 0
    for text in map(random_timestamp_spec, range(40)):
        try:
            system = ranked_system(replace(system_of(text), properties=()))
        except Refused:
            continue
        result = searched(system, "none", 400)
        if result.end is not SearchEnd.EXHAUSTED:
            continue
        level = set(as_stored(system, initial_states(system)[0]))
        seen = set()
        while level:
            seen |= level
            level = set(as_stored(system, (one.successor for state in level for one in transitions(system, state))))
            level -= seen
        assert result.statistics.states == len(seen), text
        compared += 1
    assert compared >= 5


def proofs_that_agree(text, reduce):
    """Compare one protocol. Return whether ranks proved something, or None if it has no clock or is too large.

    One violation ends a proof, so ranks get each property alone. No exact search may correct what they claim.
    """
    system = system_of(text)
    if not any(variable.role == "clock" for variable in system.variables):
        return None
    exact = searched(system, "none", 4_000)
    if exact.end is not SearchEnd.EXHAUSTED:
        return None
    false = [prop for prop in system.properties if prop.name in exact.violations]
    try:
        ranked = ranked_system(system)
    except Refused:
        ranked = None
    for prop in false if ranked else ():
        assert searched(replace(ranked, properties=(prop,)), "none", 20_000).end is not SearchEnd.EXHAUSTED, text
    true = [prop for prop in system.properties if prop not in false]
    finite = [prop for prop in system.properties if prop.claim is not Claim.LIVENESS]
    is_proved = False
    for properties in (true, finite):
        reduced = searched(replace(system, properties=tuple(properties)), reduce, 20_000)
        names = {prop.name for prop in properties} if exact.unevaluated else reduced.outcomes.keys()
        for name in names:
            assert reduced.outcomes[name] is exact.outcomes[name], text
            assert lengths(reduced).get(name) == lengths(exact).get(name), text
        for run in (*(one.schedule for one in reduced.violations.values()), *reduced.witnesses.values()):
            replay(system, run)
        is_proved |= is_proved_by_ranks(reduced)
    return is_proved


def generated(seed):
    """Return mostly protocols about timestamps, and some with all other constructs of the language."""
    features = replace(EVERYTHING, byzantine=False, chance=False, failing=False)
    others = {0: random_spec, 1: random_liveness_spec}
    return others[seed % 5](seed, features) if seed % 5 in others else random_timestamp_spec(seed)


@pytest.mark.second_tier
@pytest.mark.usefixtures("unconfirmed")
@pytest.mark.parametrize(
    ("first_seed", "wanted"),
    [
        (0, 6),
        pytest.param(0, 12, marks=pytest.mark.slow),
        *(pytest.param(seed, 100, marks=pytest.mark.slow) for seed in further_range(1000, 1000)[::1000]),
    ],
)
def test_ranks_agree_with_exact_clocks_on_generated_protocols(first_seed, wanted):
    reductions = ("ranks", "values,ranks,symmetry")
    results = (proofs_that_agree(generated(seed), reductions[seed % 2]) for seed in count(first_seed))
    proofs = list(islice((result for result in results if result is not None), wanted))
    assert sum(proofs) >= wanted // 3


def test_step_without_a_tick_may_read_the_previous_timestamp():
    text = """protocol Unticked
process A:
    clock lamport
    var first: stamp? = none
    ghost var second: stamp? = none
    action take when first == none:
        first = now
    action observe when first != none:
        second = now
invariant distinct: A.second == none or A.second != A.first
"""
    assert checked(text, "ranks").outcome == checked(text, "none").outcome == "violated"


@pytest.mark.parametrize(
    "statements",
    [
        "if is_later:\n            second = now\n        second = now",
        "if now != first:\n            second = first\n            is_later = true",
    ],
)
def test_ranks_let_every_read_of_now_see_a_new_timestamp(statements):
    system = system_of(f"""protocol Later
process A:
    clock lamport
    var first: stamp? = none
    var second: stamp? = none
    var is_later: bool = false
    action take when first == none:
        first = now
    action again when first != none and second == none:
        {statements}
invariant same: not A.is_later and (A.second == none or A.second == A.first)
""")
    assert searched(ranked_system(system), "none").end is not SearchEnd.EXHAUSTED


@pytest.mark.parametrize(
    "rest",
    [
        "process B[2]:\n    clock vector\n    var at: vector[B]? = none\n    action look when at == none: at = now",
        "process B:\n    var n: 0..1 in 0..1\n    on start: assert n == 0",
    ],
    ids=["vector clock", "failing start"],
)
def test_system_that_ranks_do_not_simulate_is_refused(rest):
    with pytest.raises(Refused):
        ranked_system(system_of(TWINS.format("pass", rest)))


def test_requirement_on_a_timestamp_keeps_it_in_the_fairness_of_a_delivery():
    def keys(text):
        system = system_of(text)
        system = replace(system, rules=tuple(replace(rule, guard=TRUE) for rule in system.rules))
        return sum(len(obligation.key) for rule in ranked_system(system).rules for obligation in rule.obligations)

    unguarded = ALTERNATING.replace(" when len(sent_at) == 2 and ts == sent_at[turn]:", ":\n        {}")
    assert keys(unguarded.format("if ts not in sent_at: defer")) == keys(unguarded.format("pass")) + 1


@pytest.mark.parametrize(
    ("declaration", "limits"), [("always reachable apart: differ()", Limits()), ("", Limits(max_depth=9))]
)
def test_ranks_are_not_attempted_for_a_trap_or_under_a_depth_limit(declaration, limits):
    result = explore_system(system_of(TWINS.format("pass", declaration)), limits=limits, reduce="ranks")
    assert result.notes[-1].startswith("reduction `ranks` was not applied")


def test_initial_state_with_too_many_timestamps_is_refused(monkeypatch):
    monkeypatch.setattr(lamport_ranks, "MAX_STORED", 0)
    with pytest.raises(Refused):
        ranked_system(system_of(HOARDING.replace("    action add", "    on start: all_seen = {now}\n    action add")))
