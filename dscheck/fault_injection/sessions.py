"""Starts, signals and ends commands together with all their descendants.

Killing the process of `sh -c "cd app && ./server"` would leave the server running, with its port. So each command gets
a session. Its process group is signalled in one step, and then whatever has left the group, as `timeout` does.
"""

import os
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

from dscheck.fault_injection.guard import Guard
from dscheck.host import linux

_REAPING_INTERVAL = 0.001
_MAX_REAPING_SECONDS = 30  # A process may be stuck in the kernel, or belong to another user after `sudo`.


class Session:
    """A command under `sh -c`.

    Args:
        variables: these are added to the environment.
        stdin: a descriptor, or `subprocess.PIPE` for an input that stays open and empty.
        output: the descriptor for its standard output and error.
    """

    def __init__(
        self, command: str, folder: Path, variables: Mapping[str, str], stdin: int, output: int, guard: Guard
    ) -> None:
        self._guard = guard
        self._leader = subprocess.Popen(  # noqa: S603 - running the user's commands is the purpose
            ["/bin/sh", "-c", command],
            cwd=folder,
            env={**os.environ, **variables},
            stdin=stdin,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
        self.id = self._leader.pid
        guard.watch_session(self.id)

    def exit_code(self) -> int | None:
        """Return the exit code of the command, the negated signal that has killed it, or None while it runs.

        The process stays a zombie until `end`, so that its number is not reused.
        """
        status = os.waitid(os.P_PID, self.id, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        if status is None:
            return None
        return status.si_status if status.si_code == os.CLD_EXITED else -status.si_status

    def has_descendants(self) -> bool:
        """Return whether the command has started processes that still exist."""
        return len(linux.members_of_session(self.id)) > 1

    def send(self, number: signal.Signals) -> None:
        """Send a signal to all its processes."""
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(self.id, number)
        for pid in linux.members_of_session(self.id):
            with suppress(ProcessLookupError, PermissionError):
                if os.getpgid(pid) != self.id:
                    os.kill(pid, number)

    def end(self, read_output: Callable[[], None]) -> None:
        """Kill all its processes, and wait until they are gone.

        Args:
            read_output: is called before a process is reaped, while its lines can still be traced to this session.
        """
        deadline = time.monotonic() + _MAX_REAPING_SECONDS
        while (members := linux.members_of_session(self.id)) and time.monotonic() < deadline:
            self.send(signal.SIGKILL)
            dead = list(filter(_is_dead_child, members))
            read_output()
            for pid in dead:
                if pid == self.id:
                    self._leader.wait()
                else:
                    os.waitpid(pid, 0)
            if not dead:
                time.sleep(_REAPING_INTERVAL)
        self._guard.forget_session(self.id)
        if self._leader.stdin:
            self._leader.stdin.close()


def _is_dead_child(pid: int) -> bool:
    try:
        return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
    except ChildProcessError:  # It will be adopted when its parent dies.
        return False


def end_orphans() -> None:
    """Kill the remaining descendants of this process, such as daemons that have left their sessions."""
    spared: set[int] = set()
    while orphans := set(linux.children()) - spared:
        for pid in orphans:
            try:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)
            except OSError:
                spared.add(pid)


def describe_exit(code: int) -> str:
    """Return a predicate for a value of `Session.exit_code`."""
    return f"exited with code {code}" if code >= 0 else f"was ended by signal {-code} ({signal.strsignal(-code)})"
