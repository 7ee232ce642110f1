protocol TornWrites "A crash in mid-step with durable, volatile, ghost and shared variables"

message Note

shared var written: 0..2 = 0

process Writer:
    durable var saved: 0..2 = 0
    var cached: 0..2 = 0
    ghost var attempts: 0..2 = 0

    action write when written < 2 and saved < 2:
        saved += 1, cached = saved, attempts = min(attempts + 1, 2), written += 1
        send Note to Reader

    on recover:
        send Note to Reader

process Reader[2]:
    on Note:
        pass

faults:
    crash up to 2 of Writer
    recover up to 1 of Writer
    torn

reachable shared_write_survives: written > Writer.saved
reachable ghost_write_survives: Writer.attempts > Writer.saved
final: true

check unbounded: expect holds
check blocking: network.capacity = 1 block expect holds
check dropping: network.capacity = 1 drop, network.duplicate = 1 expect holds
