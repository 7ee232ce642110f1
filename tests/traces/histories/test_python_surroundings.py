"""A model class that keeps state outside its instances is never accepted silently."""

import random
import sys
from types import ModuleType

import pytest

import dscheck
from tests.support.fixtures.history_traces import sequential_trace
from tests.support.fixtures.tiered_cases import only_first

TWO_KEYS = sequential_trace(("a", "add", 1, None, "x"), ("a", "has", 1, True, "y"))

# Each defines `NAME()`, which returns `VALUE` through one more kind of reference.
LINKS = (
    "g_NAME = VALUE\ndef NAME(): return g_NAME",
    "def NAME(kept=VALUE): return kept",
    "def NAME(*, kept=VALUE): return kept",
    "NAME = (lambda kept: lambda: kept)(VALUE)",
    "def NAME(): return NAME.kept\nNAME.kept = VALUE",
    "class C_NAME:\n    __kept__ = VALUE\ndef NAME(): return C_NAME.__kept__",
    "class M_NAME(type):\n    k = [VALUE]\nclass C_NAME(metaclass=M_NAME): pass\ndef NAME(): return C_NAME.k[0]",
    "class C_NAME:\n    @property\n    def p(self, kept=VALUE): return kept\ndef NAME(): return C_NAME().p",
    "class C_NAME:\n    @staticmethod\n    def s(kept=VALUE): return kept\ndef NAME(): return C_NAME.s()",
    "class C_NAME: pass\no_NAME = C_NAME()\no_NAME.kept = VALUE\ndef NAME(): return o_NAME.kept",
    "t_NAME = {'lock': threading.Lock(), 'kept': (VALUE,)}\ndef NAME(): return [t_NAME['kept'][0] for _ in 'x'][0]",
    "m_NAME = types.ModuleType('helper')\nm_NAME.kept = VALUE\ndef NAME(): return m_NAME.kept",
    "s_NAME = {VALUE}\ndef NAME(): return next(iter(s_NAME))",
    "NAME = functools.partial(lambda kept: kept, VALUE)",
)
MODEL = """
class Model:
    def add(self, item) -> None:
        FIND()().CHANGE
    def has(self, item):
        return True
"""


def reason_for(source, monkeypatch):
    module = ModuleType("surrounded")
    monkeypatch.setitem(sys.modules, module.__name__, module)
    exec(source, vars(module))
    [result] = dscheck.verify(TWO_KEYS, checks="linearizability", model=module.Model).traces
    assert result.outcome == "accepted", result.findings[0].reason
    return result.findings[0].reason


def model_behind_links(seed):
    """Return the source of a model that reaches a collection through three links, and a call that changes it."""
    chosen = random.Random(seed)
    links = [LINKS[seed % len(LINKS)], *chosen.choices(LINKS, k=2)]
    empty, change = chosen.choice([("[]", "append(item)"), ("set()", "add(item)"), ("{}", "setdefault(item)")])
    lines = ["import functools, threading, types", f"def f0(kept={empty}): return kept"]
    for number, link in enumerate(links, 1):
        value = "f0" if number == 1 else f"f{number - 1}()"
        lines.append(link.replace("NAME", f"f{number}").replace("VALUE", value))
    return "\n".join([*lines, "del f0"]) + MODEL.replace("FIND", "f3"), change


@pytest.mark.parametrize("seed", only_first(range(25), len(LINKS)))
def test_a_change_is_named_however_the_state_is_reached(seed, monkeypatch):
    source, change = model_behind_links(seed)
    assert "The model has changed" in reason_for(source.replace("CHANGE", change), monkeypatch)


@pytest.mark.parametrize("seed", only_first(range(25)))
def test_a_copy_is_no_change_however_the_state_is_reached(seed, monkeypatch):
    source, _ = model_behind_links(seed)
    assert "The model has changed" not in reason_for(source.replace("CHANGE", "copy()"), monkeypatch)


@pytest.mark.parametrize(
    ("name", "first", "then"), [("__items__", "()", "(1,)"), ("flag", "0", "False"), ("flags", "[0]", "[False]")]
)
def test_any_change_to_a_class_attribute_is_named(name, first, then, monkeypatch):
    source = MODEL.replace("FIND()().CHANGE", f"Model.{name} = {then}") + f"    {name} = {first}\n"
    assert f"has changed `Model.{name}`" in reason_for(source, monkeypatch)


def test_a_change_that_another_method_undoes_is_named(monkeypatch):
    source = MODEL.replace("FIND()().CHANGE", "HELD.append(item)").replace("True", "not HELD.clear()") + "HELD = []"
    assert "has changed `HELD`" in reason_for(source, monkeypatch)


@pytest.mark.parametrize("empty", ["array.array('i')", "collections.UserList()", "{0: array.array('i')}"])
@pytest.mark.parametrize(("name", "method"), [("items", "__init__"), ("__items__", "add")])
def test_a_change_to_a_library_object_in_a_class_attribute_is_named(empty, name, method, monkeypatch):
    items = f"self.{name}[0]" if "{" in empty else f"self.{name}"
    source = "import array, collections" + MODEL.replace("FIND()().CHANGE", "pass") + f"    {name} = {empty}\n"
    source += f"    def {method}(self, item=1) -> None:\n        {items}.CHANGE(item)"
    assert f"has changed `Model.{name}`" in reason_for(source.replace("CHANGE", "append"), monkeypatch)
    assert "has changed" not in reason_for(source.replace("CHANGE", "count"), monkeypatch)


def test_a_change_to_an_attribute_of_an_installed_base_class_is_named(monkeypatch):
    source = "Base = type('Base', (), {'__module__': 'json', 'items': []})"
    source += MODEL.replace("Model", "Model(Base)").replace("FIND()().CHANGE", "pass")
    source += "    def __init__(self):\n        self.items.append(1)"
    assert "has changed `Base.items`" in reason_for(source, monkeypatch)
