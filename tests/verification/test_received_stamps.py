"""A Lamport clock exceeds each stamp that its node has received, whether or not the send is logged."""

import random

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import only_first

# The template, the meaning and the own fields of each verb. A step of a story is `NODE VERB VALUE...`.
VERBS = {
    "asks": ("{to} at {lc}", "send", "kind=send peer={to} lc={lc}"),
    "shouts": ("{lc}", "send", "kind=send lc={lc}"),
    "hears": ("{from} at {stamp}", "recv", "kind=recv peer={from} stamp={stamp}"),
    "merges": ("{from} at {stamp} at {lc}", "recv", "kind=recv peer={from} stamp={stamp} lc={lc}"),
    "restarts": ("", "recover", "action=recover"),
}
STORIES = [
    ("a asks b 1, b merges a 1 2, b merges c 40 3", 1),
    ("a asks b 1, b merges a 1 2, b merges c 40 41", 0),
    ("a asks b 9, b hears a 9, b asks a 5, a hears b 5", 1),
    ("a asks b 9, b hears a 9, b asks a 9, a hears b 9", 1),
    ("a asks b 9, b hears a 9, b asks a 11, a hears b 11", 0),
    ("a asks b 1, b hears a 1, b asks a 3, a hears b 3, a asks c 1, c hears a 1", 0),
    ("a asks b 1, b hears a 1, b asks a 3, a hears b 3, a asks c 2, c hears a 2", 1),
    ("a asks b 1, b hears a 1, b asks a 3, a hears b 3, a asks c 1, c hears a 1, a asks b 1", 1),
    ("a shouts 1, b hears a 1, b shouts 3, a hears b 3, a shouts 1", 3),
    ("a asks b 1, b hears a 1, b asks a 3, a hears b 3, a shouts 1", 3),
    ("a asks b 1, b hears c 40, b hears a 1, b asks a 5, a hears b 5", 1),
    ("a asks b 9, b hears a 9, b restarts, b asks a 1, a hears b 1, a asks b 11", 0),
    ("a asks b 9, b hears a 9, a restarts, b asks a 1, a hears b 1, a asks b 11", 1),
]


def verified(story, route, folder):
    """Return the exit code of a story."""
    steps = [step.split() for step in story.split(", ")]
    templates = {verb: f"{{node}} {verb} {VERBS[verb][0]}".strip() + "$" for _, verb, *_ in steps}
    lines = [f"{node} {verb} {' at '.join(values)}" for node, verb, *values in steps]
    options = {}
    if route == "word":
        options["words"] = {template: VERBS[verb][1] for verb, template in templates.items()}
    elif route == "as":
        options["rules"] = folder / "events.dsc"
        events = (f'event {verb} = "{template}" as "{VERBS[verb][2]}"\n' for verb, template in templates.items())
        options["rules"].write_text("".join(events))
    else:
        lines = []
        for node, verb, *values in steps:
            names = [hole.strip("{}") for hole in VERBS[verb][0].split(" at ") if hole]
            lines.append(f"node={node} " + VERBS[verb][2].format_map(dict(zip(names, values, strict=True))))
    (log := folder / "run.log").write_text("\n".join(lines) + "\n")
    return dscheck.verify(log, **options).exit_code()


@pytest.mark.parametrize("route", only_first(["word", "as", "fields"]))
@pytest.mark.parametrize(("story", "code"), STORIES)
def test_story_gets_its_verdict(story, code, route, tmp_path):
    assert verified(story, route, tmp_path) == code


@pytest.mark.parametrize("route", ["word", "as"])
def test_captured_stamp_counts_without_its_send(route, tmp_path):
    stories = (f"a asks b 1, b merges c 40 {clock}, b asks a 50" for clock in (41, 3))
    assert [verified(story, route, tmp_path) for story in stories] == [0, 1]


@pytest.mark.parametrize("names", [("kind", "lc", "stamp"), ("event", "lamport", "msg_ts")])
@pytest.mark.parametrize("fields", [{}, {"node": "node"}])
def test_key_that_is_no_clock_of_a_send_is_no_stamp(names, fields):
    rows = [("a", ("send", 1, None)), ("b", ("recv", 2, 1772359201))]
    records = [{"node": node, "msg": "m1", **dict(zip(names, values, strict=True))} for node, values in rows]
    assert dscheck.verify(records, fields=fields).exit_code() == 0


@pytest.mark.parametrize(("logged", "code"), [((4, 7, 9, 3), 0), ((1, 3, 5, 40), 1)])
def test_key_beside_ids_is_a_stamp_only_if_it_repeats_the_clocks_of_their_sends(logged, code):
    records = []
    for at, value in enumerate(logged):
        sender, receiver = ("a", "b") if at % 2 == 0 else ("b", "a")
        message = {"msg": f"m{at}"}
        if at < 3:
            records.append({"node": sender, "event": "send", "lamport": 2 * at + 1} | message)
        records.append({"node": receiver, "event": "recv", "lamport": 2 * at + 2, "received_ts": value} | message)
    assert dscheck.verify(records).exit_code() == code


@pytest.mark.parametrize(("sender", "code"), [({}, 3), ({"peer": "a"}, 1)])
def test_stamp_of_no_send_may_come_from_a_node_without_a_log(sender, code):
    send = {"node": "a", "kind": "send", "peer": "b", "lc": 9}
    receive = {"node": "b", "kind": "recv", "stamp": 2, "lc": 3} | sender
    assert dscheck.verify([send, receive], fields={"stamp": "stamp"}).exit_code() == code


@pytest.mark.parametrize(("stamp", "codes"), [(9, {0}), (1, {1, 3})])
def test_stamp_below_the_clock_of_its_send_excuses_nothing(stamp, codes):
    records = [
        {"node": "a", "kind": "send", "msg": "m0", "lc": 1},
        {"node": "a", "kind": "send", "msg": "m1", "lc": 9},
        {"node": "b", "kind": "recv", "msg": "m1", "stamp": stamp},
        {"node": "b", "kind": "send", "msg": "m2", "lc": stamp + 2},
    ]
    assert dscheck.verify(records).exit_code() in codes


@pytest.mark.parametrize(("clock", "code"), [(3, 3), (10, 0)])
def test_stamp_of_one_message_excuses_no_other_that_lacks_a_clock(clock, code):
    records = [
        {"node": "a", "kind": "send", "msg": "m0", "lc": 1},
        {"node": "b", "kind": "recv", "msg": "m0", "stamp": 1, "lc": 2},
        {"node": "a", "kind": "internal", "lc": 8},
        {"node": "a", "kind": "send", "msg": "m1"},
        {"node": "b", "kind": "recv", "msg": "m1", "lc": clock},
    ]
    assert dscheck.verify(records).exit_code() == code


@pytest.mark.parametrize(("name", "senders"), [("order", "a"), ("m1", "ac")])
def test_early_receive_is_doubted_if_its_name_and_sender_fit_one_send(name, senders):
    send = {"ts": "2025-01-01T10:00:05Z", "kind": "send", "msg": name, "peer": "b"}
    receive = {"ts": "2025-01-01T10:00:01Z", "node": "b", "kind": "recv", "msg": name, "peer": "a"}
    assert "early-receive" in str(dscheck.verify([*(send | {"node": node} for node in senders), receive]))


def random_story(seed):
    """Return a run whose clocks rise, but sometimes forget a stamp, and whether a clock shows that."""
    rng = random.Random(seed)
    clocks, seen, steps, is_faulty = dict.fromkeys("ab", 0), dict.fromkeys("ab", 0), [], False
    for _ in range(6):
        node, other = rng.sample("ab", 2)
        clocks[node] += rng.randint(1, 3)
        is_faulty |= clocks[node] <= seen[node]
        sender, stamp = rng.choice([(node, clocks[node]), ("client", rng.randint(1, 5) * 1000)])
        steps += [f"{node} asks {other} {clocks[node]}", f"{other} hears {sender} {stamp}"]
        seen[other] = max(seen[other], stamp)
        if rng.random() < 0.8:
            clocks[other] = max(clocks[other], stamp)
    return ", ".join([*steps, "a asks b 9000", "b hears a 9000", "b asks a 9001"]), is_faulty


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(20), *further_seeds(20, 200)])
def test_verdict_agrees_with_the_definition(seeds, tmp_path):
    stories = dict(map(random_story, seeds))
    for story, is_faulty in stories.items():
        assert (verified(story, "word", tmp_path) == 1) == is_faulty, story
    assert set(stories.values()) == {False, True}
