event queued = "Queued task {id}"
event done = "Task {_}[{id}] succeeded"
event stopped = "Cold shutdown"

# A task succeeds at most once.
rule once: forall a, b in done: a.id == b.id implies a == b

# A queued task succeeds within a minute.
rule in_time:
    forall q in queued: cut_short(q, 1min, stopped) or exists d in done: d.id == q.id and d.ts - q.ts <= 1min
