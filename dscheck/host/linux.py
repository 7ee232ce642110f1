"""The Linux system calls and /proc files that `dscheck run` needs, and that the standard library does not wrap.

To pause or kill a node of the user's program, dscheck must find all of its processes, including daemons whose parent
has exited. It must also see which ports listen, and how full the socket is that collects the program's output.
"""

import ctypes
import fcntl
import os
import socket
import struct
import termios
import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice
from pathlib import Path
from typing import NamedTuple

_PR_SET_CHILD_SUBREAPER = 36
LISTS_CHILDREN = Path("/proc/thread-self/children").exists()  # CONFIG_PROC_CHILDREN
_START_TIME_FIELD = 19  # the index of `starttime` in /proc/PID/stat, if the state has index 0
_CPU_TIME_FIELDS = slice(11, 15)  # from `utime` to `cstime`
_CAUGHT_SIGNALS_FIELD = 31  # `sigcatch`
_MAX_READINGS = 2
_AWAITING_STATES = {"tcp": "0A", "tcp6": "0A", "udp": "07", "udp6": "07"}  # listening TCP, unconnected UDP


def call_libc(function: str, *arguments: int) -> None:
    """Call a function of the C library that `os` lacks, with integer arguments. Raise `OSError` if it returns -1."""
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*map(ctypes.c_ulong, arguments)) == -1:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))


def adopt_orphans() -> None:
    """Become the parent of each descendant whose own parent exits, so that it can be found and awaited."""
    call_libc("prctl", _PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


class Process(NamedTuple):
    """A row of the process table. `state` is a letter of proc_pid_stat(5), such as `T` for stopped and `Z` for dead."""

    id: int
    state: str
    parent: int
    session: int


def process(pid: int) -> Process | None:
    """Return a process, or None if it has been reaped."""
    try:
        with open(f"/proc/{pid}/stat", "rb", buffering=0) as file:  # noqa: PTH123 - paths are much slower
            state, parent, _, session, _ = file.read(1024).rpartition(b")")[2].split(maxsplit=4)
    except OSError, ValueError:
        return None
    if state == b"Z":  # That is the state of its first thread, which a C program may end with `pthread_exit`.
        state = _state_of(_folder_of_live_thread(pid)) or state
    return Process(pid, state.decode("ascii"), int(parent), int(session))


def _folder_of_live_thread(pid: int) -> Path:
    """Return where /proc describes a process. Its own folder has no command line or files after its first thread."""
    own = Path(f"/proc/{pid}")
    if _state_of(own) == b"Z":
        with suppress(OSError):
            return next((thread for thread in (own / "task").iterdir() if _state_of(thread) not in b"ZX"), own)
    return own


def _state_of(thread: Path) -> bytes:
    """Return the letter for the state of a thread, or nothing if it is gone."""
    try:
        return (thread / "stat").read_bytes().rpartition(b")")[2][1:2]
    except OSError:
        return b""


def descendants(ancestor: int) -> list[Process]:
    """Return the descendants of a process, including zombies. Each comes after its parent."""
    if not LISTS_CHILDREN:
        return _descendants_in_table(ancestor)
    # A list of children may omit one while another exits, and an orphan may move to a parent that was read already.
    # So the tree is read until two readings agree.
    found = _listed_descendants(ancestor)
    for _ in range(_MAX_READINGS):
        earlier, found = found, _listed_descendants(ancestor)
        if [row.id for row in earlier] == [row.id for row in found]:
            return found
    return _descendants_in_table(ancestor)


def _listed_descendants(ancestor: int) -> list[Process]:
    found = _children_of(ancestor)
    for row in found:  # The list grows meanwhile.
        found += _children_of(row.id)
    return found


def _children_of(pid: int) -> list[Process]:
    """Ask each thread of a process. That is much faster than reading the process table of a busy machine."""
    numbers: list[bytes] = []
    with suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):  # noqa: PTH208 - likewise
            path = f"/proc/{pid}/task/{thread}/children"
            with suppress(OSError), open(path, "rb", buffering=0) as file:  # noqa: PTH123 - likewise
                numbers += file.read().split()
    return [row for number in numbers if (row := process(int(number)))]


def _descendants_in_table(ancestor: int) -> list[Process]:
    children: dict[int, list[Process]] = {}
    for name in os.listdir("/proc"):  # noqa: PTH208 - likewise
        if name.isdecimal() and (row := process(int(name))):
            children.setdefault(row.parent, []).append(row)
    found = children.pop(ancestor, [])
    for row in found:  # The list grows meanwhile.
        found += children.pop(row.id, [])
    return found


def command_line(pid: int) -> tuple[str, ...]:
    """Return the program of a process and its arguments, or nothing if it has ended."""
    try:
        text = (_folder_of_live_thread(pid) / "cmdline").read_bytes().rstrip(b"\0")
    except OSError:
        return ()
    return tuple(map(os.fsdecode, text.split(b"\0"))) if text else ()


def current_tick(ahead: float = 0) -> int:
    """Return the time since the system's start, in the unit of `start_tick`. Our clock is `ahead` seconds fast."""
    return int((time.clock_gettime(time.CLOCK_BOOTTIME) - ahead) * os.sysconf("SC_CLK_TCK"))


def start_tick(pid: int) -> int:
    """Return `starttime` of proc_pid_stat(5), which usually counts hundredths of a second; 0 if the process is gone."""
    fields = _fields_of(pid)
    return int(fields[_START_TIME_FIELD]) if fields else 0


def cpu_seconds(pid: int) -> float:
    """Return the CPU time of a process and of the children that it has awaited; 0 if it is gone."""
    return sum(map(int, _fields_of(pid)[_CPU_TIME_FIELDS])) / os.sysconf("SC_CLK_TCK")


def catches_signal(pid: int, number: int) -> bool:
    """Return whether a process has a handler for a signal below 32."""
    fields = _fields_of(pid)
    return bool(fields and int(fields[_CAUGHT_SIGNALS_FIELD]) >> (number - 1) & 1)


def _fields_of(pid: int) -> list[bytes]:
    """Return the fields of proc_pid_stat(5) from the state on, or none if the process is gone."""
    try:
        return Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    except OSError:
        return []


def reads_pipe(pid: int) -> bool:
    """Return whether the standard input of a process is known to be a pipe without a name."""
    try:
        return Path(f"/proc/{pid}/fd/0").readlink().name.startswith("pipe:")
    except OSError:
        return False


def session_of(pid: int) -> int | None:
    """Return the session of a process, or None if it has been reaped."""
    try:
        return os.getsid(pid)
    except OSError:
        return None


def awaiting_ports(pid: int) -> set[int]:
    """Return the ports of listening TCP and unconnected UDP sockets in the network namespace of a process."""
    return {port for port, _ in _awaiting_sockets(pid)}


def holders_of_port(port: int, pid: int, candidates: Iterable[int]) -> list[int] | None:
    """Return those of the `candidates` that listen on a port, in the network namespace of the process `pid`.

    The list is empty if only other processes do. The result is None if nobody does, or if it may be a candidate whose
    descriptors are hidden, as those of another user are.
    """
    sockets = {f"socket:[{inode}]" for own_port, inode in _awaiting_sockets(pid) if own_port == port}
    holders = []
    is_certain = bool(sockets)
    for candidate in candidates:
        try:
            if not sockets.isdisjoint(_open_files(candidate)):
                holders.append(candidate)
        except OSError:
            is_certain = False
    return holders if holders or is_certain else None


def _open_files(pid: int) -> Iterator[str]:
    for descriptor in (_folder_of_live_thread(pid) / "fd").iterdir():
        with suppress(FileNotFoundError):  # It has been closed meanwhile.
            yield str(descriptor.readlink())


def _awaiting_sockets(pid: int) -> Iterator[tuple[int, str]]:
    """Yield the port and the inode of each listening TCP and unconnected UDP socket; see proc_net(5)."""
    for table, awaiting in _AWAITING_STATES.items():
        # IPv6 may be disabled, or the process gone.
        with suppress(OSError), Path(f"/proc/{pid}/net/{table}").open(encoding="ascii") as rows:
            for row in islice(rows, 1, None):
                _, local_address, _, state, *_, inode, _ = row.split(maxsplit=10)
                if state == awaiting:
                    yield int(local_address.partition(":")[2], 16), inode
                elif table.startswith("tcp"):  # The listeners come before all connections, which may be many.
                    break


def close_descriptors_except(*kept: int) -> None:
    """Close all other descriptors of this process."""
    first = 0
    for descriptor in (*sorted(kept), os.sysconf("SC_OPEN_MAX")):
        if first < descriptor:
            os.closerange(first, descriptor)
        first = descriptor + 1


def unread_bytes(reader: socket.socket) -> int:
    """Return how many bytes a socket has received that nobody has read."""
    return _queue_size(reader, termios.FIONREAD)


def is_send_buffer_full(writer: socket.socket) -> bool:
    """Return whether a write to a Unix socket would block. The kernel counts its own overhead for each write."""
    return _queue_size(writer, termios.TIOCOUTQ) >= writer.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF)


def _queue_size(end: socket.socket, request: int) -> int:
    size: int = struct.unpack("i", fcntl.ioctl(end, request, bytes(4)))[0]
    return size
