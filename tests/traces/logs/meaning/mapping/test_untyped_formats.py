"""A rule means the same in tables, patterns and ShiViz logs, which have no types, as in JSON."""

import pytest

from tests.support.fixtures.log_files import verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import SHIVIZ_PATTERN, written

each_format = pytest.mark.parametrize("form", ["json", "csv", "text", "shiviz"])


@pytest.mark.second_tier
@each_format
@pytest.mark.parametrize(
    ("rows", "rules"),
    [
        ([("a", "leader", 2, None), ("b", "follower", 1, 1), ("b", "leader", 2, None)], "term = t\nterm = u"),
        ([("a", "leader", 2, "g"), ("b", "leader", 2, None)], 'term = t\ngroup = "g"\ngroup = u'),
    ],
)
def test_null_does_not_hide_a_second_leader_of_a_term(tmp_path, form, rows, rules):
    log, start = written(form, rows)
    assert verify({"a.log": log}, tmp_path, mapping=f"{start}role = r\n{rules}").outcome == "rejected"


@pytest.mark.second_tier
@each_format
def test_null_is_no_role_and_replaces_no_value(form):
    log, start = written(form, [("a", None, 2, None)])
    (event,) = one(log, mapping=f"{start}role = r\n  * -> follower\nvars.x = t\nvars.x = u").events
    assert (event.role, event.variables) == (None, {"x": 2})


@pytest.mark.parametrize("form", ["csv", "text", "shiviz"])
def test_null_is_still_the_value_of_a_variable_in_text(form):
    log, start = written(form, [("a", "leader", 2, None)])
    assert one(log, mapping=f"{start}vars.x = u").events[0].variables == {"x": None}


@pytest.mark.second_tier
@each_format
@pytest.mark.parametrize(("flag", "rule"), [(None, "keep = u"), (0, "keep = u\n  * -> =")])
def test_a_record_that_keep_skips_ends_no_leadership(tmp_path, form, flag, rule):
    rows = [("a", "leader", 1, 1), ("a", "follower", 2, flag), ("b", "leader", 3, 1), ("b", "follower", 4, 1)]
    log, start = written(form, [*rows, ("a", "follower", 5, 1)])
    report = verify({"a.log": log}, tmp_path, mapping=f"{start}role = r\nts = t\n{rule}", skew=0)
    assert report.outcome == ("unknown" if form == "shiviz" else "rejected")


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["json", "csv", "text"])
def test_the_order_of_a_mapping_does_not_reverse_a_log_against_the_option(tmp_path, form):
    log, start = written(form, [("b", "recv", 4, "m"), *(("a", "send", 3 - at, m) for at, m in enumerate("mno"))])
    mapping = f"{start}kind = r\nts = t\nmsg = u\nheader.order = per-node"
    (result,) = verify({"a.log": log}, tmp_path, mapping=mapping, order="total").traces
    assert "false order" in [finding.kind for finding in result.findings]  # a rejection in the order of the lines


def test_no_note_calls_a_shiviz_group_ignored_that_is_read():
    trace = one('a {"a":1} leader 2\n', mapping=f"{SHIVIZ_PATTERN} (?<term>.*)\nnode = host\nrole = event")
    assert (trace.events[0].term, "ignores" in str(trace.notes)) == (2, False)


@each_format
def test_errors_in_two_units_prevent_an_acceptance(tmp_path, form):
    rows = [("a", "leader", 100, 0.001), ("a", "follower", 200, None), ("b", "leader", 210, None)]
    log, start = written(form, rows)
    rules = "role = r\nts = t\nts_err = 50\nts_err = seconds(u)\nheader.unit = ms"
    assert verify({"a.log": log}, tmp_path, mapping=start + rules).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["json", "csv", "text"])
@pytest.mark.parametrize(("initial", "outcome"), [(5, "accepted"), (6, "rejected")])
def test_a_header_path_has_the_type_of_the_values_of_events(tmp_path, form, initial, outcome):
    log, start = written(form, [("z", "x", "init", initial), ("a", "invoke", "read", None), ("a", "ok", "read", 5)])
    rules = "keep = t\n  read -> true\nkind = r\nf = t\nvalue = u\nheader.init.value = u"
    assert verify({"a.log": log}, tmp_path, mapping=start + rules, model="register").outcome == outcome


def test_a_header_constant_keeps_its_quotes_in_text():
    log, start = written("text", [("z", "x", "init", 5), ("a", "leader", "read", 5)])
    rules = 'keep = t\n  read -> true\nrole = r\nheader.init.x = u\nheader.init.y = "5"'
    assert one(log, mapping=start + rules).header.initial == {"x": 5, "y": "5"}


@pytest.mark.parametrize("form", ["csv", "text", "shiviz"])
def test_a_concatenation_has_the_text_null(form):
    log, start = written(form, [("a", "won", 2, None)])
    rules = 'keep = r + " " + u\nrole = r + " " + u\n  won * -> leader\naction = r + "/" + u'
    trace = one(log, mapping=start + rules)
    assert [(event.role, event.action) for event in trace.events] == [("leader", "won/null")]
