"""The local states in which a move may be prioritised, on graphs that are written by hand."""

from random import Random

import pytest

from dscheck.model_checking.engines.reductions import commuting
from dscheck.model_checking.engines.reductions.commuting import Candidate, MoveEffect, prioritised_moves

MOVE, OTHER, THIRD = range(3)
START, EARLY, LATE, BOTH, APART = range(5)
A, B = (0, 0), (0, 1)  # Two messages in one channel.


def to(end, *sent, fails=False, marks=0):
    return MoveEffect(((end, sent),), fails, marks)


DIAMOND = {(START, MOVE): to(EARLY), (EARLY, OTHER): to(BOTH), (START, OTHER): to(LATE), (LATE, MOVE): to(BOTH)}
SENDING = {
    (START, MOVE): to(EARLY, A),
    (EARLY, OTHER): to(BOTH, B),
    (START, OTHER): to(LATE, B),
    (LATE, MOVE): to(BOTH, A),
}


def lost_at_start(changes, kept=0, *, fifo=False):
    """Return the coverage that prioritising the move may lose, or None if it is not prioritised."""
    graph = [{} for _ in range(5)]
    for (state, move), effect in (DIAMOND | changes).items():
        if effect is not None:
            graph[state][move] = effect
    places = [state for state, moves in enumerate(graph) if MOVE in moves]
    return prioritised_moves(graph, {MOVE: Candidate(places, {MOVE})}, kept, fifo=fifo).get((START, MOVE))


CONFLICTS = {
    "different states": {(LATE, MOVE): to(APART)},
    "disables the other": {(EARLY, OTHER): None},
    "is disabled": {(LATE, MOVE): None},
    "repairs a failure": {(START, OTHER): to(LATE, fails=True)},
    "conflict after one move": {(LATE, THIRD): to(APART)},
    "conflict after two moves": {
        (LATE, THIRD): to(APART),
        (BOTH, THIRD): to(BOTH),
        (APART, MOVE): to(BOTH),
        (APART, OTHER): to(APART, fails=True),
    },
    "sends if late": {(LATE, MOVE): to(BOTH, A)},
    "sends if early": {(START, MOVE): to(EARLY, A)},
    "the other sends if late": {(EARLY, OTHER): to(BOTH, B)},
    "the other sends if early": {(START, OTHER): to(LATE, B)},
    "one choice of the other ends apart": {
        (START, MOVE): MoveEffect(((EARLY, ()), (EARLY, (A,))), False, 0),
        (START, OTHER): MoveEffect(((LATE, (A,)), (LATE, (B,))), False, 0),
        (EARLY, OTHER): MoveEffect(((BOTH, (A,)), (APART, (B,))), False, 0),
    },
}


@pytest.mark.parametrize("name", CONFLICTS)
def test_move_with_a_conflict_is_not_prioritised(name):
    assert lost_at_start(CONFLICTS[name]) is None


@pytest.mark.parametrize(("fifo", "lost"), [(False, 0), (True, None)])
def test_sends_commute_only_in_an_unordered_channel(fifo, lost):
    assert lost_at_start(SENDING, fifo=fifo) == lost


@pytest.mark.parametrize("changes", [{(START, OTHER): to(LATE, marks=4)}, {(LATE, MOVE): to(BOTH, marks=4)}])
def test_coverage_of_the_omitted_order_is_reported_or_kept(changes):
    assert (lost_at_start(changes), lost_at_start(changes, kept=4)) == (4, None)


def random_graph(random):
    """Return two local states whose moves mostly stay where they are and do the same in both, so that many commute."""

    def effect(state, sends):
        results = ((state if random.random() < 0.8 else 1, sent) for sent in sends)
        return MoveEffect(tuple(results), random.random() < 0.1, random.choice([1, 1, 1, 2]))

    def sends():
        return random.choice([[()], [(A,)], [(B,)], [(A,), (B,)]])

    graph = [{}, {}]
    for move in range(4):
        usual = sends()
        for state, moves in enumerate(graph):
            if random.random() < 0.95:
                moves[move] = effect(state, usual if random.random() < 0.9 else sends())
    return graph


@pytest.mark.parametrize("fifo", [False, True])
def test_shortcuts_change_no_result(fifo, monkeypatch):
    def prioritised(graph):
        candidates = {
            move: Candidate([at for at, moves in enumerate(graph) if move in moves and not moves[move].fails], {move})
            for move in range(4)
        }
        return prioritised_moves(graph, candidates, 0, fifo=fifo)

    graphs = [random_graph(Random(seed)) for seed in range(300)]
    shortened = list(map(prioritised, graphs))
    monkeypatch.setattr(commuting, "_merged_rivals", lambda graph, place, _: commuting._Rivals(graph[place], graph))
    monkeypatch.setattr(commuting, "_lost_if_stateless", lambda *_: None)
    assert shortened == list(map(prioritised, graphs))
    assert any(shortened)
