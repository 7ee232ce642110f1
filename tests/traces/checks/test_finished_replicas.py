"""With `--finished`, the replicas that have not crashed end at the same entry."""

import pytest

import dscheck

EVENTS = """event applies = "{node} applies {i}" as "entry=x{i} index={i}"
optional event fault = "{node} does {a}" as "action={a}"
optional event follows = "{node} follows" as "role=follower term=1"
optional event sends = "{node} sends to {q}" as "kind=send peer={q}"
optional event starts = "starting {node}"
"""
FLAG = """protocol Flag
process Store:
    var raised: bool = false
    action flip:
        raised = not raised
"""
AHEAD = "n1 applies 1; n1 applies 2; n2 applies 1"
NAMED = "alice applies 1; bob applies 1"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "outcome"),
    [
        (f"{AHEAD}; n2 applies 2", "accepted"),
        (AHEAD, "rejected"),
        (f"{AHEAD}; n2 does crash", "accepted"),
        (f"{AHEAD}; n1 does crash", "accepted"),
        (f"{AHEAD}; n3 applies 1; n3 does crash", "rejected"),
        (f"{AHEAD}; n2 does crash; n2 does recover", "unknown"),
        (f"{AHEAD}; n2 does crash; n2 does recover; n2 applies 1", "rejected"),
        (f"{AHEAD}; n2 applies 2; n2 does crash; n2 does recover", "accepted"),
        (f"n2 does crash; {AHEAD}", "rejected"),
        (f"{AHEAD}; n2 applies 2; n3 does crash; n3 does recover", "unknown"),
        (f"{AHEAD}; n2 applies 2; n3 does work", "unknown"),
        (f"{AHEAD}; n2 applies 2; n3 is ready", "unknown"),
        (f"{AHEAD}; n2 applies 2; spare follows", "unknown"),
        (f"{AHEAD}; n2 applies 2; n3 does crash; client does work", "accepted"),
        (f"{AHEAD}; n2 applies 2; n1 sends to n3", "unknown"),
        (f"{AHEAD}; n2 applies 2; n1 sends to proxy; proxy does work", "accepted"),
        (f"starting n3; {AHEAD}; n2 applies 2", "unknown"),
        (f"starting carol; {NAMED}", "unknown"),
        (f"{NAMED}; carol does work", "unknown"),
        (f"{NAMED}; carol does crash; client does work; test passed", "accepted"),
    ],
)
def test_live_replicas_end_at_the_same_entry(tmp_path, log, outcome):
    (tmp_path / "events.dsc").write_text(EVENTS, "utf-8")
    (tmp_path / "run.log").write_text(log.replace("; ", "\n") + "\n", "utf-8")
    for finished, expected in ((False, "accepted"), (True, outcome)):
        report = dscheck.verify(
            tmp_path / "run.log", rules=tmp_path / "events.dsc", checks=["replicated-log"], finished=finished
        )
        assert report.outcome == expected, str(report)


@pytest.mark.parametrize(("group", "outcome"), [("a", "accepted"), ("b", "rejected")])
def test_crash_excuses_only_its_group(tmp_path, group, outcome):
    events = EVENTS.replace("index={i}", "index={i} group=a").replace("action={a}", f"action={{a}} group={group}")
    (tmp_path / "events.dsc").write_text(events, "utf-8")
    (tmp_path / "run.log").write_text(AHEAD.replace("; ", "\n") + "\nn2 does crash\n", "utf-8")
    assert dscheck.verify(tmp_path / "run.log", rules=tmp_path / "events.dsc", finished=True).outcome == outcome


@pytest.mark.parametrize(("log", "outcome"), [(AHEAD, "rejected"), (f"{AHEAD}; n2 applies 2", "accepted")])
def test_model_of_a_history_leaves_the_ends_to_be_examined(tmp_path, log, outcome):
    (spec := tmp_path / "flag.dsc").write_text(FLAG, "utf-8")
    (tmp_path / "events.dsc").write_text(EVENTS + 'event call = "{node} flip {k}" as "kind={k} f=flip"\n', "utf-8")
    (tmp_path / "run.log").write_text(f"c flip invoke; c flip ok; {log}; ".replace("; ", "\n"), "utf-8")
    report = dscheck.verify(
        tmp_path / "run.log", spec=spec, rules=tmp_path / "events.dsc", finished=True, order="total"
    )
    assert {one.check: one.outcome for one in report.traces[0].findings}["replicated-log"] == outcome, str(report)
