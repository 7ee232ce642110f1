"""A doubt makes a pass unknown by every interface, and the statement that the report prints settles it."""

import json
import re
import tomllib
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.language.pitfalls import DOUBTFUL
from dscheck.results.spec_doubts import SpecDoubt
from tests.support.fixtures.error_pages import examples
from tests.support.fixtures.manual import ROOT

TABLE = tomllib.loads(Path(__file__).with_name("doubts.toml").read_text("utf-8"))
CASES = TABLE["case"]
PING = TABLE["base"]["ping"]
FLAG = "protocol Flag\nprocess Flag:\n    var raised = false\n    action raise_it when not raised: raised = true\n"


def text_of(name):
    return TABLE["base"][CASES[name]["base"]] + CASES[name]["text"] + "\n"


@pytest.fixture
def saved(tmp_path):
    def save(text):
        (tmp_path / "flag.dsc").write_text(FLAG, "utf-8")
        path = tmp_path / "spec.dsc"
        path.write_text(text, "utf-8")
        return path

    return save


def doubts_of(report):
    return {one.name for result in report.files[0].questions for one in result.warnings if one.kind == "doubt"}


def outcomes_of(result):
    if hasattr(result, "claims"):
        return {claim.text: claim.outcome for claim in result.claims}
    return {prop.name: prop.outcome for prop in result.properties}


@pytest.mark.parametrize("name", CASES)
def test_a_doubt_makes_the_pass_unknown_until_it_is_settled(name, saved):
    case, text = CASES[name], text_of(name)
    report = dscheck.check(saved(text), workers=1)
    assert (report.exit_code(), report.exit_code(strict=True), doubts_of(report)) == (3, 1, {case["doubt"]}), (
        report.text
    )
    (result,) = (result for result in report.files[0].questions if result.doubt)
    outcomes = outcomes_of(result)
    assert [name for name in outcomes if outcomes[name] == "unknown"] == case.get("unknown", list(outcomes))
    assert case.get("prints", "") in " ".join(report.text.split())
    twin = dscheck.check(saved(text.replace(*case["settled"])), workers=1)
    assert (twin.exit_code(), twin.exit_code(strict=True)) == (0, case.get("warns", False)), twin.text


@pytest.mark.parametrize("code", sorted(DOUBTFUL))
def test_a_pitfall_is_a_doubt_and_its_correction_is_none(code):
    page = ROOT / "dscheck" / "language" / "errors" / f"{code}.md"
    found = []
    for kind in ("wrong", "right"):
        (text,) = examples(page, kind)
        report = dscheck.check_text(f"{text}check c: expect holds within 0 steps\n")
        found.append(doubts_of(report) & {"trivial-formula", "differs-from-python"})
        assert not (kind == "wrong" and report.ok)
    assert list(map(len, found)) == [1, 0]


@pytest.mark.parametrize("doubt", SpecDoubt)
def test_each_doubt_has_a_name_a_statement_a_case_and_a_place_in_the_manual(doubt):
    assert re.fullmatch(r"[a-z]+(-[a-z]+)+", doubt)
    manual = (ROOT / "docs" / "reference" / "semantics.md").read_text("utf-8")
    assert doubt.meaning
    assert doubt.statement
    assert f"| `{doubt}` | {doubt.meaning} |" in manual
    assert doubt in {"empty-variation", *(case["doubt"] for case in CASES.values())}  # That one is only in sweeps.


VARIANTS = """protocol Variants
const FAST = false
const N = 2
message Hint
process Node[N]:
    var asked = false
    var leased = false
    var reads: 0..1 = 0
    ghost var restarted = false
    fair action ask when not asked:
        asked = true
    if FAST:
        fair action lease when asked and not leased:
            leased = true
            send Hint to others
    fair action read when leased and reads == 0:
        reads = 1
    action look:
        if leased:
            assert asked
    on Hint:
        pass
    on recover:
        restarted = true
network:
    loss up to 1
invariant base: forall n in Node: n.asked or not n.leased and not n.restarted
"""


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("claim", "off", "on"),
    [
        ("invariant p: FAST implies (forall n in Node: n.reads == 0 or n.leased)", "FAST = false", "FAST = true"),
        ("invariant p: not FAST or (forall n in Node: n.reads == 0 or n.leased)", "FAST = false", "FAST = true"),
        ("invariant p: forall n in Node: n.leased implies n.asked", "FAST = false", "FAST = true"),
        ("progress p for n in Node: n.leased ~> n.reads == 1", "FAST = false", "FAST = true"),
        ("progress p for n in Node: n.asked ~> (FAST implies n.leased)", "FAST = false", "FAST = true"),
        ("eventually p for n in Node: FAST implies n.leased", "FAST = false", "FAST = true"),
        ("step p: forall n in Node: old(n.leased) implies n.leased", "FAST = false", "FAST = true"),
        ("progress p: FAST implies (always eventually all(n.leased for n in Node))", "FAST = false", "FAST = true"),
        ("progress p for n in Node: n.asked ~> (FAST implies always n.leased)", "FAST = false", "FAST = true"),
        (
            "progress p for n in Node: (eventually n.leased) implies (eventually n.reads == 1)",
            "FAST = false",
            "FAST = true",
        ),
        ("bound p: FAST implies sent(Hint) <= N", "FAST = false", "FAST = true"),
        (
            "invariant p: forall a, b in Node: a != b implies a.reads == 0 or a.leased",
            "FAST = true, N = 1",
            "FAST = true",
        ),
    ],
)
def test_what_the_constants_switch_off_is_listed_and_gets_no_warning(claim, off, on):
    report = dscheck.check_text(f"{VARIANTS}{claim}\ncheck off: {off} expect holds\ncheck on: {on} expect holds\n")
    listed = [[prop.name for prop in check.properties if prop.switched_off] for check in report.checks]
    assert (report.exit_code(strict=True), listed) == (0, [["p"], []]), report.text
    assert {one.kind for one in report.checks[0].warnings} <= {"remark"}
    assert re.search(r"\boff +p\b", report.text)


@pytest.mark.parametrize(
    ("variable", "statement", "claim", "exit_code"),
    [
        ("errors: 0..3 = 0", "errors += 1", "Watch.errors == 0", 0),
        ("errors: 0..3 = 0", "errors += 1", "Watch.errors <= 1", 3),
        ("errors: set[0..20] = {}", "errors.add(k)", "len(Watch.errors) == 0", 0),
        ("errors: set[0..20] = {}", "errors.add(k)", "len(Watch.errors) <= 1", 3),
        ("errors: 0..3 = 0", "errors += 1", "Watch.errors <= 1 and (Client.sent or not Server.got)", 0),
    ],
)
def test_dead_code_is_only_a_warning_if_the_property_forbids_it_or_examines_more(variable, statement, claim, exit_code):
    watch = f"process Watch:\n    var level: 0..1 = 0\n    var {variable}\n"
    watch += f"    action report(k in 0..1) when level == 1:\n        {statement}\n"
    report = dscheck.check_text(f"{PING}{watch}invariant calm: {claim}\n")
    assert (report.exit_code(), report.exit_code(strict=True)) == (exit_code, 1), report.text


@pytest.mark.parametrize(
    "ghost",
    [
        "var first: 0..1 in 0..1\n    ghost var kept: 0..1 = 0\n    on start: kept = first",
        "ghost var kept: 0..1 in 0..1",
    ],
)
def test_a_ghost_with_several_initial_values_need_not_be_assigned(ghost):
    report = dscheck.check_text(
        f"{PING}process P:\n    {ghost}\ninvariant i: P.kept == 0 or Client.sent or not Server.got\n"
    )
    assert report.ok, report.text


@pytest.mark.parametrize(
    ("more", "exit_code"),
    [
        ("invariant never: not Server.got", 1),
        ("invariant never: not Server.got\ncheck c: expect violates never", 0),
        (
            (
                "invariant i: not Client.sent\ncheck c: expect violates i\n"
                "scenario s:\n    Client ping\n    expect violates i"
            ),
            0,
        ),
        ("check c: expect violates caused", 1),
    ],
)
def test_a_violation_stands_whatever_is_in_doubt(more, exit_code):
    report = dscheck.check_text(f"{text_of('order_of_set')}{more}\n")
    assert (report.exit_code(), doubts_of(report)) == (exit_code, {"order-of-set"}), report.text


@pytest.mark.parametrize(
    ("text", "exit_code"),
    [
        (
            (
                f"{PING}invariant alive: Server.got implies up(Server)\ncheck c: only = alive expect holds\n"
                "check crash: faults.crash.Server = 1 expect violates alive"
            ),
            0,
        ),
        (f"{PING}invariant done: crashed(Server) implies Client.sent\ncheck c: only = done expect holds", 3),
        ("protocol P\nshared var s: set[0..2] = {0, 1}\ninvariant two: len(s) == 2", 0),
        ("protocol P\nshared var s: set[0..2] = {0, 1}\ninvariant two: s == s", 3),
        (f"{PING}process Spare[0]:\n    var idle = true\nfaults:\n    crash up to 1 of Spare", 0),
    ],
)
def test_a_property_may_rest_on_the_initial_values_or_on_the_absence_of_faults(text, exit_code):
    report = dscheck.check_text(f"{text}\n")
    assert report.exit_code() == exit_code, report.text


def test_a_doubt_about_a_proof_reaches_the_check_that_rests_on_it():
    protocol = "protocol Lease\nprocess P:\n    var held = true\n    var free = false\n    timer lease\n"
    protocol += "    on start: start lease\n    action release when held: held = false\n"
    protocol += "    on timeout lease: free = true\n"
    protocol += "assume lease waits until not P.held because math\ninvariant safe: not (P.held and P.free)\n"
    for premise, met in (("20", None), ("2", True)):
        block = "timing math:\n    at a\n    at b after a by [0, 10]\n"
        block += f"    expect T(b) - T(a) > {premise} implies T(b) > T(a)\n"
        report = dscheck.check_text(protocol + block)
        assert [result.met for result in report.files[0].questions] == [met, met], report.text


@pytest.mark.parametrize(("name", "exit_code"), [("led", 3), ("few", 0), ("range", 0)])
def test_one_property_is_unknown_only_by_its_own_doubts(name, exit_code, saved):
    assert run(["check", str(saved(text_of("premise"))), "--property", name]) == exit_code


def test_a_resumed_check_has_its_doubts(saved, tmp_path):
    folder = str(tmp_path / "checkpoint")
    assert run(["check", str(saved(text_of("premise"))), "--checkpoint", folder, "--max-states", "1"]) == 3
    assert run(["resume", folder, "-o", str(tmp_path / "report.json")]) == 3
    (check,) = json.loads((tmp_path / "report.json").read_text("utf-8"))["files"][0]["checks"]
    assert check["doubt"] == "false-premise"


@pytest.mark.parametrize("form", ["text", "json", "junit", "sarif", "github"])
def test_every_format_of_a_saved_report_has_the_doubt(form, saved, tmp_path, capsys):
    report = str(tmp_path / "report.json")
    assert run(["check", str(saved(text_of("premise"))), "-o", report]) == 3
    capsys.readouterr()
    run(["report", report, "--format", form])
    output = capsys.readouterr().out
    assert "is never true" in output
    assert "unknown" in output.lower()


SWEPT = PING.replace("message", "const USED = 1\nmessage") + "network:\n    loss up to USED\n"


@pytest.mark.parametrize(
    ("more", "vary", "outcomes"),
    [
        ("", {"USED": [0, 1]}, ["holds", "holds"]),
        ("check c: network.loss = 1 expect holds\n", {"USED": [0, 1]}, ["unknown", "unknown"]),
        ("scenario s:\n    Client ping\ncheck c: from s expect holds\n", {"USED": [0]}, ["holds"]),
        (
            "scenario s:\n    Client ping\n    Server on Ping from Client\ncheck c: from s expect holds\n",
            {"USED": [0]},
            ["unknown"],
        ),
    ],
)
def test_a_sweep_that_varies_nothing_has_unknown_cells(more, vary, outcomes, saved):
    report = dscheck.sweep(saved(SWEPT + more), check="c" if more else None, vary=vary, workers=1)
    assert [row.cell("caused").outcome for row in report.rows] == outcomes, str(report)
    assert report.exit_code() == (3 if "unknown" in outcomes else 0)
