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
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import lru_cache
from operator import itemgetter
from typing import NamedTuple

from dscheck.engines.effort import report_effort

# Pairs of a channel's slot and a message's number. Each increment of counter i is a message to the slot ~i, so two
# orders that send the same also count the same.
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


Graph = Sequence[Mapping[int, MoveEffect]]  # per local state, the possible moves by their numbers
_IMPOSSIBLE = MoveEffect((), False, 0)


def prioritised_states(
    graph: Graph, move: int, places: Iterable[int], behind: Collection[int], kept: int, *, fifo: bool
) -> dict[int, int]:
    """Return the local states in which `move` can be prioritised, each with the coverage that this may lose.

    Args:
        graph: the local state graph of the process.
        move: the number of the move.
        places: the local states in which it is enabled, does not fail and is invisible.
        behind: the moves that cannot overtake it, including itself.
        kept: the coverage that must not be lost.
        fifo: whether the order of the messages in a channel matters.
    """
    report_effort()
    lost_marks: dict[int, int] = {}
    dependants = defaultdict(list)
    own = [moves.get(move, _IMPOSSIBLE) for moves in graph]
    for place in places:
        if (commuted := _commutes(graph, own, place, behind, fifo)) is None:
            continue
        lost, postponed_to = commuted
        if not lost & kept:
            lost_marks[place] = lost
            for reached in postponed_to:
                dependants[reached].append(place)
    refuted = [place for place in dependants if place not in lost_marks]
    for place in refuted:  # The list grows.
        refuted += (earlier for earlier in dependants[place] if lost_marks.pop(earlier, None) is not None)
    return lost_marks


def _commutes(
    graph: Graph, own: Sequence[MoveEffect], place: int, behind: Collection[int], fifo: bool
) -> tuple[int, set[int]] | None:
    """Compare one move, whose effect in each local state is `own`, with all that can overtake it in `place`.

    Return None if one does not commute. Otherwise return the lost marks and the local states after overtaking.
    The loop runs millions of times, so it avoids temporary collections.
    """
    first_results, _, first_marks = own[place]
    branches = [(graph[reached], sent) for reached, sent in first_results]
    lost = 0
    postponed_to = set()
    for other, (results, fails, marks) in graph[place].items():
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
                ends.add((end, _joined(sent, more, fifo) if sent or more else ()))
        else:
            if fails:
                return None
            lost |= marks ^ covered
            for reached, sent in results:
                late_results, _, late_marks = own[reached]
                for end, more in late_results:
                    if (end, _joined(sent, more, fifo) if sent or more else ()) not in ends:
                        return None
                lost |= late_marks & ~first_marks
                postponed_to.add(reached)
    return lost, postponed_to


@lru_cache(maxsize=4096)
def _joined(sent: Sent, more: Sent, fifo: bool) -> Sent:
    """Return the contents of the channels after two moves."""
    return tuple(sorted(sent + more, key=itemgetter(0) if fifo else None))
