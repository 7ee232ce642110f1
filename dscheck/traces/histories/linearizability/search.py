"""The linearizability search for one object: depth-first with memoization (Wing & Gong 1993; Lowe 2017).

A node holds the number of returns passed, the state, and the mask of pending operations that have taken effect. A
failed search visits every node. Unless pruning looks ahead, the deepest return that it reaches is therefore the
first impossible one.
"""

from collections.abc import Iterator

from dscheck.base.record import record
from dscheck.traces.histories.linearizability.problem import EncodedHistory

Node = tuple[int, int, int]  # returns passed, state, mask

MAX_STUCK = 64  # the number of deepest nodes that are kept for the explanation


@record
class LinearizationStep:
    """One step of a linearization: the index of an operation, and the number of the state after it."""

    item: int
    state: int


class LinearizationSearch:
    """A resumable search. Call `run` until it returns a verdict."""

    def __init__(self, problem: EncodedHistory) -> None:
        self.problem = problem
        self.nodes = 0
        self.deepest = -1
        self.stuck: list[Node] = []
        self.verdict: bool | None = None
        self._from: dict[Node, tuple[Node, int] | None] = {}
        self._unobtrusive: list[dict[int, int]] = [{} for _ in problem.windows]
        self._in_reach: dict[tuple[int, int, int], bool] = {}
        self._least: dict[Node, list[int]] = {}
        self._end: Node | None = None
        first = self._settled((0, 0, 0))
        self._from[first] = None
        self._open = [first]
        if first[0] == len(problem.windows):
            self._end = first
            self.verdict = True

    def run(self, nodes: int) -> bool | None:
        """Visit up to this many more nodes. Return the verdict, or None if there is none yet."""
        problem = self.problem
        windows = self.problem.windows
        opened = self._open
        come_from = self._from
        next_states = problem.next_states
        last = len(problem.windows)
        dominates = problem.prunings.dominated
        is_dominated = self._is_dominated
        looks_ahead = problem.prunings.look_ahead > 0 and problem.object.looks_ahead
        budget = nodes
        while opened and self.verdict is None and budget > 0:
            node = opened.pop()
            passed, state, mask = node
            budget -= 1
            problem.budget.spend(2 + len(windows[passed].choices))
            if passed >= self.deepest:
                self._note(node)
            if looks_ahead and not self._may_return(node):
                continue
            for kind, bits in windows[passed].choices:
                bit = 0  # A repeatable call has no slot.
                for bit in bits:
                    if not mask & bit:
                        break
                else:
                    if bits:
                        continue
                for after in next_states(kind, state):
                    if not bit and after == state:
                        continue
                    reached = self._settled((passed, after, mask | bit))
                    if reached in come_from or (dominates and is_dominated(reached)):
                        continue
                    come_from[reached] = (node, bit or -kind - 1)
                    if reached[0] == last:
                        self._end = reached
                        self.verdict = True
                        break
                    opened.append(reached)
                if self.verdict:
                    break
        self.nodes += nodes - budget
        if self.verdict is None and not opened:
            self.verdict = False
        return self.verdict

    def witness(self) -> list[LinearizationStep]:
        """Return the linearization that was found. It omits the optional operations that did not take effect."""
        return self.order_to(self._end) if self._end is not None else []

    def order_to(self, node: Node) -> list[LinearizationStep]:
        """Return the operations on the path to a node, in the order in which they took effect."""
        chain: list[tuple[Node, Node, int]] = []
        here = node
        while (came := self._from[here]) is not None:
            chain.append((came[0], here, came[1]))
            here = came[0]
        steps = list(self._settling((0, 0, 0)))
        for before, after, bit in reversed(chain):
            yielded = self._between(before, after, bit)
            steps += yielded
        return steps

    def _between(self, before: Node, after: Node, bit: int) -> list[LinearizationStep]:
        passed, state, mask = before
        if bit < 0:
            kind = -bit - 1
            item = self._repeated(passed, -bit - 1)
            bit = 0
        else:
            item = self.problem.item_in(passed, bit)
            kind = next(kind for kind, bits in self.problem.windows[passed].choices if bit in bits)
        for reached in self.problem.next_states(kind, state):
            if self._settled((passed, reached, mask | bit)) == after:
                return [LinearizationStep(item, reached), *self._settling((passed, reached, mask | bit))]
        raise LookupError("a search node is not a successor of its recorded parent")

    def _repeated(self, passed: int, kind: int) -> int:
        call = self.problem.calls[kind]
        now = self.problem.items[self.problem.windows[passed].item].returned
        return next(
            index
            for index, item in enumerate(self.problem.items)
            if item.repeatable and item.call == call and now is not None and item.called < now
        )

    def _settled(self, node: Node) -> Node:
        """Linearize all legal read-only operations, and advance past the returns of linearized operations."""
        passed, state, mask = node
        windows = self.problem.windows
        while passed < len(windows):
            known = self._unobtrusive[passed]
            legal = known.get(state)
            if legal is None:
                legal = known[state] = self._legal(passed, state)
            mask |= legal
            bit = windows[passed].bit
            if not mask & bit:
                break
            mask ^= bit
            passed += 1
        return passed, state, mask

    def _legal(self, passed: int, state: int) -> int:
        legal = 0
        for kind, bit in self.problem.windows[passed].unobtrusive:
            if self.problem.next_states(kind, state):
                legal |= bit
        return legal

    def _settling(self, node: Node) -> Iterator[LinearizationStep]:
        """Yield the operations that `_settled` linearizes."""
        passed, state, mask = node
        windows = self.problem.windows
        while passed < len(windows):
            new = self._legal(passed, state) & ~mask
            mask |= new
            while new:
                bit = new & -new
                new ^= bit
                yield LinearizationStep(self.problem.item_in(passed, bit), state)
            if not mask & windows[passed].bit:
                return
            mask ^= windows[passed].bit
            passed += 1

    def _is_dominated(self, node: Node) -> bool:
        """Whether an otherwise equal node was reached with a subset of this node's optional operations."""
        passed, state, mask = node
        optional = self.problem.windows[passed].optional if passed < len(self.problem.windows) else 0
        if not optional:
            return False
        taken = mask & optional
        least = self._least.setdefault((passed, state, mask ^ taken), [])
        if any(not other & ~taken for other in least):
            return True
        least.append(taken)
        return False

    def _may_return(self, node: Node) -> bool:
        """Whether the upcoming reads that are not yet linearized are still reachable."""
        passed, state, mask = node
        for target, bit in self.problem.targets(passed):
            if mask & bit:
                continue
            reachable = self._in_reach.get((passed, state, target))
            if reachable is None:
                reachable = self._in_reach[passed, state, target] = self.problem.in_reach(passed, state, target)
            if not reachable:
                return False
        return True

    def _note(self, node: Node) -> None:
        if node[0] > self.deepest:
            self.deepest = node[0]
            self.stuck.clear()
        if len(self.stuck) < MAX_STUCK:
            self.stuck.append(node)
