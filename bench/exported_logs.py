"""Writes the lines of six pods as Loki, Elasticsearch and the OpenTelemetry Collector export them."""

import json
import random
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any, NamedTuple

PODS = tuple(f"worker-7d9f8b6c5-{suffix}" for suffix in ("x2k9p", "m4qzt", "b7wcd", "h5nvr", "t8jfl", "c6sgw"))
PAGE = 5000  # records in a response
BATCH = 500  # records in a line of the collector's file


class Collected(NamedTuple):
    """A line, with the nanoseconds at which it was collected and a random id."""

    time: int
    pod: str
    level: str
    text: str
    id: str


def collected(lines: Iterable[tuple[datetime, str, str]]) -> list[Collected]:
    """Give each time, level and text a pod, and up to 3 ms of delay."""
    chance = random.Random(1)
    records = []
    for time, level, text in lines:
        written = (time - datetime(1970, 1, 1)) // timedelta(microseconds=1) * 1000
        delay = chance.randrange(3 * 10**6)
        records.append(Collected(written + delay, chance.choice(PODS), level, text, chance.randbytes(16).hex()))
    return sorted(records)


def pages(records: Sequence[Collected], size: int) -> Iterator[Sequence[Collected]]:
    return (records[start : start + size] for start in range(0, len(records), size))


def machine_of(pod: str) -> str:
    return f"ip-10-0-{PODS.index(pod) % 3}-17"


def loki(records: Sequence[Collected]) -> Iterator[Any]:
    """Yield responses to `query_range`, newest first, with a trace id in the structured metadata."""
    for page in pages(records[::-1], PAGE):
        streams = defaultdict(list)
        for one in page:
            metadata = {"structuredMetadata": {"trace_id": one.id, "detected_level": one.level.lower()}}
            streams[one.pod].append([str(one.time), one.text, metadata])
        shared = {"app": "worker", "container": "celery", "job": "shop/worker", "namespace": "shop", "stream": "stderr"}
        result = [
            {"stream": shared | {"node_name": machine_of(pod), "pod": pod}, "values": values}
            for pod, values in streams.items()
        ]
        yield {"status": "success", "data": {"resultType": "streams", "result": result}}


def elasticsearch(records: Sequence[Collected]) -> Iterator[Any]:
    """Yield the pages of a search in an index of Filebeat."""
    offsets: defaultdict[str, int] = defaultdict(int)
    for page in pages(records, PAGE):
        hits = []
        for one in page:
            date = datetime.fromtimestamp(one.time / 1e9, UTC).isoformat(timespec="milliseconds")
            source = {
                "@timestamp": date.replace("+00:00", "Z"),
                "message": one.text,
                "stream": "stderr",
                "log": {"offset": offsets[one.pod], "file": {"path": f"/var/log/containers/{one.pod}_shop.log"}},
                "input": {"type": "container"},
                "agent": {"type": "filebeat", "version": "8.13.2"},
                "host": {"name": machine_of(one.pod)},
                "kubernetes": {"namespace": "shop", "pod": {"name": one.pod}, "labels": {"app": "worker"}},
            }
            offsets[one.pod] += len(one.text) + 1
            hits.append({"_index": "filebeat-8.13.2", "_id": one.id[:20], "_score": None, "_source": source})
        yield {"timed_out": False, "hits": {"total": {"value": len(records), "relation": "eq"}, "hits": hits}}


def attributes(values: dict[str, str]) -> list[Any]:
    return [{"key": key, "value": {"stringValue": value}} for key, value in values.items()]


def otlp(records: Sequence[Collected]) -> Iterator[Any]:
    """Yield the batches of the collector's file exporter, with the ids of a trace and a span in each record."""
    for batch in pages(records, BATCH):
        by_pod = defaultdict(list)
        for one in batch:
            record = {
                "timeUnixNano": str(one.time),
                "observedTimeUnixNano": str(one.time + 10**8),
                "severityText": one.level,
                "body": {"stringValue": one.text},
                "attributes": attributes({"log.iostream": "stderr", "log.file.path": f"/var/log/pods/{one.pod}/0.log"}),
                "traceId": one.id,
                "spanId": one.id[:16],
            }
            by_pod[one.pod].append(record)
        resources = []
        for pod, own in by_pod.items():
            labels = {"service.name": "worker", "k8s.namespace.name": "shop"}
            labels |= {"k8s.pod.name": pod, "k8s.node.name": machine_of(pod)}
            resources.append({"resource": {"attributes": attributes(labels)}, "scopeLogs": [{"logRecords": own}]})
        yield {"resourceLogs": resources}


EXPORTS = {"loki": loki, "elasticsearch": elasticsearch, "otlp": otlp}


def exported(name: str, lines: Iterable[tuple[datetime, str, str]]) -> Iterator[str]:
    """Yield the lines of an export."""
    return (json.dumps(document, separators=(",", ":")) + "\n" for document in EXPORTS[name](collected(lines)))
