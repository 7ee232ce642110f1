"""A refused call can erase the state that the next one needs to show its bug, so their order varies."""

from itertools import permutations

import pytest

from dscheck import Deviation, drive
from dscheck.cli.commands import run

LEASE = """protocol Lease
process P:
    var held: bool = false
    var epoch: 0..9 = 0
    action take when not held:
        held = true
    action release when held:
        held = false
    action renew when held:
        pass
    action expire when held:
        held = false
"""
ACYCLIC = LEASE.replace("held = true", "require epoch < 9\n        held = true, epoch += 1")


class Denied(Exception):
    pass


class Lease:
    """Its ticket outlives an expiry, but not a refused `release`. With the bug, `renew` tests only the ticket."""

    def __init__(self, order=("take", "release", "renew"), *, has_bug=False):
        self.refuses = dict.fromkeys(order, Denied)
        self.has_bug = has_bug
        self.held = self.has_ticket = False
        self.refused = []

    def require(self, condition, action):
        if not condition:
            self.refused.append(action)
            raise Denied

    def take(self, process):
        self.require(not self.held, "take")
        self.held = self.has_ticket = True

    def release(self, process):
        self.has_ticket = False
        self.require(self.held, "release")
        self.held = False

    def renew(self, process):
        self.require(self.has_ticket and (self.held or self.has_bug), "renew")

    def expire(self, process):
        self.held = False

    def observe(self):
        return {"P.held": self.held}


@pytest.fixture
def spec(tmp_path):
    path = tmp_path / "lease.dsc"
    path.write_text(LEASE)
    return path


def generated(spec, *options):
    """Return the globals of a generated test file."""
    path = spec.with_name("cases.py")
    assert run(["generate", str(spec), *options, "-o", str(path)]) == 0
    namespace = {"__file__": str(path)}
    exec(path.read_text("utf-8"), namespace)
    return namespace


def test_the_declared_order_is_rotated_at_each_visit_until_every_action_has_been_first(spec):
    lease = Lease()
    drive(lease, spec, ["P take", "P expire"] * 3, rotate_refusals=0)
    assert lease.refused == ["release", "renew", "take", "renew", "release"]


def test_rotation_is_off_by_default_because_a_further_refusal_can_hide_a_bug(spec):
    class StuckLease(Lease):
        def take(self, process):
            self.require(not self.has_ticket, "take")  # The bug: a stale ticket blocks it.
            super().take(process)

    steps = ["P take", "P expire", "P take"]
    drive(StuckLease(), spec, steps, rotate_refusals=0)
    with pytest.raises(Denied):
        drive(StuckLease(), spec, steps)


def test_a_generated_file_without_walks_rotates_too(spec):
    lease = Lease()
    generated(spec, "--walks", "0")["test_run"](lease, ["P take", "P expire"])
    assert lease.refused == ["release", "renew", "take", "renew", "release"]


@pytest.mark.second_tier
@pytest.mark.parametrize("order", list(permutations(["take", "release", "renew"])), ids="-".join)
@pytest.mark.parametrize("text", [LEASE, ACYCLIC], ids=["cyclic", "acyclic"])
def test_walks_find_a_stale_renewal_in_any_declared_order(spec, text, order):
    spec.write_text(text)
    cases = generated(spec, "--walks", "10")

    def run_cases(has_bug):
        for steps in cases["RUNS"].values():
            cases["test_run"](Lease(order, has_bug=has_bug), steps)

    run_cases(has_bug=False)
    with pytest.raises(Deviation, match="`P renew`"):
        run_cases(has_bug=True)
