"""The oracles of the rule files for a register, a lock, an election, replicas and a multicast."""

from collections import defaultdict
from itertools import combinations

from tests.support.oracles.rule_files.run import Run


def has_duplicates(values: list) -> bool:
    return len(set(values)) < len(values)


def orders_differ(run: Run, kind: str, field: str) -> bool:
    """Return whether two processes that are alive at the end have any two values in opposite orders."""
    pairs = set()
    for node in run.live:
        pairs |= set(combinations([line[field] for line in run.of(kind, node=node) if run.is_current(line)], 2))
    return any(first != second and (second, first) in pairs for first, second in pairs)


def clock(run: Run):
    if len({line.node for line in run.of("written", "reads")}) > 1:
        yield "one_client"
    if has_duplicates([line["value"] for line in run.of("written")]):
        yield "new_values"
    register = None
    for line in run.of("written", "reads"):
        if line.kind == "written":
            register = line["value"]
        elif register not in (None, line["value"]):
            yield "none_lost"


def lock(run: Run):
    waiting = {}  # the oldest open request of each node
    askers = set()  # the nodes that have asked since they were last killed
    for line in run.lines:
        if line.kind == "asks":
            waiting.setdefault(line.node, line)
            askers.add(line.node)
        elif line.kind in ("enters", "gives_up", "down", "started"):
            waiting.pop(line.node, None)
        if line.kind == "down":
            askers.discard(line.node)
    if not askers:
        yield "survivor"
    if not all(map(run.is_recent, waiting.values())):
        yield "served"
    yield from _mutual_exclusion(run)


def _mutual_exclusion(run: Run):
    holders = set()
    dead = set()
    overlaps = False
    for line in run.lines:
        is_unpaired = line.kind in ("enters", "leaves") and (line.node in holders) == (line.kind == "enters")
        has_unreported_crash = line.kind == "started" and line.node in holders
        runs_on = line.node in dead and line.kind not in ("started", "down")
        if is_unpaired or has_unreported_crash or runs_on:
            yield "mutual-exclusion?"
            return
        if line.kind == "enters":
            overlaps |= bool(holders)
            holders.add(line.node)
        elif line.kind == "leaves":
            holders.remove(line.node)
        elif line.kind == "down":
            holders.discard(line.node)
            dead.add(line.node)
        elif line.kind == "started":
            dead.discard(line.node)
    if overlaps:
        yield "mutual-exclusion"


def election(run: Run):
    yield from run.broken_premises("view", "wins", "resigns", "down")
    if any(a["term"] == b["term"] and a.node != b.node for a, b in combinations(run.of("wins"), 2)):
        yield "one_per_term"
    if any(map(run.is_recent, run.of("started", "down", "resigns", "wins"))):
        return
    belief = {}
    for line in filter(run.is_current, run.lines):
        if line.kind == "view":
            belief[line.node] = line["leader"]
        elif line.kind == "wins":
            belief[line.node] = line.node
        elif line.kind == "resigns" and belief.get(line.node) == line.node:
            del belief[line.node]
    leaders = {node for node, leader in belief.items() if node == leader}
    if belief.keys() != run.live.keys():
        yield "informed"
    if not leaders.issuperset(belief.values()):
        yield "live_leader"
    if len(leaders) > 1:
        yield "one_leader"
    if run.settings["HIGHEST"] and any(leader < max(belief) for leader in leaders):
        yield "highest"


def replication(run: Run):
    yield from run.broken_premises("applied", "stored", "down")
    data = defaultdict(set)  # the writes that each replica has
    applied = defaultdict(set)  # those that it has applied since its last start
    holders = defaultdict(set)  # the replicas that have ever had each write
    for line in run.lines:
        if line.kind == "started":
            applied[line.node].clear()
            if not run.settings["DURABLE"]:
                data[line.node].clear()
        elif line.kind == "applied":
            if line["write"] in applied[line.node]:
                yield "once"
            applied[line.node].add(line["write"])
            data[line.node].add(line["write"])
        elif line.kind == "restored":
            data[line.node] |= {one["write"] for one in run.of("applied") if one["index"] <= line["index"]}
        elif line.kind == "stored":
            holders[line["write"]].add(line.node)
        elif line.kind == "acked" and len(holders[line["write"]] & run.starts.keys()) < run.settings["COPIES"]:
            yield "copied_first"
        for write in data[line.node]:
            holders[write].add(line.node)
    due = {line["write"] for line in run.of("acked") if not run.is_recent(line)}
    if any(due - data[node] and not run.is_recent(start) for node, start in run.live.items()):
        yield "everywhere"
    if orders_differ(run, "applied", "write"):
        yield "one_order"


def multicast(run: Run):
    yield from run.broken_premises("multicasts", "delivers")
    sends = {line["id"]: line for line in run.of("multicasts")}
    if len(sends) < len(run.of("multicasts")):
        yield "new_ids"
        return
    delivered = {node: [] for node in {line.node for line in run.lines}}
    for line in run.of("delivers"):
        if line["id"] not in sends or line.number < sends[line["id"]].number or line["id"] in delivered[line.node]:
            yield "delivery"
            return
        delivered[line.node].append(line["id"])

    def is_missed(message, line):
        """The node of the line never delivers the message, and has not restarted between the two."""
        restarts = run.restarts(line.node)
        is_excused = any(sends[message].number < start.number <= line.number for start in restarts)
        return message not in delivered[line.node] and not is_excused

    due = {line["id"] for line in run.of("multicasts", "delivers") if run.is_current(line) and not run.is_recent(line)}
    if any(is_missed(message, start) for message in due for start in run.live.values()):
        yield "everywhere"
    if run.settings["TOTAL"] and orders_differ(run, "delivers", "id"):
        yield "total_order"
    order = run.settings["delivery"]
    if order is None:
        return
    past = _pasts(run, is_causal=order == "causal", forgets=False)
    if any(second in past[first] for ids in delivered.values() for first, second in combinations(ids, 2)):
        yield "delivery"
    past = _pasts(run, is_causal=False, forgets=True)
    if any(is_missed(message, line) for line in run.of("delivers") for message in past[line["id"]]):
        yield "no_gap"
        yield "has_causes?"  # A sender delivers its own messages, so they are causes too.
    elif order == "causal":
        past = _pasts(run, is_causal=True, forgets=True)
        if any(is_missed(message, line) for line in run.of("delivers") for message in past[line["id"]]):
            yield "has_causes"


def _pasts(run: Run, *, is_causal: bool, forgets: bool) -> dict[str, set[str]]:
    """Return the messages that precede each message, in FIFO or causal order. With `forgets`, restarts cut it."""
    past = {}
    known = defaultdict(set)
    for line in run.lines:
        if line.kind == "multicasts":
            past[line["id"]] = set(known[line.node])
            known[line.node].add(line["id"])
        elif line.kind == "delivers" and is_causal:
            known[line.node] |= {line["id"], *past[line["id"]]}
        elif line.kind == "started" and forgets:
            known[line.node].clear()
    return past
