"""Vector clocks as programs print them, and logs as GoVector and ShiViz write them."""

import pytest

from dscheck.traces.checks.causality import check
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.clock_parsing import clock_in_text
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions

GOVECTOR = 'a {"a":1}\nInitialization Complete\na {"a":2, "b":1}\nINFO-got it\n'
PATTERN = r"(?<node>\S+) (?<vc>[\[{].*[\]}]) (?<action>.*)"


def read(text: str, **options: str | int | None) -> tuple[Trace, ...]:
    return read_source(source_of(text, "log"), None, ReadOptions(**options))


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "clock"),
    [
        ("{'a': 1, 'b c': 2}", {"a": 1, "b c": 2}),
        ("defaultdict(<class 'int'>, {'a': 1})", {"a": 1}),
        ("Counter({0: 3, 1: 1})", {"0": 3, "1": 1}),
        ("map[a:1 10.0.0.1:8080:2]", {"a": 1, "10.0.0.1:8080": 2}),
        ("{a=1, b=2}", {"a": 1, "b": 2}),
        ('%{"a" => 1, "b" => 2}', {"a": 1, "b": 2}),
        ("{:a=>1}", {"a": 1}),
        ("Map(a -> 1, b -> 2)", {"a": 1, "b": 2}),
        ('{"a \\" b": 1}', {'a " b': 1}),
        ("[1, 0, 2]", [1, 0, 2]),
        ("array([1 0 2])", [1, 0, 2]),
        ("(1,)", [1]),
        ("{'a': 1.5}", None),
        ("{'a': 1, b}", None),
        ("1", None),
        ("a: 1", None),
        (f"{{a: {'1' * 5000}}}", None),
    ],
)
def test_a_clock_is_read_as_it_is_printed(text: str, clock: object) -> None:
    assert clock_in_text(text) == clock


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("nodes", "names"),
    [("p0 p1 p2", "p0 p1 p2"), ("n3 n1 n2", "n1 n2 n3"), ("C A B", "A B C"), ("w0 w2", "w0 process 1 w2")],
)
def test_the_entries_of_a_list_are_named_by_the_nodes(nodes: str, names: str) -> None:
    order = names.replace("process 1", "-").split()
    text = "".join(f"{node} {[int(name == node) for name in order]} begins\n" for node in nodes.split())
    (trace,) = read(text, pattern=PATTERN)
    assert [event.vector[event.node] for event in trace.events] == [1] * len(trace.events)
    assert f"those of {names.replace(' ', ', ').replace('process, ', 'process ')}, in this order" in trace.notes[0]
    assert check(trace).outcome is TraceOutcome.ACCEPTED


def test_entries_may_have_the_numbers_of_the_nodes() -> None:
    text = "P0 {0: 1, 1: 0, 2: 0} begins\nP1 {0: 1, 1: 1, 2: 0} goes on\n"
    (trace,) = read(text, pattern=PATTERN)
    assert trace.events[1].vector == {"P0": 1, "P1": 1, "2": 0}
    assert check(trace).outcome is TraceOutcome.ACCEPTED
    (mixed,) = read(text.replace("P0", "0"), pattern=PATTERN)
    assert check(mixed).outcome is TraceOutcome.UNKNOWN


def test_clock_list_needs_an_explicit_node_order() -> None:
    text = "ann [1, 0, 0] begins\nbob [1, 0, 1] goes on\n"
    with pytest.raises(TraceError, match="lists of 3 entries") as raised:
        read(text, pattern=PATTERN)
    assert "header.nodes = a, b, c" in raised.value.help
    mapping = f"pattern = {PATTERN}\nnode = node\nvc = vc\nheader.nodes = ann, cid, bob\n"
    (trace,) = read(text, mapping=mapping)
    assert trace.events[1].vector == {"ann": 1, "cid": 0, "bob": 1}
    native = '{"format":"dscheck-trace/1","nodes":["bob","ann"]}\n{"node":"ann","vc":[0,1]}\n'
    assert read(native)[0].events[0].vector == {"bob": 0, "ann": 1}


@pytest.mark.parametrize(
    ("text", "found"),
    [
        (GOVECTOR, [("a", 1, None, "Initialization Complete"), ("a", 2, None, "INFO-got it")]),
        ('1512325892123456789 my node {"my node":1}\nx\n', [("my node", 1, 1512325892123456789, "x")]),
        ('1512325892123456789 x\nmain {"main":1}  \n', [("main", 1, 1512325892123456789, "x")]),
        ("a {'a': 1}\nx\n", [("a", 1, None, "x")]),
        ('\n\nx y\na {"a":1}\n', [("a", 1, None, "x y")]),
    ],
)
def test_clock_formats_are_auto_detected(text: str, found: list[tuple[str, int, int | None, str]]) -> None:
    (trace,) = read(text)
    assert trace.format == "shiviz"
    assert [(event.node, event.seq, event.time, event.action) for event in trace.events] == found


def test_govector_appends_executions_and_logs_the_first_event_only_once() -> None:
    later = GOVECTOR.partition("Complete\n")[2].replace(', "b":1', "")
    first, second = read(f" \n=== Execution #1  ===\n{GOVECTOR} \n=== Execution #2  ===\n{later}")
    assert (first.name, second.name) == ("log (1)", "log (2)")
    assert (first.header.gaps, second.header.gaps) == (False, True)
    assert check(second).outcome is TraceOutcome.ACCEPTED


def test_processes_of_one_run_may_append_to_the_same_file() -> None:
    begun = " \n=== Execution #Thu Apr  3 10:00:00 UTC 2025  ===\n"
    later = 'b {"b":2}\nsend\na {"a":3, "b":2}\nreceive\n'
    (trace,) = read(begun + GOVECTOR.replace(', "b":1', "") + begun + later)
    assert (len(trace.events), trace.header.gaps) == (4, True)
    assert check(trace).outcome is TraceOutcome.ACCEPTED


def test_only_whole_lines_separate_executions() -> None:
    head = "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n=== (?<trace>.*) ===\n"
    events = 'a {"a":1}\nstart\na {"a":2}\nstate === x === reached\n'
    assert [trace.name for trace in read(f"{head}=== one ===\n{events}=== two ===\n{events}")] == [
        "log (one)",
        "log (two)",
    ]
    assert [len(trace.events) for trace in read(f"{head}run: === one === begins\n{events[:16]}")] == [1]
