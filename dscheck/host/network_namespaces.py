"""Creates and enters Linux network namespaces, for root and for ordinary users.

`dscheck run` needs them to give simultaneous runs their own 127.0.0.1, and to inject network faults without touching
the machine's network. Creating one takes capabilities that an ordinary user has only inside a new user namespace, so
such a user enters one of those first; see user_namespaces(7) and capabilities(7).
"""

import ctypes
import fcntl
import os
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from dscheck.host.linux import call_libc

_CLONE_NEWUSER = 0x1000_0000
_CLONE_NEWNET = 0x4000_0000
_CAP_NET_ADMIN, _CAP_NET_RAW, _CAP_SYS_ADMIN = 12, 13, 21
_CAPABILITY_VERSION = 0x2008_0522
_EFFECTIVE, _INHERITABLE = 0, 2  # indexes into the result of capget(2), for the capabilities below 32
_PR_CAP_AMBIENT, _PR_CAP_AMBIENT_RAISE = 47, 2
_SIOCSIFFLAGS = 0x8914
_IFF_UP = 0x1


def enter_new_network() -> None:
    """Move this process, which must have one thread, into a network that has only a loopback interface.

    If it lacks the right to do so, it first enters a user namespace, which grants no right outside. It keeps its user
    id there, so the programs that an ordinary user starts have no capabilities.

    Raises:
        OSError: the system grants no such namespaces.
    """
    effective = _capability_sets()[_EFFECTIVE]
    if not all(effective >> capability & 1 for capability in (_CAP_NET_ADMIN, _CAP_NET_RAW, _CAP_SYS_ADMIN)):
        _enter_user_namespace()
    call_libc("unshare", _CLONE_NEWNET)
    with socket.socket() as control:
        fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


def open_network() -> int:
    """Return a descriptor of the current network namespace, which keeps it alive."""
    return os.open("/proc/self/ns/net", os.O_RDONLY)


def enter_network(descriptor: int) -> None:
    """Move this process into a namespace from `open_network`."""
    call_libc("setns", descriptor, _CLONE_NEWNET)


@contextmanager
def lending_network_rights() -> Iterator[None]:
    """Let the programs that start meanwhile, such as `ip` or `tc`, configure the network of `enter_new_network`.

    An ordinary user's capabilities are lost at exec, unless they are ambient. So two are made ambient for this time.
    """
    if os.geteuid() == 0:  # Root's programs get its capabilities anyway.
        yield
        return
    original, extended = _capability_sets(), _capability_sets()
    extended[_INHERITABLE] |= 1 << _CAP_NET_ADMIN | 1 << _CAP_NET_RAW
    _call_with_capability_sets("capset", extended)
    try:
        for capability in (_CAP_NET_ADMIN, _CAP_NET_RAW):
            call_libc("prctl", _PR_CAP_AMBIENT, _PR_CAP_AMBIENT_RAISE, capability, 0, 0)
        yield
    finally:
        _call_with_capability_sets("capset", original)  # What is not inheritable ceases to be ambient.


def _capability_sets() -> ctypes.Array[ctypes.c_uint32]:
    sets = (ctypes.c_uint32 * 6)()
    _call_with_capability_sets("capget", sets)
    return sets


def _call_with_capability_sets(function: str, sets: ctypes.Array[ctypes.c_uint32]) -> None:
    header = (ctypes.c_uint32 * 2)(_CAPABILITY_VERSION, 0)
    call_libc(function, ctypes.addressof(header), ctypes.addressof(sets))


def _enter_user_namespace() -> None:
    user, group = os.geteuid(), os.getegid()
    if user == 0:
        _unshare_with_all_ids()
    else:
        call_libc("unshare", _CLONE_NEWUSER)
    process = Path("/proc/self")
    if not (process / "uid_map").read_bytes():
        (process / "uid_map").write_text(f"{user} {user} 1", "ascii")
    if not (process / "gid_map").read_bytes():
        (process / "setgroups").write_text("deny", "ascii")
        (process / "gid_map").write_text(f"{group} {group} 1", "ascii")


def _unshare_with_all_ids() -> None:
    """Enter a user namespace in which all ids keep their meaning, or in which none is mapped yet if that is forbidden.

    Root in a container needs this to start a server as another user. Only a process that stays outside may write such
    a map, so a child does.
    """
    process = Path("/proc", str(os.getpid()))
    maps = {name: _identity_map(process / name) for name in ("uid_map", "gid_map")}
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            os.close(writer)
            os.read(reader, 1)
            for name, text in maps.items():
                with suppress(OSError):
                    (process / name).write_text(text, "ascii")
        finally:
            os._exit(0)
    try:
        call_libc("unshare", _CLONE_NEWUSER)
    finally:
        os.close(reader)
        os.close(writer)
        os.waitpid(child, 0)


def _identity_map(current_map: Path) -> str:
    rows = map(str.split, current_map.read_text("ascii").splitlines())
    return "".join(f"{first} {first} {count}\n" for first, _, count in rows)
