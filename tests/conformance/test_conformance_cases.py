"""Small traces with known verdicts: message identity, partial orders, and fields that must not go unread."""

import pytest

import dscheck
from dscheck.conformance.checker import conforms
from dscheck.conformance.simulation.random_runs import simulate
from tests.support.fixtures.conformance_records import CRASH, PUTS, TOTAL, act, recv, send, steps_of, verdict
from tests.support.fixtures.conformance_specs import SPECS
from tests.support.fixtures.tiered_cases import default, one_healthy, only_first, tiered

SKEW = {"format": "dscheck-trace/1", "clock": {"skew": 1}}


def sections(*steps):
    """Each step is a node, an action and a timestamp."""
    return [act(action, f"Node[{node}]", ts=time) for node, action, time in steps]


TWICE = [act("twice", step=1), send("m1", step=1), send("m2", step=1)]
LONE_TWICE = [act("twice"), send("m1"), send("m2")]
VOTES = [send(f"v{voter}{number}", f"Voter[{voter}]", action="vote") for voter in (0, 1) for number in (1, 2)]
OPEN = send("o", "Chair", action="open")
TO_ALL = send(None, "Chair", peer="*")
UNSENT_VOTES = [act("vote", f"Voter[{voter}]") for voter in (0, 1)]
WON = act("Vote", "Chair", vars={"won": 1})
STOP = send(None, action="stop", args={"code": 1}, step=1)
ONE, TWO = ({"message": "Put", "args": {"v": v}} for v in (1, 2))
SWAPPED = [act("put", step=1), act("put", step=2), send("m2", step=2), send("m1", step=1)]
TALLIED = [TOTAL, VOTES[0], VOTES[2], recv("v01", "Chair"), recv("v11", "Chair")]
CUT = act("cut", "network", args={"a": "Chair", "b": "Voter[1]"})
GENERATED = TOTAL | {"settings": {}}
COUNTED = [event | {"action": "on Vote"} for event in (*TALLIED[3:], WON | {"vars": {}})]
PINGED = [send("p", "Voter[0]", action="ping"), recv("p", "Chair")]
LAST_VOTE = TALLIED[-1] | {"message": "Vote", "vars": {"won": True}}
ACK, DONE = (send(name, "Chair", message=name, peer="Voter[1]") for name in ("Ack", "Done"))
GLOBAL_VOTES = [TOTAL, *(act("vote", "system") for _ in range(2))]
OVERLAP = [(0, "enter", 1000), (1, "enter", 2000), (1, "leave", 3000), (0, "leave", 4000)]


def counted(*ids, won):
    return [*VOTES, *(recv(msg, "Chair", message="Vote") for msg in ids), act("Vote", "Chair", vars={"won": won})]


def started(n):
    return [TOTAL | {"init": {"Writer.n": n}}, send(None, message="Stop"), act("stop")]


CASES = {
    "in order": ("pipe", [*PUTS, recv("m1"), recv("m2")], "accepted"),
    "overtaken": ("pipe", [*PUTS, recv("m2"), recv("m1")], "rejected"),
    "overtaken without FIFO": ("bag", [*PUTS, recv("m2"), recv("m1")], "accepted"),
    "overtaken by an equal message": ("pipe", [*TWICE, recv("m2"), recv("m1")], "rejected"),
    "overtaken by an equal lone send": ("pipe", [*LONE_TWICE, recv("m2"), recv("m1")], "rejected"),
    "first of two equal sends unrecorded": ("pipe", [act("twice"), send("m2"), recv(None), recv("m2")], "accepted"),
    "payload of another message": ("bag", [*PUTS, recv("m2", vars={"last": 1})], "rejected"),
    "ends disagree": ("bag", [*PUTS, recv("m2", args={"v": 1})], "rejected"),
    "name of another message": ("bag", [*PUTS, send("m3", message="Stop"), recv("m3", message="Put")], "rejected"),
    "delivered twice": ("bag", [*TWICE, recv("m1"), recv("m1")], "rejected"),
    "retransmitted id": ("pipe", [act("twice"), send("m"), send("m"), recv("m"), recv("m")], "accepted"),
    "id that was never sent": ("pipe", [act("put"), send("m1", args={"v": 1}), recv("m9", args={"v": 1})], "rejected"),
    "id of an unrecorded send": ("pipe", [act("put"), recv("m9")], "accepted"),
    "delivery before its send": ("pipe", [TOTAL, act("put"), recv("m1"), *PUTS[1:], send("m1")], "rejected"),
    "choice of the sender": (
        "pipe",
        [*PUTS, send("m3", action="stop", args={"code": 1}), recv("m1"), recv("m2"), recv("m3")],
        "accepted",
    ),
    "one unsent id for two messages": ("bag", [act("put"), act("put"), recv("x"), recv("x")], "rejected"),
    "one unsent id for equal messages": ("bag", [act("twice"), recv("x"), recv("x")], "accepted"),
    "two unsent ids": ("bag", [act("put"), act("put"), recv("x"), recv("y")], "accepted"),
    "one unsent vote counted twice": ("poll", [*UNSENT_VOTES, *[recv("x", "Chair")] * 2, WON], "rejected"),
    "one unsent id for each voter": (
        "poll",
        [*UNSENT_VOTES, *(recv("x", "Chair", peer=f"Voter[{voter}]") for voter in (0, 1)), WON],
        "accepted",
    ),
    "choice and a message that is not sent": ("pipe", [act("twice"), STOP, send(None, step=1)], "rejected"),
    "choice and a wrong payload": ("loud pipe", [act("twice"), STOP, send(None, step=1, args={"v": 1})], "rejected"),
    "choice on every send": ("loud pipe", [act("twice"), STOP, STOP], "accepted"),
    "two choices in a step": ("loud pipe", [act("twice"), STOP, {**STOP, "args": {"code": 0}}], "rejected"),
    "choice on a later send": ("pipe", [act("twice"), act("stop", step=1), STOP], "accepted"),
    "multicast": ("poll", [OPEN, recv("o", "Voter[0]"), recv("o", "Voter[1]")], "accepted"),
    "broadcast": ("poll", [{**OPEN, "peer": "*"}, recv("o", "Voter[0]"), recv("o", "Voter[1]")], "accepted"),
    "broadcast that one node receives": ("poll", [{**OPEN, "peer": "all"}, recv("o", "Voter[0]")], "accepted"),
    "wrong recipient": ("poll", [{**OPEN, "peer": "Voter[0]"}, recv("o", "Voter[1]")], "rejected"),
    "quorum of delivered votes": ("poll", counted("v02", "v12", won=2), "accepted"),
    "quorum of other votes": ("poll", counted("v01", "v12", won=2), "rejected"),
    "too few votes known by id alone": ("noisy poll", [*VOTES, recv("v01", "Chair"), WON], "rejected"),
    "votes known by id alone": ("noisy poll", [*VOTES, recv("v01", "Chair"), recv("v11", "Chair"), WON], "accepted"),
    "quorum without ids": ("poll", counted(None, None, won=1), "accepted"),
    "vote that is sent after the deliveries": (
        "poll",
        [TOTAL, VOTES[0], *[recv(None, "Chair", message="Vote")] * 2, VOTES[2], WON],
        "rejected",
    ),
    "one vote delivered with and without its id": (
        "poll",
        [TOTAL, VOTES[0], recv("v01", "Chair"), recv(None, "Chair"), VOTES[2], WON],
        "rejected",
    ),
    "one vote without an id or a name": ("noisy poll", [*VOTES, recv(None, "Chair"), WON], "rejected"),
    "quorum without deliveries": ("poll", [*VOTES, WON], "accepted"),
    "quorum beside another delivery": (
        "noisy poll",
        [*VOTES, send("p", "Voter[0]", action="ping"), recv("p", "Chair"), WON],
        "accepted",
    ),
    "votes across a crash": (
        "fragile poll",
        [*VOTES, recv("v01", "Chair"), act("crash", "Chair"), act("recover", "Chair"), recv("v11", "Chair"), WON],
        "accepted",
    ),
    "votes before a crash in a global state": (
        "fragile poll",
        [*TALLIED[:4], act("crash", "system"), act("recover", "system"), TALLIED[4], WON],
        "accepted",
    ),
    "observed vote": ("poll", [*VOTES, recv("v01", "Chair", message="Vote", observes=True), WON], "accepted"),
    "field of a quorum's votes": ("renamed poll", [*VOTES, {**WON, "args": {"round": 1}}], "accepted"),
    "wrong field of a quorum's votes": ("renamed poll", [*VOTES, {**WON, "args": {"round": 2}}], "rejected"),
    "broadcast to the only other node": ("pipe", [send("m1", action="put", peer="*")], "accepted"),
    "broadcast of a send to one node": ("private poll", [{**OPEN, "peer": "*"}], "rejected"),
    "broadcast of a send to a singleton": ("poll", [{**VOTES[0], "peer": "*"}], "rejected"),
    "lone broadcast of a send to one node": ("private poll", [act("open", "Chair"), TO_ALL], "rejected"),
    "lone broadcast": ("poll", [act("open", "Chair"), TO_ALL, recv(None, "Voter[1]")], "accepted"),
    "second broadcast of a step": ("poll", [{**TO_ALL, "step": 1}] * 2, "rejected"),
    "peer that matches no name": ("pipe", [send("m1", action="put", peer="Log")], "unknown"),
    "peer by position": ("poll", [act("vote", "ann"), {**OPEN, "peer": "bob"}], "accepted"),
    "peer beyond the processes": ("poll", [{**OPEN, "peer": "Voter[7]"}], "unknown"),
    "peer just beyond the processes": ("poll", [VOTES[0], {**OPEN, "peer": "Voter[2]"}], "unknown"),
    "peer with the number of a node": ("poll", [VOTES[0], {**OPEN, "peer": "db1"}], "unknown"),
    "peer by its index": ("poll", [VOTES[0], {**OPEN, "peer": "0"}], "accepted"),
    "send of a start handler": ("relay", [send("h", "Source", message="Hello"), recv("h", "Sink")], "accepted"),
    "crashed process that handles a message": (
        "fragile pipe",
        [TOTAL, act("put"), CRASH, {"node": "Reader", "message": "Put"}],
        "rejected",
    ),
    "crashed process that takes some step": (
        "fragile pipe",
        [TOTAL, act("put"), CRASH, {"node": "Reader", "vars": {"last": 0}}, act("recover", "Reader")],
        "rejected",
    ),
    "discard by name": ("fragile pipe", [TOTAL, act("put"), CRASH, act("discard", "Reader")], "accepted"),
    "payload of a message whose id is observed": (
        "bag",
        [TOTAL, PUTS[0], recv("m1", observes=True), PUTS[1], recv("m2", vars={"last": 1})],
        "rejected",
    ),
    "send in a handler that its node lacks": ("pipe", [send("m1", action="on put")], "rejected"),
    "send in a handler of another spelling": (
        "relay",
        [*[act("think", "Source")] * 2, act("ask", "Source"), send("p", "Middle", action="on ask"), recv("p", "Sink")],
        "accepted",
    ),
    "message that repeats the action": ("pipe", [act("put", message="put")], "accepted"),
    "node with the name of another set": ("poll", [*UNSENT_VOTES, act("open", "voter")], "unknown"),
    "set of a node by position": ("poll", [*UNSENT_VOTES, act("open", "ann")], "accepted"),
    "send after a crash in a global state": (
        "fragile pipe",
        [TOTAL, act("twice"), act("crash", "system", vars={"Writer.up": False}), send("m")],
        "rejected",
    ),
    "send after a later step in a global state": (
        "pipe",
        [TOTAL, act("twice"), act("stop", "system"), send("m", message="Put")],
        "rejected",
    ),
    "send after a step of another process in a global state": (
        "pipe",
        [TOTAL, act("twice"), act("on Put", "system"), send("m", message="Put")],
        "accepted",
    ),
    "node that stands for all": ("pipe", [act("put"), act("put", "system")], "accepted"),
    "undeclared argument of a global step": ("pipe", [act("put", "system", args={"to": "Writer"})], "accepted"),
    # The order of send events
    "late send that overtakes": ("pipe", [*SWAPPED, recv("m1"), recv("m2")], "rejected"),
    "late send without FIFO": ("bag", [*SWAPPED, recv("m1"), recv("m2")], "accepted"),
    "overtaken by an equal kept message": ("kept pipe", [*TWICE, recv("m2"), recv("m1")], "rejected"),
    "swapped lone sends": ("mixed pipe", [act("twice"), send(None, **TWO), send(None, **ONE)], "rejected"),
    "swapped sends of a step": (
        "mixed pipe",
        [act("twice", step=1), send(None, step=1, **TWO), send(None, step=1, **ONE)],
        "rejected",
    ),
    "lone send within a step": (
        "mixed pipe",
        [act("twice", step=1), send("m1", **ONE), send("m2", step=1, **TWO), recv("m1"), recv("m2")],
        "accepted",
    ),
    "delivery that may precede its send": ("pipe", [TOTAL, act("put"), recv(None), send(None)], "accepted"),
    # One event for a delivery and a quorum handler
    "delivery that completes a quorum": ("tally", [*TALLIED[:-1], TALLIED[-1] | {"vars": {"won": True}}], "accepted"),
    "invariant between a delivery and its quorum": ("small tally", TALLIED, "rejected"),
    "step property of a quorum after its delivery": (
        "stepwise tally",
        [*TALLIED[:-1], TALLIED[-1] | {"vars": {"won": True}}],
        "accepted",
    ),
    "quorum on the delivery of another message": (
        "tally",
        [
            *TALLIED[:-1],
            TALLIED[-1] | {"vars": {"won": False}},
            send("p", "Voter[0]", action="ping"),
            recv("p", "Chair", vars={"won": True}),
        ],
        "rejected",
    ),
    "ordinary handler beside a quorum": ("small loose tally", TALLIED, "rejected"),
    "ordinary handler that did not run": (
        "loose tally",
        [*TALLIED[:3], TALLIED[3] | {"vars": {"heard": 0}}],
        "rejected",
    ),
    "ordinary handler and quorum in one event": (
        "loose tally",
        [*TALLIED[:-1], TALLIED[-1] | {"vars": {"won": True, "heard": 0}}],
        "accepted",
    ),
    "vote that the ordinary handler refuses": (
        "choosy tally",
        [*TALLIED, act("Vote", "Chair", vars={"won": True})],
        "accepted",
    ),
    "vote that is said to join only the tally": (
        "small loose tally",
        [*TALLIED[:-1], TALLIED[-1] | {"action": "tally Vote"}],
        "accepted",
    ),
    "vote over a failed link": ("cut poll", [*TALLIED[:3], CUT, *TALLIED[3:]], "rejected"),
    "vote before its link fails": ("cut poll", [*TALLIED, CUT], "accepted"),
    "FIFO quorum of one sent vote": ("queued poll", [VOTES[0], COUNTED[2]], "rejected"),
    "FIFO quorum of one delivered vote": ("queued poll", [*TALLIED[:4], COUNTED[2]], "rejected"),
    "FIFO quorum of delivered votes": ("queued poll", [*TALLIED, WON], "accepted"),
    "FIFO quorum without deliveries": ("queued poll", [*TALLIED[:3], WON], "accepted"),
    "quorum in a global state": ("poll", [*TALLIED[:4], WON | {"node": "system"}], "rejected"),
    "FIFO quorum beside the delivery of another message": (
        "queued noisy poll",
        [TOTAL, *PINGED, *TALLIED[1:3], COUNTED[2]],
        "accepted",
    ),
    "FIFO quorum of one vote and another message": (
        "queued noisy poll",
        [TOTAL, *PINGED, *TALLIED[1:4], COUNTED[2]],
        "rejected",
    ),
    "quorum before its unnamed deliveries": ("noisy poll", [*TALLIED[:3], WON, *TALLIED[3:]], "rejected"),
    "quorum of votes that another node received": (
        "two chairs",
        [*TALLIED[:3], recv("v01", "Chair[0]"), WON | {"node": "Chair[1]"}],
        "rejected",
    ),
    "FIFO delivery in a global state": ("queued poll", [*GLOBAL_VOTES[:2], act("on Vote", "system")], "accepted"),
    "FIFO quorum in a global state without deliveries": (
        "queued poll",
        [*GLOBAL_VOTES, WON | {"node": "system"}],
        "accepted",
    ),
    "FIFO quorum in a global state of one vote": (
        "queued poll",
        [*GLOBAL_VOTES[:2], WON | {"node": "system"}],
        "rejected",
    ),
    "threshold that the delivery raises": ("growing quorum", [*TALLIED[:3], LAST_VOTE], "rejected"),
    "step that fails": ("failing pipe", [PUTS[0], recv("m1")], "rejected"),
    "numbered singleton": ("poll", [act("open", "chair-1"), act("vote", "voter-1")], "accepted"),
    "numbered singleton in another role": ("poll", [act("vote", "chair-1")], "rejected"),
    "number beyond its process set": ("poll", [*UNSENT_VOTES, act("open", "voter-3")], "unknown"),
    "generated votes without `tally`": ("small loose tally", [GENERATED, *TALLIED[1:3], *COUNTED], "accepted"),
    "generated votes after a cut": ("cut poll", [GENERATED, *TALLIED[1:3], CUT, *COUNTED], "accepted"),
    "generated votes without a quorum step": (
        "small loose tally",
        [GENERATED, *TALLIED[1:3], *COUNTED[:2]],
        "rejected",
    ),
    "logged votes before a quorum step": ("small loose tally", [*TALLIED[:3], *COUNTED], "rejected"),
    "Byzantine votes in a FIFO network": ("lying tally", [act("Vote", "Chair", vars={"won": True})], "accepted"),
    # Crashes
    "reset that may follow a delivery": (
        "reset pipe",
        [act("put"), act("crash"), recv(None, peer="Writer")],
        "accepted",
    ),
    "delivery at a crashed node": ("fragile pipe", [PUTS[0], CRASH, recv("m1")], "rejected"),
    "recorded discard": ("fragile pipe", [PUTS[0], CRASH, recv("m1", action="discard")], "accepted"),
    "step after a torn later send": (
        "fragile pipe",
        [act("twice", step=1), send("m1", step=1, torn=True), act("stop")],
        "rejected",
    ),
    "torn later send": ("fragile pipe", [act("twice", step=1), send("m1", step=1, torn=True)], "accepted"),
    "torn lone send of a whole step": ("fragile pipe", [act("twice"), send("m1", torn=True), act("stop")], "rejected"),
    "send before the crash that is not torn": (
        "fragile pipe",
        [send("m1", action="twice", step=1, torn=False), send("m2", step=1, torn=True)],
        "accepted",
    ),
    "torn without that fault": ("pipe", [act("put"), send("m1", torn=True)], "rejected"),
    # Names and values
    "field named like a parameter": ("shifted pipe", [send("m1", action="stop", **TWO)], "accepted"),
    "field named like a timer": ("timed pipe", [act("put", t=True)], "accepted"),
    "node beyond the processes": (
        "free",
        [act("enter", "Node[0]"), act("enter", "Node[1]"), act("leave", "Node[2]")],
        "unknown",
    ),
    "two nodes for one process": ("free", [act("enter", "Node[0]"), act("leave", "node-1")], "unknown"),
    "peer without a kind": ("pipe", [act("put", peer="Writer")], "accepted"),
    "setting in init": ("bag", [{**TOTAL, "init": {"network.order": "fifo"}}, *PUTS], "accepted"),
    "field of a handler's message": ("pipe", [act("put"), act("Put", "Reader", args={"v": 1})], "accepted"),
    "wrong field of a handler's message": ("pipe", [act("put"), act("Put", "Reader", args={"v": 2})], "rejected"),
    "choice of a handler": ("coin", [PUTS[0], recv("m1", args={"k": 1})], "accepted"),
    "wrong choice of a handler": ("coin", [PUTS[0], recv("m1", args={"k": 2})], "rejected"),
    "wrong parameter as a field": ("pipe", [act("twice"), send("m", action="stop", code=7)], "unknown"),
    "wrong hold as a field": ("coin", [act("put", hold=True)], "unknown"),
    "variable of another node as a field": ("pipe", [act("put", last=2)], "accepted"),
    "unknown message": ("pipe", [send("m1", message="Delete")], "unknown"),
    "unknown message beside an action": ("pipe", [send("m1", action="put", message="Putt")], "unknown"),
    "action and message disagree": ("pipe", [send("m1", action="Put", message="Stop")], "rejected"),
    "log text as message": ("pipe", [send("m1", action="put", message="sent it")], "accepted"),
    "message without a kind": ("pipe", [act("put", message="Stop")], "rejected"),
    "sent message without a kind": ("pipe", [act("put", message="Put")], "accepted"),
    "unknown message without a kind": ("pipe", [act("put", message="Delete")], "unknown"),
    "action with letters outside ASCII": ("pipe", [act("put"), act("put失败")], "rejected"),
    "no action of the spec": ("pipe", [act("login"), act("logout")], "unknown"),
    "foreign action before one of the spec": ("pipe", [act("login"), act("put")], "rejected"),
    "earlier value on a lone send": ("pipe", [act("put"), send("m1", vars_before={"n": 0})], "accepted"),
    "wrong earlier value on a lone send": ("pipe", [act("put"), send("m1", vars_before={"n": 2})], "rejected"),
    "wrong earlier value in a step": (
        "pipe",
        [act("put", step=1), send("m1", step=1, vars_before={"n": 2})],
        "rejected",
    ),
    "operation event": ("pipe", [act("explode", kind="invoke", f="write", vars={"n": 7}), act("put")], "accepted"),
    "action of an observation": ("pipe", [act("explode", observes=True, vars={"n": 0})], "accepted"),
    "observes as text": ("pipe", [{"node": "Writer", "observes": "true", "vars": {"n": 1}}], "rejected"),
    "misspelt observes": ("pipe", [{"node": "Writer", "observes": "quite", "vars": {"n": 1}}], "unknown"),
    "right variable as a field": ("pipe", [act("put", n=1)], "accepted"),
    "wrong variable as a field": ("pipe", [act("put", n=2)], "unknown"),
    "wrong argument as a field": ("pipe", [send("m1", action="put", v=2)], "unknown"),
    "wrong step beside a field": ("pipe", [act("stop", n=0)], "rejected"),
    "nothing named": ("pipe", [{"node": "Writer"}, {"node": "Writer"}], "unknown"),
    "only unread variables": ("pipe", [{"node": "Writer", "vars": {"m": 1}}], "unknown"),
    "reply to an unknown delivery": (
        "relay",
        [
            *(act(action, "Source") for action in ("think", "think", "ask")),
            recv(None, "Middle", message="Ask"),
            *[send(None, "Middle", step_of="a")] * 2,
        ],
        "unknown",
    ),
    "step_of against step": (
        "relay",
        [
            *(act("think", "Source") for _ in range(2)),
            send("a", "Source", action="ask"),
            recv("a", "Middle"),
            send("p", "Middle", step=9, step_of="a"),
            {"node": "Middle", "step": 9, "observes": True},
        ],
        "accepted",
    ),
    "step_of that names no delivery": ("pipe", [send("m1", action="put", step_of="a")], "accepted"),
    # Order
    "sequence numbers against a total order": (
        "free",
        [TOTAL, *(act(action, "Node[0]", seq=seq) for action, seq in (("enter", 2), ("leave", 1)))],
        "rejected",
    ),
    "vector clocks against a total order": (
        "free",
        [
            TOTAL,
            act("enter", "Node[0]", vc={"Node[0]": 1, "Node[1]": 1}),
            act("leave", "Node[0]", vc={"Node[0]": 2, "Node[1]": 1}),
            act("enter", "Node[1]", vc={"Node[1]": 1}),
        ],
        "rejected",
    ),
    "observation of other nodes": (
        "pipe",
        [PUTS[0], recv("m1"), {"node": "network", "observes": True, "vars": {"Reader.last": 1, "Writer.n": 1}}],
        "accepted",
    ),
    "one delivery without an id": (
        "pipe",
        [PUTS[0], send(None, action="put"), *[act("stop")] * 2, recv("m1"), *[recv(None)] * 3],
        "accepted",
    ),
    "timestamps against the only node's order": (
        "pipe",
        [SKEW, act("put", ts=10), act("put", ts=100), act("stop", ts=20)],
        "rejected",
    ),
    "overlap": ("free", [SKEW, *sections(*OVERLAP)], "rejected"),
    "overlap and a close pair": ("free", [SKEW, *sections(*OVERLAP, (1, "enter", 4001))], "rejected"),
    "overlap within the skew": ("free", [{**SKEW, "clock": {"skew": 1000}}, *sections(*OVERLAP)], "accepted"),
    "overlap without a skew": ("free", sections(*OVERLAP), "unknown"),
    "wrong in any order": ("free", sections((0, "leave", 1), (1, "enter", 2)), "rejected"),
    "sequence numbers": (
        "free",
        [act(action, "Node[0]", seq=seq) for action, seq in (("enter", 1), ("leave", 3), ("enter", 2))],
        "rejected",
    ),
    "timestamps against a message": ("pipe", [SKEW, send("m1", action="put", ts=50), recv("m1", ts=10)], "rejected"),
    "crash in a start hook": ("torn relay", [act("recover", "Source")], "accepted"),
    "torn send of a start hook": ("torn relay", [send(None, "Source", torn=True)], "accepted"),
    "recovery after a complete start hook": (
        "torn relay",
        [send(None, "Source", torn=False), act("recover", "Source")],
        "rejected",
    ),
    "delivery before the later send of its id": (
        "bag",
        [TOTAL, PUTS[0], act("put", step=2), recv("m1", args={"v": 2}), send("m1", step=2)],
        "accepted",
    ),
    "dotted variable": ("pipe", [act("put", **{"vars.n": 1}), act("put", **{"vars.n": 1})], "rejected"),
    "dotted earlier variable": ("pipe", [act("put", **{"vars_before.n": 1})], "rejected"),
    "dotted argument": ("pipe", [act("twice"), act("stop", **{"args.code": 2})], "rejected"),
    "variable in both forms": ("pipe", [act("put", vars={"n": 1}, **{"vars.n": 2})], "accepted"),
    "name of two steps": ("homonymous pipe", [act("twice"), act("stop")], "accepted"),
    "action named like a fault": ("lossy pipe", [act("loss"), act("loss"), recv(None, args={"v": 2})], "accepted"),
    "delivery named like an action": ("pipe", [act("put"), recv(None, action="put")], "rejected"),
    "numbered node of any set": ("poll", [act("vote", "db-1")], "accepted"),
    "ordered node without 0": ("ordered poll", [act("vote", "voter-1")], "accepted"),
    # Each of these would match if one part of it were not compared.
    "invariant of the initial state": ("wrong start", [act("put")], "rejected"),
    "start that init allows": ("two starts", started(2), "accepted"),
    "start that init excludes": ("two starts", started(0), "rejected"),
    "two actions in a step": ("pipe", [act("twice", step=1), act("stop", step=1)], "rejected"),
    "argument of another step": ("pipe", [act("stop", args={"v": 1})], "rejected"),
    "recovery that the spec lacks": ("pipe", [act("recover"), act("put")], "rejected"),
    "entry on a wrong step": ("pipe", [TOTAL | {"replicated_log": True}, act("put"), act("stop", entry=1)], "rejected"),
    "field of only one vote": (
        "varied poll",
        [TOTAL, *VOTES, recv("v01", "Chair"), recv("v12", "Chair"), act("on Vote", "Chair", args={"round": 1})],
        "rejected",
    ),
    "second reply to one delivery": (
        "loose replying tally",
        [*TALLIED[:3], recv("v01", "Chair", message="Vote"), ACK, ACK | {"msg": "again"}],
        "rejected",
    ),
    "send of another node's step": (
        "poll",
        [TOTAL, act("open", "Chair"), send(None, "Voter[0]", message="Open"), send(None, "Chair")],
        "rejected",
    ),
    "unsent id before the send with another": ("pipe", [TOTAL, act("put"), recv("m9"), send("m1", **ONE)], "rejected"),
    "id that was never sent, without FIFO": ("bag", [PUTS[0], recv("m9")], "rejected"),
    "kept message with the id of another": (
        "poll",
        [*VOTES[:2], *(recv(msg, "Chair", message="Vote", args={"round": 2}) for msg in ("v01", "v02"))],
        "rejected",
    ),
    "id of a message that a reset has removed": (
        "reset bag",
        [TOTAL, act("twice"), send("a", action="stop"), CRASH, act("recover", "Reader"), act("stop"), recv("a")],
        "rejected",
    ),
    "two ids in flight although the lines alternate": (
        "bag",
        [PUTS[0], recv("m1"), PUTS[1] | {"vars": {"Reader.last": 0}}, recv("m2")],
        "accepted",
    ),
    "generated votes beside a `tally`": (
        "small loose tally",
        [GENERATED, *TALLIED[1:3], TALLIED[3] | {"action": "tally Vote"}, *COUNTED],
        "rejected",
    ),
    "Byzantine quorum without the Byzantine vote": (
        "lying poll",
        [*TALLIED[:4], recv(None, "Chair", peer="Voter[0]", message="Vote"), WON],
        "rejected",
    ),
    "wrong sender under its name in the spec": (
        "signed poll",
        [TOTAL, VOTES[0], act("on Vote", "Chair", args={"q": "Voter[1]"})],
        "rejected",
    ),
    "action and a possible message disagree": (
        "pipe",
        [act("twice"), send("m", action="Put", message="Stop")],
        "rejected",
    ),
    "wrong field by its position": ("pipe", [send("m1", action="put", args={"0": 2})], "rejected"),
    "wrong variable of a module": ("pipe", [act("put", vars={"pipe::n": 2})], "rejected"),
    "variable as the only field of a step": ("pipe", [{"node": "Writer", "n": 1}], "accepted"),
    "observation of nothing": ("pipe", [act("put", observes=True)], "unknown"),
    "observation with a send": ("pipe", [act("stop", step=1, observes=True), send("m", step=1)], "rejected"),
    "two different kept messages": ("kept pipe", [*PUTS, recv("m1"), recv("m2")], "accepted"),
    "one unsent id for two votes of one voter": (
        "poll",
        [
            *UNSENT_VOTES * 2,
            *(recv("x", "Chair", peer=f"Voter[{voter}]", args={"round": at}) for voter, at in ((0, 1), (0, 2), (1, 1))),
        ],
        "rejected",
    ),
    "generated votes with variables": (
        "small loose tally",
        [GENERATED, *TALLIED[1:3], *(event | {"vars": {"won": False}} for event in COUNTED[:2]), COUNTED[2]],
        "rejected",
    ),
    "quorum on the delivery of another round": (
        "queued poll",
        [
            *TALLIED[:3],
            VOTES[3],
            *(event | {"vars": {"won": 0}} for event in TALLIED[3:]),
            recv("v12", "Chair", args={"round": 1}, vars={"won": 1}),
        ],
        "rejected",
    ),
    "broadcast with a wrong payload": ("pipe", [send(None, action="put", peer="*", **TWO)], "rejected"),
    "broadcast that reaches nobody": ("empty poll", [TO_ALL | {"message": "Open"}], "rejected"),
    "messages in a cycle": ("pipe", [recv("b", "Writer"), send("a"), recv("a"), send("b", "Reader")], "rejected"),
}


# For some cases, what the result must name: the cause of a rejection, a remedy, or what is left unchecked.
SUBJECTS = {
    "overtaken": "ahead",
    "payload of another message": "Put(2)",
    "choice and a wrong payload": "Put(2)",
    "vote that is sent after the deliveries": "Voter[0]",
    "FIFO quorum of one sent vote": "quorum",
    "quorum without deliveries": "deliveries of Vote",
    "FIFO quorum without deliveries": "deliveries of Vote",
    "ordinary handler that did not run": "Chair.heard",
    "vote over a failed link": "cut",
    "swapped sends of a step": "FIFO",
    "step that fails": "assertion",
    "torn without that fault": "`torn`",
    "dotted argument": "code in {0, 1}",
    "wrong choice of a handler": "argument k",
    "unknown message beside an action": "`Put`",
    "no action of the spec": "--mapping",
    "wrong variable as a field": "`vars.n`",
    "reply to an unknown delivery": "`step_of`",
    "overlap": "alone",
    "overlap without a skew": "--skew",
    "peer by position": "`bob`",
    "node that stands for all": "`system`",
    "numbered node of any set": "`db-1`",
    "ordered node without 0": "`voter-1`",
    "field named like a timer": "`t`",
    "peer without a kind": "`peer`",
    "setting in init": "network.order",
    "log text as message": "`message`",
    "operation event": "`n`",
    "variable in both forms": "`vars.n`",
}


@pytest.mark.parametrize("name", one_healthy({name: CASES[name] for name in CASES | SUBJECTS}))
def test_verdict(name):
    spec, records, outcome = CASES[name]
    found = verdict(spec, records)
    assert found.outcome == outcome, found.reason
    assert SUBJECTS.get(name, "") in " ".join((found.reason, *found.data.get("not_compared", ())))


@pytest.mark.second_tier
@pytest.mark.parametrize("spec", ["replying tally", "loose replying tally"])
@pytest.mark.parametrize("label", [{}, {"step": 1}])
def test_one_delivery_records_the_sends_of_both_handlers(spec, label):
    def outcome(*sends, delivered=()):
        step = [event | label for event in (LAST_VOTE, *sends)]
        later = [recv(None, "Voter[1]"), *(recv(msg, "Voter[1]") for msg in delivered)]
        return verdict(spec, [*TALLIED[:-1], *step, *later]).outcome

    assert outcome(ACK, DONE, delivered=("Ack", "Done")) == "accepted"
    assert outcome(ACK, DONE, delivered=("Done", "Ack")) == ("accepted" if "loose" in spec else "rejected")
    assert outcome(ACK, ACK | {"msg": "again"}) == "rejected"


@pytest.mark.parametrize(("n", "outcome"), [(2, "accepted"), (0, "rejected")])
def test_sends_only_starts_with_the_initial_values_of_the_header(n, outcome):
    header, _, stop = started(n)
    assert verdict("two starts", [header, stop], sends_only=True).outcome == outcome


@pytest.mark.parametrize(("hidden", "outcome"), [((), "accepted"), (["on Put"], "rejected")])
def test_gaps_hide_only_the_named_steps(hidden, outcome):
    assert verdict("pipe", [TOTAL | {"gaps": True}, act("stop")], hidden=hidden).outcome == outcome


def test_delivery_from_a_hidden_handler_may_wait_for_a_concurrent_step():
    source = [send("h", "Source"), *(act(action, "Source") for action in ("think", "think", "ask"))]
    sink = [recv("h", "Sink"), act("Pass", "Sink")]
    assert verdict("relay", [*source, *sink], hidden=["on Ask"]).outcome == "accepted"
    assert verdict("relay", [*source[:-1], *sink], hidden=["on Ask"]).outcome == "rejected"


@pytest.mark.parametrize(("action", "outcome"), [("put", "accepted"), ("stop", "rejected"), ("explode", "rejected")])
def test_sends_only_compares_the_action_of_a_deferred_send(action, outcome):
    assert verdict("pipe", [act("put"), send("m1", action=action)], sends_only=True).outcome == outcome


@pytest.mark.parametrize(("code", "outcome"), [(1, "accepted"), (0, "rejected")])
def test_sends_only_compares_the_parameter_of_a_deferred_send(code, outcome):
    records = [act("twice"), act("stop", args={"code": 1}), send(None, message="Stop", args={"code": code})]
    assert verdict("single stop", records, sends_only=True).outcome == outcome


@pytest.mark.parametrize(("peer", "outcome"), [("*", "accepted"), (None, "accepted"), ("Voter[0]", "rejected")])
def test_sends_only_releases_all_copies_of_a_multicast(peer, outcome):
    seen = [{"node": f"Voter[{voter}]", "observes": True, "vars": {"last": 2}} for voter in (0, 1)]
    assert verdict("called poll", [{**OPEN, "peer": peer}, *seen], sends_only=True).outcome == outcome


@pytest.mark.parametrize(
    ("fields", "outcome"),
    [
        ({"last": 2}, "unknown"),
        ({"last": 1}, "accepted"),
        ({"n": 1}, "accepted"),
        ({"args": {"v": 2}}, "rejected"),
        ({"torn": True}, "rejected"),
    ],
)
def test_sends_only_compares_an_event_without_an_action(fields, outcome):
    earlier = [] if "n" in fields else [PUTS[0]]
    records = [TOTAL, *earlier, {"node": "Reader", **fields}, act("put")]
    assert verdict("pipe", records, sends_only=True).outcome == outcome


@pytest.mark.parametrize("spec", ["loose tally", "cut poll", "two tallies"])
@pytest.mark.second_tier
def test_simulated_votes_that_only_join_a_tally_are_accepted(spec):
    traces = list(simulate(steps_of(spec).system, runs=10, steps=20, seed=1, of=steps_of(spec)))
    assert any(event.action == "tally Vote" for trace in traces for event in trace.events)
    for trace in traces:
        assert conforms(trace, steps_of(spec).system, steps=steps_of(spec)).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("peer", "outcome"), [("Voter[2]", "accepted"), ("Voter[0]", "rejected")])
def test_byzantine_vote_completes_a_quorum_before_an_honest_one_arrives(tmp_path, peer, outcome):
    (spec := tmp_path / "poll.dsc").write_text(SPECS["lying poll"])
    records = [*TALLIED[:4], recv(None, "Chair", peer=peer, message="Vote"), WON]
    assert dscheck.verify(records, spec, checks="conformance").traces[0].outcome == outcome


def test_sends_only_loses_the_messages_of_a_torn_step_at_the_recovery():
    torn, recover, sent = act("twice", torn=True), act("recover"), send(None, action="twice", torn=True)
    assert verdict("torn pipe", [torn, sent, recover], sends_only=True).outcome == "accepted"
    assert verdict("torn pipe", [torn, recover, sent], sends_only=True).outcome == "rejected"


@pytest.mark.parametrize(("n", "outcome"), [(1, "accepted"), (0, "rejected")])
def test_sends_only_compares_the_variables_of_a_deferred_send(n, outcome):
    assert verdict("pipe", [act("put"), send("m1", vars={"n": n})], sends_only=True).outcome == outcome


def test_sends_only_rejects_a_broadcast_of_a_send_to_one_node():
    assert verdict("private poll", [act("open", "Chair"), TO_ALL], sends_only=True).outcome == "rejected"


def test_nodes_that_the_user_assigns_may_share_a_process():
    records = [TOTAL, act("enter", "old"), act("leave", "new")]
    assert verdict("free", records, nodes={"old": "Node[0]", "new": "Node[0]"}).outcome == "accepted"


def test_acceptance_says_what_was_compared_skipped_and_hidden():
    records = [*PUTS, recv("m1", vars={"last": 1}), act("debug")]
    found = verdict("pipe", records, ignored=["debug"], hidden=["stop"])
    compared = {name: number for name, number in found.data["compared"].items() if number}
    assert compared == {"actions": 2, "messages": 3, "linked": 1, "variables": 1}
    skipped, hidden = found.assumptions
    assert "1 event" in skipped
    assert "stop" in hidden


@pytest.mark.second_tier
def test_concurrent_steps_that_no_property_reads_are_not_interleaved():
    both = [act(action, f"Node[{node}]") for node in (0, 1) for action in ("enter", "leave", "enter")]
    assert verdict("busy", [*both, *[act("tick", "Clock")] * 200], effort=300).outcome == "rejected"


def test_nodes_are_assigned_regardless_of_the_order_of_the_lines():
    first = act("enter", "x", vars={"Node[0].inside": True})
    second = [act("enter", "y"), act("leave", "y")]
    assert {verdict("free", lines).outcome for lines in ([first, *second], [*second, first])} == {"accepted"}


def test_state_is_not_quiet_while_a_hidden_step_would_fail():
    records = [TOTAL, act("put"), {"node": "network", "observes": "quiet"}]
    assert verdict("failing pipe", records, hidden=["on Put"]).outcome == "rejected"


@pytest.mark.parametrize(
    ("recorded", "outcome"),
    [([1, 0], "accepted"), (["1", "0"], "accepted"), ([True, False], "rejected"), ({"Voter[0]": True}, "rejected")],
)
def test_entries_of_a_vector_are_compared_as_integers(recorded, outcome):
    assert verdict("stamped poll", [act("stamp", "Voter[0]", vars={"at": recorded})]).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ("level=info node=Writer action=put vars.owner=<nil>", "rejected"),
        ("level=info node=Writer action=put vars_before.owner=None", "rejected"),
        ("level=info node=Writer action=put owner=null", "unknown"),
        ("level=info node=Writer action=put vars.owner=nil vars.owner=1", "unknown"),
        ('level=info node=Writer action=put vars.owner=2 vars={"n":1}', "rejected"),
        ('level=info node=Writer action=put vars={"owner":2} vars.owner=1', "rejected"),
        ("level=info node=Writer action=put vars.n= n=null owner=1", "accepted"),
        ('{"level": "info", "node": "Writer", "action": "put", "vars.owner": null}', "rejected"),
        ('{"level": "info", "node": "Writer", "action": "put", "args.code": null}', "rejected"),
        ('{"level": "info", "node": "Writer", "action": "put", "owner": null}', "unknown"),
    ],
)
def test_every_value_in_a_service_log_is_compared(tmp_path, line, outcome):
    (spec := tmp_path / "pipe.dsc").write_text(SPECS["optional pipe"])
    (log := tmp_path / "run.log").write_text(f"{line}\n")
    (result,) = dscheck.verify(log, spec).traces
    assert result.outcome == outcome


@pytest.mark.parametrize("spec", ["causal", "oblivious"])
@pytest.mark.parametrize("ids", only_first(["ab", "a-", "a-b-", "-b", "-a-b"], 3))
@pytest.mark.parametrize("writes", [(1,), (0, 1), (1, 2)])
def test_delivery_brings_the_causal_past_of_its_own_send(spec, ids, writes):
    records = [TOTAL]
    for at, msg in enumerate(ids):
        records += [act("write")] * (at in writes) + [act("ping") if msg == "-" else send(msg, action="ping")]
    for msg in ids.replace("-", ""):
        is_informed = ids.index(msg) >= max(at for at in writes if at < len(ids))
        outcome = "accepted" if is_informed == (spec == "causal") else "rejected"
        assert verdict(spec, [*records, recv(msg)]).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("peer", ["*", "Reader[1]"])
@pytest.mark.parametrize(
    ("ids", "delivered", "outcome"), [("ab", "a", "rejected"), ("ab", "b", "accepted"), ("b", "b", "accepted")]
)
def test_equal_messages_of_one_step_have_their_causal_pasts_in_order(peer, ids, delivered, outcome):
    records = [TOTAL, act("write", step=1), *(send(msg, peer=peer, step=1) for msg in ids)]
    assert verdict("bursts", [*records, recv(delivered, "Reader[1]")]).outcome == outcome


@pytest.mark.parametrize(
    ("fields", "outcome"),
    [
        ({"Reader.last": 0}, "accepted"),
        ({"Reader.last": 1}, "unknown"),
        ({"vars": {"Reader": {"last": 0}}}, "accepted"),
        ({"vars": {"Reader": {"last": 1}}}, "rejected"),
    ],
)
def test_variable_of_a_process_without_events_is_compared(fields, outcome):
    assert verdict("pipe", [act("put", **fields)]).outcome == outcome


def test_node_without_events_is_not_the_process_of_another():
    records = [TOTAL | {"nodes": ["n1", "n2"]}, act("enter", "n1")]
    assert verdict("free", records, nodes={"n1": "Node[1]"}).outcome == "unknown"


def test_acceptance_names_an_assignment_that_no_node_has():
    assert "`n_1`" in verdict("free", [act("enter", "n1")], nodes={"n_1": "Node[1]"}).reason


BOTH_VOTES = [TOTAL, VOTES[0], VOTES[2]]


@pytest.mark.parametrize(
    ("spec", "before", "event", "name", "right", "wrong"),
    tiered(
        [
            ("signed poll", BOTH_VOTES[:2], act("on Vote", "Chair"), "q", "Voter[0]", "Voter[1]"),
            default("signed poll", BOTH_VOTES[:2], recv(None, "Chair", message="Vote"), "q", "Voter[0]", "Voter[1]"),
            default("counting poll", BOTH_VOTES, act("on Vote", "Chair"), "Q", ["Voter[1]", "Voter[0]"], ["Voter[0]"]),
            ("choosy pipe", PUTS[:1], act("on Put", "Reader"), "w", 1, 2),
            default("varied poll", BOTH_VOTES, act("on Vote", "Chair"), "round", {"0": 1, "1": 1}, {"0": 1, "1": 2}),
            ("varied poll", BOTH_VOTES, act("on Vote", "Chair"), "round", 1, 2),
            ("branching pipe", [], act("put"), "k", 1, 2),
            ("branching pipe", [act("put")], act("put"), "k", 2, 1),
            ("branching pipe", [act("put")], send("m"), "k", 1, 0),
            ("looping pipe", [], send("m", action="put"), "k", 1, 0),
            default("tossing tally", TALLIED[:-1], LAST_VOTE, "k", 1, 2),
            default("tossing tally", TALLIED[:-1], LAST_VOTE, "j", 2, 1),
        ]
    ),
)
def test_senders_and_choices_are_compared_under_their_names_in_the_spec(spec, before, event, name, right, wrong):
    outcomes = [verdict(spec, [*before, event | {"args": {name: value}}]).outcome for value in (right, wrong)]
    assert outcomes == ["accepted", "rejected"]


def test_plain_field_is_compared_with_a_choice_that_is_named_like_a_loop_variable():
    assert [verdict("looping pipe", [act("put", k=k)]).outcome for k in (1, 0)] == ["accepted", "unknown"]


def test_plain_field_may_be_qualified_with_a_node():
    findings = [verdict("pipe", [act("put", "w", **{"w.n": n})], nodes={"w": "Writer"}) for n in (1, 2)]
    assert [finding.outcome for finding in findings] == ["accepted", "unknown"]


def test_word_translates_an_action_that_is_qualified_with_a_module():
    assert verdict("pipe", [act("pipe::put")], words={"put": "stop"}).outcome == "rejected"


@pytest.mark.parametrize(
    ("spec", "records"),
    [
        ("pipe with namesakes", [act("put", "system", vars={"last": {"0": 0}})]),
        ("pipe with namesakes", [send("m1", message="Put", v=1)]),
        ("pipe with namesakes", [send("m1", message="Stop", term=0)]),
        ("shifted pipe", [send("m", action="stop", args={"v": 2})]),
        ("shifted pipe", [send("m", action="stop", args=[2])]),
        ("choosy pipe", [act("put"), recv(None, args={"v": 1})]),
        ("choosy pipe", [act("put"), act("on Put", "Reader", args={"v": 0})]),
        ("private poll", [send("m", "Chair", action="open", args={"v": "Voter[0]"})]),
        ("swapped poll", [VOTES[0], VOTES[2], act("on Vote", "Chair", args={"round": 2})]),
        ("beating pipe", [send("m", action="put")]),
    ],
)
def test_name_that_the_spec_has_twice_is_accepted(spec, records):
    assert verdict(spec, [TOTAL, *records]).outcome == "accepted"


@pytest.mark.parametrize(
    ("spec", "records", "subject"),
    [
        ("free", [SKEW | {"nodes": ["b", "a"]}, act("enter", "a")], "`a` is Node[0]"),
        ("free", [SKEW | {"nodes": ["Node[0]", "b"]}, act("enter", "Node[0]")], "`b` is Node[1]"),
        ("patient poll", [TOTAL, VOTES[0], act("t", "Chair")], "`Vote`"),
        ("pipe with namesakes", [act("put", "system", vars={"last": 0})], "`last`"),
        ("signed poll", [VOTES[0], recv("v01", "Chair", q="Voter[1]")], "`q`"),
        ("choosy pipe", [PUTS[0], recv("m1", w=2)], "`w`"),
        ("pipe", [act("put", **{"n2.last": 2})], "`n2.last`"),
        ("typed poll", [*BOTH_VOTES, WON | {"args": {"Q": 2}}], "`Q`"),
        ("lying poll", [VOTES[0], WON], "Byzantine"),
        ("lying poll", [*VOTES[:2], recv(None, "Chair", peer="Voter[2]")], "Byzantine"),
        ("optional pipe", [act("put", owner=None, vars={"owner": 1})], "`owner`"),
        ("pipe", [act("put", step=1), send("m1", step=1, observes=True)], "`observes`"),
    ],
)
def test_acceptance_names_what_it_leaves_open(spec, records, subject):
    found = verdict(spec, records)
    assert any(subject in text for text in (*found.assumptions, *found.data.get("not_compared", ())))
