"""The invocation and the completion of an operation may both record its key, function and versions."""

import pytest

import dscheck
from tests.support.short_traces import trace_in

WRITE = 'dot=["a",1] vv={"a":1}'
READ = 'a invoke get key=x siblings=[["a",1]]; a ok get key=x vv_context={}'
ENDS = {
    "agreement": (f"a invoke put key=x {WRITE}; a ok put key=x {WRITE}", True),
    "key": (f"a invoke put key=x {WRITE}; a ok put key=y {WRITE}", False),
    "function": (f"a invoke put key=x op=1 {WRITE}; a ok get key=x op=1 {WRITE}", False),
    "context without a sibling": (f"a invoke put key=x {WRITE}; a ok put key=x; {READ}", False),
}


@pytest.mark.parametrize(("text", "agree"), ENDS.values(), ids=ENDS)
def test_only_ends_that_agree_are_accepted_without_an_assumption(text, agree):
    [finding] = dscheck.verify(trace_in(text), checks="causality").traces[0].findings
    assert (finding.outcome == "accepted" and not finding.assumptions) is agree
