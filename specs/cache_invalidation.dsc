protocol CacheInvalidation "three ways to keep a cache consistent with its database"
# R. Nishtala et al.: Scaling Memcache at Facebook. NSDI 2013, section 3.2.1.

# A reader that misses the cache reads the database, and then fills the cache. The constant MODE selects what a
# writer does about the cached value. Only a lease stops a slow reader from filling in a value that is out of date.

enum Mode = update | invalidate | lease

const MODE = lease
const WRITERS = 2

type Version = 0..WRITERS

message Set(version: Version), Delete
message Miss, Fill(version: Version)

shared var stored: Version = 0

process Writer[WRITERS]:
    var done = false

    if MODE == update:
        action write_and_update when not done:
            stored += 1
            done = true
            send Set(stored) to Cache
    else:
        action write_and_delete when not done:
            stored += 1
            done = true
            send Delete to Cache

process Reader:
    on Miss:
        send Fill(stored) to Cache

process Cache:
    var cached: Version? = none
    var waiting = false
    var leased = false  # No write has been reported since the miss.

    action miss when cached == none and not waiting:
        waiting = true
        leased = MODE == lease
        send Miss to Reader

    on Set(version):
        cached = version

    on Delete:
        cached = none
        leased = false

    if MODE == update:
        on Fill(version):  # A writer's value is newer than a reader's.
            waiting = false
            if cached == none:
                cached = version
    elif MODE == invalidate:
        on Fill(version):
            waiting = false
            cached = version
    else:
        on Fill(version):
            waiting = false
            if leased:
                cached = version

invariant never_ahead: Cache.cached != none implies Cache.cached <= stored
invariant fresh: silence implies Cache.cached in {none, stored}
reachable latest_cached: Cache.cached == WRITERS
final: Cache.cached != none

properties BASICS = {never_ahead, latest_cached}

check update_races: MODE = update expect violates fresh
check update_alone:
    MODE = update, WRITERS = 1,
    only = {BASICS, fresh}
    expect holds
check invalidate_races: MODE = invalidate, WRITERS = 1 expect violates fresh
check basics: MODE in {update, invalidate}, only = BASICS expect holds
check leases: WRITERS in 1..3 expect holds
