"""A Raft server over UDP that prints the lines of the manual's page. Each line of its input is a command.

$BUG names what it writes without a sync: `term`, `vote` or `log`. Each has its own file, with a record on each line.
"""

import json
import os
import random
import select
import socket
import time

ME, BUG = int(os.environ["NAME"]), os.environ.get("BUG")
PEERS = [number for number in (1, 2, 3) if number != ME]
HEARTBEAT, TIMEOUT = 0.2, 0.7


class Journal:
    def __init__(self, name):
        self.name = name
        self.file = os.open(name, os.O_RDWR | os.O_CREAT | os.O_APPEND)
        whole = os.read(self.file, 1 << 30).rpartition(b"\n")[0]
        if os.fstat(self.file).st_size > len(whole) + 1:
            os.ftruncate(self.file, len(whole) + 1 if whole else 0)
        self.records = [json.loads(line) for line in whole.splitlines()]
        os.fsync(self.file)
        os.fsync(os.open(".", os.O_RDONLY))

    def append(self, record):
        os.write(self.file, json.dumps(record).encode() + b"\n")
        if self.name != BUG:
            os.fsync(self.file)


class Server:
    def __init__(self):
        self.terms, self.votes, self.entries = map(Journal, ("term", "vote", "log"))
        self.term = max(self.terms.records, default=0)
        self.vote = dict(self.votes.records).get(self.term, 0)
        self.log = [[0, ""]]
        for index, entries in self.entries.records:
            self.log[index:] = entries
        self.role, self.commit = "follower", 0
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 7500 + ME))
        self.wait()
        print(f"server {ME} recovers term {self.term}, vote {self.vote}, last entry {len(self.log) - 1}")

    def wait(self):
        self.deadline = time.monotonic() + TIMEOUT * random.uniform(1, 2)

    def send(self, peer, kind, *arguments):
        self.socket.sendto(json.dumps([kind, self.term, ME, *arguments]).encode(), ("127.0.0.1", 7500 + peer))

    def enter(self, term):
        self.terms.append(term)
        self.term, self.vote, self.role = term, 0, "follower"

    def vote_for(self, candidate):
        self.votes.append([self.term, candidate])
        self.vote = candidate
        self.wait()

    def store(self, index, entries):
        self.entries.append([index, entries])
        self.log[index:] = entries

    def apply(self, commit):
        for index in range(self.commit + 1, commit + 1):
            print(f"server {ME} applies {self.log[index][1]} at index {index}")
            self.commit = index

    def time_out(self):
        if self.role == "leader":
            self.deadline = time.monotonic() + HEARTBEAT
            for peer in PEERS:
                self.replicate(peer)
            return
        self.enter(self.term + 1)
        self.vote_for(ME)
        self.role = "candidate"
        print(f"server {ME} stands in term {self.term}")
        for peer in PEERS:
            self.send(peer, "ask", self.log[-1][0], len(self.log) - 1)

    def replicate(self, peer):
        before = self.next[peer] - 1
        self.send(peer, "append", before, self.log[before][0], self.log[before + 1 :][:100], self.commit)

    def propose(self, command):
        self.store(len(self.log), [[self.term, command]])
        self.time_out()

    def on_ask(self, peer, last_term, last_index):
        if self.vote in (0, peer) and (last_term, last_index) >= (self.log[-1][0], len(self.log) - 1):
            self.vote_for(peer)
            print(f"server {ME} votes for {peer} in term {self.term}, last entry {last_index} of term {last_term}")
            self.send(peer, "grant")

    def on_grant(self, peer):
        if self.role == "candidate":
            print(f"server {ME} counts the vote of {peer} in term {self.term}")
            print(f"server {ME} wins term {self.term}")
            self.role, self.next = "leader", dict.fromkeys(PEERS, len(self.log))
            self.propose(f"noop{self.term}")

    def on_append(self, peer, before, before_term, entries, commit):
        self.role = "follower"
        self.wait()
        if before >= len(self.log) or self.log[before][0] != before_term:
            self.send(peer, "refuse", min(before, len(self.log)))
            return
        last = before + len(entries)
        if self.log[before + 1 : last + 1] != entries:
            self.store(before + 1, entries)
        print(f"server {ME} stores up to {last} in term {self.term}")
        self.send(peer, "accept", last)
        self.apply(min(commit, last))

    def on_refuse(self, peer, index):
        if self.role == "leader":
            self.next[peer] = max(1, index)
            self.replicate(peer)

    def on_accept(self, peer, index):
        if self.role == "leader":
            self.next[peer] = index + 1
            if index > self.commit and self.log[index][0] == self.term:
                print(f"server {ME} commits up to {index} in term {self.term}")
                self.apply(index)

    def serve(self):
        while True:
            ready, _, _ = select.select([self.socket, 0], [], [], max(0, self.deadline - time.monotonic()))
            if self.socket in ready:
                kind, term, peer, *arguments = json.loads(self.socket.recv(65536))
                if term > self.term:
                    self.enter(term)
                if term == self.term:
                    getattr(self, f"on_{kind}")(peer, *arguments)
            elif ready:
                commands = os.read(0, 65536).split()
                if self.role == "leader":
                    self.propose(commands[-1].decode())
            else:
                self.time_out()


Server().serve()
