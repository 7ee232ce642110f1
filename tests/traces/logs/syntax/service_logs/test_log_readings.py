"""A log is accepted only if it has one reading: of its timestamps, its keys and values, and its division into runs."""

import json
from pathlib import Path

import pytest

import dscheck
from dscheck.cli.commands import run
from dscheck.testing.pytest_support.expected_trace import WrongSidecar, expected_of
from dscheck.traces.checks.definition import WrongQuestion
from dscheck.traces.events.recorded_values import exact_number
from dscheck.traces.logs.syntax.service_logs.log_lines import parse_line
from dscheck.traces.logs.syntax.times.timestamps import parse_date
from dscheck.verification.runner.verification import verify

NINE = 1_748_854_800  # 2025-06-02 09:00:00 UTC
ELECTED = "node=a role=leader term=2\nnode=b role=follower term=1\n"


@pytest.fixture
def logs(tmp_path, monkeypatch):
    """Return a function that writes texts to a.log, b.log and so on, and returns their names."""
    monkeypatch.chdir(tmp_path)

    def write(*texts):
        names = [f"{letter}.log" for letter in "abcd"[: len(texts)]]
        for name, text in zip(names, texts, strict=True):
            Path(name).write_text(text, "utf-8")
        return names

    return write


def section(node, start, end):
    return f'time="{start}" node={node} lock=jobs hold=true\ntime="{end}" node={node} lock=jobs hold=false\n'


def operation(node, function, value, second=0, key="x"):
    lines = [
        f"ts={NINE + second}.{tenth} node={node} kind={kind} f={function} key={key} value={value}\n"
        for tenth, kind in ((1, "invoke"), (5, "ok"))
    ]
    return "".join(lines)


def text_of(report):
    return " ".join(str(report).split())


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "resolution", "scale"),
    [
        ("2025-06-02 11:00:00.000 CEST", 10**6, "UTC"),
        ("2025-06-02 02:00:00 -0700 PDT m=+0.25", 10**9, "UTC"),
        ("2025-06-02T14:30:00.000000+05:30[Asia/Kolkata]", 10**3, "UTC"),
        ("2025-06-02 11:00 Europe/Berlin", 60 * 10**9, "UTC"),
        ("2025-06-02 07:00:00 PM UTC+10", 10**9, "UTC"),
        ("Mon Jun 02 2025 11:00:00 GMT+0200 (CEST)", 10**9, "UTC"),
        ("Jun 2, 2025, 9:00:00\u202fAM", 10**9, "local time"),
        ("2025-06-02 11:00:00 (CEST)", 10**9, "UTC"),
        ("2025-06-02 09:00:00 TRT", 10**9, "local time (TRT)"),
        ("2025-06-02 09:00:00,0", 10**8, "local time"),
        ("2025-06-02 09:00:00 CST", 10**9, "local time (CST)"),
    ],
)
def test_a_date_keeps_its_resolution_and_scale(text, resolution, scale):
    assert parse_date(text)[:3] == (NINE * 10**9, resolution, scale)
    assert parse_line(f"{text} INFO x=1")["@time"].split() == text.split()


def test_the_repeated_hour_of_a_region_is_not_utc():
    assert parse_date("2025-10-26 01:30:00", "Europe/Berlin").scale == "UTC"
    assert parse_date("2025-10-26 02:30:00", "Europe/Berlin").scale != "UTC"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("start", "end", "options"),
    [
        ("2025-06-02 11:00:00.1", "2025-06-02 11:00:05.1", {"time_zone": "Europe/Berlin"}),
        ("2025-06-02 17:00:00.1 CST", "2025-06-02 17:00:05.1 CST", {"time_zone": "+08:00"}),
        ("I0602 09:00:00.100000", "I0602 09:00:05.100000", {"time_zone": "UTC", "year": 2025}),
        ("Jun  2 11:00:00", "Jun  2 11:00:05", {"mapping": "time_zone = CEST\nyear = 2025"}),
    ],
)
@pytest.mark.parametrize(("second", "verdict"), [(2, "rejected"), (7, "accepted")])
def test_an_omitted_zone_or_year_is_unknown_until_given(logs, start, end, options, second, verdict):
    files = logs(section("a", start, end), section("b", f"{NINE + second}.1", f"{NINE + second + 1}.1"))
    report = dscheck.verify(files)
    assert report.outcome == "unknown"
    assert "--time-zone" in text_of(report)
    assert dscheck.verify(files, **options).outcome == verdict


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("first", "second", "verdict"),
    [
        (("2025-06-02 09:00:00", "2025-06-02 09:00:05"), ("2025-06-02 09:00:07", "2025-06-02 09:00:09"), "accepted"),
        (("2025-06-02 09:00:00", "2025-06-02 09:00:05"), ("2025-06-02 11:00:02", "2025-06-02 11:00:03"), "unknown"),
        (("23:59:58", "00:00:05"), ("00:00:02", "00:00:03"), "unknown"),
        (("Dec 31 23:59:58", "Jan  1 00:00:05"), ("Jan  1 00:00:02", "Jan  1 00:00:03"), "unknown"),
        (("1.5", "5.5"), ("2000", "3000"), "unknown"),
    ],
)
def test_files_that_may_count_from_different_origins(logs, first, second, verdict):
    assert dscheck.verify(logs(section("a", *first), section("b", *second))).outcome == verdict


def test_nodes_of_one_file_may_use_different_zones(logs):
    acquire, release = section("a", "2025-06-02 09:00:00", "2025-06-02 09:00:05").splitlines(keepends=True)
    files = logs(acquire + section("b", "2025-06-02 11:00:02", "2025-06-02 11:00:03") + release)
    assert dscheck.verify(files).outcome == "unknown"


def test_a_field_may_name_the_zone(logs):
    first = section("a", "2025-06-02 09:00:00", "2025-06-02 09:00:05").replace("\n", " tz=UTC\n")
    second = section("b", "2025-06-02 11:00:02", "2025-06-02 11:00:03").replace("\n", " tz=CEST\n")
    assert dscheck.verify(logs(first + second)).outcome == "rejected"


@pytest.mark.second_tier
def test_elections_with_terms_need_no_comparable_times(logs):
    assert dscheck.verify(logs("09:00:00 role=leader term=2\n", f"{NINE} role=follower term=2\n")).ok


@pytest.mark.second_tier
@pytest.mark.parametrize("options", [{"time_unit": "ms"}, {"mapping": "time_unit = ms"}])
@pytest.mark.parametrize(("lease", "verdict"), [("1s", "accepted"), ("3s", "rejected")])
def test_the_unit_of_plain_numbers_applies_to_durations(logs, options, lease, verdict):
    files = logs("level=info ts=1000 node=a lock=L hold=true\nlevel=info ts=3000 node=b lock=L hold=true\n")
    assert dscheck.verify(files, lease=lease, **options).outcome == verdict


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("times", "mapping"),
    [((NINE * 1000, NINE * 1000 + 2000), ""), (("2025-06-02T09:00:00Z", "2025-06-02T09:00:02Z"), "header.unit = ms\n")],
)
def test_a_duration_of_a_mapping_is_in_the_unit_of_the_timestamps(logs, times, mapping):
    files = logs("".join(f"ts={time} node={node} lock=L hold=true\n" for time, node in zip(times, "ab", strict=True)))
    assert dscheck.verify(files, mapping=f"{mapping}header.lease = 500ms").outcome == "accepted"
    assert dscheck.verify(files, mapping=f"{mapping}header.lease = 5s").outcome == "rejected"


@pytest.mark.second_tier
def test_time_options_on_the_command_line_and_in_a_sidecar(logs):
    files = logs(section("a", "Jun  2 11:00:00", "Jun  2 11:00:05"), section("b", NINE + 2, NINE + 3))
    assert run(["verify", *files, "--time-zone", "CEST", "--year", "2025"]) == 1
    sidecar = Path("run.trace.toml")
    sidecar.write_text('trace = "*.log"\ntime_zone = "CEST"\nyear = 2025\n', "utf-8")
    expected = expected_of(sidecar, sidecar)
    assert "--time-zone CEST --year 2025" in expected.command()
    assert verify(files, expected.question).outcome == "rejected"


def test_an_ambiguous_zone_is_refused_everywhere(logs):
    files = logs(ELECTED)
    assert run(["verify", *files, "--time-zone", "CST"]) == 2
    assert dscheck.verify(files, mapping="\ntime_zone = CST").errors[0].line == 2
    with pytest.raises(WrongQuestion, match="Europe/Berlin"):
        dscheck.verify(files, time_zone="Mars/Olympus")
    sidecar = Path("run.trace.toml")
    sidecar.write_text('trace = "a.log"\nyear = 25\n', "utf-8")
    with pytest.raises(WrongSidecar, match="year"):
        expected_of(sidecar, sidecar)


@pytest.mark.second_tier
@pytest.mark.parametrize("form", ["native", "shiviz", "itf"])
def test_conversion_keeps_the_time_bases(logs, form):
    lines = ["Jun  2 09:00:00 node=a kind=send msg=m", f"{NINE}.25 node=b kind=recv msg=m"]
    files = logs(*(f"{line}\n" for line in lines))
    assert run(["convert", *files, "--to", form, "-o", "converted"]) == 0
    bases = dscheck.read_trace("converted").time_bases
    assert [(base.resolution, base.scale) for base in map(bases.get, "ab")] == [
        (10**9, "local time without a year"),
        (10**7, "UTC"),
    ]


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "fields"),
    [
        ("v=Order(id=7, qty=1) k=x", {"v": "Order(id=7, qty=1)", "k": "x"}),
        ('v=Some("a) k=y") k=x', {"v": 'Some("a) k=y")', "k": "x"}),
        ("v=Order { id: 7 } k=x", {"v": "Order { id: 7 }", "k": "x"}),
        ("v=map[a:[1 2]] k=[1, 5)", {"v": "map[a:[1 2]]", "k": "[1, 5)"}),
        ("v=<Mode.LEADER: 2> k=a<b", {"v": "<Mode.LEADER: 2>", "k": "a<b"}),
        ("v=<Order id=7 by=<User n=1>> k=x", {"v": "<Order id=7 by=<User n=1>>", "k": "x"}),
        ("time=2025-06-02 11:00:00 CEST took k=x.", {"time": "2025-06-02 11:00:00 CEST", "k": "x"}),
        ("v=f(1 k=x", {"v": "f(1", "k": "x"}),
        ("can't stop (v=f(1), k=x) now", {"v": "f(1)", "k": "x"}),
        ("v=1,2,k=x;n=", {"v": "1,2", "k": "x", "n": None}),
        ("INFO a{k=x v=1}:b{v=2}:c: app: n=3", {"k": "x", "v": "2", "n": "3"}),
        ("INFO a{v=1}: v=2", {"v": "2"}),
    ],
)
def test_key_value_pairs(line, fields):
    record = parse_line(line)
    assert {key: value for key, value in record.items() if not key.startswith("@")} == fields
    assert not record.conflicts


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "phrase"),
    [
        ("node=b role=leader term=2 after term=1", "gives `term` two values"),
        ("node=b role=leader term=2 peer=c role=follower", "gives `role` two values"),
        ("INFO raft{node=b}: node=a role=leader term=2", "gives `node` two values"),
        ("Node=b node=a role=leader term=2", "gives `node` two values"),
        ('{"level":"info","node":"b","role":"leader","term":2,"term":1}', "gives `term` two values"),
        ('{"node":"b","role":"leader","term":1,"fields":{"term":2}}', "gives `term` two values"),
        ('INFO term=2 {"node":"b","role":"leader","term":1}', "gives `term` two values"),
        ("node=b role=leader term=1 new_term=2", "`new_term` is 2"),
        ("node=b role=leader term=1 Term=2", "`Term` is 2"),
        ("node=b role=leader for term 2", "says 'term 2'"),
        ('{"node":"b","role":"leader","level":1,"raft":{"term":2}}', "has no field `term`"),
        ("msg=x ctx=(node=b lock=jobs hold=true)", "looks like an event"),
        ("node=b role=leader (currentTerm 2)", "says 'Term 2'"),
        ('node=b role=leader term=1 msg="elected for term 2"', "says 'elected for term 2'"),
        ("node=w 1 role=leader term=3\nnode=w 2 role=leader term=3", "an unquoted value ends at a space"),
    ],
)
def test_a_line_with_two_readings_is_unknown(logs, line, phrase):
    report = dscheck.verify(logs(f"{ELECTED}{line}\n"))
    assert report.outcome == "unknown"
    assert phrase in text_of(report)


def test_a_guessed_log_in_which_one_node_has_roles_is_unknown(logs):
    assert dscheck.verify(logs("node=a role=leader term=2\nnode=b mode=boss term=2\n")).outcome == "unknown"


def test_a_repeated_key_that_nothing_reads_is_harmless(logs):
    assert dscheck.verify(logs(f"{ELECTED}node=b role=leader term=3 term=3 id=1 id=2\n")).ok


@pytest.mark.second_tier
def test_a_log_with_capitalized_keys_converts_to_an_accepted_trace(logs):
    assert run(["convert", *logs(ELECTED.title().replace("\n", " Msg=x\n")), "--to", "native", "-o", "converted"]) == 0
    assert dscheck.verify("converted").ok


@pytest.mark.second_tier
@pytest.mark.parametrize("padding", [0, pytest.param(60_000, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    "extra", ['"Role":"leader"', '"role":"leader","role":"follower"', '"ts":1,"ts":2', '"key":1,"key":2']
)
def test_a_native_trace_with_a_doubtful_key_is_unknown(logs, extra, padding):
    lines = ['"format":"dscheck-trace/1"', '"node":"a","role":"leader"', '"node":"b","role":"x"', f'"node":"b",{extra}']
    lines[3:3] = ['"node":"b","role":"x","ts":1'] * padding
    lines += ['"node":"b","role":"x","ts":3'] * (padding // 10)
    assert dscheck.verify(logs("".join(f"{{{line}}}\n" for line in lines))).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("Ada King", "Ada Byron", "unknown"),
        ("Ada", "Ada King", "unknown"),
        ("Order (id=7, qty=1)", "Order (id=7, qty=2)", "unknown"),
        ('"Ada King"', '"Ada Byron"', "rejected"),
        ("1748854800.123456781", "1748854800.123456789", "rejected"),
    ],
)
def test_a_stale_read_of_a_similar_value_is_not_accepted(logs, old, new, verdict):
    text = operation("a", "write", old, 0) + operation("a", "write", new, 1) + operation("b", "read", old, 2)
    assert dscheck.verify(logs(text)).outcome == verdict


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("0.1", 0.1),
        ("0.10000000000000001", 0.1),
        ("1.5000000000000000000", 1.5),
        ("0.0", 0.0),
        ("1748854800.1234567810", "1748854800.123456781"),
        ("1.7488548001234567810e9", "1748854800.123456781"),
        ("1.7488548001234567810e20", 174885480012345678100),
        ("1e-999", "1e-999"),
    ],
)
def test_a_number_is_a_double_only_if_no_digit_is_lost(text, value):
    assert exact_number(text) == value


def test_a_group_that_the_mapping_does_not_use_keeps_its_meaning(logs):
    mapping = "pattern = (?<who>\\S+) (?<what>\\w+) (?<lock>\\w+)\nnode = who\nhold = what\n  took -> true"
    assert dscheck.verify(logs("w1 took jobs\nw2 took jobs\n"), mapping=mapping).outcome == "rejected"


def test_the_api_reads_a_mapping_from_a_path(logs):
    log, mapping = logs("who=a role=leader term=2\nwho=b role=leader term=2\n", "node = who")
    assert dscheck.verify(log, mapping=Path(mapping)).outcome == "rejected"


def host(first, second, start):
    return section(first, NINE + start, NINE + start + 5) + section(second, NINE + start + 20, NINE + start + 25)


def election(leader, follower, second):
    return f"ts={NINE + second} node={leader} role=leader term=2\nts={NINE + second} node={follower} role=x term=2\n"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("texts", "alone", "automatic", "together"),
    [
        ((host("a", "b", 0), host("c", "d", 2)), "accepted", "unknown", "rejected"),
        ((host("a", "b", 0), host("c", "d", 10)), "accepted", "accepted", "accepted"),
        ((election("a", "b", 0), election("c", "d", 5)), "accepted", "unknown", "rejected"),
        ((election("a", "b", 0), election("b", "a", 5)), "accepted", "unknown", "rejected"),
        (
            (
                "23:59:59 node=a role=leader term=2\n23:59:59 node=b role=idle\n",
                "00:00:01 node=c role=leader term=2\n00:00:01 node=d role=idle\n",
            ),
            "accepted",
            "unknown",
            "rejected",
        ),
        ((election("a", "b", 0), election("b", "a", 3600)), "accepted", "accepted", "rejected"),
        (
            (host("a", "b", 0) + f"time={NINE + 30} node=a lock=jobs hold=true\n", host("c", "d", 3600)),
            "accepted",
            "unknown",
            "rejected",
        ),
        (
            (
                operation("a", "write", 1, 0) + operation("a", "read", 2, 2),
                operation("c", "write", 2, 1) + operation("d", "read", 2, 3),
            ),
            "rejected",
            "unknown",
            "accepted",
        ),
    ],
)
def test_files_that_could_be_one_run(logs, texts, alone, automatic, together):
    files = logs(*texts)
    reports = [dscheck.verify(files, merge=merge) for merge in (False, None, True)]
    assert [report.outcome for report in reports] == [alone, automatic, together]
    assert ("--merge if they are one run" in text_of(reports[1])) == (automatic == "unknown")
    assert dscheck.verify([dscheck.read_trace(file) for file in files]).outcome == automatic


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("second", "value", "options", "verdict"),
    [(2, 1, {}, "unknown"), (2, 2, {}, "accepted"), (3, 1, {}, "rejected"), (2, 1, {"skew": "1s"}, "accepted")],
)
def test_a_stale_read_in_the_second_of_a_write_is_not_accepted(logs, second, value, options, verdict):
    rows = [("a", "write", 1, 0, 0), ("a", "write", 2, 1, 2), ("b", "read", value, second, 4)]
    events = {"a": "", "b": ""}
    table = "client,op,value,result,start,end\n"
    for node, function, argument, start, end in rows:
        call, returned = (f"2025-06-02T09:00:0{time}Z" for time in (start, end))
        for kind, time in (("invoke", call), ("ok", returned)):
            events[node] += f"ts={time} node={node} kind={kind} f={function} value={argument}\n"
        table += f"{node},{function},{argument},{argument},{call},{returned}\n"
    assert dscheck.verify(logs(*events.values()), **options).outcome == verdict
    assert dscheck.verify(logs(table), format="csv", **options).outcome == verdict


def test_jepsen_histories_keep_their_own_verdicts(logs):
    def history(process, result):
        steps = [("invoke", "write", 1), ("ok", "write", 1), ("invoke", "read", None), ("ok", "read", result)]
        keys = ("type", "f", "value")
        return "".join(json.dumps({"process": process, **dict(zip(keys, step, strict=True))}) + "\n" for step in steps)

    report = dscheck.verify(logs(history(0, 1), history(0, 2), history(1, 1)))
    assert [trace.outcome for trace in report.traces] == ["accepted", "rejected", "accepted"]


def test_a_quiet_report_says_that_clocks_are_trusted(logs, capsys):
    assert run(["verify", "-q", *logs(host("a", "b", 0))]) == 0
    assert "clocks" in capsys.readouterr().out
