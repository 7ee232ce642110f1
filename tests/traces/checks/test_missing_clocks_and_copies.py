"""What the rest of a trace implies about a missing clock, a copy of a message or the next file is applied."""

import json

import pytest

import dscheck
from tests.support.fixtures.tiered_cases import one_healthy


def event(node, **fields):
    return {"node": node, **fields}


def send(node, msg="m", **fields):
    return event(node, kind="send", msg=msg, **fields)


def recv(node, msg="m", **fields):
    return event(node, kind="recv", msg=msg, **fields)


def vc(**entries):
    return {"vc": entries}


@pytest.fixture
def verify(tmp_path):
    def run(*files, **options):
        """Verify the rotations of a log, oldest first."""
        paths = [tmp_path / f"run.jsonl{f'.{age}' if age else ''}" for age in reversed(range(len(files)))]
        for path, lines in zip(paths, files, strict=True):
            path.write_text("".join(f"{json.dumps(line)}\n" for line in lines))
        return dscheck.verify(paths, format="native", **options)

    return run


def header(**fields):
    return {"format": "dscheck-trace/1", **fields}


def version(number):
    return {"key": "x", "vv": {"a": number}}


def resent(received):
    """A message whose second copy, with a newer version, arrives."""
    steps = [event("a", f="put", **version(1)), send("a", **version(1))]
    steps += [event("a", f="put", **version(2)), send("a", **version(2))]
    sender = [step | vc(a=number) for number, step in enumerate(steps, 1)]
    return [header(delivery=["duplicates"]), *sender, recv("b", **version(received), **vc(a=4, b=1))]


def operation(node, function, **result):
    return [event(node, kind="invoke", f=function, value=1), event(node, kind="ok", f=function, value=1, **result)]


LOSSLESS = header(order="total", delivery=["lossless"])
BLIND_SEND = [event("c", **vc(c=1)), event("a", kind="recv"), send("a")]
UNCOUNTED = [send("a", **vc(a=1)), event("b"), event("b", **vc(b=1)), recv("b"), event("b", **vc(a=1, b=3))]
MULTICAST = [event("a"), send("a"), recv("b", **vc(a=1, b=1))]
TWO_SENDS = [header(delivery=["lossless", "fifo"]), send("a"), send("a", "n"), send("a"), recv("b", "n"), recv("b")]
VERDICTS = {
    "entry beyond the last clock": ([event("b"), event("b", **vc(b=1)), event("c", **vc(b=2, c=1))], 1),
    "counted delivery without its past": ([*UNCOUNTED, event("c", kind="recv", **vc(b=2, c=1))], 1),
    "counted delivery with its past": ([*UNCOUNTED, event("c", kind="recv", **vc(a=1, b=2, c=1))], 0),
    "knows the event after the send": ([send("a"), event("a", **vc(a=1)), recv("b", **vc(a=1, b=1))], 1),
    "lacks a send that was counted": ([send("a"), event("a", **vc(a=2)), recv("b", **vc(b=1))], 1),
    "lacks a send that was not counted": ([send("a"), event("a", **vc(a=1)), recv("b", **vc(b=1))], 0),
    "knows more than the sender later": ([*BLIND_SEND, event("a", **vc(a=3)), recv("b", **vc(a=2, b=1, c=1))], 1),
    "lacks what the sender had": ([*BLIND_SEND, event("a", **vc(a=3, c=1)), recv("b", **vc(a=2, b=1))], 1),
    "receivers that disagree": ([*MULTICAST, recv("c", **vc(a=2, c=1))], 1),
    "receivers that agree": ([*MULTICAST, recv("c", **vc(a=1, c=1))], 0),
    "version of the lost copy": (resent(1), 1),
    "version of the copy that arrived": (resent(2), 0),
    "send after all deliveries": ([LOSSLESS, send("a"), recv("b"), recv("c"), send("a")], 3),
    "send before each delivery": ([LOSSLESS, send("a"), recv("b"), send("a"), recv("c")], 0),
    "first send overtaken everywhere": ([*TWO_SENDS, recv("c", "n"), recv("c")], 3),
    "first send in order": ([*TWO_SENDS, recv("c"), recv("c", "n")], 0),
    "broadcast that misses a counted node": ([LOSSLESS, send("a", peer="*", **vc(a=1, c=0)), recv("b")], 3),
    "version of a later operation": ([*operation("b", "get", **version(1)), *operation("a", "put", **version(1))], 3),
    "two entries for one node": ([header(nodes=["a", "a"]), event("a", vc=[5, 1])], 2),
}


@pytest.mark.parametrize("name", one_healthy(VERDICTS, 0))
def test_verdict(verify, name):
    lines, exit_code = VERDICTS[name]
    report = verify(lines, checks=["causality"] if "operation" in name else [], exact=True)
    assert report.exit_code() == exit_code, report


@pytest.mark.parametrize("name", ["knows the event after the send", "lacks what the sender had"])
def test_a_vector_that_does_not_fit_messages_without_clocks_is_doubted(verify, name):
    assert verify(VERDICTS[name][0]).exit_code() == 3


@pytest.mark.second_tier
def test_cycle_is_named_if_another_delivery_waits_for_it(verify):
    cycle = [recv("a", "k"), event("a", **vc(a=2)), event("b", kind="recv", **vc(a=2, b=1)), send("b", "k")]
    report = verify([event("x", kind="recv", **vc(a=2, x=1)), recv("x", "n"), send("c", "n"), *cycle])
    assert report.exit_code() == 1, report


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("files", "exit_code"),
    [([(1, 2, 3), (3, 4)], 1), ([(1, 2), (1,), (3,)], 1), ([(1, 2), (1,), (2, 3)], 0)],
)
def test_rotated_file_restarts_or_continues_the_previous_one(verify, files, exit_code):
    clocks = iter(range(9))
    report = verify(*([event("a", seq=seq, lc=next(clocks)) for seq in numbers] for numbers in files))
    assert report.exit_code() == exit_code, report


@pytest.mark.second_tier
def test_clock_repeated_within_one_file_is_no_restart(verify):
    assert (
        verify(
            [event("a", **vc(a=1)), send("a", **vc(a=1))], [event("a", **vc(a=2)), recv("b")], exact=True
        ).exit_code()
        == 1
    )


@pytest.mark.parametrize(("events", "exit_code"), [((":4", ":1"), 3), ((":1", ":4"), 0)])
def test_could_precede_against_the_lines_of_a_history(verify, events, exit_code):
    assert verify([*operation("a", "write"), *operation("b", "read")], could_precede=events).exit_code() == exit_code


def test_acceptance_counts_the_deliveries_without_a_send(verify):
    report = verify([event("a", lc=5), event("b", kind="recv", lc=2)], assume=["uncompared-receives"])
    assert "1 receive had no known send" in " ".join(report.traces[0].assumptions)


def test_recorder_keeps_the_declared_nodes():
    recorder = dscheck.TraceRecorder(nodes=("a", "b", "c"), delivery=["lossless"])
    recorder.receive("b", recorder.send("a", "*", "Hello"))
    assert dscheck.verify(recorder).exit_code() == 3


@pytest.mark.parametrize("nodes", [3, "abc"])
def test_recorder_warns_of_nodes_that_are_no_list(nodes):
    with pytest.warns(UserWarning, match="list of names"):
        assert dscheck.TraceRecorder(nodes=nodes).trace.header.nodes == ()


def to(node, msg, peer, **fields):
    return send(node, msg, peer=peer, **fields)


def overtaken(*fields, last, **settings):
    """`n` overtakes `m` unless the second copy arrived. Only `c`, which hears of it, records anything."""
    sends = [to("a", msg, "b", **one) for msg, one in zip("mnm", fields, strict=True)]
    relayed = [recv("b", "n"), recv("b"), send("b", "z"), recv("c", "z", **last)]
    return [header(delivery=["duplicates", "fifo"], **settings), *sends, *relayed]


def delayed(arrival, **clock):
    return overtaken({"ts": 1}, {"ts": 2}, {"ts": 100}, last={"ts": arrival}, delay={"min": 10}, clock=clock)


def both_receive(sends, of_b, of_c, guarantee):
    lines = [header(delivery=["lossless", guarantee]), *(send("a", msg) for msg in sends)]
    return [*lines, *(recv("b", msg) for msg in of_b), *(recv("c", msg) for msg in of_c)]


COUNTED = [vc(a=1), vc(a=2), vc(a=3)]
LATE_COPY = [header(delivery=["duplicates", "causal"]), to("a", "m", "b", **vc(a=1)), to("a", "n", "b")]
LATE_COPY += [to("a", "y", "c"), to("a", "m", "b"), recv("b", "n"), recv("b"), to("b", "z", "c")]
CROSSED = [header(delivery=["lossless"]), send("a"), recv("a", "n"), send("a"), send("b", "n"), recv("b")]
CROSSED += [send("b", "n"), recv("c"), recv("c", "n"), send("c", "k", peer="a"), send("c", "l", peer="b")]
CROSSED = [*CROSSED[:2], recv("a", "k"), *CROSSED[2:5], recv("b", "l"), *CROSSED[5:]]
DOTTED = [event("b", f="put", vv={"b": 1}), event("a", f="put", dot=["a", 1], vv_context={"b": 1})]
DOT_SENT = [*DOTTED, send("a", dot=["a", 1], vv={"a": 1, "b": 1})]
SECOND_DOT = event("a", f="put", dot=["a", 2], vv_context={"a": 1})
TOGETHER = {
    "copy that a third clock rules out": (overtaken(*COUNTED, last=vc(a=2, b=3, c=1)), 1),
    "copy that a third clock allows": (overtaken(*COUNTED, last=vc(a=3, b=3, c=1)), 0),
    "copy too late for two delays": (delayed(119, skew=0), 1),
    "copy too late if the clocks agree": (delayed(119), 3),
    "copy in time for two delays": (delayed(120, skew=0), 0),
    "late copy breaks causal order": ([*LATE_COPY, recv("c", "z"), recv("c", "y")], 3),
    "late copy keeps causal order": ([*LATE_COPY, recv("c", "y"), recv("c", "z")], 0),
    "second send overtakes everywhere": (both_receive("mnm", "mn", "mn", "fifo"), 3),
    "second send overtakes causally": (both_receive("mnm", "mn", "mn", "causal"), 3),
    "sends by receiver": (both_receive("mnmn", "mn", "mn", "causal"), 0),
    "sends in two orders": (both_receive("mnnm", "mn", "nm", "fifo"), 0),
    "second sends form a cycle": (CROSSED, 3),
    "delivery lacks the context of a dot": ([*DOT_SENT, recv("c", vv={"a": 1})], 1),
    "delivery has the context of a dot": ([*DOT_SENT, recv("c", vv={"a": 1, "b": 1})], 0),
    "write lacks the context of a dot": ([*DOTTED, SECOND_DOT, event("a", f="put", vv={"a": 3})], 1),
    "write has the context of a dot": ([*DOTTED, SECOND_DOT, event("a", f="put", vv={"a": 3, "b": 1})], 0),
    "sibling lacks the context of a dot": ([*DOTTED, event("a", siblings=[{"a": 1}])], 1),
    "sibling has the context of a dot": ([*DOTTED, event("a", siblings=[{"a": 1, "b": 1}])], 0),
    "bare dot has the context of its write": ([*DOTTED, send("a", dot=["a", 1]), recv("c", vv={"a": 1})], 1),
    "read of a bare dot": ([*DOTTED, event("c", f="get", dot=["a", 1]), event("c", f="put", vv={"a": 1, "c": 1})], 1),
    "send beside a broadcast": ([LOSSLESS, to("a", "m", "*"), send("a"), recv("b"), recv("c")], 3),
    "send to itself beside a broadcast": ([LOSSLESS, to("a", "m", "*"), send("a"), recv("b"), recv("a")], 0),
}


@pytest.mark.parametrize("name", one_healthy(TOGETHER, 0))
def test_choices_must_hold_together(verify, name):
    lines, exit_code = TOGETHER[name]
    report = verify(lines, assume=["unused-statement"])  # No single message has a time at both ends.
    assert report.exit_code() == exit_code, report


@pytest.mark.parametrize(("numbers", "exit_code"), [((1, 2, 3, 2), 1), ((1, 2, 1, 2), 0)])
def test_numbers_that_fall_within_a_file_must_restart(verify, numbers, exit_code):
    report = verify([event("a", seq=seq, lc=at) for at, seq in enumerate(numbers)], [event("a", seq=3, lc=9)])
    assert report.exit_code() == exit_code, report


@pytest.mark.parametrize(("newer", "is_ordered"), [([header(order="per-node")], False), ([], True)])
def test_rotated_file_keeps_its_weaker_order(verify, newer, is_ordered):
    sections = [event(node, lock="L", hold=hold) for node in "ab" for hold in (True, False)]
    report = verify([header(order="total"), *sections], [*newer, *sections])
    assert report.ok == is_ordered, report


@pytest.mark.second_tier
@pytest.mark.parametrize("last", ["key", "f", "vv_context"])
def test_write_takes_fields_from_its_completion(verify, last):
    write = {"f": "put", "key": "x", "vv": {"b": 1}, "vv_context": {"a": 1}}
    ends = [event("c", kind="invoke", **write | {last: None}), event("c", kind="ok", **{last: write[last]})]
    report = verify([event("a", f="put", **version(1)), *ends], checks=["causality"])
    assert (report.outcome, report.traces[0].findings[0].kind) == ("rejected", "backwards")


def test_sorted_file_declares_no_order_when_it_is_rotated(verify):
    steps = [(node, hold) for node in "ab" for hold in (True, False)]
    sections = [event(node, lock="L", hold=hold, ts=at) for at, (node, hold) in enumerate(steps)]
    report = verify([header(order="total", sort="time", clock={"skew": 5}), *sections], [event("a", ts=50)])
    assert report.exit_code() == 3, report
