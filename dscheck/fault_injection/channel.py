"""The worker's end of its connection to the command, which closes it to abandon the run."""

import signal
from contextlib import suppress
from multiprocessing.connection import Connection
from types import FrameType

from dscheck.fault_injection.results import Job, RunEnded, RunOutcome, RunResult, Status, Verdict, VerifyRequest


class Channel:
    """Exchanges the messages in `results`. A signal only sets a flag, so that it cannot interrupt the cleanup.

    Attributes:
        verdict: the reply to the latest `VerifyRequest`, once it has arrived.
    """

    def __init__(self, descriptor: int) -> None:
        self._connection = Connection(descriptor)
        self._is_abandoned = False
        self.verdict: Verdict | None = None
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, self._abandon)

    def _abandon(self, _number: int, _frame: FrameType | None) -> None:
        self._is_abandoned = True

    def receive_job(self) -> Job | None:
        """Return the first message, or None if the command has ended already."""
        try:
            job: Job = self._connection.recv()
        except (EOFError, OSError):
            return None
        return job

    def send(self, message: Status | VerifyRequest | RunResult) -> None:
        """Send a message, if anybody still listens."""
        if isinstance(message, VerifyRequest):
            self.verdict = None
        with suppress(OSError):
            self._connection.send(message)

    def require_open(self) -> None:
        """Receive a verdict if one has arrived.

        Raises:
            RunEnded: the run is abandoned.
        """
        try:
            if self._connection.poll():
                self.verdict = self._connection.recv()
        except (EOFError, OSError):
            self._is_abandoned = True
        if self._is_abandoned:
            raise RunEnded(RunOutcome.UNKNOWN, "the run was interrupted")
