"""What stands next to a timestamp, or between the parts of a line, is read or reported."""

import pytest

import dscheck

DAY = "2025-01-14"
FIRST_SECTION = (f"{DAY}T10:00:01Z", f"{DAY}T10:00:05Z")
COLLECTED = f"{DAY}T10:00:{{late}}.123456789Z"
NO_BEARING = "no bearing on the time"


@pytest.fixture
def verified(tmp_path):
    def verify(*lines, **options):
        path = tmp_path / "run.log"
        path.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return dscheck.verify(path, **options).traces[0]

    return verify


def sections(times, key=""):
    steps = zip(times, "aabb", ["true", "false"] * 2, strict=True)
    return [f"{key}{time} node={node} lock=L hold={hold}" for time, node, hold in steps]


def reading(result, words=NO_BEARING):
    return "noted" if result.outcome == "accepted" and words in " ".join(result.notes) else result.outcome


@pytest.mark.parametrize("key", ["", "time=", "ts="])
@pytest.mark.parametrize(
    ("time", "expected"),
    [
        ("12:00:0{} UTC + 02:00", "noted"),
        ("12:00:0{} UTC (+02:00)", "noted"),
        ("08:00:0{} UTC \u221202:00", "noted"),
        ("11:00:0{} GMT Daylight Time", "noted"),
        ("12:00:0{} CET DST", "noted"),
        ("12:00:0{} UTC Europe/Athens", "noted"),
        ("12:00:0{} UTC INFO +02:00", "noted"),
        ("10:00:0{} +12 ms", "noted"),
        ("12:00:0{} UTC +02:00|INFO|", "noted"),
        ("12:00:0{}Z - 3 peers at 10.0.0.1:80, raft.go:12", "accepted"),
    ],
)
def test_rest_of_a_time_is_read_or_noted(verified, key, time, expected):
    times = (*FIRST_SECTION, *(f"{DAY} {time.format(second)}" for second in (2, 3)))
    assert reading(verified(*sections(times, key))) == expected


@pytest.mark.parametrize("time", ["{} Pm", "[{}] [PM]", "下午 {}", "2024 Jan 14 {}", "Jan 14 {} [2024]"])
def test_unread_half_of_the_day_or_year_is_noted(verified, time):
    assert reading(verified(*sections(time.format(f"01:00:0{second}") for second in range(4)))) == "noted"


def test_afternoon_is_not_moved_by_the_word_am(verified):
    assert verified(*sections(["13:00:01", "13:00:05", "13:00:02 am in", "13:00:03 am out"])).outcome == "rejected"


@pytest.mark.parametrize(("key", "mapping"), [("ts=", None), ("at=", "node = node\nlock = lock\nhold = hold\nts = at")])
@pytest.mark.parametrize("times", [("1 s", "5 s", "2000 ms", "3000 ms"), ("1 001", "1 005", "2", "3")])
def test_rest_of_a_number_is_noted(verified, key, mapping, times):
    assert reading(verified(*sections(times, key), mapping=mapping)) == "noted"


@pytest.mark.parametrize(
    ("layout", "expected"),
    [
        (f"{DAY}T10:00:{{late}}Z {DAY}T{{own}}Z", "noted"),
        (f"Jan 14 10:00:{{late}} host app: {DAY} {{own}}", "noted"),
        (f"[00:00:{{late}}] {DAY} {{own}}", "noted"),
        (f"{COLLECTED} [main] [raft] {{own}}", "noted"),
        (f"{COLLECTED} {{own}}:123", "noted"),
        (f"{COLLECTED} 01/14/2025 {{own}}", "rejected"),
        (f"{COLLECTED} {{own}}|INFO|", "noted"),
        (f"{COLLECTED} Jan 14 10:00:{{late}} host app[1]: {{own}}", "rejected"),
        (f"{DAY}T10:00:{{late}}.123456Z stdout F {DAY}T{{own}}Z", "rejected"),
    ],
)
def test_second_clock_is_read_or_noted(verified, layout, expected):
    times = (layout.format(late=late, own=f"10:00:0{own}") for late, own in ((10, 1), (11, 5), (20, 2), (21, 3)))
    assert reading(verified(*sections(times))) == expected


def test_place_of_a_late_line_within_its_second_is_noted(verified):
    pairs = (("01.1", 1), ("02.2", 2), ("09.0", 2), ("09.1", 4))
    times = (f"{DAY}T10:00:{late}00000000Z {DAY}T10:00:0{own}Z" for late, own in pairs)
    assert reading(verified(*sections(times)), "last moment") == "noted"


@pytest.mark.parametrize(
    "lines",
    [
        ["role: leader, node: b, term: 2"],
        ["INFO state: leader node=b term=2"],
        ["hold: true, node: b, lock: L"],
        ["kind: recv, node: b"],
        ["node = b  hold  = true"],
        ["node: b, hold:  true"],
        [f"{DAY}T10:00:00.123456Z stdout P node=b term=2 role=lea", f"{DAY}T10:00:01Z stdout F der"],
        [f"{DAY}T10:00:00.123456789Z {part}" for part in ("stdout P node=b role=lea", "stderr F x", "stdout F der")],
    ],
)
def test_event_that_is_not_parsed_is_unknown(verified, lines):
    assert verified("node=a role=leader term=2", "node=b role=follower term=2", *lines).outcome == "unknown"


@pytest.mark.parametrize(
    ("kind", "mapping"), [("kind=RECV", None), ("ev=recv", "node = node\nkind = kind\nkind = ev\nmsg = msg_id")]
)
def test_two_equal_deliveries_in_a_line_are_unknown(verified, kind, mapping):
    delivery = f"node=b {kind} msg_id=1"
    assert verified("node=a kind=send msg_id=1", f"{delivery}\r{delivery}", mapping=mapping).outcome == "unknown"
