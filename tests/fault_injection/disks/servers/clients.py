"""Clients for the run files beside this one. They need no library, and cost less than a process for each operation."""

import base64
import http.client
import json
import socket
import struct


class Lines:
    """Redis, by its inline commands, and sqlite_server.py, which imitates it."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.replies = self.socket.makefile("rb")

    def add(self, key, value):
        self.socket.sendall(f"SADD {key} {value}\r\n".encode())
        self._number(b":")

    def read(self, key):
        self.socket.sendall(f"SMEMBERS {key}\r\n".encode())
        return [int(self.replies.read(self._number(b"$") + 2)) for _ in range(self._number(b"*"))]

    def _number(self, prefix):
        line = self.replies.readline()
        if not line.startswith(prefix):
            raise ConnectionError(line)
        return int(line[1:])


class Etcd:
    """Each value of a set is a key of its own."""

    def __init__(self, port):
        self.connection = http.client.HTTPConnection("127.0.0.1", port)

    def add(self, key, value):
        self._call("put", key=f"{key}/{value}", value=str(value))

    def read(self, key):
        reply = self._call("range", key=f"{key}/", range_end=f"{key}0")
        return [int(base64.b64decode(pair["value"])) for pair in reply.get("kvs", [])]

    def _call(self, method, **texts):
        body = {name: base64.b64encode(text.encode()).decode() for name, text in texts.items()}
        self.connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
        reply = json.load(self.connection.getresponse())
        if "header" not in reply:
            raise ConnectionError(reply)
        return reply


class PostgreSQL:
    """The simple queries of protocol 3.0, without a password."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.replies = self.socket.makefile("rb")
        self._exchange(b"", struct.pack("!I", 3 << 16) + b"user\0test\0database\0postgres\0\0")

    def setup(self):
        self._query("create table if not exists sets (key text, value int)")

    def add(self, key, value):
        self._query(f"insert into sets values ('{key}', {value})")

    def read(self, key):
        return [int(row[6:]) for row in self._query(f"select value from sets where key = '{key}'")]

    def _query(self, text):
        return self._exchange(b"Q", text.encode() + b"\0")

    def _exchange(self, kind, body):
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)
        rows = []
        while True:
            kind, length = struct.unpack("!cI", self.replies.read(5))
            body = self.replies.read(length - 4)
            if kind == b"E":
                raise ConnectionError(body)
            if kind == b"D":
                rows.append(body)
            if kind == b"Z":
                return rows
