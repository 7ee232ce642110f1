"""The table `[workload]` of a run file: dscheck is the client of a store, and records a history.

    worker ── control ── driver ──┬── c1@1 ── commands or classes ── node 1
                           │      ├── c2@1
                    history.jsonl └── c3@2 ── commands or classes ── node 2

The driver is an ordinary client process of the run, so whatever a command or a library leaves behind ends with it.
Each of its clients is a thread. It learns what the store's replies mean (`trial`), works while the faults last
(`work`), and then reads what is left (`final_reads`). What it sends depends on the kind of workload (`kinds`).

Start reading at `Driver.perform` in `driver`.
"""
