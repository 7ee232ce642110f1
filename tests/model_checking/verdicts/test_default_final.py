"""Without `final`, the absence of deadlock is qualified, and a remark lists the kinds of end state."""

import pytest

import dscheck
from dscheck.model_checking.explanations import end_states
from dscheck.report.text.as_text import report_as_text
from dscheck.report.text.status import TextOptions

TIE = """protocol Tie
const N = 2
message Want(ts: stamp), Ok
process Node[N]:
    clock lamport
    var mode: idle | wanting | inside | over = idle
    var mine: stamp? = none
    var queue: set[Node] = {}
    var granted: set[Node] = {}
    action request when mode == idle:
        mode = wanting, mine = now
        send Want(now) to others
    on Want(ts) from q:
        if mode == idle or mode == over or mode == wanting and ts < mine:
            send Ok to q
        else:
            queue += {q}
    on Ok from q: granted += {q}
    action enter when mode == wanting and granted == others: mode = inside
    action leave when mode == inside:
        mode = over
        send Ok to queue
invariant mutex: count(p in Node if p.mode == inside) <= 1
"""
COUNTER = "protocol P\nprocess A:\n    var n: 0..9 = 0\n    action up when n < 5: n += 1\ninvariant small: A.n < 9\n"
STUCK = "- every Node: mode = wanting"


def ends_of(text, **options):
    report = dscheck.check_text(text, **options)
    assert report.exit_code(strict=True) == 0
    (remark,) = (warning for warning in report.checks[0].warnings if "`final:`" in warning.text)
    return remark.detail.splitlines()[:-1]


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{}, {"engine": "reference"}, {"reduce": "all"}, {"reduce": "none"}], ids=str)
def test_waiting_nodes_are_shown_with_every_engine_and_reduction(options):
    heading = "runs end with (Node.mine, Node.queue, Node.granted not shown):"
    assert ends_of(TIE, **options) == [heading, STUCK, "- every Node: mode = over"]


@pytest.mark.second_tier
@pytest.mark.parametrize("checks", ["", "check a expect holds\ncheck b expect holds\n"], ids=["details", "one line"])
def test_no_deadlock_is_never_printed_bare(checks):
    text = str(dscheck.check_text(TIE + checks))
    assert text.count("no deadlock") == text.count("no deadlock: any end with an empty network is accepted")
    (remark,) = (line for line in text.splitlines() if "`final:" in line)
    assert remark.endswith("(see -v)")
    assert STUCK not in text


@pytest.mark.second_tier
def test_the_verbose_report_lists_the_ends_and_a_remedy():
    text = report_as_text(dscheck.check_text(TIE), TextOptions(full_runs=True))
    assert STUCK in text
    assert "`final: forall p in Node: p.mode == …`" in text


def test_a_sample_finds_the_waiting_nodes_and_says_that_it_is_one(monkeypatch):
    monkeypatch.setattr(end_states, "MAX_TRANSITIONS", 300)
    lines = ends_of(TIE.replace("N = 2", "N = 3"))
    assert STUCK in lines
    assert "sample" in lines[-1]


@pytest.mark.second_tier
def test_a_crashed_process_is_named_after_the_ends_without_faults():
    lines = ends_of(TIE + "check c: faults.crash = 1 expect holds\n")
    assert lines[1] == STUCK
    assert "crashed" in lines[3]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ("", ["runs end with:", "- A: n = 5"]),
        ("check c: constraint A.n < 3 expect holds", ["no run ends under the constraint"]),
        ("check c expect holds within 3 steps", ["no end was found in a sample of the runs"]),
    ],
)
def test_a_state_at_a_bound_of_the_check_is_no_end(more, expected):
    assert ends_of(f"{COUNTER}{more}\n") == expected


@pytest.mark.parametrize(
    ("text", "note"),
    [
        (COUNTER + "final: A.n == 5\n", ""),
        (COUNTER.replace(" when n < 5: n += 1", ": n = 1 - n"), "every state enables a step"),
        (COUNTER + "eventually done: A.n == 9\ncheck c expect violates done\n", "any end is accepted"),
    ],
    ids=["declared", "endless", "other expectation"],
)
def test_no_remark_if_the_verdict_does_not_rest_on_default_ends(text, note):
    (check,) = dscheck.check_text(text).checks
    assert not check.warnings
    assert [prop.note for prop in check.properties if prop.kind == "deadlock"] == [note]


@pytest.mark.second_tier
@pytest.mark.parametrize(("drift", "heading"), [("", "runs end with:"), ("clock drift 0.01", "runs may end with")])
def test_ends_that_one_clock_may_forbid_are_not_claimed(drift, heading):
    timer = f"protocol T\nprocess A:\n    {drift}\n    timer t = 100\n    on start: start t\n    on timeout t: pass\n"
    assert ends_of(timer)[0].startswith(heading)


def test_the_search_for_ends_stops_at_the_timeout(monkeypatch):
    monkeypatch.setattr("dscheck.base.limits.Deadline.left", property(lambda self: 0.0 if self.seconds else 1.0))
    assert ends_of(COUNTER, timeout=1000, engine="definition") == ["no end was found in a sample of the runs"]


def test_the_variables_that_the_ends_omit_are_named():
    flagged = COUNTER.replace("    action", "    var begun: bool = false\n    action").replace(
        "+= 1", "+= 1, begun = true"
    )
    assert ends_of(flagged) == ["runs end with (A.n not shown):", "- A: begun = true"]
