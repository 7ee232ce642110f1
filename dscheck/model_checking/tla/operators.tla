\* Makes TLC evaluate a guard from left to right instead of branching on its disjunctions.
When(condition) == condition = TRUE

Range(f) == {f[x] : x \in DOMAIN f}

Only(S) == CHOOSE x \in S : TRUE

AnyOne(S) == {CHOOSE x \in S : TRUE}

Min(S) == CHOOSE x \in S : \A y \in S : x <= y

Max(S) == CHOOSE x \in S : \A y \in S : x >= y

\* Division rounds down, and the remainder has the sign of the divisor.
Div(a, b) == IF b > 0 THEN a \div b ELSE (-a) \div (-b)

Mod(a, b) == a - b * Div(a, b)

\* The members of S in an arbitrary but fixed order.
RECURSIVE SetToSeq(_)
SetToSeq(S) ==
    LET prepend(x, T) == <<x>> \o SetToSeq(T \ {x})
    IN  IF S = {} THEN <<>> ELSE Eager(prepend, CHOOSE x \in S : TRUE, S)

\* Applies op to values instead of expressions, which TLC would evaluate again at each use.
Eager(op(_, _), a, b) == CHOOSE r \in {op(x, y) : x \in {a}, y \in {b}} : TRUE

FoldLeft(op(_, _), first, sequence) ==
    LET fold(start, s) ==
            LET upTo[i \in 0..Len(s)] == IF i = 0 THEN start ELSE Eager(op, upTo[i - 1], s[i])
            IN  upTo[Len(s)]
    IN  Eager(fold, first, sequence)

MapSeq(s, op(_)) == FoldLeft(LAMBDA done, x : Append(done, op(x)), <<>>, s)

Flatten(s) == FoldLeft(LAMBDA done, x : done \o x, <<>>, s)

Rest(s) == SubSeq(s, 2, Len(s))

Last(s) == s[Len(s)]

\* The sum of the values of a function.
Sum(f) == FoldLeft(LAMBDA total, x : total + f[x], 0, SetToSeq(DOMAIN f))

Ascending(S) == SortSeq(SetToSeq(S), LAMBDA a, b : a < b)

LexLess(s, t) == \E i \in DOMAIN s \cap DOMAIN t : s[i] < t[i] /\ \A j \in 1..(i - 1) : s[j] = t[j]

\* The members of S, ordered by a key that is a sequence of integers.
SortedBy(S, key(_)) == SortSeq(SetToSeq(S), LAMBDA a, b : LexLess(key(a), key(b)))

\* The sort key of a sequence, given that of its elements.
SeqKey(s, key(_)) == Flatten(MapSeq(s, LAMBDA x : <<1>> \o key(x))) \o <<0>>

IndexOf(s, x) == Min({i \in DOMAIN s : s[i] = x} \cup {Len(s) + 1})

\* The elements of s at the given positions.
Pick(s, positions) == MapSeq(Ascending(positions), LAMBDA i : s[i])

Omit(s, positions) == Pick(s, DOMAIN s \ positions)

Subsequences(s) == {Pick(s, positions) : positions \in SUBSET DOMAIN s}

Rotations(s) == {SubSeq(s, i, Len(s)) \o SubSeq(s, 1, i - 1) : i \in DOMAIN s}

\* For each subset of the elements of s, an order that begins with that subset.
Reorderings(s) == {Pick(s, first) \o Omit(s, first) : first \in SUBSET DOMAIN s}

\* The elements at which an iteration stops, in any of the given orders.
FirstWhere(orders, stops(_)) == {Head(t) : t \in {SelectSeq(s, stops) : s \in orders} \ {<<>>}}

\* In one of the given orders, an iteration reaches an element that fails before one that stops it.
FailsIn(orders, fails(_), stops(_)) == \E x \in FirstWhere(orders, LAMBDA y : fails(y) \/ stops(y)) : fails(x)

\* The outcomes of a loop. body(state, x) is the set of outcomes of one iteration; a failure ends the loop.
ForEach(order, first, body(_, _)) ==
    LET iterate(states, x) == UNION {IF "failure" \in DOMAIN s THEN {s} ELSE body(s, x) : s \in states}
    IN  FoldLeft(iterate, {first}, order)

\* A loop whose iterations commute. It fails if it fails in any of the other orders.
ForEachUnordered(order, others, first, body(_, _)) ==
    LET failures == {s \in UNION {ForEach(other, first, body) : other \in others} : "failure" \in DOMAIN s}
    IN  IF failures # {} THEN failures ELSE ForEach(order, first, body)

Failed(kinds) == {[failure |-> kind] : kind \in kinds}

Put(f, key, value) == (key :> value) @@ f

\* The same function. TLC 2.15 mishandles EXCEPT on a function that it has not tabulated yet.
Table(f) == f @@ <<>>

Restrict(f, keys) == Table([k \in keys |-> f[k]])

RemoveKeys(f, keys) == Restrict(f, DOMAIN f \ keys)

\* The map with the given <<key, value>> pairs. The last value of a key wins.
MapOf(pairs) == FoldLeft(LAMBDA f, pair : Put(f, pair[1], pair[2]), <<>>, pairs)

Maps(keys, values) == UNION {[S -> values] : S \in SUBSET keys}

Lists(S, capacity) == UNION {[1..n -> S] : n \in 0..capacity}

\* All functions that map each x in S to one of options(x).
Selections(S, options(_)) ==
    FoldLeft(LAMBDA fs, x : {Put(f, x, option) : f \in fs, option \in options(x)}, {<<>>}, SetToSeq(S))

\* A bag is a function from its elements to their numbers of copies.
BagAdd(bag, x) == IF x \in DOMAIN bag THEN [bag EXCEPT ![x] = @ + 1] ELSE bag @@ (x :> 1)

BagRemove(bag, x) == IF x \in DOMAIN bag /\ bag[x] > 1 THEN [bag EXCEPT ![x] = @ - 1] ELSE RemoveKeys(bag, {x})

MapBag(bag, op(_)) ==
    Table([y \in {op(x) : x \in DOMAIN bag} |-> Sum(Restrict(bag, {x \in DOMAIN bag : op(x) = y}))])

VectorAtMost(u, v) == \A p \in DOMAIN u : u[p] <= v[p]

VectorBelow(u, v) == VectorAtMost(u, v) /\ u # v

VectorJoin(u, v) == Table([p \in DOMAIN u |-> Max({u[p], v[p]})])

VectorMinus(u, v) == [p \in DOMAIN u |-> u[p] - v[p]]

Floor(S) == IF S = {} THEN 0 ELSE Min(S)

VectorFloor(vectors, ids) == [p \in ids |-> Min({v[p] : v \in vectors})]

VectorCeiling(vectors, ids) == [p \in ids |-> Max({v[p] : v \in vectors})]

VectorKey(v) == MapSeq(Ascending(DOMAIN v), LAMBDA p : v[p])

\* Adds fields to each record of a sequence.
WithFields(s, fields) == MapSeq(s, LAMBDA r : r @@ fields)

\* The upper bound of a countdown that has none.
NoTimeLimit(ticks) == ticks = 2147483647

\* Something happens after at least `least` and at most `most` ticks. If nothing can handle it then, it `waits`.
Countdown(low, high) == [least |-> low, most |-> high, waits |-> FALSE]

AsWaiting(c) == [c EXCEPT !.least = 0, !.most = 0, !.waits = TRUE]

\* Whether it may happen now, and whether it must happen before the next tick.
MayEnd(c) == c.least = 0 /\ ~c.waits

MustEnd(c) == c.most = 0 /\ ~c.waits

AfterTick(c) == [c EXCEPT !.least = Max({@ - 1, 0}), !.most = IF NoTimeLimit(@) THEN @ ELSE Max({@ - 1, 0})]

AllAfterTick(cs) == Table([key \in DOMAIN cs |-> AfterTick(cs[key])])

\* cs maps the timers of a process that run or wait to their countdowns.
StopCountdown(cs, t) == Table([other \in DOMAIN cs \ {t} |-> [cs[other] EXCEPT !.follows = @ \ {t}]])

\* One unit of the process's clock lasts between `fast` and `slow` ticks. The timer cannot overtake a shorter one.
StartCountdown(cs, t, low, high, fast, slow) ==
    LET rest == StopCountdown(cs, t)
        shorter == {other \in DOMAIN rest : fast # slow /\ ~rest[other].waits /\ rest[other].longest <= low}
        order == [follows |-> shorter, longest |-> IF fast # slow THEN high ELSE 0]
    IN  Put(rest, t, Countdown(low * fast, IF NoTimeLimit(high) THEN high ELSE high * slow) @@ order)

\* The timers that t follows must expire at the same instant.
ExpireCountdown(cs, t) ==
    StopCountdown([other \in DOMAIN cs |-> IF other \in cs[t].follows THEN [cs[other] EXCEPT !.most = 0] ELSE cs[other]], t)

HoldCountdown(cs, t) == Put(ExpireCountdown(cs, t), t, [AsWaiting(cs[t]) EXCEPT !.follows = {}, !.longest = 0])

\* The age in ticks of each open request, given the ages before the last step.
AgesOf(open, ages) == Table([request \in open |-> IF request \in DOMAIN ages THEN ages[request] ELSE 0])

AgesAfterTick(ages, limit) == Table([request \in DOMAIN ages |-> Min({ages[request], limit}) + 1])
