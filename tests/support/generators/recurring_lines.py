"""Logs in which a few lines recur with other numbers and ids, among which are those that decide a reading."""

import json
import random
import re
from datetime import datetime, timedelta

START = datetime.fromisoformat("2026-03-14T23:59:20")
# The texts for each hole. The first is the usual one.
VALUES = {
    "N": ["n1", "n2", "n3", "n0"],
    "D": ["3", "4", "1", "0", "07", "12", "1.0", "2.50", "1e3", "-1"],
    "S": ["200", "500", "204", "050"],
    "X": ["3f2a9c1b77d0", "a1b2c3d4e5f6", "123456e78901", "123456789012", "9F2A9C1B77D0"],
    "U": ["8f2c1a9b-1234-4abc-9def-0123456789ab", "af2c1a90-bbbb-4000-9d0f-0123456789a1"],
    "B": ["1741946400000000001", "9741946400000000001"],
    "F": ["0", "1", "2"],
}
EVENTS = [
    ("took lock row$D", {"node": "$N", "lock": "row$D", "hold": True, "zone": "z$D"}),
    ("left lock $X", {"node": "$N", "lock": "$X", "hold": False, "request": "$U"}),
    ("changed", {"node": "$N", "Lock": "$D", "hold": True}),
    ("elected", {"node": "$N", "role": "leader", "term": "#D"}),
    ("elected leader at term $D", {"node": "$N", "role": "leader", "term": "#D"}),
    ("elected", {"node": "$N", "role": "leader", "term": "#D", "Term": "#D"}),
    ("elected", {"node": "$N", "role": "leader", "term": "#D", "term ": "#D"}),
    ("changed", {"host": "$N", "newState": "FOLLOWER", "epoch": "#D", "group": "#F"}),
    ("changed", {"node": "$N", "pid": "#D", "role": "follower"}),
    ("sending", {"node": "$N", "kind": "send", "msg_id": "m$D", "peer": "$N", "vc": {"n1": "#D", "$N": "#D"}}),
    ("got", {"node": "$N", "kind": "recv", "msg_id": "#D", "lc": "#B", "took": "#D"}),
    ("numbered", {"node": "$N", "lock": "a", "hold": True, "seq": "#S", "ts": "#B"}),
    ("call", {"node": "$N", "kind": "invoke", "f": "write", "key": "k$D", "value": "#D"}),
    ("done", {"node": "$N", "kind": "ok", "f": "write", "value": "#D", "result": "#D"}),
    ("step", {"node": "$N", "action": "took", "id": "$D", "vars.x": "#D"}),
    ("state", {"node": "$N", "event": "left", "id": "#D", "at": {"zone": "z$D"}}),
    ("lock acquired", {"worker": "$N", "resource": "jobs$D", "code": "#S"}),
    ("lock released", {"worker": "$N", "resource": "$X", "code": "#S"}),
    ("nested", {"fields": {"node": "$N", "lock": "a$D", "hold": True}, "node": "$N"}),
    ("took lock $D node=$N zone=$D hold=true lock=a$D", {}),
]
OTHERS = [
    ("request $X completed with status $S in $Dms", {"path": "/orders/$D"}),
    ("took lock $D $D", {}),
    ("health", {"node": "$N", "is_leader": "#F"}),
    ("won election", {"node": "$N", "term": "#D"}),
    ("logger dropped $F lines", {}),
    ("slow query", {"node": "$N", "lock": "t$D"}),
    ("décidé <$D>", {"note": 'say "$D" \\ café'}),
    ("Starting server on port $S", {}),
]
ODD_LINES = [
    "",
    "  took lock 3",
    'Traceback (most recent call last):\n  File "a.py", line 3\n    take(lock=a, hold=true)\nKeyError: 3',
    "last message repeated 2 times",
]


# Most names are plain. The others have a signal, are numbers or constants, or are read as a part of the line.
PLAIN_NAMES = ["orders", "db:cart", "mail-x7", "Stock/a.b", "3f2a9c1b", "m17", "3ms"]
ODD_NAMES = """became_leader hold:true kind:send leader master-2 won lost started ok send invoke ERROR Mar previous
    a.b.SomeError NaN Infinity TRUE None null 007 1e3 1.0 12 2026-03-14 é a. a:1 a: dscheck-trace/1 quiet stderr"""
NAMED_EVENTS = [
    ("changed", {"node": "$N", "lock": "$W", "hold": True, "took": "#D"}),
    ("changed", {"node": "$W", "lock": "$W", "hold": False, "request": "$W"}),
    ("changed", {"host": "$N", "Lock": "x#$W", "hold": True}),
    ("elected", {"node": "$N", "role": "leader", "term": "#F", "group": "$W"}),
    ("elected", {"node": "$N", "state": "leader", "term": "#F", "shard": "$W"}),
    ("changed", {"node": "$N", "state": "$W", "term": "#F", "group": "$D"}),
    ("won election", {"node": "$N", "term": "#F", "group": "$W", "shard": "$W"}),
    ("sending", {"node": "$N", "kind": "send", "msg_id": "$W", "peer": "$W", "lc": "#F"}),
    ("$W", {"node": "$N", "kind": "recv", "lc": "#F"}),
    ("call", {"node": "$N", "kind": "invoke", "f": "write", "key": "$W", "value": "$W", "op": "$W"}),
    ("changed", {"worker": "$N", "resource": "a", "code": "#S", "level": "$W", "format": "$W", "thread": "$W"}),
    ("$W", {"worker": "$N", "resource": "a", "code": "#S", "event": "$W", "time": "$W", "state": "$W"}),
    ("nested", {"fields": {"node": "$N", "lock": "$W", "hold": True}, "node": "$N"}),
    ("lock acquired", {"worker": "$N", "resource": "$W", "code": "#S"}),
    ("lock released", {"worker": "$W", "resource": "$W", "code": "#S", "lock": "$W"}),
    ("node=$N hold=true lock=$W leader", {}),
    ("got it worker=$N code=200 resource=$W", {"note": "$W"}),
]
NAME_MAPPINGS = [
    "node = worker\nlock = resource\nhold = code\n  200 -> true\n  * -> false\n",
    "node = node\nrole = state\nterm = term\ngroup = shard\n",
    "node = node\nrole = role\nterm = term\ngroup = group\nother.entry = shard\n",
    "lock = resource\nhold = code\n  200 -> true\n  * -> false\n",
    'node = worker\nlock = code + "/" + resource\nhold = code\n  200 -> true\n  * -> false\n',
    "node = node\nkind = kind\nmsg = msg_id\npeer = peer\nkey = key\nvalue = value\nf = f\n",
]


def _json(value) -> str:
    return re.sub(r'"#(\w)"', r"$\1", json.dumps(value, separators=",:")).replace('term "', 'term"')


def _pairs(fields) -> str:
    texts = {key: _json(value) for key, value in fields.items()}
    return " ".join(f"{key.strip()}=" + (text if " " in text else text.strip('"')) for key, text in texts.items())


LAYOUTS = [
    lambda at, text, fields: _json({"time": f"{at:%FT%T.%f}Z", "level": "info", "message": text, **fields}),
    lambda at, text, fields: _json({"time": round(at.timestamp(), 3), "msg": text, **fields}),
    lambda at, text, fields: f"time={at:%FT%T.%f}Z level=info msg={json.dumps(text)} {_pairs(fields)}",
    lambda at, text, fields: f"{at:%FT%T.%f}Z INFO [$N] {text} {_pairs(fields)}",
    lambda at, text, fields: f"{at:%m-%d %T} [$X] WARN {text} {_pairs(fields)}",
    lambda at, text, fields: f"{at:%T.%f}\tINFO\t{text}\t{_json(fields)}",
    lambda at, text, fields: f"{at:%b %d %T} host$F app[1$F]: {text} {_pairs(fields)}",
    lambda _, text, fields: f"INFO {text} {_pairs(fields)}",
]
ENVELOPES = [
    lambda _, line: line,
    lambda _, line: line,
    lambda at, line: f"web-{at.microsecond % 2}  | {line}",
    lambda at, line: f"{at + timedelta(milliseconds=1):%FT%T.%f}417Z stdout F {line}",
    lambda at, line: json.dumps({"log": f"{line}\n", "stream": "stdout", "time": f"{at:%FT%T.%f}Z"}, separators=",:"),
]


def named_log(chance: random.Random, size: int = 150) -> str:
    """Return a log whose locks, groups, messages, keys and nodes are named by words."""
    layout = chance.choice(LAYOUTS)
    envelope = chance.choice(ENVELOPES)
    messages = chance.sample(NAMED_EVENTS, 3)
    odd = chance.sample(ODD_NAMES.split(), 3)

    def filled(hole: re.Match[str]) -> str:
        if hole[1] != "W":
            return chance.choice(VALUES[hole[1]][:2])
        return chance.choice(odd if len(lines) > size / 3 and chance.random() < 0.15 else PLAIN_NAMES)

    lines: list[str] = []
    for number in range(size):
        at = START + timedelta(microseconds=1001 * number)
        lines.append(envelope(at, re.sub(r"\$([A-Z])", filled, layout(at, *chance.choice(messages)))))
    return "\n".join((*lines, ""))


def recurring_log(chance: random.Random, size: int = 250) -> str:
    """Return a log with some damaged lines. Its last line is an event like its first."""
    layout = chance.choice(LAYOUTS)
    envelope = chance.choice(ENVELOPES)
    messages = [*chance.sample(EVENTS, 2), chance.choice(EVENTS[:2]), *chance.sample(OTHERS, chance.randrange(3))]
    unusual = chance.choice([0.02, 0.3])
    damage = chance.choice([0, 0.03])
    limit = chance.choice([3, 3, None])  # The later texts of a hole are often invalid, which ends the reading.

    def filled(hole: re.Match[str]) -> str:
        return chance.choice(VALUES[hole[1]][: limit if chance.random() < unusual else 2 - (hole[1] in "BFS")])

    lines = []
    at = START
    for number in range(size):
        at += timedelta(microseconds=chance.randrange(400_000))
        message = messages[0] if number in (0, size - 1) else chance.choice(messages)
        text = re.sub(r"\$([A-Z])", filled, layout(at, *message))
        if chance.random() < damage:
            cut = text[: chance.randrange(len(text))]
            text = chance.choice([*ODD_LINES, cut, cut, text.replace(":59", ":71")])
        lines += [envelope(at, line) for line in text.split("\n")]
    return "\n".join((*lines, ""))
