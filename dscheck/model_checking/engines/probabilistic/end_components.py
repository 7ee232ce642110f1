"""Maximal end components of a Markov decision process, and the states in which a fair run can stay.

An end component is a set of nodes that is strongly connected by choices that cannot leave it. Almost every run
eventually stays in one, where it can take each of those choices infinitely often (C. Baier, J.-P. Katoen:
Principles of model checking. 2008).
"""

from collections.abc import Sequence
from itertools import chain
from typing import NamedTuple

import numpy as np

from dscheck.model_checking.engines.probabilistic.construction import MarkovModel
from dscheck.model_checking.engines.probabilistic.decision_process import (
    DecisionProcess,
    Mask,
    Numbers,
    offsets,
    ranges,
)
from dscheck.model_checking.engines.probabilistic.kernels import Kernels


class EndComponents(NamedTuple):
    """The maximal end components of a process.

    Attributes:
        numbers: For each node, a number below the size of the process. Nodes share it if they share an end component.
        inner: The choices that belong to an end component.
    """

    numbers: Numbers
    inner: Mask


def end_components(process: DecisionProcess, allowed: Mask, kernels: Kernels) -> EndComponents:
    """Find the maximal end components that use only the `allowed` choices."""
    # Without self-loops, a node that cannot move within its component drops out along with all that lead to it.
    self_loops = process.self_loops()
    moves = allowed & ~self_loops
    choices = np.flatnonzero(moves)
    remaining = process.restricted(moves)
    while True:
        dead_ends = kernels.attractor(remaining, remaining.choice_counts == 0, forced=True)
        stays = ~remaining.any_branch(dead_ends[remaining.targets])
        choices = choices[stays]
        remaining = remaining.restricted(stays)
        numbers = kernels.components(remaining, range(process.size)).numbers
        stays = ~remaining.any_branch(numbers[remaining.targets] != numbers[remaining.sources])
        if stays.all():
            break
        choices = choices[stays]
        remaining = remaining.restricted(stays)
    inner = allowed & self_loops
    inner[choices] = True
    return EndComponents(numbers - 1, inner)


def collapsed(process: DecisionProcess, ends: EndComponents) -> DecisionProcess:
    """Merge each end component into one node with the choices that can leave it. `ends.numbers` maps the nodes."""
    is_identity = np.array_equal(ends.numbers, np.arange(process.size))
    merged = process if is_identity else process.renumbered(ends.numbers)
    return merged.restricted(~merged.self_loops())


def idle_states(model: MarkovModel) -> Mask:
    """Return the states other than goals in which no fairness obligation is enabled, so that a run may stop."""
    process = model.process
    enables = np.array([bool(label.enables) for label in process.labels], np.bool_)
    idle = ~process.owners_of(enables[process.label_numbers[process.first_branch[:-1]]]) & ~model.goals
    idle[model.root :] = False
    return idle


def recurrent_states(model: MarkovModel, ends: EndComponents, kernels: Kernels) -> Mask:
    """Return the states of the end components in which a run can stay forever and be fair with probability 1."""
    process = model.process
    strong = np.array(model.obligations.strong, np.bool_)
    recurrent = np.zeros(process.size, np.bool_)
    while ends.inner.any():
        members = process.owners_of(ends.inner)
        members[model.root :] = False
        states, obligations = _missed(model, ends, members)
        components = ends.numbers[states]
        # A weak obligation that is missed in all states of a component is also missed in every part of it.
        _, pair_of, state_counts = np.unique(
            _pairs(model, components, obligations), return_inverse=True, return_counts=True
        )
        sizes = np.bincount(ends.numbers[members], minlength=process.size)
        is_hopeless = np.zeros(process.size, np.bool_)
        is_hopeless[components[state_counts[pair_of] == sizes[components]]] = True
        # A run can still be fair if it avoids the states that enable a missed strong obligation.
        is_avoided = np.zeros(process.size, np.bool_)
        is_avoided[states[strong[obligations]]] = True
        must_shrink = np.zeros(process.size, np.bool_)
        must_shrink[ends.numbers[is_avoided]] = True
        recurrent |= members & ~(is_hopeless | must_shrink)[ends.numbers]
        candidates = (must_shrink & ~is_hopeless)[ends.numbers] & ~is_avoided
        ends = end_components(process, ends.inner & candidates[process.owners], kernels)
    return recurrent


def _missed(model: MarkovModel, ends: EndComponents, members: Mask) -> tuple[Numbers, Numbers]:
    """Return the distinct pairs of a member and an obligation that it enables but its component never satisfies."""
    process = model.process
    takers, taken = _obligations_of(process, ends.inner, [label.takes for label in process.labels])
    enablers, enabled = _obligations_of(process, members[process.owners], [label.enables for label in process.labels])
    components = ends.numbers[enablers]
    is_missed = ~np.isin(_pairs(model, components, enabled), _pairs(model, ends.numbers[takers], taken))
    # As for liveness, an obligation disappears if it concerns a timestamp of a clock that advances forever.
    branches = np.repeat(ends.inner, process.branch_counts)
    shifted = np.array([label.shifted for label in process.labels], np.int64)[process.label_numbers[branches]]
    advancing = np.zeros(process.size, np.int64)
    np.bitwise_or.at(advancing, ends.numbers[process.sources[branches]], shifted)
    is_missed &= (advancing[components] & np.array(model.obligations.clocks, np.int64)[enabled]) == 0
    pairs = np.unique(_pairs(model, enablers[is_missed], enabled[is_missed]))
    states, obligations = np.divmod(pairs, len(model.obligations.identities) + 1)
    return states, obligations


def _obligations_of(process: DecisionProcess, choices: Mask, lists: Sequence[Sequence[int]]) -> tuple[Numbers, Numbers]:
    """Return the node and the obligation for each entry in the lists of these choices. `lists` is indexed by label."""
    label_numbers = process.label_numbers[process.first_branch[:-1][choices]]
    lengths = np.array([len(entries) for entries in lists], np.int64)
    positions = ranges(offsets(lengths)[label_numbers], lengths[label_numbers])
    obligations = np.fromiter(chain.from_iterable(lists), np.int64)[positions]
    return np.repeat(process.owners[choices], lengths[label_numbers]), obligations


def _pairs(model: MarkovModel, numbers: Numbers, obligations: Numbers) -> Numbers:
    """Encode pairs of a number and an obligation as single integers."""
    return numbers.astype(np.int64) * (len(model.obligations.identities) + 1) + obligations
