"""What loggers and data frames do to the facts of a run changes no verdict, in own fields and in plain traces."""

import json
from math import nan

import pytest

import dscheck

OWN = {"leads": {"role": "leader"}, "follows": {"role": "follower"}}
PLAIN = {"leads": {"event": "became_leader"}, "follows": {"event": "became_follower"}}
in_both_routes = pytest.mark.parametrize("words", [OWN, PLAIN], ids=["own", "plain"])


def outcome_of(records, tmp_path):
    lines = (json.dumps({"time": f"2026-03-01T10:00:{at:02}.5Z", **record}) for at, record in enumerate(records))
    (path := tmp_path / "app.log").write_text("\n".join(lines) + "\n")
    return dscheck.verify(path).outcome


def election(words, no_term, terms, *, is_healthy):
    """Return leaders of two terms at one time, which is healthy; or of one term in turn, which is not."""
    first, second = terms
    ending = [("b", "leads", second), ("a", "follows", second)]
    if not is_healthy:
        ending = [("a", "follows", first), ("b", "leads", first)]
    steps = [("a", "follows", no_term), ("b", "follows", no_term), ("a", "leads", first), *ending]
    return [{"node": node, **words[name], "term": term} for node, name, term in steps]


@in_both_routes
@pytest.mark.parametrize(("no_term", "terms"), [("None", (1, 2)), ("<nil>", (1, 2)), ("", (1, 2)), (None, (1.0, 2.0))])
def test_a_node_without_a_term_hides_no_other_term(words, no_term, terms, tmp_path):
    assert outcome_of(election(words, no_term, terms, is_healthy=True), tmp_path) == "accepted"
    assert outcome_of(election(words, no_term, terms, is_healthy=False), tmp_path) == "rejected"


def test_the_leaders_show_which_key_is_the_term(tmp_path):
    assert outcome_of(election(PLAIN, "unknown", (1, 2), is_healthy=True), tmp_path) == "accepted"
    assert outcome_of(election(PLAIN, "unknown", (1, 2), is_healthy=False), tmp_path) == "rejected"


@pytest.mark.parametrize(("event", "clock"), [("kind", "lc"), ("event", "lamport")])
@pytest.mark.parametrize(("at_receive", "outcome"), [(6.0, "accepted"), (3.0, "rejected")])
def test_the_rows_of_a_data_frame(event, clock, at_receive, outcome, tmp_path):
    rows = [(0, nan, nan, nan, nan), (0, "send", 7.0, 1.0, 5.0), (1, "recv", 7.0, 0.0, at_receive)]
    records = [dict(zip(("node", event, "msg_id", "peer", clock), row, strict=True)) for row in rows]
    assert dscheck.verify(records).outcome == outcome
    assert outcome_of([{**record, "peer": None, "msg_id": "m"} for record in records[1:]], tmp_path) == outcome


@in_both_routes
@pytest.mark.parametrize(
    ("key", "values", "outcome"),
    [("zone", "xyz", "rejected"), ("zone", "xyy", "unknown"), ("cluster", "xyz", "unknown")],
)
def test_a_zone_with_only_a_follower_has_no_election_of_its_own(words, key, values, outcome, tmp_path):
    steps = zip("abc", ("leads", "follows", "leads"), values, strict=True)
    records = [{"node": node, **words[name], "term": 1, key: value} for node, name, value in steps]
    assert outcome_of(records, tmp_path) == outcome


@pytest.mark.parametrize(("loggers", "outcome"), [(("w1", "w2"), "unknown"), (("bank", "ledger"), "accepted")])
def test_loggers_with_numbered_names_may_be_two_holders(loggers, outcome, tmp_path):
    one, other = loggers
    steps = [("a", one, "acquired"), ("a", one, "released")]
    steps += [("b", one, "acquired"), ("b", other, "acquired"), ("b", other, "released"), ("b", one, "released")]
    records = [{"hostname": host, "logger": logger, "msg": f"lock {name}"} for host, logger, name in steps]
    assert outcome_of(records, tmp_path) == outcome


@pytest.mark.parametrize(
    ("starts", "outcome"),
    [((10, 30, 20, 40), "accepted"), ((10, 30, 11, 40), "unknown"), ((10, 11, 5, 40), "rejected")],
)
def test_two_services_may_name_their_nodes_under_different_keys(starts, outcome, tmp_path):
    lines = {"node": [], "worker": []}
    for key, name, start in zip(("node", "node", "worker", "worker"), "abcd", starts, strict=True):
        for at, event in ((start, "lock_acquired"), (start + 3, "lock_released")):
            lines[key].append(json.dumps({"time": f"2026-03-01T10:00:{at:02}.5Z", key: name, "event": event}))
    for key, own in lines.items():
        (tmp_path / f"{key}.log").write_text("\n".join(sorted(own)) + "\n")
    assert dscheck.verify([tmp_path / f"{key}.log" for key in lines]).outcome == outcome


@in_both_routes
@pytest.mark.parametrize(("hosts", "outcome"), [("xyx", "unknown"), ("xxy", "accepted")])
def test_one_name_on_two_hosts_in_turns_may_be_two_nodes(words, hosts, outcome, tmp_path):
    records = [{"node": "a", "hostname": host, **words["leads"], "term": 1} for host in hosts]
    records.append({"node": "b", "hostname": "x", **words["follows"], "term": 1})
    assert outcome_of(records, tmp_path) == outcome


@pytest.mark.parametrize(("key", "outcome"), [("uptime", "accepted"), ("bytes_total", "accepted"), ("lt", "unknown")])
def test_a_rising_measure_is_no_clock(key, outcome, tmp_path):
    steps = [("a", "send", "m1", 50), ("b", "recv", "m1", 12), ("a", "send", "m2", 52), ("b", "recv", "m2", 14)]
    records = [dict(zip(("node", "kind", "msg_id", key), step, strict=True)) for step in steps]
    assert outcome_of(records, tmp_path) == outcome


TURNS = [(node, {"event": name}) for node in "acba" for name in ("lock_acquired", "lock_released")]
TERMS = [(node, {"event": "became_leader", "term": term}) for term, node in enumerate("acb")]
REPORTS = [
    (node, {"event": "leader_elected", "leader": one, "term": term}) for term, one in enumerate("ac") for node in "acb"
]


def messages(clocks):
    steps = zip("aaccbbb", ("send", "send", "recv", "send", "recv", "send", "send"), clocks, strict=True)
    return [(node, {"event": event, "lamport": clock}) for node, event, clock in steps]


@pytest.mark.parametrize(
    ("key", "other_key", "healthy", "faulty"),
    [
        ("event", "msg", TURNS, [*TURNS[:3], TURNS[4], TURNS[3], *TURNS[5:]]),
        ("event", "msg", TERMS, [*TERMS[:2], ("b", TERMS[1][1])]),
        ("event", "msg", REPORTS, [*REPORTS, ("b", {**REPORTS[0][1], "leader": "c"})]),
        ("lamport", "clock", messages((1, 2, 3, 4, 5, 6, 7)), messages((3, 4, 5, 6, 1, 2, 3))),
    ],
    ids=["locks", "leaders", "reports", "clocks"],
)
def test_one_node_may_use_another_key(key, other_key, healthy, faulty, tmp_path):
    def records(steps):
        for node, fields in steps:
            yield {"node": node, **{other_key if (node, one) == ("b", key) else one: fields[one] for one in fields}}

    assert outcome_of(records(healthy), tmp_path) == "accepted"
    assert outcome_of(records(faulty), tmp_path) == "rejected"


@pytest.mark.second_tier
def test_a_node_that_repeats_its_sends_under_another_key_has_sent_once(tmp_path):
    steps = [("a", "event", "send", 1), ("a", "event", "send", 5), ("a", "msg", "send", 1)]
    steps += [("b", "event", "recv", 2), ("b", "event", "recv", 6)]
    records = [
        {"node": node, key: name, **({"lamport": clock} if key == "event" else {})} for node, key, name, clock in steps
    ]
    assert outcome_of(records, tmp_path) == "accepted"


@pytest.mark.parametrize("units", [{"ts_ms": 1000}, {"ts": 1, "timestamp": 1000}], ids=["a unit", "two keys"])
@pytest.mark.parametrize(("start", "outcome"), [(8, "accepted"), (1, "unknown")])
def test_each_file_may_have_its_own_keys_for_unix_times(units, start, outcome, tmp_path):
    def written(name, keys, first):
        steps = enumerate((node, event) for node in "12" for event in ("lock_acquired", "lock_released"))
        lines = []
        for at, (node, event) in steps:
            times = {key: (1767261600.5 + first + 2 * at) * unit for key, unit in keys.items()}
            lines.append(json.dumps({**times, "node": name + node, "event": event}))
        (path := tmp_path / f"{name}.log").write_text("\n".join(lines) + "\n")
        return path

    assert dscheck.verify([written("a", units, 0), written("b", {"time": 1}, start)]).outcome == outcome
