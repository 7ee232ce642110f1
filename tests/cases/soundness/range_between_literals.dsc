# A range ends at the values of its bounds, also if they are constants of a wider type.
protocol RangeBetweenLiterals

def up_to(n: 0..3) = 0..n

process Node[3] ordered:
    var idle: bool = true

invariant typed_argument: up_to(1) == {0, 1}
invariant indexed_ids: len(Node[0]..Node[1]) == 2 and len(Node[1]..Node[2]) == 2
invariant ends: len(Node.first..Node.first) == 1 and len(Node.last..Node.first) == 0
eventually number_parameter for n in 0..2: len(0..n) == n + 1
eventually id_parameter for p in Node: forall q in Node.first..p: q <= p
eventually dependent_parameter for a in 0..2, b in 0..a: b <= a
