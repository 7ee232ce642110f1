"""An acceptance accounts for what the rules of a mapping drop, and for the lines that end a leadership."""

import json
import random
import re

import pytest

from dscheck.traces.events.event import Place
from dscheck.traces.logs.meaning.mapping.expressions import translation
from dscheck.traces.logs.meaning.mapping.named_mappings import named_mapping_text
from tests.support.fixtures.log_files import as_files, as_log, verify
from tests.support.fixtures.log_reading import one
from tests.support.fixtures.system_logs import klog, patroni_leads, patroni_log, renewals


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["action", "role", "group", "key", "peer", "vars.x", "args.x", "other.x"])
def test_every_untranslated_value_is_counted(name):
    generator = random.Random(name)
    for _ in range(3):
        values = ["a", *generator.choices(["a", "b", "c", 7, [1]], k=8), "b"]
        log = as_log({"n": "n1", "c": at, "v": value} for at, value in enumerate(values))
        notes = " ".join(one(log, mapping=f"node = n\nlc = c\n{name} = v\n  a -> x\n").notes)
        dropped = [line for line, value in enumerate(values, 1) if value != "a"]
        assert re.search(rf"of `{name}` \({len(dropped)} records?, first at \S+:{dropped[0]}\)", notes)


@pytest.mark.parametrize(
    ("rule", "whole", "part"),
    [('key = v + ":" + w', {"v": "k", "w": 1}, {"w": 1}), ("lc = own(v)", {"v": '{"a": 1}'}, {"v": {"b": 1}})],
)
def test_an_incomplete_source_is_counted(rule, whole, part):
    log = as_log({"n": "a", **record} for record in (whole, {}, part))
    assert re.search(
        r"do not suffice for `\w+` \(1 record, first at \S+:3", " ".join(one(log, mapping=f"node = n\n{rule}\n").notes)
    )


def test_a_group_stays_a_field_if_a_variable_has_its_name():
    mapping = "pattern = (?<n>\\w) (?<role>\\w+) (?<x>.*)\nnode = n\nvars.role = x\n"
    assert one("a leader k\n", mapping=mapping).events[0].role == "leader"


def test_an_unused_rule_in_a_copy_of_a_named_mapping_is_reported():
    notes = one("aa became leader at term 2\n", mapping=named_mapping_text("etcd") + "role = lin\n").notes
    assert ["did you mean `line`" in note for note in notes if "no record" in note] == [True]


@pytest.mark.parametrize("template", [r"\2-\1", r"x{\1}", r"\g<1>0", r"\g<n>\3", r"\\1", r"\1\t\g<0>", "{0}"])
def test_a_substitution_equals_that_of_the_standard_library(template):
    pattern = "(?P<n>a)(b)(c)?"
    translated = translation(f"/{pattern}/ -> {template}", Place("m", 1))
    assert translated("ab", "ab") == re.search(pattern, "ab").expand(template)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "lines",
    [
        [klog(2, '"Pod failed" log=<'), "\t" + klog(2, "failed to renew lease ns/x: t"), " >"],
        [klog(2, '"Pod failed" log=<'), "\t2025-03-14T10:02:00Z\tINFO\tStopping and waiting for caches", " >"],
        [klog(2, "Leader election lost events: 0")],
    ],
)
def test_a_quoted_line_does_not_end_a_kubernetes_leadership(lines, tmp_path):
    logs = {"a": [*renewals(0, 1), *lines, klog(5, "Working")], "b": renewals(3, 6)}
    assert verify(as_files(logs), tmp_path).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(("other_leads", "outcome"), [((1, 2), "accepted"), ((8,), "rejected")])
def test_a_line_that_patroni_holds_back_is_no_step_of_its_clock(other_leads, outcome, tmp_path):
    promotion = patroni_log(
        (4, "promoted self to leader by acquiring session lock"),
        (6, "cleared rewind state after becoming the leader"),
        (5, "Lock owner: a; I am a"),
    )
    logs = {"a": promotion + patroni_leads("a", 7, 9), "b": patroni_leads("b", *other_leads)}
    (trace,) = verify(as_files(logs), tmp_path).traces
    assert trace.answered[0].outcome == outcome
    assert "backwards" not in " ".join(trace.notes)


@pytest.mark.second_tier
def test_the_time_of_patroni_in_json_is_that_of_its_key(tmp_path):
    message = "no action. I am (a), the leader with the lock"
    last = json.dumps({"started": "2025-03-14 10:00:02,500", "asctime": "2025-03-14 10:00:09,000", "message": message})
    logs = {"a": [*patroni_leads("a", 1, 2), last], "b": patroni_leads("b", 5, 6)}
    assert verify(as_files(logs), tmp_path).outcome == "rejected"


@pytest.mark.parametrize("default", ["", "header.set.MAX = 5\n"])
def test_a_header_path_that_only_a_later_record_has_gets_a_note(default):
    mapping = f"keep = a\nnode = n\naction = a\n{default}header.set.MAX = max\n"
    trace = one('{"msg": "start"}\n{"max": 1}\n{"n": "a", "a": "inc"}\n', mapping=mapping)
    assert "the topmost record that `keep` skips has no value for `header.set.MAX = max`" in " ".join(trace.notes)
