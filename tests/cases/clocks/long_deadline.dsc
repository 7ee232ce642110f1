protocol LongDeadline "twenty tries of a second end within half a minute"
process Client:
    clock physical
    var tries: 0..20 = 0
    timer retry = 1s
    on start:
        start retry
    on timeout retry:
        tries += 1
        if tries < 20:
            start retry
progress ends: Client.tries == 0 ~> Client.tries == 20 within 30s
check plain: expect holds
check sooner: within.ends = 19s expect violates ends
