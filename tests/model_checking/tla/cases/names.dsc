protocol TLC "Names and comments that mean something in TLA+: (* ==== \u0041"
# (* An unclosed comment, ---- MODULE X ----, ==== and Gödel's →.

const Len = 2
const LOWEST = -1

enum Init = TRUE | ELSE

record Next(IF: 0..Len, type: bool)

message Send(type: 0..Len, msg: bool), Deliver(msg: Init)

shared var vars: LOWEST..Len = LOWEST

def Range(S, x) = x in S and vars < Len

process Spec[Len]:
    var failure: bool = false           # *)
    var WF_x: Next = Next(0, false)
    var _1: Init = TRUE
    var outbox1: 0..Len = 0
    var e: map[0..Len, set[0..Len]] = {}

    fair action Step(idx in 1..Len) when not failure and Range({1, 2}, idx):
        failure = true, WF_x.IF = idx, vars += 1
        for loop1 in 0..idx:
            e[loop1] = {i for i in 0..loop1 if Range({0, 2}, i)}
        send Send(idx, true) to others
        send Deliver(ELSE) to others

    on Send(pool, msg) from src:
        outbox1 = pool if msg and src != self else 0

    on Deliver(msg):
        _1 = msg

invariant TypeOK: forall p in Spec: p.outbox1 <= Len
step INVARIANT: vars >= old(vars)
reachable None: forall p in Spec: p._1 == ELSE
eventually Fairness for p in Spec: p.outbox1 > 0

check all: expect holds
