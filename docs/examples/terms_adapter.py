"""The model-based testing adapter for the example election."""

import json

from terms import Node

NAMES = ["Node[0]", "Node[1]", "Node[2]"]


class TermsAdapter:
    refuses = {"stand": None, "on Vote": None}

    def __init__(self):
        self.sent = []
        self.disks = {name: {} for name in NAMES}
        self.nodes = {}
        for name in NAMES:
            self.recover(name)

    def describe(self, data):
        message = json.loads(data)
        return None if message["type"] == "refusal" else {"message": message["type"], "args": message}

    def deliver(self, node, sender, data):
        self.nodes[node].receive(data)

    def stand(self, node):
        self.nodes[node].stand()

    def crash(self, node):
        del self.nodes[node]

    def recover(self, node):
        self.nodes[node] = Node(node, NAMES, self.disks[node], lambda to, data: self.sent.append((node, to, data)))

    def observe(self):
        return {name: {"term": n.term, "role": n.role, "votes": n.votes} for name, n in self.nodes.items()}
