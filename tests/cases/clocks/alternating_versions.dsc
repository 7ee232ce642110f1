protocol AlternatingVersions "two messages differ beside their times, and neither stays deliverable"
record Version(at: time, parity: 0..1)
message Put(version: Version)
process Node:
    clock physical
    var wanted: 0..1 = 0
    var stored: bool = false
    timer flip = 1s
    on start:
        send Put(Version(now, 0)) to Node
        send Put(Version(now, 1)) to Node
        start flip
    on timeout flip:
        wanted = 1 - wanted
        start flip
    on Put(version) when version.parity == wanted:
        stored = true
eventually stores: Node.stored
check plain: expect violates stores
