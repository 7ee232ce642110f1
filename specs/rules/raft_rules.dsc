# Rules for the log of your own Raft, in any language
#
#     go test -v > test.log
#     dscheck verify test.log --rules raft_rules.dsc --delimiter '^=== RUN' --order total
#
# Edit only the templates, and keep the names in braces. `dscheck events test.log` lists the lines that you print.
# {term} is the current term of the server that prints. No template may match a pre-vote, which binds nobody.
# {node}, {candidate} and {voter} must name a server in the same way: write `S{node}` for `S1 votes for 2`.
# The membership must be fixed. Sections and figures are those of D. Ongaro, J. Ousterhout: In search of an
# understandable consensus algorithm. USENIX ATC 2014.

# A server starts or restarts. Include enough words that other lines, such as `starts an election`, do not match.
# Without such a line, replace the event and the definitions below it by:
#     def size() = 3  # your number of servers
#     def has_started(server) = true
#     def follows_restart(v) = false
event started = "server {node} starts"

def size() = len({e.node for e in started})
def has_started(server) = exists e in started: e.node == server
def is_candidacy(e) = e.message != none and (exists s in stands: s.message == e.message)
def follows_restart(v) = count(e in started if e.node == v.node and e -> v and not is_candidacy(e)) > 1

# A server has raised its term, and asks for votes. Without it, delete `own_vote`, `elected` and `complete_leader`.
event stands = "server {node} stands in term {term}"

# A server grants its vote. Without it, delete all rules but `cluster_size` and `stored_first`.
# The last entry is the candidate's. Without those two values, delete `up_to_date` and `complete_leader`.
event voted = "server {node} votes for {candidate} in term {term}, last entry {last_index} of term {last_term}"

# A candidate counts a granted vote. Without it, delete `real_votes`.
event counted = "server {node} counts the vote of {voter} in term {term}"

# A candidate becomes the leader; {term} may be omitted. Without it, delete `elected` and `complete_leader`.
event won = "server {node} wins term {term}"

# A follower accepts entries, of which {index} is the last. Without it, delete `stored_first`.
event stored = "server {node} stores up to {index} in term {term}"

# The leader advances its commit index. Without it, delete `stored_first`, `up_to_date` and `complete_leader`.
event committed = "server {node} commits up to {index} in term {term}"

# A candidate or leader counts itself once, whether or not it logs its own vote or entry.
def majority(peers) = 2 * (len(peers) + 1) > size()

# A win without a term is that of the server's latest candidacy.
def is_of_term(w, term) = w.term == term or w.term == none and (exists s in previous(w, stands, node): s.term == term)

# An index is committed once. Followers, later leaders and servers that load a snapshot only learn of it.
def is_first(c) = not exists b in committed: b.index >= c.index and b.term <= c.term and b -> c

# A leader commits by counting only an entry of its own term (5.4.2), so a log with that entry ends no earlier.
def lacks(v, c) = c.term < v.term and is_first(c) and (v.last_term < c.term or v.last_index < c.index)
def shows_log(v) = v.last_term != none and v.last_index != none

# Majorities are those of the whole cluster. A killed server of the previous test may still time out.
rule cluster_size: len({e.node for e in events if e.action != "stands" or has_started(e.node)}) <= size()

# A server votes for one candidate per term (5.2). It may repeat that vote, and keeps it in a restart (figure 2).
rule one_vote: forall a, b in voted: a.node == b.node and a.term == b.term implies a.candidate == b.candidate

# A candidate has voted for itself (5.2). A server that is killed may print a candidacy that it never saves, and
# continue in a lower term. Then only a vote for that server shows that it stood.
def falls_back(s, v) = exists e in events: e.node == s.node and e.term != none and e.term < s.term and s -> e and e -> v
def has_voter(s) = exists v in voted: v.candidate == s.node and v.term == s.term and v.node != s.node
def binds(s, v) = has_voter(s) or not (follows_restart(v) or falls_back(s, v))

rule own_vote:
    forall v in voted: v.candidate != v.node implies (
        not exists s in stands: s.node == v.node and s.term == v.term and binds(s, v)
    )

# A candidate counts only votes that were granted to it in this term (5.1, 5.2).
rule real_votes:
    forall c in counted: c.voter != c.node implies (
        exists v in voted: v.node == c.voter and v.term == c.term and v.candidate == c.node
    )

# A leader has the votes of a majority (5.2). With the rules above, no term has two leaders.
def elects(v, w, term) = v.candidate == w.node and v.term == term and v.node != w.node and v -> w

rule elected:
    forall w in won: exists s in stands: s.node == w.node and is_of_term(w, s.term) and (
        majority({v.node for v in voted if elects(v, w, s.term)})
    )

# A majority has stored an entry in the leader's term before it is committed (5.3, 5.4.2).
def supports(s, c) = s.term == c.term and s.index >= c.index and s.node != c.node and s -> c

rule stored_first:
    forall c in committed: is_first(c) implies majority({s.node for s in stored if supports(s, c)})

# A voter refuses a log that is less up to date than its own (5.4.1), which keeps all that it has committed.
rule up_to_date:
    forall v in voted: shows_log(v) implies not exists c in committed: c.node == v.node and lacks(v, c)

# A leader has every entry that was committed in an earlier term (Leader Completeness, figure 3).
def succeeds(v) = exists w in won: w.node == v.candidate and is_of_term(w, v.term)

rule complete_leader:
    forall v in voted: shows_log(v) and succeeds(v) implies not exists c in committed: lacks(v, c)
