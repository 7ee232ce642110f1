"""Real times for the runs of timed protocols, under the clock rules of timing blocks.

The search bounds each timer separately, so it also finds runs that one clock per process does not allow. Each module
imports only those after it:

    thresholds    the values of a duration constant for which a run is possible, and the constraints that decide them
    patterns      why a run is impossible, as a sequence of timing events that a later search can exclude
    times         finds times with z3, in round numbers where possible
    confirm       checks them without z3 and without the constraints
    constraints   the linear constraints on the times of the steps
    readings      those on what the physical clocks show
    history       what a run does to deadlines
"""
