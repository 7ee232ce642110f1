"""Verdicts on logs with the habits of syslog, and with times that omit a part."""

import json

import pytest

from tests.support.fixtures.sentence_logs import verified


def written(folder, lines, name="app.log"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines), "utf-8")
    return folder / name


def syslog(messages, colon=":"):
    """Give each `host pid message` the header of rsyslog."""
    parts = (message.split(" ", 2) for message in messages)
    return [
        f"2026-03-14T10:00:{2 * at:02}.037117+00:00 {host} app[{pid}]{colon} {text}"
        for at, (host, pid, text) in enumerate(parts)
    ]


def overlapping(first, second):
    holds = (("a", first, "true"), ("b", second, "true"), ("a", first, "false"), ("b", second, "false"))
    return [f"{host}1 7 hold={hold} lock={lock}" for host, lock, hold in holds]


def alternating(lock):
    return [f"{host}1 7 hold={hold} lock={lock}" for host in "ab" for hold in ("true", "false")]


ESCAPES = {
    "two seats or one": (overlapping("seat#011", "seat#012"), "", "unknown"),
    "stated numbers": (overlapping("seat#011", "seat#012") + alternating("x"), "--no-syslog-escapes", "accepted"),
    "stated escapes": (overlapping("seat#011", "seat#012"), "--syslog-escapes", "rejected"),
    "seats are numbered": (overlapping("seat#011", "seat#012") + alternating("seat#104"), "", "accepted"),
    "one seat in both readings": (overlapping("seat#012", "seat#012"), "", "rejected"),
    "a key follows": (overlapping("seat#011x=1", "seat#011x=2") + alternating("seat#104"), "", "rejected"),
    "only the numbers conflict": (
        ["a1 7 hold=true lock=s#011", "a1 7 hold=false lock=s#012", *alternating("s#011")[2:]],
        "",
        "unknown",
    ),
}


@pytest.mark.parametrize(("messages", "options", "outcome"), ESCAPES.values(), ids=ESCAPES)
def test_number_or_escape(tmp_path, messages, options, outcome):
    assert verified(written(tmp_path, syslog(messages)), options).outcome == outcome


TAGS = {
    "two processes": (
        ["db1 7 role=leader term=2", "db2 5 role=follower term=2", "db1 8 role=leader term=2"],
        "unknown",
    ),
    "escape": (overlapping("L#011order=1", "L#011order=2"), "rejected"),
    "object": ([f'{host} 7 {{"role": "leader", "term": 1}}' for host in ("a", "b")], "rejected"),
    "healthy": (alternating("L"), "accepted"),
}


@pytest.mark.second_tier
@pytest.mark.parametrize("colon", ["", pytest.param(":", marks=pytest.mark.second_tier)])
@pytest.mark.parametrize(("messages", "outcome"), TAGS.values(), ids=TAGS)
def test_tag_needs_no_colon(tmp_path, messages, outcome, colon):
    assert verified(written(tmp_path, syslog(messages, colon))).outcome == outcome


TWO_PARTS = {
    "apart": ("12:03 12:06", "12:07 12:09", "", "accepted"),
    "overlap": ("12:03 12:08", "12:06 12:19", "", "rejected"),
    "tie": ("12:03 12:06", "12:06 12:09", "", "unknown"),
    "beyond the hours": ("45:03 45:06", "45:07 45:09", "", "accepted"),
    "midnight": ("23:50 00:10", "23:55 23:58", "", "rejected"),
    "midnight between files": ("23:50 00:10", "00:02 00:04", "", "unknown"),
    "no durations": ("12:03 12:06", "12:30 12:33", "--lease 10s", "unknown"),
}


def holds_at(folder, first, second):
    for node, times in (("a", first), ("b", second)):
        pairs = zip(times.split(), (True, False), strict=True)
        written(folder, (json.dumps({"ts": ts, "node": node, "lock": "L", "hold": hold}) for ts, hold in pairs), node)
    return folder


@pytest.mark.parametrize(("first", "second", "options", "outcome"), TWO_PARTS.values(), ids=TWO_PARTS)
def test_times_of_two_parts(tmp_path, first, second, options, outcome):
    assert verified(holds_at(tmp_path, first, second), options).outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(("layout", "outcome"), [("%M:%S", "accepted"), ("%H:%M", "rejected")])
def test_stated_layout_gives_durations(tmp_path, layout, outcome):
    (tmp_path / "logs").mkdir()
    mapping = written(tmp_path, [f"time_format = {layout}"], "times.map")
    logs = holds_at(tmp_path / "logs", "12:03 12:06", "12:20 12:23")
    assert verified(logs, f"--lease 10s --mapping {mapping}").outcome == outcome


YEARS = {
    "same day": ("May 04 14:02:10", "2026-05-04 14:02:10", "May 04 14:02:20", "2026-05-04 14:02:30", "accepted"),
    "stopped too late": (
        "May 04 14:02:10",
        "2026-05-04 14:02:10",
        "May 04 14:02:40",
        "2026-05-04 14:02:30",
        "rejected",
    ),
    "New Year": ("Dec 31 23:59:50", "2026-12-31 23:59:50", "Jan 01 00:00:40", "2027-01-01 00:00:30", "rejected"),
    "leap year": ("Mar 01 10:00:00", "2028-03-01 10:00:00", "Mar 01 10:00:20", "2028-03-01 10:00:10", "rejected"),
}


@pytest.mark.parametrize(("header", "first", "stopped", "second", "outcome"), YEARS.values(), ids=YEARS)
def test_line_without_year_takes_that_of_its_neighbours(tmp_path, header, first, stopped, second, outcome):
    written(
        tmp_path,
        [
            f"{header} db1 systemd[1]: Stopped keeper service.",
            f"{header} db1 keeper[811]: {first[:-1]}1,250 INFO: took the leader key",
            f"{stopped} db1 systemd[1]: Stopped keeper service.",
        ],
        "db1.log",
    )
    written(tmp_path, [f"{stopped} db2 keeper[907]: {second},250 INFO: took the leader key"], "db2.log")
    assert verified(tmp_path, "--word 'took the leader key=leader' --word Stopped=crash").outcome == outcome


def test_rejection_that_assumes_the_start_of_the_run_names_the_option_that_lifts_it(tmp_path):
    steps = [("a", True), ("a", False), ("b", False), ("b", True), ("b", False)]
    lines = [json.dumps({"ts": at, "node": node, "lock": "L", "hold": hold}) for at, (node, hold) in enumerate(steps)]
    (result,) = verified(written(tmp_path, lines), "--exact").traces
    assert (result.outcome, "--gaps" in result.answered[0].reason) == ("rejected", True)
    assert verified(tmp_path / "app.log", "--exact --gaps").outcome == "accepted"


@pytest.mark.parametrize(
    ("mapping", "outcome"),
    [
        ("", "unknown"),
        ("node = @logger", "unknown"),
        ("node = @host", "accepted"),
        ('node = @host + "/" + @pid', "rejected"),
    ],
)
def test_two_processes_of_a_host_are_read_and_a_mapping_says_whether_they_compete(tmp_path, mapping, outcome):
    writers = (("db1", 700, 2), ("db1", 702, 2), ("db1", 700, 2), ("db2", 315, 3))
    lines = (
        f"2026-03-14T10:00:0{at}+00:00 {host} raftd[{pid}]: role=leader term={term}\n"
        for at, (host, pid, term) in enumerate(writers)
    )
    (tmp_path / "syslog").write_text("".join(lines), "utf-8")
    (tmp_path / "own.map").write_text(mapping, "utf-8")
    report = verified(tmp_path / "syslog", f"--mapping '{tmp_path / 'own.map'}'" if mapping else "")
    assert report.outcome == outcome
    assert not report.traces[0].lines.unreadable
