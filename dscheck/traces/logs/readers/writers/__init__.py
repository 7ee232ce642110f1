"""Registry of the formats that traces can be written in."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from dscheck.traces.events.event import Trace
from dscheck.traces.logs.readers.writers import itf, json_lines, shiviz

WRITERS: Mapping[str, Callable[[Sequence[Trace]], Iterator[str]]] = {
    json_lines.NAME: json_lines.write,
    shiviz.NAME: shiviz.write,
    itf.NAME: itf.write,
}
