"""Text that is valid, but may not mean what it seems to, gets a warning. Its unambiguous spellings get none."""

import math
import re
from fractions import Fraction
from textwrap import indent

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.pitfalls import DOUBTFUL, SUSPICIONS
from dscheck.language.pitfalls.misspelt_locals import resembles
from tests.support.fixtures.error_pages import PACKAGE, examples
from tests.support.fixtures.tiered_cases import only_first
from tests.support.oracles.agreement import system_of

FRAME = """protocol P
const N = 4
const ON = 1
const EMPTY = [0]
record Job(tries: 0..3, size: 0..3)
message Put(items: list[0..3, 3])
enum State = prepare | abort | stale | apply
message Decide(s: State?, yes: bool)
process Node[2]:
    var idle = true
process Host:
    var n: 0..9 = 0
    var commit_index: 0..9 = 0
    var term: 1..3 = 1
    var votes: 0..9 = 0
    var granted = false
    var _is_leader = false
    var a: list[0..3, 3] = []
    var b: list[0..3, 3] = []
    ghost var past: list[0..3, 3] = []
    var m: map[0..1, list[0..3, 3]] = {}
    var rows: list[list[0..3, 3], 2] = []
    var jobs: map[0..1, Job] = {}
    var saved: map[0..1, Job] = {}
    var acked: map[Node, bool] = {}
    var counts: map[Node, 0..3] = {}
    var stock: map[0..1, 0..3] = {}
    var keys: set[0..1] = {}
    var pairs: set[(0..1, 0..1)] = {}
"""


def spec_with(text):
    """A text that begins with a keyword is a declaration. Otherwise it has the bodies of actions, between `|` lines."""
    words = set(re.findall(r"\w+", text)) | {"n", "idle", "commit_index"}
    frame = re.sub(r"(?m)^.*\bvar (\w+).*\n", lambda line: line[0] if line[1] in words else "", FRAME)  # for speed
    if text.startswith(("invariant", "step", "def", "const", "eventually", "    ")):
        return f"{frame}{text}\n"
    bodies = enumerate(text.split(" | "))
    return frame + "".join(
        f"    action go{at}:\n{indent(body.replace('; ', chr(10)), ' ' * 8)}\n" for at, body in bodies
    )


def codes(text):
    warnings = read_spec(SourceFile("p.dsc", spec_with(text))).warnings
    return " ".join(sorted({warning.code for warning in warnings} & (DOUBTFUL | SUSPICIONS)))


CASES = {
    "DS0431": [
        "commit_idx = n + 1; n = commit_idx",
        "commit = n + 1; n = commit",
        "if n:;     comit_index = 1; else:;     comit_index = 2; n = comit_index",
        "if n:;     extra = 1;     n = extra; else:;     extra = 2",
        "vote = votes + 1; n = vote | votes = 0",
        "vote = self.votes + n; n = vote | votes = 0",
        "vote = 1; n = vote | votes = 0",
        "vote = n % 2; n = vote + votes",
        "voets = n % 2; n = voets | votes = 0",
        "grant = true; if grant: n = 1 | granted = false",
        "grant = True; if grant: n = 1 | granted = false",
        "key = {n % 2}; n = len(key) | keys = {}",
        "_granted = true | granted = false",
        "_leader = true | _is_leader = false",
        "_primary = true | _is_leader = false",
        "if n:;     _is_leader = false; else:;     _is_leeder = true",
        "n, _leader = 1, true | _is_leader = false",
        "_leader = n > 0; if _leader: n = 1; if _is_leader: n = 2",
    ],
    "DS0429": [
        "    on Decide(Apply, _): n = 1",
        "    on Decide(aply, _): n = 1",
        "    on Decide(aborted, _): n = 1",
        "    on Decide(NONE, _): n = 1",
        "    on Decide(_, TRUE): n = 1",
    ],
    "DS0439": [
        "for x in a:;     if x:;         n = 1; else:;     n = 0",
        "for x in a:;     for y in b:;         break; else:;     n = 0",
    ],
    "DS0432": ["n = self.n + 1", "n, commit_index = self.n, 1"],
    "DS0433": [
        "invariant i: forall p in Node: Host.acked",
        "invariant i: forall p in Node: Host.counts",
        "invariant i: N",
        "invariant i: Host.term",
        "def enough() = 3\ninvariant i: enough()",
        "invariant i: Host.n > 0 implies ON",
        "invariant i: Host.n == 0 or ON",
        "invariant i: len(Node) - 1",
        "def done(c) = bool(c)\ninvariant i: done(Host.acked)",
    ],
    "DS0445": [
        "invariant i: exists p in Node: p.idle implies Host.n == 0",
        "invariant i: exists p in Node: exists q in Node: (p.idle implies q.idle)",
        "invariant i: any(p.idle implies Host.n == 0 for p in Node)",
        "if (exists x in a: x > 0 implies x > n): n = 1",
    ],
    "DS0434": ["if acked: n = 1", "if n == 0 or N: n = 1", "invariant i: Host.n + 1"],
    "DS0435": [
        "invariant i for k, v in Host.stock: v >= 0",
        "invariant i: forall k, v in Host.stock: v >= k",
        "invariant i for x, y in Host.pairs: x == y",
        "eventually e for k, v in {0: 1}: v > Host.n",
    ],
    "DS0436": [
        "step s: forall x in Host.a: x >= old(x)",
        "def grows(x) = x >= old(x)\nstep s: grows(Host.n) and all(grows(x) for x in Host.a)",
    ],
    "DS0437": [
        "a = b; b.append(1)",
        "a = b | b.append(1)",
        "a.clear() | a = b",
        "a = b | del a[0]",
        "self.a = self.b | self.b[0] = 1",
        "rows.append(a) | a.append(1)",
        "a = m[0] | m[0].append(1)",
        "m[0] = m[1] | m[0].append(1)",
        "fresh = [1]; a = fresh; b = fresh | a.append(1)",
        "fresh = [1]; for k in 0..1:;     m[k] = fresh | m[0].append(1)",
        "rows.append(rows[0]) | rows[0].append(1)",
        "rows = rows + rows | rows[0].append(1)",
        "for row in rows:;     a = row | a.append(1)",
        "self.keys = stock.keys() | stock[0] = 1",
        "a = m[0]; del m[1] | a.append(1)",
        "a = m[0] | del m[0]; a.append(1) | m[0].clear()",
        "fresh = []; m = {k: fresh for k in 0..1} | m[0].append(1)",
        "a = EMPTY | a.append(1)",
        "a = b | m[0] = a; a = [] | b.append(1)",
        "if n:;     a = b;     return; n = 1 | a.append(1)",
        "    def keep(items):\n        a = items\n    action go:\n        keep(b)\n        b.append(1)",
        "    on Put(items):\n        a = items\n        a.append(1)\n        n = len(items)",
    ],
    "DS0438": [
        "m = {k: row for k, row in enumerate(rows)} | rows[0].append(1)",
        "kept = [row for k, row in enumerate(rows)]; rows[0].append(1); n = len(kept[0])",
        "m = {k: row for k, row in zip([0, 1], rows)} | rows[0].append(1)",
        "for k, job in list(jobs.items()):;     jobs[k].tries += 1;     n += job.tries",
        "for job in list(jobs.values()):;     jobs[0].tries += 1;     n += job.tries",
        "for i, row in enumerate(list(rows)):;     rows[i].append(1);     n = len(row)",
        "for row in rows.copy():;     n = len(row);     rows[1].append(1)",
        "saved = jobs.copy() | jobs[0].tries += 1",
    ],
    "DS0340": ["invariant i: len(values(Host.stock)) >= 2", "invariant i: len(values(Host.stock)) <= 2"],
    "": [
        "commit_idx = n + 1; commit_index = commit_idx",
        "new_commit_index = n + 1; n = new_commit_index",
        "let commit_idx = n + 1; n = commit_idx",
        "job = jobs[0]; n = job.size",
        "commit = n + 1; n = commit | commit_index = 1",
        "vote = n % 2; n = vote | votes += 1",
        "grant = n > 0; if grant: n = 1 | granted = true",
        "key = n % 2; n = key | keys = {}",
        "_ = a.pop()",
        "_term = a.pop(); n = term",
        "_term, n = 1, 2; n = term",
        "_unused = term",
        "_term = term",
        "    on Decide(apply, yes): n = 1",
        "    on Decide(state, _true): n = 1",
        "    on Decide(Apply, _): n = int(Apply == abort)",
        "for x in a:;     if x:;         break; else:;     n = 0",
        "for x in a:;     for y in b:;         n = y;         break;     else:;         break; else:;     n = 0",
        "for k, v in stock.items():;     n += k",
        "self.n = self.n + 1",
        "def size() = len(Host.a)\ninvariant i: size()",
        "rows.append(rows.pop(0)) | rows[0].append(1)",
        "job = jobs[0]; saved[0] = job; del jobs[0] | saved[0].tries += 1 | self.saved[0].size = 1",
        "for row in list(rows):;     a = row;     rows.remove(row) | a.append(1)",
        "a = sorted(m) | m[0].append(1)",
        "invariant i: ON",
        "invariant i: ON implies Host.n > 0",
        "invariant i: Host.a or not Host.counts",
        "if ON and n > 0: n = 1",
        "if n > 0 and not ON: n = 1",
        "invariant i for j, k in Host.stock: Host.stock[j] == Host.stock[k]",
        "invariant i for p, q in Host.counts: p == q",
        "invariant i: forall x, y in Host.pairs: x == y",
        "invariant i for x, y in Host.pairs: x[0] == y[0]",
        "invariant i for k in Host.stock, v in Host.stock: v >= k",
        "def grows(x) = x >= old(x)\nstep s: grows(Host.n)",
        "step s: forall p in Node: old(p.idle) or old(up(p))",
        "a = b.copy() | b.append(1)",
        "a = b | b += [1]",
        "a = b; b = [] | b.append(1) | a.pop()",
        "a, b = b, a | a.append(1)",
        "past = a | a.append(1)",
        "let copy = a; b = copy | a.append(1)",
        "a = rows.pop(0) | a.append(1)",
        "a = m.pop(0) | m[1].append(1)",
        "a = m[0]; del m[0] | a.append(1)",
        "a = m[0]; m[0] = [] | m[0].append(1)",
        "a = rows[0]; rows = rows[1:] | a.append(1)",
        "a = m[0]; m.clear() | a.append(1)",
        "rows.append(a); a = [] | a.append(1)",
        "m.setdefault(0, []).append(1)",
        "for k in 0..1:;     fresh = [1];     m[k] = fresh | m[0].append(1)",
        "    on Put(items):\n        a = items\n        send Put(a) to self\n        a.append(1)",
        "for k, job in list(jobs.items()):;     n += job.tries;     jobs[k].tries += 1",
        "for k, job in list(jobs.items()):;     jobs[k].tries += 1;     n += job.size",
        "for k, job in list(jobs.items()):;     del jobs[k];     n += job.tries",
        "saved = jobs.copy() | del jobs[0]",
        "invariant i: len(values(Host.stock)) <= 1",
        "invariant i: len(values(Host.stock)) == 1",
    ],
}


@pytest.mark.parametrize(
    ("code", "text"),
    [pytest.param(code, *one.values, marks=one.marks) for code, texts in CASES.items() for one in only_first(texts, 2)],
)
def test_warnings(code, text):
    assert codes(text) == code


@pytest.mark.parametrize(
    ("name", "variable", "is_similar"),
    [
        *((name, "commit_index", True) for name in ("commitIndex", "commit_indx", "cmt_idx", "index_commit")),
        *((name, "term", True) for name in ("trem", "terms", "trm", "Term")),
        *((name, "term", False) for name in ("new_term", "t", "term2", "turn")),
        ("seen", "sent", False),
        ("min_term", "max_term", False),
    ],
)
def test_similar_names(name, variable, is_similar):
    assert resembles(name, variable) is is_similar


@pytest.mark.parametrize("code", sorted((DOUBTFUL | SUSPICIONS) - {"DS0331"}))
def test_a_warning_is_repeated_beside_the_verdict(code, tmp_path):
    [text] = examples(PACKAGE / "language" / "errors" / f"{code}.md", "wrong")
    path = tmp_path / "example.dsc"
    path.write_text(f"{text}final: true\ncheck c: expect holds within 0 steps\n", encoding="utf-8")
    report = dscheck.check(path, workers=1, engine="reference")
    [diagnostic] = report.files[0].diagnostics
    [kind] = (warning.kind for warning in report.checks[0].warnings if warning.text == diagnostic.message)
    assert kind == ("remark" if code in ("DS0431", "DS0434", "DS0439") else "doubt")


@pytest.mark.parametrize(
    ("pattern", "declaration", "is_handled"),
    [("True", "", False), ("None", "", False), ("False", "", True), ("True", "message Other(True: bool)", True)],
)
def test_a_python_value_in_a_pattern_selects_messages(pattern, declaration, is_handled, tmp_path):
    path = tmp_path / "pattern.dsc"
    path.write_text(
        f"""protocol P
message Reply(ok: bool?)
{declaration}
process Client:
    var handled = False
    on start: send Reply(false) to self
    on Reply({pattern}): handled = true
invariant ignored: not Client.handled
check c: deadlock = false expect {"violates ignored" if is_handled else "holds"}
""",
        encoding="utf-8",
    )
    assert dscheck.check(path, workers=1, engine="reference").checks[0].met


@pytest.mark.parametrize(
    ("text", "rounded"),
    [
        ("invariant i: Host.n > 2 / 3 * N", "`2 / 3` is rounded down to 0"),
        ("invariant i: Host.n >= 2 * N / 3", "`2 * N / 3` is rounded down to 2"),
        ("invariant i: N / 3 > Host.n - 1", "`N / 3` is rounded down to 1"),
        ("const QUORUM = 2 * N / 3\ninvariant i: Host.n >= QUORUM", "`2 * N / 3` is rounded down to 2"),
        ("def quorum() = 2 * N / 3\ninvariant i: Host.n >= quorum()", "`2 * N / 3` is rounded down to 2"),
        ("need = N / 3; if n == need: n = 1", "`N / 3` is rounded down to 1"),
        ("if n >= len(a) / 2: n = 1", "`len(a) / 2` is rounded down"),
        ("invariant i: Host.n > N / 3 or Host.n <= N / 3", ""),
        ("invariant i: Host.n >= N / 2", ""),
        ("invariant i: Host.n >= 2 * N // 3 + N // 3 * 2", ""),
        ("const QUORUM = N / 3 + 1\ninvariant i: Host.n >= QUORUM", ""),
        ("invariant i: Host.n >= ceil(N / 3) + 2 * floor(N / 3)", ""),
    ],
)
def test_rounding_that_matters_is_stated(text, rounded):
    assumptions = system_of(spec_with(text) + "check c: expect holds\n").assumptions
    assert "".join(one for one in assumptions if "rounded" in one) == rounded


@pytest.mark.parametrize(
    "argument", ["2 * x / 3", "2 / 3 * x", "x / -2", "x / 3 + x / 4 - 1", "-(x / 4) / 2", "0.75 * x", "x / 0.4"]
)
def test_ceil_and_floor_are_exact(argument, tmp_path):
    claims = []
    for value in range(-4, 5):
        exact = eval(re.sub(r"[\d.]+", r"Fraction('\g<0>')", argument), {"x": value, "Fraction": Fraction})
        claims.append(f"both({value}) == ({math.floor(exact)}, {math.ceil(exact)})")
    path = tmp_path / "rounding.dsc"
    text = f"def both(x) = (floor({argument}), math.ceil({argument}))\ninvariant i: {' and '.join(claims)}"
    path.write_text(f"{spec_with(text)}check c: deadlock = false expect holds\n", encoding="utf-8")
    assert dscheck.check(path, workers=1, engine="reference").checks[0].met


@pytest.mark.parametrize(
    "text",
    [
        "n = ceil(n)",
        "n = ceil(min(n / 2, 1) / 2)",
        "n = ceil(1 / (2 / n))",
        "n = ceil(1 / a.pop() + 1)",
        "const HALF = N / 3\ninvariant i: ceil(HALF / 2) > 0",
        "const SHARE = 0.3\ninvariant i: ceil(SHARE * N / 2) > 0",
    ],
)
def test_ceil_of_something_already_rounded_is_refused(text):
    with pytest.raises(SpecError) as raised:
        codes(text)
    assert "DS0310" in {error.code for error in raised.value.diagnostics}
