# Rules for the log of your own replicas, whatever their protocol
#
#     dscheck verify LOGS --rules replication_rules.dsc --finished --set COPIES=2
#
# Edit only the templates, and keep the names in braces. `dscheck events LOGS` lists the lines that you print.
# {write} must identify one write, as a request id does, and be spelled alike in `applied` and `acked`.
#
# Not checked: reads; values that are no part of {write}; writes that are never acknowledged; and the order at a
# replica that crashes later. Stores that let replicas skip or reorder writes, as with last-writer-wins, do not fit.

# The longest time until a write is everywhere, or a new replica has caught up.
# --finished says that the run came to rest, and then nothing is excused. Otherwise the last GRACE of a run is, if it
# has timestamps and a `stopped` line, and lasts longer than that.
const GRACE = 2s

# How many replicas, including the primary, apply a write before it is acknowledged?
# More than 1 needs timestamps, or one shared file and `--order total`.
const COPIES = 1

# Does a replica keep its data across a restart, without printing `applied` again?
const DURABLE = false

# The first line of a replica, also after a restart. It must not match a client.
event started = "replica {node} starts up"

# Every replica prints this, also the primary, and also when it catches up. {index} is needed only with snapshots.
event applied = "replica {node} applies {write} at index {index}"
optional event restored = "replica {node} loads a snapshot up to index {index}"

# The client is told that its write has succeeded. Either side may print it.
event acked = "write {write} is acknowledged"

# Your test script prints these: each crash once, and the end of the test.
optional event down = "killed replica {victim}"
optional event stopped = "the test is over"

def has_started(n) = n in {s.node for s in started}

# A node is alive at the end if it has started more often than it was killed.
def is_live(n) = count(s in started if s.node == n) > count(d in down if d.victim == n)

# e is an event of a live node, since its last start.
def is_current(e) = is_live(e.node) and next(e, started, node) == {}

# Some node survives, or nothing is left to check. Do not print `down` when you shut the nodes down after the test.
rule survivor: exists s in started: is_live(s.node)

# Every node prints `started`, and all lines name it as that line does.
rule known_nodes: (forall a in applied: has_started(a.node)) and (forall d in down: has_started(d.victim))

# The lines that apply the write of e, at any replica.
def copies(e) = {a for a in applied if a.write == e.write}

# The replica that started at s still has what it got at e.
def keeps(s, e) = e.node == s.node and (DURABLE or s -> e)

def covers(r, k) = exists a in copies(k): a.index != none and a.index <= r.index
def has(s, k) = (exists a in copies(k): keeps(s, a)) or (exists r in restored: keeps(s, r) and covers(r, k))

# Every live replica has every acknowledged write, even if it joins late. A crash looks like a replica that hangs,
# unless a `down` line reports it. If a restarted replica reads its data from disk, set DURABLE.
rule everywhere:
    forall k in acked: forall s in started: (
        is_current(s) implies has(s, k) or cut_short(k, GRACE, stopped) or
        cut_short(s, GRACE, stopped)
    )

# Some live replica applies the write of b before that of a.
def is_reversed(a, b) = exists x in copies(b): exists y in copies(a): y.node == x.node and x -> y and is_current(x)

# Live replicas apply writes in one order. One that crashes may have applied writes that nobody else got, so a `down`
# line must report the crash.
rule one_order:
    forall b in applied: not exists a in previous(b, applied, node): (
        a.write != b.write and is_reversed(a, b) and is_current(a)
    )

def restarts_between(a, b) = exists s in started: s.node == a.node and a -> s and s -> b

# A replica applies a write once, unless it restarts. If two writes look alike, print an id with each.
rule once:
    forall a in applied: not exists b in copies(a): b.node == a.node and a -> b and not restarts_between(a, b)

# If the log does not order a and k, equal timestamps suffice. A single copy needs none.
def is_in_time(a, k) = a -> k or a || k and (COPIES == 1 or a.ts != none and a.ts == k.ts)

# COPIES replicas have applied a write when it is acknowledged. If yours only store it by then, set COPIES=0.
rule copied_first: forall k in acked: len({a.node for a in copies(k) if is_in_time(a, k)}) >= COPIES
