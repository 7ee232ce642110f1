"""An explanation shows exactly the parts that determine the value of a formula."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.domains import Bool, Int
from dscheck.model_checking.model.expressions import Apply, Bound, Connective, Literal
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of
from dscheck.model_checking.semantics.evaluate import scope_of
from dscheck.model_checking.semantics.explaining.display_names import entry_text
from dscheck.model_checking.semantics.explaining.explain import explain_formula, values_read
from dscheck.model_checking.semantics.step import initial_states
from dscheck.results.counterexample import Reason

SPEC = """
protocol Explained "a state to talk about"

const N = 3

message Ping

process Lock:
    var holder: Node? = none

process Node[N] ordered:
    var mode: idle | busy = idle
    var level: 0..5 = 2

    action rest when mode == busy:
        mode = idle

def low(p) = p.level < 2
def both(x) = x and x
def is_valid(expiry, t):
    if expiry == 0:
        return false
    return t < expiry + 1
def has(levels, wanted):
    for level in levels:
        if level == wanted:
            return true
    return false
"""


def lowered(formula: str):
    text = f"{SPEC}\ninvariant asked: {formula}\ncheck it expect holds\n"
    checked = read_spec(SourceFile("<test>", text))
    (plan,) = plans_of(checked, {})
    system = lower(checked, plan.configuration)
    (state,), _ = initial_states(system)
    (declared,) = [prop for prop in system.properties if prop.name == "asked"]
    return system, declared.condition, state


def explained(formula: str) -> tuple[Reason, ...]:
    system, condition, state = lowered(formula)
    return explain_formula(system, condition, state, state)


def lines(reasons: tuple[Reason, ...], depth: int = 0) -> list[str]:
    return [
        line
        for reason in reasons
        for line in (f"{'  ' * depth}{reason.text} = {reason.value}", *lines(reason.because, depth + 1))
    ]


CASES = {
    "forall p in Node: p.mode == busy": """
for p = Node[0] = false
  p.mode == busy = false
    Node[0].mode = idle
""",
    "forall p in Node, q in Node: p.level + q.level < 4 or p == q": """
for p = Node[0], q = Node[1] = false
  p.level + q.level < 4 = false
    p.level + q.level = 4
      Node[0].level = 2
      Node[1].level = 2
  p == q = false
""",
    "Lock.holder == none and count(p in Node if p.level == 2) <= 1": """
count(p in Node if p.level == 2) <= 1 = false
  count(p in Node if p.level == 2) = 3
    p = Node[0], Node[1], Node[2]
""",
    "forall p in Node: p.level > 1 implies p.mode == busy": """
for p = Node[0] = false
  p.level > 1 = true
    Node[0].level = 2
  p.mode == busy = false
    Node[0].mode = idle
""",
    "exists p in Node: p.mode == busy": """
exists p in Node: p.mode == busy = false
  for p = Node[0] = false
    p.mode == busy = false
      Node[0].mode = idle
  for p = Node[1] = false
    p.mode == busy = false
      Node[1].mode = idle
  for p = Node[2] = false
    p.mode == busy = false
      Node[2].mode = idle
""",
    "not (exists p in Node: p.level == 2)": """
for p = Node[0] = true
  p.level == 2 = true
    Node[0].level = 2
""",
    "Lock.holder not in {none}": """
Lock.holder not in {none} = false
  Lock.holder = none
""",
    "Lock.holder != none": """
Lock.holder != none = false
  Lock.holder = none
""",
    "sum(p.level for p in Node) < 6": """
sum(p.level for p in Node) < 6 = false
  sum(p.level for p in Node) = 6
    p = Node[0]: 2, Node[1]: 2, Node[2]: 2
""",
}


@pytest.mark.second_tier
@pytest.mark.parametrize("formula", CASES)
def test_explanations(formula: str) -> None:
    assert lines(explained(formula)) == CASES[formula].strip("\n").split("\n")


def test_explanation_expands_definitions() -> None:
    text = "\n".join(lines(explained("forall p in Node: low(p)")))
    assert "for p = Node[0] = false" in text
    assert "Node[0].level = 2" in text


def test_state_entries_use_source_names() -> None:
    checked = read_spec(SourceFile("<test>", SPEC))
    system = lower(checked, plans_of(checked, {})[0].configuration)
    assert entry_text(system, "Node.mode", (1,)) == "Node[1].mode"
    assert entry_text(system, "Lock.holder", (0,)) == "Lock.holder"


def test_an_argument_may_bind_the_name_of_its_parameter() -> None:
    text = "\n".join(lines(explained("forall p in Node: both(forall x in {0, 1}: x > p.level)")))
    assert "for x = 0 = false" in text
    assert "Node[0].level = 2" in text


@pytest.mark.parametrize("table", ["{idle: 1}", "{m: 1 for m in {idle}}"])
def test_a_constant_table_is_shown_once_under_its_name(table):
    reasons = explained(f"Node[0].mode not in COST\nconst COST = {table}")
    assert lines(reasons)[1:] == ["  Node[0].mode = idle", "  COST = {idle: 1}"]


def test_a_generated_field_behind_a_false_condition_is_not_evaluated() -> None:
    system, condition, state = lowered("Lock.holder != none")
    absent_field = Apply("payload", (Bound("message", Bool()), Literal(0, Int(0, 0))), Bool())
    scope = scope_of(system, state).bind("message", ("Ping",))
    guarded = Connective("and", condition, absent_field, Bool())
    assert values_read(guarded, scope) == values_read(condition, scope) == ["Lock.holder = none"]


@pytest.mark.parametrize(
    ("formula", "shown"),
    [
        ("is_valid(Node[0].level, 3)", {"return t < expiry + 1 = false", "Node[0].level = 2"}),
        ("is_valid(Node[0].level - 2, 0)", {"return false = false", "expiry == 0 = true"}),
        ("is_valid(Node[0].level, 2) implies false", {"return t < expiry + 1 = true"}),
        ("not has([1, Node[0].level], 2)", {"return true = true", "level == wanted = true"}),
        ("has([1, Node[0].level], 3)", {"return false = false", "Node[0].level = 2"}),
    ],
)
def test_a_function_with_statements_shows_the_return_that_decided(formula, shown):
    assert shown <= {line.strip() for line in lines(explained(formula))}
