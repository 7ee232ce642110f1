"""A rejection by a built-in check shows the values and lines that explain it."""

import pytest

import dscheck

pytestmark = pytest.mark.second_tier

CLOCKS = """event sent = "{node} posts {id} at {v}" as "kind=send msg={id} vc={v}"
event got = "{node} reads {id} at {v}" as "kind=recv msg={id} vc={v}"
"""
LOCK = """event holds = "{node} holds {it}" as "lock=L hold={it}"
event does = "{node} does {a}" as "action={a}"
"""


def reason(folder, rules, log):
    lines = (f"10:00:{second:02}.000 {line}\n" for second, line in enumerate(log.split("; ")))
    (folder / "run.log").write_text("".join(lines), "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    report = dscheck.verify(folder / "run.log", rules=folder / "rules.dsc")
    return next(one.reason for one in report.traces[0].findings if one.outcome == "rejected")


@pytest.mark.parametrize("logged", ["[0, 2, 1]", "[1, 2, 0]", "[1, 1, 1]", "[1, 2, 2]", "[1, 3, 1]"])
def test_wrong_vector_clock_is_shown_with_its_sources_and_their_merge(logged, tmp_path):
    log = f"p3 posts b at [0, 0, 1]; p1 posts a at [1, 0, 0]; p2 reads a at [1, 1, 0]; p2 reads b at {logged}"
    clocks = [line.strip()[:9] for line in reason(tmp_path, CLOCKS, log).splitlines()[1:5]]
    assert clocks == ["[1, 1, 0]", "[0, 0, 1]", "[1, _, 1]", logged]


def test_overlap_cites_only_the_kills_and_restarts_of_its_nodes_during_a_hold(tmp_path):
    log = (
        "b does recover; a holds true; b does crash; c does recover; b does recover; b holds true; "
        "b holds false; a holds false; a does crash"
    )
    text = reason(tmp_path, LOCK, log)
    assert [line for line in (1, 3, 4, 5, 9) if f"run.log:{line})" in text] == [3, 5]


def test_empty_entry_is_quoted(tmp_path):
    rules = 'event applies = "{node} applies {e} at {i}" as "entry={e} index={i}"\n'
    assert 'applies "" but' in reason(tmp_path, rules, 'n0 applies "pay0" at 1; n1 applies "" at 1')
