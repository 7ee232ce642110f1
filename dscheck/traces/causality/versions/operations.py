"""Pairs the ends of operations for the rules on versions, which ignore a failed write.

Unlike a history, such a trace may lack events and may reuse ids, so nothing is refused.
"""

from dscheck.traces.causality.columns import columns_of, once_per_trace
from dscheck.traces.causality.versions.records import names_a_read
from dscheck.traces.events.event import Trace
from dscheck.traces.events.header_fields import MERGED, has_mark
from dscheck.traces.events.history import OPERATION_KINDS, recorded_id
from dscheck.traces.events.packed_events import kinds_of
from dscheck.traces.logs.syntax.files.input_files import group_rotations


@once_per_trace
def paired_operations(trace: Trace) -> dict[int, int]:
    """Return the invocation of each completion that has one, by their indices.

    A completion ends the last invocation of its node with the same id, or likewise without one; in merged logs, that of
    its own log if it is open. Generated ids are not compared, because they follow the lines of one file. As in a
    history, the only open operation needs an id at just one end. It still prefers a later completion with its own id
    and log, unless it is a write whose failure has an id, or that has none itself.
    """
    index = columns_of(trace).index
    completions: dict[int, int] = {}
    by_node: dict[str, dict[int | str, int]] = {}  # the open invocations, by their id or else by their index
    latest: dict[object, int] = {}  # the last invocation with an id or None, of each node and of each node in a log
    settled = {-1}  # failed writes, and the invocations that have a completion with their id in their log
    events = {at: trace.events[at] for at in index[kinds_of(trace.events, OPERATION_KINDS)[index]].tolist()}
    files = list(dict.fromkeys((*trace.files, *(event.place.file for event in events.values()))))
    is_merged = trace.edges.merges_histories or has_mark(trace.header, MERGED)
    log_of = {files[at]: log for log, rotations in enumerate(group_rotations(files)) for at in rotations if is_merged}
    for at, event in events.items():
        pending, name = by_node.setdefault(event.node, {}), recorded_id(event)
        at_node, in_log = (event.node, name), (event.node, name, log_of.get(event.place.file))
        if event.kind == "invoke":
            latest[at_node] = latest[in_log] = pending[at if name is None else name] = at
            continue
        own, last = latest.get(in_log, -1), latest.get(at_node, -1)
        has_other = bool(pending) if name is None else name in pending
        if own not in settled and not (own in completions and has_other):
            call = own
        elif last >= 0 and last not in completions:
            call = last
        elif len(pending) == 1 and None in (name, recorded_id(events[min(pending.values())])):
            [call] = pending.values()
        else:
            continue
        call_name = recorded_id(events[call])
        is_failed_write = event.kind == "fail" and not names_a_read(events[call].function)
        if call == own or (is_failed_write and (name is not None or call_name is None)):
            settled.add(call)
        if pending.get(identity := call if call_name is None else call_name) == call:
            del pending[identity]
        completions[call] = at
    return {end: call for call, end in completions.items()}
