"""The rule for traces that the API has read and that are then passed to `verify` with other inputs.

Such a trace is never split or read again. If it is all of one file, it takes the place of that file among rotations.
Any other is a finished run, which no rotation continues. What was decided without the other inputs is reported.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from dscheck.traces.events.event import Trace
from dscheck.traces.formats.reading import ReadOptions
from dscheck.traces.input_files import absolute_name, group_rotations
from dscheck.traces.runs.repeated_inputs import with_grouping_doubt

_READ_EARLIER = (
    "Traces in memory are compared as they were read. The names of their nodes and clock entries, their order, their "
    "skipped lines and the links between their spans are assumed not to depend on the other inputs. Pass the files "
    "themselves to check that."
)
_READ_ALL_ROTATIONS = "Read all rotations in one call, or pass merge=False if they are separate runs."
_REPEATED = "{} is part of several inputs. If they are merged, their events are assumed to be different ones."

Log = list[str | Trace]  # rotations, oldest first, or one other source


def name_of(source: str | Trace) -> str:
    """Return the path of a file, or the name of a trace."""
    return source if isinstance(source, str) else source.name


def files_of(*sources: str | Trace) -> list[str]:
    """Return the files that some sources name, or were read from."""
    return [file for source in sources for file in _files_of(source)]


def _files_of(source: str | Trace) -> Sequence[str]:
    return (source,) if isinstance(source, str) else source.files or (source.execution_of or source.name,)


def is_one_file(source: str | Trace) -> bool:
    """Return whether a source is a file, or a trace that was read from all of one file and nothing else."""
    return isinstance(source, str) or not (source.files or source.execution_of or source.format == "recorded")


def with_reading_note(trace: Trace) -> Trace:
    """If the API has read a trace, add the note that it was read without the other inputs."""
    return replace(trace, notes=tuple(dict.fromkeys((*trace.notes, _READ_EARLIER)))) if _read_with(trace) else trace


def with_reading_limits(logs: Sequence[Log], options: ReadOptions) -> Sequence[Log]:
    """Add a note to each trace that was read without the other inputs, and a doubt if it lacks one of its rotations."""
    sources = [source for log in logs for source in log]
    calls: dict[frozenset[str], list[str | Trace]] = {}
    for source in sources:
        calls.setdefault(_read_with(source), []).append(source)
    if len(sources) < 2 or not any(calls):
        return logs
    is_regrouped = options.presumes_one_run or len(logs) < len(sources) or len(calls) > 1
    given = {absolute_name(file): file for file in files_of(*sources)}
    whole = (source for source in sources if isinstance(source, str) or not source.execution_of)
    uses = Counter(map(absolute_name, files_of(*whole)))
    copies = Counter(absolute_name(source.name) for source in sources if isinstance(source, Trace))
    names = sorted(set(given).union(*calls))
    rotations = [{names[at] for at in group} for group in group_rotations(names)]
    # A file that is passed in another way may have changed since the call, as from empty to filled.
    returned = {call: set(map(absolute_name, files_of(*traces))) for call, traces in calls.items()}
    log_of = {name: log for log in rotations for name in log}

    def limited(source: str | Trace, log: Log) -> str | Trace:
        if isinstance(source, str) or not source.edges.read_with:
            return source
        own = {absolute_name(file) for file in files_of(*log)}
        seen = own if is_one_file(source) else own | returned[source.edges.read_with]
        trace = with_reading_note(source) if is_regrouped else source
        repeated = [file for file in files_of(source) if uses[absolute_name(file)] > (not source.execution_of)]
        if source.execution_of and copies[absolute_name(source.name)] > 1:
            repeated += files_of(source)
        if repeated:
            trace = replace(trace, notes=tuple(dict.fromkeys((*trace.notes, _REPEATED.format(repeated[0])))))
        if unseen := {name for file in own for name in log_of[file] if name in given and name not in seen}:
            rotation = given[min(unseen)]
            problem = f"The trace {trace.name} cannot be joined with {rotation}, another rotation of its log."
            return with_grouping_doubt(trace, rotation, problem, _READ_ALL_ROTATIONS)
        return trace

    return [[limited(source, log) for source in log] for log in logs]


def _read_with(source: str | Trace) -> frozenset[str]:
    return frozenset() if isinstance(source, str) else source.edges.read_with
