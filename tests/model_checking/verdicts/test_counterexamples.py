"""Counterexample details: function arguments, initial messages and partial changes."""

import pytest

import dscheck

FEW = """process A:
    var x: 0..3 = 0
    action go when x < 3:
        x += 1
def few(n) = n < 2
invariant i: few(A.x)
"""
STORED = """process Node[2]:
    var log: list[0..3, 2] = []
    var commit: 0..1 = 0
    action go when commit == 0:
        commit += 1
def stored(log, n) = n == 0 or len(log) >= n
invariant i: forall p in Node, q in Node: stored(q.log, p.commit)
"""
CHOSEN = """shared var votes: set[red | green] = {}
process Voter[2]:
    action vote(v in {red, green}) when v not in votes:
        votes += {v}
def chosen(v) = forall p in Voter: v in votes
invariant i: not (chosen(red) and chosen(green))
"""
START = """message Ping
process A:
    on start:
        send Ping to B.first
process B[2] ordered:
    var got: bool = false
    on Ping from q:
        got = true
invariant i: not B.first.got
"""
FULL = """message M
process A:
    var told: 0..3 = 0
    action tell(i in 0..1) when told < 3:
        told += 1
        send M to B
process B:
    on M when false:
        pass
network:
    capacity 1 block
"""
MAPS = """shared var holders: map[Node, Node?] = {n: none for n in Node}
process Node[4]:
    action take when holders[self] == none:
        holders[self] = self
invariant i: exists n in Node: holders[n] == none
"""


def run_of(body):
    (check,) = dscheck.check_text(f"protocol P\n{body}final: true\n").checks
    return check.counterexamples[0]


def texts_of(reasons):
    """Every line of a reason, `text = value`."""
    return [line for reason in reasons for line in (f"{reason.text} = {reason.value}", *texts_of(reason.because))]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("body", "lines"),
    [
        (FEW, ["few(A.x) = false", "n < 2 = false", "A.x = 2"]),
        (STORED, ["Node[0].commit = 1", "Node[0].log = []"]),
        (CHOSEN, ["v = red", "v = green"]),
        (FEW.replace("few(A.x)", "few(A.x + 0)"), ["n = 2", "A.x + 0 = 2"]),
        (FEW.replace("few(A.x)", "few(1) and few(2)"), ["n = 2"]),
    ],
)
def test_function_arguments_are_reported_once(body, lines):
    story = texts_of(run_of(body).why)
    assert [line for line in story if line in lines] == lines
    assert len(story) == len(set(story)) or body is CHOSEN


def test_initial_messages_are_reported():
    (sent,) = run_of(START).sent
    assert (sent.sender, sent.message, sent.receiver) == ("A", "Ping", "B[0]")
    assert "A sends Ping to B[0]" in str(dscheck.check_text(f"protocol P\n{START}"))


def test_only_changed_map_entries_are_reported():
    text = str(dscheck.check_text(f"protocol P\n{MAPS}final: true\n"))
    assert "Node[1] take  holders[Node[1]] = Node[1]\n" in text
    assert max(map(len, text.splitlines())) <= 100


def test_a_full_channel_is_reported_where_steps_wait_for_it():
    (check,) = dscheck.check_text(f"protocol P\n{FULL}").checks
    assert "A tell(0) needs room to send M to B = " in texts_of(check.counterexamples[0].why)


def test_a_deadlock_that_is_never_found_points_to_final():
    body = "process A:\n    var x: 0..1 = 0\n    action go when x == 0:\n        x = 1\ncheck c: expect deadlock\n"
    (check,) = dscheck.check_text(f"protocol P\n{body}").checks
    assert "`final:`" in check.warnings[0].text
