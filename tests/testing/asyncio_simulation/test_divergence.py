"""A search whose runs do not repeat has no verdict, unless they settle and none has failed."""

import asyncio
import itertools

import pytest

from dscheck import SimulationUnknown
from tests.support.fixtures.asyncio_systems import explore_node


def test_a_failure_that_never_recurs_is_unknown():
    async def main(node):
        assert next(counter) > 0

    counter = itertools.count()
    with pytest.raises(SimulationUnknown):
        explore_node(main)


def test_runs_that_always_differ_are_unknown():
    async def main(node):
        await asyncio.sleep(next(counter) / 10)

    counter = itertools.count()
    with pytest.raises(SimulationUnknown):
        explore_node(main)
