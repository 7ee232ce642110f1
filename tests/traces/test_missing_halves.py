"""With `gaps`, an operation may lack its invocation or its completion, in any format and at any position."""

import pytest

import dscheck
from dscheck.traces.checks.windows import histories

# Each word is a process, `i` for an invocation or the first letter of an outcome, and a value.
IDS = {
    "a failure first": "2f 0i 0o41 1i 1o{}",
    "a failure in the middle": "0i 0o41 0f 1i 1o{}",
    "a timeout": "0i 0o41 2t 1i 1o{}",
    "a result first": "0o41 1i 1o{}",
    "a result in the middle": "0i 0o41 0o{} 0i 0o7",
    "two results in a row": "0i 0o7 0o41 0o{}",
    "no completion": "0i 0i 0o41 1i 1o{}",
}
TYPES = {"i": "invoke", "o": "ok", "f": "fail", "t": "info"}


def outcome(tmp_path, lines, **options):
    path = tmp_path / "history.edn"
    path.write_text("".join(f"{{{line}}}\n" for line in lines), "utf-8")
    (result,) = dscheck.verify(path, **options).traces
    return result.outcome.value


def generated(words):
    return [f":process {one[0]} :type :{TYPES[one[1]]} :f :generate :value {one[2:] or 'nil'}" for one in words.split()]


@pytest.mark.parametrize("words", IDS.values(), ids=IDS)
@pytest.mark.parametrize(
    ("last", "expected"), [(41, "rejected"), pytest.param(42, "accepted", marks=pytest.mark.second_tier)]
)
def test_the_recorded_ids_are_checked(tmp_path, words, last, expected):
    assert outcome(tmp_path, generated(words.format(last)), workload="unique-ids", gaps=True) == expected


def test_without_gaps_a_missing_invocation_leaves_the_history_unknown(tmp_path):
    assert outcome(tmp_path, generated("2f 0i 0o41 1i 1o42"), workload="unique-ids") == "unknown"


def test_a_read_of_a_missing_write_is_not_rejected(tmp_path):
    events = [(2, "fail", "write", 9), (0, "invoke", "write", 1), (0, "ok", "write", 1)]
    events += [(0, "invoke", "read", "nil"), (0, "ok", "read", 5)]
    lines = [f":process {process} :type :{kind} :f :{f} :value {value}" for process, kind, f, value in events]
    assert outcome(tmp_path, lines, checks=["linearizability"], gaps=True) == "unknown"


@pytest.mark.parametrize("completion", ["write :value [7 5]", "read :value [1 2]"], ids=["key", "function"])
@pytest.mark.parametrize(
    ("last", "expected"), [(2, "accepted"), pytest.param(1, "rejected", marks=pytest.mark.second_tier)]
)
def test_a_gap_may_join_the_halves_of_two_operations(tmp_path, completion, last, expected):
    """The write of 3 has failed, and the lines with that failure and with the next invocation are missing."""
    lines = [f":process 1 :type :{kind} :f :write :value [1 {value}]" for value in (1, 2) for kind in ("invoke", "ok")]
    lines += [":process 0 :type :invoke :f :write :value [1 3]", f":process 0 :type :ok :f :{completion}"]
    lines += [":process 1 :type :invoke :f :read :value [1 nil]", f":process 1 :type :ok :f :read :value [1 {last}]"]
    assert outcome(tmp_path, lines, checks=["linearizability"], gaps=True) == expected


@pytest.mark.parametrize(("result", "expected"), [(3, "unknown"), (1, "rejected")], ids=["missing write", "stale read"])
def test_a_gap_may_hide_both_halves_of_a_write(tmp_path, result, expected):
    lines = [f":process 0 :type :{kind} :f :write :value {value}" for value in (1, 2) for kind in ("invoke", "ok")]
    lines += [":process 1 :type :invoke :f :read :value nil", f":process 1 :type :ok :f :read :value {result}"]
    assert outcome(tmp_path, lines, checks=["linearizability"], gaps=True) == expected
    assert outcome(tmp_path, lines, checks=["linearizability"]) == "rejected"


def test_rejection_of_a_workload_is_not_revised_for_gaps(tmp_path, monkeypatch):
    monkeypatch.setattr(histories, "confirmed", lambda *_: pytest.fail("the check has allowed for the gaps"))
    assert outcome(tmp_path, generated("0i 0o41 1i 1o41"), workload="unique-ids", gaps=True) == "rejected"


def operations(text):
    """Expand `0 invoke write 1, …`."""
    events = (event.split(" ", 3) for event in text.split(", "))
    return [f":process {process} :type :{kind} :f :{f} :value {value}" for process, kind, f, value in events]


@pytest.mark.parametrize(
    ("first", "written", "completion", "expected"),
    [
        (1, 2, "fail write 3", "accepted"),
        (1, 2, "ok write 3, 0 invoke write 4, 0 ok write 4", "accepted"),
        (1, 2, "ok write 2, 0 invoke write 4, 0 ok write 4", "rejected"),
        (1, 2, "fail write 2", "rejected"),
        (1, 2, "fail write nil", "rejected"),
        (1, 2, 'fail write "timeout"', "rejected"),
        ('"v1"', '"v9"', 'fail write "v10"', "accepted"),
        ('"v1"', '"v2"', 'fail write "timeout"', "rejected"),
    ],
)
def test_completion_with_another_argument_is_of_another_operation(tmp_path, first, written, completion, expected):
    text = f"0 invoke write {first}, 0 ok write {first}, 0 invoke write {written}, 0 {completion}"
    lines = operations(f"{text}, 1 invoke read nil, 1 ok read {written}")
    assert outcome(tmp_path, lines, gaps=True) == expected


@pytest.mark.parametrize(
    ("first", "options", "expected"),
    [
        ("0 invoke txn [[:append 4 17]], 0 fail txn [[:append 4 18]]", {"isolation": "read-committed"}, "accepted"),
        ("0 invoke txn [[:append 4 17]], 0 fail txn [[:append 4 17]]", {"isolation": "read-committed"}, "rejected"),
        ("0 fail txn [[:append 4 17]]", {"isolation": "read-committed"}, "rejected"),
        ("0 ok txn [[:append 4 17]]", {"isolation": "read-committed"}, "accepted"),
        ("0 fail txn [[:append 4 17]]", {}, "rejected"),
        ("0 ok txn [[:append 4 17]]", {}, "unknown"),
        ("0 ok txn [[:append 4 17]]", {"isolation": "strict-serializable"}, "unknown"),
    ],
)
def test_completion_of_a_transaction_needs_no_invocation(tmp_path, first, options, expected):
    assert outcome(tmp_path, operations(f"{first}, 1 ok txn [[:r 4 [17]]]"), gaps=True, **options) == expected


@pytest.mark.parametrize(
    ("update", "read", "result"),
    [
        ("txn [[:append 7 41]]", "txn [[:r 7 nil]]", "txn [[:r 7 [41]]]"),
        ("txn [[:w 7 41]]", "txn [[:r 7 nil]]", "txn [[:r 7 41]]"),
        ("append 41", "read nil", "read [41]"),
        ('append "ab"', "read nil", 'read "ab"'),
        ("add 41", "read nil", "read #{41}"),
    ],
)
def test_failed_update_that_was_read_is_named(tmp_path, update, read, result):
    lines = operations(f"0 invoke {update}, 0 fail {update}, 1 invoke {read}, 1 ok {result}")
    (tmp_path / "history.edn").write_text("".join(f"{{{line}}}\n" for line in lines), "utf-8")
    (finding,) = dscheck.verify(tmp_path / "history.edn", checks=["linearizability"]).traces[0].findings
    assert "recorded as failed" in finding.reason
    assert "--initial" not in finding.reason
