"""A setting or a unit that cannot be applied is no error, and prevents an acceptance only if that may rest on it."""

import json

import pytest

import dscheck


def lines(*records):
    return "".join(json.dumps(record) + "\n" for record in records)


def header(**fields):
    return {"format": "dscheck-trace/1", **fields}


def history(*times):
    steps = ["0 :type :invoke :f :write", "0 :type :ok :f :write", "1 :type :invoke :f :read", "1 :type :ok :f :read"]
    return "".join(f"{{:process {step} :value 1 :time {time}}}\n" for step, time in zip(steps, times, strict=True))


def turn(node, start, end, column="ts"):
    return f"node,lock,hold,{column}\n{node},j,true,{start}\n{node},j,false,{end}\n"


A, B = {"node": "a", "role": "leader", "term": 1}, {"node": "b", "role": "follower", "term": 1}
MESSAGE = {"node": "a", "kind": "send", "msg": "m", "ts": 1}, {"node": "b", "kind": "recv", "msg": "m", "ts": 2}
LOG = "node=a role=leader term=1\nnode=b role=follower term=1\n"
SHIVIZ = 'a {"a":1}\nstart\nb {"a":1,"b":1}\nend\n'
RULES = "node = node\nkind = kind\nmsg = msg\n"
SORT = {"mapping": "sort = time"}
CLOCKS = 'a,5000,9000,"{""a"":1}"\nb,10,9000,"{""a"":1,""b"":1}"\n'

NOTED = {
    "delimiter of a log": (LOG + "ready\n", {"delimiter": "^---$"}, "--delimiter has no effect"),
    "pattern of a native trace": (lines(A, B), {"pattern": "(?<node>.*)", "format": "native"}, "--pattern has no"),
    "sorted history": (history(1, 2, 3, 4), SORT, "`sort`"),
    "sort without timestamps": (lines(A, B), SORT, "`sort`"),
    "sort of a total order": (lines(header(order="total"), *MESSAGE), SORT, "`sort`"),
    "sort of ShiViz": (SHIVIZ, SORT, "`sort`"),
    "keep that keeps all": (SHIVIZ, {"mapping": "keep = event"}, "`keep`"),
    "messages": (lines(*MESSAGE), {"mapping": "messages = in-order"}, "`messages`"),
    "carry": (LOG, {"mapping": "carry = node"}, "without a rule for `node`"),
}
DOUBTED = {
    "unsorted history": (history(1, 3, 2, 4), SORT, "Sort it"),
    "sort with one timestamp missing": (lines(A | {"ts": 2}, A | {"ts": 1}, A | {"ts": 3}, B), SORT, "Sort it"),
    "keep that drops": (SHIVIZ, {"mapping": "keep = event\n  start -> true\n  end -> false"}, "`keep` excludes"),
    "keep that drops another kind": (
        lines(*MESSAGE, {"kind": "recv"}),
        {"mapping": RULES + "send.keep = node"},
        "for another kind",
    ),
    "delay with messages": (lines(header(delay=0), *MESSAGE), {}, '{"max": 0}'),
    "error in another unit": ("node,ts (ms),ts_err (us),vc\n" + CLOCKS, {"skew": "1s"}, "Convert them"),
    "end in another unit": ("client,op,value,start (ms),end (us)\n1,write,1,1,2000\n2,read,1,3,4000\n", {}, "Convert"),
}
ROLES = "node,role,term,ts (ms)\na,leader,1,1\n"
MERGED = {
    "turns in two units": (turn("a", 1, 5, "ts (ms)"), turn("b", 6000, 7000, "ts (us)"), 0),
    "turns in named nanoseconds": (turn("a", 1, 5, "ts (us)"), turn("b", 6000, 7000, "ts (ns)"), 0),
    "turns without a unit": (turn("a", 1, 5, "ts (ms)"), turn("b", 3, 4), 3),
    "terms without a unit": (ROLES, lines(B | {"ts": 2}), 0),
    "skew in another unit": (ROLES, lines(header(clock={"unit": "us", "skew": 5}), B), 0),
    "lease without a unit": (turn("a", 1, 5, "ts (ms)") + "b,j,true,9\n", lines(header(lease=50), {"node": "c"}), 3),
}


def verified(folder, *texts, **options):
    for number, text in enumerate(texts):
        (folder / f"{number}.log").write_text(text)
    return dscheck.verify(folder, merge=True, **options)


@pytest.mark.second_tier
@pytest.mark.parametrize(("text", "options", "note"), NOTED.values(), ids=NOTED)
def test_harmless_setting_gets_a_note(tmp_path, text, options, note):
    (result,) = verified(tmp_path, text, **options).traces
    assert result.outcome == "accepted"
    assert note in " ".join(result.notes)


@pytest.mark.parametrize(("text", "options", "reason"), DOUBTED.values(), ids=DOUBTED)
def test_setting_that_may_matter_prevents_an_acceptance(tmp_path, text, options, reason):
    report = verified(tmp_path, text, **options)
    assert report.exit_code() == 3
    assert reason in " ".join(finding.reason for finding in report.traces[0].findings)


@pytest.mark.second_tier
@pytest.mark.parametrize(("one", "other", "exit_code"), MERGED.values(), ids=MERGED)
def test_merged_files_in_different_units(tmp_path, one, other, exit_code):
    assert verified(tmp_path, one, other).exit_code() == exit_code


@pytest.mark.second_tier
@pytest.mark.parametrize("columns", ["ts (ms),ts_err (us)", "result,Result"])
def test_columns_that_no_check_uses_are_harmless(tmp_path, columns):
    table = f"node,role,term,{columns}\na,leader,1,1,5\nb,follower,1,2,5\n"
    assert verified(tmp_path, table, checks=["single-leader"]).exit_code() == 0
