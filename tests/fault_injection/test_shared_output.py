"""The socket that all processes write to."""

import os
import socket
from contextlib import suppress
from types import SimpleNamespace

import pytest

from tests.support.fixtures.run_files import needs_linux

pytestmark = needs_linux


@pytest.fixture
def clock():
    return SimpleNamespace(time=0)


@pytest.fixture
def output(clock):
    from dscheck.fault_injection.processes.shared_output import SharedOutput

    output = SharedOutput(lambda: clock.time)
    # In a container, the session's leader may be outside the PID namespace. Its id is then 0.
    output.sessions[os.getsid(0) or os.getpid()] = "1"
    with output.reader, output.writer:
        yield output


def texts_after(output, data: bytes) -> list[str]:
    output.writer.sendall(data)
    return [line.text for line in output.lines()]


def test_parts_of_a_line_are_joined_and_cleaned(output):
    assert texts_after(output, b"\x1b[31mone\x1b[0m\r\ntw") == ["one"]
    assert texts_after(output, b"o\xff\nthree") == ["two\\xff"]
    assert [(line.name, line.text) for line in output.unfinished_lines("1")] == [("1", "three")]


@pytest.mark.parametrize("is_blocking", [False, True])
def test_full_socket_is_an_overflow_unless_writers_wait(output, is_blocking):
    os.set_blocking(output.writer.fileno(), False)
    with suppress(BlockingIOError):
        while True:
            os.write(output.writer.fileno(), b"line\n")
    os.set_blocking(output.writer.fileno(), is_blocking)
    assert list(output.lines())
    assert output.has_overflowed is not is_blocking
    assert os.get_blocking(output.writer.fileno())


BLOCK = (b"line\n" * 1000)[:4096]


@pytest.mark.parametrize(
    ("following", "microseconds", "buffering"),
    [(b"ine\n", 10**6, ["1"]), (b"\n", 10**6, []), (b"ine\n", 1000, []), (BLOCK, 1000, ["1"])],
    ids=["late rest", "backlog of print", "flushed burst", "another block"],
)
def test_block_that_ends_within_a_line_reveals_buffering(output, clock, following, microseconds, buffering):
    texts_after(output, BLOCK)
    clock.time += microseconds
    texts_after(output, following)
    assert output.buffering_processes() == buffering


def test_backlog_that_the_reader_cuts_is_no_block(output, monkeypatch):
    monkeypatch.setattr("dscheck.fault_injection.processes.shared_output._READ_SIZE", len(BLOCK))
    texts_after(output, BLOCK)
    assert output.buffering_processes() == []


def test_shutdown_by_one_writer_is_noticed(output):
    output.writer.send(b"line\n")
    assert not output.is_shut_down()
    output.writer.shutdown(socket.SHUT_WR)
    assert output.is_shut_down()
