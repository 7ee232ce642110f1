"""Assignments to elements and fields, including those of optional variables."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of

pytestmark = pytest.mark.second_tier

SPEC = """protocol P
record Entry(term: 0..3, vote: 0..2?)
record Page(entry: Entry?)
process A:
    var done: bool = false
    var place: {type} = {initial}
    action change when not done:
        done = true, {statement}
        assert place == {after}
final: true
"""


@pytest.mark.parametrize(
    ("of", "initial", "statement", "after"),
    [
        ("0..3?", "1", "place += 2", "3"),
        ("0..3?", "1", "place -= 1", "0"),
        ("0..3?", "1", "place -= 2", "range"),
        ("0..3?", "none", "place += 1", "absent"),
        ("0..3?", "1", "place = none, place -= 1", "absent"),
        ("set[0..3]?", "{1}", "place += {2}, place -= {1}", "{2}"),
        ("set[0..3]?", "none", "place += {2}", "absent"),
        ("list[0..3, 2]?", "[1]", "place += [2], place[0] += 2", "[3, 2]"),
        ("list[0..3, 2]?", "[1]", "place += [2, 3]", "capacity"),
        ("list[0..3, 2]?", "none", "place[0] = 1", "absent"),
        ("map[0..1, 0..3]?", "{0: 1}", "place[0] += 1, place[1] = 0", "{0: 2, 1: 0}"),
        ("map[0..1, 0..3]?", "{0: 1}", "place -= {0}", "{}"),
        ("map[0..1, 0..3]?", "none", "place[0] = 1", "absent"),
        ("map[0..1, 0..3?]", "{0: none}", "place[0] += 1", "absent"),
        ("map[0..1, set[0..3]?]?", "{0: {}}", "place[0] += {1}", "{0: {1}}"),
        ("Entry?", "Entry(1, none)", "place.term += 1, place.vote = 2", "Entry(2, 2)"),
        ("Entry?", "Entry(1, none)", "place.vote += 1", "absent"),
        ("Entry?", "none", "place.term = 1", "absent"),
        ("Page?", "Page(Entry(1, 1))", "place.entry.vote -= 1", "Page(Entry(1, 0))"),
        ("Page?", "Page(none)", "place.entry.vote = 1", "absent"),
    ],
)
@pytest.mark.parametrize("engine", ["definition", "reference"])
def test_assignment(of, initial, statement, after, engine):
    fails = after.isalpha()
    text = SPEC.format(type=of, initial=initial, statement=statement, after=initial if fails else after)
    checked = read_spec(SourceFile("spec", text))
    found = explore_system(lower(checked, plans_of(checked, {})[0].configuration), engine)
    assert list(found.violations) == ([after] if fails else [])
