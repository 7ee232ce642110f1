"""Generates traces from a spec. Start reading at `run_events`, which converts a run to events.

`random_runs` chooses runs, `message_ids` and `simulated_times` supply what their states lack, and `saved_runs` writes
them to files.

A step lists what it did with messages in `Transition.notes`. Each such *note*, here called `observed`, has a kind:

    sent, dropped       The step sends the message. A dropped one never enters its channel.
    received            The step delivers it.
    discarded           It is removed without running a handler.
    lost, duplicated    A network fault removes or copies it.
    heard               A quorum handler counts it as a vote.
"""
