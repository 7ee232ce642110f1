protocol WaitingHead "a message dies while it waits, and the next in its queue still takes its time"

message Noise, Data

process Source:
    timer gap = 4

    on start:
        send Noise to Sink
        start gap

    on timeout gap:
        send Data to Sink

process Sink:
    var is_in_time: bool = true
    var is_open: bool = false
    var has_data: bool = false
    timer opening = 3
    timer window = 5

    on start:
        start opening
        start window

    on timeout opening:
        is_open = true

    on timeout window:
        is_in_time = has_data

    on Noise when is_open:
        pass

    on Data:
        has_data = true

network:
    order fifo
    delay 1..2

final: true
invariant timely: Sink.is_in_time

check late: expect violates timely
