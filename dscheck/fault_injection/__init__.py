"""`dscheck run`: starts a real program, injects faults, and verifies its log, until a run fails.

The command reads a run file (`config_file`), and starts a worker process for each run (`series`):

    command ── channel ── worker ──┬── services, nodes and clients, each in its own session
       │                           └── guard
    verifies the log      reads all output, and injects the faults

A run has a process of its own because it enters namespaces, adopts orphans, and must go on reading while its log is
verified. If the command dies, the worker sees the channel close and cleans up. If the worker dies, the guard does.

Start reading at `Run.perform` in `phases`.
"""
