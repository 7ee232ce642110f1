"""Runs the checks of files and the rows of sweeps side by side, on this machine or on a Ray cluster.

`running` has the pool that callers use. `scheduler` deals its `tasks` to the `machines`, where each `worker` runs one.
"""
