"""Every word of a service log is read as a field, prevents acceptance, or is accounted for by the acceptance."""

import json
import random
import string

import pytest

import dscheck
from dscheck.traces.formats.readers import read_traces

RUNS = (
    ("node=a role=leader term=1", "node=b role=follower term=1"),
    ("node=a lock=j hold=true", "node=a lock=j hold=false", "node=b lock=j hold=true"),
    ("node=a kind=send msg_id=1 peer=b", "node=b kind=recv msg_id=1 peer=a"),
    ("node=a kind=invoke f=write value=1", "node=a kind=ok", "node=b kind=invoke f=read", "node=b kind=ok result=1"),
)
FORMS = (
    "{}",
    "[{}]",
    "{}:",
    "({})",
    "{}=1",
    "x={}",
    'x="a {}"',
    "msg={}",
    "{}: 1",
    "<{}>",
    "{} |",
    "level={}",
    "@x={}",
)
KEYS = ("x", "msg", "value", "Term", "ROLE", "level", "timestamp", "@x", "@text", "@logger", "fields", "other", "span")


@pytest.fixture
def verified(tmp_path):
    def verify(*logs):
        paths = [tmp_path / f"{number}.log" for number in range(len(logs))]
        for path, lines in zip(paths, logs, strict=True):
            path.write_text("".join(f"{line}\n" for line in lines))
        return dscheck.verify(paths, merge=True).traces[0]

    return verify


def with_word(rng, pairs, second, word):
    """Write a line in a random layout, with the word, if there is one, at a random place."""
    time = f"2025-03-14T10:00:0{second}Z"
    layout = rng.choice(("text", "logfmt", "json", "text and json", "docker"))
    record = dict(pair.split("=") for pair in pairs.split())
    if layout == "json":
        key = rng.choice([key for key in KEYS if key not in record])
        extra = {key: rng.choice((word, {"y": word}, [word]))} if word else {}
        return json.dumps({"level": "info", "ts": time, **record, **extra})
    if layout == "docker":
        return json.dumps(
            {"log": f"{pairs}\n", "stream": "stdout", "time": time}
            | ({rng.choice(("attrs", "source")): [word]} if word else {})
        )
    words = [f"ts={time}", "level=info"] if layout == "logfmt" else [time, "INFO"]
    words += [] if layout == "text and json" else pairs.split()
    if word:
        words.insert(rng.randint(0, len(words)), rng.choice(FORMS).format(word))
    return " ".join(words + [json.dumps(record)] * (layout == "text and json"))


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.second_tier) for seed in range(1, 30))])
def test_no_word_is_dropped_silently(verified, tmp_path, seed):
    rng = random.Random(seed)
    for _ in range(12):
        run = list(rng.choice(RUNS))
        word = "".join(rng.choices(string.ascii_lowercase, k=9))
        at = rng.randrange(len(run))
        if rng.random() < 0.3:
            run.insert(at, "port=80")
        lines = [with_word(rng, pairs, number, word * (number == at)) for number, pairs in enumerate(run)]
        try:
            (trace,) = read_traces([write(tmp_path, lines)])
        except dscheck.TraceError:
            continue
        is_read = any(word in str((event.node, event.role, event.value)) for event in trace.events)
        assert trace.unparsed or is_read or word in trace.unread_text.sentence(), lines


def write(folder, lines):
    path = folder / "planted.log"
    path.write_text("".join(f"{line}\n" for line in lines))
    return str(path)


def test_log_that_is_read_whole_quotes_nothing(verified):
    lines = [f"time=2025-03-14 10:00:01 level=info {pairs}" for pairs in RUNS[0]]
    assert "Text is unread" not in str(verified(lines).assumptions)


def test_files_share_one_account_that_quotes_the_rare_line(verified):
    chatter = [f"INFO term {number} goes on" for number in range(20)]
    result = verified([RUNS[0][0], *chatter], [RUNS[0][1], *chatter, "INFO b rules term 1"])
    (note,) = (note for note in result.assumptions if "Text is unread" in note)
    assert result.outcome == "accepted"
    assert "41 lines, such as 'b rules term 1' (" in note
    assert "1.log:22)" in note


@pytest.mark.second_tier
def test_mention_of_a_field_is_quoted_among_thousands_of_wordings(verified):
    rng = random.Random(0)
    chatter = ["INFO saw " + "".join(rng.choices("xyzw", k=20)) for _ in range(4500)]
    result = verified([*RUNS[0], *chatter[:2500], f"INFO {'so ' * 50}b rules term 1", *chatter[2500:]])
    assert "4,501 lines, such as '…" in str(result.assumptions)
    assert "b rules term 1' (" in str(result.assumptions)


LEADER = {"stream": "stdout", "time": "2025-03-14T10:00:01Z", "node": "b", "role": "leader", "term": 1}


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([json.dumps({"log": "\n", **LEADER})], "rejected"),
        ([json.dumps({"log": "Caused by: x\n", **LEADER})], "rejected"),
        (["Traceback (most recent call last):", json.dumps({"log": "  File x\n", **LEADER})], "rejected"),
        (['{"log":"node=b role=leader term=1","log":"hi","stream":"stdout"}'], "unknown"),
        (["node=c role=candidate term=0 Term=1", "node=c role=leader"], "unknown"),
        (["node=b role=candidate term=1 TERM=xterm", "node=b role=candidate Term=2"], "accepted"),
    ],
)
def test_second_leader_in_a_part_of_the_line_that_is_easily_lost(verified, lines, expected):
    assert verified([f"INFO {pairs}" for pairs in RUNS[0]] + lines).outcome == expected


@pytest.mark.parametrize("writer", ["host=h", "INFO raft.n"])
@pytest.mark.parametrize(
    ("older", "newer", "expected"),
    [
        (("role=leader term=1", "role=follower term=1"), "role=leader term=1", "accepted"),
        (("role=follower term=1", "role=leader term=1"), "role=leader term=1", "rejected"),
        (("lc=5", "lc=6"), "lc=1", "rejected"),
    ],
)
def test_rotation_with_one_writer_names_it_like_the_others(tmp_path, writer, older, newer, expected):
    (tmp_path / "app.log.1").write_text(f"10:00:01 {writer}1 {older[0]}\n10:00:02 {writer}2 {older[1]}\n")
    (tmp_path / "app.log").write_text(f"10:00:03 {writer}1 {newer}\n")
    assert dscheck.verify(tmp_path).traces[0].outcome == expected


FOLLOWER = "{'node': 'c', 'role': 'follower', 'term': 1}"
SPLIT_TERM = ("F node=a role=leader term=12", "P node=b role=candidate term=1", "F 2", "F node=b role=leader")
READ = (*RUNS[3], "node=b kind=invoke f=read")


def beside_line(**fields):
    return json.dumps({"log": "hi\n", "stream": "stdout", **fields})


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([*RUNS[0], f"INFO {FOLLOWER}#012{{'node': 'b', 'role': 'leader', 'term': 1}}"], "unknown"),
        ([*RUNS[0], f"{FOLLOWER} # node=b role=leader term=1", "ready"], "unknown"),
        ([READ[2], beside_line(node="b", kind="ok", value="stdout"), *RUNS[3]], "rejected"),
        ([*RUNS[0], "{'node': 'c', 'role': 'follower' # x\r} #{'node': 'b', 'role': 'leader'}", "ready"], "unknown"),
        ([*RUNS[0], "{'node': 'b', 'x': \"it's #1\", 'role': 'leader', 'term': 1}"], "rejected"),
        ([f"2025-03-14T10:00:01Z stdout {part}" for part in SPLIT_TERM], "unknown"),
        ([f"2025-03-14T10:00:01Z stdout {part}".replace("term", "epoch") for part in SPLIT_TERM], "unknown"),
        ([*READ, "get{value=1}: node=b kind=ok value=None"], "rejected"),
        ([*READ, '{"node":"b","kind":"ok","value":null,"span":{"name":"get","value":1}}'], "rejected"),
        ([*READ, "get{value=1}: node=b kind=ok"], "accepted"),
        ([RUNS[2][0].replace("=1", "=m"), "node=b kind=recv msg_id=M msg_id=m"], "unknown"),
        (["node_id=a role=leader term=1", "node_id=A node_id=a role=leader term=1", "node_id=b role=x"], "unknown"),
        ([*RUNS[0], 'node=b role=FOLLOWER vars.up=true {"role":"follower","vars.up":true}'], "accepted"),
    ],
)
def test_part_of_a_line_does_not_replace_another(verified, lines, expected):
    assert verified(lines).outcome == expected


@pytest.mark.parametrize(
    ("lines", "statement"),
    [
        ([*RUNS[0], f"INFO {FOLLOWER} # b rules"], "'# b rules'"),
        ([*RUNS[0], f"{FOLLOWER} # b rules"], "'# b rules'"),
        ([*READ, "node=b kind=ok value=1 value=None"], "two values to `value`"),
        ([*READ, "{'node': 'b', 'kind': 'ok', 'value': 1, 'value': None}"], "two values to `value`"),
        ([*READ, 'value=1 {"node":"b","kind":"ok","value":null}'], "two values to `value`"),
        ([*READ, '{"node":"b","kind":"ok","value":null,"fields":{"value":1}}'], "two values to `value`"),
        (['node=a vc={"a":1}', 'node=a vc={"a":0} vc.a=2'], "`vc.a`"),
    ],
)
def test_acceptance_states_the_part_that_it_ignores(verified, lines, statement):
    result = verified(lines)
    assert result.outcome == "accepted"
    assert statement in str([*result.notes, *result.assumptions])


def test_second_match_of_a_pattern_is_found_at_any_distance(tmp_path):
    path = write(tmp_path, ["x: a leader 1", f"x: c follower 1 {'-' * 4990} b leader 1"])
    assert dscheck.verify(path, pattern=r"(?<node>\w+) (?<role>\w+) (?<term>\d+)").traces[0].outcome == "unknown"


def test_different_results_of_whole_operations_are_not_called_equal(verified):
    steps = ("f=read result=None call=1 return=2", "f=write value=1 call=3 return=4", "f=read result=1 call=5 return=6")
    assert "assumed to be equal" not in str(verified([f"node=a {step}" for step in steps]).notes)
