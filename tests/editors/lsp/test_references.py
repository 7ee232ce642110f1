"""Tests find references, rename and completion."""

from pathlib import Path

import pytest

from dscheck.base.diagnostics import UserError
from dscheck.base.source import SourceFile
from dscheck.editors.lsp.document import analyse_document
from dscheck.editors.lsp.names import name_at
from dscheck.editors.lsp.references import completions, rename_spans
from tests.support.fixtures.tiered_cases import slow_except

pytestmark = pytest.mark.second_tier

SPECS = sorted((Path(__file__).resolve().parents[3] / "specs").glob("*.dsc"))
TEXT = """protocol Uses
message Go(n: 0..1)
process A:
    var n: 0..1 = 0  # n
    timer soon
    action go when n == 0:
        start soon
        send Go(n) to B
    on timeout soon: pass
process B:
    var mode: idle | busy = idle
    on Go(n) when n == 0:
        mode = busy
invariant n: A.n == 0 or B.mode == idle
"""


def test_references_and_rename_follow_one_binding(client):
    client.open(TEXT)
    found = client.at("references", TEXT, "A.^n", context={"includeDeclaration": False})
    assert [location["range"]["start"]["line"] for location in found] == [5, 7, 13]
    (edits,) = client.at("rename", TEXT, "var ^n", newName="count")["changes"].values()
    assert [(edit["range"]["start"]["line"], edit["newText"]) for edit in edits] == [
        (at, "count") for at in (3, 5, 7, 13)
    ]


def test_a_rename_follows_names_through_jumps_and_parallel_assignments():
    text = """protocol P
record R(n: 0..1)
process P:
    var r: R = R(0)
    var break: 0..1 = 0
    action go:
        for i in 0..1:
            let own = r.n + i
            if own == 0: continue
            if own > r.n:
                break, r.n = r.n, break
                break
"""
    document = analyse_document(SourceFile("x.dsc", text))
    for declared, uses in {"own": 3, "break": 3, "n: 0": 5, "i in": 2}.items():
        assert len(rename_spans(document, name_at(document.parsed, text.index(declared)), "other")) == uses


SCENARIOS = """scenario begun:
    given A.n = 0
    1  A go
    refused A go
    A timeout soon
    B on Go(0) from A
    expect violates n
check later: from begun expect holds
"""


@pytest.mark.parametrize(
    ("declared", "lines"),
    [("begun", [0, 7]), ("go when", [2, 3]), ("soon", [4]), ("Go", [5]), ("n: 0..1 = 0", [1]), ("n: A.n", [6])],
)
def test_a_rename_includes_the_scenarios(declared, lines):
    text = TEXT + SCENARIOS
    document = analyse_document(SourceFile("x.dsc", text))
    spans = rename_spans(document, name_at(document.parsed, text.index(declared)), "other")
    assert [text.count("\n", len(TEXT), span.start) for span in spans if span.start >= len(TEXT)] == lines


@pytest.mark.parametrize(("word", "new"), [("mode", "2x"), ("mode", "n"), ("busy", "idle"), ("mode", "and")])
def test_a_name_that_would_change_the_spec_is_refused(word, new):
    document = analyse_document(SourceFile("x.dsc", TEXT))
    with pytest.raises(UserError):
        rename_spans(document, name_at(document.parsed, TEXT.index(word)), new)


@pytest.mark.parametrize(
    ("line", "typed", "offered", "not_offered"),
    [
        ("send Go(n) to B", "send ^", {"Go"}, {"soon"}),
        ("start soon", "start s^", {"soon"}, {"Go"}),
        ("start soon", "start soon\nnetwork:\n    cut up to 1 d^", {"drop", "wait"}, {"forall"}),
        ("B.mode == idle", "B.^", {"mode"}, {"forall"}),
        ("mode = busy", "mode = (^", {"idle", "n", "mode", "len"}, {"soon"}),
    ],
)
def test_completion_in_an_incomplete_line(client, line, typed, offered, not_offered):
    text = TEXT.replace(line, typed.replace("^", ""))
    client.open(TEXT)
    client.open(text)
    assert {item["label"] for item in client.at("completion", text, typed)} & (offered | not_offered) == offered


@pytest.mark.parametrize("path", slow_except(["radix_tempo", "turnout"], {spec.stem: (spec,) for spec in SPECS}))
def test_every_declared_name_can_be_renamed(path):
    document = analyse_document(SourceFile.read(path))
    for symbol in (symbol for outer in document.parsed.outline for symbol in (outer, *outer.inner)):
        named = name_at(document.parsed, symbol.named.start)
        if (path.stem, symbol.name) == ("commit_refinement", "RM"):  # A refinement pairs process sets by name.
            with pytest.raises(UserError, match="would cause an error"):
                rename_spans(document, named, "other_name")
        elif symbol.name.isidentifier() and symbol.name != "final":
            assert symbol.named in rename_spans(document, named, "other_name")


def test_a_rename_of_a_name_that_a_scenario_binds_is_refused():
    text = """protocol Till
process Till:
    var cash: 0..2 = 0
    action pay(amount in 1..2): cash = amount
scenario small:
    refused Till pay (amount = 2)
"""
    document = analyse_document(SourceFile("x.dsc", text))
    with pytest.raises(UserError, match="the scenario in line"):
        rename_spans(document, name_at(document.parsed, text.index("amount")), "coins")


@pytest.mark.parametrize("head", ["invariant calm:", "reachable calm:", "final:", "def calm(x) ="])
def test_completion_offers_a_bound_name_and_no_cut_keyword(head):
    text = f"protocol P\n{head} forall peer in Node: pe"
    offered = completions(analyse_document(SourceFile("x.dsc", text)), len(text))
    assert "peer" in offered
    assert head.split()[0].rstrip(":")[1:] not in offered


COMPUTATION = """protocol Computation
def weight(entry) = entry
process Node[2]:
    var log: list[0..1, 2] = []
    def ones():
        var total = 0
        for e in sorted(log, key = weight):
            total += min(log, key = lambda item: item + e)
        return total
invariant few: forall p in Node: p.ones() <= 2
"""


@pytest.mark.parametrize(("name", "uses"), [("total", 3), ("item", 2), ("ones", 2), ("weight", 2), ("log", 3)])
def test_rename_finds_the_names_in_a_computation(name, uses):
    document = analyse_document(SourceFile("c.dsc", COMPUTATION))
    spans = rename_spans(document, name_at(document.parsed, COMPUTATION.rindex(name)), "other")
    assert [COMPUTATION[span.start : span.end] for span in spans] == [name] * uses


UNPACKING = """protocol Unpacking
process Node:
    var stock: dict[0..1, (0..1, 0..1)] = {}
    action restock:
        stock = {item: (low, high) for item, (high, low) in stock.items() if low}
"""


@pytest.mark.parametrize(("name", "uses"), [("item", 2), ("low", 3), ("high", 2), ("stock", 3)])
def test_rename_finds_the_names_of_a_pattern(name, uses):
    document = analyse_document(SourceFile("u.dsc", UNPACKING))
    spans = rename_spans(document, name_at(document.parsed, UNPACKING.index(name)), "other")
    assert [UNPACKING[span.start : span.end] for span in spans] == [name] * uses


def test_a_method_is_resolved():
    document = analyse_document(SourceFile("u.dsc", UNPACKING))
    assert name_at(document.parsed, UNPACKING.index("items")).kind == "method"
