"""Neighbours, values, ties, offenders and captured records, on small logs."""

import logging
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.traces.rules.evaluating import evaluation, trees
from tests.support.fixtures.tiered_cases import one_healthy
from tests.support.rule_logs import verdict, verified

STEP = "forall b in p: forall a in previous(b, p, k): b.n == a.n + 1"
TWO = "forall s in p: count(a in p if a.k == s.k and a -> s) < 2"
SOON = "forall a in p: a.k == 1 implies exists b in next(a, p): b.k <= 2"
LOST = "forall a in p: exists b in q: b.id == a.id"


def tied(nodes: str, key: int = 1) -> str:
    return " ; ".join(f"p ts=@{key} node={node} k={key} n={at}" for at, node in enumerate(nodes))


def checked(folder: Path, formula: str, log: str, **options) -> dscheck.TraceReport:
    """Check a log in which each line begins with its action."""
    return verified(folder, f"rule r: {formula}", "action=" + log.replace(" ; ", " ; action="), **options)


CASES = [
    (STEP, "p k=a n=1 ; p k=b n=7 ; p k=a n=2", "accepted"),
    (STEP, "p k=a n=1 ; p k=b n=2 ; p k=a n=3", "rejected"),
    (STEP, "p k=a n=1 ; p n=2 ; p k=a n=3", "incomplete"),
    (STEP, "p k=a n=1 ; p k=a ; p k=a n=3", "incomplete"),
    (STEP, 'p k=a n=1 ; p k="a ; p k=a n=3', "unreadable"),
    (STEP, tied("ab"), "order"),
    ("forall a in p: exists b in next(a, events): b in q", "p ; q ; p ; q", "accepted"),
    ("forall a in p: exists b in next(a, events): b in q", "p ; p ; q", "rejected"),
    ("forall previous in next: previous.max > 0", "next max=1", "accepted"),
    ("forall b in p: previous(b, p).n > 0", "p", "DS0793"),
    ("forall b in p: len(previous(b)) > 0", "p", "DS0793"),
    ("forall b in p: len(previous(b, p, b.k)) > 0", "p", "DS0793"),
    ('forall e in p: "0x1" in e.s', "p s=0x11", "accepted"),
    ('forall e in p: "api" in e.s', "p s=/API", "rejected"),
    ('forall e in p: "api" not in e.s', "p s=x ; p", "incomplete"),
    ("forall e in p: e.t in e.s", "p", "DS0793"),
    ("forall e in q: (e.a, e.b) in {(f.a, f.b) for f in p}", "p a=1 b=2 ; p a=2 b=1 ; q a=1 b=1", "rejected"),
    ("forall e in p: (e.a, e.b) in {(1, 2, 3)}", "p", "DS0793"),
    ("max(e.n for e in p) == 2.5", "p n=2.5 ; p n=-3", "accepted"),
    ("max(e.n for e in p) < 2", "p n=1 ; p n=x", "setup"),
    ("max(e.n for e in p) < 2", "p n=3 ; p n=x", "rejected"),
    ("min(e.n for e in p if e.n > 5) > 2", "p n=1", "setup"),
    ("min(e.n for e in p if e.n > 5, default = 9) > 2", "p n=1", "accepted"),
    ("max(e.took for e in p) < 1s", "p took=20ms ; p took=1.5s", "rejected"),
    ("max(b.n - a.n for a in p for b in q if a.k == b.k) == 2", "p k=1 n=1 ; p k=2 n=0 ; q k=1 n=3", "accepted"),
    ("len(p) / len(events) <= 0.3", "p ; q ; q", "rejected"),
    ("100 * len(p) / len(events) == 25", "p ; q ; q ; q", "accepted"),
    ("forall e in p: e.a / e.b < 0", "p a=1 b=-2", "accepted"),
    ("forall e in p: e.a / e.b <= 1", "p a=0 b=0", "setup"),
    ("sum(e.took for e in p) / len(p) <= 1s", "p took=500ms ; p took=1.5s", "accepted"),
    ("sum(e.a / 2 for e in p) > 0", "p", "DS0793"),
    ("forall e in p: e.b - e.a <= 5s", "p a=@1 b=@4", "accepted"),
    ("forall e in p: e.b - e.a <= 5s", "p a=@1 b=@6", "order"),
    ("forall e in p: e.b - e.a <= 5s", "p a=1 b=2", "setup"),
    ("forall e in p: e.b - e.a <= 5s", "p a=23:00:00 b=01:00:00", "setup"),
    ("forall e in p: e.b - e.a <= 5s", "p a=@1 b=2025-04-02T08:00:02", "order"),
    ("forall e in p: e.ts - e.due <= 5s", "p ts=@9 due=@1", "rejected"),
    ("forall e in p: e.ts <= e.due + 5s", "p ts=@3 due=@1", "accepted"),
    ("forall e in p: e.ts < e.due", "p ts=@3 due=1743580801", "rejected"),
    ('forall e in p: e.ts >= "2025-04-02T10:00+02:00"', "p ts=@3", "accepted"),
    ('forall e in p: e.ts <= "2025-04-02T08:00Z"', "p ts=@3", "order"),
    ('forall e in p: e.ts < "2025-04-02 09:00"', "p ts=2025-04-02T10:00:00+02:00", "rejected"),
    ('forall e in p: e.ts < "2025-04-02 09:00"', "p ts=2025-04-02T10:00:00+02:00 ; p ts=@3", "order"),
    ('forall e in p: e.ts < "soon"', "p ts=@3", "setup"),
    ('forall e in p: e.due < "2025-04-02"', "p due=2025-04-02", "rejected"),
    ("forall a, b in p: a.ts == b.ts", tied("ab"), "accepted"),
    ("forall e in p: e.a <= e.b", "p a=@1 b=@2 ; p a=@3 b=@3", "accepted"),
    ("forall e in p: e.a <= e.b", "p a=@1 b=2025-04-02T09:00:00+02:00", "rejected"),
    ("forall e in p: e.a <= e.b", "p a=@1 b=@2 ; p a=x b=x", "setup"),
    ("forall e in p: e.a <= e.b", "p a=@1 b=2025-04-02T08:00:01Z", "order"),
    ("forall e in p: e.a <= e.b", "p a=@1 b=2025-04-02T09:00:00", "order"),
    ("forall a, b in p: abs(a.ts - b.ts) < 5s", "p ts=@1 ; p ts=@3", "accepted"),
    ("forall e in p: abs(e.n) < 5", "p n=1 ; p n=-7", "rejected"),
    (STEP, "p k=a n=1 ; p k=b n=7", "vacuous"),
    ("forall b in p: not exists a in previous(b, p, k): a.n != b.n", "p k=a n=1 ; p k=b n=7", "accepted"),
    (SOON, f"{tied('abcdef')} ; {tied('ab', 2)}", "accepted"),
    (SOON, f"{tied('ab')} ; {tied('ab', 3)}", "rejected"),
    (SOON, tied("abcdef"), "order"),
    ("forall a in p: forall b in next(a, p): b.k - a.k < 2", f"{tied('ab')} ; {tied('ab', 3)}", "rejected"),
    (TWO, tied("abc"), "rejected"),
    (TWO, f"{tied('ab')} ; {tied('abcde', 2)}", "rejected"),
    (TWO, tied("abcdef"), "order"),
    ("not exists s in p: count(a in p if a -> s) >= 2", tied("abc"), "rejected"),
    ("max(count(a in p if a -> s) for s in p) < 2", tied("abc"), "rejected"),
    ("forall a, b in p: a == b or a -> b or b -> a", f"{tied('ab')} ; {tied('abc', 2)}", "accepted"),
    ("forall a, b in p: a -> b implies not (a || b)", tied("ab"), "rejected"),
    ("forall a in p: a.n > 0 or exists b in q: b.k == 1", "p n=1 ; q k=1 ; q", "incomplete"),
    ("forall a, b in p: a == b or a.ts != b.ts", "p ts=@1 ; p ts=2025-04-02T10:00:01.001", "order"),
    ("forall e in p: e.a - e.b == 0", "p a=9007199254740993 b=9007199254740992", "setup"),
    ("forall e in p: e.a + e.b != 0.3", "p a=0.1 b=0.2", "rejected"),
    ("1 < 2", "p", "vacuous"),
    ("forall e in p: e.n <= 179000000000000001", "p n=179000000000000002", "rejected"),
    ("forall e in p: e.a - e.b == 0", "p a=-9007199254740993 b=-9007199254740992", "setup"),
    ("forall e in p: e.n < 5", "p n=1 ; p n=\u0661", "setup"),
    ("forall e in p: elapsed(e) < 5s or (e.ts != none and e.n > 0)", "p ts=@1 n=1 ; p n=1", "setup"),
    ("forall a, b in p: abs(a.ts - b.ts) < 1d", "p ts=@1 ; p ts=2025-04-02T08:00:02", "order"),
    ("forall a in p: not a -> a", "p node=a kind=recv msg=m ; p node=a kind=send msg=m", "order"),
    ("forall a in p: sum(a.n for b in q) < 3", "p n=2 ; q n=0 ; q n=0", "rejected"),
    (
        "forall b in p: forall a in previous(b, {c for c in p if c.n < b.n}): a.n > 1 or b.n == 9",
        "p n=1 ; p n=9 ; p n=5",
        "rejected",
    ),
]


@pytest.mark.parametrize(("formula", "log", "expected"), one_healthy(CASES))
def test_verdict(tmp_path: Path, formula: str, log: str, expected: str) -> None:
    report = checked(tmp_path, formula, log)
    assert verdict(report) == expected, str(report)


@pytest.mark.parametrize(
    ("formula", "values"),
    [
        ('count(b in p if b.n == 1 or a.n == "y") == 0', "x x x 1"),
        ("not exists c in p: c != a and len({b.n for b in p if b != c or b == c}) > 1", "1 1 1 1 1 1 1 2"),
    ],
)
def test_block_does_not_hide_one_of_its_events(tmp_path: Path, monkeypatch, formula: str, values: str) -> None:
    monkeypatch.setattr(trees, "FANOUT", 2)
    log = " ; ".join(f"p n={value}" for value in values.split())
    assert verdict(checked(tmp_path, f"forall a in p: {formula}", log)) == "rejected"


@pytest.mark.parametrize(("limit", "expected"), [(5, "accepted"), (4, "rejected")])
def test_counting_a_few_distinct_values_takes_linear_work(tmp_path: Path, monkeypatch, limit, expected) -> None:
    monkeypatch.setattr(evaluation, "BASE_WORK", 0)
    monkeypatch.setattr(evaluation, "WORK_PER_EVENT", 150)
    log = " ; ".join(f"p n={at % 5}" for at in range(1000))
    formula = f"forall b in p: len({{a.n for a in p if a -> b}}) <= {limit}"
    assert verdict(checked(tmp_path, formula, log)) == expected


def test_substring_of_a_list_is_unknown(tmp_path: Path) -> None:
    assert verdict(verified(tmp_path, 'rule r: forall e in p: "a" in e.s', '{"event": "p", "s": ["ab"]}')) == "setup"


@pytest.mark.second_tier
def test_line_with_two_names_is_not_its_own_neighbour(tmp_path: Path) -> None:
    events = 'event p = "got {n}"\nevent q = "{n} ok"\n'
    for function, step in (("previous", 1), ("next", -1)):
        rule = f"rule r: sum(count(a in {function}(b, events) if b.n - a.n == {step}) for b in events) == 8"
        assert verified(tmp_path, events + rule, "got 1 ok ; got 2 ok ; got 3 ok").ok


@pytest.mark.second_tier
def test_neighbours_take_linear_work_despite_ties(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(evaluation, "BASE_WORK", 0)
    monkeypatch.setattr(evaluation, "WORK_PER_EVENT", 4)
    log = " ; ".join(tied("ab", second) for second in range(50))
    assert checked(tmp_path, "forall b in p: forall a in previous(b, p): b.k - a.k <= 1", log).ok


@pytest.mark.parametrize(("value", "expected"), [("1", "accepted"), ("many", "setup")])
def test_tie_clears_a_claim_only_if_each_order_does(tmp_path: Path, value: str, expected: str) -> None:
    formula = "forall a in p: forall b in q: a -> b implies b.n < 5"
    assert verdict(checked(tmp_path, formula, f"p ts=@1 node=x ; q ts=@1 node=y n={value}")) == expected


@pytest.mark.second_tier
def test_offenders_are_grouped_and_listed_apart_from_undecided_events(tmp_path: Path) -> None:
    log = "p ts=@1 id=a node=x ; p ts=@2 id=b node=x ; p ts=@3 id=a node=x ; p ts=@4 id=c node=x ; q ts=@4 id=c node=y"
    data = checked(tmp_path, f"{LOST} and a -> b", log).traces[0].findings[0].data
    assert [(group["fields"], group["count"]) for group in data["offenders"]] == [({"id": "a"}, 2), ({"id": "b"}, 1)]
    assert [group["places"] for group in data["undecided"]] == [[f"{tmp_path / 'app.log'}:4"]]


@pytest.mark.second_tier
def test_text_lists_a_few_offenders_unless_verbose(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    text = str(checked(tmp_path, LOST, "q id=0" + "".join(f" ; p id=j{number}" for number in range(1, 13))))
    assert "id=j6" in text
    assert "id=j7" not in text
    run(["verify", str(tmp_path / "app.log"), "--rules", str(tmp_path / "rules.dsc"), "-v"])
    assert "id=j12" in capsys.readouterr().out


@pytest.mark.second_tier
def test_late_answer_is_in_the_core(tmp_path: Path) -> None:
    log = "p ts=@1 id=7 ; q ts=@2 id=7 ; p ts=@3 id=7 ; q ts=@20 id=7 ; q ts=@30 id=7"
    finding = checked(tmp_path, f"{LOST} and a -> b and b.ts - a.ts < 5s", log).traces[0].findings[0]
    assert [witness.place.line for witness in finding.core] == [3, 4]


def test_captured_records_are_a_log(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    rules = tmp_path / "rules.dsc"
    formula = 'forall a, b in mail: a.level == "WARNING" and (a -> b implies (a.id, a.to) != (b.id, b.to))'
    rules.write_text(f'event mail = "sent mail {{id}}"\nrule once: {formula}', "utf-8")
    assert "set_level" in dscheck.verify(caplog, rules=rules).errors[0].help
    for user in "ab":
        logging.getLogger("shop.mail").warning("sent mail %d", 7, extra={"to": user, "odd": {(1, 2): object()}})
    assert dscheck.assert_rules(caplog, rules).ok
    logging.getLogger("shop.retry").warning("again:\nsent mail 7", extra={"to": "a"})
    finding = dscheck.verify(caplog.records, rules=rules).traces[0].findings[0]
    assert [witness.place.line for witness in finding.core] == [1, 3]


@pytest.mark.second_tier
def test_captured_record_may_name_an_undecodable_file(tmp_path: Path) -> None:
    (tmp_path / "rules.dsc").write_text('event read = "gelöscht {file}"\nrule r: len(read) == 1', "utf-8")
    assert dscheck.verify([logging.makeLogRecord({"msg": "gelöscht a\udcff"})], rules=tmp_path / "rules.dsc").ok


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("formula", "notes"),
    [
        ('forall e in p: e.s in {"a", "b", "c"}', 0),
        ('forall e in p: e.s in {"b", "c"}', 1),
        ('forall e in p: e.s not in {"b", "c"}', 1),
        ('count(e in p if e.s != "b") == 1', 1),
    ],
)
def test_absent_strings_are_noted_once_and_only_if_they_matter(tmp_path: Path, formula: str, notes: int) -> None:
    assert str(checked(tmp_path, formula, "p s=a")).count("is never") == notes


@pytest.mark.parametrize("line", ['{"level": 50, "msg": "down"}', "@1 SEVERE down", "@1 [crit] down", "@1 [ERR] down"])
def test_rule_against_errors_in_the_manual_rejects_every_spelling(tmp_path: Path, line: str) -> None:
    manual = (Path(__file__).parents[3] / "docs/programs/rules.md").read_text("utf-8")
    formula = manual.partition("| No errors | `")[2].partition("`")[0]
    assert verdict(verified(tmp_path, f"rule r: {formula}", line)) == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("vacuous", "rewritten"),
    [
        ("forall e in p: e.n > 5 implies e.k == 1", "not exists e in p: e.n > 5 and not e.k == 1"),
        ("forall a, b in p: a.n > b.n implies a.k == 1", "not exists a, b in p: a.n > b.n and not a.k == 1"),
    ],
)
def test_advice_for_a_premise_that_never_holds_leads_to_a_verdict(tmp_path: Path, vacuous: str, rewritten: str) -> None:
    text = " ".join(str(checked(tmp_path, vacuous, "p n=1 k=2")).split())
    assert "`not exists" in text
    assert "optional" not in text
    assert verdict(checked(tmp_path, rewritten, "p n=1 k=2")) == "accepted"
    assert verdict(checked(tmp_path, rewritten, "p n=1 k=2 ; p n=7 k=2")) == "rejected"
