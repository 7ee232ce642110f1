"""Each reduction refuses the specs and limits for which it is not sound."""

from dataclasses import replace
from functools import partial

import pytest

from dscheck.base.diagnostics import Refused
from dscheck.base.options import Limits
from dscheck.model_checking.engines.local_steps import LocalStepper
from dscheck.model_checking.engines.reductions.applicability import (
    require_lamport_clocks,
    require_local_analysis,
    require_mergeable_zones,
    require_ordinary_messages,
)
from dscheck.model_checking.engines.reductions.dead_messages import inboxes_of
from dscheck.model_checking.engines.reductions.dead_variables import find_dead_variables
from dscheck.model_checking.engines.reductions.interface import AnalysisCache, ReductionContext
from dscheck.model_checking.engines.reductions.progress_proofs import attempt_for, new_attempt
from dscheck.model_checking.model.expressions import Apply, Literal, Read
from dscheck.model_checking.model.lowering.context import BOOL
from tests.support.oracles.unreduced_search import systems, unfiltered_guesses

TEMPLATE = """protocol Tell
message A{kept}
process P:
    var x: 0..1 = 0
    var unread: 0..1 = 0
    fair action tell when x == 0:
        x = 1, unread = 1
        send A to Q
process Q:
    var y: 0..1 = 0
    on A when y == 0: y = 1
    {more}
final: true
{rest}
"""
CLOCK = "clock lamport\n    var last: stamp? = none\n    action look when last == none: last = now"
DELAY = "network:\n    delay 1..2\n"
ENDS = "eventually ends: Q.y == 1\n"
TRAP = "always reachable back: Q.y == 0\n"
CONSTRAINT = "check c: constraint P.x == 0 expect holds"
TIMER = "timer t = 1\n    on start: start t\n    on timeout t: pass"

ORDER = partial(require_local_analysis, reduction="order")
RANKS = partial(require_lamport_clocks, has_plain_store=True)
HULL = partial(require_mergeable_zones, reduction="hull", has_plain_store=True)
REFUSALS = {
    "order, constraint": (ORDER, {"rest": CONSTRAINT}, "constraint"),
    "order, persistent message": (ORDER, {"kept": " kept"}, "persistent"),
    "order, clock": (ORDER, {"more": CLOCK}, "order of deliveries"),
    "order, trap": (ORDER, {"rest": TRAP}, "liveness"),
    "order, delay": (ORDER, {"rest": DELAY}, "delays"),
    "order, chance": (ORDER, {"rest": "chance got: Q.y == 1"}, "whole executions"),
    "values, delay": (find_dead_variables, {"rest": DELAY}, "delays"),
    "dead, delay": (inboxes_of, {"rest": DELAY}, "delays"),
    "dead, persistent message with a duration": (inboxes_of, {"kept": " kept", "more": TIMER}, "durations"),
    "dead, timed observer": (
        partial(inboxes_of, only_proves=True),
        {"rest": DELAY + "progress soon: P.x == 1 ~> silence within 1"},
        "when messages leave",
    ),
    "ranks, trap": (RANKS, {"more": CLOCK, "rest": TRAP}, "liveness"),
    "ranks, other store": (partial(RANKS, has_plain_store=False), {"more": CLOCK}, "plain store"),
    "hull, liveness": (HULL, {"rest": DELAY + ENDS}, "liveness"),
    "hull, bound": (HULL, {"rest": DELAY + "bound few: sent(A) <= 1"}, "whole executions"),
    "hull, other store": (partial(HULL, has_plain_store=False), {"rest": DELAY}, "plain store"),
    "progress, constraint": (new_attempt, {"rest": ENDS + CONSTRAINT}, "constraint"),
    "progress, trap": (new_attempt, {"rest": TRAP}, "form"),
}


def system_with(kept="", more="", rest=""):
    return systems(TEMPLATE.format(kept=kept, more=more, rest=rest))[0]


@pytest.mark.parametrize(("analyse", "parts", "reason"), REFUSALS.values(), ids=REFUSALS)
def test_reduction_is_refused(analyse, parts, reason):
    with unfiltered_guesses(), pytest.raises(Refused, match=reason):
        analyse(system_with(**parts))


def test_start_from_a_scenario_prevents_a_local_analysis():
    with pytest.raises(Refused, match="scenario"):
        ORDER(replace(system_with(), starts_midway=True))


def test_happens_before_information_prevents_a_local_analysis():
    system = system_with()
    first, *others = system.variables
    with pytest.raises(Refused, match="happens-before"):
        ORDER(replace(system, variables=(replace(first, role="knowledge"), *others)))


@pytest.mark.parametrize("variant", [{"forges": True}, {"fault_variant": "lie"}, {"kind": "quorum"}])
def test_each_special_delivery_is_no_ordinary_message(variant):
    system = system_with()
    require_ordinary_messages(system)
    with pytest.raises(Refused):
        require_ordinary_messages(replace(system, rules=(replace(system.rules[-1], **variant),)))


def test_liveness_up_to_a_depth_is_not_turned_into_safety():
    context = ReductionContext((), partial(Limits, max_depth=5), AnalysisCache(), LocalStepper)
    with pytest.raises(Refused, match="depth"):
        attempt_for(system_with(rest=ENDS), context)


def test_liveness_that_reads_a_channel_is_not_turned_into_safety():
    system = system_with(rest=ENDS)
    channel = next(variable for variable in system.variables if variable.role == "channel")
    pending = Read(channel.name, tuple(Literal(0, end) for end in channel.indices), channel.domain)
    ends, *others = system.properties
    instance = replace(ends.instances[0], right=Apply("==", (pending, Literal((), channel.domain)), BOOL))
    with pytest.raises(Refused, match="network"):
        new_attempt(replace(system, properties=(replace(ends, instances=(instance,)), *others)))
