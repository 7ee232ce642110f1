"""Sorting, ordered enums, locals, functions with statements, sends in loops and computed constants."""

from textwrap import indent

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions, Limits
from dscheck.base.source import SourceFile, Span
from dscheck.language.analysis import read_spec
from dscheck.language.formatting.formatter import format_spec
from dscheck.language.order_of_ids import without_order
from dscheck.model_checking.engines.strategy import explore_system
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.pipeline import check_text
from dscheck.model_checking.semantics.evaluate import scope_of
from dscheck.model_checking.semantics.explaining.explain import values_read
from dscheck.model_checking.semantics.step import initial_states
from dscheck.model_checking.verdicts.vacuity.unordered_values import unordered_iterations
from tests.support.oracles.agreement import system_of

FRAME = """protocol P
enum Up = low | high ordered
enum Down = high | low ordered
enum Stage = publish | build | abort ordered
enum Plain = zed | any_other
record Job(stage: Stage, part: 0..1) ordered
message Name(who: Node)
{top}
process Node[2]{modifier}:
    var done = false
    var n: 0..3 = 0
    var pick: Node? = none
    var load: map[Node, 0..1] = {{p: 0 for p in Node}}
    var down: Down = high
    on Name(who):
        pass
{members}
    action go when not done:
{body}
        done = true
final: true
"""


def spec(body="pass", top="", members="", modifier=""):
    return FRAME.format(top=top, members=indent(members, " " * 4), body=indent(body, " " * 8), modifier=modifier)


def checked(text):
    return read_spec(SourceFile("p.dsc", text))


def explored(text, reduce="none"):
    return explore_system(system_of(text), "reference", Limits(max_states=2000), reduce=reduce)


def violated(text, reduce="none"):
    return set(explored(text, reduce).violations)


def codes(text):
    try:
        system_of(text)
    except SpecError as error:
        return [diagnostic.code for diagnostic in error.diagnostics]
    return []


TRUE_CLAIMS = [
    "sorted([2, 1, 2]) == [1, 2, 2] and sorted([3, 0, 2, 1], key = lambda x: x % 2, reverse = true) == [3, 1, 0, 2]",
    "min([3, 2, 0], key = lambda x: x % 2) == 2 and max(0, 3, 1, key = lambda x: x % 2) == 3",
    "max([x for x in [1] if n > 0], key = abs, default = 7) == 7",
    "sorted(load[p] for p in Node) == [0, 0]",
    "max(down, low) == low and down < low and (down, 1) < (low, 0)",
    "[s for s in Stage] == [publish, build, abort] and [s for s in {abort: 0, publish: 1}] == [publish, abort]",
    "min({Job(abort, 0), Job(publish, 1)}) == Job(publish, 1) and Job(publish, 1) < Job(build, 0)",
    "max(s for s in Stage) == abort and [j for j in {Job(build, 0), Job(publish, 1)}][0].part == 1",
    "[l[0] for l in {[abort], [publish]}] == [publish, abort]",
]


@pytest.mark.parametrize("claim", TRUE_CLAIMS)
def test_values(claim):
    assert violated(spec(f"assert {claim}")) == set()


FIRST_EVEN = "def f(l):\n    for x in l:\n        if 2 / x == 1:\n            return {}\n    return {}"
BODIES = [
    ("assert f([2, 0]) == 2", FIRST_EVEN.format("x", 9), set()),
    ("assert f([0, 2]) == 2", FIRST_EVEN.format("x", 9), {"division"}),
    ("assert f([2]) == none and f([1]) == 9", FIRST_EVEN.format("none", 9), set()),
    ("assert min([1, 2], key = f) == 2", "def f(x):\n    if x > 1:\n        return (0, x)\n    return (1, x)", set()),
    ("assert f([x for x in [1, 0] if x > n]) == 9", FIRST_EVEN.format("x", 9), set()),
    ("var x = 3\nfor i in 1..30:\n    x = x * 3\nassert x == 617673396283947", "", set()),
    ("var x: 0..1 = 0\nfor i in 1..2:\n    x += 1", "", {"range"}),
    ("var m = {p: 0 for p in Node}\nfor p in Node:\n    m[p] += 5\nassert m[self] == 5", "", set()),
    ("var j = Job(build, 0)\nj.part += 2", "", {"range"}),
    ("var x = 0\nif n == 0:\n    x = 1\nrequire x == 0\nassert false", "", set()),
    ("var x = 1\nlet y = x\nif n == 0:\n    x = 2\nassert y == 1 and x == 2", "", set()),
    ("let p = min({q for q in Node if n > 0}, key = lambda q: load[q])", "", {"choice"}),
    ("n = TOTAL", "const W = {build: 1, abort: 2}\nconst TOTAL = sum(W[s] for s in W) + len(Node) - 2", set()),
]


@pytest.mark.parametrize(("body", "top", "expected"), BODIES)
def test_bodies(body, top, expected):
    assert violated(spec(body, top)) == expected


AGREE = "invariant agree: len({p.pick for p in Node if p.done}) <= 1"


@pytest.mark.parametrize(
    "body",
    [
        "pick = min(load, key = lambda p: load[p])",
        "let p = max([q for q in Node], key = lambda q: 0)\npick = p",
        "var p = self\nif n == 0:\n    p = max(Node, key = lambda q: 0)\npick = p",
    ],
)
def test_a_tie_between_ids_goes_either_way(body):
    assert violated(spec(body, AGREE)) == {"agree"}
    assert violated(spec(body, AGREE, modifier=" ordered")) == set()
    assert isinstance(without_order(checked(spec(body, AGREE, modifier=" ordered")), "Node"), Span)


def function(*lines):
    return "def f():\n" + indent("\n".join(lines), "    ")


REFUSED = [
    ("let l = sorted(load, key = lambda p: load[p])", "", "DS0441"),
    ("let l = sorted([load[p] for p in Node], key = abs)", "", "DS0441"),
    ("let l = sorted({load[p] for p in Node}, key = abs)", "", "DS0441"),
    ("let l = sorted(Plain, key = lambda v: 0)", "", "DS0441"),
    ("n = load[min(load, key = lambda p: load[p])]", "", "DS0441"),
    ("pick = f()", function("let p = min(load, key = lambda q: 0)", "return p"), "DS0441"),
    ("let l = sorted(Node)", "", "DS0305"),
    ("let l = sorted([{1}, {2}])", "", "DS0304"),
    ("let l = sorted([now, now])", "clock vector", "DS0304"),
    ("let l = sorted([now, now])", "clock physical", "DS0304"),
    ("let l = min([1], key = lambda x: now - now)", "clock physical", "DS0304"),
    ("let l = sorted([1], default = 0)", "", "DS0309"),
    ("assert low < high", "", "DS0304"),
    ("let up = max(Up)\ndown = up", "", "DS0301"),
    ("assert down < max(Up)", "", "DS0303"),
    ("assert down == max(Up)", "", "DS0303"),
    ("var x = none", "", "DS0127"),
    ("var x = []", "", "DS0127"),
    ("pass", "var count = 0", "DS0127"),
    ("x = 1", "", "DS0201"),
    ("assert load.contains(self)", "", "DS0127"),
    ("var x = 2\nfor i in 1..99:\n    x = x * x", "", "DS0505"),
    ("var x = self\nfor p in Node:\n    x = p", "", "DS0411"),
    ("var x = 0\nfor p in Node:\n    x += 1\n    load[p] = x % 2", "", "DS0411"),
    ("var x = 0\nfor p in Node:\n    x = max(x, x + load[p])", "", "DS0411"),
    ("var x = 0\nfor p in Node:\n    x = max(x, load[p])\n    x += 1", "", "DS0411"),
    ("for p in Node:\n    var x = load[p]\n    n = x", "", "DS0411"),
    ("for p in Node:\n    let b = min(load, key = lambda q: 0)\n    if b == p:\n        pick = b", "", "DS0411"),
    ("for p in Node:\n    n = max(n, load[p], key = lambda x: 0)", "", "DS0411"),
    ("var l = [0]\nfor p in Node:\n    l = l + [load[p]]", "", "DS0411"),
    ("for p in Node:\n    var x = 0\n    x = n\n    load[p] = x\n    n += 1", "", "DS0411"),
    ("pick = f()", function("for p in Node:", "    return p", "return self"), "DS0411"),
    ("n = f()", function("for p in Node:", "    if p == self: return 1", "    return 2", "return 0"), "DS0411"),
    ("n = f()", function("var x = 0", "for p in Node:", "  if p == self: return x", "  x += 1", "return 0"), "DS0411"),
    ("n = f()", function("if n > 0:", "    return true", "return 1"), "DS0303"),
    ("n = f()", function("var x = 0", "for i in 1..9000:", "    x += 1", "return x"), "DS0505"),
    ("return 1", "", "DS0440"),
    ("n = pick.f()", "def f() = n", "DS0210"),
    ("var x = 0\nif g > 0:\n    x = 1\nn = x", "ghost var g: 0..1 = 0", "DS0218"),
]  # fmt: skip


@pytest.mark.parametrize(("body", "members", "code"), REFUSED)
def test_refusals(body, members, code):
    assert codes(spec(body, members=members)) == [code]


def test_a_constant_cannot_size_the_set_that_it_counts():
    assert codes(
        "protocol P\nconst ALL = {p for p in Node}\nconst N = len(ALL)\nprocess Node[N]:\n    var x = true\n"
    ) == ["DS0214"]


def test_a_computed_constant_follows_the_settings_of_a_check():
    text = "protocol P\nconst K = len(Node)\nconst N = 1\nprocess Node[N]:\n    var x = true\n"
    text += "check c: N = 3 expect holds\n"
    assert plans_of(checked(text), {})[0].configuration.constants["K"] == 3


SEND_EACH = "for p in Node:\n    send Name(p) to self"


@pytest.mark.parametrize("setting", ["network.order = fifo", "network.capacity = 1 drop"])
def test_a_check_that_shows_the_order_of_sends_is_refused_with_both_places(setting):
    text = spec(SEND_EACH, f"check c: {setting} expect holds")
    with pytest.raises(SpecError) as raised:
        system_of(text)
    (error,) = raised.value.diagnostics
    assert (error.code, text[error.span.start : error.span.end]) == ("DS0411", "send Name(p) to self")
    assert text[error.related[-1].span.start : error.related[-1].span.end] in setting


def test_sends_in_a_loop_keep_a_process_set_ordered():
    assert isinstance(without_order(checked(spec(SEND_EACH, modifier=" ordered")), "Node"), Span)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "body",
    [
        SEND_EACH,
        "n = sorted([load[p] for p in Node])[1]",
        "pick = min(load, key = lambda p: load[p])",
        "var x = 0\nfor p in Node:\n    var y = load[p]\n    if n > 0:\n        y = 2\n    x = max(y, x)\nn = x",
        "n = f()",
    ],
)
def test_symmetry_still_applies(body):
    members = function("for p in Node:", "    if load[p] > 0:", "        return 1", "return 0")
    assert system_of(spec(body, members=members)).symmetric == {"Node"}


ORDERED_FAILURES = [
    (["for p in Node:", "    if 1 / (1 if p == self else 0) == 1:", "        return 1", "return 0"], "division"),
    (["var x: 0..1 = 0", "for p in Node:", "    x += 1 if p == self else -1", "return x"], "range"),
]


@pytest.mark.parametrize(("lines", "failure"), ORDERED_FAILURES)
@pytest.mark.parametrize("sign", ["==", "!="])
def test_symmetry_hides_no_failure_of_a_loop_in_a_function(lines, failure, sign):
    """The function is called by one process only, which the reduction may make the first or the last."""
    body = "\n".join(lines).replace("p == self", f"p {sign} self")
    text = spec("require self == chosen\nn = f()", "one chosen in Node", function(body))
    assert violated(text, "symmetry") == violated(text) == {failure}


@pytest.mark.parametrize("sign", ["==", "!="])
def test_symmetry_hides_no_failure_of_a_quantifier_over_ids_with_ordered_enums(sign):
    claim = f"exists r in {{Report(build, p) for p in Node}}: 1 / (1 if r.who {sign} self else 0) == 1"
    top = "one chosen in Node\nrecord Report(stage: Stage, who: Node)"
    assert violated(spec(f"require self == chosen\nassert {claim}", top), "symmetry") == {"division"}


def test_symmetry_hides_no_kind_of_failure_of_a_loop_in_a_function():
    step = "    x += [0][1] if p == self else 1 / n"
    members = function("var x = 0", "for p in Node:", step, "return x")
    text = spec("require self == chosen\nassert f() == 0", "one chosen in Node", members)
    assert violated(text, "symmetry") == {"absent", "division"}


@pytest.mark.parametrize("collection", ["Node", "[q for q in Node for i in 0..1]"])
def test_symmetry_hides_no_kind_of_failure_of_a_key(collection):
    best = f"let b = min({collection}, key = lambda p: [0][1] if p == self else 1 / n)"
    assert violated(spec(f"require self == chosen\n{best}", "one chosen in Node"), "symmetry") == {"absent", "division"}


def test_a_total_that_can_overflow_before_a_return_has_no_symmetry():
    members = function("var x: 0..1 = 0", "for p in Node:", "    if p == self: return 0", "    x += 1", "return 1")
    assert system_of(spec("n = f()", members=members).replace("Node[2]", "Node[3]")).symmetric == set()


def test_a_local_that_holds_an_id_names_a_process():
    assert violated(spec("var p = self\np = p + 1", modifier=" ordered")) == {"range"}


def test_a_function_with_statements_cannot_use_old():
    top = "def f(p):\n    var x = p.n\n    return {}\nstep s: forall p in Node: f(p) >= 0"
    assert codes(spec(top=top.format("x"))) == []
    assert codes(spec(top=top.format("old(x)"))) != []


def test_a_guard_may_follow_only_the_assignment_of_a_local():
    assert codes(spec("var x = 0\nx = 1\nrequire x == 1")) == []
    assert codes(spec("var x = 0\nx = 1, n = 1\nrequire x == 1")) != []


@pytest.mark.parametrize("update", ["n = {} + n", "x = {} + x", "x = x + {}", "x -= {}"])
@pytest.mark.parametrize("sign", ["==", "!="])
def test_symmetry_hides_no_overflow_of_a_counter_that_moves_both_ways(update, sign):
    step = update.format(f"(1 if p {sign} self else -1)")
    text = spec(f"require self == chosen\nvar x: 0..1 = 0\nfor p in Node:\n    {step}", "one chosen in Node")
    assert violated(text, "symmetry") == {"range"}


def test_a_local_adds_no_state():
    counted = "var x = 0\nfor i in 1..2:\n    choose y in {0, 1}:\n        x += y"
    assert explored(spec(counted)).statistics.states == explored(spec()).statistics.states


@pytest.mark.parametrize("block", ["if true", "for entry in log"])
def test_a_local_does_not_mask_a_futile_retry(block):
    text = f"""protocol P
message Ping kept
process A:
    action retry:
        var x = 0
        if true:
            x = 1
        send Ping to B
process B:
    var log: list[0..1, 10] = [1]
    on Ping:
        var y = 0
        {block}:
            y = 1
final: false
"""
    assert violated(text) == {"deadlock"}


LONG_LOG = """protocol P
message Ping kept
process A:
    action retry:
        send Ping to B
process B:
    var log: list[0..1, {size}] = [1]
    var last: 0..1 = 0
    def newest():
        var y = 0
        for entry in log:
            y = entry
        return y
    on Ping:
{body}
final: {final}
"""
WALK = indent("var y = 0\nfor entry in log:\n    y = entry\nlast = y", " " * 8)


@pytest.mark.second_tier
@pytest.mark.parametrize(("size", "body"), [(33, WALK), (33, "        last = newest()")], ids=["local", "function"])
def test_a_futile_retry_is_found_behind_a_long_loop(size, body):
    assert violated(LONG_LOG.format(size=size, body=body, final="false")) == {"deadlock"}


def test_a_local_does_not_make_a_redelivery_count_as_an_effect():
    text = """protocol P
message Ping kept
process A:
    var got = false
    on start:
        send Ping to self
    on Ping:
        {}
        got = true
eventually e: A.got
final: true
"""
    with_local = explored(text.format("var y = 0\n        if got: y = 1"))
    assert with_local.statistics.states == explored(text.format("pass")).statistics.states


def test_a_local_cannot_bring_the_state_into_a_signed_claim():
    handler = "on Vote(v) from q:\n    var w = v\n    w = n\n    require signed(Vote({}), q)\n    n = w"
    assert codes(spec("send Vote(0) to self", "message Vote(v: 0..3)", handler.format("v"))) == []
    assert codes(spec("send Vote(0) to self", "message Vote(v: 0..3)", handler.format("w"))) == ["DS0423"]


def test_a_property_calls_the_functions_of_a_process():
    members = "timer t\non timeout t: pass\ndef own() = n + len(others)\ndef f(a) = own() + a if not running(t) else 0"
    top = "invariant i: forall p in Node: p.f(1) == p.n + 2\nstep s: forall p in Node: p.f(0) >= old(p.f(0))"
    assert violated(spec("n += 1", top, members)) == set()
    assert violated(spec("start t", top, members)) == {"i", "s"}


def test_the_names_of_a_spec_win():
    top = (
        "def sorted(key) = key + 1\nconst lambda = 1\nconst reverse = 0\nenum E = plain | ordered\nrecord R(key: 0..1)"
    )
    members = "def return(x):\n    n = x"
    body = "return(R(key = lambda).key)\nassert sorted(n if n > 0 else reverse) == 2 and ordered in E"
    assert violated(spec(body, top, members)) == set()


def test_only_a_loop_over_an_unordered_enum_is_warned_of():
    def warnings(values):
        source = checked(
            spec(f"var x = 0\nfor v in {values}:\n    x += 1\n    if x == 1 and v in {values}:\n        n = x")
        )
        return unordered_iterations(source, plans_of(source, {})[0].configuration)

    assert warnings("{build, abort}") == []
    (warning,) = warnings("{zed, any_other}")
    assert "enum Plain = zed | any_other ordered" in repr(warning)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("top", "body"),
    [
        ("", "var y = 1\n        x = y"),
        ("def f():\n    return 1", "x = f()"),
        ("", "x = sorted([1, 0])[0]"),
        ("", "let p = min(Node, key = lambda q: 0)"),
        ("enum E = b | a ordered", "x = 1 if b < a else 0"),
        ("const K = len(Node)", "x = 1 if K > 9 else 0"),
    ],
)
def test_a_proof_for_every_size_declines(top, body):
    text = f"protocol P\nconst N = 2\n{top}\nprocess Node[N]:\n    var x: 0..1 = 0\n    action go:\n        {body}\n"
    report = check_text(
        text + "invariant i: forall q in Node: q.x <= 1\ncheck all: N = every expect holds\n", CheckOptions()
    )
    assert report.checks[0].met is None


def test_the_formatter_keeps_each_form():
    text = """protocol P

enum Stage = publish | build ordered

def worst(l):
    # Nothing is better.
    var found: Stage? = none
    for s in sorted(l, key = lambda x: (x, 0), reverse = true):
        found = s
    return found

process Node[2]:
    var done = false

    def score(a):
        return min([a, 1], key = abs, default = 0)

invariant i: forall p in Node: p.score(1) > 0
"""
    assert format_spec(SourceFile("p.dsc", text)) == text


def test_an_explanation_shows_the_inputs_of_a_computation_and_none_of_its_steps():
    members = function("var total = 0", "for p in Node:", "    total += load[p]", "return total")
    system = system_of(spec(top="invariant i: forall p in Node: p.f() > sorted([p.n, 1])[0]", members=members))
    [state], _ = initial_states(system)
    facts = values_read(system.properties[0].condition, scope_of(system, state))
    assert [fact.partition(" = ")[0] for fact in facts] == ["Node[0].load", "Node[0].n"]


@pytest.mark.second_tier
def test_locals_and_functions_hold_times():
    members = "clock physical offset 1\nvar since: time? = none\n" + function(
        "var latest = now", "if since != none:", "    latest = max(latest, since)", "return latest"
    )
    body = "var t = now\nif n == 0:\n    t = f()\nsince = t\nassert since {} now"
    assert violated(spec(body.format("=="), members=members)) == set()
    assert violated(spec(body.format("<"), members=members)) == {"assertion"}


@pytest.mark.second_tier
@pytest.mark.parametrize(("step", "met"), [(1, True), (2, False)])
def test_an_abstract_spec_may_have_locals(tmp_path, step, met):
    head = "protocol P\nprocess Node[2]:\n    var n: 0..2 = 0\n    action add when n == 0:\n"
    (tmp_path / "a.dsc").write_text(head + "        var x = 0\n        if n == 0: x = 1\n        n = x\n", "utf-8")
    (tmp_path / "c.dsc").write_text(head + f'        n = {step}\nrefines r "a.dsc":\n    Node[p].n = p.n\n', "utf-8")
    assert dscheck.check(tmp_path / "c.dsc").checks[0].met is met
