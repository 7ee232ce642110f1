"""Malformed input is refused with its location, and never read in part."""

import json

import pytest

from tests.support.fixtures.export_records import event
from tests.support.fixtures.log_files import lines
from tests.support.fixtures.log_reading import refused
from tests.support.fixtures.spans import jaeger, section, span

HEADER = {"format": "dscheck-trace/1"}
STEP = {"node": "a", "action": "Step"}
READ = "{:process 0, :type :invoke, :f :read, :value nil}\n"
READ_IN_JSON = {"process": 0, "type": "invoke", "f": "read"}


def itf(*states, **members):
    return json.dumps({"vars": ["x"], "states": [{"x": 0}, *states]} | members)


def written(value):
    return f"{{:process 0, :type :invoke, :f :write, :value {value}}}\n"


# The format, the text, and a part of the error.
MALFORMED = {
    "later version": ("native", lines({"format": "dscheck-trace/2"}, STEP), "this dscheck reads"),
    "header field of another type": ("native", lines(HEADER | {"gaps": "no"}, STEP), "`gaps`"),
    "number for the clock": ("native", lines(HEADER | {"clock": 5}, STEP), "must be objects"),
    "number for the delay": ("native", lines(HEADER | {"delay": 5}, STEP), "must be objects"),
    "undeclared node": ("native", lines(HEADER | {"nodes": ["b"]}, STEP), "does not name the node"),
    "cut record before another": ("native", lines(STEP) + '{"node": "b", "ro\n' + lines(STEP), "not JSON"),
    "cut array in the last line": ("native", lines(STEP) + '[{"node": "b", "ro', "not JSON"),
    "array in a line": ("native", lines(STEP, [STEP]), "expected a JSON object"),
    "second array": ("native", lines([STEP], [STEP]), "end of the file"),
    "array without a comma": ("native", f"[{lines(STEP, STEP)}]", "expected , or ]"),
    "logger's record under a header": ("native", lines(HEADER, STEP, {"level": "info", "msg": "up"}), "no `node`"),
    "two columns of one field": ("csv", "node,role,Role\na,leader,follower\n", "same name"),
    "surplus cell": ("csv", "node,role\na,follower,leader\n", "3 cells"),
    "spreadsheet error": ("csv", "node,role\na,#REF!\n", "spreadsheet error"),
    "spreadsheet error in a result": ("csv", "node,start,end,f,result\na,1,2,read,#N/A\n", "spreadsheet error"),
    "cut map": ("jepsen-edn", READ + "{:process 0, :type :ok", "never closed"),
    "open string": ("jepsen-edn", READ + '"cut\n' + READ, "not EDN"),
    "wrong bracket": ("jepsen-edn", written("[1 2)"), "closes nothing"),
    "nothing to discard": ("jepsen-edn", written("[1 #_]"), "no value to discard"),
    "duplicate in a set": ("jepsen-edn", written("#{1 1}"), "repeats an element"),
    "key without a value": ("jepsen-edn", written("{:a}"), "without a value"),
    "deep nesting": ("jepsen-edn", written("[" * 101 + "]" * 101), "too deeply"),
    "empty history": ("jepsen-edn", "[]\n", "no operation"),
    "number for an operation": ("jepsen-edn", READ + "7\n", "expected an operation"),
    "no process": ("jepsen-edn", "{:type :invoke, :f :read}\n" * 2, "no :process"),
    "unknown type": ("jepsen-json", lines(READ_IN_JSON | {"type": "done"}), ":type"),
    "list for a function": ("jepsen-json", lines(READ_IN_JSON | {"f": ["read"]}), ":f"),
    "time beyond 64 bits": ("jepsen-json", lines(READ_IN_JSON | {"time": 2**63}), ":time"),
    "two values in a column": ("jepsen-log", "0\t:invoke\t:write\t1 2\n", "one value"),
    "two values without tabs": ("jepsen-log", "0 :invoke :write 1 2\n", "one value"),
    "comment in a value": ("jepsen-log", "0\t:invoke\t:write\ta;b\n", "one value"),
    "cut value": ("jepsen-log", "0\t:invoke\t:cas\t[1 2\n", "never closed"),
    "no states": ("itf", itf(states=[]), "no `states`"),
    "number for a state": ("itf", itf(1), "must be an object"),
    "numbers for variables": ("itf", itf(vars=[1]), "array of names"),
    "Boolean for a loop": ("itf", itf({"x": 1}, loop=True), "`loop`"),
    "number for an action": ("itf", itf({"x": 1, "mbt::actionTaken": 1}), "not a name"),
    "list for picks": ("itf", itf({"x": 1, "mbt::nondetPicks": [1]}), "not an object"),
    "second trace": ("itf", itf() + itf(), "end of the file"),
    "members without a comma": ("itf", '{"vars": ["x"] "states": [{"x": 0}]}', "expected , or }"),
    "member without a colon": ("itf", '{"states" [{"x": 0}]}', "name in quotes"),
    "embedded header without a format": ("itf", itf(**{"#meta": {"dscheck": STEP}}), "not a trace header"),
    "embedded event outside an array": (
        "itf",
        itf({"#meta": {"dscheck": STEP}}, **{"#meta": {"dscheck": HEADER}}),
        "array of events",
    ),
    "no pattern": ("shiviz", "a starts\n", "no regular expression"),
    "event without a message": ("cloudwatch", lines(event(1), event(2, message=None)), "lacks its `message`"),
    "cut journal field": ("journald", "__CURSOR=s=a;i=1\nMESSAGE=role=lead", "not a complete field"),
    "two spellings": ("otlp", span("a", "hold lock", 1, 2, end_time_unix_nano=9), "two spellings"),
    "negative time": ("otlp", span("a", "hold lock", -1, 2), "startTimeUnixNano"),
    "negative kind": ("otlp", span("a", "hold lock", 1, 2, kind=-1), "kind of a span"),
    "object for links": ("otlp", span("a", "hold lock", 1, 2, links={}), "array of objects"),
    "negative duration": ("jaeger", jaeger(section("a", 5, "x", duration=-1)), "`duration`"),
    "native header in a log": ("log", f"INFO node=a role=leader\nINFO {lines(HEADER)}", "inside another log"),
    "sorting without a time": ("native", lines(HEADER | {"sort": "time"}, STEP), "has no `ts`"),
    "event among whole operations": (
        "log",
        "node=a role=leader\nnode=a f=read call=1 return=2\n",
        "unlike the records before",
    ),
    "zero resolution": ("native", lines(HEADER | {"time_bases": {"a": [0, "UTC"]}}, STEP), "`time_bases`"),
    "time base without a scale": ("native", lines(HEADER | {"time_bases": {"a": [1]}}, STEP), "`time_bases`"),
    "no such order of entries": (
        "native",
        lines({"node": "n1", "vc": [1, 0]}, {"node": "n5", "vc": [0, 1]}),
        "order of nodes is unknown",
    ),
    "entry numbered beyond the clock": (
        "native",
        lines({"node": "n0", "vc": [1, 0]}, {"node": "n2", "vc": [0, 1]}),
        "order of nodes is unknown",
    ),
}


@pytest.mark.parametrize("case", MALFORMED)
def test_malformed_file_is_refused(case):
    form, text, problem = MALFORMED[case]
    assert problem in refused(text, form).message


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("term", 1.5),
        ("vc", {"a": -1}),
        ("vc", {"a": 2**63}),
        ("hlc", [1, 2, 3]),
        ("dot", ["a", 1, 2]),
        ("siblings", {}),
        ("vars", [1]),
        ("args", "x"),
        ("src", ["a.log", 1, 2]),
    ],
    ids=str,
)
def test_invalid_field_is_refused(field, value):
    assert f"`{field}` holds" in refused(lines(STEP | {field: value}), "native").message


@pytest.mark.parametrize(
    ("mapping", "problem"),
    [
        ("no-such-system", "no mapping is called"),
        ("  a -> b\nrole = state\n", "does not follow a rule"),
        ("role = state\nterm epoch\n", "expected `field = path`"),
        ("role = state\n  LEADING\n", "expected `pattern -> value`"),
        ("role = state\n  -> leader\n", "expected `pattern -> value`"),
        ("role =\n", "has no value"),
        ("rol = state\n", "no field"),
        ("var.x = x\n", "no field"),
        ("vars. = x\n", "no field"),
        ("header.gap = true\n", "no field"),
        ("header.gaps.a = true\n", "no field"),
        ("header.gaps = maybe\n", "`header.gaps`"),
        ("header.nodes = a,,b\n", "names separated by commas"),
        ("role = a..b\n", "invalid path"),
        ("sort = time\n", "has no `ts`"),
        ("time_unit = min\n", "time unit"),
        ("time_format = %F %T %q\n", "the directives are"),
        ("time_format = %Y-%m-%d %H:%m:%S\n", "twice"),
        ("time_format = %Y-%m %T\n", "incomplete"),
        ("time_format = %F %H\n", "incomplete"),
        ("time_format = %F %I:%M:%S\n", "without `%p`"),
        ("sort = node\n", "not one of"),
        ("mentions = peer -> a\n", "regular expression"),
    ],
)
def test_malformed_mapping_is_refused(mapping, problem):
    assert problem in refused("node=a role=leader\n", "log", mapping=mapping).message


@pytest.mark.parametrize(
    ("times", "problem"),
    [
        (["1,500"], "thousands"),
        (["1.5", "2,5"], "thousands"),
        (["1.74195E+12"], "rounded"),
        (["99999999999.5"], "too large"),
        (["5", "2025-03-14T10:00:00Z"], "earlier timestamps"),
        (["2025-03-14T10:00:00Z", "5"], "earlier timestamps"),
        (["25/03/2025 10:00:00", "03/26/2025 10:00:00"], "ambiguous"),
        (["03/04 10:00:00"], "ambiguous"),
    ],
    ids=str,
)
def test_ambiguous_time_is_refused(times, problem):
    assert problem in refused("node;ts\n" + "".join(f"a;{time}\n" for time in times), "csv").message
