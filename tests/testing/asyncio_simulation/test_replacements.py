"""The replacements of the standard library answer as the originals do."""

import platform
import queue
import socket
import ssl
from datetime import UTC, date, datetime

import pytest

from tests.support.fixtures.asyncio_systems import explore_node

pytestmark = pytest.mark.second_tier

ITEMS = queue.SimpleQueue()
take_item = ITEMS.get


class Aware(datetime):
    """A subclass whose methods `now` and `utcnow` do not call, unlike `today`."""

    @classmethod
    def fromtimestamp(cls, timestamp, tz=None):
        return super().fromtimestamp(timestamp, UTC)

    def replace(self, **fields):
        return super().replace(**fields | {"tzinfo": UTC})


def moments_of_a_subclass():
    return [(type(moment), moment.tzinfo) for moment in (Aware.now(), Aware.utcnow(), Aware.today())]


def subclasses_of_socket():
    with socket.socket() as sock:
        return [issubclass(kind, socket.socket) for kind in (ssl.SSLSocket, type(sock), socket.socket, int)]


def hosts_given_as_bytes():
    with socket.socket(type=socket.SOCK_DGRAM) as sender, socket.socket(type=socket.SOCK_DGRAM) as receiver:
        receiver.bind((b"127.0.0.1", 0))
        sender.connect((bytearray(b"127.0.0.1"), receiver.getsockname()[1]))
        return receiver.getsockname()[0], sender.getpeername()[0]


def item_that_is_not_implemented():
    ITEMS.put(NotImplemented)
    return take_item(False)


def host_name_by_position():
    system = platform.uname()
    return system[1] == system._asdict()["node"] == system.node


def names_of_functions():
    return [function.__name__ for function in (datetime.now, date.today, socket.getaddrinfo)]


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
@pytest.mark.parametrize(
    "observe",
    [
        moments_of_a_subclass,
        subclasses_of_socket,
        hosts_given_as_bytes,
        item_that_is_not_implemented,
        host_name_by_position,
        names_of_functions,
    ],
)
def test_a_node_observes_what_a_real_program_does(observe):
    real = observe()

    async def main(node):
        assert observe() == real

    explore_node(main, bound=0, samples=0)
