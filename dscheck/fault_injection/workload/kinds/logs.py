"""The workload of a replicated log: the clients append values, and the whole log of every replica is read at the end.

Replicas may lag, and forks may heal, so all are read again and again until they agree, or `patience` is over. Their
last reads then enter the history in two forms, each for its own check:

    the read with the most defects, as that of a set    no acknowledged value is lost or duplicated
    each entry of each replica, as one that it applies  all have one order

An append without an acknowledgement may take effect at any time, even between two reads. So a replica may lack such
values at the end of its log, but not in the middle.
"""

import re
import time
from collections import deque
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import zip_longest

from dscheck.fault_injection.config.workload import APPEND, LOG, READ, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.entries import (
    ENTRIES,
    NO_ENTRY,
    LogConnection,
    LogReplies,
    is_repeated_entry,
    numbers_in,
)
from dscheck.fault_injection.workload.final_reads import FinalReads, Unreadable
from dscheck.fault_injection.workload.kinds.definition import UnreadNodes
from dscheck.fault_injection.workload.kinds.sets import GrowingSet
from dscheck.fault_injection.workload.replies import (
    MISSING,
    Connection,
    Reply,
    Request,
    Unanswered,
    Value,
    shortened,
    work_key,
)
from dscheck.fault_injection.workload.rounds import FailedRound, Refusal, Replies, Round, VaryingRound
from dscheck.traces.recorder import TraceRecorder

_READS_PER_VALUE = 4  # in the trial, since a log may apply its entries in batches
_VALUES_OF_TWO_ROUNDS = 4
_PAGE_SIZES = (10, 20, 25, 50, 100, 200, 250, 500, 1000)
_POLL_SECONDS = 0.1
_VALUE_VARIABLE = re.compile(r"\$\{?VALUE\b")


class ReplicatedLog(GrowingSet):
    """A log, of which every live replica must have each acknowledged value once, and all in one order."""

    name = LOG
    required = (READ, APPEND)
    update = APPEND
    key = "log"
    needs_every_node = True
    advice = (
        "If the program is correct, check that `read` prints a node's whole log, and that `append` neither retries "
        "nor takes a redirect for a success. If a replica is only slow, raise `patience`."
    )

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values)
        self._replies = LogReplies(settings.ports)
        self._of_trial: dict[int, str] = {}  # the node that has acknowledged each value
        self._logs: dict[Client, list[Value]] = {}  # the latest read of each replica

    def adapted(self, connection: Connection) -> Connection:
        return LogConnection(connection, self._replies, "" if self._settings.client_class else work_key(1))

    # --- The trial ---

    def try_out(self, trial: Round) -> Replies:
        second, first = next(self._values), next(self._values)  # They descend, so that a sorted read shows.
        values = first, second
        before = trial.send(READ)
        if set(values) <= set(numbers_in(before.output)):
            remedy = "Keep the log in each node's own folder, which is empty in each run."
            raise Refusal("`read` finds the entries of an earlier run", remedy, trial.quotes)
        success, shorter = self._append_and_read(trial, first)
        self._replies.learn_read(before)
        again, longer = self._append_and_read(trial, second)
        self._replies.learn_read(longer)
        numbers = numbers_in(longer.output)
        if first not in numbers:
            raise FailedRound(f"`{READ}` does not return both {first} and {second}")
        template = self._replies.learn_appends(success, again, values)
        if template is None:
            raise VaryingRound
        self._replies.is_newest_first = numbers.index(second) < numbers.index(first)
        mentions = min(numbers_in(shorter.output).count(first), numbers.count(second))
        if mentions <= len(_VALUE_VARIABLE.findall(self._settings.commands.get(APPEND, ""))):
            self._replies.mentions = mentions
        elif mentions > 1 and not is_repeated_entry(longer.output, first, second):
            remedy = "If the log has them that often, that is the bug. Otherwise let it print each value once."
            quotes = [f"node {trial.node}, {READ}: {shortened(longer.output)}"]
            raise Refusal(f"`{READ}` prints new values {mentions} times", remedy, quotes)
        self._of_trial |= dict.fromkeys(values, trial.node)
        self._require_order(trial, longer)
        return {MISSING: NO_ENTRY, APPEND: template, READ: ENTRIES}

    def _require_order(self, trial: Round, read: Reply) -> None:
        """Raise `Refusal` if a read has the values of two rounds in ascending or descending order."""
        shown = list(dict.fromkeys(number for number in numbers_in(read.output) if number in self._of_trial))
        if len(shown) >= _VALUES_OF_TWO_ROUNDS and shown in (sorted(shown), sorted(shown, reverse=True)):
            remedy = "Let it keep the order of the log. To test a set, give `add` instead of `append`."
            raise Refusal(f"`{READ}` sorts the values, so a wrong order would not show", remedy, trial.quotes)

    def _append_and_read(self, trial: Round, value: int) -> tuple[Reply, Reply]:
        success = trial.send(APPEND, value)
        if success.code:
            raise FailedRound(f"`{APPEND}` fails")
        for _ in range(_READS_PER_VALUE):
            reply = trial.read_later()
            if value in reply.values:
                return success, reply
        del trial.quotes[-_READS_PER_VALUE:-1]
        raise FailedRound(f"`{READ}` does not return {value}")

    def begin(self, recorder: TraceRecorder) -> None:
        # The values of the trial stay in the log, and a faulty recovery may lose just its first entries.
        for value in sorted(self._replies.sent):
            self._attempted.add(value)
            if value in self._of_trial:
                self._acknowledged.add(value)
                recorder.call(f"trial@{self._of_trial[value]}", APPEND, value, key=self.key).ok()
            else:
                recorder.call("trial", APPEND, value, key=self.key).info()

    # --- The final reads ---

    def read_finally(self, reads: FinalReads, recorder: TraceRecorder) -> tuple[str, ...]:
        errors: dict[str, str] = {}
        arrived: dict[str, set[Value]] = {node: set() for node in reads.nodes}

        def read_again(client: Client, _: str) -> bool:
            try:
                self._logs[client] = self._log_of(client)
            except Unanswered as error:
                errors[client.node] = str(error)
                if any(self._defects(self._logs.get(client, []))):  # It may have caught up since.
                    self._logs.pop(client, None)
                raise
            arrived[client.node].update(self._logs[client])
            return False

        def has_converged() -> bool:
            return len(self._logs) == len(reads.nodes) and self._is_sound(list(self._logs.values()))

        reads.perform([self.key], read_again, lambda: sum(map(len, arrived.values())), has_converged)
        if not self._logs:
            raise Unreadable(self.key, errors)
        self._require_whole_logs(reads)
        self._record(recorder)
        if unread := set(reads.nodes).difference(client.node for client in self._logs):
            raise UnreadNodes({node: errors[node] for node in sorted(unread)})
        return () if len(self._logs) > 1 else ("Only one replica was read, so no orders were compared.",)

    def _log_of(self, client: Client) -> list[Value]:
        values = self.read(client, self.key)
        assert isinstance(values, list)
        return values

    def _is_sound(self, logs: Sequence[list[Value]]) -> bool:
        longest = max(logs, key=len, default=[])
        return all(not any(self._defects(log)) and log == longest[: len(log)] for log in logs)

    def _record(self, recorder: TraceRecorder) -> None:
        worst = max(self._logs, key=lambda client: self._defects(self._logs[client]))
        worst.record_result(READ, self.key, self._logs[worst])
        logs = dict(sorted((client.node, log) for client, log in self._logs.items() if log))
        if len(logs) > 1:
            for index, entries in enumerate(zip_longest(*logs.values()), 1):
                for node, entry in zip(logs, entries, strict=True):
                    if entry is not None:
                        recorder.apply(node, entry, index)

    def _require_whole_logs(self, reads: FinalReads) -> None:
        """Raise `Refusal` if the values are missing only because `read` prints the first or the latest entries."""
        if any(self._defects(log)[1] for log in self._logs.values()):  # No omission explains a duplicate.
            return
        remedy = "Let it print all, as by turning off compaction. If it is meant to, that is the bug."
        oldest = next(iter(self._of_trial))
        reader = next((client for client, log in self._logs.items() if oldest not in log), None)
        if reader and self._drops_old_entries(reads, reader):
            raise Refusal(f"`{READ}` omits the oldest entries of node {reader.node}, even without a fault", remedy, [])
        log, *others = self._logs.values()
        is_page = len(log) in _PAGE_SIZES and all(len(other) == len(log) for other in others)
        if is_page and oldest in log and max(map(int, self._acknowledged)) not in log:
            raise Refusal(f"`{READ}` prints only the first {len(log):,} entries, at every node", remedy, [])

    def _drops_old_entries(self, reads: FinalReads, reader: Client) -> bool:
        """Append further values, and return whether they push the oldest entry out of a read.

        A log that lacks its beginning may have lost that in a fault, or have compacted it. Only compaction recurs now
        that the faults are over, and it should do so within as many appends as have caused it before.
        """
        writers = deque(map(reads.client_at, self._settings.writing_nodes))
        remaining = len(self._attempted)
        last_value = None
        earlier = self._logs[reader]
        deadline = time.monotonic() + reads.patience
        while time.monotonic() < deadline:
            if remaining:
                remaining -= 1
                last_value = self._try_append(writers) or last_value
            else:
                time.sleep(_POLL_SECONDS)
            with suppress(Unanswered):
                later = self._log_of(reader)
                if earlier and earlier[0] not in later:
                    return True
                if not remaining and last_value in later:
                    return False
                earlier = later
        return False

    def _try_append(self, writers: deque[Client]) -> int | None:
        """Append a value at the first writer, and return it. If that fails, the next call tries another writer."""
        value = next(self._values)
        try:
            writers[0].perform_unrecorded(Request(APPEND, self.key, value))
        except Unanswered:
            writers.rotate()
            return None
        return value
