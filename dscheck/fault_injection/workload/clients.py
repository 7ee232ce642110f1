"""The clients of a `[workload]`, with which `dscheck run` sends operations to a data store and records their history.

A `Client` records the invocation of an operation, sends it through its connection, and records the result. If the reply
is one that the store gave while it was healthy (see `replies`), the operation is `ok`. After any other reply, or a
timeout, it is *indeterminate*, which Jepsen calls `info`: it may take effect at any time, or never.

No operation is recorded as failed, since an error does not prove that it had no effect. None is retried either, since
it could then take effect twice.
"""

import re
import time
from collections import Counter
from collections.abc import Sequence
from threading import Lock

from dscheck.fault_injection.config.workload import CAS, READ, WorkloadSettings
from dscheck.fault_injection.workload.classes import ClassConnection
from dscheck.fault_injection.workload.other_replies import OtherReplies
from dscheck.fault_injection.workload.replies import Connection, Indeterminate, LearnedReplies, Request, Result
from dscheck.traces.recorder import TraceRecorder

# Ports, ids and times are masked, so that errors which differ only in these are counted together. A 503 is not.
_VARYING_NUMBER = re.compile(r"0x[0-9a-f]+|\d[\d.:T-]{3,}|\d+(?= ?ms\b)")
_MAX_OTHER_REPLIES = 1000


class Tally:
    """Counts for the report the operations of all clients by node, and the replies that were not understood."""

    def __init__(self) -> None:
        self._lock = Lock()
        self._attempted: Counter[str] = Counter()
        self._answered: Counter[str] = Counter()
        self._others: Counter[str] = Counter()
        self._last_answers: dict[str, float] = {}
        self.other_replies = OtherReplies()

    def add(self, node: str, operation: str, error: Indeterminate | None = None) -> None:
        """Count an operation that has ended: with an `error` if it is indeterminate, and otherwise as answered."""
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
        """Return the answered and the attempted operations by node, and how often each unknown reply came."""
        with self._lock:
            return self._answered.copy(), self._attempted.copy(), self._others.copy()

    def last_answers(self) -> dict[str, float]:
        """Return when each node last answered, by `time.monotonic`."""
        with self._lock:
            return self._last_answers.copy()


class Client:
    """One sequential client. It always uses the same node, and the history names it after that, as in `c3@2`."""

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
