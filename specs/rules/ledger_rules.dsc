# Rules for the log of your own ledger, in which the longest chain wins
#
#     dscheck verify LOGS --rules ledger_rules.dsc --finished --set STRICTLY_LONGER=true
#
# Edit only the templates, and keep the names in braces. `dscheck events LOGS` lists the lines that you print.
# {hash} and {parent} must be spelled alike: shorten both, or neither.
#
# Not checked: proofs of work, signatures, transactions and balances; finality; and a run that ends while the network
# is partitioned. If a shorter chain with more work may win, delete `longer` and `spreads`.

# The longest time until a fork heals, or a new node has caught up.
# --finished says that the run came to rest, and then nothing is excused. Otherwise the last GRACE of a run is, if it
# has timestamps and a `stopped` line, and lasts longer than that.
const GRACE = 2s

# Does a node keep its chain if another is just as long?
const STRICTLY_LONGER = false

# Then only a further block ends a tie. In how many blocks may equally long chains differ at the end of a run?
# Above 0, a block that was never relayed may pass for a tie. It is better to end the test with one more block.
const TIE = 0

# Does a node print only its new tip when it switches chains, but with {parent}?
const ONLY_TIPS = false

# Does a node keep its chain across a restart, without printing it again?
const DURABLE = false

# The longest time to print the blocks of one switch.
const BURST = 50ms

# The first line of a node, also after a restart.
event started = "node {node} starts up"

# A block becomes the tip of a node's chain, whoever has mined it. A block on a side branch has no such line.
event adopts = "node {node} adopts block {hash} at height {height} with parent {parent}"

# A node switches to another chain, or catches up, and prints only the new tip.
event adopts = "node {node} switches to block {hash} at height {height}"

# A switch may instead print each new block, the lowest first. Without timestamps, it then needs these lines, which
# tell one switch from the next change.
optional event hears = "node {node} receives a chain"
optional event hears = "node {node} mines a block"

# Your test script prints these: each crash once, and the end of the test.
optional event down = "killed node {victim}"
optional event stopped = "the test is over"

def has_started(n) = n in {s.node for s in started}

# A node is alive at the end if it has started more often than it was killed.
def is_live(n) = count(s in started if s.node == n) > count(d in down if d.victim == n)

# e is an event of a live node, since its last start.
def is_current(e) = is_live(e.node) and next(e, started, node) == {}

# Some node survives, or nothing is left to check. Do not print `down` when you shut the nodes down after the test.
rule survivor: exists s in started: is_live(s.node)

# Every node prints `started`, and all lines name it as that line does.
rule known_nodes: (forall a in adopts: has_started(a.node)) and (forall d in down: has_started(d.victim))

# The blocks that the node of e adopts.
def own(e) = {b for b in adopts if b.node == e.node}

def parents(b) = {p for p in adopts if p.hash == b.parent and p.height + 1 == b.height}
def has_parent(b) = exists p in parents(b): ONLY_TIPS or p.node == b.node and p -> b
def is_first(b) = b.height == min(a.height for a in adopts)
def is_built(b) = exists a in adopts: a.hash == b.hash and a.height == b.height and a.parent != none

# A block extends one that its node has adopted, at the next height. A tip without {parent} has one at another node.
# If a switch prints only its tip, but with {parent}, set ONLY_TIPS.
rule linked: forall b in adopts: has_parent(b) or is_first(b) or b.parent == none and is_built(b)

def beats(c, a) = c.height > a.height or c.height == a.height and (not STRICTLY_LONGER or c.hash == a.hash)
def restarts_between(a, b) = exists s in started: s.node == a.node and a -> s and s -> b

# A switch may pass through lower heights: b is one of its blocks, and c a later one.
def hears_between(b, c) = exists h in hears: h.node == b.node and b -> h and not (c -> h)
def is_quick(b, c) = c.ts == none and hears != {} or c.ts - b.ts <= BURST
def is_same_switch(b, c) = b.parent != none and not ONLY_TIPS and b -> c and is_quick(b, c) and not hears_between(b, c)

# A node leaves its chain only for one that is as long, or with STRICTLY_LONGER for a longer one.
# A switch that prints each block must do so within BURST. Without timestamps, it needs `hears` lines.
rule longer:
    forall b in adopts: not exists a in previous(b, adopts, node): (
        not beats(b, a) and not restarts_between(a, b) and
        not exists c in own(b): is_same_switch(b, c) and beats(c, a)
    )

# The height of the node that started at s.
def top(s) = max(b.height for b in own(s) if DURABLE or s -> b, default = -1)

# Every live node catches up with the longest live chain. A crash looks like a node that hangs, unless a `down` line
# reports it. If a restarted node reads its chain from disk, set DURABLE.
rule spreads:
    forall s in started: is_current(s) implies forall a in adopts: (
        a.height <= top(s) or not is_current(a) or cut_short(a, GRACE, stopped) or
        cut_short(s, GRACE, stopped)
    )

# The block of a is known to be in the final chain of a live node. After a bare tip, the blocks below it are not.
def is_replaced(a) = exists b in own(a): a -> b and (b.height <= a.height or b.parent == none or ONLY_TIPS)
def is_kept(a) = not is_replaced(a) and is_live(a.node) and (DURABLE or is_current(a))

def last_height(a) = max(b.height for b in own(a))
def is_tie(a, b) = last_height(a) == last_height(b) and last_height(a) - a.height < TIE

# Forks heal: in the end, live nodes have the same block at each height. If equally long chains may remain, set TIE.
# A crashed node keeps its fork, unless a `down` line reports the crash.
rule heals:
    forall a, b in adopts: a.height == b.height implies (
        a.hash == b.hash or not is_kept(a) or not is_kept(b) or is_tie(a, b) or
        cut_short(a, GRACE, stopped) or cut_short(b, GRACE, stopped)
    )
