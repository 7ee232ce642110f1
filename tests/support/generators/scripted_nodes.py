"""Generates the scripts of `fault_oracle`, and runs them as asyncio code under `assert_explored`."""

import asyncio
import socket
import time
from contextlib import suppress
from functools import partial
from random import Random

from dscheck import assert_explored
from tests.support.oracles.simulated_faults import COUNTED, TICKS, WAITS

UNIT = 0.1  # seconds; not a binary fraction, so that simultaneous events differ by rounding
KINDS = ("delay", "pause", "drift", "skew", *COUNTED)
_EPOCH = 1_700_000_000
_PORT = 9


def generate(kinds, seed, waits):
    """Return scripts that wait about `waits` times in all, and sizes for the faults. A kind may be given twice."""
    random = Random(f"{kinds} {seed}")
    faults = {kind: kinds.count(kind) if kind in COUNTED else random.randint(1, 3) for kind in kinds}
    if "cut" in kinds:
        faults["cut_for"] = random.randint(1, 3)
    has_udp, has_tcp = bool({"loss", "duplicate"} & {*kinds}), bool({"split", "reset"} & {*kinds})
    if not (has_udp or has_tcp):
        has_tcp = not (has_udp := random.random() < 0.5)
    scripts = [[] for _ in range(random.choice((2, 3)) if waits > 2 else 2)]
    nodes = range(len(scripts))
    ends = random.sample(nodes, 2)
    if has_tcp:
        scripts[ends[0]].append(("connect", ends[1]))
        scripts[ends[1]].append(("accept",))
    transfers = ["udp"] * has_udp + ["tcp"] * has_tcp
    parts = transfers + random.choices(
        [*transfers, "sleep", "sleep", "job"], k=max(0, waits - len(transfers) - has_tcp)
    )
    random.shuffle(parts)
    for number, part in enumerate(parts):
        source, target = random.sample(ends, 2) if part == "tcp" else random.choices(nodes, k=2)
        if part == "udp":
            scripts[source].append(("send", target, bytes([number])))
            scripts[target] += random.choice(([("receive",)], [("receive",)] * 2, [("sleep", 1), ("peek",)]))
        elif part == "tcp":
            scripts[source].append(("write", bytes([number] * 3)))
            scripts[target] += [("read",)] * random.randint(1, 2)
        else:
            scripts[source].append((part, random.randint(0, 2)))
    if has_tcp and random.random() < 0.5:
        scripts[random.choice(ends)].append(("close",))
    return tuple(map(tuple, scripts)), faults


def explored(scripts, faults, bound, samples=0):
    """Return the outcomes that `assert_explored` reaches."""
    found = set()

    def scenario(world):
        log = []
        for index, script in enumerate(scripts):
            world.node(f"n{index}", partial(_start, index, script, log), restart=True)
        world.at_end(lambda: found.add(tuple(log)) or True)

    options = {name: size if name in COUNTED else size * UNIT for name, size in faults.items()}
    if "drift" in options:
        options["drift"] = 0.25
    try:
        assert_explored(scenario, bound=bound, samples=samples, assume="no-connection", **options)
    except AssertionError as error:
        if not str(error).endswith("check the ports"):  # That follows the whole search.
            raise
    return found


async def _start(index, script, log, _node):
    _Interpreter(index, script, log).resume("start")


def _new_socket(kind):
    sock = socket.socket(type=kind)
    sock.setblocking(False)
    return sock


class _Interpreter:
    """Uses callbacks, so that the end of each wait is one iteration of the loop."""

    def __init__(self, index, script, log):
        self.index, self.rest, self.log = index, iter(script), log
        self.loop = asyncio.get_running_loop()
        self.udp, self.listener, self.stream = _new_socket(socket.SOCK_DGRAM), _new_socket(socket.SOCK_STREAM), None
        self.udp.bind(("", _PORT))
        self.listener.bind(("", _PORT))
        self.listener.listen()

    def record(self, value):
        self.log.append((self.index, round((time.time() - _EPOCH) / UNIT * TICKS * 4), value))

    def resume(self, verb):
        value = None
        if verb == "receive":
            self.loop.remove_reader(self.udp.fileno())
            value = self.udp.recv(9)
        elif verb == "connect":
            self.loop.remove_writer(self.stream.fileno())
            value = not self.stream.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        elif verb == "accept":
            self.loop.remove_reader(self.listener.fileno())
            self.stream, _ = self.listener.accept()
            self.stream.setblocking(False)
        elif verb == "read":
            self.loop.remove_reader(self.stream.fileno())
            value = b""
            with suppress(ConnectionError):
                value = self.stream.recv(99)
        self.record((verb, value))
        for instruction in self.rest:
            self.begin(*instruction)
            if instruction[0] in WAITS:
                break

    def begin(self, verb, *arguments):
        if verb == "sleep":
            self.loop.call_later(arguments[0] * UNIT, self.resume, verb)
        elif verb == "job":
            self.loop.run_in_executor(None, self.job, *arguments).add_done_callback(lambda _: self.resume("resolved"))
        elif verb == "send":
            self.udp.sendto(arguments[1], (f"n{arguments[0]}", _PORT))
        elif verb == "peek":
            self.record(_or_none(self.udp.recv, 9, socket.MSG_PEEK))
        elif verb == "connect":
            self.stream = _new_socket(socket.SOCK_STREAM)
            self.stream.connect_ex((f"n{arguments[0]}", _PORT))
            self.loop.add_writer(self.stream.fileno(), self.resume, verb)
        elif verb == "write":
            self.record(bool(_or_none(self.stream.send, *arguments)))
        elif verb == "close":
            self.stream.close()
        else:
            sock = {"receive": self.udp, "accept": self.listener, "read": self.stream}[verb]
            self.loop.add_reader(sock.fileno(), self.resume, verb)

    def job(self, units):
        self.record("job")
        if units:
            time.sleep(units * UNIT)
            self.record("job")


def _or_none(function, *arguments):
    with suppress(BlockingIOError, ConnectionError):
        return function(*arguments)
