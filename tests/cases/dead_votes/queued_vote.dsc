protocol QueuedVote "a persistent vote stays at the head of its queue"

message Vote(t: 0..1) kept

process Voter[2]:
    on start:
        send Vote(0) to Judge
        send Vote(1) to Judge

process Judge:
    var term: 0..2 = 0

    on 2 Vote(t) when t == term:
        term += 1

network:
    order fifo

invariant early: Judge.term < 2

check c: expect violates early in 6 steps
