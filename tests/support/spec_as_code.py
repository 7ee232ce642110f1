"""An adapter whose implementation is a spec, such as a variant with a bug of the spec that drives it."""

from functools import partial

from dscheck.conformance.constraints import ends_of
from dscheck.model_checking.model.values import as_json
from dscheck.model_checking.semantics.step import initial_notes


class SpecAsCode:
    """Takes the first step of its spec that fits a call. Without one, it ignores the call."""

    def __init__(self, runs, refuses=()):
        self.runs = runs
        self.refuses = dict.fromkeys(refuses)
        self.sent = []
        self.state, notes = next(initial_notes(runs.system))
        self._send(notes)
        for rule in runs.system.rules:
            if rule.kind in ("action", "timeout", "crash", "recover"):
                setattr(self, rule.name.replace(" ", "_"), partial(self._act, rule.name))

    def describe(self, data):
        (kind, *values), domain = data
        fields = zip(domain.kind(kind).declared_fields, values, strict=False)
        singletons = self.runs.system.singletons
        return {"message": kind, "args": {name: as_json(value, of, singletons) for (name, of), value in fields}}

    def deliver(self, process, sender, data):
        self._take(
            label
            for label in self.runs.labels(self.state)
            if (label.kind, label.node, label.sender) == ("arrival", process, sender)
            and label.transition.notes[0].message == data[0]
        )

    def observe(self):
        return self.runs.values(self.state)

    def _act(self, rule, process, **arguments):
        labels = self.runs.labels(self.state)
        self._take(label for label in labels if (label.rule, label.node, label.arguments) == (rule, process, arguments))

    def _take(self, labels):
        label = next(labels, None)
        if label is not None:
            self.state = label.successor
            self._send(label.transition.notes)

    def _send(self, notes):
        for note in notes:
            if note.note.kind in ("sent", "dropped"):
                sender, receiver = (self.runs.system.process_name(*end) for end in ends_of(note))
                self.sent.append((sender, receiver, (note.message, note.note.message.domain)))
