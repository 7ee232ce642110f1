"""The linearizability search for one object: depth-first with memoization (Wing & Gong 1993; Lowe 2017).

A node holds the number of returns passed, the state, and the mask of pending operations that have taken effect. A
failed search visits every node. Unless pruning looks ahead, the deepest return that it reaches is therefore the
first impossible one.

These rules prune the search:

- A read-only operation is linearized as soon as it is legal (Horn & Kroening 2015).
- Among pending operations with equal calls, only the one that returns first is tried. Swapping it with another
  preserves any linearization. Indeterminate operations count as returning last.
- A node is discarded if it differs from a visited one only by having used more indeterminate operations.
- A state is discarded if the model knows that it cannot lead to an upcoming read.
"""

from dscheck.base.limits import WorkBudget
from dscheck.traces.histories.linearizability.partitioning import Partition
from dscheck.traces.histories.linearizability.problem import EncodedHistory
from dscheck.traces.histories.linearizability.result import PartitionResult

Node = tuple[int, int, int]  # returns passed, state, mask


class LinearizationSearch:
    """A resumable search. Call `run` until it returns a verdict."""

    def __init__(self, part: Partition, budget: WorkBudget | None) -> None:
        self._part = part
        self.problem = problem = EncodedHistory(part, budget)
        self.nodes = 0
        self.deepest = -1
        self.verdict: bool | None = None
        self._from: dict[Node, tuple[Node, Node] | None] = {}  # the parent, and the node before it settled
        self._unobtrusive: list[dict[int, int]] = [{} for _ in problem.windows]
        self._in_reach: dict[tuple[int, int, int], bool] = {}
        self._least: dict[Node, list[int]] = {}
        self._end: Node | None = None
        first = self._settled((0, problem.initial, 0))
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
        is_dominated = self._is_dominated
        looks_ahead = problem.object.looks_ahead
        budget = nodes
        while opened and self.verdict is None and budget > 0:
            node = opened.pop()
            passed, state, mask = node
            budget -= 1
            problem.budget.spend(2 + len(windows[passed].choices))
            self.deepest = max(self.deepest, passed)
            if looks_ahead and not self._may_return(node):
                continue
            for kind, bits in windows[passed].choices:
                for bit in bits:
                    if not mask & bit:
                        break
                else:
                    continue
                for after in next_states(kind, state):
                    moved = passed, after, mask | bit
                    reached = self._settled(moved)
                    if reached in come_from or is_dominated(reached):
                        continue
                    come_from[reached] = (node, moved)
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

    def result(self) -> PartitionResult:
        """Return what the search has found so far."""
        return PartitionResult(
            self._part,
            self.verdict,
            "search",
            order=self._witness(),
            failing=self._last_return_examined() if self.verdict is False else None,
            nodes=self.nodes,
            explained=len(self.problem.windows) if self.verdict else max(self.deepest, 0),
        )

    def _last_return_examined(self) -> int:
        """Return the last operation that a failed search depended on. Pruning may look beyond the deepest window."""
        targets = self.problem.targets[self.deepest] if self.problem.object.looks_ahead else ()
        last = max([self.deepest, *(target for target, _ in targets)])
        return self.problem.windows[last].item

    def _witness(self) -> list[int]:
        """Return the linearization that was found. It omits the optional operations that did not take effect."""
        if self._end is None:
            return []
        moves = []
        here = self._end
        while (came := self._from[here]) is not None:
            moves.append(came)
            here, _ = came
        order: list[int] = []
        self._settled((0, self.problem.initial, 0), order)
        for (passed, _, mask), moved in reversed(moves):
            order += self.problem.items_in(passed, mask ^ moved[2])
            self._settled(moved, order)
        return order

    def _settled(self, node: Node, order: list[int] | None = None) -> Node:
        """Linearize all legal read-only operations, also in `order`, and pass the returns of linearized operations."""
        passed, state, mask = node
        windows = self.problem.windows
        while passed < len(windows):
            known = self._unobtrusive[passed]
            legal = known.get(state)
            if legal is None:
                legal = known[state] = self._legal(passed, state)
            if order is not None:
                order += self.problem.items_in(passed, legal & ~mask)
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
        for target, bit in self.problem.targets[passed]:
            if mask & bit:
                continue
            reachable = self._in_reach.get((passed, state, target))
            if reachable is None:
                reachable = self._in_reach[passed, state, target] = self.problem.in_reach(passed, state, target)
            if not reachable:
                return False
        return True
