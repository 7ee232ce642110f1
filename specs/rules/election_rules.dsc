# Rules for the log of your own election, whatever its algorithm
#
#     dscheck verify LOGS --rules election_rules.dsc --finished --set HIGHEST=true
#
# Edit only the templates, and keep the names in braces. `dscheck events LOGS` lists the lines that you print.
#
# Not checked: two leaders for a while, unless they have one term; votes and majorities (see raft_rules); needless
# elections; and a run that ends while the network is partitioned.

# The longest time from a crash or a start until all nodes know the leader.
# --finished says that the run came to rest, and then nothing is excused. Otherwise the last GRACE of a run is, if it
# has timestamps and a `stopped` line, and lasts longer than that.
const GRACE = 2s

# Must the live node with the highest number win, as in the bully and ring algorithms?
const HIGHEST = false

# The first line of a node, also after a restart.
event started = "node {node} starts up"

# A node learns who leads, or wins. Every node prints this, at least whenever its leader changes.
event view = "node {node} follows {leader}"
event view = "node {node} becomes the leader"

# A leader gives up, and does not know its successor yet.
optional event resigns = "node {node} steps down"

# Only if you have terms. The same line may match `view` too.
optional event wins = "node {node} becomes the leader in term {term}"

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
rule known_nodes: (forall v in view: has_started(v.node)) and (forall d in down: has_started(d.victim))

# The line v says that n leads. Without {leader}, it is about its own node.
def names(v, n) = v.leader == n or v.leader == none and v.node == n

def is_resigned(v) = names(v, v.node) and next(v, resigns, node) != {}

# v is what a live node believes in the end.
def is_final(v) = next(v, view, node) == {} and is_current(v) and not is_resigned(v)

def leads(w) = names(w, w.node) and is_final(w)

# The run was stopped during an election.
def is_busy() = exists e in events: e.action in {"started", "down", "resigns", "wins"} and cut_short(e, GRACE, stopped)

# A term has at most one leader.
rule one_per_term: forall a, b in wins: a.term == b.term implies a.node == b.node

# In the end, every live node knows a leader, and has printed a `view` line.
# A crash looks like a hang, unless a `down` line reports it.
rule informed:
    forall s in started: is_current(s) implies (exists v in view: v.node == s.node and is_final(v)) or is_busy()

# In the end, every live node follows one that is alive and says that it leads.
# A crashed node seems to keep its old leader, unless a `down` line reports the crash.
rule live_leader:
    forall v in view: is_final(v) implies (exists w in view: names(v, w.node) and leads(w)) or is_busy()

# In the end, only one live node leads. A crashed leader still counts, unless a `down` line reports the crash.
rule one_leader: forall a, b in view: leads(a) and leads(b) implies a.node == b.node or is_busy()

# In the end, no live node has a higher number than the leader.
# A crashed node still counts, unless a `down` line reports the crash.
rule highest:
    HIGHEST implies forall w, v in view: leads(w) and is_final(v) implies v.node <= w.node or is_busy()
