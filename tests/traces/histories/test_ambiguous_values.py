"""Results and names that can be read in two ways: echoes, fractions, IDs and methods."""

import csv
from decimal import Decimal
from fractions import Fraction
from math import inf, nan

import pytest
from click.testing import CliRunner

import dscheck
from dscheck.cli.convert import convert
from tests.support.fixtures.tiered_cases import one_healthy, only_first


def verify(calls, **options):
    """Verify operations (function, argument, result[, outcome]) that do not overlap."""
    events = []
    for function, argument, result, *outcome in calls:
        events.append({"node": "a", "kind": "invoke", "f": function, "value": argument})
        events.append({"node": "a", "kind": outcome[0] if outcome else "ok", "f": function, "value": result})
    return dscheck.verify(events, **options)


def read(value):
    return "read", None, value


@pytest.mark.parametrize(
    ("initial", "calls", "outcome"),
    one_healthy(
        [
            (0, [("incrby", 5, 5), read(5)], "accepted"),
            (0, [("incrby", 3, None, "info"), read(3), ("incrby", 5, 5)], "unknown"),
            (0, [("decrby", 5, 5), read(-5)], "unknown"),
            (10, [read(10), ("incrby", 5, 5)], "unknown"),
            (10, [read(10), ("add", 5, 5)], "unknown"),
            (10, [("add", 5, 5), read(15), ("add", 1, 1)], "accepted"),
            (0, [("add", 5, 5), ("dec", 5, None), ("add", 3, 3), read(3)], "accepted"),
            (0, [("add", 5, 5), ("dec", 5, None), ("add", 3, 3), read(3), ("add", 2, 2)], "unknown"),
            (0, [("add", 5, 5), ("add", 3, 3), read(8), ("add", 2, 2)], "accepted"),
            (0, [("add", 5, 5), ("add", -5, None, "info"), ("add", 5, 5), read(5), ("add", 5, 5)], "unknown"),
            (0, [("add", 5, 5), ("add", 5, 5), read(10), ("increment", 5, 5)], "unknown"),
            (0, [*[("add", 5, 5)] * 40, read(200), ("add", 5, 5)], "accepted"),
            (0, [("add", 5, 5), ("add", 5, 5), ("add", -5, None, "info"), read(5)], "unknown"),
            (0, [("add", 5, 5), ("add", -5, -5), ("add", 3, 3), read(3)], "unknown"),
            (0, [("add", 5, 5), ("dec", 1, 1), read(4), ("add", 5, 5), read(9)], "accepted"),
            (0, [*[read(0)] * 300, ("add", 5, 5), ("add", 5, 5), read(10)], "accepted"),
            (0, [("add", 5, 5), ("add", 5, 5), ("dec", 5, None), read(5)], "unknown"),
            (True, [("add", 1, None), read(2)], "unknown"),
            (0, [("add", 0.1, None), ("add", 0.2, None), read(0.3)], "accepted"),
            (0, [("add", 0.1, None), ("add", 0.2, None), read(0.1 + 0.2)], "accepted"),
            (0, [("add", 0.1, None), ("add", 0.2, None), read(0.2)], "rejected"),
            (0, [("add", 1e8, None), ("add", 0.1, None), ("dec", 1e8, None), read(1e8 + 0.1 - 1e8)], "accepted"),
            (0, [("add", 1.1, 1.1), ("add", -1, 0.1), ("fetch-add", 0.2, 0.1), read(0.3)], "accepted"),
            (0, [("add", 1.1, 1.1), ("add", -1, 0.1), ("fetch-add", 0.2, 1.1), read(0.3)], "rejected"),
            (0, [("add", 0.1, None), ("add", 0.2, None), ("fetch-add", 1, 0.1 + 0.2)], "accepted"),
            (0, [("add", 0.1, None), ("add", 0.2, None), ("fetch-add", 1, 0.3000000000000001)], "rejected"),
            (0, [("fetch-sub", 2**60, 5.0)], "rejected"),
            (0, [("fetch-add", 2**60 + 1, 0.0), read(2**60 + 1)], "accepted"),
        ]
    ),
)
def test_counter_results(initial, calls, outcome):
    assert verify(calls, initial=initial).outcome == outcome


@pytest.mark.parametrize(("stale", "outcome"), [(0, "unknown"), (10, "accepted")])
def test_a_stale_read_does_not_confirm_echoes(stale, outcome):
    calls = [("a", "add", 5, 5)] * 3 + [("b", "read", None, stale)]
    events = [
        {"node": node, "kind": kind, "f": function, "value": value}
        for node, function, *values in calls
        for kind, value in zip(("invoke", "ok"), values, strict=True)
    ]
    assert dscheck.verify(events, checks="sequential-consistency").outcome == outcome


@pytest.mark.parametrize(
    ("returned", "recorded", "outcome"),
    one_healthy(
        [
            ({"a": [bytearray(b"a")]}, {"a": [[97]]}, "accepted"),
            ({"a": [bytearray(b"a")]}, {"a": [b"a"]}, "accepted"),
            ({"a": [bytearray(b"a")]}, {"a": [[98]]}, "rejected"),
            ([{1, 2}], [[2, 1]], "accepted"),
            ([{1, 2}], [[2, 1, 1]], "rejected"),
            ([1], [1, 2], "rejected"),
            ({"a": 1}, {"a": True}, "rejected"),
            ({"a": 1}, {"a": 1, "b": None}, "rejected"),
        ]
    ),
)
def test_a_returned_value_is_compared_alike_at_every_depth(returned, recorded, outcome):
    model = type("Model", (), {"read": lambda self: returned})
    assert verify([read(recorded)], model=model).outcome == outcome


@pytest.mark.parametrize(
    ("one", "other", "outcome"),
    one_healthy(
        [
            (nan, float("nan"), "rejected"),
            (b"a", bytearray(b"a"), "rejected"),
            (b"a", bytearray(b"b"), "accepted"),
            (["a", {"n": 1e23}], ["a", {"n": 10**23}], "rejected"),
            ([10**23], [1e23], "rejected"),
            ([1e23], [10**23 + 1], "accepted"),
        ]
    ),
)
def test_an_id_is_the_same_in_every_representation(one, other, outcome):
    assert verify([("generate", None, one), ("generate", None, other)]).outcome == outcome


@pytest.mark.parametrize(
    ("options", "calls", "outcome"),
    one_healthy(
        [
            ({"initial": ""}, [read(None), ("write", 1, None), read(1)], "rejected"),
            ({"initial": []}, [read("")], "rejected"),
            ({"initial": [], "checks": ["session-guarantees"]}, [read("")], "rejected"),
            ({"initial": ""}, [("delete", None, False), read("")], "rejected"),
            ({"initial": ""}, [read(""), ("append", "a", None), read("a")], "accepted"),
            ({"initial": []}, [read([]), ("append", "a", None), read(["a"])], "accepted"),
            ({"initial": [1]}, [("delete", None, None), read([1])], "rejected"),
            ({"initial": [1]}, [("delete", 2, None), read([1])], "accepted"),
            ({"initial": 5}, [read(5), ("delete", None, True), read(None)], "accepted"),
            (
                {"initial": [None, 1]},
                [("dequeue", None, None), ("dequeue", None, None), ("enqueue", 2, None)],
                "unknown",
            ),
            ({}, [("put", None, None), ("append", "a", None), ("append", "b", None), read("ab")], "accepted"),
            ({}, [("write", b"a", None), ("cas", [bytearray(b"a"), 1], False)], "rejected"),
            ({}, [("add", b"a", None), ("contains", memoryview(b"a"), False)], "rejected"),
            ({"workload": "bank"}, [read([inf, 1]), read([inf, 2])], "unknown"),
            ({"workload": "counter"}, [("add", inf, None), ("add", 1, None), read(inf)], "unknown"),
        ]
    ),
)
def test_empty_and_unusual_values(options, calls, outcome):
    assert verify(calls, **options).outcome == outcome


@pytest.mark.parametrize(("is_alias", "outcome"), [(True, "accepted"), (False, "unknown")])
def test_methods_that_differ_only_in_case_are_not_confused(is_alias, outcome):
    def get(self):
        return 1

    model = type("Model", (), {"get": get, "Get": get if is_alias else lambda self: 2})
    assert verify([("Get", None, 1)], model=model).outcome == outcome


@pytest.mark.parametrize("check", ["linearizability", "sequential-consistency"])
@pytest.mark.parametrize(
    ("calls", "options", "outcome"),
    one_healthy(
        [
            ([("add", '"""17"""', "true"), ("contains", "17", "false")], {}, "unknown"),
            ([("add", '"""17"""', "true"), ("contains", "18", "false")], {}, "accepted"),
            ([("add", '"""17"""', ""), ("remove", "17", ""), ("read", "", '"[""17""]"')], {}, "unknown"),
            ([("contains", "17", "false")], {"initial": ["17"]}, "unknown"),
            ([("write", "17", ""), ("cas", '"[""17"",""18""]"', "false")], {}, "unknown"),
            ([("write", "17", ""), ("swap", '"[""17"",""18""]"', "false")], {"words": {"swap": "cas"}}, "unknown"),
            ([("cas", '"[17,18]"', "false")], {"initial": "17"}, "unknown"),
            ([("add", '"""1"""', "1"), ("contains", '"""1"""', "1")], {}, "accepted"),
        ]
    ),
)
def test_a_table_may_not_tell_whether_two_arguments_differ(tmp_path, check, calls, options, outcome):
    rows = (f"a,invoke,{function},{argument}\na,ok,{function},{result}\n" for function, argument, result in calls)
    (tmp_path / "history.csv").write_text("node,kind,f,value\n" + "".join(rows))
    assert dscheck.verify(tmp_path / "history.csv", checks=check, **options).outcome == outcome


def reads(*counts):
    return [("b", *read(count)) for count in counts]


def adders(count):
    return [(f"p{amount}", "add", amount, amount) for amount in range(1, count + 1)]


@pytest.mark.parametrize(
    ("calls", "outcome"),
    [
        ([("a", "add", 5, None, "info"), *[("a", "add", 5, 5)] * 2, ("a", *read(10)), ("b", *read(0))], "unknown"),
        pytest.param([*adders(12), *reads(1, 3, 12)], "unknown", marks=pytest.mark.second_tier),
        ([*adders(20), ("a", "add", 5, None, "info"), ("b", *read(210))], "accepted"),
    ],
)
def test_only_a_refuted_lossy_counter_confirms_echoes_in_program_order(calls, outcome):
    events = []
    for node, function, argument, result, *kind in calls:
        events.append({"node": node, "kind": "invoke", "f": function, "value": argument})
        events.append({"node": node, "kind": kind[0] if kind else "ok", "f": function, "value": result})
    report = dscheck.verify(events, checks="sequential-consistency")
    assert report.outcome == outcome
    assert "echo" in report.traces[0].answered[0].reason


@pytest.mark.parametrize("form", ["native", "itf"])
@pytest.mark.parametrize(
    ("rows", "options", "outcome"),
    [
        ('a,invoke,write,17\na,ok,write,\na,invoke,cas,"[""17"",""18""]"\na,ok,cas,false\n', {}, "unknown"),
        ("a,invoke,contains,17\na,ok,contains,false\n", {"initial": ["17"]}, "unknown"),
        ("a,invoke,contains,17\na,ok,contains,false\n", {"initial": ["18"]}, "accepted"),
    ],
)
def test_guessed_types_survive_conversion(tmp_path, form, rows, options, outcome):
    table, output = tmp_path / "history.csv", tmp_path / "converted.json"
    table.write_text("node,kind,f,value\n" + rows)
    assert CliRunner().invoke(convert, [str(table), "--to", form, "-o", str(output)]).exit_code == 0
    assert dscheck.verify(output, **options).outcome == outcome


@pytest.mark.parametrize(
    ("deletes", "outcome"),
    one_healthy(
        [
            ([("delete", 2, 1), ("delete", 1, 1)], "rejected"),
            ([("delete", 0, 0), ("delete", 2, 0)], "rejected"),
            ([("delete", True, True), ("delete", True, True)], "rejected"),
            ([("delete", 1, 1), ("delete", 2, 0)], "accepted"),
            ([("delete", 2, 2), ("delete", 1, 1)], "accepted"),
            ([("delete", None, 1), ("delete", 2, 2)], "unknown"),
        ]
    ),
)
def test_the_flag_of_a_delete_may_equal_its_argument(deletes, outcome):
    assert verify([("write", 5, None), read(5), *deletes]).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("calls", "options", "disregards"),
    [
        ([("add", 5, 5), ("add", 3, 3), read(8)], {}, True),
        ([("add", 1, 1), ("add", 1, 1), read([1])], {}, True),
        ([("add", 1, 1), ("add", 2, 2), read([1, 2])], {}, False),
        ([("add", 1, 1), ("add", 2, 1), read([1, 2])], {}, False),
        ([("acquire", 0, 1), ("release", 0, 0)], {}, True),
        ([("enqueue", 1, None), ("dequeue", "other", 1)], {}, True),
        ([("add", 1, None), ("get", "other", 1)], {}, True),
        ([("add", 1, None), ("contains", 1, True), read([1])], {}, False),
        ([("write", 1, None), read(1), ("delete", 2, None), read(None)], {}, True),
        ([("write", 1, None), read(1), ("delete", None, True), read(None)], {}, False),
        ([("add", 1, None), ("read", "other", [1])], {"workload": "set"}, True),
        ([("add", 1, None), read([1])], {"workload": "set"}, False),
    ],
)
def test_an_acceptance_reports_echoes_and_arguments_that_it_disregards(calls, options, disregards):
    [result] = verify(calls, **options).traces
    reason = result.answered[0].reason
    assert (result.outcome, "echoes" in reason or "`key`" in reason) == ("accepted", disregards)


@pytest.mark.parametrize("field", ["result", "value"])
def test_an_acknowledgement_does_not_hide_another_stray_result(field):
    call = {"node": "a", "f": "cas", "value": [1, 2]}
    events = [call | {"kind": "invoke"}, call | {"kind": "ok", field: "ok", "output": False}]
    assert dscheck.verify(events, initial=1).outcome == "unknown"


@pytest.mark.parametrize(("key", "is_said"), [(None, True), ("s", False)])
def test_a_set_without_a_key_is_said_to_be_another_one(key, is_said):
    add, contains = {"node": "a", "f": "add", "key": "s"}, {"node": "a", "f": "contains", "key": key}
    events = [add | {"kind": "invoke", "value": 5}, add | {"kind": "ok"}]
    events += [contains | {"kind": "invoke", "value": 6}, contains | {"kind": "ok", "value": False}]
    assert ("without `key`" in dscheck.verify(events).traces[0].answered[0].reason) == is_said


@pytest.mark.parametrize(
    ("updates", "expected", "outcome"),
    one_healthy(
        [
            ([("append", 1), ("append", 2)], '"12"', "unknown"),
            ([("append", 1), ("append", 2)], "12", "unknown"),
            ([("append", '"1"'), ("append", '"2"')], "12", "unknown"),
            ([("put", 1), ("append", "a")], '"1a"', "unknown"),
            ([("append", 1)], '["1"]', "unknown"),
            ([("put", True)], "true", "unknown"),
            ([("append", 1), ("append", 2)], "[1]", "accepted"),
            ([("append", "a"), ("append", "b")], '"a"', "accepted"),
            ([("put", 1)], "2", "accepted"),
        ]
    ),
)
def test_a_guessed_type_does_not_excuse_a_failed_comparison(tmp_path, updates, expected, outcome):
    calls = [*((*update, None) for update in updates), ("cas", f"[{expected}, null]", "false")]
    with (tmp_path / "history.csv").open("w") as file:
        writer = csv.writer(file)
        writer.writerow(["node", "kind", "f", "value"])
        for function, argument, result in calls:
            writer.writerows([("a", "invoke", function, argument), ("a", "ok", function, result)])
    assert dscheck.verify(tmp_path / "history.csv").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("calls", "outcome"),
    [
        ([("cas", [["a", "b"], []], False)], "rejected"),
        ([("cas", [["a", "b"], []], True)], "accepted"),
        ([("append", 1, None), ("cas", [["a", "b", 1], []], False)], "rejected"),
        ([("cas", [["a", "b"], []], False), read("ab")], "accepted"),
    ],
)
def test_a_comparison_with_a_list_shows_that_appends_build_one(calls, outcome):
    assert verify([("append", "a", None), ("append", "b", None), *calls]).outcome == outcome


def test_a_comparison_with_a_list_does_not_excuse_one_with_the_empty_string():
    assert verify([("append", "", None), ("cas", ["", "x"], False), ("cas", [["q"], "x"], False)]).outcome == "rejected"


@pytest.mark.parametrize("check", ["linearizability", "sequential-consistency"])
@pytest.mark.parametrize(("first", "second", "outcome"), [(1.0, 1, "rejected"), (1, 1.0, "accepted")])
def test_only_the_counter_with_a_double_rounds(check, first, second, outcome):
    calls = [("x", "add", first, None), ("y", "add", 2**60, None), ("y", "add", second, None), ("y", *read(2**60))]
    events = [
        {"node": "a", "kind": kind, "f": function, "key": key, "value": value}
        for key, function, *values in calls
        for kind, value in zip(("invoke", "ok"), values, strict=True)
    ]
    assert dscheck.verify(events, checks=check).outcome == outcome


@pytest.mark.parametrize("options", [{}, {"workload": "set"}])
@pytest.mark.parametrize(("stray", "outcome"), [(False, "unknown"), (17, "accepted")])
def test_a_stray_false_is_not_ignored(options, stray, outcome):
    add, query = {"node": "a", "f": "add", "value": "x"}, {"node": "a", "f": "read"}
    events = [add | {"kind": "invoke"}, add | {"kind": "ok", "result": stray}]
    events += [query | {"kind": "invoke"}, query | {"kind": "ok", "value": ["x"]}]
    assert dscheck.verify(events, ignore_results="add", **options).outcome == outcome


@pytest.mark.parametrize("options", [{}, {"workload": "set"}])
@pytest.mark.parametrize("fields", [{"result": 17}, {"result": "x"}, {"value": 17}])
def test_another_result_does_not_hide_a_stray_false(options, fields):
    add, query = {"node": "a", "f": "add", "value": "x"}, {"node": "a", "f": "read"}
    events = [add | {"kind": "invoke"}, add | {"kind": "ok", "output": False} | fields]
    events += [query | {"kind": "invoke"}, query | {"kind": "ok", "value": ["x"]}]
    assert dscheck.verify(events, ignore_results="add", **options).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize("number", [float, Decimal])
def test_nan_equals_itself_in_python_as_it_does_in_a_file(number):
    one, other = number("nan"), number("nan")
    assert verify([("write", one, None), ("cas", [one, 1], False)]).outcome == "rejected"
    assert verify([("add", [one], None), ("contains", [other], False)]).outcome == "rejected"
    assert verify([("generate", None, one), ("generate", None, other)]).outcome == "rejected"
    assert verify([("write", one, None), read(other)]).outcome == "accepted"
    assert verify([("write", one, None), read("NaN")]).outcome == "rejected"


@pytest.mark.second_tier
def test_a_python_model_receives_an_ordinary_nan():
    class Comparer:
        def reflexive(self, number):
            return number == number

    assert verify([("reflexive", nan, False)], model=Comparer).outcome == "accepted"


@pytest.mark.parametrize(
    ("calls", "outcome"),
    one_healthy(
        [
            ([("acquire", False, False)], "rejected"),
            ([("acquire", False, True), ("acquire", False, False)], "accepted"),
            ([("acquire", 0, 0), ("acquire", 1, 0)], "rejected"),
            ([("acquire", 1, 1), ("acquire", 0, 0), ("acquire", 2, 0)], "accepted"),
            ([("acquire", 0, 1), ("release", 0, 1), ("acquire", 0, 1), ("release", 0, 0)], "rejected"),
        ]
    ),
)
def test_a_refusal_by_a_lock_is_not_an_echo(calls, outcome):
    assert verify(calls).outcome == outcome


def with_header(calls, **fields):
    events = [
        {"node": node, "kind": kind, "f": function, "value": value}
        for node, function, argument, result in calls
        for kind, value in (("invoke", argument), ("ok", result))
    ]
    return dscheck.verify([{"format": "dscheck-trace/1", **fields}, *events])


def test_a_header_may_name_a_model_by_its_synonym():
    calls = [("a", "acquire", None, True), ("b", "release", None, False)]
    assert with_header(calls, model="mutex").outcome == "rejected"


def test_a_misspelled_word_of_the_header_is_reported():
    (result,) = with_header([("a", "put", 1, None), ("a", "get", None, 1)], words={"put": "enqeue"}).traces
    assert "put=enqeue: not used" in " ".join(result.notes)


@pytest.mark.parametrize("number", only_first([Decimal, Fraction]))
@pytest.mark.parametrize(
    ("calls", "outcome"),
    one_healthy(
        [
            ([("add", 5, 1), ("add", 5, 1), ("contains", 5, 1)], "rejected"),
            ([("add", 5, 1), ("add", 5, 0), ("contains", 5, 1)], "accepted"),
            ([("put", 5, None), ("delete", None, 0)], "rejected"),
            ([("incr", 1, 1), ("incr", 1, 1), read(2)], "unknown"),
            ([("incr", None, 1), ("incr", None, 1), read(2)], "rejected"),
            ([("fetch-add", 0.5, 0), read(0.5)], "accepted"),
            ([("acquire", 0, 0), ("release", None, None), ("acquire", 1, 1), ("acquire", 2, 0)], "rejected"),
            ([("add", None, 5, "info"), read(1)], "unknown"),
        ]
    ),
)
def test_a_flag_or_an_echo_may_be_any_kind_of_number(number, calls, outcome):
    converted = [
        (function, argument, result if result is None or function == "read" else number(result), *rest)
        for function, argument, result, *rest in calls
    ]
    assert verify(calls).outcome == verify(converted).outcome == outcome


@pytest.mark.parametrize(("keys", "caveat"), [((1, "1"), "taken to be two keys"), ((1, None), "without `key`")])
def test_a_workload_names_keys_that_may_be_one(keys, caveat):
    events = [
        {"node": "a", "kind": kind, "f": "generate", "key": key, "value": value}
        for key in keys
        for number in (1, 2)
        for kind, value in (("invoke", None), ("ok", number))
    ]
    (result,) = dscheck.verify(events).traces
    assert caveat in " ".join(result.assumptions)
