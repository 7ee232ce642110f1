"""A draft mapping that is passed back unchanged must not hide a violation in silence."""

import re
from random import Random

import pytest

import dscheck


@pytest.fixture
def drafted(tmp_path):
    def verify(*lines):
        log = tmp_path / "a.log"
        log.write_text("".join(f"2024-03-05T10:00:0{at}.000Z INFO {line}\n" for at, line in enumerate(lines)))
        sentence, _, draft = dscheck.verify(str(log)).errors[0].help.partition("\n")
        return draft, "withdrawn" if "was tried" in sentence else dscheck.verify(str(log), mapping=draft).outcome

    return verify


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("in 15ms", "in 17ms", "rejected"),
        ("of 3 nodes", "of 2 nodes", "rejected"),
        ("of 1.", "of 2 with 3 votes", "accepted"),
        ("at term 2", "term 1->2", "withdrawn"),
        ("at term 2", "term 1 to 2", "withdrawn"),
        ("at term 2 round=1", "at term 2 round=2", "rejected"),
        ("current_epoch=2 round=1", "current_epoch=2 round=2", "rejected"),
        ("at term 1", "epoch=2", "accepted"),
    ],
)
def test_other_numbers_are_not_the_term(drafted, first, second, expected):
    assert drafted(f"n1 became leader {first}", f"n2 became leader {second}")[1] == expected


def test_lock_that_has_not_been_released_is_held(drafted):
    lines = ("n1 lock acquired", "n1 lock has not been released", "n2 lock acquired", "n2 lock has been released")
    assert drafted(*lines)[1] == "rejected"


@pytest.mark.parametrize(
    "lines",
    [
        ("n1 acquired lock j", "n1 released lock j: failed", "n2 acquired lock j"),
        ("n1 became leader", "n1 could not step down as leader", "n2 became leader"),
    ],
)
def test_event_that_may_not_have_happened_is_quoted(drafted, lines):
    assert f"# check: '{lines[1]}' is read as if it had happened" in drafted(*lines)[0]


def test_lock_in_the_text_beside_a_key_is_quoted(drafted):
    assert "# check: `lock` has several" in drafted("n1 acquired lock j key=1", "n2 acquired lock j key=2")[0]


def test_prose_in_utf_8_after_utf_16_is_an_error(tmp_path):
    log = tmp_path / "a.log"
    log.write_bytes("n1 became leader at term 2\n".encode("utf-16") + b"n2 became leader at term 12\n")
    assert "continues as UTF-8" in dscheck.verify(str(log)).errors[0].message


@pytest.mark.parametrize(("other", "expected"), [("nemesis", "unknown"), ("b", "accepted")])
def test_fault_injector_is_no_second_node(other, expected):
    assert dscheck.verify([{"node": "a", "role": "leader", "term": 1}, {"node": other}]).outcome == expected


def drafted_notes(folder, logs, *, is_reviewed=False):
    for name, lines in logs.items():
        (folder / name).write_text("".join(f"2024-03-05T10:00:{at:02}.000Z INFO {line}\n" for at, line in lines))
    files = [str(folder / name) for name in logs]
    report = dscheck.verify(files)
    _, mark, *rules = (report.errors[0].help if report.errors else report.traces[0].advice).split("\n")
    report = dscheck.verify(files, mapping="\n".join(rules if is_reviewed else [mark, *rules]))
    assert report.outcome == "accepted"
    return [note for note in report.traces[0].assumptions if "draft" in note.replace(str(folder), "")]


def test_acceptance_shows_what_a_draft_read_until_its_mark_is_deleted(tmp_path):
    logs = {f"n{n}.log": [(2 * n, f"n{n} acquired lock j"), (2 * n + 1, f"n{n} released lock j")] for n in (1, 2, 3)}
    logs["n2.log"][1] = (5, "n2 released lock j (dry run)")
    warning, *readings = drafted_notes(tmp_path, logs)
    assert "is an unreviewed draft" in warning
    assert len(readings) == 3
    assert re.search(r"\(dry run\)' \(.*n2.log:2\) as node 'n2', hold 'false', lock 'j'", readings[2])
    assert drafted_notes(tmp_path, logs, is_reviewed=True) == []


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(20))
def test_each_wording_is_quoted_or_counted_and_each_rule_has_an_example(tmp_path, seed):
    random = Random(seed)
    endings = ["".join(random.choices("xyz", k=3)) for _ in range(random.randint(1, 20))]
    lines = [*(f"n1 became follower at term 1 {ending}" for ending in endings), "n2 became leader at term 1"]
    notes = "\n".join(drafted_notes(tmp_path, {"a.log": list(enumerate(lines))}))
    omitted = re.search(r"reads (\d+) more line", notes)
    assert sum(repr(line) not in notes for line in lines) == (int(omitted[1]) if omitted else 0)
    assert "role 'leader', term '1'" in notes


@pytest.mark.parametrize(
    ("events", "options", "more"),
    [
        ([{"kind": "send", "msg": 1}], {}, [{"node": "b", "kind": "recv", "msg": 1}]),
        ([{"lc": 1}, {"node": "b", "lc": 1}], {}, [{"lc": 2}]),
        ([{"ts": 1}, {"node": "b", "ts": 90}], {"skew": 5}, [{"ts": 2}]),
        (
            [{"kind": kind, "f": "acquire"} for kind in ("invoke", "ok")],
            {},
            [{"kind": kind, "f": "release"} for kind in ("invoke", "ok")],
        ),
    ],
)
def test_trace_without_two_events_to_compare_says_so(events, options, more):
    for records, expected in ((events, True), (events + more, False)):
        report = dscheck.verify([{"node": "a"} | record for record in records], **options)
        assert (report.ok, "No check had two events" in " ".join(report.traces[0].notes)) == (True, expected)


def test_receipts_without_any_id_are_unknown():
    assert dscheck.verify([{"node": "a", "kind": "send", "msg": 1}, {"node": "b", "kind": "recv"}]).outcome == "unknown"


def test_proposed_translation_of_a_kind_does_not_hide_an_unsent_message(tmp_path):
    log = tmp_path / "a.log"
    log.write_text('{"node":"a","kind":"send","msg":"m"}\n{"node":"b","kind":"receive","msg":"z"}\n')
    mapping = dscheck.verify(log).errors[0].help.partition("\n")[2]
    assert dscheck.verify(log, mapping=mapping).outcome == "unknown"
