protocol Tables "constant tables, named fields and continued lines"

const SKIP = false
const PARTIAL = false

enum Task = fetch | build | lint | deploy
record Point(x: 0..1, y: 0..1)

const DEPS = {fetch: {}, build: {fetch}, lint: {fetch}, deploy: {lint} if SKIP else {build, lint}}
const COST = {lint: 2, build: 1}
const AFTER = {lint: {lint: deploy}, fetch: {build: none, fetch: lint}}
const ORIGIN = Point(0, 0)
const CORNERS = [ORIGIN, Point(y = 1, x = 0)]
const LAST = CORNERS[-1]
const TEAM = Worker
const BOSS = Master

message Run(task: Task, cost: 0..2), Done(task: Task)

process Master:
    var begun: set[Task] = {}
    var done: set[Task] = {}
    var at: Point = ORIGIN

    action assign(t in Task, w in TEAM) when t not in begun and  # each runs once
            DEPS[t] <= done:
        begun += {t}
        send Run(cost = COST[t] if PARTIAL else get(COST, t, 0), task = t) to w

    on Done(t):
        done += {t}
        if t in AFTER and t in AFTER[t] and AFTER[t][t] == deploy:
            at = LAST

process Worker[2]:
    var spent: 0..3 = 0

    on Run(t, cost):
        spent += cost
        send Done(task = t) to BOSS

invariant built: deploy in Master.begun implies
    build in Master.done
invariant closed:
    forall t in Master.begun:
        DEPS[t] - Master.done == {} and
        DEPS[t] & Master.done == DEPS[t] and
        DEPS[t] + {t} <= Master.begun
invariant moved: Master.at.y == 1 iff lint in Master.done
invariant missing: deploy not in COST and get(COST, fetch, 7) == 7
final: sum(w.spent for w in TEAM) == 3

check complete: expect holds
check skipped: SKIP = true expect violates built
check partial: PARTIAL = true expect violates absent
