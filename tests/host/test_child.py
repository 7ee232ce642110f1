"""Child processes and their channels."""

import os
import signal
import subprocess
import sys
from contextlib import closing, suppress

import pytest

from dscheck.host.channel import Channel, readable
from dscheck.host.child import Child

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="waits for pipes")
PATIENCE = 120
SERVER = """
import os, subprocess, sys

def describe(parent):
    print("stray output", flush=True)
    probe = f"import os; os.fstat({parent.reader})"
    has_inherited = subprocess.run([sys.executable, "-c", probe], close_fds=False, capture_output=True).returncode == 0
    parent.send((os.environ.get("PYTHONHASHSEED"), os.getsid(0) == os.getpid(), has_inherited))
    try:
        parent.receive()
    except EOFError:
        sys.exit(7)
"""


def echo(parent):
    with suppress(EOFError):
        while True:
            parent.send(parent.receive())


@pytest.fixture
def server(tmp_path, monkeypatch):
    (tmp_path / "child_server.py").write_text(SERVER, "utf-8")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    return "child_server", "describe"


def test_time_limit_keeps_an_incomplete_message():
    reader, writer = os.pipe()
    with closing(Channel(reader, writer)) as channel:
        data = (5).to_bytes(8, "little") + b"hello"
        for byte in data:
            assert channel.receive_bytes(0) is None
            os.write(writer, bytes([byte]))
        channel.send("next")
        assert channel.receive_bytes(0) == b"hello"
        assert readable([channel], 0) == [channel]
        assert (channel.receive(0), readable([channel], -1)) == ("next", [])
    channel.close()
    assert not channel.send("too late")
    with pytest.raises(EOFError):
        channel.receive(0)


def test_messages_and_the_end_of_one_of_several_children():
    with closing(Child.fork(echo, [])) as first, closing(Child.fork(echo, [first])) as second:
        try:
            large = list(range(50_000))
            assert second.send(large)
            assert readable([first, second], PATIENCE) == [second]
            assert second.receive(PATIENCE) == large
            first.close()
            assert first.wait() == 1
        finally:
            first.kill()
            assert second.kill() == -signal.SIGKILL
        assert not second.send("anybody?")
        with pytest.raises(EOFError):
            second.receive()


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("options", "described"),
    [({}, (None, False, False)), ({"is_repeatable": True}, ("0", False, False))],
)
def test_new_interpreter_outlives_its_channel(server, options, described):
    with closing(Child.start(*server, **options)) as child:
        assert child.receive(PATIENCE) == described
    assert child.wait() == 7


@pytest.mark.second_tier
def test_parent_without_standard_streams(server):
    program = (
        f"import os, sys; sys.path[:] = {sys.path!r}; from dscheck.host.child import Child; os.closerange(0, 3); "
        f"child = Child.start(*{server}); child.receive(); child.close(); os._exit(child.wait())"
    )
    assert subprocess.run([sys.executable, "-c", program], timeout=PATIENCE, check=False).returncode == 7
