"""Each stated meaning, by each route: a healthy log passes, and its faulty twin is rejected by the meaning's check.

Each log also has a healthy lock. So a route that drops a meaning would pass the twin, since another check accepts.
"""

import csv
import json
import logging
import shlex
from collections.abc import Mapping
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.testing.pytest_support.expected_trace import expected_of
from dscheck.traces.checks import NAMES
from dscheck.traces.events.stated_meanings import CHECKED_MEANINGS, MEANINGS, STATED_MEANINGS
from dscheck.traces.finding import TraceOutcome
from dscheck.traces.logs.meaning import thresholds
from dscheck.traces.logs.meaning.vocabulary import Meaning
from dscheck.verification.runner import verification
from dscheck.verification.runner.verification import verify
from tests.support.fixtures.run_files import needs_linux
from tests.support.fixtures.sentence_logs import verified
from tests.support.fixtures.tiered_cases import only_first


class Story(NamedTuple):
    """Events as `(node, meaning, captures)`. The faulty twin has the event `fault` too."""

    check: str
    events: list
    fault: tuple
    keywords: Mapping = MappingProxyType({})


def entry(node, meaning, index, value):
    return node, meaning, {"index": index, "entry": value}


STORIES = {
    "apply": Story(
        "replicated-log",
        [entry("a", "apply", 1, "x"), entry("b", "apply", 1, "x"), entry("a", "apply", 2, "y")],
        entry("b", "apply", 2, "z"),
    ),
    "recover": Story(
        "replicated-log",
        [entry("a", "apply", 1, "x"), entry("b", "apply", 1, "x"), ("a", "recover", {}), entry("a", "apply", 1, "x")],
        entry("b", "apply", 1, "x"),
    ),
    "decide": Story(
        "agreement",
        [entry("a", "decide", 2, "y"), entry("a", "decide", 1, "x"), entry("b", "decide", 1, "x")],
        entry("b", "decide", 2, "z"),
    ),
    "tip": Story(
        "agreement",
        [entry("a", "tip", 1, "x"), entry("b", "tip", 1, "y"), entry("a", "tip", 2, "z"), entry("b", "tip", 2, "z")],
        entry("b", "tip", 2, "w"),
        {"finished": True},
    ),
    "fenced": Story(
        "fencing", [("a", "fenced", {"token": 7}), ("a", "fenced", {"token": 8})], ("a", "fenced", {"token": 7})
    ),
    "offset": Story(
        "clock-offsets",
        [("a", "offset", {"offset": "-3ms"}), ("b", "offset", {"offset": "40ms"})],
        ("b", "offset", {"offset": "-51ms"}),
        {"skew": "50ms"},
    ),
}
# the further captures
STORIES |= {
    "snapshot": Story(
        "replicated-log",
        [
            *(entry("a", "apply", index, f"x{index}") for index in (1, 2, 3, 4)),
            entry("b", "apply", 1, "x1"),
            ("b", "recover", {"index": 2}),
        ],
        entry("b", "apply", 4, "x4"),
    ),
    "reorganization": Story(
        "agreement",
        [
            *(entry(node, "decide", 1, "x") for node in "ab"),
            entry("a", "decide", 2, "y"),
            entry("b", "decide", 2, "z"),
            ("b", "recover", {"index": 1}),
            entry("b", "decide", 2, "y"),
        ],
        entry("b", "decide", 2, "z"),
    ),
    "parent of a tip": Story(
        "agreement",
        [(node, "tip", {"index": 1, "entry": "x", "parent": "w"}) for node in "ab"],
        ("a", "tip", {"index": 1, "entry": "x", "parent": "v"}),
    ),
    "tip beside a decision": Story(
        "agreement",
        [entry(node, meaning, 1, "x") for meaning in ("tip", "decide") for node in "ab"],
        entry("b", "tip", 1, "y"),
        {"finished": True},
    ),
    "parent": Story(
        "agreement",
        [(node, "decide", {"index": 1, "entry": "x", "parent": "w"}) for node in "ab"],
        ("a", "decide", {"index": 2, "entry": "y", "parent": "w"}),
    ),
    "holder": Story(
        "fencing",
        [("a", "fenced", {"token": 7, "holder": "p"}), ("a", "fenced", {"token": 8, "holder": "q"})],
        ("a", "fenced", {"token": 8, "holder": "p"}),
    ),
}
LOCK = [("a", "acquire", {}), ("a", "release", {}), ("b", "acquire", {}), ("b", "release", {})]
NAMES_IN_LOG = {meaning: f"does{number}" for number, meaning in enumerate(Meaning)}
RULES = {
    "lines.dsc": f'event got = "{{node}} {NAMES_IN_LOG["acquire"]}"\nrule some: count(e in got) > 0\n',
    "declared.dsc": f'event got = "{{node}} {NAMES_IN_LOG["acquire"]}" as "lock=L hold=true"\n'
    f'event left = "{{node}} {NAMES_IN_LOG["release"]}" as "lock=L hold=false"\n',
}


def stamp(number):
    return f"2026-03-14T10:00:{number:02}.000Z"


def sentence(meaning, captures):
    return " ".join([NAMES_IN_LOG[meaning], *(f"with {name} {value}" for name, value in captures.items())])


def templates(events, prefix="{node} "):
    return {prefix + sentence(meaning, {name: f"{{{name}}}" for name in own}): meaning for _, meaning, own in events}


def names(events):
    return {NAMES_IN_LOG[meaning]: meaning for _, meaning, _ in events}


def with_index(events, keywords):
    """The key `index` of a record withdraws decisions only if an option says so."""
    withdraws = {"decide", "recover"} <= {meaning for _, meaning, _ in events}
    return keywords | {"fields": {"index": "index"}} if withdraws else keywords


def records(events):
    numbered = enumerate(events)
    return [{"time": stamp(at), "node": node, "event": NAMES_IN_LOG[name], **own} for at, (node, name, own) in numbered]


def saved(name, lines):
    Path(name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return name


def text_log(events, first=()):
    lines = (f"{stamp(at)} {node} {sentence(name, own)}" for at, (node, name, own) in enumerate(events))
    return saved("app.log", [*first, *lines])


def by_text(events, keywords):
    return dscheck.verify(text_log(events), words=templates(events), **keywords)


def by_json(events, keywords):
    return dscheck.verify(
        saved("app.jsonl", map(json.dumps, records(events))), words=names(events), **with_index(events, keywords)
    )


def by_pairs(events, keywords):
    lines = (" ".join(f"{key}={value}" for key, value in record.items()) for record in records(events))
    return dscheck.verify(saved("app.log", lines), words=names(events), **with_index(events, keywords))


def by_csv(events, keywords):
    rows = records(events)
    with Path("app.csv").open("w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, list({key: None for row in rows for key in row}))
        writer.writeheader()
        writer.writerows(rows)
    return dscheck.verify("app.csv", words=names(events), **with_index(events, keywords))


def by_other_keys(events, keywords):
    fields = {name: f"my_{name}" for _, _, own in events for name in own}
    renamed = [{fields.get(key, key): value for key, value in record.items()} for record in records(events)]
    return dscheck.verify(renamed, words=names(events), fields=fields, **keywords)


def beside_own_fields(events, keywords):
    """The lock has dscheck's own fields, so the log is read twice."""
    own = [
        {**record, "event": "working", "lock": "L", "hold": event[1] == "acquire"} if event in LOCK else record
        for event, record in zip(events, records(events), strict=True)
    ]
    return dscheck.verify(
        saved("app.jsonl", map(json.dumps, own)), words=names(events[len(LOCK) :]), **with_index(events, keywords)
    )


def with_header(events, keywords):
    actions = NAMES_IN_LOG | {"recover": "recover"}
    rows = [{"node": node, "action": actions[name], **own} for node, name, own in events]
    lines = map(json.dumps, [{"format": "dscheck-trace/1", "order": "total"}, *rows])
    return dscheck.verify(saved("app.jsonl", lines), words=names(events), **keywords)


def by_shiviz(events, keywords):
    clock, lines = {}, []
    for node, meaning, own in events:
        clock[node] = clock.get(node, 0) + 1
        lines += [f"{node} {json.dumps(clock)}", sentence(meaning, own)]
    return dscheck.verify(saved("app.log", lines), words=templates(events, ""), **keywords)


def after_convert(events, keywords):
    words = [part for pair in templates(events).items() for part in ("--word", "=".join(pair))]
    assert run(["convert", text_log(events), *words, "-o", "converted.jsonl"]) == 0
    return dscheck.verify("converted.jsonl", **keywords)


def in_sidecar(events, keywords):
    settings = [f"{key} = {json.dumps(value)}" for key, value in keywords.items()]
    words = [f"{json.dumps(text)} = {json.dumps(meaning)}" for text, meaning in templates(events).items()]
    sidecar = saved("app.trace.toml", [f'trace = "{text_log(events)}"', *settings, "[words]", *words])
    return verify(["app.log"], expected_of(Path(sidecar), Path(sidecar)).question)


def by_log_records(events, keywords):
    texts = (f"{node} {sentence(name, own)}" for node, name, own in events)
    logged = [logging.makeLogRecord({"msg": text, "created": 1.7e9 + at}) for at, text in enumerate(texts)]
    return dscheck.verify(logged, words=templates(events), **keywords)


def in_run_log(events, keywords):
    lines = (f"{stamp(at)} [{node}] {sentence(name, own)}" for at, (node, name, own) in enumerate(events, 1))
    log = saved("run.log", [f"{stamp(0)} [dscheck] the order of these lines is exact", *lines])
    return dscheck.verify(log, words=templates(events, ""), **keywords)


def beside_rules(events, keywords):
    return by_text(events, keywords | {"rules": saved("lines.dsc", [RULES["lines.dsc"]])})


def beside_declared_events(events, keywords):
    rules = saved("declared.dsc", [RULES["declared.dsc"]])
    return dscheck.verify(text_log(events), words=templates(events[len(LOCK) :]), rules=rules, **keywords)


def beside_declared_events_and_checks(events, keywords):
    return beside_declared_events(events, keywords | {"checks": "mutual-exclusion"})


def own_fields(meaning, captures):
    lock = {"lock": "L"} if meaning in ("acquire", "release") else {}
    return dict([MEANINGS[meaning].field]) | lock | captures


def own_lines(events):
    fields = ({"ts": stamp(at), "node": node, **own_fields(name, own)} for at, (node, name, own) in enumerate(events))
    return [" ".join(f"{key}={value}" for key, value in one.items()) for one in fields]


def by_own_fields(events, keywords):
    return dscheck.verify(saved("app.log", own_lines(events)), **keywords)


def by_converted_fields(events, keywords):
    assert run(["convert", saved("app.log", own_lines(events)), "-o", "converted.jsonl"]) == 0
    return dscheck.verify("converted.jsonl", **keywords)


def by_own_records(events, keywords):
    rows = [{"node": node, **own_fields(name, own)} for node, name, own in events]
    lines = (json.dumps(row).replace('"true"', "true").replace('"false"', "false") for row in rows)
    return dscheck.verify(saved("app.jsonl", lines), **{"order": "total", **keywords})


def by_declarations(events, keywords):
    declarations = {}
    for _, name, own in events:
        holes = {capture: f"{{{capture}}}" for capture in own}
        pairs = " ".join(map("=".join, own_fields(name, holes).items()))
        declarations[name] = f'event on_{name} = "{{node}} {sentence(name, holes)}" as "{pairs}"'
    return dscheck.verify(text_log(events), rules=saved("own.dsc", declarations.values()), **keywords)


def by_mapping(events, keywords):
    lines = ["node = node", "ts = time", *{f"{name} = {name}" for _, _, own in events for name in own}]
    for name in dict.fromkeys(name for _, name, _ in events):
        lines += (f"{key} = event\n  {NAMES_IN_LOG[name]} -> {value}" for key, value in own_fields(name, {}).items())
    log = saved("app.jsonl", map(json.dumps, records(events)))
    return dscheck.verify(log, mapping=saved("own.map", lines), **keywords)


def beside_checks(events, keywords):
    return by_text(events, keywords | {"checks": "mutual-exclusion"})


def beside_delimiter(events, keywords):
    return dscheck.verify(text_log(events, ["=== run"]), words=templates(events), delimiter="=== run", **keywords)


def by_log_of_run(events, keywords):
    lines = ["[dscheck] the order of these lines is exact", "[a] node a starts up", "[b] node b starts up"]
    lines += [f"[{node}] {sentence(name, own)}" for node, name, own in events]
    log = saved("run.log", (f"2026-03-14T10:00:{at:02}.000000Z {line}" for at, line in enumerate(lines)))
    return dscheck.verify(log, words=templates(events, ""), **{"order": "total", "skew": 0, **keywords})


ROUTES = [
    by_text,
    by_json,
    by_pairs,
    by_csv,
    by_other_keys,
    beside_own_fields,
    with_header,
    by_shiviz,
    after_convert,
    in_sidecar,
    by_log_records,
    in_run_log,
    beside_rules,
    beside_declared_events,
    beside_declared_events_and_checks,
    beside_checks,
    beside_delimiter,
    by_log_of_run,
    by_own_fields,
    by_converted_fields,
    by_own_records,
    by_declarations,
    by_mapping,
]
CASES = [
    pytest.param(name, route, marks=() if route in (by_text, by_own_fields) else pytest.mark.second_tier)
    for name in STORIES
    for route in ROUTES
]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checks_with(report, outcome):
    return {finding.check for result in report.traces for finding in result.findings if finding.outcome is outcome}


def test_each_row_has_a_meaning_a_check_and_a_story():
    assert STATED_MEANINGS.keys() <= STORIES.keys()
    assert MEANINGS.keys() == set(Meaning)
    assert all(row.check == STORIES[name].check and row.check in NAMES for name, row in CHECKED_MEANINGS.items())


@pytest.mark.second_tier
@pytest.mark.parametrize(("name", "route"), CASES)
def test_a_route_accepts_the_healthy_log(name, route):
    story = STORIES[name]
    report = route([*LOCK, *story.events], story.keywords)
    assert report.ok
    assert {story.check, "mutual-exclusion"} <= checks_with(report, TraceOutcome.ACCEPTED)


@pytest.mark.parametrize(("name", "route"), CASES)
def test_a_route_rejects_the_twin(name, route):
    story = STORIES[name]
    report = route([*LOCK, *story.events, story.fault], story.keywords)
    assert checks_with(report, TraceOutcome.REJECTED) == {story.check}


def lock(node, meaning, **captures):
    return node, meaning, captures


READERS = [lock("a", "acquire", mode="read"), lock("b", "acquire", mode="read"), lock("a", "release")]
HOLDERS = [lock(node, "acquire", permits=2) for node in "ab"]
# The receive is compared with the second send only because of its stamp.
SENDS = [("a", "send", {"lc": 1}), ("a", "send", {"lc": 5})]
NOTE = [("a", "send", {"msg": "m"}), ("a", "clock", {"lc": 5}), ("b", "recv", {"msg": "m"})]
INDICES = [(node, "apply", {"index": index}) for node, index in ("a1", "a2", "a3", "b1")]
# The common events, the last event of the healthy log, and that of its twin.
CAPTURES = {
    "mode": (READERS, [lock("b", "release"), lock("c", "acquire", mode="write")], [lock("c", "acquire", mode="write")]),
    "permits": (HOLDERS, [lock("a", "release"), lock("c", "acquire", permits=2)], [lock("c", "acquire", permits=2)]),
    "stamp": (SENDS, [("b", "recv", {"stamp": 1, "lc": 2})], [("b", "recv", {"stamp": 5, "lc": 2})]),
    "clock": (NOTE, [("b", "clock", {"lc": 6})], [("b", "clock", {"lc": 2})]),
    "local": ([*NOTE, ("b", "clock", {"lc": 6})], [("b", "local", {"lc": 7})], [("b", "local", {"lc": 3})]),
    "index": (INDICES, [("b", "apply", {"index": 2})], [("b", "apply", {"index": 3})]),
}


@pytest.mark.parametrize(
    "route", only_first([by_text, by_declarations, by_own_fields, by_converted_fields, by_mapping], 2)
)
@pytest.mark.parametrize("name", CAPTURES)
def test_a_route_reads_each_capture(name, route):
    common, healthy, faulty = CAPTURES[name]
    assert route([*common, *healthy], {}).ok
    assert route([*common, *faulty], {}).outcome is TraceOutcome.REJECTED


@pytest.mark.parametrize(
    "events",
    [
        [*LOCK, ("a", "decide", {"action": "@decied"})],
        [lock(node, "acquire", mode="r") for node in "ab"],
    ],
    ids=["a misspelled action", "only shared holds"],
)
def test_own_fields_that_check_nothing_are_no_pass(events):
    assert by_own_fields(events, {}).outcome is TraceOutcome.UNKNOWN


def test_a_logged_entry_without_the_action_prevents_a_pass():
    lines = ["node=a action=@apply entry=x", "node=b action=@apply entry=x", "node=c entry=y"]
    assert dscheck.verify(saved("app.log", lines), checks="replicated-log").exit_code() == 3
    assert dscheck.verify(saved("app.log", lines[:2]), checks="replicated-log").ok


def test_an_entry_without_the_action_is_compared_too():
    declarations = [
        'event one = "{node} ran {e}" as "action=@apply entry={e}"',
        'event two = "{node} did {e}" as "entry={e}"',
    ]
    report = dscheck.verify(saved("app.log", ["a ran x", "b ran x", "c did y"]), rules=saved("r.dsc", declarations))
    assert report.outcome is TraceOutcome.REJECTED


@pytest.mark.second_tier
@pytest.mark.parametrize("route", [by_own_fields, by_own_records, by_declarations, by_mapping])
def test_the_captures_are_read_in_bulk_too(route):
    events = [entry(node, "decide", index, f"x{index}") for index in range(25) for node in "ab"]
    with thresholds.fast_path(thresholds.AT_ONCE):
        assert route(events, {}).ok
        assert route([*events, entry("c", "decide", 20, "y")], {}).outcome is TraceOutcome.REJECTED


@needs_linux
@pytest.mark.slow
@pytest.mark.parametrize("is_faulty", [True, False])
@pytest.mark.parametrize("name", STATED_MEANINGS)
def test_a_run_gives_the_verdict(name, is_faulty, capsys, monkeypatch):
    story = STORIES[name]
    must_catch_up = name in ("apply", "decide") and not is_faulty  # A run ends finished.
    caught_up = [entry("b", name, 2, "y")] if must_catch_up else []
    events = [*LOCK, *story.events, *caught_up, *[story.fault] * is_faulty]
    saved("lines", (f"{node} {sentence(meaning, own)}" for node, meaning, own in events))
    options = [part for pair in templates(events).items() for part in ("--word", "=".join(pair))]
    options += [f"--{key}={value}" for key, value in story.keywords.items() if key != "finished"]
    settings = [f"verify = {json.dumps(shlex.join(options))}", 'ready = "ready"', 'rest = "0.2s"']
    nodes = ["[nodes]", """all = 'echo ready; cat "$HERE/lines"; sleep 60'"""]
    settings.append('assume = ["late-faults"]')  # The program prints its whole log at once.
    faults = ["[faults]", 'kinds = ["pause"]', "count = 1", 'gap = "0.1s"', 'length = "0.1s"']
    monkeypatch.setattr("tempfile.tempdir", str(Path.cwd()))
    assert run(["run", saved("app.run.toml", [*settings, *nodes, *faults]), "--runs", "1"]) == int(is_faulty)
    assert (f"REJECTED  {story.check}" in capsys.readouterr().out) is is_faulty


ASSERTIONS = {
    "apply": dscheck.assert_replicated_log,
    "recover": dscheck.assert_replicated_log,
    "decide": dscheck.assert_agreement,
    "fenced": dscheck.assert_fencing,
    "snapshot": dscheck.assert_replicated_log,
    "reorganization": dscheck.assert_agreement,
    "parent": dscheck.assert_agreement,
    "holder": dscheck.assert_fencing,
}


@pytest.mark.parametrize("name", ASSERTIONS)
def test_an_assertion_states_what_its_records_mean(name):
    story = STORIES[name]
    events = (*story.events, story.fault)
    rows = [
        {"node": node, **own, **({"event": meaning} if meaning == "recover" else {})} for node, meaning, own in events
    ]
    ASSERTIONS[name](iter(rows[:-1]))
    with pytest.raises(AssertionError, match="is rejected"):
        ASSERTIONS[name](rows)


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ASSERTIONS)
def test_an_assertion_takes_words_for_caplog(name, caplog):
    story = STORIES[name]
    for node, meaning, own in (*LOCK, *story.events):
        logging.getLogger("app").warning("%s %s", node, sentence(meaning, own))
    words = templates(story.events)
    ASSERTIONS[name](caplog, words=words)
    with pytest.raises(AssertionError, match="not accepted"):
        ASSERTIONS[name](caplog)
    logging.getLogger("app").warning("%s %s", story.fault[0], sentence(*story.fault[1:]))
    with pytest.raises(AssertionError, match="is rejected"):
        ASSERTIONS[name](caplog, words=words)


def test_equal_sets_are_one_entry():
    dscheck.assert_agreement([{"node": "a", "entry": {1, 9}}, {"node": "b", "entry": frozenset([9, 1])}])
    with pytest.raises(AssertionError, match="is rejected"):
        dscheck.assert_agreement([{"node": "a", "entry": {1, 9}}, {"node": "b", "entry": {1, 8}}])


def test_an_assertion_does_not_pass_records_without_its_value():
    with pytest.raises(AssertionError, match="not accepted"):
        dscheck.assert_agreement([{"node": "a", "index": 1, "entyr": "x"}, {"node": "b", "index": 1, "entyr": "y"}])


@pytest.mark.parametrize("name", CHECKED_MEANINGS)
def test_a_check_that_never_answers_prevents_a_pass(name, monkeypatch):
    """The route forgets the meaning here, as a new one might."""
    story = STORIES[name]
    of_lock = dscheck.verify(text_log(LOCK), words=templates(LOCK))
    monkeypatch.setattr(verification, "verify_with_escapes", lambda *_: of_lock)
    assert of_lock.ok
    assert by_text([*LOCK, *story.events], story.keywords).outcome is TraceOutcome.UNKNOWN


@pytest.mark.parametrize("name", STATED_MEANINGS)
def test_no_name_has_a_stated_meaning_by_itself(name):
    story = STORIES[name]
    events = [{"node": node, "event": meaning, **own} for node, meaning, own in (*LOCK, *story.events, story.fault)]
    report = dscheck.verify([{**event, "lock": "L"} for event in events[: len(LOCK)]] + events[len(LOCK) :])
    assert [finding.check for finding in report.traces[0].answered] == ["mutual-exclusion"]


SPEC = """protocol P
process Node:
    var done: bool = false
    action {name} when not done:
        done = true
final: Node.done
"""


@pytest.mark.second_tier
@pytest.mark.parametrize("name", CHECKED_MEANINGS)
@pytest.mark.parametrize("route", ["--spec", "header", "--rules", "declared"])
def test_a_word_still_renames_to_an_action_or_an_event(name, route):
    saved("p.dsc", [SPEC.format(name=name)])
    saved("r.dsc", [f'event {name} = "never printed"', f"rule once: count(e in {name}) == 1"])
    saved("d.dsc", ['event any = "{node} has {what}" as "action={what}"'])
    header = [json.dumps({"format": "dscheck-trace/1", "spec": "p.dsc"})] if route == "header" else []
    is_text = route in ("--rules", "declared")
    log = saved("app.log", [*header, "Node has chosen" if is_text else '{"node": "Node", "action": "chosen"}'])
    options = {"--spec": "--spec p.dsc", "header": "", "--rules": "--rules r.dsc"}
    report = verified(Path(log), f"{options.get(route, '--rules d.dsc --spec p.dsc')} --word chosen={name}")
    assert report.ok


@pytest.mark.parametrize(
    "word",
    ["'took {token}=decide'", "'took {entry}=acquire'", "'took {entry} of {lock}=apply'", "'took {offset}=offset'"],
)
def test_a_foreign_capture_or_a_missing_skew_is_refused(word):
    assert run(["verify", saved("app.log", ["took 1 of x"]), "--word", *shlex.split(word)]) == 2


@pytest.mark.parametrize("options", ["--word did=offset", "--field token=offset"])
def test_a_name_without_its_bound_or_a_field_without_its_meaning_is_refused(options):
    lines = ['{"node": "a", "event": "did", "offset": "1ms"}', '{"node": "a", "event": "became_leader", "term": 1}']
    assert run(["verify", saved("app.log", lines), *options.split()]) == 2


def test_an_assertion_lets_words_tell_its_records_apart():
    writes = [("accepted", 2), ("rejected", 1)]
    records = [{"node": "db", "event": event, "token": token} for event, token in writes]
    with pytest.raises(AssertionError) as raised:
        dscheck.assert_fencing(records)
    assert "words=" in raised.value.__notes__[0]
    dscheck.assert_fencing(records, words={"accepted": "fenced"})
    dscheck.assert_fencing(records, words={"rejected": "ignore"})
    with pytest.raises(AssertionError):
        dscheck.assert_fencing([*records, {**records[0], "token": 1}], words={"rejected": "ignore"})
