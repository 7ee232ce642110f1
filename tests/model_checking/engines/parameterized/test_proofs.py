"""Parameterized checks prove only what holds for every size, and explain the other outcomes."""

import json
import re
import shutil
import subprocess
import sys
from collections import Counter
from pathlib import Path
from unittest.mock import Mock

import pytest

import dscheck
from dscheck.model_checking.engines import circuit
from dscheck.model_checking.engines.parameterized import obligations
from dscheck.model_checking.engines.parameterized.inference import samples
from dscheck.model_checking.verdicts import parameterized
from tests.support.fixtures.parameterized import disable_instance_search, no_search

pytestmark = pytest.mark.second_tier

SPECS = Path(__file__).resolve().parents[4] / "specs"
OUTCOME_CASES = SPECS.parent / "tests" / "cases" / "every_size" / "answers"
PROTOCOLS = OUTCOME_CASES.with_name("protocols")
PROVED = sorted(path.name.partition(".")[0] for path in SPECS.glob("*.proofs.json"))
MUTATED = ["barrier", "chain", "commit", "election_of_others", "gather", "readers_writers", "relay"]
GREETING = """protocol Greeting
const N = 2
const QUORUM = N / 2 + 1
message Hello
process Node[N]:
    var said: bool = false
    var heard: set[Node] = {}
    var calls: 0..2 = 0
    var first: Node? = none
    action greet when not said:
        said = true
        send Hello to others
    on Hello from q:
        BODY
        heard += {q}
invariant claim: CLAIM
check all: N = every SETTINGS expect holds
"""
# A statement of the handler, a claim, settings, and the least N at which it goes wrong.
CASES = [
    ("pass", "forall p in Node: p not in p.heard", "", None),
    ("pass", "forall p in Node, q in p.heard: q.said", "", None),
    ("pass", "forall p in Node, q in p.heard: q.said", ", faults.crash = 1, faults.recover = 1", 2),
    ("assert q not in heard", "true", "", None),
    ("assert q not in heard", "true", ", network.duplicate = 1", 2),
    ("pass", "forall p in Node: len(p.heard) < N", "", None),
    ("pass", "forall p in Node: len(p.heard) < 3", "", 4),
    ("pass", "forall p in Node: len(p.heard) < QUORUM", "", 3),
    ("pass", "count(p in Node if p.said) != 4", "", 4),
    ("choose r in Node:\n            first = q\n            return", "forall p in Node: p.heard == {}", "", None),
    ("for r in heard:\n            assert r != self", "true", "", None),
    ("for r in heard:\n            heard -= {r}", "forall p in Node: len(p.heard) < 2", "", None),
    ("for r in heard:\n            send Hello to r", "forall p in Node, q in p.heard: q.said", "", 3),
    ("calls += 1", "true", "", 4),
    ("first = q", "forall p in Node: p.first != none implies p.first.said", "", None),
    ("first = q", "forall p in Node, q in p.heard: p.first == q", "", 3),
    ("pass", "forall p in Node: len(p.heard) == 2 implies p.first.said", "", 3),
    ("assert heard + {q} == others", "true", "", 3),
]
CHANGES = [
    (" == ", " != "), (" != ", " == "), (" and ", " or "), (" or ", " and "), ("not ", ""), (" += ", " -= "),
    (" += ", " = "), (" < ", " > "), ("true", "false"), ("false", "true"), (r" when .*:", ":"), (r"if .*:", "if true:"),
    (r"if .*:", "if false:"), (r"^( +)(\w+ \S?= |stop ).*", r"\1pass"), (">= QUORUM", ">= 2"),
    (r"(\w+) == (RM|others)", r"len(\1) >= 2"), (r"(\w+) == (RM|others)", r"len(\1) >= 1"), ("durable ", ""),
    ("aborted", "committed"), ("committed", "aborted"), ("to votes", "to Voter"), (r"to c\b", "to Client"),
    (">= QUORUM", ">= N - 2"), (r"(\w+) == (RM|others)", r"len(\1) >= N - 2"), (r"on (QUORUM|N / 2 . 1)", "on 2"),
    (r" \+= 1", " += 2"), (r"== N\b", "== N - 1"), (r"> N\b", ">= N"), (r"self \+ 1$", "self + 2"),
    (r"send \w+ to .*", "pass"),
    (r"on (QUORUM|N / 2 . 1)", "on 1"), (">= N - F", ">= 2"), (" > ", " >= "), (" >= ", " != "),
]  # fmt: skip


def greeting(body="pass", claim="true", settings=""):
    return GREETING.replace("BODY", body).replace("CLAIM", claim).replace("SETTINGS", settings)


@pytest.mark.sampled(6)
@pytest.mark.parametrize(("body", "claim", "settings", "least"), CASES)
def test_proof_without_search_accepts_only_true_invariants(body, claim, settings, least, run_check, monkeypatch):
    disable_instance_search(monkeypatch, 2)
    found = run_check(greeting(body, claim, settings))
    assert found["reason"].startswith("no proof: " if least else "proved for every N from 1")
    assert found["outcome"] == ("unknown" if least else "holds")
    assert not least or " is not inductive under `Node " in found["reason"]


@pytest.mark.second_tier
@pytest.mark.parametrize(("premise", "outcome"), [("p != q", "holds"), ("QUORUM < 0", "unknown")])
def test_an_instance_of_one_process_switches_off_nothing(premise, outcome, run_check, monkeypatch):
    disable_instance_search(monkeypatch, 2)
    claim = f"forall p, q in Node: {premise} implies (q not in p.heard or q.said)"
    assert run_check(greeting(claim=claim))["outcome"] == outcome


@pytest.mark.parametrize(("body", "claim", "settings", "least"), [case for case in CASES if case[-1] in {2, 3}])
def test_violation_is_shown_in_the_smallest_instance(body, claim, settings, least, run_check):
    found = run_check(greeting(body, claim, settings))
    assert (found["outcome"], found["settings"]["N"]) == ("violated", least)


@pytest.mark.parametrize("path", sorted(OUTCOME_CASES.glob("*.dsc")), ids=lambda path: path.stem)
def test_case_has_the_outcome_stated_in_its_header(path, run_check, monkeypatch):
    monkeypatch.setattr(samples, "_ROUNDS", 16)
    text = path.read_text("utf-8")
    found = run_check(text) or {"outcome": "refused"}
    assert text.startswith(f"# {found['outcome']}:"), found["reason"]


TORN_HOOK = """protocol TornHook
const N = 2
message Saved
process Node[N]:
    durable var saved: bool = false
    durable var heard: set[Node] = {{}}
    on {hook}:
        saved = {value}
        send Saved to others
    on Saved from q:
        heard += {{q}}
faults:
    crash up to 2 of Node
    recover up to 1 of Node
invariant claim: forall p in Node, q in p.heard: {claim}
check all: N = every, faults.torn = {torn} expect holds
"""


@pytest.mark.each_row_once
@pytest.mark.parametrize("hook", ["start", "recover"])
@pytest.mark.parametrize(
    ("claim", "torn", "outcome"),
    [("q.saved", "false", "holds"), ("q.saved", "true", "unknown"), ("q != p", "true", "holds")],
)
def test_a_torn_hook_may_lose_its_writes(hook, claim, torn, outcome, run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    assert run_check(TORN_HOOK.format(hook=hook, value="true", claim=claim, torn=torn))["outcome"] == outcome


def test_a_torn_start_that_observes_crashes_is_not_proved(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 1)
    result = run_check(
        TORN_HOOK.format(hook="start", value="any(crashed(q) for q in Node)", claim="not q.saved", torn="true")
    )
    assert result["outcome"] == "unknown"
    assert "do not use `crashed`" in result["reason"]


def test_invalid_certificate_entry_does_not_affect_the_others(run_check, tmp_path):
    saved, others = tmp_path / "spec.proofs.json", {"broken": 7, "odd": [["\ud800"]], "sound": [["Node₁.said"]]}
    saved.write_text(json.dumps({"never together": others}), "utf-8")
    assert run_check(greeting(), "--certify")["met"]
    assert json.loads(saved.read_text("utf-8"))["never together"] == others | {"all": []}
    saved.write_text("[" * 100_000, "utf-8")
    assert "spec.proofs.json cannot be read; regenerate it with --certify" in run_check(greeting())["notes"]


def test_solver_unknown_is_not_a_proof(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 2)
    monkeypatch.setattr(obligations, "Prover", lambda: Mock(is_unsatisfiable=lambda *_: None))
    found = run_check(greeting(*CASES[0][:3]))
    assert found["outcome"] == "unknown"
    assert "z3 does not confirm" in found["reason"]


def test_circuit_that_is_too_large_gives_unknown(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 2)
    monkeypatch.setattr(circuit, "_MAX_GATES", 10)
    found = run_check(greeting())
    assert found["outcome"] == "unknown"
    assert "too large" in found["reason"]


def test_interrupted_proof_is_still_reported_as_parameterized(run_check, monkeypatch):
    monkeypatch.setattr(parameterized, "infer_invariant", Mock(side_effect=KeyboardInterrupt))
    found = run_check(greeting())
    assert (found["outcome"], found["settings"]["N"]) == ("unknown", "every")


def test_unsupported_construct_is_reported_with_its_line(run_check):
    found = run_check(
        greeting("for r in heard:\n            heard -= {r}\n            assert heard != {self}").replace(
            "[N]:", "[N] ordered:"
        ),
        "--max-states",
        "500",
    )
    assert found["outcome"] == "unknown"
    assert "`heard` (line 16) is not supported with `every`: each iteration" in found["reason"]


def test_selected_unsupported_property_is_unknown(run_check):
    found = run_check(greeting(claim="true\nstep never: false", settings=", only = never"))
    assert found["outcome"] == "unknown"
    assert found["reason"].endswith("check never at a fixed size")


def test_proof_for_atomic_steps_does_not_cover_torn_steps(run_check, monkeypatch):
    disable_instance_search(monkeypatch, 2)
    text = greeting(*CASES[1][:2], ", faults.crash = 1, faults.torn = false").replace("var said", "durable var said")
    assert run_check(text, "--certify")["met"]
    assert run_check(text.replace("torn = false", "torn = true"))["outcome"] == "unknown"


def test_a_spec_from_a_pipe_leaves_no_file(tmp_path):
    command = [sys.executable, "-m", "dscheck", "check", "-", "--certify"]
    done = subprocess.run(command, input=greeting(), cwd=tmp_path, capture_output=True, encoding="utf-8", check=True)
    assert "no proof is saved" in done.stdout
    assert not list(tmp_path.iterdir())


def test_a_message_may_have_the_name_of_a_function(run_check):
    assert run_check(greeting().replace("Hello", "up"))["met"]


def test_certificate_skips_inference_but_is_rechecked(run_check, tmp_path, monkeypatch):
    text, saved = greeting(*CASES[1][:3]), tmp_path / "spec.proofs.json"
    assert run_check(text, "--certify")["met"]
    disable_instance_search(monkeypatch, 2)
    monkeypatch.setattr(parameterized, "infer_invariant", no_search)
    assert run_check(text)["met"]
    assert run_check(greeting(*CASES[2][:3]))["outcome"] == "unknown"
    untrue = [[["Node₁.said"], ["not Node₁.said"]], [["Node₁.said"]], [["false"]], 7]
    for content in ("", "[]", *(json.dumps({"never together": {"all": clauses}}) for clauses in untrue)):
        saved.write_text(content, "utf-8")
        assert run_check(text)["outcome"] == "unknown"


@pytest.mark.slow
@pytest.mark.parametrize("name", PROVED)
def test_the_specs_are_proved_without_their_certificates(name, run_check):
    assert run_check((SPECS / f"{name}.dsc").read_text("utf-8"))["reason"].startswith("proved")


def changed(text):
    """Yield variants with one change in a process, also delayed so that it needs three or four processes."""
    lines, role = text.splitlines(keepends=True), re.findall(r"process (\w+)\[(?:N|RMS|PROPOSERS)\]", text)[0]
    for at, line in enumerate(lines):
        code, many = line.partition("#")[0].rstrip(), f"len({role}) >= {3 + at % 2}"
        for other in sorted({re.sub(*change, code, count=1) for change in CHANGES if line.startswith(" ")} - {code}):
            indent = code[: -len(code.lstrip())]
            late = f"{indent}if {many}:\n    {other}\n{indent}else:\n    {code}"
            old, new = (re.fullmatch(r"(.*? (?:when|if|elif) )(.*):", line) for line in (code, other))
            if old:
                late = f"{old[1]}({new[2] if new else 'true'}) if {many} else ({old[2]}):"
            for kind, variant in (("plain", other), ("late", late)):
                yield kind, variant, "".join((*lines[:at], variant + "\n", *lines[at + 1 :]))


@pytest.mark.slow
@pytest.mark.parametrize(
    "path",
    [*(SPECS / f"{name}.dsc" for name in PROVED), *(PROTOCOLS / f"{name}.dsc" for name in MUTATED)],
    ids=lambda path: path.stem,
)
@pytest.mark.parametrize("enough", [1, None], ids=["first", "all"])
def test_seeded_bug_is_never_proved(path, enough, run_check, tmp_path, monkeypatch, record_property):
    """The correct protocol's invariants are offered for each mutant that a search of up to four processes refutes."""
    certificate, bugs = tmp_path / "spec.proofs.json", Counter()
    if path.with_suffix(".proofs.json").exists():
        shutil.copy(path.with_suffix(".proofs.json"), certificate)
    else:
        run_check(path.read_text("utf-8"), "--certify")
    clauses = certificate.read_bytes()
    monkeypatch.setattr(parameterized, "infer_invariant", no_search)
    monkeypatch.setattr(obligations, "_EFFORTS", obligations._EFFORTS[:2])
    assert run_check(path.read_text("utf-8"))["met"]
    for kind, line, text in changed(path.read_text("utf-8")):
        certificate.unlink(missing_ok=True)
        disable_instance_search(monkeypatch, 3)
        monkeypatch.setattr(parameterized, "BEFORE", (4, 50_000))
        if (found := run_check(text)) and found["outcome"] == "violated":
            disable_instance_search(monkeypatch, 3)
            certificate.write_bytes(clauses)
            blind = run_check(text)
            assert not blind["met"], line
            least = max(found["settings"].get(constant, 0) for constant in ("N", "RMS", "PROPOSERS"))
            bugs[kind, least] += "none is looked for" in blind["reason"]  # it was z3 that refused it
            if bugs.total() == enough:
                return
    record_property("bugs by their least size", dict(bugs))
    assert bugs.total() >= 3


@pytest.mark.parametrize("hints", [[5] * 9, [-1, "x", [], 10**30], 7])
def test_certificate_hints_do_not_affect_the_verdict(hints, run_check, tmp_path, monkeypatch):
    text, saved = greeting(*CASES[1][:3]), tmp_path / "spec.proofs.json"
    assert run_check(text, "--certify")["met"]
    content = json.loads(saved.read_text("utf-8"))
    assert content["hints"]["all"]
    saved.write_text(json.dumps(content | {"hints": {"all": hints}}), "utf-8")
    disable_instance_search(monkeypatch, 2)
    monkeypatch.setattr(parameterized, "infer_invariant", no_search)
    assert run_check(text)["met"]
    assert run_check(greeting(*CASES[2][:3]))["outcome"] == "unknown"


def test_a_released_certificate_is_confirmed_without_a_search(run_check, tmp_path, monkeypatch):
    released = SPECS.parent / "tests" / "compatibility" / "released" / "centralized_lock.dsc"
    saved = Path(shutil.copy(released.with_suffix(".proofs.json"), tmp_path / "spec.proofs.json"))
    disable_instance_search(monkeypatch, 1)
    monkeypatch.setattr(parameterized, "infer_invariant", no_search)
    assert "under way" in saved.read_text("utf-8")
    assert run_check(released.read_text("utf-8"))["met"]
    monkeypatch.setattr(obligations.Obligations, "hints_for", lambda *_: ())
    assert run_check(released.read_text("utf-8"), "--certify")["met"]
    assert "under way" not in saved.read_text("utf-8")


@pytest.mark.parametrize(("threshold", "met"), [("(6 - N)", None), ("N", True)])
def test_the_threshold_of_a_quorum_without_senders_must_be_positive_at_every_size(threshold, met):
    spec = f"""protocol Unsent
const N = 2
message Vote kept
process Node[N]:
    on {threshold} Vote:
        pass
check all: N = every expect holds
"""
    assert [check.met for check in dscheck.check_text(spec).checks] == [met]


@pytest.mark.parametrize(
    ("settings", "skipped"), [("", "t, deadlock"), (", assumptions = false", "deadlock")], ids=["enabled", "disabled"]
)
def test_a_proof_lists_a_timing_assumption_as_not_checked(settings, skipped):
    spec = f"""protocol Suppressed
const N = 2
process Node[N]:
    timer t
    on start:
        start t
    on timeout t:
        pass
assume t waits until N > 9
check all: N = every{settings} expect holds
"""
    (result,) = dscheck.check_text(spec).checks
    assert result.met
    assert f"not checked: {skipped}" in result.notes
