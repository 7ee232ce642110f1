"""A shell process that cleans up after a run of `dscheck run` if the worker, which performs that run, is killed.

The worker normally cleans up itself, but no handler runs on SIGKILL. The user's servers would stay behind, and so would
the effects of a fault that the run file defines by shell commands, such as a firewall rule.

The *guard* is the worker's parent, and adopts orphans, so every process of the run ends up as its child. It reads a
pipe from the worker, who sends a new line of cleanup commands whenever there is more or less to undo. When the pipe
closes, for whatever reason, the shell runs the last line that it has received, such as:

    end_children; (cd FOLDER; COMMAND THAT ENDS A FAULT); end_children; rm -rf -- TEMPORARY FOLDER
"""

import os
import shlex
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from dscheck.host import linux

# One scan can miss a process whose parent dies meanwhile, so two must find nothing. A process of another user, as
# after `sudo`, cannot be killed. The shell reaps its children whenever it waits for `sleep`.
_SCRIPT = """newline='
'
end_children() {
    empty_scans=0
    scans=0
    while [ $empty_scans -lt 2 ] && [ $scans -lt 500 ]; do
        empty_scans=$((empty_scans + 1))
        scans=$((scans + 1))
        for file in /proc/[0-9]*/stat; do
            read -r fields < "$file" || continue
            set -- ${fields##*) }  # Then come the state and the parent.
            [ "$2" = $$ ] && kill -s KILL "${fields%% *}" && empty_scans=0
        done
        sleep 0.01
    done
}
commands=end_children
while IFS= read -r line; do commands=$line; done
eval "$commands"
"""


class Guard:
    """The worker's handle of the guard.

    The constructor forks, so this process must have one thread. The parent becomes the shell, and the constructor
    returns only in the child, which goes on as the worker.
    """

    def __init__(self) -> None:
        self._commands: dict[str, str] = {}
        self._removals: list[str] = []
        reader, self._writer = os.pipe()
        linux.adopt_orphans()
        if os.fork():
            _become_shell(reader)
        os.close(reader)
        os.setsid()  # A signal to one group does not reach both.
        linux.adopt_orphans()

    def watch_fault(self, victim: str, command: str, folder: Path, variables: Mapping[str, str]) -> None:
        """Register the command that ends a user's fault on the node `victim`, with its folder and environment."""
        words = ["env", *(f"{name}={value}" for name, value in variables.items()), "/bin/sh", "-c", command]
        text = f"(cd {shlex.quote(str(folder))}; {shlex.join(words)})"
        self._commands[victim] = text
        self._send_commands()

    def watch_folders(self, folders: Iterable[Path]) -> None:
        """Register temporary folders, which the guard removes once no process is left."""
        self._removals += (shlex.join(["rm", "-rf", "--", str(folder)]) for folder in folders)
        self._send_commands()

    def forget_fault(self, victim: str) -> None:
        """Unregister the command of a fault that has ended."""
        self._commands.pop(victim, None)
        self._send_commands()

    def dismiss(self) -> None:
        """Tell the guard that the worker has cleaned up, so that it only waits for the worker's exit."""
        self._send(f"while kill -0 {os.getpid()}; do sleep 0.002; done")

    def _send_commands(self) -> None:
        # The processes are killed before the commands, in case one hangs, and again, in case one starts a process.
        text = "; ".join(["end_children", *self._commands.values(), "end_children", *self._removals])
        self._send(text.replace("\n", "'\"$newline\"'"))  # A line break is always within single quotes.

    def _send(self, line: str) -> None:
        with suppress(BrokenPipeError):  # Somebody has killed the shell. The worker still cleans up.
            os.write(self._writer, os.fsencode(line + "\n"))


def _become_shell(commands: int) -> None:
    os.dup2(commands, 0)
    silence = os.open(os.devnull, os.O_WRONLY)
    os.dup2(silence, 1)
    os.dup2(silence, 2)
    linux.close_descriptors_except(0, 1, 2)  # The main process sees the worker's death only if their channel closes.
    os.execv("/bin/sh", ["sh", "-c", _SCRIPT])  # noqa: S606 - a constant script
