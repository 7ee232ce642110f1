"""The generators write `every` and percentages, which lower to the same rules as their plain spellings."""

import pytest

from tests.support.generators.broadcast_votes import broadcast_votes
from tests.support.generators.protocols.timed import random_drifting_spec
from tests.support.oracles.agreement import system_of


@pytest.mark.parametrize(
    ("generate", "spelling", "plain"),
    [(broadcast_votes, "to every Node", "to Node"), (random_drifting_spec, "drift 50%", "drift 0.5")],
    ids=["every", "percentage"],
)
def test_a_generated_spelling_means_its_plain_form(generate, spelling, plain):
    text = next(text for text in map(generate, range(30)) if spelling in text)
    spelled = system_of(text)
    expected = system_of(text.replace(spelling, plain.ljust(len(spelling))))  # Rules hold offsets into the text.
    assert spelled.rules == expected.rules
    assert spelled.settings == expected.settings
