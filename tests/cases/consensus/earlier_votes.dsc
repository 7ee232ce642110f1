protocol EarlierVotes "a quorum step is fair when one vote is new, however old the others are"

message Stored(index: 1..2) kept

process Follower[2]:
    var length: 0..2 = 0

    fair action append when length < 2:
        length += 1
        send Stored(length) to Leader

process Leader:
    var commit: 0..2 = 0

    on 2 Stored(each index) when min(values(index)) > commit:
        commit = min(values(index))

eventually committed: Leader.commit == 2
final: Leader.commit == 2

check unordered: expect holds
check in_order: network.order = fifo expect holds
check forgotten: faults.crash.Leader = 1, faults.recover.Leader = 1, deadlock = false expect violates committed
