protocol StoredTimes "times in records, lists and maps, with indexed timers and every kind of comparison"

const OFFSET = 1
const LIMIT = 12

record Version(at: time, writer: Writer) ordered

message Put(version: Version)

process Writer[2] ordered:
    clock physical offset OFFSET
    var written: bool = false

    action write when not written:
        written = true
        send Put(Version(now, self)) to Store

process Store:
    clock physical
    timer expiry[Writer]
    var best: Version? = none
    var log: list[time, 2] = []
    var arrived: map[Writer, time] = {w: 0 for w in Writer}
    var ages: 0..2 = 0

    on Put(version) from w:
        best = version if best == none else max(best, version)
        log += [version.at]
        arrived[w] = now
        ages = count(t in log if now - t > 3)
        assert version.at in log and (best.at, best.writer) >= (version.at, w)
        start expiry[w] until version.at + 10

    on timeout expiry[w]:
        assert now - arrived[w] <= 10 + OFFSET

network:
    delay 0..3

invariant greatest: len(Store.log) == 0 or Store.best.at == max(Store.log)
invariant in_time: forall w in Writer: running(Store.expiry[w]) implies Store.now - Store.arrived[w] < LIMIT
reachable tie: len(Store.log) == 2 and Store.log == [Store.log[1], Store.log[0]]
reachable both_old: Store.ages == 2
final: true
step grows: len(Store.log) >= old(len(Store.log))

scenario one_write:
    Writer[0] write
    Store on Put

scenario late: LIMIT = 11
    Writer[0] write
    Store on Put
    expect violates in_time

check all: expect holds
check limit: LIMIT = 11 expect violates in_time
check exact: OFFSET = 0 expect violates both_old
check offset_setting: clock.offset.Writer = 2, only = {greatest} expect violates assertion
check torn: faults.crash.Writer = 1, faults.torn = true, only = {greatest} expect holds
check continued: from one_write, LIMIT = 11 expect violates in_time
