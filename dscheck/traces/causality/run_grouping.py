"""Groups the files of one command into runs.

The rotated files of one log are one run. If one of them holds several executions, each header starts a run, which may
continue in the next file. Different logs are one run if no node appears in two of them, and either each has a single
node or one refers to another, by a message or by an entry of a vector clock. `--merge` and `--separate` override these
rules. Where a list stands for the logs of one run, as in assertions, only a file with several executions separates
them.

Events are joined only once: a trace that the API has joined remembers its parts, which take its place in a later join.
"""

from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import replace
from itertools import chain, groupby, pairwise
from os.path import normpath
from pathlib import Path
from typing import Any

from dscheck.traces.causality.messages import BROADCAST_PEERS, matched_messages
from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Event, Trace
from dscheck.traces.events.packed_events import kinds_of, marks_of, nodes_in, packed
from dscheck.traces.formats.clock_parsing import names_of_entries, renamed, with_names
from dscheck.traces.formats.joined_traces import Part, joined
from dscheck.traces.formats.mapping.mapping_parser import skips_unmatched
from dscheck.traces.formats.readers import nodes_at_first
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.formats.rotations import rotations_of
from dscheck.traces.formats.skipped_lines import SkippedLines
from dscheck.traces.formats.sources import open_source
from dscheck.traces.formats.time_bases import time_range
from dscheck.traces.formats.timestamps import SECONDS
from dscheck.traces.input_files import assumed_order, group_rotations, missing_rotation, rotation_number
from dscheck.wording import listed

_MERGE_REQUESTED = "The files are one run, as requested."
_MERGE_PRESUMED = "The inputs are assumed to be one run, because they are listed together."
_HOLDS_NEXT_EXECUTION = (
    "The trace {} continues one execution of an older rotation and begins another. Read all rotations together."
)
_JOINED_EARLIER = (
    "The trace {} was joined before its other rotations were known, so their order is lost. Read all files together."
)
_PARTS = "parts"  # in `Trace.derived`, so that a changed copy does not stand for its files
_LOGS = "logs"  # likewise; `x.2.log` and `x.1.log` are rotations only beside `x.log`, which may not be among the parts
_MAX_EMPTY_BYTES = 512  # gzip's header includes the name of the file
_MAX_SUFFIXES = 12  # in a note
_MANY_EVENTS = 50_000  # With this many in memory, the start of the next file is read first, in case it is another run.


class Runs:
    """Reads sources and groups their traces into runs.

    Attributes:
        reading: the options to read each file with.
        apart: the reason why several files were detected as separate runs; otherwise empty.
    """

    def __init__(
        self, options: ReadOptions, files: int, refuse: Callable[[TraceError], None], form: str | None = None
    ) -> None:
        """Prepare to group some files.

        Args:
            files: the number of files.
            refuse: called with the error if a run cannot be merged. It may raise it.
            form: the name of the format; None to detect it.
        """
        self.apart = ""
        self.reading = replace(options, among_others=files > 1 and options.merge is not False)
        self._merge = options.merge
        self._is_presumed = options.merge is None and options.presumes_one_run
        self._refuse = refuse
        self._form = form

    def of(
        self,
        sources: Iterable[str | Trace],
        read: Callable[[Any], Sequence[Trace]],
        limited: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> Iterator[Part]:
        """Yield each run, with its first file, as soon as it is complete.

        Args:
            sources: file names, and traces that are already in memory.
            read: returns the executions in a source, or none if it cannot be read. Separate runs are yielded before the
                next file is read, so that their memory can be freed.
            limited: enforces time and memory limits while files are joined.
        """
        held: list[Part] = []
        file_of_node: dict[str, str] = {}
        sources = unjoined(list(sources), merge=self._merge)
        shared = _files_of_executions(sources)
        apart = f"{min(shared.values())} holds several executions" if shared and self._merge is None else ""
        self.reading = replace(self.reading, files=tuple(source for source in sources if isinstance(source, str)))
        logs = self._logs(sources)
        compares_nodes = self._merge is None and not self._is_presumed
        is_split = len(logs) > 1
        for log in logs:
            file = _name_of(log[0])
            if compares_nodes and not apart and sum(len(part.trace.events) for part in held) >= _MANY_EVENTS:
                apart = _in_two(nodes_at_first(file, self._form, self.reading), file, file_of_node)
                yield from self._each(held if apart else [])
            parts = _parts_in(log, shared.get(file, file), read)
            if (files := len({part.file for part in parts})) > 1:
                groups = _continuations(_oldest_first(parts))
                is_split |= len(parts) - len(groups) < files - 1
                with limited():
                    parts = self._join_continuations(groups)
                del groups
            if self._merge is None and not apart and len(parts) > 1:
                apart = f"{file} holds {len(parts):,} executions"
            if compares_nodes and not apart and parts:
                apart = _apart(file, parts[0].trace, file_of_node)
            held += parts
            del parts
            if apart or self._merge is False:
                yield from self._each(held)
        if len(held) > 1:
            with limited():
                held, unclear = _with_names(held)
                why = self._why_together(held)
                if why and any(map(parts_of, sources)):
                    held, unclear = _with_names(list(self._unmerged(held, sources, read)))
                runs = list(self._together(held, why, unclear)) if why and held else []
            if why:
                yield from runs
                return
        self.apart = (apart or _NO_LINK) if self.reading.among_others and is_split else ""
        yield from self._each(held)

    def _unmerged(
        self, held: Sequence[Part], sources: Sequence[str | Trace], read: Callable[[Any], Sequence[Trace]]
    ) -> Iterator[Part]:
        """Replace each source that was merged earlier by the executions of its logs, unless it is in doubt."""
        merged = {(_name_of(source), *files_of(source)): parts_of(source) for source in sources}
        for part in held:
            originals = () if part.trace.unparsed else merged.get((part.trace.name, *part.trace.files), ())
            if not originals:
                yield part
            for log in self._logs(originals):
                parts = _parts_in(log, _input_of(log[0]), read)
                yield from self._join_continuations(_continuations(_oldest_first(parts))) if len(log) > 1 else parts

    def _why_together(self, parts: Sequence[Part]) -> str:
        """Return the note that explains why the parts are one run, or an empty string if they are not."""
        if self._merge:
            return _MERGE_REQUESTED
        return _MERGE_PRESUMED if self._is_presumed else _link(parts) or _one_node_each(parts)

    def _logs(self, sources: Sequence[str | Trace]) -> list[list[str | Trace]]:
        """Group the sources by log, oldest file first. Rotation can leave an empty file, which is dropped."""
        if self._merge is False:
            return [[source] for source in sources]
        logs = list(_by_log(sources))
        return [[source for source in log if len(log) > 1 and not _is_empty_file(source)] or log for log in logs]

    def _join_continuations(self, groups: list[list[Part]]) -> list[Part]:
        """Join each group. If that ties files together, all runs count as executions of the oldest file."""
        if all(len(group) == 1 for group in groups):
            return [group[0] for group in groups]
        oldest = groups[0][0].file
        return [
            Part(oldest, self._as_execution(part))
            for group in groups
            for part in (self._join_rotations(group) if len(group) > 1 else group)
        ]

    def _join_rotations(self, parts: list[Part]) -> list[Part]:
        oldest = parts[0].file
        files = [file for part in parts for file in part.trace.files or (part.file,)]
        why = f"The {len(files)} files from {files[0]} to {files[-1]} are read as one rotated log."
        doubts = SkippedLines(oldest, permitted=skips_unmatched(self.reading))
        known = [*dict.fromkeys((*self.reading.files, *files))]
        if (gap := missing_rotation(oldest, known)) is not None:
            why += f" Its file number {gap} is missing, so those lines are not checked."
        if suffixes := assumed_order(oldest, known):
            why += f" Their names are assumed to mean this order: {listed(suffixes, _MAX_SUFFIXES)}."
        try:
            trace = joined(parts, why, doubts, rotated=True)
        except TraceError as error:
            self._refuse(error)
            return []
        return [Part(oldest, trace)]

    def _as_execution(self, part: Part) -> Trace:
        """Apply `--order` to an execution of a rotated log, and name its files."""
        trace = part.trace
        if not trace.files:
            trace = replace(trace, files=(part.file,), edges=replace(trace.edges, is_one_log=True))
        order = None if trace.edges.is_merged else self.reading.order
        return replace(trace, header=replace(trace.header, order=order or trace.header.order))

    def _together(self, held: list[Part], why: str, unclear: TraceError | None) -> Iterator[Part]:
        first = held[0].file
        try:
            if unclear is not None:
                raise unclear
            run = Part(first, joined(held, why, SkippedLines(first, permitted=skips_unmatched(self.reading))))
        except TraceError as error:
            self._refuse(error)
        else:
            yield run

    def _each(self, held: list[Part]) -> Iterator[Part]:
        """Yield each part as a separate run, and drop the reference to it."""
        while held:
            try:
                run = self._alone(held.pop(0))
            except TraceError as error:
                self._refuse(error)
            else:
                yield run
                del run

    def _alone(self, part: Part) -> Part:
        """Finish a trace that will not be merged: name its clock entries, and drop its spans."""
        trace = part.trace
        events, nodes = trace.events, trace.declared_nodes
        events, assumed = with_names(events, nodes, part.file) if self.reading.among_others else (events, ())
        notes = (*trace.notes, *(note for note in assumed if note not in trace.notes))
        return Part(part.file, replace(trace, events=events, notes=notes, spans=()))


def with_copies(traces: Sequence[Trace], file: str, files: int) -> Sequence[Trace]:
    """Give each execution of a file a copy of itself, if it may be joined with another."""
    if files == len(traces) == 1:
        return traces
    execution_of = file if len(traces) > 1 else ""
    copies = (replace(trace, events=packed(trace.events).copied(), execution_of=execution_of) for trace in traces)
    return [replace(one, edges=replace(one.edges, parts=(copy,))) for one, copy in zip(traces, copies, strict=True)]


def logs_of(files: Sequence[str]) -> dict[str, int]:
    """Map each file to a number that it shares with the other rotations of its log."""
    return {_plain_name(files[at]): log[0] for log in group_rotations(files) for at in log}


def with_empty_rotations(sources: Sequence[str | Trace], files: Sequence[str]) -> list[str | Trace]:
    """Add the empty `x.log` among some files, without which `x.2.log` and `x.1.log` would be no rotations."""
    own = set(files_of(*sources))
    logs = ([files[at] for at in log] for log in group_rotations(files))
    newest = (log[-1] for log in logs if len(own.intersection(log)) > 1 and log[-1] not in own)
    return [*sources, *filter(_is_empty_file, newest)]


def remembering_parts(trace: Trace, notes: Sequence[str], logs: Mapping[str, int]) -> Trace:
    """Let a joined trace remember the copies that `with_copies` made, with further notes, and their `logs_of`."""
    whole = replace(trace, edges=replace(trace.edges, parts=()))
    whole.derived[_LOGS] = logs
    whole.derived[_PARTS] = tuple(
        replace(part, notes=(*part.notes, *notes), execution_of=_input_of(part))
        if trace.execution_of
        else replace(part, notes=(*part.notes, *notes))
        for part in trace.edges.parts
        if trace.files
    )
    return whole


def parts_of(source: str | Trace) -> tuple[Trace, ...]:
    """Return the executions that the API joined into a source, as they were read; otherwise nothing."""
    return () if isinstance(source, str) else source.derived.get(_PARTS, ())


def unjoined(sources: Sequence[str | Trace], *, merge: bool | None) -> Sequence[str | Trace]:
    """Replace joined traces among other sources by their parts, except for merged runs that should stay whole."""
    if len(sources) == 1 or merge is False or not any(map(parts_of, sources)):
        return sources
    sources = _without_ambiguous_parts(sources)
    whole = set() if merge else _whole_runs(sources)
    return [part for at, source in enumerate(sources) for part in (at not in whole and parts_of(source)) or (source,)]


def _without_ambiguous_parts(sources: Sequence[str | Trace]) -> list[str | Trace]:
    """Make a trace forget its parts if another source could take the place of one of them."""
    of_file: dict[str, list[str | Trace]] = {}
    for part in (part for source in sources for part in parts_of(source) or (source,)):
        for file in files_of(part):
            of_file.setdefault(_plain_name(file), []).append(part)
    repeated = {file for file, parts in of_file.items() if len(parts) > 1 and not _are_distinct_executions(parts)}
    last = {file: max(map(_position_in_file, parts)) for file, parts in of_file.items()}
    log_of = logs_of(list(of_file))

    def is_ambiguous(source: str | Trace) -> bool:
        ends = {_plain_name(_input_of(part)): _position_in_file(part) for part in parts_of(source)}
        own = list(ends)
        as_read = {} if isinstance(source, str) else source.derived.get(_LOGS, {})
        moves = {(as_read.get(file, file), log_of.get(file)) for file in own}
        is_split = len(moves) > len(dict(moves))
        return is_split or not repeated.isdisjoint(own) or any(ends[file] < last[file] for file in own[:-1])

    if not any(map(is_ambiguous, sources)):
        return list(sources)
    kept = [replace(one) if isinstance(one, Trace) and is_ambiguous(one) else one for one in sources]
    return _without_ambiguous_parts(kept)  # A trace that stays whole claims all of its files.


def _plain_name(file: str) -> str:
    return normpath(file).removesuffix(".gz")


def _are_distinct_executions(parts: Sequence[str | Trace]) -> bool:
    """Return whether some sources are different executions of a file, which they all spell alike."""
    is_distinct = len(set(map(_name_of, parts))) == len(parts)
    return is_distinct and all(map(_is_one_execution, parts)) and len(set(map(_input_of, parts))) == 1


def _is_one_execution(source: str | Trace) -> bool:
    return isinstance(source, Trace) and bool(source.execution_of) and not source.files


def _whole_runs(sources: Sequence[str | Trace]) -> set[int]:
    """Return the positions of the merged runs, except those that were detected without all rotations of their logs."""
    merged = {at: one.notes for at, one in enumerate(sources) if isinstance(one, Trace) and one.edges.is_merged}
    files = [(at, file) for at, source in enumerate(sources) for file in files_of(source)] if merged else []
    logs = ({files[at][0] for at in group} for group in group_rotations([file for _, file in files]))
    incomplete = {at for log in logs if len(log) > 1 for at in log}
    return {
        at for at, notes in merged.items() if at not in incomplete or {_MERGE_REQUESTED, _MERGE_PRESUMED} & {*notes}
    }


def _parts_in(log: Sequence[str | Trace], file: str, read: Callable[[Any], Sequence[Trace]]) -> list[Part]:
    """Read the rotations of a log. If there is only one, `file` names it."""
    names = list(map(_input_of, log)) if len(log) > 1 else [file]
    return [Part(name, trace) for name, source in zip(names, log, strict=True) for trace in read(source)]


def _by_log(sources: Sequence[str | Trace]) -> Iterator[list[str | Trace]]:
    """Yield the rotations of each log, oldest first, and each other source alone.

    A trace in memory stands for the files that it was read from, unless they are not consecutive rotations. If it
    is merged or they are not, it cannot be accepted beside other rotations of them.
    """
    keys = [getattr(source, "execution_of", "") or at for at, source in enumerate(sources)]
    inputs: dict[str | int, list[str | Trace]] = {}
    for key, source in zip(keys, sources, strict=True):
        inputs.setdefault(key, []).append(source)
    files = list(dict.fromkeys((key, file) for key, members in inputs.items() for file in files_of(*members)))
    rotations = group_rotations([file for _, file in files])
    groups = [[key for key, _ in groupby(files[at][0] for at in group)] for group in rotations]
    stretches = Counter(chain.from_iterable(groups))
    logs = ([key for key in group if stretches[key] == 1] for group in groups)
    log_of = {key: log for log in logs if len(log) > 1 for key in log}
    beside_rotations = {key for group in groups if len(set(group)) > 1 for key in group}
    for key in beside_rotations:
        inputs[key] = [_with_join_doubt(member, is_scattered=stretches[key] > 1) for member in inputs[key]]
    for key in keys:
        if key not in log_of:
            yield [inputs[key].pop(0)]
        elif key in inputs:
            yield [member for part in log_of[key] for member in sorted(inputs.pop(part), key=_position_in_file)]


def _with_join_doubt(source: str | Trace, *, is_scattered: bool) -> str | Trace:
    """Prevent the acceptance of a trace whose events cannot take the place of its files among other rotations."""
    if isinstance(source, str) or not (is_scattered or source.edges.is_merged):
        return source
    return replace(source, unparsed=tuple(dict.fromkeys((*source.unparsed, _JOINED_EARLIER.format(source.name)))))


def files_of(*sources: str | Trace) -> list[str]:
    """Return the files that some sources name, or were read from."""
    return [file for source in sources for file in getattr(source, "files", ()) or (_input_of(source),)]


def _input_of(source: str | Trace) -> str:
    """Return the first file of a source, or of the executions that it was read with."""
    return source if isinstance(source, str) else source.execution_of or (*source.files, source.name)[0]


def _position_in_file(source: str | Trace) -> tuple[int, str]:
    """Order the executions `x`, `x (2)` and `x (10)`. Those of joined files have no number, and keep their order."""
    name = "" if getattr(source, "files", ()) else _name_of(source)
    return len(name), name


def _oldest_first(parts: list[Part]) -> list[Part]:
    """Reverse the numbered rotations if their dates show that a higher number is newer, as with Log4j 2.

    A header that only the highest number begins with outweighs the dates, since a clock can be set back.
    """
    numbered = [part for part in parts if rotation_number(part.file) is not None]
    bases = [base for part in numbered for base in part.trace.time_bases.values()]
    if not bases or any(base.period or base.scale in ("", SECONDS) for base in bases):
        return parts
    files = [list(executions) for _, executions in groupby(numbered, lambda part: part.file)]
    times = ([time for part in file for time in time_range(part.trace) or ()] for file in files)
    ranges = [(min(of_file), max(of_file)) for of_file in times if of_file]
    rises = [later[1] <= earlier[0] and later != earlier for earlier, later in pairwise(ranges)]
    if not (rises and all(rises)) or (files[0][0].trace.has_header and not files[-1][0].trace.has_header):
        return parts
    note = f"By their dates, {files[-1][0].file} is older than {files[0][0].file}, assuming that no clock was set back."
    others = [part for part in parts if rotation_number(part.file) is None]
    ordered = chain(*reversed(files), others)
    return [Part(part.file, replace(part.trace, notes=(note, *part.trace.notes))) for part in ordered]


def _continuations(parts: list[Part]) -> list[list[Part]]:
    """Group the executions in the rotations of a log, oldest first, into those that continue one another."""
    if len(parts) == len({part.file for part in parts}) and not any(part.trace.execution_of for part in parts):
        return [parts]
    # Only headers separate native executions, even if none of those with a header is among the parts.
    has_headers = any(part.trace.has_header or part.trace.format == "native" for part in parts)
    groups = [parts[:1]]
    for before, part in pairwise(parts):
        if has_headers and not rotations_of(part.trace)[0].has_header and part.file != before.file:
            doubts = [_HOLDS_NEXT_EXECUTION.format(part.trace.name)] if part.trace.has_header else []
            groups[-1].append(Part(part.file, replace(part.trace, unparsed=(*part.trace.unparsed, *doubts))))
        else:
            groups.append([part])
    return groups


def _files_of_executions(sources: Iterable[str | Trace]) -> dict[str, str]:
    """Find the traces in memory that are different executions of one file, and map their names to that file."""
    traces = [source for source in sources if isinstance(source, Trace) and source.execution_of]
    executions = Counter(trace.execution_of for trace in traces)
    return {trace.name: trace.execution_of for trace in traces if executions[trace.execution_of] > 1}


def raised(error: TraceError) -> None:
    """Raise the error. This is the `refuse` callback of callers that stop at the first error."""
    raise error


_NO_LINK = "none refers to a message or a node of another"


def _name_of(source: str | Trace) -> str:
    return source if isinstance(source, str) else source.name


def _is_empty_file(source: str | Trace) -> bool:
    with suppress(TraceError):  # It is reported when the file is read.
        if isinstance(source, str) and Path(source).is_file() and Path(source).stat().st_size < _MAX_EMPTY_BYTES:
            return not open_source(source).text().strip()
    return False


def _one_node_each(parts: Sequence[Part]) -> str:
    """Return the note for logs that each belong to a single node, or an empty string."""
    if any(len(nodes_in(part.trace.events)) > 1 for part in parts):
        return ""
    return "The files are one run, because each holds a different node. --separate checks them one by one."


def _apart(file: str, trace: Trace, whose: dict[str, str]) -> str:
    """Return why a file cannot join the earlier files, or an empty string. Its nodes are added to `whose`."""
    nodes = nodes_in(trace.events)
    reason = _in_two(nodes, file, whose)
    whose.update(dict.fromkeys(nodes, file))
    return reason


def _in_two(nodes: Iterable[str], file: str, whose: Mapping[str, str]) -> str:
    return next((f"{node} appears in {whose[node]} and in {file}" for node in nodes if node in whose), "")


def _with_names(parts: list[Part]) -> tuple[list[Part], TraceError | None]:
    """Assign positional clock entries using the nodes of all parts. Return the parts, and the error if that fails."""
    declared = max((part.trace.declared_nodes for part in parts), key=len)
    try:
        names, assumed = names_of_entries([part.trace.events for part in parts], declared, parts[0].file)
    except TraceError as error:
        return parts, error
    if not names:
        return parts, None
    named = []
    while parts:
        part = parts.pop(0)
        trace = part.trace
        events = renamed(trace.events, names)
        named.append(Part(part.file, replace(trace, events=events, notes=(*trace.notes, *assumed))))
    return named, None


def _link(parts: Sequence[Part]) -> str:
    """Describe a reference from one file to another; return an empty string if there is none."""
    together = "The files are one run: "
    whose = {node: part for part in parts for node in nodes_in(part.trace.events)}
    for part in parts:
        for name in _names_in_clocks(part.trace.events):
            if (other := whose.get(name, part)) is not part:
                return f"{together}clocks in {part.file} count the events of {name}, which are in {other.file}."
    spans = {span.key: part for part in parts for span in part.trace.spans}
    for part in parts:
        for span in part.trace.spans:
            for key in (*span.causes, span.key):
                if (other := spans.get(key, part)) is not part:
                    return f"{together}a span of {span.node} ({span.place}) has its cause in {other.file}."
    for part in parts:
        events = part.trace.events
        unsent = {events[at].msg: events[at] for at in reversed(matched_messages(events).unsent)}
        for other in parts if unsent else ():
            for sent in _sent(other.trace.events, unsent):
                got = unsent[sent.msg]
                if sent.peer in (None, got.node, *BROADCAST_PEERS) and got.peer in (None, sent.node, *BROADCAST_PEERS):
                    received = f"{got.node} receives {sent.msg} ({got.place})"
                    return f"{together}{received}, which {sent.node} sends ({sent.place})."
    return ""


def _names_in_clocks(events: Sequence[Event]) -> Iterator[str]:
    """Yield the nodes that vector clocks and versions refer to."""
    yield from packed(events).clock_names()
    for field in ("version", "context"):
        for at in marks_of(events, field).nonzero()[0]:
            yield from getattr(events[int(at)], field)
    for at in marks_of(events, "dot").nonzero()[0]:
        yield from (events[int(at)].dot or ())[:1]
    for at in marks_of(events, "siblings").nonzero()[0]:
        for sibling in events[int(at)].siblings or ():
            yield from sibling if isinstance(sibling, Mapping) else sibling[:1]


def _sent(events: Sequence[Event], messages: Container[str | None]) -> Iterator[Event]:
    """Yield the send events of the given messages."""
    chosen = packed(events).messages_among(messages) & kinds_of(events, ("send",))
    yield from (events[int(at)] for at in chosen.nonzero()[0])
