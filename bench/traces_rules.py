"""Measures the CPU time of common rules after reading, on a healthy log and on one with a planted violation.

    python bench/traces_rules.py [EVENTS ...] [--only NAME]

A verdict other than the expected one stops the script. The last column is the time to read a line of the log.
"""

import argparse
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from time import process_time

from dscheck.traces.options import VerifyOptions
from dscheck.traces.runner.rule_runs import RuleRun
from dscheck.traces.verdict import TraceResult

# Each function returns the messages of round `i`, or a variant of them that violates the rule.
Round = Callable[[int, bool], list[str]]
INCREASE = "forall a, b in granted: a.resource == b.resource and a -> b implies a.token < b.token"
ONCE = "forall a, b in done: a.id == b.id implies a == b"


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


def lines(messages: Round, events: int, *, is_violated: bool) -> Iterator[str]:
    """Yield the lines of five nodes, 10 ms apart."""
    rounds = events // len(messages(0, False))
    texts = (text for i in range(rounds) for text in messages(i, is_violated and i == rounds // 2))
    for at, text in enumerate(texts):
        yield f"{1_750_000_000 + at // 100}.{at % 100:02}1 INFO {text} node=n{at % 5}\n"


def measure(name: str, events: int, folder: Path, *, is_violated: bool) -> tuple[float, float]:
    """Return the CPU seconds for reading and for checking."""
    text, messages = CASES[name]
    rules, log = folder / "rules.dsc", folder / "run.log"
    rules.write_text(text, "utf-8")
    log.write_text("".join(lines(messages, events, is_violated=is_violated)), "utf-8")
    options = VerifyOptions(rules=str(rules))
    run, start = RuleRun(options), process_time()
    (trace,) = run.reader.read([str(log)], None, options.reading)
    read = process_time()
    result = TraceResult(str(log), trace.name, trace.format, trace.why, len(trace.events), 5, ())
    (finding,) = run.check(trace, result, lambda _, check: check()).findings
    if finding.outcome != ("rejected" if is_violated else "accepted"):
        raise SystemExit(f"{name} is {finding.outcome} on {events:,} events: {finding.reason}")
    return read - start, process_time() - read


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("events", nargs="*", type=int, default=[100_000, 1_000_000])
    parser.add_argument("--only", choices=CASES, action="append")
    options = parser.parse_args()
    print(f"{'rule':16} {'events':>10} {'healthy':>9} {'violated':>9} {'reading':>9}")
    with tempfile.TemporaryDirectory() as folder:
        for name in options.only or CASES:
            for events in options.events:
                reading, healthy = measure(name, events, Path(folder), is_violated=False)
                _, violated = measure(name, events, Path(folder), is_violated=True)
                per_line = reading / events * 1e6
                print(f"{name:16} {events:10,} {healthy:7.2f} s {violated:7.2f} s {per_line:6.0f} µs", flush=True)


if __name__ == "__main__":
    main()
