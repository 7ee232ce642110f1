protocol Maps "maps, records and options, inside each other"
record Entry(term: 0..2, by: Node?)
message Tell(entry: Entry?, loud: bool), Drop
shared var board: map[Node, 0..2] = {p: 0 for p in Node}

process Node[3] ordered:
    var known: map[Node, Entry] = {}
    var slots: map[1..2, set[Node]] = {1: {}, 2: {self}}
    var best: Entry? = none
    var seen: set[Entry] = {}
    var level: 0..2 in {0, 1}
    var twice: map[0..2, bool] = {}

    on start:
        choose q in others:
            send Tell(Entry(level, q), false) to q

    action tell(loud in bool):
        send Tell(best if loud else Entry(level, none), loud) to others if loud else {self}

    on Tell(entry, loud) from q:
        if entry == none:
            known -= {q}
        elif loud and entry not in seen:
            seen += {entry}, best = entry
        else:
            known[q] = entry, slots[entry.term] += {q}

    action raise(q in known):
        known[q].term += 1, board[q] = max(board[q], level), best = known[q]
        twice = {level: true, board[q]: false}

    action sort when len(known) >= 1:
        level = max(known[q].term for q in known), best.by = min(q for q in known if known[q].term == level)

    action sweep:
        for q in known:
            if known[q].term > 0:
                known[q] = Entry(known[q].term - 1, q)
                send Drop to q
        for slot in 1..2:
            slots[slot] = slots[3 - slot] - {self}

    on Drop from q:
        seen = {e for e in seen if e.by != q}, known = {p: known[p] for p in known if p != q}

invariant few: forall p in Node: len({e.by for e in p.seen}) <= 1 and p.known != {p: Entry(0, none)}
invariant highest: forall p in Node: p.slots[2] != {} implies max(p.slots[2]) >= p
final: true

check unordered: expect holds
check fifo: network.order = fifo, network.loss = 2 expect holds
check crashing: faults.crash = 2, faults.recover = 2 expect holds
