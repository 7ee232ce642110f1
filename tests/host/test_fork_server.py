"""Children of a fork server share its imports, and nothing else."""

import os
import signal
import sys
from contextlib import closing

import pytest

from dscheck.host.fork_server import ForkServers

pytestmark = [pytest.mark.second_tier, pytest.mark.skipif(sys.platform == "win32", reason="it needs fork")]

CHILD = """
import os

SERVER = os.getpid()
calls = []

def main(parent):
    calls.append(parent.receive())
    parent.send((SERVER, calls, os.environ.get("COLOUR"), os.getsid(0) == os.getpid()))
"""


@pytest.fixture
def servers(tmp_path, monkeypatch):
    (tmp_path / "forked_child.py").write_text(CHILD)
    monkeypatch.syspath_prepend(tmp_path)
    with closing(ForkServers(["forked_child"], "main")) as servers:
        yield servers


def reply(servers, message, **variables):
    child = servers.start(variables)
    try:
        child.send(message)
        return child.receive()
    finally:
        child.close()
        child.wait()


def test_children_with_the_same_variables_have_one_server(servers):
    first, second, other = reply(servers, 1), reply(servers, 2), reply(servers, 3, COLOUR="red")
    assert first[0] == second[0] != other[0]
    assert (second[1:], other[1:]) == (([2], None, True), ([3], "red", True))


def test_server_that_was_killed_is_replaced(servers):
    server = reply(servers, 1)[0]
    os.kill(server, signal.SIGKILL)
    os.waitid(os.P_PID, server, os.WEXITED | os.WNOWAIT)
    assert reply(servers, 2)[1] == [2]
