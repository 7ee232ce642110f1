"""The clocks of a program's own log: exact merges, missed ticks, lists of receivers, and clocks on their own lines."""

import json
import random
import re

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.convert import convert
from tests.support.fixtures.clock_logs import ACCEPTED, DOUBTED, REJECTED, UNKNOWN, causality, log, verdict, written
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.generators.clock_runs import CORRECT, FAULTY, HABITS, records, simulate
from tests.support.oracles.vector_merges import missed_ticks, wrong_merges

START = "b local 0,1; a send 1,0 to=b mid=m; a local 2,0"
NO_IDS = "b local 0,1; a send 1,0 to=b; a local 2,0; a send 3,0 to=b"
ANONYMOUS = "b local 0,1,0; a send 1,0,0; a local 2,0,0; c send 0,0,1"
EXCHANGE = "a send 1,0 to=b mid=m; b recv 1,1 from=a mid=m; a local 2,0"
THIRD = "b local 0,1,0; a send 1,0,0 to=b mid=m; a local 2,0,0; c local 0,0,1"
MERGES = {
    "exact": (f"{START}; b recv 1,2 from=a mid=m", ACCEPTED),
    "list_not_copied": (f"{START}; b recv 2,2 from=a mid=m", REJECTED),
    "own_entry_jumps": (f"{START}; b recv 2,3 from=a mid=m", DOUBTED),
    "send_not_logged": (f"{START}; b recv 1,2 from=a mid=m; b recv 2,3 from=a mid=x", ACCEPTED),
    "first_event": ("a send 1,0 to=b mid=m; a local 2,0; b recv 2,1 from=a mid=m", DOUBTED),
    "restart": (f"{START}; b restart -; b recv 2,2 from=a mid=m", ACCEPTED),
    "other_line_between": (f"{START}; b debug -; b recv 2,2 from=a mid=m", REJECTED),
    "receive_without_clock": (f"{START}; b recv 1,2 from=a mid=m; b recv - from=a mid=x; b local 2,3", ACCEPTED),
    "overtaken": (f"{NO_IDS}; b recv 3,2 from=a; b recv 3,3 from=a", ACCEPTED),
    "no_send_gives_it": (f"{NO_IDS}; b recv 2,2 from=a", REJECTED),
    "sender_has_gap": (f"{NO_IDS}; a local 5,0; b recv 2,2 from=a", DOUBTED),
    "send_in_the_gap": (f"{NO_IDS}; a local 5,0; b recv 4,2 from=a", ACCEPTED),
    "send_of_unknown_name": (f"{NO_IDS}; a gossip 4,0; b recv 4,2 from=a", DOUBTED),
    "any_sender": (f"{ANONYMOUS}; b recv 0,2,1", ACCEPTED),
    "two_senders_at_once": (f"{ANONYMOUS}; b recv 1,2,1", DOUBTED),
    "heartbeat_of_a_third_node": (f"{THIRD}; b recv 1,2,1 from=a mid=m", DOUBTED),
    "heartbeat_of_a_third_node_without_ids": (f"{NO_IDS}; c local 0,0,1; b recv 1,2,1 from=a", DOUBTED),
    "count_that_no_node_has_logged": (f"{THIRD}; b recv 1,2,2 from=a mid=m", REJECTED),
    "sender_knows_the_third_node_later": (f"{THIRD}; a sync 2,0,1; b recv 2,2,1 from=a mid=m", REJECTED),
    "sender_knows_more_at_that_count": (f"{THIRD}; a sync 2,0,1; b recv 2,2,0 from=a mid=m", REJECTED),
    "local_merges_a_logged_vector": (f"{EXCHANGE}; b local 2,2", DOUBTED),
    "local_ticks_every_entry": (f"{EXCHANGE}; b local 3,2", REJECTED),
    "send_ticks_every_entry": (f"{EXCHANGE}; b send 3,2 to=a mid=n", REJECTED),
    "other_line_merges": (f"{EXCHANGE}; b sync 2,2", ACCEPTED),
    "silent_heartbeats": (f"{EXCHANGE}; b local 2,2; a send 3,0 mid=n; a local 4,0; b recv 4,3 mid=n", DOUBTED),
    "first_send_at_zero": ("b local 0,1; a send 0,0 to=b mid=m; b recv 1,2 from=a mid=m", ACCEPTED),
    "other_sender_stands_still": (f"{START}; c local 0,0,1; c send 0,0,1 to=a; b recv 2,2 from=a mid=m", REJECTED),
    "copy_exact": ("c local 0,0,1; a send 1,0,0 to=b mid=m; a send 1,0,0 to=c mid=n; c recv 1,0,2 mid=n", ACCEPTED),
    "copy_not_merged": (f"{EXCHANGE}; a send 3,0 to=b mid=n; a send 3,0 to=c mid=o; c recv 0,0,1 mid=o", REJECTED),
    "each_knows_the_other": (f"{EXCHANGE}; c local 0,2,1; b sync 1,2,1", REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), one_healthy(MERGES.values(), ACCEPTED), ids=MERGES)
def test_vector_may_not_know_too_much(text, expected):
    assert verdict(log(text)) == expected


@pytest.mark.parametrize(("clock", "with_some"), [("2,2,0", DOUBTED), ("1,2,2", REJECTED)])
def test_some_ticks_excuse_only_a_merge_with_logged_vectors(clock, with_some):
    lines = log(f"{THIRD}; b recv {clock} from=a mid=m")
    assert [verdict(lines, ticks=ticks) for ticks in (None, "every", "some")] == [REJECTED, REJECTED, with_some]
    assert ('ticks="some"' in str(dscheck.verify(lines))) == (with_some == DOUBTED)


PAIR = "a send 1 to=b mid=m; b recv 2 from=a mid=m"
TICKS = {  # the verdicts without the option, with `every` and with `some`
    "send": (f"{PAIR}; b send 2 to=a mid=n", DOUBTED, REJECTED, ACCEPTED),
    "local": (f"{PAIR}; b INTERNAL 2", DOUBTED, REJECTED, ACCEPTED),
    "repeating_line": (f"{PAIR}; b status 2", ACCEPTED, ACCEPTED, ACCEPTED),
    "lamport_receive": (f"b local 2; {PAIR}; a send 5 mid=n; b recv 6 mid=n", REJECTED, REJECTED, ACCEPTED),
    "behind_its_send": ("b local 2; a send 3 mid=m; b recv 2 mid=m", REJECTED, REJECTED, REJECTED),
    "multicast": (f"{PAIR}; b send 3 to=a; b status 3; b send 3 to=c", ACCEPTED, ACCEPTED, ACCEPTED),
    "same_receiver_twice": (f"{PAIR}; b send 3 to=a; b send 3 to=a", DOUBTED, REJECTED, ACCEPTED),
    "copy_with_another_vector": (f"{EXCHANGE}; b send 1,2 to=a; b send 2,2 to=c", DOUBTED, REJECTED, ACCEPTED),
    "vector_receive": (f"{START}; b recv 1,1 from=a mid=m", DOUBTED, REJECTED, ACCEPTED),
}


@pytest.mark.parametrize("case", TICKS)
def test_clock_that_stands_still(case):
    text, *expected = TICKS[case]
    assert [verdict(log(text), ticks=ticks) for ticks in (None, "every", "some")] == expected


def test_category_internal_does_not_hide_the_name_of_an_event():
    lock = log("a acquire -; a release -; a acquire -; a lease_expired - type=internal; b acquire -; b release -")
    assert verdict([{**line, "lock": "x"} for line in lock]) == UNKNOWN
    assert verdict(log(f"{PAIR}; b status 2 type=internal")) == ACCEPTED
    assert verdict(log(f"{PAIR}; b status 2 type=internal"), words={"internal": "local"}, ticks="every") == REJECTED


def test_own_entry_may_have_another_name():
    lines = log(f"{START}; b recv 2,2 from=a mid=m")
    for line in lines:
        line["vector_clock"] = {f"host-{name}.local": count for name, count in line["vector_clock"].items()}
    assert verdict(lines) == REJECTED


def test_rejection_counts_the_offenders_and_corrects_the_first():
    text = f"{START}; b recv 2,2 from=a mid=m; a send 3,0 to=b mid=n; a local 4,0; b recv 4,3 from=a mid=n"
    finding = causality(dscheck.verify(log(text)))
    assert finding.core[0].place.line == 4
    assert "[1, _] should result" in finding.reason
    assert "of 2 events" in finding.reason


@pytest.mark.parametrize("exact", [False, True])
@pytest.mark.parametrize(("clock", "is_sum"), [({"a": 3, "b": 2}, True), ({"a": 4, "b": 2}, False)])
def test_rejection_says_whether_the_vectors_were_added(exact, clock, is_sum):
    lines = [
        {"node": "a", "kind": "send", "msg": 1, "vc": {"a": 1}},
        {"node": "b", "kind": "recv", "msg": 1, "vc": {"a": 1, "b": 1}},
        {"node": "a", "kind": "send", "msg": 2, "vc": {"a": 2}},
        {"node": "b", "kind": "recv", "msg": 2, "vc": clock},
    ]
    reason = causality(dscheck.verify(lines, exact=exact)).reason
    assert "[2, _] should result" in reason
    assert ("adding the two clocks" in reason) == is_sum


SENDS = "a send 1 recipients=c; a send 7 recipients=b,c; c recv 2"
REPLY = "a send 4 mid=k; b recv 5 mid=k; b send 7 mid=k"
LATE = "a local 8; b recv 6 from=a; a send 9 to=b; a send 10 to=b"
IN_FLIGHT = "a send {} to=b; b recv {} from=a; b send {} to=c; c recv {} from=b; a send {} to=c; c recv {} from=a"
IN_FLIGHT += "; b recv 15 from=a; a send 22 to=b"
PAIRING = {
    "list": (f"{SENDS}; b recv 8", ACCEPTED),
    "behind_the_list": (f"{SENDS}; b recv 3", REJECTED),
    "reply": (f"{REPLY}; a recv 8 mid=k", ACCEPTED),
    "behind_the_reply": (f"{REPLY}; a recv 5 mid=k", REJECTED),
    "own_broadcast": ("a send 1 mid=hi; a recv 2 mid=hi; b send 7 mid=hi; b recv 8 mid=hi", UNKNOWN),
    "own_copy_of_a_relayed_id": (f"{REPLY}; a recv 5 mid=k; a recv 8 mid=k", ACCEPTED),
    "late_start": (f"b local 3; {LATE}; b recv 10 from=a", UNKNOWN),
    "late_start_with_a_surplus": ("b local 3; b recv 6 from=a; b recv 7 from=a; a send 9 to=b", UNKNOWN),
    "late_start_without_a_merge": (f"b local 5; {LATE}", REJECTED),
    "one_node_from_the_start": (f"b local 1; {LATE}; b recv 10 from=a", REJECTED),
    "late_start_by_a_receive": (IN_FLIGHT.format(8, 9, 10, 11, 20, 21), UNKNOWN),
    "clock_that_starts_at_one": (IN_FLIGHT.format(2, 3, 4, 5, 20, 21), REJECTED),
    "only_the_sender_starts_high": ("a send 9 to=b; b recv 6 from=a", REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), PAIRING.values(), ids=PAIRING)
def test_pairing_of_messages(text, expected):
    assert verdict(log(text)) == expected


def test_complete_log_has_no_earlier_message():
    assert verdict(log(PAIRING["late_start"][0]), complete=True) == REJECTED


def test_unread_id_that_fits_every_receive_shows_a_wrong_merge():
    sends = "b local 0,1; a send 1,0 to=b n=5; a send 2,0 to=b n=6"
    assert verdict(log(f"{sends}; b recv 1,2 from=a n=5; b recv 2,3 from=a n=6")) == ACCEPTED
    lines = log(f"{sends}; b recv 2,2 from=a n=5; b recv 2,3 from=a n=6")
    assert verdict([{**line, "n": int(line["n"])} if "n" in line else line for line in lines]) == UNKNOWN


POSTS = {"{node} posts to {to} at {lc}": "send", "{node} takes from {from} at {lc}": "recv"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("a posts to the others at 1; b takes from a at 4; a posts to b at 8", UNKNOWN),
        ("b takes from a at 4; a posts to b at 8; a posts to the others at 9", REJECTED),
    ],
)
def test_unreadable_line_excuses_only_a_later_send(tmp_path, text, expected):
    assert verdict(written(tmp_path / "run.log", text), words=POSTS) == expected


def test_unreadable_line_of_the_receiver_excuses_no_send(tmp_path):
    sender = written(tmp_path / "a.log", "a posts to b at 8")
    receiver = written(tmp_path / "b.log", "b takes from a at 4; b posts to the others at 9")
    assert verdict([sender, receiver], words=POSTS) == REJECTED


def test_ticks_decide_about_a_sentence_that_repeats_the_clock(tmp_path):
    trace = written(tmp_path / "run.log", "a posts to b at 1; b takes from a at 2; b posts to a at 2")
    found = [verdict(trace, words=POSTS, ticks=ticks) for ticks in (None, "every", "some")]
    assert found == [DOUBTED, REJECTED, ACCEPTED]


STILL = f"{PAIR}; b send 2 to=a mid=n"
NATIVE = [
    {"node": "a", "kind": "send", "msg": "m", "vc": {"a": 1}},
    {"node": "b", "kind": "recv", "msg": "m", "vc": {"a": 1}},
    {"node": "b", "kind": "send", "msg": "n", "vc": {"a": 1, "b": 1}},
    {"node": "a", "kind": "recv", "msg": "n", "vc": {"a": 1, "b": 1}},
    {"node": "a", "vc": {"a": 2, "b": 1}},
    {"node": "a", "kind": "send", "msg": "o", "vc": {"a": 2, "b": 1}},
]


def json_lines(path, lines):
    return written(path, "\n".join(map(json.dumps, lines)))


@pytest.mark.parametrize(
    ("header", "last", "ticks", "expected"),
    [
        ({}, {"vc": {"a": 2, "b": 1}}, None, REJECTED),
        ({}, {"vc": {"a": 2, "b": 1}}, "some", ACCEPTED),
        ({"ticks": "some"}, {"vc": {"a": 2, "b": 1}}, None, ACCEPTED),
        ({"ticks": "some"}, {"vc": {"a": 2, "b": 1}}, "every", REJECTED),
        ({"ticks": "some"}, {"vc": {"a": 1, "b": 1}}, None, REJECTED),
        ({"ticks": "some"}, {"vc": {"a": 2, "b": 1}, "seq": 9}, None, REJECTED),
    ],
)
def test_ticks_of_a_native_trace(tmp_path, header, last, ticks, expected):
    lines = [{"format": "dscheck-trace/1", **header}, *NATIVE, {"node": "b", "kind": "recv", "msg": "o", **last}]
    assert verdict(json_lines(tmp_path / "run.jsonl", lines), ticks=ticks) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("program", ["not_copied", "tick_all", "no_merge", "merge_without_tick"])
def test_rejection_of_native_fields_counts_the_offenders(program):
    lines = simulate(program, 1)
    native = [
        {"node": one["node"], "kind": one["event"].replace("local", "internal"), "vc": one["vector_clock"]}
        | ({"msg": one["msg_id"]} if "msg_id" in one else {})
        for one in records(lines, "ids")
    ]
    assert re.search(r"\d+ events that break", causality(dscheck.verify(native, ticks="every")).reason)


def test_some_ticks_do_not_pass_clocks_without_a_compared_message(tmp_path):
    lines = [{"format": "dscheck-trace/1"}, *({"node": node, "lc": 1} for node in "aab")]
    assert verdict(json_lines(tmp_path / "run.jsonl", lines), ticks="some") == UNKNOWN


def test_ticks_reach_an_assertion():
    dscheck.assert_causal(log(STILL), ticks="some", strict=True)
    with pytest.raises(AssertionError):
        dscheck.assert_causal(log(STILL), ticks="every")


def test_invalid_ticks_are_refused(tmp_path):
    with pytest.raises(dscheck.WrongQuestion):
        dscheck.verify(log(STILL), ticks="all")
    assert dscheck.verify(
        json_lines(tmp_path / "run.jsonl", [{"format": "dscheck-trace/1", "ticks": "all"}, *NATIVE])
    ).errors


def test_ticks_need_a_clock():
    holds = [{"node": node, "event": event} for node in "ab" for event in ("enter_cs", "exit_cs")]
    assert dscheck.verify(holds, order="total").ok
    assert not dscheck.verify(holds, order="total", ticks="every").ok


@pytest.mark.second_tier
@pytest.mark.parametrize("receivers", ["[b, c]", "['b', 'c']", "(b, c)", "b,c", "b, c", "b and c", "[b c]"])
@pytest.mark.parametrize("template", ["{node} posts to {to} at {lc}", "{node} posts at {lc} to {to}"])
def test_template_reads_a_list_of_receivers(tmp_path, template, receivers):
    sends = [template.format(node="a", to=to, lc=lc) for to, lc in ((receivers, 1), ("d", 7))]
    words = {template: "send", "{node} takes at {lc}": "recv"}
    for clock, expected in ((8, ACCEPTED), (3, REJECTED)):
        lines = [*sends, "b takes at 2", "c takes at 2", f"d takes at {clock}"]
        assert verdict(written(tmp_path / "run.log", "; ".join(lines)), words=words) == expected


NOTES = {"{node} sends a note": "send", "{node} gets a note": "recv"}
NOW, OF_NODE = {"is now {lc}": "clock"}, {"{node} has clock {lc}": "clock"}
CLOCK_LINES = {
    "right": ("a sends a note; is now 3; b gets a note; is now 4", NOW, ACCEPTED),
    "behind": ("a sends a note; is now 3; b gets a note; is now 2", NOW, REJECTED),
    "without_event": ("is now 9; a sends a note; is now 3; b gets a note; is now 4", NOW, ACCEPTED),
    "second_clock": ("a sends a note; is now 3; is now 9; b gets a note; is now 4", NOW, ACCEPTED),
    "two_nodes": (
        "a sends a note; is now 1; b gets a note; is now 2; a sends a note; b gets a note; is now 2; is now 3",
        NOW,
        UNKNOWN,
    ),
    "by_node": ("a sends a note; b gets a note; a has clock 3; b has clock 4", OF_NODE, ACCEPTED),
    "behind_by_node": ("a sends a note; b gets a note; b has clock 3; a has clock 4", OF_NODE, REJECTED),
}


@pytest.mark.parametrize(("text", "word", "expected"), CLOCK_LINES.values(), ids=CLOCK_LINES)
def test_clock_on_a_line_of_its_own(tmp_path, text, word, expected):
    assert verdict(written(tmp_path / "run.log", text), words=NOTES | word) == expected


def test_clock_word_needs_a_clock(tmp_path):
    with pytest.raises(dscheck.WrongQuestion):
        dscheck.verify(written(tmp_path / "run.log", "a sends a note; is now 3"), words=NOTES | {"is now {_}": "clock"})


def test_ticks_reach_the_check_beside_rules(tmp_path):
    rules = written(tmp_path / "rules.dsc", 'event got = "b gets"\nrule once: count(e in got) == 1')
    trace = json_lines(tmp_path / "run.jsonl", [*log(STILL), {"node": "b", "message": "b gets it"}])
    assert dscheck.verify(trace, rules=rules).ok
    assert verdict(trace, rules=rules, ticks="every") == REJECTED


@pytest.mark.parametrize(("last", "expected"), [("[3, 3]", ACCEPTED), ("[3, 1]", UNKNOWN)])
def test_clocks_beside_unread_messages(tmp_path, last, expected):
    out, back = (f"2026-03-03 12:00:01 [{verb}] Note" for verb in ("SENT", "DELIVERED"))
    first = f"{back} P1 → P0, VC=[1, 1]; {out} P0 → P1, VC=[2, 1]; {back} P1 → P0, VC={last}"
    second = f"{out} P1 → P0, VC=[0, 1]; {back} P0 → P1, VC=[2, 2]; {out} P1 → P0, VC=[2, 3]"
    assert verdict([written(tmp_path / "p0.log", first), written(tmp_path / "p1.log", second)]) == expected


@pytest.mark.second_tier
def test_ticks_reach_a_converted_trace_and_the_doubt_quotes_its_line(tmp_path):
    trace = json_lines(tmp_path / "run.json.log", log(f"{PAIR}; b internal 2"))
    (doubt,) = causality(dscheck.verify(trace)).doubts
    assert trace.read_text("utf-8").splitlines()[-1] in doubt.reason
    converted = tmp_path / "converted.jsonl"
    assert CliRunner().invoke(convert, [str(trace), "-o", str(converted)]).exception is None
    assert [verdict(converted, ticks=ticks) for ticks in (None, "every", "some")] == [DOUBTED, REJECTED, ACCEPTED]


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 10)])
@pytest.mark.parametrize("program", CORRECT)
def test_correct_program_is_not_rejected(program, seeds):
    found = {
        (seed, habit, is_vector): verdict(records(simulate(program, seed, is_vector=is_vector), habit))
        for seed in seeds
        for habit in HABITS
        for is_vector in (True, False)
        if is_vector or program not in ("version_vectors", "causal_multicast")
    }
    assert REJECTED not in found.values(), found
    assert {ACCEPTED, DOUBTED} & set(found.values())
    if program in ("textbook", "multicast_per_receiver", "restart", "unlogged_local_events"):
        assert set(found.values()) == {ACCEPTED}, found


@pytest.mark.second_tier
@pytest.mark.parametrize("program", FAULTY)
def test_faulty_program_is_rejected(program):
    assert {verdict(records(simulate(program, 0), habit), ticks="every") for habit in HABITS[:3]} == {REJECTED}


def with_wrong_entry(lines, dice):
    """Raise an entry of another node in one line, and in the later lines of its node, so that no clock goes back."""
    at = dice.choice([at for at, line in enumerate(lines) if line.clock])
    node = lines[at].node
    entry = dice.choice([entry for entry in range(3) if entry != node])
    least = lines[at].clock[entry] + dice.randint(1, 2)

    def raised(line):
        clock = tuple(max(count, least) if position == entry else count for position, count in enumerate(line.clock))
        return line._replace(clock=clock) if line.node == node else line

    return lines[:at] + list(map(raised, lines[at:]))


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(8), *further_seeds(8, 40)])
@pytest.mark.parametrize("habit", ["ids", "lists"])
def test_wrong_merges_agree_with_the_oracle(habit, seeds):
    compared = 0
    for seed in seeds:
        runs = [simulate(program, seed) for program in ("not_copied", "tick_all", "unlogged_heartbeats", "late_start")]
        correct = ("textbook", "restart", "unlogged_local_events", "multicast_per_receiver")
        runs += [with_wrong_entry(simulate(program, seed, steps=14), random.Random(seed)) for program in correct]
        for lines in runs:
            finding = causality(dscheck.verify(records(lines, habit)))
            wrong = sorted(lines.index(line) + 1 for line in wrong_merges(lines, has_ids=habit == "ids"))
            if finding.kind == "knows too much" and not finding.doubts:
                count = re.search(r"first of (\d+)", finding.reason)
                assert (finding.core[0].place.line, int(count[1]) if count else 1) == (wrong[0], len(wrong)), lines
                compared += 1
            else:
                assert not wrong or finding.outcome.value == REJECTED, lines
    assert compared >= len(seeds)


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(3), *further_seeds(3, 20)])
@pytest.mark.parametrize(
    "program", ["version_vectors", "no_tick_on_send", "merge_without_tick", "multicast_per_receiver"]
)
def test_missed_ticks_agree_with_the_oracle(program, seeds):
    for seed in seeds:
        lines = simulate(program, seed, steps=20)
        finding = causality(dscheck.verify(records(lines, "lists"), ticks="every"))
        missed = sorted(lines.index(line) + 1 for line in missed_ticks(lines))
        assert [one.place.line for one in finding.core[:1]] == missed[:1], lines
        assert verdict(records(lines, "lists"), ticks="some", strict=True) == ACCEPTED
