"""The oracle of the rule file for a ledger."""

from itertools import combinations, pairwise

from tests.support.generators.protocol_runs import Line
from tests.support.oracles.rule_files.run import Run

BURST_SECONDS = 0.05


def ledger(run: Run):
    yield from run.broken_premises("adopts", "down")
    if not all(_is_linked(run, block) for block in run.of("adopts")):
        yield "linked"
    for node in run.starts:
        if not all(_may_replace(run, old, new) for old, new in pairwise(run.of("adopts", node=node))):
            yield "longer"
    chains = {node: _final_chain(run, node) for node in run.live}
    yield from _spreads(run, chains)
    for one, other in combinations(chains.values(), 2):
        for height in one.keys() & other.keys():
            is_tie = max(one) == max(other) and max(one) - height < run.settings["TIE"]
            is_recent = _is_recent(run, one[height]) or _is_recent(run, other[height])
            if one[height]["hash"] != other[height]["hash"] and not is_tie and not is_recent:
                yield "heals"


def _is_recent(run: Run, block: Line) -> bool:
    """Return whether a live node has had too little time to pass on a block, or to replace it."""
    return run.is_recent(block) or run.is_recent(run.live[block.node])


def _is_linked(run: Run, block: Line) -> bool:
    blocks = run.of("adopts")
    is_lowest = block["height"] == min(one["height"] for one in blocks)
    if is_lowest and block["parent"] not in {one["hash"] for one in blocks} - {block["hash"]}:
        return True
    if block["parent"] is None:
        return any(one["parent"] for one in run.of("adopts", hash=block["hash"], height=block["height"]))
    parents = run.of("adopts", hash=block["parent"], height=block["height"] - 1)
    if run.settings["ONLY_TIPS"] and parents:
        return True
    if any(one.node == block.node and one.number < block.number for one in parents):
        return True
    return run.settings["DURABLE"] and _may_have_saved_parent(run, block, parents)


def _may_have_saved_parent(run: Run, block: Line, parents: list[Line]) -> bool:
    """Return whether a kill may have come between saving the parent and its line."""
    earlier = [one for one in run.of("adopts", node=block.node) if one.number < block.number]
    if not earlier or earlier[-1]["hash"] not in {one["parent"] for one in parents}:
        return False
    for start in run.between(earlier[-1], block, "started"):
        kills = [one for one in run.of("down", node=block.node) if one.number < start.number]
        appears_while_down = kills and kills[-1].seconds + BURST_SECONDS < parents[0].seconds < start.seconds
        if not appears_while_down:
            return True
    return False


def _may_replace(run: Run, old: Line, new: Line) -> bool:
    """Return whether a node may print one tip after another. The second may be the first block of a switch."""
    if run.between(old, new, "started"):
        return True
    switch = [new]
    if new["parent"] is not None and not run.settings["ONLY_TIPS"]:
        if run.is_recent(new, BURST_SECONDS):
            return True
        for line in run.of("adopts", "hears", "down", node=new.node):
            if line.seconds <= new.seconds or _running_seconds(run, new, line) > BURST_SECONDS:
                continue
            if line.kind == "down":
                return True
            if line.kind == "hears":
                break
            switch.append(line)
    needed = old["height"] + run.settings["STRICTLY_LONGER"]
    return any(
        one["height"] >= needed or (one["hash"], one["height"]) == (old["hash"], old["height"]) for one in switch
    )


def _running_seconds(run: Run, first: Line, last: Line) -> float:
    """Return the time between two lines of a node for which it was not paused."""
    lines = [first, *run.between(first, last, "paused", "resumed"), last]
    running = [(one, later) for one, later in pairwise(lines) if (one.kind, later.kind) != ("paused", "resumed")]
    return sum(later.seconds - one.seconds for one, later in running)


def _final_chain(run: Run, node: int) -> dict[int, Line]:
    """Return the blocks of a node's last chain by their heights, as far as its lines show them."""
    chain = {}
    for line in run.of("adopts", "started", node=node):
        if line.kind == "adopts":
            shows_ancestors = line["parent"] is not None and not run.settings["ONLY_TIPS"]
            chain = {height: one for height, one in chain.items() if shows_ancestors and height < line["height"]}
            chain[line["height"]] = line
        elif not run.settings["DURABLE"]:
            chain = {}
    return chain


def _spreads(run: Run, chains: dict[int, dict[int, Line]]):
    """Every live node reaches the height of each block that a live node has printed, or surely has on its disk."""
    due = list(filter(run.is_current, run.of("adopts")))
    for chain in chains.values():
        due += list(chain.values())[:-1]
    needed = max((block["height"] for block in due if not _is_recent(run, block)), default=-1)
    for node, start in run.live.items():
        blocks = run.of("adopts", node=node)
        since_start = list(filter(run.is_current, blocks))
        if since_start or not run.settings["DURABLE"]:
            blocks = since_start
        if max((block["height"] for block in blocks), default=-1) < needed and not run.is_recent(start):
            yield "spreads"
