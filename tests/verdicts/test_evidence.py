"""A bounded check is met only as far as each property was checked, and results say how far that was."""

import json

import pytest

import dscheck
from dscheck.report.formats import render_report

COUNTER = """protocol Counter
message Job
process Sender:
    var quota: 0..3? = none
    var n: 0..9 = 0
    fair action submit when n < 9:
        quota = 0, n += 1
        send Job to Worker
process Worker:
    on Job:
        pass
invariant small: Sender.n < 8
final: true
"""


def checked(declaration, expectation, **options):
    return dscheck.check_text(f"{COUNTER}{declaration}\ncheck c: expect {expectation}\n", **options)


@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(
    ("declaration", "reason"),
    [
        ("bound p: sent(Job) <= Sender.quota", "p could not be evaluated"),
        ("chance p: Sender.quota > 1", "p cannot be decided up to a depth"),
        ("always reachable p: Sender.n == 9", "p cannot be decided up to a depth"),
    ],
)
def test_an_unchecked_property_leaves_a_bounded_check_unknown(declaration, reason, engine):
    (result,) = checked(declaration, "holds within 3 steps", engine=engine).checks
    assert result.met is None
    assert reason in result.reason
    assert {prop.name: (prop.outcome, prop.depth) for prop in result.properties if prop.name in {"p", "small"}} == {
        "p": ("unknown", None),
        "small": ("holds_within", 3),
    }


@pytest.mark.parametrize(("max_depth", "met"), [(2, None), (3, True), (4, True)])
def test_a_bounded_check_needs_only_its_own_depth(max_depth, met):
    (result,) = checked("", "holds within 3 steps", max_depth=max_depth).checks
    assert result.met is met


def test_json_has_the_depth_of_an_unknown_property():
    report = json.loads(render_report(checked("", "holds", max_depth=2), "json"))
    small = report["files"][0]["checks"][0]["properties"][0]
    assert (small["name"], small["outcome"], small["depth"]) == ("small", "unknown", 2)


def test_a_counterexample_beyond_the_bound_becomes_a_note():
    spec = "protocol P\nprocess A:\n    var up_: bool = false\n    action flip:\n        up_ = not up_\n"
    (result,) = dscheck.check_text(spec + "bound few: fired(flip) <= 5\ncheck c: expect holds within 4 steps\n").checks
    assert (result.met, result.counterexamples) == (True, ())
    assert "few is violated in 6 steps, beyond the bound of this check" in result.notes
