protocol RestartBehindACut "a crash erases the tally, and no vote refills it over a failed link"

message Vote kept

process Voter:
    on start:
        send Vote to Chair

process Chair:
    var isolated: bool = false
    var passed: bool = false

    on recover:
        isolated = not linked(self, Voter)

    on 1 Vote when not passed:
        passed = true

network:
    cut up to 1

faults:
    crash up to 1 of Chair
    recover up to 1 of Chair

reachable late: Chair.isolated and Chair.passed
final: true

check unordered: expect violates late
check in_order: network.order = fifo expect violates late
