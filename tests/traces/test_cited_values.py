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


def findings(folder, rules, log, **options):
    lines = (f"10:00:{second:02}.000 {line}\n" for second, line in enumerate(log.split("; ")))
    (folder / "run.log").write_text("".join(lines), "utf-8")
    (folder / "rules.dsc").write_text(rules, "utf-8")
    report = dscheck.verify(folder / "run.log", rules=folder / "rules.dsc", **options)
    return {one.check: one for one in report.traces[0].findings}


def reason(folder, rules, log, **options):
    return next(one.reason for one in findings(folder, rules, log, **options).values() if one.outcome == "rejected")


@pytest.mark.parametrize("logged", ["[0, 2, 1]", "[1, 2, 0]", "[1, 1, 1]"])
def test_wrong_vector_clock_is_shown_beside_the_right_one(logged, tmp_path):
    log = f"p3 posts b at [0, 0, 1]; p1 posts a at [1, 0, 0]; p2 reads a at [1, 1, 0]; p2 reads b at {logged}"
    assert "[1, _, 1] should result" in reason(tmp_path, CLOCKS, log, exact=True)


def test_overlap_cites_only_the_kills_and_restarts_of_its_nodes_during_a_hold(tmp_path):
    log = (
        "b does recover; a holds true; b does crash; c does recover; b does recover; b holds true; "
        "b holds false; a holds false; a does crash"
    )
    text = reason(tmp_path, LOCK, log)
    assert [line for line in (1, 3, 4, 5, 9) if f"run.log:{line})" in text] == [3, 5]
    assert text.index("is killed") < text.index("From ")


def test_empty_entry_is_quoted(tmp_path):
    rules = 'event applies = "{node} applies {e} at {i}" as "entry={e} index={i}"\n'
    assert 'applies "" but' in reason(tmp_path, rules, 'n0 applies "pay0" at 1; n1 applies "" at 1')


@pytest.mark.parametrize("options", [{}, {"skew": "0"}])
def test_invalid_vector_clocks_make_no_delivery_early(options, tmp_path):
    log = "p1 posts a at [1, 0]; p2 reads a at [5, 1]; p2 posts b at [5, 2]; p2 reads b at [5, 3]; "
    log += "p2 posts d at [5, 4]; p1 posts c at [2, 0]"
    found = findings(tmp_path, CLOCKS, log, exact=True, **options)
    assert (found["causality"].outcome, found["delivery"].outcome) == ("rejected", "unknown")
    assert "--skew" not in found["delivery"].reason


def test_overlap_of_leases_cites_the_kills_before_they_expire(tmp_path):
    log = "a holds true; b does crash; b does recover; b holds true; b holds false; c does x; c does x; b does crash"
    text = reason(tmp_path, LOCK, log, lease="5s", skew="0").partition("\n")[0]
    assert [line for line in (2, 3, 8) if f"run.log:{line})" in text] == [2, 3]


def test_last_line_of_a_surviving_process_is_not_cited_as_a_kill(tmp_path):
    logs = {
        "harness": "10:00:02 n1 does crash\n",
        "n1": "10:00:01 n1 holds true pid=7\n10:00:03 n1 does recover pid=8\n10:00:05 n1 wrote row pid=7\n",
        "n2": "10:00:04 n2 holds true pid=9\n",
    }
    (tmp_path / "run").mkdir()
    for name, text in logs.items():
        (tmp_path / "run" / f"{name}.log").write_text(text, "utf-8")
    (tmp_path / "rules.dsc").write_text(LOCK, "utf-8")
    report = dscheck.verify(tmp_path / "run", rules=tmp_path / "rules.dsc")
    (finding,) = (one for one in report.traces[0].findings if one.kind == "paused node")
    assert "is killed" not in finding.reason
