protocol VoteBehindACut "a vote that was sent before its link failed may never arrive"

message Vote kept

process Voter:
    on start:
        send Vote to Chair

process Chair:
    var passed: bool = false

    on 1 Vote when not passed:
        passed = true

always reachable can_pass: Chair.passed
final: true

check trapped: network.cut = 1 expect violates can_pass in 1 step
check healed: network.cut = 1, network.heal = 1 expect holds
