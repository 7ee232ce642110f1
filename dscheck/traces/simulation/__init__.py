"""Generates traces from a spec. Start reading at `run_events`, which converts a run to events.

`random_runs` chooses runs, `message_ids` and `simulated_times` supply what their states lack, and `saved_runs` writes
them to files.
"""
