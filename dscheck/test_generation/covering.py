"""Generation of runs that cover every action of a model, or every transition of a small one.

Runs follow shortest paths in a breadth-first tree. Transitions are covered greedily: each run goes to the nearest
uncovered transition and continues along uncovered ones. A Chinese postman tour would be shorter overall, but its
runs would be harder to read. Beyond the state limit, random walks look for the actions that are still missing.

Shortest runs miss most branches of a body, so random walks from the initial states can be added as further cases.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import reduce
from random import Random
from typing import NamedTuple

from dscheck.base.record import record
from dscheck.base.wording import counted
from dscheck.host.interpreter import gc_paused
from dscheck.model_checking.model.analysis.folding import constant_truth
from dscheck.model_checking.model.layout import State
from dscheck.model_checking.model.system import Rule, System
from dscheck.model_checking.search.small_searches import reachable
from dscheck.test_generation.labelled import SpecRuns
from dscheck.test_generation.moves import Move, Moves

MAX_STATES = 5_000
WALK_STEPS = 30  # the driven steps of a case that is a random walk
WALK_PREFIX = "walk_"  # of its name
_WALK_STEPS_PER_STATE = 4  # the budget of all walks, as a multiple of the state limit
_WALK_WORK_PER_STATE = 120  # likewise for their `Moves.work`, since a state may have hundreds of transitions
_FIRST_WALK_LENGTH = 50
_MAX_STORED_DEGREE = 30  # of a state with more transitions, the search for a missing action keeps a sample
_MAX_LOOK_AHEAD = 500  # the transitions through which a walk searches for a new one
_DECLARED_KINDS = {"action", "arrival", "quorum", "timeout"}

_Step = tuple[str, str]  # a spontaneous step, as its entry of `step_names` and its label
_Fired = tuple[_Step, ...]


class TooLarge(Exception):
    """The model has more states than the limit."""


class Edge(NamedTuple):
    """A transition together with the spontaneous steps that follow it.

    Attributes:
        end: the state in which no spontaneous step remains enabled.
        following: the spontaneous steps.
    """

    move: Move
    start: State
    end: State
    following: _Fired


@record
class Case:
    """One generated test case.

    Attributes:
        name: a name derived from what the case covers.
        steps: the step labels. Spontaneous steps are listed too, so that the case notices if the spec loses one.
        covers: the rules or transition labels that no earlier case covers.
    """

    name: str
    steps: tuple[str, ...]
    covers: tuple[str, ...]


@record
class Covering:
    """Test cases that cover a model.

    Attributes:
        states: the number of states in the model.
        edges: the number of transitions in the model.
        unreachable: the names of the rules that never fire.
        several: whether the model has more than one initial state.
        complete: whether all states were explored. If not, the counts and `unreachable` describe the explored part.
        unsettled: the steps after which the spontaneous steps never end. No case continues with one of them.
        failing: the steps that fail in some state, as by an `assert`. No case takes them there.
        taken: the number of transitions that the cases take.
    """

    cases: tuple[Case, ...]
    states: int
    edges: int
    unreachable: tuple[str, ...]
    several: bool = False
    complete: bool = True
    unsettled: tuple[str, ...] = ()
    failing: tuple[str, ...] = ()
    taken: int = 0


def step_names(system: System) -> list[str]:
    """Name each rule after the action, handler, timeout or fault that it belongs to.

    Equal names get their process and, if that is not enough, their line, so that each is covered separately.
    """
    keys = [
        (rule.name, rule.process, system.source.line_of(rule.span) if rule.span and rule.kind in _DECLARED_KINDS else 0)
        for rule in system.rules
    ]
    lines = Counter((name, process) for name, process, _ in set(keys))
    processes = Counter(name for name, _ in lines)
    return [
        (f"{process} {name}" if process and processes[name] > 1 else name)
        + (f" in line {line}" if line and lines[name, process] > 1 else "")
        for name, process, line in keys
    ]


class _Graph:
    """The state graph with its breadth-first spanning tree.

    Attributes:
        out: the transitions of the states that are stored.
        degrees: the number of transitions of these states, and of those that a walk has only passed through.
    """

    def __init__(self, runs: SpecRuns, limit: int, spontaneous: Collection[str], left_out: Collection[str]) -> None:
        self.runs = runs
        self._limit = limit
        self.names = step_names(runs.system)
        self.moves = Moves(runs.steps)
        rules = runs.system.rules
        possible = frozenset(at for at, rule in enumerate(rules) if rule.name not in left_out and not rule.torn)
        self._spontaneous = frozenset(at for at in possible if rules[at].name in spontaneous)
        self._driven = possible - self._spontaneous
        self._spontaneous_out: dict[State, list[tuple[_Step, State]]] = {}
        self._left_out = frozenset(left_out)
        self.out: dict[State, tuple[Edge, ...]] = {}
        self._samples: list[Edge] = []  # transitions of states that are not in `out`
        self.fired_at_start: dict[State, _Fired] = {}
        self.unsettled: dict[str, None] = {}
        self.degrees: dict[State, int] = {}
        for state in runs.initial():
            self.fired_at_start |= self._settled(state, "on start")
        self.parent_edge, _ = reachable(
            self.fired_at_start, lambda state: [(edge, edge.end) for edge in self._expand(state)], limit
        )
        self.complete = len(self.parent_edge) <= limit

    def fired(self, edges: Iterable[Edge]) -> set[str]:
        """Return the `step_names` of all rules that some transitions involve."""
        names = set()
        for edge in edges:
            names.add(self.names[edge.move.rule])
            for name, _ in edge.following:
                names.add(name)
        return names

    def unfired(self) -> tuple[str, ...]:
        """Return the rules that no transition fires. In an incomplete graph, only those that are worth a search."""
        fired = set(dict(self.steps_at_start())) | self.fired(self.edges())
        return tuple(
            dict.fromkeys(
                name
                for name, rule in zip(self.names, self.runs.system.rules, strict=True)
                if name not in fired
                and rule.name not in self._left_out
                and (self.complete or _is_worth_searching(rule))
            )
        )

    def biased_choice(self, random: Random) -> Callable[[Sequence[Edge]], Edge]:
        """Return the function by which one walk chooses among transitions."""
        # Each walk favours different rules, so that some walks avoid the faults and resets that undo progress.
        by_name = {rule.name: 1000 ** random.random() for rule in self.runs.system.rules}
        weights = [by_name[rule.name] for rule in self.runs.system.rules]
        return lambda edges: random.choices(edges, [weights[edge.move.rule] for edge in edges])[0]

    def extend(self) -> None:
        """Extend an incomplete graph by random walks of growing length, until all rules fire or the budget is spent."""
        missing = set(self.unfired())
        frontier = [state for state in self.parent_edge if state not in self.out]
        random = Random(0)  # noqa: S311 - generated tests must be reproducible
        budget = _WALK_STEPS_PER_STATE * max(self._limit, MAX_STATES)
        max_work = self.moves.work + _WALK_WORK_PER_STATE * max(self._limit, MAX_STATES)
        length = _FIRST_WALK_LENGTH
        while missing and frontier and budget > 0:
            state = random.choice(frontier)
            choose = self.biased_choice(random)
            for _ in range(min(length, budget)):
                if self.moves.work > max_work:
                    return
                budget -= 1
                if not missing or not (edges := self._expand_or_sample(state, random)):
                    break
                for edge in edges:
                    self.parent_edge.setdefault(edge.end, edge)
                missing -= self.fired(edges)
                state = choose(edges).end
            length += length // 10

    def _expand(self, state: State) -> tuple[Edge, ...]:
        edges = self.out[state] = self.edges_from(state)
        return edges

    def _expand_or_sample(self, state: State, random: Random) -> tuple[Edge, ...]:
        """Store and return the transitions of a state or, if they are many, one for each set of rules that they fire.

        An action with many arguments would otherwise fill the memory, and crowd the other actions out of a walk.
        """
        edges = self.edges_from(state)
        if len(edges) <= _MAX_STORED_DEGREE:
            self.out[state] = edges
            return edges
        by_rules: defaultdict[frozenset[str], list[Edge]] = defaultdict(list)
        for edge in edges:
            by_rules[frozenset(self.fired([edge]))].append(edge)
        sample = tuple(random.choice(alike) for alike in by_rules.values())
        self._samples += sample
        return sample

    def edges_from(self, state: State) -> tuple[Edge, ...]:
        """Return the transitions of a state without storing them."""
        if state in self.out:
            return self.out[state]
        edges = []
        for move, successor in self.moves.of(state, self._driven):
            if self._spontaneous:
                for end, fired in self._settled(successor, self.names[move.rule]).items():
                    edges.append(Edge(move, state, end, fired))
            else:
                edges.append(Edge(move, state, successor, ()))
        self.degrees[state] = len(edges)
        return tuple(edges)

    def _spontaneous_steps(self, state: State) -> list[tuple[_Step, State]]:
        if state not in self._spontaneous_out:
            self._spontaneous_out[state] = [
                ((self.names[move.rule], self.moves.label(state, move)), successor)
                for move, successor in self.moves.of(state, self._spontaneous)
            ]
        return self._spontaneous_out[state]

    def _settled(self, state: State, after: str) -> dict[State, _Fired]:
        """Map each quiescent state that spontaneous steps lead to from the step `after` onto those steps.

        They are the steps of one way to that state, followed by those that only other ways take.
        """
        if not self._spontaneous:
            return {state: ()}
        seen: dict[State, _Fired] = {state: ()}
        todo = [state]
        quiescent = {}
        while todo:
            current = todo.pop()
            steps = self._spontaneous_steps(current)
            if not steps:
                quiescent[current] = seen[current]
            for step, successor in steps:
                known = seen.get(successor, ())
                fired = _joined(known, (*seen[current], step))
                if len(fired) > len(known):
                    seen[successor] = fired
                    todo.append(successor)
            if len(seen) > self._limit:
                raise TooLarge
        if not quiescent:
            self.unsettled[after] = None
        return quiescent

    def edges(self) -> Iterator[Edge]:
        """Yield the stored transitions in breadth-first order, and then the sampled ones."""
        for state in self.parent_edge:
            yield from self.out.get(state, ())
        yield from self._samples

    def path(self, edge: Edge) -> tuple[Edge, ...]:
        """Return a run that ends with `edge`. In a complete graph it is a shortest one."""
        reverse_path = [edge]
        before = self.parent_edge[edge.start]
        while before is not None:
            reverse_path.append(before)
            before = self.parent_edge[before.start]
        return tuple(reversed(reverse_path))

    def steps(self, path: Sequence[Edge]) -> tuple[str, ...]:
        """Return the labels of a run, including the spontaneous ones."""
        labels = [text for _, text in self.fired_at_start[path[0].start]]
        for edge in path:
            labels.append(self.moves.label(edge.start, edge.move))
            labels += (text for _, text in edge.following)
        return tuple(labels)

    def steps_at_start(self) -> _Fired:
        """Return the spontaneous steps that can precede the first driven one."""
        return reduce(_joined, self.fired_at_start.values(), ())

    def start_case(self, covered: Collection[str] = ()) -> list[Case]:
        """Return a case without driven steps, if spontaneous ones at the start fire a rule that is not yet covered."""
        fired = self.steps_at_start()
        rules = sorted({name for name, _ in fired if name not in covered})
        return [_case("start", tuple(text for _, text in fired), rules)] if rules else []


def _is_worth_searching(rule: Rule) -> bool:
    """Return whether a test could take a rule. No code runs at a `fade`, which only ends a message's redeliveries."""
    return not rule.torn and rule.kind != "fade" and constant_truth(rule.guard) is not False


def _joined(known: _Fired, others: _Fired) -> _Fired:
    """Append the steps that `known` lacks. Each step then occurs as often as on one of the two ways."""
    present = set(known)
    return (*known, *(step for step in others if step not in present))


@gc_paused()
def cover_actions(
    runs: SpecRuns,
    *,
    limit: int = MAX_STATES,
    spontaneous: Collection[str] = (),
    left_out: Collection[str] = (),
    walks: int = 0,
) -> Covering:
    """Generate runs that fire every reachable action, handler, timeout and fault of each process set.

    Args:
        runs: the model.
        limit: the number of states after which random walks replace the breadth-first search.
        spontaneous: rules that fire on their own as soon as they are enabled.
        left_out: rules to exclude.
        walks: the number of random walks to add. One that equals an earlier case is dropped.

    Raises:
        TooLarge: spontaneous steps alone lead from one state to more than `limit` states.
    """
    graph = _Graph(runs, limit, spontaneous, left_out)
    if not graph.complete:
        graph.extend()
    first: dict[str, Edge] = {}
    for edge in graph.edges():
        for rule in sorted(graph.fired([edge])):
            first.setdefault(rule, edge)
    paths = {rule: graph.path(edge) for rule, edge in first.items()}
    covered: set[str] = set()
    taken: set[Edge] = set()
    cases: list[Case] = []
    for rule, path in sorted(paths.items(), key=lambda item: -len(item[1])):  # Longer runs cover more rules in passing.
        if rule not in covered:
            fired = set(dict(graph.fired_at_start[path[0].start])) | graph.fired(path)
            cases.append(_case(rule, graph.steps(path), sorted(fired - covered)))
            covered |= fired
            taken.update(path)
    cases += graph.start_case(covered)
    coverage = _covering(graph, cases, taken, walks)
    return coverage if coverage.unreachable else replace(coverage, unsettled=())


@gc_paused()
def cover_transitions(
    runs: SpecRuns,
    *,
    limit: int = MAX_STATES,
    spontaneous: Collection[str] = (),
    left_out: Collection[str] = (),
    longest: int = 30,
    walks: int = 0,
) -> Covering:
    """Generate runs that take every transition.

    A run is extended to at most `longest` steps, but can be longer if its first uncovered transition is deeper.
    The other arguments are as for `cover_actions`.

    Raises:
        TooLarge: the model has more than `limit` states.
    """
    graph = _Graph(runs, limit, spontaneous, left_out)
    if not graph.complete:
        raise TooLarge
    uncovered = dict.fromkeys(graph.edges())
    total = len(uncovered)
    cases: list[Case] = []
    while uncovered:
        path = list(graph.path(next(iter(uncovered))))
        covers = [edge for edge in path if edge in uncovered]
        for edge in covers:
            uncovered.pop(edge, None)
        while len(path) < longest:
            onward = next((edge for edge in graph.out[path[-1].end] if edge in uncovered), None)
            if onward is None:
                break
            path.append(onward)
            covers.append(onward)
            del uncovered[onward]
        texts = [graph.moves.label(edge.start, edge.move) for edge in covers]
        cases.append(_case(f"{len(cases) + 1} {texts[-1]}", graph.steps(path), texts))
    coverage = _covering(graph, cases or graph.start_case(), set(graph.edges()), walks)
    assert coverage.edges == total
    return coverage


def _case(name: str, steps: tuple[str, ...], covers: list[str]) -> Case:
    words = "".join(character if character.isalnum() else " " for character in name).split()
    return Case("_".join(words).lower(), steps, tuple(covers))


class _Walker:
    """Takes random walks that head for the nearest transition which none of them has taken.

    Merely preferring such a transition where there is one would stall if the spec has resets, such as a logout:
    once the transitions near the start are used up, a random walk rarely gets past them.
    """

    def __init__(self, graph: _Graph) -> None:
        self._graph = graph
        self._random = Random(0)  # noqa: S311 - generated tests must be reproducible
        self._starts = list(graph.fired_at_start)
        self._taken: defaultdict[State, list[Edge]] = defaultdict(list)

    def walk(self) -> list[Edge]:
        """Return the next walk. Even one without a new transition is useful: code has state that its spec lacks."""
        if not self._starts:
            return []
        state = self._random.choice(self._starts)
        choose = self._graph.biased_choice(self._random)
        path: list[Edge] = []
        while len(path) < WALK_STEPS and (edges := self._graph.edges_from(state)):
            taken = self._taken[state]
            if new := [edge for edge in edges if edge not in taken]:
                path.append(choose(new))
                taken.append(path[-1])
            else:
                path += self._way_to_new(state, WALK_STEPS - len(path) - 1) or [choose(edges)]
            state = path[-1].end
        return path

    def _way_to_new(self, start: State, max_steps: int) -> tuple[Edge, ...]:
        """Return a shortest path to a state with a new transition, or an empty one if none is near."""
        ways: dict[State, tuple[Edge, ...]] = {start: ()}
        queue = [start]
        budget = _MAX_LOOK_AHEAD
        for state in queue:  # The list grows during the loop.
            taken = self._taken[state]
            if len(taken) < len(self._graph.edges_from(state)):
                return ways[state]
            if budget <= 0 or len(ways[state]) == max_steps:
                continue
            budget -= len(taken)
            for edge in self._random.sample(taken, len(taken)):
                if edge.end not in ways:
                    ways[edge.end] = (*ways[state], edge)
                    queue.append(edge.end)
        return ()


def _walks(graph: _Graph, count: int) -> Iterator[tuple[Case, list[Edge]]]:
    """Yield `count` random walks, each with its path, except those without a step."""
    walker = _Walker(graph)
    for number in range(1, count + 1):
        if path := walker.walk():
            yield Case(f"{WALK_PREFIX}{number}", graph.steps(path), (counted(len(set(path)), "transition"),)), path


def _covering(graph: _Graph, cases: list[Case], taken: set[Edge], walks: int) -> Covering:
    """Add random walks to the cases and to the transitions that they have `taken`, and summarize the result."""
    unfired = graph.unfired()  # The walks may discover transitions that no case takes.
    known_runs = {case.steps for case in cases}
    for case, path in _walks(graph, walks):
        if case.steps not in known_runs:
            known_runs.add(case.steps)
            cases.append(case)
            taken.update(path)
    fired = graph.fired(taken)
    edges = sum(graph.degrees.values())
    several = len(graph.runs.initial()) > 1
    states = len(graph.parent_edge)
    return Covering(
        _with_distinct_names(cases),
        states,
        edges,
        tuple(name for name in unfired if name not in fired),
        several,
        graph.complete,
        (*graph.unsettled,),
        (*graph.moves.failing,),
        len(taken),
    )


def _with_distinct_names(cases: list[Case]) -> tuple[Case, ...]:
    """Number the cases that share a name, because the generated file keeps them in a dict."""
    seen: Counter[str] = Counter()
    renamed = []
    for case in cases:
        seen[case.name] += 1
        renamed.append(case if seen[case.name] == 1 else replace(case, name=f"{case.name}-{seen[case.name]}"))
    return tuple(renamed)
