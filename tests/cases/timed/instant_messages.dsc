protocol InstantMessages "a chain of messages that take no time"

message Ask, Told

process Client:
    var late: bool = false
    timer wait = 5
    timer patience = 1

    on start:
        start wait

    on timeout wait:
        send Ask to Proxy
        start patience

    on Told:
        stop patience

    on timeout patience:
        late = true

process Proxy:
    on Ask:
        send Ask to Server

process Server:
    on Ask:
        send Told to Client

network:
    delay 0

final: true
invariant in_time: not Client.late

check instant: expect holds
check slower: network.delay = 0..1 expect violates in_time
