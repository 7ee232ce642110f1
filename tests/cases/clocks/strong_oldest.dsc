protocol StrongOldest "a strongly fair handler gets the first request, although it is only open now and then"
message Request(at: time)
process Node:
    clock physical
    var began: time = 0
    var open: bool = false
    var served: bool = false
    timer swing = 4
    on start:
        start swing
        send Request(now) to Node
        send Request(now + 1) to Node
    on timeout swing:
        open = not open
        start swing
    strong fair on Request(at) when open:
        if at == began:
            served = true
        else:
            send Request(at) to Node
eventually first: Node.served
check plain: expect holds
