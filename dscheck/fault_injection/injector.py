"""Injects the faults of a run, and undoes them.

A kill at a random time rarely hits a narrow window, such as that between an acknowledgement and the write to disk. So
most faults wait for a line of the log, and hit the node that has printed it.
"""

import signal
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from math import inf
from tempfile import TemporaryFile
from typing import NamedTuple

from dscheck.fault_injection.cluster import Cluster
from dscheck.fault_injection.config import KILL, PARTITION, PAUSE, RESTART, RunConfig
from dscheck.fault_injection.excerpts import last_lines
from dscheck.fault_injection.results import InjectedFault, RunEnded, RunOutcome
from dscheck.fault_injection.run_log import Line
from dscheck.fault_injection.schedule import PlannedFault
from dscheck.fault_injection.sessions import Session, describe_exit
from dscheck.report.text.columns import printable

_COMMAND_POLL_SECONDS = 0.005
_MAX_COMMAND_LINES = 10


class _Active(NamedTuple):
    """A fault that has begun, and when it is to end, by `time.monotonic`."""

    kind: str
    end_time: float


class _Injection(NamedTuple):
    fault: PlannedFault
    victim: str
    trigger: str | None
    line: Line


class Injector:
    """The faults of one run. A node is *down* while a fault lasts, and after a restart until it is ready."""

    def __init__(self, config: RunConfig, cluster: Cluster) -> None:
        self._config = config
        self._settings = config.faults
        self._cluster = cluster
        self._active: dict[str, _Active] = {}
        self._injections: list[_Injection] = []
        self._command_sessions: list[Session] = []

    def injected(self) -> tuple[InjectedFault, ...]:
        """Return the faults so far."""
        numbers = self._cluster.log.line_numbers()
        return tuple(
            InjectedFault(fault.kind, victim, fault.seconds, trigger, numbers[id(line)])
            for fault, victim, trigger, line in self._injections
        )

    def inject(self, fault: PlannedFault) -> None:
        """Await the moment of a fault, and begin it. It is omitted if all victims have exited."""
        settings = self._settings
        if not self._wait(self._has_room, settings.length + self._config.patience):
            self.recover()
        self._wait(lambda: False, fault.delay)
        trigger, printer = self._await_trigger(fault)
        free = [victim for victim in fault.victims if self._is_free(victim)]
        if not free:
            return
        victim = printer if printer in free else free[0]
        self._cluster.seen.triggers.clear()
        line = self._begin(fault.kind, victim)
        self._injections.append(_Injection(fault, victim, trigger, line))
        end_time = inf if fault.seconds is None else time.monotonic() + fault.seconds
        self._active[victim] = _Active(fault.kind, end_time)

    def recover(self) -> None:
        """Let the temporary faults end, and wait until the restarted nodes are ready."""
        config = self._config
        self._wait(lambda: all(fault.kind == KILL for fault in self._active.values()), inf)
        if not self._wait(lambda: not self._starting(), config.patience):
            node = self._starting()[0]
            problem = f"node {node} did not print `{config.ready.text}` within {config.patience:g} s of its restart"
            remedy = "If it is only slow, raise `patience`."
            raise RunEnded(RunOutcome.FAILED, problem, remedy, last_lines(self._cluster.log, node))

    def close(self) -> None:
        """End the user's faults, whose effects may be outside the run. The others end with its processes."""
        for victim, fault in list(self._active.items()):
            if fault.kind in self._settings.commands:
                with suppress(RunEnded):  # The run has another result already.
                    self._end_own_fault(fault.kind, victim)
        for session in self._command_sessions:
            session.end(lambda: None)

    # --- Choosing the moment ---

    def _starting(self) -> list[str]:
        cluster = self._cluster
        return [node for node in self._config.nodes if node in cluster.running and node not in cluster.seen.ready]

    def _is_free(self, node: str) -> bool:
        return node in self._cluster.running and node in self._cluster.seen.ready and node not in self._active

    def _has_room(self) -> bool:
        down = {*self._active, *self._starting()}
        if not down:
            return True
        return len(down) < self._settings.max_down and any(map(self._is_free, self._settings.victims))

    def _await_trigger(self, fault: PlannedFault) -> tuple[str | None, str | None]:
        """Draw an entry of `after`, and await it. Return it and its printer, or twice None if it does not come."""
        if fault.trigger is None:
            return None, None
        triggers = self._cluster.seen.triggers
        # An event that has not occurred since the previous fault, such as a vote, would mostly be awaited in vain.
        texts = [pattern.text for pattern in self._settings.after]
        candidates = [text for text in texts if triggers[text]] or texts
        text = candidates[int(fault.trigger * len(candidates))]
        triggers[text].clear()

        def printer() -> str | None:
            for name in triggers[text]:
                if name not in self._config.nodes or (name in fault.victims and self._is_free(name)):
                    return name
            triggers[text].clear()
            return None

        return (text, printer()) if self._wait(printer, self._settings.gap) else (None, None)

    def _wait(self, condition: Callable[[], object], seconds: float) -> bool:
        """Like `Cluster.wait`, but end the faults that are due meanwhile."""
        deadline = time.monotonic() + seconds
        while True:
            for victim, fault in list(self._active.items()):
                if fault.end_time <= time.monotonic():
                    self._end(fault.kind, victim)
            next_time = min([deadline, *(fault.end_time for fault in self._active.values())])
            if self._cluster.wait(condition, next_time - time.monotonic()):
                return True
            if next_time == deadline:
                return False

    # --- The kinds ---

    def _begin(self, kind: str, victim: str) -> Line:
        cluster = self._cluster
        if kind in (KILL, RESTART):
            return cluster.crash(victim)
        self._active[victim] = _Active(kind, inf)  # A fault that fails halfway is undone too.
        if kind == PAUSE:
            cluster.running[victim].send(signal.SIGSTOP)
        elif kind == PARTITION:
            self._update_partitions()
        else:
            begin, end = self._settings.commands[kind]
            cluster.guard.watch_fault(victim, end, cluster.folder_of(victim), cluster.variables_of(victim))
            self._run_command(begin, f"begins the fault `{kind}`", victim, is_abortable=True)
        return cluster.say(f"{kind} of {victim} begins")

    def _end(self, kind: str, victim: str) -> None:
        cluster = self._cluster
        if kind == RESTART:
            del self._active[victim]
            cluster.start(victim)
            return
        cluster.say(f"{kind} of {victim} ends")  # It precedes whatever the victim does next.
        if kind in self._settings.commands:
            self._end_own_fault(kind, victim)
            return
        del self._active[victim]
        if kind == PARTITION:
            self._update_partitions()
        elif victim in cluster.running:
            cluster.running[victim].send(signal.SIGCONT)

    def _update_partitions(self) -> None:
        assert self._cluster.networks is not None
        self._cluster.networks.isolate([node for node, fault in self._active.items() if fault.kind == PARTITION])

    def _end_own_fault(self, kind: str, victim: str) -> None:
        del self._active[victim]
        try:
            self._run_command(self._settings.commands[kind][1], f"ends the fault `{kind}`", victim)
        finally:
            self._cluster.guard.forget_fault(victim)

    def _run_command(self, command: str, purpose: str, victim: str, *, is_abortable: bool = False) -> None:
        """Run a command of a user's fault. Unless it `is_abortable`, it goes on if the run is abandoned meanwhile."""
        cluster = self._cluster
        patience = self._config.patience
        folder = cluster.folder_of(victim)
        folder.mkdir(exist_ok=True)  # The command that began the fault may have removed it.
        with TemporaryFile() as output:
            variables = cluster.variables_of(victim)
            session = Session(command, folder, variables, subprocess.PIPE, output.fileno(), cluster.guard)
            self._command_sessions.append(session)
            deadline = time.monotonic() + patience
            try:
                while (code := session.exit_code()) is None and time.monotonic() < deadline:
                    cluster.read_for(_COMMAND_POLL_SECONDS)
                    if is_abortable:
                        cluster.wait(lambda: True, checks_processes=False)
            except RunEnded:
                session.send(signal.SIGKILL)  # It must not go on while the fault is undone.
                raise
            if code == 0:
                if not session.has_descendants():  # What it leaves in the background may be the fault.
                    self._command_sessions.pop().end(lambda: None)
                return
            session.send(signal.SIGKILL)
            output.seek(0)
            lines = output.read().decode(errors="replace").splitlines()[-_MAX_COMMAND_LINES:]
        ending = f"did not finish within {patience:g} s" if code is None else describe_exit(code)
        remedy = f"Correct it in [faults.commands]. It ran in {folder}, with NAME={victim}."
        quoted = "\n".join(f"  {printable(line)}" for line in lines)
        raise RunEnded(RunOutcome.INVALID, f"the command that {purpose} {ending}", remedy, quoted)
