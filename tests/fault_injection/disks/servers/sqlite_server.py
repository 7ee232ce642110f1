"""Sets in SQLite, behind two commands of Redis: `sqlite_server.py PORT JOURNAL_MODE SYNCHRONOUS`."""

import socketserver
import sqlite3
import sys
import threading

port, journal_mode, synchronous = sys.argv[1:]
lock = threading.Lock()
database = sqlite3.connect("sets.db", isolation_level=None, check_same_thread=False)
database.execute(f"pragma journal_mode = {journal_mode}")
database.execute(f"pragma synchronous = {synchronous}")
database.execute("pragma wal_autocheckpoint = 50")
database.execute("create table if not exists sets (key text, value int, primary key (key, value))")
assert database.execute("pragma integrity_check").fetchall() == [("ok",)]


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            command, *arguments = line.decode().split()
            with lock:
                if command == "SADD":
                    database.execute("insert into sets values (?, ?)", arguments)
                    reply = ":1\r\n"
                else:
                    rows = database.execute("select value from sets where key = ?", arguments).fetchall()
                    reply = f"*{len(rows)}\r\n" + "".join(f"${len(str(value))}\r\n{value}\r\n" for (value,) in rows)
            self.wfile.write(reply.encode())


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 100
socketserver.ThreadingTCPServer(("127.0.0.1", int(port)), Handler).serve_forever()
