"""The processes of one run, and the loop that reads their output whenever the run waits."""

import os
import select
import signal
import subprocess
import time
from collections.abc import Callable, Iterable
from contextlib import ExitStack, nullcontext
from math import inf
from pathlib import Path

from dscheck.fault_injection.channel import Channel
from dscheck.fault_injection.excerpts import last_lines
from dscheck.fault_injection.guard import Guard
from dscheck.fault_injection.network import NodeNetworks
from dscheck.fault_injection.observations import Observations
from dscheck.fault_injection.own_lines import DOWN, STARTED, own_line
from dscheck.fault_injection.results import Job, RunEnded, RunOutcome
from dscheck.fault_injection.run_log import Line, RunLog
from dscheck.fault_injection.sessions import Session, describe_exit, end_orphans
from dscheck.fault_injection.shared_output import SharedOutput
from dscheck.traces.logs.syntax.service_logs.run_logs import RUNNER

STDIN_NAME = "stdin"
_POLL_SECONDS = 0.02  # for exits and signals; output ends a wait immediately
_TRACEBACK_SECONDS = 0.2  # for the lines that follow `fail_on`
_MAX_LINES = 2_000_000
_MAX_BYTES = 500_000_000


class Cluster:
    """Starts, pauses and kills the processes, and logs what they print.

    Attributes:
        running: the processes that have been started and not ended, including paused ones.
        restarted: the nodes that have been started more than once.
    """

    def __init__(self, job: Job, channel: Channel, log: RunLog, networks: NodeNetworks | None) -> None:
        self._job = job
        self._config = config = job.config
        self._channel = channel
        self._commands = {name: service.command for name, service in config.services.items()}
        self._commands |= {**config.nodes, **config.clients}
        self._started: set[str] = set()
        self._last_line_times: dict[str, int] = {}
        self._cleanup = ExitStack()
        self.log = log
        self.networks = networks
        self.output = SharedOutput(log.now)
        self.seen = Observations(config)
        self.running: dict[str, Session] = {}
        self.restarted: set[str] = set()
        for name in self._commands:
            self.folder_of(name).mkdir()
        for name in config.nodes:
            fifo = self.folder_of(name) / STDIN_NAME
            os.mkfifo(fifo)
            self._cleanup.callback(fifo.unlink, missing_ok=True)  # It would block whoever copies the folder.
            # While it is open here, a client can write to a node that is down.
            self._cleanup.callback(os.close, os.open(fifo, os.O_RDWR))
        self.guard = Guard()

    def folder_of(self, name: str) -> Path:
        """Return the working folder of a process."""
        return self._job.folder / name

    def variables_of(self, name: str) -> dict[str, str]:
        """Return what is added to the environment of a process, or of a command that hits it."""
        return {"HERE": str(self._config.folder), "NAME": name, "SEED": str(self._job.seed), "PYTHONUNBUFFERED": "1"}

    # --- Processes ---

    def start(self, name: str) -> None:
        """Start a process, or restart it."""
        folder = self.folder_of(name)
        with ExitStack() as stack:
            started = None
            stdin = subprocess.PIPE
            if name in self._config.nodes:
                started = self.say(own_line(self._config.events, STARTED, name), name)
                stdin = self._open_stdin(folder)
                stack.callback(os.close, stdin)
            self.seen.expect_start(name, started)
            output = self.output.writer.fileno()
            with self.networks.entered(name) if self.networks else nullcontext():
                session = Session(self._commands[name], folder, self.variables_of(name), stdin, output, self.guard)
        self.running[name] = session
        self.output.sessions[session.id] = name
        if name in self._started:
            self.restarted.add(name)
        self._started.add(name)

    def _open_stdin(self, folder: Path) -> int:
        """Open a node's FIFO, also for writing, so that its input never ends."""
        fifo = folder / STDIN_NAME
        if not fifo.exists():  # The node, or a user's fault, has wiped the folder.
            folder.mkdir(exist_ok=True)
            os.mkfifo(fifo)
        return os.open(fifo, os.O_RDWR)

    def crash(self, node: str) -> Line:
        """Kill a node, and return the line `down`.

        That line must follow all of the victim's, but precede any reaction to its death. If it were logged afterwards,
        the next holder of a lock that the kernel frees would seem to overlap with the victim.
        """
        kill_time = self.log.now()
        self.running[node].send(signal.SIGKILL)
        self.end(node)
        down_time = max(kill_time, self._last_line_times.get(node, 0))
        return self.log.add(Line(down_time, RUNNER, own_line(self._config.events, DOWN, node)))

    def end(self, name: str) -> None:
        """Kill a process with its descendants, and log their last output."""
        self.running[name].end(self._read)
        del self.running[name]
        self._read()
        self._add(self.output.unfinished_lines(name))

    def close(self) -> None:
        """End all processes. Their output is no longer examined."""
        with self._cleanup:
            for session in self.running.values():  # None gets the time to complain about the death of another.
                session.send(signal.SIGKILL)
            for session in self.running.values():
                session.end(lambda: None)
            self.running.clear()
            self.guard.close()
            end_orphans()

    # --- Output ---

    def say(self, text: str, name: str = RUNNER) -> Line:
        """Log a line of the runner, after all output so far."""
        self._read()
        return self.log.add(Line(self.log.now(), name, text))

    def read_for(self, seconds: float) -> None:
        """Wait at most `seconds` for output, and log it. Unlike `wait`, this never ends the run."""
        select.select([self.output.reader], [], [], seconds)
        self._read()

    def _read(self) -> None:
        self._add(self.output.lines())

    def _add(self, lines: Iterable[Line]) -> None:
        for line in lines:
            self.log.add(line)
            self.seen.add(line)
            self._last_line_times[line.name] = max(line.time, self._last_line_times.get(line.name, 0))

    # --- Waiting ---

    def wait(self, condition: Callable[[], object], seconds: float = inf, *, checks_processes: bool = True) -> bool:
        """Read output until a condition holds, for at most `seconds`, and return whether it holds.

        Raises:
            RunEnded: a process has failed, unless `checks_processes` is false; or the run is abandoned.
        """
        deadline = time.monotonic() + seconds
        while True:
            is_late = time.monotonic() >= deadline  # What was printed in time counts, even if this process was slow.
            self._read()
            self._channel.require_open()
            if len(self.log) > _MAX_LINES or self.output.byte_count > _MAX_BYTES:
                problem = f"the processes have printed over {_MAX_LINES:,} lines or {_MAX_BYTES // 10**6} MB"
                raise RunEnded(RunOutcome.UNKNOWN, problem, "Print less, or let the clients pause between requests.")
            if checks_processes:
                self._check_processes()
            if condition():
                return True
            if is_late:
                return False
            timeout = max(0, min(_POLL_SECONDS, deadline - time.monotonic()))
            select.select([self.output.reader], [], [], timeout)

    def _check_processes(self) -> None:
        config = self._config
        name = self.seen.failed
        if name is not None and config.fail_on:
            self.wait(lambda: False, _TRACEBACK_SECONDS, checks_processes=False)
            if name in self.running and self.running[name].exit_code() and self._is_in_setup(name):
                self._check_exit(name)
            problem = f"{self.title_of(name)} printed `{config.fail_on.text}`, which `fail_on` forbids"
            raise RunEnded(RunOutcome.FAILED, problem, lines=last_lines(self.log, name, prefers_traceback=True))
        for name in list(self.running):
            self._check_exit(name)

    def _is_in_setup(self, name: str) -> bool:
        """Return whether the failure of a process is a mistake in the test, rather than a finding."""
        return name in self._config.clients or (name not in self.restarted and name not in self.seen.ready)

    def _check_exit(self, name: str) -> None:
        config = self._config
        code = self.running[name].exit_code()
        if code is None:
            return
        self.end(name)
        if code == 0 and (name in config.clients or (name in config.may_exit and name in self.seen.ready)):
            self.say(f"the process of {name} exits with 0")
            return
        problem = f"{self.title_of(name)} {describe_exit(code)}"
        remedy = ""
        if name in config.clients:
            remedy = "A client must survive the faults: let it catch errors and timeouts, and try again."
        elif name not in self.seen.ready:
            problem += " after its restart" if name in self.restarted else " before it was ready"
            if name not in self.restarted:
                remedy = "Each command starts in an empty folder, so name your files as in $HERE/node.py."
                remedy += " It must stay in the foreground."
                if " " in str(config.folder):
                    remedy += """ $HERE contains a space, so quote it: 'python3 "$HERE/node.py"'."""
        elif code == 0 and name in config.nodes:
            remedy = f'If it may do so, write may_exit = ["{name}"].'
        outcome = RunOutcome.INVALID if self._is_in_setup(name) else RunOutcome.FAILED
        raise RunEnded(outcome, problem, remedy, last_lines(self.log, name))

    def title_of(self, name: str) -> str:
        """Return the role and the name of a process, such as `node 2`."""
        roles = {"node": self._config.nodes, "client": self._config.clients, "service": self._config.services}
        role = next((role for role, names in roles.items() if name in names), "process")
        return f"the {role}" if name == role else f"{role} {name}"
