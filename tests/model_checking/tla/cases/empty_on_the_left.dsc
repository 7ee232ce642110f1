protocol EmptyOnTheLeft

process P:
    var members: set[0..1] = {}
    var items: list[0..1, 1] = []
    var table: map[0..1, bool] = {}

    action fill:
        let nothing = {}
        let no_items = []
        members = nothing + {1}
        items = no_items + [1]
        table = nothing + {1: true}

invariant no_member: 1 not in P.members
invariant no_item: len(P.items) == 0
invariant no_entry: 1 not in P.table

check filled: expect violates no_member in 1 steps
