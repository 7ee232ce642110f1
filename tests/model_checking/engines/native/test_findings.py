"""The summaries of a native search that decide whether an abstraction has proved a check."""

import time
from types import SimpleNamespace

import pytest

from dscheck.base.limits import SearchEnd
from dscheck.base.options import Limits, NativeOptions
from dscheck.model_checking.engines.native.explore import explore_natively
from dscheck.model_checking.engines.native.ffi import BoundStatus
from dscheck.model_checking.engines.native.findings import FindingNumbers, failures_of, has_only_goals
from dscheck.model_checking.engines.request import Request
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.search.queries import queries_of
from tests.support.fixtures.native import system_of

SPEC = """protocol Once
process A:
    var done: bool = false
    action finish when not done:
        done = true
bound few: fired(finish) <= 1
tight few
"""


def search_with(queries, statuses=(), found=None):
    """Return a finished search that has these results for its bounds, and at most one finding."""
    findings = [number == found or None for number in range(FindingNumbers(queries).by_failure + len(FAILURES))]
    return SimpleNamespace(findings=lambda: findings, bound_status=statuses.__getitem__)


@pytest.mark.parametrize(
    ("statuses", "is_proof"),
    [
        ((BoundStatus.NO_RUN, BoundStatus.RUN_FOUND), True),
        ((BoundStatus.RUN_FOUND, BoundStatus.RUN_FOUND), False),
        ((BoundStatus.NO_RUN, BoundStatus.UNDECIDABLE), False),
    ],
    ids=["holds and is tight", "violated", "tightness undecided"],
)
def test_a_proof_needs_every_bound_to_be_decided_and_to_hold(statuses, is_proof):
    queries = queries_of(system_of(SPEC))
    assert has_only_goals(queries, search_with(queries, statuses)) is is_proof


@pytest.mark.parametrize("group", ["failed", "by_failure"])
def test_a_failure_in_a_step_or_a_formula_is_no_proof(group):
    queries = queries_of(system_of(SPEC))
    search = search_with(queries, (BoundStatus.NO_RUN,) * 2, getattr(FindingNumbers(queries), group))
    assert failures_of(queries, search) == {next(iter(FAILURES))}
    assert not has_only_goals(queries, search)


ABSTRACTIONS = {
    "everything holds": ("", "eventually ends: A.done", SearchEnd.EXHAUSTED),
    "a cycle avoids the goal": ("", "eventually ends: not A.done and A.bit == 1", SearchEnd.FOUND),
    "one initial state fails": ("on start:\n        choose b in 0..1:\n            assert b == 0", "", SearchEnd.FOUND),
}


@pytest.mark.parametrize(("member", "claim", "end"), ABSTRACTIONS.values(), ids=ABSTRACTIONS)
def test_a_proof_needs_no_lasso_and_no_failing_start(member, claim, end):
    members = ["var done: bool = false", "var bit: 0..1 = 0", "fair action finish when not done:\n        done = true"]
    text = "\n    ".join(["protocol P\nprocess A:", *members, member]) + f"\n{claim}\nfinal: true\n"
    request = Request(
        system_of(text),
        "native",
        Limits(),
        lambda _: False,
        None,
        NativeOptions(workers=1),
        time.monotonic(),
        is_abstract=True,
    )
    assert explore_natively(request).end is end
