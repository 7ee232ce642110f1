"""Runs of real programs have other ids, bounds and events than a spec has."""

import asyncio
from contextlib import nullcontext
from pathlib import Path

import pytest

import dscheck

RAFT = Path(__file__).parents[2] / "specs" / "raft_elections.dsc"
ORDERS = """protocol Orders
type Order = 0..1
process Shop:
    var paid: set[Order] = {}
    var shipped: set[Order] = {}
    var total: 0..9 = 0
    action pay(id in Order) when id not in paid:
        paid += {id}
    action ship(id in Order) when id in paid - shipped:
        shipped += {id}
    action tip(amount in 1..3) when total < 5:
        total += amount
"""
CANDIDATES = """protocol Candidates
const TERMS = 2 in 1..2
process Node[2]:
    durable var term: 0..TERMS = 0
    var role: follower | candidate = follower
    action campaign when term < TERMS:
        term += 1, role = candidate
    action resign when role == candidate:
        role = follower
faults:
    crash up to 0 of Node
final: true
"""


@pytest.fixture
def spec(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return lambda text: (Path("spec.dsc").write_text(text), "spec.dsc")[1]


def conformance(records, spec):
    (trace,) = dscheck.verify(records, spec=spec, checks=["conformance"]).traces
    return trace.findings[0]


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ("pay:ord_a pay:ord_b ship:ord_b", "accepted"),
        ("pay:ord_a ship:ord_b", "rejected"),
        ("pay:ord_a ship:ord_a ship:ord_a pay:ord_b pay:ord_c", "rejected"),
        ("pay:8f3a11c9 pay:48213377 ship:48213377", "accepted"),
        ("pay:48213 pay:48214 ship:48213", "accepted"),
        ("pay:48213 ship:48214", "rejected"),
        ("pay:48213 pay:48214 pay:48215", "unknown"),
        ("pay:0 pay:48213", "rejected"),
        ("pay:2", "rejected"),
        ("tip:500", "unknown"),
        ("tip:1 tip:500", "rejected"),
        ("pay:0 ship:ord_a", "rejected"),
        ("pay:NaN", "rejected"),
        ("pay:ord_a pay:ord_b pay:ord_c", "unknown"),
        ("tip:much", "unknown"),
    ],
)
@pytest.mark.parametrize("number", [str, int])
def test_distinct_ids_are_distinct_values(spec, steps, outcome, number):
    pairs = (step.split(":") for step in steps.split())
    pairs = ((name, number(id_) if id_.isdecimal() else id_) for name, id_ in pairs)
    records = [
        {"node": "Shop", "action": name, "args": {"amount" if name == "tip" else "id": id_}} for name, id_ in pairs
    ]
    assert conformance(records, spec(ORDERS)).outcome == outcome


@pytest.mark.parametrize(
    ("variable", "may_ship", "effect", "steps", "outcome"),
    [
        ("last: Order = 0", "id == last", "last = id", "pay:a ship:a", "accepted"),
        ("last: Order = 0", "id == last", "last = id", "ship:a", "unknown"),
        ("last: Order? = none", "id == last", "last = id", "ship:a", "rejected"),
        ("stock: set[Order] = {1, 2}", "id in stock", "stock += {id}", "ship:a", "unknown"),
        ("free: set[Order] = {o for o in Order}", "id in free", "free -= {id}", "pay:a ship:a", "rejected"),
        ("next: Order = 1", "id == next", "next += 1", "ship:a", "unknown"),
        ("total: 0..3 = 0", "total > 0", "total += count", "pay:a ship:b ship:c ship:d", "accepted"),
        ("total: 0..3 = 0", "total > 0", "total += count", "ship:a", "rejected"),
    ],
)
def test_ids_decide_only_if_the_spec_treats_their_values_alike(spec, variable, may_ship, effect, steps, outcome):
    text = f"""protocol Orders
type Order = 0..3
process Shop:
    var {variable}
    action pay(id in Order, count in 0..3):
        {effect}
    action ship(id in Order, count in 0..3) when {may_ship}:
        pass
"""
    pairs = (step.split(":") for step in steps.split())
    records = [{"node": "Shop", "action": name, "args": {"id": id_, "count": 1}} for name, id_ in pairs]
    assert conformance(records, spec(text)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("paid", "outcome"), [("ord_a", "accepted"), ("ord_b", "rejected")])
def test_an_id_has_the_same_value_in_a_variable(spec, paid, outcome):
    record = {"node": "Shop", "action": "pay", "args": {"id": "ord_a"}, "vars": {"paid": [paid]}}
    assert conformance([record], spec(ORDERS)).outcome == outcome


@pytest.mark.parametrize("id_", ["ord_a", 48213])
@pytest.mark.parametrize(("nobody", "outcome"), [(0, "accepted"), ("", "unknown")])
def test_a_variable_may_have_a_named_value_beside_ids(spec, id_, nobody, outcome):
    text = """protocol Orders
process Shop:
    var last: 0..3 = 0
    action pay(id in 0..3):
        last = id
"""
    record = {"node": "Shop", "action": "pay", "args": {"id": id_}, "vars": {"last": id_}}
    assert conformance([{**record, "vars_before": {"last": nobody}}], spec(text)).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("id_", ["ord_a", 48213])
def test_an_id_differs_from_a_number_in_another_field(spec, id_):
    record = {"node": "Shop", "action": "pay", "args": {"id": id_}, "vars": {"paid": [0]}}
    assert conformance([record], spec(ORDERS)).outcome == "rejected"


@pytest.mark.parametrize("id_", ["ord_a", 48213])
def test_an_id_may_travel_beside_a_number_of_the_same_range(spec, id_):
    text = """protocol Orders
message Pay(id: 0..1, count: 0..1)
process Shop:
    action pay(id in 0..1, count in 0..1):
        send Pay(id, count) to self
    on Pay(id, count):
        pass
"""
    records = [{"node": "Shop", "action": "pay", "args": {"id": id_, "count": count}} for count in (0, 1)]
    assert conformance(records, spec(text)).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("last", "outgrown"), [("resign", {"TERMS": 8}), ("resign resign", None)])
def test_a_bound_is_named_only_if_nothing_else_is_wrong(spec, last, outgrown):
    records = [{"node": "Node[0]", "action": name} for name in ["campaign"] * 5 + last.split()]
    finding = conformance(records, spec(CANDIDATES))
    assert (finding.outcome, finding.data.get("outgrown")) == ("rejected", outgrown)


@pytest.mark.parametrize(("term", "outcome"), [(1, "accepted"), (0, "unknown")])
def test_a_role_beside_an_action_is_an_observation(spec, term, outcome):
    records = [{"node": "Node[0]", "action": "campaign"}, {"node": "Node[0]", "role": "candidate", "term": term}]
    assert conformance(records, spec(CANDIDATES)).outcome == outcome


def test_a_second_vote_is_explained_by_the_guard_of_its_handler():
    def send(node, peer, message):
        return {
            "node": f"Node[{node}]",
            "kind": "send",
            "peer": f"Node[{peer}]",
            "message": message,
            "args": {"term": 1},
        }

    header = {"format": "dscheck-trace/1", "order": "total", "sends_only": True}
    finding = conformance([header, send(0, 1, "RequestVote"), send(1, 0, "RequestVote"), send(1, 0, "Vote")], RAFT)
    assert (finding.outcome, "outgrown" in finding.data) == ("rejected", False)
    assert "vote == none" in finding.reason


def candidates(actions):
    def scenario(world):
        async def main(node):
            for action in actions(node):
                node.action(action)
                await asyncio.sleep(0)

        for number in range(2):
            world.node(f"Node[{number}]", main, restart=True)

    return scenario


@pytest.mark.second_tier
@pytest.mark.parametrize(("other", "notes"), [({}, 0), ({"lock": "L"}, 1)])
def test_a_role_that_the_spec_compares_is_not_called_unchecked(spec, other, notes):
    async def main(node):
        node.action("campaign")
        node.record(role="candidate", term=1, **other)

    def scenario(world):
        for number in range(2):
            world.node(f"Node[{number}]", main)

    result = dscheck.assert_explored(scenario, spec(CANDIDATES), checks=["conformance"], bound=0, samples=0)
    assert ["run: `lock`." in note for note in result.notes if "left unchecked" in note] == [True] * notes


@pytest.mark.second_tier
@pytest.mark.parametrize("settings", [None, {"faults.crash": 0}])
def test_simulated_crashes_set_the_budget_of_the_spec_unless_the_user_has(spec, settings):
    with pytest.raises(dscheck.SimulationFailure) if settings else nullcontext():
        dscheck.assert_explored(
            candidates(lambda _: ["campaign"]), spec(CANDIDATES), settings=settings, crash=1, samples=4
        )


@pytest.mark.second_tier
@pytest.mark.parametrize("has_bug", [False, True])
def test_a_run_that_outgrows_a_bound_does_not_hide_a_bug_in_a_later_run(spec, has_bug):
    def actions(_):
        return ["resign"] if has_bug and asyncio.get_running_loop().time() % 4096 else ["campaign"] * 3

    with pytest.raises(dscheck.SimulationFailure) as failure:
        dscheck.assert_explored(candidates(actions), spec(CANDIDATES), pause=1, samples=0)
    assert ('settings={"TERMS": 4}' in str(failure.value)) == (not has_bug)


SLOTS = """protocol Slots
const LIMIT = 1
const BEYOND = LIMIT + 1
process Pool:
    var used: 0..LIMIT = 0
    action enter when used < LIMIT:
        used += 1
def fits(number) = number <= LIMIT
invariant direct: Pool.used <= LIMIT
invariant derived: Pool.used < BEYOND
invariant called: fits(Pool.used)
invariant other: Pool.used >= 0
check all: expect holds
check unrelated: only = other expect holds
"""


@pytest.mark.parametrize(("check", "readers"), [("all", ["direct", "derived", "called"]), ("unrelated", None)])
def test_the_selected_properties_that_read_an_outgrown_bound_are_named(spec, check, readers):
    records = [{"node": "Pool", "action": "enter"}] * 2
    (finding,) = dscheck.verify(records, spec=spec(SLOTS), check=check).traces[0].answered
    assert (finding.data["outgrown"], finding.data.get("promised_by")) == ({"LIMIT": 2}, readers)


def test_an_assertion_advises_settings_that_it_accepts(spec):
    records = [{"node": "Pool", "action": "enter"}] * 2
    with pytest.raises(AssertionError, match=r'settings={"LIMIT":\s+2}'):
        dscheck.assert_conforms(records, spec(SLOTS), check="unrelated")
    dscheck.assert_conforms(records, spec(SLOTS), check="unrelated", settings={"LIMIT": 2})


@pytest.mark.second_tier
@pytest.mark.parametrize(("check", "headline"), [("all", "used < LIMIT"), ("unrelated", "larger bound")])
def test_a_promised_limit_is_headed_by_the_refused_step(spec, check, headline):
    async def main(node):
        node.action("enter")
        node.action("enter")

    with pytest.raises(dscheck.SimulationFailure) as failure:
        dscheck.assert_explored(lambda world: world.node("Pool", main), spec(SLOTS), check=check, bound=0, samples=0)
    assert headline in str(failure.value).partition("\n")[0]
