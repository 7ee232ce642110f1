"""Waits for 1000 s in each way, and prints the name of the way with how long that took by both clocks."""

import asyncio
import queue
import select
import socket
import subprocess
import threading
import time
from contextlib import suppress

WAIT = 1000


def measure(name, wait):
    monotonic, wall = time.monotonic(), time.time()
    with suppress(TimeoutError, queue.Empty):
        wait()
    print(name, time.monotonic() - monotonic, time.time() - wall)


def in_thread(wait):
    thread = threading.Thread(target=wait)
    thread.start()
    thread.join()


silent, _other = socket.socketpair()
silent.settimeout(WAIT)
measure("sleep", lambda: time.sleep(WAIT))
measure("thread", lambda: in_thread(lambda: time.sleep(WAIT)))
measure("timer", lambda: in_thread(threading.Timer(WAIT, int).run))
measure("event", lambda: threading.Event().wait(WAIT))
measure("queue", lambda: queue.Queue().get(timeout=WAIT))
measure("select", lambda: select.select([silent], [], [], WAIT))
measure("poll", lambda: select.poll().poll(WAIT * 1000))
measure("epoll", lambda: select.epoll().poll(WAIT))
measure("socket", lambda: silent.recv(1))
measure("child", lambda: subprocess.run(["sleep", str(WAIT)], check=True))
measure("asyncio_sleep", lambda: asyncio.run(asyncio.sleep(WAIT)))
measure("asyncio_timeout", lambda: asyncio.run(asyncio.wait_for(asyncio.Event().wait(), WAIT)))
measure("asyncio_thread", lambda: asyncio.run(asyncio.to_thread(time.sleep, WAIT)))
