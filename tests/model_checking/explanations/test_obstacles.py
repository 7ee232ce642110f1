"""Explanations of what never happens, and of the steps that caused a violation."""

import re
import tomllib
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.model_checking.explanations import state_sample
from tests.support.fixtures import seeded_liveness

pytestmark = pytest.mark.second_tier

LOCK = """protocol Lock
const OPEN = true
message Acquire
message Grant(ticket: 0..3)
message Release
process Server:
    var holder: Client? = none
    var issued: 0..3 = 0
    on Acquire from c when holder == none:
        holder = c
        issued += 1
        if issued < 3:
            send Grant(issued) to c
    on Release:
        holder = none
process Client[2]:
    var mode: idle | waiting | inside | done = idle
    var ticket: 0..3 = 0
    fair action ask when mode == idle:
        mode = waiting
        send Acquire to Server
    on Grant(number):
        mode = inside
        ticket = number
    fair action leave when mode == inside:
        mode = done
        send Release to Server
final: true
"""
SERVED = "progress served for c in Client: c.mode == waiting ~> c.mode == inside"
ALL_DONE = "reachable both: forall c in Client: c.mode == done"

# The property, the line that is changed, its replacement, and lines that the report must contain in this order.
CASES = {
    "variable never reset": (
        SERVED,
        "        holder = none",
        "        pass",
        r"Client\[.\] on Grant needs a message: there is none.* \(line 22\)",
        r"Server on Acquire from Client\[.\] needs holder == none: holder = Client\[.\].*\(line\s+9\)",
        "no step can set holder so that holder == none is true",
    ),
    "branch skips the message": (
        SERVED,
        "issued < 3",
        "issued < 2",
        r"issued < 2 is false: issued = 2, so it does not send Grant \(line 12\)",
    ),
    "action not fair": (
        SERVED,
        "fair action leave",
        "action leave",
        r"Client\[.\] leave could send Release, but is not fair: .*`fair action leave` \(line 25\)",
    ),
    "guard of another fair action": (
        SERVED,
        "        holder = none",
        "        pass\n    fair action audit when issued == 3: issued = 0",
        "Server audit needs issued == 3: issued = 1",
    ),
    "disabled by a constant": (
        ALL_DONE,
        "when mode == inside",
        "when mode == inside and not OPEN",
        r"leave cannot set mode: not OPEN is always false \(line 25\)",
    ),
    "closest state": (
        ALL_DONE,
        "issued < 3",
        "issued < 2",
        "both is unreachable; the closest state found is reached in 7 steps",
        r"c.mode == done +is false",
        "so it does not send Grant",
    ),
    "values that occur": (
        "reachable third: exists c in Client: c.ticket == 3",
        "",
        "",
        r"Client\[.\].ticket += 2",
        "in every reachable state, Client.ticket is 0 or 1 or 2",
    ),
    "action never runs": (
        "",
        "    on Release:",
        "    action audit when holder != none and issued > 2: pass\n    on Release:",
        "action audit of Server never runs",
        "closest: Server audit needs issued > 2: issued = 2",
    ),
    "branch never runs": (
        "",
        "        ticket = number",
        "        if number > 2: ticket = number",
        "this branch never runs",
        r"closest: at Client\[.\], number > 2 is false: number = 2",
    ),
    "data through a message": (
        "invariant low: forall c in Client: c.ticket < 2",
        "",
        "",
        r"by .*:9 on Acquire from c when holder == none \(steps? [\d, ]+: .*sends Grant",
        r"issued < 3 is true: issued = 2 \(line 12\)",
        r":22 on Grant\(number\) \(step \d+\)",
    ),
    "failure in a branch": (
        "",
        "        ticket = number",
        "        if number == 2: assert false",
        r"number == 2 is true \(line 24\)\n",
    ),
}


def text_of(case):
    prop, line, wrong, *_ = CASES[case]
    assert line in LOCK
    return LOCK.replace(line, wrong, 1) + prop + "\n"


@pytest.mark.parametrize("case", CASES)
def test_explanation_locates_the_bug(case):
    report = str(dscheck.check_text(text_of(case)))
    assert re.search(".*".join(CASES[case][3:]), report, re.DOTALL), report


def test_a_partial_sample_makes_no_claim_about_all_states(monkeypatch):
    monkeypatch.setattr(state_sample, "MAX_TRANSITIONS", 12)
    report = dscheck.check_text(text_of("values that occur"))
    assert re.search(r"in the \d+ states examined, Client.ticket is", str(report))
    assert report.checks[0].met is False


def test_a_quorum_larger_than_its_set_is_reported():
    text = """protocol Votes
message Vote(yes: bool)
network: duplicate
process Voter[2]:
    on start: send Vote(true) to Chair
process Chair:
    var done: bool = false
    on 3 Vote(each yes): done = any(yes[v] for v in yes)
invariant open: not Chair.done
"""
    details = {warning.text: warning.detail for warning in dscheck.check_text(text).checks[0].warnings}
    assert "needs a quorum of 3" in details["Chair never has a quorum of Vote"]


def test_a_parameter_of_a_function_is_not_shown_as_a_variable():
    text = LOCK.replace("process Server", "def is_late(ticket) = ticket > 1\nprocess Server")
    text = text.replace("        ticket = number", "        if ticket == 0 and is_late(number): assert false")
    (run_with_failure,) = dscheck.check_text(text).checks[0].counterexamples
    assert run_with_failure.causes[-1].branches[0].values == ("number = 2", "ticket = 0")


def test_the_html_report_shows_the_causes(tmp_path):
    text = LOCK.replace("        ticket = number", "        if 1 < number: assert false")
    (tmp_path / "lock.dsc").write_text(text, "utf-8")
    run(["check", str(tmp_path / "lock.dsc"), "--format", "html", "-o", str(tmp_path / "lock.html")])
    causes = (tmp_path / "lock.html").read_text("utf-8").split("<h2>Values set by</h2>")[1].split("</div>")[0]
    assert "on Grant" in causes
    assert "1 &lt; number" in causes


def test_the_closest_run_is_no_witness_and_no_counterexample():
    (check,) = dscheck.check_text(text_of("closest state")).checks
    assert (len(check.closest), check.witnesses, check.counterexamples) == (1, (), ())


@pytest.mark.parametrize("case", ["closest state", "branch skips the message", "branch never runs"])
def test_a_saved_report_keeps_the_explanation(case, tmp_path, capsys):
    (tmp_path / "lock.dsc").write_text(text_of(case), "utf-8")
    run(["check", str(tmp_path / "lock.dsc"), "--format", "json"])
    (tmp_path / "saved.json").write_text(capsys.readouterr().out, "utf-8")
    run(["report", str(tmp_path / "saved.json")])
    assert re.search(".*".join(CASES[case][3:]), capsys.readouterr().out, re.DOTALL)


RECORDED = tomllib.loads(Path(seeded_liveness.__file__).with_suffix(".toml").read_text("utf-8"))["bugs"]


@pytest.mark.slow
@pytest.mark.parametrize("bug", RECORDED, ids=lambda bug: f"{bug['round']}-{bug['spec']}")
def test_a_seeded_bug_gets_an_explanation_of_bounded_size(bug):
    text = (seeded_liveness.SPECS / f"{bug['spec']}.dsc").read_text("utf-8")
    matches = list(re.finditer(rf"(?m)^ +({re.escape(bug['line'])}) *(#.*)?$", text))
    start, end = matches[bug.get("occurrence", 1) - 1].span(1)
    mutated = text[:start] + bug["wrong"] + text[end:]
    (check,) = dscheck.check_text(mutated, checks=bug["check"], max_states=40_000).checks
    runs = (*check.counterexamples, *check.closest)
    assert runs
    for shown in runs:
        assert shown.why
        assert len({shown.steps[cause.step - 1].line for cause in shown.causes}) <= 4


@pytest.mark.parametrize("excluded", ["Node[0]", "founder"])
def test_a_goal_for_any_process_is_explained_by_one_that_could_reach_it(excluded):
    text = f"""protocol Successor
one founder in Node
process Node[3] ordered:
    var leading = false
    var trusting = true
    fair action stand when self != {excluded} and not trusting:
        leading = true
eventually led: any(n.leading for n in Node)
"""
    assert "stand needs not trusting" in str(dscheck.check_text(text))
