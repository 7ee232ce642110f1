"""Enumeration, sampling and shrinking of schedules.

A schedule is a seed and a list of deviations. These refer to nodes and packets by name, so most of them keep their
meaning when others are removed.

M. Emmi, S. Qadeer, Z. Rakamarić: Delay-bounded scheduling. POPL 2011.
S. Burckhardt, P. Kothari, M. Musuvathi, S. Nagarakatte: A randomized scheduler with probabilistic guarantees of
finding bugs. ASPLOS 2010. The priorities here follow its PCT algorithm, but its probability bound is not claimed.
A. Zeller, R. Hildebrandt: Simplifying and isolating failure-inducing input. IEEE TSE 28(2), 2002.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from random import Random

from dscheck.asyncio_simulation.cluster import Choice
from dscheck.asyncio_simulation.runner import Run, Runner, Schedule

_ORDINARY_VERBS = ("run", "deliver", "wait", "end")
_MAX_CHANGE_POINTS = 6
_MAX_SHRINK_RUNS = 1_000


def further_runs(runner: Runner, default: Run, bound: int, samples: int) -> Iterator[Run]:
    """Yield the bounded search and the samples in turn, so that a long search does not hold up the samples.

    If only a later run turns out to need a shared origin, the bounded search is repeated with one, because the nodes
    may then have other choices.
    """
    shares_origin = default.schedule.shared_origin
    searches = [_bounded_runs(runner, default, bound), _sampled_runs(runner, default, samples)]
    while searches:
        search = searches.pop(0)
        if (run := next(search, None)) is not None:
            searches.append(search)
            yield run
            if run.schedule.shared_origin and not shares_origin:
                shares_origin = True
                shared = runner.run_with_shared_origin(default)
                yield shared
                searches.append(_bounded_runs(runner, shared, bound))


def _bounded_runs(runner: Runner, default: Run, bound: int) -> Iterator[Run]:
    """Yield every run with one deviation, then with two, up to `bound`. Iterative deepening keeps memory small."""
    for depth in range(1, bound + 1):
        yield from _extensions(runner, default, depth)


def _extensions(runner: Runner, parent: Run, depth: int) -> Iterator[Run]:
    for point, options in parent.open_points:
        for choice in options[1:]:
            run = runner.run_extension(parent, (point, choice))
            if depth == 1 or not run.passed:
                yield run
            else:
                yield from _extensions(runner, run, depth - 1)


def _sampled_runs(runner: Runner, default: Run, samples: int) -> Iterator[Run]:
    """Yield runs that alternate between random priorities and random walks, each with a new seed."""
    random = Random(default.schedule.seed)
    for number in range(samples):
        policy = random.choice if number % 2 else _Priorities(random, len(default.open_points)).choose
        run = runner.run(replace(default.schedule, seed=random.getrandbits(32)), policy)
        yield run
        if run.may_have_lost_exception:
            yield from _runs_spared_a_crash(runner, run.schedule)


def _runs_spared_a_crash(runner: Runner, schedule: Schedule) -> Iterator[Run]:
    """Yield runs that follow a schedule up to a crash and then go on, to show whether an exception gets retrieved.

    The bounded search needs none, because it has already run every prefix of its schedules.
    """
    for index, (_, (verb, _)) in enumerate(schedule.deviations):
        if verb == "crash":
            yield runner.run(replace(schedule, deviations=schedule.deviations[:index]))


class _Priorities:
    """Takes the option with the highest random priority. A few change points demote it or inject a fault."""

    def __init__(self, random: Random, length: int) -> None:
        self._random = random
        self._change_points = {random.randint(1, length + 1) for _ in range(random.randint(1, _MAX_CHANGE_POINTS))}
        self._priorities: dict[Choice, float] = {}
        self._position = 0

    def choose(self, options: list[Choice]) -> Choice:
        self._position += 1
        is_change_point = self._position in self._change_points
        ordinary = [option for option in options if option[0] in _ORDINARY_VERBS]
        faults = [option for option in options if option[0] not in _ORDINARY_VERBS]
        if not ordinary or (is_change_point and faults and self._random.getrandbits(1)):
            return self._random.choice(faults)
        best = max(ordinary, key=lambda option: self._priorities.setdefault(option, self._random.random()))
        if is_change_point:
            self._priorities[best] = -self._position
        return best


def shrink(runner: Runner, failed: Run, is_out_of_time: Callable[[], bool]) -> Run:
    """Remove blocks of deviations for as long as the same failure remains."""
    candidates = _reductions(failed.schedule)
    for _ in range(_MAX_SHRINK_RUNS):
        schedule = next(candidates, None)
        if schedule is None or is_out_of_time():
            break
        run = runner.run(schedule)
        if run.failure == failed.failure:
            failed = run
            candidates = _reductions(run.schedule)
    return failed


def _reductions(schedule: Schedule) -> Iterator[Schedule]:
    deviations = schedule.deviations
    size = len(deviations)
    while size:
        for start in reversed(range(0, len(deviations), size)):
            yield replace(schedule, deviations=deviations[:start] + deviations[start + size :])
        size //= 2
