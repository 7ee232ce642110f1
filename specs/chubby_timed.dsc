protocol ChubbyTimed "Chubby with real durations: leases, lock-delay and master failover without assumptions"
# M. Burrows, The Chubby lock service for loosely-coupled distributed systems, OSDI 2006. `chubby.dsc` assumes that
# the master's lease outlasts the client's, and that the lock-delay outlasts every message. Here both follow from the
# durations. `Master` is the current master of the cell, and a failover is a crash followed by `recover`. Each client
# asks for the lock once and sends at most one KeepAlive.

# All times are in milliseconds.
const LEASE = 12000
const CLIENT_LEASE = 11762
const LOCK_DELAY = 2020  # how long the lock stays unavailable after a session expires
const FENCE = false  # the store checks sequencers
const REMEMBERS = true  # a new master knows the sessions

message Acquire, Granted(seq: 1..2), KeepAlive, Alive, Write(seq: 1..2)

process Master:
    clock drift 0.01
    durable var holder: Client? = none
    durable var seq: 0..2 = 0
    timer lease = LEASE
    timer lock_delay = LOCK_DELAY

    on Acquire from c:
        if holder == none and not running(lock_delay):
            holder = c, seq += 1
            start lease
            send Granted(seq) to c

    on KeepAlive from c:
        if holder == c:
            start lease
            send Alive to c

    on timeout lease:
        holder = none
        start lock_delay

    on timeout lock_delay:
        pass

    # A new master does not know how much of a lease or lock-delay is left, so it waits for all of it.
    on recover:
        if not REMEMBERS:
            holder = none
        if holder != none:
            start lease
        else:
            start lock_delay

process Client[2]:
    clock drift 0.01
    var session: new | asking | safe | jeopardy | over = new
    var renewal: unused | requested | confirmed = unused
    var sequencer: 0..2 = 0  # 0 once the client has written
    timer first = CLIENT_LEASE  # each lease is counted from its request
    timer second = CLIENT_LEASE
    timer grace = 45000

    action acquire when session == new:
        session = asking
        start first
        send Acquire to Master

    on Granted(s):
        if session == asking:
            sequencer = s, session = safe

    action keep_alive when session in {safe, jeopardy} and renewal == unused:
        renewal = requested
        start second
        send KeepAlive to Master

    on Alive:
        if running(second) and session != over:
            renewal = confirmed, session = safe
            stop first
            stop grace

    action write when session == safe and sequencer > 0:
        send Write(sequencer) to Store
        sequencer = 0

    # In jeopardy, the client does not use the lock, but a new master may still rescue the session.
    on timeout first:
        if session == safe:
            session = jeopardy
            start grace
        else:
            give_up()

    on timeout second:
        if renewal == confirmed:
            give_up()

    on timeout grace:
        give_up()

    def give_up():
        session = over, sequencer = 0

process Store:
    var latest: 0..2 = 0
    ghost var stale: bool = false

    on Write(s):
        if not FENCE or s >= latest:
            stale = stale or s < latest
            latest = s

network:
    delay 0..2000

faults:
    crash up to 0 of Master
    recover up to 1 of Master

final: true
invariant one_holder: count(c in Client if up(c) and c.session == safe) <= 1
invariant no_stale_write: not Store.stale

check calm: expect holds
check fail_over: faults.crash.Master = 1 expect holds
check forgetful: REMEMBERS = false, faults.crash.Master = 1, only = one_holder expect violates one_holder

# The last write arrives at most 11762 / 0.99 + 2000 after the request. The next grant follows it at least
# (12000 + LOCK_DELAY) / 1.01 later, so the lock-delay must exceed 2,019.6.
check short_delay: LOCK_DELAY = 2019 expect violates no_stale_write

# Sequencers make the lock-delay unnecessary. With 1 ms of it, the lease must be below 12001 * 0.99 / 1.01 = 11,763.4.
check fenced: FENCE = true, LOCK_DELAY = 1, CLIENT_LEASE = 11763 expect holds
check lease_too_long: FENCE = true, LOCK_DELAY = 1, CLIENT_LEASE = 11764 expect violates one_holder
