"""Finds a fair run that violates a temporal formula, in the product of the state graph and the formula's automaton.

A node of the product is a state together with the automaton's state after it has read that state's label. A node has
all the enabled obligations of its state, also those whose steps the automaton cannot follow, so fairness is that of
the system. Stuttering needs no edges: where no `until` is postponed, repeating the state satisfies the rest.

The method is that of Vardi and Wolper, An automata-theoretic approach to automatic program verification, LICS 1986.
"""

from array import array
from collections.abc import Iterable, Sequence

from dscheck.model_checking.search.automaton import START, Automaton
from dscheck.model_checking.search.fair_cycles import Lasso, Poll, StepGraph, find_lasso
from dscheck.model_checking.search.obligation_numbers import ObligationSets

_POLL_INTERVAL = 1024  # Nodes between checks of the limits.


def find_accepted_lasso(
    graph: StepGraph, automaton: Automaton, starts: Iterable[int], labels: Sequence[int | None], poll: Poll
) -> Lasso | None:
    """Return a short fair lasso of `graph` that the automaton accepts, or None if there is none.

    Args:
        graph: The transitions of the expanded states.
        automaton: The automaton of the negated formula.
        starts: The initial states.
        labels: The label of each expanded state, or None if the lasso must not visit it.
        poll: Called periodically.
    """
    nodes: list[tuple[int, int]] = []
    numbers: dict[tuple[int, int], int] = {}

    def entered(state: int, before: int) -> list[int]:
        """Return the nodes of a state that is entered while the automaton is in `before`."""
        label = labels[state] if state < len(labels) else None
        following = [] if label is None else [(state, after) for after in automaton.successors(before, label)]
        for node in following:
            if numbers.setdefault(node, len(nodes)) == len(nodes):
                nodes.append(node)
        return [numbers[node] for node in following]

    roots = [(0, root) for start in starts for root in entered(start, START)]
    first, targets, steps = array("q", [0]), array("q"), array("q")
    for count, (state, before) in enumerate(nodes):  # The list grows during iteration.
        if count % _POLL_INTERVAL == 0:
            poll()
        for step in range(graph.first[state], graph.first[state + 1]):
            for target in entered(graph.targets[step], before):
                targets.append(target)
                steps.append(step)
        first.append(len(targets))

    sets = ObligationSets()
    taken = [sets.of(members) for members in graph.sets]
    marks = {(graph.enabled[state], after) for state, after in nodes}
    enabled = {
        (number, after): sets.of(automaton.with_acceptance(graph.sets[number], after, len(graph.strong)))
        for number, after in marks
    }
    product = StepGraph(
        first,
        targets,
        array("i", (taken[graph.takes[step]] for step in steps)),
        array("i", (graph.moves[step] for step in steps)),
        array("i", (enabled[graph.enabled[state], after] for state, after in nodes)),
        sets.listed,
        [*graph.strong, *[False] * automaton.obligations],
        [*graph.clocks, *[0] * automaton.obligations],
    )
    lasso = find_lasso(product, roots, bytes([True]) * len(nodes), poll)
    if lasso is None:
        return None
    stem, cycle = (tuple(steps[edge] for edge in part) for part in (lasso.stem, lasso.cycle))
    return Lasso(nodes[lasso.start][0], stem, cycle)
