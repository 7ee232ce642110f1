"""The name of a file is another spelling of a node only if the file may be that node's log."""

import pytest

from tests.support.rule_logs import verdict, verified_files

RULES = """event up = "server {node} is up"
event won = "wins"
optional event down = "killed server {victim}"
optional event stopped = "the test is over"
rule works: forall u in up: exists e in events: e.node == u.node and e.action == "won"
rule known: forall d in down: exists u in up: u.node == as_node(d.victim)
"""
NAMED = RULES.replace('"wins"', '"server {node} wins"')
BY_FIELD = RULES.replace('"wins"', '"wins {round}"').replace('e.action == "won"', "e.round != none")
RUN = "server 1 is up, server 2 is up, server 1 wins"


@pytest.mark.parametrize(
    ("logs", "rules", "expected"),
    [
        (f"r2.log: {RUN}, killed server 1, the test is over", NAMED, "rejected"),
        (f"r2.log: {RUN}, server 2 wins, the test is over", NAMED, "accepted"),
        (f"r2.log: {RUN}, heals", NAMED + 'event healed = "heals"', "rejected"),
        (f"servers.log: {RUN} | test2.log: killed server 1, the test is over", NAMED, "rejected"),
        ("n1.log: server 1 is up, server 2 is up, wins", RULES, "setup"),
        ("n1.log: server 1 is up, server 2 is up, wins 4", BY_FIELD, "setup"),
        ("all.log: server 1 is up, server 2 is up | n1.log: wins | n2.log: wins", RULES, "setup"),
    ],
)
def test_lines_of_a_script_name_no_node(tmp_path, logs, rules, expected):
    report = verified_files(tmp_path, logs, rules, order="total" if " | " not in logs else None)
    assert verdict(report) == expected
    assert ("names a node" in str(report)) == (expected == "setup")
