"""A value means the same whether a rule takes it directly, from a group, or through a translation."""

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import notes

GROUPS = "pattern = (?<n>[^,]*),(?<r>[^,]*),(?<t>.*)\nnode = n\n"
MESSAGE = GROUPS + 'kind = r\nmsg = "m"\nheader.skew = 1ms\nheader.loose = false\nts = t\n'


@pytest.mark.second_tier
@pytest.mark.parametrize("second", ["2", "1700000002"])
def test_a_translated_time_keeps_its_last_digit(second, tmp_path):
    log = f"a,send,{second}.100\nb,recv,{second}.000\n"
    assert verify({"x.log": log}, tmp_path, mapping=MESSAGE + r"  /(.+)/ -> \1").outcome == "rejected"


def test_a_quoted_fraction_is_no_integer():
    log = as_log([{"n": "a", "r": 2.0}, {"n": "a", "r": "2.0"}])
    trace = one(log, mapping="node = n\nrole = r\n  2 -> leader\n  * -> follower")
    assert [event.role for event in trace.events] == ["leader", "follower"]


@pytest.mark.parametrize(
    ("log", "mapping"),
    [("a,x,5\n ,x,3\n", GROUPS), (as_log([{"n": "a", "r": "x"}, {"n": "", "r": "x"}]), "node = n\n")],
)
def test_an_empty_node_is_carried(log, mapping):
    assert [event.node for event in one(log, mapping=f"{mapping}role = r\ncarry = node").events] == ["a", "a"]


@pytest.mark.parametrize("name", ["step", "step_of"])
def test_a_translated_id_keeps_its_text(name):
    trace = one("a,x,1.10\n", mapping=f"{GROUPS}action = r\nother.{name} = t\n  /(.+)/ -> \\1")
    assert trace.events[0].other[name] == "1.10"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "is_doubted"),
    [(r"*.x -> \1", True), (r"/(.*)\.x/ -> $1", True), (r"/(.*)\.x/ -> \1", False), ("a.x -> $1", False)],
)
def test_a_group_that_is_not_substituted_is_doubted(line, is_doubted):
    assert bool(one("a.x,y,1\n", mapping=f"{GROUPS}  {line}\nrole = r").unparsed) == is_doubted


@pytest.mark.parametrize(("bound", "is_noted"), [("500", True), ("500ms", False)])
def test_time_unit_does_not_apply_to_the_header_of_dates(bound, is_noted):
    mapping = f"{MESSAGE}time_unit = ms\nheader.delay_min = {bound}"
    assert ("which is in ns" in notes("a,send,2025-03-14T10:00:02.100Z\n", mapping)) == is_noted
