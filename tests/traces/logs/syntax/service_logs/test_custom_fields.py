"""What a collector stores beside a message is merged into one event, or the result says that it was not."""

import json
import random

import pytest

from dscheck.traces.logs.syntax.times.timestamps import TimeDefaults
from tests.support.fixtures.export_records import COLUMNS, START, WITH_SPEC, WITHOUT_SPEC, entry, event, results
from tests.support.fixtures.log_files import as_log, table
from tests.support.fixtures.log_reading import one, refused

DOCKER = '{"log":"x","stream":"stdout","role":"leader","term":"2"}'
PATTERN = r"(?<node>\w+) is (?<role>\w+)"


def journal(**fields):
    return as_log([entry("A", 1, 0), entry("A", 2, 1, **fields)])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"MESSAGE": '{"peers": ["a', "ROLE": "leader"}, "damaged"),
        ({"MESSAGE": "state=running", "STATE": "leader"}, "another value"),
        ({"MESSAGE": "kind=Pod", "KIND": "recv"}, "another value"),
        ({"MESSAGE": "x\nkey=y", "KIND": "invoke", "F": "read"}, "further line"),
        ({"MESSAGE": "x", "ROLE": ""}, "empty"),
        ({"MESSAGE": "x", "NEW_ROLE": None}, "--all"),
        ({"MESSAGE": "x", "_ROLE": "leader"}, "outside its messages"),
        ({"MESSAGE": "x", "SYSLOG_RAW": "<6>x\0 role=leader"}, "outside its messages"),
        ({"MESSAGE": '{"fields": {"x": 1}}', "FIELDS": '{"role": "leader"}'}, "another value"),
        ({"MESSAGE": "detail=x", "DETAIL": "became leader"}, "another value"),
    ],
    ids=range(10),
)
def test_fields_that_are_not_merged_prevent_acceptance(fields, words):
    assert words in "".join(one(journal(**fields), **WITHOUT_SPEC).unparsed)


@pytest.mark.parametrize(
    "fields",
    [
        {"MESSAGE": "role=candidate\nrole=leader", "NODE": "a", "LOGGER": "raft"},
        {"MESSAGE": f"x\n{DOCKER}", "LOGGER": "raft"},
        {"MESSAGE": "x\nTraceback (most recent call last):\n  f(key=key)\nKeyError: term=3", "ROLE": "leader"},
        {"MESSAGE": "role=leader", "SYSLOG_RAW": "<6>db: role=leader \n"},
    ],
    ids=["batch", "docker", "traceback", "raw"],
)
def test_ordinary_messages_are_read(fields):
    trace = one(journal(**fields), **WITHOUT_SPEC)
    assert (trace.unparsed, trace.events[-1].place.line, trace.events[-1].role) == ((), 2, "leader")


@pytest.mark.parametrize(("role", "is_doubted"), [("leader", True), ("follower", False)])
def test_a_custom_field_may_contradict_a_pattern(role, is_doubted):
    text = as_log([entry("A", 1, 0, MESSAGE="b is follower", ROLE=role)])
    assert bool(one(text, "journald", pattern=PATTERN).unparsed) == is_doubted


@pytest.mark.second_tier
def test_a_message_with_custom_fields_is_one_whole_event_or_unknown():
    generator = random.Random(1)
    fields = {"lock": "L", "hold": "true", "lc": "7"}
    for _ in range(300):
        custom = dict(generator.sample(sorted(fields.items()), generator.randint(1, 3)))
        parts = [f"{key}={value}" for key, value in fields.items() if key not in custom]
        parts += generator.choices(["done", "retry=3", "lock=M", "hold=false", '{"a": ["', ""], k=2)
        generator.shuffle(parts)
        message = "".join(part + generator.choice(" \n") for part in parts)
        trace = one(journal(MESSAGE=message, **{key.upper(): value for key, value in custom.items()}))
        read = [(step.lock, step.holds) for step in list(trace.events)[1:]]
        assert trace.unparsed or read == [("L", True)], (message, custom)


ANY_TEXT = "(?<text>.*)"
SPLIT = {"_LINE_BREAK": "line-max"}


def messages(*entries):
    return as_log(entry("A", at + 1, at, MESSAGE=text, **fields) for at, (text, fields) in enumerate(entries))


@pytest.mark.parametrize(
    ("entries", "words"),
    [
        ([("\nup", {"ROLE": "leader"})], "does not read"),
        ([("Traceback (most recent call last):", {}), ("  up", {"ROLE": "leader"})], "does not read"),
        ([("up", {"ROLE": ""})], "empty"),
        ([("up", {"ACTION": "inc", "OWNER": None})], "--all"),
    ],
    ids=["blank", "traceback", "empty", "omitted"],
)
def test_a_pattern_loses_no_custom_field(entries, words):
    text = messages(("up", {"ROLE": "follower"}), *entries)
    assert words in "".join(one(text, "journald", pattern=ANY_TEXT, **WITH_SPEC).unparsed)


@pytest.mark.parametrize("message", ["", "  at Main.run(Main.java:1)"])
def test_a_pattern_need_not_match_blank_messages_or_stack_traces(message):
    trace = one(messages(("a is leader", {}), (message, {"IMAGE_NAME": "db"})), "journald", pattern=PATTERN)
    assert (trace.unparsed, len(trace.events)) == ((), 1)


def test_a_whole_last_message_must_match_the_pattern():
    text = messages(("a is leader", {}), ("b became leader", {})).rstrip()
    assert "does not match" in refused(text, "journald", pattern=PATTERN).message


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "options",
    [
        {"pattern": r"(?:(?<node>\w+) won (?<term>\d+))?.*"},
        {"mapping": "node = @container\nterm = @text\n  /won (\\d+)/ -> \\1\n"},
        {"mapping": "pattern = (?<line>.*)\nnode = @container\nterm = line\n  /won (\\d+)/ -> \\1\n"},
    ],
    ids=["pattern", "rules", "both"],
)
@pytest.mark.parametrize(("start", "end"), [("b won 1", "2"), ("b w", "on 12"), ("b is idl", "e")])
def test_a_split_line_is_doubted_if_the_user_reads_it_as_an_event(options, start, end):
    trace = one(messages(("a won 12", {}), (start, SPLIT), (end, {})), "journald", **options)
    assert ("only a part" in "".join(trace.unparsed)) == ("won" in start + end)


def test_a_wrapper_may_have_a_member_with_an_internal_name():
    wrapper = json.dumps({"log": "10:00:00 x", "stream": "stdout", "term": 2, "@assumptions": 3})
    assert len(one(as_log([event(1), event(2, message=wrapper)])).events) == 2


def test_the_group_event_is_an_action_on_further_lines_too():
    trace = one(messages(("\ninc", {"NODE": "n1"})), "journald", pattern=r"(?<event>\w+)", **WITH_SPEC)
    assert trace.events[0].node == "n1"


def test_a_spec_may_need_any_custom_field_of_an_unread_line():
    text = messages(("up", {"EVENT": "inc"}), ("\nup", {"EVENT": "inc", "OWNER": "3"}))
    trace = one(text, "journald", pattern=ANY_TEXT, **WITH_SPEC)
    assert "custom field 'event'" in "".join(trace.unparsed)


WRITE = {"kind": "invoke", "f": "write"}


def test_tagged_values_are_decoded_in_custom_fields_too():
    fields = WRITE | {"value": {"#set": [2, 1]}}
    inside, beside = (
        one(as_log([event(1, message=json.dumps(fields))])),
        one(as_log([event(1, message="x", **fields)])),
    )
    assert inside.events[0].value == beside.events[0].value


def test_a_response_with_a_message_of_its_own_is_still_a_page():
    response = {"events": [event(1)], "nextToken": "x", "message": "OK", "timestamp": START}
    assert "nextToken" in "".join(one(as_log([response])).unparsed)


def test_the_stream_of_a_query_is_not_an_unread_member():
    assert "Unread" not in " ".join(one(results({"@message": "role=leader", "@logStream": "a"})).notes)


def test_unordered_events_of_a_pattern_prevent_acceptance():
    times = [(0, "a true"), (1, "b true"), (0, "a false")]
    text = as_log(event(at, time, message=message) for at, (time, message) in enumerate(times))
    trace = one(text, "cloudwatch", pattern=r"(?<node>\w+) (?<hold>true|false)")
    assert "order within" in "".join(trace.unparsed)


@pytest.mark.second_tier
def test_a_long_message_is_read_from_csv():
    assert len(one(table([event(1), event(2, 1, message="." * 131_073)], COLUMNS)).events) == 1


def forwarded(**marks):
    return as_log([event(1, message=json.dumps({"log": "role=leader term=1", "source": "stdout"} | marks))])


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        messages(("value=1", SPLIT | {"KIND": "invoke", "F": "write"}), ("2", {})),
        messages(("value=1", SPLIT), ("2", {"KIND": "invoke", "F": "write"})),
        messages(("\x1b[1mrole\x1b[0m=leader \x1b[1mterm\x1b[0m=1", SPLIT), ("2", {})),
        messages(("f=read return=5 call=3 result=1", SPLIT), ("2", {})),
        messages(("role=Role.LEA", SPLIT), ("DER", {})),
        messages(("role=leader term=1", {"CONTAINER_PARTIAL_LAST": "false"}), ("2", {})),
        forwarded(partial_last="false"),
        forwarded(partial_message=True),
        forwarded(logtag="P:x"),
    ],
    ids=range(9),
)
def test_no_event_is_read_from_a_part_of_a_line(text):
    assert "split" in "".join(one(text, **WITHOUT_SPEC).unparsed)


def test_a_split_line_without_an_event_may_have_custom_fields():
    text = messages(("role=leader", {}), ("GET role=admin", SPLIT | {"IMAGE_NAME": "db"}), ("istrator", {}))
    assert one(text, **WITHOUT_SPEC).unparsed == ()


def test_colours_are_removed_from_custom_fields():
    trace = one(journal(MESSAGE="x", ROLE="\x1b[1mleader\x1b[0m", TERM="\x1b[1m2\x1b[0m"))
    assert (trace.events[1].role, trace.events[1].term, trace.unparsed) == ("leader", 2, ())


def test_colours_do_not_hide_unordered_events():
    times = [(0, "true"), (1, "true"), (0, "false")]
    text = as_log(event(at, time, message=f"hold\x1b[0m={value}") for at, (time, value) in enumerate(times))
    assert "order within" in "".join(one(text).unparsed)


@pytest.mark.parametrize(("at", "hour"), [("", 11), ("@", 10)])
def test_only_logs_insights_implies_utc(at, hour):
    row = {f"{at}timestamp": f"2025-03-14 {hour}:00:00.000", f"{at}message": "role=leader", "logStreamName": "a"}
    trace = one(table([row], list(row)), mapping="time_zone = +01:00\n")
    same = one(as_log([event(1, timestamp=1_741_946_400_000)]))
    assert trace.events[0].time == same.events[0].time


def unordered(first, second):
    listed = [(0, first), (1, "node=z role=follower"), (0, second)]
    return as_log(event(at, time, message=message) for at, (time, message) in enumerate(listed))


def in_streams(*texts):
    return as_log(event(at, message=text, logStreamName=f"s{at}") for at, text in enumerate(texts))


WON = {"pattern": r"(?<node>\w+) won (?<term>\d+)"}
HELD = {"pattern": r"(?<node>\w+) (?<hold>true|false)"}


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "options", "words"),
    [
        (unordered("node=a term=3", "node=a term=2"), {}, "order within"),
        (unordered("node=a State=Primary", "node=a LC=2"), {}, "order within"),
        (in_streams("a true", "a false"), HELD, "order within"),
        (as_log({"events": [event(at, message=f"a won {at}") for at in ats]} for ats in ([2], [3, 2])), WON, "within"),
        (as_log(event(at, message=f"a won {at}", ingestionTime=START - at) for at in (2, 3)), WON, "order within"),
        (messages(("node=a LC=1", SPLIT), ("2", {})), {}, "split"),
        (messages(("node=a lc=1", {}), ("node=a L", SPLIT), ("C=2", {})), {}, "split"),
        (messages(("node=a role=follower", {}), ("hold=", SPLIT), ("1 node=a", {})), {}, "split"),
        (journal(MESSAGE="x", ROLE="leader", _TERM="1"), {}, "outside its messages"),
        (as_log([event(1, message="a won 2", **{"@term": 1})]), WON, "outside its messages"),
    ],
    ids=range(10),
)
def test_a_doubt_follows_what_the_reader_made_of_the_line(text, options, words):
    trace = one(text, "journald" if "__CURSOR" in text else "cloudwatch", **options, **WITHOUT_SPEC)
    assert words in "".join(trace.unparsed)


@pytest.mark.second_tier
def test_a_split_line_with_an_event_is_doubted_wherever_it_is_cut():
    generator = random.Random(1)
    events = ["LC=12", "New_Role=Primary", "Term=12", 'extra={"lc":12}', "raft.term=12", "Seq=12", "Lock=ab"]
    for _ in range(300):
        pair = generator.choice([*events, "user=12", "done"])
        whole = f"node=a {'x=y ' * generator.choice([0, 400])}{pair}"
        cut = generator.randrange(len(whole) - len(pair), len(whole))
        trace = one(messages(("node=a role=follower", {}), (whole[:cut], SPLIT), (whole[cut:], {})), **WITHOUT_SPEC)
        assert trace.unparsed or pair not in events, (pair, cut)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("texts", "words"),
    [
        (["kind=invoke f=write key=x value=ab[Truncated...]"], "truncated"),
        (["LC=3 body=ab[Truncated...]"], "truncated"),
        (["role=follower", '{"log":"role=leader term=2 ab[Truncated...]'], "truncated"),
        ([" role=leader term=1".rjust(262_118), "2"], "split"),
        (["role=follower", '{"log":"role=lea","_p":"P"}', '{"log":"der term=2","_p":"F"}'], "split"),
    ],
    ids=["value", "clock", "wrapper", "longest", "no stream"],
)
def test_a_cut_cloudwatch_event_prevents_acceptance(texts, words):
    text = as_log(event(at, at, message=message) for at, message in enumerate(texts))
    assert words in "".join(one(text, "cloudwatch", **WITHOUT_SPEC).unparsed)


def stamped(*messages):
    """Return the trace of messages at some milliseconds after a whole minute, for which `@` stands in their text."""
    minute = "2023-11-14T22:14:"
    records = (
        {"logStreamName": "a", "timestamp": 1_700_000_040_000 + at, "message": text.replace("@", minute)}
        for at, text in messages
    )
    return one(as_log(records), "cloudwatch", **WITHOUT_SPEC)


@pytest.mark.parametrize(
    ("messages", "gaps"),
    [
        ([(0, "@00.000Z lc=1\n@05.000Z lc=2\nlc=3"), (6000, "lc=4")], [5000, 5000, 6000]),
        ([(0, "10:00:00.000 lc=1\n10:20:00.000 lc=2")], [1_200_000]),
        ([(0, "@00.100Z lc=1"), (1000, "@01.900Z lc=2")], [1800]),
        ([(0, "lc=1"), (5300, "@01Z lc=2\n@05Z lc=3")], [1999, 5300]),
    ],
    ids=["further lines", "no zone", "whole seconds", "collected at the end"],
)
def test_a_line_is_not_dated_by_an_earlier_line_or_a_rounded_time(messages, gaps):
    first, *later = stamped(*messages).events
    assert [(each.time - first.time) // 10**6 for each in later] == gaps


def collected_late(first, second, **options):
    text = f"timestamp,message,logStreamName\n{first},lc=1,a\n{second},2023-11-14 22:14:02.000 lc=2,a\n"
    return one(text, "cloudwatch", **options, **WITHOUT_SPEC)


@pytest.mark.parametrize(
    "form", ["170000004{}", "170000004{}000000", "170000004{}000.0", "2023-11-14 22:14:0{}.000"], ids=range(4)
)
def test_a_line_corrects_the_time_of_collection_in_any_layout(form):
    first, second = collected_late(form.format(0), form.format(8), times=TimeDefaults(zone="Europe/Berlin")).events
    assert (second.time - first.time) // 10**9 == 2


def forwarded(time):
    return json.dumps({"log": "lc=2\n", "stream": "stdout", "time": time})


@pytest.mark.parametrize(
    ("time", "gap"), [("@00.500Z", 500), ("2023-11-14T23:14:09.500000000+01:00", 9500), ("@02Z", 2300)]
)
def test_the_time_of_a_container_runtime_replaces_that_of_cloudwatch(time, gap):
    first, second = stamped((0, "lc=1"), (2300, forwarded(time))).events
    assert (second.time - first.time) // 10**6 == gap


def test_logs_that_lambda_dropped_prevent_acceptance():
    report = '{"type":"platform.logsDropped","record":{"droppedBytes":12345,"droppedRecords":123}}'
    assert "lines were lost" in "".join(stamped((0, "lc=1"), (1, report)).unparsed)


def test_the_message_id_of_a_service_is_a_custom_field():
    assert one(journal(MESSAGE="kind=recv", MESSAGE_ID="m7")).events[1].msg == "m7"


@pytest.mark.second_tier
@pytest.mark.parametrize("key", ["time", "ts", "t", "asctime"])
def test_a_custom_time_does_not_date_further_lines_with_their_own(key):
    message = "2023-11-14T22:14:00.000Z lc=1\nlc=2\n2023-11-14T22:14:05.000Z lc=3\nlc=4"
    record = event(1, timestamp=1_700_000_040_000, message=message) | {key: "2023-11-14T22:14:00.000Z"}
    first, *later = one(as_log([record]), **WITHOUT_SPEC).events
    assert [(each.time - first.time) // 10**9 for each in later] == [0, 5, 5]


def test_a_custom_time_does_not_hide_the_time_key_of_a_further_line():
    text = journal(MESSAGE="lc=1\nlc=2 time=2030-01-01T00:00:05Z", TS="2030-01-01T00:00:00Z")
    _, first, second = one(text, **WITHOUT_SPEC).events
    assert (second.time - first.time) // 10**9 == 5


ACQUIRED = "I1114 22:14:02.000000       1 leaderelection.go:258] successfully acquired lease ns/l"
IN_JSON = '{"ts":"2023-11-14T22:14:02.000Z","msg":"successfully acquired lease ns/l"}'


def exported(*messages):
    """Return an export of pairs of a stream and a message, which were collected from 22:14:08 on."""
    start = 1_700_000_048_000
    return as_log(
        [event(at, timestamp=start + at, logStreamName=name, message=text) for at, (name, text) in enumerate(messages)]
    )


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("record", "second"),
    [
        ({"log": ACQUIRED}, 2),
        ({"log": IN_JSON}, 2),
        ({"log": f"2023-11-14T22:14:07.000000001Z stderr F {ACQUIRED}"}, 2),
        ({"message": ACQUIRED, "timestamp": "2023-11-14T22:14:07.000Z"}, 2),
        ({"MESSAGE": ACQUIRED, "_HOSTNAME": "a"}, 2),
        ({"level": "info", "ts": "2023-11-14T22:14:07.000Z", "msg": ACQUIRED}, 7),
        ({"data": ACQUIRED}, 8),
    ],
    ids=range(7),
)
def test_a_forwarded_line_corrects_the_time_of_collection(record, second):
    trace = one(exported(("a", json.dumps(record))))
    assert trace.events[0].time // 10**9 % 60 == second


@pytest.mark.second_tier
@pytest.mark.parametrize("writers", [[("s", "a"), ("s", "b")], [("a", "localhost"), ("b", "localhost")]])
def test_a_named_mapping_tells_apart_streams_and_the_hosts_in_syslog_prefixes(writers):
    trace = one(exported(*((stream, f"Nov 14 22:14:02 {host} ks[7]: {ACQUIRED}") for stream, host in writers)))
    assert [each.node for each in trace.events] == [f"{stream}/{host}/ks" for stream, host in writers]


@pytest.mark.second_tier
@pytest.mark.parametrize("tag", ["a ks", "a ks[7]", "a ks@1[7]", "a (ks)[7]", "debug ks[7]"])
@pytest.mark.parametrize(
    "line", [ACQUIRED, "2023-11-14 22:14:02,000 INFO: no action. I am (a), a secondary"], ids=[0, 1]
)
def test_the_timestamp_after_any_syslog_prefix_corrects_the_time_of_collection(tag, line):
    assert one(exported(("a", f"Nov 14 22:14:07 {tag}: {line}"))).events[0].time // 10**9 % 60 == 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "second"),
    [
        ("1.7000000421e+09\tINFO\tsuccessfully acquired lease ns/l", 2),
        ("Nov 14 22:14:07 a ks[7]: 1.7000000421234567e+09\tINFO\tsuccessfully acquired lease ns/l", 2),
        ('1.7000000421e+09\tINFO\tx\t{"role": "leader"}', 2),
        ('Nov 14 22:14:07 a ks: {"ts":1.7000000421e+09,"msg":"successfully acquired lease ns/l"}', 7),
    ],
    ids=range(4),
)
def test_a_unix_time_with_an_exponent_corrects_the_time_of_collection(line, second):
    trace = one(exported(("a", line)))
    assert trace.events[0].time // 10**9 % 60 == second


def collected(collector, messages):
    """Return the messages as a collector stores them, from 22:14:08 on."""
    times = [f"2023-11-14T22:14:08.{at:03}000001Z" for at in range(len(messages))]
    pairs = list(zip(times, messages, strict=True))
    return {
        "cloudwatch": exported(*(("a", text) for text in messages)),
        "journald": as_log(
            [
                {"__REALTIME_TIMESTAMP": f"1700000048{at:03}000", "_HOSTNAME": "a", "MESSAGE": text}
                for at, text in enumerate(messages)
            ]
        ),
        "cri": "".join(f"{time} stdout F {text}\n" for time, text in pairs),
        "timestamps": "".join(f"{time} {text}\n" for time, text in pairs),
        "docker": as_log([{"log": f"{text}\n", "stream": "stdout", "time": time} for time, text in pairs]),
    }[collector]


@pytest.mark.parametrize("source", ["seconds(@time)", "@time"])
def test_counting_the_collectors_times_applies_no_rule_of_another_kind(source):
    mapping = f"role = role\nts = at\nsend.ts = {source}\n"
    notes = one(exported(("a", "at=5 role=leader")), "cloudwatch", mapping=mapping).notes
    assert f"mapping:3: no record has a value for `send.ts = {source}`." in notes


def test_a_quoted_number_of_matches_shows_an_incomplete_query():
    response = json.loads(results({"@message": "role=leader"})) | {"statistics": {"recordsMatched": "9.0"}}
    assert "only 1 of the 9" in "".join(one(as_log([response])).unparsed)
