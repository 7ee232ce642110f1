"""A single-process spec serves as the sequential specification of a history."""

import json
from contextlib import chdir
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import dscheck
from dscheck import verify
from dscheck.base.source import SourceFile
from dscheck.conformance.spec_actions import NotAnObject
from dscheck.conformance.spec_object import SpecObjects
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.run_settings import system_as_declared
from dscheck.traces.checks import sequential
from dscheck.traces.checks.linearizability import by_search
from dscheck.traces.events.event import Trace
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import partition
from dscheck.traces.histories.models.catalogue import object_named
from dscheck.traces.histories.models.object_type import Assumptions, ObjectType, Unknown
from dscheck.traces.options import VerifyOptions
from dscheck.verification.deciding.specs import STEPPER
from tests.support.fixtures.history_notation import history
from tests.support.fixtures.history_traces import check, history_trace, sequential_trace
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.generators.small_histories import CALLS, traces
from tests.support.oracles.linearizability import has_order
from tests.support.oracles.operation_pairing import checked_history

SPECS = Path(__file__).parents[3] / "specs"
ACCEPTED, REJECTED, UNKNOWN = TraceOutcome.ACCEPTED, TraceOutcome.REJECTED, TraceOutcome.UNKNOWN


def made(text: str, **constants: str) -> SpecObjects:
    checked = read_spec(SourceFile("test.dsc", text))
    return SpecObjects(system_as_declared(checked, constants), STEPPER)


def spec_object(name: str, words: dict[str, str] | None = None, **constants: str) -> ObjectType:
    return made((SPECS / f"{name}.dsc").read_text("utf-8"), **constants).object(words or {})


REGISTER = spec_object("read_write_register")
STACK = spec_object("stack_object", DEPTH="12")


@pytest.mark.second_tier
@pytest.mark.parametrize("built_in", ["cas-register", "stack"])
def test_spec_agrees_with_the_built_in_model(built_in: str) -> None:
    spec = {"cas-register": REGISTER, "stack": STACK}[built_in]
    verdicts: set[bool | None] = set()

    @given(traces(CALLS[built_in]))
    @settings(max_examples=150, deadline=None)
    def agree(trace: Trace) -> None:
        operations = checked_history(trace).effective
        for own, other in zip(
            partition(operations, spec, Assumptions()),
            partition(
                operations.select(~operations.distinct.where(_says_nothing)),
                object_named(built_in),
                Assumptions(),
            ),
            strict=False,
        ):
            expected = has_order(other)
            assert decide([own], nodes=100_000)[0].linearizable is expected
            assert has_order(own) is expected
            verdicts.add(expected)

    agree()
    assert verdicts == {True, False}


def _says_nothing(operation: Any) -> bool:
    return operation.function == "read" and operation.outcome != "ok"


def amount(most: int) -> st.SearchStrategy[int]:
    return st.integers(1, most)


@pytest.mark.second_tier
@given(traces(st.one_of(
    st.tuples(st.just("deposit"), amount(3), st.none()),
    st.tuples(st.just("withdraw"), amount(3), st.booleans()),
    st.tuples(st.just("look"), st.none(), st.integers(0, 6)),
)))  # fmt: skip
@settings(max_examples=150, deadline=None)
def test_account_spec_agrees_with_brute_force(trace: Trace) -> None:
    for part in partition(checked_history(trace).effective, spec_object("bank_account", MAX="100"), Assumptions()):
        expected = has_order(part)
        assert decide([part], nodes=100_000)[0].linearizable is expected
        assert expected is _solvent(part)


def _solvent(part: Any) -> bool:
    """The same account, written down once more in Python."""

    def step(state: int, call: Any) -> tuple[int, ...]:
        if call.function == "look":
            return (state,) if call.result is Unknown.RESULT or state in call.result else ()
        if call.function == "deposit":
            return (state + call.argument[0],)
        enough = call.argument[0] <= state
        possible = call.result is Unknown.RESULT or enough in call.result
        return (state - call.argument[0] * enough,) if possible else ()

    return has_order(replace(part, object=SimpleNamespace(step=step), initial=0))


LEASE = """protocol Lease "who asks, of what, and a first holder that nobody knows"
process Lease:
    var holder: 0..3? in {none, 2}
    action acquire(caller in {0, 1, 2, 3}, result in {holder == none}):
        if result:
            holder = caller
    action release(caller in {0, 1, 2, 3}):
        require holder == caller
        holder = none
"""


def test_invoking_process_is_passed_as_the_caller() -> None:
    lease = made(LEASE).object({})
    kept = [("n1", "acquire", None, True), ("n2", "acquire", None, False), ("n1", "release", None, None)]
    assert check(sequential_trace(*kept), object_name=lease).outcome is ACCEPTED
    stolen = [*kept[:2], ("n3", "release", None, None)]
    found = check(sequential_trace(*stolen), object_name=lease)
    assert found.outcome is REJECTED
    assert "holder = 1" in found.reason


def test_object_starts_in_exactly_one_of_its_initial_states() -> None:
    lease = made(LEASE).object({})
    assert check(sequential_trace(("n1", "acquire", None, False)), object_name=lease).outcome is ACCEPTED
    both = [("n1", "acquire", None, False), ("n3", "acquire", None, True)]
    assert check(sequential_trace(*both), object_name=lease).outcome is REJECTED
    assert check(sequential_trace(("n1", "acquire", None, False)), object_name=lease, initial=3).outcome is ACCEPTED
    assert check(sequential_trace(("n1", "acquire", None, True)), object_name=lease, initial=3).outcome is REJECTED


STORE = """protocol Store "one object for all keys"
process Store:
    var last: 0..2? = none
    var held: map[0..2, 0..9] = {}
    action put(key in {0, 1, 2}, value in {1, 2, 3}):
        held[key] = value
        last = key
    action newest(result in {last}):
        pass
    action swap(first in {0, 1, 2}, second in {0, 1, 2}):
        require first in held and second in held
        last = second
"""


def test_key_parameter_prevents_partitioning() -> None:
    store = made(STORE).object({})
    calls = [("a", "put", 1, None, 0), ("b", "put", 2, None, 1), ("c", "newest", None, 1)]
    assert check(sequential_trace(*calls), object_name=store).outcome is ACCEPTED
    assert check(sequential_trace(*calls[:2], ("c", "newest", None, 0)), object_name=store).outcome is REJECTED


@pytest.mark.parametrize("argument", [[0, 1], {"second": 1, "first": 0}], ids=["in order", "by name"])
def test_arguments_come_in_their_order_or_by_name(argument: Any) -> None:
    calls = [("a", "put", 1, None, 0), ("b", "put", 2, None, 1), ("c", "swap", argument, None)]
    store = made(STORE).object({})
    assert check(sequential_trace(*calls, ("c", "newest", None, 1)), object_name=store).outcome is ACCEPTED
    assert check(sequential_trace(*calls, ("c", "newest", None, 0)), object_name=store).outcome is REJECTED


def test_operation_names_can_be_aliased() -> None:
    register = spec_object("read_write_register", {"lookup": "read"})
    calls = [("a", "write", 1, None), ("b", "lookup", None, 1)]
    assert check(sequential_trace(*calls), object_name=register).outcome is ACCEPTED
    found = check(sequential_trace(("a", "fetch", None, 1)), object_name=register)
    assert found.outcome is TraceOutcome.NOT_ASKED
    assert "--word fetch=OPERATION" in found.reason


UNFIT = {
    "no value of the parameter": (("a", "write", 17, None), "h.log:1: 17 is not a valid `new` of write in the spec"),
    "too few arguments": (("a", "cas", 1, True), "h.log:1: cas takes expected, new, not 1"),
    "a result that nobody declared": (
        ("a", "write", 1, 3),
        "h.log:2: write returned 3, but in the spec it has no parameter `result`",
    ),
}


@pytest.mark.parametrize("name", UNFIT)
def test_unreadable_operation_is_reported_with_its_line(name: str) -> None:
    call, message = UNFIT[name]
    for question in (by_search, sequential.run):
        found = question(sequential_trace(call), VerifyOptions(object=REGISTER))
        assert found.outcome is UNKNOWN
        assert found.reason.startswith(message)


def test_a_result_that_the_object_never_has_is_refused() -> None:
    assert check(sequential_trace(("a", "read", None, 17)), object_name=REGISTER).outcome is REJECTED
    assert check(sequential_trace(("a", "read", None, "x")), object_name=REGISTER).outcome is REJECTED


def test_unmatched_initial_value_is_reported() -> None:
    found = check(sequential_trace(("a", "read", None, 1)), object_name=REGISTER, initial={"colour": 3})
    assert found.outcome is UNKNOWN
    assert "expected a value for each of value" in found.reason


def test_an_object_that_is_too_small_does_not_refute() -> None:
    """Three values go onto a stack of two."""
    calls = [("a", "push", value, None) for value in (1, 2, 3)]
    small = made((SPECS / "stack_object.dsc").read_text("utf-8").replace("        require len(items) < DEPTH\n", ""))
    for question in (by_search, sequential.run):
        trace = sequential_trace(*calls, ("a", "push", 1, None))
        found = question(trace, VerifyOptions(object=small.object({})))
        assert (found.outcome, found.kind) == (UNKNOWN, "bounds")
        assert "--set CONST=VALUE" in found.reason
    assert check(sequential_trace(*calls), object_name=small.object({})).outcome is ACCEPTED


ACTS = "    action a:\n        pass\n"
NO_OBJECTS = {
    "several processes": (f"process P[2]:\n{ACTS}", "without brackets"),
    "timers": (f"process P:\n    timer t\n{ACTS}        start t\n    on timeout t:\n        pass\n", "timeout t"),
    "nobody acts": ("process P:\n    var x: 0..1 = 0\n", "no process with actions"),
    "two": (f"process P:\n{ACTS}process Q:\n{ACTS}", "more than one process"),
}


@pytest.mark.parametrize("name", NO_OBJECTS)
def test_unsuitable_spec_is_rejected_with_a_reason(name: str) -> None:
    text, reason = NO_OBJECTS[name]
    with pytest.raises(NotAnObject, match=reason.replace("(", "\\(")):
        made(f'protocol X "x"\n{text}')


@pytest.mark.second_tier
def test_both_options_name_the_object(tmp_path: Path) -> None:
    lines = [
        '{"node":"a","kind":"invoke","f":"write","value":1}',
        '{"node":"a","kind":"ok","f":"write"}',
        '{"node":"b","kind":"invoke","f":"read"}',
        '{"node":"b","kind":"ok","f":"read","value":2}',
    ]
    file = tmp_path / "h.jsonl"
    file.write_text("\n".join(lines) + "\n")
    spec = str(SPECS / "read_write_register.dsc")
    for options in ({"model": spec}, {"spec": spec}, {"spec": spec, "checks": ["linearizability"]}):
        [trace] = verify(file, **options).traces
        found = {finding.check: finding for finding in trace.findings}
        assert found["linearizability"].outcome is REJECTED
        assert found["linearizability"].data["object"] == "ReadWriteRegister"
        assert found.get("conformance", found["linearizability"]).outcome is not UNKNOWN
        assert str(trace.outcome) == "rejected"
    (tmp_path / "r.dsc").write_text(Path(spec).read_text())
    for name in ("model", "spec"):
        file.write_text("\n".join([f'{{"format":"dscheck-trace/1","{name}":"r.dsc"}}', *lines]) + "\n")
        [trace] = verify(file).traces
        assert [finding.check for finding in trace.answered] == ["linearizability"]
        assert str(trace.outcome) == "rejected"


def test_operation_without_a_matching_action_is_named(tmp_path: Path) -> None:
    file = tmp_path / "h.jsonl"
    file.write_text('{"node":"a","kind":"invoke","f":"wriet","value":1}\n{"node":"a","kind":"ok","f":"wriet"}\n')
    [trace] = verify(file, spec=str(SPECS / "read_write_register.dsc")).traces
    assert trace.outcome is UNKNOWN
    assert any("no operation wriet" in finding.reason for finding in trace.findings)


@pytest.mark.second_tier
def test_unreadable_model_is_reported(tmp_path: Path) -> None:
    file = tmp_path / "h.jsonl"
    file.write_text('{"node":"a","kind":"invoke","f":"write","value":1}\n')
    for model, reason in (("nowhere.dsc", "cannot be read"), (str(SPECS / "peterson.dsc"), "the model of a history")):
        report = verify(file, model=model)
        assert report.exit_code() == 2
        assert reason in str(report)


@pytest.mark.second_tier
def test_a_history_of_crashed_operations_has_an_order() -> None:
    trace = history_trace(("a", "invoke", "withdraw", 1), ("b", "invoke", "look", None), ("b", "ok", "look", 0))
    assert check(trace, object_name=spec_object("bank_account")).outcome is ACCEPTED


OWNER = """protocol Owner
process Lock:
    var holder: 0..9? = none
    action acquire(caller in 0..9) when holder == none:
        holder = caller
    action release(caller in 0..9) when holder == caller:
        holder = none
    action give(to in 0..9):
        holder = to
"""


@pytest.mark.parametrize(
    ("calls", "outcome", "text"),
    [
        ([("east-1", "acquire", None), ("east-1", "release", None)], "accepted", ""),
        ([("east-1", "acquire", None), ("west-2", "release", None)], "rejected", ""),
        ([("east-1", "acquire", None), ("west-1", "release", None)], "unknown", "different clients"),
        ([("1", "acquire", None), ("c01", "release", None)], "unknown", "different clients"),
        ([("c1", "acquire", 5)], "unknown", "takes no argument, not 5"),
        ([("c1", "give", {"to": 2}), ("c2", "release", None)], "accepted", ""),
        ([("c1", "give", {"to": 2, "until": 9})], "unknown", "give takes to, not"),
    ],
)
def test_callers_and_arguments_reach_the_spec_or_are_reported(calls, outcome, text, tmp_path):
    spec = tmp_path / "owner.dsc"
    spec.write_text(OWNER)
    records = [
        {"node": node, "kind": kind, "f": function, "value": value if kind == "invoke" else None}
        for node, function, value in calls
        for kind in ("invoke", "ok")
    ]
    [finding] = dscheck.verify(records, model=str(spec), checks="linearizability").traces[0].findings
    assert finding.outcome == outcome, finding.reason
    assert text in finding.reason


SHAPES = """protocol Shapes
type Slot = 0..3
record Pair(a: 0..3, b: 0..3)
process Box:
    var holder: Slot? = 0
    action holds(result in {holder}):
        pass
    action pair(result in {Pair(1, 2)}):
        pass
    action members(result in {{3}}):
        pass
"""


@pytest.mark.parametrize(
    ("function", "result", "text"),
    [("pair", {}, "some of its fields"), ("pair", {"a": 1}, "some of its fields"), ("members", 1, "its length")],
)
def test_an_acceptance_says_that_a_value_is_recorded_in_part(function: str, result: Any, text: str) -> None:
    finding = check(sequential_trace(("a", function, None, result)), object_name=made(SHAPES).object({}))
    assert (finding.outcome, text in finding.reason) == (ACCEPTED, True), finding.reason


def test_the_initial_value_may_be_none() -> None:
    trace = sequential_trace(("a", "holds", None, 0))
    assert check(trace, object_name=made(SHAPES).object({}), initial=None).outcome is REJECTED


def test_a_word_takes_any_spelling_of_an_action() -> None:
    trace = sequential_trace(("a", "holds", None, 0))
    assert check(trace, object_name=made(SHAPES).object({"holds": "Pair"})).outcome is not ACCEPTED


ORACLE = """protocol Oracle
process Source:
    clock lamport
    var last: stamp? = none
    action take:
        last = now
    action look(result in {last}):
        pass
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(("stamps", "outcome"), [((0, 0), REJECTED), ((1, 1), REJECTED), ((1, 2), ACCEPTED)])
def test_timestamps_keep_their_values(stamps: tuple[int, ...], outcome: TraceOutcome) -> None:
    calls = (call for stamp in stamps for call in [("a", "take", None, None), ("a", "look", None, stamp)])
    assert check(sequential_trace(*calls), object_name=made(ORACLE).object({})).outcome is outcome


HOLDER = """protocol Holder
process Client[3]:
    var idle: bool = true
process Lock:
    var owner: Client? = none
    action acquire(caller in Client):
        owner = caller
    action holder(result in {owner}):
        pass
"""


@pytest.mark.parametrize(
    ("result", "outcome"),
    one_healthy([("c1", ACCEPTED), ("1", ACCEPTED), ("Client[1]", ACCEPTED), ("Client", REJECTED), ("-1", REJECTED)]),
)
def test_a_result_names_a_process(result: str, outcome: TraceOutcome) -> None:
    trace = sequential_trace(("c1", "acquire", None, None), ("c2", "holder", None, result))
    finding = check(trace, object_name=made(HOLDER).object({}))
    assert finding.outcome is outcome


@pytest.mark.parametrize(
    ("variable", "initial", "outcome"),
    one_healthy(
        [
            ("set[0..3] = {1}", {}, REJECTED),
            ("map[0..3, 0..3] = {1: 1}", {}, REJECTED),
            ("map[0..3, 0..3] = {}", {"1": 2}, ACCEPTED),
            ("set[0..3] = {}", {"held": [1]}, ACCEPTED),
            ("set[0..3] = {1}", None, ACCEPTED),
        ]
    ),
)
def test_the_initial_value_applies(variable: str, initial: Any, outcome: Any) -> None:
    text = f"protocol P\nprocess S:\n    var held: {variable}\n    action has(result in {{1 in held}}):\n        pass\n"
    finding = check(sequential_trace(("a", "has", None, True)), object_name=made(text).object({}), initial=initial)
    assert finding.outcome == outcome


MODES = """protocol Modes
enum Mode = idle | busy
process Client[2]:
    var up: bool = true
process Store:
    var owner: Client? = none
    var items: set[1..1] = {}
    var mode: Mode = idle
    action change(before in Mode, after in Mode):
        mode = after
"""


@pytest.mark.parametrize(
    ("initial", "argument", "text"),
    [
        ({"items": 1}, ["idle", "busy"], "by its length"),
        ({"mode": {"busy": 3}}, ["idle", "busy"], "not a valid initial value"),
        ({"mode": "busy"}, {"busy": None}, "takes before, after"),
    ],
)
def test_initial_values_and_arguments_are_not_guessed_silently(initial: Any, argument: Any, text: str) -> None:
    trace = sequential_trace(("a", "change", argument, None))
    assert text in check(trace, object_name=made(MODES).object({}), initial=initial).reason


@pytest.mark.second_tier
def test_a_spec_that_is_no_object_leaves_the_model_of_the_header_in_force(tmp_path: Path) -> None:
    once = "protocol Once\nprocess P:\n    var x: 0..1 = 0\n    action write(v in 0..1) when x == 0:\n        x = v\n"
    (tmp_path / "once.dsc").write_text(once)
    (tmp_path / "nodes.dsc").write_text("protocol Nodes\nprocess N[2]:\n    action tick:\n        pass\n")
    write = "".join(f'{{"node": "N[0]", "kind": "{kind}", "f": "write", "value": 1}}\n' for kind in ("invoke", "ok"))
    (tmp_path / "a.jsonl").write_text('{"format": "dscheck-trace/1", "model": "once.dsc"}\n' + write * 2)
    assert dscheck.verify(tmp_path / "a.jsonl", spec=tmp_path / "nodes.dsc").outcome == "rejected"


@pytest.mark.parametrize(("name", "outcome"), [("C.x", REJECTED), ("P.x", ACCEPTED), ("x", ACCEPTED)])
def test_an_initial_value_is_for_the_process_that_it_names(name: str, outcome: TraceOutcome) -> None:
    variable = "    var x: 0..3 = 0\n"
    text = f"protocol D\nprocess C:\n{variable}process P:\n{variable}    action read(result in {{x}}):\n        pass\n"
    model = made(text).object({}, {name: 2})
    assert check(sequential_trace(("a", "read", None, 2)), object_name=model).outcome is outcome


ONCE = """protocol Once
const N = 1 in 1..3
process P:
    var value: 0..3 = 0
    var limit: 0..3 = 1
    action write(v in 0..3) when value < limit:
        value = v
"""
WRITES = [("a", "write", 1, None), ("a", "write", 2, None), ("a", "read", None, 2)]


def verified(folder: Path, text: str, calls: Any, header: dict[str, Any], **options: Any) -> tuple[int, str]:
    """Return the exit code and the report for sequential calls. The spec is `m.dsc`, in the working directory."""
    (folder / "m.dsc").write_text(text)
    records = [{"format": "dscheck-trace/1", **header}]
    for node, function, *values in calls:
        pairs = zip(("invoke", "ok"), values, strict=True)
        records += [{"node": node, "kind": kind, "f": function, "value": value} for kind, value in pairs]
    (folder / "h.jsonl").write_text("".join(f"{json.dumps(record)}\n" for record in records))
    with chdir(folder):
        report = verify("h.jsonl", **options)
    return report.exit_code(), " ".join(str(report).split())


@pytest.mark.parametrize(
    ("header", "options", "code", "text"),
    [
        ({"spec": "gone.dsc"}, {"checks": "linearizability"}, 2, "cannot be read"),
        ({"spec": "m.dsc"}, {"checks": "linearizability", "constants": {"N": 9}}, 2, "1..3"),
        ({"spec": "m.dsc", "check": "big"}, {"checks": "linearizability"}, 2, "no check named big"),
        ({"spec": "gone.dsc"}, {"checks": "linearizability", "model": "register"}, 0, "(register)"),
        ({"spec": str(SPECS / "peterson.dsc")}, {"checks": "linearizability"}, 0, "(register)"),
        ({"model": "m.dsc"}, {"checks": "session-guarantees", "spec": "m.dsc"}, 3, "no step"),
        ({"model": "m.dsc"}, {"checks": "session-guarantees"}, 0, "session-guarantees"),
    ],
)
def test_a_named_model_is_never_dropped_silently(header, options, code, text, tmp_path):
    actual, report = verified(tmp_path, ONCE, WRITES, header, **options)
    assert (actual, text in report) == (code, True), report


@pytest.mark.parametrize(("initial", "code"), [({"value": 1}, 1), ({"value": 1, "limit": 2}, 0)])
def test_the_header_sets_a_variable_called_value_among_others(initial, code, tmp_path):
    actual, report = verified(tmp_path, ONCE, WRITES[:1], {"model": "m.dsc", "init": initial})
    assert (actual, "no value of the spec" in report) == (code, False), report


@pytest.mark.parametrize("source", ["header", "option"])
def test_an_acceptance_says_that_nodes_are_not_assigned_to_callers(source, tmp_path):
    given = {"processes": {"c1": "Client[2]"}}
    header, options = (given, {}) if source == "header" else ({}, given)
    calls = [("c1", "acquire", None, None), ("c2", "holder", None, 1)]
    assert "assignment of nodes" in verified(tmp_path, HOLDER, calls, header, model="m.dsc", **options)[1]


def test_two_clients_do_not_share_a_number_of_different_ranges() -> None:
    model = made(OWNER.replace("release(caller in 0..9)", "release(caller in 1..5)")).object({})
    trace = sequential_trace(("east-1", "acquire", None, None), ("west-1", "release", None, None))
    assert "different clients" in check(trace, object_name=model).reason


@pytest.mark.second_tier
def test_processes_of_two_sets_may_have_the_same_number() -> None:
    text = f"{HOLDER}    action ping(caller in Server):\n        pass\nprocess Server[2]:\n    var up: bool = true\n"
    trace = sequential_trace(("c1", "acquire", None, None), ("s1", "ping", None, None))
    assert check(trace, object_name=made(text).object({})).outcome is ACCEPTED


def test_the_only_collection_may_be_named_with_its_process() -> None:
    text = (
        "protocol P\nprocess S:\n    var held: set[0..3] = {}\n    action has(result in {1 in held}):\n        pass\n"
    )
    trace = sequential_trace(("a", "has", None, True))
    assert check(trace, object_name=made(text).object({}), initial={"S.held": [1]}).outcome is ACCEPTED


@pytest.mark.parametrize("step", [1, -1])
def test_two_clients_are_not_an_ordered_process_and_its_number(step: int) -> None:
    text = HOLDER.replace("[3]", "[3] ordered") + "    action release(caller in 0..2):\n        pass\n"
    calls = [("east-1", "acquire", None, None), ("west-1", "release", None, None)][::step]
    assert "different clients" in check(sequential_trace(*calls), object_name=made(text).object({})).reason


@pytest.mark.second_tier
@pytest.mark.parametrize("field", ["model", "spec"])
def test_a_merged_run_uses_the_spec_beside_the_file_that_names_it(field: str, tmp_path: Path) -> None:
    (tmp_path / "old").mkdir()
    verified(tmp_path / "old", ONCE.replace(" when value < limit", ""), [("b", "write", 1, None)], {})
    verified(tmp_path, ONCE, WRITES[:2], {field: "m.dsc"})
    with chdir(tmp_path):
        [trace] = verify(["old/h.jsonl", "h.jsonl"], merge=True).traces
    assert any("impossible" in finding.reason for finding in trace.findings)


@pytest.mark.parametrize(("text", "outcome"), [("False", REJECTED), ("false", REJECTED), ("True", ACCEPTED)])
def test_a_boolean_in_quotes_is_no_echo(text: str, outcome: TraceOutcome) -> None:
    swap = "protocol B\nprocess P:\n    action swap(v in {true, false}, result in {true}):\n        pass\n"
    assert check(sequential_trace(("a", "swap", text, text)), object_name=made(swap).object({})).outcome is outcome


@pytest.mark.parametrize(
    ("header", "options", "applies"),
    [
        ({"spec": "old.dsc"}, {"model": "m.dsc"}, False),
        ({"model": "old.dsc"}, {"model": "m.dsc"}, False),
        ({"model": "old.dsc"}, {"spec": "m.dsc"}, False),
        ({"spec": "old.dsc", "model": "m.dsc"}, {}, False),
        ({"spec": "m.dsc"}, {"model": "m.dsc"}, True),
        ({"model": "m.dsc"}, {}, True),
        ({"model": "register"}, {"model": "m.dsc"}, True),
    ],
)
def test_the_check_of_another_spec_does_not_configure_the_model(header, options, applies, tmp_path):
    text = ONCE.replace("value < limit", "value < N") + "check loose: N = 3 expect holds\n"
    (tmp_path / "old.dsc").write_text(text.replace("Once", "Old"))
    header = {**header, "check": "loose"}
    code, report = verified(tmp_path, text, WRITES[:2], header, checks="linearizability", **options)
    assert (code, "`loose`, which is one of old.dsc" in report) == ((0, False) if applies else (1, True)), report


def test_the_option_replaces_every_spelling_of_a_word_in_the_header(tmp_path):
    text = f"{ONCE}    action skip(v in 0..3):\n        pass\n"
    calls = [("a", "put", 1, None), ("a", "put", 2, None)]
    header = {"words": {"put": "skip", "PUT": "skip"}}
    assert verified(tmp_path, text, calls, header, model="m.dsc", words={"put": "write"})[0] == 1


@pytest.mark.second_tier
@pytest.mark.parametrize("variables", ["value: R = R(0)", "value: R = R(1)\n    var n: 0..3 = 0"])
def test_an_initial_object_gives_the_fields_of_a_record_or_else_variables(variables, tmp_path):
    spec = f"protocol V\nrecord R(n: 0..3)\nprocess P:\n    var {variables}\n    action read(result in {{value.n}}):\n"
    header = {"model": "m.dsc", "init": {"value": {"n": 1}}}
    assert verified(tmp_path, f"{spec}        pass\n", [("a", "read", None, 1)], header)[0] == 0


def test_an_acceptance_says_that_a_bound_is_not_checked(tmp_path):
    text = f"{ONCE}bound never: fired(write) <= 0\n"
    assert "not checked along a history: `never`" in verified(tmp_path, text, WRITES[:1], {}, model="m.dsc")[1]


@pytest.mark.parametrize("option", [{"constants": {"N": 2}}, {"check": "big"}])
def test_an_acceptance_says_that_the_settings_of_an_unused_spec_do_not_apply(option, tmp_path):
    options = {"model": "register", "checks": "linearizability", **option}
    assert "have no effect" in verified(tmp_path, ONCE, WRITES[:1], {"spec": "m.dsc"}, **options)[1]


@pytest.mark.second_tier
def test_the_check_of_a_saved_simulation_configures_its_model_too(tmp_path):
    text = ONCE.replace("value < limit", "value < N") + "check loose: N = 3 expect holds\n"
    (tmp_path / "old.dsc").write_text(text.replace("Once", "Old"))
    header = {"spec": "old.dsc", "sends_only": True, "hidden": [], "check": "loose", "model": "m.dsc"}
    code, report = verified(tmp_path, text, WRITES[:2], header, checks="linearizability")
    assert code == 0, report


VARIANTS = """protocol Variants
record Pair(a: 0..3, b: 0..3)
process Box:
    var status: fine | broken = fine
    var held: 0..3? = none
    action look(result in {status}):
        pass
    action peek(result in {held}):
        pass
    action both(result in {Pair(1, 2)}):
        pass
"""


@pytest.mark.parametrize(
    ("function", "result", "outcome"),
    [
        ("look", {"tag": "fine", "fine": False}, UNKNOWN),
        ("look", {"tag": "fine", "fine": None}, ACCEPTED),
        ("peek", {"tag": "None", "None": 2}, UNKNOWN),
        ("both", {"Pair": {"tag": "Pair", "value": [1, 2], "a": 3}}, UNKNOWN),
        ("both", {"Pair": {"tag": "Pair", "value": [1, 2]}}, ACCEPTED),
    ],
)
def test_no_part_of_a_variant_is_dropped(function: str, result: Any, outcome: TraceOutcome) -> None:
    found = check(sequential_trace(("a", function, None, result)), object_name=made(VARIANTS).object({}))
    assert found.outcome is outcome
    assert ("the spec lacks" in found.reason) is (outcome is UNKNOWN)


@pytest.mark.second_tier
def test_the_header_may_give_a_constant_as_an_initial_value(tmp_path):
    text = ONCE.replace("value < limit", "value < N")
    assert verified(tmp_path, text, WRITES[:2], {"init": {"N": 3}}, model="m.dsc")[0] == 0


TICKS = """protocol Ticks
const N = 1 in 1..3
process Q:
    var n: 0..3 = 0
    action tick when n < N:
        n += 1
invariant low: Q.n < 2
invariant bounded: Q.n <= N
check two: N = 2 expect holds
check sweep: N in 2..3 expect holds
check part: N = 2, only = {bounded} expect holds
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("has_model", [False, True])
@pytest.mark.parametrize(
    ("header", "ticks", "note", "is_said"),
    [
        ({"check": "sweep"}, 1, "Only its first member", True),
        ({"check": "part"}, 2, "leaves these properties unchecked: `low`", True),
    ],
)
def test_the_settings_of_conformance_are_noted_with_or_without_a_model(
    header, ticks, note, is_said, has_model, tmp_path
):
    (tmp_path / "ticks.dsc").write_text(TICKS)
    records = [{"format": "dscheck-trace/1", "spec": str(tmp_path / "ticks.dsc"), "ignore": ["look"], **header}]
    records += [{"node": "Q", "kind": "internal", "action": "tick"}] * ticks
    records += [
        {"node": "Q", "kind": kind, "f": "look", "value": value} for kind, value in [("invoke", None), ("ok", 0)]
    ]
    options = {"model": str(SPECS / "bank_account.dsc")} if has_model else {"checks": "conformance"}
    report = verify(records, **options)
    assert (report.exit_code(), note in " ".join(report.traces[0].notes)) == (0, is_said), str(report)


@pytest.mark.parametrize(("values", "is_said"), [("None | Read", True), ("Write | Read", False)])
def test_a_variant_that_may_be_none_or_a_value_is_named(values, is_said, tmp_path):
    text = f"protocol P\nenum Mode = {values}\nprocess O:\n    var x: Mode? = none\n"
    text += "    action look(result in {x}): pass\n"
    code, report = verified(tmp_path, text, [("a", "look", None, {"tag": "None"})], {}, model="m.dsc")
    assert (code, "may be none or a value" in report) == (0, is_said), report


GATE = made("""protocol Gate
process Client[2]:
    var seen: bool = false
process Door:
    var open: bool = false
    action put(a in 0..1, b in 0..1):
        open = a == b
    action get(result in 0..1) when result == 0:
        pass
    action greet(who in Client):
        pass
""")


@pytest.mark.parametrize("text", ["put [0,1,1]", "get", 'greet "server-1"; greet "worker-1"'])
def test_value_that_the_spec_does_not_account_for_is_unknown(text: str) -> None:
    finding = check(history(text), GATE.object({}))
    assert finding.outcome is UNKNOWN or finding.evidence.omissions


def test_name_of_a_process_set_is_none_of_its_members() -> None:
    assert check(history('greet "Client"'), GATE.object({})).outcome is UNKNOWN


@pytest.mark.parametrize(
    ("actions", "text"),
    [
        ("action put(key in 0..1):\n        pass\n    action get:\n        pass", "get@x"),
        ("action get:\n        pass\n    action Get:\n        pass", "get"),
    ],
    ids=["ignored key", "names that differ in case"],
)
def test_operation_that_fits_no_single_action_is_unknown(actions: str, text: str) -> None:
    model = made(f"protocol P\nprocess Store:\n    {actions}\n").object({})
    assert check(history(text), model).outcome is UNKNOWN
