"""What a collector stores beside a message is merged into one event, or the result says that it was not."""

import json
import random

import pytest

from tests.support.log_reading import one
from tests.traces.formats.test_joined_exports import WITHOUT_SPEC, entry, event, results
from tests.traces.formats.test_log_exports import lines

DOCKER = '{"log":"x","stream":"stdout","role":"leader","term":"2"}'
PATTERN = r"(?<node>\w+) is (?<role>\w+)"


def journal(**fields):
    return lines([entry("A", 1, 0), entry("A", 2, 1, **fields)])


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"MESSAGE": '{"peers": ["a', "ROLE": "leader"}, "damaged"),
        ({"MESSAGE": "state=running", "STATE": "leader"}, "another value"),
        ({"MESSAGE": "kind=Pod", "KIND": "recv"}, "another value"),
        ({"MESSAGE": "x\nkey=y", "KIND": "invoke", "F": "read"}, "further line"),
        ({"MESSAGE": "x", "ROLE": ""}, "empty"),
        ({"MESSAGE": "x", "NEW_ROLE": None}, "--all"),
        ({"MESSAGE": "x", "_ROLE": "leader"}, "outside its messages"),
        ({"MESSAGE": "x", "SYSLOG_RAW": "<6>x\0 role=leader"}, "outside its messages"),
    ],
    ids=range(8),
)
def test_fields_that_are_not_merged_prevent_acceptance(fields, words):
    assert words in "".join(one(journal(**fields), **WITHOUT_SPEC).unparsed)


@pytest.mark.parametrize(
    "fields",
    [
        {"MESSAGE": "role=candidate\nrole=leader", "NODE": "a", "LOGGER": "raft"},
        {"MESSAGE": f"x\n{DOCKER}", "LOGGER": "raft"},
        {"MESSAGE": "x\nTraceback (most recent call last):\n  f(key=key)\nKeyError: term=3", "ROLE": "leader"},
        {"MESSAGE": "role=leader", "SYSLOG_RAW": "<6>db: role=leader \n"},
    ],
    ids=["batch", "docker", "traceback", "raw"],
)
def test_ordinary_messages_are_read(fields):
    trace = one(journal(**fields), **WITHOUT_SPEC)
    assert (trace.unparsed, trace.events[-1].place.line, trace.events[-1].role) == ((), 2, "leader")


@pytest.mark.parametrize(("role", "is_doubted"), [("leader", True), ("follower", False)])
def test_a_custom_field_may_contradict_a_pattern(role, is_doubted):
    text = lines([entry("A", 1, 0, MESSAGE="b is follower", ROLE=role)])
    assert bool(one(text, "journald", pattern=PATTERN).unparsed) == is_doubted


@pytest.mark.second_tier
def test_a_message_with_custom_fields_is_one_whole_event_or_unknown():
    generator = random.Random(1)
    fields = {"lock": "L", "hold": "true", "lc": "7"}
    for _ in range(300):
        custom = dict(generator.sample(sorted(fields.items()), generator.randint(1, 3)))
        parts = [f"{key}={value}" for key, value in fields.items() if key not in custom]
        parts += generator.choices(["done", "retry=3", "lock=M", "hold=false", '{"a": ["', ""], k=2)
        generator.shuffle(parts)
        message = "".join(part + generator.choice(" \n") for part in parts)
        trace = one(journal(MESSAGE=message, **{key.upper(): value for key, value in custom.items()}))
        read = [(step.lock, step.holds) for step in list(trace.events)[1:]]
        assert trace.unparsed or read == [("L", True)], (message, custom)


def exports_with(name, value):
    """Yield exports that have one more member, in each of their objects."""
    yield journal(**{name.upper(): value})
    yield lines([event(1), event(2, 1, **{name: value})])
    yield lines([event(1), event(2, 1, message=json.dumps({"log": "x", "stream": "stdout", name: value}))])
    yield lines([{"events": [event(1)], name: value}])
    yield lines([{"events": [event(1)], "statistics": {name: value}}])
    yield results({"@message": "role=leader"}).replace('{"field"', json.dumps({name: value})[:-1] + ', "field"', 1)


@pytest.mark.second_tier
def test_every_undocumented_leaf_is_quoted():
    generator = random.Random(1)
    for _ in range(60):
        name = generator.choice(["", "@", "_", "__", "container_", "syslog_", "code_", "ecs_"]) + generator.choice("xy")
        value = generator.choice(["zebra", ["zebra"], {"a": "zebra"}, [{"a": ["zebra"]}]])
        for text in exports_with(name, value):
            trace = one(text)
            assert "zebra" in " ".join([*trace.notes, trace.unread_text.sentence()]), text
