"""A diagnostic names what to write, and offers nothing that means something else or is refused in turn."""

import pytest

from dscheck.base.options import CheckOptions
from dscheck.language.block_options import OPTIONS
from dscheck.language.findings import nearest
from dscheck.model_checking.pipeline import check_text

SPEC = """protocol Acks
message Ack{kept}
process Node[3]:
    {member}
    var done: bool = false
    on start:
        send Ack to others
    on {quorum} Ack:
        done = true
"""


def spec(rest="", *, member="", kept="", quorum=""):
    return SPEC.format(member=member, kept=kept, quorum=quorum) + rest + "\n"


def error_of(text):
    (error,) = (one for one in check_text(text, CheckOptions()).files[0].diagnostics if one.severity == "error")
    return error


@pytest.mark.parametrize(
    "rest", ["network: delay 0..5", "network: capacity 2", "network: reset\nfaults: crash up to 1"]
)
def test_a_quorum_that_cannot_be_persistent_is_told_to_use_ordinary_messages(rest):
    assert "ordinary messages" in error_of(spec(rest, kept=" kept", quorum="2")).help


@pytest.mark.parametrize("kept", ["", " kept"])
def test_a_quorum_with_a_logical_clock_is_told_to_count(kept):
    member = "clock lamport\n    var seen: stamp? = none\n    action look: seen = now"
    assert "in a variable" in error_of(spec(member=member, kept=kept, quorum="2")).help


def test_a_spec_with_a_physical_clock_is_not_told_to_ignore_time():
    assert "timed" not in error_of(spec("network: delay 0..5", member="clock physical", kept=" kept")).help


@pytest.mark.parametrize("block", OPTIONS)
@pytest.mark.parametrize("arguments", ["up to 1", "a, b", "10%"])
def test_an_unknown_option_lists_all_options(block, arguments):
    error = error_of(spec(f"{block}:\n    corrupt {arguments}"))
    assert all(f"`{name}`" in error.help for name in OPTIONS[block])


@pytest.mark.parametrize(
    ("rest", "offered"),
    [
        ("network: partition {Node[0]}, {Node[1]}", "`cut`"),
        ("network: restart up to 1", "`recover` in `faults`"),
        ("faults: loss up to 1", "`loss` in `network`"),
        ("faults: clock jump up to 1", "`clock back`"),
        ("faults: clock back up to 1 of Node by 1s", "`offset`"),
        ("const MARGIN = 10s + 0.01", "`0.01 * TTL`"),
        ("process P:\n    clock physical\n    clock monotonic", "one clock"),
        ("process P:\n    clock physical\n    action a: assert now() >= now", "without parentheses"),
        ("message Grant(ttl: duration)", "0..30s"),
        ("check c: faults.freeze = 1 expect holds", "`faults.pause`?"),
    ],
)
def test_the_help_names_the_form_that_was_meant(rest, offered):
    assert offered in error_of(spec(rest)).help


@pytest.mark.parametrize(
    ("word", "known", "is_offered"),
    [
        ("crahsed", "crashed", True),
        ("is_crashed", "crashed", True),
        ("lne", "len", True),
        ("faults.crush", "faults.crash", True),
        ("paused", "crashed", False),
        ("dishonest", "honest", False),
        ("locked", "unlocked", False),
        ("min_term", "max_term", False),
        ("faults.corrupt", "faults.crash", False),
    ],
)
def test_only_a_misspelling_gets_a_suggestion(word, known, is_offered):
    assert (nearest(word, [known]) == known) is is_offered


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rest", "member", "remedy"),
    [
        ("invariant i: count(p for p in Node if p.done) < 2", "", "count(p in Node if"),
        ("invariant i: count(p.done for p in Node) < 2", "", "count(p in Node if"),
        ("invariant i: count(p in Node: p.done) < 2", "", "count(p in Node if"),
        ("invariant i: len({p in Node if p.done}) < 2", "", "{p for p in"),
        ("invariant i: forall p, q in Node where p != q: p.done", "", "implies"),
        ("shared var owner: Node? = none", "on crash:\n        owner = none", "crashed(p)"),
        ("invariant i: true\ncheck c: expect holds i", "", "only = "),
        ("", "action fail():\n        crash", "faults:"),
    ],
)
def test_a_guess_at_the_syntax_is_told_the_right_form(rest, member, remedy):
    assert remedy in error_of(spec(rest, member=member)).help


def test_an_action_may_have_empty_parentheses():
    assert check_text(spec(member="action idle(): pass"), CheckOptions()).ok
