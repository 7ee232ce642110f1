"""A JSON-RPC client that starts and drives a real language server."""

import json
import os
import queue
import subprocess
import sys
import threading
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
SECONDS = 60


class Client:
    """A minimal LSP client."""

    def __init__(self):
        self.process = subprocess.Popen(
            [sys.executable, "-m", "dscheck", "lsp", "--stdio"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": str(ROOT)},
        )  # fmt: skip
        self.number = 0
        self.notifications = queue.Queue()
        self.responses = queue.Queue()
        threading.Thread(target=self._listen, daemon=True).start()
        self.stderr_lines = []
        threading.Thread(target=lambda: self.stderr_lines.extend(self.process.stderr), daemon=True).start()

    def _listen(self):
        while header := self.process.stdout.readline():
            length = 0
            while header.strip():
                name, _, value = header.decode().partition(":")
                length = int(value) if name.lower() == "content-length" else length
                header = self.process.stdout.readline()
            message = json.loads(self.process.stdout.read(length))
            (self.responses if "id" in message and "method" not in message else self.notifications).put(message)

    def _send(self, message):
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        self.process.stdin.write(b"Content-Length: %d\r\n\r\n" % len(body) + body)
        self.process.stdin.flush()

    def notify(self, method, params):
        """Send a notification."""
        self._send({"method": method, "params": params})

    def request(self, method, params=None):
        """Send a request and return its result."""
        self.number += 1
        self._send({"id": self.number, "method": method, **({} if params is None else {"params": params})})
        response = self.responses.get(timeout=SECONDS)
        assert response["id"] == self.number
        assert "error" not in response, response
        return response["result"]

    def problems(self, uri):
        """The next diagnostics of a document."""
        while True:
            message = self.notifications.get(timeout=SECONDS)
            if message["method"] == "textDocument/publishDiagnostics" and message["params"]["uri"] == uri:
                return message["params"]["diagnostics"]

    def open(self, text, uri="file:///spec.dsc"):
        """Open a document and return its diagnostics."""
        document = {"uri": uri, "languageId": "dscheck", "version": 1, "text": text}
        self.notify("textDocument/didOpen", {"textDocument": document})
        return self.problems(uri)

    def at(self, method, text, word, uri="file:///spec.dsc", **more):
        """Send a request for a position in `text`. `word` locates it, with `^` marking the cursor."""
        before = text[: text.index(word.replace("^", "")) + word.index("^")]
        line = before.count("\n")
        column = len(before.rpartition("\n")[2].encode("utf-16-le")) // 2
        place = {"textDocument": {"uri": uri}, "position": {"line": line, "character": column}, **more}
        return self.request(f"textDocument/{method}", place)


@pytest.fixture(scope="module")
def client():
    """A client with an initialised server, shared by the tests of one module. It declares no capability."""
    yield from initialised({})


@pytest.fixture
def nesting_client():
    """A client that accepts nested symbols."""
    yield from initialised({"textDocument": {"documentSymbol": {"hierarchicalDocumentSymbolSupport": True}}})


def initialised(declared):
    pytest.importorskip("pygls", reason="the language server needs the extra dscheck[lsp]")
    session = Client()
    capabilities = session.request("initialize", {"processId": os.getpid(), "rootUri": None, "capabilities": declared})
    session.capabilities = capabilities["capabilities"]
    session.notify("initialized", {})
    yield session
    session.request("shutdown")
    session.notify("exit", None)
    assert session.process.wait(SECONDS) == 0
