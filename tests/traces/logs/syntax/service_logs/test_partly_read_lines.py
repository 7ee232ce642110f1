"""A part of a line that is dropped, such as an offset or a second value, must not hide a violation unremarked."""

import json

import pytest

import dscheck

DAY = "2025-01-14"
OVERLAP = (f"{DAY}T10:00:01Z", f"{DAY}T10:00:05Z", f"{DAY}T10:00:02Z", f"{DAY}T10:00:03Z")
CRI = f"{DAY}T10:00:00.000000000Z stdout"
ELECTION = "node = svc\nrole = mode\nterm = t"


@pytest.fixture
def verified(tmp_path):
    def verify(*texts, **options):
        paths = [tmp_path / f"run{number}.log" for number in range(len(texts))]
        for path, text in zip(paths, texts, strict=True):
            path.write_text(text + "\n", encoding="utf-8")
        return dscheck.verify(paths[0] if len(paths) == 1 else tmp_path, **options).traces[0]

    return verify


def sections(times, layout="{time} node={node} lock=L hold={hold}"):
    steps = enumerate(zip(times, "aabb", ["true", "false"] * 2, strict=True))
    return "\n".join(layout.format(time=time, node=node, hold=hold, n=n) for n, (time, node, hold) in steps)


def says(result, words):
    return any(words in note for note in result.notes)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "layout",
    [
        "{time} node={node} lock=L hold={hold} time=0.{n}234567890123",
        "{time} node={node} lock=L hold={hold} time=0:00:0{n}.500000",
        "time={time} node={node} lock=L hold={hold} time={n}",
        "Time={time} node={node} lock=L hold={hold} time={n}",
        '{{"time":{n},"level":"info","node":"{node}","lock":"L","hold":{hold},"fields":{{"time":"{time}"}}}}',
        '{{"time":"{time}","level":"info","node":"{node}","lock":"L","hold":{hold},"time":{n}}}',
    ],
)
def test_date_is_preferred_to_a_duration(verified, layout):
    assert verified(sections(OVERLAP, layout)).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "minute",
    [
        "12:00:0{} UTC +02:00",
        "12:00:0{} GMT +0200",
        "12:00:0{} UTC +2",
        "15:30:0{} UTC +5:30",
        "18:00:0{} CST +0800",
        "10:00:0{}Z -1000 credits",
        "10:00:0{} UTC tz=+02:00",
        "10:00:0{} A.M. UTC",
        "01:00:0{} P.M. MSK",
    ],
)
def test_whole_zone_is_read(verified, minute):
    times = (*OVERLAP[:2], f"{DAY} {minute.format(2)}", f"{DAY} {minute.format(3)}")
    assert verified(sections(times)).outcome == "rejected"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("minute", "zone", "outcome"),
    [
        ("09:00:0{} CST", "America/New_York", "unknown"),
        ("14:30:0{} IST", "CET", "unknown"),
        ("10:00:0{} CST", "America/Chicago", "rejected"),
        ("09:00:0{} CST", "+08:00", "accepted"),
    ],
)
def test_ambiguous_abbreviation_needs_a_zone_that_uses_it(verified, minute, zone, outcome):
    times = (minute.format(1), minute.format(5), "10:00:02", "10:00:03")
    result = verified(sections(f"{DAY} {time}" for time in times), time_zone=zone)
    assert result.outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("layout", "outcome"),
    [
        ("[2025-03-{}][{}]", "rejected"),
        ("2025-03-{}\t{}", "rejected"),
        ("2025-03-{} | {} |", "rejected"),
        ("2025-3-{} {}", "rejected"),
    ],
)
def test_day_is_read_in_each_layout(verified, layout, outcome):
    times = ((14, "10:00:01"), (15, "10:00:05"), (14, "10:00:10"), (14, "10:00:11"))
    result = verified(sections(layout.format(*time) for time in times))
    assert result.outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    "log",
    [
        "node=a kind=send msg_id=1 peer=c via peer=b\nnode=b kind=recv msg_id=1",
        "node=a role=leader term=2 shard=1\nnode=b role=follower term=2 shard=2 from shard=1",
        sections(f"{DAY} 10:00:0{second} tz=CET user tz=UTC" for second in range(4)),
    ],
)
def test_second_peer_group_or_zone_is_unknown(verified, log):
    assert "two values" in verified(log).findings[-1].reason


@pytest.mark.second_tier
@pytest.mark.parametrize(("key", "mapping"), [("node_id", None), ("svc", "node = svc\nrole = role\nterm = term")])
def test_number_after_any_node_key_is_unknown(verified, key, mapping):
    roles = ("boss role=follower", "worker 1 role=leader", "worker 2 role=leader")
    assert verified("\n".join(f"{key}={role} term=2" for role in roles), mapping=mapping).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(("rest", "outcome"), [("", "unknown"), (" bytes", "accepted")])
def test_number_after_a_message_id_is_unknown_unless_prose_follows(verified, rest, outcome):
    assert verified(f"node=a kind=send msg_id=m 1{rest}\nnode=b kind=recv msg_id=m 9{rest}").outcome == outcome


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ('INFO {"svc":"b","mode":"leader","t":2} (3 ms)', "unknown"),
        ('INFO {"svc":"b"}INFO {"svc":"b","mode":"leader","t":2}', "unknown"),
        ('{\n "svc": "b",\n "mode": "leader",\n "t": 2\n}', "unknown"),
        ("INFO {'svc': 'b', 'mode': 'leader', 't': 2, 'id': UUID('1')}", "unknown"),
        (f"{CRI} P svc=b t=2 mode=lea\n{CRI} F der", "rejected"),
        ("\0".join("svc=b mode=leader t=2"), "unknown"),
        ('INFO config {"mode":"fast"} loaded', "accepted"),
    ],
)
def test_unparsed_record_with_mapped_keys_is_unknown(verified, line, outcome):
    start = 'INFO {"svc":"a","mode":"leader","t":2}\nINFO {"svc":"b","mode":"follower","t":2}\n'
    assert verified(start + line, mapping=ELECTION).outcome == outcome


@pytest.mark.parametrize(
    ("padding", "mapping"),
    [
        ("", f"pattern = (?<svc>\\w+) is (?<mode>\\w+) of (?<t>\\d+)\n{ELECTION}"),
        ("- " * 1100, r"pattern = (?<node>\w+) is (?<role>\w+) of (?<term>\d+)"),
    ],
    ids=["mapped", "far"],
)
def test_second_match_in_a_line_is_unknown(verified, padding, mapping):
    log = f"x: a is leader of 2\n{padding}b is follower of 2; b is leader of 2"
    assert verified(log, mapping=mapping).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("last", "outcome"),
    [
        ([{"msg": "dropped 3 log lines"}], "unknown"),
        (
            [{"node": "b", "kind": "invoke", "f": "read", "fields": {"key": "x"}}, {"node": "b", "kind": "ok"}],
            "rejected",
        ),
    ],
)
def test_array_is_read_like_lines(verified, last, outcome):
    calls = [{"node": "a", "kind": "invoke", "f": function, "key": "x"} for function in ("write", "read")]
    done = {"node": "a", "kind": "ok", "value": 1}
    assert verified(json.dumps([calls[0] | {"value": 1}, done, calls[1], done, *last]), format="log").outcome == outcome


def test_event_after_zero_bytes_is_unknown(verified):
    log = "node=a role=leader term=2\nnode=c role=follower term=2\nnode=a msg=tic\0\0\0node=b role=leader term=2"
    assert verified(log).outcome == "unknown"


def test_reset_of_tput_is_removed(verified):
    log = sections(OVERLAP).replace("b lock=L", "b lock=L\x1b(B\x1b[m")
    assert verified(log).outcome == "rejected"


@pytest.mark.second_tier
def test_pause_between_uptimes_does_not_separate_files(verified):
    log = "ts={0}.5 node={1} role=leader term=2\nts={0}.6 node={2} role=follower term=2"
    assert verified(log.format(100, "a", "b"), log.format(9100, "c", "d")).outcome == "unknown"


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("log", "mapping"),
    [
        (f"node=a role=leader term=2\nnode=b term=2\n{CRI} P node=b term=2 role=lea", None),
        ("node=a kind=send msg_id=1\nnode=b kind=recv msg_id=1\rnode=b kind=recv msg_id=1", None),
        ("a leader 2 x\nb follower 2 x\rb leader 2 x", r"pattern = (?<node>\w+) (?<role>\w+) (?<term>\d+) .*"),
        ("svc=a ev=send id=1\nsvc=b ev=recv id=1\nlast message repeated 2 times", "node = svc\nkind = ev\nmsg = id"),
    ],
)
def test_split_joined_or_repeated_event_is_unknown(verified, log, mapping):
    assert verified(log, mapping=mapping).outcome == "unknown"


def test_mapped_event_in_a_stack_trace_is_quoted(verified):
    log = "svc=a mode=leader t=2\nTraceback (most recent call last):\n  svc=b mode=leader t=2"
    assert says(verified(log, mapping=ELECTION), "part of a stack trace")
