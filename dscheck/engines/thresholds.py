"""The sizes at which a check moves from one search to the next, in the order in which a large check meets them.

They decide how soon a result comes and whether its run is a shortest one, but never whether a property holds. Unless
a comment names another unit, each is a number of states. `bench/versions.py` and `bench/deep_bugs.py` measure their
effect. The turns of the searches that only prove are listed with their order, in `reductions/proof_order.py`.
"""

# --- the first search, without reductions (`strategy/restarts.py`) ----------------------------------------------------

SMALL = 300_000  # Up to here, searching takes less time than importing and applying the reductions.
SMALL_IF_TIMED = 10_000  # Merging zones often saves more than 99% of the states.
SMALL_IF_RANKED = 50_000  # Ranks save about 90% of so few states, and more of more.
SMALL_IF_SYMMETRIC = 5_000  # Liveness is costly for each state, and `MANY_PERMUTATIONS` save nearly all of them.
SMALL_IF_RECORDED = 5_000_000  # Probabilities need the graph without reductions anyway.

# --- symmetry ---------------------------------------------------------------------------------------------------------

MIN_PERMUTATIONS = 6  # With fewer, symmetry reduction costs more than it saves.
MIN_BYZANTINE_PERMUTATIONS = 24  # Byzantine processes make every state costly, so even the first search uses so many.
MANY_PERMUTATIONS = 40_320  # Those of eight processes.
# Finding a canonical representative among so many processes makes a state so many times slower. The analysis of
# `dead` then gets its time sooner, and the first Byzantine search is smaller.
MANY_SYMMETRIC_PROCESSES = 7
SLOWDOWN_BY_SYMMETRY = 10

# --- the analyses of `dead` and `order` (`strategy/pacing.py`), whose unit is the try of `effort.py` ------------------

MIN_PACED_LEVEL = 1_000  # A smaller level earns too little to be worth a pause.
SETUP_TRIES = 5_000  # The cost of beginning an analysis.
BRIEF_TRIES = 1_000  # What `order` may spend first in a FIFO network, where it would displace `dead` anyway.
TRANSITIONS_PER_TRY = 200  # They take about as long as one try, so an analysis at most doubles the time.
SYMMETRIC_TRANSITIONS_PER_TRY = 80  # Likewise, if each successor is permuted.

# --- safety before liveness (`strategy/restarts.py`) ------------------------------------------------------------------

STATES_BEFORE_SAFETY = 1_000_000  # Most liveness checks end sooner, and need no second search.
MAX_SAFETY_STATES = 30_000_000  # The search for safety alone may be endless, so liveness then has its turn again.

# --- guided search (`native/guided/`) ---------------------------------------------------------------------------------

# It starts beside breadth-first search at these sizes. A smaller check ends within about a second without it.
LARGE = 400_000  # All searches of a check count, so that restarts do not postpone it.
LARGE_IF_TIMED = 15_000  # One search counts, so that a series of short proofs does not pay for it.
LARGE_IF_INCLUDED = 1_000  # Under zone inclusion, most of the work goes into states that are dropped.
FIRST_ROUND = 4_096  # Each round ranks states in another way, and a ranking that suits a bug finds it early.
UNPACED_STATES = 32_768  # Most bugs that it finds lie within them, so they do not wait for `CPU_SHARE`.
CPU_SHARE = 0.09  # Of the process. This is what a check that holds pays for the later states.
STATES_PER_GUIDED_STATE = 150  # Replaces both under a limit on states, where the result must be repeatable.
TIMED_STATES_PER_GUIDED_STATE = 12  # Likewise; both searches spend most of their time on zones.
STATES_PER_DEEP_STATE = 64  # Likewise, for each attempt to find a lasso.
SMALL_TABLE_STATES = 65_536  # Until then its memo tables are small. Full ones add up to a third to a check's memory.

# --- the cutoff of the search for a shorter counterexample (`request.Guide`) ------------------------------------------

# Once guided search has found a bug, every further state delays the report. All searches of the check count.
SHORTEST_STATES = 1_000_000
TIMED_STATE_COST = 20  # The untimed states that typically take as long as one with a zone.
# Cheap states reach that count within a fraction of a second, and a shortest run is worth so short a wait.
SHORTEST_SECONDS = 2.0
