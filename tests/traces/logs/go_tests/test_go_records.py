"""`go test -json` has the verdicts of `go test -v`, and the members of its records stay readable."""

import json
from contextlib import nullcontext

import pytest

import dscheck
from dscheck.traces.logs.go_tests.output import GoOutput
from dscheck.traces.logs.meaning.thresholds import AT_ONCE, fast_path
from dscheck.traces.logs.syntax.files import sources
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER

RUN = "=== RUN   TestA\n"
PASS = "--- PASS: TestA (0.00s)\n"
ROW = "=== RUN   TestA/a\n"
SHIPS = 'event e = "ships {id}"\n'
ONCE = f"{SHIPS}rule once: forall a, b in e: a.id == b.id implies a == b\n"
LONG = "x" * 2500
ESCAPES = "\\n" * 900
SLOG = "time=2025-05-06T08:00:01Z level=INFO msg=elected"


def records(prints: list[str], package: str = "shop") -> list[str]:
    """Return the lines of `go test -json`, one second apart."""
    parts = [text[at : at + 1024] for text in prints for at in range(0, len(text), 1024)]
    lines = []
    for at, part in enumerate([*parts, None]):
        record = {"Time": f"2025-05-06T09:00:{at:02}.001Z", "Action": "output", "Package": package, "Test": "TestA"}
        record |= {"Output": part} if part else {"Action": "fail"}
        lines.append(json.dumps(record, separators=(",", ":")) + "\n")
    return lines


def checked(folder, lines: list[str], rules: str = "", **options):
    (folder / "test.log").write_text("".join(lines), "utf-8")
    if rules:
        options["rules"] = folder / "rules.dsc"
        options["rules"].write_text(rules, "utf-8")
    report = dscheck.verify(folder / "test.log", delimiter="^=== RUN", **options)
    assert not report.errors, str(report)
    return report


CASES = {
    "long lines differ": (ONCE, [f"ships {LONG}1\n", f"ships {LONG}2\n"], "accepted"),
    "long lines agree": (ONCE, [f"ships {LONG}\n", f"it ships {LONG}\n"], "rejected"),
    "part ends in an escape": (ONCE, [f'ships "a{ESCAPES}1"\n', f'ships "a{ESCAPES}2"\n'], "accepted"),
    "no newline before a result": (ONCE, ["ships 1\n", "ships 1", PASS], "rejected"),
    "no newline before a test": (ONCE, ["ships 1", "=== RUN   TestB\n", "ships 1\n"], "accepted"),
    "no newline before a quoted name": (ONCE, ["ships 1\n", "ships 1", '=== RUN   TestA/"b"\n'], "rejected"),
    "status in a message": (ONCE, ["ships 1\n", 'child said "=== RUN   TestB"\n', "ships 1\n"], "rejected"),
    "prompt before a sibling": (ONCE, [ROW, "ships 1 [ok] ", "=== RUN   TestA/b\n", "ships 1\n"], "accepted"),
    "prompt in a nested subtest": (ONCE, ["=== RUN   TestA/b/c\n", "ships 1 [ok] ", ROW, "ships 1\n"], "accepted"),
    "child runs a sibling": (ONCE, [ROW, "ships 1\n", "    a_test.go:9: === RUN   TestA/b\n", "ships 1\n"], "rejected"),
    "child repeats the parent": (
        ONCE,
        ["=== RUN   TestA/a/b\n", "ships 1\n", f"child: {ROW}", "ships 1\n"],
        "rejected",
    ),
    "event ends in a prompt": (
        ONCE,
        [ROW, "ships [1] \n", "ships [1] ", "=== RUN   TestA/b\n", "ships 2\n"],
        "rejected",
    ),
    "child repeats the subtest": (ONCE, [ROW, "ships 1\n", f"    a_test.go:9: {ROW}", "ships 1\n"], "rejected"),
    "no newline at the end": (ONCE, ["ships 1\n", "ships 1"], "rejected"),
    "output of a child": (ONCE, ["ships 1\n", "    a_test.go:9: === RUN   TestB\n", "ships 1\n"], "rejected"),
    "colours": (ONCE, ["ships 1\n", "ships \x1b[1m1\x1b[0m\n"], "rejected"),
    "level": (f'{SHIPS}rule r: forall a in e: a.level != "ERROR"', ['level=ERROR msg="ships 1"\n'], "rejected"),
    "two terms": ("", [f"{SLOG} node=n{at} role=leader term={at}\n" for at in (1, 2)], "accepted"),
    "one term": ("", [f"{SLOG} pad={LONG} node=n{at} role=leader term=1\n" for at in (1, 2)], "rejected"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize(("rules", "prints", "outcome"), CASES.values(), ids=CASES)
def test_both_outputs_have_one_verdict(tmp_path, rules, prints, outcome):
    for lines in ([RUN, *prints], records([RUN, *prints])):
        assert checked(tmp_path, lines, rules, order="total").outcome == outcome


@pytest.mark.parametrize("prefix", ["", "tests-1  | "])
def test_parts_are_joined_by_package_across_blocks(tmp_path, monkeypatch, prefix):
    monkeypatch.setattr(sources, "_BLOCK", 300)
    monkeypatch.setattr(sources, "_HEAD", 300)
    own = records([RUN, f"ships {LONG}\n", f"it ships {LONG}\n"])
    other = records([RUN, *["idles\n"] * 6], "util")
    report = checked(tmp_path, [prefix + line for pair in zip(own, other, strict=True) for line in pair], ONCE)
    assert {event.place.line for event in report.traces[0].findings[0].core} == {3, 9}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rule", "outcome"),
    [
        ('rule r: forall a in e: a.Test == "TestA" and a.Package == "shop" and "ships" in a.Output', "accepted"),
        ('rule r: forall a in lines: a.Action != "fail"', "rejected"),
        ("event f = \"'Action':'fail'\"\nrule r: len(f) == 0", "rejected"),
        ('rule r: forall a in e: a.ts >= "2025-05-06 09:00" and a.Time >= "2025-05-06 09:00"', "accepted"),
    ],
)
def test_rules_read_the_members_of_records(tmp_path, rule, outcome):
    lines = records([RUN, *(f"2025/05/06 08:00:00 ships {at}\n" for at in range(9))])
    for reading in (nullcontext(), fast_path(AT_ONCE)):
        with reading:
            assert checked(tmp_path, lines, SHIPS + rule).outcome == outcome


def test_record_without_output_is_quoted(tmp_path):
    report = checked(tmp_path, records([RUN, "ships 1\n"]), SHIPS + 'rule r: forall a in lines: a.Action != "fail"')
    (witness,) = report.traces[0].findings[0].core
    assert "fail" in witness.quote


@pytest.mark.second_tier
def test_time_of_the_record_orders_fields(tmp_path):
    claims = ("node=a role=leader", "node=a role=follower", "node=b role=leader")
    assert checked(tmp_path, records([RUN, *(f"{SLOG} {claim}\n" for claim in claims)])).ok


@pytest.mark.each_row_once
@pytest.mark.second_tier
@pytest.mark.parametrize("is_long", [False, True])
@pytest.mark.parametrize("name", [name for name, case in CASES.items() if "=== RUN" not in "".join(case[1])])
def test_one_test_within_the_records_of_docker_or_an_array(tmp_path, name, is_long):
    rules, prints, outcome = CASES[name]
    lines = records([RUN, *prints])
    of_docker = [json.dumps({"log": line, "stream": "stdout"}) + "\n" for line in lines]
    with fast_path(AT_ONCE) if is_long else nullcontext():
        for wrapped in (of_docker, [f"[\n{','.join(lines)}]\n"]):
            assert checked(tmp_path, wrapped, rules, order="total").outcome == outcome


def test_parts_are_joined_by_container_up_to_the_end():
    parts = {name: records([name * 1500])[:-1] for name in "ab"}
    lines = [(at, {CONTAINER: name}, parts[name][at // 2].strip()) for at, name in enumerate("abab")]
    assert [text for _, _, text in GoOutput(()).within_envelopes(lines)] == ["a" * 1500, "b" * 1500, "", ""]
