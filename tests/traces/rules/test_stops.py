"""`cut_short`, empty sets, the constants of a rule file, and the aliases of nodes."""

import json
import re
import subprocess
import sys
from contextlib import nullcontext

import pytest

import dscheck
from dscheck.base.diagnostics import UserError
from tests.support.fixtures.tiered_cases import one_healthy

EVENTS = """const GRACE = 2s
event ask = "{node} asks"
optional event reply = "{node} gets it"
optional event stopped = "the test is over"
"""
SERVED = EVENTS + "rule r: forall q in ask: next(q, reply, node) != {} or cut_short(q, GRACE, stopped)\n"
BUSY = "@0 a asks ; @1 a gets it ; @8 a asks ; @9 the test is over"
FOLLOWS = 'event up = "{node} is up"\nevent view = "{node} follows {leader}"\n'
KNOWN = FOLLOWS + "rule r: forall v in view: exists u in up: u.node == as_node(v.leader)\n"
SPEC = "protocol P\nconst N = 1\nprocess Node[N]:\n    action ask:\n        pass\n"


def verified(folder, log, rules, **options):
    """Verify a log whose lines are separated by ` ; `, and in which `@7` is a timestamp at that second."""
    text = re.sub(r"@(\d+)", lambda found: f"2025-04-02T08:00:{int(found[1]):02}.001Z", log)
    (folder / "run.log").write_text(text.replace(" ; ", "\n") + "\n", "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    return dscheck.verify(folder / "run.log", rules=folder / "rules.dsc", **options)


def finding(folder, log, rules, **options):
    report = verified(folder, log, rules, **options)
    assert not report.errors, str(report)
    return report.traces[0].findings[0]


SLOW = "@0 a asks ; @1 a gets it ; @5 a asks ; @9 the test is over"
CASES = {
    "stopped while busy": (BUSY, {}, "accepted"),
    "finished": (BUSY, {"finished": True}, "rejected"),
    "finished and served": ("a asks ; a gets it", {"finished": True}, "accepted"),
    "no grace": ("a asks", {"constants": {"GRACE": "0s"}}, "rejected"),
    "older than the grace": ("@0 a asks ; @9 the test is over", {}, "rejected"),
    "older, without a stop": ("@0 a asks ; @8 b asks ; @9 b gets it", {}, "rejected"),
    "longer grace": (SLOW, {"constants": {"GRACE": "5s"}}, "accepted"),
    "deadlock ends the log": ("@0 a asks ; @1 a gets it ; @8 a asks", {}, "unknown"),
    "short run": ("@0 a asks ; @1 the test is over", {}, "unknown"),
    "stop without a time": ("@0 a asks ; @1 a gets it ; @8 a asks ; the test is over", {}, "unknown"),
    "stop without a time, after a slow start": ("@0 booting ; @8 a asks ; the test is over", {}, "unknown"),
    "request without a time": ("@0 a gets it ; a asks ; @9 the test is over", {}, "unknown"),
    "no timestamps": ("a asks ; the test is over", {}, "unknown"),
    "no timestamps, but served": ("a asks ; a gets it", {}, "accepted"),
    "unknown unit": (
        'ts=1 msg="a gets it" ; ts=8000000000 msg="a asks" ; ts=9000000000 msg="the test is over"',
        {},
        "unknown",
    ),
}


@pytest.mark.parametrize(("log", "options", "outcome"), one_healthy(CASES.values()), ids=CASES)
def test_cut_short_excuses_only_recent_work_of_a_stopped_run(tmp_path, log, options, outcome):
    report = verified(tmp_path, log, SERVED, **options)
    assert report.outcome == outcome, str(report)
    if outcome == "unknown":
        remedy = report.traces[0].findings[0].remedy
        assert "--finished" in remedy
        assert "`stopped`" in remedy


def test_acceptance_lists_the_constants_and_counts_the_excused_events(tmp_path):
    found = finding(tmp_path, BUSY, SERVED, constants={"GRACE": "3s"})
    assert found.counts["excused events"] == 1
    assert any("GRACE = 3s" in text for text in found.assumptions)
    assert not found.doubts


def test_acceptance_that_excuses_every_event_is_doubted(tmp_path):
    found = finding(tmp_path, "@0 a gets it ; @8 a asks ; @9 the test is over", SERVED)
    assert [doubt.kind for doubt in found.doubts] == ["all excused"]


@pytest.mark.parametrize(
    ("formula", "outcome"),
    one_healthy(
        [
            ("exists q in ask: next(q, reply, node) == {}", "accepted"),
            ("forall q in ask: next(q, reply, node) == {}", "rejected"),
            ("forall g in reply: {} != previous(g, ask, node)", "accepted"),
            ("forall q in ask: previous(q, ask, node) == {}", "rejected"),
            ("reply == {}", "rejected"),
        ]
    ),
)
def test_set_is_compared_with_the_empty_set(tmp_path, formula, outcome):
    assert finding(tmp_path, BUSY, f"{EVENTS}rule r: {formula}\n").outcome == outcome


@pytest.mark.parametrize(("value", "outcome"), [(False, "accepted"), (True, "rejected")])
def test_constant_switches_a_rule(tmp_path, value, outcome):
    rules = EVENTS + "const ONCE = false\nrule r: ONCE implies forall a, b in ask: a == b\n"
    found = finding(tmp_path, BUSY, rules, constants={"ONCE": value})
    assert found.outcome == outcome
    assert ("not demanded" in found.reason) == (not value)


@pytest.mark.parametrize("value", ["5", "true", "2 s", "5sec", ""])
def test_override_of_another_type_is_an_error(tmp_path, value):
    assert verified(tmp_path, BUSY, SERVED, constants={"GRACE": value}).errors


def test_override_of_an_unknown_constant_is_an_error(tmp_path):
    with pytest.raises(Exception, match="no constant `GRAEC`"):
        verified(tmp_path, BUSY, SERVED, constants={"GRAEC": "1s"})


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("constants", "outcome"),
    [({"N": 2, "MOST": 2}, "accepted"), ({"N": 2}, "rejected"), ({"MOST": 2}, "rejected")],
)
def test_override_may_belong_to_the_spec_the_rules_or_both(tmp_path, constants, outcome):
    (tmp_path / "spec.dsc").write_text(SPEC, "utf-8")
    rules = 'const N = 1\nconst MOST = 1\nevent ask = "{node} asks" as "action=ask"\nrule r: len(ask) <= min(N, MOST)\n'
    report = verified(tmp_path, "@1 n1 asks ; @2 n2 asks", rules, spec=tmp_path / "spec.dsc", constants=constants)
    assert report.outcome == outcome, str(report)


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", [SERVED, EVENTS + "rule r: len(ask) > 0\n"], ids=["other constants", "no constant"])
def test_override_that_names_no_constant_is_refused(tmp_path, rules):
    with pytest.raises(UserError, match="OTHER"):
        verified(tmp_path, BUSY, rules, constants={"OTHER": 1})


@pytest.mark.parametrize(("spec", "is_refused"), [({"spec": "p.dsc"}, False), ({}, True)], ids=["spec", "no spec"])
def test_override_beside_rules_may_name_a_constant_of_the_spec_of_a_header(tmp_path, spec, is_refused):
    events = [{"node": "Node[1]", "action": "ask", "lc": clock} for clock in (1, 2)]
    records = [{"format": "dscheck-trace/1", "order": "total", **spec}, *events]
    trace, rules = tmp_path / "run.jsonl", tmp_path / "rules.dsc"
    trace.write_text("".join(f"{json.dumps(record)}\n" for record in records), "utf-8")
    rules.write_text("rule few: count(e in ask) <= 3\n", "utf-8")
    (tmp_path / "p.dsc").write_text(SPEC, "utf-8")
    with pytest.raises(UserError, match="no constant `N`") if is_refused else nullcontext():
        report = dscheck.verify(trace, rules=rules, ticks="every", constants={"N": 2})
        outcomes = {finding.check: finding.outcome for finding in report.traces[0].findings}
        assert (report.outcome, outcomes["conformance"]) == ("accepted", "accepted"), str(report)


@pytest.mark.second_tier
def test_sidecar_sets_a_constant(tmp_path):
    assert verified(tmp_path, SLOW, SERVED).outcome == "rejected"
    (tmp_path / "run.trace.toml").write_text('trace = "run.log"\nrules = "rules.dsc"\n[set]\nGRACE = "5s"\n', "utf-8")
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "run.trace.toml"]
    output = subprocess.run(command, capture_output=True, encoding="utf-8", cwd=tmp_path, check=False).stdout
    assert "1 passed" in output, output


@pytest.mark.parametrize(
    ("log", "outcome"),
    one_healthy(
        [
            ("node3 is up ; node3 follows 3", "accepted"),
            ("3 is up ; 3 follows node3", "accepted"),
            ("node3 is up ; node3 follows 4", "rejected"),
            ("node3 is up ; node3 follows client3", "rejected"),
            ("node3 is up ; client3 is up ; node3 follows 3", "unknown"),
        ]
    ),
)
def test_number_stands_for_the_node_with_that_number(tmp_path, log, outcome):
    assert finding(tmp_path, log, KNOWN).outcome == outcome


@pytest.mark.parametrize(("leader", "outcome"), [("node10", "accepted"), ("9", "rejected")])
def test_numbered_nodes_are_ordered_by_their_numbers(tmp_path, leader, outcome):
    rules = FOLLOWS + "rule r: forall v in view: forall u in up: u.node == as_node(v.leader) or u.node < v.node\n"
    log = f"node9 is up ; node10 is up ; node10 follows {leader}"
    assert finding(tmp_path, log, rules).outcome == outcome


def test_field_that_is_compared_with_a_string_keeps_its_spelling(tmp_path):
    rules = FOLLOWS + 'rule r: forall v in view: v.leader != "3" or as_node(v.leader) == v.node\n'
    assert finding(tmp_path, "node3 is up ; node3 follows node3 ; node1 follows 3", rules).outcome == "rejected"


def test_nodes_that_are_named_in_two_ways_are_reported(tmp_path):
    log = "node3 is up ; 3 follows 3"
    rules = FOLLOWS + "rule r: forall v in view: exists u in up: u.node == v.node\n"
    found = finding(tmp_path, log, rules)
    assert found.outcome == "rejected"
    assert any("names a node" in text for text in found.assumptions)
    found = finding(tmp_path, log, rules + "rule own: forall v in view: as_node(v.leader) == v.node\n")
    assert (found.outcome, found.kind) == ("unknown", "node names")
    found = finding(tmp_path, log, FOLLOWS + "rule r: forall v in view: not exists u in up: u.node == v.node\n")
    assert [doubt.kind for doubt in found.doubts] == ["node names"]


@pytest.mark.parametrize(
    ("formula", "plain", "declared"),
    [("%s != s.node", "accepted", "rejected"), ("exists t in send: t.node == %s", "rejected", "accepted")],
)
def test_number_stands_for_a_node_only_if_declared(tmp_path, formula, plain, declared):
    rules = f'event send = "{{node}} sends to {{to}}"\nrule r: forall s in send: {formula}\n'
    log = "client1 sends to 1 ; client2 sends to 1"
    for field, outcome in (("s.to", plain), ("as_node(s.to)", declared)):
        found = finding(tmp_path, log, rules % field)
        assert found.outcome == outcome
        assert any("as_node(s.to)" in text for text in found.assumptions) == (field == "s.to")


def test_node_is_not_its_number_without_a_declaration(tmp_path):
    rules = FOLLOWS + "rule r: forall u in up: u.node != 1\n"
    assert finding(tmp_path, "client1 is up ; client1 follows 1", rules).outcome == "accepted"


def test_as_node_needs_a_field(tmp_path):
    assert verified(tmp_path, "n1 is up", FOLLOWS + "rule r: forall u in up: as_node(1) == u.node\n").errors


def test_acceptance_repeats_what_the_file_does_not_check(tmp_path):
    rules = "# Rules\n#\n# Not checked: votes,\n# and terms.\n#\n# Edit the templates.\n" + KNOWN
    assert "Not checked: votes, and terms." in finding(tmp_path, "n1 is up ; n1 follows n1", rules).assumptions


JOBS = """event send = "{node} sends to {to}"
event ack = "{node} has an ack from {by}"
rule r: %s
rule not_self: forall s in send: as_node(s.to) != s.node
"""


@pytest.mark.parametrize(
    ("formula", "outcome"),
    one_healthy(
        [
            ("forall s in send: exists a in ack: a.by == s.to", "accepted"),
            ("forall s in send: s.to == 3 or not exists a in ack: a.by == s.to", "rejected"),
            ("forall s in send: s.to < 4", "accepted"),
        ]
    ),
)
def test_alias_changes_no_other_comparison(tmp_path, formula, outcome):
    log = "n1 sends to 2 ; n1 has an ack from 2 ; n2 sends to 3 ; n2 has an ack from 3"
    assert finding(tmp_path, log, JOBS % formula).outcome == outcome


@pytest.mark.parametrize(
    ("literal", "outcome"), one_healthy([("2", "accepted"), ("n2", "accepted"), ("n3", "rejected")])
)
def test_partner_of_a_declared_field_equals_either_spelling(tmp_path, literal, outcome):
    rules = JOBS % f'exists a in ack: a.by == "{literal}" and (exists s in send: s.to == a.by)'
    assert finding(tmp_path, "n2 sends to 2 ; n2 has an ack from 2", rules).outcome == outcome


@pytest.mark.second_tier
def test_override_of_a_spec_spares_a_namesake_of_another_type(tmp_path):
    (tmp_path / "spec.dsc").write_text(SPEC, "utf-8")
    rules = 'const N = 5s\nevent ask = "{node} asks" as "action=ask"\nrule r: forall q in ask: elapsed(q) < N\n'
    report = verified(tmp_path, "@1 n1 asks ; @2 n2 asks", rules, spec=tmp_path / "spec.dsc", constants={"N": 2})
    assert report.outcome == "accepted", str(report)


@pytest.mark.parametrize(
    ("template", "line", "is_doubted"),
    one_healthy(
        [
            ("Killed node {victim}", "*** killing node 4 ***", True),
            ("{node} steps down", "n1 is stepping down now", True),
            ("{node} became leader in term {term}", "n1 became LEADER for term 2 with 3 votes", True),
            ("{node} becames leader", "n1 became LEADER for term 2 with 3 votes", False),
            ("killed node {victim}", "started node 4", False),
            ("job {id} failed", "jobs failed: 0", False),
            ("request {id} timed out", "summary of the last minute, requests timed out: 0", False),
            ("errors {count}", "there was no error 4 to report", False),
        ],
        False,
    ),
)
def test_optional_template_that_nearly_matches_is_doubted(tmp_path, template, line, is_doubted):
    events = f'event up = "{{node}} joins"\nevent won = "{{node}} became LEADER"\noptional event rare = "{template}"\n'
    log = f"n1 joins ; n2 became LEADER ; {line}"
    found = finding(tmp_path, log, events + "rule r: len(rare) < len(up) + len(won)\n")
    assert [doubt.kind for doubt in found.doubts] == ["mistyped template"] * is_doubted


def test_log_without_timestamps_assumes_nothing_about_clocks(tmp_path):
    rules = FOLLOWS + "rule r: forall v in view: exists u in up: u.ts == none or v.ts - u.ts < 1s\n"
    assert "clocks" not in str(verified(tmp_path, "n1 is up ; n2 follows n1", rules))


def test_escaped_quote_in_a_template_gets_a_remedy(tmp_path):
    report = verified(tmp_path, 'n1 got "x"', 'event got = "{node} got \\"{value}\\""\nrule r: len(got) > 0\n')
    assert "write `'`" in str(report)


@pytest.mark.parametrize("formula", ["has_ended(stopped) implies %s", "not has_ended(stopped) or %s"])
@pytest.mark.parametrize(
    ("log", "is_finished", "outcome"),
    one_healthy(
        [
            ("a asks", False, "accepted"),
            ("a asks", True, "rejected"),
            ("a asks ; the test is over", False, "rejected"),
            ("a asks ; a gets it", True, "accepted"),
        ]
    ),
)
def test_has_ended_needs_a_finished_run_or_a_stop(tmp_path, formula, log, is_finished, outcome):
    rules = f"{EVENTS}rule r: {formula % '(forall q in ask: next(q, reply, node) != {})'}\n"
    assert verified(tmp_path, log, rules, finished=is_finished).outcome == outcome


@pytest.mark.parametrize("call", ["has_ended()", "has_ended(3)", "has_ended({s for s in stopped if s.node == 1})"])
def test_has_ended_needs_the_name_of_an_event(tmp_path, call):
    assert verified(tmp_path, "a asks", f"{EVENTS}rule r: {call} implies len(ask) > 0\n").errors


def test_own_function_may_be_called_has_ended(tmp_path):
    rules = f"{EVENTS}def has_ended(n) = len(ask) == n\nrule r: has_ended(1) implies len(reply) > 0\n"
    assert finding(tmp_path, "a asks", rules).outcome == "rejected"


@pytest.mark.parametrize(("is_finished", "is_doubted"), [(False, False), (True, True)])
def test_mistyped_template_is_doubted_only_if_its_rule_is_demanded(tmp_path, is_finished, is_doubted):
    rules = (
        EVENTS + 'optional event down = "killed node {n}"\nrule r: has_ended(stopped) implies len(down) < len(ask)\n'
    )
    assert bool(finding(tmp_path, "a asks ; killing node 4", rules, finished=is_finished).doubts) == is_doubted


@pytest.mark.parametrize(
    ("log", "premise", "is_doubted"),
    [
        ("a asks ; killed node a", "down == {}", True),
        ("a asks ; a gets it", "down == {}", False),
        ("a asks", "down != {}", False),
    ],
)
def test_end_of_a_run_that_a_crash_exempts_is_doubted(tmp_path, log, premise, is_doubted):
    rules = EVENTS + 'optional event down = "killed node {n}"\n'
    rules += f"rule r: has_ended(stopped) implies forall q in ask: {premise} implies next(q, reply, node) != {{}}\n"
    found = finding(tmp_path, log, rules, finished=True)
    assert found.outcome == ("unknown" if is_doubted else "accepted")
    assert [doubt.kind for doubt in found.doubts] == ["all exempt"] * is_doubted


def test_optional_event_need_not_meet_a_premise_about_itself(tmp_path):
    rules = EVENTS + 'optional event failed = "fails with {code}"\n'
    rules += "rule r: has_ended(stopped) implies forall f in failed: f.code == 503 implies exists q in ask: f -> q\n"
    found = finding(tmp_path, "a asks ; fails with 404", rules, finished=True)
    assert found.outcome == "accepted"
    assert not found.doubts
