protocol EpochLease "a primary that holds a lease from a majority numbers the writes to a disk"

# The lease needs time. The numbers do not, and the lease does not depend on them.

const N = 3
const EPOCHS = 2
const WRITES = 2
const RENEWALS = 1
const GRANT = 10s
const TRUST = 9s
const WAITS_AFTER_BOOT = true

type Epoch = 0..EPOCHS

message Claim(epoch: Epoch, asked: time), Granted(epoch: Epoch, asked: time)
message Put(epoch: Epoch, number: 0..WRITES)

process Replica[N]:
    clock monotonic drift 0.05
    durable var epoch: Epoch = 0
    var is_claiming = false
    var backers: set[Replica] = {}
    var asked_at: time? = none
    var renewals: 0..RENEWALS = 0
    var writes: 0..WRITES = 0
    timer grant = GRANT

    def is_primary() = asked_at != none and now - asked_at < TRUST

    on recover:
        if WAITS_AFTER_BOOT:
            start grant

    on timeout grant:
        pass

    action claim when not is_claiming and not running(grant) and epoch < EPOCHS:
        epoch += 1, is_claiming = true, backers = {self}, renewals = 0, writes = 0
        send Claim(epoch, now) to others

    action renew when is_claiming and renewals < RENEWALS:
        renewals += 1
        send Claim(epoch, now) to others

    action give_up when is_claiming and not is_primary():
        is_claiming = false, asked_at = none

    on Claim(e, asked) from r:
        if e > epoch and not is_claiming and not running(grant):
            epoch = e, backers = {r}
        if e == epoch and not is_claiming and backers == {r}:
            start grant
            send Granted(e, asked) to r

    on Granted(e, asked) from r:
        if is_claiming and e == epoch:
            backers += {r}
            if 2 * len(backers) > N:
                asked_at = asked

    action write when writes < WRITES and is_primary():
        writes += 1
        send Put(epoch, writes) to Disk

process Disk:
    var fence: Epoch = 0
    var latest: 0..WRITES = 0
    ghost var writers: map[Epoch, Replica] = {}

    on Put(e, number) from r:
        assert get(writers, e, r) == r, "two replicas write in one epoch"
        writers[e] = r
        if (e, number) > (fence, latest):
            fence = e, latest = number

network:
    loss up to 1

faults:
    crash up to 1 of Replica
    recover up to 1 of Replica

invariant one_primary: count(r in Replica if up(r) and r.is_primary()) <= 1
reachable handed_over: Disk.fence == EPOCHS
final: true

check safe: expect holds
check writers: only = handed_over expect holds
check hasty: WAITS_AFTER_BOOT = false expect violates one_primary
check trusting: TRUST = 10s expect violates one_primary
