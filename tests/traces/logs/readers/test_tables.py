"""The variants of CSV that people, programs and spreadsheets write."""

import csv
import io

import pytest

import dscheck
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from tests.support.fixtures.tiered_cases import one_healthy, repeated

ROWS = (
    ("node", "lock", "hold", "ts"),
    ("a", "L", "true", "2024-03-05T10:00:01Z"),
    ("a", "L", "false", "2024-03-05T10:00:02Z"),
    ("b", "L", "true", "2024-03-05T10:00:03Z"),
)
FIRST = 1_709_632_801_000_000_000
HOUR = 3_600 * 10**9
LAST_OF_MARCH = 1_711_879_200 * 10**9
APRIL = LAST_OF_MARCH + 24 * HOUR
DECIDED = "The operations are sorted by timestamp, assuming that all come from one clock."


def one(text: str | bytes, **options: str) -> Trace:
    (trace,) = read_source(source_of(text, "t"), None, ReadOptions(**options))
    return trace


def written(rows=ROWS, separator=",", end="\n", **options) -> str:
    text = io.StringIO()
    csv.writer(text, delimiter=separator, lineterminator=end, **options).writerows(rows)
    return text.getvalue()


def capitals(rows=ROWS):
    return [tuple(column.title() for column in rows[0]), *rows[1:]]


def changed(column: int, *texts: str):
    return [ROWS[0], *((*row[:column], text, *row[column + 1 :]) for row, text in zip(ROWS[1:], texts, strict=True))]


LOCAL = ("2024/03/05 11:00:01,0+01:00", "2024-03-05 10:00:02", "2024-03-05T10:00:03.000000000000 UTC")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        written(),
        written(end="\r\n"),
        written(end="\r"),
        "\ufeff" + written(),
        written().encode("utf-16"),
        written(separator="\t", end="\r\n").encode("utf-16"),
        written(separator=";"),
        written(separator="|"),
        'sep=;\r\n' + written(separator=";"),
        "sep=^\n" + written(separator="^"),
        written(quoting=csv.QUOTE_ALL),
        written(capitals()),
        written().replace(",", ", "),
        written().replace(",", ' , '),
        written().replace("\n", "\n\n"),
        written() + ",,,\n,,,\n   \n",
        written([*ROWS[:2], ("", "", "", ""), *ROWS[2:]]),
        written([(*row, "") for row in ROWS]),
        written([("" if at == 0 else at, *row) for at, row in enumerate(ROWS)]),
        "Run 5 of March, the second,,\n,,,\n" + written(),
        "exported,2024-03-05\nby,somebody\n\n" + written(),
        written(changed(3, *LOCAL), separator=";"),
        written(changed(2, "TRUE", "FALSE", "True")),
        written([(*row, "remark" if at == 0 else "#N/A") for at, row in enumerate(ROWS)]),
        written(changed(2, "WAHR", "FALSCH", "WAHR"), separator=";"),
        written(changed(3, "05.03.2024 10:00:01", "5.3.2024 10:00:02", "05.03.2024 10:00:03,0"), separator=";"),
    ],
)  # fmt: skip
def test_a_table_is_read_however_it_was_saved(text: str | bytes) -> None:
    events = [(event.node, event.lock, event.holds, event.time) for event in one(text).events]
    assert events == [("a", "L", True, FIRST), ("a", "L", False, FIRST + 10**9), ("b", "L", True, FIRST + 2 * 10**9)]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("times", "read"),
    [
        (("1000", "2000.0", "3E+3"), [1000, 2000, 3000]),
        (("1709632801000.0", "", "1709632802000"), [1709632801000, None, 1709632802000]),
        (("0", "0,5", "1"), [0, 500_000_000, 1_000_000_000]),
        (("0", "5", "5,5"), None),
        (("31/03/2024 10:00", "1/4/2024 10:00:00", "1/4/2024 11:00"), [LAST_OF_MARCH, APRIL, APRIL + HOUR]),
        (("3/31/2024 10:00:00 AM", "4/1/2024 12:00:00 PM", ""), [LAST_OF_MARCH, APRIL + 2 * HOUR, None]),
        (("3/31/2024 10:00", "31/3/2024 11:00", ""), None),
        (("00:01.5", "", ""), None),
        (("1E+3", "2000", "3,0E3"), [1000, 2000, 3000]),
        (("1000", "2E+03", "3000"), [1000, 2000, 3000]),
        (("0,5", "2", "3,125"), [500_000_000, 2_000_000_000, 3_125_000_000]),
        (("1709632801.123456789", "1709632802", "1709632803"), [FIRST + 123_456_789, FIRST + 10**9, FIRST + 2 * 10**9]),
        (("1.500", "2", "3"), None),
        (("1,500", "2", "3"), None),
        (("0.5", "2,500", "3"), None),
        (("1", "2.5", "3"), None),
        (("1.70963E+12", "1.70963E+12", "1.70963E+12"), None),
        (("01/02/2024 10:00", "", ""), None),
        (("5.3.24 10:00", "", ""), None),
        (("2024-03-05 10:00:00", "5", ""), None),
        (("n/a", "", ""), None),
        (("\N{FULLWIDTH DIGIT ONE}", "", ""), None),
    ],
)  # fmt: skip
def test_ambiguous_time_is_rejected_rather_than_misread(times: tuple[str, ...], read: list[int] | None) -> None:
    text = written(changed(3, *times), separator=";")
    if read is not None:
        assert [event.time for event in one(text).events] == read
        return
    with pytest.raises(TraceError) as raised:
        one(text)
    wrong = next(text for text in times if repr(text) in raised.value.message)
    assert raised.value.place.line == times.index(wrong) + 2
    assert raised.value.help


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("node,lock\na\n", "t:2: the row has 1 cells, line 1 names 2 columns"),
        ("\nnode,lock\na,L,x\n", "t:3: the row has 3 cells, line 2 names 2 columns"),
        ("node,Lock,lock\na,L,L\n", "t:1: two columns have the same name: lock"),
        ('node,lock\n"a,L\n', "t:2: the row cannot be read"),
        ("client,op,start,end\na,read,7,5\n", "t:2: the operation ends at 5, before it begins at 7"),
        ("client,op,start,end\na,read,,5\n", "t:2: the operation has an end and no beginning"),
        ("client,op,start,end\na,read,5,6\na,,,\n", "t:3: this is an event, unlike the records before"),
        ("client,op,value,start,end\na,write,1,5,6\nb,read,#NAME?,7,8\n", "t:3: `value` holds #NAME?"),
        ("client,op,start,end,status\na,read,5,6,200\n", "t:2: the operation ended as '200'"),
    ],
)
def test_invalid_table_is_reported(text: str, message: str) -> None:
    with pytest.raises(TraceError) as raised:
        one(text)
    assert str(raised.value).startswith(message)


OPERATIONS = [
    ("0", "put", "k", "a", "", "10", "20"),
    ("1", "get", "k", "", "a", "12", ""),
    ("2", "get", "k", "", "b", "21", "30"),
]
AS_EVENTS = [
    ("0", "invoke", "put", "a", 10, 2),
    ("1", "invoke", "get", None, 12, 3),
    ("1", "info", "get", "a", 12, 3),
    ("0", "ok", "put", None, 20, 2),
    ("2", "invoke", "get", None, 21, 4),
    ("2", "ok", "get", "b", 30, 4),
]


def summary_of(trace: Trace) -> list[tuple[object, ...]]:
    return [
        (event.node, event.kind, event.function, event.value, event.time, event.place.line) for event in trace.events
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "names",
    [
        "client,op,key,arg,result,call,return",
        "Client ID,Operation,Key,Value,Output,Start Time,End Time",
        "process,f,key,value,result,begin_ts,finish_ts",
        "node,call,key,input,return,start,end",
        "host,function,key,argument,response,invoked_at,completed_at",
        "Client Name,Operation,Key,Value,Result,Start (ms),End [ms]",
    ],
)
def test_a_row_may_be_a_whole_operation(names: str) -> None:
    trace = one(written([names.split(","), *OPERATIONS]))
    assert summary_of(trace) == AS_EVENTS
    assert trace.header.order == "total"
    assert DECIDED in trace.notes


def test_a_line_of_any_log_may_be_a_whole_operation() -> None:
    table = written([tuple("abcdefg"), *OPERATIONS])
    mapping = "node = a\nf = b\nkey = c\nvalue = d\nresult = e\ncall = f\nreturn = g\n"
    assert summary_of(one(table, mapping=mapping)) == AS_EVENTS
    groups = ",".join(f"(?<{name}>.*)" for name in ("node", "f", "key", "value", "result", "call", "return"))
    lines = one("\n" + written(OPERATIONS), pattern=groups)
    assert [(node, kind, function, time) for node, kind, function, _, time, _ in summary_of(lines)] == [
        (node, kind, function, time) for node, kind, function, _, time, _ in AS_EVENTS
    ]


def test_integer_column_with_gaps_stays_integer() -> None:
    """pandas has no missing integers, so it writes the rest of such a column as floats."""
    rows = ["1;1,0;send;5.0;2,0;7,0;1.0", "2;;recv;5;;7;"]
    first, second = one("\n".join(["node;seq;kind;msg;peer;vars.n;other.version", *rows])).events
    assert (first.seq, first.msg, first.peer, first.variables) == (1, second.msg, second.node, second.variables)
    assert first.other == {"version": "1.0"}


def test_one_column_holds_written_and_read_values() -> None:
    trace = one("client,op,value,start,end\na,write,1,1,2\nb,read,7,3,4\n")
    assert [(event.kind, event.value) for event in trace.events] == [("invoke", 1), ("ok", 1), ("invoke", 7), ("ok", 7)]


def test_touching_operations_overlap_unless_in_one_process() -> None:
    names = "client,op,start,end\n"
    trace = one(names + "a,x,1,2\nb,y,2,3\n")
    assert [(event.node, event.kind) for event in trace.events][1:3] == [("b", "invoke"), ("a", "ok")]
    trace = one(names + "a,x,1,2\na,y,2,3\nc,z,2,2\n")
    assert [(event.node, event.kind) for event in trace.events][1:4] == [("c", "invoke"), ("a", "ok"), ("a", "invoke")]
    assert trace.notes[1:] == (DECIDED,)
    assert "the file's order decides" in one(names + "a,x,1,2\na,y,2,3\nb,x,1,2\nb,y,2,3\n").notes[1]


@pytest.mark.second_tier
@pytest.mark.parametrize(("read", "outcome"), [("7,5", "accepted"), ("8,5", "accepted"), ("7,6", "rejected")])
def test_operations_that_touch_are_concurrent(read: str, outcome: str, tmp_path) -> None:
    table = tmp_path / "history.csv"
    table.write_text(f"client,op,value,start,end\na,write,7,1,2\na,write,8,3,5\nb,read,{read},6\n")
    assert dscheck.verify(table, time_unit="ms").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("rows", "skew", "outcome"),
    [
        ("a,write,8,30,50\nb,read,7,52,60\n", 10, "unknown"),
        ("a,write,8,30,50\nb,read,7,72,80\n", 10, "rejected"),
        ("a,write,8,30,50\nb,read,7,52,60\n", None, "rejected"),
        ("a,write,8,30,50\nb,read,7,40,50\nb,read,7,50,60\n", None, "unknown"),
    ],
)
def test_rows_are_ordered_only_as_far_as_their_times_say(rows: str, skew: int | None, outcome: str, tmp_path) -> None:
    table = tmp_path / "history.csv"
    table.write_text("client,op,value,start,end\na,write,7,1,2\n" + rows)
    findings = dscheck.verify(table, skew=skew).traces[0].findings
    assert [finding.outcome.value for finding in findings if finding.check == "linearizability"] == [outcome]


def test_overlapping_operations_of_one_process_become_threads() -> None:
    trace = one("client,op,start,end\na,x,1,9\na,y,2,3\na,z,3,4\n")
    assert [event.node for event in trace.events] == ["a", "a (2)", "a (2)", "a (2)", "a (2)", "a"]
    assert trace.notes[1].startswith("t:3: its process has another operation open")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("times", "read"),
    [
        ('"2024-03-05T10:00:01Z" "2024-03-05T10:00:02+00:00"', [FIRST, FIRST + 10**9]),
        ("1709632801.5 1709632802", [FIRST + 5 * 10**8, FIRST + 10**9]),
        ('"5" 6', [5, 6]),
        ("5 null", [5, None]),
        ("5 6.5", "t:2: `ts` holds '6.5', while earlier timestamps are integers"),
        ('5 "soon"', "t:2: `ts` holds 'soon', which is not a timestamp"),
        ("5 true", "t:2: `ts` holds 'True', which is not a timestamp"),
    ],
)
def test_records_in_json_have_times_as_programs_write_them(times: str, read: list[int | None] | str) -> None:
    text = "".join(f'{{"node":"a","ts":{time}}}\n' for time in times.split(" "))
    if isinstance(read, list):
        assert [event.time for event in one(text).events] == read
        return
    with pytest.raises(TraceError) as raised:
        one(text)
    assert str(raised.value).startswith(read)


def test_a_unit_in_the_header_goes_with_whole_numbers() -> None:
    with pytest.raises(TraceError, match="where the header says that times are in ms"):
        one('{"format":"dscheck-trace/1","clock":{"unit":"ms"}}\n{"node":"a","ts":1.5}\n')


def test_start_and_end_in_different_units_are_doubted() -> None:
    assert "ms and us" in one("client,op,value,start (ms),end (us)\n1,write,1,10,20000\n").unit_doubt


CALLS = "client,op,arg,result,start,end\n1,put,{0},,1,2\n1,put,{1},,3,4\n2,get,,{1},5,6\n2,get,,{1},7,8"
MESSAGES = "node,kind,msg,peer\na,send,{0},b\na,send,{1},b\nb,recv,{0},a\nb,recv,{1},a"
ONE_COLUMN = "client,op,value,start,end\n1,put,{0},1,2\n1,put,{1},3,4\n2,get,{1},5,6\n2,get,{1},7,8"
ROLES = "node,role,term,value\na,leader,1,{0}\nb,leader,2,{1}"
KEYED = "client,op,key,arg,result,start,end\n"
TWO_KEYS = KEYED + "1,put,a,{0},,1,2\n1,put,b,{0},,3,4\n1,put,a,7,,5,6\n2,get,b,,{0},7,8\n2,get,a,,{1},9,10"
OVERWRITTEN = KEYED + "1,put,a,{0},,1,2\n1,put,a,{0},,3,4\n1,put,a,7,,5,6\n2,get,a,,{1},7,8"
AS_KEYS = KEYED + "1,put,{0},1,,1,2\n1,put,{1},2,,3,4\n2,get,{0},,1,5,6"
CALL_COLUMNS = "node = client\nf = op\nvalue = arg\nresult = result\ncall = start\nreturn = end"


@pytest.mark.parametrize(
    ("rows", "mapping", "first", "second", "exit_code"),
    one_healthy(
        [
            (CALLS, None, "1.23457E+15", "1.23457E+15", 3),
            (CALLS, None, "1E+12", "1E+12", 3),
            repeated(CALLS, None, "1.79012345678901E+018", "1.79012345678901E+018", 3),
            (CALLS, None, "1.7901234567890125e+18", "1.7901234567890125e+18", 3),  # pandas, in a column with blanks
            (CALLS, CALL_COLUMNS, "1.23457E+15", "1.23457E+15", 3),
            (MESSAGES, None, "1.23457E+15", "1.23457E+15", 3),
            (CALLS, None, "1.5E+12", "2.5E+12", 0),
            (ONE_COLUMN, None, "1.5e+16", "2.5e+16", 0),
            (ONE_COLUMN, None, "1.5e+16", "1.5e+16", 3),
            (CALLS, None, "1.5E+03", "1.5E+03", 0),
            (MESSAGES, None, "1.5E+12", "2.5E+12", 0),
            (TWO_KEYS, None, "6.02214e+23", "7", 0),
            (TWO_KEYS, None, "6.02214e+23", "6.02214e+23", 1),
            (OVERWRITTEN, None, "6.02214e+23", "7", 0),
            (OVERWRITTEN, None, "6.02214e+23", "6.02214e+23", 1),
            (AS_KEYS, None, "1.5E+12", "1.5E+12", 3),
            (AS_KEYS, None, "1.5E+12", "2.5E+12", 0),
            (CALLS.replace(",", ";"), None, "1,23457E+15", "1,23457E+15", 3),
            (ROLES, None, "1.5E+12", "1.5E+12", 0),
        ],
        0,
    ),
)
def test_ids_that_rounding_may_have_merged_are_unknown(tmp_path, rows, mapping, first, second, exit_code):
    (table := tmp_path / "run.csv").write_text(rows.format(first, second))
    (rules := tmp_path / "run.map").write_text(mapping or "")
    assert dscheck.verify(table, mapping=rules if mapping else None).exit_code() == exit_code


@pytest.mark.parametrize(("start", "end", "outcome"), [("2.25", "2.3", "accepted"), ("2", "3", "unknown")])
def test_client_may_omit_the_trailing_zeros_of_milliseconds(tmp_path, start, end, outcome):
    rows = [("a,put,1", "1.123", "1.234"), ("a,put,2", "2.123", "2.25"), ("b,get,1", start, end)]
    lines = ["{},177244560{},177244560{}".format(*row) for row in rows]
    (table := tmp_path / "run.csv").write_text("\n".join(["client,op,value,start,end", *lines]))
    assert dscheck.verify(table).outcome == outcome
