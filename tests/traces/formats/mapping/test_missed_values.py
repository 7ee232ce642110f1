"""A result names what a line of a mapping may have taken from another, and what a path or group may have missed."""

import json
import random
import re
import string

import pytest

from tests.support.log_reading import one
from tests.traces.formats.mapping.test_accounting import as_log
from tests.traces.formats.mapping.test_catch_alls import log_of
from tests.traces.formats.mapping.test_named_mappings import verify
from tests.traces.formats.mapping.test_one_meaning import notes

MISSED = "is assumed to have no value"
DISGUISES = [
    lambda key, value: {f"{key.upper()}_": value},
    lambda key, value: {f" {key}": value},
    lambda key, value: {f"_{key}": value},
    lambda key, value: {"data": {key: value}},
    lambda key, value: {"data": [{key: value}]},
    lambda key, value: {f"data.{key}": value},
    lambda key, value: {"text": f"State({key}={value})"},
    lambda key, value: {"text": json.dumps(json.dumps({key: value}))[:-3]},
]


@pytest.mark.second_tier
@pytest.mark.parametrize("rule", ["lc = {}", "keep = {}", 'action = n + " " + {}\n  a 1 -> x\n  * -> null'])
@pytest.mark.parametrize("seed", range(20))
def test_every_record_that_has_a_source_in_another_form_is_counted(rule, seed):
    generator = random.Random(seed)
    names = generator.sample(["state", "clock", "t", "raft_log"], generator.randint(1, 3))

    def record(disguised_at):
        value = 1
        for at, name in reversed(list(enumerate(names))):
            value = generator.choice(DISGUISES)(name, value) if at == disguised_at else {name: value}
        return {"n": "a", **value}

    count = generator.randint(2, 5)
    log = as_log([record(None), {"n": "a"}, *(record(generator.randrange(len(names))) for _ in range(count))])
    found = notes(log, f"node = n\nterm = 1\n{rule.format('.'.join(names))}")
    assert re.search(rf"{MISSED} in {count} records with text such as .* \(log:3\)", found)


@pytest.mark.parametrize(
    ("other", "is_noted"),
    [
        ({"s": "eyJsIjogMX0="}, True),
        ({"s": [{"l": 1}]}, True),
        ({"s_l": 1}, True),
        ({"s": {"#set": [1]}}, True),
        ({"s": {"l": None}, "s.l": 5}, True),
        ({"s": {"level": 1}}, False),
        ({"s": {"m": {"l": 1}}}, False),
        ({"s": ""}, False),
        ({"S": None}, False),
    ],
)
def test_a_record_without_the_source_gets_no_note(other, is_noted):
    log = as_log({"n": "a", **record} for record in ({"s": {"l": 1}}, other))
    assert (MISSED in notes(log, "node = n\nlc = s.l\nterm = s.m.l")) == is_noted


def test_an_acceptance_names_the_clock_that_it_missed(tmp_path):
    log = as_log([{"n": "a", "c": 1}, {"n": "a", "x": {"c": 5}}, {"n": "a", "c": 2}])
    report = verify({"a.log": log}, tmp_path, mapping="node = n\nlc = c")
    assert "'x.c=5'" in " ".join(report.traces[0].assumptions)


@pytest.mark.parametrize(("rest", "is_noted"), [("Clock=5 x", True), ("clock: 5", True), ("clock stops", False)])
def test_a_group_whose_text_another_one_takes_gets_a_note(rest, is_noted):
    trace = one(f"a clock=1 x\na {rest}\n", pattern=r"(?<node>\w) (?:clock\s*=(?<lc>\d+) )?(?<action>.*)")
    assert (f"`lc` {MISSED} in 1 record" in " ".join(trace.notes)) == is_noted


@pytest.mark.parametrize(("rest", "is_noted"), [(".*", True), ("x", False)])
def test_a_group_without_a_word_before_it_gets_a_note_if_another_takes_any_text(rest, is_noted):
    trace = one("a [1] x\na x\n", pattern=rf"(?<node>\w) (?:\[(?<lc>\d+)\] )?(?<action>{rest})")
    assert (f"`lc` {MISSED} in 1 record" in " ".join(trace.notes)) == is_noted


def test_a_catch_all_does_not_hide_a_clock_without_an_own_entry():
    log = as_log({"n": "a", "c": {name: 1}} for name in "aA")
    assert MISSED in notes(log, "node = n\nlc = own(c)\n  1 -> =\n  * -> null")


def test_a_group_of_a_shiviz_log_gets_the_same_note():
    pattern = r"(?<host>\w) (?<clock>{.*})\n(?:term=(?<term>\d+) )?(?<event>.*)"
    trace = one('a {"a":1}\nterm=2 x\na {"a":2}\nx term=1\n', "shiviz", pattern=pattern)
    assert f"`term` {MISSED} in 1 record" in " ".join(trace.notes)


@pytest.mark.second_tier
@pytest.mark.parametrize("first", ["sL", "*L", "/L$/"])
@pytest.mark.parametrize("fallback", ["s*", "/^s/", "/s./"])
def test_every_value_of_a_narrow_fallback_is_listed(first, fallback):
    generator = random.Random(first + fallback)
    words = ["s" + "".join(generator.choices(string.ascii_lowercase + "-é ", k=4)) + "x" for _ in range(8)]
    found = notes(log_of(["sL", *words]), f"node = n\nrole = r\n  {first} -> leader\n  {fallback} -> follower")
    assert [word for word in words if repr(word) not in found] == []


@pytest.mark.parametrize(
    ("meant", "value"), [("1", "1.00"), ("1", "+01"), ("new-leader", "NEW_LEADER"), ("L", "\x1b[1mL\x1b[0m")]
)
def test_a_value_that_resembles_another_line_is_not_dropped_silently(meant, value):
    assert repr(value) in notes(log_of([meant, value]), f"node = n\nrole = r\n  {meant} -> leader\n  * -> null")


def test_an_earlier_line_names_what_resembles_a_later_one():
    assert "'1.00'" in notes(log_of(["0", "1", "1.00"]), "node = n\nrole = r\n  /0/ -> follower\n  1 -> leader")


def test_a_part_of_a_number_gets_a_note():
    assert "'2.00' is translated as written" in notes(log_of(["2.00"]), "node = n\nterm = r\n  /(\\d+)$/ -> \\1")


def test_wildcards_that_do_not_overlap_get_no_note():
    assert notes(log_of(["Lx", "Fx", "Fy"]), "node = n\nrole = r\n  L* -> leader\n  F* -> follower") == ""
