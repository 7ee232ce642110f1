protocol VectorClocks "Vector timestamps that grow for ever, in variables and messages"

message Ball(thrown: vector[Player])

process Player[2] ordered:
    clock vector
    var latest: vector[Player]? = none

    on start:
        if self == 0:
            send Ball(now) to others

    on Ball(thrown):
        assert thrown < now
        latest = max(thrown, now)
        send Ball(now) to others

step advances: forall p in Player: old(p.latest) == none or old(p.latest) <= p.latest
always eventually overtakes: all(p.latest != none for p in Player) and Player.first.latest > Player.last.latest

check all: expect holds
