"""A spec that proofs do not support is refused with a rewrite, and the rewritten spec is proved."""

import pytest

from dscheck.model_checking.engines.parameterized.logic import Untranslatable
from tests.support.fixtures.parameterized import disable_instance_search, obligations_of

SPEC = """protocol P
const N = 2
const TERMS = 2
message Ping
{top}
process Node[N] ordered:
    var x: 0..3 = 0
    var peers: set[Node] = {{}}
    {member}
    on Ping from q:
        peers += {{q}}
    action ping when x == 0:
        x = 1
        send Ping to Node
    action work(q in Node):
        {body}
invariant claim: {claim}
check all: N = every{settings} expect holds
"""
DEFAULTS = {"top": "", "member": "", "body": "pass", "claim": "true", "settings": ""}
QUEUE = "var queue: list[Node, N] = []"
TORN = "faults:\n    crash up to 1 of Node\n    torn"
TERM = "var t: 0..TERMS = 0"
OPEN = ", TERMS = every"
# The parts of a refused spec, the rewrite that the message shows, and the parts that change when it is applied.
REFUSALS = [
    (
        {"member": "var seen: set[0..7] = {}", "body": "for r in Node:\n    seen += {r}"},
        "set[Node]",
        {"member": "var seen: set[Node] = {}"},
    ),
    ({"member": "var y: 0..N % 2 = 0"}, "N - N / 2 * 2", {"member": "var y: 0..N - N / 2 * 2 = 0"}),
    (
        {
            "member": "var pending: 0..N = N / 2",
            "body": "let targets = peers\npending = 0\nfor r in targets:\n    pending += 1",
        },
        "pending += len(targets)",
        {"body": "let targets = peers\npending = 0\npending += len(targets)"},
    ),
    (
        {"claim": "len({p.peers == {} and p == q for p in Node for q in Node}) > 0"},
        "exists p, q in Node:",
        {"claim": "exists p, q in Node: p == q"},
    ),
    ({"claim": "len({p.x for p in Node}) <= N"}, "count(p in Node if", {"claim": "count(p in Node if p.x > 0) <= N"}),
    (
        {"claim": "sum(p.x for p in Node) <= N"},
        "count(p in Node if p.x > 0)",
        {"claim": "count(p in Node if p.x > 0) <= N"},
    ),
    ({"body": "assert 0 in 0..x"}, "{i for i in 0..3 if i <= x}", {"body": "assert 0 in {i for i in 0..3 if i <= x}"}),
    ({"body": "assert q in 0..N + x"}, "{i for i in 0..N if", {"body": "assert 0 in {i for i in 0..N if i <= x}"}),
    ({"member": QUEUE, "body": "assert queue == []"}, "len(queue) == 0", {"body": "assert len(queue) == 0"}),
    (
        {"member": QUEUE, "body": "if len(queue) > 0:\n    queue = queue[1..]"},
        "queue = tail(queue)",
        {"body": "if len(queue) > 0:\n    queue = tail(queue)"},
    ),
    (
        {"member": QUEUE, "body": "require len(queue) > 0\npeers = {queue[-1]}"},
        "queue[0]",
        {"body": "require len(queue) > 0\npeers = {queue[0]}"},
    ),
    ({"member": "var queue: list[Node, 1] = []"}, "list[Node, N]", {"member": QUEUE}),
    ({"member": "var log: list[bool, 2] = []"}, "map[0..1, bool]", {"member": "var log: map[0..1, bool] = {}"}),
    (
        {"member": "var m: map[Node, bool] = {}", "body": "m = m + {q: true}"},
        "m[k] = v",
        {"body": "let k = q\nlet v = true\nm[k] = v"},
    ),
    (
        {"member": "var chosen: set[Node] = {}", "body": "choose some in subsets(Node):\n    chosen = some"},
        "chosen += {q}",
        {"body": "chosen += {q}"},
    ),
    (
        {"body": "if linked(self, q) and x == 5:\n    send Ping to q"},
        "send Ping to q",
        {"body": "if x == 5:\n    send Ping to q"},
    ),
    ({"claim": "forall p in honest(Node): p.x < 2"}, "forall p in Node:", {"claim": "forall p in Node: p.x < 2"}),
    (
        {"body": "event enter", "claim": "forall p in Node: not (enter(p) -> enter(p))"},
        "ghost var entered: set[Node] = {}",
        {"top": "ghost var entered: set[Node] = {}", "body": "entered += {self}", "claim": "entered <= Node"},
    ),
    (
        {"member": TERM, "body": "t = min(x, TERMS)", "settings": OPEN},
        "0..TERMS",
        {"member": f"{TERM}\nvar u: 0..TERMS = 0", "body": "t = min(u, TERMS)"},
    ),
    ({"body": "peers = {Node[(self + N - 1) % N]}"}, "(self - 1) % N", {"body": "peers = {Node[(self - 1) % N]}"}),
    (
        {"body": "for i in 0..1:\n    require q in peers"},
        "require all(q in peers for q in Node)",
        {"body": "require all(r in peers for r in Node)"},
    ),
    (
        {"body": "for r in Node:\n    if r in peers:\n        x = 1"},
        "if any(q in peers for q in Node):",
        {"body": "if any(r in peers for r in Node):\n    x = 1"},
    ),
    ({"body": "for b in bool:\n    assert x < 2"}, "for i in 0..1:", {"body": "for i in 0..1:\n    assert x < 2"}),
    (
        {"body": "choose y in {0: 1, 1: 3} by chance:\n    assert y < 2"},
        "choose x in {0, 1}:",
        {"body": "choose y in {0, 1}:\n    assert y < 2"},
    ),
    (
        {"top": "shared var awake: set[Node] = {}", "member": "on start:\n    awake += {self}"},
        "action begin when not begun:",
        {"member": "var begun: bool = false\naction begin when not begun:\n    awake += {self}, begun = true"},
    ),
    (
        {"top": "network:\n    reset\nfaults:\n    crash up to 1 of Node"},
        "network.reset = false",
        {"settings": ", network.reset = false"},
    ),
    ({"top": "faults:\n    byzantine up to 1 of Node"}, "faults.byzantine = 0", {"settings": ", faults.byzantine = 0"}),
    ({"top": "network:\n    capacity 2"}, "network.full = drop", {"settings": ", network.full = drop"}),
    (
        {"top": "network:\n    capacity 2 block", "member": "on start:\n    send Ping to self"},
        "network.full = drop",
        {"settings": ", network.full = drop"},
    ),
    (
        {"top": TORN, "member": "on start:\n    x = 1 if crashed(self) else 0"},
        "faults.torn = false",
        {"settings": ", faults.torn = false"},
    ),
    ({"top": "faults:\n    crash up to N / 9 of Node"}, "up to 1", {"top": "faults:\n    crash up to 1 of Node"}),
    ({"member": "var t: 2..TERMS + 2 = 2", "settings": OPEN}, "0..TERMS", {"member": TERM}),
    ({"member": "var t: 0..100 = 0"}, "TERMS = every", {"member": TERM, "settings": OPEN}),
    (
        {"top": "message Seen(who: set[Node])"},
        "message Seen(who: Node)",
        {"top": "message Seen(who: Node)"},
    ),
]

MAP = "var m: map[Node, bool] = {}"
SIGNED = {"claim": "forall p in Node: not signed(Ping, p)"}
# Further specs that the formulas would misrepresent, and a part of each message.
MISREPRESENTED = [
    ({"body": "var y = 1\nx = y"}, "with `let`"),
    ({"top": "def f():\n    return 1", "body": "x = f()"}, "one expression"),
    ({"member": "def f() = x", "claim": "forall p in Node: p.f() < 2"}, "top-level function"),
    ({"top": "enum E = b | a ordered", "body": "assert b < a"}, "remove `ordered`"),
    ({"body": "peers = {min(Node, key = lambda r: 0)}"}, "with quantifiers"),
    ({"top": "const K = len(Node)", "body": "assert K < 9"}, "from the size itself"),
    ({"settings": ", faults.crash = N / 9"}, "up to 1"),
    ({"top": "network:\n    loss up to N / 9"}, "up to 1"),
    ({"top": "const F = N / 9", "settings": ", faults.crash = F"}, "up to 1"),
    ({"top": "faults:\n    crash up to 3 - N of Node\n    recover up to 0 of Node",
      "settings": ", faults.down = 1"}, "enables recoveries"),
    ({"top": "process Spare[N - 1]:\n    var y: bool = false"}, "never be empty"),
    ({"member": "timer t[Node]\non timeout t[r]:\n    pass"}, "without an index"),
    ({"member": "var log: list[0..TERMS, 9] = []", "settings": OPEN}, "queue of processes"),
    ({"member": "var y: set[1..N - 1] = {}"}, "never empty"),
    ({"body": "assert N / (3 - N) > 0"}, "fixed number"),
    ({"member": "var y: 0..4 / N = 0"}, "use only"),
    ({"body": "assert x / x < 2"}, "fixed number"),
    ({"body": "assert self % ((N + 1) / 2) < 9"}, "fixed number"),
    ({"body": "assert N % (N + 1) < 9"}, "fixed number"),
    ({"body": "assert (N - 1) % (N - 1) < 9"}, "fixed number"),
    ({"member": MAP, "body": "m = {q: true for r in peers}"}, "one `for`"),
    ({"top": "message Vote", "member": "on 2 Vote:\n    pass", "body": "send Vote to q"}, "persistent"),
    ({"top": TORN} | SIGNED, "faults.torn = false"),
    (
        {"top": f"{TORN}\nshared var y: bool = false",
         "member": "ghost var z: bool = false\non start:\n    pass\non crash:\n    z = y"},
        "shared variables",
    ),
    ({"member": QUEUE, "body": "for r in queue:\n    peers += {r}"}, "loop over processes"),
    ({"member": f"{QUEUE}\nvar other: list[Node, N] = []", "body": "queue = tail(other)"}, "change a queue only"),
    ({"body": "for i in {x}:\n    pass"}, "constant range"),
    ({"body": "for r in Node:\n    peers += {q}"}, "each iteration"),
    ({"body": "for r in Node:\n    send Ping to q"}, "each iteration"),
    ({"body": "for r in Node:\n    if q not in peers:\n        peers += {r}"}, "each iteration"),
    ({"member": MAP, "body": "for r in Node:\n    m[q] = true"}, "each iteration"),
    ({"member": MAP, "body": "for r in Node:\n    m[r] = len(m) == 0"}, "each iteration"),
    ({"top": "def is_alone(p) = p.peers == {}", "body": "for r in Node:\n    if is_alone(self):\n        peers += {r}"},
     "each iteration"),
    ({"member": "var n: 0..N = 0", "body": "for r in Node:\n    n += 2"}, "each iteration"),
    ({"member": "var n: 0..N = 0", "body": "for r in Node:\n    n = 1"}, "each iteration"),
    ({"member": "var n: 0..N = 0", "body": "for r in Node:\n    n += 1\n    n += 1"}, "each iteration"),
    ({"member": "var n: 0..N = 0", "body": "for r in Node:\n    if n == 0:\n        n += 1"}, "each iteration"),
    ({"body": "for r in Node:\n    send Ping to r"} | SIGNED, "outside the loop"),
    ({"body": "assert len(sorted(peers)) < 9"}, "with quantifiers"),
    ({"body": "assert sum(2 if p == q else 0 for p in Node) < 2"}, "count processes instead"),
    ({"body": "assert x / 0 < 2"}, "fixed number"),
    ({"body": "assert self % x < 9"}, "fixed number"),
    ({"member": "var y: 0..N / -1 + 9 = 0"}, "use only"),
    ({"top": "record Group(who: set[Node])", "claim": "all(g.who <= Node for g in Group)"}, "collection as a field"),
]  # fmt: skip


def spec(parts):
    parts = DEFAULTS | parts
    indented = {"member": parts["member"].replace("\n", "\n    "), "body": parts["body"].replace("\n", "\n        ")}
    return SPEC.format(**parts | indented)


@pytest.mark.parametrize(("parts", "rewrite", "changes"), REFUSALS, ids=[rewrite for _, rewrite, _ in REFUSALS])
@pytest.mark.slow
def test_a_refusal_shows_a_rewrite_that_is_proved(parts, rewrite, changes, run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    refused = run_check(spec(parts))
    assert refused["outcome"] == "unknown"
    assert rewrite in refused["reason"].partition(" is not supported with `every`: ")[2]
    assert run_check(spec(parts | changes))["reason"].startswith("proved for every")


@pytest.mark.usefixtures("shared_context")
@pytest.mark.parametrize(("parts", "advice"), [*(row[:2] for row in REFUSALS), *MISREPRESENTED])
def test_an_unsupported_form_is_not_translated(parts, advice):
    with pytest.raises(Untranslatable) as refusal:
        obligations_of(spec(parts))
    assert advice in str(refusal.value)


def test_a_constraint_is_rejected(run_check):
    assert run_check(spec({"settings": ", constraint all(p.x == 0 for p in Node)"})) is None
    assert run_check(spec({"settings": ", constraint all(p.x == 0 for p in Node)"}).replace("N = every", "N = 1"))[
        "met"
    ]


@pytest.mark.second_tier
def test_always_reachable_is_never_reported_as_proved(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    parts = {"claim": "true\nalways reachable again: all(p.x == 0 for p in Node)"}
    notes = run_check(spec(parts))["notes"]
    assert "not checked: again, deadlock" in notes
    assert "not checked: vacuity and unused faults, which need a fixed size" in notes
    assert run_check(spec(parts | {"settings": ", only = again"}))["outcome"] == "unknown"


@pytest.mark.second_tier
def test_a_proof_does_not_assume_that_a_ghost_update_ticks_the_clock(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    text = """protocol P
const N = 2
process Node[N]:
    clock lamport
    ghost var earlier: stamp? = none
    ghost var later: stamp? = none
    action note(q in others):
        earlier = later, later = now
invariant advances: forall p in Node: p.earlier != none implies p.earlier != p.later
check all: N = every expect holds
"""
    assert run_check(text)["outcome"] != "holds"
