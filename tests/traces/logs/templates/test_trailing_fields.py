"""A phrase at the end of a template must not make equal values differ by the fields that follow them."""

import pytest

from dscheck.base.source import SourceFile
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.logs.meaning.thresholds import THRESHOLDS
from dscheck.traces.logs.templates.trailing_fields import read_phrase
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
    ],
)
def test_phrase_with_fields_is_in_doubt(tmp_path, template, line, expected):
    log = " ; ".join(line.replace("#", number) for number in "12")
    assert verdict(verified(tmp_path, f'event ran = "{template}"\n{ONCE}', log)) == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("endings", [("", " took={_}"), (" took={_}", "")])
def test_another_template_may_end_the_phrase(tmp_path, endings):
    events = "".join(f'event ran = "ran {{job...}}{ending}"\n' for ending in endings)
    assert verdict(verified(tmp_path, events + ONCE, "@1 ran my job ; @2 ran my job took=2")) == "rejected"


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
    assert read_phrase(template, ()) == name


def test_phrase_with_fields_causes_no_rejection(tmp_path):
    rules = 'event ran = "ran {job...}"\nrule same: forall a, b in ran: a.job == b.job'
    assert verified(tmp_path, rules, "@1 ran my job took=1 ; @2 ran my job took=2").outcome == "unknown"


def test_fields_are_found_in_a_block_of_lines(tmp_path):
    lines = [f"@1 INFO ran job {number}" for number in range(THRESHOLDS.get().lines + 50)]
    lines[0] = "@1 INFO took=1 ran first job"
    lines[-30] = "@1 INFO took=1 ran second job"
    lines[-20] = "@1 INFO ran job 7 took=1"
    assert verdict(verified(tmp_path, f'event ran = "ran {{job...}}"\n{ONCE}', " ; ".join(lines))) == "unreadable"
