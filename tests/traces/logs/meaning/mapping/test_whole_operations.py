"""A record that holds a whole operation is read like its two events."""

import pytest

from tests.support.fixtures.log_files import as_log, verify

pytestmark = pytest.mark.second_tier

WHOLE = "node = n\nf = f\nvalue = v\ncall = s\nreturn = e\n"
WRITE = {"n": "a", "f": "write", "v": 1, "s": 1, "e": 3}
READ = {"n": "b", "f": "read", "v": 1, "s": 4, "e": 5}
LEADERS = 'role = "leader"\n'
CLOCKS = "invoke.lc = x\nok.lc = y"
LOCK = 'lock = "L"\ninvoke.hold = true\nok.hold = false'


def report_on(records, mapping, directory):
    return verify({"a.log": as_log(records)}, directory, mapping=mapping, model="register", initial=None)


@pytest.mark.parametrize(
    ("rules", "write", "read", "outcome"),
    [
        (LEADERS + "invoke.term = x\nok.term = y", {"x": 1, "y": 1}, {"x": 1, "y": 2}, "rejected"),
        (LEADERS + "term = x\nok.term = y", {"x": 1}, {"x": 1, "y": 2}, "rejected"),
        (LEADERS + "term = y\ninvoke.term = x", {"y": 2, "x": 1}, {"y": 2}, "rejected"),
        (LEADERS + "ok.term = y\nterm = x", {"x": 1, "y": 3}, {"x": 2, "y": 3}, "accepted"),
        ('vars.term = 1\nvars.role = "leader"\nok.vars.role = y', {}, {"y": "follower"}, "rejected"),
        (CLOCKS, {"x": 1, "y": 2}, {"x": 1, "y": 2}, "accepted"),
        (CLOCKS, {"x": 3, "y": 2}, {"x": 1, "y": 2}, "rejected"),
        ("ok.lc = y", {"y": 2}, {"n": "a", "y": 3}, "accepted"),
        (LOCK, {}, {}, "accepted"),
        (LOCK, {}, {"s": 2}, "rejected"),
        (LOCK, {"e": None}, {}, "rejected"),
        (LOCK + "\ninfo.hold = false", {"e": None}, {}, "accepted"),
        ("ok.key = k", {"k": 1, "e": None}, {"k": 1}, "accepted"),
        ("ok.key = k", {"k": 1}, {"k": 1, "v": None}, "rejected"),
        ("invoke.value = x", {"x": 1}, {"x": 1, "v": 7}, "rejected"),
        ("invoke.value = x", {"x": 2, "v": 2}, {"x": 1, "v": 2}, "accepted"),
        ("invoke.key = k", {"k": 1}, {"k": 1}, "accepted"),
    ],
)
def test_a_rule_for_one_kind_applies_to_one_end(rules, write, read, outcome, tmp_path):
    assert report_on([WRITE | write, READ | read], WHOLE + rules, tmp_path).outcome == outcome


def test_the_value_of_one_end_does_not_hide_a_drop_at_the_other(tmp_path):
    rules = "invoke.lc = x\n  one -> 1\nok.lc = y"
    report = report_on([WRITE | {"x": "one", "y": 2}, READ | {"x": "two", "y": 3}], WHOLE + rules, tmp_path)
    assert "'two' match no translation" in " ".join(str(report).split())


@pytest.mark.parametrize(
    ("rules", "fields"),
    [
        ("node = n\nf = g\nkind = k\nok.call = call\nok.return = return\nok.value = v", {"n": "a", "k": "ok"}),
        ("ok.f = g\nok.value = v", {"node": "a", "kind": "ok"}),
        ("invoke.f = g", {"node": "a", "result": 7}),
        ("invoke.value = x", {"node": "a", "f": "read", "x": None, "value": 7}),
    ],
)
def test_a_read_keeps_its_result(rules, fields, tmp_path):
    assert report_on([{"g": "read", "v": 7, "call": 1, "return": 2} | fields], rules, tmp_path).outcome == "rejected"


def test_a_number_and_its_string_are_one_process(tmp_path):
    records = [WRITE | {"n": 1}, READ | {"n": "1", "s": 3, "v": None}]
    assert report_on(records, WHOLE, tmp_path).outcome == "rejected"


@pytest.mark.parametrize("node", [["a"], {"a": 1}, 1.5, True])
def test_an_invalid_node_is_an_error(node, tmp_path):
    records = [WRITE | {"n": str(node)}, READ | {"n": node, "s": 2}]
    assert "not a string or an integer" in str(report_on(records, WHOLE, tmp_path))


def test_a_kind_from_the_file_name_gives_a_message_its_id(tmp_path):
    files = {
        "send.log": as_log([{"node": "a", "msg_id": 1, "lc": 5}]),
        "recv.log": as_log([{"node": "b", "msg_id": 1, "lc": 2}]),
    }
    assert verify(files, tmp_path, mapping="kind = @file").outcome == "rejected"


@pytest.mark.parametrize(
    ("rules", "outcome"),
    [
        ("call = late\nok.call = early", "rejected"),
        ("call = early\ninfo.call = late", "rejected"),
        ("call = late\ninfo.call = early\nok.call = late", "accepted"),
        ("ok.call = early", "accepted"),
    ],
)
def test_an_operation_without_return_begins_as_an_indeterminate_one(rules, outcome, tmp_path):
    table = "n,f,v,early,late,e\na,write,1,1,9,\nb,read,1,3,3,4\n"
    mapping = f"node = n\nf = f\nvalue = v\nreturn = e\n{rules}"
    assert verify({"a.csv": table}, tmp_path, mapping=mapping, model="register").outcome == outcome


@pytest.mark.parametrize("rules", ["node = n\nok.node = m", "node = m\ninfo.node = n"])
def test_an_operation_without_return_has_the_node_of_an_indeterminate_one(rules, tmp_path):
    table = "n,m,f,s,e,r\na,a,read,1,2,leader\nb,a,read,3,,leader\n"
    mapping = f"{rules}\nf = f\ncall = s\nreturn = e\nrole = r\nterm = 1"
    assert verify({"a.csv": table}, tmp_path, mapping=mapping, model="register").outcome == "rejected"


def test_own_reads_the_entry_of_that_node(tmp_path):
    log = as_log([WRITE | {"m": "a", "c": {"a": 1}}, {"n": "b", "m": "a", "f": "read", "s": 4, "c": {"b": 1}}])
    mapping = f"{WHOLE}{LEADERS}term = 1\nok.node = m\nkeep = own(c)"
    assert verify({"a.log": log}, tmp_path, mapping=mapping, model="register").outcome == "rejected"


@pytest.mark.parametrize(
    ("rules", "fields"),
    [
        ("node = node\ncall = t\nfail.f = g\nok.term = y", {}),
        ("node = node\ncall = t\nreturn = t\ninfo.f = g\nok.term = y", {}),
        ("node = node\ncall = t\nkind = k\nok.f = g\ninvoke.term = y", {"k": "internal"}),
        ("node = node\ncall = s\nok.f = g\nok.term = y", {"s": ""}),
        ("fail.f = g\ninvoke.term = y", {"call": 1}),
        ("fail.call = t\ninvoke.term = y", {"f": "read", "result": None}),
    ],
)
def test_a_rule_that_does_not_apply_makes_no_whole_operation(rules, fields, tmp_path):
    records = [{"node": node, "g": "read", "t": y, "y": y} | fields for y, node in enumerate("ab", 1)]
    report = verify({"a.log": as_log(records)}, tmp_path, mapping=f"{LEADERS}term = 1\n{rules}")
    assert report.outcome == "rejected"


@pytest.mark.parametrize(
    "rules",
    [
        "value = v\ninfo.key = y\nok.key = x",
        "value = v\ninfo.f = g\nok.f = f",
        "value = v\nok.call = s\nok.call = late",
        "ok.value = v\ninfo.value = w",
        "info.value = w\nok.value = v",
        "ok.value = v\nok.value = w",
    ],
)
def test_the_last_applicable_rule_completes_an_operation_without_return(rules, tmp_path):
    write = WRITE | {"e": None, "x": 1, "y": 2, "g": "read", "late": 9, "w": 2}
    shared = "".join(f"{rule}\n" for rule in ("f = f", "call = s") if f"ok.{rule}" not in rules)
    report = report_on([write, READ | {"x": 1}], f"node = n\nreturn = e\n{shared}{rules}", tmp_path)
    assert report.outcome == "rejected"
