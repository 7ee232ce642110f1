protocol PartitionFailover "A standby takes over during a partition, and the old primary must step down once it heals"
# Primary-backup replication is due to P. Alsberg and J. Day, ICSE 1976.
# The standby announces its takeover once. That is enough if messages wait on the failed link. If the link loses them,
# both servers stay primary for ever. The repair answers each heartbeat of the old primary with the announcement.
# Both do serve during the partition: preventing that needs a lease, as in `raft_leader_lease`.

const REPEAT = true  # the repair

message Heartbeat, StepDown

process Primary:
    var serving: bool = true
    timer beat = 2

    on start:
        start beat

    on timeout beat:
        send Heartbeat to Standby
        start beat

    on StepDown:
        serving = false
        stop beat

process Standby:
    var serving: bool = false
    timer takeover = 6

    on start:
        start takeover

    on Heartbeat:
        if not serving:
            start takeover
        elif REPEAT:
            send StepDown to Primary

    on timeout takeover:
        serving = true
        send StepDown to Primary

network:
    delay 0..1
    cut up to 1 drop
    heal up to 1

progress one_primary:
    Standby.serving and linked(Primary, Standby) ~> not (Primary.serving and up(Primary) and up(Standby))
final: not (up(Primary) and Primary.serving)

check repaired: expect holds
check split_brain: REPEAT = false expect violates one_primary
# The capacity bounds the heartbeats that wait.
check waiting: REPEAT = false, network.on_cut = wait, network.capacity = 2, network.full = drop expect holds
