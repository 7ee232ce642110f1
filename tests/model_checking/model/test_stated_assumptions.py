"""Wherever the model leaves out some behaviour, the result says so."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.model_checking.model.added_faults import untried_faults
from dscheck.model_checking.model.run_settings import plan_of, run_notes
from tests.support.fixtures.small_specs import block, process, spec
from tests.support.oracles.agreement import system_of

SEND = "on start: send M to self"
CHAIR = process("A", SEND, "on 1 M: pass")
VOTER = process("V", "on start: send M to A")
ELECTION = ("message M kept", VOTER, process("A", "on 1 M: pass"))
LIAR = "byzantine up to 1 of V"
TORN = block("faults", "crash up to 1", "recover up to 1", "torn")
TIMED = process("A", "timer t = 2", "on start: start t", "on timeout t: pass")
DRAW = "choose b in bool by chance: x = b"

# The declarations, and a part of the assumption.
ASSUMPTIONS = {
    "Byzantine sends": (
        ["message M", VOTER, process("A", "on M: pass"), block("faults", LIAR), "bound b: sent(M) <= 1"],
        "does not count the messages of Byzantine",
    ),
    "Byzantine quorum of another set": (
        ["message M kept", CHAIR, process("V", "var x = false"), block("faults", LIAR)],
        "Byzantine members of V form no quorum",
    ),
    "Byzantine vote after a recovery": (
        [*ELECTION, "network:\n    cut up to 1", block("faults", LIAR, "crash up to 1 of A", "recover up to 1 of A")],
        "down since the receiver recovered",
    ),
    "Byzantine vote in a trap": (
        [*ELECTION, "network:\n    cut up to 1", block("faults", LIAR), "always reachable r: up(A)"],
        "failed for good",
    ),
    "deliveries of a quorum": (
        ["message M kept", CHAIR, "bound b: delivered(M) >= 0"],
        "counts as one delivery",
    ),
    "deliveries of Byzantine votes": (
        [*ELECTION, "network:\n    order fifo", block("faults", LIAR), "bound b: delivered(M) >= 0"],
        "do not count as deliveries",
    ),
    "votes left over": (
        ["message M kept", process("A[2]", SEND, "on 1 M: pass"), "reachable r: quiet"],
        "leaves no new vote",
    ),
    "vote on a failed link": ([*ELECTION, "network:\n    cut up to 1\n    heal up to 1"], "waits on a failed link"),
    "vote after endless crashes": (
        [
            "message M kept",
            CHAIR.replace("on 1", "strong fair on 1"),
            "faults:\n    down up to 1",
            "eventually e: up(A)",
        ],
        "does not satisfy strong fairness",
    ),
    "torn shared write": (
        [
            "message M",
            "shared var s = false",
            process("A", "on M: pass", block("action go", "s = true", "send M to self")),
            TORN,
        ],
        "all its writes to shared variables",
    ),
    "torn draw": (
        [process("A", "durable var x = false", block("fair action go", DRAW)), TORN, "chance c: A.x"],
        "does not depend on its later draws",
    ),
    "atomic recovery": ([process("A", "var x = false", "on recover: x = true"), TORN], "completes `on recover`"),
    "stop beside a draw": (
        [
            process(
                "A",
                "var x = false",
                "timer t",
                "on timeout t: pass",
                block("fair action go", DRAW, block("if x", "stop t", "start t")),
            ),
            "chance c: A.x",
        ],
        "always counts as stopping",
    ),
    "monotonic clock": ([process("A", "clock monotonic", "var x = false")], "no clock of A drifts"),
    "ignored expiry": (
        [
            process("A", "var x = false", "timer t = 2", "on start: start t", "on timeout t when x: pass"),
            "invariant i: running(A.t)",
            "check c: timed = false expect holds",
        ],
        "it can expire and wait",
    ),
}

# The declarations with the check `c`, the command-line settings, and a part of the note.
IGNORED_BY_RUNS = {
    "deadline": ([TIMED, "progress p: true ~> true within 3", "check c: expect holds"], {}, "deadline are not checked"),
    "selected deadline": (
        [TIMED, "progress p: true ~> true within 3", "check c: only = {p} expect holds"],
        {},
        "deadline are not checked",
    ),
    "drift": ([TIMED, "check c: clock.drift = 0.1 expect holds"], {}, "With drift"),
    "constraint": ([TIMED, "check c: constraint up(A) expect holds"], {}, "`constraint` of c is ignored"),
    "sweep": (["const N = 1", TIMED, "check c: N in 1..2 expect holds"], {}, "Only its first member"),
    "setting": (["const N = 1", TIMED, "check c: N = 2 expect holds"], {"N": "3"}, "N = 3"),
}

UNTRIED_FAULTS = {
    "network.loss": ["message M", process("A", SEND, "on M: pass")],
    "faults.pause": [TIMED],
    "faults.clock_back": [process("A", "clock physical offset 1", "var x = false")],
    "timers.early": [TIMED.replace("= 2", "after silence")],
}


def checked(declarations):
    return read_spec(SourceFile("spec", spec(*declarations)))


@pytest.mark.parametrize("name", ASSUMPTIONS)
def test_an_approximation_is_a_stated_assumption(name):
    declarations, assumption = ASSUMPTIONS[name]
    assert assumption in "\n".join(system_of(spec(*declarations)).assumptions)


@pytest.mark.parametrize("name", IGNORED_BY_RUNS)
def test_what_a_run_ignores_of_its_check_is_noted(name):
    declarations, settings, note = IGNORED_BY_RUNS[name]
    assert note in "\n".join(run_notes(checked(declarations), "c", settings))


@pytest.mark.parametrize("key", UNTRIED_FAULTS)
def test_a_fault_that_no_sweep_has_tried_is_listed(key):
    valid = checked(UNTRIED_FAULTS[key])
    assert key in untried_faults(valid, plan_of(valid, None, {}).configuration, ())
