# `get(m, k, d)` uses its key twice: `k in m` accepts `none`, although `m[k]` does not.
protocol Lookup

process Reader:
    var table: map[0..1, 0..3] = {0: 2}
    var key: 0..1? = none
    var found: 0..3 = 0

    action look:
        found = get(table, key, 3)

reachable default_is_used: Reader.found == 3

check all: expect holds
