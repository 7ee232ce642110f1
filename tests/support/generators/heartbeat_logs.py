"""Logs of systems that do not log their heartbeats. Times are in milliseconds."""

from random import Random

from tests.support.generators.lease_logs import log_line


def write_logs(folder, logs):
    """Write one file for each entry such as `"node1": "0 ready, 1500 stands for election"`."""
    folder.mkdir()
    for node, lines in logs.items():
        parts = (line.split(" ", 1) for line in lines.split(", "))
        (folder / f"{node}.log").write_text("".join(log_line(int(time), text) for time, text in parts), "utf-8")
    return folder


def failover_logs(kill, gap, nodes=3):
    """Return logs for `traces/failover`: node1 leads until its kill, and node2 stands after the gap, if any."""
    end = f"{kill + 9000} health check passed"
    logs = {f"node{number}": f"0 ready, {end}" for number in range(2, nodes + 1)}
    logs["node1"] = "0 ready, 1500 stands for election, 1503 leads term 1"
    logs["harness"] = f"{kill} killed node1"
    if gap is not None:
        logs["node2"] = f"0 ready, {kill + gap} stands for election, {kill + gap + 3} leads term 2, {end}"
    return logs


WATCH_EVENTS = """
event begin = "begins" as "action=begin"
optional event retire = "retires" as "action=tenure"
optional event phase = "has phase {p}" as "observes=true vars.phase={p}"
optional event suspect = "suspects" as "action=watch"
optional event kill = "killed {node}" as "action=crash"
"""
_WATCH = """
protocol Watch
message Beat
process Leader:
    var phase: 0..{phases} = 0
    timer beat = {low}ms..{high}ms
    timer tenure = {tenure}ms
    action begin:
        start beat
        {start_tenure}
    on timeout beat:
        phase = (phase + 1) % {phases}
        send Beat to Follower
        start beat
    on timeout tenure:
        stop beat
process Follower[1]:
    timer watch = {watch}ms
    timer sweep = 2s..3s
    on start:
        start watch
        {start_sweep}
    on Beat:
        start watch
    on timeout watch:
        pass
    on timeout sweep:
        start sweep
network:
    delay 0..{delay}ms
faults:
    crash up to 1 of Leader
"""


def random_watch(seed):
    """Return a spec, logs and options. Periods are narrow, so the times that whole rounds can reach have gaps.

    `tenure` is a deadline that outlasts the heartbeats, and `sweep` is a second hidden cycle.
    """
    random = Random(seed)
    low = random.choice([300, 500, 1000])
    end = random.randrange(3 * low, 16 * low)
    watch = random.choice([2, 3]) * low
    phases = random.choice([1, 1, 2, 3])
    retires = random.random() < 0.4
    spec = _WATCH.format(
        phases=phases,
        low=low,
        high=low + random.choice([0, 40, 100, 250]),
        tenure=end + random.choice([0, 0, 0, -400, 400]),
        start_tenure="start tenure" if retires or random.random() < 0.2 else "pass",
        start_sweep="start sweep" if random.random() < 0.15 else "pass",
        watch=watch,
        delay=random.choice([10, 50]),
    )
    suspicion = end + watch + random.randrange(-3 * low // 2, low // 2)
    logs = {
        "leader": f"0 begins, {random.randrange(end // 2, end)} has phase {random.randrange(phases)}",
        "follower1": f"0 ready, {suspicion} {random.choice(['suspects'] * 4 + ['idles'])}",
    }
    if retires:
        logs["leader"] += f", {end} retires"
    else:
        logs["harness"] = f"{end} killed leader"
    return spec, logs, {"slack": f"{random.choice([0, 20, 100])}ms", "skew": f"{random.choice([0, 0, 30])}ms"}
