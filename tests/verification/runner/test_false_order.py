"""A rejection under `--order total` stands only if timestamps that contradict that order confirm it."""

import json
import re

import pytest

import dscheck
from dscheck.traces.logs.syntax.service_logs.exact_order import EXACT_ORDER

EVENTS = 'event grant = "{node} grants {id}"\nevent use = "{node} uses {id}"\n'
RULE = EVENTS + "rule granted: forall u in use: exists g in grant: g.id == u.id and g -> u\n"
LOCK = 'event holds = "{node} holds {it}" as "lock=L hold={it}"\n'
LATE_PIPE = "@.305 b uses 1 ; @.105 a grants 1"
HANDOVER = "@.105 a holds true ; @.305 b holds true ; @.205 a holds false ; @.405 b holds false"
OVERLAP = "@.105 a holds true ; @.205 b holds true ; @.305 a holds false ; @.405 b holds false"
UNTIMED_OVERLAP = "a holds true ; b holds true ; b works ; a holds false ; b holds false"
HONCHO = "08:00:01 b.1 | %s b uses 1 ; 08:00:01 a.1 | %s a grants %d"
EXACT = f"@.001 [dscheck] {EXACT_ORDER} ; "


def verified(folder, log, rules, **options):
    """Verify a log whose lines are separated by ` ; `, and in which `@.25` is a timestamp with that fraction."""
    text = re.sub(r"@(\.\d+)?", r"2025-04-02T08:00:01\1Z", log).replace(" ; ", "\n")
    (folder / "run.log").write_text(f"{text}\n", "utf-8")
    if rules:
        options["rules"] = folder / "rules.dsc"
        options["rules"].write_text(rules, "utf-8")
    report = dscheck.verify(folder / "run.log", **{"order": "total", **options})
    assert not report.errors, str(report)
    return report.traces[0]


def as_fields(log):
    return re.sub(r"(\w) holds ", r"node=\1 lock=L hold=", log)


CASES = {
    "late pipe": (LATE_PIPE, RULE, {}, "unknown"),
    "consistent timestamps": ("@.105 b uses 1 ; @.305 a grants 1", RULE, {}, "rejected"),
    "equal timestamps": ("@.105 b uses 1 ; @.105 a grants 1", RULE, {}, "rejected"),
    "no timestamps": ("b uses 1 ; a grants 1", RULE, {}, "rejected"),
    "coarser timestamp": ("@.305 b uses 1 ; @ a grants 1", RULE, {}, "rejected"),
    "other time scale": ("@.305 b uses 1 ; 07:00:00.105 a grants 1", RULE, {}, "rejected"),
    "beyond the skew": (LATE_PIPE, RULE, {"skew": "150ms"}, "unknown"),
    "within the skew": (LATE_PIPE, RULE, {"skew": "250ms"}, "rejected"),
    "violated in both orders": (f"{LATE_PIPE} ; @.405 b uses 2", RULE, {}, "rejected"),
    "violated only by the timestamps": ("@.305 a grants 1 ; @.105 b uses 1", RULE, {}, "accepted"),
    "exact order": (EXACT + "@.305 [b] b uses 1 ; @.105 [a] a grants 1", RULE, {}, "rejected"),
    "exact order, not on the first line": (f"{LATE_PIPE} ; @.405 a {EXACT_ORDER}", RULE, {}, "unknown"),
    "honcho": (HONCHO % ("@.305", "@.105", 1), RULE, {}, "unknown"),
    "honcho, consistent timestamps": (HONCHO % ("@.105", "@.305", 1), RULE, {}, "rejected"),
    "honcho, coarser timestamp": (HONCHO % ("@.305", "@", 1), RULE, {}, "rejected"),
    "honcho, within the skew": (HONCHO % ("@.305", "@.105", 1), RULE, {"skew": "250ms"}, "rejected"),
    "honcho, violated in any order": (HONCHO % ("@.305", "@.105", 2), RULE, {}, "rejected"),
    "declared lock": (HANDOVER, LOCK, {}, "unknown"),
    "true overlap": (OVERLAP, LOCK, {}, "rejected"),
    "lock in fields": (as_fields(HANDOVER), "", {}, "unknown"),
    "true overlap in fields": (as_fields(OVERLAP), "", {}, "rejected"),
}


@pytest.mark.parametrize(("log", "rules", "options", "outcome"), CASES.values(), ids=CASES)
def test_outcome_under_a_total_order(tmp_path, log, rules, options, outcome):
    result = verified(tmp_path, log, rules, **options)
    assert result.outcome == outcome
    assert any(finding.kind == "false order" for finding in result.findings) == (outcome == "unknown")


def test_order_of_a_mapping_is_reviewed_too(tmp_path):
    (tmp_path / "app.map").write_text("header.order = total\n", "utf-8")
    assert verified(tmp_path, LATE_PIPE, RULE, order=None, mapping=tmp_path / "app.map").outcome == "unknown"


def test_order_in_the_header_of_a_recording_stands(tmp_path):
    events = [("a", True, 1), ("b", True, 3), ("a", False, 2), ("b", False, 4)]
    records = [{"node": node, "lock": "L", "hold": holds, "ts": time} for node, holds, time in events]
    log = " ; ".join(map(json.dumps, [{"format": "dscheck-trace/1", "order": "total"}, *records]))
    assert verified(tmp_path, log, "", order=None).outcome == "rejected"


def test_rejection_shows_a_violation_that_the_timestamps_confirm(tmp_path):
    (finding,) = verified(tmp_path, f"{LATE_PIPE} ; @.405 b uses 2", RULE).answered
    assert finding.events[0].place.line == 3


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "is_advised"),
    [
        (UNTIMED_OVERLAP, True),
        (" ; ".join(f"@.105 {line}" for line in UNTIMED_OVERLAP.split(" ; ")), True),
        (OVERLAP, False),
        ("a holds true ; a holds false ; a holds true ; b holds true", False),
        (EXACT + " ; ".join(f"@.105 [{line[0]}] {line}" for line in UNTIMED_OVERLAP.split(" ; ")), False),
    ],
)
def test_overlap_that_only_the_lines_show_has_its_length_and_names_pipes(tmp_path, log, is_advised):
    (finding,) = (one for one in verified(tmp_path, log, LOCK).findings if one.outcome == "rejected")
    assert ("lasts 2 lines" in finding.reason and "pipe" in finding.reason) == is_advised
