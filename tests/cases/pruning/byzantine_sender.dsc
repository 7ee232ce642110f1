protocol ByzantineSender "Byzantine messages take any time, beside honest ones that die"

message Offer(n: 0..2)

process Source[2]:
    on start:
        send Offer(1) to Sink

process Sink:
    var best: 0..2 = 0
    var is_late: bool = false
    timer window = 4

    on start:
        start window

    on Offer(n):
        if n > best:
            best = n, is_late = not running(window)

    on timeout window:
        pass

network:
    delay 1..3

faults:
    byzantine up to 1 of Source

invariant honest_in_time: Sink.is_late implies Sink.best == 2
reachable late: Sink.is_late

check one: expect holds
check fifo: network.order = fifo expect holds
check both: faults.byzantine = 2 expect violates honest_in_time
