"""A result names the values that no line of a mapping file names, and the other readings that it has chosen."""

import random

import pytest

from tests.support.log_reading import one
from tests.traces.formats.mapping.test_accounting import as_log
from tests.traces.formats.mapping.test_named_mappings import verify
from tests.traces.formats.mapping.test_one_meaning import notes

GROUPS = "pattern = (?<n>[^,]*),(?<r>[^,]*),(?<k>.*)\nnode = n\n"


def log_of(values):
    return as_log({"n": "a", "r": value} for value in values)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["role", "action", "keep", "group", "vars.x"])
@pytest.mark.parametrize("last", ["* -> x", "/.*/ -> x", r"/^\w+$/ -> x", ""])
def test_every_value_without_a_line_of_its_own_is_listed(name, last):
    words = random.Random(name + last).sample([f"w{number}" for number in range(50)], 8)
    found = notes(log_of(words * 2), f"node = n\nterm = 1\n{name} = r\n  {words[0]} -> y\n  {last}")
    assert [word for word in words if repr(word) in found] == words[1:]


@pytest.mark.parametrize("last", ["* -> follower", "* -> =", "* -> null", ""])
@pytest.mark.parametrize("spelling", ["l", " L", "'L'"])
def test_another_spelling_is_not_lost_among_many_values(spelling, last):
    found = notes(log_of(["L", *map(str, range(30)), spelling]), f"node = n\nrole = r\n  L -> leader\n  {last}")
    assert repr(spelling) in found
    assert ("and 23 more" in found) == (last != "* -> null")


def test_long_values_that_begin_alike_are_quoted_once():
    found = notes(log_of(["L", *(f"{'x' * 50}{end}" for end in "abc")]), "node = n\nrole = r\n  L -> leader")
    assert (found.count("'x"), "and 2 more match no translation" in found) == (1, True)


@pytest.mark.parametrize(
    "rule", ["role = r\n  * -> x", "role = r\n  L -> x\n  * -> null", "key = r\n  L -> x\n  * -> ="]
)
def test_a_catch_all_that_hides_nothing_gets_no_note(rule):
    assert notes(log_of("LF"), f"node = n\n{rule}") == ""


def test_an_acceptance_names_the_second_leader_that_fell_to_a_catch_all(tmp_path):
    files = {"a.log": "a,M,1\n", "b.log": "b,Mstr,1\n"}
    report = verify(files, tmp_path, mapping=f"{GROUPS}term = k\nrole = r\n  M -> leader\n  * -> follower")
    assert report.ok
    assert "'Mstr'" in " ".join(report.traces[0].assumptions)


@pytest.mark.parametrize(("flag", "shown"), [("", "an empty value"), ("No", "'No'")])
def test_a_kept_record_whose_flag_may_mean_false_gets_a_note(flag, shown):
    assert f"{shown} counts as true" in notes(f"a,x,yes\na,x,{flag}\n", f"{GROUPS}role = r\nkeep = k")


def test_nodes_that_the_header_omits_are_named():
    trace = one("a,x,1\nA,x,1\nc,x,1\n", mapping=f"{GROUPS}role = r\nterm = k\nheader.nodes = b, a")
    assert trace.header.nodes == ("b", "a", "A", "c")
    assert "The header does not name A, c" in " ".join(trace.notes)


def test_a_translation_below_a_setting_gets_a_note():
    found = notes(log_of("LF"), "node = n\nrole = r\n  L -> leader\ncarry = node\n  F -> follower")
    assert ":5 translates `role` (line 2)" in found


@pytest.mark.parametrize(
    ("cell", "first", "later", "role"),
    [
        ("2.0", "2", "/.+/", "leader"),
        ("2.0", "2", r"/\d/", "leader"),
        ("TRUE", "true", r"/\w+/", "leader"),
        ("L ", "L", "/./", "leader"),
        ("2.0", "2", r"/\.0$/", "follower"),
    ],
)
def test_a_later_line_takes_a_spelling_only_if_it_tells_it_from_the_plain_one(cell, first, later, role):
    mapping = f"{GROUPS}role = r\n  {first} -> leader\n  {later} -> follower"
    assert one(f"a,{cell},1\n", mapping=mapping).events[0].role == role


@pytest.mark.parametrize(("name", "line", "read"), [("term", r"/(\d+)$/ -> \1", 2), ("lock", r"/(.*)/ -> s\1", "s2")])
def test_a_group_is_taken_from_the_plain_spelling_of_a_number(name, line, read):
    assert getattr(one("a,2.0,1\n", mapping=f"{GROUPS}{name} = r\n  {line}").events[0], name) == read


def test_a_header_value_that_a_translation_drops_is_named():
    found = notes(log_of("L"), "node = n\nrole = r\nheader.order = total\n  L -> leader")
    assert "'total' match no translation of `order`" in found
