"""Performs operations, and records them. An outcome is `ok` or indeterminate, and nothing is sent twice."""

import re
import time
from collections import Counter
from collections.abc import Sequence
from threading import Lock

from dscheck.fault_injection.workload.classes import ClassConnection
from dscheck.fault_injection.workload.other_replies import OtherReplies
from dscheck.fault_injection.workload.replies import Connection, Indeterminate, LearnedReplies, Request, Result
from dscheck.fault_injection.workload.settings import CAS, READ, WorkloadKind, WorkloadSettings
from dscheck.traces.recorder import TraceRecorder

_VARYING_NUMBER = re.compile(r"0x[0-9a-f]+|\d[\d.:T-]{3,}|\d+(?= ?ms\b)")  # as ports, ids and times, but not 503
_MAX_OTHER_REPLIES = 1000


class Tally:
    """Counts the operations of all clients by node, and the replies that were not understood."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._attempted: Counter[str] = Counter()
        self._answered: Counter[str] = Counter()
        self._others: Counter[str] = Counter()
        self._last_answers: dict[str, float] = {}
        self.other_replies = OtherReplies()

    def add(self, node: str, operation: str, error: Indeterminate | None = None) -> None:
        """Count an operation that has ended."""
        with self._lock:
            self._attempted[node] += 1
            if error is None:
                self._answered[node] += 1
                self._last_answers[node] = time.monotonic()
                return
            text = f"{operation}: {_VARYING_NUMBER.sub('N', str(error))}"
            if text in self._others or len(self._others) < _MAX_OTHER_REPLIES:
                self._others[text] += 1

    def counts(self) -> tuple[Counter[str], Counter[str], Counter[str]]:
        """Return copies of the answered operations, the attempted ones, and the other replies."""
        with self._lock:
            return self._answered.copy(), self._attempted.copy(), self._others.copy()

    def last_answers(self) -> dict[str, float]:
        """Return when each node last answered, by `time.monotonic`."""
        with self._lock:
            return self._last_answers.copy()


class Client:
    """A process of the history, which stays with one node and is named after it, as in `c3@2`."""

    def __init__(
        self,
        name: str,
        node: str,
        connection: Connection,
        *,
        settings: WorkloadSettings,
        replies: LearnedReplies,
        recorder: TraceRecorder,
        tally: Tally,
    ) -> None:
        self.node = node
        self._name = f"{name}@{node}"
        self._connection = connection
        self._settings = settings
        self._replies = replies
        self._recorder = recorder
        self._tally = tally

    def perform(self, request: Request) -> Result:
        """Perform and record one operation.

        Raises:
            Indeterminate: its outcome is not known.
        """
        if self._settings.kind is WorkloadKind.TRANSACTIONS:
            return self.transact([request])[0]
        argument = [request.old, request.value] if request.operation == CAS else request.value
        with self._recorder.call(self._name, request.operation, argument, key=request.key) as call:
            result = self.perform_unrecorded(request)
            call.ok(result)
        return result

    def perform_unrecorded(self, request: Request) -> Result:
        """Like `perform`, but leave the history as it is."""
        others = self._tally.other_replies
        start_time = others.begin(request)
        reply = None
        try:
            reply = self._connection.send(request, self._settings.timeout)
            if request.operation == READ:
                others.add_values(reply)
            result = self._replies.result_of(request.operation, reply)
        except Indeterminate as error:
            others.add(self.node, request, start_time, str(error), reply)
            self._tally.add(self.node, request.operation, error)
            raise
        self._tally.add(self.node, request.operation)
        return result

    def record_read(self, key: str, result: Result) -> None:
        """Record an earlier read. That is sound only if no other operation has been open since it began."""
        self._recorder.call(self._name, READ, key=key).ok(result)

    def transact(self, requests: Sequence[Request]) -> list[Result]:
        """Like `perform`, for the reads and writes of a transaction."""
        assert isinstance(self._connection, ClassConnection)
        with self._recorder.transaction(self._name) as transaction:
            try:
                replies = self._connection.transact(requests, self._settings.timeout)
                results = list(map(self._replies.result_of, (request.operation for request in requests), replies))
            except Indeterminate as error:
                self._tally.add(self.node, "transaction", error)
                for request in requests:
                    if request.operation != READ:  # It may have committed, so others may read this.
                        transaction.write(request.key, request.value)
                raise
            for request, result in zip(requests, results, strict=True):
                if request.operation == READ:
                    transaction.read(request.key, result)
                else:
                    transaction.write(request.key, request.value)
        self._tally.add(self.node, "transaction")
        return results
