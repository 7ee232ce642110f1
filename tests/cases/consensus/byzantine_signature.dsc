protocol ByzantineSignature "a certificate that needs a new Byzantine signature may never be accepted"

const COLLECTED = 2
const IN_BODY = false

message Vote kept, Certificate

process Signer[3]:
    on start:
        send Vote to Collector

process Collector:
    var done: bool = false

    on COLLECTED Vote when not done:
        done = true
        send Certificate to Verifier

def unanimous() = all(signed(Vote, q) for q in Signer)

process Verifier:
    var accepted: bool = false

    on Certificate from c in Collector when IN_BODY or unanimous():
        require not IN_BODY or unanimous()
        accepted = true

faults:
    byzantine up to 1 of Signer

progress verified: Collector.done ~> Verifier.accepted
final: Verifier.accepted or not Collector.done

check not_fair: deadlock = false expect violates verified
check not_fair_in_the_body: IN_BODY = true, deadlock = false expect violates verified
check masks_no_deadlock: only = {} expect deadlock in 1 step
check collected_before: COLLECTED = 3 expect holds
