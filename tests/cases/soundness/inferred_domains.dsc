# The domain that is inferred for an expression has all its values, and an empty literal is the collection that it meets.
protocol InferredDomains

def number(x: int) = x
def has(items, item) = item in items

shared var table: map[0..1, 0..1] = {}
shared var by_list: map[list[0..1, 1], 0..1] = {[]: 1}
shared var yes: bool = true

process Few[2] ordered:
    var idle: bool = true

process Many[4] ordered:
    var idle: bool = true

process Nobody[0] ordered:
    var idle: bool = true

invariant ids_of_two_sets: forall p in Few, q in Many: len(0..max(number(p), number(q))) > q
invariant empty_element: table in [{}] and has({{}}, table) and table in {{}: 1} and {table} in subsets({{}})
invariant empty_key: by_list[{}] == 1 and get(by_list, {}, 0) == 1
invariant empty_beside_none: len([y for x in ({none} if yes else {}) + (0..7) for y in [x]]) == 9
invariant empty_beside_empty: len([y for x in ([[]] if yes else []) + [[1], [2]] for y in x]) == 2
invariant no_divisor: forall p in Nobody: 6 / (p + 1) > 0
invariant no_elements: forall p in Few: 0 in {n for n in 0..len({a - b for a in Nobody for b in Nobody})}
