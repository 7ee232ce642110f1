"""Which store keeps the states? The fastest that is allowed; when the memory is full, the next one begins again.

What a full store has done in vain is a fraction of what the next one can do.
"""

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from dscheck.answers.verdict import Outcome
from dscheck.engines.native.attempt import Attempt
from dscheck.engines.native.building.library import HasStruct
from dscheck.engines.native.watching import Saves, Watch
from dscheck.explore.finding import Exploration, SearchEnd

_GRAPH = "bounds and progress need the graph of all states in the memory of one machine"


def in_a_store_that_holds_it(
    attempt: Attempt, model: HasStruct, watch: Watch, saving: Saves | None = None
) -> Exploration | int:
    """As `Attempt.run`, in the stores that its options allow.

    Raises:
        PlaceError: disk or cluster cannot be used.
    """
    options = attempt.options
    if options.store in {"plain", "fingerprint"} or watch.patience not in {None, inf}:  # then compiled C comes next
        return attempt.run(model, watch, saving)
    saved = None if saving is None else saving.levels
    is_asked = options.store != "auto" or options.cluster is not None
    found = None
    if attempt.of_the_graph or not (is_asked or saved):
        first = attempt.run(model, watch, saving)
        if isinstance(first, int):
            return first
        found = first
        if found.end is not SearchEnd.MAX_MEMORY or not found.statistics.states:
            return _noting(found, f"the plain store was used: {_GRAPH}") if is_asked else found
    from dscheck.engines.native.large.compactly import compactly

    numbered = saved is None or saved.numbered
    while True:
        later = compactly(attempt, model, watch, saving, numbered=numbered)
        if isinstance(later, int):
            return later
        found = (
            later
            if found is None
            else _after(found, later, "in the compact store" if numbered else "with whole states")
        )
        if not (numbered and options.disk is not None and found.end is SearchEnd.MAX_MEMORY):
            return _without_the_graph(found, attempt.of_the_graph)
        numbered = False  # beside a disk, it is the numbers of values that fill the memory


def _noting(found: Exploration, note: str) -> Exploration:
    return replace(found, notes=(*found.notes, note))


def _after(full: Exploration, later: Exploration, how: str) -> Exploration:
    """What a later search found; it may have ended early, and it knows nothing of bounds and progress."""
    decided = {name: each for name, each in full.outcomes.items() if each is not Outcome.UNKNOWN}
    violations = sorted({**full.violations, **later.violations}.items(), key=lambda each: each[1].length)
    further = max(later.statistics, full.statistics, key=lambda each: each.states)
    return replace(
        later,
        statistics=replace(further, seconds=later.statistics.seconds),
        outcomes={**later.outcomes, **decided},
        violations=dict(violations),
        witnesses={**full.witnesses, **later.witnesses},
        unjudged={**full.unjudged, **later.unjudged},
        notes=(f"the memory was full at {full.statistics.states:,} states; the search began again {how}", *later.notes),
    )


def _without_the_graph(found: Exploration, names: Sequence[str]) -> Exploration:
    """Where one of these is open, the memory is to blame; a depth that was reached must not let it hold within that."""
    unknown = [name for name in names if found.outcomes[name] is Outcome.UNKNOWN]
    if not unknown:
        return found
    if found.end in {SearchEnd.EXHAUSTED, SearchEnd.MAX_DEPTH}:
        found = replace(found, end=SearchEnd.MAX_MEMORY, statistics=replace(found.statistics, complete=False))
    return _noting(found, f"{', '.join(unknown)} could not be judged: {_GRAPH}")
