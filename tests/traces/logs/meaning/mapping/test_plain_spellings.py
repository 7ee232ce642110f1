"""A translation treats `1.0` like `1` and `True` like `true`, also within a concatenation."""

import pytest

from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import GROUPS, event


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("cell", "source", "lines", "role"),
    [
        ("1.0", "r", "/0/ -> follower\n  1 -> leader", "leader"),
        ("1.0", "r", "1 -> leader\n  /[^1]/ -> follower", "leader"),
        (" " * 30 + "1.0", "r", "/^1$/ -> leader\n  /1/ -> follower", "leader"),
        ("1.0", 'n + ":" + r', "*:1 -> leader\n  *:* -> follower", "leader"),
        ("1.0", 'n + ":" + r', "/0$/ -> follower\n  /1$/ -> leader", "leader"),
        ("True", 'n + ":" + r', "*:true -> leader\n  *:* -> follower", "leader"),
        ("1.0", 'n + ":" + r', "*:1 -> leader\n  *:1.0 -> learner", "learner"),
        ("v 1.0", 'n + ":" + r', "*1 -> leader\n  * -> follower", "follower"),
        ("1.0", "r", "/1\\W/ -> leader\n  * -> null", "leader"),
    ],
)
def test_only_a_line_that_needs_the_point_tells_a_number_from_its_plain_spelling(cell, source, lines, role):
    assert event(cell, f"role = {source}\n  {lines}").role == role


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "cell", "line", "read"),
    [
        ("value", "2.0", r"/(\d+)$/ -> \1", 2),
        ("value", "2.0", r'/(.*)/ -> "\1"', "2.0"),
        ("key", "2.0", r"/(.*)/ -> s\1", "s2"),
        ("group", "-1.0", r"/(.*)/ -> s\1", "s-1"),
    ],
)
def test_a_group_takes_no_zero_from_a_whole_number(name, cell, line, read):
    assert getattr(event(cell, f"{name} = r\n  {line}"), name) == read


@pytest.mark.parametrize("flag", ["0,0", '"false"'])
def test_keep_skips_other_spellings_of_false(flag):
    assert len(one(f"a;1\na;{flag}\n", mapping=f"{GROUPS}role = n\nkeep = r\n  * -> =").events) == 1


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("logged", "source", "lines", "role"),
    [
        ("1.0", 'n + ":" + r', "*:1 -> leader\n  *:* -> follower", "leader"),
        ("1.0", 'n + ":" + r', "*:1 -> leader\n  *:1.0 -> learner", "learner"),
        ('"1.0"', 'n + ":" + r', "*:1 -> leader\n  *:* -> follower", "follower"),
        ("10000000000000000.0", "r", "10000000000000000 -> leader\n  /1/ -> follower", "leader"),
        ("-0.0", "r", "0 -> leader\n  /0/ -> follower", "leader"),
        ('{"s": "\\u00e9"}', "r", "*é* -> leader\n  {* -> follower", "leader"),
    ],
)
def test_a_value_in_json_is_translated_in_its_plain_spelling(logged, source, lines, role):
    trace = one(f'{{"n": "a", "r": {logged}}}\n', mapping=f"node = n\nrole = {source}\n  {lines}")
    assert trace.events[0].role == role


@pytest.mark.parametrize(("name", "read"), [("key", "s1"), ("value", "s1.0")])
def test_a_concatenated_id_has_no_point(name, read):
    found = getattr(one('{"n": "a", "r": 1.0}\n', mapping=f'node = n\n{name} = "s" + r').events[0], name)
    assert (found, type(found)) == (read, str)


@pytest.mark.parametrize("rule", ["group = r", "group = r\n  /(.*)/ -> \\1"])
def test_a_group_is_trimmed(rule):
    assert event(" x", rule).group == "x"
