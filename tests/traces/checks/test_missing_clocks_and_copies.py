"""What the rest of a trace implies about a missing clock, a copy of a message or the next file is applied."""

import json

import pytest

import dscheck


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


@pytest.mark.parametrize("name", VERDICTS)
def test_verdict(verify, name):
    lines, exit_code = VERDICTS[name]
    report = verify(lines, checks=["causality"] if "operation" in name else [])
    assert report.exit_code() == exit_code, report


def test_cycle_is_named_if_another_delivery_waits_for_it(verify):
    cycle = [recv("a", "k"), event("a", **vc(a=2)), event("b", kind="recv", **vc(a=2, b=1)), send("b", "k")]
    report = verify([event("x", kind="recv", **vc(a=2, x=1)), recv("x", "n"), send("c", "n"), *cycle])
    assert report.exit_code() == 1, report


@pytest.mark.parametrize(
    ("files", "exit_code"),
    [([(1, 2, 3), (3, 4)], 1), ([(1, 2), (1,), (3,)], 1), ([(1, 2), (1,), (2, 3)], 0)],
)
def test_rotated_file_restarts_or_continues_the_previous_one(verify, files, exit_code):
    clocks = iter(range(9))
    report = verify(*([event("a", seq=seq, lc=next(clocks)) for seq in numbers] for numbers in files))
    assert report.exit_code() == exit_code, report


def test_clock_repeated_within_one_file_is_no_restart(verify):
    assert verify([event("a", **vc(a=1)), send("a", **vc(a=1))], [event("a", **vc(a=2)), recv("b")]).exit_code() == 1


@pytest.mark.parametrize(("events", "exit_code"), [((":4", ":1"), 3), ((":1", ":4"), 0)])
def test_could_precede_against_the_lines_of_a_history(verify, events, exit_code):
    assert verify([*operation("a", "write"), *operation("b", "read")], could_precede=events).exit_code() == exit_code


def test_acceptance_counts_the_deliveries_without_a_send(verify):
    report = verify([event("a", kind="send", lc=5), event("b", kind="recv", lc=2)])
    assert "1 receive event has no known send" in " ".join(report.traces[0].assumptions)


def test_recorder_keeps_the_declared_nodes():
    recorder = dscheck.TraceRecorder(nodes=("a", "b", "c"), delivery=["lossless"])
    recorder.receive("b", recorder.send("a", "*", "Hello"))
    assert dscheck.verify(recorder).exit_code() == 3
