"""Logs of any length for `traces/leases/lease.dsc`: three workers queue for the lock, and each writes five rows."""

from collections import defaultdict
from datetime import UTC, datetime, timedelta
from random import Random

LINES_PER_TURN = 20
_START = datetime(2026, 3, 2, 9, tzinfo=UTC)


def write_lease_logs(folder, turns, *, last_renews=True):
    """Write one file per node."""
    random = Random(1)
    lines = defaultdict(list)
    for number in range(3):
        lines[f"worker-{number + 1}"].append((number, "waiting for the lock"))
    now = 10
    for token in range(1, turns + 1):
        worker = f"worker-{(token - 1) % 3 + 1}"
        own = lines[worker]
        own.append((now, f"got fencing token {token}"))
        if token < turns or last_renews:
            own += [(now + due + random.randrange(30), "Refreshing Lock('lock:report').") for due in (2000, 4000)]
        for row in range(5):
            own.append((now, f"writing row {row} with token {token}"))
            now += random.randrange(3)
            lines["store"].append((now, f"accepted write of {worker} with token {token}"))
            now += random.randrange(3)
            own.append((now, "store answered ok=true"))
            now += 930
        own.append((now, "Releasing Lock('lock:report')."))
        if token + 3 <= turns:
            own.append((now + 300, "waiting for the lock"))
        now += random.randrange(1, 10)
    folder.mkdir()
    for node, own in lines.items():
        ordered = sorted(own, key=lambda line: line[0])
        (folder / f"{node}.log").write_text("".join(log_line(*line) for line in ordered), "utf-8")
    return folder


def log_line(milliseconds, text):
    date = _START + timedelta(milliseconds=milliseconds)
    return f"{date.isoformat(timespec='milliseconds')} INFO {text}\n"
