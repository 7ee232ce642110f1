"""A phrase must not make equal values differ, or different values agree, by ending in the wrong place."""

import json
from itertools import product
from random import Random

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.templates.open_entries import continuable_lines
from dscheck.traces.logs.templates.unclear_phrases import read_captures
from tests.support.fixtures.sweeps import further_seeds
from tests.support.fixtures.tiered_cases import default, tiered
from tests.support.rule_logs import verdict, verified

ONCE = "rule once: forall a, b in ran: a.job == b.job implies a == b"


@pytest.mark.parametrize(
    ("template", "line", "expected"),
    [
        ("ran {job...}", "@# ran send mail took=#ms", "unreadable"),
        ("ran {job...}", "@# ran send mail (try=#)", "unreadable"),
        ("ran {job...}", '@# ran send mail\t{"took": #}', "unreadable"),
        ("ran {job...}", '{"what": "ran send mail", "took": #}', "unreadable"),
        ("job={job...}", "msg=ran job=mail took=#", "unreadable"),
        ("ran {job...} took={_}", "@# ran send mail took=#ms", "rejected"),
        ("ran {job...}", '{"msg": "ran send mail", "took": #}', "rejected"),
        ("ran {job...}", "@# took=#ms ran send mail", "rejected"),
        ("ran {job...}", "@# ran send mail #", "accepted"),
        ("ran {job...}", '@# ran {"op": "put", "key": #}', "accepted"),
        ("ran {job...}$", "@# ran SET x=#", "accepted"),
        ("ran {job...}$", "@# ran SET x=1", "rejected"),
        ("ran {job} {rest...}", "@# ran j# slowly took=3ms", "accepted"),
        ("ran {job...}", "@# ran send mail | #ms", "unreadable"),
        ("ran {job...}", "@#|main|ran send mail|#ms", "unreadable"),
        ("ran {job...}", "@# ran send mail\t#ms", "unreadable"),
        ("ran {job...}", "@# ran send mail   #ms", "unreadable"),
        ("ran {job...}", '@# "ran send mail" 20#', "unreadable"),
        ("ran {job...}", "@# ran slot Feb  #", "accepted"),
        ("ran {job...} |", "@# ran send mail | #ms", "rejected"),
        ("ran {job...}", r'{"msg": "ran DELETE\nWHERE id < #"}', "unreadable"),
        ("ran {job...}$", r'{"msg": "ran DELETE\nWHERE id < #"}', "accepted"),
        ("ran {job...}$", r'level=info msg="ran DELETE\nWHERE id < #"', "accepted"),
        ("ran {job...}", r'{"msg": "ran a b\njava.io.IOException: #\n\tat A.b(A.java:1)"}', "rejected"),
        ("ran {job...} on {worker}", "@# ran turn on lamp # on w1", "unreadable"),
        ("ran {job...} on {worker}$", "@# ran turn on lamp # on w1", "accepted"),
        ("ran {job...} on {worker}", "@# ran 'turn on lamp #' on w1", "accepted"),
        ("ran {_...} on {job}", "@# ran turn on lamp# on w1", "unreadable"),
        ("ran {_...} on ... as {job}", "@# ran turn on lamp on w1 as j#", "accepted"),
        ("ran {_...} on ... as {job}", f"@# ran{' a on' * 9} w1 as j# on w1 as mail", "unreadable"),
        ("ran '{job...}'", "@# ran 'job #' for 'ann'", "accepted"),
        ("ran '{job...}'", "@# ran 'ann's job #'", "unreadable"),
        ("ran [{job...}]", "@# ran [job #] for [ann]", "accepted"),
        ("ran [{job...}]", "@# ran [job[1] #]", "unreadable"),
    ],
)
def test_phrase_without_a_clear_end_is_in_doubt(tmp_path, template, line, expected):
    log = " ; ".join(line.replace("#", number) for number in "12")
    assert verdict(verified(tmp_path, f'event ran = "{template}"\n{ONCE}', log)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("endings", [("", " took={_}"), (" took={_}", "")])
def test_another_template_may_end_the_phrase(tmp_path, endings):
    events = "".join(f'event ran = "ran {{job...}}{ending}"\n' for ending in endings)
    assert verdict(verified(tmp_path, events + ONCE, "@1 ran my job ; @2 ran my job took=2")) == "rejected"


def test_shorter_wording_does_not_settle_a_split(tmp_path):
    events = 'event ran = "ran {job...} on {_}"\nevent ran = "ran {job...}"\n'
    assert verdict(verified(tmp_path, events + ONCE, "@1 ran a on b on w1 ; @2 ran a on b on w2")) == "unreadable"


def test_declared_event_is_in_doubt_too(tmp_path):
    rules = 'event takes = "{node} takes {name...}" as "lock={name} hold=true"'
    assert (
        verified(tmp_path, rules, "@1 a takes my lock wait=1 ; @2 b takes my lock wait=2", complete=True).outcome
        == "unknown"
    )
    assert verified(tmp_path, rules, "@1 a takes my lock ; @2 b takes my lock", complete=True).outcome == "rejected"


@pytest.mark.parametrize(("name", "declared"), [("node", ""), ("ts", ""), ("name", ' as "lock={name} hold=true"')])
def test_phrase_counts_as_read_although_no_rule_names_it(name, declared):
    (template,) = read_rules(
        SourceFile("rules.dsc", f'event e = "by {{{name}...}}"{declared}\nrule r: len(e) < 2')
    ).templates
    assert read_captures(template, ()) == {name}


def test_phrase_with_fields_causes_no_rejection(tmp_path):
    rules = 'event ran = "ran {job...}"\nrule same: forall a, b in ran: a.job == b.job'
    assert verified(tmp_path, rules, "@1 ran my job took=1 ; @2 ran my job took=2").outcome == "unknown"


NEVER_RUNS = """event cancelled = "cancelled {job...} for {user}"
event ran = "ran {job...}"
rule never: forall c in cancelled: not exists r in ran: r.job == c.job
"""


@pytest.mark.parametrize("is_long", [False, True])
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (["cancelled a b for ann.", "ran a b."], "rejected"),
        (["cancelled a b for ann.", "ran a c."], "accepted"),
        (["cancelled a Inc. for ann", "ran a Inc."], "rejected"),
        (["ran a Inc.", "cancelled a Inc. for ann"], "rejected"),
        (["ran a b!", "ran a b?"], "accepted"),
        (["cancelled a b! for ann", "ran a b!."], "rejected"),
        (["cancelled a b for ann", "ran a\u00a0b"], "unreadable"),
        (["cancelled a\u00a0b for ann", "ran a\u00a0b"], "rejected"),
        (["cancelled wait for c for ann", "ran wait for b"], "accepted"),
        (["cancelled a b for ann", "ran a\n    b"], "unreadable"),
        (["cancelled a b for ann", "ran a\n    c"], "accepted"),
        (["cancelled wait for b for ann", "ran wait for b"], "unreadable"),
        (["cancelled a b for ann", "ran a b took=1"], "unreadable"),
        (["cancelled a b for ann", "ran a b | 3ms"], "unreadable"),
    ],
)
def test_block_of_lines_is_read_like_single_lines(tmp_path, lines, expected, is_long):
    start = ["cancelled x y for bob", "took=1 ran first job"]
    padding = ["idle"] * (THRESHOLDS.get().lines + 50) * is_long
    log = " ; ".join(f"@1 INFO {line}" for line in (*start, *padding, "took=1 ran second job", *lines, "idle"))
    assert verdict(verified(tmp_path, NEVER_RUNS, log)) == expected


def test_mark_that_a_rule_names_is_not_dropped(tmp_path):
    rules = 'event e = "failed: {why...}"\nrule r: forall x in e: x.why != "disk full."'
    assert verdict(verified(tmp_path, rules, "@1 failed: disk full.")) == "rejected"


def test_larger_unit_is_noticed_before_an_end_mark(tmp_path):
    rules = 'event ran = "ran {job...} in {time}ms$"\nrule r: forall x in ran: x.time < 9'
    assert verdict(verified(tmp_path, rules, "@1 ran a b in 1ms ; @2 ran a c in 1.2s")) == "unreadable"


@pytest.mark.parametrize(
    ("hole", "log", "expected"),
    [
        ("{text}", '@1 sends "Hi there!" to all ; @2 gets "Hi there!"', "accepted"),
        ("{text...}", "@1 sends say 'hi!' to all ; @2 gets say 'hi!'.", "accepted"),
        ("{text}", '@1 sends "Hi there" to all ; @2 gets "Hi there!"', "rejected"),
        ("{text}", "@1 sends Hi! to all ; @2 gets Hi!", "accepted"),
    ],
)
def test_mark_of_the_value_causes_no_rejection(tmp_path, hole, log, expected):
    events = f'event sends = "sends {hole} to all"\nevent gets = "gets {{text...}}"\n'
    rule = "rule sent: forall g in gets: exists s in sends: s.text == g.text"
    assert verdict(verified(tmp_path, events + rule, log)) == expected


OBEYED = """event denied = "denied"
event noted = "noted"
event ran = "ran {job...}"
rule obeyed: forall d in denied: forall r in ran: r.job != d.job
rule has_note: forall n in noted: n.job != ""
"""


@pytest.mark.parametrize(
    ("denied", "noted", "ran", "expected"),
    [
        ("DROP x;", "a", "DROP x;", "rejected"),
        ("DROP x;", "a", "DROP x;.", "rejected"),
        ("DROP x", "a", "DROP x;", "rejected"),
        ("DROP x", "DROP x;", "DROP x;", "rejected"),
        ("DROP x;", "a", "DROP x", "setup"),  # No rejection, but the two may be one job.
        ("DROP x;", "a", "DROP y", "accepted"),
        ("DROP 'x';", "a", "DROP 'x';", "rejected"),
    ],
)
def test_mark_belongs_to_a_value_if_the_compared_field_has_it(tmp_path, denied, noted, ran, expected):
    records = [{"msg": "denied", "job": denied}, {"msg": "noted", "job": noted}, {"msg": f"ran {ran}"}]
    assert verdict(verified(tmp_path, OBEYED, " ; ".join(map(json.dumps, records)))) == expected


SAME = "rule same: forall a, b in ran: a.job == b.job"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("template", "rule", "log", "expected"),
    [
        ("ran {job...}", ONCE, "@1 ran a b! ; @2 ran a b?", "unreadable"),
        ("ran {job...}", SAME, "@1 ran a b; ; @2 ran a b", "unreadable"),
        ("ran {job...}", ONCE, "@1 ran a b! ; @2 ran a b? ; @3 ran c ; @4 ran c", "rejected"),
        ("ran {job...}", 'rule r: forall r in ran: not "x;" in r.job', "@1 ran DROP x;", "rejected"),
        ("ran {job...}", 'rule r: forall r in ran: "." in r.job', "@1 ran my job.", "unreadable"),
        ("ran {job...} on {_}$", ONCE, "@1 ran a  b on w1 ; @2 ran a b on w2", "unreadable"),
        ("ran {job...} on {_}$", ONCE, "@1 ran a  b on w1 ; @2 ran a c on w2", "accepted"),
        ("ran {job...}$", SAME, "@1 ran DELETE ;   WHERE 9 ; @2 ran DELETE ;   WHERE 5", "unreadable"),
        ("ran {job...}$", SAME, "@1 ran DELETE ; WHERE 9 ; @2 ran DELETE ; WHERE 5", "unreadable"),
        ("ran {job...}$", SAME, "@1 ran DELETE ;   WHERE 9 ; @2 ran DELETE", "unreadable"),
        ("ran {job...}$", SAME, "@1 ran DELETE ;   WHERE 9 ; @2 ran DELETE ;   WHERE 9", "accepted"),
        ("ran {job...}$", SAME, "@1 ran DELETE ; @1 took 9 ; @2 ran DELETE ; @2 took 5", "accepted"),
        ("ran {job...}$", SAME, "@1 ran DELETE ;   at A.b(A.java:1) ; @2 ran DELETE", "accepted"),
        ("ran {job...}", SAME, "@1 ran DELETE ;   WHERE 9 ; @2 ran DELETE ;   WHERE 5", "unreadable"),
        ("ran {job...}", SAME, "@1 ran DELETE ; progress 9 ; @2 ran DELETE ; progress 5", "accepted"),
        ("ran {job...}$", 'rule r: forall r in ran: not "ALL" in r.job', "@1 ran DELETE ;   ALL", "unreadable"),
        ("ran {job...},", ONCE, " ; ".join(f"@1 ran job {n}, took 3, worker 1" for n in range(40)), "accepted"),
        ("ran {job...},", ONCE, " ; ".join(f"@1 ran job {n % 20}, took {n}, w" for n in range(40)), "unreadable"),
        ("ran {job...},", ONCE, " ; ".join(f"@1 ran a, {n}," for n in range(9)) + " ; ran b, ; ran b,", "rejected"),
        ("ran {job...},", ONCE, "@1 ran a, b, 1 ; @2 ran a, b, 1", "rejected"),
        ("ran {job...},", 'rule r: forall r in ran: r.job != "a, b"', "@1 ran a, b, c", "unreadable"),
        ("ran {job...},", 'rule r: forall r in ran: not "b" in r.job', "@1 ran a, b, c", "unreadable"),
        ("ran {_...} in {job}", "rule r: forall r in ran: r.job < 9", "@1 ran a in 2 in 7", "accepted"),
        ("ran {_...} in {job}", "rule r: forall r in ran: r.job < 9", "@1 ran a in 2 in 17", "unreadable"),
        ("ran {_...} on {job}", ONCE, "@1 ran turn on lamp on w1 ; @2 ran dim on w1 on monday", "unreadable"),
    ],
)
def test_verdict_stands_if_all_readings_agree(tmp_path, template, rule, log, expected):
    assert verdict(verified(tmp_path, f'event ran = "{template}"\n{rule}', log)) == expected


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        ("@1 a takes big lock! now ; @2 b grabs big lock!", "rejected"),
        ("@1 a takes x now y now ; @2 b grabs x now y", "unknown"),
        ("@1 a takes x now y now ; @2 b grabs z", "accepted"),
    ],
)
def test_built_in_check_sees_each_reading(tmp_path, log, expected):
    wordings = ("{node} takes {name...} now", "{node} grabs {name...}")
    rules = "".join(f'event takes = "{text}" as "lock={{name}} hold=true"\n' for text in wordings)
    rules += 'event frees = "{node} frees {name}" as "lock={name} hold=false"'
    others = "@0 a takes q now ; @0 a frees q ; @0 a grabs q ; @0 a frees q ; "
    others += "@3 b grabs q ; @4 b frees q"
    assert verified(tmp_path, rules, others.replace("@3", f"{log} ; @3"), complete=True).outcome == expected


FORMULAS = {
    ONCE: lambda workers: len(set(workers)) == len(workers),
    SAME: lambda workers: len(set(workers)) == 1,
    'rule r: forall r in ran: r.job != "a"': lambda workers: "a" not in workers,
    'rule r: exists r in ran: r.job == "a"': lambda workers: "a" in workers,
    "rule r: len({r.job for r in ran}) == 2": lambda workers: len(set(workers)) == 2,
}


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(4), *further_seeds(4, 200)])
@pytest.mark.parametrize("rule", FORMULAS)
def test_verdict_is_that_of_every_combination_of_splits(tmp_path, rule, seeds):
    for seed in seeds:
        random = Random(seed)
        words = random.choice(["ab", "abcdef"])
        lines = [(f"j{number}", *random.choices(words, k=random.randint(1, 2))) for number in range(3)]
        holds = set(map(FORMULAS[rule], product(*(line[1:] for line in lines))))
        expected = "unreadable" if len(holds) == 2 else "accepted" if True in holds else "rejected"
        log = " ; ".join(f"@1 ran {' on '.join(line)}" for line in lines)
        assert verdict(verified(tmp_path, f'event ran = "ran {{_...}} on {{job}}"\n{rule}', log)) == expected, log


@pytest.mark.parametrize(("days", "expected"), [(20, "accepted"), (19, "unreadable")])
def test_many_split_lines_are_accepted_if_longer_values_only_differ_more(tmp_path, days, expected):
    rules = f'event ran = "day {{day}} ran {{job...}},"\n{ONCE} or a.day != b.day'
    log = " ; ".join(f"@1 day {at // 2 % days} ran job {at % 2}, took {at} ms, w1" for at in range(40))
    assert verdict(verified(tmp_path, rules, log)) == expected


def test_each_run_of_a_delimited_log_keeps_its_own_marks(tmp_path):
    runs = {"A": "a!", "A/b": "a", "C": "c"}
    log = " ; ".join(f"=== RUN Test{name} ; @1 cancelled {job} for ann ; @2 ran a!" for name, job in runs.items())
    report = verified(tmp_path, NEVER_RUNS, log, delimiter="=== RUN")
    assert [trace.outcome for trace in report.traces] == ["rejected", "rejected", "accepted"]


@pytest.mark.parametrize("padding", ["", "INFO idle", "INFO ran DELETE"])
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (["a: @2 INFO ran DELETE", "b: @2 INFO idle", "c: @2 INFO idle", "a:   WHERE 9"], "unreadable"),
        (["a: @2 INFO ran DELETE", "b: @2 INFO idle", "b:   at A.b(A.java:1)", "a:   WHERE 9"], "unreadable"),
        (["a: @2 INFO ran DELETE", "b: @2 INFO idle", "a: @2 INFO ran DELETE", "b:   WHERE 9"], "accepted"),
        (["a: @2 INFO ran DELETE", "a: @2 INFO idle", "b: @2 INFO idle", "a:   WHERE 9"], "accepted"),
    ],
)
def test_phrase_goes_on_in_the_next_line_of_its_container(tmp_path, lines, expected, padding):
    before = [f"c: @1 {padding or 'INFO idle'}"] * (THRESHOLDS.get().lines + 50 if padding else 3)
    log = ["a: @1 INFO ran DELETE", "b: @1 INFO idle", *before, *lines, *["c: @3 INFO idle"] * 9]
    prefixed = " ; ".join(line.replace(": ", "-1  | ", 1) for line in log)
    assert verdict(verified(tmp_path, f'event ran = "ran {{job...}}$"\n{SAME}', prefixed)) == expected


def test_block_may_end_before_the_next_line_of_any_container():
    lines = ["a-1  | one", "b-1  | one", "a-1  | two", "c-1  | one", "c-1  | two"]
    assert set(continuable_lines(lines, [])) == {1, 2, 4}


@pytest.mark.parametrize("is_long", [False, True])
@pytest.mark.parametrize("envelope", ["@1 stdout F ", "db-1  | 2025-04-02T08:00:01.001000000Z "])
@pytest.mark.parametrize(
    ("rest", "expected"),
    tiered([default("WHERE 9", "unreadable"), default("  WHERE 9", "unreadable"), ("@1 INFO idle", "accepted")]),
)
def test_phrase_goes_on_behind_the_time_of_a_runtime(tmp_path, envelope, rest, expected, is_long):
    event = "@1 INFO ran DELETE"
    lines = [*[event] * (THRESHOLDS.get().lines * is_long + 50), rest, event, event, f"{rest}5", *[event] * 9]
    log = " ; ".join(envelope + line for line in lines)
    assert verdict(verified(tmp_path, f'event ran = "ran {{job...}}$"\n{SAME}', log)) == expected
