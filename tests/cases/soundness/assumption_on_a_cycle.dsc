# After `Done` is lost, the assumption suppresses the timeout, whether or not the watcher polls or may still crash.
protocol Failover

const POLLS = true

message Done

process Worker:
    var done: bool = false

    action finish when not done:
        done = true
        send Done to Watcher

process Watcher:
    var heard: bool = false
    var phase: bool = false
    timer patience

    on start:
        start patience

    action poll when POLLS:
        phase = not phase

    on Done:
        heard = true

    on timeout patience:
        pass

assume patience waits until heard

final: true

check reliable: expect holds
check still: POLLS = false, network.loss = 1 expect violates patience in 2 steps
check polling: network.loss = 1 expect violates patience in 2 steps
check crashing: network.loss = 1, faults.crash.Watcher = 1 expect violates patience in 2 steps
