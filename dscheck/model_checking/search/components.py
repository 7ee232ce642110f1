"""Strongly connected components of a directed graph.

R. Tarjan: Depth-first search and linear graph algorithms. SIAM J. Comput. 1(2), 1972.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator


def components[Node: Hashable](
    roots: Iterable[Node], successors: Callable[[Node], Iterable[Node]]
) -> Iterator[list[Node]]:
    """Yield the components that are reachable from `roots`, each after all that it leads to.

    `successors` is called once for each node. The search is iterative, so the graph may be of any depth.
    """
    finished: set[Node] = set()
    # Invariant: `open_nodes` has the visited nodes without a component in visiting order, and each of them can reach
    # the node being visited. `low` has, for each, the lowest position in `open_nodes` that it is known to reach.
    open_nodes: list[Node] = []
    low: dict[Node, int] = {}
    path: list[tuple[Node, int, Iterator[Node]]] = []  # A node, its position, and its remaining successors.

    def enter(node: Node) -> None:
        low[node] = len(open_nodes)
        path.append((node, len(open_nodes), iter(successors(node))))
        open_nodes.append(node)

    for root in roots:
        if root not in finished:
            enter(root)
        while path:
            node, position, remaining = path[-1]
            for target in remaining:
                if target in low:
                    low[node] = min(low[node], low[target])
                elif target not in finished:
                    enter(target)
                    break
            else:
                path.pop()
                if low[node] < position:
                    parent = path[-1][0]
                    low[parent] = min(low[parent], low[node])
                    continue
                component = open_nodes[position:][::-1]
                del open_nodes[position:]
                finished.update(component)
                for member in component:
                    del low[member]
                yield component


def on_cycles[Node: Hashable](edges: Iterable[tuple[Node, Node]]) -> set[tuple[Node, Node]]:
    """Return the edges that lie on a cycle, which are those within one component."""
    targets: dict[Node, list[Node]] = defaultdict(list)
    for source, target in edges:
        targets[source].append(target)
    found = components(list(targets), targets.__getitem__)
    numbers = {node: number for number, component in enumerate(found) for node in component}
    return {(source, target) for source in targets for target in targets[source] if numbers[source] == numbers[target]}
