"""A seeded generator of small, well-typed specifications that covers every expression and statement.

`random_spec(seed, features)` returns the same text on every run. The generator imports nothing from dscheck, so a
generated spec that is rejected is a bug in one of the two. Most specs have at most a few hundred states, but some are
infinite: always search with a state limit.
"""

from tests.support.generators.protocols.context import EVERYTHING, FEATURE_SETS, Features
from tests.support.generators.protocols.specs import (
    random_formulas,
    random_guards,
    random_liveness_spec,
    random_markov_spec,
    random_spec,
)
from tests.support.generators.protocols.timed import random_timed_spec
from tests.support.generators.protocols.voting import random_enrolment_spec, random_voting_spec

__all__ = [
    "EVERYTHING",
    "FEATURE_SETS",
    "Features",
    "random_enrolment_spec",
    "random_formulas",
    "random_guards",
    "random_liveness_spec",
    "random_markov_spec",
    "random_spec",
    "random_timed_spec",
    "random_voting_spec",
]
