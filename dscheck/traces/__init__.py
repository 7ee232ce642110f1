"""Readers for the logs of real systems, and the checks that run on them. Nothing here imports a model or an engine.

`logs` turns files into `events`, to which `verification` applies the `checks` and `rules`. The single modules beside
these packages define what programs see: options, errors, findings with their accounts, reports, and the recorder.

Events are stored as columns, and all checks share one order: `causality.known_order` combines sequence numbers,
messages, vector clocks and timestamps once per trace. For a long trace, the C runtime scans lines and searches for
linearizations, through `native`. From the top down:

    lifetimes              killed, paused and restarted processes
    rules                  the user's rules
    checks                 the built-in checks
    histories, real_time   consistency of client operations, and clock bounds
    exclusion              overlaps of holders or leaders
    causality              happens-before, and the order that timestamps prove
    logs                   the readers
    wording                events, times and facts in the words of findings
    events                 the columns, and the header of a trace
"""
