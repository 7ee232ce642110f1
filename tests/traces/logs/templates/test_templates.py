"""What a template captures in a message."""

import random
import re

import pytest

from dscheck.language.rules.templates import problem_of, template_of

CAPTURES = [
    ("clock {v} sent", "clock [2 0 1] sent", "[2 0 1]"),
    ("{v}: sent", "n1 [2, 0, 1]: sent", "[2, 0, 1]"),
    ("vc=[{v}] sent", "vc=[2 0 1] sent", "2 0 1"),
    ("clock {v} sent", "clock [a b] sent", None),
    ("clock {v} sent", "clock map[a:1 b:0] sent", "map[a:1 b:0]"),
    ("ran {v}", "ran {SET x 1}.", "{SET x 1}"),
    ("ran {_} {v}", "ran {SET x 1} ok", "x"),
    ("{v} {_} HTTP", '"GET /a HTTP/1.1" 200', "GET"),
    ("got {v} ... HTTP", 'got "GET /a HTTP/1.1" 200', "GET"),
    ("{_}:{v} ok", 'a:b:"c d" ok', "c d"),
    ("order={v}", "POST /pay?order=31&try=2 HTTP", "31"),
    ("order={v} ... 200", "POST /pay?a=1&order=31&try HTTP 200", "31"),
    ("order={v}", "body order=31&try=2", "31"),
    ("POST {v}", "POST /pay?order=31&try=2 HTTP", "/pay?order=31&try=2"),
    ("url={v}", "url=/pay?order=31&try=2", "/pay?order=31&try=2"),
    ("/pay?{v}", "/pay?order=31&try=2", "order=31&try=2"),
    ("dir={v}", r'dir="C:\tmp\" error=""', "C:\\tmp\\"),
    ("locks {v}", r"locks 'C:\tmp\' for the users' files", "C:\\tmp\\"),
    ("ran {v} ok", r'ran "join \", \" 1" ok', r"join \", \" 1"),
    ("firm={v}", "firm=AT&T", "AT&T"),
    ("paid {v}", "2025-04-02 08:00:01|shop|paid 31|2ms", "31"),
    ("paid {v}", "main|7|paid 31|2ms", "31"),
    ("paid {v}", "08:00:01 | INFO | paid auth0|31", "auth0|31"),
    ("paid {v}", "auth0|30 paid auth0|31", "auth0|31"),
]
PHRASES = [
    ("slot {v...}, job {_}", "slot Mon Feb 3, 06:00, job 12, job 13", "Mon Feb 3, 06:00"),
    ("ran {v...}", "n1 ran SET x 1. ", "SET x 1"),
    ("ran {v...}$", "n1 ran SET x 1. ", "SET x 1."),
    ("ran {v...}", "(n1 ran 'send mail').", "send mail"),
    ("ran {v...}", "ran send mail (again).", "send mail (again)"),
    ("ran {v...}", "ran GET id = ?", "GET id = ?"),
    ("ran {v...}$", "ran DELETE \nWHERE id < 9\n", "DELETE \nWHERE id < 9"),
    ("ran {v...}$", "ran a b\nTraceback (most recent call last):\n  File", "a b"),
    ("ran {v...} on {_}", "ran 'turn on lights' on w1", "turn on lights"),
    ("ran {v...} on {_}$", "ran turn on lights on w1", "turn on lights"),
    ("ran {_...} on {v}$", "ran turn on lights on w1.", "w1"),
    ("ran {_...} for {v}$", "ran a b for 5$ today", "5"),
    ("ran {v...}.$", "ran deploy v1.2.", "deploy v1.2"),
    ("ran {v...}", "ran ", None),
    ("ran {v...} ok", "ran a okay b   ok c ok", "a okay b"),
    ("ran {v...} ok", "ran ok", None),
    ("ran {v...} {_} times", "ran SET x 1 3 times", "SET x 1"),
    ("ran {_...} as {v...}", "ran a b as c d", "c d"),
    ("cmd={v...};{_} ok", "cmd=a; b;c ok", "a; b"),
    ("got ... cmd={v...}s ... end", "got 1 cmd=a bs 2 end", "a b"),
    ("say '{v...}' to {_}", 'say "a b" to c', "a b"),
]


@pytest.mark.parametrize(("text", "message", "value"), PHRASES)
def test_capture_of_several_words(text: str, message: str, value: str | None) -> None:
    assert problem_of(text) is None
    template = template_of("e", text, 1)
    match = template.exact.search(message)
    assert (match and template.captures(match)["v"]) == value


@pytest.mark.parametrize(
    "text",
    [
        "{v...} ran",
        "{n} {v...} ran",
        "a ... {v...} b",
        "a {v...} ...",
        "a {v...} {n}",
        "a {v...} {w...}",
        "a {v} b {v...}",
    ],
)
def test_phrase_without_clear_ends_or_a_name_of_its_own_is_refused(text: str) -> None:
    assert problem_of(text)


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "message", "value"), CAPTURES)
def test_capture(text: str, message: str, value: str | None) -> None:
    template = template_of("e", text, 1)
    match = template.exact.search(message)
    assert (match and template.captures(match)["v"]) == value


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "unit"),
    [
        ("a ..., ..., ..., ..., ... end", "a 1, "),
        ("{_},{_},{_},{_},{_} end", "1,"),
        ("id={_} end", "id=1,"),
        ("a ... id={_};{_} end", "a;id='1';"),
        ("{_} ... {_} ... end", ")"),
        ("{_} end", "INFO:"),
        ("a {_...} b {_...} c {_...} end", "a 1 b 2 c 3 "),
        ("a={_...},{_} end", "a=1,"),
        ("a={_...} end", "a=1" + " " * 100_000),
        ("a={_...},{_};$", "a=1,"),
        ("x\\{_} end", r" x\"a"),
        ("'{_}','{_}','{_}' end", "'a','b c',"),
    ],
    ids=lambda text: text[:40],
)
def test_long_line_without_a_match_finishes(text: str, unit: str) -> None:
    """With quadratic time, each of these would take minutes."""
    template = template_of("e", text, 1)
    message = unit * (200_000 // len(unit)) + "x"
    assert not template.exact.search(message)
    assert not template.loose.match(message)
    assert not template.is_repeated(message, None)


@pytest.mark.second_tier
def test_matches_agree_with_full_backtracking() -> None:
    chance = random.Random(1)
    pieces = {"{_}": r"\S+?", "...": ".*?", "-": "-", "=": "=", "- =": "- +=", "=-": "=-"}
    for _ in range(100):
        parts = ["-"]
        for _ in range(chance.randint(1, 3)):
            parts += [chance.choice(["{_}", "{_}", "..."]), chance.choice(list(pieces)[2:])]
        text = "".join(parts).replace("{_}", "{v}", 1)
        assert not problem_of(text)
        template = template_of("e", text, 1)
        plain = re.compile("".join(map(pieces.__getitem__, parts)).replace(r"\S+?", r"(\S+?)", 1))
        for _ in range(50):
            message = "".join(chance.choices("--==a ", k=16))
            matches = plain.search(message), template.exact.search(message)
            assert len({match and match.groups() for match in matches}) == 1, (text, message)


@pytest.mark.parametrize("struct", ["{Granted:true}", "{ok:false}", "{Err:<nil>}"])
def test_struct_of_go_is_literal_text(struct: str) -> None:
    assert not problem_of(f"reply {struct}")
    assert template_of("e", f"reply {struct}", 1).exact.search(f"got reply {struct}")


@pytest.mark.parametrize("struct", ["{Term:3}", "{Err:OK}", "{id:d}", "{1}"])
def test_remedy_for_other_braces_matches_them(struct: str) -> None:
    text = f"reply {problem_of(f'reply {struct}')[1].split('`')[-2]} sent"
    assert not problem_of(text)
    assert template_of("e", text, 1).exact.search(f"reply {struct} sent")
