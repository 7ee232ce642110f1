# The vectors of `Client` travel through `Hub`, and those of `Hub` through `Client`, so each orders the events of its set.
# expect: states=16, transitions=20, depth=5, reached={ordered_writes: 3, concurrent_writes: 2}
protocol Relayed
message Note, Forward, Back
process Client[2] ordered:
    clock vector
    var wrote: vector[Client]? = none
    action write when wrote == none:
        event wrote_it
        wrote = now
        send Note to Hub.first
    on Forward:
        if wrote == none:
            event wrote_it
            wrote = now
        send Back to Hub.last
process Hub[2] ordered:
    clock vector
    var seen: vector[Hub]? = none
    on Note when seen == none:
        seen = now
        send Forward to Client.last
    on Back:
        seen = now
def both() = Client.first.wrote != none and Client.last.wrote != none
invariant exact: both() implies ((Client.first.wrote < Client.last.wrote) == (wrote_it(Client.first) -> wrote_it(Client.last)))
invariant hubs_ordered: Hub.last.seen != none implies Hub.first.seen < Hub.last.seen
reachable ordered_writes: both() and Client.first.wrote < Client.last.wrote
reachable concurrent_writes: both() and not (Client.first.wrote < Client.last.wrote)
final: true
check all expect holds
