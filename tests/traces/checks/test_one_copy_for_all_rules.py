"""The copy of a message that satisfies one rule must also fit the clocks, the delays and the versions."""

import pytest

import dscheck
from tests.support.fixtures.message_records import event, header, recv, send
from tests.support.fixtures.tiered_cases import one_healthy


def version(**entries):
    return {"key": "x", "vv": entries}


def put(node, **entries):
    return event(node, f="put", **version(**entries))


def stored(**entries):
    return {"key": "x", "siblings": [entries]}


def two_versions(*between, **fields):
    first, second = (send("a", **version(a=number), ts=100 * number, **fields) for number in (1, 2))
    return [put("a", a=1), first, *between, put("a", a=2), second]


def three_copies(arrived):
    sends = [send("a", msg, vc={"a": number}) for number, msg in enumerate("mnmpm", 1)]
    clocks = zip("nmp", (2, arrived, max(4, arrived)), strict=True)
    return [FIFO, *sends, *(recv("b", msg, vc={"a": a, "b": b}) for b, (msg, a) in enumerate(clocks, 1))]


def round_trip(arrival, **bounds):
    """By the reply `r`, the second copy is sent almost 1000 after `b` starts."""
    sender = [send("a", ts=0), send("a", "n", ts=1), recv("a", "r", ts=2), send("a", ts=1000)]
    receiver = [recv("b", "n", ts=0), send("b", "r", ts=1), recv("b", ts=arrival)]
    return [header("fifo", "duplicates", **bounds), *sender, *receiver]


def relayed(arrival):
    sends = [send("a", peer="b", ts=0), send("a", "x", ts=50), send("a", peer="b", ts=60)]
    rest = [recv("b", ts=arrival), send("b", "y", ts=121), recv("c", "y", ts=122), recv("c", "x", ts=123)]
    return [header("causal", "duplicates", clock=EXACT, delay={"max": 100}), *sends, *rest]


def one_id(senders, receivers, first_arrival, *delivery):
    sends = [send(node, ts=time) for node, time in zip(senders, (0, 100), strict=True)]
    deliveries = [recv(node, ts=time) for node, time in zip(receivers, (first_arrival, 102), strict=True)]
    return [header(*delivery, clock=EXACT, delay={"max": 5}), *sends, *deliveries]


def drifting_gossip():
    """The message `s` ties the clocks of the senders together."""
    sends = [send("a", ts=0), send("a", "s", ts=100), recv("b", "s", ts=0), send("b", ts=1)]
    return [header(clock=DRIFT, delay={"max": 5}), *sends, recv("c", ts=101), recv("c", ts=102)]


def two_hops(clock):
    first = [send("a", ts=0), send("a", ts=100, lc=9), recv("b", ts=101)]
    second = [send("b", "n", ts=0), *first, send("b", "n", ts=102), recv("c", "n", ts=103, lc=clock)]
    return [header("duplicates", clock=EXACT, delay={"max": 5}), *second]


def drifting_relay():
    """The message `s` ties the clocks together, and shows that the first copy is too old."""
    sender = [send("a", "s", ts=0), send("a", peer="b", ts=1), send("a", "x", ts=90), send("a", peer="b", ts=100)]
    others = [recv("b", "s", ts=0), recv("b", ts=140), send("b", "y"), recv("c", "y"), recv("c", "x")]
    return [header("causal", "duplicates", clock=DRIFT, delay={"max": 100}), *sender, *others]


def read_between_copies(*between, **entries):
    """The second copy follows a read of writes that follow the deliveries."""
    return [send("c", ts=0), *between, event("c", f="get", **version(**entries)), send("c", ts=101)]


def bare_copy(time, **fields):
    """The delivery lacks the version of the first copy, and the second has none."""
    sends = [put("a", a=1), send("a", ts=0, **version(a=1)), send("a", ts=time)]
    return [header("duplicates", **fields), *sends, recv("b", ts=5, **version())]


def delivered_with(own, *siblings):
    writes = [put("a", a=1), put("b", b=1), put("z", z=1)]
    return [*writes, send("a", **version(a=1)), recv("b", vv=own, siblings=list(siblings))]


def without_first_clock(*receiver):
    sender = [put("a", a=1), send("a", **version(a=1)), put("a", a=2), send("a", vc={"a": 4}, **version(a=2))]
    return [header("duplicates"), *sender, *receiver]


def shown_later(arrival, **fields):
    """The next clock of the receiver counts the second copy."""
    sends = [send("a", ts=0, vc={"a": 1}), send("a", ts=50, vc={"a": 2})]
    return [header("duplicates", **fields), *sends, recv("b", ts=arrival), event("b", vc={"a": 2, "b": 1})]


def relayed_without_clock(copy):
    sends = [send("a", peer="b", vc={"a": 1}), send("a", "x"), send("a", peer="b", vc={"a": 3})]
    relay = [recv("b"), send("b", "y"), event("b", vc={"a": copy, "b": 1})]
    return [header("causal", "duplicates"), *sends, *relay, recv("c", "y"), recv("c", "x")]


def counted_later(entry):
    """The next clock of the sender shows that it counted the second copy, which FIFO order needs."""
    sender = [send("a", vc={"a": 1}), send("a", "n", vc={"a": 2}), send("a"), event("a", vc={"a": 4})]
    return [FIFO, *sender, recv("b", "n"), recv("b", vc={"a": entry, "b": 1})]


EXACT, DRIFT = {"skew": 0}, {"drift_ppm": 100}
FIFO = header("fifo", "duplicates")
OVERTAKEN = [FIFO, *two_versions(send("a", "n")), recv("b", "n")]
TIMED = [header("duplicates", clock=EXACT, delay={"max": 5}), *two_versions()]
LOSSLESS = [header("lossless"), *two_versions()]
GOSSIP = [send("a", ts=3), send("b", ts=0), recv("c", ts=4), recv("c", ts=8)]
CONTEXT = [put("a", a=1), send("a", key="x", vv_context={"a": 1}), recv("b")]
REPLACED = [header(gaps=True), put("b", b=1), event("a", **stored(b=1)), event("a", key="x", siblings=[["c", 1]])]
WRITE = [recv("b", ts=102), put("b", b=1)]
SKEWED = header("duplicates", clock={"skew": 10}, delay={"max": 5})
MULTICAST = [send("a", ts=0), send("b", ts=2), recv("c", ts=1), recv("d", ts=4), recv("d", ts=7)]
UNRELATED = [send("a", ts=0), recv("b", ts=905), send("b", ts=908), recv("c", ts=2002), recv("c", ts=2016)]
VERDICTS = {
    "senders fit clocks with unrelated origins": ([header(clock=DRIFT, delay={"max": 10}), *UNRELATED], 0),
    "the sender's next clock rules out a copy": (counted_later(2), 1),
    "the sender's next clock allows it": (counted_later(3), 0),
    "the next clock proves a copy that is too late": (shown_later(9, clock=EXACT), 1),
    "that copy is too late if the clocks agree": (shown_later(9), 3),
    "that copy is on time": (shown_later(60), 0),
    "the next clock proves a causal chain": (relayed_without_clock(3), 1),
    "the next clock proves no causal chain": (relayed_without_clock(1), 0),
    "a clock proves a newer version": (without_first_clock(recv("b", vc={"a": 4, "b": 1}, **version(a=1))), 1),
    "the next clock proves it": (without_first_clock(recv("b", **version(a=1)), event("b", vc={"a": 4, "b": 1})), 1),
    "a clock allows the older version": (without_first_clock(recv("b", vc={"a": 2, "b": 1}, **version(a=1))), 0),
    "the delay proves a read of a later write": ([SKEWED, *read_between_copies(b=1), *WRITE], 1),
    "the delay proves a stale read": ([SKEWED, *read_between_copies(), *WRITE], 0),
    "order needs a read of a later write": (
        [FIFO, *read_between_copies(send("c", "n"), b=1), recv("b", "n"), *WRITE],
        1,
    ),
    "a send is lost or reads a later write": (
        [header("lossless", clock={"skew": 999}), *read_between_copies(b=1, d=1), *WRITE, recv("d"), put("d", d=1)],
        3,
    ),
    "the copy without the version is too late": (bare_copy(9, clock=EXACT), 1),
    "it is too late if the clocks agree": (bare_copy(9), 3),
    "only siblings show a later copy": ([header("duplicates"), *two_versions(), recv("b", **stored(a=2))], 3),
    "another sender hides a chain of late copies": ([*two_hops(1), send("z", ts=-1000)], 3),
    "another sender is harmless": ([*two_hops(10), send("z", ts=-1000)], 0),
    "a delivery adds its own version": (delivered_with({"z": 1}, {"a": 1}, {"b": 1}, {"z": 1}), 1),
    "a delivery records its merge": (delivered_with({"a": 1, "b": 1}, {"a": 1, "b": 1}), 0),
    "a multicast reaches a second node": ([header(clock=EXACT, delay={"max": 5}), *MULTICAST], 0),
    "the clock rules out the copy in order": (three_copies(5), 1),
    "the clock names the copy in order": (three_copies(3), 0),
    "drift rules out the copy in order": (round_trip(2, clock=DRIFT), 1),
    "drift allows the copy in order": (round_trip(1002, clock=DRIFT), 0),
    "the version rules out the copy in order": ([*OVERTAKEN, recv("b", **version(a=1))], 1),
    "the version allows the copy in order": ([*OVERTAKEN, recv("b", **version(a=2))], 0),
    "later siblings rule out the copy in order": ([*OVERTAKEN, recv("b"), event("b", **stored(a=1))], 1),
    "later siblings allow the copy in order": ([*OVERTAKEN, recv("b"), event("b", **stored(a=2))], 0),
    "the delay proves a newer version": ([*TIMED, recv("b", ts=201, **stored(a=1))], 1),
    "the delay proves this version": ([*TIMED, recv("b", ts=201, **stored(a=2))], 0),
    "the delay proves a causal chain": (relayed(120), 1),
    "the delay proves no causal chain": (relayed(90), 0),
    "a send is lost or late": (one_id("aa", "cd", 101, "lossless"), 3),
    "both sends are on time": (one_id("aa", "cd", 1, "lossless"), 0),
    "a sender is lost or late": (one_id("ab", "cd", 101, "lossless"), 3),
    "both senders are on time": (one_id("ba", "cd", 1, "lossless"), 0),
    "a delivery is repeated or late": (one_id("ab", "cc", 101), 3),
    "both deliveries are on time": (one_id("ba", "cc", 1), 0),
    "repeated or late under drift": (drifting_gossip(), 3),
    "the oldest send arrives first": ([header(clock=EXACT, delay={"max": 5}), *GOSSIP], 0),
    "nobody has the second version": ([*LOSSLESS, recv("b", **version(a=1)), recv("c", **version(a=1))], 3),
    "each version arrives": ([*LOSSLESS, recv("b", **version(a=2)), recv("c", **version(a=1))], 0),
    "each version is stored": ([*LOSSLESS, recv("b", **stored(a=1)), recv("c", **version(a=2))], 0),
    "a write lacks a received context": ([*CONTEXT, put("b", b=1)], 1),
    "a write has a received context": ([*CONTEXT, put("b", a=1, b=1)], 0),
    "a write lacks what an unrecorded dot replaced": ([*REPLACED, put("a", a=1, c=1)], 1),
    "a write has what an unrecorded dot replaced": ([*REPLACED, put("a", a=1, b=1, c=1)], 0),
    "two late copies form a chain": (two_hops(1), 3),
    "the clocks allow that chain": (two_hops(10), 0),
    "drift may prove a causal chain": (drifting_relay(), 3),
}


@pytest.mark.parametrize(("records", "exit_code"), one_healthy(VERDICTS.values(), 0), ids=VERDICTS)
def test_verdict(records, exit_code):
    report = dscheck.verify(records)
    assert report.exit_code() == exit_code, report


def test_an_address_is_no_position_in_a_list():
    records = [send("[::a]", vc={"[::a]": 1}), event("[::1]", vc={"[::1]": 1})]
    assert dscheck.verify(records, assume="uncompared-receives").exit_code() == 0


def test_an_acceptance_says_that_versions_without_a_key_are_apart():
    report = dscheck.verify([put("a", a=1), put("a", a=2), send("a", vv={"a": 2}), recv("b", **version(a=1))])
    assert "without `key`" in "".join(report.traces[0].assumptions)


def test_a_repeated_key_is_found_after_spaces(tmp_path):
    path = tmp_path / "run.jsonl"
    path.write_text('{"node":"a","kind":"send","msg":"m"}\n{"node":"b","kind":"recv","msg"  :"z","msg":"m"}\n')
    assert dscheck.verify(path).exit_code() == 3


@pytest.mark.parametrize("text", ['{"node":"a","kind":"se', '[{"node":"a","kind":"send"}, {"no'])
def test_a_file_that_is_cut_off_has_a_line_and_a_remedy(tmp_path, text):
    path = tmp_path / "run.jsonl"
    path.write_text(text)
    (error,) = dscheck.verify(path).errors
    assert error.line == 1
    assert "ends in the middle" in error.help
