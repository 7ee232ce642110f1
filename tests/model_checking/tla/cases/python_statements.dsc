protocol PythonStatements "plain locals, methods, `del`, and a function with effects"

message Job(id: 0..2, urgent: bool = false)

process Queue:
    var jobs: list[0..2, 3] = [0, 1, 2]
    var sent_ids: set[0..2] = {}
    var owners: map[0..2, Worker] = {}

    def take(at):
        if at >= len(jobs):
            return none
        job = jobs.pop(at)
        sent_ids.add(job)
        return job

    action assign(w: Worker, at: -1..1) when jobs:
        job = take(at)
        if job == none:
            target = w
        else:
            target = w
            owners[job] = w
            send (Job(job, true) if at == 0 else Job(job)) to target

    action forget(id in sent_ids) when not jobs:
        sent_ids.remove(id)
        del owners[id]

    invariant owned: len(owners) == len(sent_ids)

process Worker[2]:
    var done: 0..3 = 0

    on Job(id, true):
        self.done += 1

    on Job(id, false):
        counts = {}
        counts[id] = counts.get(id, 0) + 1
        for _, n in counts.items():
            done += n

invariant at_most_all: sum(w.done for w in Worker) <= 3
final: true

check all_jobs: expect holds
