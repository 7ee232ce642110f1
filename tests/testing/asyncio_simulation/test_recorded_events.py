"""The trace checks of the events that simulated nodes record."""

import asyncio
from contextlib import nullcontext
from dataclasses import dataclass, field, make_dataclass

import pytest

from dscheck import SimulationFailure, SimulationUnknown, assert_explored
from tests.support.fixtures.asyncio_systems import explore_node, udp
from tests.support.fixtures.recording_nodes import (
    LEADER,
    explore_events,
    explore_records,
    explore_reordered,
    operation,
)

pytestmark = pytest.mark.second_tier


@pytest.mark.parametrize(
    "claims",
    [
        [{"role": "leader", "group": 1}, {"role": "leader", "group": 2}],
        [{"role": "leader", "shard": 1}, {"role": "leader", "shard": 2}],
        [{"lock": "L", "hold": True}, {"lock": "L"}],
        [{"lock": "L", "hold": True}, {"lock": "L", "hold": False, "observes": True}],
        [{"lock": None, "hold": None, "vars": {"lock": "L", "hold": True}}],
        [{"role": "leader", "shard": shard, "vars": {"group": 3}} for shard in (1, 2)],
    ],
)
def test_a_crash_ends_all_leaderships_and_locks_of_its_node(claims):
    def scenario(world):
        restarted = asyncio.Event()

        async def first(node):
            if node.disk.get("has_started"):
                restarted.set()
                return
            node.disk["has_started"] = True
            for claim in claims:
                node.record(**claim)

        async def second(node):
            await restarted.wait()
            for claim in claims:
                node.record(**claim)

        world.node("a", first, restart=True)
        world.node("b", second)

    assert not assert_explored(scenario, crash=1, samples=0).unfinished


@pytest.mark.parametrize("is_found", [False, True])
def test_a_recorded_object_without_equality_equals_itself(is_found):
    class Job:
        def __repr__(self):
            return "Job"

    async def main(node):
        job = Job()
        await node.operation("add", job, asyncio.sleep(0))
        await node.operation("contains", job, asyncio.sleep(0, is_found))

    with nullcontext() if is_found else pytest.raises(SimulationFailure, match="linearizability"):
        assert "`Job`, which has no `__eq__`" in str(explore_node(main, model="set"))


@pytest.mark.parametrize("holders", ["a", "ab"])
def test_a_sole_lock_holder_passes_but_a_lock_per_node_is_unknown(holders):
    async def main(node):
        if node.name in holders:
            node.record(lock=node.name, hold=True)
            node.record(lock=node.name, hold=False)

    with pytest.raises(SimulationUnknown, match="the same lock") if holders == "ab" else nullcontext():
        assert_explored(lambda world: [world.node(name, main) for name in "ab"], samples=2)


def test_a_lock_per_node_in_variables_is_unknown():
    with pytest.raises(SimulationUnknown, match="the same lock"):
        explore_events({name: [{"vars": {"lock": name, "hold": True}}] for name in "ab"}, bound=0)


@dataclass(frozen=True)
class Document:
    body: int = field(repr=False)


@pytest.mark.parametrize("kind", [Document, type("CannotBePickled", (Document,), {})])
def test_runs_whose_values_print_alike_are_checked_separately(kind):
    def scenario(world):
        stored = [kind(1)]

        async def client(node):
            value = stored[0]
            await node.operation("write", kind(1), asyncio.sleep(0))
            await node.operation("read", None, asyncio.sleep(0, value))

        async def corrupt(node):
            stored[0] = kind(2)

        world.node("client", client)
        world.node("disk", corrupt)

    with pytest.raises(SimulationFailure, match="rejected by linearizability"):
        assert_explored(scenario, samples=0)


@pytest.mark.parametrize(
    ("usual", "reordered", "reason"),
    [
        (LEADER, [{"role": "follower", "reported_leader": "Idle"}], "when Idle led"),
        ({"lock": "L", "hold": True}, [{"lock": "L", "hold": False}, {"lock": "M"}], "never with `hold`"),
    ],
)
def test_a_run_with_nothing_to_check_is_unknown_if_it_has_another_omission(usual, reordered, reason):
    with pytest.raises(SimulationUnknown, match=f"(?s)undecided.*{reason}"):
        explore_reordered([usual], reordered)


def test_a_pass_says_if_a_check_had_nothing_to_examine_in_some_run():
    result = explore_reordered([LEADER], [{"role": "follower", "term": 2}])
    assert "note: single-leader had nothing to check in some run: No role was recognised" in str(result)


def test_a_field_may_be_called_host():
    assert "No check reads `host`" in str(explore_records([{**LEADER, "host": "x"}]))


@pytest.mark.parametrize("kind", ["send", "recv"])
def test_a_term_that_is_recorded_with_a_message_may_not_decrease(kind):
    with pytest.raises(SimulationFailure, match="single-leader"):
        explore_records([LEADER, {"kind": kind, "msg": "m", "peer": "Counter", "term": 1}])


def test_a_pass_names_the_fields_of_a_send_that_no_check_reads():
    async def main(node):
        node.record(role="leader", term=1)
        node.record(kind="send", msg="m", peer=node.name, epoch=3)

    assert "left unchecked in some run: `epoch`" in str(explore_node(main))


def clocked_nodes(sender, receiver):
    """Return a scenario in which `a` records events and sends a datagram, on which `b` records events."""

    async def send(node):
        await asyncio.sleep(1)
        for fields in sender:
            node.record(**fields)
        (await udp(None))("b", "hello")

    async def receive(node):
        async def handle(*_):
            for fields in receiver:
                node.record(**fields)

        await udp(handle)

    return lambda world: (world.node("a", send), world.node("b", receive))


@pytest.mark.parametrize(("name", "early", "late"), [("vc", {"a": 1}, {"b": 1}), ("lc", 5, 1), ("hlc", [5, 0], [1, 0])])
def test_the_clocks_of_recorded_messages_are_checked_and_other_messages_are_noted(name, early, late):
    result = assert_explored(clocked_nodes([{name: early}], [{name: late}]), samples=0)
    assert "clocks are not compared with the simulated messages" in str(result)
    send, receive = ({"kind": kind, "msg": "m"} for kind in ("send", "recv"))
    with pytest.raises(SimulationFailure, match="causality"):
        assert_explored(clocked_nodes([{**send, name: early}], [{**receive, name: late}]), samples=0)


@pytest.mark.parametrize("of_send", [{"vc": {"a": 2}}, {}])
def test_correct_clocks_may_count_recorded_messages(of_send):
    sender = [{"vc": {"a": 1}}, {"kind": "send", "msg": "m", **of_send}]
    known = {"a": 1 + len(of_send)}
    receiver = [{"kind": "recv", "msg": "m", "vc": {**known, "b": 1}}, {"vc": {**known, "b": 2}}]
    result = assert_explored(clocked_nodes(sender, receiver), samples=0)
    assert "causality" in result.checks
    assert "left unchecked" not in str(result)


def test_a_run_is_unknown_if_its_history_confuses_two_values():
    async def main(node):
        await node.operation("write", make_dataclass("Done", [])(), asyncio.sleep(0))
        await node.operation("read", None, asyncio.sleep(0, make_dataclass("Pending", [])()))

    with pytest.raises(SimulationUnknown, match=r"Done\(\) and Pending\(\)"):
        explore_node(main)


class Token:
    def __repr__(self):
        return "Token"


@pytest.mark.parametrize("is_same", [True, False])
def test_an_initial_object_without_equality_equals_only_itself(is_same):
    initial = Token()

    async def main(node):
        await node.operation("read", None, asyncio.sleep(0, initial if is_same else Token()))

    with nullcontext() if is_same else pytest.raises(SimulationFailure, match="linearizability"):
        explore_node(main, initial=initial)


def test_a_pass_says_that_the_operations_of_a_fault_injector_are_not_checked():
    def scenario(world):
        world.node("a", lambda node: node.operation("read", None, asyncio.sleep(0, 1)))
        world.node("nemesis", lambda node: node.operation("cas", [7, 8], asyncio.sleep(0, True)))

    assert "`nemesis` is taken for a fault injector" in str(assert_explored(scenario, initial=1, samples=0))


@pytest.mark.parametrize("kind", ["send", "recv"])
@pytest.mark.parametrize(
    ("first", "second", "error"),
    [
        (LEADER, {"vars": LEADER}, SimulationFailure),
        ({"lock": "L", "hold": True}, {"vars": {"lock": "L", "hold": True}}, SimulationFailure),
        (LEADER, {"vars_before": LEADER}, (SimulationFailure, SimulationUnknown)),
        (LEADER, {"Role": "leader", "Term": 2}, SimulationUnknown),
        ({"lock": "L", "hold": True}, {"observes": True, "vars": {"lock": "L", "hold": False}}, None),
        ({"kind": "send"}, {"vars": {"term": 1, "x": 1}, "seq": 5, "lc": 3}, None),
    ],
)
def test_the_variables_of_a_recorded_message_can_claim_a_role_or_a_lock(kind, first, second, error):
    with pytest.raises(error) if error else nullcontext():
        explore_events({"a": [first], "b": [{"kind": kind, "msg": "m", **second}]}, bound=0)


def test_a_crash_releases_a_lock_that_is_recorded_in_variables():
    events = [{"vars": {"lock": "L", "hold": hold}} for hold in (True, False)]
    assert explore_events({"a": events}, crash=1).checks == ("mutual-exclusion",)


@pytest.mark.parametrize(
    "events",
    [
        [{"lock": "L", "hold": False, "observes": True}],
        [{"kind": "invoke", "f": "release"}, {"kind": "fail", "f": "release", "lock": "L", "hold": False}],
    ],
)
def test_a_crash_ends_a_lock_after_an_event_that_releases_nothing(events):
    async def main(node):
        is_restart = node.disk.get("has_started")
        node.disk["has_started"] = True
        for event in [{"lock": "L", "hold": False}] if is_restart else [{"lock": "L", "hold": True}, *events]:
            node.record(**event)
        await asyncio.sleep(1)

    with pytest.raises(SimulationFailure, match="which it does not hold"):
        assert_explored(lambda world: world.node("a", main, restart=True), checks="mutual-exclusion", crash=1)


def test_a_pass_says_that_an_event_names_another_node():
    assert "record(node=" in str(explore_events({name: [{**LEADER, "node": "x"}] for name in "ab"}, bound=0))


def test_a_pass_says_that_the_arguments_of_a_recorded_send_need_a_spec():
    result = explore_events({"a": [LEADER], "b": [{"kind": "send", "args": LEADER}]}, bound=0)
    assert "left unchecked in some run: `args`" in str(result)


@pytest.mark.parametrize(
    ("update", "good", "bad", "options", "check"),
    [
        (("write", 1), 0, 2, {"initial": 0, "checks": "sequential-consistency"}, "sequential-consistency"),
        (("write", 1), 1, 2, {"model": "register", "checks": "sequential-consistency"}, "sequential-consistency"),
        (("transfer", {"from": 0, "to": 1, "amount": 1}), {0: 4, 1: 6}, {0: 5}, {"initial": {0: 5, 1: 5}}, "workload"),
    ],
)
def test_any_check_of_operations_can_use_the_model_and_the_initial_value(update, good, bad, options, check):
    def explore(result):
        return explore_events({"a": operation(*update), "b": operation("read", None, result)}, **options)

    assert explore(good).checks == (check,)
    with pytest.raises(SimulationFailure, match=f"rejected by {check}"):
        explore(bad)


@pytest.mark.parametrize("options", [{"initial": 0}, {"model": "register"}])
def test_a_model_or_an_initial_value_needs_operations(options):
    with pytest.raises(SimulationUnknown, match="linearizability had nothing to check"):
        explore_events({"a": [LEADER]}, **options)
