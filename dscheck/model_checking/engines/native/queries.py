"""Converts the queries of a check to the form that the C runtime accepts."""

from collections.abc import Callable
from dataclasses import replace

from dscheck.base.diagnostics import Refused
from dscheck.base.property_kinds import Claim
from dscheck.model_checking.engines.native.ffi import QUIET, NativeBoundQuery, NativeQueries
from dscheck.model_checking.model.expressions import FAILURES
from dscheck.model_checking.search.queries import DEADLOCK, Queries

# Coefficients are int32_t in search.h, and ctypes would silently truncate a larger one.
_LARGEST_COEFFICIENT = 2**31 - 1


def separate_formulas(queries: Queries) -> Queries:
    """Give a formula that several kinds of query share a separate index for each kind.

    The kinds handle an evaluation failure differently: an antecedent ignores it, a bound becomes unknown, and the
    others report a violation.

    Raises:
        Refused: a coefficient of a bound does not fit in 32 bits.
    """
    for run in queries.runs:
        if max(map(abs, run.coefficients), default=0) > _LARGEST_COEFFICIENT:
            raise Refused(f"`{run.property.name}` multiplies a counter by more than {_LARGEST_COEFFICIENT:,}")
    numbers: dict[tuple[str, int], int] = {}

    def number(role: str, known: int) -> int:
        return numbers.setdefault((role, known), len(numbers))

    reachable = {name: number("reachable", known) for name, known in queries.reachable.items()}
    final = tuple(number("final", known) for known in queries.final)
    antecedents = {
        key: number("end premise" if key in queries.at_ends else "antecedent", known)
        for key, known in queries.antecedents.items()
    }
    runs = tuple(
        replace(run, condition=number("run", run.condition), limit=number("run", run.limit)) for run in queries.runs
    )
    progress = tuple(
        replace(
            query,
            left=number("progress", query.left),
            right=number("progress", query.right),
            atoms=tuple(number("progress", atom) for atom in query.atoms),
        )
        for query in queries.progress
    )
    queried = queries.formulas.queried
    return replace(
        queries,
        formulas=replace(queries.formulas, queried=tuple(queried[known] for _, known in numbers)),
        reachable=reachable,
        final=final,
        antecedents=antecedents,
        runs=runs,
        progress=progress,
    )


def native_queries(queries: Queries, stop_at: Callable[[str], bool]) -> NativeQueries:
    """Return the queries in the runtime's format.

    Args:
        queries: queries in which each formula serves only one kind of query.
        stop_at: returns whether a violation of a property stops the search at the end of the level.
    """
    queried = len(queries.formulas.queried)
    antecedents = dict.fromkeys(queries.premises(at_ends=False).values())
    stops = [stop_at(name) for name in FAILURES]
    # For an evaluation failure, the runtime uses the entry of that kind of failure.
    stops += [stop_at(name) for name in queries.invariants] + [False] * len(queries.invariants)
    stops += [stop_at(name) for name in queries.steps] + [False] * len(queries.steps)
    stops += [False] * (2 * queried)
    stops += [bool(queries.final) and stop_at(DEADLOCK), False]
    stops += [run.property.claim is Claim.SAFETY and stop_at(run.property.name) for run in queries.runs]
    return NativeQueries(
        pending=(*dict.fromkeys(queries.reachable.values()), *(QUIET | number for number in antecedents)),
        final=queries.final,
        runs=tuple(
            NativeBoundQuery(
                condition=run.condition,
                limit=run.limit,
                tight=run.property.claim is Claim.WITNESS,
                coefficients=run.coefficients,
            )
            for run in queries.runs
        ),
        checks_final=bool(queries.final),
        stops=tuple(stops),
        progress=progress_formulas(queries),
        end_premises=tuple(queries.premises(at_ends=True).values()),
    )


def progress_formulas(queries: Queries) -> tuple[int, ...]:
    """Return the distinct indices of the formulas whose value is recorded in every state, in a fixed order."""
    return tuple(dict.fromkeys(number for query in queries.progress for number in query.recorded))
