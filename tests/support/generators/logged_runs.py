"""Runs of shipped locks as native records with every kind of evidence, and ways to weaken, pad and split them."""

import json
from functools import cache

import dscheck
from dscheck.conformance.simulation.random_runs import simulate
from dscheck.traces.logs.readers.writers.json_lines import event_record
from tests.support.fixtures.conformance_inputs import SPECS, system_of

# For each spec: a check that holds, and whether its network is FIFO.
LOCKS = {"ricart_agrawala": ("twice", False), "lamport_mutex": ("two", True), "centralized_lock": ("twice", True)}
SKEW = 2  # ms. Consecutive events are 10 ms apart in real time.
EVIDENCE = ("msg", "peer", "vc", "lc", "ts", "vars", "args", "seq")


@cache
def _system(spec):
    return system_of(spec, LOCKS[spec][0])


def logged_run(rng, specs=tuple(LOCKS), steps=14):
    """Return the header and the events of a valid run. Each clock has a fixed offset within `SKEW`."""
    spec = rng.choice(specs)
    [trace] = simulate(_system(spec), 1, steps, rng.getrandbits(32))
    offset = {node: rng.randint(-SKEW, SKEW) for node in trace.header.nodes}
    inside = set()
    records = []
    for position, event in enumerate(trace.events, 1):
        record = event_record(event) | {"lc": position, "ts": 10 * position + offset[event.node]}
        del record["src"]
        changed = {name.rpartition(".")[2]: value for name, value in event.variables.items()}
        if "mode" in changed or "inside" in changed:
            holds = changed.get("mode") == "inside" or changed.get("inside") is True
            if holds != (event.node in inside):
                inside ^= {event.node}
                record |= {"lock": "mutex", "hold": holds}
        records.append(record)
    check, is_fifo = LOCKS[spec]
    header = {"clock": {"unit": "ms", "skew": SKEW}, "spec": str(SPECS / f"{spec}.dsc"), "check": check}
    return header | ({"delivery": ["fifo"]} if is_fifo else {}), records


def without_some(records, field, rng):
    """Remove a field from one record, from a random half of them, or from all."""
    having = [at for at, record in enumerate(records) if field in record]
    chosen = set(rng.sample(having, min(len(having), rng.choice([1, len(having) // 2, len(having)]))))
    return [
        {name: value for name, value in record.items() if name != field or at not in chosen}
        for at, record in enumerate(records)
    ]


def interleaved(rng, *logs):
    """Merge lists of records at random, keeping the order of each."""
    turns = [log for log in map(iter, logs) for _ in range(log.__length_hint__())]
    rng.shuffle(turns)
    return list(map(next, turns))


def by_node(records):
    """Return the records of each node."""
    logs = {}
    for record in records:
        logs.setdefault(record["node"], []).append(record)
    return list(logs.values())


def verified(header, records, **options):
    """Verify records in memory. An internal error fails the test."""
    return _without_internal_error(dscheck.verify([{"format": "dscheck-trace/1", **header}, *records], **options))


def verified_as_files(folder, header, logs, **options):
    """Write each log with the header, and verify the files as one run."""
    paths = [folder / f"log_{chr(ord('a') + number)}.jsonl" for number in range(len(logs))]
    for path, records in zip(paths, logs, strict=True):
        lines = [{"format": "dscheck-trace/1", **header}, *records]
        path.write_text("".join(json.dumps(line) + "\n" for line in lines))
    return _without_internal_error(dscheck.verify(paths, merge=True, **options))


def _without_internal_error(report):
    assert not any(error.is_fault for error in report.errors), report
    return report
