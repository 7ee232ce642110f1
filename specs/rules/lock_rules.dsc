# Rules for the log of your own lock, whatever its algorithm
#
#     dscheck verify LOGS --rules lock_rules.dsc --finished
#
# Edit only the templates, and keep the names in braces. `dscheck events LOGS` lists the lines that you print.
# Without timestamps, let all nodes append to one file, and add `--order total`.
# There is one lock. A node has one request at a time, but may repeat it.
#
# Not checked: the order in which requests are served, the messages, fencing tokens, and leases that expire while
# their holder lives.

# The longest wait for the lock, including a failover.
# --finished says that the run came to rest, and then nothing is excused. Otherwise the last GRACE of a run is, if it
# has timestamps and a `stopped` line, and lasts longer than that.
const GRACE = 2s

# Print `asks` before the request is sent, `enters` after the lock is granted, and `leaves` before it is passed on.
# The fields after `as` start the built-in check `mutual-exclusion`, which finds two holders.
event asks = "node {node} requests the lock"
event enters = "node {node} takes the lock" as "lock=L hold=true"
event leaves = "node {node} releases the lock" as "lock=L hold=false"

# Only if a correct run may cancel a request. Do not declare a timeout of your test: it would excuse a deadlock.
optional event gives_up = "node {node} withdraws its request"

# The first line of a node. It is needed only if nodes restart.
optional event started = "node {node} starts up" as "action=recover"

# Your test script prints these: each crash once it has happened, and the end of the test.
optional event down = "killed node {victim}" as "action=crash node={victim}"
optional event stopped = "the test is over"

# The node of e has a later event of this kind.
def is_followed_by(e, kind) = next(e, kind, node) != {}

def is_void(w) = is_followed_by(w, gives_up) or is_followed_by(w, down) or is_followed_by(w, started)

# Some node survives, or nothing is left to check. Do not print `down` when you shut the nodes down after the test.
rule survivor: exists w in asks: not is_followed_by(w, down)

# Every request is served, unless its node withdraws it or crashes.
# A crash looks like a hang, unless a `down` line reports it.
rule served: forall w in asks: is_followed_by(w, enters) or is_void(w) or cut_short(w, GRACE, stopped)
