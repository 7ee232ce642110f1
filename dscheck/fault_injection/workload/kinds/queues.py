"""The workload of a queue: the clients enqueue values during the faults, and all nodes are *drained* afterwards.

Nothing is dequeued during the faults. An indeterminate dequeue may have taken any value, so each would excuse a loss.
"""

from collections import Counter
from collections.abc import Iterator
from enum import Enum, auto
from random import Random
from threading import Lock

from dscheck.base.wording import counted
from dscheck.fault_injection.config.workload import DEQUEUE, ENQUEUE, WorkloadSettings
from dscheck.fault_injection.workload.clients import Client
from dscheck.fault_injection.workload.final_reads import FinalReads
from dscheck.fault_injection.workload.kinds.definition import NeverEmpty, Workload
from dscheck.fault_injection.workload.replies import EMPTY, Reply, Request, Result, Unanswered, work_key
from dscheck.fault_injection.workload.rounds import FailedRound, Replies, Round, VaryingRound
from dscheck.traces.recorder import TraceRecorder

_KEY = work_key(1)
_DRAIN = "drain"  # the operation of a history which says that the queue was found empty


class _State(Enum):
    """What the latest answers of a node say about the queue."""

    EMPTY = auto()
    DELIVERING = auto()
    REPEATING = auto()  # It has delivered more values than it can hold, without a new one.


class Queue(Workload):
    """A queue, which must deliver every acknowledged value, in any order and at least once."""

    name = "queue"
    required = (ENQUEUE, DEQUEUE)
    check = ("--workload", "queue")
    update = ENQUEUE
    query = DEQUEUE

    def __init__(self, settings: WorkloadSettings, values: Iterator[int]) -> None:
        super().__init__(settings, values)
        self._lock = Lock()
        self._of_trial: set[int] = set()
        self._attempted: set[int] = set()
        self._awaited: set[object] = set()  # acknowledged, and not dequeued yet
        self._deliveries: Counter[object] = Counter()
        self._states: dict[Client, _State] = {}

    def try_out(self, trial: Round) -> Replies:
        empty = self._emptied(trial)
        values = [next(self._values), next(self._values)]
        self._of_trial.update(values)
        success, again = (trial.send(ENQUEUE, value) for value in values)
        if success.code:
            raise FailedRound(f"`{ENQUEUE}` fails")
        first = trial.read_back([{values[1]}, {values[0]}], DEQUEUE)
        second = trial.read_back([set(values).difference(first.values)], DEQUEUE)
        last = trial.send(DEQUEUE)
        if last.values:
            raise FailedRound(f"`{DEQUEUE}` does not remove its value")
        if (again, second, last) != (success, first, empty):
            raise VaryingRound
        return {EMPTY: empty, ENQUEUE: success, DEQUEUE: first}

    def _emptied(self, trial: Round) -> Reply:
        """Return the reply of an empty queue. If the operations ignore the key, a failed round may have left values."""
        for _ in range(len(self._of_trial) + 1):
            reply = trial.send(DEQUEUE)
            if not reply.values:
                return reply
        raise FailedRound(f"`{DEQUEUE}` never finds the queue empty")

    def step(self, client: Client, random: Random, *, is_reader: bool) -> str | None:
        value = next(self._values)
        self._attempted.add(value)
        client.perform(Request(ENQUEUE, _KEY, value))
        self._awaited.add(value)
        return _KEY

    def read(self, client: Client, key: str) -> Result:
        return client.perform(Request(DEQUEUE, key))

    def read_finally(self, reads: FinalReads, recorder: TraceRecorder) -> tuple[str, ...]:
        for value in sorted(self._of_trial):  # If the operations ignore the key, a restart may bring these back.
            recorder.call("trial", ENQUEUE, value, key=_KEY).info()
        reads.perform([_KEY], self._drain, progress=lambda: len(self._attempted & self._deliveries.keys()))
        drained = [client for client, state in self._states.items() if state is _State.EMPTY]
        repeating = [client for client, state in self._states.items() if state is _State.REPEATING]
        if repeating or not drained:
            raise NeverEmpty(sorted(client.node for client in repeating or self._states))
        drained[-1].record_result(_DRAIN, _KEY, [])
        duplicates = sum(self._deliveries[value] > 1 for value in self._attempted)
        if not duplicates:
            return ()
        return (f"Duplicates are allowed: the queue delivered {counted(duplicates, 'value')} more than once.",)

    def _drain(self, client: Client, key: str) -> bool:
        """Dequeue until the queue is empty or only repeats itself, and return whether nothing more is to be expected.

        One error or empty answer after a new value does not end this. With short polling, as in SQS, a queue that
        holds values may return none.
        """
        repetitions = 0
        has_progressed = False
        while repetitions <= len(self._attempted) + len(self._of_trial):
            try:
                value = self.read(client, key)
            except Unanswered:
                if not has_progressed:
                    raise
                has_progressed = False
                continue
            if value is None:
                self._states[client] = _State.EMPTY
                if not has_progressed or not self._awaited:
                    return not self._awaited  # A replica may lag, and a broker may redeliver only after a delay.
                has_progressed = False
                continue
            self._states[client] = _State.DELIVERING
            with self._lock:
                self._deliveries[value] += 1
                self._awaited.discard(value)
                is_new = value in self._attempted and self._deliveries[value] == 1
            repetitions = 0 if is_new else repetitions + 1
            has_progressed |= is_new
        self._states[client] = _State.REPEATING
        return False
