"""A rejection is read again only under the keys that could change it."""

import pytest

from dscheck.verification.settling.pass_context import Run
from tests.support.fixtures.sentence_logs import verified

WORDS = "--word '{node} acquired lock {lock}=acquire' --word '{node} released lock {lock}=release'"
TENANTS = ("red", "green", "blue", "gray", "pink")
TURNS = [f"P{at // 2 % 3} {('acquired', 'released')[at % 2]} lock job{at // 2 % 7}" for at in range(120)]
OVERLAP = ["P0 acquired lock job0", "P1 acquired lock job0", "P0 released lock job0", "P1 released lock job0"]
BY_HOLD = [f"{line} tenant={TENANTS[at // 2 % 5]}" for at, line in enumerate(TURNS)]
BY_LINE = [f"{line} tenant={TENANTS[at % 5]}" for at, line in enumerate(TURNS + OVERLAP)]
HAND_OVER_HAND = [
    *(f"P0 {verb} lock job0 tenant={name}" for verb, name in (("acquired", "red"), ("acquired", "blue"))),
    "P0 released lock job0 tenant=red",
    *(f"P1 {verb} lock job0 tenant=red" for verb in ("acquired", "released")),
    "P0 acquired lock job0 tenant=red",
    *(f"P0 released lock job0 tenant={name}" for name in ("blue", "red")),
]


def overlap_of(*tenants):
    return [f"{line} tenant={tenant}" for line, tenant in zip(OVERLAP, tenants * 2, strict=True)]


def exit_code_of(lines, folder):
    """Verify some lines. The witnesses must be those of the overlap at their end."""
    dated = (f"10:00:00.{at:03} INFO {line}\n" for at, line in enumerate(lines))
    (folder / "run.log").write_text("".join(dated), "utf-8")
    report = verified(folder / "run.log", WORDS)
    assert min(witness.place.line for finding in report.traces[0].findings for witness in finding.core) > len(TURNS)
    return report.exit_code()


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "code", "readings"),
    [
        (BY_LINE, 1, 0),
        (BY_HOLD + overlap_of("red", "red"), 1, 0),
        (BY_HOLD + overlap_of("red", "blue"), 3, 1),
        (BY_HOLD + HAND_OVER_HAND, 3, 1),
    ],
    ids=["key of each line", "one tenant", "two tenants", "ends of different holds"],
)
def test_unread_key_takes_a_reading_only_if_it_may_acquit(tmp_path, monkeypatch, lines, code, readings):
    options = []
    read_under = Run.read_under
    monkeypatch.setattr(Run, "read_under", lambda run, given: options.append(given) or read_under(run, given))
    assert (exit_code_of(lines, tmp_path), len(options)) == (code, readings)


@pytest.mark.parametrize(("lines", "code"), [(BY_LINE, 1), (BY_HOLD + overlap_of("red", "blue"), 3)])
def test_skipped_word_names_a_lock_only_if_holds_keep_it(tmp_path, lines, code):
    assert exit_code_of([line.replace("=", " ") for line in lines], tmp_path) == code
