"""Seeded properties of conformance, over simulated runs: it agrees with an oracle, and needs no optional field."""

from dataclasses import replace
from functools import cache
from itertools import combinations, groupby
from random import Random

import pytest

from dscheck.conformance.checker import conforms
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.model_checking.engines.recordable_steps import Steps
from dscheck.traces.events.event import Event
from dscheck.traces.finding import TraceOutcome
from tests.support.fixtures.conformance_inputs import SPECS, TRACEABLE, system_of, systems_of
from tests.support.fixtures.conformance_specs import BALLOT, FREE, STREAM
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.altered_traces import shuffled, with_events, with_less
from tests.support.oracles.conformance import is_behaviour
from tests.support.oracles.properties_of_steps import keeps_all

pytestmark = pytest.mark.second_tier

ACCEPTED, REJECTED, UNKNOWN = TraceOutcome.ACCEPTED, TraceOutcome.REJECTED, TraceOutcome.UNKNOWN

# An ordinary handler counts the votes too, until it has seen two.
COUNTED_BALLOT = BALLOT.replace(
    "    on 2 Vote", "    var seen: 0..2 = 0\n\n    on Vote(round) when seen < 2:\n        seen += 1\n\n    on 2 Vote"
)
STREAMS = {
    "fifo": ("", "order fifo"),
    "unordered": ("", "order unordered"),
    "fifo_faults": ("", "order fifo\n    loss up to 1\n    duplicate up to 1"),
    "unordered_faults": ("", "order unordered\n    loss up to 1\n    duplicate up to 1"),
    "fifo_kept": ("kept", "order fifo"),
    "unordered_kept": ("kept", "order unordered"),
}
SHIPPED = [
    "lamport_mutex:lossy",
    "ricart_agrawala:lossy",
    "two_phase_commit:torn_recovery",
    "chang_roberts:two_winners",
    "centralized_lock:",
    "lost_update:",
]
SMALL = [*STREAMS, "free", "ballot", *SHIPPED]
BEYOND_THE_ORACLE = ["paxos:two", "happens_before:", "ewd998:three"]


@cache
def steps_of(name):
    if name in STREAMS:
        kept, network = STREAMS[name]
        (system,) = systems_of(STREAM.replace("KEPT", kept).replace("NETWORK", network))
    else:
        own = {"free": FREE, "ballot": BALLOT, "counted ballot": COUNTED_BALLOT}
        system = systems_of(own[name])[0] if name in own else system_of(*name.split(":"))
    return Steps(system)


def simulated(name, length, seed):
    """Return a run with timestamps, and perhaps with an observation of another node's variables after some step."""
    steps = steps_of(name)
    trace = next(simulate(steps.system, 1, length, seed, of=steps, everything=True))
    random = Random(seed)
    observed = random.randint(1, 3 * length)
    events = []
    for number, group in groupby(trace.events, key=lambda event: event.other["step"]):
        first, *sends = group
        events += [first, *sends]
        if number == observed and first.variables:
            qualified = {f"{first.node}.{variable}": value for variable, value in first.variables.items()}
            variables = {variable: value for variable, value in qualified.items() if variable in trace.header.initial}
            events.append(Event("network", 0, variables=variables, other={"observes": True}))
    counts = {}
    for at, event in enumerate(events):
        counts[event.node] = counts.get(event.node, 0) + 1
        vector = None if event.node == "network" else event.vector
        events[at] = replace(event, seq=counts[event.node], time=10 * at, vector=vector)
    return with_events(trace, events)


def with_hidden_action(trace, random):
    """Perhaps drop the events of one action. Return the trace, and the actions to hide."""
    actions = sorted({event.action for event in trace.events if event.action})
    hidden = {random.choice(actions)} if len(actions) > 1 and random.random() < 0.3 else set()
    trace = replace(trace, header=replace(trace.header, gaps=bool(hidden)))  # The clocks still count those events.
    return with_events(trace, [event for event in trace.events if event.action not in hidden]), hidden


def with_swap(trace, random):
    """Swap the ids, payloads or variables of two sends or two deliveries, or the timestamps of two nodes' steps."""
    events = [replace(event, vector=None) for event in trace.events]
    kind, field = random.choice(
        [("recv", "msg")] * 3 + [("send", "msg"), ("send", "arguments"), ("recv", "arguments"), ("recv", "variables")]
    )
    pairs = [
        (one, other)
        for one, other in combinations([at for at, event in enumerate(events) if event.kind == kind], 2)
        if getattr(events[one], field) != getattr(events[other], field)
        and (field == "msg" or events[one].other["message"] == events[other].other["message"])
    ]
    same_node = [(one, other) for one, other in pairs if events[one].node == events[other].node]
    for one, other in random.sample(same_node or pairs, min(1, len(pairs))):
        values = getattr(events[one], field), getattr(events[other], field)
        events[one] = replace(events[one], **{field: values[1]})
        events[other] = replace(events[other], **{field: values[0]})
        if field == "msg":  # Timestamps would contradict the new links.
            events = [replace(event, time=None) for event in events]
    return with_events(trace, events)


def with_multicasts(trace):
    """Record the equal messages of a step by one send without a peer."""
    first, ids, events = {}, {}, []
    for event in trace.events:
        if event.kind == "send":
            key = (event.other["step"], event.other["message"], str(event.arguments))
            ids[event.msg] = first.setdefault(key, event.msg)
        if event.kind != "send" or ids[event.msg] == event.msg:
            peer = None if event.kind == "send" else event.peer
            events.append(replace(event, msg=ids.get(event.msg), peer=peer, vector=None))
    return with_events(trace, events)


def with_misplaced_vote(trace, random):
    """Perhaps drop a delivery of the chair, or move it to an earlier place among the lines."""
    events = [replace(event, vector=None, time=None) for event in trace.events]
    votes = [at for at, event in enumerate(events) if (event.node, event.kind) == ("Chair", "recv")]
    if votes and random.random() < 0.8:
        vote = events.pop(at := random.choice(votes))
        starts = [start for start in range(at) if events[start].kind != "send"]
        if random.random() < 0.7:
            events.insert(random.choice(starts), vote)
    return with_events(trace, [replace(event, seq=at + 1) for at, event in enumerate(events)])


def verdict(trace, name, **options):
    steps = steps_of(name)
    return conforms(trace, steps.system, steps=steps, **options)


def expected_outcome(trace, name, hidden, *, invariants):
    system = steps_of(name).system
    keeps = keeps_all(system) if invariants else lambda before, after: True
    if is_behaviour(trace, system, hidden, keeps, skew=trace.header.skew or 0):
        return ACCEPTED
    depends_on_clocks = trace.header.skew is None and is_behaviour(trace, system, hidden, keeps)
    return UNKNOWN if depends_on_clocks else REJECTED


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seeds", [range(3), *further_seeds(3, 50)])
@pytest.mark.parametrize("name", SMALL)
def test_verdict_with_planted_swap_agrees_with_oracle(name, seeds):
    for seed in seeds:
        random = Random(f"{name} {seed}")
        trace, hidden = with_hidden_action(with_swap(simulated(name, 7, seed), random), random)
        trace = with_less(trace, random, ids=random.choice([1, 1, 0.8]))
        if random.random() < 0.7:
            trace = shuffled(trace, random, random.choice([None, 0, 7]))
        invariants = random.random() < 0.7
        found = verdict(trace, name, hidden=hidden, invariants=invariants)
        assert found.outcome is expected_outcome(trace, name, hidden, invariants=invariants), (seed, found.reason)


@pytest.mark.parametrize("seeds", [range(15), *further_seeds(15, 50)])
def test_verdict_on_quorums_and_multicasts_agrees_with_oracle(seeds):
    outcomes = set()
    for seed in seeds:
        random = Random(seed)
        trace = with_misplaced_vote(with_multicasts(simulated("ballot", 8, seed)), random)
        trace = with_swap(trace, random) if random.random() < 0.3 else trace
        trace = with_less(trace, random, ids=random.choice([1, 0.5, 0]))
        outcomes.add(outcome := verdict(trace, "ballot").outcome)
        assert outcome is expected_outcome(trace, "ballot", (), invariants=True), seed
    assert outcomes == {ACCEPTED, REJECTED}


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
@pytest.mark.parametrize("name", [*SMALL, *BEYOND_THE_ORACLE])
def test_valid_trace_with_fields_removed_is_accepted(name, seeds):
    for seed in seeds:
        random = Random(f"{name} {seed}")
        trace, hidden = with_hidden_action(simulated(name, 9, seed), random)
        trace = shuffled(with_less(trace, random, ids=random.choice([0, 0.6, 0.9])), random, random.choice([None, 0]))
        found = verdict(trace, name, hidden=hidden, invariants=False)
        assert found.outcome is ACCEPTED, (seed, found.reason)


@pytest.mark.parametrize("seeds", [range(4), *further_seeds(4, 50)])
@pytest.mark.parametrize("name", ["fifo", "unordered_faults", "centralized_lock:"])
def test_unrelated_events_do_not_change_a_rejection(name, seeds):
    for seed in seeds:
        random = Random(f"{name} {seed}")
        trace = shuffled(with_swap(simulated(name, 8, seed), random), random, 0)
        node = trace.events[0].node
        last = max(event.seq for event in trace.events if event.node == node)
        padding = [Event(node, last + 1 + at, other={"observes": True}) for at in range(30)]
        assert verdict(with_events(trace, [*padding, *trace.events]), name).outcome is verdict(trace, name).outcome


@pytest.mark.parametrize("seeds", [range(10), *further_seeds(10, 50)])
def test_verdict_on_votes_with_an_ordinary_handler_agrees_with_oracle(seeds):
    outcomes = set()
    for seed in seeds:
        random = Random(seed)
        trace = simulated("counted ballot", 10, seed)
        events = [
            replace(event, action=None) if event.kind == "recv" and random.random() < 0.6 else event
            for event in trace.events
        ]
        trace = replace(with_events(trace, events), header=replace(trace.header, other={}))
        outcomes.add(outcome := verdict(trace, "counted ballot").outcome)
        assert outcome is expected_outcome(trace, "counted ballot", (), invariants=True), seed
    assert outcomes == {ACCEPTED, REJECTED}


def timed_sections(seed, skew):
    """Return a run in which nodes may overlap. Only timestamps show it, and two of them may be close or missing."""
    random = Random(seed)
    trace = simulated("free", 6, seed)
    events = [replace(event, vector=None) for event in trace.events if event.node != "network"]
    events[-1] = replace(events[-1], time=random.choice([None, events[-2].time + 1, events[-1].time]))
    return shuffled(with_events(trace, events), random, skew)


@pytest.mark.parametrize("seeds", [range(8), *further_seeds(8, 50)])
@pytest.mark.parametrize("skew", [None, 1, 7])
def test_verdict_by_timestamps_agrees_with_oracle(skew, seeds):
    outcomes = set()
    for seed in seeds:
        trace = timed_sections(seed, skew)
        outcomes.add(outcome := verdict(trace, "free").outcome)
        assert outcome is expected_outcome(trace, "free", (), invariants=True), seed
    assert len(outcomes) > 1


@pytest.mark.parametrize("length", [2_100, pytest.param(50_000, marks=pytest.mark.slow)])
def test_padding_does_not_change_a_rejection(length):
    traces = (timed_sections(seed, 1) for seed in range(100))
    trace = next(trace for trace in traces if verdict(trace, "free").outcome is REJECTED)
    last = max((event for event in trace.events if event.node == "Node[0]"), key=lambda event: event.seq)
    actions = ("leave", "enter") if last.action == "enter" else ("enter", "leave")
    padding = [Event("Node[0]", last.seq + 1 + at, action=actions[at % 2], time=100 + 10 * at) for at in range(length)]
    assert verdict(with_events(trace, [*padding[::-1], *trace.events]), "free").outcome is REJECTED


@pytest.mark.parametrize("length", [20, pytest.param(50_000, marks=pytest.mark.slow)])
def test_sequence_numbers_override_the_lines_at_any_length(length):
    events = [Event("Node[0]", 1 + at, action=("enter", "leave")[at % 2]) for at in range(length)]
    at = Random(length).randrange(10)
    events[at : at + 2] = replace(events[at], seq=at + 2), replace(events[at + 1], seq=at + 1)
    trace = simulated("free", 1, 0)
    trace = replace(trace, events=tuple(events), header=replace(trace.header, order="per-node"))
    assert verdict(trace, "free").outcome is REJECTED


# Each changes an event so that it says something false, and names the word that a note about it must have.
FALSE_FIELDS = {
    "message": (lambda event: replace(event, other={**event.other, "message": "Delete"}), "Delete"),
    "action": (lambda event: replace(event, action="explode"), "explode"),
    "argument": (lambda event: replace(event, arguments={"colour": 7}), "colour"),
    "variable": (lambda event: replace(event, variables={"sent": 7}), "sent"),
    "earlier variable": (lambda event: replace(event, before={"sent": 7}), "sent"),
    "plain field": (lambda event: replace(event, other={**event.other, "sent": 7}), "sent"),
    "operation": (lambda event: replace(event, kind="invoke", msg=None, variables={"sent": 7}), "sent"),
}


@pytest.mark.parametrize("field", FALSE_FIELDS)
@pytest.mark.parametrize("options", [{}, {"sends_only": True}])
def test_false_field_is_compared_or_reported(field, options):
    change, word = FALSE_FIELDS[field]
    for seed in range(4):
        random = Random(seed)
        trace = with_less(simulated("fifo", 4, seed), random, ids=0)
        events = list(trace.events)
        at = random.choice([at for at, event in enumerate(events) if (event.node, event.kind) == ("Writer", "send")])
        events[at] = change(events[at])
        found = verdict(with_events(trace, events), "fifo", **options)
        assert found.outcome is not ACCEPTED or word in str(found.data.get("not_compared")), (seed, found.reason)


@pytest.mark.parametrize("name", ["free", "lost_update:"])
def test_trace_of_bare_events_is_unknown(name):
    trace = simulated(name, 5, 0)
    bare = [Event(event.node, event.seq) for event in trace.events if event.action]
    assert verdict(with_events(trace, bare), name, invariants=False).outcome is UNKNOWN


@pytest.mark.slow
@pytest.mark.parametrize("spec", [path.stem for path in TRACEABLE])
def test_run_of_any_shipped_spec_without_one_id_is_accepted(spec):
    for number, system in enumerate(systems_of((SPECS / f"{spec}.dsc").read_text("utf-8"))[:3]):
        steps = Steps(system)
        random = Random(f"{spec} {number}")
        trace = next(simulate(system, 1, 30, number, of=steps))
        removed = random.choice([event.msg for event in trace.events if event.kind == "recv"] or [None])
        events = [
            replace(event, vector=None, msg=None if event.msg == removed else event.msg) for event in trace.events
        ]
        if events:
            found = conforms(shuffled(with_events(trace, events), random, None), system, steps=steps, invariants=False)
            assert found.outcome is ACCEPTED, (number, found.reason)
