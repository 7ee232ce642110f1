"""The lowering finds each use of the order of IDs by itself, even if the type checker has accepted it."""

from dataclasses import replace
from textwrap import indent

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of

SPEC = """protocol P
message Ping(p: Node)
process Node[3] ordered:
    {}
    action go:
{}
    on Ping(p):
        pass
"""
VARIABLES = {
    "n": "var n: 0..9 = 0",
    "last": "var last: Node? = none",
    "peers": "var peers: set[Node] = {}",
    "queue": "var queue: list[Node, 3] = []",
    "votes": "var votes: map[Node, 0..2] = {}",
    "tally": "var tally: map[0..2, 0..9] = {}",
    "groups": "var groups: map[0..2, set[Node]] = {}",
    "ts": "clock lamport\n    var ts: stamp? = none",
}


def is_asymmetric(body, rest="", tie_breaker=""):
    """Check the types with `Node` ordered, and then lower the spec as if it were not."""
    variables = "\n    ".join(line for name, line in VARIABLES.items() if name in body)
    checked = read_spec(
        SourceFile("spec", SPEC.format(variables, indent(f"{body}\nsend Ping(self) to self", " " * 8)) + rest)
    )
    processes = {"Node": replace(checked.processes["Node"], ordered=False)}
    checked = replace(checked, processes=processes, tie_breaker=tie_breaker)
    return "Node" in lower(checked, plans_of(checked, {})[0].configuration).asymmetric


def loop(body):
    return "for q in Node:\n" + indent(body.replace("; ", "\n"), "    ")


@pytest.mark.parametrize(
    "expression",
    [
        "exists q in Node: self < q",
        "self + 1",
        "Node.first",
        "min(peers)",
        "max(q for q in peers)",
        "queue[self]",
        "[q for q in peers]",
        "{0: q for q in peers}",
        "{votes[q]: q for q in peers}",
    ],
)
def test_expression_that_observes_the_order_is_asymmetric(expression):
    assert is_asymmetric(f"let value = {expression}")


@pytest.mark.parametrize(("expression", "expected"), [("min(groups)", False), ("max(votes)", True)])
def test_the_extreme_of_a_map_observes_only_its_keys(expression, expected):
    assert is_asymmetric(f"let value = {expression}") is expected


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("(now, self) < (now, self)", False),
        ("(self, now) < (self, now)", True),
        ("[x for x in {Tag(now, self)}]", True),
    ],
)
def test_only_comparisons_may_use_an_id_that_follows_a_timestamp(expression, expected):
    assert (
        is_asymmetric(f"ts = now\nlet value = {expression}", "record Tag(ts: stamp, p: Node) ordered", "Node")
        == expected
    )


@pytest.mark.parametrize(
    "body",
    [
        "last = q",
        "let copy = q; last = copy",
        "var copy = 0; for k in peers:;     copy += votes[q]; n = copy",
        "if q in peers:;     n = 1; else:;     n = 2",
        "if n == 0:;     peers += {q}; n += 1",
        "n += n * votes[q]",
        "n = votes[q] - n",
        "n = tally[0] + votes[q]",
        "n += 1; n = max(n, votes[q])",
        "queue += [q]",
        "votes[q] = len(votes)",
        "votes[q] = votes[self]",
        "votes[self] = tally[votes[q]]",
        "votes[self] = 1 if q in peers else 0",
        "if q in peers:;     peers -= {self}; else:;     peers += {self}",
        "tally[0] = tally[1] + votes[q]",
        "tally[0] = votes[q] - tally[0]",
        "tally[0] = tally[0] / 2 + votes[q]",
        "groups[votes[q]] += {q}; groups[0] -= {q}",
        "if q in groups[0]:;     groups[0] = groups[1] + {q}",
    ],
)
def test_loop_whose_iterations_do_not_commute_is_asymmetric(body):
    assert is_asymmetric(loop(body))


def test_local_that_outlives_an_iteration_is_asymmetric():
    assert is_asymmetric(f"var found = self\n{loop('found = q')}\nlast = found")


@pytest.mark.parametrize(
    ("network", "expected"), [("order unordered", False), ("order fifo", True), ("capacity 1 drop", True)]
)
def test_sends_to_one_process_commute_only_in_a_bag_that_drops_nothing(network, expected):
    assert is_asymmetric(loop("send Ping(q) to self"), f"network:\n    {network}\n") == expected


def test_commuting_updates_are_symmetric():
    assert not is_asymmetric(loop("n += votes[q]; peers += {q}; tally[votes[q]] += 1; groups[0] += {q}; last = self"))
