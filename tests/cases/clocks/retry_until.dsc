protocol RetryUntil "a client retries at once until its deadline has passed"
const EXTENDS = false
message Ask, Busy
process Client:
    clock monotonic
    var began: time? = none
    var gave_up: bool = false
    on start:
        began = now
        send Ask to Server
    on Busy:
        if now - began > 100ms:
            gave_up = true
        else:
            if EXTENDS:
                began = now
            send Ask to Server
process Server:
    on Ask:
        send Busy to Client
network:
    delay 0..20ms
eventually ends: Client.gave_up
check plain: expect holds
check extends: EXTENDS = true expect violates ends
