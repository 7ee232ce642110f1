"""The kinds of property, each described once. Code that treats several kinds alike asks `KINDS`.

A new kind needs a row here. CONTRIBUTING.md lists the other files that it changes.
"""

from collections.abc import Mapping
from enum import Enum, auto
from typing import Literal, NamedTuple

from dscheck.base.options import PROVING_REDUCTIONS, REDUCTIONS, ZONE_REDUCTIONS

PropertyKind = Literal[
    "invariant",
    "assumption",
    "linearizable",
    "step",
    "release",
    "refines",
    "reachable",
    "final",
    "deadlock",
    "failure",
    "bound",
    "tight",
    "progress",
    "eventually",
    "always eventually",
    "eventually always",
    "temporal",
    "always reachable",
    "chance",
    "mean",
    "within",
]


class Method(Enum):
    """How a search checks a property."""

    STATES = auto()  # It evaluates a formula in every state,
    STEPS = auto()  # or on every transition,
    GOAL = auto()  # or in every state until it is true,
    FINAL_STATES = auto()  # or in the states that have no step except faults.
    FAILURES = auto()  # It notices a step or a formula that has no value.
    COUNTERS = auto()  # It finds the runs with the greatest count in the state graph.
    FAIR_CYCLES = auto()  # It looks for a fair cycle in the state graph.
    TRAPS = auto()  # It looks for a state of the graph from which a goal is out of reach.
    PROBABILITIES = auto()  # It does not: a later pass solves the Markov decision process.


class Claim(Enum):
    """What a property claims, and hence what is evidence for it."""

    # No finite run violates it. Only such a property can hold under a constraint, of the runs that this allows.
    SAFETY = auto()
    # Some finite run satisfies it. It is violated only by a complete search, since a witness may lie beyond a limit.
    WITNESS = auto()
    # Some finite run violates it. That is no error, and it does not decide the check.
    EXPECTED_VIOLATION = auto()
    # Something remains possible or eventually happens, for each instance of the property.
    LIVENESS = auto()
    # A number that depends on all runs.
    QUANTITY = auto()


class Depth(Enum):
    """The length up to which a breadth-first search has checked all runs when a limit stops it."""

    STORED = auto()  # That of the last level whose states are all stored.
    EXPANDED = auto()  # That of the last level whose states are all expanded.
    DEPTH_LIMIT = auto()  # The depth limit, and none after another limit, which leaves the graph partial.
    NONE = auto()  # The property depends on runs of every length.


class Kind(NamedTuple):
    """The description of a kind of property.

    Attributes:
        preserved_by: The reductions that may be applied to a check with such a property.
        is_exported: Whether the TLA+ export has it. Otherwise the export lists it as an omission.
        is_proved: Whether parameterized verification proves it for every size.
        is_monitored: Whether it is evaluated along a recorded trace and a generated test.
    """

    method: Method
    claim: Claim
    depth: Depth
    preserved_by: frozenset[str]
    is_exported: bool = False
    is_proved: bool = False
    is_monitored: bool = False


# A state with a larger zone can take every step of one with a smaller zone, and no formula reads the zone. So inclusion
# reaches the same variables and steps at the same depths, and the hull reaches at least those. That covers formulas
# on states and steps, and failures. A deadline that can be missed in a zone can be missed in a larger one. A state is
# final only if it has no deadline, whatever the bounds are. The hull proves that a goal is unreachable, and leaves its
# witness to exact zones.
# Every run has a run on ranks with the same steps, formulas and failures; a step formula is evaluated before its second
# state is ranked. The two enable the same steps, so a final state stays final. Goals are treated as in the hull.
_ALL = frozenset(REDUCTIONS)
# An assumption must also delay and release its timeout in some run, which added runs cannot show.
_NO_ADDED_RUNS = _ALL.difference(PROVING_REDUCTIONS)
# Partial-order reduction keeps only some interleavings, which have the counts of the others but not their probability.
# Merging zones redirects an edge to a larger zone, and so creates paths and cycles that no run follows.
# The run on ranks has the same counts, so a bound carries over, and `tight` is treated like a goal.
_WHOLE_GRAPH = _ALL.difference(ZONE_REDUCTIONS)
# Resetting dead variables is a bisimulation that keeps every fairness obligation. Omitting deliveries does not keep
# them, so `dead` applies only after `progress_proofs.py` has replaced the property.
# Removing the persistent messages that stay refused omits nothing, so `dead` does that wherever `values` is listed.
_VALUES = frozenset({"values"})
# The engine follows obligations and instances through the permutations, but not the state of an automaton.
_VALUES_AND_SYMMETRY = _VALUES | {"symmetry"}
# The run on ranks is fair if the exact one is (see `lamport_ranks.py`), so what all fair runs satisfy carries over.
# An added run may reach a goal that is out of reach, or change a probability.
_RANKS = frozenset({"ranks"})
# Partial-order reduction keeps a fair run for each that violates `P ~> Q`; see `fair_order.py`.
_FAIR_RUNS = _VALUES_AND_SYMMETRY | _RANKS | {"order"}

_TEMPORAL = Kind(Method.FAIR_CYCLES, Claim.LIVENESS, Depth.DEPTH_LIMIT, _FAIR_RUNS, is_exported=True)
_DEADLOCK = Kind(Method.FINAL_STATES, Claim.SAFETY, Depth.EXPANDED, _ALL, is_exported=True)
_QUANTITY = Kind(Method.PROBABILITIES, Claim.QUANTITY, Depth.NONE, _WHOLE_GRAPH - _RANKS - {"order"})

# The formulas of one method are numbered in the order of these rows, and saved checkpoints depend on those numbers.
KINDS: Mapping[str, Kind] = {
    "invariant": Kind(
        Method.STATES, Claim.SAFETY, Depth.STORED, _ALL, is_exported=True, is_proved=True, is_monitored=True
    ),
    "assumption": Kind(Method.STATES, Claim.SAFETY, Depth.STORED, _NO_ADDED_RUNS, is_exported=True),
    "step": Kind(Method.STEPS, Claim.SAFETY, Depth.STORED, _ALL, is_exported=True, is_monitored=True),
    # That a timeout which an assumption has delayed is never released.
    "release": Kind(Method.STEPS, Claim.EXPECTED_VIOLATION, Depth.STORED, _NO_ADDED_RUNS),
    # `P ~> Q within D`. An observer in the system makes it an invariant.
    "within": Kind(
        Method.STATES, Claim.SAFETY, Depth.STORED, frozenset({"symmetry", *ZONE_REDUCTIONS}), is_exported=True
    ),
    "reachable": Kind(Method.GOAL, Claim.WITNESS, Depth.NONE, _ALL, is_exported=True),
    "bound": Kind(Method.COUNTERS, Claim.SAFETY, Depth.DEPTH_LIMIT, _WHOLE_GRAPH),
    "tight": Kind(Method.COUNTERS, Claim.WITNESS, Depth.NONE, _WHOLE_GRAPH),
    "progress": _TEMPORAL,
    "eventually": _TEMPORAL,
    "always eventually": _TEMPORAL,
    "eventually always": _TEMPORAL,
    # A general formula. A short run may violate `always P` although no lasso fits within a depth limit.
    "temporal": Kind(Method.FAIR_CYCLES, Claim.LIVENESS, Depth.NONE, _VALUES | _RANKS, is_exported=True),
    "always reachable": Kind(Method.TRAPS, Claim.LIVENESS, Depth.NONE, _VALUES_AND_SYMMETRY),
    "chance": _QUANTITY,
    "mean": _QUANTITY,
    # A system has the condition `final`, and a result has the property `deadlock`.
    "final": _DEADLOCK,
    "deadlock": _DEADLOCK,
    # The implicit properties of a result, such as `range`. `final` may fail, which shows when a state is expanded.
    "failure": Kind(Method.FAILURES, Claim.SAFETY, Depth.EXPANDED, _ALL, is_exported=True),
    # Only declarations and reports have these. They are lowered to invariants and step properties.
    "linearizable": Kind(Method.STATES, Claim.SAFETY, Depth.STORED, _ALL),
    "refines": Kind(Method.STEPS, Claim.SAFETY, Depth.STORED, _ALL, is_exported=True),
}
