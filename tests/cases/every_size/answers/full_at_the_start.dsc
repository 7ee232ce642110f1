# violated: A start cannot wait for room.
protocol P
const N = 2
message M
network:
    capacity 1 block
process Node[N]:
    on start:
        send M to self
        if len(others) >= 3:
            send M to self
    on M:
        pass
invariant i: true
check all: N = every expect holds
