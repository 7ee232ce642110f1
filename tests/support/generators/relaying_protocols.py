"""Generates protocols in which a client retries a persistent request, which is relayed and handled with loops.

Whether a protocol can deadlock depends on what a repeated request does at the far end of its route.
"""

from itertools import pairwise
from random import Random
from textwrap import indent

UNROLLED_CAPACITIES = (2, 2, 8, 9, 9, 33)
HUGE_CAPACITY = 5_000  # No formula can follow such a loop, so a verdict may be unknown.

SUM = "var total: 0..9 = 0\nfor entry in log:\n    total += entry\n"
# What the last server does with a request. `ACK` stands for sending the acknowledgement.
ENDINGS = (
    "ACK",
    "if not stored:\n    ACK\nstored = true",
    "if not stored:\n    ACK\nstored = true",
    "stored = true",
    "stored = not stored",
    "if stored:\n    ACK\nstored = true",
)
LOOPS = (
    "if v not in log:\n    ACK\n    log += [v]\nbalance = 0\nfor entry in log:\n    balance += entry",
    "ACK\nif v not in log:\n    log += [v]\nbalance = 0\nfor entry in log:\n    balance += entry",
    "if v not in log:\n    log += [v]\nfor entry in log:\n    stored = not stored",
    f"{SUM}if total < 3:\n    ACK\nif v not in log:\n    log += [v]",
    f"if v not in log:\n    log += [v]\n{SUM}if total >= 2:\n    ACK",
    f"{SUM}require total < 3\nif v not in log:\n    log += [v]\nACK",
    "for entry in log:\n    balance = entry\n    if balance == 2:\n        ACK\nbalance = 0\nlog = [v]",
    "for entry in log:\n    choose bit in 0..1:\n        balance = max(balance, bit)\nbalance = 0\nlog = [v]",
    "for entry in log:\n    choose bit in {0, entry - 1}:\n        balance = max(balance, bit)\nlog = [v]",
)
ACTIONS = (
    "SEND",
    "SEND",
    "SEND",
    f"{SUM}if total >= 1:\n    SEND",
    f"{SUM}if total >= 2:\n    SEND",
    "for entry in log:\n    busy = not busy\nSEND\nbusy = false",
)


def relaying_protocol(seed):
    """Return a spec whose only property is deadlock freedom."""
    random = Random(seed)
    pick = random.choice
    capacity = HUGE_CAPACITY if seed % 10 == 9 else pick(UNROLLED_CAPACITIES)
    ending = pick(LOOPS if seed % 2 else ENDINGS).replace("ACK", "send Ack to Client")
    route = pick([_chain, _chain, _ring, _broadcast, _rally])
    size, messages, handlers = route(random, ending)
    is_fifo = route is _chain and size <= 4 and random.random() < 0.4
    action = pick(ACTIONS).replace("SEND", f"send Request({pick('12')}) to Server.first")
    on_ack = pick(["done = true", "done = true", "done = true", "pass", "done = true\nbusy = false"])
    return f"""protocol Relaying
message Request(v: 1..2) kept, Ack kept{messages}
process Client:
    var done = false
    var busy = false
    var log: list[1..2, {capacity}] = [1]
    fair action retry when not done:
{indent(action, " " * 8)}
    on Ack:
{indent(on_ack, " " * 8)}
process Server[{size}] ordered:
    var stored = false
    var balance: 0..3 = 0
    var log: list[1..2, {capacity}] = {pick(["[]", "[1]", "[2]"])}
{indent(handlers, " " * 4)}
network:
    order {"fifo" if is_fifo else "unordered"}
    loss up to 1
final: {pick(["Client.done", "Client.done", "Client.done or not Server.last.stored"])}
"""


def _handler(head, *lines):
    return f"on {head}:\n" + indent("\n".join(lines), " " * 4) + "\n"


def _at_the_tail(ending):
    return "if self == Server.last:\n" + indent(ending, " " * 4)


def _chain(random, ending):
    """Each server passes the request to the next."""
    relay = "if self < Server.last:\n    send Request(v) to self + 1"
    return random.choice([1, 2, 3, 4, 4, 5, 5, 6, 7]), "", _handler("Request(v)", _at_the_tail(ending), relay)


def _ring(random, ending):
    """The request goes round until it is lost."""
    size = random.randint(1, 4)
    relay = f"send Request(v) to (self + 1) % {size}"
    return size, "", _handler("Request(v)", _at_the_tail(ending), relay)


def _broadcast(random, ending):
    """Each server passes the request to all later ones, or to all others."""
    size, targets = random.choice(
        [
            (2, "others"),
            (3, "{s for s in Server if s > self}"),
            (4, "{s for s in Server if self < s <= self + 1 + self % 2}"),
        ]
    )
    return size, "", _handler("Request(v)", _at_the_tail(ending), f"send Request(v) to {targets}")


def _rally(random, ending):
    """Two servers answer each other with a new kind of message each time."""
    kinds = ["Request", *(f"Reply{number}" for number in range(random.randint(1, 6)))]
    handlers = [_handler(f"{kind}(v)", f"send {reply}(v) to 1 - self") for kind, reply in pairwise(kinds)]
    declared = "".join(f", {kind}(v: 1..2) kept" for kind in kinds[1:])
    return 2, declared, "".join(handlers) + _handler(f"{kinds[-1]}(v)", ending)
