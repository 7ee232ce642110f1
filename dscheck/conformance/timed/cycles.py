"""Exact acceleration of a cycle of hidden steps, such as a heartbeat that no line records.

A cycle keeps some variables of the zone *fixed*: the origins of the clocks, and the starts of the intervals that
outlast it. Write Z + d for the zone Z with all other variables later by d. Suppose that one round leads from Z to a
zone that includes Z + d for every d in a..b, with a < b. Then `repeated` adds only reachable times:

1. A round relates the moving variables to the fixed ones only by upper bounds on the current time: the next lines, and
   the deadlines that outlast it. Apart from those, a round that is shifted in time is a round too.
2. So a round leads from Z + s to all of Z + s + d, and by induction k rounds reach Z + d for every d in ka..kb.
3. The ranges of k and k + 1 rounds meet if (k + 1)a <= kb. From k = ceil(a / (b - a)) on, they thus cover ka..inf.
4. The caller clips the result by the upper bounds of (1). Time never decreases, so a run that ends within them has
   kept them throughout.
5. The result is the union of these shifts, and not just its hull; see `_is_union_a_zone`.

No time is lost either, since the search keeps the state after one round as well. Every round passes the same states of
the spec, so the properties need no further check.

M. Hendriks, K. G. Larsen: Exact acceleration of real-time model checking. TPTS 2002.
"""

from collections.abc import Collection, Sequence
from itertools import product
from math import inf

from dscheck.model_checking.semantics.zones import Rows


def repeated(first: Rows, second: Rows, fixed: Collection[int]) -> Rows | None:
    """Return times that further rounds reach if one leads from `first` to `second`, or None if that is not proved."""
    moving = [at for at in range(len(first)) if at not in fixed]
    if any(second[x][y] < first[x][y] for group in (moving, fixed) for x in group for y in group):
        return None
    pairs = list(product(fixed, moving))
    least = max([0, *(first[f][m] - second[f][m] for f, m in pairs if second[f][m] < inf)])
    most = min((second[m][f] - first[m][f] for f, m in pairs if second[m][f] < inf), default=0)
    if most <= least or not _is_union_a_zone(first, pairs):
        return None
    rounds = -(-least // (most - least))
    zone = [row.copy() for row in first]
    for f, m in pairs:
        zone[f][m] -= rounds * least
        zone[m][f] = inf
    return zone


def _is_union_a_zone(zone: Rows, pairs: Sequence[tuple[int, int]]) -> bool:
    """Return whether eliminating the shift d leaves only differences, given the pairs of a fixed and a moving variable.

    From n - g - d <= Z[n][g] and f - m + d <= Z[f][m] follows (f - g) + (n - m) <= Z[f][m] + Z[n][g]. No zone can
    express that, so the bounds on f - g and n - m must imply it. For f = g they do, by the triangle inequality.
    """
    return all(zone[f][g] + zone[n][m] <= zone[f][m] + zone[n][g] for f, m in pairs for g, n in pairs if f != g)
