"""Every algorithm refutes a minimal illegal history, and a history that a model cannot interpret is unknown."""

from dataclasses import replace

import pytest

from dscheck.traces.checks import linearizability, sequential
from dscheck.traces.events.history import history_of
from dscheck.traces.histories.linearizability import native_search
from dscheck.traces.histories.linearizability.checker import decide
from dscheck.traces.histories.linearizability.partitioning import partition
from dscheck.traces.histories.linearizability.result import is_linearization
from dscheck.traces.histories.linearizability.revisions import by_revision
from dscheck.traces.histories.linearizability.shortcuts import shortcut_for
from dscheck.traces.histories.models.catalogue import object_named
from dscheck.traces.histories.models.object_type import Assumptions
from dscheck.traces.options import VerifyOptions
from tests.support.fixtures.history_notation import history
from tests.support.fixtures.history_traces import check


def only_partition(model, text, initial=None, *, null_is_wildcard=False):
    assumed = Assumptions(initial, null_is_wildcard=null_is_wildcard)
    [part] = partition(history_of(history(text).events).effective, object_named(model), assumed)
    return part


ILLEGAL = [
    ("register", "write 1; read -> 2"),
    ("register", 'write; read -> ""'),
    ("cas-register", "write 1; cas [1,2] -> 0"),
    ("cas-register", "write 1; cas [2,2] -> true"),
    ("cas-register", "write 1; cas [2,3] -> true"),
    ("cas-register", 'cas ["",""] -> true; read'),
    ("kv", "delete -> true"),
    ("kv", "write 1; delete -> false"),
    ("kv", 'append "a"; read -> 7'),
    ("kv", 'append "a"; append "b"; append "c"; read -> "ab" | read -> "ac"'),
    ("counter", "add 1; read"),
    ("counter", "add 2 -> 3"),
    ("counter", "add 1; fetch-add 1 -> 2"),
    ("counter", "add 0.5; add 0.5; read -> 0"),
    ("set", "add 1; read"),
    ("set", "add 1 -> false; read -> [1]"),
    ("set", "read -> [1]"),
    ("set", "add 1 | add 2 | read -> [1] | read -> [2]"),
    ("set", "add 1; add 1 -> true; read -> [1]"),
    ("set", "add 1; remove 1 ?; read -> []; read -> [1]"),
    ("element-set", "add 1; contains 1 -> false"),
    ("element-set", "contains 1 -> true"),
    ("element-set", "add 1; add 1 -> true"),
    ("element-set", "add 1; remove 1 -> false"),
    ("lock", "acquire; acquire"),
    ("lock", "acquire -> false"),
    ("lock", "acquire 5 -> 0"),
    ("lock", "release"),
    ("owned-lock", "acquire; release -> false"),
    ("owned-lock", "acquire; b: release"),
    ("queue", "dequeue -> 1"),
    ("queue", "enqueue 1; dequeue"),
    ("queue", "enqueue 1; dequeue -> 1; dequeue -> 1"),
    ("stack", "push 1; pop"),
    ("stack", "push 1; push 2; push 3; pop ?; pop -> 1; pop -> 2"),
    ("stack", "push 1; push 2; pop -> 1; pop -> 2"),
    ("multi-register", 'txn -> [["w","x",1],["r","x",2]]'),
]


@pytest.mark.parametrize(("model", "text"), ILLEGAL)
def test_no_algorithm_accepts_an_illegal_history(model, text):
    part = only_partition(model, text)
    assert decide([part], shortcuts=False, native=False)[0].linearizable is False
    assert not is_linearization(part, range(len(part)))
    for result in (shortcut_for(part), *(native_search.search_natively([part], 1_000) or ())):
        assert result is None or result.linearizable is False


@pytest.mark.parametrize(
    ("order", "is_valid"),
    [([0, 1, 2], True), ([0, 1], False), ([0, 1, 2, 2], False), ([1, 2, 0], False), ([0, 2, 1], False)],
)
def test_linearization_has_each_operation_once_in_a_legal_real_time_order(order, is_valid):
    assert is_linearization(only_partition("register", "write 1; write 2 | read -> 2"), order) is is_valid


@pytest.mark.parametrize(
    ("module", "model", "text"),
    [
        ("zones", "register", "write 1; read -> 1"),
        ("growing_sets", "set", "add 1; read -> [1]"),
        ("queues", "queue", "enqueue 1; dequeue -> 1"),
        ("stacks", "stack", "push 1; pop -> 1"),
    ],
)
def test_special_case_accepts_only_an_order_that_replays(module, model, text, monkeypatch):
    part = only_partition(model, text)
    assert shortcut_for(part).linearizable
    monkeypatch.setattr(f"dscheck.traces.histories.linearizability.{module}.is_linearization", lambda *_: False)
    assert shortcut_for(part) is None


@pytest.mark.parametrize(
    ("model", "text", "initial"),
    [
        ("register", "write 1; read -> 2", 0),
        ("multi-register", 'txn -> [["r","x",2]]', {"x": 1}),
        ("multi-register", 'txn -> [["w","y",1]]; txn -> [["r","y",null]]', {"x": 1}),
    ],
)
def test_only_null_from_a_filled_register_is_a_wildcard(model, text, initial):
    assert decide([only_partition(model, text, initial, null_is_wildcard=True)])[0].linearizable is False


def test_count_that_may_overflow_is_not_searched_natively():
    assert native_search.search_natively([only_partition("counter", f"add {2**62}")], 1_000) is None


def test_revisions_do_not_excuse_a_stale_read():
    trace = history("write 1; write 2; read -> 1")
    numbered = zip(trace.events, [1, 1, 2, 2, 1, 1], strict=True)
    events = [replace(event, other={"revision": number}) for event, number in numbered]
    [part] = partition(history_of(events).effective, object_named("register"), Assumptions())
    assert by_revision(part) is None


def test_null_in_a_transaction_is_no_wildcard_by_default():
    assert decide([only_partition("multi-register", 'txn -> [["r","x",null]]', {"x": 1})])[0].linearizable is False


UNCLEAR = [
    ("register", "write 1 -> 7; read -> 1", {}),
    ("register", "write 1 -> false; read -> 1", {"ignored_results": ("write",)}),
    ("cas-register", "cas [null,1] -> 7; read -> 1", {}),
    ("cas-register", 'write "a"; cas "ab"; read -> "b"', {}),
    ("cas-register", "write 1; cas [1,2,3]; read -> 2", {}),
    ("kv", "append; read -> [null]", {}),
    ("counter", 'add "1"; read -> 1', {}),
    ("kv", "write 1; delete -> 7; read", {}),
    ("counter", 'add 1 -> "busy"; read -> 1', {}),
    ("counter", 'add 2 -> 2; add 1 -> 3; add 1 -> "busy"; read -> 4', {}),
    ("counter", "add 1 -> false; read -> 1", {"ignored_results": ("add",)}),
    ("counter", "incrby 1 -> 1 | incrby 2 | read -> 2", {}),
    ("cas-register", "write 1; cas [1,2] ?", {}),
    ("set", "add 1; read -> [1,1]", {}),
    ("set", 'add "a"; read -> "a"', {}),
    ("set", 'read -> ["a"]', {"initial": "a"}),
    ("set", 'add 1 -> "busy"; read -> [1]', {}),
    ("element-set", 'add 1; contains 1 -> true; contains 2 -> "yes"', {}),
    ("lock", 'acquire -> "busy"; release', {}),
    ("lock", "release", {"initial": 7}),
    ("queue", 'enqueue 1 -> "full"; dequeue -> 1', {}),
    ("queue", "enqueue 1 -> false; dequeue -> 1", {"ignored_results": ("enqueue",)}),
    ("queue", "enqueue; dequeue; enqueue 1; dequeue -> 1", {}),
    ("queue", "dequeue -> 1", {"initial": [1, None]}),
    ("queue", "dequeue -> 1", {"initial": {1, 2}}),
    ("queue", "enqueue 1; drain -> [1,null]", {}),
    ("multi-register", 'txn [["w","x",1]] -> "aborted"; txn -> [["r","x",1]]', {}),
    ("multi-register", 'txn -> [["r","x",1]]', {"initial": {"x": 1, ":x": 2}}),
    ("multi-register", 'txn -> [["r","x",null]]', {"initial": 1}),
    ("multi-register", 'txn ["rxy"] -> ["rxy"]', {}),
]


@pytest.mark.parametrize(("model", "text", "options"), UNCLEAR)
def test_value_that_the_model_cannot_interpret_is_unknown(model, text, options):
    finding = check(history(text), model, **options)
    assert finding.outcome == "unknown" or (finding.outcome == "accepted" and finding.evidence.omissions)


def test_transactions_are_not_checked_against_another_model():
    trace = history('txn -> [["w","x",1]]; txn -> [["r","x",1]]')
    assert linearizability.DEFINITION.run(trace, VerifyOptions(model="queue")).outcome == "not_asked"


def test_null_is_a_wildcard_only_in_a_history_of_jepsen():
    assert check(history("read; read -> 0"), initial=0).outcome == "rejected"


def test_wildcard_reads_are_no_success():
    finding = check(replace(history("read"), format="jepsen"), initial=0)
    assert [omission.kind for omission in finding.evidence.omissions] == ["no success"]


def test_completion_with_another_key_is_an_omission():
    trace = history("write@x 1; read@x -> 1")
    *events, last = (replace(event, op=str((event.seq + 1) // 2)) for event in trace.events)
    assert check(replace(trace, events=(*events, replace(last, key="y")))).evidence.omissions


def test_guessed_type_does_not_excuse_a_failed_comparison():
    trace = history('write 1; cas ["1",2] -> false')
    assert not check(trace).evidence.omissions
    assert check(replace(trace, is_guessed=True)).evidence.omissions


@pytest.mark.parametrize("text", ["read -> 1; write 1 ?; write 2", "add 1 ?; read -> 2"])
def test_indeterminate_operation_takes_effect_once_and_after_the_earlier_ones_of_its_process(text):
    trace = replace(history(text), has_header=True)
    assert sequential.run(trace, VerifyOptions()).outcome == "rejected"


def test_sequential_search_that_reaches_its_limit_is_unknown(monkeypatch):
    monkeypatch.setattr(sequential, "NODES", 1)
    trace = replace(history("write 1; write 2; read -> 1"), has_header=True)
    assert sequential.run(trace, VerifyOptions()).outcome == "unknown"


@pytest.mark.parametrize(
    ("model", "text", "initial", "is_linearizable"),
    [
        ("queue", "dequeue -> 1; dequeue", [1, 1], False),
        ("queue", "dequeue -> 1; dequeue -> 1", [1, 1], True),
        ("set", "add 1 -> true; read -> [1]", [1], False),
        ("kv", 'append "a"; append "a"; read -> "a"', None, False),
        ("kv", 'append "a"; append "a"; read -> "aa"', None, True),
    ],
)
def test_repeated_value_is_not_taken_for_a_unique_one(model, text, initial, is_linearizable):
    assert decide([only_partition(model, text, initial)])[0].linearizable is is_linearizable


def with_field(trace, name, *values):
    """Give both events of each operation of a sequential history its value of a field."""
    events = (replace(event, **{name: values[at // 2]}) for at, event in enumerate(trace.events))
    return replace(trace, events=tuple(events))


CAVEATS = {
    "two locks": (with_field(history("write 1; read -> 1"), "lock", "L", "M"), "differ in `lock`"),
    "two databases": (history('txn@a -> [["w","x",1]]; txn@b -> [["r","x",1]]'), "one database"),
    "echoed token": (history("acquire 0 -> 1; release 0 -> 0"), "echoes"),
    "echoed flags": (history("add 1 -> 1; add 0 -> 0; read -> [0,1]"), "echoes"),
}


@pytest.mark.parametrize(("trace", "phrase"), CAVEATS.values(), ids=CAVEATS)
def test_acceptance_states_how_it_read_the_history(trace, phrase):
    finding = check(trace)
    assert finding.outcome == "accepted"
    assert any(phrase in assumption for assumption in finding.assumptions)
