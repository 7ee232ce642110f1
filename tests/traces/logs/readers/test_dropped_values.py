"""Values that a mapping rule or a table must not drop without saying so."""

import pytest

from tests.support.fixtures.log_files import lines

FLAG = """protocol Flag
process P:
    var x: bool? = none
    var y: bool = false
    action put when not y:
        x = true, y = true
"""
PUT = {"node": "P", "action": "put", "y": True}
COMPLETE = "node = node\naction = action\n"
ROLES = "node,role,action\na,leader,x\nb,follower,x\n"


@pytest.fixture
def spec(tmp_path):
    (path := tmp_path / "flag.dsc").write_text(FLAG)
    return path


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "mapping", "expected"),
    [
        (lines(PUT | {"x": False, "s": {"y": True}}), COMPLETE + "vars.x = x\nvars = s", "rejected"),
        (lines(PUT | {"x": False, "s": {"x": True}}), COMPLETE + "vars.x = x\nvars = s", "accepted"),
        (lines(PUT | {"vars.x": False, "s": {"y": True}}), "vars = s", "rejected"),
        (lines(PUT | {"vars": {"x": False}, "s": {"y": True}}), "vars = s", "accepted"),
        (lines(PUT | {"z": 1, "s": []}), COMPLETE + "args.z = z\nargs = s", "unknown"),
        ('node,action,vars.x,s\nP,put,false,"{""y"":true}"\n', "vars = s", "rejected"),
    ],
)
def test_rule_for_an_object_keeps_separate_entries(verify, spec, log, mapping, expected):
    assert verify(log, spec=spec, mapping=mapping).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", ["return = e\nok.result = r", "ok.return = e\nresult = r"])
def test_rule_for_ok_applies_to_an_operation_without_a_status(verify, rules):
    log = lines({"f": "read", "r": 7, "s": 1, "e": 2}, {"f": "write", "v": 1, "r": 1, "k": "ok", "s": 3, "e": 4})
    assert (
        verify(log, mapping=f"node = 1\nf = f\nvalue = v\nkind = k\ncall = s\n{rules}", initial=0).outcome == "rejected"
    )


@pytest.mark.second_tier
@pytest.mark.parametrize("header", ["node,note,role", "node,action (new),role", "note,node,role"])
def test_second_header_with_a_new_column(verify, header):
    assert verify(f"{ROLES}{header}\nc,x,leader\n").outcome == "unknown"


def test_row_with_one_name_of_a_column_is_no_header(verify):
    assert verify(f"{ROLES}c,follower,role\nnode,follower,x\n").outcome == "accepted"


def test_row_with_a_number_is_no_header(verify):
    log = "client,op,key,value,start,end\nclient,put,key,value,1,2\nclient,get,key,value,3,4\n"
    assert verify(log).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("error", "expected"), [(0.001, "rejected"), (3, "accepted")])
@pytest.mark.parametrize(
    ("times", "setting"),
    [
        ((5000, 1000), "header.unit = ms"),
        ((1_700_000_005_000, 1_700_000_001_000), ""),
        (("2025-03-14 10:00:05.000Z", "2025-03-14 10:00:01.000Z"), "time_unit = ms"),
    ],
)
def test_error_in_seconds_is_converted_to_the_unit_of_the_trace(verify, times, setting, error, expected):
    log = lines(*({"n": kind, "t": time, "e": error} for kind, time in zip(("send", "recv"), times, strict=True)))
    mapping = f"node = n\nkind = n\nmsg = 1\nts = t\nts_err = seconds(e)\n{setting}"
    assert verify(log, mapping=mapping, skew=0).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("rule", ["kind = status\n  F -> fail", 'kind = "ok"\nresult = status\n  F -> 0'])
def test_untranslated_part_of_an_operation_is_quoted(verify, rule):
    log = "client,op,arg,result,start,end,status\n1,write,0,,1,2,E\n2,read,,0,3,4,ok\n2,read,,0,1,2,F\n"
    assert "values such as 'E', 'ok' match no translation" in " ".join(str(verify(log, mapping=rule)).split())


@pytest.mark.second_tier
@pytest.mark.parametrize("rules", ["kind = k\nvalue = v", "value = v", "invoke.value = v"])
@pytest.mark.parametrize(("old", "read", "expected"), [("", 1, "accepted"), (2, 2, "rejected")])
def test_value_of_ok_is_the_result_of_a_whole_operation(verify, rules, old, read, expected):
    log = f"f,k,v,r,s,e\nwrite,ok,1,{old},1,2\nread,ok,,{read},3,4\n"
    assert verify(log, mapping=f"node = 1\nf = f\n{rules}\nok.value = r\ncall = s\nreturn = e").outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{"time_unit": "ms"}, {"mapping": "header.unit = ms"}])
def test_column_of_errors_in_another_unit_than_the_trace(verify, options):
    log = "node,kind,msg,ts,ts_err (us)\na,send,1,5000,0\nb,recv,1,1000,5000\n"
    assert verify(log, skew=0, **options).outcome == "unknown"


def test_repeated_column_of_cloudwatch_is_an_error(verify):
    report = verify("@timestamp,@message,@logStream,@message\n2025-03-14 10:00:00,role=leader,a,role=follower\n")
    assert "two columns have the same name" in report.errors[0].message


@pytest.mark.second_tier
def test_cloudwatch_may_repeat_a_column_with_the_same_values(verify):
    rows = "".join(f"2025-03-14 10:00:00,role=leader term=1,{node},{node}\n" for node in "ab")
    assert verify(f"@timestamp,@message,@logStream,@logStream\n{rows}").outcome == "rejected"


@pytest.mark.second_tier
def test_comment_after_a_translation_makes_the_result_unknown(verify):
    report = verify(ROLES, mapping="keep = action\n  x -> false # a dry run")
    assert report.outcome == "unknown"
    assert "give a comment a line of its own" in " ".join(report.text.split())


@pytest.mark.second_tier
@pytest.mark.parametrize("header", ["host,state,role", "node,2024,role"])
def test_appended_table_with_the_same_fields_under_other_names(verify, header):
    assert verify(f"node,role,x\na,leader,1\nc,follower,1\n{header}\nb,up,leader\n").outcome == "unknown"


def test_a_row_whose_cells_are_named_like_their_columns_is_no_header(verify):
    rows = ["invoke,write,key,value", "ok,write,key,", "invoke,read,key,", "ok,read,key,value"]
    assert verify("client,type,f,key,value\n" + "".join(f"client,{row}\n" for row in rows)).outcome == "accepted"
