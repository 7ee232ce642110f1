protocol ManyStarts "all read and write quorums, as initial states or reached by actions"

const LISTS = true

process Replica[9]:
    var written: bool in {false, LISTS}
    var asked: bool in {false, LISTS}

    action write when not LISTS and not written:
        written = true

    action ask when not LISTS and not asked:
        asked = true

def are_quorums() = count(r in Replica if r.written) >= 5 and count(r in Replica if r.asked) >= 5

invariant meet: are_quorums() implies any(r.written and r.asked for r in Replica)

check listed: expect holds
check reached: LISTS = false expect holds
