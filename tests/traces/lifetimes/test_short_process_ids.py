"""A short number in the brackets of a preamble is a process id if each has a start-up line."""

import pytest

import dscheck

RULES = """
event got = "lock is mine" as "lock=L hold=true"
event gave = "lock is free" as "lock=L hold=false"
event down = "sent SIGKILL to {node}" as "action=crash"
"""
OTHER_LOGS = {
    "db2": "10 80 server starting, 14 80 lock is mine, 17 80 lock is free",
    "chaos": "12 5 sent SIGKILL to db1",
}
START = "10 7 server starting, 11 7 lock is mine, 13 93 server starting"
END = "18 93 lock is mine, 19 93 lock is free"


@pytest.mark.parametrize(
    ("first", "codes"),
    [
        (f"{START}, 15 7 appended a record, {END}", {1, 3}),
        (f"{START}, 15 93 appended a record, {END}", {0}),
        (f"{START}, 14 8 polling, 15 7 appended a record, {END}", {0}),  # These are the threads of log4net.
    ],
)
def test_killed_process_that_writes_on_keeps_its_lock(first, codes, tmp_path):
    for node, story in (OTHER_LOGS | {"db1": first}).items():
        steps = (step.split(" ", 2) for step in story.split(", "))
        lines = (f"2025-06-01 08:00:{second}.000 [{pid}] INFO {text}\n" for second, pid, text in steps)
        (tmp_path / f"{node}.log").write_text("".join(lines))
    (rules := tmp_path / "mutex.dsc").write_text(RULES)
    assert dscheck.verify(sorted(tmp_path.glob("*.log")), rules=rules).exit_code() in codes
