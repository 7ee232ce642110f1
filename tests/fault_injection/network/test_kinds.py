"""How the kinds of network fault use the networks of a run."""

from random import Random
from types import SimpleNamespace

import pytest

from dscheck.fault_injection.fault import Hit, Need
from dscheck.fault_injection.faults.kinds import BUILT_IN
from dscheck.fault_injection.network.links import Action

ACTIONS = {
    "partition": Action.CUT,
    "isolate": Action.CUT,
    "split": Action.CUT,
    "delay": Action.DELAY,
    "loss": Action.LOSE,
    "duplicate": Action.DUPLICATE,
    "reset": Action.RESET,
}


@pytest.mark.parametrize(("name", "action"), ACTIONS.items())
def test_fault_that_meets_no_packet_has_no_effect(name, action):
    begun = {}
    networks = SimpleNamespace(nodes=("1", "2"), begin=begun.__setitem__, end=lambda victim: 0)
    cluster = SimpleNamespace(resource=lambda _: SimpleNamespace(places=networks), say=lambda text: None)
    kind = BUILT_IN[name]
    hit = Hit(kind, ("2",), 1, Random(1))
    kind.begin(cluster, hit)
    kind.end(cluster, hit)
    assert (begun["2"].action, hit.effect, kind.is_idle_safe) == (action, 0, False)
    assert Need.PRIVATE_NETWORK in kind.needs
