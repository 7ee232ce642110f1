"""A shell that cleans up if the worker is killed, since no handler runs on SIGKILL.

The worker sends it a line of commands whenever the processes or faults change. When the pipe closes, for whatever
reason, the shell runs the last line that it has received.
"""

import shlex
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

_SCRIPT = """newline='
'
while IFS= read -r line; do commands=$line; done
eval "$commands"
"""


class Guard:
    """The shell, and what it would have to do."""

    def __init__(self) -> None:
        self._groups: set[int] = set()
        self._commands: dict[str, str] = {}
        self._shell = subprocess.Popen(  # noqa: S603 - a constant script
            ["/bin/sh", "-c", _SCRIPT],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
            bufsize=0,
        )

    def watch_group(self, group: int) -> None:
        """Have a process group killed."""
        self._groups.add(group)
        self._send()

    def forget_group(self, group: int) -> None:
        """Spare a group that is gone, since its number may be reused."""
        self._groups.discard(group)
        self._send()

    def watch_fault(self, victim: str, command: str, folder: Path, variables: Mapping[str, str]) -> None:
        """Have the command run that ends a user's fault."""
        words = ["env", *(f"{name}={value}" for name, value in variables.items()), "/bin/sh", "-c", command]
        text = f"(cd {shlex.quote(str(folder))}; {shlex.join(words)})"
        self._commands[victim] = text.replace("\n", "'\"$newline\"'")  # A line break is always within single quotes.
        self._send()

    def forget_fault(self, victim: str) -> None:
        """Omit the command of a fault that has ended."""
        self._commands.pop(victim, None)
        self._send()

    def close(self) -> None:
        """Let the shell do what is left, and await it."""
        self._shell.communicate()

    def _send(self) -> None:
        # The processes come first, in case a command hangs.
        kills = [f"kill -s KILL -- -{group}" for group in self._groups]
        line = "; ".join([*kills, *self._commands.values()]) + "\n"
        assert self._shell.stdin is not None
        with suppress(BrokenPipeError):  # Somebody has killed the shell. The worker still cleans up.
            self._shell.stdin.write(line.encode(errors="surrogateescape"))
