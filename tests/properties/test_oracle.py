"""The oracle is independent of the lowering, and the generator covers the language."""

import ast
import subprocess
import sys
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import Literal, get_args, get_origin

import pytest

from dscheck.language import syntax
from dscheck.language.builtins import BUILTINS
from dscheck.language.formatting.formatter import format_syntax
from dscheck.language.syntax.traversal import walk
from tests.support.fixtures.parsing import parse_text
from tests.support.generators.protocols import (
    EVERYTHING,
    FEATURE_SETS,
    random_liveness_spec,
    random_spec,
    random_timed_spec,
)
from tests.support.generators.protocols.clocks import faulty_protocol, random_protocol, spec_of
from tests.support.generators.protocols.computation import random_computation_spec
from tests.support.generators.protocols.properties import random_clients, random_refinement, random_trap_spec
from tests.support.generators.protocols.temporal import random_cyclic_spec
from tests.support.generators.protocols.timed import goals_for_all_values
from tests.support.generators.protocols.variants import random_variants
from tests.support.generators.python_bodies import PLAIN, one_body_for_each, random_inputs
from tests.support.oracles.agreement import agrees_with_oracle
from tests.support.oracles.cpython import spec_of as spec_of_bodies

pytestmark = pytest.mark.second_tier

ROOT = Path(__file__).resolve().parents[2]
FRONT_END = ("dscheck.language.syntax", "dscheck.language.analysis.read_spec", "dscheck.base.source.")

# The oracle explores at least these shipped specs completely.
SMALL_SPECS = {
    *("atomic_commit", "bank_account", "chang_roberts", "consensus", "lost_update"),
    *("payment", "peterson", "primary_backup", "token_ring", "two_phase_commit"),
}

# The type checker rejects these expressions in a protocol, and these blocks are never lowered.
NEVER_LOWERED = {
    syntax.Scaled,  # The parser never makes one. `test_decimal_factors.py` generates them.
    syntax.SortKey,  # Likewise. The analysis makes one of each generated `key`.
    *(syntax.Decimal, syntax.Quantity, syntax.Placeholder, syntax.Text, syntax.EventQuantifier),
    *(syntax.Schedule, syntax.Schedules, syntax.Timing, syntax.Scenario, syntax.Rule, syntax.EventTemplate),
}
VARIANTS = {
    (syntax.Binary, "operator"): {"and", "or", "implies", "iff", "+", "-", "*", "/", "%", "&", "in", "not in"},
    (syntax.Choose, "by_chance"): {False, True},
    (syntax.Variable, "several"): {False, True},
}


def imported_names(package):
    for path in (ROOT / "tests" / "support" / package).glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                yield from (f"{node.module}.{alias.name}" for alias in node.names)


@pytest.mark.parametrize(("package", "allowed"), [("oracles/interpreter", FRONT_END), ("generators/protocols", ())])
def test_imports_are_restricted(package, allowed):
    imported = [name for name in imported_names(package) if name.partition(".")[0] not in sys.stdlib_module_names]
    assert imported
    own = f"tests/support/{package}/".replace("/", ".")
    assert [name for name in imported if not name.startswith((*allowed, own))] == []


def test_the_oracle_runs_without_the_model_package():
    script = (
        "import sys; sys.modules['dscheck.model_checking.model'] = None\n"
        "from tests.support.oracles.interpreter import explore\n"
        "assert explore(sys.stdin.read(), 1000).is_complete"
    )
    spec = (ROOT / "specs" / "peterson.dsc").read_bytes()
    subprocess.run([sys.executable, "-X", "utf8", "-c", script], input=spec, cwd=ROOT, check=True)


@pytest.mark.may_skip
@pytest.mark.slow
@pytest.mark.parametrize("path", sorted((ROOT / "specs").glob("*.dsc")), ids=lambda path: path.stem)
def test_the_oracle_agrees_on_the_catalogue(path):
    """The oracle reads no settings, so each spec is compared with the default values of its constants."""
    spec = parse_text(path.read_text("utf-8"))
    declarations = tuple(node for node in spec.declarations if not isinstance(node, syntax.Check))
    if not any(isinstance(node, syntax.Process) for node in declarations):
        pytest.skip("the spec has no processes")
    if any(isinstance(node, syntax.Clock) and node.kind == "physical" for node in walk(spec)):
        pytest.skip("physical clocks have their own oracle")
    is_complete = agrees_with_oracle(format_syntax(syntax.Spec(declarations)), 500)
    assert is_complete or path.stem not in SMALL_SPECS


def variants_of(node_type):
    """The node type itself, and each value of its fields that select an operator or a mode."""
    yield node_type, None, None
    for name, annotation in node_type.__annotations__.items():
        values = get_args(annotation) if get_origin(annotation) is Literal else VARIANTS.get((node_type, name), ())
        yield from ((node_type, name, value) for value in values)


def never_generated(wanted, texts):
    missing = set(wanted)
    for text in texts:
        nodes = list(walk(parse_text(text)))
        missing -= {
            (node_type, name, value)
            for node_type, name, value in missing
            if any(type(node) is node_type and (name is None or getattr(node, name) == value) for node in nodes)
        }
        if not missing:
            break
    return missing


def test_every_expression_and_statement_is_generated():
    """The specs are among those that other tests, such as `test_generated_specs.py`, compare with an oracle."""
    node_types = set(get_args(syntax.Expression | syntax.Statement | syntax.Member | syntax.Type)) - NEVER_LOWERED
    wanted = [variant for node_type in node_types for variant in variants_of(node_type)]
    wanted += [(syntax.Call, "function", syntax.Identifier(name)) for name in BUILTINS]
    temporal = (random_cyclic_spec(seed, 8) for seed in range(30))
    timed = [text + goals_for_all_values(text) for text in map(random_timed_spec, range(10))]
    timed += map(spec_of, (random_protocol(0), *map(faulty_protocol, range(4))))
    texts = (
        random_spec(seed, FEATURE_SETS[name])
        for seed in range(200)
        for name in ("everything", "byzantine", "conveniences")
    )
    computing = map(random_computation_spec, range(30))
    python = [spec_of_bodies(one_body_for_each(PLAIN), random_inputs(0, 2), failing=False)]
    register = [random_clients(0, "register")[0]]
    assert never_generated(wanted, chain(register, python, temporal, timed, computing, texts)) == set()


def test_every_declaration_is_generated():
    node_types = set(get_args(syntax.Declaration)) - NEVER_LOWERED
    wanted = [variant for node_type in node_types for variant in variants_of(node_type)]
    wanted += [(syntax.Message, "kept", True), (syntax.Handler, "threshold", syntax.Name("K"))]
    features = replace(EVERYTHING, quorums=True, assumptions=True, conveniences=True, depth=1)
    texts = (generate(seed, features) for seed in range(200) for generate in (random_spec, random_liveness_spec))
    special = [random_clients(0, "register")[0], "".join(random_refinement(0)[1:]), random_trap_spec(0)]
    special += [random_cyclic_spec(0, 4), random_variants(0, 0)[0]]
    assert never_generated(wanted, chain(special, texts)) == set()
