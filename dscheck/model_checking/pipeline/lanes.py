"""The main searches of a check: its breadth-first lane, and the scout and the proofs that run beside all of that."""

import time
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from dscheck.model_checking.engines.request import GraphRecorder, Request
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.engines.strategy.two_lanes import TwoLanes
from dscheck.model_checking.model.constraints import constrained
from dscheck.model_checking.pipeline.history_lane import HistoryLane
from dscheck.model_checking.pipeline.relaxed_lane import RelaxedLane
from dscheck.model_checking.pipeline.runs import CheckRuns
from dscheck.model_checking.search.exploration import Exploration, Violation
from dscheck.model_checking.search.queries import max_channel_length
from dscheck.model_checking.verdicts.running_check import RunningCheck


class Searched(NamedTuple):
    """What both lanes have found.

    Attributes:
        remaining: The check without the properties that a shortcut of timed liveness has decided.
        exploration: The result for its system. Runs that may not be the shortest have been shortened.
        lassos: The confirmed lassos at drift 0. If there are any, one of them decides the check.
    """

    remaining: RunningCheck
    exploration: Exploration
    lassos: Mapping[str, Violation]


def search_in_two_lanes(check: RunningCheck, recorder: GraphRecorder | None) -> Searched:
    """Search the system of a check. No thread is left when this returns or raises."""
    options = check.options
    runs = CheckRuns(check)
    request = Request(
        constrained(check.system),
        options.engine,
        check.remaining_limits(),
        check.stops_at(),
        check.observer,
        options.native,
        time.monotonic(),
        log=check.log,
    )
    histories = HistoryLane(check, request)
    watched = replace(request, watch=lambda: check.watch() or histories.watch() or relaxed.watch())
    lanes = TwoLanes(watched, check.search_mode(), options.reduce, runs)
    relaxed: RelaxedLane = RelaxedLane(check, request, lanes)
    lane = replace(check, observer=lanes.observe, lanes=lanes)
    remaining = lane
    lassos: Mapping[str, Violation] = {}

    def breadth_first() -> Exploration:
        nonlocal remaining, lassos
        if check.system.timing is None or not any(prop.instances for prop in check.system.properties):
            return _search(lane, recorder=recorder)
        from dscheck.model_checking.pipeline.timed_liveness import search_timed_liveness

        remaining, result, lassos = search_timed_liveness(lane, partial(_search, recorder=recorder))
        return result

    exploration = histories.run_with(lambda: relaxed.run_with(partial(lanes.run_with, breadth_first)))
    # The lassos at drift 0 stand for those properties, which `remaining` no longer checks.
    violations = {name: violation for name, violation in exploration.violations.items() if name not in lassos}
    seconds = max(exploration.statistics.seconds, request.elapsed())  # A resumed search includes earlier processes.
    exploration = replace(
        exploration,
        violations=violations,
        statistics=replace(exploration.statistics, seconds=seconds),
        max_channel_length=max_channel_length(request.system),
    )
    if exploration.has_unproven_lengths:
        from dscheck.model_checking.explanations.shortening import with_shortened_runs

        exploration = with_shortened_runs(runs.shorter, exploration, check.remaining_limits())
    return Searched(replace(remaining, lanes=None), exploration, lassos)


def _search(check: RunningCheck, recorder: GraphRecorder | None) -> Exploration:
    options = check.options
    return explore_system(
        constrained(check.system),
        options.engine,
        check.remaining_limits(),
        check.stops_at(),
        check.observer,
        options.native,
        options.reduce,
        explain=options.explain,
        recorder=recorder,
        is_strict=options.strict,
        lanes=check.lanes,
        analysed=check.analysed,
        log=check.log,
    )
