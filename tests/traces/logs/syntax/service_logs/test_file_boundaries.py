"""How the lines of a run are divided among files, named and compressed must not hide a violation."""

import bz2
import gzip
import lzma

import pytest

import dscheck

CRI = "2025-03-14T10:00:05.123456789Z std"


def role(second, node, term, name="leader"):
    return f"2025-03-14T10:{second // 60:02}:{second % 60:02}.100Z INFO {node} role={name} term={term}\n"


TWO_TERMS = role(1, "node=a", 1) + role(3, "node=b", 2)
SECOND_LEADER = role(5, "node=a", 2)
AS_JSON = '{"level":"info","node":"a","role":"leader","term":2}\n'
THIRD_TERM = role(9, "node=a", 3)


@pytest.fixture
def verified(tmp_path):
    def verify(files, **options):
        for name, text in files.items():
            data = text if isinstance(text, bytes) else text.encode()
            (tmp_path / name).write_bytes(gzip.compress(data) if name.endswith(".gz") else data)
        return dscheck.verify(tmp_path, **options)

    return verify


@pytest.mark.second_tier
@pytest.mark.parametrize("line", [SECOND_LEADER, AS_JSON])
@pytest.mark.parametrize("cut", [-2, -5, -9, -12, -17, -25])
def test_line_split_by_a_rotation(verified, line, cut):
    report = verified({"app.log.1": TWO_TERMS + line[:cut], "app.log": line[cut:] + THIRD_TERM})
    assert report.outcome in ("unknown", "rejected")


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("end", "start", "expected"),
    [
        (f"{CRI}out P node=a ro\n", f"{CRI}out F le=leader term=2\n", "unknown"),
        (f"{CRI}out P node=a ro\n", f"{CRI}err F slow\n{CRI}out F le=leader term=2\n", "unknown"),
        (f"{CRI}out P a\n{CRI}out F b\n", "", "accepted"),
        (AS_JSON[:-5], AS_JSON.replace("2", "3"), "accepted"),  # a crash, and a new file after the restart
        (AS_JSON[:-5], "Starting\n", "accepted"),
        (SECOND_LEADER[:-2], "", "accepted"),
        ("node=b role=leader term=2", "node=b role=follower term=2\n", "accepted"),
        ("INFO node=b role=leader term=2", "WARN slow\n", "accepted"),
        ("INFO compac", "tion done\n", "accepted"),
    ],
)
def test_end_of_a_rotation(verified, end, start, expected):
    assert verified({"app.log.1": TWO_TERMS + end, "app.log": start + THIRD_TERM}).outcome == expected


@pytest.mark.parametrize(("last", "expected"), [("", "unknown"), ("tick\n", "accepted")])
def test_repetition_after_a_rotation(verified, last, expected):
    older = "node=a kind=send msg_id=1 peer=b\nnode=b kind=recv msg_id=1 peer=a\n" + last
    newer = "last message repeated 2 times\nnode=a kind=send msg_id=2 peer=b\nnode=b kind=recv msg_id=2 peer=a\n"
    assert verified({"app.log.1": older, "app.log": newer}).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["app-2025-03-14-{}.log", "app.2025-03-14.{}.log", "app.log.2025-03-14.{}"])
def test_rotations_of_one_day_are_in_numerical_order(verified, name):
    files = {name.format(9): "INFO node=a lc=7\n", name.format(10): "INFO node=a lc=5\n"}
    assert verified(files | {"app.log": "INFO node=a lc=8\n"}).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("name", ["raft-7001000{}.log", "app-20250314-10.0.0.{}.log", "app_20250314_700{}.log"])
def test_address_in_a_file_name_is_no_time(verified, name):
    files = {name.format(1): role(1, "", 2), name.format(2): role(2, "", 2), "z.log": role(3, "", 3)}
    assert verified(files, merge=True).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize("time", ["10-{}", "10.{}", "100{}00123", "9-0{}-00", "10-0{}-00_123456", "17419464{}0"])
def test_time_or_counter_in_a_file_name_is_no_node(verified, time):
    files = {f"a-2025-03-14-{time.format(number)}.log": role(number, "", 2) for number in (1, 2)}
    assert verified(files | {"z.log": role(3, "", 3)}, merge=True).outcome == "accepted"


@pytest.mark.second_tier
@pytest.mark.parametrize(("host", "expected"), [("b", "unknown"), ("a", "accepted")])
def test_rotations_from_two_hosts(verified, host, expected):
    files = {"app.log.1": role(1, "host=a", 2), "app.log": role(2, f"host={host}", 2), "z.log": role(3, "", 3)}
    assert verified(files).outcome == expected


@pytest.mark.second_tier
@pytest.mark.parametrize("empty", [{"app.log.1.gz": ""}, {"app.log.1": "\n"}])
def test_empty_rotation(verified, empty):
    report = verified({"app.log": TWO_TERMS} | empty)
    assert (report.outcome, report.errors) == ("accepted", ())


@pytest.mark.second_tier
@pytest.mark.parametrize("compress", [gzip.compress, bz2.compress, lzma.compress])
def test_compressed_file_appended_to_text(verified, compress):
    text = TWO_TERMS + "a line that is not an event, among many more\n" * 100
    assert verified({"all.log": text.encode() + compress(3 * SECOND_LEADER.encode())}).outcome == "unknown"


def test_utf_8_appended_to_utf_16(verified):
    report = verified({"all.log": TWO_TERMS.encode("utf-16") + 2 * SECOND_LEADER.encode()})
    assert report.outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("minute", "expected"), [("10:15", "unknown"), ("10:00", "accepted")])
def test_lines_without_events_fill_a_pause(verified, minute, expected):
    later = role(300, "node=c", 2) + role(301, "node=d", 3)
    assert verified({"x.log": f"{TWO_TERMS}2025-03-14T{minute}:04Z INFO tick\n", "y.log": later}).outcome == expected


def test_announcement_in_a_file_without_roles(verified):
    locks = "".join(f"INFO node={node} lock=L hold={hold}\n" for node in "cd" for hold in ("true", "false"))
    report = verified({"x.log": TWO_TERMS, "y.log": locks + 'INFO node=c msg="won election"\n'}, order="total")
    assert report.outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("older", "clock", "expected"), [("b.log.1", 3, "rejected"), ("b.log.1", 8, "accepted"), ("c.log", 3, "unknown")]
)
def test_identical_messages_are_counted_across_files(verified, older, clock, expected):
    send, recv = "node=a kind=send msg_id=ping lc={}\n", "node=b kind=recv msg_id=ping lc={0} seq={1}\n"
    files = {"a.log": send.format(1) + send.format(7), older: recv.format(2, 1), "b.log": recv.format(clock, 2)}
    report = verified(files, mapping="messages = in-order", delivery=["duplicates"], merge=True)
    assert report.outcome == expected


@pytest.mark.second_tier
def test_rotated_tables_without_a_line_end(verified):
    files = {"a.csv.1": "who,role,term\na,leader,1", "a.csv": "who,role,term\nb,leader,2"}
    assert verified(files, mapping="node = who").outcome == "accepted"


@pytest.mark.parametrize("name", ["app.log-1{}032025", "app-1{}032025.log"])
def test_rotations_with_the_year_last(verified, name):
    assert verified({name.format(4): "INFO node=a lc=7\n", name.format(5): "INFO node=a lc=5\n"}).outcome == "rejected"


def test_event_appended_to_a_cut_record(verified):
    assert verified({"all.log": TWO_TERMS + AS_JSON[:30] + SECOND_LEADER}).outcome == "unknown"
