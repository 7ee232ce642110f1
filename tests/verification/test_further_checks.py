"""A report names the word that compares the entries of replicas, or that checks fencing tokens."""

import json
import re
import shlex

import pytest

import dscheck
from dscheck.cli.commands import run
from tests.support.fixtures.tiered_cases import default, tiered

ELECTIONS = "\n".join(json.dumps({"node": f"n{term}", "msg": "Election won", "term": term}) for term in (1, 2))
TERMS = "n1 leads term 1\nn2 leads term 2"
LEADS = ("--word", "{node} leads term {term}=leader")
COMMANDS = ("SET x 1", "SET x 2", "DEL y", "SET x 3")


def lines_of(layout, *, diverges):
    """Format four entries of three nodes. If they diverge, the last word of one entry differs."""
    for index, command in enumerate(COMMANDS, 1):
        for number in (1, 2, 3):
            is_wrong = diverges and (index, number) == (2, 3)
            entry = "SET x 9" if is_wrong else command
            digest = "c0ffee12" if is_wrong else f"ab{index}dfe{index}7"
            own = {"name": "_abc"[number], "ms": number * index + 2, "late": number * (index > 2)}
            yield layout.format(n=number, i=index, entry=entry, hash=digest, **own)


def verified(folder, lines, *options, capsys):
    """Return the exit code, and the options that the report suggests."""
    (folder / "run.log").write_text("".join(f"{line}\n" for line in lines), "utf-8")
    code = run(["verify", str(folder / "run.log"), *options])
    printed = capsys.readouterr()
    suggested = re.search(r"compare\s+them,\s+add:\s+(.*)", printed.out + printed.err)
    return code, shlex.split(suggested[1]) if suggested else []


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "layout",
    tiered(
        [
            default("n{n} applied slot {i}: {entry}"),
            default('{{"node": "n{n}", "msg": "entry applied", "index": {i}, "command": "{entry}"}}'),
            ('{{"node": "n{n}", "event": "block_committed", "height": {i}, "block_hash": "{hash}", "ms": {ms}}}',),
            ("n{n} committed {entry} at index {i}",),
            ("[n{n}] executing command #{i} ({entry})",),
            ("Server {n} has decided value '{entry}' for instance {i}",),
            ("n{n} finalized block height={i} hash={hash} took={ms}ms",),
            ('node=n{n} level=info msg="applied entry" index={i} cmd="{entry}"',),
            ("n{n} applied log entry {i} (term 1): {entry}",),
            ("n{n}: slot {i} chosen: {entry}",),
            ("n{n} applies entry at {i} (cmd: {hash}) in term 1",),
            ("{name} applied {i}: {entry}",),
            ("Replica {n} executes {entry}",),
            ('{{"node": "n{n}", "msg": "applied entry {i}: {entry}"}}',),
        ]
    ),
)
def test_suggested_word_compares_the_entries(layout, tmp_path, capsys):
    first, options = (ELECTIONS, ()) if layout.startswith("{") else (TERMS, LEADS)
    healthy, faulty = ([first, *lines_of(layout, diverges=diverges)] for diverges in (False, True))
    code, suggested = verified(tmp_path, healthy, *options, "--strict", capsys=capsys)
    assert (code, bool(suggested)) == (0, True)
    assert verified(tmp_path, healthy, *options, *suggested, capsys=capsys) == (0, [])
    assert verified(tmp_path, faulty, *options, *suggested, capsys=capsys) == (1, [])


@pytest.mark.parametrize(
    ("layout", "diverges", "cited"),
    tiered(
        [
            default("n{n} applied slot {i}: {entry}", True, (6, 8)),
            ("n{n} committed height {i}: {entry}, cached {late}", False, (9, 10)),
            ("n{n} applied slot {i}: {entry}\nn{n} applied slot {i}: {entry}", False, (3, 4)),
        ]
    ),
)
def test_word_that_would_reject_is_replaced_by_its_lines(layout, diverges, cited, tmp_path):
    (tmp_path / "run.log").write_text("\n".join((TERMS, *lines_of(layout, diverges=diverges))), "utf-8")
    (result,) = dscheck.verify(tmp_path / "run.log", words={"{node} leads term {term}": "leader"}).traces
    (note,) = (note for note in result.notes if "--word" in note)
    assert result.outcome == "accepted"
    assert "{node}" not in note
    assert sorted(map(int, re.findall(r"run\.log:(\d+)", note))) == list(cited)


@pytest.mark.second_tier
@pytest.mark.parametrize("first", ["n1 became leader in term 1", "n1 is up"], ids=["draft", "skeleton"])
def test_log_that_is_not_understood_gets_the_word_too(first, tmp_path, capsys):
    lines = [first, *lines_of("n{n} applied slot {i}: {entry}", diverges=False)]
    code, suggested = verified(tmp_path, lines, capsys=capsys)
    assert code > 1
    assert verified(tmp_path, lines, *suggested, capsys=capsys)[0] == 0


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("layout", "options"),
    [
        ("n1 applied slot {i}: {entry}", ()),
        ("n{n} executed job {n}{i} in {ms}ms", ()),
        ("n{n} executing critical section, round {i}", ()),
        ("n{n} could not apply slot {i}: {entry}", ()),
        ("n{n} sends a heartbeat with commit index 7", ()),
        ("n{n} applied slot {i}: {entry}", ("--word", "applied slot=ignore")),
    ],
)
def test_other_lines_get_no_note(layout, options, tmp_path, capsys):
    lines = [TERMS, *lines_of(layout, diverges=False)]
    assert verified(tmp_path, lines, *LEADS, *options, capsys=capsys) == (0, [])


@pytest.mark.parametrize(("key", "has_note"), [("token", True), ("attempt", False)])
def test_overlap_of_holds_with_tokens_names_fenced(key, has_note, tmp_path):
    turns = [("a", True), ("b", True), ("a", False), ("b", False)]
    records = ({"node": node, "lock": "jobs", "hold": holds, key: 5} for node, holds in turns)
    (tmp_path / "run.jsonl").write_text("".join(f"{json.dumps(one)}\n" for one in records), "utf-8")
    (result,) = dscheck.verify(tmp_path / "run.jsonl", order="total").traces
    assert result.outcome == "rejected"
    assert any("=fenced" in note for note in result.notes) is has_note
