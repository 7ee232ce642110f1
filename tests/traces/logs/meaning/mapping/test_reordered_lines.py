"""Settings that count or look back follow the order of the events, and rules keep to their side of an operation."""

import pytest

from tests.support.fixtures.log_files import as_log, verify
from tests.support.fixtures.log_reading import one

MESSAGES = 'node = n\nkind = k\nmsg = "ping"\nts = t\nmessages = in-order\nheader.skew = 1ms\nheader.delay_max = 5s\n'


def at(second, **fields):
    return {"t": f"2025-03-14T10:00:{second:02}Z", **fields}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("received", "outcome"), [pytest.param(2, "accepted", marks=pytest.mark.second_tier), (21, "rejected")]
)
@pytest.mark.parametrize(
    ("files", "rule"),
    [
        ({"x.log": "3210"}, ""),
        ({"x.log": "1023"}, "header.sort = time"),
        ({"x.log": "1023"}, "seq = s"),
        ({"a.log": "310", "b.log": "2"}, "seq = s"),
        ({"x.log.1": "0", "x.log": "123"}, ""),
        ({"x.log.1": "12", "x.log": "03"}, "sort = time"),
    ],
)
def test_a_delivery_belongs_to_the_first_send(files, rule, received, outcome, tmp_path):
    events = [at(1, n="a", k="send", s=1), at(20, n="a", k="send", s=2), at(received, n="b", k="recv", s=1)]
    events.append(at(23, n="a", k="internal", s=3))
    if not rule:
        events.sort(key=lambda event: event["t"])
    logs = {name: as_log([events[int(index)] for index in order]) for name, order in files.items()}
    assert verify(logs, tmp_path, mapping=MESSAGES + rule, merge=True).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("rule", ["", "sort = time"])
@pytest.mark.parametrize(("names", "is_doubted"), [("a-bb", True), ("aab-", False), ("a-aa", False)])
def test_a_carried_node_that_depends_on_the_direction_is_doubted(names, is_doubted, rule):
    events = [at(second, r="follower", n=None if name == "-" else name) for second, name in enumerate(names)]
    trace = one(as_log(events[::-1]), mapping=f"node = n\nrole = r\nts = t\ncarry = node\n{rule}")
    assert bool(trace.unparsed) == is_doubted


def test_an_epoch_is_the_term_of_a_mapped_role():
    trace = one("node=a mode=leader epoch=2\n", mapping="role = mode\nrole = role\n  * -> other")
    assert (trace.events[0].role, trace.events[0].term, trace.unparsed) == ("leader", 2, ())


@pytest.mark.parametrize(("more", "result"), [({}, 5), ({"result": None}, None)])
def test_value_is_the_result_in_a_log_without_results(more, result):
    log = as_log([{"node": "a", "f": "read", "s": 1, "value": 5, **more}])
    assert one(log, mapping="call = s\nreturn = s").events[1].value == result
