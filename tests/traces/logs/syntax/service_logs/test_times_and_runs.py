"""Timestamps that only seem to order events, and separate files that name one thing in different fields."""

import json
from datetime import datetime
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run

DAY = "2024-03-05 "
HEADER = {"format": "dscheck-trace/1"}
OPEN_DAY = ("03/04/2025 02:00:03Z", "03/04/2025 02:00:08Z")


@pytest.fixture
def written(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(*texts):
        names = [f"{name}.log" for name in "abc"[: len(texts)]]
        for name, text in zip(names, texts, strict=True):
            Path(name).write_text(text if isinstance(text, str) else "".join(f"{json.dumps(one)}\n" for one in text))
        return names

    return write


def section(node, start, end):
    return f"{start} INFO node={node} lock=L hold=true\n{end} INFO node={node} lock=L hold=false\n"


def notes_of(report):
    return " ".join(note for trace in report.traces for note in trace.notes)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("released", "acquired", "expected"),
    [("2017-01-01T00:00:00.2Z", "60.5", "unknown"), ("2016-12-31T23:59:59.2Z", "60.0", "accepted")],
)
def test_leap_second_is_not_the_next_second(written, released, acquired, expected):
    second = section("b", f"2016-12-31T23:59:{acquired}Z", "2017-01-01T00:00:03.0Z")
    assert dscheck.verify(written(section("a", "2016-12-31T23:59:58.0Z", released) + second)).outcome == expected


@pytest.mark.second_tier
def test_converted_files_may_still_span_new_year(written):
    files = written(section("a", "Dec 31 23:59:50", "Jan 1 00:00:10"), section("b", "Jan 1 00:00:05", "Jan 1 00:00:08"))
    for file in files:
        assert run(["convert", file, "--to", "native", "-o", f"{file}.jsonl"]) == 0
    assert dscheck.verify([f"{file}.jsonl" for file in files]).outcome == "unknown"


def test_converted_file_states_what_its_timestamps_omit(written):
    (file,) = written(section("a", "10:00:00", "10:00:09") + section("b", "12:00:02", "12:00:04"))
    assert run(["convert", file, "--to", "native", "-o", "converted.jsonl"]) == 0
    notes = notes_of(dscheck.verify("converted.jsonl"))
    assert "name no time zone" in notes
    assert "No check reads" not in notes


def role(node, name, term, time):
    return {"node": node, "role": name, "term": term, "ts": DAY + time}


FALLING = [role("a", "follower", 3, "12:50:00"), role("a", "follower", 2, "10:55:00Z")]
LEADER = role("b", "leader", 3, "10:56:00Z")


def test_sorting_compares_the_timestamps_of_one_node(written):
    assert dscheck.verify(written([HEADER | {"sort": "time"}, *FALLING, LEADER])).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("function", "words"), [("acquire", {}), (":acquire", {}), ("grab", {"grab": "acquire"})])
def test_lock_is_shared_with_the_key_of_an_acquire(written, function, words):
    steps = [("c", function), ("c", "release"), ("d", function), ("d", "release")]
    operations = "".join(
        f"{DAY}10:00:{second}{end}Z INFO node={node} kind={kind} f={name} key=L\n"
        for second, (node, name) in enumerate(steps, 1)
        for end, kind in enumerate(("invoke", "ok"))
    )
    held = section("a", f"{DAY}10:00:01Z", f"{DAY}10:00:50Z") + section("b", f"{DAY}10:00:52Z", f"{DAY}10:00:54Z")
    report = dscheck.verify(written(held, operations), words=words)
    assert [trace.outcome for trace in report.traces] == ["unknown", "unknown"]


def write_skew(node, read, appended):
    def both(name, *steps):
        call = [[step[0], step[1], None if step[0] == "r" else step[2]] for step in steps]
        return [{"node": name, "kind": kind, "f": "txn", "value": it} for kind, it in (("invoke", call), ("ok", steps))]

    return [HEADER, *both(node, ["r", read, []], ["append", appended, 1]), *both(node * 2, ["r", appended, [1]])]


@pytest.mark.parametrize(("keys", "expected"), [("yx", "unknown"), ("uv", "accepted")])
def test_keys_of_transactions_are_shared(written, keys, expected):
    files = written(write_skew("a", "x", "y"), write_skew("b", *keys))
    assert dscheck.verify(files, isolation="serializable").outcome == expected


def test_key_with_only_siblings_is_shared(written):
    put, get = {"f": "put", "key": "x"}, {"f": "get", "key": "x", "siblings": [["r", 1], ["s", 1]]}
    writes = [put | {"node": "a", "dot": ["r", 1]}, put | {"node": "b", "dot": ["s", 1], "vv_context": {"r": 1}}]
    reads = [HEADER | {"gaps": True}, get | {"node": "c"}, get | {"node": "d"}]
    assert [trace.outcome for trace in dscheck.verify(written([HEADER, *writes], reads)).traces] == ["unknown"] * 2


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("zone", "time"),
    [
        *(("UTC +530", "10:00"), ("EST +10", "15:00"), ("CET +200 m=+0.5", "09:00"), ("+00:00 +0530", "10:00")),
        *(("Europe/Berlin +05", "09:00"), ("UTC +05", "05:00"), ("CST +0800", "02:00"), ("+0000 IST", "10:00")),
    ],
)
def test_first_zone_of_a_date_gives_its_offset(written, zone, time):
    (file,) = written([{"node": "a", "ts": ts} for ts in (f"{DAY}10:00:00 {zone}", f"{DAY}{time}:00Z")])
    assert len({event.time for event in dscheck.read_trace(file).events}) == 1


def held(node, *times):
    return [{"node": node, "ts": time, "lock": "L", "hold": at == 0} for at, time in enumerate(times)]


@pytest.mark.parametrize("others", [(3000, 8000), (1_700_000_003_000, 1_700_000_008_000)])
def test_unix_times_keep_their_unit_after_a_small_number(written, others):
    records = [{"node": "b", "ts": 1}, *held("b", *others), *held("a", 1_700_000_001, 1_700_000_005)]
    assert dscheck.verify(written(records)).outcome == "unknown"


def test_zone_option_applies_to_an_ambiguous_day(written):
    files = written(section("a", "03/04/2025 10:00:01 PST", "03/04/2025 10:00:05 PST") + section("b", *OPEN_DAY))
    assert dscheck.verify(files, time_zone="Asia/Manila").outcome == "unknown"


def test_ambiguous_day_after_an_integer_is_not_read(written):
    lines = (f'time="{time}" node=a role=leader term=1\n' for time in ("03/04/2025", 5, OPEN_DAY[0]))
    assert "is not used" in notes_of(dscheck.verify(written("".join(lines))))


def test_offsets_may_hide_the_leap_day(written):
    assert "leap year" in notes_of(dscheck.verify(written(held("a", "Feb 28 23:30:00 -0100", "Mar 1 00:20:00Z"))))


@pytest.mark.parametrize(
    ("times", "expected"),
    [
        ((1.5, 2.5, 3, 4), "unknown"),
        ((f"{DAY}12:00:01", f"{DAY}12:00:02", f"{DAY}10:00:03Z", f"{DAY}10:00:04Z"), "unknown"),
        ((0, 3.5, 1.5, 2.5), "accepted"),
    ],
)
def test_jepsen_times_keep_their_scale(written, times, expected):
    steps = [(0, "invoke", "write", 1), (0, "ok", "write", 1), (1, "invoke", "read", "nil"), (1, "ok", "read", "nil")]
    history = "".join(
        f"{{:process {node} :type :{kind} :f :{name} :value {value} :time {json.dumps(time)}}}\n"
        for (node, kind, name, value), time in zip(steps, times, strict=True)
    )
    report = dscheck.verify(written(history), model="register", order="per-node", assume="only-null-reads")
    assert report.outcome == expected


def test_compact_date_keeps_its_zone(written):
    records = held("a", "20240305 10:00:01Z", "20240305 10:00:05Z") + held("b", f"{DAY}12:00:02", f"{DAY}12:00:03")
    assert dscheck.verify(written(records)).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("zone", "given"), [("", "+08:00"), (" CST", "Asia/Shanghai"), ("+08:00", None)])
def test_corrected_time_keeps_the_zone_of_its_collector(written, zone, given):
    times = [(f"{DAY}10:00:0{second}.0Z", "") for second in (1, 5)]
    times += [(f"{DAY}18:00:1{second}.0{zone}", f"{DAY}18:00:0{second}.0 ") for second in (2, 3)]
    records = [
        {"log": f"{own}INFO node={'aabb'[at]} lock=L hold={at % 2 == 0}\n", "stream": "stdout", "time": collected}
        for at, (collected, own) in enumerate(times)
    ]
    assert dscheck.verify(written(records), time_zone=given).outcome == "rejected"


def collected_lines(*times):
    return [
        {"log": f"{own} INFO node={'aabb'[at]} lock=L hold={at % 2 == 0}\n", "stream": "stdout", "time": collected}
        for at, (collected, own) in enumerate(times)
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "seconds",
    [
        (("01.000000123", "01.000"), ("05.1", "02.987"), ("02.950000123", "02.950"), ("06.000000123", "06.000")),
        (("01.000000123", "01.000"), ("05", "02.987"), ("02.500000123", "02.500"), ("06.000000123", "06.000")),
        (("02", "01.100"), ("02", "02.987"), ("04", "02.500"), ("06", "06.100")),
    ],
)
def test_corrected_time_keeps_the_digits_that_its_collector_lacks(written, seconds):
    times = ([f"2024-03-05T10:00:{second}Z" for second in pair] for pair in seconds)
    report = dscheck.verify(written(collected_lines(*times)))
    assert report.outcome == "rejected"


def test_corrected_leap_second_keeps_its_missing_zone(written):
    times = [(f"2016-12-31T23:59:5{second}.0Z", "") for second in (0, 5)]
    times += [(f"2017-01-01T07:59:60.{second}", f"2017-01-01T07:59:5{second}.0") for second in (2, 3)]
    assert dscheck.verify(written(collected_lines(*times)), time_zone="+08:00").outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("collected", ["00.5", "04.0"])
def test_corrected_time_stays_in_its_leap_second(written, collected):
    times = [("2016-12-31T23:59:58.0Z", ""), ("2017-01-01T00:00:00.2Z", "")]
    times += [(f"2017-01-01T00:00:{collected}Z", "2016-12-31T23:59:60.5Z"), ("2017-01-01T00:00:06.0Z", "")]
    assert dscheck.verify(written(collected_lines(*times))).outcome == "unknown"


@pytest.mark.second_tier
def test_collector_in_a_leap_second_is_corrected_by_any_delay(written):
    times = [(f"2016-12-31T23:40:0{second}.0Z", "") for second in (1, 5)]
    times += [(f"2016-12-31T23:59:60.{second}Z", f"2016-12-31T23:40:0{second}.0Z") for second in (2, 3)]
    assert dscheck.verify(written(collected_lines(*times))).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("missing", [None, ""])
def test_envelope_without_a_time_keeps_that_of_its_line(written, missing):
    times = [(missing, f"{DAY}10:00:0{second}.0Z") for second in (1, 5, 2, 3)]
    assert dscheck.verify(written(collected_lines(*times))).outcome == "rejected"


def test_pattern_reads_the_corrected_time_of_a_collector(written):
    lines = [
        f"2024-03-05T10:00:1{at}.0Z stdout F {DAY}10:00:0{own}.0Z {'aabb'[at]} {at % 2 == 0}\n"
        for at, own in enumerate((1, 5, 2, 3))
    ]
    mapping = 'node = node\nlock = "L"\nhold = hold\nts = @time\n'
    report = dscheck.verify(written("".join(lines)), pattern=r".* (?P<node>\w) (?P<hold>\w+)", mapping=mapping)
    assert report.outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("collected", "first", "second"),
    [
        ("2025-02-28T23:59:58Z", "Feb 28 23:59:58", "Mar  1 00:00:08"),
        ("2024-02-28T23:59:58Z", "Feb 28 23:59:58", "Feb 29 00:00:08"),
        ("2024-12-31T23:59:58Z", "Dec 31 23:59:58", "Jan  1 00:00:08"),
        ("2025-12-31T23:59:58Z", "Dec 31 23:59:58", "Jan  1 00:00:08"),
        ("2025-03-05T23:59:58Z", "23:59:58", "00:00:08"),
    ],
)
def test_further_line_keeps_its_distance_over_midnight(written, collected, first, second):
    start = int(datetime.fromisoformat(collected).timestamp())
    entry = {"__REALTIME_TIMESTAMP": f"{start}000000", "MESSAGE": section("a", first, second)}
    trace = dscheck.read_trace(*written([entry]))
    assert [event.time // 10**9 - start for event in trace.events] == [0, 10]


@pytest.mark.second_tier
@pytest.mark.parametrize("layout", ["log", "json", "header"])
@pytest.mark.parametrize(
    ("times", "bounds"), [((5, 5, 7, 9), {"skew": 0, "delay_min": "500us"}), ((5, 15, 18, 7), {"drift_ppm": 1})]
)
def test_plain_integers_are_exact_in_every_format(written, layout, times, bounds):
    steps = zip("abba", ("send", "recv") * 2, "mmrr", times, strict=True)
    events = [dict(zip(("node", "kind", "msg", "ts"), step, strict=True)) for step in steps]
    files = {
        "log": ["".join(" ".join(f"{key}={value}" for key, value in one.items()) + "\n" for one in events)],
        "json": [events],
        "header": [
            [HEADER | {"clock": {"unit": "ms"}}, *events],
            [HEADER | {"clock": {"unit": "us"}, "delay": {"min": 1}}, {"node": "c", "kind": "recv", "msg": "m"}],
        ],
    }
    assert dscheck.verify(written(*files[layout]), time_unit="ms", **bounds).outcome == "rejected"


def test_equal_integers_of_a_log_do_not_show_that_sections_touch(written):
    lines = (f"node={'aabb'[at]} lock=L hold={at % 2 == 0} ts={time}\n" for at, time in enumerate((1, 5, 5, 8)))
    assert dscheck.verify(written("".join(lines)), time_unit="s", skew=0).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("acquired", "expected"), [("01:05:00 CST", "rejected"), ("01:15:00 CST", "accepted")])
def test_abbreviation_settles_the_repeated_hour(written, acquired, expected):
    day = "2024-11-03 "
    log = section("a", day + "01:50:00 CDT", day + "01:10:00 CST") + section("b", day + acquired, day + "02:00:00 CST")
    assert dscheck.verify(written(log), time_zone="America/Chicago").outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("key", "expected"),
    [("timeout", "accepted"), ("candidate", "accepted"), ("ticket", "accepted"), ("uptime", "unknown")],
)
def test_word_that_only_contains_a_name_of_time_is_no_clock(written, key, expected):
    steps = zip("aabb", ("invoke", "ok") * 2, ["write"] * 2 + ["read"] * 2, (5, 9, 5, 5), strict=True)
    log = "".join(f"node={node} kind={kind} f={f} value=1 {key}={number}\n" for node, kind, f, number in steps)
    assert dscheck.verify(written(log), model="register").outcome == expected
