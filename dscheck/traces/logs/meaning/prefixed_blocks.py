"""Reads a block whose lines have the prefixes of Compose, kubectl or a CRI runtime, by stripping those.

Text behind a mere name, as in `db-1 | ready`, needs no stripping: `plain_lines` reads it in place.
"""

from collections.abc import Callable

from dscheck.traces.logs.meaning.entry_blocks import EntryBlock, sample_lines
from dscheck.traces.logs.meaning.envelope_blocks import UNUSUAL, EnvelopeBlock
from dscheck.traces.logs.syntax.files.sources import LineBlock
from dscheck.traces.logs.syntax.service_logs.log_envelopes import is_part, may_have_second_prefix
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, TIME, split_prefix
from dscheck.traces.logs.syntax.skipped_lines import SkippedLines


def needs_stripping(block: LineBlock) -> bool:
    """Return whether most lines have a runtime's time, or JSON behind the name of a container."""
    lines = sample_lines(block)
    parts = (split_prefix(line) for line in lines if not line.startswith("{"))
    return 2 * sum(TIME in prefix or text.startswith("{") for prefix, text in parts) > len(lines)


def read_behind_prefixes(
    block: LineBlock, read: Callable[..., EntryBlock | None], skipped: SkippedLines
) -> EntryBlock | None:
    """Return the entries of a block, or None if `read(payloads, is_dated=...)` cannot read its payloads."""
    lines = block.data.decode().split("\n")[:-1]
    parts = list(map(split_prefix, lines))
    times = [prefix.get(TIME, "") for prefix, _ in parts]
    is_dated = 2 * times.count("") < len(times)
    texts = [
        text if (TIME in prefix) is is_dated and _is_whole_payload(line, text) else UNUSUAL
        for line, (prefix, text) in zip(lines, parts, strict=True)
    ]
    payloads = read(LineBlock("\n".join((*texts, "")).encode(), block.first_line, block.line_count), is_dated=is_dated)
    if payloads is None:
        return None
    containers = [prefix.get(CONTAINER, "") for prefix, _ in parts]
    entries = EnvelopeBlock(payloads, times if is_dated else (), containers, skipped)
    entries.lines = lines  # The general reader needs the prefixes of the irregular ones.
    return entries


def _is_whole_payload(line: str, text: str) -> bool:
    """Return whether the rest of a line is exactly one line of its service. In Docker's JSON it may be several."""
    return not (line.startswith("{") or is_part(line, text) or may_have_second_prefix(text))
