"""After a fault, TCP resends its data as late by the run's clock as it would in real time, and no later."""

from math import inf
from random import Random

import pytest

from dscheck.fault_injection.network.disturbing import Disturber
from dscheck.fault_injection.network.links import Action, Disturbance
from dscheck.fault_injection.network.packets import flow_of
from dscheck.fault_injection.network.retransmissions import AccidentalLosses, Retransmissions
from tests.support.generators.packets import SYN, tcp

LINK = ("1", "2")


class Connection:
    """Node 1 has unacknowledged data for node 2, until `is_acknowledged` is set."""

    def __init__(self, action: Action) -> None:
        self.is_acknowledged = False
        retransmissions = Retransmissions(lambda sender, _: sender == "1" and not self.is_acknowledged)
        self.disturber = Disturber(Random(1), retransmissions)
        self.disturber.begin("1", Disturbance(action, frozenset({LINK}), max_delay=1))

    def send(self, now: float) -> int:
        packet = tcp(1, 2, data=b"x")
        return self.disturber.passing(packet, *flow_of(packet), LINK, now)


@pytest.mark.parametrize(("length", "due"), [(0.1, 0.2), (1, 1.4), (13, 25.4), (300, 324.6)])
def test_retransmission_comes_after_the_backoff(length, due):
    connection = Connection(Action.CUT)
    disturber = connection.disturber
    assert connection.send(0) == 0
    assert not disturber.awaits_retransmission(length / 2)
    disturber.end("1")
    assert not disturber.is_idle
    assert disturber.awaits_retransmission(length)
    assert connection.send(length) == 0
    assert disturber.next_time() == pytest.approx(due)
    assert not disturber.awaits_retransmission(length)
    assert len(disturber.release(due + 0.001)) == 1
    connection.is_acknowledged = True
    assert not disturber.awaits_retransmission(due)
    assert disturber.release(inf) == []
    assert disturber.is_idle


def test_backoff_is_not_added_to_that_of_the_kernel():
    connection = Connection(Action.CUT)
    connection.send(0)
    connection.disturber.end("1")
    connection.disturber.awaits_retransmission(1)
    assert connection.send(1.5) == 1


def test_reset_is_awaited_during_the_fault():
    connection = Connection(Action.RESET)
    assert sum(connection.send(0) for _ in range(20)) == 20
    assert connection.disturber.awaits_retransmission(0)


@pytest.mark.parametrize(("is_undelivered", "now", "is_held"), [(True, 1, True), (False, 1, False), (True, 3, False)])
def test_accidental_loss_holds_the_clock_until_it_is_repaired(is_undelivered, now, is_held):
    losses = AccidentalLosses(lambda: is_undelivered)
    assert not losses.update(0)
    losses.note_loss(0)
    assert losses.update(0)
    assert losses.update(now) == is_held


@pytest.mark.parametrize(("length", "due"), [(0.3, 1), (13.5, 14)])
def test_connection_request_is_repeated_without_holding_the_clock(length, due):
    connection = Connection(Action.CUT)
    disturber = connection.disturber
    request = tcp(1, 2, SYN)
    assert disturber.passing(request, *flow_of(request), LINK, 0) == 0
    assert not disturber.awaits_retransmission(length / 2)
    assert disturber.next_time() is None
    disturber.end("1")
    assert not disturber.awaits_retransmission(length)
    assert disturber.next_time() == pytest.approx(due)
    assert disturber.release(inf) == [("2", request)]


def test_abandoned_connection_request_is_not_repeated():
    connection = Connection(Action.CUT)
    request = tcp(1, 2, SYN)
    connection.disturber.passing(request, *flow_of(request), LINK, 0)
    connection.is_acknowledged = True
    connection.disturber.end("1")
    assert not connection.disturber.awaits_retransmission(3)
    assert connection.disturber.next_time() is None
