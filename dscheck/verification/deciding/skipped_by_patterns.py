"""The alternative in which a term or a clock that a regular expression skips is that of its event.

10:00:01|n1|leader|won term=1        `(?<ts>.*?)\\|(?<node>.*?)\\|(?<role>.*?)\\|.*` reads the role, but not the term.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from dscheck.traces.account import Cause, Doubt
from dscheck.traces.checks import single_leader
from dscheck.traces.doubt_names import DoubtName
from dscheck.traces.events.arrays import np
from dscheck.traces.events.event import Place, Trace
from dscheck.traces.events.packed_events import kinds_of, packed
from dscheck.traces.finding import TraceFinding
from dscheck.traces.guesses import Alternative
from dscheck.traces.logs.meaning.mapping.mapping_parser import mapping_of
from dscheck.traces.logs.meaning.vocabulary import rank_of_key
from dscheck.traces.logs.syntax.files.sources import can_read_again, lines_at, open_source
from dscheck.traces.logs.syntax.read_options import ReadOptions

_LABELLED_NUMBER = re.compile(r"""\b([A-Za-z_]+)(?:["']?[=:] ?["']?| )(\d{1,18})(?![\w.:-]*\w)""")


def skipped_counters(
    acceptance: TraceFinding, trace: Trace, options: ReadOptions, files: Mapping[str, str]
) -> Iterator[Alternative[Trace]]:
    """Yield the events with the terms or the Lamport clocks that their lines show, if none was read.

    Args:
        files: the sources that can be read again, by name.
    """
    events = packed(trace.events)
    if acceptance.check == single_leader.CHECK:
        field, attribute, labels, name = "term", "term", ["term"], DoubtName.SKIPPED_TERM
        is_read, is_relevant = events.marks("term").any(), events.marks("role")
    else:
        field, attribute, labels, name = "lc", "lamport", ["lc", "clock"], DoubtName.UNREAD_CLOCK
        is_read = any(events.marks(clock).any() for clock in ("lamport", "vector", "hybrid"))
        is_relevant = kinds_of(events, ("send", "recv"))
    if is_read or field in mapping_of(options).names:
        return
    positions = np.flatnonzero(is_relevant)
    places = events.places_at(positions)
    numbers = {place: number for place, line in _lines(places, files) if (number := _number_in(line, labels))}
    if not numbers:
        return
    column = events.column(attribute)
    for at, place in zip(positions.tolist(), places, strict=True):
        column[at] = int(numbers[place][2]) if place in numbers else None
    place, number = next(iter(numbers.items()))
    problem = f"The pattern does not read `{number[0]}` in {place}."
    remedy = f"If that is the field `{field}`, capture it as `(?<{field}>\\d+)`. If not, pass --field {field}=null."
    changed = replace(trace, events=events.changed(**{attribute: column}))
    yield Alternative(Doubt(Cause.AMBIGUOUS, problem, remedy, place), changed, name=name)


def _lines(places: Sequence[Place], files: Mapping[str, str]) -> Iterator[tuple[Place, str]]:
    wanted: defaultdict[str, set[int]] = defaultdict(set)
    for place in places:
        wanted[place.file].add(place.line)
    for file, numbers in wanted.items():
        if file in files and can_read_again(files[file]):
            lines = lines_at(open_source(files[file]).line_blocks(), numbers)
            yield from ((Place(file, number), line) for number, line in lines)


def _number_in(line: str, fields: Sequence[str]) -> re.Match[str] | None:
    """Find the last number whose label is a usual key of some field, as the 3 of `from term 2 to term 3`."""
    labelled = _LABELLED_NUMBER.finditer(line)
    found = [one for one in labelled if any(rank_of_key(one[1], field) is not None for field in fields)]
    return found[-1] if found else None
