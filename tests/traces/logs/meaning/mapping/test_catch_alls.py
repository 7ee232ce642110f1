"""A result names the values that no line of a mapping file names, and the other readings that it has chosen."""

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import notes

GROUPS = "pattern = (?<n>[^,]*),(?<r>[^,]*),(?<k>.*)\nnode = n\n"


def log_of(values):
    return as_log({"n": "a", "r": value} for value in values)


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


def test_nodes_that_the_header_omits_are_named():
    trace = one("a,x,1\nA,x,1\nc,x,1\n", mapping=f"{GROUPS}role = r\nterm = k\nheader.nodes = b, a")
    assert trace.header.nodes == ("b", "a", "A", "c")
    assert "The header does not name A, c" in " ".join(trace.notes)


@pytest.mark.second_tier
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
