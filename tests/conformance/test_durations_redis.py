"""Records a lease client against a real Redis, and checks the log with `--durations`."""

import shutil
import socket
import subprocess
import time

import pytest

import dscheck
from tests.support.fixtures.native import ROOT
from tests.support.generators.lease_logs import log_line

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server")]

CASES = ROOT / "tests" / "cases" / "durations"
HOST = "127.0.0.1"


def connected(port):
    deadline = time.monotonic() + 30
    while True:
        try:
            return socket.create_connection((HOST, port), timeout=30)
        except ConnectionRefusedError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


@pytest.fixture
def redis(tmp_path):
    """Yield a function that sends a command to a new server, and returns the first line of its reply."""
    with socket.create_server((HOST, 0)) as probe:
        port = probe.getsockname()[1]
    command = ["redis-server", "--bind", HOST, "--port", str(port), "--save", ""]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.DEVNULL) as server:
        try:
            with connected(port) as connection, connection.makefile(encoding="ascii") as replies:

                def call(text):
                    connection.sendall(f"{text}\r\n".encode())
                    return replies.readline().strip()

                yield call
        finally:
            server.terminate()


def handover(redis, lease):
    """Yield the lines of a run whose first holder dies, so that the second has to wait for Redis to end the lease."""
    for worker in ("worker-1", "worker-2"):
        yield f"{worker} asks for the lock"
        while redis(f"SET lock {worker} NX PX {lease}") != "+OK":
            time.sleep(0.01)
        yield f"{worker} holds the lock"
        yield f"{worker} writes a row"
    time.sleep(2)
    yield "worker-2 renews its lease"
    redis(f"PEXPIRE lock {lease}")
    yield "worker-2 is done"
    redis("DEL lock")


@pytest.mark.parametrize(("lease", "blamed"), [(3000, None), (1000, "Server.lease")])
@pytest.mark.exempt(reason="needs a real Redis server")
def test_lease_of_a_real_server_is_measured(redis, lease, blamed, tmp_path):
    start = time.monotonic()
    log = tmp_path / "run.log"
    log.write_text("".join(log_line((time.monotonic() - start) * 1000, text) for text in handover(redis, lease)))
    options = {"spec": CASES / "silent_server.dsc", "rules": CASES / "rules" / "events.dsc", "slack": "500ms"}
    report = dscheck.verify(log, durations=True, **options)
    finding = next(one for one in report.traces[0].findings if one.check == "conformance")
    assert (report.ok, finding.data["durations"].get("name")) == (blamed is None, blamed), str(report)
