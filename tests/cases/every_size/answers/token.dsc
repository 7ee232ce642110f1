# holds: There are never two tokens under way, whoever sent them.
protocol P
const N = 2
message Tok
process Node[N] ordered:
    var has: bool = self == Node.first
    action a(q in others) when has:
        has = false
        send Tok to q
    on Tok:
        has = true
invariant i: count(p in Node if p.has) <= 1
check all: N = every expect holds
