"""Tables whose column names decide how their cells are read."""

import csv

import pytest

import dscheck
from dscheck.traces.logs.readers import read_source
from dscheck.traces.logs.syntax.files.sources import source_of
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.times.timestamps import TimeDefaults
from tests.support.fixtures.log_reading import one, refused

MESSAGE = "node,kind,msg,{0}\na,send,m,1700000005,{1}\nb,recv,m,1700000001,{1}\n"
OPERATION = "client,op,{}\n1,get,{}\n"


def test_a_column_called_call_does_not_hide_the_unit():
    assert one(MESSAGE.format("ts (ms),call", "x")).header.unit == "ms"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "text",
    [
        MESSAGE.format("timestamp,ts_err (ms)", 100),
        MESSAGE.format("ts (ms),ts_err (us),call", "100,x"),
        OPERATION.format("start (ms),end (ms),ts_err (us)", "1,2,100"),
        OPERATION.format("start (min),end (s)", "1,61"),
        OPERATION.format("start (hours),end (min)", "1,61"),
    ],
    ids=["timestamp", "call", "operation", "minutes", "hours"],
)
def test_times_in_two_units_are_not_compared(text):
    assert "Convert them to one unit" in one(text).unit_doubt


def test_one_long_unit_orders_operations():
    assert not one(OPERATION.format("start (min),end (minutes)", "1,2")).unit_doubt


def test_an_announcement_without_a_node_prevents_acceptance():
    assert "no node" in "".join(one("node,role,text\na,leader,\n,,b became leader\n").unparsed)


@pytest.mark.parametrize(
    "text",
    ["node,vc.a,vc.A\na,1,\nnode,vc.A,vc.a\na,2,\n", "node,lc,x,X\na,1,1,2\nnode,lc,X,x\na,2,1,2\n"],
    ids=["entries", "variables"],
)
def test_a_header_with_swapped_columns_is_no_repetition(text):
    assert refused(text, "csv").place.line == 3


@pytest.mark.parametrize(
    "text",
    [
        "client_ts,client,op,result,start,end\n9,a,get,7,1,2\n",
        "client,op_id,op,result_id,result,start,end\na,9,get,9,7,1,2\n",
        "client_id,call_name,response_ts,output,start_id,start_time\na,get,2,7,9,1\n",
    ],
    ids=["time", "id", "endings"],
)
def test_the_ending_of_a_name_should_suit_the_field(text):
    end = one(text).events[-1]
    assert (end.node, end.function, end.value, end.time) == ("a", "get", 7, 2)


def test_a_given_unit_may_conflict_with_that_of_a_column():
    def with_unit(columns, rest):
        options = ReadOptions(times=TimeDefaults(unit="ms"))
        return read_source(source_of(MESSAGE.format(columns, rest), "log"), "csv", options)[0]

    assert "Convert them to one unit" in with_unit("ts,ts_err (min)", 1).unit_doubt


@pytest.mark.second_tier
def test_a_cell_may_be_as_long_as_a_line():
    limit = csv.field_size_limit()
    assert len(one(f"node,value\na,{'x' * 140_000}\n").events[0].value) == 140_000
    assert csv.field_size_limit() == limit


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("header", "acquire", "release"),
    [("worker,lock,note,event", "lock_acquired", "lock_released"), ("node,lock,note,hold", "true", "false")],
    ids=["named events", "native fields"],
)
def test_a_long_cell_does_not_prevent_a_verdict(tmp_path, header, acquire, release):
    steps = [("a", acquire), ("a", acquire), ("a", release), ("a", release), ("b", acquire), ("b", release)]
    rows = [f"{time},{node},jobs,{'x' * 140_000},{step}\n" for time, (node, step) in enumerate(steps, 1)]
    (path := tmp_path / "locks.csv").write_text(f"ts,{header}\n" + "".join(rows), "utf-8")
    assert dscheck.verify(path).exit_code() == 0
