"""Builds the guarded rules, one for each thing that can happen. They are untimed until `timed` extends them.

    rules, assumptions             actions and timeouts, and what a timeout is assumed to wait for
    deliveries, quorums, tallies   handlers of single messages and of quorums
    faults, pauses                 crashes, recoveries, pauses, and faults of the network

The others refine these rules: `signatures` separates the steps that need Byzantine help, `timers` those that interrupt
a timer, and `changes` defines when a step has an effect.
"""
