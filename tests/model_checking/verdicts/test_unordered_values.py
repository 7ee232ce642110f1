"""A check warns where its result may depend on the order of values that have no `<`."""

import pytest

import dscheck
from dscheck.model_checking.verdicts.vacuity.unordered_values import unordered_iterations
from tests.support.fixtures.tiered_cases import only_first
from tests.support.oracles.tlc import plan_of

# In the bodies, `;` separates lines.
SPEC = """protocol Jobs
const FAST = false
enum Job = write | ack
record Task(job: Job, cost: 0..1)
record Slot(at: 0..1, size: 0..1)
record Rank(at: 0..1) ordered
message Run(job: Job), Tick
def cost(job) = 1 if job == write else 0
def in_line(some) = [x for x in some]
def change(job) = 1 if job == ack else -1
def first(some):
    for x in some:
        if x == ack:
            return 1
        if x == write:
            return 1
    return 0
def first_differs(some):
    for x in some:
        if x == ack:
            return 1
        if x == write:
            return 2
    return 0
process Node:
    var widest: set[0..1] = {{}}
    var pick: Job = ack
    var deltas: map[Job, -1..1] = {{}}
    var jobs: set[Job] = {{write, ack}}
    var maybe: set[Job?] = {{}}
    var flags: set[bool] = {{}}
    var groups: set[set[0..1]] = {{}}
    var tasks: set[Task] = {{}}
    var slots: set[Slot] = {{}}
    var ranks: set[Rank] = {{}}
    var costs: map[Job, 0..1] = {{}}
    var table: map[0..1, map[Job, 0..1]] = {{}}
    var queue: list[Job, 2] = []
    var last: Job? = none
    var n: 0..9 = 0
    var done: bool = false
    timer t
    on timeout t:
        pass
    def note(job):
        last = job
    action run when {guard}:
        {body}
    on Run(job):
        pass
    on Tick:
        pass
    action prime:
        send Run(ack) to self
        send Tick to self
invariant fine: {claim}
check one: {settings} expect holds
"""
FIFO = "network.order = fifo"
SENDS = "for j in jobs:;    send Run(j) to self"
ORDER_MATTERS = [
    ("for j in jobs:;    last = j", "(ack, write)"),
    ("for j in jobs:;    note(j)", "(ack, write)"),
    ("for j in {write, ack}:;    queue += [j]", "(ack, write)"),
    ("for j in costs:;    n = costs[j]", "(ack, write)"),
    ("for j in maybe:;    last = j", "`none` first"),
    ("for b in flags:;    done = b", "`false` before"),
    ("for g in groups:;    n = len(g)", "lexicographic"),
    ("for t in tasks:;    last = t.job", "fields"),
    ("for s in slots:;    n = s.size", "fields"),
    ("for t in tasks:;    costs[t.job] = t.cost", "fields"),
    ("for j in jobs:;    n = 2 * n + cost(j)", "alphabetical"),
    ("for j in jobs:;    n = cost(j) - n", "alphabetical"),
    ("for j in jobs:;    n = max(n, cost(j));    costs[j] = n", "alphabetical"),
    ("for j in jobs:;    n = max(n, cost(j));    n += 1", "alphabetical"),
    ("for j in jobs:;    if cost(j) > n:;        n = cost(j), last = j", "alphabetical"),
    ("for j in jobs:;    if last == none:;        last = j", "alphabetical"),
    ("for j in jobs:;    if j == write:;        n = 1;    else:;        n = 2", "alphabetical"),
    ("for j in jobs:;    if j == write:;        n = 1;    elif j == ack:;        done = n > 0", "alphabetical"),
    ("for j in jobs:;    if j == last:;        last = write if j == ack else none", "alphabetical"),
    ("for t in tasks:;    costs[t.job] = 1;    costs[ack] = 0", "fields"),
    ("for j in [x for x in jobs]:;    last = j", "alphabetical"),
    ("for c in [cost(x) for x in jobs]:;    n = c", "alphabetical"),
    ("for j in jobs:;    queue = queue + [j]", "alphabetical"),
    ("for j in jobs:;    n = 1 + cost(j)", "alphabetical"),
    ("for j in jobs:;    if cost(j) > n:;        n += cost(j)", "alphabetical"),
    ("for j in jobs:;    if j == ack:;        event acked", "alphabetical"),
    ("for j in [t.job for t in tasks]:;    costs[j] = 1 - costs[j] * cost(j)", "fields"),
    ("for j in jobs:;    if n < 1 and cost(j) > n:;        n = cost(j)", "alphabetical"),
    ("for j in jobs:;    if not done:;        done = j == ack;    n += 1 if done else 0", "alphabetical"),
    ("for j in jobs:;    n = n + cost(j) + n", "alphabetical"),
    ("for j in jobs:;    maybe += {j}, maybe -= {ack}", "alphabetical"),
    ("for j in jobs:;    if j not in maybe:;        maybe += {j}, maybe += {ack}, n += 1", "alphabetical"),
    ("for j in jobs:;    costs = costs + {ack: cost(j)}", "alphabetical"),
    ("for j in jobs:;    costs = costs + {j: len(costs)}", "alphabetical"),
    ("for j in jobs:;    maybe = jobs - {j}", "alphabetical"),
    ("for j in jobs:;    if ack in jobs:;        jobs = jobs - {j}", "alphabetical"),
    ("for g in groups:;    if g > widest:;        widest = g", "lexicographic"),
    ("for j in jobs:;    pick = max(pick, j, key = cost)", "alphabetical"),
    ("for j in jobs:;    if cost(j) == 0:;        last = j", "alphabetical"),
    ("for j in jobs:;    if 0 == cost(j):;        last = j", "alphabetical"),
    ("for j in jobs:;    maybe -= {ack};    maybe = maybe + {pick if j == ack else j}", "alphabetical"),
    ("for j in jobs:;    maybe -= {j}, maybe += {ack}", "alphabetical"),
    ("for j in jobs:;    if j == ack:;        start t;    if running(self.t):;        costs[j] = 1", "alphabetical"),
    ("for j in jobs:;    if j == ack:;        n = 1;    costs[j] = n", "alphabetical"),
    ("for j in jobs:;    n = max(n, cost(j));    n = n + 1", "alphabetical"),
    ("n = first_differs(jobs)", "alphabetical"),
    ("for j in jobs:;    n += change(j)", "alphabetical"),
    ("for j in jobs:;    n = n + deltas[j]", "alphabetical"),
    ("for j in jobs:;    n -= costs[j] - cost(j)", "alphabetical"),
    ("let l = [j for j in jobs];n = len(l), last = l[0]", "alphabetical"),
    ("let l = [j for j in jobs];pick = max(l, key = cost)", "alphabetical"),
    ("let l = [j for j in jobs];pick = max((x for x in l), key = cost)", "alphabetical"),
    ("let l = [j for j in jobs];for x in l:;    last = x", "alphabetical"),
    ("queue = [j for j in Job]", "(ack, write)"),
    ("queue = in_line(jobs)", "(ack, write)"),
    ("queue = [j for t in tasks for j in [t.job]]", "fields"),
    ("costs = {t.job: t.cost for t in tasks}", "fields"),
]
COMMUTE = [
    "for j in jobs:;    n += cost(j), costs[j] = 1, done = true",
    "for j in jobs:;    jobs -= {j}",
    "for j in jobs:;    n = max(n, cost(j)), done = done or j == ack",
    "for j in jobs:;    n = cost(j) + n",
    "for j in jobs:;    if cost(j) > n:;        n = cost(j)",
    "for j in jobs:;    costs += {j: 1}",
    "for j in jobs:;    costs = costs + {j: 1}",
    "for j in jobs:;    if j in costs:;        costs = costs - {j}",
    "for j in jobs:;    n = n + cost(j) + 1",
    "for j in jobs:;    maybe += {j}, maybe += {ack}",
    "for j in jobs:;    if j in costs and costs[j] > n:;        n = costs[j]",
    "for j in jobs:;    if j in costs and not done:;        done = true",
    "for j in jobs:;    if done and j in costs:;        done = false",
    "for j in jobs:;    if n < 4:;        n += 1",
    "for j in jobs:;    n = 0;    if FAST and cost(j) > n:;        n = cost(j)",
    "for j in jobs:;    table[0][j] = cost(j)",
    "for j in jobs:;    queue += [ack]",
    "for t in tasks:;    costs[t.job] = 1",
    "for j in jobs:;    if j == last:;        n = cost(j), queue += [j]",
    "for j in jobs:;    if j == write:;        n = 2 * n;    elif j == ack:;        done = not done",
    "for j in jobs:;    if FAST:;        last = j",
    "if FAST:;    queue = [j for j in Job]",
    "if not FAST:;    pass;else:;    queue = [j for j in Job]",
    "for j in queue:;    last = j",
    "for j in [write, ack]:;    if j in jobs:;        last = j",
    "for r in ranks:;    n = r.at",
    "for j in {ack}:;    last = j",
    "for c in [cost(x) for x in jobs]:;    n += c",
    "n = sum([cost(j) for j in jobs]) + len([j for j in jobs])",
    "done = ack in [j for j in jobs]",
    "let l = [j for j in jobs];if ack in l:;    n = len(l)",
    "n = first(jobs)",
    "for j in jobs:;    n = n - cost(j)",
    "for j in jobs:;    deltas[j] += change(j)",
    "for j in jobs:;    n = max(n, deltas[j])",
    "var total = 0;for j in jobs:;    total += change(j);n = total",
    "queue = [ack for j in jobs]",
    "costs = {j: cost(j) for j in jobs}",
    "costs = {t.job: cost(t.job) for t in tasks}",
    SENDS,
]


def warnings(body="pass", settings="", guard="true", claim="true"):
    lines = body.replace(";", "\n        ")
    checked, plan = plan_of(SPEC.format(body=lines, settings=settings, guard=guard, claim=claim))
    return unordered_iterations(checked, plan.configuration)


@pytest.mark.parametrize(("body", "order"), ORDER_MATTERS)
def test_a_construct_that_shows_the_order_gets_a_warning_that_names_it(body, order):
    [warning] = warnings(body)
    assert warning.kind == "doubt"
    assert order in warning.text


@pytest.mark.parametrize("body", only_first(COMMUTE))
def test_a_construct_that_hides_the_order_gets_no_warning(body):
    assert warnings(body) == []


@pytest.mark.parametrize(
    ("body", "settings", "is_shown"),
    [
        (SENDS, FIFO, True),
        (SENDS, "network.capacity = 1, network.full = drop", True),
        (SENDS, "network.capacity = 1", False),
        ("for j in jobs:;    send Tick to self", FIFO, False),
        ("for j in jobs:;    if j == last:;        send Run(j) to self", FIFO, False),
        (
            "for j in jobs:;    if j == ack:;        send Tick to self;    else:;        send Run(ack) to self",
            FIFO,
            True,
        ),
        ("for j in jobs:;    if FAST:;        last = j", "FAST = true", True),
    ],
)
def test_the_settings_of_the_check_decide(body, settings, is_shown):
    assert bool(warnings(body, settings)) == is_shown


def test_only_the_parts_that_a_check_uses_count():
    claim = "in_line(Node.jobs) != [write, ack]"
    assert warnings(claim=claim)
    assert not warnings(claim=claim, settings="only = {}")
    assert not warnings("queue = [j for j in Job]", guard="FAST and not done")


DRAIN = """protocol Drain
enum Job = write | ack
process Node:
    var pending: set[Job] = {{write, ack}}
    var last: Job? = none
    action drain when pending != {{}}:
        {}
invariant writes_last: Node.pending == {{}} implies Node.last == write
final: true
"""
LOOP = "for j in pending:;    last = j;pending = {}"
STATED = "for j in [{}]:;    if j in pending:;        last = j;pending = {{}}"


@pytest.mark.parametrize(
    ("body", "exit_code", "strict_exit_code"),
    [
        (LOOP, 3, 1),
        (STATED.format("ack, write"), 0, 0),
        (STATED.format("write, ack"), 1, 1),
        ("choose j in pending:;    last = j, pending -= {j}", 1, 1),
    ],
)
def test_the_doubt_makes_the_pass_unknown_and_its_advice_removes_it(body, exit_code, strict_exit_code):
    report = dscheck.check_text(DRAIN.format(body.replace(";", "\n        ")))
    assert (report.exit_code(), report.exit_code(strict=True)) == (exit_code, strict_exit_code)


ABSTRACT = """protocol Abstract
enum Job = write | ack
process Node:
    var last: Job? = none
    action run:
        for j in {write, ack}:
            last = j
"""
CONCRETE = """protocol Concrete
enum Job = write | ack
process Node:
    var last: Job? = none
    action run when last == none:
        last = write
refines same "abstract.dsc":
    Node.last = Node.last
final: true
check compared: expect holds
check alone: only = {} expect holds
"""


def test_the_loops_of_a_refined_spec_count(tmp_path):
    (tmp_path / "abstract.dsc").write_text(ABSTRACT, encoding="utf-8")
    (tmp_path / "concrete.dsc").write_text(CONCRETE, encoding="utf-8")
    compared, alone = dscheck.check(tmp_path / "concrete.dsc").checks
    [warning] = compared.warnings
    assert (warning.kind, warning.line) == ("doubt", 7)
    assert "line 6 of abstract.dsc" in warning.text
    assert not alone.warnings
