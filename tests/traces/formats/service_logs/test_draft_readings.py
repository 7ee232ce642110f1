"""A draft mapping that is passed back unchanged must not hide a violation in silence."""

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
