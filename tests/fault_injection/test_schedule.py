"""The plan of a run covers its listed faults, and triggers spread over their victims."""

from dataclasses import replace
from itertools import product

import pytest

from dscheck.fault_injection.faults.schedule import plan_faults
from dscheck.fault_injection.output.triggers import Triggers
from tests.support.fixtures.run_files import NODE, config_of

TEMPORARY = ("restart", "pause", "a", "b")


@pytest.fixture(scope="module")
def settings(tmp_path_factory):
    faults = {"kinds": [*TEMPORARY, "kill"], "commands": dict.fromkeys("ab", ("true", "true")), "count": 12}
    return config_of(tmp_path_factory.mktemp("run"), nodes=dict.fromkeys("123", NODE), faults=faults).faults


def kinds_of(settings, seed, **changes):
    return [fault.kind.name for fault in plan_faults(replace(settings, **changes), seed)]


def test_plan_depends_only_on_the_seed(settings):
    assert plan_faults(settings, 7) == plan_faults(settings, 7) != plan_faults(settings, 8)


def test_each_kind_occurs_as_far_as_count_allows_and_kill_is_last(settings):
    for count, seed in product(range(1, 8), range(10)):
        *earlier, last = plan_faults(replace(settings, count=count), seed)
        assert (last.kind.name, last.seconds) == ("kill", None)
        assert len({fault.kind.name for fault in earlier} & set(TEMPORARY)) == min(count - 1, len(TEMPORARY))
        assert all(0.005 <= fault.seconds <= 0.01 for fault in earlier if fault.kind.name != "restart")


def test_run_is_verified_before_its_kill_and_at_one_other_point(settings):
    plans = [plan_faults(replace(settings, count=4), seed) for seed in range(12)]
    positions = {tuple(at for at, fault in enumerate(plan) if fault.verifies_before) for plan in plans}
    assert positions == {(1, 3), (2, 3)}


def test_faults_that_may_overlap_are_kept_apart_only_in_even_seeds(settings):
    plans = [plan_faults(replace(settings, count=2, max_down=2), seed) for seed in range(1, 5)]
    assert [last.verifies_before for _, last in plans] == [False, True] * 2


def test_disturbed_recoveries_keep_the_kinds_and_take_turns(settings):
    victims = ""
    for seed in range(1, 5):
        plan = plan_faults(replace(settings, kinds=TEMPORARY, max_down=2), seed)
        assert sorted(fault.kind.name for fault in plan) == sorted(kinds_of(settings, seed, kinds=TEMPORARY))
        victims += "".join(fault.victims[0] for fault in plan if fault.awaits_recovery)
        assert kinds_of(settings, seed, max_down=2)[-1] == "kill"
    assert victims == "1231"


def test_first_kill_of_each_victim_may_hit_the_start_of_the_work(settings):
    plans = [plan_faults(replace(settings, count=1), seed) for seed in range(1, 7)]
    assert [kill.verifies_before for (kill,) in plans] == [False] * 3 + [True] * 3


def test_every_fourth_seed_omits_the_kill_of_a_system_that_never_rests(settings):
    last_faults = [plan_faults(settings, seed, can_rest=False)[-1] for seed in range(1, 10)]
    assert "".join(fault.victims[0] if fault.seconds is None else "-" for fault in last_faults) == "123-123-1"


def test_consecutive_seeds_try_the_kinds_that_one_run_has_no_room_for(settings):
    for seed in range(8):
        first, second = (kinds_of(settings, one, kinds=TEMPORARY, count=2) for one in (seed, seed + 1))
        assert {*first, *second} == set(TEMPORARY)


def test_consecutive_seeds_kill_each_victim(settings):
    for first in range(5):
        assert {plan_faults(settings, first + step)[-1].victims[0] for step in range(3)} == {"1", "2", "3"}


def test_kills_go_by_rank_and_by_name_in_turn(settings):
    assert [plan_faults(settings, seed)[-1].rank for seed in range(1, 8)] == [0, 1, 2, None, None, None, 0]


def test_a_third_of_the_temporary_faults_are_aimed_at_the_leader(settings):
    ranks = [fault.rank for seed in range(30) for fault in plan_faults(settings, seed)[:-1]]
    assert set(ranks) == {0, None}
    assert 0.25 < ranks.count(0) / len(ranks) < 0.42


def triggers_after(*printers, hits=""):
    triggers = Triggers(["acked"], "123")
    for printer in printers:
        triggers.add("acked", printer)
    for victim in hits:
        triggers.count_hit(victim)
    return triggers


@pytest.mark.parametrize(
    ("printers", "hits", "free", "awaited"),
    [("123", "112", "123", "3"), ("12", "112", "123", "2"), ("123", "112", "1", "1"), ("c", "", "123", None)],
)
def test_the_free_printer_that_was_hit_least_is_awaited(printers, hits, free, awaited):
    assert triggers_after(*printers, hits=hits).least_hit("acked", free) == awaited


@pytest.mark.parametrize(("printers", "printer"), [("12", "2"), ("1", None), ("1c", "c")])
def test_only_the_awaited_node_or_a_client_triggers(printers, printer):
    assert triggers_after(*printers).printer("acked", ["2"]) == printer


def test_node_that_was_awaited_in_vain_is_skipped_until_it_prints_again():
    triggers = triggers_after("1", "2", hits="2")
    triggers.give_up("acked", "1")
    assert triggers.least_hit("acked", "12") == "2"
    triggers.add("acked", "1")
    assert triggers.least_hit("acked", "12") == "1"


def test_silent_program_is_not_awaited_until_it_prints_again():
    triggers = triggers_after("1")
    triggers.give_up("acked", "1")
    assert not triggers.is_silent
    triggers.give_up("acked", None)
    assert triggers.is_silent
    triggers.add("acked", "2")
    assert not triggers.is_silent
