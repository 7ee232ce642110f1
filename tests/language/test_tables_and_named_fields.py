"""Constant collections, tables of enum values, and named message fields. `cases/language/tables.dsc` runs them."""

from itertools import permutations

import pytest

from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.editors.lsp.document import analyse_document
from dscheck.editors.lsp.names import name_at
from dscheck.editors.lsp.references import rename_spans
from dscheck.model_checking.pipeline import check_text

pytestmark = pytest.mark.second_tier

FRAME = """protocol P
enum E = a | b | c
enum Other = red | green
const SIZES = [1, 2]
message Put(key: 0..1, to: 0..2) kept
shared var g: 0..1 = 0
process Node[2]:
    var m: map[a | b, bool] = {}
    on start: send Put(to = SIZES[1], key = 0) to others
    on Put(k, v): g = 1
"""


def report_of(rest, **options):
    return check_text(f"{FRAME}{rest}\n", CheckOptions(**options))


def error_of(rest, **options):
    (error,) = (one for one in report_of(rest, **options).files[0].diagnostics if one.severity == "error")
    return f"{error.code} {error.message} {error.help}"


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        ("type N = 0..max(SIZES)", "cannot determine"),
        ("type T = 0..SIZES[0]", "cannot determine"),
        ("shared var h: SIZES = 1", "cannot determine"),
        ("process W[SIZES[0]]:\n    var w: bool = false", "cannot determine"),
        ("network: delay SIZES[0]", "cannot determine"),
        ("check k: network.delay = SIZES[0] expect holds", "cannot determine"),
        ("check k: SIZES = [2, 2] expect holds", "cannot set"),
        ("const K = {g}\ninvariant i: 0 in K", "cannot read"),
        ("one p in Node\nconst K = {p}", "cannot read"),
        ("const K = {p.m for p in Node}", "cannot read"),
        ("const K = {p for p in Node if up(p)}\ninvariant i: K != {}", "DS0212"),
        ("const K = Node[0]\nscenario s:\n    expect up(K)", "DS0305"),
        ("const K = Node.first", "DS0305"),
        ("const K = {1} in 0..2", "remove the range"),
        ("const K = {L}\nconst L = [K]", "DS0214"),
        ("invariant i: SIZES() != []", "without parentheses"),
        ("invariant i: forall SIZES in E: true", "DS0203"),
        ("    action go: SIZES[0] = 1", "DS0315"),
        ("    action go: m[c] = true", "DS0301"),
        ("    action go: m += {c: true}", "DS0301"),
        ("invariant i: {a: true}[red]", "DS0301"),
        ("invariant i: red in {a: true}", "DS0301"),
        ("const K = [{a}, {1}]", "DS0303"),
        ("    action go: send Put(key = 0) to self", "no value for `to`"),
        ("    action go: send Put(0, key = 0) to self", "given twice"),
        ("    action go: send Put(to = 0, 0) to self", "positional"),
        ("    action go: send Pot(key = 0) to self", "DS0206"),
        ("invariant i: exists p in Node: said(Put(kee = 0, to = 0), p)", "no field `kee`"),
    ],
)
def test_misuse_gets_one_error(rest, expected):
    assert expected in error_of(rest)


@pytest.mark.parametrize("value", ["2", "{1}", "[1, 2]", "{a: 1}", "Node[0]", "Point(0, 0)"])
def test_an_override_of_a_table_is_told_to_set_a_scalar(value):
    assert "set `FIXED`" in error_of("", constants={"SIZES": value})


@pytest.mark.parametrize(
    "rest",
    [
        *(
            f"const T = {{{', '.join(rows)}}}\ninvariant i: T[a] < T[b] and T[b] < T[c] and c in T[c]"
            for rows in permutations(["a: {}", "b: {a}", "c: {a, c}"])
        ),
        "invariant i: forall p in Node: p.m[c]\ncheck k: expect violates absent",
        "invariant i: forall e in E: {a: true, b: true}[e]\ncheck k: expect violates absent",
        "invariant SIZES: true\ncheck k: only = {SIZES} expect holds",
        "invariant i: forall p in Node: said(Put(to = 2, key = 0), p) and signed(Put(0, to = 2), p)",
        "invariant i: forall p in Node: not said(Put(to = 0, key = 1), p)",
    ],
)
def test_expectation_is_met(rest):
    assert report_of(rest).exit_code() == 0


@pytest.mark.parametrize(("use", "kind"), [("SIZES[1]", "constant"), ("to =", "field"), ("key =", "field")])
def test_the_language_server_renames_the_declaration_and_the_use(use, kind):
    document = analyse_document(SourceFile("p.dsc", FRAME))
    named = name_at(document.parsed, FRAME.index(use))
    assert named.kind == kind
    assert len(rename_spans(document, named, "fresh")) == 2
