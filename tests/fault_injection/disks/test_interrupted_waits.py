"""A traced program gets EINTR only where it would without the tracer."""

import errno
import os
import platform
import signal
import subprocess
from pathlib import Path

import pytest

from tests.support.fixtures.run_files import eventually
from tests.support.fixtures.traced_nodes import disk_of, require_tracing, start_traced

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="calls are restarted only on x86-64")

# Python itself would repeat an interrupted call.
WAIT = """
import ctypes, select, signal
libc = ctypes.CDLL(None, use_errno=True)
poller = select.epoll()
poller.register(0, select.EPOLLIN)
{setup}
result = libc.epoll_wait(poller.fileno(), ctypes.create_string_buffer(12), 1, {milliseconds})
print(result if result >= 0 else -ctypes.get_errno())
"""
EPOLL_WAIT = "232"


@pytest.fixture
def start(tmp_path):
    require_tracing()
    nodes = []
    with disk_of(tmp_path) as disk:

        def start(milliseconds, setup=""):
            script = WAIT.format(setup=setup, milliseconds=milliseconds)
            nodes.append(start_traced(disk, tmp_path, script, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            return nodes[-1]

        yield start
        for node in nodes:
            with node:
                node.kill()


def status_of(node):
    return Path(f"/proc/{node.pid}/status").read_text("ascii")


def await_wait(node):
    def waits():
        is_in_call = Path(f"/proc/{node.pid}/syscall").read_text("ascii").split()[0] == EPOLL_WAIT
        status = status_of(node)
        return is_in_call and "S (sleeping)" in status and "ShdPnd:\t0000000000000000" in status

    assert eventually(lambda: node.poll() is not None or waits())


@pytest.mark.parametrize(
    ("setup", "result"),
    [("", 1), ("signal.signal(signal.SIGCHLD, lambda *_: None)", -errno.EINTR)],
    ids=["ignored", "handled"],
)
def test_only_a_handler_interrupts_a_wait(start, setup, result):
    node = start(600_000, setup)
    for _ in range(2):
        await_wait(node)
        node.send_signal(signal.SIGCHLD)
        if setup:
            node.wait(120)
    await_wait(node)
    assert int(node.communicate(b"x")[0]) == result


def test_pause_still_interrupts_a_wait(start):
    node = start(600_000)
    await_wait(node)
    node.send_signal(signal.SIGSTOP)
    assert eventually(lambda: Path(f"/proc/{node.pid}/syscall").read_text("ascii").startswith("-1"))
    node.send_signal(signal.SIGCHLD)
    node.send_signal(signal.SIGCONT)
    assert int(node.stdout.readline()) == -errno.EINTR


def test_frequent_signals_do_not_prevent_the_timeout(start):
    node = start(500)

    def has_timed_out():
        os.kill(node.pid, signal.SIGCHLD)
        return node.poll() is not None

    assert eventually(has_timed_out)
    assert int(node.stdout.read()) == 0
