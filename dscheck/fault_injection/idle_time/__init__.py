"""Implements the key `skip_idle_time` of a run file: whenever all threads of a run sleep, its clock jumps ahead.

The worker and its descendants have the library in `runtime/wall_clock` preloaded. So the program, the faults, dscheck's
waits and the times in the log all follow one clock, and need not know. The main process stays in real time.

    main process ── timekeeper ── guard ── worker ──┬── switch
                    makes the jumps                 └── keepers ── the user's processes

`timekeeper` sets that up, and `run_clock` is for the code that must know. `worker.skipping` decides whether a run
skips, and `network.retransmissions` makes up for TCP, whose timers stay true.
"""
