"""A rule for one kind leaves the other kinds alone, and is guarded like a rule for all."""

import pytest

from tests.support.fixtures.log_files import as_log, verify

pytestmark = pytest.mark.second_tier

WHOLE = "node = n\nf = f\ncall = s\nreturn = e\n"
PATTERN = r"pattern = (?<n>\w+) is (?<r>\w+) in (?<t>\d+)" + "\n"
TWO_LEADERS = [{"n": "a", "r": "leader", "t": 1, "x": 1}, {"n": "b", "r": "leader", "t": 1, "x": 2}]


def text_of(report):
    return " ".join(str(report).split())


@pytest.mark.parametrize("rules", ["role = r\nok.term = x", "role = r\ninvoke.term = x", "internal.role = r"])
def test_a_rule_for_call_does_not_make_every_record_an_operation(rules, tmp_path):
    assert verify({"a.log": as_log(TWO_LEADERS)}, tmp_path, mapping=f"{WHOLE}term = t\n{rules}").outcome == "rejected"


def test_a_separate_completion_keeps_its_value_beside_a_rule_for_call(tmp_path):
    log = as_log([{"n": "a", "f": "read", "k": "invoke"}, {"n": "a", "f": "read", "k": "ok", "r": 7}])
    mapping = f"{WHOLE}kind = k\ninvoke.value = x\nok.value = r"
    assert verify({"a.log": log}, tmp_path, mapping=mapping, model="register", initial=None).outcome == "rejected"


def test_a_rule_for_call_does_not_hide_the_unit_of_a_column(tmp_path):
    table = "n,t (ms),h\na,1,true\na,500,false\nb,400,true\nb,900,false\n"
    mapping = f'{WHOLE}ts = t (ms)\nlock = "L"\nhold = h\nheader.skew = "1ms"'
    assert verify({"a.csv": table}, tmp_path, mapping=mapping).outcome == "rejected"


@pytest.mark.parametrize("setting", ["", "carry = node"])
@pytest.mark.parametrize(
    "files",
    [
        {"a.log": "s=a kind=send msg=1 lc=1\nnode=b lc=5\ns=b kind=send msg=2 lc=2\n"},
        {"a.csv": "s,node,kind,msg,lc\na,,send,1,1\n,b,,,5\nb,,send,2,2\n"},
    ],
)
def test_other_kinds_keep_their_logged_node(files, setting, tmp_path):
    report = verify(files, tmp_path, mapping=f"send.node = s\n{setting}")
    assert report.outcome == "rejected"


@pytest.mark.parametrize(
    ("log", "rules"),
    [
        ("x a is leader in 1 b is leader in 1\nx c is follower in 1\n", f"{PATTERN}internal.role = r"),
        ("a is leader in 1\nc is follower in 1\nb is leader in 1.\n", f"{PATTERN}unmatched = skip\ninternal.role = r"),
        ("n=a r=L\nn=c r=F\nn=b r=L r=-\n", "internal.role = r\n  L -> leader\n  F -> follower\n  * -> null"),
    ],
)
@pytest.mark.parametrize("term", ["internal.term = t", "group = 1\ninternal.term = t"])
def test_a_hidden_event_prevents_acceptance(log, rules, term, tmp_path):
    assert verify({"a.log": log}, tmp_path, mapping=f"node = n\n{term}\n{rules}").outcome == "unknown"


@pytest.mark.parametrize(
    ("rules", "rows", "outcome"),
    [
        ("value = value\ninvoke.value = x", "a,write,1.1,,1,2\nb,read,0,1.10,3,4", "unknown"),
        ("invoke.value = x\nvalue = value", "a,write,1.1,,1,2\nb,read,0,1.10,3,4", "unknown"),
        ("value = value\ninvoke.value = x", "a,write,1,1,1,2\nb,read,2,1,3,4\nb,read,1,1,5,6", "accepted"),
        ("value = value\ninvoke.value = x", "a,write,1,1,1,2\nb,write,2,2,3,4\nb,read,1,2,5,6", "accepted"),
    ],
)
def test_the_values_of_both_ends_are_told_apart(rules, rows, outcome, tmp_path):
    report = verify({"a.csv": f"n,f,x,value,s,e\n{rows}\n"}, tmp_path, mapping=WHOLE + rules, model="register")
    assert report.outcome == outcome


def test_own_reads_the_entry_of_the_logged_node_of_another_kind(tmp_path):
    send = {"s": "a", "kind": "send", "msg": 1, "c": {"a": 5}}
    log = as_log([send, send | {"node": "b", "kind": "recv", "c": {"a": 9, "b": 2}}])
    mapping = "send.node = s\nsend.lc = own(c)\nrecv.lc = own(c)\nkeep = own(c)"
    assert verify({"a.log": log}, tmp_path, mapping=mapping).outcome == "rejected"
