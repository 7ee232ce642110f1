"""The generated and metamorphic tests alone detect bugs of earlier versions when they are restored."""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from tests.support.fixtures.manual import ROOT

FORMULAS = "test_generated_specs.py::test_deep_formulas_agree_with_the_oracle"
GUARDS = "test_generated_specs.py::test_guards_agree_with_the_oracle"
PERMUTATIONS = "test_reductions.py::test_permutations_preserve_the_values_of_formulas"
NAMES = "test_metamorphic.py::test_locals_may_have_the_names_that_the_lowering_uses"
HOOKS = "test_metamorphic.py::test_a_hook_counts_and_tears_like_an_action"
BOUNDED = "test_search_options.py::test_bounded_checks_agree"
LIMITED = "test_search_options.py::test_limits_change_no_verdict"
TRANSLATION = "test_fairness_and_quiescence.py::test_verdicts_agree_with_the_translation"
RECOVERIES = "test_fairness_and_quiescence.py::test_a_restart_with_another_fault_agrees_with_the_translation"
GHOSTS = "test_fairness_and_quiescence.py::test_a_ghost_variable_changes_no_verdict"
DEAD_SENDS = "test_fairness_and_quiescence.py::test_a_dead_send_changes_no_verdict"
POLLING = "test_fairness_and_quiescence.py::test_a_process_that_polls_in_vain_changes_no_verdict"
LIVENESS = "test_fairness_and_quiescence.py::test_liveness_properties_change_no_other_verdict"
RESTARTS = "test_fairness_and_quiescence.py::test_a_result_lists_the_restarted_timers_that_liveness_needs"
PROOFS = (
    "test_fairness_and_quiescence.py::test_parameterized_proof_accepts_no_spec_that_fails_with_up_to_five_processes"
)

# The module relative to `dscheck/model_checking/model`, its correct text, the wrong text, and the test that must fail.
BUGS = {
    "no run stutters at the depth limit": (
        "../search/breadth_first",
        "self.fair.add_at_depth_limit(edges, obligations)",
        "pass",
        BOUNDED,
    ),
    "a counterexample beyond the bound counts": (
        "../verdicts/expectations",
        "violation.length > within",
        "False",
        BOUNDED,
    ),
    "partial-order reduction proves lengths": (
        "../search/exploration",
        "bound = self.depths.get(name, -1) + 1",
        "bound = violation.length",
        LIMITED,
    ),
    "an unfinished level counts as checked": (
        "../search/exploration",
        "return depth if depth or end is SearchEnd.MAX_DEPTH else -1",
        "return depth + 1",
        LIMITED,
    ),
    "internal binders capture variables": ("lowering/scope", 'Bound(f"{name}·"', "Bound(name", NAMES),
    "messages of on start are not counted": ("lower", "with_initial_counts(system)", "system", HOOKS),
    "on recover cannot be torn": (
        "lowering/steps/faults",
        "yield rule\n    if torn:",
        "yield rule\n    if False:",
        HOOKS,
    ),
    "old ignores parameters": (
        "lowering/values/expressions",
        "if scope.old and name in scope.old_arguments",
        "if False",
        FORMULAS,
    ),
    "max fails on an empty inner generator": (
        "lowering/values/expressions",
        "if position + 1 < len(expression.generators)",
        "if False",
        FORMULAS,
    ),
    "parameters of crashed processes are evaluated": (
        "lowering/steps/rules",
        "if takes_part != TRUE and can_fail(over)",
        "if False",
        GUARDS,
    ),
    "guards drop failures": ("lowering/formulas/preconditions", "disjunction(*failures, after)", "after", GUARDS),
    "guards take lists for channels": (
        "lowering/formulas/preconditions",
        'if variable.role == "channel"}',
        'if variable.role == "channel" or isinstance(variable.domain, List)}',
        GUARDS,
    ),
    "equal map keys keep the symmetry": (
        "../../language/syntax/traversal",
        "return value_follows_key or node.key == Name(binder.name.name)",
        "return True",
        PERMUTATIONS,
    ),
    "a fair quorum needs only new votes": (
        "lowering/steps/quorums",
        "self._some(self._is_new()), self._enough(self._is_certain())",
        "self._enough(self._is_new())",
        TRANSLATION,
    ),
    "a vote behind a cut stays within reach": (
        "lowering/steps/faults",
        "effects.extend(after_cutting(lowering, x, y))",
        "",
        TRANSLATION,
    ),
    "a recovery keeps the votes behind a cut": (
        "lowering/network/persistent_messages",
        "if has_votes and cut_variable(",
        "if False and cut_variable(",
        RECOVERIES,
    ),
    "Byzantine signatures are fair": ("lowering/steps/signatures", "lambda _: FALSE", "lambda _: TRUE", TRANSLATION),
    "a stopped timer must fire": ("lowering/fairness", "if lowering.checks_liveness", "if False", TRANSLATION),
    "an undone assignment is an effect": (
        "lowering/steps/changes",
        "if undoable := _written_twice(body) & assignable",
        "if undoable := set()",
        TRANSLATION,
    ),
    "a ghost write is an effect": (
        "lowering/steps/changes",
        "return map_effects(effects, erase)",
        "return effects",
        GHOSTS,
    ),
    "a dead send makes a retry": (
        "lowering/steps/changes",
        "if not always_runs(body,",
        "if False and always_runs(body,",
        DEAD_SENDS,
    ),
    "a futile retry is an effect": (
        "lowering/steps/changes",
        "return conjunction(is_new, resend(key, delivery))",
        "return is_new",
        POLLING,
    ),
    "expiry is a trap": (
        "lowering/properties/liveness",
        "conjunction(belongs, nothing_expired(lowering))",
        "belongs",
        LIVENESS,
    ),
    "restarted timers are not listed": (
        "../verdicts/vacuity/follow_up_searches",
        "in dependent.items():",
        "in ():",
        RESTARTS,
    ),
    "a futile retry disturbs quiet in proofs": (
        "../engines/parameterized/quiescence",
        "_fair_actions(translator, _certainly_disturbs)",
        "_fair_actions(translator, _certainly_enabled)",
        PROOFS,
    ),
}
TRACE_BUGS = tomllib.loads(Path(__file__).with_name("trace_bugs.toml").read_text("utf-8"))


def run_pytest(folder, *arguments):
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-x",
        "-m",
        "",
        "--further-seeds=10",
        "-rf",
        "--tb=line",
        *arguments,
    ]
    # Python would keep the bytecode of a bug whose repair has the same length, and is made within the same second.
    environment = os.environ | {"PYTHONPATH": str(folder), "PYTHONDONTWRITEBYTECODE": "1"}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def assert_detected(folder, edits, test):
    """Require that a test fails in a copy of the project with some edits, and passes without them."""
    for part in ("dscheck", "specs", "tests/support", "tests/properties", "tests/conformance"):
        shutil.copytree(ROOT / part, folder / part)
    for file in ("pyproject.toml", "tests/conftest.py"):
        shutil.copy(ROOT / file, folder / file)
    for file, correct, wrong in edits:
        text = (folder / file).read_text("utf-8")
        assert text.count(correct) == 1
        (folder / file).write_text(text.replace(correct, wrong), "utf-8")
    with_bug = run_pytest(folder, test)
    failed = re.search(r"^FAILED (\S+)", with_bug.stdout, re.MULTILINE)
    assert failed, with_bug.stdout

    for file, _, _ in edits:
        shutil.copy(ROOT / file, folder / file)
    without_bug = run_pytest(folder, failed[1])
    assert without_bug.returncode == 0, without_bug.stdout


def test_each_bug_can_still_be_restored():
    places = [(f"model_checking/model/{module}", correct) for module, correct, _, _ in BUGS.values()]
    places += [(f"traces/{module}", correct) for bug in TRACE_BUGS.values() for module, correct, _ in bug["edits"]]
    for module, correct in places:
        assert (ROOT / f"dscheck/{module}.py").read_text("utf-8").count(correct) == 1, (module, correct)


@pytest.mark.second_tier
def test_each_named_test_exists():
    named = {f"tests/properties/{test}" for *_, test in BUGS.values()}
    named |= {f"tests/{bug['test']}" for bug in TRACE_BUGS.values()}
    files = sorted({test.partition("::")[0] for test in named})
    cases = run_pytest(ROOT, "--collect-only", "-p", "no:cacheprovider", *files).stdout.splitlines()
    assert not named.difference(cases, (case.partition("[")[0] for case in cases))


@pytest.mark.slow
@pytest.mark.parametrize("bug", BUGS)
def test_a_restored_bug_is_detected(bug, tmp_path):
    module, correct, wrong, test = BUGS[bug]
    assert_detected(
        tmp_path, [(f"dscheck/model_checking/model/{module}.py", correct, wrong)], f"tests/properties/{test}"
    )


@pytest.mark.slow
@pytest.mark.parametrize("bug", TRACE_BUGS)
def test_a_restored_bug_of_trace_verification_is_detected(bug, tmp_path):
    edits = [(f"dscheck/traces/{module}.py", correct, wrong) for module, correct, wrong in TRACE_BUGS[bug]["edits"]]
    assert_detected(tmp_path, edits, f"tests/{TRACE_BUGS[bug]['test']}")
