"""Exports that overlap, repeat records, or were joined."""

import json

import pytest

from dscheck.traces.logs.syntax.read_options import ReadNeeds
from tests.support.fixtures.export_records import COLUMNS, START, WITH_SPEC, WITHOUT_SPEC, entry, event, results
from tests.support.fixtures.log_files import as_log, table
from tests.support.fixtures.log_reading import one, refused


def responses(*terms):
    return as_log({"events": list(map(event, listed))} for listed in terms)


def query(*fractions):
    rows = [{"@timestamp": f"2025-03-14 10:00:00.{digits}", "@message": f"node=a lc={digits}"} for digits in fractions]
    return table(rows, ["@timestamp", "@message"])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "words"),
    [
        (responses([2], [3, 2]), "order within"),
        (as_log([event(2, ingestionTime=START + 9), event(3, ingestionTime=START + 1)]), "order within"),
        (query("500", "5"), "order within"),
        (as_log([event(1), event(2, 1, message='{"stream":"stdout","log":"role=leader","log":"x"}')]), "two values"),
        (as_log([entry("A", 5, 0), entry("B", 1, 1), entry("A", 3, 2)]), "precedes"),
        (as_log([entry("A", 1, 0), entry("A", 1, 0, TERM="1")]), "other values"),
    ],
    ids=["overlap", "ingestion", "digits", "forwarded", "sequences", "cursor"],
)
def test_contradictions_prevent_acceptance(text, words):
    assert words in "".join(one(text).unparsed)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        responses([1, 2], [1, 2, 3]),
        responses([1, 2, 1, 2, 3]),
        table([event(1), event(2, 1)], COLUMNS) + table([event(3, 2)], COLUMNS),
        as_log(entry("A", number, number) for number in (1, 2, 2, 3)),
        as_log(entry("A", number, number) for number in (1, 2, 1, 2, 3)),
        as_log(entry("A", number, number) for number in (3, 2, 2, 1)),
    ],
    ids=range(6),
)
def test_repeated_records_count_once(text):
    trace = one(text)
    assert ([event.term for event in trace.events], trace.unparsed) == ([1, 2, 3], ())


def test_a_stray_quote_in_a_header_hides_no_rows():
    assert refused('node,role,term,"note\na,leader,2,x\nb,leader,2,"y"\nb,leader,3,\n').place.line == 1


def wrapped(**members):
    return as_log([event(1), event(2, 1, message=json.dumps({"log": "elected"} | members))])


def test_a_record_with_a_key_called_log_is_no_wrapper():
    trace = one(wrapped(source="raft.go", fields={"role": "leader", "term": 2}))
    assert [event.term for event in trace.events] == [1, 2]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        wrapped(stream="stdout", fields={"role": "leader"}),
        wrapped(stream="stdout", lc=3),
        as_log([entry("A", 1, 0, _LINE_BREAK="pid-change"), entry("A", 2, 1, MESSAGE="0")]),
        as_log([event(1, role="follower", message='{"log":"x","stream":"stdout","role":"leader"}')]),
        as_log(
            entry("A", at, at, KIND="invoke", F="write", MESSAGE=text)
            for at, text in enumerate(["value=a b", '{"value":"a"}'])
        ),
        "b became leader\nnode,role\na,leader\n",
    ],
    ids=["nested", "clock", "split", "conflict", "cut", "title"],
)
def test_unread_events_prevent_acceptance(text):
    assert one(text).unparsed


@pytest.mark.parametrize("rule", ["----,----", ":-:,--:", "====,===="])
def test_a_rule_below_the_header_is_no_event(rule):
    trace = one(f"node,role\n{rule}\na,leader\n")
    assert (len(trace.events), trace.skipped) == (1, 1)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("column", "cell"), [("lc", "5"), ("term", "5"), ("vc.a", "5"), ("vc", "[5]"), ("action", "go")]
)
def test_a_sparse_row_above_the_header_is_no_title(column, cell):
    assert one(f"a,{cell},,,\nnode,{column},x,y,role\nb,,,,\n", needs=ReadNeeds(unread=frozenset())).unparsed


def test_typed_fields_may_stand_beside_text():
    assert one(wrapped(stream="stdout", role="leader", term=2, pid=7)).events[1].term == 2


def test_custom_fields_have_no_types_whatever_the_message():
    entries = [
        entry("A", at, at, KIND="invoke", F="write", VALUE="1", MESSAGE=text) for at, text in enumerate(["x", "{}"])
    ]
    assert [event.value for event in one(as_log(entries)).events] == [1, 1]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        "host,role,term,host\na,leader,2,x\nb,leader,2,x\n",
        "client,op,value,start,end,start\na,write,1,1,2,1\nb,read,,5,6,0\n",
        'node,vc,vc.a\na,"{""a"":1}",2\n',
        "timestamp,message,logStreamName,,\n1741946400000,role=follower,a,role=leader,\n",
        "__CURSOR=s=A;i=1\n_HOSTNAME=a\nMESSAGE=role=leader\n\n__CURSOR=s=A;i=2\n_HOSTNAME=b\n",
    ],
    ids=["node", "call", "clock", "unnamed", "cut"],
)
def test_lost_cells_and_fields_prevent_acceptance(text):
    assert one(text).unparsed


@pytest.mark.parametrize("text", ["host,role,host\na,leader,a\n", 'node,vc,vc.a,vc.b\na,"{""a"":1}",1,0\n'])
def test_columns_may_agree(text):
    assert not one(text).unparsed


@pytest.mark.parametrize("fields", [{"VARS": '{"x":1}'}, {"LC": "1"}, {"NEW_TERM": "1"}, {"EXTRA": '{"lc":1}'}])
def test_custom_fields_record_one_event(fields):
    assert len(one(as_log([entry("A", 1, 0, MESSAGE="x\ny\nretry=3", ACTION="go", **fields)])).events) == 1


def test_an_event_in_a_further_line_has_the_custom_fields():
    assert one(as_log([entry("A", 1, 0, MESSAGE="x\nrole=leader", TERM="2")])).events[-1].term == 2


@pytest.mark.parametrize("message", ["\nacquired", "TimeoutError: x", "acquired key="])
def test_records_may_share_a_line(message):
    first = {"@message": "Traceback (most recent call last):", "lock": "L", "hold": "false"}
    trace = one(results(first, {"@message": message, "lock": "L", "hold": "true"}))
    assert [event.holds for event in trace.events] == [False, True]


@pytest.mark.parametrize("fields", [{"Lock": "L", "Hold": "true"}, {"extra": '{"lock":"L","hold":true}'}])
def test_custom_fields_are_read_like_those_of_the_message(fields):
    assert [event.holds for event in one(results({"@message": "x\ny"} | fields)).events] == [True]


def forwarded(*parts):
    return as_log([event(1), *(event(at, at, **part) for at, part in enumerate(parts, 2))])


def fluent(log, stream="stdout", **members):
    return {"message": json.dumps({"log": log, "stream": stream} | members)}


def cri(text, stream="a"):
    return {"message": f"2025-03-14T10:00:00.1Z stdout {text}", "logStreamName": stream}


def interleaved(part, other, rest):
    messages = ["role=follower", "x rol", "noise", "e=leader"]
    return as_log(entry("A", at, at, MESSAGE=messages[at], **more) for at, more in enumerate([{}, part, other, rest]))


FULL_PART = " rol".rjust(16384, "x")
OUT = {"CONTAINER_NAME": "db", "PRIORITY": "6"}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        forwarded({"message": FULL_PART}, {"message": "e=leader"}),
        forwarded(fluent(FULL_PART), fluent("e=leader\n")),
        forwarded(fluent("x rol", _p="P"), fluent("noise", "stderr"), fluent("e=leader")),
        forwarded(cri("P x rol"), cri("F noise", "b"), cri("F e=leader")),
        interleaved({"_LINE_BREAK": "line-max", "_STREAM_ID": "1"}, {}, {"_STREAM_ID": "1"}),
        interleaved(OUT | {"CONTAINER_PARTIAL_MESSAGE": "true"}, OUT | {"PRIORITY": "3"}, OUT),
    ],
    ids=["awslogs", "json-file", "stderr", "streams", "journal", "container"],
)
def test_parts_are_joined_within_their_channel(text):
    assert "only a part" in "".join(one(text).unparsed)


@pytest.mark.parametrize(
    "text",
    [
        as_log([{"events": [event(1)], "Events": [event(2)]}]),
        as_log([{"events": [event(1)]}, {"messageType": "CONTROL_MESSAGE", "logEvents": [event(2)]}]),
        "b;leader;2\nnode,role,term\na,leader,2\n",
    ],
    ids=["member", "control", "separator"],
)
def test_events_beside_the_records_prevent_acceptance(text):
    assert one(text).unparsed


@pytest.mark.parametrize("text", [as_log([entry("A", 1, 0)]), "__CURSOR=s=A;i=1\n_HOSTNAME=a\nMESSAGE=role=leader\n\n"])
def test_the_last_cursor_may_be_shown(text):
    trace = one(f"{text}-- cursor: s=A;i=1\n")
    assert (trace.unparsed, trace.skipped) == ((), 1)


def test_a_custom_role_does_not_account_for_a_further_line():
    journal = as_log([entry("A", 1, 0, MESSAGE="x\nbecame leader", ROLE="leader", TERM="2")])
    assert one(journal, needs=ReadNeeds(unread=frozenset({"other"}))).unparsed


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "words"),
    [
        (as_log([entry("A", 1, 0), entry("A", 2, 1, MESSAGE="elected", EXTRA=None)]), "--all"),
        (
            (
                "__CURSOR=s=A;i=1\n_HOSTNAME=h\nMESSAGE=role=leader\n"
                "__CURSOR=s=A;i=2\n_HOSTNAME=h\nCONTAINER_NAME=b\nMESSAGE=role=leader\n\n"
            ),
            "two entries",
        ),
        (as_log([{"events": [event(1)], "message": "node=b role=leader term=1"}]), "outside its messages"),
        (as_log([event(1, hold=False, message='{"log":"x","stream":"stdout","lock":"L","hold":true}')]), "two values"),
        (as_log([entry("A", 1, 0, MESSAGE='{"log":"x","stream":"stdout","role":"a"}', ROLE="leader")]), "two values"),
        ("node,role,term\na,leader,2\n,,3\n", "no node"),
        ("node,role,term,reported_leader\na,leader,2,\n,,2,c\n", "no node"),
        ("client,op,result,start,end\n1,get,7,3,4\n,,9,5,6\n", "no node"),
    ],
    ids=["omitted", "joined", "member", "false", "docker", "term", "report", "operation"],
)
def test_values_that_reach_no_event_prevent_acceptance(text, words):
    assert words in "".join(one(text, **WITHOUT_SPEC).unparsed)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        as_log([entry("A", 1, 0, MESSAGE="action=inc", OWNER=None)]),
        as_log([entry("A", 1, 0, MESSAGE="\naction=inc", VARS='{"x":1}')]),
        as_log([entry("A", 1, 0, MESSAGE="x\nvars.x=1", ACTION="inc")]),
        "node,action,x\na,inc,1\n,,7\n",
    ],
    ids=["omitted", "blank", "action", "row"],
)
def test_doubtful_steps_matter_only_with_a_spec(text):
    assert one(text, **WITH_SPEC).unparsed
    assert not one(text, **WITHOUT_SPEC).unparsed


@pytest.mark.parametrize("message", ["role=leader", '{"log":"x","stream":"stdout","role":"leader"}'])
def test_an_empty_cell_of_an_export_is_absent(message):
    trace = one(table([event(1, message=message)], [*COLUMNS, "role"]))
    assert ([event.role for event in trace.events], trace.unparsed) == (["leader"], ())


def test_the_cursor_may_follow_indented_entries():
    assert one(as_log([entry("A", 1, 0)], indent=1) + "-- cursor: s=A;i=1\n").skipped == 1
