"""Gives the trace of a run the header with which `dscheck verify` validates it against its spec, and saves it."""

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from dscheck.model_checking.model.system import System
from dscheck.traces.events.event import Trace
from dscheck.traces.logs.readers.writers.json_lines import event_record, header_record


def with_origin(system: System, trace: Trace, spec: str, check: str | None, constants: Mapping[str, str]) -> Trace:
    """Return a run with a header that names the spec, check and constants to validate it against."""
    settings: dict[str, Any] = {**({} if check is None else {"check": check}), "set": dict(constants)}
    may_redeliver = any(one.kind == "duplicate" or one.fault_variant or one.handles_persistent for one in system.rules)
    if may_redeliver:
        settings["delivery"] = ["duplicates"]
    return replace(trace, header=replace(trace.header, spec=spec, other={**trace.header.other, **settings}))


def as_json_lines(system: System, trace: Trace, spec: str, check: str, constants: Mapping[str, str]) -> str:
    """Serialize a run, with the header of `with_origin`."""
    header = with_origin(system, trace, spec, check, constants).header
    records = [header_record(header), *map(event_record, trace.events)]
    for record in records:
        record.pop("src", None)  # The output file is the original source of its events.
    return "".join(json.dumps(record, separators=(",", ":")) + "\n" for record in records)
