"""Settings and combinations that a check cannot honour. Ignoring one would check something else than was asked."""

import pytest

from dscheck.base.diagnostics import SpecError
from dscheck.base.source import SourceFile
from dscheck.language.analysis import read_spec
from dscheck.language.inputs import overrides_of
from dscheck.model_checking.model.lower import lower
from dscheck.model_checking.model.plans import plans_of, swept_settings
from tests.support.fixtures.small_specs import block, process, spec

IDLE = process("A", "var x = false")
TIMED = process("A", "timer t = 2", "on start: start t", "on timeout t: pass")
UNTIMED = TIMED.replace(" = 2", "")
SIZED = f"const N = 2\n{TIMED}"
SEND = "on start: send M to self"
BYZANTINE = "faults:\n    byzantine up to 1 of A"
STAMPED = ("clock lamport", "var at: stamp? = none", "action look: at = now")

# The declarations, the command-line settings, and a part of the message.
SETTINGS = {
    "empty duration": (TIMED, {"timers.t": "3..2"}, "empty range"),
    "zero duration": (TIMED, {"timers.t": "0"}, "is zero"),
    "Boolean duration": (TIMED, {"timers.t": "true"}, "must be an integer"),
    "Boolean upper bound": (TIMED, {"timers.t": "0..true"}, "must be an integer"),
    "infinite duration": (TIMED, {"timers.t": "inf"}, "the duration of"),
    "range of deadlines": (f"{TIMED}\nprogress p: true ~> true within 3", {"within.p": "1..2"}, "must be an integer"),
    "drift of one": (TIMED, {"clock.drift": "1"}, "less than 1"),
    "unknown timer": (TIMED, {"timers.u": "1"}, "no setting"),
    "unused duration": (UNTIMED.replace("start t", "start t for 2"), {"timers.t": "5"}, "no effect"),
    "length of no pause": (TIMED, {"faults.pause_for.A": "5"}, "never pauses"),
    "drift without durations": (IDLE, {"clock.drift": "0.1"}, "no effect"),
    "unknown overflow": (IDLE, {"network.full": "spill"}, "`drop`, `block`"),
    "unknown network setting": (IDLE, {"network.lose": "1"}, "no setting"),
    "unknown fault": (IDLE, {"faults.crush.A": "1"}, "no setting"),
    "unknown process": (IDLE, {"faults.crash.B": "1"}, "no process"),
    "ambiguous process": (f"{IDLE}\n{IDLE.replace('A', 'B')}", {"faults.crash": "1"}, "needs a process name"),
    "no clock to set back": (IDLE, {"faults.clock_back": "1"}, "no clock"),
    "Boolean budget": (IDLE, {"network.loss": "true"}, "non-negative integer"),
    "unknown property": (f"{IDLE}\ninvariant i: true", {"only": "{j}"}, "no property"),
    "unit for a number": (f"const N = 2\n{TIMED.replace('2', '2ms')}", {"N": "3ms"}, "without a unit"),
    "every size with durations": (SIZED, {"N": "every"}, "durations"),
    "every size with pauses": (f"const N = 2\n{IDLE}", {"N": "every", "faults.pause": "1"}, "pauses"),
    "every size from a scenario": (
        f"const N = 2\n{process('A', 'action go: pass')}\nscenario s:\n    A go\ncheck c: from s expect holds",
        {"N": "every"},
        "a scenario",
    ),
    "sweep up to every size": (
        f"const N = 2\nconst F = 1\n{IDLE}\ncheck c: F in 1..N expect holds",
        {"N": "every"},
        "depends on a constant that is `every`",
    ),
    "part of a setting of the check": (
        f"{TIMED}\ncheck c: clock.drift = 0.1 expect holds",
        {"c.clock.drift.A": "0.2"},
        "cannot replace a part",
    ),
}

# The declarations, and a part of the message.
COMBINATIONS = {
    "65 processes": ([process("A[65]", "var x = false")], "65 processes"),
    "variable named clock": ([process("A", *STAMPED, "var clock = false")], "is its logical clock"),
    "Byzantine shared variable": (["shared var s = false", IDLE, BYZANTINE], "shared variable"),
    "Byzantine timestamps": ([process("A", *STAMPED), BYZANTINE], "timestamps"),
    "Byzantine field with a stamp": (
        [
            "message M(s: stamp?)",
            process("A", "clock lamport", "on start: send M(none) to self", "on M(s): pass"),
            BYZANTINE,
        ],
        "different `M` messages",
    ),
    "Byzantine sender of another set": (
        ["message M", IDLE, process("B", SEND, "on M from q: pass"), BYZANTINE],
        "could also send",
    ),
    "Byzantine client": (
        [process("A", block("action go", "invoke write(1)", "respond write")), "linearizable h: register", BYZANTINE],
        "without `invoke`",
    ),
    "reset with torn steps": ([IDLE, "network:\n    reset", "faults:\n    crash up to 1\n    torn"], "`torn`"),
    "persistent message with a clock": (
        ["message M kept", process("A", *STAMPED, SEND, "on M: pass")],
        "advance a clock",
    ),
    "persistent deliveries": (
        ["message M kept", process("A", SEND, "on M: pass"), "bound b: delivered(M) <= 1"],
        "unbounded",
    ),
    "ordinary quorum with signatures": (
        [
            "message M",
            "message S kept",
            process("A", "on start: send S to B"),
            process("B", SEND, "on S: pass", "on 1 M when signed(S, A): pass"),
            BYZANTINE,
        ],
        "tests Byzantine signatures",
    ),
    "changing parameter of liveness": (
        [process("A", "var s: set[0..1] = {}"), "eventually e for n in A.s: n == 0"],
        "change from state to state",
    ),
    "parameter of liveness under quiet": (
        [IDLE, "eventually e for n in ({0} if quiet else {1}): n == 0"],
        "change from state to state",
    ),
    "too many values of a parameter": (
        [IDLE, "eventually e for n in {0, 1000000}: n == 0"],
        "possible values",
    ),
    "requirement after a draw": (
        [process("A", block("action go", "choose b in bool by chance: pass", "require crashed(self)"))],
        "would not sum to 1",
    ),
    "requirement before the next draw": (
        [
            "message M",
            process(
                "A",
                "on M: pass",
                block("action go", block("for i in [0, 1]", "send M to self", "choose b in bool by chance: pass")),
            ),
            "network:\n    capacity 1 block",
        ],
        "would not sum to 1",
    ),
    "start for no time": ([UNTIMED.replace("start t", "start t for 0")], "is zero"),
    "assumption with durations": ([TIMED, "assume t waits until true"], "`assume` cannot"),
    "assumption with pauses": ([UNTIMED, "assume t waits until true", "faults:\n    pause up to 1"], "`assume` cannot"),
    "event order with unordered delays": (
        [
            "message M",
            process("A", block("action go", "event a", "send M to B")),
            process("B", "on M: event b"),
            "network:\n    order unordered\n    delay 1..2",
            "invariant i: not (a -> b)",
        ],
        "unordered network",
    ),
}


def checked(*declarations):
    return read_spec(SourceFile("spec", spec(*declarations)))


@pytest.mark.parametrize("name", SETTINGS)
def test_a_setting_that_cannot_apply_is_refused(name):
    declarations, settings, message = SETTINGS[name]
    valid, overrides = checked(declarations), overrides_of(settings)
    with pytest.raises(SpecError, match=message):
        plans_of(valid, overrides)


@pytest.mark.parametrize("name", COMBINATIONS)
def test_an_unsupported_combination_is_refused(name):
    declarations, message = COMBINATIONS[name]
    valid = checked(*declarations)
    (plan,) = plans_of(valid, {})
    with pytest.raises(SpecError, match=message):
        lower(valid, plan.configuration)


def test_an_empty_sweep_is_refused_instead_of_having_no_rows():
    valid = checked("const N = 1", IDLE, "check c: N in 2..1 expect holds")
    with pytest.raises(SpecError, match="is empty"):
        swept_settings(valid, valid.checks[0], {})
