"""The doubt about a rule whose `!= none` excludes every event."""

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy

EVENTS = 'event job = "job {id}"\noptional event done = "done {id}"\noptional event lost = "lost {id}"\n'
TOO_LARGE = "forall j in job: not exists d in done: d.id == j.id and d.size != none and d.size > 9"


@pytest.mark.parametrize(
    ("rule", "pairs", "is_doubted"),
    one_healthy(
        [
            (TOO_LARGE, "", True),
            (TOO_LARGE, "size=3", False),
            (TOO_LARGE.replace("done", "lost"), "", False),
            ("forall d in done: d.size != none implies d.size < 9", "", True),
            ("not exists d in done: none != d.coupon and d.id > 0", "", True),
            ("sum(d.size for d in done if d.size != none) < 9", "", True),
            ("count(d in done if d.size != none and d.size > 9) < 1", "", True),
            (
                "len({d.id for d in done if d.id == 1 or (exists e in done: e.size != none and e.size > 9)}) >= 1",
                "",
                False,
            ),
            ("forall d in done: d.error == none", "", False),
            ("forall j in job: not exists d in done: d.id == j.id and d.error != none", "", False),
            ("forall j in job: j.id == 1 or (exists d in done: d.size != none and d.size > 9)", "", False),
            (f"(forall j in job: j.id == 1) and ({TOO_LARGE})", "", True),
        ],
        False,
    ),
)
def test_rule_is_doubted_if_a_violation_needs_an_absent_field(tmp_path, rule, pairs, is_doubted):
    (tmp_path / "run.log").write_text(f'msg="job 1"\nmsg="done 1" {pairs}\n', "utf-8")
    (tmp_path / "rules.dsc").write_text(f"{EVENTS}rule r: {rule}\n", "utf-8")
    (finding,) = dscheck.verify(tmp_path / "run.log", rules=tmp_path / "rules.dsc").traces[0].answered
    assert (finding.outcome, bool(finding.doubts)) == ("unknown" if is_doubted else "accepted", is_doubted)
