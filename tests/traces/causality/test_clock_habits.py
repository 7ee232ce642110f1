"""Habits of correct programs that look like wrong clocks, each beside a twin with a real violation."""

import json

import pytest

import dscheck
from dscheck.traces.events.clock_kinds import CLOCK_KINDS
from tests.support.fixtures.clock_logs import ACCEPTED, DOUBTED, REJECTED, UNKNOWN, causality, log, verdict, written
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import only_first
from tests.support.generators.clock_runs import FAULTY, HABITS, records, simulate

# The clocks of a send, of a receive that has merged it, and of one that has not. A new kind of clock needs a row.
CLOCKS = {
    "lc": (5, 6, 1),
    "vc": ({"a": 1}, {"a": 1, "b": 1}, {"b": 1}),
    "hlc": ([1040, 1], [1040, 2], [1002, 0]),
}
FIELDS = [kind.field for kind in CLOCK_KINDS]


def as_text(field, clock):
    return str(tuple(clock)) if field == "hlc" else json.dumps(clock)


def exchange(route, field, received, folder):
    """Return a log of one message with its options."""
    sent = CLOCKS[field][0]
    if route == "template":
        text = f"a posts to b at {as_text(field, sent)}; b takes from a at {as_text(field, received)}"
        words = {
            f"{{node}} posts to {{to}} at {{{field}}}": "send",
            f"{{node}} takes from {{from}} at {{{field}}}": "recv",
        }
        return written(folder / "run.log", text), {"words": words}
    if route == "pairs":
        text = f"node=a event=send to=b {field}={as_text(field, sent)}; "
        text += f"node=b event=recv from=a {field}={as_text(field, received)}"
        return written(folder / "run.log", text), {}
    key, names = {"own_kinds": ("kind", ("send", "recv")), "stated": ("event", ("out", "in"))}.get(
        route, ("event", ("send", "receive"))
    )
    ends = ({"to": "b"}, {"from": "a"}) if route == "peers" else ({"msg": "m1"}, {"msg": "m1"})
    lines = [
        {"node": "a", key: names[0], **ends[0], field: sent},
        {"node": "b", key: names[1], **ends[1], field: received},
    ]
    options = {"words": {"out": "send", "in": "recv"}} if route == "stated" else {}
    return written(folder / "run.jsonl", "\n".join(map(json.dumps, lines))), options


@pytest.mark.parametrize("route", only_first(["peers", "template", "ids", "own_kinds", "stated", "pairs"], 2))
@pytest.mark.parametrize("field", FIELDS)
def test_each_kind_of_clock_is_compared_with_its_send(tmp_path, field, route):
    for received, expected in zip(CLOCKS[field][1:], (ACCEPTED, REJECTED), strict=True):
        trace, options = exchange(route, field, received, tmp_path)
        assert verdict(trace, **options) == expected


BLIND = {
    "verb": ("pushes", "got it", DOUBTED),
    "other_node": ("pushes for b", "pulls", DOUBTED),
    "no_sign_of_a_message": ("works", "rests", ACCEPTED),
}


@pytest.mark.parametrize(("first", "second", "expected"), BLIND.values(), ids=BLIND)
@pytest.mark.parametrize("field", FIELDS)
def test_pass_without_a_paired_receive_is_doubted_if_lines_show_messages(tmp_path, field, first, second, expected):
    sent, _, behind = CLOCKS[field]
    lines = [{"node": "a", "note": first, field: sent}, {"node": "b", "note": second, field: behind}]
    assert verdict(written(tmp_path / "run.jsonl", "\n".join(map(json.dumps, lines)))) == expected


@pytest.mark.parametrize(("pair", "expected"), [("peer=2", DOUBTED), ("retries=2 bytes_sent=0", ACCEPTED)])
def test_number_names_a_node_only_after_a_label(tmp_path, pair, expected):
    assert verdict(written(tmp_path / "run.log", f"node=1 lc=3 {pair}; node=2 lc=1; node=2 lc=2")) == expected


LOOKS_LIKE_A_MESSAGE = {
    "thread": ("node=1 thread=2 lc=3; node=2 thread=1 lc=1", ACCEPTED),
    "key": ("node=a op=put key=b lc=3; node=b op=put key=a lc=1", ACCEPTED),
    "article": ('node=a lc=3; node=b msg="wrote a batch" lc=1', ACCEPTED),
    "labelled_letter": ('node=a lc=3; node=b msg="ping to a again" lc=1', DOUBTED),
    "only_node": ('node=a note="request was received" lc=1; node=a note=works lc=2', ACCEPTED),
}


@pytest.mark.parametrize(("text", "expected"), LOOKS_LIKE_A_MESSAGE.values(), ids=LOOKS_LIKE_A_MESSAGE)
def test_line_that_cannot_be_of_a_message_raises_no_doubt(tmp_path, text, expected):
    assert verdict(written(tmp_path / "run.log", text)) == expected


def hybrid(text):
    """Convert like `log`, where a clock is the counter of a hybrid clock."""
    lines = log(text)
    for line in lines:
        line["hlc"] = [7, line.pop("lamport")]
    return lines


UNTICKED = "a send 1 mid=m; b recv 2 mid=m; b send 3 mid=o; a recv"
HYBRID = {
    "stands_still": ("a send 1 mid=m; b recv 2 mid=m; b local 2", {}, REJECTED),
    "some_ticks": ("a send 1 mid=m; b recv 2 mid=m; b local 2", {"ticks": "some"}, ACCEPTED),
    "merges_without_a_tick": (f"{UNTICKED} 3 mid=o", {}, REJECTED),
    "may_merge_without_a_tick": (f"{UNTICKED} 3 mid=o", {"ticks": "some"}, ACCEPTED),
    "must_still_merge": (f"{UNTICKED} 2 mid=o", {"ticks": "some"}, REJECTED),
    "in_flight_at_the_start": ("b recv 2 from=a; a send 5 to=b", {}, "unknown"),
    "complete": ("b recv 2 from=a; a send 5 to=b", {"complete": True}, REJECTED),
    "far_from_its_time": ("a send 1 mid=m ts=900; b recv 2 mid=m ts=901", {"skew": 5}, REJECTED),
}


@pytest.mark.parametrize(("text", "options", "expected"), HYBRID.values(), ids=HYBRID)
def test_hybrid_clock_of_a_plain_trace(text, options, expected):
    assert verdict(hybrid(text), **options) == expected


def with_pairs(text):
    """Convert like `log`, where a clock such as `40,1` is a hybrid clock."""
    lines = log(text)
    for line in lines:
        line["hlc"] = list(line.pop("vector_clock").values())
    return lines


MERGED = "b send 2,0 mid=k; a recv 39,0 mid=k; a send 40,0 mid=m; b recv 40,0 mid=m"
BEFORE = "a send 40,0 mid=m; b recv 2,0 mid=m"
MERGED_LATE = f"{BEFORE}; b send 40,2 mid=n"
ANEW = "b local 2,0; a local 30,0; a send 41,0 mid=m; b recv 40,1 mid=m"
TEXTBOOK = "a send 50,0 mid=t; c recv 50,1 mid=t"
HYBRID_SCHEMES = {
    "no_tick": (MERGED, ACCEPTED),
    "no_tick_for_an_old_message": (f"c send 3,0 mid=o; {MERGED}; b recv 40,0 mid=o", ACCEPTED),
    "no_tick_at_a_send": (f"{MERGED}; b send 40,0 mid=n", REJECTED),
    "no_tick_at_one_node": (f"{MERGED}; {TEXTBOOK}", REJECTED),
    "no_tick_and_no_merge": (f"{MERGED}; a local 45,0; a send 50,0 mid=n; b recv 41,0 mid=n", REJECTED),
    "one_merge_is_missing": (f"{MERGED}; a send 50,0 mid=n; b recv 41,0 mid=n", REJECTED),
    "before_update": (MERGED_LATE, ACCEPTED),
    "before_update_on_the_last_line": (f"{MERGED_LATE}; c recv 9,0 mid=n", ACCEPTED),
    "before_update_without_a_tick": (f"b local 2,0; {MERGED_LATE}", ACCEPTED),
    "only_the_next_receive_merges": (f"a local 5,0; {BEFORE}; a send 40,1 mid=o; b recv 40,2 mid=o", REJECTED),
    "before_update_at_one_node": (f"{MERGED_LATE}; {TEXTBOOK}", REJECTED),
    "one_node_merges_at_once": (f"{MERGED_LATE}; c recv 40,2 mid=n", REJECTED),
    "only_a_right_receive_jumps": (f"{BEFORE}; c recv 40,0 mid=m; c local 40,1; b local 45,0", REJECTED),
    "one_update_is_missing": (f"{MERGED_LATE}; c recv 9,0 mid=n; c local 10,0", REJECTED),
    "next_send_only_equals": (f"{MERGED_LATE}; c recv 9,0 mid=n; c send 40,2 mid=o", REJECTED),
    "receives_do_nothing": (
        f"b local 2,0; {BEFORE}; b local 3,0; a send 41,0 mid=n; b recv 3,0 mid=n; b local 4,0",
        REJECTED,
    ),
    "physical_time_catches_up": (f"{BEFORE}; b send 45,0 mid=n", REJECTED),
    "physical_time_equals": (f"{BEFORE}; b local 40,0", REJECTED),
    "jump_to_another_time": (f"{BEFORE}; b send 45,1 mid=n", REJECTED),
    "read_after_send": (ANEW, DOUBTED),
    "read_after_send_at_one_node": (f"{ANEW}; {TEXTBOOK}", REJECTED),
    "behind_the_line_before_the_send": (ANEW.replace("30,0", "40,1"), REJECTED),
    "no_sign_of_a_merge": (ANEW.replace("40,1", "40,0"), REJECTED),
    "counter_of_its_own_time": (ANEW.replace("2,0", "40,0"), REJECTED),
    "counter_on_a_first_line": (ANEW.partition("; ")[2], REJECTED),
    "counter_is_not_merged": (ANEW.replace("41,0", "40,3"), REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), HYBRID_SCHEMES.values(), ids=HYBRID_SCHEMES)
def test_scheme_of_a_hybrid_clock(text, expected):
    assert verdict(with_pairs(text)) == expected


@pytest.mark.parametrize("text", [MERGED, MERGED_LATE])
def test_hybrid_scheme_is_an_assumption_that_ticks_overrules(text):
    assert any("ticks" in one for one in causality(dscheck.verify(with_pairs(text))).assumptions)
    assert verdict(with_pairs(text), ticks="every") == REJECTED


def test_counter_of_a_hybrid_clock_is_no_message_id(tmp_path):
    sends = "a send 40,0 to=b; a send 40,1 to=b; a send 60,2 to=b"
    lines = with_pairs(f"{sends}; b recv 50,1 from=a; b recv 50,2 from=a")
    assert verdict(written(tmp_path / "run.jsonl", "\n".join(map(json.dumps, lines)))) == ACCEPTED


CAST = "a send 1,0,0 mid=m; b deliver 1,0,0 mid=m; b send 1,1,0 mid=n; c deliver 1,0,0 mid=m; c deliver 1,1,0 mid=n"
UNICAST = "a send 1,0 to=b; b recv 1,0 from=a; b send 1,1 to=a; a recv 1,1 from=b"
VERSIONS = "a local 1,0; a send 1,0 mid=m; b local 0,1; b recv 1,1 mid=m"
SCHEMES = {
    "multicast": (CAST, ACCEPTED),
    "multicast_by_its_receivers": (f"{CAST}; a deliver 1,1,0 mid=n".replace("deliver", "recv"), ACCEPTED),
    "multicast_by_its_word": (UNICAST.replace("send", "broadcast"), ACCEPTED),
    "unicast": (UNICAST, DOUBTED),
    "one_delivery_ticks": (f"{CAST}; a deliver 2,1,0 mid=n", DOUBTED),
    "local_event_ticks": (f"{CAST}; a local 2,0,0", DOUBTED),
    "one_send_stands_still": (f"{CAST}; c send 1,1,0 mid=o", DOUBTED),
    "first_send_at_zero": (f"a send 0,0,0 mid=k; {CAST}", DOUBTED),
    "delivery_is_behind": (f"{CAST}; a deliver 1,0,0 mid=n", REJECTED),
    "delivery_counts_too_much": (f"{CAST}; c send 1,1,1 mid=o; a deliver 1,1,1 mid=n", DOUBTED),
    "version_vectors": (VERSIONS, ACCEPTED),
    "writes_by_another_name": (VERSIONS.replace("local", "put"), ACCEPTED),
    "one_local_event_stands_still": (f"{VERSIONS}; b local 1,1", DOUBTED),
    "one_send_ticks": (f"{VERSIONS}; b send 1,2 mid=n", DOUBTED),
    "version_counts_too_much": (f"{VERSIONS}; a send 1,0 mid=n; a local 2,0; b recv 2,1 mid=n", DOUBTED),
    "never_ticks": ("a send 0,0 mid=m; b recv 0,0 mid=m; b send 0,0 mid=n", DOUBTED),
    "lamport_clock": ("a local 1; a send 1 mid=m; b recv 2 mid=m", DOUBTED),
}


@pytest.mark.parametrize(("text", "expected"), SCHEMES.values(), ids=SCHEMES)
def test_scheme_that_counts_only_some_events(text, expected):
    assert verdict(log(text)) == expected


@pytest.mark.parametrize("text", [CAST, VERSIONS])
def test_scheme_is_an_assumption_that_ticks_overrules(text):
    assert any("ticks" in one for one in causality(dscheck.verify(log(text))).assumptions)
    assert verdict(log(text), ticks="every") == REJECTED


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(1), *further_seeds(1, 10)])
@pytest.mark.parametrize("program", ["causal_multicast", "version_vectors", *FAULTY])
def test_only_the_two_schemes_pass_without_a_doubt(program, seeds):
    found = {verdict(records(simulate(program, seed), habit)) for seed in seeds for habit in HABITS[:3]}
    assert ACCEPTED not in found if program in FAULTY else found == {ACCEPTED}


FIRST = "a send 2 to=b mid=m1"
RESENDS = {
    "at_once": (f"{FIRST}; {FIRST}; b recv 3 mid=m1", ACCEPTED),
    "later": (f"{FIRST}; a local 3; {FIRST}; b recv 3 mid=m1; b recv 4 mid=m1", ACCEPTED),
    "receive_is_behind": (f"{FIRST}; {FIRST}; b recv 1 mid=m1", REJECTED),
    "other_timestamp": (f"{FIRST}; a local 4; a send 3 to=b mid=m1; b recv 5 mid=m1", REJECTED),
    "other_id": (f"{FIRST}; a send 2 to=b mid=m2; b recv 3 mid=m1", DOUBTED),
    "other_receiver": (f"{FIRST}; a local 3; a send 2 to=c mid=m1; b recv 3 mid=m1; c recv 3 mid=m1", ACCEPTED),
    "other_receiver_is_behind": (
        f"{FIRST}; a local 3; a send 2 to=c mid=m1; b recv 3 mid=m1; c recv 1 mid=m1",
        REJECTED,
    ),
    "by_its_name": (f"{FIRST}; a local 3; a retransmit 2; b recv 3 mid=m1", ACCEPTED),
    "by_its_name_with_no_send": (f"{FIRST}; a local 3; a retransmit 1; b recv 3 mid=m1", REJECTED),
    "name_at_once": ("a send 2 to=b mid=ping; a send 2 to=b mid=ping; b recv 3 mid=ping", ACCEPTED),
    "name_is_no_id": ("a send 2 to=b mid=ping; a local 3; a send 2 to=b mid=ping; b recv 3 mid=ping", REJECTED),
    "ids_without_digits": ("a send 1 mid=x; a send 1 mid=x; a send 2 mid=y; b recv 3 mid=y; b recv 4 mid=x", ACCEPTED),
    "answer_with_a_stale_clock": (
        f"{FIRST}; b recv 3 mid=m1; b send 4 to=a mid=m1; a recv 5 mid=m1; {FIRST}",
        REJECTED,
    ),
    "clock_is_the_id": ("a send 2 to=b; a send 2 to=b; b recv 3 msg_clock=2", DOUBTED),
}


@pytest.mark.parametrize(("text", "expected"), RESENDS.values(), ids=RESENDS)
def test_message_that_is_sent_again(text, expected):
    assert verdict(log(text)) == expected


HELD = "a send 1,0,0 mid=m; b receive 1,0,0 mid=m; b deliver 1,0,0 mid=m; b send 1,1,0 mid=n; c send 0,0,1 mid=o"
HELD += "; c receive 1,1,0 mid=n"
IN_ORDER = f"{HELD}; c receive 1,0,0 mid=m; c deliver 1,0,1 mid=m; c deliver 1,1,1 mid=n"
HELD_BACK = {
    "delivered_in_order": (IN_ORDER, ACCEPTED),
    "also_buffered": (IN_ORDER.replace("; c receive 1,0,0", "; c buffered 1,1,0; c receive 1,0,0"), ACCEPTED),
    "held_at_the_end": (f"{HELD}; c hold 1,1,0; a receive 0,0,1 mid=o; a deliver 1,0,1 mid=o", ACCEPTED),
    "delivered_early": (f"{HELD}; c deliver 0,1,1 mid=n", REJECTED),
    "receive_shows_no_send": (f"{IN_ORDER}; c receive 0,1,1 mid=n", REJECTED),
    "never_delivered": (f"{HELD}; a receive 0,0,1 mid=o; a deliver 1,1,0 mid=n", UNKNOWN),
    "local_event_has_the_vector": (IN_ORDER.replace("c receive 1,0,0 mid=m", "c local 1,0,0"), REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), HELD_BACK.values(), ids=HELD_BACK)
def test_receive_that_shows_the_vector_of_its_message(text, expected):
    assert verdict(log(text)) == expected


@pytest.mark.parametrize(("case", "expected"), [("delivered_in_order", ACCEPTED), ("delivered_early", REJECTED)])
def test_held_back_receive_under_templates(tmp_path, case, expected):
    lines = ("{0} {1} {3} at [{2}]".format(*line.replace("mid=", "").split()) for line in HELD_BACK[case][0].split(";"))
    meanings = {"send": "send", "receive": "recv", "deliver": "recv"}
    words = {f"{{node}} {verb} {{msg}} at [{{vc}}]": meaning for verb, meaning in meanings.items()}
    assert verdict(written(tmp_path / "run.log", "; ".join(lines)), words=words) == expected


SWAPPED = "a send 1 mid=m thread=x; b recv 2 mid=m thread=y; b send 3 mid=n thread=x; a recv 4 mid=n thread=y"
VECTORS = "a send 1,0 mid=m; b recv 1,2 mid=m"
LATE = {
    "threads": (f"{SWAPPED}; a send 2 mid=o thread=x", DOUBTED),
    "one_thread": (f"{SWAPPED}; a send 2 mid=o thread=y", REJECTED),
    "no_thread": ("a send 1 mid=m; b recv 3 mid=m; b local 2", REJECTED),
    "repeated_clock": (f"{SWAPPED}; a local 1 thread=z", REJECTED),
    "behind_its_send": (f"{SWAPPED}; a recv 2 mid=n thread=z", REJECTED),
    "vectors": (f"{VECTORS}; b local 0,1", DOUBTED),
    "vector_repeats_its_count": (f"{VECTORS}; b local 1,3; b local 1,2", REJECTED),
    "vector_goes_back_in_any_order": (f"{VECTORS}; b local 0,4; b local 1,3", REJECTED),
    "vector_is_doubtful_in_order": (f"{VECTORS}; a local 2,0; b local 2,4; b local 1,3", REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), LATE.values(), ids=LATE)
def test_line_that_is_printed_late(text, expected):
    assert verdict(log(text)) == expected


def test_some_ticks_do_not_excuse_a_late_line_with_a_repeated_clock():
    assert verdict(log(LATE["repeated_clock"][0]), ticks="some") == REJECTED


def test_thread_can_be_stated(tmp_path):
    lines = log(LATE["threads"][0].replace("thread=", "lane="))
    assert "thread" in causality(dscheck.verify(lines)).reason
    assert verdict(lines, fields={"thread": "lane"}) == DOUBTED
    trace = written(tmp_path / "run.log", "a/x posts at 1; b/y takes at 3; b/x posts at 2")
    words = {"{node}/{thread} posts at {lc}": "send", "{node}/{thread} takes at {lc}": "recv"}
    assert verdict(trace, words=words) == DOUBTED


OTHERS = "c local 0,0,1; c send 0,0,2; b recv 1,1,0; a recv 2,0,2; a send 3,0,2; c recv 3,0,3"
PONGS = "b send 1,2 to=a mid=pong; a recv 3,2 from=b mid=pong; b send 1,3 to=a mid=pong; a recv 4,3 from=b mid=pong"
UNREAD = {
    "no_line": (OTHERS, DOUBTED),
    "line_of_unknown_kind": (f"a checkpoint 1,0,0; {OTHERS}", DOUBTED),
    "local_event": (f"a local 1,0,0; {OTHERS}", REJECTED),
    "only_message_of_its_name": (f"a send 2,0 to=b mid=ping; b recv 1,1 from=a mid=ping; {PONGS}", REJECTED),
    "another_receive_is_behind": (f"{OTHERS}; b recv 1,2,0", REJECTED),
}


@pytest.mark.parametrize(("text", "expected"), UNREAD.values(), ids=UNREAD)
def test_vector_that_points_to_an_unread_send(text, expected):
    assert verdict(log(text)) == expected


FRONT = "a 1,0; a 2,0; a 3,3"
FIRST_LINE_LOST = {
    "only_that": (f"{FRONT}; b 2,2; b 2,3", {}, ACCEPTED),
    "complete": (f"{FRONT}; b 2,2; b 2,3", {"complete": True}, REJECTED),
    "goes_back": (f"{FRONT}; b 2,2; b 1,3", {}, REJECTED),
    "later_gap": (f"{FRONT}; b 2,2; b 2,3; b 2,5", {}, ACCEPTED),
    "exact": (f"{FRONT}; b 2,2; b 2,3", {"exact": True}, REJECTED),
    "counts_beyond_the_end": ("a 1,0; a 2,0; a 3,4; b 2,2", {}, UNKNOWN),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "options", "expected"), FIRST_LINE_LOST.values(), ids=FIRST_LINE_LOST)
def test_shiviz_log_may_begin_anywhere(tmp_path, text, options, expected):
    lines = log("; ".join(line.replace(" ", " step ") for line in text.split("; ")))
    shiviz = "\n".join(f"{line['node']} {json.dumps(line['vector_clock'])}\nworking" for line in lines)
    assert verdict(written(tmp_path / "run.txt", shiviz), **options) == expected


def test_trace_with_a_header_must_begin_at_its_start(tmp_path):
    lines = [{"format": "dscheck-trace/1"}, {"node": "a", "vc": {"a": 1}}, {"node": "b", "vc": {"a": 1, "b": 2}}]
    assert verdict(written(tmp_path / "run.jsonl", "\n".join(map(json.dumps, lines)))) == REJECTED


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["node", "process"])
@pytest.mark.parametrize(("field", "form"), [("lc", "{}"), ("hlc", "(7, {})")])
@pytest.mark.parametrize(("last", "expected"), [(4, ACCEPTED), (1, UNKNOWN)])
def test_draft_keeps_the_node_of_a_key(tmp_path, key, field, form, last, expected):
    lines = [
        ("sent request to bob", "alice", 1),
        ("received request from alice", "bob", 2),
        ("sent request to carol", "bob", 3),
        ("received request from bob", "carol", last),
        ("sent request to bob", "alice", 2),
        ("received request from alice", "bob", 4),
    ]
    text = "; ".join(f"INFO {words} {key}={node} {field}={form.format(clock)}" for words, node, clock in lines)
    assert verdict(written(tmp_path / "run.log", text)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ['"{}.{}"', '{{"l": {}, "c": {}}}', '{{"logical": {1}, "physical": {0}}}'])
def test_other_forms_of_a_hybrid_clock(tmp_path, form):
    for counter, expected in ((10, ACCEPTED), (1, REJECTED)):
        ends = (("a", "send", 2), ("b", "recv", counter))
        lines = (f'{{"node": "{n}", "event": "{e}", "msg": "m", "hlc": {form.format(7, c)}}}' for n, e, c in ends)
        assert verdict(written(tmp_path / "run.jsonl", "\n".join(lines))) == expected


@pytest.mark.parametrize(("event", "expected"), [("sent", DOUBTED), ("works", ACCEPTED)])
def test_mapped_clocks_without_kinds_are_doubted_if_lines_show_messages(tmp_path, event, expected):
    table = written(tmp_path / "run.csv", f"who,what,counter; a,{event},5; a,rests,6; b,rests,1")
    mapping = written(tmp_path / "run.map", "node = who; action = what; lc = counter")
    assert verdict(table, mapping=mapping) == expected


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [("thread=y", "thread=x", DOUBTED), ("thread=y", "thread=y", REJECTED), ("seq=1 tid=y", "seq=2 tid=x", REJECTED)],
)
def test_late_line_with_the_fields_of_dscheck(tmp_path, first, second, expected):
    text = f"node=a kind=send msg=m lc=1; node=b kind=recv msg=m lc=3 {first}; node=b kind=send msg=n lc=2 {second}"
    assert verdict(written(tmp_path / "run.log", text)) == expected


@pytest.mark.parametrize(("clock", "expected"), [(4, ACCEPTED), (2, UNKNOWN)])
def test_draft_has_no_word_that_another_makes_idle(tmp_path, clock, expected):
    lines = [("sending update to green", "red", 1), ("received update from red", "green", 2)]
    lines += [("sending update to blue", "green", 3), ("received update from green", "blue", clock)]
    text = "; ".join(f'level=info msg="{words}" node={node} lc={count}' for words, node, count in lines)
    assert verdict(written(tmp_path / "run.log", text)) == expected


@pytest.mark.parametrize(("case", "expected"), [("delivered_in_order", True), ("delivered_early", False)])
def test_causal_delivery_with_the_vectors_of_causal_multicast(case, expected):
    lines = log(HELD_BACK[case][0] + ("" if expected else "; c deliver 1,1,1 mid=m"))
    outcome = dscheck.verify(lines, checks=["delivery"], delivery="causal").outcome.value
    assert outcome == (ACCEPTED if expected else REJECTED)


@pytest.mark.parametrize(("last", "expected"), [(3, ACCEPTED), (1, REJECTED)])
def test_versions_are_still_checked_beside_hybrid_clocks(tmp_path, last, expected):
    lines = hybrid("a put 1; a put 2; a send 3 mid=m; b recv 4 mid=m; a put 5")
    for line, count in zip([*lines[:2], lines[-1]], (1, 2, last), strict=True):
        line["vv"] = {"a": count}
    assert verdict(written(tmp_path / "run.jsonl", "\n".join(map(json.dumps, lines)))) == expected


def test_unread_messages_beside_versions_raise_a_doubt():
    lines = [{**line, "vv": {"a": 1}} for line in hybrid("a put 2; a send 3 mid=m; b recv 1 mid=m")]
    assert verdict(lines) == DOUBTED
