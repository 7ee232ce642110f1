"""The same records give the same verdict in every mix of layouts, or the acceptance quotes what it assumed."""

import json
import random

import pytest

import dscheck
from dscheck.traces.formats.service_logs.assumed_readings import ANNOUNCEMENTS, IRREGULAR_VALUES, RIVAL_FIELDS

ALIKE = "are written alike"
PIECES = (*"ab17 .,;:=\\\"'()[]{}<>-/#|\t\x01é", "x=", "1.0", "None", "True", "null", "\\n", "00")


def pairs(record, quote, separator=" "):
    return separator.join(f"{key}={quote(value)}" for key, value in record.items())


def as_go(value):
    return json.dumps(value) if set(str(value)) & set(' "=\t\x01') else value


LAYOUTS = (
    lambda record: json.dumps({"level": "info", **record}),
    lambda record: json.dumps({"level": "info", "fields": record}),
    lambda record: f"INFO:root:{record}",
    lambda record: f"INFO event {pairs(record, str)}",
    lambda record: f"INFO event {pairs(record, repr)}",
    lambda record: f"INFO event ({pairs(record, str, ', ')})",
    lambda record: f"level=info {pairs(record, as_go)}",
    lambda record: f"INFO job{{{pairs(record, str)}}}: event",
    lambda record: f"INFO event extra={json.dumps(record)}",
    lambda record: pairs(record, lambda value: f'"{value}"', ", "),
    lambda record: f"app-1  | {pairs(record, json.dumps)}",
    lambda record: json.dumps({"log": f"{pairs(record, str)}\n", "stream": "stdout"}),
)


def violations(name, other):
    """Return runs that are violations if equal names are read as equal, and different ones as different."""
    return (
        [{"node": node, "lock": name, "hold": True} for node in "ab"],
        [{"node": node, "lock": "j", "hold": True} for node in (name, other)],
        [{"node": node, "group": name, "role": "leader", "term": 1} for node in "ab"],
        [{"node": node, "role": "leader", "term": 1} for node in (name, other)],
        [{"node": name, "role": "leader", "term": term} for term in (2, 1)],
        [
            {"node": "a", "kind": "send", "msg_id": name, "peer": "b"},
            {"node": "b", "kind": "recv", "msg_id": other, "peer": "a"},
        ],
        *(
            [
                {"node": "a", "kind": "invoke", "f": "write", "key": key, "value": written},
                {"node": "a", "kind": "ok"},
                {"node": "b", "kind": "invoke", "f": "read", "key": key},
                {"node": "b", "kind": "ok", "value": read},
                {"node": "b", "kind": "invoke", "f": "write", "key": "z", "value": 1},
                {"node": "b", "kind": "ok"},
                {"node": "b", "kind": "invoke", "f": "read", "key": "z"},
                {"node": "b", "kind": "ok", "value": 1},
            ]
            for key, written, read in ((name, 1, None), ("k", name, other))
        ),
    )


@pytest.fixture
def verified(tmp_path):
    def verify(*logs, mapping=None):
        paths = [tmp_path / f"{name}.log" for name in "ab"[: len(logs)]]
        for path, lines in zip(paths, logs, strict=True):
            path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
        if mapping:
            (tmp_path / "log.map").write_text(mapping)
        result = dscheck.verify(paths, merge=True, mapping=mapping and tmp_path / "log.map")
        notes = " ".join(note for trace in result.traces for note in trace.notes)
        return result.outcome, notes.replace(f"{tmp_path}/", "")

    return verify


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(30))
def test_no_mix_of_layouts_hides_a_violation_silently(verified, seed):
    rng = random.Random(seed)
    for _ in range(15):
        name = "".join(rng.choices(PIECES, k=rng.randint(0, 2))) + rng.choice(("a", "1", "None", "null"))
        name += "".join(rng.choices(PIECES, k=rng.randint(0, 2)))
        run = rng.choice(violations(name, name + (rng.choice(PIECES).strip() or "-")))
        layouts = rng.sample(LAYOUTS, 2)
        lines = [rng.choice(layouts)({"ts": time, **record}) for time, record in enumerate(run)]
        try:
            outcome, notes = verified(lines)
        except dscheck.TraceError:
            continue
        is_stated = any(words in notes for words in (IRREGULAR_VALUES, ALIKE, "to be equal", "is incomplete"))
        assert outcome != "accepted" or is_stated, lines


@pytest.mark.parametrize("layout", LAYOUTS)
def test_plain_records_need_no_assumption(verified, layout):
    run = [{"node": f"10.0.{host}:80", "role": "leader", "term": term} for term, host in enumerate(("1.11", "11.1"))]
    outcome, notes = verified([layout(record) for record in run])
    assert outcome == "accepted", notes
    assert not any(words in notes for words in (IRREGULAR_VALUES, RIVAL_FIELDS, ANNOUNCEMENTS, ALIKE))


HELD = '{"level": "info", "node": "b", "lock": "%s", "hold": true, "ts": 2}'
LEADER = "node=a role=leader term=2"
HANDOVER = ["ts=3 node=c lock=j hold=true", "ts=4 node=c lock=j hold=false", "ts=5 node=d lock=j hold=true"]
ELECTION = ["node=c role=leader term=8", "node=d role=leader term=9"]


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        (["lock=cn=a,ou=b ts=1 node=a hold=true", HELD % "cn=a,ou=b"], "'lock=cn=a,ou=b' (a.log:1, read as 'cn=a')"),
        (["ts=1 node=a lock=my lock hold=true", HELD % "my lock"], "'lock=my lock' (a.log:1, read as 'my')"),
        (["job{lock=my lock}: ts=1 node=a hold=true", HELD % "my lock"], "(a.log:1, read as 'my')"),
        (['ts=1 node=a lock=" x " hold=true', HELD % "k"], "(a.log:1, read as 'x')"),
        (["ts=1 node=a lock=My_lock hold=true", HELD % "my-lock"], "'My_lock' (a.log:1) and 'my-lock' (a.log:2)"),
        (["ts=1 node=a lock=7.0 hold=true", HELD % "k"], "'lock=7.0' (a.log:1, read as '7')"),
        ([LEADER, "node=b role=candidate term=1 new_term=2 lc=2"], "such as 'new_term=2' (a.log:2)."),
        ([LEADER, 'node=a role=follower data={"raft":[{"currentTerm":1}]}'], "'data.raft.0.currentTerm=1' (a.log:2)"),
        ([LEADER, "node=a state=observer epoch=1"], "'epoch=1' (a.log:2), 'state=observer' (a.log:2)"),
        (["ts=1 node=a Lock=my lock hold=true", HELD % "my lock"], "'Lock=my lock' (a.log:1, read as 'my')"),
        ([LEADER, "nodeName=a term=1"], "is ignored in 1 line, such as 'term=1' (a.log:2)"),
        ([LEADER, 'node=a msg="won election number 3"'], "leadership in 1 line, such as 'won election number 3'"),
    ],
)
def test_an_acceptance_quotes_what_it_assumed(verified, lines, words):
    outcome, notes = verified(lines + (HANDOVER if "hold" in lines[0] else ELECTION))
    assert outcome == "accepted"
    assert words in notes


def test_assumptions_are_summed_over_files_and_cover_mapped_keys(verified):
    logs = [f"ts=1 who={node} on={node} b held=true" for node in "xy"], ["ts=1 who=z on=X. held=true"]
    _, notes = verified(*logs, mapping="node = who\nlock = on\nhold = held\nts = ts\n")
    assert f"{IRREGULAR_VALUES} in 3 lines" in notes
    assert f"The locks 'x' (a.log:1) and 'X' (b.log:1) {ALIKE}" in notes


def test_a_group_that_json_would_read_as_another_number_is_quoted(verified):
    second = '{"level": "info", "node": "b", "role": "leader", "term": 2, "group": 1.50}'
    _, notes = verified([f"{LEADER} group=1.50", second])
    assert "'group=1.50' (a.log:1, read as '1.50')" in notes


def write_and_read(written, *completion):
    invocation = '{"level": "info", "node": "b", "kind": "invoke", "f": "read", "key": 7}'
    return [f"node=a kind=invoke f=write {written}", "node=a kind=ok", invocation, *completion]


RETURNS_ONE = '{"level": "info", "node": "b", "kind": "ok", "value": 1}'
FOLLOWS = 'INFO node=a role=follower term=3 extra={"x":1%s}'


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        (write_and_read('key=7 value="1"', RETURNS_ONE), """'value="1"' (a.log:1, read as 1)"""),
        (write_and_read('key="7" value=1', RETURNS_ONE), """'key="7"' (a.log:1, read as 7)"""),
        (['INFO role=leader term=8 extra={"node":"1,0"}', "node=1 role=leader term=8", ELECTION[1]], "read as '1')"),
        (write_and_read("key=7 value=1", "node=b kind=ok value=1 result=None"), "such as 'result=null'"),
        ([FOLLOWS % "", FOLLOWS % ',"lc":"?"', *ELECTION], "'extra.lc=?' (a.log:2)"),
        (["INFO outer{term=1}:inner{term=3}: node=a role=follower", *ELECTION], "term=1' (a.log:1)"),
    ],
)
def test_no_value_is_changed_or_dropped_silently(verified, lines, words):
    outcome, notes = verified(lines)
    assert outcome == "accepted"
    assert words in notes


def test_names_are_compared_when_a_mapping_reads_all_text(verified):
    lines = ["ts=1 node=a lock=J hold=true", *HANDOVER]
    assert ALIKE in verified(lines, mapping="node = node\nlock = lock\nhold = hold\nts = ts\n")[1]


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        (["1,0 leader 1", "1 leader 1", "2 leader 2"], "'node=1,0' (a.log:1, read as '1')"),
        (["a\xa0 leader 1", "a leader 1", "2 leader 2"], "(a.log:1, read as 'a')"),
        (["a leader 1; resigned", "b leader 2."], "text outside its match is not read"),
    ],
)
def test_a_pattern_says_what_it_changes_or_omits(tmp_path, lines, words):
    (log := tmp_path / "a.log").write_text("\n".join([*lines, ""]))
    (trace,) = dscheck.verify(log, pattern=r"(?<node>[^ ]+) (?<role>leader) (?<term>\d+)").traces
    assert words in " ".join(trace.notes).replace(f"{tmp_path}/", "")


@pytest.mark.parametrize("pattern", [r"(?<host>P) (?<event>go) (?<x>\d)", r"(?<node>P) go (?<x>\d)"])
def test_a_second_match_may_be_a_step_of_the_spec(tmp_path, pattern):
    (spec := tmp_path / "s.dsc").write_text("protocol S\nprocess P:\n    var x: 0..3 = 0\n    action go: x = 1\n")
    (log := tmp_path / "a.log").write_text("> P go 1; P go 3\n")
    result = dscheck.verify(log, spec=spec, pattern=pattern)
    assert result.outcome == "unknown"
    assert "matches the pattern twice" in str(result)


@pytest.mark.parametrize(
    ("completion", "words"),
    [
        ('{"log":"done", "stream": "stdout", "node": "b", "kind": "ok", "value": "1"}', "(a.log:4, read as 1)"),
        ('{"log":"node=b kind=ok value=1", "stream": "stdout", "kind": "ok", "value": "1"}', ""),
        (RETURNS_ONE[:-1] + ', "ts": 2, "fields": {"value": 1, "ts": "2"}}', ""),
        ('node=b kind=ok value=1 {"value": 1}', ""),
        (RETURNS_ONE.replace('"b"', '"b "'), """'node="b "' (a.log:4, read as 'b')"""),
    ],
)
def test_a_member_of_an_object_is_not_retyped_or_dropped_silently(verified, completion, words):
    outcome, notes = verified(write_and_read("key=7 value=1", completion))
    assert outcome == "accepted"
    assert words in notes


@pytest.mark.parametrize(
    "completion",
    [
        RETURNS_ONE[:-1] + ', "extra": {"fields": {"value": 2}}}',
        RETURNS_ONE[:-1] + ', "fields": {"fields": {"extra": {"fields": {"value": 2}}}}}',
        RETURNS_ONE[:-1] + ', "fields": {"value": "1"}}',
        RETURNS_ONE[:-1] + ', "Value": "1"}',
        'node=b kind=ok value=1 extra={"fields":{"value":2}}',
        'node=b kind=ok value=1 extra={"fields":{"Value":2}}',
        RETURNS_ONE[:-1] + ', "extra": {"fields": {"value": 2, "value": 1}}}',
        'node=b kind=ok Value=1 {"value": "1"}',
        'node=b kind=ok value=1 {"value": "1"}',
        'node=b kind=ok value=1 {"extra": {"value": "1"}}',
        "{'node': 'b', 'kind': 'ok', 'value': '1', 'value': 1}",
        "node=b kind=ok extra={'value': '1', 'value': 1}",
    ],
)
def test_two_values_in_any_parts_of_a_line_are_unknown(verified, completion):
    assert verified(write_and_read("key=7 value=1", completion))[0] == "unknown"


@pytest.mark.parametrize(
    ("written", "read", "expected"),
    [
        ("\"b'a'\"", "b'a'", "accepted"),
        ("1j", "1j", "accepted"),
        ('["Ellipsis"]', "[...]", "accepted"),
        ("[1,2]", "(1, 2)", "accepted"),
        ("0.1", "0.10000000000000000000001", "rejected"),
        ("-0.1", "-0.10000000000000000000001", "rejected"),
    ],
)
def test_a_python_literal_does_not_become_another_value_silently(verified, written, read, expected):
    completion = f"{{'node': 'b', 'kind': 'ok', 'value': {read}}}"
    outcome, notes = verified(write_and_read(f"key=7 value={written}", completion))
    assert outcome == expected
    assert expected == "rejected" or "(a.log:4, read as" in notes


def test_a_node_is_trimmed_under_any_key(verified):
    assert verified(['node_id="a " role=leader term=2', "node_id=a role=follower term=1"])[0] == "rejected"


DISTINCT = (1, "1", " 1", "1 ", "1.0", "1,0", True, "true", "True", None, "null", "", [1], "[1]", '"1"', "a", "a ")
TYPED_LAYOUTS = (
    *LAYOUTS[:3],
    LAYOUTS[8],
    lambda record: json.dumps({"log": "done", "stream": "stdout", **record}),
    lambda record: f"INFO event extra={json.dumps(json.dumps(record))}",
    lambda record: f"INFO event extra={ {key.title(): value for key, value in record.items()} }",
    lambda record: f"INFO event x=1 {json.dumps(record)}",
)


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(16))
def test_no_layout_with_types_confuses_two_values_silently(verified, seed):
    rng, layout = random.Random(seed), TYPED_LAYOUTS[seed % len(TYPED_LAYOUTS)]
    for written, read in [(1, other) for other in DISTINCT[1:6]] + [rng.sample(DISTINCT, 2) for _ in range(10)]:
        run = violations(written, read)[-1]
        lines = [(layout if at == 3 else LAYOUTS[0])(record) for at, record in enumerate(run)]
        outcome, notes = verified(lines)
        assert outcome != "accepted" or any(words in notes for words in ("a.log:4, read as", "to be equal")), lines


def test_a_pattern_says_that_it_drops_spaces_at_the_end_of_a_group(tmp_path):
    (log := tmp_path / "a.log").write_text("a invoke write x\na ok write \nb invoke read\nb ok read x \n")
    (trace,) = dscheck.verify(log, pattern=r"(?<node>\w+) (?<kind>\w+) (?<f>\w+) ?(?<value>.+)?").traces
    assert "'value=x ' (a.log:4, read as 'x')" in " ".join(trace.notes).replace(f"{tmp_path}/", "")


def test_a_pattern_says_how_it_reads_the_fields_of_an_envelope(tmp_path):
    (log := tmp_path / "a.log").write_text(
        '{"log":"a", "stream": "stdout", "kind": "invoke", "f": "put", "key": "1"}\n'
    )
    (trace,) = dscheck.verify(log, pattern=r'\{"log":"(?<node>\w+).*').traces
    assert 'key="1"' in " ".join(trace.notes)


@pytest.mark.parametrize(
    ("pattern", "line", "quoted"),
    [
        (r".*?(?<node>\w+) (?<role>leader) (?<term>\d+).*", "c leader 3 b leader 1", "'b leader 1' (a.log:2)"),
        (r".*(?<node>\w) (?<role>leader) (?<term>\d+)", "b leader 1 c leader 3", "'b leader 1' (a.log:2)"),
        (r"(?:(?<node>\w+) (?<role>\w+) (?<term>\d+) ?)+", "b leader 1 c leader 3", "'b leader 1' (a.log:2)"),
        (r"(?<node>\w+) (?:is\snow )?(?<role>\w+) (?<term>\d+)", "c is now leader 3", ""),
    ],
)
def test_a_pattern_quotes_the_text_outside_its_groups(tmp_path, pattern, line, quoted):
    (log := tmp_path / "a.log").write_text(f"a leader 1\n{line}\n")
    (trace,) = dscheck.verify(log, pattern=pattern).traces
    notes = " ".join(trace.notes).replace(f"{tmp_path}/", "")
    assert quoted in notes
    assert ("outside the groups" in notes) == bool(quoted)


@pytest.mark.parametrize(
    ("variable", "line", "is_accepted"),
    [
        ("group", "node=a action=take group=None", False),
        ("owner", "node=a action=take f=None owner=None", False),
        ("owner", "node=a action=take owner=None owner=a", True),
        ("owner", "job{owner=a}: node=a action=take owner=None", True),
    ],
)
def test_no_null_of_a_variable_is_dropped_silently(tmp_path, variable, line, is_accepted):
    (log := tmp_path / "a.log").write_text(f"INFO {line}\n")
    (spec := tmp_path / "a.dsc").write_text(
        f"protocol P\nprocess Node[2]:\n    var {variable}: Node? = none\n    action take:\n        {variable} = self\n"
    )
    (trace,) = dscheck.verify(log, spec=spec).traces
    assert (trace.outcome == "accepted") == is_accepted
    assert (f"two values to `{variable}`" in " ".join(trace.notes)) == is_accepted


def test_a_null_result_beside_a_value_is_noted_in_any_spelling(verified):
    lines = ["node=a kind=invoke f=write value=1", "node=a kind=ok", "node=b kind=invoke f=read"]
    assert "such as '_result=null'" in verified([*lines, "node=b kind=ok value=1 _result=None"])[1]
