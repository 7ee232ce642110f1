"""Makes the loopback interface of a new network namespace serve a program as the interfaces of a real machine do.

With nothing but 127.0.0.1 and ::1, two things fail that work on any laptop:

- getaddrinfo(3) with AI_ADDRCONFIG, the default of Boost.Asio, resolves no address of a family that has only these.
- A datagram for 255.255.255.255 or a multicast group has no route, so discovery fails with ENETUNREACH.

So the interface gets one more address of each family, and that route. This uses rtnetlink(7), and no program.
"""

import socket
import struct
from contextlib import suppress

_NEW_ADDRESS, _NEW_ROUTE = 20, 24
_REQUEST_TO_CREATE = 0x1 | 0x400
_LOOPBACK_INDEX = 1
_IFA_LOCAL, _IFA_F_NODAD = 2, 0x2
_RTA_DST, _RTA_OIF, _RTA_PREFSRC = 1, 4, 7
_MAIN_TABLE, _STATIC, _UNICAST = 254, 4, 1
_SCOPE_LINK, _SCOPE_HOST = 253, 254
_EXTRA_ADDRESSES = {socket.AF_INET: "127.255.255.254", socket.AF_INET6: "fe80::1"}
_GROUPS, _GROUPS_PREFIX = "224.0.0.0", 3  # all multicast addresses, and 255.255.255.255


def equip_loopback() -> None:
    """Add the addresses and the route in the current namespace. Whatever the kernel refuses, as IPv6, is omitted."""
    with suppress(OSError), socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as kernel:
        for family, text in _EXTRA_ADDRESSES.items():
            address = socket.inet_pton(family, text)
            header = struct.pack("BBBBI", family, 8 * len(address), _IFA_F_NODAD, _SCOPE_HOST, _LOOPBACK_INDEX)
            kernel.send(_message(_NEW_ADDRESS, header, {_IFA_LOCAL: address}))
        header = struct.pack("BB2xBBBB4x", socket.AF_INET, _GROUPS_PREFIX, _MAIN_TABLE, _STATIC, _SCOPE_LINK, _UNICAST)
        route = {
            _RTA_DST: socket.inet_aton(_GROUPS),
            _RTA_OIF: struct.pack("I", _LOOPBACK_INDEX),
            _RTA_PREFSRC: socket.inet_aton("127.0.0.1"),
        }
        kernel.send(_message(_NEW_ROUTE, header, route))


def _message(kind: int, header: bytes, attributes: dict[int, bytes]) -> bytes:
    """Encode a request. The length of each attribute must be a multiple of four."""
    body = header + b"".join(struct.pack("HH", 4 + len(value), name) + value for name, value in attributes.items())
    return struct.pack("IHH8x", 16 + len(body), kind, _REQUEST_TO_CREATE) + body
