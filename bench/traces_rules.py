"""Measures the CPU time of common rules after reading, on a healthy trace and on one with a planted violation.

    python bench/traces_rules.py [EVENTS ...] [--only NAME] [--baseline /path/to/other/bin/python] [--runs 1]

A verdict other than the expected one stops the script. The last lines include reading a log. A baseline is an
editable installation of another checkout, whose copy of this script measures it. Their runs alternate; the best counts.
"""

import argparse
import math
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from time import process_time

from trace_commands import TOGETHER

import dscheck
from dscheck.base.source import SourceFile
from dscheck.host.interpreter import gc_paused
from dscheck.language.rules.lowering import read_rules
from dscheck.traces.events.event import Event, Place, Trace, TraceHeader
from dscheck.traces.events.packed_events import EventList
from dscheck.traces.options import VerifyOptions
from dscheck.traces.runner.rule_runs import RuleRun

# Each function returns the messages of round `i`, or a variant of them that violates the rule.
Round = Callable[[int, bool], list[str]]
INCREASE = "forall a, b in granted: a.resource == b.resource and a -> b implies a.token < b.token"
ONCE = "forall a, b in done: a.id == b.id implies a == b"
LIFECYCLE = (
    "rule r: forall b in row: forall a in previous(b, row, order): "
    '(a.status, b.status) in {("new", "paid"), ("paid", "sent")}'
)
MEASUREMENT = """
import sys, dscheck
from pathlib import Path
sys.path.insert(0, str(Path(dscheck.__file__).parents[1] / "bench"))
from traces_rules import CASES, checking_time, reading_time
checking_time("tokens_increase", 100, Path("r.dsc"), is_violated=True)  # Imports are not measured.
print({call} if {case!r} in CASES else "nan")
"""


def grants(i: int, bad: bool) -> list[str]:
    return [f"action=granted resource=r{i % 3} token={i - 9 * bad}"]


CASES: dict[str, tuple[str, Round]] = {
    "charged_once": (f"rule r: {ONCE}", lambda i, bad: [f"action=done id=ord-{i - bad}"]),
    "same_command": (
        "rule r: forall a, b in applied: a.index == b.index implies a.command == b.command",
        lambda i, bad: [f"action=applied index={i} command=put-{i + bad * replica}" for replica in range(3)],
    ),
    "tokens_increase": (f"rule r: {INCREASE}", grants),
    "tolerant": (f"rule r: {INCREASE} or a || b", grants),
    "majority_first": (
        "rule r: forall c in committed: len({s.node for s in stored if s.index == c.index and s -> c}) >= 2",
        lambda i, bad: [f"action={name} index={i}" for name in ["stored"] * (2 - bad) + ["committed", "stored"]],
    ),
    "answered": (
        "rule r: forall q in request: remaining(q) > 1s implies exists r in reply: r.id == q.id and r.ts - q.ts <= 1s",
        lambda i, bad: [f"action=request id=q{i}", f"action=reply id=q{i - bad}"],
    ),
    "only_while_open": (
        (
            "rule r: forall u in used: exists o in opened: (o.session == u.session and o -> u\n"
            "    and not exists c in closed: c.session == u.session and o -> c and c -> u)"
        ),
        lambda i, bad: [f"action={name} session=s{i // 4}" for name in ["opened", "used", "closed"] + ["used"] * bad],
    ),
    "at_most_two": (
        "rule r: forall s in started: count(a in started if a -> s) - count(f in finished if f -> s) < 2",
        lambda _, bad: ["action=started"] * (2 + bad) + ["action=finished"] * (2 + bad),
    ),
    "lifecycle": (
        LIFECYCLE,
        lambda i, bad: [f"action=row order=o{i} status={name}" for name in ("new", "new" if bad else "paid", "sent")],
    ),
    "heartbeats": (
        "rule r: forall b in beat: forall a in previous(b, beat, node): b.ts - a.ts <= 60ms",
        lambda _, bad: ["action=idle" if bad else "action=beat"],
    ),
    "rate_limit": (
        "rule r: forall b in hit: count(a in hit if a.user == b.user and a -> b and b.ts - a.ts < 95ms) < 4",
        lambda i, bad: [f"action=hit user=u{(i + bad) % 3}"],
    ),
    "billed_once": (
        f'event done = "Job {{name}}[{{id}}] billed {{amount}} EUR"\nrule r: {ONCE}',
        lambda i, bad: [f"Job renew[{i - bad:x}] billed 12.50 EUR"],
    ),
    "backup_ends": (
        (
            'event begun = "Backup of {volume} begun"\nevent ended = "Backup of {volume} ... written to {path}"\n'
            "rule r: forall b in begun: remaining(b) > 1s implies exists e in ended: "
            "e.volume == b.volume and b -> e and e.ts - b.ts <= 1s"
        ),
        lambda i, bad: [f"Backup of v{i % 500} begun", f"Backup of v{i % 500 + bad} (80 MB) written to /b/{i}.tar"],
    ),
    "paid_kept": (
        (
            'event paid = "payment settled"\nevent purged = "order purged"\n'
            "rule r: forall x in purged: count(p in paid if p.order == x.order) == 0"
        ),
        lambda i, bad: [f"payment settled order={2 * i}", f"order purged order={2 * i + 1 - bad}"],
    ),
}


def messages_of(name: str, events: int, *, is_violated: bool) -> Iterator[str]:
    messages = CASES[name][1]
    rounds = events // len(messages(0, False))
    return (text for i in range(rounds) for text in messages(i, is_violated and i == rounds // 2))


def trace_of(messages: Iterator[str], run: RuleRun) -> Trace:
    """Build the events of five nodes, 10 ms apart."""
    events = EventList()
    for at, text in enumerate(messages):
        fields = dict(word.split("=") for word in text.split() if "=" in word)
        for template in run.rules.templates:
            if match := template.exact.search(text):
                fields |= {"action": template.event, **template.captures(match)}
        time = at * 10
        events.append(
            Event(f"n{at % 5}", at, action=fields["action"], time=time, other=fields, place=Place("-", at + 1))
        )
    return Trace("-", "native", "", TraceHeader(unit="ms"), events.events())


def checking_time(name: str, events: int, rules: Path, *, is_violated: bool) -> float:
    rules.write_text(CASES[name][0], "utf-8")
    run = RuleRun(read_rules(SourceFile.read(rules)), VerifyOptions(rules=str(rules)))
    with gc_paused():
        trace = trace_of(messages_of(name, events, is_violated=is_violated), run)
    start = process_time()
    (finding,) = map(run.checker(trace, "-").check, run.rules.rules)
    if finding.outcome != ("rejected" if is_violated else "accepted"):
        raise SystemExit(f"{name} is {finding.outcome} on {events:,} events: {finding.reason}")
    return process_time() - start


def reading_time(lines: int, one_in: int, folder: Path) -> float:
    """Return the microseconds per line for verifying a text log in which every `one_in`th line matches a template."""
    (folder / "rules.dsc").write_text(CASES["billed_once"][0], "utf-8")
    with (folder / "run.log").open("w", encoding="utf-8") as log:
        for at, text in enumerate(messages_of("billed_once", lines, is_violated=False)):
            message = f"GET /orders/{at} answered in {at % 90} ms" if at % one_in else text
            log.write(
                f"2025-04-02 08:{at // 60_000 % 60:02}:{at // 1000 % 60:02},{at % 1000:03} INFO shop: {message}\n"
            )
    start = process_time()
    if not (report := dscheck.verify(folder / "run.log", rules=folder / "rules.dsc")).ok:
        raise SystemExit(str(report))
    return (process_time() - start) / lines * 1e6


def measured(python: str, case: str, call: str) -> float:
    """Return the result of a call of this script's functions in an installation, or NaN if it lacks the case."""
    with tempfile.TemporaryDirectory() as folder:
        return float(subprocess.check_output([python, "-c", MEASUREMENT.format(case=case, call=call)], cwd=folder))


def cell(options: argparse.Namespace, case: str, call: str) -> str:
    """Return the best result of a call, and that of the baseline with their ratio."""
    pythons = [sys.executable, *filter(None, [options.baseline])]
    with ThreadPoolExecutor(2 if options.together else 1) as pool:
        runs = [list(pool.map(lambda python: measured(python, case, call), pythons)) for _ in range(options.runs)]
    own, *others = map(min, zip(*runs, strict=True))
    comparisons = (f" (baseline {other:5.2f}, {other / own:.2f}x)" for other in others if not math.isnan(other))
    return f"{own:5.2f}{''.join(comparisons)}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("events", nargs="*", type=int, default=[100_000, 1_000_000])
    parser.add_argument("--only", choices=CASES, action="append")
    parser.add_argument("--baseline", help="the absolute path of another installation's `python`")
    parser.add_argument("--runs", type=int, default=1)
    parser.add_argument("--together", action="store_true", help=TOGETHER)
    options = parser.parse_args()
    for name in options.only or CASES:
        for events in options.events:
            calls = (f"checking_time({name!r}, {events}, Path('r.dsc'), is_violated={bad})" for bad in (False, True))
            healthy, violated = (cell(options, name, call) for call in calls)
            print(f"{name:16} {events:10,} events, seconds: healthy {healthy}, violated {violated}", flush=True)
    for one_in in () if options.only else (1, 50):
        cost = cell(options, "billed_once", f"reading_time(100_000, {one_in}, Path())")
        print(f"reading and checking, 1 line in {one_in} an event, µs per line: {cost}")


if __name__ == "__main__":
    main()
