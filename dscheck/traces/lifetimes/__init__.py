"""Finds when the processes of a node were killed, paused or restarted, and revises verdicts accordingly.

A killed process logs nothing, so its end must be inferred from other lines. This serves both the events that come from
fields and those that are declared with `as`. `exclusion_review` applies it to the checks of leaders and locks.
"""
