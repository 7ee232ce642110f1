"""Neither a Python class nor a slip of the hand compiles silently with another meaning."""

from random import Random

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.pitfalls import DOUBTFUL, SUSPICIONS
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.python_classes import Program
from tests.support.generators.slips import slips_of
from tests.support.oracles import cpython_processes as processes
from tests.support.oracles import slips

SMALL_SPECS = [path for path in slips.SHIPPED if path.stem in ("centralized_lock", "peterson", "two_phase_commit")]
SPEC = """protocol Votes
const QUORUM = 2
const ONE = 1
message Vote(yes: bool)
process Voter[2]:
    on start: send Vote(true) to Leader
process Leader:
    var granted: map[Voter, bool] = {v: false for v in Voter}
    var logs: map[0..1, list[0..1, 1]] = {0: []}
    var votes: 0..2 = 0
    var shown: 0..2 = 0
    def enough() = votes >= QUORUM
    on Vote(true) from v when votes < 2 and len(logs[0]) != ONE:
        granted[v] = true
        votes = shown + 1
        shown = votes
    on Vote(_) when shown == ONE: pass
invariant backed: Leader.enough() implies forall v in Voter: Leader.granted[v]
invariant small: Leader.shown <= QUORUM
"""


def test_plain_classes_agree_with_cpython():
    assert processes.outcomes(range(3), is_plain=True) == {processes.AGREES: 3}


def test_risky_classes_agree_or_get_a_warning():
    assert processes.outcomes(range(100, 108), is_plain=False)[processes.WARNED]


def test_the_comparison_finds_a_difference_in_a_later_step():
    sharing = Program(("self.a = self.b", "self.b.append(1)"), "True")
    system = processes.system_of(sharing.as_spec())
    assert processes.first_difference(sharing, system) == ("step0", "step1")


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(100, 110), *further_seeds(0, 100)])
def test_many_classes(seeds):
    plain = len(seeds) // 5
    assert processes.outcomes(seeds[:plain], is_plain=True)[processes.AGREES] >= 0.9 * plain
    assert processes.outcomes(seeds[plain:], is_plain=False)[processes.WARNED]


@pytest.mark.second_tier
def test_a_sample_of_slips_is_explained():
    assert slips.outcomes(SMALL_SPECS, 24)[slips.REFUSED]


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(15), *further_seeds(0, 150)])
def test_many_slips_are_explained(seeds):
    assert slips.outcomes(slips.SHIPPED, len(seeds), seeds.start)[slips.REFUSED]


@pytest.mark.parametrize(
    ("line", "replacement", "outcome"),
    [
        ("on Vote(true)", "True", slips.WARNED),
        ("invariant backed", "Leader.enough", slips.REFUSED),
        ("invariant backed", "Leader.granted", slips.WARNED),
        ("on Vote(true)", "logs", slips.WELL_TYPED),
        ("invariant small", "QUORUM", slips.WARNED),
        ("invariant small", "Leader.shown", slips.TRUTH),
        ("on Vote(_)", "ONE", slips.SWITCH),
    ],
)
def test_each_kind_of_slip(line, replacement, outcome):
    start = SPEC.index(line)
    in_line = (slip for slip in slips_of(SPEC, Random(0)) if start <= slip.span.start < SPEC.index("\n", start))
    slip = next(slip for slip in in_line if slip.replacement == replacement)
    assert slips.outcome_of("votes.dsc", SPEC, slip) == outcome


@pytest.mark.second_tier
def test_no_shipped_spec_gets_such_a_warning():
    for path in slips.SHIPPED:
        warnings = read_spec(SourceFile(str(path), path.read_text(encoding="utf-8"))).warnings
        assert not {warning.code for warning in warnings} & (DOUBTFUL | SUSPICIONS), path.name
