"""Reads the combined log of a stack, such as an application with its etcd, whose services need different mappings.

A container may first appear anywhere, so the log is copied to a temporary file while the first lines of each container
are collected. The copy is then read once for each known system, and once for all remaining containers.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from tempfile import SpooledTemporaryFile
from typing import IO

from dscheck.traces.errors import TraceError
from dscheck.traces.events.event import Trace
from dscheck.traces.logs.meaning.detection.system_logs import covers, recognized_mappings
from dscheck.traces.logs.meaning.mapping.mapping_parser import with_mapped_settings
from dscheck.traces.logs.meaning.node_logs import CONTAINER_NAME, NameSearch
from dscheck.traces.logs.readers.exports.collectors import Export
from dscheck.traces.logs.syntax.files.sources import Source
from dscheck.traces.logs.syntax.read_options import ReadOptions
from dscheck.traces.logs.syntax.service_logs.log_lines import CONTAINER, split_prefix
from dscheck.traces.logs.syntax.service_names import service_of

_HEAD_BYTES = 1 << 16  # of each container
_MAX_BYTES_IN_MEMORY = 1 << 20

_Read = Callable[[Source, ReadOptions], Trace]
_Part = tuple[Source, ReadOptions]


def has_containers(head: str) -> bool:
    """Return whether lines at the start of a log have the prefix of Compose or kubectl."""
    return any(NameSearch(*CONTAINER_NAME).lines(f"{head}\n".encode()))


def read_stack(source: Source, options: ReadOptions, read: _Read, *, is_export: bool) -> Trace:
    """Return the trace of the application, with those of the known systems as its companions.

    Args:
        read: reads a source with one mapping, which it recognizes unless the options name it.
        is_export: the labels of a collector name the containers, and not the prefixes of the lines.
    """
    with SpooledTemporaryFile(_MAX_BYTES_IN_MEMORY) as spool:
        stack = _ExportedStack(source, spool, options) if is_export else _PrefixedStack(source, spool)
        systems = _systems(stack)
        if not systems:
            return read(stack.whole(), options)
        known = {container for containers in systems.values() for container in containers}
        if len(systems) == 1 and len(known) == len(stack.heads):
            return read(stack.whole(), options.with_part(system=next(iter(systems))))
        application = None
        try:
            application = read(*stack.without(known, options.with_part(may_lack_events=True)))
        except TraceError:
            if len(systems) > 1:
                raise
        is_only_system = application is not None and len(systems) == 1 and not _has_checked_events(application, options)
        if application is None or is_only_system:
            # Any other container may be a member of the system too. The mapping doubts events that it does not know.
            return read(stack.whole(), options.with_part(system=next(iter(systems))))
        # The header that a mapping file gives is that of the application.
        options = replace(with_mapped_settings(options), mapping=None).with_part(may_lack_events=True)
        companions = [read(*stack.only(own, options.with_part(system=name))) for name, own in systems.items()]
        return replace(application, companions=tuple(companions))


def _has_checked_events(trace: Trace, options: ReadOptions) -> bool:
    """Whether a trace has more than the stray `action` or `term` of some container."""
    if not options.needs.unread or trace.header.spec:  # A spec may read any field.
        return bool(len(trace.events))
    return any(one.role or one.holds is not None or one.kind != "internal" or one.vector for one in trace.events)


def _systems(stack: _PrefixedStack | _ExportedStack) -> dict[str, list[str]]:
    """Return the containers of each known system whose named mapping covers all events in their first lines."""
    services = defaultdict(list)
    for container, head in stack.heads.items():
        name = container if isinstance(stack, _ExportedStack) else split_prefix(head)[0].get(CONTAINER)
        if name:
            services[service_of(name)].append(container)
    systems: dict[str, list[str]] = defaultdict(list)
    for replicas in services.values():
        head = "".join(stack.heads[container] for container in replicas)
        names = recognized_mappings(head)
        if len(names) == 1 and covers(names[0], head):
            systems[names[0]] += replicas
    return systems


class _PrefixedStack:
    """The output of Compose or kubectl, which can be read repeatedly. A container is identified by its prefix.

    Attributes:
        heads: the first lines of each container.
    """

    def __init__(self, source: Source, spool: IO[bytes]) -> None:
        self._source = source
        self._spool = spool
        self._block_sizes: list[int] = []
        heads: defaultdict[bytes, bytearray] = defaultdict(bytearray)
        search = NameSearch(*CONTAINER_NAME)
        for block in source.line_blocks():
            self._block_sizes.append(spool.write(block.data[:-1] if source.unterminated_line else block.data))
            for _, prefix, line in search.lines(block.data):
                heads[prefix] += line + b"\n"
                if len(heads[prefix]) >= _HEAD_BYTES:
                    search.finish(prefix)
        self.heads = {prefix.decode(): head.decode() for prefix, head in heads.items()}

    def whole(self) -> Source:
        """Return all lines."""
        return self._as_source(self._blocks(), self._source.head)

    def only(self, containers: Collection[str], options: ReadOptions) -> _Part:
        """Return the lines of some containers."""
        return self._blanked(f"(?!{'|'.join(map(re.escape, containers))})", containers), options

    def without(self, containers: Collection[str], options: ReadOptions) -> _Part:
        """Return all lines except those of these containers. Lines without a container are included."""
        others = [prefix for prefix in self.heads if prefix not in containers]
        return self._blanked(f"(?:{'|'.join(map(re.escape, containers))})", others), options

    def _blanked(self, start: str, kept: Collection[str]) -> Source:
        """Return the log with the lines that match `start` made blank, which preserves the line numbers."""
        dropped = re.compile(f"\n{start}.+".encode())
        blocks = (dropped.sub(b"\n", b"\n" + block)[1:] for block in self._blocks())
        return self._as_source(blocks, "".join(self.heads[prefix] for prefix in kept))

    def _blocks(self) -> Iterator[bytes]:
        self._spool.seek(0)
        return map(self._spool.read, self._block_sizes)

    def _as_source(self, blocks: Iterator[bytes], head: str) -> Source:
        source = Source(self._source.name, blocks, self._source.lines_before)
        source.head = head
        source.doubts += self._source.doubts
        return source


class _ExportedStack:
    """The export of a collector. One line may hold the records of several containers, so its reader selects them."""

    def __init__(self, source: Source, spool: IO[bytes], options: ReadOptions) -> None:
        self._export = Export(source, spool, options, keeps_labels=False)
        self.heads = self._export.heads_of_writers(_HEAD_BYTES)

    def whole(self) -> Source:
        return self._export

    def only(self, containers: Collection[str], options: ReadOptions) -> _Part:
        return self.without(self.heads.keys() - containers, options)

    def without(self, containers: Collection[str], options: ReadOptions) -> _Part:
        return self.whole(), options.with_part(omitted_writers=frozenset(containers))
