"""Liveness and deadlines on the grid of `clocks.py`, for the protocols of `generators/protocols/clock_cycles.py`.

A run counts only if it has infinitely many ticks, which also forces its timeouts and delayed messages. A channel
holds at most one message, so it has one obligation.
"""

from tests.support.oracles.interpreter.behaviours import Edge, fair_components, neighbours_of, reachable
from tests.support.oracles.interpreter.clocks import GridSearch, TooLarge, link_of

TICK = ("tick",)


def violated_claims(protocol, claims, grid, max_states):
    """Return the names of the properties that some run with `grid` ticks per unit violates."""
    graph = _Graph(protocol, grid, max_states)
    return {name for name, claim in claims.items() if graph.violates(claim)}


class _Graph(GridSearch):
    def __init__(self, protocol, grid, max_states):
        super().__init__(protocol, grid)
        self.states = []
        self.indices = {}
        self.edges = set()
        self.initial = set(map(self.index, self.initial_states()))
        for source, state in enumerate(self.states):
            if len(self.states) > max_states:
                raise TooLarge
            for taken, after in self.labelled_successors(state):
                self.edges.add(Edge(source, self.index(after), frozenset([taken]), frozenset(), None))
        self.enabled = [set(self.obligations(state)) for state in self.states]

    def index(self, state):
        state = {key: value for key, value in state.items() if key not in {"reader", "event"}}
        index = self.indices.setdefault(frozenset(state.items()), len(self.states))
        if index == len(self.states):
            self.states.append(state)
        return index

    def handle(self, state, p, event, ts=None, readings=None):
        if event != "action" or self.protocol.roles[p[0]].bodies[event]:
            yield from ({**after, "event": event} for after in super().handle(state, p, event, ts, readings))

    def labelled_successors(self, state):
        for advance in self.advances:
            yield from ((TICK, after) for after in self.tick(state, advance))
        for p in self.processes:
            yield from (((after.get("event"), p), after) for after in self.of_process(state, p))
        for channel in self.channels:  # Its faults have budgets, so they lie on no cycle.
            yield from ((channel, after) for after in self.of_channel(state, channel))

    def obligations(self, state):
        yield TICK
        for p in self.processes:
            role = self.protocol.roles[p[0]]
            is_running = ("down", p) not in state and ("paused", p) not in state
            if role.is_fair and role.bodies["action"] and is_running:
                yield "action", p
        yield from (channel for channel in self.channels if channel in state and link_of(channel) not in state)

    def where(self, atom, value):
        return {index for index, state in enumerate(self.states) if self.is_true(atom, state) == value}

    def is_true(self, atom, state):
        if isinstance(atom, int):
            return ("mark", atom) in state
        times = {"x": state.get(("x", ("A", 0))), "copy": state.get(("x", (atom.owner, 0), 0))}
        return self.test((atom.operator, ("x", 0), ("copy", atom.amount)), times)

    def violates(self, claim):
        everywhere = set(range(len(self.states)))
        missed = everywhere - self.where(*claim.right)
        if claim.form == "eventually always":
            return any(component & missed for component in fair_components(everywhere, self.edges, self.enabled))
        starts = {"eventually": self.initial, "always eventually": missed}.get(claim.form, self.where(*claim.left))
        edges = [edge for edge in self.edges if edge.source in missed and edge.target in missed]
        neighbours = neighbours_of(edges)
        waiting = reachable(starts & missed, neighbours)
        if claim.within is None:
            return any(fair_components(waiting, edges, self.enabled))
        ticks = [edge for edge in edges if TICK in edge.satisfies]
        for _ in range(claim.within * self.grid + 1):
            waiting = reachable({edge.target for edge in ticks if edge.source in waiting}, neighbours)
        return bool(waiting)
