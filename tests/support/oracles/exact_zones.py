"""Compares searches that merge zones with the search of exact zones."""

from dataclasses import replace

from dscheck.base.limits import SearchEnd
from dscheck.results.verdict import Outcome
from tests.support.oracles.unreduced_search import compared


def compare_merged(system, exact, text, reductions=("hull", "inclusion")):
    """Compare verdicts, lengths and coverage. Return how many of the searches were decided by the hull.

    One violation ends the hull, so the true properties are checked together, and with each false one in turn.
    """
    assert exact.end is SearchEnd.EXHAUSTED

    def is_false(prop):
        name = "deadlock" if prop.kind == "final" else prop.name
        return exact.outcomes[name] is Outcome.VIOLATED and prop.kind != "reachable"

    true = tuple(prop for prop in system.properties if not is_false(prop))
    proofs = 0
    for properties in (true, *((*true, prop) for prop in system.properties if is_false(prop))):
        for reduce in reductions:
            try:
                _, merged = compared(replace(system, properties=properties), reduce)
            except AssertionError as different:
                raise AssertionError(f"{reduce}: {[prop.name for prop in properties]}\n{text}") from different
            proofs += any(note.startswith("convex hull") for note in merged.notes)
    return proofs
