"""An example lock service: a server and clients that exchange JSON lines over TCP and record a trace.

It implements specs/centralized_lock.dsc. The `bug` argument injects a defect for tests to find: `forgets` does
not record the holder, `newest first` serves the queue in reverse order, and `keeps` never grants a released lock
to the next client.
"""

import json
import socket
import socketserver
import threading
from collections.abc import Callable

from dscheck import TraceRecorder


class LockServer(socketserver.ThreadingTCPServer):
    """Grants the lock to one client at a time."""

    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, log: TraceRecorder, bug: str = "") -> None:
        super().__init__(("127.0.0.1", 0), Conversation)
        self.log, self.bug = log, bug
        self.holder: str | None = None
        self.queue: list[str] = []
        self.clients: dict[str, Callable[[dict[str, str]], None]] = {}
        self.mutex = threading.Lock()
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    def handle_message(self, message: dict[str, str]) -> None:
        """Atomically update the state, log the message and send any reply."""
        with self.mutex:
            granted = self.on_request(message["from"]) if message["kind"] == "Request" else self.on_release()
            self.log.receive("Server", message["id"], holder=self.holder, queue=list(self.queue))
            if granted is not None:
                self.clients[granted]({"kind": "Grant", "id": self.log.send("Server", granted, "Grant")})

    def on_request(self, client: str) -> str | None:
        """Handle a request, and return the client that gets the lock, if any."""
        if self.holder is not None:
            self.queue.append(client)
            return None
        if self.bug != "forgets":
            self.holder = client
        return client

    def on_release(self) -> str | None:
        """Handle a release, and return the client that gets the lock, if any."""
        if not self.queue:
            self.holder = None
            return None
        self.holder = self.queue.pop(-1 if self.bug == "newest first" else 0)
        return None if self.bug == "keeps" else self.holder


class Conversation(socketserver.StreamRequestHandler):
    """The server's end of one connection."""

    disable_nagle_algorithm = True
    server: LockServer

    def handle(self) -> None:
        """Read messages until the client disconnects. The first message gives its name."""
        name = json.loads(self.rfile.readline())["name"]
        self.server.clients[name] = self.answer
        self.answer({"kind": "Welcome"})
        for line in self.rfile:
            self.server.handle_message(json.loads(line))

    def answer(self, message: dict[str, str]) -> None:
        """Send a message to the client."""
        self.wfile.write(json.dumps(message).encode() + b"\n")


class LockClient:
    """Requests and releases the lock."""

    def __init__(self, name: str, address: tuple[str, int], log: TraceRecorder) -> None:
        self.name, self.log, self.mode = name, log, "idle"
        self.connection = socket.create_connection(address)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.lines = self.connection.makefile("rw")
        self._send({"name": name})
        self.lines.readline()  # Wait for Welcome, which confirms that the server has registered this client.
        threading.Thread(target=self._listen, daemon=True).start()

    def request(self) -> None:
        """Request the lock."""
        self.mode = "waiting"
        self.log.event(self.name, "request", mode=self.mode)
        self._send({"kind": "Request", "from": self.name, "id": self.log.send(self.name, "Server", "Request")})

    def leave(self) -> None:
        """Release the lock."""
        self.mode = "idle"
        self.log.event(self.name, "leave", mode=self.mode)
        self._send({"kind": "Release", "from": self.name, "id": self.log.send(self.name, "Server", "Release")})

    def close(self) -> None:
        """Close the connection."""
        self.connection.shutdown(socket.SHUT_RDWR)
        self.connection.close()

    def _listen(self) -> None:
        try:
            for line in self.lines:
                self.mode = "inside"
                self.log.receive(self.name, json.loads(line)["id"], mode=self.mode)
        except OSError, ValueError:
            return  # The connection was closed locally.

    def _send(self, message: dict[str, str]) -> None:
        self.lines.write(json.dumps(message) + "\n")
        self.lines.flush()
