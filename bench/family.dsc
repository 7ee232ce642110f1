protocol FamilyOfWorkers "states as many as one likes, all of one width"
# (2 * LIMIT + 1) ** 4 states: 16 gives a million, 28 ten millions, 50 a hundred millions, 89 a billion. The ranges are
# the same for all, so that a state takes as many bits whatever the limit is; the copies make it as wide as a protocol's.

const LIMIT = 2 in 1..100

process Worker[4] ordered:
    var done: 0..127 = 0
    var shown: map[Worker, 0..127] = {p: 0 for p in Worker}

    action work when done < LIMIT and shown[self] == done:
        done += 1

    action show when shown[self] < done:
        shown = {p: done for p in Worker}

invariant no_more_is_shown_than_done: forall p in Worker, q in Worker: p.shown[q] <= p.done
