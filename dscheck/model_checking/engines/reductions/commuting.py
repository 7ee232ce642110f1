"""Commutativity of the moves of one process, decided on its local state graph.

A move is an action with all of its parameters and choices, or the delivery of one message. It can be prioritised
in a local state if it is enabled, does not fail, is invisible, and one of two conditions holds for every move
that could overtake it. Either the other move fails after it, in which case the search finds a failure and is
repeated without the reduction. Or every result of taking it second is also a result of taking it first, and it
can still be prioritised after the other move.

A search that takes only such a move misses no violation. If a run to one contains the move, put it first: the rest is
shorter. Otherwise the move is still enabled at the end, and preserves the violation, so it can be put first too. Moves
that can form a cycle are never prioritised, so this second case cannot repeat forever.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from operator import itemgetter
from typing import NamedTuple

from dscheck.model_checking.engines.effort import report_effort

# Pairs of a channel's slot and a message's number. Each increment of counter i is a message to the slot ~i, so two
# orders that send the same also count the same. The slots after those stand for the timeouts that a step discharges.
# The pairs are in the order of `in_channel_order`.
Sent = tuple[tuple[int, int], ...]
Result = tuple[int, Sent]  # the number of a local state, and what was sent on the way there


class MoveEffect(NamedTuple):
    """The effect of a move in one local state.

    Attributes:
        results: one for each path through it that does not fail.
        fails: whether some path fails.
        marks: the coverage mask of its rules and branches.
    """

    results: tuple[Result, ...]
    fails: bool
    marks: int


Moves = Mapping[int, MoveEffect]  # the possible moves of one local state, by their numbers
Graph = Sequence[Moves]
_IMPOSSIBLE = MoveEffect((), False, 0)
_Commuted = tuple[int, set[int]]  # the marks that a prioritised move may lose, and the local states after overtaking


class Candidate(NamedTuple):
    """A move that might be prioritised.

    Attributes:
        places: the local states in which it is enabled, does not fail and is invisible.
        behind: the moves that cannot overtake it, including itself.
    """

    places: Sequence[int]
    behind: Collection[int]


class _Rivals(NamedTuple):
    """The moves of a local state, and what they do in each local state that a candidate leads to from there."""

    before: Moves
    after: Graph | Mapping[int, Moves]


def prioritised_moves(
    graph: Graph, candidates: Mapping[int, Candidate], kept: int, *, fifo: bool
) -> dict[tuple[int, int], int]:
    """Return the pairs of a local state and a move that can be prioritised, each with the coverage that this may lose.

    Args:
        graph: the local state graph of the process.
        candidates: by the numbers of their moves, whose order the result keeps.
        kept: the coverage that must not be lost.
        fifo: whether the order of the messages in a channel matters.
    """
    lost_marks: dict[int, dict[int, int]] = {move: {} for move in candidates}
    dependants: dict[int, dict[int, list[int]]] = {move: defaultdict(list) for move in candidates}
    for place, move, (lost, postponed_to) in _commuting_moves(graph, candidates, fifo):
        if not lost & kept:
            lost_marks[move][place] = lost
            for reached in postponed_to:
                dependants[move][reached].append(place)
    for move in candidates:
        _drop_refuted(lost_marks[move], dependants[move])
    return {(place, move): lost for move in candidates for place, lost in lost_marks[move].items()}


def _drop_refuted(lost_marks: dict[int, int], dependants: dict[int, list[int]]) -> None:
    """Delete the local states from which other moves lead to one where the move cannot be prioritised."""
    refuted = [place for place in dependants if place not in lost_marks]
    for place in refuted:  # The list grows.
        refuted += (earlier for earlier in dependants[place] if lost_marks.pop(earlier, None) is not None)


def _commuting_moves(
    graph: Graph, candidates: Mapping[int, Candidate], fifo: bool
) -> Iterator[tuple[int, int, _Commuted]]:
    """Yield each local state, in order, with each of its candidates that commutes with all moves that overtake it."""
    own = {move: [moves.get(move, _IMPOSSIBLE) for moves in graph] for move in candidates}
    candidates_in: list[list[int]] = [[] for _ in graph]
    for move, candidate in candidates.items():
        for place in candidate.places:
            candidates_in[place].append(move)
    for place, moves in enumerate(graph):
        report_effort()
        neighbours = {end for effect in moves.values() if not effect.fails for end, _ in effect.results}
        undecided = []
        for move in candidates_in[place]:
            lost = None if fifo else _lost_if_stateless(own[move], place, neighbours)
            if lost is None:
                undecided.append(move)
            else:
                yield place, move, (lost, neighbours)
        for move, rivals in _with_rivals(graph, place, undecided, fifo):
            if commuted := _commutes(own[move], place, rivals, candidates[move].behind, fifo):
                yield place, move, commuted


def _lost_if_stateless(own: Sequence[MoveEffect], place: int, neighbours: Iterable[int]) -> int | None:
    """Return the lost marks of a move that keeps the local state and sends the same, here and after any other move.

    Most candidates are like this, such as the rejection of an outdated request. Unless channels are FIFO, such a move
    commutes with every other, so no pairs need comparing. Return None for any other move.
    """
    results, _, first_marks = own[place]
    if not results:
        return None
    sent = results[0][1]
    marks = 0
    for neighbour in (place, *neighbours):
        late_results, _, late_marks = own[neighbour]
        if late_results != ((neighbour, sent),):
            return None
        marks |= late_marks
    return marks & ~first_marks


def _with_rivals(graph: Graph, place: int, candidates: Iterable[int], fifo: bool) -> Iterator[tuple[int, _Rivals]]:
    """Yield each of these candidates of a local state with the moves to compare it with."""
    moves = graph[place]
    by_ends = defaultdict(list)
    for move in candidates:
        by_ends[frozenset([end for end, _ in moves[move].results])].append(move)
    for ends, sharing in by_ends.items():
        rivals = _Rivals(moves, graph)
        is_reused = len(sharing) > 1 or len(moves[sharing[0]].results) > 1  # Merging costs about one comparison.
        if is_reused and len(ends) == 1 and not fifo:
            rivals = _merged_rivals(graph, place, *ends)
        for move in sharing:
            yield move, rivals


def _merged_rivals(graph: Graph, place: int, end: int) -> _Rivals:
    """Merge the moves that differ only in what they send both before and after a step from `place` to `end`.

    For example, a voter rejects the requests of four candidates, and only the receiver of its answer differs. What is
    sent in both orders cannot make them differ, unless channels are FIFO. So one move that sends nothing replaces the
    four. Its number is negative, so it may overtake every move.
    """
    before: dict[int, MoveEffect] = {}
    after: dict[int, MoveEffect] = {}
    groups = defaultdict(list)
    for move, early in graph[place].items():
        late = graph[end].get(move, _IMPOSSIBLE)
        if _differ_only_in_end(early, late):
            groups[early.results[0][0], late.results[0][0], early.marks & ~late.marks].append(move)
        else:
            before[move] = early
            after[move] = late
    for (early_end, late_end, lost), group in groups.items():
        number = group[0] if len(group) == 1 else ~group[0]
        before[number] = MoveEffect(((early_end, ()),), False, lost)
        after[number] = MoveEffect(((late_end, ()),), False, 0)
    return _Rivals(before, {end: after})


def _differ_only_in_end(early: MoveEffect, late: MoveEffect) -> bool:
    """Return whether each effect reaches one local state and does not fail, and both may send the same."""
    if early.fails or late.fails or len(early.results) != len(late.results):
        return False
    early_end, late_end = early.results[0][0], late.results[0][0]
    for (end, sent), (next_end, next_sent) in zip(early.results, late.results, strict=True):
        if sent != next_sent or end != early_end or next_end != late_end:
            return False
    return True


def _commutes(
    own: Sequence[MoveEffect], place: int, rivals: _Rivals, behind: Collection[int], fifo: bool
) -> _Commuted | None:
    """Compare one move, whose effect in each local state is `own`, with all that can overtake it in `place`.

    Return None if one does not commute. The loop runs millions of times, so it avoids temporary collections.
    """
    first_results, _, first_marks = own[place]
    branches = [(rivals.after[reached], sent) for reached, sent in first_results]
    lost = 0
    postponed_to = set()
    for other, (results, fails, marks) in rivals.before.items():
        if other in behind:
            continue
        ends = set()
        covered = marks
        for moves, sent in branches:
            next_results, next_fails, next_marks = moves.get(other, _IMPOSSIBLE)
            if next_fails:
                break
            covered &= next_marks
            for end, more in next_results:
                ends.add((end, _joined(sent, more, fifo) if sent and more else sent or more))
        else:
            if fails:
                return None
            lost |= marks ^ covered
            for reached, sent in results:
                late_results, _, late_marks = own[reached]
                for end, more in late_results:
                    if (end, _joined(sent, more, fifo) if sent and more else sent or more) not in ends:
                        return None
                lost |= late_marks & ~first_marks
                postponed_to.add(reached)
    return lost, postponed_to


@lru_cache(maxsize=4096)
def _joined(sent: Sent, more: Sent, fifo: bool) -> Sent:
    """Return the contents of the channels after two moves."""
    return in_channel_order(sent + more, fifo=fifo)


def in_channel_order(sent: Iterable[tuple[int, int]], *, fifo: bool) -> Sent:
    """Sort messages by channel. Only a FIFO channel keeps the order in which they were sent."""
    return tuple(sorted(sent, key=itemgetter(0) if fifo else None))
