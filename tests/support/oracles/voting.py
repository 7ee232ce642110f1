"""An oracle for persistent messages, quorums and Byzantine faults, on small generated voting protocols.

The oracle has no quorum steps or implicit Byzantine messages: each node records every message that it receives.
"""

import re
from itertools import combinations, product
from random import Random
from typing import NamedTuple

from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.model.layout import layout_of
from dscheck.model_checking.search.stepper import Formulas


class Handler(NamedTuple):
    kind: str
    threshold: int | None
    each: bool
    before: int
    after: int
    sends: str | None


def handlers_of(seed, *, quorums=True):
    random = Random(seed)
    found = []
    for kind in ["A", "B", random.choice("AB")]:
        threshold = random.choice([None, 1, 2, 2]) if quorums else None
        before = random.choice([0, 1, 1, 2])
        after = random.choice([before + 1, before + 1, 1])
        each = threshold is not None and random.random() < 0.4
        found.append(Handler(kind, threshold, each, before, after, random.choice(["B", "B", None])))
    return found


def text_of(handlers, rest="final: true", size=2, network="duplicate"):
    lines = []
    for handler in handlers:
        field, value = ("each v", "sum(v[q] for q in v) % 2") if handler.each else ("v", "v")
        lines += [f"on {handler.threshold or ''} {handler.kind}({field}) when phase == {handler.before}:"]
        lines += [f"    phase = {handler.after}, x = {value}"]
        lines += [f"    send {handler.sends}(x) to Node"] if handler.sends else []
    body = "\n    ".join(lines)
    return f"""protocol Voting
message A(v: 0..1), B(v: 0..1)
process Node[{size}]:
    var phase: 0..3 = 0
    var x: 0..1 = 0
    fair action begin(v in 0..1) when phase == 0:
        phase = 1, x = v
        send A(v) to Node
    {body}
network:
    {network}
{rest}
"""


def with_tallies(text):
    """Return the same protocol with single deliveries and explicit tallies, if all its handlers are quorums."""
    tallies = "".join(
        f"var of_{kind}: map[0..1, set[Node]] = {{0: {{}}, 1: {{}}}}\n    "
        f"on {kind}(v) from q: of_{kind}[v] += {{q}}\n    "
        for kind in "AB"
    )
    text = re.sub(
        r"on (\d) (\w)\(v\) when",
        lambda on: f"fair action at_{on.start()}(v in 0..1) when len(of_{on[2]}[v]) >= {on[1]} and",
        text,
    )
    return text.replace("var x", tallies + "var x").replace("duplicate", "duplicate up to 0")


def by_the_oracle(handlers, size, max_byzantine):
    """Return the reachable combinations of each node's phase and x, with None for a Byzantine node."""
    found = set()
    for byzantine in (member for count in range(max_byzantine + 1) for member in combinations(range(size), count)):
        nodes = tuple(None if node in byzantine else (0, 0, frozenset()) for node in range(size))
        waiting = [(nodes, frozenset(product(byzantine, "AB", (0, 1))))]
        seen = set(waiting)
        for nodes, sent in waiting:
            found.add(tuple(node and node[:2] for node in nodes))
            for at, node in enumerate(nodes):
                for after, kind in _moves(handlers, node, sent) if node else ():
                    state = (*nodes[:at], after, *nodes[at + 1 :]), sent | ({(at, kind, after[1])} if kind else set())
                    if state not in seen:
                        seen.add(state)
                        waiting.append(state)
    return found


def by_the_oracle_in_order(handlers, size, max_byzantine):
    """Like `by_the_oracle`, for FIFO channels. Each node has a position in each sender's list of messages."""
    found = set()
    for byzantine in (member for count in range(max_byzantine + 1) for member in combinations(range(size), count)):
        forged = frozenset(product(byzantine, "AB", (0, 1)))
        waiting = [tuple(None if node in byzantine else ((0, 0, forged), (), (0,) * size) for node in range(size))]
        seen = set(waiting)
        for nodes in waiting:
            found.add(tuple(node and node[0][:2] for node in nodes))
            for at, node in enumerate(nodes):
                for after, kind, places in _moves_in_order(handlers, node, nodes, forged) if node else ():
                    sent = (*node[1], (at, kind, after[1])) if kind else node[1]
                    state = (*nodes[:at], (after, sent, places), *nodes[at + 1 :])
                    if state not in seen:
                        seen.add(state)
                        waiting.append(state)
    return found


def _moves_in_order(handlers, node, nodes, forged):
    (phase, x, heard), _, places = node
    yield from ((*move, places) for move in _moves(handlers, node[0], forged))
    for sender, kind, value in (
        node_state[1][at] for node_state, at in zip(nodes, places, strict=True) if node_state and node_state[1][at:]
    ):
        single = [handler for handler in handlers if handler.kind == kind and not handler.threshold]
        ways = [(handler.after, value, handler.sends) for handler in single if handler.before == phase]
        for after, new, sends in ways if single else [(phase, x, None)]:
            for moved in (places, tuple(at + (who == sender) for who, at in enumerate(places))):
                yield (after, new, heard | {(sender, kind, value)}), sends, moved


def _moves(handlers, node, sent):
    phase, x, heard = node
    if phase == 0:
        yield from (((1, value, heard), "A") for value in (0, 1))
    counted = {other.kind for other in handlers if other.threshold}
    yield from (((phase, x, heard | {message}), None) for message in sent if message[1] in counted)
    for handler in (other for other in handlers if other.before == phase):
        votes = [
            (sender, value) for sender, kind, value in (heard if handler.threshold else sent) if kind == handler.kind
        ]
        for count in range(handler.threshold or 1, len(votes) + 1):
            for senders, values in (zip(*some, strict=True) for some in combinations(votes, count)):
                if len(set(senders)) == count and (handler.each or len(set(values)) == 1):
                    yield (handler.after, sum(values) % 2 if handler.each else values[0], heard), handler.sends


def by_dscheck(system, most=2_000_000):
    """Return the same combinations for a transition system, or None if it has too many states."""
    stepper, layout = GeneratedStepper(system, Formulas()), layout_of(system)
    waiting = list(stepper.initial()[0])
    seen = set(waiting)
    for state in waiting:
        new = {edge[1] for edge in stepper.edges(state)} - seen
        seen |= new
        waiting += new
        if len(seen) > most:
            return None

    def node(state, at):
        is_byzantine = "honest Node" in layout.base and not state[layout.slot("honest Node", (at,))]
        return None if is_byzantine else (state[layout.slot("Node.phase", (at,))], state[layout.slot("Node.x", (at,))])

    return {tuple(node(state, at) for at in range(system.processes["Node"])) for state in seen}
