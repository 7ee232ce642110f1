"""Vacuity warnings for specs that pass without exercising some of their parts."""

import pytest

import dscheck

NO_STEP = "no action or handler ever runs"
HIDING = {
    "an action": (
        "process A:\n    var x: 0..1 = 0\n    action never when x == 1:\n        x = 0\n",
        ["action never of A never runs", NO_STEP],
    ),
    "a handler": (
        (
            "message M\nprocess A:\n    var x: 0..1 = 0\n    action go when x == 1:\n        send M to self\n"
            "    on M:\n        x = 0\n"
        ),
        ["A never handles M", "action go of A never runs", NO_STEP],
    ),
    "a timeout": (
        (
            "process A:\n    var x: 0..1 = 0\n    timer t\n    action go when x == 1:\n        start t\n"
            "    on timeout t:\n        x = 0\n"
        ),
        ["action go of A never runs", "timeout t never fires at A", NO_STEP],
    ),
    "a branch": (
        (
            "process A:\n    var x: 0..1 = 0\n    action go when x == 0:\n        if x == 1:\n            x = 0\n"
            "        else:\n            x = 1\n"
        ),
        ["this branch never runs"],
    ),
    "an else": (
        (
            "process A:\n    var x: 0..1 = 0\n    action go when x == 0:\n        if x == 0:\n            x = 1\n"
            "        else:\n            x = 0\n"
        ),
        ["this else branch never runs"],
    ),
    "a left side": (
        "process A:\n    var x: 0..1 = 0\ninvariant i: A.x == 1 implies false\n",
        ["i: its left side `A.x == 1` is never true"],
    ),
    "the first of two left sides with the same text": (
        (
            "process A[1]:\n    var x: bool = false\nprocess B[1]:\n    var x: bool = true\n"
            "invariant i: (forall p in A: p.x implies false) and (forall p in B: p.x implies true)\n"
        ),
        ["i: its left side `p.x` is never true"],
    ),
    "left sides in steps, goals and functions": (
        (
            "const ON = false\nprocess A:\n    var x: 0..3 = 0\n    fair action go when x < 2:\n        x += 1\n"
            "def small(v) = v == 3 implies false\ndef large(v) = v == 2 implies v > 1\n"
            "step s: old(A.x) == 2 implies false\nstep used: old(A.x) == 1 implies A.x == 2\n"
            "step off: ON implies false\ninvariant i: small(A.x)\ninvariant once: large(A.x) and large(A.x - 1)\n"
            "eventually always e for v in 2..3: A.x > v implies false\n"
            "eventually some for v in 2..3: A.x == v implies true\n"
            "eventually guarded: A.x > 0 and (2 / A.x == 1 implies true)\n"
        ),
        [
            "s: its left side `old(A.x) == 2` is never true",
            "i: its left side `v == 3` is never true",
            "e: its left side `A.x > v` is never true",
            "once cannot be false: it is true for all values of its variables",
        ],
    ),
    "one of two left sides that call the same function": (
        (
            "process A[1]:\n    var x: 0..1 = 0\ndef has(p, v) = p.x == v\n"
            "invariant i: forall p in A: (has(p, 0) implies true) and (has(p, 1) implies false)\n"
        ),
        ["i: its left side `has(p, 1)` is never true"],
    ),
    "a built-in as a left side": (
        (
            "process A[1]:\n    var x: 0..1 = 0\nfaults:\n    crash up to 1 of A\n"
            "step s: forall p in A: old(crashed(p)) implies false\n"
        ),
        ["s: its left side `old(crashed(p))` is never true"],
    ),
    "progress that is asked for nothing": (
        (
            "process A[2]:\n    var x: 0..1 = 0\n    fair action go when x == 0:\n        x = 1\n"
            "eventually some for p in {}: p.x == 1\nalways eventually few for p in A, q in {}: p.x == q\n"
            "eventually all for p in A: p.x == 1\nprogress left for p in {}: p.x == 0 ~> p.x == 1\n"
        ),
        [
            "some: it has no instances, because its set is empty",
            "few: it has no instances, because its set is empty",
            "left: its left side `p.x == 0` is never true",
        ],
    ),
    "a dead branch that may do no harm": (
        (
            "process A:\n    var x: 0..2 = 0\n    var bad: bool = false\n    action go when x == 0:\n"
            "        if x == 2:\n            assert x == 2\n            if bad:\n                assert false\n"
            "        x = 1\n"
        ),
        ["this branch never runs"],
    ),
    "quiet": (
        (
            "message M\nprocess A:\n    on start:\n        send M to self\n    on M:\n        send M to self\n"
            "invariant i: not quiet\n"
        ),
        ["i: `quiet` is never true"],
    ),
    "a branch that one call settles and another takes": (
        (
            "process A:\n    var a: 0..3 = 0\n    def store(x):\n        if x == 1:\n            a = 1\n        else:\n"
            "            a = 2\n    action one when a == 0:\n        store(a + 1)\n    action two when a == 0:\n"
            "        store(2)\n"
        ),
        [],
    ),
    "a message and a timer of a variant that the constants switch off": (
        (
            "const BUG = false\nmessage M, Again\nprocess A:\n    var x: 0..1 = 0\n    timer t\n"
            "    action go when x == 0:\n        x = 1\n        if BUG:\n            start t\n"
            "    action lie when BUG and x == 0:\n        send M to self\n    on M:\n        send Again to self\n"
            "    on Again:\n        x = 0\n    on timeout t:\n        x = 0\n"
        ),
        [],
    ),
    "a left side in a goal": (
        (
            "process A:\n    var x: 0..1 = 0\n    action go:\n        pass\n"
            "reachable r: A.x == 1 implies false\nchance c: A.x == 1 implies false\n"
            "mean m: fired(go) until A.x == 1 implies false\n"
        ),
        [f"{name}: its left side `A.x == 1` is never true" for name in "rcm"],
    ),
    "computed sets that are empty": (
        (
            "const N = 1\nprocess A:\n    var x: 0..1 = 0\n"
            "eventually a for n in 1..N - 1: A.x == n\nalways eventually b for n in {1} - {N}: A.x == n\n"
            "always reachable c for n in {k for k in 0..1 if k > N}: A.x == 0 implies A.x == n\n"
            "progress d for n in 1..N - 1: A.x == 0 ~> A.x == n\neventually e for n in 0..N - 1: A.x == n\n"
        ),
        [
            *(f"{name}: it has no instances, because its set is empty" for name in "abc"),
            *(f"{name}: its left side `A.x == 0` is never true" for name in "cd"),
            "e: its goal is true in every initial state, so it holds whatever happens",
        ],
    ),
    "left sides that the constants make false": (
        (
            "const ON = false\nprocess A:\n    var x: 0..1 = 0\n    fair action go when x == 0:\n        x = 1\n"
            "process B[0]:\n    var y: bool = false\n    action never when not y:\n        y = true\n"
            "invariant i: ON implies A.x == 0\ninvariant j: A.x == 1 and ON implies false\n"
            "invariant k: forall b in B: b.y implies false\ninvariant l: forall a in {1, 2}: ON implies A.x == a\n"
            "progress p: ON ~> A.x == 1\nprogress q for b in B: b.y ~> false\neventually e for b in B: b.y\n"
            "eventually on: A.x == 1\n"
        ),
        [],
    ),
    "a variant that the constants switch off": (
        (
            "const ON = false\nprocess A:\n    var x: 0..1 = 0\n    action go when x == 0:\n        if ON:\n"
            "            x = 0\n"
            "        x = 1\n    action other when ON and x == 1:\n        x = 0\n"
        ),
        [],
    ),
}


@pytest.mark.parametrize(("body", "expected"), HIDING.values(), ids=HIDING)
def test_unexercised_parts_are_reported(body: str, expected: list[str]) -> None:
    report = dscheck.check_text(f"protocol P\n{body}check all: expect holds\n")
    (check,) = report.checks
    assert check.met or check.doubt, str(report)
    assert sorted(warning.text for warning in check.warnings if warning.kind in {"doubt", "vacuity"}) == sorted(
        expected
    )
    assert report.exit_code() == (3 if any(warning.kind == "doubt" for warning in check.warnings) else 0)
    assert report.exit_code(strict=True) == (1 if expected else 0)


def test_truncated_search_gives_no_vacuity_warning() -> None:
    body = "process A:\n    var x: 0..9 = 0\n    action go when x < 9:\n        x += 1\n    action late when x == 9:\n"
    body += "        x = 0\n"
    report = dscheck.check_text(f"protocol P\n{body}check all: expect holds\n", max_states=3)
    assert not report.checks[0].warnings


def test_a_check_that_expects_a_violation_need_not_exercise_the_rest() -> None:
    body = "process A:\n    var x: 0..1 = 0\n    action go when x == 1:\n        x = 0\ninvariant i: A.x == 1\n"
    report = dscheck.check_text(f"protocol P\n{body}check all: expect violates i\n")
    assert report.ok
    assert not report.checks[0].warnings


@pytest.mark.parametrize("final", ["", "final: true\n"])
def test_impossible_deadlock_is_reported(final: str) -> None:
    body = "shared var x: 0..1 = 0\nprocess A:\n    action go when x == 0:\n        x = 1\n"
    report = dscheck.check_text(f"protocol P\n{body}{final}check all: expect holds\n")
    warnings = [warning.text for warning in report.checks[0].warnings]
    assert warnings == ([] if final else ["no `final:`, so any end is accepted"])
    assert report.exit_code(strict=True) == 0


@pytest.mark.parametrize(
    ("rest", "lines"),
    [
        ("elif x == 1:|    x = 2", [10]),
        ("elif IS_ON:|    x = 2", []),
        ("elif IS_ON:|    x = 2|else:|    x = 0", [12]),
        ("elif x == 1:|    bad = true", []),
        ("elif x == 1:|    bad = true|elif x == 2:|    x = 0", [10]),
    ],
    ids=["dead", "switched off", "else", "monitor", "after a monitor"],
)
def test_elif_after_a_test_that_is_always_true_is_reported(tmp_path, rest, lines):
    body = f"if x == 0:|    x = 1|{rest}".replace("|", "\n        ")
    (tmp_path / "spec.dsc").write_text(
        "protocol P\nconst IS_ON = false\nprocess A:\n    var x: 0..2 = 0\n    var bad = false\n"
        f"    action go when x == 0:\n        {body}\ninvariant good: not A.bad\nfinal: true\ncheck c: expect holds\n",
        "utf-8",
    )
    (check,) = dscheck.check(tmp_path / "spec.dsc", engine="reference").checks
    assert [warning.line for warning in check.warnings if not warning.text.startswith("good ")] == lines
