"""Values and times that a mapping must read, or else account for."""

import pytest

from tests.support.fixtures.log_files import as_files, as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.mapped_rows import ELECTION
from tests.support.fixtures.system_logs import patroni_leads, patroni_log

OWNER = "Lock owner: a; I am a"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("cleared", "later", "outcome"), [(9, [(3, OWNER)], "rejected"), (9, [], "rejected"), (3, [], "accepted")]
)
def test_patroni_leads_when_it_clears_its_rewind_state(cleared, later, outcome, tmp_path):
    start = (1, OWNER), (2, "promoted self to leader by acquiring session lock")
    log = patroni_log(*start, (cleared, "cleared rewind state after becoming the leader"), *later)
    assert verify(as_files({"a": log, "b": patroni_leads("b", 5, 6)}), tmp_path).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "path"),
    [
        (" {'c': 2}", "c"),
        ("{1: 0, 'c': 2}", "c"),
        ("{'c': (2,)}", "c.0"),
        ("{'c': {1: 2}}", "c.1"),
        ("[{'c': 2}]", "0.c"),
    ],
)
def test_a_path_enters_any_python_literal(text, path):
    assert one(as_log([{"n": "a", "s": text}]), mapping=f"node = n\nlc = s.{path}").events[0].lamport == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "path", "is_doubted"),
    [
        ("{'c': 2, 'x': inf}", "c", True),
        ("{'c': 2, 'c': 3}", "c", True),
        ('"{\\"c\\": 2, ', "c", True),
        ('{"a.b": 2, ', "a.b", True),
        ("[2, 3", "0", True),
        ("{'x': inf}", "c", False),
        ("[INFO] 'c'", "c", False),
    ],
)
def test_a_collection_that_a_path_cannot_enter_is_doubted(text, path, is_doubted):
    trace = one(as_log([{"n": "a", "s": text}]), mapping=f"node = n\nlc = s.{path}")
    assert bool(trace.unparsed) == is_doubted


@pytest.mark.second_tier
@pytest.mark.parametrize("field", ["group", "other.reported_leader"])
@pytest.mark.parametrize(("text", "name"), [("1.10", "1.10"), ("1.0", 1), ("1", 1)])
def test_a_translation_keeps_the_name_of_a_group_or_a_leader(field, text, name):
    (event,) = one(as_log([{"n": "a", "r": "x", "g": text}]), mapping=f"{ELECTION}{field} = g\n  /(.+)/ -> \\1").events
    assert event.other[field.removeprefix("other.")] == name


def test_a_rule_for_failures_leaves_the_result_of_other_operations():
    log = as_log([{"n": "a", "f": "read", "v": 7, "t": 1}])
    assert one(log, mapping="node = n\nf = f\ncall = t\nreturn = t\nvalue = v\nfail.value = e").events[1].value == 7


def test_a_sign_of_life_may_have_a_carried_node():
    mapping = f"{ELECTION}ts = t\ncarry = node\nheader.crashes = true"
    assert [event.time for event in one("n=a r=leader t=1\nt=30 beat=1\n", mapping=mapping).events] == [1, 30]
