"""The same facts get the same verdict by every way in.

A story is simulated twice, healthy and with a planted violation, and rendered for a route, a logger's habit and a
container. No violation may pass, and no healthy story be rejected. A habit may leave the result unknown, but the
container and the length of a log change no verdict.
"""

from itertools import product
from random import Random
from typing import NamedTuple

import pytest

import dscheck
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.routes import CONTAINERS, HABITS, ROUTES, render
from tests.support.generators.stories import STORIES, simulate

ACCEPTED, REJECTED, UNKNOWN = 0, 1, 3
PADDINGS = (0, 300, 3000)


class Case(NamedTuple):
    story: str
    route: str
    habit: str = "none"
    container: str = "json_lines"
    padding: int = 0

    def __str__(self):
        return "-".join(map(str, self))

    @property
    def exists(self):
        return all(self.story in (row.stories or STORIES) for row in (ROUTES[self.route], HABITS[self.habit]))


QUICK = [
    Case("lock", "plain", "containers", "files"),
    Case("lock", "declared", "late_lines", "syslog"),
    Case("lock", "rules", "shared_host"),
    Case("lock", "plain", container="journald"),
    Case("lock", "mapping", container="csv"),
    Case("election", "fields", "shared_host"),
    Case("election", "plain", "placeholders"),
    Case("election", "declared", container="list"),
    Case("lamport", "plain", container="caplog"),
    Case("lamport", "fields", container="list"),
    Case("lamport_without_ids", "mapping"),
    Case("lamport_without_ids", "fields", padding=300),
    Case("vector_without_ids", "declared"),
]


def single_variations():
    """Return the cases that differ from plain JSON Lines in at most one respect."""
    variations = [{"habit": habit} for habit in HABITS]
    variations += [{"container": container} for container in list(CONTAINERS)[1:]]
    variations += [{"padding": padding} for padding in PADDINGS[1:]]
    cases = (Case(story, route, **variation) for story, route, variation in product(STORIES, ROUTES, variations))
    return [case for case in cases if case.exists and case not in QUICK]


def parameter(case, *marks):
    return pytest.param(case, id=str(case), marks=marks)


def tiers():
    """Return the quick cases, every 19th of the others for the second tier, and the rest as slow."""
    others = enumerate(single_variations())
    return [
        *map(parameter, QUICK),
        *(parameter(case, pytest.mark.slow if at % 19 else pytest.mark.second_tier) for at, case in others),
    ]


def reports(case, seed, folder):
    """Yield the reports on the healthy story and on the faulty one."""
    for is_faulty in (False, True):
        facts = simulate(case.story, seed, is_faulty=is_faulty, padding=case.padding)
        trace, options = render(facts, case.route, case.habit, case.container, folder)
        yield dscheck.verify(trace, **options)


def verdicts(case, seed, folder):
    """Return the exit codes of the healthy story and of the faulty one, neither of which may be wrong."""
    healthy, faulty = reports(case, seed, folder)
    undecided = () if HABITS[case.habit].names_nodes else (UNKNOWN,)
    assert healthy.exit_code() in (ACCEPTED, *undecided), f"{case}, seed {seed}:\n{healthy}"
    assert faulty.exit_code() in (REJECTED, *undecided), f"{case}, seed {seed}:\n{faulty}"
    return healthy.exit_code(), faulty.exit_code()


@pytest.mark.parametrize("case", tiers())
def test_no_violation_passes_and_no_healthy_story_is_rejected(case, tmp_path):
    verdicts(case, 0, tmp_path)


@pytest.mark.parametrize(
    "seeds", [pytest.param(range(2), marks=pytest.mark.second_tier, id="few"), *further_seeds(2, 40)]
)
def test_container_and_length_change_no_verdict(seeds, tmp_path):
    every_case = (Case(*choices) for choices in product(STORIES, ROUTES, HABITS, CONTAINERS, PADDINGS))
    cases = [case for case in every_case if case.exists]
    for seed in seeds:
        case = Random(seed).choice(cases)
        found = verdicts(case, seed, tmp_path)
        is_named_by_files = case.container == "files" and not HABITS[case.habit].names_nodes
        if not is_named_by_files:
            assert found == verdicts(Case(case.story, case.route, case.habit), seed, tmp_path), f"{case}, seed {seed}"
