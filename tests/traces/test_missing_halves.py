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
