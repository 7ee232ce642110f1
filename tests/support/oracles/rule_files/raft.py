"""The oracle of the rule file for Raft.

D. Ongaro, J. Ousterhout: In search of an understandable consensus algorithm. USENIX ATC 2014.
"""

from itertools import combinations, pairwise

from tests.support.generators.protocol_runs import Line
from tests.support.oracles.rule_files.run import Run


def raft(run: Run):
    yield from run.broken_premises("down")
    servers = run.of("voted", "counted", "won", "stored", "committed", "applied", "snapshot")
    if any(line.node not in run.starts for line in servers):
        yield "cluster_size"
    for part in (_votes, _wins, _commits, _applications, _progress):
        yield from part(run)


def _before(lines: list[Line], line: Line) -> list[Line]:
    return [one for one in lines if one.number < line.number]


def _is_majority(run: Run, server: int, lines: list[Line]) -> bool:
    """Return whether a server and the nodes of some lines are a majority."""
    return 2 * len({server, *(line.node for line in lines)}) > len(run.starts)


def _is_harmless(run: Run, vote: Line, first: Line) -> bool:
    """Return whether a second vote follows the win of its candidate, which servers with only one vote have elected."""
    term, candidate = vote["term"], vote["candidate"]
    loyal = [
        one
        for one in run.of("voted", term=term, candidate=candidate)
        if one.node != vote.node
        and not run.of("stands", node=one.node, term=term)
        and all(other["candidate"] == candidate for other in run.of("voted", node=one.node, term=term))
    ]
    has_won = bool(_before(run.of("won", node=candidate, term=term), vote))
    return first.number < vote.number and has_won and _is_majority(run, candidate, loyal)


def _is_saved(run: Run, candidacy: Line, vote: Line) -> bool:
    """Return whether a candidacy binds its server. A kill may come between its line and saving it."""
    term = candidacy["term"]
    if any(one.node != vote.node for one in run.of("voted", term=term, candidate=vote.node)):
        return True
    has_restarted = len(_before(run.of("started", node=vote.node), vote)) > 1
    later = run.between(candidacy, vote, "stands", "voted", "counted", "won", "stored", "committed")
    return not has_restarted and all(one["term"] >= term for one in later)


def _votes(run: Run):
    for first, second in combinations(run.of("voted"), 2):
        is_second_vote = (first.node, first["term"]) == (second.node, second["term"])
        if is_second_vote and first["candidate"] != second["candidate"] and not _is_harmless(run, second, first):
            yield "one_vote"
    for vote in run.of("voted"):
        for candidacy in run.of("stands", node=vote.node, term=vote["term"]):
            is_for_rival = vote["candidate"] != vote.node
            if is_for_rival and _is_saved(run, candidacy, vote) and not _is_harmless(run, vote, candidacy):
                yield "own_vote"
    for count in run.of("counted"):
        votes = run.of("voted", node=count["voter"], term=count["term"], candidate=count.node)
        if count["voter"] != count.node and not votes:
            yield "real_votes"


def _wins(run: Run):
    for win in run.of("won"):
        term = win["term"]
        if any(other.node != win.node for other in run.of("won", term=term)):
            yield "one_leader"
        votes = _before(run.of("voted", term=term, candidate=win.node), win)
        if not run.of("stands", node=win.node, term=term) or not _is_majority(run, win.node, votes):
            yield "elected"
        voters = {win.node}
        for line in run.lines:
            if line.node != win.node or line.kind == "down":
                continue
            if line.kind == "counted" and line["term"] == term:
                voters.add(line["voter"])
            elif line.kind != "counted" and line.number > win.number:
                break
        if 2 * len(voters) <= len(run.starts):
            yield "counted_majority"


def _commits(run: Run):
    commits = run.of("committed")
    prints_length = bool(run.of("voted", last_term=0, last_index=1))
    for commit in commits:
        term, index = commit["term"], commit["index"]
        if any(one["index"] >= index and one["term"] <= term for one in _before(commits, commit)):
            continue  # The server only learns of the commit.
        copies = [one for one in _before(run.of("stored", term=term), commit) if one["index"] >= index]
        if not _is_majority(run, commit.node, copies):
            yield "stored_first"
        is_everywhere = len({commit.node, *(one.node for one in copies)}) == len(run.starts)
        for vote in run.of("voted", term=term, candidate=commit.node):
            last_old = vote["last_index"] - prints_length
            has_new_entry = _is_majority(run, commit.node, [one for one in copies if one["index"] > last_old])
            if vote["last_term"] > 0 and index <= last_old and not has_new_entry and not is_everywhere:
                yield "own_term"
        for vote in run.of("voted"):
            if vote["term"] > term and (vote["last_term"] < term or vote["last_index"] < index):
                if vote.node == commit.node:
                    yield "up_to_date"
                if run.of("won", node=vote["candidate"], term=vote["term"]):
                    yield "complete_leader"


def _applications(run: Run):
    applied = run.of("applied")
    if len({(one["index"], one["command"]) for one in applied}) > len({one["index"] for one in applied}):
        yield "same_command"
    for node in run.starts:
        elsewhere = {one["index"] for one in applied if one.node != node}
        for first, second in pairwise(run.of("applied", node=node)):
            skipped = elsewhere.intersection(range(first["index"] + 1, second["index"]))
            if skipped and not run.between(first, second, "started", "snapshot"):
                yield "no_skip"


def _progress(run: Run):
    has_majority = 2 * len(run.live) > len(run.starts)
    if not has_majority or any(map(run.is_recent, run.of("started", "down"))):
        return
    last_lines = {line.node: line for line in run.lines if "term" in line.values and run.is_current(line)}
    term = max(line["term"] for line in [*run.of("won", "stored", "committed"), *last_lines.values()])
    wins = list(filter(run.is_current, run.of("won")))
    leaders = {win.node for win in wins if win["term"] == term}
    challenges = ([one for one in run.of("stands") if one["term"] > win["term"]] for win in wins)
    is_challenged_just_now = any(candidacies and run.is_recent(candidacies[0]) for candidacies in challenges)
    if not leaders and not is_challenged_just_now:
        yield "live_leader"
    if any(map(run.is_recent, run.of("won"))):
        return
    commits = run.of("committed", term=term)
    applied = run.of("applied")
    for entry in applied:
        is_of_leader = entry.node in leaders and run.is_current(entry)
        is_due = is_of_leader or any(commit["index"] >= entry["index"] for commit in commits)
        if is_due and not run.is_recent(entry) and not all(_has_applied(run, node, entry) for node in run.live):
            yield "caught_up"
    if applied:
        last_no_op = max(one["index"] for one in applied) + len(run.of("won"))
        if any(commit["index"] > last_no_op and not run.is_recent(commit) for commit in commits):
            yield "caught_up"


def _has_applied(run: Run, node: int, entry: Line) -> bool:
    """Return whether a server has applied an entry or a later one, or ends with a snapshot that may have it."""
    lines = run.of("applied", "snapshot", node=node)
    if any(line.kind == "applied" and line["index"] >= entry["index"] for line in lines):
        return True
    ends_with_snapshot = bool(lines) and lines[-1].kind == "snapshot"
    return ends_with_snapshot and bool(_before(run.of("applied", index=entry["index"]), lines[-1]))
