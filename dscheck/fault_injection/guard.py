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
end_session() {
    kill -s KILL -- "-$1"
    for file in /proc/[0-9]*/stat; do
        read -r fields < "$file" || continue
        set -- "$1" ${fields##*) }  # Then come the state, the parent, the group and the session.
        [ "$5" = "$1" ] && kill -s KILL -- "-$4"
    done
}
while IFS= read -r line; do commands=$line; done
eval "$commands"
"""


class Guard:
    """The shell, and what it would have to do."""

    def __init__(self) -> None:
        self._sessions: set[int] = set()
        self._commands: dict[str, str] = {}
        self._shell = subprocess.Popen(  # noqa: S603 - a constant script
            ["/bin/sh", "-c", _SCRIPT],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
            bufsize=0,
        )

    def watch_session(self, session: int) -> None:
        """Have all processes of a session killed."""
        self._sessions.add(session)
        self._send()

    def forget_session(self, session: int) -> None:
        """Spare a session that is gone, since its number may be reused."""
        self._sessions.discard(session)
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
        kills = [f"end_session {session}" for session in self._sessions]
        line = "; ".join([*kills, *self._commands.values()]) + "\n"
        assert self._shell.stdin is not None
        with suppress(BrokenPipeError):  # Somebody has killed the shell. The worker still cleans up.
            self._shell.stdin.write(line.encode(errors="surrogateescape"))
