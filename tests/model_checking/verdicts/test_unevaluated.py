"""A condition that no search has evaluated gets a warning, whatever the engine and the reductions are."""

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.model_checking.engines.generated.stepper import GeneratedStepper
from dscheck.model_checking.engines.native.walks import coverage_of_walks
from dscheck.model_checking.search.exploration import Coverage
from dscheck.model_checking.verdicts.vacuity import endless_runs
from dscheck.model_checking.verdicts.vacuity.implicit_premises import RUN_ENDS, with_implicit_premises
from tests.support.fixtures.native import machine, system_of
from tests.support.fixtures.tiered_cases import one_healthy

COPY = """protocol Copy
message Row, Ping, Ack
process Primary:
    var written = false
    timer beat
    on start:
        start beat
    on timeout beat:
        send Ping to Replica
        start beat
    fair action write when not written:
        written = true
        send Row to Replica
    on Ack:
        {on_ack}
process Replica[3]:
    var has_row = false
    on Row:
        has_row = true
        send Ack to Primary
    on Ping:
        pass
network:
    capacity 1 drop
{declarations}
scenario crashed:
    Replica[0] crashes
check one: {settings} expect holds
"""
COPIED = "final: exists r in Replica: r.has_row"
GOES_ON, STOPS = "pass", "stop beat"
CRASH = "faults.crash.Primary = 1"


def check_of(text, **options):
    report = dscheck.check_text(text, **options)
    assert report.checks, report
    return next(check for check in report.checks if check.name == "one")


def copy(on_ack, declarations, settings="", **options):
    text = COPY.format(on_ack=on_ack, declarations=declarations, settings=settings)
    if "from crashed" not in settings:
        text = text.replace("scenario crashed:\n    Replica[0] crashes\n", "")
    check = check_of(text.replace("Replica[3]", "Replica[2]"), **options)
    assert check.met or check.doubt
    return check


def final_cautions(check):
    return [warning.kind for warning in check.warnings if "`final:`" in warning.text]


def remarks_on_endless_runs(check):
    return any("endless runs" in warning.text for warning in check.warnings)


FINALS = [
    (GOES_ON, COPIED, "", ["doubt"]),
    (STOPS, COPIED, "", []),
    # Only the crash ends a run.
    (GOES_ON, "final: up(Primary) implies Primary.written", CRASH, ["doubt"]),
    (STOPS, "final: up(Primary) implies Primary.written", CRASH, []),
    (GOES_ON, "final: true", "", []),
    (GOES_ON, "final: false", "", []),
    (GOES_ON, COPIED, "deadlock = false", []),
    (GOES_ON, "final: not up(Primary)", CRASH, []),
    (GOES_ON, "final: count(r in Replica if not up(r)) > 0", "faults.crash.Replica = 1", []),
    (GOES_ON, "final: len({r for r in Replica if up(r)}) < 2", "", []),
    (GOES_ON, "final: forall r in Replica: up(r) or r.has_row", "", []),
    # These speak only of the ends after a crash.
    (GOES_ON, "final: up(Primary) or Primary.written or not Primary.written", CRASH, []),
    (GOES_ON, "final: forall r in Replica: up(r) or r.has_row", "faults.crash.Replica = 1", ["doubt"]),
    (GOES_ON, COPIED, "constraint not Primary.written", ["remark"]),
    (STOPS, COPIED, "from crashed, faults.crash.Replica = 1", []),
    (GOES_ON, COPIED, "from crashed, faults.crash.Replica = 1", ["doubt"]),
    # The left side is true in some states, but at no end. That is progress, unless the right side is true there too.
    (STOPS, "final: not Primary.written implies Replica.missing", "", []),
    (STOPS, "final: not Primary.written implies not up(Primary)", "", []),
    (STOPS, "final: not Primary.written implies not Replica.missing", "", ["doubt"]),
    (STOPS, "final: Primary.written and (not Primary.written implies Replica.missing)", "", []),
    (STOPS, "const BUG = false\nfinal: Primary.written and BUG implies Replica.missing", "", []),
]
FINALS = [
    (ack, final.replace("Replica.missing", "all(r.has_row for r in Replica)"), *rest) for ack, final, *rest in FINALS
]


@pytest.mark.parametrize(("on_ack", "final", "settings", "expected"), one_healthy(FINALS, healthy=[]))
def test_final_that_is_never_evaluated(on_ack, final, settings, expected):
    assert final_cautions(copy(on_ack, final, settings)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "options",
    [{"engine": "reference"}, {"engine": "definition"}, {"store": "compact"}, {"reduce": "all"}, {"reduce": "none"}],
)
@pytest.mark.parametrize(("on_ack", "final", "settings", "expected"), FINALS[:4])
def test_engines_agree_on_final(on_ack, final, settings, expected, options):
    assert final_cautions(copy(on_ack, final, settings, **options)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(("on_ack", "final", "settings", "expected"), FINALS)
def test_partitions_agree_on_final(on_ack, final, settings, expected, tmp_path):
    with machine(partitions=3):
        assert final_cautions(copy(on_ack, final, settings, store="compact", disk=tmp_path)) == expected


@pytest.mark.second_tier
def test_suggested_liveness_property_finds_the_hang():
    [warning] = copy(GOES_ON, COPIED, "network.loss = 2").warnings
    suggested = warning.detail.splitlines()[1].strip("`")
    text = COPY.format(on_ack=GOES_ON, declarations=suggested, settings="network.loss = 3").replace("crashes", "on Row")
    assert check_of(text).met is False


TIMED = """protocol Timed
process P:
    clock physical offset 0
    var limit: time? = none
    var begun = false
    var n: 0..1 = 0
    on start:
        limit = now + 5
    action begin when not begun:
        begun = true
    action flip when begun and limit != none and {guard}:
        n = 1 - n
final: P.n <= 1 and (P.n == 0 or P.n == 1)
check one: expect holds
"""


@pytest.mark.parametrize(("guard", "expected"), [("now < limit", []), ("now > limit", ["doubt"])])
def test_run_that_ends_by_waiting_too_long(guard, expected):
    check = check_of(TIMED.format(guard=guard))
    assert check.met is (None if expected else True)
    assert final_cautions(check) == expected


@pytest.mark.parametrize(
    ("on_ack", "declarations", "expected"),
    one_healthy(
        [
            (STOPS, COPIED, True),
            (STOPS, "", True),
            (STOPS, "final: true", False),
            (STOPS, f"{COPIED}\neventually writes: Primary.written", False),
            (GOES_ON, COPIED, False),  # It has the warning instead.
        ],
        healthy=False,
    ),
)
def test_remark_on_a_timer_that_restarts_itself(on_ack, declarations, expected):
    assert remarks_on_endless_runs(copy(on_ack, declarations)) == expected


@pytest.mark.parametrize(
    ("on_pong", "expected"), [("start beat", True), ("pass", False), ("if AGAIN: start beat", False)]
)
def test_timer_that_restarts_itself_through_a_message(on_pong, expected):
    text = f"""protocol Poll
const AGAIN = false
message Pong
process P:
    timer beat
    on start:
        start beat
    on timeout beat:
        send Pong to P
    on Pong:
        {on_pong.replace(": ", ":" + chr(10) + " " * 12)}
check one: expect holds
"""
    assert remarks_on_endless_runs(check_of(text)) == expected


ROUNDS = """protocol Rounds
process P[{size}]:
    var round: 0..{last} = 0
    timer beat
    on start:
        start beat
    on timeout beat:
        if round < {last}:
            round = {following}
            start beat
final: forall p in P: p.round == {last}
check one: expect holds
"""


@pytest.mark.parametrize(
    ("size", "last", "generates_code"), [(1, 3, False), (1, 30, True), (3, 2, True)], ids=["few", "many", "symmetric"]
)
@pytest.mark.parametrize("is_endless", [False, True])
def test_few_states_are_searched_for_timer_cycles_without_generated_code(
    monkeypatch, size, last, generates_code, is_endless
):
    steppers = []
    state_graph = endless_runs._state_graph

    def noting_stepper(stepper, limit):
        steppers.append(stepper)
        return state_graph(stepper, limit)

    monkeypatch.setattr(endless_runs, "_state_graph", noting_stepper)
    following = f"round + 1 if round < {last} - 1 else 0" if is_endless else "round + 1"
    text = ROUNDS.format(size=size, last=last, following=following)
    if is_endless:  # Some run must end, or the warning about `final:` takes the place of the remark.
        text = text.replace("final:", f"    action finish when round < {last}:\n        round = {last}\nfinal:")
    assert remarks_on_endless_runs(check_of(text)) == is_endless
    assert isinstance(steppers[-1], GeneratedStepper) == generates_code


SETS = """protocol Sets
process P:
    var seen: set[1..2] = {{}}
    var n: 0..2 = 0
    action go when n < 2:
        n += 1
        seen += {added}
{claim}
final: true
check one: expect holds
"""


@pytest.mark.parametrize(
    ("claim", "added", "warnings"),
    one_healthy(
        [
            ("invariant old_ones: forall x in P.seen: x <= P.n", "{}", 1),
            ("invariant old_ones: forall x in P.seen: x <= P.n", "{n}", 0),
            ("invariant old_ones: P.n == 0 implies forall x in P.seen: x <= P.n", "{n}", 1),
            ("invariant old_ones: P.n > 2 implies forall x in P.seen: x <= P.n", "{n}", 1),
            ("invariant old_ones: forall x in P.seen: x > 0 implies x <= P.n", "{}", 1),
            ("invariant old_ones: P.n < 3 and forall x in P.seen: x <= P.n", "{}", 0),
            ("invariant is_empty: forall x in P.seen: false", "{}", 0),
            ("eventually always old_ones: forall x in P.seen: x <= P.n", "{}", 1),
            ("progress old_ones for k in 1..2: P.n == k ~> forall x in P.seen: x <= P.n", "{}", 1),
            ("progress old_ones for k in 1..2: P.n == k ~> forall x in P.seen: x <= P.n", "{n}", 0),
            ("final: forall x in P.seen: x <= P.n", "{}", 1),
            ("final: forall x in P.seen: x <= P.n", "{n}", 0),
            ("final: forall p in 1..2: P.n == 2 implies forall x in P.seen: x <= p + P.n", "{}", 1),
            ("final: forall x in {1, 2} - P.seen: x < P.n", "{n}", 0),  # The set has to drain.
            (
                "const NEW = false\nfinal: forall p in 1..2: P.n == p and NEW implies forall x in P.seen: x <= P.n",
                "{}",
                0,
            ),
            ("step stay: forall x in old(P.seen): x in P.seen", "{}", 1),
            ("step stay: forall x in old(P.seen): x in P.seen", "{n}", 0),
        ],
        healthy=0,
    ),
)
def test_forall_over_a_set_that_stays_empty(claim, added, warnings):
    text = SETS.format(claim=claim, added=added)
    check = check_of(text.replace("final: true\n", "") if "final:" in claim else text)
    doubts = [warning.name for warning in check.warnings if warning.kind == "doubt"]
    assert check.met is (None if doubts else True)
    assert sum(name not in {"goal-already-true", "all-switched-off"} for name in doubts) == warnings


REFUSAL = """protocol Refusal
message Request, Refused
process Client:
    var asked = false
    timer retry
    action ask when not asked:
        asked = true
        send Request to Server
        {also}
    on Refused:
        start retry
    on timeout retry:
        send Request to Server
process Server:
    var busy = false
    ghost var refused = false
    on Request:
        if {test}:
            {then}
        else:
            {otherwise}
{claim}
final: Server.busy
check one: expect holds
"""
REFUSES, ACCEPTS = "refused = true\n            send Refused to Client", "busy = true"
NEVER_REFUSED = "invariant never_refused: not Server.refused"


@pytest.mark.parametrize(
    ("branches", "claim", "also", "warnings"),
    [
        (("busy", REFUSES, ACCEPTS), NEVER_REFUSED, "pass", 0),
        (("not busy", ACCEPTS, REFUSES), NEVER_REFUSED, "pass", 0),
        (("busy", REFUSES, ACCEPTS), "", "pass", 3),
        (("busy", REFUSES, ACCEPTS), NEVER_REFUSED, "if not asked:\n            start retry", 2),
    ],
)
def test_steps_that_only_a_forbidden_branch_causes(branches, claim, also, warnings):
    test, then, otherwise = branches
    check = check_of(REFUSAL.format(test=test, then=then, otherwise=otherwise, claim=claim, also=also))
    assert check.met or check.doubt
    assert sum(warning.kind == "vacuity" for warning in check.warnings) == warnings


COUNTER = """protocol Counter
process P:
    var n: 0..5 = 0
    on start:
        {start}
    action tick when n < 5 and {enabled}:
        n += 1
invariant small: P.n <= 5
invariant not_three: P.n != 3
final: true
scenario first:
    P tick
check one: {settings}
"""


@pytest.mark.parametrize(
    ("start", "enabled", "settings", "met"),
    [
        ("n = 0", "true", "constraint P.n >= 1 expect holds", None),
        ("n = 0", "true", "constraint false expect holds within 2 steps", None),
        ("n = 0", "true", "constraint P.n >= 1 expect violates not_three", None),
        ("n = 0", "true", "from first, constraint P.n == 0 expect holds", None),
        ("n = 0", "true", "constraint P.n < 2 expect holds", True),
        ("n = 3", "true", "constraint P.n == 0 expect holds", False),
        ("n = 3", "true", "constraint P.n == 0 expect violates not_three", True),
        (
            "choose k in 0..1:\n            n = k",
            "false",
            "constraint P.n == 0 expect holds",
            True,
        ),  # One start remains, and has no step.
    ],
)
def test_constraint_that_prunes_every_start(start, enabled, settings, met):
    check = check_of(COUNTER.format(start=start, enabled=enabled, settings=settings))
    assert check.met is met
    assert ("no step was checked" in check.reason) == (met is None)


RELAY = """protocol Relay
message Token
process Node[3]:
    {clock}
    var rounds: 0..{rounds} = 0
    timer beat{duration}
    on start:
        start beat
    on timeout beat:
        if rounds < {rounds}:
            rounds += 1
            {send}
            start beat
        else:
            {at_last}
    on Token:
        pass
{faults}
final: forall p in Node: up(p) implies p.rounds == {rounds}
check one: expect holds
"""
UNTIMED = {"clock": "", "duration": "", "rounds": 1, "send": "send Token to others", "faults": ""}
CRASHES = "faults:\n    crash up to 3 of Node"
WITH_ZONES = UNTIMED | {"duration": " = 2..3", "rounds": 2, "send": "pass", "faults": CRASHES}


@pytest.mark.parametrize(("at_last", "expected"), [("pass", []), ("start beat", ["doubt"])])
@pytest.mark.parametrize(
    ("fields", "reduce"),
    [
        *((UNTIMED, reduce) for reduce in ("order", "dead")),
        (WITH_ZONES, "hull"),
        *(
            pytest.param(fields, reduce, marks=pytest.mark.second_tier)
            for fields, reduce in [
                (UNTIMED, "none"),
                (UNTIMED | {"faults": CRASHES}, "values,order,dead,symmetry"),
                (UNTIMED | {"clock": "clock lamport"}, "ranks"),
                (WITH_ZONES, "inclusion,symmetry"),
            ]
        ),
    ],
)
def test_reductions_agree_on_final(fields, reduce, at_last, expected):
    check = check_of(RELAY.format(**fields, at_last=at_last), reduce=reduce)
    assert check.met is (None if expected else True)
    assert final_cautions(check) == expected


def test_walks_confirm_an_end_without_a_crash():
    text = RELAY.format(**UNTIMED | {"rounds": 40, "send": "pass", "faults": CRASHES}, at_last="pass")
    system = with_implicit_premises(system_of(text))
    wanted = Coverage(premises=frozenset({("deadlock", RUN_ENDS)}))
    assert list(coverage_of_walks(system, wanted, 500, 1 << 28)) == [wanted]


def test_strict_failure_is_headed_by_the_line_of_its_warning(tmp_path, capsys):
    text = SETS.format(claim="invariant old_ones: forall x in P.seen: x <= P.n", added="{}")
    spec = tmp_path / "sets.dsc"
    spec.write_text(text)
    assert run(["check", str(spec), "--strict"]) == 1
    headline = next(line for line in capsys.readouterr().out.splitlines() if line.startswith("NOT MET"))
    assert headline.endswith("sets.dsc:8")


def test_resumed_check_keeps_the_warning(tmp_path):
    spec, folder = tmp_path / "sets.dsc", str(tmp_path / "saved")
    spec.write_text(SETS.format(claim="invariant old_ones: forall x in P.seen: x <= P.n", added="{}"))
    assert run(["check", str(spec), "--checkpoint", folder, "--max-states", "2"]) == 3
    assert run(["resume", folder, "--strict"]) == 1
