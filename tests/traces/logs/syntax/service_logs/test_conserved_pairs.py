"""Each pair of a line reaches its event, or the result names it."""

import json
import random
from collections import defaultdict

import pytest

import dscheck
from dscheck.traces.logs.syntax.json_text import repeated_keys

READ = ("node=a kind=invoke f=write key=x value=1", "node=a kind=ok", "node=b kind=invoke f=read key=x")
PLACES = ("outer", "inner", "pairs", "extra", "attributes", "object", "fields", "span", "envelope")


@pytest.fixture
def verified(tmp_path):
    """Verify a line as the end of a read of 1, or as a step that sets an optional variable to its node."""

    def verify(line, variable=None):
        (log := tmp_path / "a.log").write_text("\n".join((*(() if variable else READ), line, "")))
        (spec := tmp_path / "a.dsc").write_text(
            f"protocol P\nprocess Node[2]:\n    var {variable}: Node? = none\n"
            f"    action take:\n        {variable} = self\n"
        )
        (trace,) = dscheck.verify(log, spec=variable and spec).traces
        return trace.outcome, " ".join(trace.notes)

    return verify


def line_with(start, given):
    """Return a line that has each key and value in its place."""
    places = defaultdict(list)
    for place, key, value in given:
        places[place].append((key, value))

    def pairs(place):
        return " ".join(f"{key}={value}" for key, value in places[place])

    def members(place, *more, spell=json.dumps):
        return "{" + ", ".join([*(f"{spell(key)}: {spell(value)}" for key, value in places[place]), *more]) + "}"

    spans = "".join(f"{place}{{{pairs(place)}}}:" for place in ("outer", "inner") if places[place])
    line = f"INFO {spans} {start} {pairs('pairs')} extra={members('extra')}"
    line += f" attributes={members('attributes', spell=repr)}"
    nested = [f'"fields": {members("fields")}'] if places["fields"] else []
    nested += ['"span": ' + members("span", '"name": "s"')] if places["span"] else []
    if nested or places["object"]:
        line += f" {members('object', *nested)}"
    return f'{{"log":{json.dumps(line)}, "stream": "stdout", {members("envelope")[1:]}' if places["envelope"] else line


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("variable", "fields"),
    [("tz", "ts=2025-03-14T10:00:00 tz=UTC"), ("timezone", "time=10:00:00 timezone=Z"), ("other", '{"other": {}}')],
)
def test_a_field_with_a_second_use_is_compared_with_the_spec(verified, variable, fields):
    assert verified(f"INFO node=a action=take {fields}", variable)[0] != "accepted"


@pytest.mark.second_tier
def test_an_unread_result_is_no_spelling_of_a_mapped_value(tmp_path):
    lines = (*READ, "node=b kind=ok value=1 result=None", "")
    (log := tmp_path / "a.log").write_text("\n".join(lines).replace("value=", "v="))
    (mapping := tmp_path / "a.map").write_text("value = v\n")
    (trace,) = dscheck.verify(log, mapping=mapping).traces
    assert trace.outcome == "accepted"


@pytest.mark.parametrize(
    ("written", "read", "outcome"),
    [
        ("0.30000000000000004", "0.30000000000000004", "accepted"),
        ("0.30000000000000004", "0.3", "rejected"),
        ("1e999", "2e999", "unknown"),
    ],
)
def test_no_number_of_a_python_dict_is_rounded(tmp_path, written, read, outcome):
    lines = (*READ, "node=b kind=ok value=2", "")
    text = "\n".join(lines).replace("value=1", f"{{'value': {written}}}").replace("value=2", f"{{'value': {read}}}")
    (log := tmp_path / "a.log").write_text(text)
    assert dscheck.verify(log).traces[0].outcome == outcome


@pytest.mark.parametrize("more", [{}, {"src": ["app.py", 1]}])
def test_a_native_object_named_other_is_compared_with_the_spec(verified, more):
    assert verified(json.dumps({"node": "a", "action": "take", "other": {"x": 1}, **more}), "other")[0] != "accepted"


@pytest.fixture
def verified_text(tmp_path):
    """Verify a whole log, with the text of a mapping file."""

    def verify(text, rules=None, **options):
        (log := tmp_path / "a.log").write_bytes(text if isinstance(text, bytes) else text.encode())
        (mapping := tmp_path / "a.map").write_text(f"{rules}\n")
        (trace,) = dscheck.verify(log, mapping=rules and mapping, **options).traces
        return trace.outcome, " ".join(trace.notes)

    return verify


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "rules"),
    [
        ('{"level":"info","node":"b","msg":"x","state":"a","state":"leader","state":"running"}', None),
        ('{"level":"info","node":"b","msg":"x","kind":"recv","kind":"Deployment"}', None),
        ('{"level":"info","node":"b","msg":"x","lc":1,"lc":null}', None),
        ("tag=raft node=b role=leader term=1 tag=x tag=y", "keep = tag\n  raft -> true"),
        ('{"tag":"raft","node":"b","role":"leader","term":1,"tag":"x"}', "keep = tag\n  raft -> true"),
        ('{"e":{"t":1},"node":"b","role":"leader","term":1,"e":{}}', "keep = tag\nkeep = e.t"),
    ],
)
def test_a_repeated_key_does_not_hide_an_event(verified_text, line, rules):
    start = "tag=raft node=a role=leader term=1\ntag=raft node=c role=follower term=1\ntag=x tag=y\n"
    assert verified_text(start, rules)[0] == "accepted"
    assert verified_text(f"{start}{line}\n", rules)[0] == "unknown"


def test_keys_that_cannot_be_examined_may_be_repeated():
    text = '{"term":1,"term":2,"x":' + "[" * 100_000 + "]" * 100_000 + "}"
    assert "term" in repeated_keys(text, {"term": 2, "x": []})


def test_a_partial_match_is_found_at_the_end_of_a_long_line(verified_text):
    text = "a leader 1\nb follower 1\n" + "-" * 2500 + " c leader 1\n"
    assert verified_text(text, r"pattern = (?<node>\w) (?<role>\w+) (?<term>\d)", skip_unmatched=True)[0] == "unknown"


@pytest.mark.parametrize(
    ("name", "text", "outcome"),
    [
        ("b.csv", "node,action,x\nNode[1],take,1\n", "accepted"),
        ("b.csv", "node,action,x\nNode[1],take,1\n,,2\n", "unknown"),
        ("b.log", "node=Node[1] action=take\nlast message repeated 2 times\n", "unknown"),
        ("b.log", "node=Node[1] action=take\nseen node=Node[1] observes=true x=2\n", "unknown"),
    ],
)
@pytest.mark.second_tier
def test_the_spec_of_another_file_applies_to_the_reading_of_a_log(tmp_path, name, text, outcome):
    (tmp_path / "a.dsc").write_text(
        "protocol P\nprocess Node[2]:\n    var x: 0..3 = 0\n    action take:\n        x = 1\n"
    )
    (native := tmp_path / "a.jsonl").write_text(
        '{"format":"dscheck-trace/1","spec":"a.dsc"}\n{"node":"Node[0]","action":"take"}\n'
    )
    (log := tmp_path / name).write_text(text)
    assert [trace.outcome for trace in dscheck.verify([log, native]).traces] == [outcome]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "end",
    [
        "b-1 | kind=recv msg_id=1\na-1 | idle\nb-1 | last message repeated 1 time\n",
        "b-1 | kind=recv msg_id=1\nb-1 | {'kind': 'recv', 'msg_id': 2, 'text': '{', 'socket': <socket>}\n",
    ],
)
def test_other_text_does_not_hide_a_lost_event(verified_text, end):
    assert verified_text(f"a-1 | kind=send msg_id=1 peer=b-1\n{end}")[0] == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("before", "members", "written"),
    [
        ("job{value=1}: put", "", 1),
        ("job{Value=1}: put", "", 1),
        ("value=None", ',"value":"1"', "1"),
        ("Value=None", ',"value":"1"', "1"),
        ("value=None", ',"Value":"1"', "1"),
        ("value=None", ',"fields":{"value":"1"}', "1"),
    ],
)
@pytest.mark.parametrize("read", [1, "1"])
def test_the_part_of_a_line_that_gives_a_value_decides_its_type(verified_text, before, members, written, read):
    write = f'INFO {before} {{"node":"a","kind":"invoke","f":"write","key":"x"{members}}}'
    lines = (write, *READ[1:], json.dumps({"node": "b", "kind": "ok", "value": read}), "")
    assert verified_text("\n".join(lines))[0] == ("accepted" if read == written else "rejected")


def then_read(write, read):
    """Return a log in which a line starts a write, and a later read returns a JSON value."""
    return "\n".join((write, *READ[1:], json.dumps({"node": "b", "kind": "ok", "value": read}), ""))


WRITE = "node=a kind=invoke f=write key=x"
WRITE_MEMBERS = '"node":"a","kind":"invoke","f":"write","key":"x"'


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("write", "rules", "written", "other"),
    [
        (WRITE + ' v=None extra={"v":"1"}', "invoke.value = v", "1", 1),
        (WRITE + ' extra={"Value":"1"}', None, "1", 1),
        (WRITE + ' extra={"value":"1"}', 'invoke.value = "v" + value', "v1", 'v"1"'),
        ("INFO v=None {" + WRITE_MEMBERS + ',"span":{"name":"s","v":"1"}}', "invoke.value = v", "1", 1),
        ("INFO [1] put {" + WRITE_MEMBERS + "}", "invoke.value = @logger", 1, "1"),
        ("INFO db: 1 {" + WRITE_MEMBERS + "}", "invoke.value = @text", 1, "1"),
        ("{" + WRITE_MEMBERS + ',"Value":null,"fields":{"Value":1}}', None, 1, 2),
    ],
)
def test_the_rest_of_a_line_does_not_change_the_type_of_a_value(verified_text, write, rules, written, other):
    assert [verified_text(then_read(write, read), rules)[0] for read in (written, other)] == ["accepted", "rejected"]


@pytest.mark.second_tier
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("count", [20, pytest.param(100, marks=pytest.mark.slow)])
def test_a_value_keeps_its_type_wherever_it_stands_among_nulls(verified_text, count, seed):
    choose = random.Random(seed)
    outcomes = set()
    for _ in range(count):
        key = choose.choice(("value", "v"))
        place, *others = choose.sample(PLACES, choose.randint(1, 3))
        written, other = choose.choice(((1, "1"), ("1", 1), (True, "true"), ("true", True), ("[1]", [1])))
        if isinstance(written, str) and place in ("outer", "inner", "pairs"):
            written, other = other, written  # A pair has no way to write this string.
        spelled = (choose.choice((key, key.capitalize())) for _ in PLACES)
        given = [(place, next(spelled), written), *((where, next(spelled), None) for where in others)]
        line, rules = line_with(WRITE, given), "invoke.value = v" if key == "v" else None
        outcome, notes = verified_text(then_read(line, other), rules)
        assert outcome != "accepted" or (place == "envelope" and "read in another way" in notes), line
        outcomes.add(outcome)
    assert "rejected" in outcomes


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "rules"),
    [
        (("node=a kind=send msg_id=1 peer=b", "node=b kind=recv msg_id=1 node=b kind=recv"), "ok.kind = k"),
        ((*READ, "node=b kind=ok f=read value=2 result=1"), "invoke.value = value"),
        ((*(line.replace("key=", "key: ") for line in READ), "node=b kind=ok value=1"), "fail.key = k"),
    ],
)
def test_a_rule_for_one_kind_leaves_the_doubts_about_the_others(verified_text, lines, rules):
    assert verified_text("\n".join((*lines, "")), rules)[0] == "unknown"


SENT = "n=a k=send id=1"
MESSAGES = "node = n\nkind = k\nmsg = id"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("lines", "rules"),
    [
        (('{"n":"a","e":{"c":{"t":1}}}', '{"n":"a","e":{"c":{"t":1},"c":{"t":2}}}'), "node = n\nlc = e.c.t"),
        (('{"n":"a","E":{"t":1}}', '{"n":"a","E":{"t":1,"t":2}}'), "node = n\nlc = e.t"),
        (("n=a c=1", "n=a C=1 C=2"), "node = n\nlc = c"),
        ((f"{SENT} tag=x", "n=b k=recv id=1 tag=x", "Tag=x n=b k=recv id=7 Tag=false"), MESSAGES + "\nkeep = tag"),
        ((SENT, "n=b K=recv id=1 n=b K=recv id=1"), MESSAGES),
        (("node=a kind=send msg_id=1", "node=b Kind=recv msg_id=1 node=b Kind=recv msg_id=1"), None),
        ((then_read("{" + WRITE_MEMBERS + ',"fields":{"e":{"v":2,"v":1}}}', 1),), "invoke.value = e.v"),
        ((then_read("{" + WRITE_MEMBERS + ',"Value":{"v":2,"v":1}}', {"v": 1}),), None),
    ],
)
def test_a_repeated_key_counts_in_any_case_and_anywhere_on_a_path(verified_text, lines, rules):
    assert verified_text("\n".join((*lines, "")), rules)[0] == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("pair", "rules"),
    [
        ('extra={"value":"x term = 1"}', None),
        ("attributes={'value': 'x term = 1'}", None),
        ('e={"v":"x term = 1"}', "invoke.value = e.v"),
    ],
)
def test_padding_inside_a_value_is_kept(verified_text, pair, rules):
    outcomes = [verified_text(then_read(f"{WRITE} {pair}", read), rules)[0] for read in ("x term = 1", "x term=1")]
    assert outcomes == ["accepted", "rejected"]


@pytest.mark.second_tier
@pytest.mark.parametrize("pairs", ["role= leader term=  1", "role=leader,term = 1", "(role = leader, term= 1)"])
def test_padding_after_a_key_is_dropped(verified_text, pairs):
    assert verified_text(f"node=a role=leader term=1\nnode=b {pairs}\n")[0] == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("line", ["node=b extra={'role':'follower'}", "INFO {'node':'b','role':'follower'}"])
def test_an_event_after_an_escaped_line_end_is_no_comment(verified_text, line):
    assert verified_text(f"node=a role=leader term=1\nnode=c role=follower\n{line}#012role=leader\n")[0] == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("members", "outcome"),
    [
        ('"lc":2', "accepted"),
        ('"lc":2,"x":"became leader"', "unknown"),
        ('"lc":2,"x":{"node":"b","lc":0}', "unknown"),
        ('"lc":2,"x":"hold=true","x":"y"', "unknown"),
        ('"lc":2} {"node":"b","lc":0} end={', "unknown"),
    ],
)
def test_an_object_that_was_read_is_no_unread_event(verified_text, members, outcome):
    assert verified_text(f'node=a lc=1\nINFO tick extra={{"node":"a",{members}}}\n')[0] == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize("before", [" ", "\t", ",", ", ", ";", " ["])
@pytest.mark.parametrize(("read", "outcome"), [(7, "accepted"), (8, "rejected")])
def test_a_value_keeps_its_object_after_any_separator(verified_text, before, read, outcome):
    end = "]" if "[" in before else ""
    lines = (
        "ts=0 node=b msg=ready",
        f'ts=1 node=a kind=invoke f=write{before}value=v1:{{"id":7}}{end}',
        "ts=2 node=a kind=ok f=write",
        "ts=3 node=b kind=invoke f=read",
        f'ts=4 node=b kind=ok f=read{before}value=v1:{{"id":{read}}}{end}\n',
    )
    assert verified_text("\n".join(lines), skew=0)[0] == outcome
