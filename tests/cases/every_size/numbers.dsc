protocol Numbers "ranges with an open end"
const ROUNDS = 3
record Mark(round: 1..ROUNDS, by: Node)
message Reached(round: 1..ROUNDS), Marked(mark: Mark) kept

process Node[2]:
    var round: 0..ROUNDS in 0..ROUNDS
    var left: 0..ROUNDS = ROUNDS
    var marks: map[1..ROUNDS, Node] = {}
    var least: Mark? = none

    action advance:
        round += 1, left -= 1

    action tell(r in 1..ROUNDS) when r <= round or round == 0:
        send Reached(round) to others
        send Marked(Mark(r, self)) to Node

    on Reached(r) from q when 1 < r or left == ROUNDS:
        marks[r] = q, round = max(round, r) - 1

    on 1 Marked(each mark) from heard:
        choose q in heard:
            least = mark[q], left = min(marks) if len(heard) == 2 else 0

invariant early: forall p in Node: p.round < ROUNDS and 1 not in p.marks and (p.least == none or p.least.round != 1)
final: true

check plain: ROUNDS = every expect holds
check lossy: ROUNDS = every, network.loss = 1 expect holds
check crashing: ROUNDS = every, faults.down = 1 expect holds
