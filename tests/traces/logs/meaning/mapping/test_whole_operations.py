"""A record that holds a whole operation is read like its two events.

The keys of the records are no names that dscheck detects, so only the mapping gives them a meaning. Unless a case
changes them, `a` writes 1 from time 1 to 3, and `b` reads it from 4 to 5. Each case names the check that must reject
it.
"""

import pytest

from tests.support.fixtures.log_files import as_log, verify

pytestmark = pytest.mark.second_tier

WHOLE = "node = who\nf = verb\nvalue = datum\ncall = began\nreturn = ended\n"
WRITE = {"who": "a", "verb": "write", "datum": 1, "began": 1, "ended": 3}
READ = {"who": "b", "verb": "read", "datum": 1, "began": 4, "ended": 5}
LEADERS = 'role = "leader"\n'
CLOCKS = "invoke.lc = first\nok.lc = second"
LOCK = 'lock = "L"\ninvoke.hold = true\nok.hold = false'

ACCEPTED = "accepted"
NOT_LINEARIZABLE = "rejected by linearizability"
TWO_LEADERS = "rejected by single-leader"
TWO_HOLDERS = "rejected by mutual-exclusion"
WRONG_CLOCK = "rejected by causality"


def report_on(records, mapping, directory):
    return verify({"a.log": as_log(records)}, directory, mapping=mapping, model="register", initial=None)


def verdict_of(report):
    """Return the outcome, with the checks that reject."""
    findings = [finding for trace in report.traces for finding in trace.findings]
    rejecting = [finding.check for finding in findings if finding.outcome == "rejected"]
    return f"rejected by {', '.join(rejecting)}" if rejecting else report.outcome


def named(cases):
    return [pytest.param(*values, id=name) for name, values in cases.items()]


# The further rules, the changes to the write and to the read, and the verdict.
ONE_END = {
    "both invocations have term 1": (
        LEADERS + "invoke.term = first\nok.term = second",
        {"first": 1, "second": 1},
        {"first": 1, "second": 2},
        TWO_LEADERS,
    ),
    "the invocation keeps the general term": (
        LEADERS + "term = first\nok.term = second",
        {"first": 1},
        {"first": 1, "second": 2},
        TWO_LEADERS,
    ),
    "the completion keeps the general term": (
        LEADERS + "term = second\ninvoke.term = first",
        {"second": 2, "first": 1},
        {"second": 2},
        TWO_LEADERS,
    ),
    "a later general rule wins": (
        LEADERS + "ok.term = second\nterm = first",
        {"first": 1, "second": 3},
        {"first": 2, "second": 3},
        ACCEPTED,
    ),
    "the invocation keeps a general variable": (
        'vars.term = 1\nvars.role = "leader"\nok.vars.role = second',
        {},
        {"second": "follower"},
        TWO_LEADERS,
    ),
    "the clock increases": (CLOCKS, {"first": 1, "second": 2}, {"first": 1, "second": 2}, ACCEPTED),
    "the clock decreases": (CLOCKS, {"first": 3, "second": 2}, {"first": 1, "second": 2}, WRONG_CLOCK),
    "only completions have a clock": ("ok.lc = second", {"second": 2}, {"who": "a", "second": 3}, ACCEPTED),
    "the holds follow each other": (LOCK, {}, {}, ACCEPTED),
    "the holds overlap": (LOCK, {}, {"began": 2}, TWO_HOLDERS),
    "no return, so no release": (LOCK, {"ended": None}, {}, TWO_HOLDERS),
    "a rule for info releases": (LOCK + "\ninfo.hold = false", {"ended": None}, {}, ACCEPTED),
    "a write without return gets the key of ok": ("ok.key = slot", {"slot": 1, "ended": None}, {"slot": 1}, ACCEPTED),
    "a stale read of the key of ok": ("ok.key = slot", {"slot": 1}, {"slot": 1, "datum": None}, NOT_LINEARIZABLE),
    "the argument is not the result": (
        "invoke.value = first",
        {"first": 1},
        {"first": 1, "datum": 7},
        NOT_LINEARIZABLE,
    ),
    "the argument is written": ("invoke.value = first", {"first": 2, "datum": 2}, {"first": 1, "datum": 2}, ACCEPTED),
    "the key of the invocation": ("invoke.key = slot", {"slot": 1}, {"slot": 1}, ACCEPTED),
}


@pytest.mark.parametrize(("rules", "write", "read", "verdict"), named(ONE_END))
def test_a_rule_for_one_kind_applies_to_one_end(rules, write, read, verdict, tmp_path):
    assert verdict_of(report_on([WRITE | write, READ | read], WHOLE + rules, tmp_path)) == verdict


def test_the_value_of_one_end_does_not_hide_a_drop_at_the_other(tmp_path):
    rules = "invoke.lc = first\n  one -> 1\nok.lc = second"
    records = [WRITE | {"first": "one", "second": 2}, READ | {"first": "two", "second": 3}]
    assert "'two' match no translation" in " ".join(str(report_on(records, WHOLE + rules, tmp_path)).split())


# The mapping, and the further fields of a read that returns 7, which nobody has written.
RESULTS = {
    "complete mapping": (
        "node = who\nf = verb\nkind = ending\nok.call = call\nok.return = return\nok.value = datum",
        {"who": "a", "ending": "ok"},
    ),
    "rules for ok": ("ok.f = verb\nok.value = datum", {"node": "a", "kind": "ok"}),
    "detected result": ("invoke.f = verb", {"node": "a", "result": 7}),
    "detected value": ("invoke.value = first", {"node": "a", "f": "read", "first": None, "value": 7}),
}


@pytest.mark.parametrize(("rules", "fields"), named(RESULTS))
def test_a_read_keeps_its_result(rules, fields, tmp_path):
    read = {"verb": "read", "datum": 7, "call": 1, "return": 2} | fields
    assert verdict_of(report_on([read], rules, tmp_path)) == NOT_LINEARIZABLE


def test_a_number_and_its_string_are_one_process(tmp_path):
    """The read begins just when the write ends, so only their common process orders them."""
    records = [WRITE | {"who": 1}, READ | {"who": "1", "began": 3, "datum": None}]
    assert verdict_of(report_on(records, WHOLE, tmp_path)) == NOT_LINEARIZABLE


@pytest.mark.parametrize("node", [["a"], {"a": 1}, 1.5, True])
def test_an_invalid_node_is_an_error(node, tmp_path):
    records = [WRITE | {"who": str(node)}, READ | {"who": node, "began": 2}]
    assert "not a string or an integer" in str(report_on(records, WHOLE, tmp_path))


def test_a_kind_from_the_file_name_gives_a_message_its_id(tmp_path):
    files = {
        "send.log": as_log([{"node": "a", "msg_id": 1, "lc": 5}]),
        "recv.log": as_log([{"node": "b", "msg_id": 1, "lc": 2}]),
    }
    assert verdict_of(verify(files, tmp_path, mapping="kind = @file")) == WRONG_CLOCK


# The write explains the read only if it begins at the time `early`.
BEGINNINGS = {
    "the general rule beats one for ok": ("call = late\nok.call = early", NOT_LINEARIZABLE),
    "a rule for info beats the general one": ("call = early\ninfo.call = late", NOT_LINEARIZABLE),
    "a rule for info beats one for ok": ("call = late\ninfo.call = early\nok.call = late", ACCEPTED),
    "a rule for ok fills the gap": ("ok.call = early", ACCEPTED),
}


@pytest.mark.parametrize(("rules", "verdict"), named(BEGINNINGS))
def test_an_operation_without_return_begins_as_an_indeterminate_one(rules, verdict, tmp_path):
    table = "who,verb,datum,early,late,ended\na,write,1,1,9,\nb,read,1,3,3,4\n"
    mapping = f"node = who\nf = verb\nvalue = datum\nreturn = ended\n{rules}"
    assert verdict_of(verify({"a.csv": table}, tmp_path, mapping=mapping, model="register")) == verdict


@pytest.mark.parametrize("rules", ["node = who\nok.node = always_a", "node = always_a\ninfo.node = who"])
def test_an_operation_without_return_has_the_node_of_an_indeterminate_one(rules, tmp_path):
    table = "who,always_a,verb,began,ended,rank\na,a,read,1,2,leader\nb,a,read,3,,leader\n"
    mapping = f"{rules}\nf = verb\ncall = began\nreturn = ended\nrole = rank\nterm = 1"
    assert verdict_of(verify({"a.csv": table}, tmp_path, mapping=mapping, model="register")) == TWO_LEADERS


def test_own_reads_the_entry_of_that_node(tmp_path):
    write = WRITE | {"always_a": "a", "by_node": {"a": 1}}
    open_read = {"who": "b", "always_a": "a", "verb": "read", "began": 4, "by_node": {"b": 1}}
    mapping = f"{WHOLE}{LEADERS}term = 1\nok.node = always_a\nkeep = own(by_node)"
    report = verify({"a.log": as_log([write, open_read])}, tmp_path, mapping=mapping, model="register")
    assert verdict_of(report) == TWO_LEADERS


# Two nodes lead term 1. Had a record become an operation, the last rule would give its node a term of its own.
SINGLE_EVENTS = {
    "f only for fail": ("node = node\ncall = moment\nfail.f = verb\nok.term = own_term", {}),
    "f only for info, with a return": (
        "node = node\ncall = moment\nreturn = moment\ninfo.f = verb\nok.term = own_term",
        {},
    ),
    "an internal event": (
        "node = node\ncall = moment\nkind = ending\nok.f = verb\ninvoke.term = own_term",
        {"ending": "internal"},
    ),
    "an empty call": ("node = node\ncall = began\nok.f = verb\nok.term = own_term", {"began": ""}),
    "a detected call": ("fail.f = verb\ninvoke.term = own_term", {"call": 1}),
    "call only for fail": ("fail.call = moment\ninvoke.term = own_term", {"f": "read", "result": None}),
}


@pytest.mark.parametrize(("rules", "fields"), named(SINGLE_EVENTS))
def test_a_rule_that_does_not_apply_makes_no_whole_operation(rules, fields, tmp_path):
    records = [
        {"node": node, "verb": "read", "moment": number, "own_term": number} | fields
        for number, node in enumerate("ab", 1)
    ]
    report = verify({"a.log": as_log(records)}, tmp_path, mapping=f"{LEADERS}term = 1\n{rules}")
    assert verdict_of(report) == TWO_LEADERS


# Each mapping changes a write without a return, so that it no longer explains the read.
COMPLETIONS = {
    "key of info": "value = datum\ninfo.key = other_slot\nok.key = slot",
    "function of info": "value = datum\ninfo.f = other_verb\nok.f = verb",
    "later call of ok": "value = datum\nok.call = began\nok.call = late",
    "value of info, last": "ok.value = datum\ninfo.value = other_datum",
    "value of info, first": "info.value = other_datum\nok.value = datum",
    "later value of ok": "ok.value = datum\nok.value = other_datum",
}


@pytest.mark.parametrize("rules", COMPLETIONS.values(), ids=COMPLETIONS)
def test_the_last_applicable_rule_completes_an_operation_without_return(rules, tmp_path):
    write = WRITE | {"ended": None, "slot": 1, "other_slot": 2, "other_verb": "read", "late": 9, "other_datum": 2}
    shared = "".join(f"{rule}\n" for rule in ("f = verb", "call = began") if f"ok.{rule}" not in rules)
    report = report_on([write, READ | {"slot": 1}], f"node = who\nreturn = ended\n{shared}{rules}", tmp_path)
    assert verdict_of(report) == NOT_LINEARIZABLE
