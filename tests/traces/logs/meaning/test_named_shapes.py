"""Lines that differ in the name of a lock, a group or a message share an example, and are read as without one."""

import random
from itertools import product
from string import ascii_lowercase

import pytest

from dscheck.traces.logs.meaning import line_times
from dscheck.traces.logs.meaning.entries import EntryReader
from dscheck.traces.logs.meaning.thresholds import NEVER, Thresholds
from dscheck.traces.logs.readers.mapped import nodes
from dscheck.traces.logs.syntax.read_options import ReadNeeds, ReadOptions
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.fast_reading import outcome
from tests.support.generators.recurring_lines import NAME_MAPPINGS, named_log, recurring_log

EARLY = Thresholds(lines=0, samples=0, repetitions=4, rare_shape=100)
NAMES = [f"{first}x-{second}z" for first, second in product(ascii_lowercase[6:], repeat=2)]
CLAIM = "node=a role=leader term=1 KEY=#\nnode=c role=leader term=1 KEY=z\nnode=c term=1 KEY=b won election"
BY_DEED = "node = node\nlock = resource\nhold = did\n  take -> true\n"
BY_RESOURCE = "node = node\nlock = resource\nhold = hold\n"
BY_PARTS = 'node = node\nlock = tenant + "/" + resource\nhold = hold\n'


@pytest.fixture(autouse=True)
def short_samples(monkeypatch):
    """Events are copied only after the first 1,000 have shown the node and the time."""
    monkeypatch.setattr(nodes, "_NODE_SAMPLE", 5)
    monkeypatch.setattr(line_times, "_SAMPLE", 5)


def log_of(line, names):
    return "".join(f"{line.replace('#', name)}\n" for name in names).encode()


# A line, a word for its `#` that is not merely stored, and a mapping.
DECIDING = {
    "null in a part of a name": ("node=a hold=true tenant=# resource=x", "null", BY_PARTS),
    "signal": ("node=a hold=true resource=#", "become_leader", BY_RESOURCE),
    "signal in upper case": ("node=a hold=true resource=#", "BECOME_LEADER", BY_RESOURCE),
    "signal with the next word": ("node=a hold=true lock=# leader", "became", None),
    "signal with the key": ("node=a hold=true is_leader=#", "yes", "node = node\nhold = hold\nlock = is_leader\n"),
    "signal in an unread key": ("node=a hold=true resource=x note=#", "become_leader", BY_RESOURCE),
    "pair in a message": ('{"node": "a", "message": "got it did=take resource=#"}', "b", BY_DEED),
    "header": ("node=a hold=true resource=x spec=s format=#", "dscheck-trace/1", BY_RESOURCE),
    "unread key of the defaults": ("node=a role=leader term=1 tz=# time=2026-03-14T10:00:01", "CET", None),
    "observation": ("node=a note=x seen=#", "quiet", "node = node\nother.observes = seen\n"),
    "name with two spellings": ("node=a hold=true lock=#", "é", None),
    "number": ("node=a kind=invoke f=read key=#", "1e3", None),
    "name in an object": ('{"msg": "x", "node": "a", "kind": "send", "key": {"table": "#"}}', "b", None),
    "node": ("node=# hold=true lock=a", "b", None),
    "node that is also the lock": ("node=# hold=true", "b", "node = node\nhold = hold\nlock = node\n"),
    "role": ("node=a term=1 lock=a hold=true state=#", "follower", None),
    "translation": ("node=a lock=a did=#", "free", "hold = did\n  free -> false\n  * -> true\n"),
    "mapped message": ("node=a lock=#", "free", "hold = @text\n  /free/ -> false\n  * -> true\n"),
    "group of a claim": (CLAIM.replace("KEY", "group"), "b", None),
    "shard of a claim": (CLAIM.replace("KEY", "shard"), "b", None),
    "group beside another": ("node=a role=leader g=#", "b", "group = g\nother.group = role\n"),
}


@pytest.mark.parametrize("case", DECIDING)
def test_word_decides_the_reading_of_a_copy(case):
    line, word, mapping = DECIDING[case]
    data = log_of(line, [*NAMES[:12], word, *NAMES[12:14]])
    options = ReadOptions(mapping=mapping)
    expected = outcome(data, options, NEVER)
    assert isinstance(expected, list)
    assert outcome(data, options, EARLY) == expected


@pytest.mark.parametrize(
    "line",
    [
        "node=a lock=# hold=true took=17",
        '{"msg": "changed", "node": "alice", "lock": "db:#", "hold": true, "request": "r17"}',
        "node=a role=leader term=3 group=#",
        "node=a role=leader term=3 shard=#",
        "node=a kind=send msg_id=# peer=b",
        '{"msg": "call", "ts": 5, "node": "a", "kind": "invoke", "f": "write", "key": "#", "op": "#"}',
    ],
    ids=["lock", "lock with a prefix", "group", "shard", "message", "operation"],
)
def test_lines_with_ever_new_names_are_not_parsed(line, monkeypatch):
    assert_few_are_parsed(line, ReadOptions(), monkeypatch)


def test_lines_with_ever_new_words_in_a_stored_or_unread_key_are_not_parsed(monkeypatch):
    options = ReadOptions(mapping=f"{BY_RESOURCE}other.entry = command\n")
    assert_few_are_parsed("node=a hold=true resource=x command=# user=#", options, monkeypatch)


@pytest.mark.parametrize("parts", ["tenant=# resource=#", "tenant=7 resource=#"])
def test_lines_with_ever_new_parts_of_a_name_are_not_parsed(parts, monkeypatch):
    assert_few_are_parsed(f"node=a hold=true {parts}", ReadOptions(mapping=BY_PARTS), monkeypatch)


def assert_few_are_parsed(line, options, monkeypatch):
    data = log_of(line, NAMES[:100])
    expected = outcome(data, options, NEVER)
    numbers = []
    parse = EntryReader.parse
    monkeypatch.setattr(EntryReader, "parse", lambda *given: numbers.append(given[1]) or parse(*given))
    assert outcome(data, options, EARLY) == expected
    assert len(expected[0]["events"]) == 100
    assert len(set(numbers)) < 15


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(12), *further_seeds(12, 100)])
def test_copied_events_are_those_of_the_general_reader(seeds):
    with_events = 0
    for seed in seeds:
        chance = random.Random(seed)
        data = (named_log if seed % 4 else recurring_log)(chance).encode()
        needs = ReadNeeds(unread=chance.choice([frozenset(), frozenset({"other"})]))
        options = ReadOptions(mapping=chance.choice([None] * 4 + NAME_MAPPINGS), needs=needs)
        expected = outcome(data, options, NEVER)
        assert outcome(data, options, EARLY) == expected, seed
        with_events += isinstance(expected, list)
    assert with_events > len(seeds) / 3
