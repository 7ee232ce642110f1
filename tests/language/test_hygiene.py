"""No rewrite goes through a name that a spec can define."""

import pytest

import dscheck
from dscheck.language.builtins import BUILTINS
from dscheck.language.keywords import RESERVED_CALLABLES, TYPES

CLAIMS = [
    "max(m) == 2 and min(m) == 0",
    "max(m, default = 0) == 2",
    "l[-1] == 2 and l[..-1] == [3, 1]",
    "sorted(l) == [1, 2, 3]",
    "max(l, key = lambda x: -x) == 1",
    "abs(-2) == 2",
    "get(m, 1, 7) == 7",
    "sum(values(m)) == 2",
    "keys(m) == {0, 2}",
    "l[1:] == [1, 2] and l[::-1] == [2, 1, 3]",
    "m.get(1, 7) == 7 and m.get(1) == none",
    "sum(m.values()) == 2 and m.keys() == {0, 2}",
    "sum(k * v for k, v in m.items()) == 2",
    "l.index(1) == 1 and l.count(3) == 1",
    "{1}.union(l) == {1, 2, 3} and {0}.isdisjoint(l)",
    "l and m",
]
NAMES = sorted(BUILTINS.keys() - RESERVED_CALLABLES)
DEFINITIONS = {
    "function": ("def {name}(x) = {{9}}", ""),
    "own function": ("", "def {name}(x) = {{9}}"),
    "record": ("record {name}(x: 0..1)", ""),
    "constant": ("const {name} = [9]", ""),
}


def spec_with(names, kind):
    if kind == "record":
        names = [name for name in names if name not in TYPES]
    outside, inside = ([text.format(name=name) for name in names] for text in DEFINITIONS[kind])
    claims = [claim for claim in CLAIMS if not any(f"{name}(" in claim.replace(f".{name}(", "") for name in names)]
    lines = [
        "protocol Hygiene",
        *outside,
        "process Node:",
        "    var m: map[0..2, 0..2] = {0: 1, 2: 1}",
        "    var l: list[0..3, 3] = [3, 1, 2]",
        *(f"    {line}" for line in inside),
        "    action test:",
        *(f"        assert {claim}" for claim in claims),
        "check all: expect holds",
    ]
    return "\n".join(lines) + "\n"


def is_met(tmp_path, text):
    path = tmp_path / "hygiene.dsc"
    path.write_text(text, encoding="utf-8")
    return dscheck.check(path).exit_code() == 0


@pytest.mark.parametrize("kind", DEFINITIONS)
def test_defining_all_built_in_names_changes_no_other_form(tmp_path, kind):
    assert is_met(tmp_path, spec_with(NAMES, kind))


@pytest.mark.second_tier
@pytest.mark.parametrize("name", NAMES)
def test_defining_one_built_in_name_changes_no_other_form(tmp_path, name):
    assert is_met(tmp_path, spec_with([name], "function"))
