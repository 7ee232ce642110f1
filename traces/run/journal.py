"""A replicated log over HTTP. Node 1 orders the entries and keeps them on disk; the others fetch them from it.

`POST /log` appends its body, at any node. `GET /log` returns the node's own copy, as JSON.
With BUG=1, a node that cannot reach node 1 acknowledges the entry, and appends it only to its own copy.
"""

import json
import os
import threading
import time
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ME = os.environ["NAME"]
BUG = os.environ.get("BUG", "")
PORTS = {"1": 7601, "2": 7602, "3": 7603}
DISK = Path("journal")  # The working folder survives a restart, and is empty in the next run.
lock = threading.Lock()


def recover():
    with DISK.open("a+") as disk:
        disk.seek(0)
        text = disk.read()
        text = text[: text.rfind("\n") + 1]  # A loss of power may have torn the last line.
        disk.truncate(len(text))
        os.fsync(disk.fileno())
    os.fsync(os.open(".", os.O_RDONLY))
    return text.splitlines()


def store(entries):
    """Append to this node's copy. The caller holds the lock."""
    with DISK.open("a") as disk:
        disk.writelines(f"{entry}\n" for entry in entries)
        disk.flush()
        os.fsync(disk.fileno())
    log.extend(entries)


def ask_leader(method, path, body=None):
    """Return the reply of node 1, or None. The request may then have arrived all the same."""
    leader = HTTPConnection("127.0.0.1", PORTS["1"], timeout=0.3)
    try:
        leader.request(method, path, body)
        return json.load(leader.getresponse())
    except OSError, HTTPException, ValueError:
        return None
    finally:
        leader.close()


def follow():
    while True:
        if entries := ask_leader("GET", f"/log?from={len(log)}"):
            with lock:
                store(entries)
        time.sleep(0.1)


def append(entry):
    reply = None if ME == "1" else ask_leader("POST", "/log", entry)
    if ME == "1" or (BUG and reply is None):
        with lock:
            store([entry])
            return {"index": len(log)}
    return reply


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(log[int(self.path.partition("from=")[2] or 0) :])

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        entry = self.rfile.read(length).decode()
        self.answer(append(entry) if entry and len(entry) == length else None)

    def answer(self, reply):
        body = json.dumps(reply).encode()
        self.send_response(503 if reply is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        """Print nothing: dscheck needs no log lines."""


class Server(ThreadingHTTPServer):
    request_queue_size = 100

    def handle_error(self, *_):
        """Ignore a client that has given up."""


log = recover()
if ME != "1":
    threading.Thread(target=follow, daemon=True).start()
Server(("127.0.0.1", PORTS[ME]), Handler).serve_forever()
