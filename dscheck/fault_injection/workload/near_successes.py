"""Finds the replies to updates that differ from the learned success only in numbers or ids.

    learned        {"ok": true, "copies": 2}
    under a fault  {"ok": true, "copies": 1}

The history records such a *near success* as indeterminate, so the loss of its value would pass. But a primary that goes
on without its backup has acknowledged that value. So an accepted history is verified again with these updates as
acknowledged, and the run is unknown if that changes the verdict.
"""

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping

from dscheck.fault_injection.config.workload import CAS, WRITE
from dscheck.fault_injection.workload.replies import MISMATCH, OVERWRITE, Reply

_NUMBER_OR_ID = re.compile(r"(\$ANY|\$VALUE|(?<!\w)(?=\w*\d)\w(?:[\w.:-]*\w)?)")
# The number after such a key says whether the update has worked, as in MongoDB's `ok: 0`.
_OUTCOME_KEY = re.compile(r"""(?i)(?:(?:status|code|err|error|errno|success)["']?\s*[:=]?|\bok["']?\s*[:=])\s*["']?$""")


def is_near_success(operation: str, reply: Reply, learned: Mapping[str, Reply]) -> bool:
    """Return whether an unknown reply of a command resembles the success of an update, and no learned refusal."""
    if reply.code != 0 or (operation == CAS and _resembles(reply, learned[MISMATCH])):
        return False
    meanings = (WRITE, OVERWRITE) if operation == WRITE else (operation,)
    return any(_resembles(reply, learned[meaning]) for meaning in meanings if meaning in learned)


def _resembles(reply: Reply, known: Reply) -> bool:
    parts, known_parts = _NUMBER_OR_ID.split(reply.text), _NUMBER_OR_ID.split(known.text)
    texts = parts[::2]
    if reply.code != known.code or texts != known_parts[::2] or not any(texts):
        return False
    numbers = zip(texts, parts[1::2], known_parts[1::2], strict=False)
    return not any(
        known_number not in {number, "$ANY"} and _OUTCOME_KEY.search(before) for before, number, known_number in numbers
    )


def with_acknowledgements(history: Iterable[str], values: Collection[int]) -> Iterator[str]:
    """Yield the lines of a workload's history, in which the updates that write these values have succeeded."""
    chosen = set()  # the ids of their operations
    for line in history:
        event = json.loads(line)
        if event.get("kind") == "invoke":
            written = event["value"][1] if event["f"] == CAS else event.get("value")
            if isinstance(written, int) and written in values:
                chosen.add(event["op"])
        if event.get("kind") == "info" and event["op"] in chosen:
            result = {"value": True} if event["f"] == CAS else {}
            yield json.dumps(event | {"kind": "ok"} | result) + "\n"
        else:
            yield line
