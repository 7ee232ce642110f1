protocol EarlyVotes "two quorum handlers share votes that arrive early, late or during a pause"

message Vote(r: 0..1, sender: bool)

process Voter[2]:
    on start:
        send Vote(0, true) to Leader
        choose b in {true, false}:
            send Vote(1, b) to Leader

process Leader:
    var round: 0..2 = 0
    var is_unanimous: bool = false
    var is_late: bool = false
    timer patience = 2

    on start:
        start patience

    on timeout patience:
        round = max(round, 1)

    on 2 Vote(r, each sender) when r == round:
        round += 1, is_late = not running(patience)

    on 2 Vote(r, sender) when r == 1 and sender and round == 2 and not is_unanimous:
        is_unanimous = true

network:
    delay 1..3

faults:
    pause up to 0 of Leader for 1..2

progress decides: true ~> Leader.round == 2 within 3
reachable early: Leader.is_unanimous and not Leader.is_late
reachable late: Leader.is_unanimous and Leader.is_late

check prompt: expect holds
check fifo: network.order = fifo expect holds
check paused: faults.pause = 1, within.decides = 5 expect holds
