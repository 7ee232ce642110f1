"""Which lines of a node belong to one process, and which nodes may hide a second process."""

from dataclasses import replace

import pytest

from dscheck.traces.events.event import Fact, Place
from dscheck.traces.lifetimes.contested_claims import contested_nodes
from dscheck.traces.lifetimes.node_output import is_later
from dscheck.traces.lifetimes.restarts import Line, split_at_restarts
from dscheck.traces.wording.facts import with_facts
from tests.support.short_traces import trace_in


def lines_in(text):
    """Parse lines such as `5 commits/7`: a time, a wording and a process id. `wins` is the only event."""
    lines = []
    for number, step in enumerate(text.split(", "), 1):
        time, words = step.split(" ", 1)
        words, _, process = words.partition("/")
        start_up = words.rstrip(" 12") if "start" in words else ""
        task = words if words[-1].isdigit() else ""
        lines.append(
            Line(Place("n.log", number), int(time), process, hash(words), start_up, task, words == "wins", False)
        )
    return lines


LIVES = {
    "usual start-up line": ("0 start, 1 wins, 9 start, 9 idles", {}, [2, 2]),
    "other start-up line": ("0 start, 1 wins, 9 start backup", {}, [3]),
    "restart of a worker": ("0 start, 1 wins, 9 restart worker", {}, [3]),
    "start of another task": ("0 start worker 1, 1 wins, 9 start worker 2", {}, [3]),
    "ids of children": ("1 wins, 2 spawns/8, 3 spawns/9", {}, [3]),
    "new banner": ("1 wins, 8 loads, 9 start", {}, [1, 2]),
    "unfamiliar line of a process that drains": ("1 wins, 8 flushes, 9 start", {"drains": True}, [2, 1]),
    "familiar line before a restart": ("1 wins, 4 commits, 8 commits, 9 start", {}, [3, 1]),
    "line just after an event": ("7 wins, 8 commits, 9 start", {}, [2, 1]),
}


@pytest.mark.parametrize(("text", "options", "lengths"), LIVES.values(), ids=LIVES)
def test_lines_of_each_life(text, options, lengths):
    assert list(map(len, split_at_restarts(lines_in(text), (), 2, strict=True, **options))) == lengths


def test_earlier_line_is_later_if_the_newest_is_first():
    first, second = lines_in("1 commits, 1 wins")
    assert is_later(with_facts(trace_in("a ts=1"), Fact.NEWEST_FIRST), first, second)


@pytest.mark.parametrize(
    ("events", "contested"),
    [("a leader; a follower", ["a"]), ("a acquire; a acquire", ["a"]), ("a acquire; a release; a acquire", [])],
)
def test_guessed_node_is_contested_if_one_process_may_hide_another(events, contested):
    trace = trace_in(events)
    edges = replace(trace.edges, guessed_nodes={"a": "host"}, processes=frozenset({("a", "7"), ("a", "8")}))
    assert contested_nodes(replace(trace, edges=edges)) == contested
