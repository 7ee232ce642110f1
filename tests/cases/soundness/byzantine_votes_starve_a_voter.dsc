# A Byzantine voter can do what an honest one can: keep voting, so that the quorum never includes the other.
protocol Nagging

const NAG = false

message Vote kept

process Voter[2]:
    on start:
        send Vote to Leader

    action nag when NAG:
        send Vote to Leader

process Leader:
    var served: set[Voter] = {}

    on 1 Vote from Q:
        served += Q

faults:
    byzantine up to 0 of Voter

eventually is_served for v in honest(Voter): v in Leader.served
eventually runs: Leader.served != {}
final: true

check once: expect holds
check nagging: NAG = true expect violates is_served
check lying: faults.byzantine = 1 expect violates is_served
check lying_in_order: network.order = fifo, faults.byzantine = 1 expect violates is_served
check still_runs: faults.byzantine = 1, only = {runs} expect holds
