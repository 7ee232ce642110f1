"""Local values, derived forms, aliases, enum constants and ghost code: their results and their errors."""

from pathlib import Path
from textwrap import indent

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.editors.lsp.document import ParsedDocument
from dscheck.editors.lsp.names import name_at
from dscheck.editors.lsp.references import references
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_syntax
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline import check_text
from dscheck.report.text.as_text import report_as_text
from tests.support.fixtures.doubted import met_by_search
from tests.support.fixtures.parsing import parse_text
from tests.support.oracles.agreement import agrees_with_oracle

pytestmark = pytest.mark.second_tier

CASES = {path.stem: path.read_text("utf-8") for path in (Path(__file__).parents[1] / "cases/language").glob("*.dsc")}
LARGER = {"binders", "functions", "record_sets", "tables"}
TIERED = [pytest.param(name, marks=[pytest.mark.second_tier] * (name in LARGER)) for name in sorted(CASES)]
FRAME = """protocol P
record R(a: 0..2, b: 0..2)
message M
ghost var g: 0..2 = 0
process Node[3]:
    timer t
    var x: 0..2 = 0
    var s: set[Node] = {}
    var m: map[Node, 0..2] = {}
    def put(v):
        x = v
    def tell(p):
        send M to p
    def size() = len(s)
    on timeout t:
        pass
    on M:
        pass
    action go:
"""


def read(body="pass", declarations=""):
    return read_spec(SourceFile("p.dsc", f"{FRAME}{indent(body, ' ' * 8)}\n{declarations}\n"))


def first_error(body, declarations=""):
    with pytest.raises(SpecError) as raised:
        read(body, declarations)
    error = raised.value.diagnostics[0]
    return f"{error.code} {error.message} {error.help}"


@pytest.mark.each_row_once
@pytest.mark.parametrize(("engine", "reduce"), [("auto", "none"), ("auto", "all"), ("reference", "none")])
@pytest.mark.parametrize("name", sorted(CASES))
def test_every_expectation_is_met(name, engine, reduce):
    report = check_text(CASES[name], CheckOptions(engine=engine, reduce=reduce))
    assert report.checks
    assert all(map(met_by_search, report.checks)), report_as_text(report)


@pytest.mark.sampled(3)
@pytest.mark.parametrize("name", TIERED)
def test_the_oracle_and_the_formatter_agree(name):
    assert agrees_with_oracle(CASES[name].partition("\ncheck ")[0], 500)
    assert parse_text(format_syntax(parse_text(CASES[name]))) == parse_text(CASES[name])


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ("let x = 1", "DS0203"),
        ("if true:\n    let y = 1\nx = y", "DS0201"),
        ("known = 1", "DS0201"),
        ("let y: 0..1 = 1", "one name and no type"),
        ("let y = g", "DS0218"),
        ("x = get(s, self, 0)", "needs a map"),
        ("x = get(m, self, true)", "DS0303"),
        ("x = max(1, 2, default = 0)", "no named argument"),
        ("x = max(x, default = 0)", "DS0310"),
        ("x = sum(m[k] for k in m, default = 0)", "no named argument"),
        ("x = R(a = 1).a", "no value for `b`"),
        ("x = R(1, a = 1).a", "given twice"),
        ("x = R(a = 1, 1).a", "positional"),
        ("x = R(a = 1, c = 1).a", "no field `c`"),
        ("assert [i for i in 0..1 for p in s] != []", "DS0412"),
        ("await M", "on Reply(v) when waiting"),
        ("for i in 0..1, q in s:\n    put(m[q])", "DS0411"),
        ("for q in s, i in 0..1:\n    put(i)", "DS0411"),
        ("for i in 0..1, i in 0..1:\n    pass", "DS0203"),
        ("assert [i for i in 0..1, p in s] != []", "DS0412"),
        ("for i, j in 0..1:\n    pass", "for a in S, b in S"),
        ("choose i in 0..1, j in 0..1:\n    pass", "nest two `choose`"),
        pytest.param(f"for {', '.join(f'i{n} in s' for n in range(41))}:\n    pass", "DS0121", id="41 binders"),
        ("s = {,}", "DS0101"),
        ("s = {self,,}", "DS0101"),
        ("x = m[self,]", "DS0101"),
        ("for q in s:\n    put(m[q])", "DS0411"),
        ("for q in s:\n    if q in m:\n        put(1)\n    else:\n        put(2)", "DS0411"),
        ("for q in s:\n    let y = m[q]\n    x = y", "DS0411"),
        ("for q in others:\n    if size() == 0:\n        s += {q}", "DS0411"),
        *(
            (f"if g > 0:\n    g = 1\nelse:\n    {effect}", "DS0218")
            for effect in ("x = 1", "put(1)", "tell(self)", "require x > 0", "return", "event e", "start t", "stop t")
        ),
        ("if g > 0:\n    choose v in 0..1:\n        g = v", "DS0218"),
    ],
)
def test_errors_in_bodies(body, expected):
    assert expected in first_error(body)


@pytest.mark.parametrize(
    ("declarations", "expected"),
    [
        ("type A = set[B]\ntype B = A?", "DS0319"),
        ("type A = set[S]\nrecord S(a: A)", "DS0319"),
        ("record S(p: Node) ordered", "no total order"),
        ("enum A = u | w\nenum B = u | z\nconst C = u", "const C = u in NAME"),
        ("enum A = u | w\nconst C = u\ncheck c: C = 1 expect holds", "DS0301"),
        ("enum A = Noop | Put(v: 0..1)", "record Command("),
        ("invariant i: size() > 0", "p.size("),
        ("def f(a) = let b = a in b", "needs its own line"),
        ("def f(a):\n    let b = a", "end each path with `return e`"),
        ("def f(a) =\n    let b = a\n    return b", "its last line is its value"),
        ("def f(a) =\n    let b = a", "last line"),
        ("def f(a) =\n    let a = 1\n    a", "DS0203"),
        ("def f(a) =\n    let b = b\n    b", "DS0201"),
        ("def f(a) =\n    let self = 1\n    a", "DS0115"),
        ("def f(a) =\n    let b = f(a)\n    b", "DS0215"),
        ("record S(at: stamp?)\ninvariant i: len(S) > 0", "infinitely many"),
    ],
)
def test_errors_in_declarations(declarations, expected):
    assert expected in first_error("pass", declarations)


@pytest.mark.parametrize(
    ("body", "declarations", "expected"),
    [
        ("for q in s:\n    assert f(q)", "def f(p) = p.x > 0", "DS0210"),
        ("assert f(self)\nfor q in s:\n    assert f(q)", "def f(p) = p.x > 0", "DS0210"),
        ("assert f(self)", "def f(p) = exists q in Node: q.x > p.x", "DS0210"),
        ("assert f(self)", "def f(p) = exists q in Node: h(q)\ndef h(p) = p.x > 0", "DS0210"),
        ("assert f(self)", "def f(p) = h()\ndef h() = exists p in Node: p.x > 0", "DS0210"),
        ("assert f(self)", "def f(p) = exists q in Node: running(q.t)", "DS0210"),
        ("assert f()", "def f() = Lock.y\nprocess Lock:\n    var y: bool = true", "DS0210"),
        ("x = f()", "def f() =\n    let unused = g\n    1", "DS0218"),
        ("for q in others:\n    if f(self):\n        s += {q}", "def f(p) = p.s == {}", "DS0411"),
        ("for q in others:\n    if f(s):\n        s += {q}", "def f(a) =\n    let b = a\n    b == {}", "DS0411"),
        ("choose c in S:\n    pass\nfor c in S:\n    x = c.n", "record S(p: Node, n: 0..1)", "DS0411"),
        ("assert [c for c in S] != []", "record S(p: Node)", "DS0412"),
    ],
)
def test_functions_and_record_sets_keep_locality_ghosts_and_symmetry(body, declarations, expected):
    assert expected in first_error(body, declarations)


@pytest.mark.parametrize(
    ("function", "expected"),
    [
        ("signed(Vote(p.x), q)", "only claims carried by"),
        ("\n    let own = p.x\n    signed(Vote(own), q)", "only claims carried by"),
        ("\n    let valid = signed(Vote(v), q)\n    not valid", "something was not signed"),
        ("\n    let claimed = v\n    signed(Vote(claimed), q)", None),
    ],
)
def test_a_function_verifies_only_the_claims_of_the_message(function, expected):
    voter = "process Voter[2]:\n    var x: 0..1 = 0\n    on Vote(v) from q in Voter when f(self, v, q):\n"
    declarations = f"message Vote(v: 0..1)\ndef f(p, v, q) = {function}\n{voter}        send Vote(v) to q"
    assert expected in first_error("pass", declarations) if expected else read("pass", declarations).signed == {"Vote"}


@pytest.mark.parametrize("claim", ["self.x", "Judge.x", "own()", "max(v, self.x)"])
def test_a_claim_from_a_qualified_variable_is_only_a_warning(claim):
    judge = "message Vote(v: 0..1)\nprocess Judge:\n    var x: 0..1 = 0\n    def own() = self.x\n    on Vote(v) when "
    rest = f"signed(Vote({claim}), Judge):\n        send Vote(v) to Judge"
    assert "DS0423" in [warning.code for warning in read("pass", judge + rest).warnings]
    assert "something was not signed" in first_error("pass", f"{judge}not {rest}")
    assert "only claims carried by" in first_error("pass", judge + rest.replace(claim, f"min(x, {claim})"))


def test_a_let_does_not_hide_an_asymmetry():
    checked = read("m = f(self)", "def f(n) =\n    let last = {q: n.m[p] for q in n.s, p in n.m}\n    last")
    assert "Node" not in lower(checked, plans_of(checked, {})[0].configuration).symmetric


@pytest.mark.parametrize("fields", ["a: 0..999, b: 0..999", "a: set[set[0..99]]", "a: list[0..9, 1000]"])
def test_a_huge_record_type_is_refused(fields):
    checked = read("choose c in S:\n    pass", f"record S({fields})")
    with pytest.raises(SpecError, match="`S` has more than 100,000 values"):
        lower(checked, plans_of(checked, {})[0].configuration)


@pytest.mark.parametrize(
    ("body", "is_symmetric"),
    [
        ("for q in s:\n    tell(q)\n    put(1)", True),
        ("for q in s:\n    m[q] = get(m, q, 0) + 1", True),
        ("s = {q for p in s for q in keys(m + {p: 0})}", True),
        ("m = {q: m[p] for q in s for p in m}", False),
    ],
)
def test_symmetry(body, is_symmetric):
    checked = read(body)
    assert ("Node" in lower(checked, plans_of(checked, {})[0].configuration).symmetric) == is_symmetric


def test_an_order_dependent_read_of_a_qualified_timer_is_a_warning():
    checked = read("for q in others:\n    if not running(self.t):\n        s += {q}\n    start t")
    (warning,) = (warning for warning in checked.warnings if warning.code == "DS0411")
    assert "only one iteration order is explored" in warning.note


@pytest.mark.parametrize(("value", "exit_code"), [("eager", 1), ("lazy", 0), ("keen", 2), ("1", 2)])
def test_an_enum_constant_can_be_overridden(value, exit_code):
    report = check_text(CASES["bodies"], CheckOptions(checks=("greets",), constants={"MODE": value}))
    assert report.exit_code() == exit_code


def test_a_set_on_the_command_line_may_end_in_a_comma():
    assert overrides_of({"only": "{a, b, }"}) == overrides_of({"only": "{a, b}"})


@pytest.mark.parametrize("setting", [{"faults.torn": "true"}, {"network.duplicate": "unlimited"}])
def test_resets_do_not_silently_mask_other_faults(setting):
    assert "cannot be combined" in report_as_text(check_text(CASES["reset"], CheckOptions(constants=setting)))


@pytest.mark.parametrize(
    ("name", "word"),
    [
        ("bodies", "before"),
        ("bodies", "room"),
        ("values", "Small"),
        ("values", "counter"),
        ("functions", "doubled"),
        ("record_sets", "Claim"),
    ],
)
def test_the_editor_finds_all_references(name, word):
    checked = read_spec(SourceFile(name, CASES[name]))
    document = ParsedDocument(checked.source, checked.spec, checked)
    assert len(references(document, name_at(document, CASES[name].rindex(word)))) == CASES[name].count(word)


EVERY_SIZE = """protocol P
enum Mode = safe | fast
const MODE = safe
const N = 2
const TERMS = 2
type Term = 0..TERMS
record Pair(a: 0..1, b: 0..1) ordered
def is_fresh(p) = p.term == 0
ghost var moved: bool = false
process Node[N]:
    var term: Term = 0
    var seen: map[Node, Term] = {}
    var best: Pair = Pair(b = 1, a = 0)
    def known() =
        let last = get(seen, self, term)
        last
    action improve(p in Pair) when is_fresh(self):
        best = max(best, p)
    action move(t in Term, v in 0..1):
        let before = known()
        require t > before or MODE == fast
        seen[self] = t, moved = true, best = max(best, Pair(v, 0))
invariant grows: forall p in Node: (p in keys(p.seen) implies moved and p.seen[p] > p.term) and p.best > Pair(0, 0)
check all: N = every, TERMS = every expect holds
check wrong: N = every, TERMS = every, MODE = fast expect violates grows
"""


@pytest.mark.slow
def test_parameterized_proofs_support_the_forms():
    report = check_text(EVERY_SIZE, CheckOptions())
    assert report.exit_code() == 0, report_as_text(report)


@pytest.mark.parametrize("use", ["const A = abs(1)", "type T = 0..abs(1)", "check c: K = abs(1) expect holds"])
def test_own_abs_is_not_taken_for_the_built_in_in_a_constant(use):
    text = f"protocol P\nconst K = 1\ndef abs(x) = x + 1\nprocess N:\n    var x: 0..K = 0\n{use}\n"
    assert dscheck.check_text(text).exit_code() == 2
