"""Small random traces in which several sends share an id, and an oracle that tries every send for each delivery.

The oracle judges the delivery guarantees itself. For clocks, delays and versions it gives each send its own id and asks
dscheck, whose rules for such traces have their own tests. So it shares none of the code that chooses among copies.
"""

from itertools import combinations, product

import dscheck

NODES = "abc"
CLOCK_BOUNDS = ({"skew": 0}, {"skew": 2}, {"drift_ppm": 0})
DELAY_BOUNDS = ({}, {"max": 5}, {"max": 10}, {"min": 2})
GUARANTEE_CHANCES = {"duplicates": 0.8, "fifo": 0.3, "causal": 0.3, "lossless": 0.2}
MAX_ASSIGNMENTS = 64


def random_trace(random, *, gossip):
    """Return a header and events with two or more deliveries whose send is in doubt. They may be invalid.

    With `gossip`, several nodes may send one id.
    """
    while True:
        clocks = [name for name in ("ts", "lc", "vc", "vv") if random.random() < 0.6]
        events = _random_events(random, clocks, gossip)
        choices = [len(sends) for sends in _possible_sends(events).values()]
        assignments = len(list(product(*map(range, choices))))
        if sum(count > 1 for count in choices) >= 2 and assignments <= MAX_ASSIGNMENTS:
            break
    if random.random() < 1 / 3:
        _disturb(random, random.choice(events))
    guarantees = [name for name, chance in GUARANTEE_CHANCES.items() if random.random() < chance]
    header = {"format": "dscheck-trace/1", "delivery": guarantees}
    if "ts" in clocks:
        header |= {"clock": random.choice(CLOCK_BOUNDS), "delay": random.choice(DELAY_BOUNDS)}
    return header, events


def _random_events(random, clocks, gossip):
    """Each kind of clock may merge another copy, so that the kinds are valid alone but not always together."""
    state = {node: {"lc": 0, "vc": {}, "vv": {}} for node in NODES}
    chances = dict.fromkeys(("lc", "vc"), random.choice([1, 0.8, 0.5, 0.3])) | {"ts": 0.9, "vv": 0.7}
    events, sent, in_flight, time = [], [], [], 0
    for _ in range(random.randint(8, 14)):
        time += random.choice([1, 1, 1, 2, 8])
        draw = random.random()
        if draw < 0.42 and in_flight:
            event = _random_delivery(random, in_flight)
            copies = [copy for send, copy in sent if _fits(send, event)]
            _merge(state[event["node"]], {name: random.choice(copies)[name] for name in ("lc", "vc", "vv")})
        elif draw < 0.85:
            event = _random_send(random, gossip)
        else:
            event = {"node": random.choice(NODES)} | ({"f": "put"} if "vv" in clocks else {})
        now = _tick(state[event["node"]], event) | {"ts": time}
        for name in clocks:
            if random.random() < chances[name] or (name == "vv" and "f" in event):
                event[name] = dict(now[name]) if name in ("vc", "vv") else now[name]
        events.append(event | ({"key": "x"} if "vv" in event else {}))
        if event.get("kind") == "send":
            sent.append((event, now))
            in_flight.append(event)
    return events


def _random_send(random, gossip):
    node = random.choice("aaabbc")
    owner = "" if gossip and random.random() < 0.5 else node
    event = {"node": node, "kind": "send", "msg": random.choice("mmn") + owner}
    return event | ({"peer": random.choice(NODES.replace(node, ""))} if random.random() < 0.4 else {})


def _random_delivery(random, in_flight):
    send = random.choice(in_flight[-3:])
    if random.random() < 0.8:
        in_flight.remove(send)
    node = send.get("peer") or random.choice(NODES.replace(send["node"], ""))
    event = {"node": node, "kind": "recv", "msg": send["msg"]}
    return event | ({"peer": send["node"]} if random.random() < 0.3 else {})


def _merge(own, received):
    own["lc"] = max(own["lc"], received["lc"])
    for name in ("vc", "vv"):
        own[name] = own[name] | {node: max(count, own[name].get(node, 0)) for node, count in received[name].items()}


def _tick(own, event):
    """Advance the clocks of the event's node, and return a copy of them."""
    node = event["node"]
    own["lc"] += 1
    for name in ("vc", "vv") if "f" in event else ("vc",):
        own[name] = own[name] | {node: own[name].get(node, 0) + 1}
    return dict(own)


def _disturb(random, event):
    name = random.choice(["ts", "lc", "vc", "vv"])
    if isinstance(event.get(name), dict):
        node = random.choice(NODES)
        event[name][node] = max(0, event[name].get(node, 0) + random.choice([-1, 1]))
    elif name in event:
        event[name] = max(0, event[name] + random.randint(-4, 4))


def _fits(send, delivery):
    to, origin = send.get("peer", delivery["node"]), delivery.get("peer", send["node"])
    return (send["msg"], to, origin) == (delivery["msg"], delivery["node"], send["node"])


def _possible_sends(events):
    sends = [at for at, event in enumerate(events) if event.get("kind") == "send"]
    deliveries = [at for at, event in enumerate(events) if event.get("kind") == "recv"]
    return {got: [sent for sent in sends if _fits(events[sent], events[got])] for got in deliveries}


def has_valid_assignment(header, events):
    """Return whether each delivery can be given a send, so that the guarantees and all other rules hold together."""
    possible = _possible_sends(events)
    for sends in product(*possible.values()):
        send_of = dict(zip(possible, sends, strict=True))
        if _keeps_guarantees(events, send_of, possible, header["delivery"]):
            resolved = [header | {"delivery": ["duplicates"]}, *_with_unique_ids(events, send_of)]
            if dscheck.verify(resolved).outcome != "rejected":
                return True
    return False


def _with_unique_ids(events, send_of):
    has_id = ("msg" in event for event in events)
    return [event | {"msg": f"m{send_of.get(at, at)}"} if next(has_id) else event for at, event in enumerate(events)]


def _keeps_guarantees(events, send_of, possible, guarantees):
    message = {got: (events[got]["node"], events[got]["msg"], events[sent]["node"]) for got, sent in send_of.items()}
    first = {}
    for got in send_of:
        first.setdefault(message[got], got)
    allows_copies = "duplicates" in guarantees
    if not allows_copies and len(first) < len(send_of):
        return False
    # The copies of the chosen sender, which one delivery accounts for if messages may be retransmitted.
    copies = {got: [at for at in possible[got] if events[at]["node"] == message[got][2]] for got in send_of}
    received = set().union(*copies.values()) if allows_copies else set(send_of.values())
    if "lossless" in guarantees and any(e.get("kind") == "send" and at not in received for at, e in enumerate(events)):
        return False
    past = _causal_pasts(events, send_of)
    if any(at in earlier for at, earlier in enumerate(past)):
        return False
    if "fifo" not in guarantees and "causal" not in guarantees:
        return True

    def overtakes(one, other):
        (got, sent), (got_later, sent_other) = one, other
        is_ordered = "causal" in guarantees or events[sent]["node"] == events[sent_other]["node"]
        return events[got]["node"] == events[got_later]["node"] and is_ordered and sent_other in past[sent]

    # A message has the position of the copy that arrived, or that of its first copy.
    positions = ({(got, send_of[got]), (got, copies[got][0])} for got in first.values())
    return any(not any(overtakes(*pair) for pair in combinations(chosen, 2)) for chosen in product(*positions))


def _causal_pasts(events, send_of):
    past = [{at for at in range(now) if events[at]["node"] == event["node"]} for now, event in enumerate(events)]
    for got, sent in send_of.items():
        past[got].add(sent)
    for through, earlier in product(range(len(events)), past):
        if through in earlier:
            earlier.update(past[through])
    return past
