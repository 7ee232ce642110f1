"""The replay of a counterexample to an `assert` tells code that has the bug from code that lacks it."""

import pytest

import dscheck

STORE = """protocol Tokens
process Store:
    var high: 0..2 = 0
    action write(token in 1..2):
        assert token >= high, "a stale token is accepted"
        high = token
final: true
"""
CHOOSING = STORE.replace("        high = token", "        choose disk in 0..1:\n            high = token")
SPONTANEOUS = """protocol Tokens
message Write(token: 1..2)
process Client:
    action write(token in 1..2):
        send Write(token) to Store
process Store:
    var high: 0..2 = 0
    on Write(token):
        assert token >= high, "a stale token is accepted"
        high = token
scenario fresh:
    Client write (token = 2)
    Store on Write(2) from Client
final: true
check stale: from fresh expect violates assertion
"""


class Store:
    def __init__(self, *, has_bug):
        self.has_bug = has_bug
        self.high = 0

    def write(self, process, token, disk=None):
        if token >= self.high or self.has_bug:
            self.high = token

    def observe(self):
        return {"Store.high": self.high}


@pytest.mark.parametrize(
    ("text", "check"),
    [
        (STORE, None),
        pytest.param(CHOOSING, None, marks=pytest.mark.second_tier),
        pytest.param(SPONTANEOUS, "stale", marks=pytest.mark.second_tier),
    ],
    ids=["action", "later choice", "spontaneous step"],
)
def test_only_code_with_the_bug_breaks_the_assertion(tmp_path, text, check):
    spec = tmp_path / "tokens.dsc"
    spec.write_text(text)
    run = dscheck.check(spec, engine="reference").checks[0].counterexamples[0]
    with pytest.raises(dscheck.PropertyBroken, match="assertion"):
        dscheck.drive(Store(has_bug=True), spec, run, check=check)
    with pytest.raises(dscheck.Deviation):
        dscheck.drive(Store(has_bug=False), spec, run, check=check)
