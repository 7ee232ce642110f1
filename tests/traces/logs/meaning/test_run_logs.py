"""In a log of `dscheck run`, the label of a line is its node, and the runner's time is its time."""

import pytest

import dscheck
from dscheck.traces.logs.syntax.service_logs.exact_order import EXACT_ORDER
from tests.support.fixtures.tiered_cases import default, one_healthy, tiered

RULES = """\
event votes = "votes in term {term}"
event votes = "node {node} has voted in term {term}"
rule once: forall a, b in votes: a.node == b.node and a.term == b.term implies a == b
rule quick: forall a, b in votes: b.ts - a.ts < 1s
"""


def verified(folder, lines, rules):
    lines = [f"[dscheck] {EXACT_ORDER}", *lines]
    log = "".join(f"2025-03-14T10:00:00.{number:06}Z {line}\n" for number, line in enumerate(lines))
    (folder / "run.log").write_text(log, "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    return dscheck.verify(folder / "run.log", rules=folder / "rules.dsc", order="total", skew=0)


@pytest.mark.parametrize(
    ("lines", "is_accepted"),
    one_healthy(
        [
            (["[a] votes in term 1", "[b] votes in term 1"], True),
            (["[a] votes in term 1", "[a] votes in term 1"], False),
            (["[a] votes in term 1 for node=c", "[b] votes in term 1 for node=c"], True),
            (["[a] votes in term 1 for node=b", "[a] votes in term 1 for node=c"], False),
            (
                ["[a] 2020-01-01 09:00:00 [main] votes in term 1", "[info] 2021-01-01 11:00:00 [main] votes in term 1"],
                True,
            ),
            (
                [
                    '[a] {"ts": 1600000000, "msg": "votes in term 1"}',
                    '[b] {"ts": 1700000000, "msg": "votes in term 1"}',
                ],
                True,
            ),
            (["[a] node c has voted in term 1", "[b] node c has voted in term 1"], False),
            (["[a] votes in term 1", "[a] Traceback (most recent call last):", '[a]     say("votes in term 1")'], True),
        ],
        True,
    ),
)
def test_line_belongs_to_its_process_unless_the_template_names_a_node(tmp_path, lines, is_accepted):
    report = verified(tmp_path, lines, RULES)
    assert report.exit_code() == (0 if is_accepted else 1), str(report)


@pytest.mark.parametrize(
    ("template", "line", "is_event"),
    [
        ("order", "[dscheck] the test is over", False),
        ("clock {value}", "[dscheck] clock of 1 begins (+5.559 s)", False),
        ("duplicate", "[dscheck] duplicate of 1 ends", False),
        ("from {peer}", "[dscheck] delay of 1 begins (to 2; from 3)", False),
        ("pause {what}", "[dscheck] pause of 1 ends", False),
        ("clock of {victim}", "[dscheck] clock of 1 begins (+5.559 s)", True),
        ("split ... begins", "[dscheck] split of 1 begins (cuts 1 → 2)", True),
        ("pause", "[dscheck] pause of 1 ends", True),
        ("killed {_}", "[dscheck] killed node 1", True),
        ("duplicate", "[1] duplicate of 7 ends", True),
    ],
)
def test_line_of_the_runner_is_no_event_by_accident(tmp_path, template, line, is_event):
    rules = f'event work = "works"\noptional event seen = "{template}"\nrule never: forall w in work: len(seen) == 0\n'
    report = verified(tmp_path, ["[1] works", line], rules)
    assert report.exit_code() == (1 if is_event else 0), str(report)


FORMS_OF_EVENTS = {
    "json": default('{{"event": "lock_{verb}", "worker": "{node}"}}'),
    "beside a clock that passes": default("event=lock_{verb} node={node} lc={number}"),
    "text with pairs": default("10:00:0{number} INFO lock_{verb} node={node}"),
    "longer name of the node": default('{{"event": "lock_{verb}", "worker": "worker-{node}"}}'),
    "process id": default('{{"event": "lock_{verb}", "pid": {pid}}}'),
    "unrelated name of the node": default('{{"event": "lock_{verb}", "node": "host{pid}"}}'),
    "weak name": default('{{"event": "{verb}", "lock": "jobs"}}'),
}
HOLDS = {
    "in turn": ("a acquired, a released, b acquired", 0),
    "after a kill": ("a acquired, a killed, b acquired", 0),
    "after the kill of another": ("a acquired, b killed, b acquired, a released", 1),
    "at once": ("a acquired, b acquired, a released", 1),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("form",), tiered(FORMS_OF_EVENTS.values()), ids=FORMS_OF_EVENTS)  # noqa: PT006
def test_known_names_of_events_need_no_word(tmp_path, form):
    for name, (steps, code) in HOLDS.items():
        lines = [f"[dscheck] {EXACT_ORDER}"]
        for number, (node, verb) in enumerate(map(str.split, steps.split(", ")), 1):
            event = f"[{node}] " + form.format(node=node, verb=verb, number=number, pid=ord(node))
            lines.append(f"[dscheck] killed node {node}" if verb == "killed" else event)
        log = tmp_path / f"{name}.log"
        log.write_text("".join(f"2025-03-14T10:00:0{at}.000000Z {line}\n" for at, line in enumerate(lines)), "utf-8")
        report = dscheck.verify(log, order="total", skew=0)
        assert report.exit_code() == code, str(report)


@pytest.mark.parametrize(("key", "first"), [("client", 72), ("pid", 71)])
def test_kill_of_a_server_ends_no_hold_of_its_clients(tmp_path, key, first):
    def record(verb, client):
        return f'[server] {{"event": "lock_{verb}", "{key}": {client}}}'

    lines = [f"[dscheck] {EXACT_ORDER}", record("acquired", first), record("released", first), record("acquired", 72)]
    lines += ["[dscheck] killed node server", record("acquired", 71), record("released", 71)]
    log = tmp_path / "run.log"
    log.write_text("".join(f"2025-03-14T10:00:0{at}.000000Z {line}\n" for at, line in enumerate(lines)), "utf-8")
    report = dscheck.verify(log, order="total", skew=0)
    assert report.exit_code() == 1, str(report)


@pytest.mark.parametrize(
    ("line", "second_server", "words"),
    [
        ('{{"event": "lock_acquired", "client": "{}"}}', "backup", {}),
        ('{{"event": "lock_acquired", "node": "{}"}}', "server", {}),
        ("grants the lock to {}", "backup", {"grants the lock to {node}": "acquire"}),
    ],
)
def test_kill_of_a_server_does_not_free_the_lock_for_another_client(tmp_path, line, second_server, words):
    lines = [f"[dscheck] {EXACT_ORDER}", f"[server] {line.format('alice')}", "[dscheck] killed node server"]
    lines.append(f"[{second_server}] {line.format('bob')}")
    log = tmp_path / "run.log"
    log.write_text("".join(f"2025-03-14T10:00:0{at}.000000Z {line}\n" for at, line in enumerate(lines)), "utf-8")
    assert not dscheck.verify(log, order="total", skew=0, words=words).ok
