"""Designs that the shipped specs must accept, processes without a log, and waits that no declaration shows."""

from types import SimpleNamespace

import pytest

import dscheck
from dscheck.conformance.checker import _without_log
from dscheck.conformance.moves import Habits
from dscheck.conformance.validation import Validation
from dscheck.verification.deciding.model_bounds import ADVICE_EFFORT
from tests.support.fixtures.conformance_inputs import SPECS

pytestmark = pytest.mark.second_tier

EVENTS = {
    "out": '"{node} sends {m} to {q}" as "kind=send message={m} peer={q}"',
    "got": '"{node} got {m} from {q}" as "kind=recv message={m} peer={q}"',
    "does": '"{node} does {a}" as "action={a}"',
    "holds": '"{node} holds {it}" as "lock=L hold={it}"',
    "mode": '"{node} is {mode}" as "observes=true vars.mode={mode}"',
    "inside": '"{node} is inside" as "observes=true vars.mode=inside"',
}


def declaration(name):
    """Also derive declarations from names such as `does_enter` and `got_Done`."""
    general, _, value = name.partition("_")
    text = EVENTS[general].replace("{m}", value or "{m}").replace("{a}", value or "{a}")
    return f"optional event {name} = {text}\n"


@pytest.fixture
def verify(tmp_path):
    def run(
        spec, log, events="out got does_enter does_crash does_recover", *, is_timed=False, order="total", **options
    ):
        """Return the finding of conformance. In the log, `1 > Ack > 2` is a send and its delivery."""
        lines = []
        for line in log.split("; "):
            match line.split(" > "):
                case sender, message, receiver:
                    lines += [f"{sender} sends {message} to {receiver}", f"{receiver} got {message} from {sender}"]
                case _:
                    lines.append(line)
        if is_timed:
            lines = [f"10:00:{second:02}.000 {line}" for second, line in enumerate(lines)]
        (tmp_path / "run.log").write_text("\n".join(lines) + "\n", "utf-8")
        rules = tmp_path / "events.dsc"
        rules.write_text("".join(map(declaration, events.split())), "utf-8")
        report = dscheck.verify(tmp_path / "run.log", SPECS / f"{spec}.dsc", rules=rules, order=order, **options)
        return next(one for one in report.traces[0].findings if one.check == "conformance")

    return run


CROSSING = "1 sends Request to 2; 2 > Request > 1; 2 got Request from 1; 1 sends Ack to 2; 2 sends Ack to 1"
ASKS_AGAIN = (
    f"{CROSSING}; 1 does enter; 1 sends Release to 2; 1 sends Request to 2; 2 got Ack from 1; 2 got Release from 1; "
    "2 does enter; 1 got Ack from 2; 2 > Release > 1"
)
ASKS_ALL = "1 > Election > 2; 1 > Election > 3; 2 > Answer > 1; 3 > Answer > 1"
ANSWERED = "2 > Election > 3; 3 > Answer > 2"
PREPARED = (
    "Coordinator > Prepare > rm1; Coordinator > Prepare > rm2; rm1 > Vote > Coordinator; rm2 > Vote > Coordinator"
)
DECIDED = "Coordinator > Decide > rm1; Coordinator > Decide > rm2"
CALL = "n1 got Operation from Client"
UPDATE = f"{CALL}; n1 > Update > n2"
WRITE = f"{UPDATE}; n2 > Ack > n1; n1 sends Done to Client"
GRANTED = "Server got Request from c1; Server sends Grant to c1"
QUEUED = f"{GRANTED}; Server got Request from c2; Server got Release from c1"
RUNS = {
    "unlogged holder": ("centralized_lock", f"{GRANTED}; Server got Release from c1", True, "accepted"),
    "forgotten queue": ("centralized_lock", QUEUED, True, "rejected"),
    "later request": ("lamport_mutex", f"{CROSSING}; 1 does enter", False, "accepted"),
    "earlier request": ("lamport_mutex", f"{CROSSING}; 2 does enter", False, "rejected"),
    "stale Ack": ("lamport_mutex", f"{ASKS_AGAIN}; 1 does enter", False, "rejected"),
    "second Ack": (
        "lamport_mutex",
        f"{ASKS_AGAIN}; 2 got Request from 1; 2 > Ack > 1; 1 does enter",
        False,
        "accepted",
    ),
    "heir of a live node": ("bully", f"{ASKS_ALL}; 2 > Coordinator > 1; 2 > Coordinator > 3", False, "rejected"),
    "heir asks nobody": ("bully", "3 does crash; 2 > Coordinator > 1", True, "accepted"),
    "answered heir": ("bully", f"{ANSWERED}; 2 > Coordinator > 1", False, "rejected"),
    "late challenge": ("bully", f"3 > Coordinator > 1; 3 > Coordinator > 2; {ANSWERED}", True, "accepted"),
    "no announcement": ("bully", f"1 does recover; {ANSWERED}", True, "rejected"),
    "restart": ("two_phase_commit", f"{PREPARED}; Coordinator does recover; {DECIDED}", True, "accepted"),
    "unlogged client": ("primary_backup", f"{WRITE}; {WRITE}", True, "accepted"),
    "dropped call": ("primary_backup", f"{WRITE}; {CALL}", True, "rejected"),
    "missing reply": ("primary_backup", f"{UPDATE}; n2 > Ack > n1", True, "rejected"),
    "early reply": ("primary_backup", f"{UPDATE}; n1 sends Done to Client; n2 > Ack > n1", False, "rejected"),
    "client misses its reply": ("primary_backup", f"Client sends Operation to n1; {WRITE}", True, "rejected"),
}


@pytest.mark.sampled(6)
@pytest.mark.parametrize(("spec", "log", "finished", "outcome"), RUNS.values(), ids=RUNS)
def test_run_has_its_outcome(verify, spec, log, finished, outcome):
    assert verify(spec, log, finished=finished).outcome == outcome


@pytest.mark.parametrize(("sends", "outcome"), [("out", "accepted"), ("out_Update out_Ack out_Done", "rejected")])
def test_line_of_a_silent_process_is_awaited_unless_its_log_is_missing(verify, sends, outcome):
    events = f"{sends} got_Operation got_Update got_Ack got_Done"
    assert verify("primary_backup", WRITE, events, finished=True).outcome == outcome


@pytest.mark.parametrize(
    ("spec", "log", "options", "advice"),
    [
        ("paxos", "proposer1 sends Accept to acceptor1", {}, {"one design"}),
        ("lamport_mutex", "1 sends Release to 2", {}, set()),
        ("lamport_mutex", "1 sends Release to 2", {"sends_only": True}, {"--check real_programs"}),
    ],
)
def test_rejection_says_if_the_spec_is_not_fitted_to_programs(verify, spec, log, options, advice):
    reason = verify(spec, log, **options).reason
    assert {text for text in ("one design", "--check real_programs") if text in reason} == advice


def test_broadcasts_to_a_late_starter_may_overlap(verify):
    to_second = "1 > Election > 2; 2 > Answer > 1"
    to_third = "1 > Election > 3; 3 > Answer > 1"
    log = f"{to_second}; {to_second}; {ANSWERED}; 3 > Coordinator > 1; 3 > Coordinator > 2; {to_third}; {to_third}"
    assert verify("bully", log, is_timed=True, finished=True).outcome == "accepted"


def test_message_that_a_logged_sender_cannot_send_is_rejected(verify):
    log = f"1 does notice; {ASKS_ALL}; 1 > Coordinator > 2"
    assert verify("bully", log, "does_notice out_Answer got", finished=True).outcome == "rejected"


@pytest.mark.parametrize(
    ("events", "options", "is_doubted"),
    [
        ("", {}, True),
        ("inside", {}, True),
        ("holds", {}, True),
        ("", {"finished": False}, False),
        ("", {"hidden": ["request"]}, False),
        ("", {"ignored": ["Request"]}, False),
        ("does_request", {}, False),
        ("out_Request", {}, False),
        ("got_Request", {}, False),
        ("mode", {}, False),
    ],
)
def test_finished_is_doubted_if_no_declaration_shows_a_request(verify, events, options, is_doubted):
    log = "1 does request; 1 > Request > 2; 1 does enter; 1 does leave"
    options = {"finished": True, "constants": {"N": 2}, **options}
    finding = verify("ricart_agrawala", log, f"does_enter does_leave {events}", **options)
    assert (finding.outcome, bool(finding.doubts)) == ("unknown" if is_doubted else "accepted", is_doubted)


ASKED = "Coordinator sends Prepare to rm1; Coordinator sends Prepare to rm2"
VOTED = f"{ASKED}; Coordinator got Vote from rm1; Coordinator got Vote from rm2"


@pytest.mark.parametrize(
    ("spec", "log", "is_doubted"),
    [
        ("two_phase_commit", ASKED, True),
        ("two_phase_commit", VOTED, True),
        ("two_phase_commit", f"{VOTED}; {ASKED.replace('Prepare', 'Decide')}", False),
        ("two_phase_commit", PREPARED, False),
        ("primary_backup", WRITE, False),
        ("centralized_lock", f"{GRANTED}; Server got Release from c1", False),
    ],
)
def test_finished_is_doubted_if_a_process_without_a_log_may_await_a_step(verify, spec, log, is_doubted):
    finding = verify(spec, log, finished=True)
    assert (finding.outcome, bool(finding.doubts)) == ("unknown" if is_doubted else "accepted", is_doubted)


@pytest.mark.parametrize(
    "constants", [{"BACKLOG": 4}, pytest.param({}, marks=pytest.mark.slow)], ids=["short backlog", "as shipped"]
)
def test_general_line_of_deliveries_is_awaited_only_from_processes_with_a_log(verify, constants):
    events = "out_Update out_Ack out_Done got"
    assert verify("primary_backup", WRITE, events, finished=True, constants=constants).outcome == "accepted"
    log = f"{WRITE}; Client got Done from n1; {WRITE}"
    finding = verify("primary_backup", log, events, finished=True, constants=constants)
    assert finding.outcome != "accepted"
    assert "was never delivered" in finding.reason


def test_finished_doubts_an_undecided_coordinator_by_its_sends_alone(verify):
    assert verify("two_phase_commit", VOTED, finished=True, sends_only=True).doubts


@pytest.mark.parametrize(("omits_steps", "expected"), [(True, {"Client"}), (False, set())])
def test_process_without_events_is_excused_only_in_a_log_that_omits_steps(omits_steps, expected):
    problem = SimpleNamespace(habits=Habits(omits_steps=omits_steps), classes=SimpleNamespace(representatives={}))
    matcher = SimpleNamespace(system=SimpleNamespace(processes={"Client": 1}))
    assert _without_log(problem, matcher) == expected


ENTRY = "c1 sends Request to server; server sends Grant to c1; c1 sends Release to server"


@pytest.mark.parametrize(
    ("log", "options", "outcome"),
    [
        (f"{ENTRY}; {ENTRY}; {ENTRY}", {}, "accepted"),
        (f"{ENTRY}; {ENTRY}; {ENTRY}", {"constants": {"ENTRIES": 2}}, "rejected"),
        (f"{ENTRY}; {ENTRY}; server sends Grant to c1", {}, "rejected"),
    ],
    ids=["outgrown", "stated bound", "grant without a request"],
)
def test_sends_only_takes_the_bounds_for_programs(verify, log, options, outcome):
    assert verify("centralized_lock", log, "out", sends_only=True, **options).outcome == outcome


@pytest.fixture
def searches(monkeypatch):
    """The validation and the kind of finding of each search."""
    found = []
    search = Validation._search

    def recorded(validation, order):
        finding = search(validation, order)
        found.append((validation, finding.kind))
        return finding

    monkeypatch.setattr(Validation, "_search", recorded)
    return found


def test_the_search_for_larger_bounds_has_a_budget(verify, searches):
    finding = verify("centralized_lock", "; ".join([ENTRY] * 3), "out", sends_only=True, constants={"ENTRIES": 2})
    assert finding.data["outgrown"] == {"ENTRIES": 4}
    assert searches[0][0]._limit > searches[-1][0]._limit == ADVICE_EFFORT


def test_a_log_that_ends_within_a_step_is_searched_in_one_interleaving(verify, searches):
    log = "c1 > Request > server; server > Grant > c1; c2 > Request > server; c1 > Release > server"
    verify("centralized_lock", log, order=None, is_timed=True)
    cut = [validation for validation, kind in searches if kind == "unfinished step"]
    assert len(set(cut)) == len(cut) > 0
