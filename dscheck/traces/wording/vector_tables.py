"""Shows how a vector clock should follow from the previous one of its node and the one that it has received.

[1, 1, 0] is its previous clock (:2)
[0, 0, 1] is the clock of the message from p3 (:3)
[1, _, 1] should result: the maximum of each entry, apart from its own
[0, 2, 1] is logged; the entries are those of p1, p2, p3
"""

from collections import Counter
from collections.abc import Mapping

from dscheck.traces.events.event import Event

_MAX_ENTRIES = 8


def vector_table(event: Event, previous: Event | None, cause: Event | None) -> str:
    """Return these lines, each indented after a line break. Return nothing if the cause has no vector.

    Args:
        previous: the last event of the same node that has a vector.
        cause: the send of the event, or another event that its vector counts.
    """
    if cause is None or cause.vector is None:
        return ""
    logged, received = Counter(event.vector), Counter(cause.vector)
    before = Counter(previous.vector if previous else None)
    merged = before | received
    names = list({**logged, **merged})
    by_interest = sorted(names, key=lambda name: (name != event.node, logged[name] == merged[name]))
    shown = [name for name in names if name in by_interest[:_MAX_ENTRIES]]
    rest = ", …" if len(shown) < len(names) else ""

    def row(clock: Mapping[str, object], meaning: str) -> str:
        return f"\n  [{', '.join(str(clock.get(name, 0)) for name in shown)}{rest}] {meaning}"

    source = f"the message from {cause.node}" if cause.kind == "send" else f"{cause.node} that it counts"
    table = row(before, f"is its previous clock ({previous.place})" if previous else "is the initial clock")
    table += row(received, f"is the clock of {source} ({cause.place})")
    table += row({**merged, event.node: "_"}, "should result: the maximum of each entry, apart from its own")
    table += row(logged, f"is logged; the entries are those of {', '.join(shown)}")
    if before & received and logged == before + received + Counter([event.node]):
        table += "\n  that is what adding the two clocks gives, in place of their maximum"
    return table
