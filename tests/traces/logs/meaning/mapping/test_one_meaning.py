"""Cases outside the generated comparison, in which a rule once depended on the format; and notes that say nothing."""

from pathlib import Path

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import ELECTION, SHIVIZ, notes, span, written

SHIPPED = Path(__file__).parents[5] / "traces" / "mappings"


@pytest.mark.second_tier
def test_a_line_of_text_may_only_report_a_leader(tmp_path):
    log = "n=a r=leader t=1\nn=b r=follower t=1\nn=b sees=c\n"
    mapping = f"{ELECTION}term = t\nother.reported_leader = sees"
    assert verify({"a.log": log}, tmp_path, mapping=mapping).outcome == "unknown"


@pytest.mark.second_tier
def test_a_line_of_text_is_a_sign_of_life(tmp_path):
    log = "n=a r=leader t=1\nn=b r=leader t=20\nn=a t=30\nn=b r=follower t=40\n"
    assert (
        verify({"a.log": log}, tmp_path, mapping=f"{ELECTION}ts = t\nheader.crashes = true", skew=0).outcome
        == "rejected"
    )


@pytest.mark.second_tier
def test_keep_reads_a_pair_before_an_object(tmp_path):
    steps = [("a", "leader", 1), ("a", "follower", 0), ("b", "leader", 1), ("b", "follower", 1), ("a", "follower", 1)]
    log = "".join(f"k={k} " + as_log([{"n": n, "r": r, "t": 10 * at}]) for at, (n, r, k) in enumerate(steps, 1))
    assert (
        verify({"a.log": log}, tmp_path, mapping=f"{ELECTION}ts = t\nkeep = k\n  * -> =", skew=0).outcome == "rejected"
    )


def test_null_in_a_table_is_no_step():
    assert one("n,s\na,null\n", "csv", mapping='node = n\naction = "x"\nother.step = s').events[0].other["step"] is None


@pytest.mark.parametrize("source", ["t", "seconds(t)"])
def test_an_empty_group_replaces_no_time(source):
    assert one("a,\n", mapping=f"pattern = (?<n>a),(?<t>.*)\nnode = n\nts = 5\nts = {source}").events[0].time == 5


@pytest.mark.parametrize("name", ["1.10", "12e4"])
def test_a_translation_gives_a_name_that_looks_like_a_number(name):
    assert one(as_log([{"n": name}]), mapping="node = n\n  /(.+)/ -> \\1").events[0].node == name


@pytest.mark.second_tier
@pytest.mark.parametrize("text", ["{'a': 2}", '"{\\"a\\": 2}"'])
@pytest.mark.parametrize("source", ["c.a", "own(c)"])
def test_a_path_enters_a_python_dict_and_quoted_json(text, source):
    assert one(as_log([{"n": "a", "c": text}]), mapping=f"node = n\nlc = {source}").events[0].lamport == 2


def test_own_reads_a_map_of_go():
    assert one(as_log([{"n": "a", "c": "map[a:2]"}]), mapping="node = n\nlc = own(c)").events[0].lamport == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "mapping", "note"),
    [
        ('a {"a":1} x 1\n', SHIVIZ + "(?<t>.*)\ncall = t", "`call` (mapping:2) has no effect"),
        (span("a", 1, {"r": "leader"}), "role = r\ninternal.term = 1", "`internal.term` (mapping:2) has no effect"),
        (as_log([{"n": "a", "r": "x"}]), f'role = "f"\n{ELECTION}  y -> leader', "'x' match no translation"),
        (as_log([{"n": "a", "r": "x"}]), f"{ELECTION}  y -> leader\n  * -> null", "no record matches `y"),
        (as_log([{"n": "a", "r": "x"}]), f"{ELECTION}role = rr", "no record has a value"),
    ],
)
def test_what_a_mapping_cannot_do_is_named(log, mapping, note):
    assert note in notes(log, mapping)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "mapping"),
    [
        (as_log([{"n": "a", "r": "x"}, {"n": "a", "r": "y"}]), f"{ELECTION}  x -> leader\n  * -> null"),
        (as_log([{"n": "a", "r": "x"}, {"n": "a", "r": "y"}]), f"{ELECTION}  x -> leader\nrole = r\n  * -> ="),
        (as_log([{"n": "a", "r": "x"}]), f"{ELECTION}  x -> leader\n  y -> follower"),
        ("a x\n", f"pattern = (?<n>a) (?:(?<r>x)|(?<s>y))\n{ELECTION}role = s"),
        ("INFO a: starts\nINFO a: became leader\n", "node = @file\nrole = @text\n  /became (\\w+)/ -> \\1"),
        (span("a", 1, {"r": "leader"}), "role = r\nheader.crashes = true"),
        (as_log({"ts": 1, "msg": text} for text in ("up", "a became leader at term 2")), SHIPPED / "etcd_server.map"),
    ],
)
def test_an_ordinary_log_gets_no_note_about_rules(log, mapping):
    assert "mapping" not in notes(log, mapping if isinstance(mapping, str) else mapping.read_text("utf-8"))


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["json", "csv", "text"])
@pytest.mark.parametrize(("rule", "result"), [("", 5), ("ok.value = absent", None)])
def test_value_is_the_result_of_an_operation_unless_a_rule_gives_one(form, rule, result):
    log, start = written(form, [("a", "read", 1, 5)])
    assert one(log, mapping=f"{start}f = r\ncall = t\nreturn = t\nvalue = u\n{rule}").events[1].value == result
